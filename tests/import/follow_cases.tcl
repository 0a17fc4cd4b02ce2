# The cases of `meridian import --follow` and the later steps, for either kind of server.
source [file join $tests_dir import servers.tcl]
::tcltest::testConstraint server [expr {$server::program ne ""}]
if {[::tcltest::testConstraint server]} {
    cluster::create -nodes 1
    cluster::start
    server::create 2
    cluster::wait_writable
} else {
    puts "notice: $flavor is not installed"
}

proc new_move {database servers statements args} {
    kill_step follow
    use_move $database $servers {*}$args
    foreach i $servers {
        server::run $i "SET GLOBAL read_only = OFF; CREATE DATABASE $database CHARSET utf8mb4;
            USE $database; [string map [list @N@ $i] $statements]"
    }
}

proc cut_over {i} {
    server::run $i "SET GLOBAL read_only = ON"
    set result [step --cutover $i]
    return [expr {[lindex $result 0] == 0 ? 0 : $result}]
}

# Returns the columns of the table `kinds` that can be written.
proc stored_kinds {} {
    return [at 1 "SELECT GROUP_CONCAT(column_name ORDER BY ordinal_position)
        FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name = 'kinds'
        AND column_name NOT IN ('id', 'twice', 'half')"]
}

test follow-1.1 {every type arrives through the log as it does through a query} server {
    new_move types 1 [encoding convertfrom utf-8 [slurp $fixtures/types.sql]]
    set copied [follow 1]
    set columns [stored_kinds]
    at 1 "SET sql_mode = ''; INSERT INTO kinds (id, $columns) SELECT id + 10, $columns FROM kinds;
        INSERT INTO kinds (id, $columns) SELECT id + 20, $columns FROM kinds WHERE id < 10;
        UPDATE kinds SET id = id + 10 WHERE id > 20"
    list $copied [catch_up 1] [compare] [sql "SELECT count(*), count(DISTINCT to_jsonb(k) - 'id'),
        count(DISTINCT j::text) FROM types.kinds k"] \
        [sql "SELECT u8, t1, t6, l, bn, le, s, twice FROM types.kinds WHERE id = 32"]
} [list ok ok 0 {{15 5 4}} [list [list 18446744073709551615 -00:00:00.1 -00:00:01.000001 \
    \u00e9\u20ac\u00ff {\x01000000} \u00fc p,r -4294967296]]]

test follow-1.2 {every type goes back unchanged} server {
    set checksum "SELECT id % 10, CONCAT_WS('|', [join [lmap c [split [stored_kinds] ,] {
        if {$c in {day dt0 ts0 j f d}} continue
        string cat "COALESCE(HEX(CAST($c AS BINARY)), 'null')"}] ,]) FROM kinds"
    set columns [stored_kinds]
    set cut [cut_over 1]
    sql "INSERT INTO types.kinds (id, $columns) SELECT id + 40, $columns FROM types.kinds
        WHERE id < 10"
    sql "UPDATE types.kinds SET half = i2 / 2.0 WHERE id > 40"
    list $cut [step --revert 1] [expr {[at 1 "$checksum WHERE id < 10 ORDER BY 1"] eq
        [at 1 "$checksum WHERE id > 40 ORDER BY 1"]}]
} {0 {0 {source 1: compared 20 rows: 0 differences
source 1: reverted: make the source writable}} 1}

test follow-1.3 {rows that exchange keys and unique values, and a large transaction} server {
    new_move keyed {1 2} {
        CREATE TABLE t (a varchar(9), b int, u int UNIQUE, PRIMARY KEY (a, b DESC));
        INSERT INTO t VALUES ('x', 1, 1), ('y', 1, 2), ('z', 1, 3)} --shard-column shard
    follow {1 2}
    at 1 "BEGIN; UPDATE t SET u = 9 WHERE a = 'x'; UPDATE t SET u = 1 WHERE a = 'y';
        SAVEPOINT s; DELETE FROM t; ROLLBACK TO s; UPDATE t SET u = 2, a = 'X' WHERE a = 'x';
        DELETE FROM t WHERE a = 'z'; COMMIT"
    at 2 "INSERT INTO t WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n
        WHERE i < 109) SELECT 'many', x.i * 110 + y.i, NULL FROM n x, n y;
        DELETE FROM t WHERE b >= 12000"
    list [catch_up {1 2}] [compare] [sql "SELECT a, u FROM keyed.t WHERE shard = 1 ORDER BY 1"] \
        [sql "SELECT count(*) FROM keyed.t"]
} {ok 0 {{X 2} {y 1}} 12005}

test follow-1.4 {a comparison names each planted difference, and a cutover refuses} server {
    sql "SET session_replication_role = replica; UPDATE keyed.t SET u = 7 WHERE a = 'X';
        DELETE FROM keyed.t WHERE shard = 1 AND a = 'y'; INSERT INTO keyed.t VALUES (1, 'Y', 1, 8);
        RESET session_replication_role"
    set found [list [compare] [lindex [step --cutover 1] 0] \
        [sql "SELECT differences, state FROM keyed.meridian_import_status ORDER BY source"]]
    kill_step follow
    spawn_step follow --follow --recopy 1/t
    await_output follow "source 1: following"
    list {*}$found [compare]
} {{3 {source 1: table t: row (shard, a, b) = (1, X, 1) differs in column u}\
{source 1: table t: row (shard, a, b) = (1, Y, 1) is missing at the source}\
{source 1: table t: row (shard, a, b) = (1, y, 1) is missing in Meridian}} 3\
{{3 following} {0 following}} 0}

test follow-1.5 {the actions of foreign keys are repeated} server {
    new_move tree 1 {
        CREATE TABLE z (id int PRIMARY KEY, up int,
            FOREIGN KEY (up) REFERENCES z (id) ON DELETE CASCADE);
        CREATE TABLE m (z int, n int, PRIMARY KEY (z, n),
            FOREIGN KEY (z) REFERENCES z (id) ON DELETE CASCADE ON UPDATE CASCADE);
        CREATE TABLE a (id int PRIMARY KEY, z int, n int,
            FOREIGN KEY (z, n) REFERENCES m (z, n) ON DELETE SET NULL ON UPDATE CASCADE);
        INSERT INTO z VALUES (1, NULL), (2, 1), (3, 2), (4, NULL), (5, NULL);
        INSERT INTO m VALUES (3, 1), (4, 1), (5, 1); INSERT INTO a VALUES (1, 3, 1), (2, 4, 1)}
    follow 1
    at 1 "BEGIN; INSERT INTO m VALUES (2, 2); INSERT INTO a VALUES (3, 2, 2);
        DELETE FROM z WHERE id = 1; UPDATE z SET id = 6 WHERE id = 4; COMMIT;
        SET foreign_key_checks = 0; DELETE FROM z WHERE id = 5"
    list [catch_up 1] [compare] [sql "SELECT id, coalesce(z, 0) FROM tree.a ORDER BY 1"] \
        [sql "SELECT z FROM tree.m ORDER BY 1"]
} {ok 0 {{1 0} {2 6} {3 0}} {5 6}}

test follow-1.6 {a copy resumes after its last batch, while the table changes} server {
    new_move resumed 1 {
        CREATE TABLE t (name varchar(9), id int, u int UNIQUE, PRIMARY KEY (name, id));
        INSERT INTO t WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 79)
            SELECT IF(x.i < 70, 'a', 'B'), x.i * 80 + y.i, x.i * 80 + y.i FROM n x, n y}
    sql [lindex [step --follow --dry-run] 1]
    stall_at resumed.t 6000
    spawn_step follow --follow
    await_stall resumed.t
    kill_step follow
    end_stall
    at 1 "DELETE FROM t WHERE id IN (1, 6001); UPDATE t SET u = 1 WHERE id = 6002;
        UPDATE t SET name = 'c' WHERE id = 2; UPDATE t SET name = 'A' WHERE id = 6003"
    list [follow 1] [compare] [sql "SELECT rows_copied FROM resumed.meridian_import_status"]
} {ok 0 6400}

test follow-1.7 {hidden columns of indexes are skipped, and labels come from the log} server {
    new_move hidden 1 {
        CREATE TABLE t (id int PRIMARY KEY, s text, j json, e enum('why?', 'b'), z set('?', 'c')
            /*M!100400 , UNIQUE (s) */
            /*!80017 , KEY ((id + 1)), KEY ((CAST(j AS UNSIGNED ARRAY))) */, CHECK (id > 0))}
    follow 1
    at 1 "SET GLOBAL binlog_row_metadata = FULL"
    at 1 "ALTER TABLE t ADD n int; INSERT INTO t VALUES (1, 'a', '\[1, 2\]', 'why?', '?,c', 7);
        UPDATE t SET id = 2; SET GLOBAL binlog_row_metadata = MINIMAL"
    set result [list [catch_up 1] [compare] [sql "SELECT id, e, z, n FROM hidden.t"]]
    at 1 "UPDATE t SET id = 3"
    list {*}$result [string match {*requires binlog_row_metadata*} [await_output follow HINT]]
} {ok 0 {{2 why? ?,c 7}} 1}

test follow-2.1 {added tables, columns and indexes reach the shards one after the other} server {
    new_move grown {1 2} {CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1)} \
        --shard-column shard
    follow {1 2}
    kill_step follow
    set change "ALTER TABLE t ADD COLUMN w varchar(5) NOT NULL DEFAULT 'new' AFTER id,
            ADD n int NOT NULL FIRST, ADD INDEX (v);
        INSERT INTO t VALUES (5, 2, 'two', 2); CREATE UNIQUE INDEX wn ON grown.t (n, w);
        CREATE TABLE more (id int PRIMARY KEY); INSERT INTO more VALUES (1), (2)"
    at 1 $change
    at 2 "INSERT INTO t VALUES (3, 3)"
    set first [list [follow {1 2}] [compare]]
    at 2 "DELETE FROM t WHERE id = 1; $change; TRUNCATE more; INSERT INTO more VALUES (3)"
    list {*}$first [catch_up {1 2}] [compare] \
        [sql "SELECT shard, id, v, w, n FROM grown.t ORDER BY 1, 2"] \
        [sql "TABLE grown.more ORDER BY 1, 2"] \
        [sql "SELECT indexname FROM pg_indexes WHERE schemaname = 'grown' AND tablename = 't'
            ORDER BY 1"]
} {ok 0 ok 0 {{1 1 1 new 0} {1 2 2 two 5} {2 2 2 two 5} {2 3 3 new 0}} {{1 1} {1 2} {2 3}}\
{t_pkey t_v_idx t_wn_key t_wn_lower_key}}

test follow-2.2 {another change stops its source before it, and --skip goes on} server {
    at 1 "INSERT INTO t VALUES (6, 6, 'six', 6); ALTER TABLE t DROP COLUMN v;
        INSERT INTO t VALUES (7, 7, 'seven')"
    regexp {source 1: (stopped before: [^\n]*).*--skip (\S+)} [await_output follow HINT] - said skip
    at 2 "INSERT INTO t VALUES (8, 8, 'eight', NULL)"
    cluster::wait "the other source" 60000 {sql "SELECT count(*) FROM grown.t WHERE id = 8"}
    set stopped [sql "SELECT id FROM grown.t WHERE id > 5 ORDER BY 1"]
    kill_step follow
    list $said $stopped [follow {1 2} --skip $skip] [compare]
} {{stopped before: ALTER TABLE t DROP COLUMN v} {6 8} ok 0}

test follow-2.3 {what the log lacks stops the source, and --recopy goes on} server {
    new_move lacking 1 {CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1)}
    follow 1
    lmap change {
        {SET binlog_row_image = MINIMAL; UPDATE t SET v = 2}
        {XA START 'x'; UPDATE t SET v = 3; XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'}
        {SET binlog_format = STATEMENT; UPDATE t SET v = 4}
        {ALTER TABLE t ADD made datetime DEFAULT CURRENT_TIMESTAMP}
        {UPDATE t SET made = '2020-01-01'; SET sql_mode = ''; UPDATE t SET made = '2020-00-01';
         UPDATE t SET made = NULL}
    } {
        at 1 $change
        regexp {source 1: ([^\n]*)\n(?:DETAIL[^\n]*\n)?HINT} [await_output follow HINT] - said
        kill_step follow
        spawn_step follow --follow --recopy t
        await_output follow "source 1: following"
        list [regsub {transaction \S+} $said T] [compare]
    }
} {{{table t was written with a binlog_row_image other than FULL} 0}\
{{stopped before T which uses XA} 0} {{stopped before a write that is logged as a statement} 0}\
{{stopped before: ALTER TABLE t ADD made datetime DEFAULT CURRENT_TIMESTAMP} 0}\
{{table t: column made: no such day in the calendar} 0}}

test follow-2.4 {an XA transaction that a snapshot has missed stops the source} server {
    kill_step follow
    at 1 "XA START 'y'; UPDATE t SET v = 9; XA END 'y'; XA PREPARE 'y'"
    spawn_step follow --follow --recopy t
    await_output follow "source 1: following"
    at 1 "XA COMMIT 'y'"
    regexp {source 1: (stopped[^\n]*).*--skip ([^\s,]+)} [await_output follow HINT] - said skip
    spawn_step follow --follow --skip $skip --recopy t
    list $said [catch_up 1] [sql "SELECT v FROM lacking.t"]
} {{stopped before the commit of an XA transaction with unknown rows} ok 9}

test follow-2.5 {a purged log is named} server {
    kill_step follow
    at 1 "UPDATE t SET v = 5; FLUSH BINARY LOGS"
    cluster::wait "the log to be purged" 60000 {
        set logs [split [server::run 1 "SHOW BINARY LOGS"] \n]
        server::run 1 "PURGE BINARY LOGS TO '[lindex $logs end 0]'"
        expr {[llength $logs] == 1}
    }
    set result [step --follow]
    spawn_step follow --follow --recopy 1/*
    list [lindex $result 0] [lines $result HINT*] [catch_up 1] [sql "SELECT v FROM lacking.t"]
} {1 {{HINT: If the log is purged or unreadable, follow with --recopy '1/*'.}} ok 5}

test follow-2.6 {unsuitable settings and tables are refused before anything is created} server {
    new_move refused 1 {CREATE TABLE t (id int PRIMARY KEY)}
    set said [lmap {change undo} {
        {SET GLOBAL binlog_format = MIXED} {SET GLOBAL binlog_format = ROW}
        {SET GLOBAL binlog_row_image = NOBLOB} {SET GLOBAL binlog_row_image = FULL}
        {CREATE TABLE u (id int)} {DROP TABLE u}
        {CREATE TABLE u (id int PRIMARY KEY) ENGINE = MyISAM} {DROP TABLE u}
        {CREATE TABLE u (id int PRIMARY KEY, s text CHARSET sjis)} {DROP TABLE u}
    } {
        at 1 $change
        set result [step --follow]
        at 1 $undo
        string range [lindex [lines $result meridian*] 0] 27 end
    }]
    join [list {*}$said [sql "SELECT count(*) FROM pg_namespace WHERE nspname = 'refused'"]] \n
} {binlog_format is MIXED, but following requires 'ROW'
binlog_row_image is NOBLOB, but following requires 'FULL'
table u cannot be followed: it has no primary key
table u cannot be followed: its engine is not InnoDB
table u cannot be followed: the character set is not utf8, latin1, ascii or binary in column s
0}

test follow-3.1 {only the rows of a source that is cut over can be written} server {
    new_move split {1 2} {
        CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, user int NOT NULL, v text);
        INSERT INTO t VALUES (@N@0, @N@, 'old'), (@N@1, @N@, 'old')} \
        --shard-by {("user" - 1) % 2 + 1}
    follow {1 2}
    at 1 "INSERT INTO t VALUES (500000, 1, 'gone'); DELETE FROM t WHERE id = 500000"
    set before [sqlstate "INSERT INTO split.t VALUES (5, 1, 'early')"]
    list [string match {*source 1 is not cut over*} $before] [cut_over 1] \
        [sql "INSERT INTO split.t (\"user\", v) VALUES (3, 'new') RETURNING id > 500000"] \
        [lmap statement {
            {UPDATE split.t SET v = 'new' WHERE id = 10} {DELETE FROM split.t WHERE id = 11}
            {DELETE FROM split.t WHERE id = 20} {UPDATE split.t SET "user" = 2 WHERE id = 10}
            {TRUNCATE split.t}
        } {expr {[sqlstate $statement] eq "ok"}}] [lindex [step --finish] 0]
} {1 0 t {1 1 0 0 0} 1}

test follow-3.2 {the way back reaches only the row's source, and following then resumes} server {
    spawn_step reverse --reverse
    cluster::wait "the way back" 60000 {expr {[at 1 "SELECT count(*) FROM t WHERE v = 'new'"] == 2}}
    at 2 "UPDATE t SET v = 'forward'"
    sql "UPDATE split.t SET v = 'last' WHERE id = 10"
    set reverted [lindex [step --revert 1] 0]
    set refused [sqlstate "DELETE FROM split.t WHERE id = 10"]
    at 1 "UPDATE t SET v = 'again' WHERE user = 3"
    set result [list $reverted [string match {*not cut over*} $refused] [catch_up {1 2}] [compare] \
        [sql "SELECT v FROM split.t ORDER BY id"] [at 2 "SELECT count(*) FROM t"]]
    kill_step reverse
    set result
} {0 1 ok 0 {last forward forward again} 2}

test follow-3.3 {a finished move leaves only the tables} server {
    list [cut_over 1] [cut_over 2] [step --finish] [sqlstate "TRUNCATE split.t"] \
        [sql "SELECT tablename FROM pg_tables WHERE schemaname = 'split'"]
} {0 0 {0 {the move is finished}} ok t}

test follow-3.4 {the way back names a row that the source refuses, and goes on after it} server {
    new_move strict 1 {CREATE TABLE t (id int PRIMARY KEY, n int unsigned)}
    follow 1
    cut_over 1
    sql "INSERT INTO strict.t VALUES (1, 1), (2, -1)"
    set refused [step --revert 1]
    sql "UPDATE strict.t SET n = 2 WHERE id = 2"
    list [lindex $refused 0] [lines $refused DETAIL*] [lindex [step --revert 1] 0] \
        [at 1 "SELECT sum(n) FROM t"]
} {1 {{DETAIL: Its key is (id) = (2).}} 0 3}

# MySQL logs cascades since 9.6, and then no row is missed.
test follow-3.5 {no row that a cascade has missed gets through a cutover} server {
    new_move accents 1 {
        CREATE TABLE p (k varchar(9) PRIMARY KEY);
        CREATE TABLE c (id int PRIMARY KEY, k varchar(9),
            FOREIGN KEY (k) REFERENCES p (k) ON DELETE CASCADE);
        INSERT INTO p VALUES ('e'); INSERT INTO c VALUES (1, _utf8mb4 x'c3a9')}
    follow 1
    spawn_step cutover --cutover 1
    await_output cutover ready
    at 1 "DELETE FROM p; SET GLOBAL read_only = ON"
    set said [await_output cutover "cut over"]
    expr {[string match {*row (id) = (1) is missing at the source*not cut over*} $said] ||
        ($flavor eq "mysql" && [sql "SELECT count(*) FROM accents.c"] == 0)}
} 1

test follow-3.6 {--finish reports a unique index that only some sources have} server {
    new_move uneven {1 2} {CREATE TABLE t (id int PRIMARY KEY, n int)} --shard-column shard
    follow {1 2}
    at 2 "ALTER TABLE t ADD UNIQUE (n)"
    catch_up {1 2}
    list [cut_over 1] [cut_over 2] [string match {3 {note: only some*t_n_key*}} [step --finish]]
} {0 0 1}

test follow-3.7 {a superuser does not move into what an ordinary role controls} server {
    new_move owned 1 {CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY); INSERT INTO t VALUES (1)}
    sql "CREATE ROLE app; CREATE SCHEMA owned AUTHORIZATION app"
    set result [lines [step --follow] *role*superuser*]
    sql "ALTER SCHEMA owned OWNER TO test; CREATE TABLE owned.t (id bigint PRIMARY KEY);
        ALTER TABLE owned.t OWNER TO app"
    lappend result {*}[lines [step --follow] *role*superuser*]
    sql "DROP TABLE owned.t"
    follow 1
    lappend result [sql "SELECT has_function_privilege('app', 'owned.meridian_import_guard()',
        'EXECUTE')"]
    foreach object {"TABLE owned.t" "TABLE owned.meridian_import_open"} {
        sql "ALTER $object OWNER TO app"
        lappend result {*}[lines [step --compare] *role*superuser*]
        sql "ALTER $object OWNER TO test"
    }
    lmap line $result {regsub {.*role app (.*), so .*} $line {\1}}
} {{controls schema owned} {owns t} f {owns t} {owns meridian_import_open}}

test follow-3.8 {an ordinary role can run a whole move} server {
    new_move tenant 1 {CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY); INSERT INTO t VALUES (1)}
    lappend move --to [string map {test@ mover@} [destination]]
    sql "CREATE SCHEMA tenant AUTHORIZATION app; CREATE ROLE mover LOGIN IN ROLE app"
    set result [llength [lines [step --follow] *ALTER*ROLE*]]
    sql "ALTER ROLE mover SET session_replication_role = replica"
    lappend result [follow 1] [string match *55000* [sqlstate "INSERT INTO tenant.t VALUES (2)"]] \
        [cut_over 1] [sqlstate "INSERT INTO tenant.t VALUES (2)"] [lindex [step --revert 1] 0] \
        [at 1 "SELECT count(*) FROM t"] [cut_over 1] [step --finish]
} {1 ok 1 0 ok 0 2 0 {0 {the move is finished}}}

test follow-4.1 {following continues from a promoted replica} server {
    kill_step follow
    foreach i {1 2} {
        server::run $i "SET GLOBAL read_only = OFF;
            [expr {$flavor eq "mariadb" ? "RESET MASTER" : "RESET BINARY LOGS AND GTIDS"}]"
    }
    server::run 2 [expr {$flavor eq "mariadb" ?
        "CHANGE MASTER TO master_host = '127.0.0.1', master_port = $server::port(1),
            master_user = 'mover', master_use_gtid = slave_pos; START SLAVE" :
        "CHANGE REPLICATION SOURCE TO source_host = '127.0.0.1', source_port = $server::port(1),
            source_user = 'mover', source_auto_position = 1; START REPLICA"}]
    new_move promoted 1 {CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)}
    follow 1
    kill_step follow
    at 1 "INSERT INTO t VALUES (2)"
    cluster::wait "the replica" 60000 {expr {![catch {at 2 "SELECT count(*) FROM t"} n] && $n == 2}}
    server::kill 1
    at 2 "STOP REPLICA; INSERT INTO t VALUES (3)"
    use_move promoted 2
    list [follow 2] [compare] [sql "TABLE promoted.t ORDER BY 1"]
} {ok 0 {1 2 3}}

kill_step follow
foreach {i pid} [array get server::pid] {
    catch {server::kill $i}
}
