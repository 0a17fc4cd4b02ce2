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

test follow-1.4.1 {meridian.imports and the gauges show the moves, within privileges} server {
    sql "SET session_replication_role = replica; UPDATE keyed.t SET u = 7 WHERE a = 'X';
        CREATE ROLE outsider; CREATE SCHEMA imitated AUTHORIZATION outsider; SET ROLE outsider;
        CREATE TABLE imitated.meridian_import_status (source text);
        INSERT INTO imitated.meridian_import_status VALUES ('x')"
    sql "CREATE SCHEMA copied AUTHORIZATION outsider;
        CREATE TABLE copied.meridian_import_status AS TABLE keyed.meridian_import_status;
        UPDATE copied.meridian_import_status SET home = NULL;
        ALTER TABLE copied.meridian_import_status OWNER TO outsider"
    compare
    kill_step follow
    set gauge "SELECT value FROM meridian.cluster_metrics WHERE name = 'meridian_import"
    cluster::wait "the lag of a follower that is down" 60000 {
        expr {[sql "${gauge}_differences'"] == 1 && [sql "SELECT min(lag_seconds)
            FROM meridian.imports WHERE schema_name = 'keyed'"] > 1}
    }
    set count "SET ROLE outsider; SELECT count(*) FROM meridian.imports"
    list [sql "SELECT database_name, source, state, differences FROM meridian.imports
            WHERE schema_name = 'keyed'"] \
        [sql "${gauge}_sources'"] [sql $count] \
        [sql "GRANT SELECT ON keyed.meridian_import_status TO outsider; $count"] \
        [sql "GRANT USAGE ON SCHEMA keyed TO outsider; $count"]
} {{{meridian 1 following 1} {meridian 2 following 0}} 3 0 0 2}

test follow-1.4.2 {a status table counts once its owner may run a move} server {
    sql "ALTER ROLE outsider SET session_replication_role = replica"
    cluster::wait "the role's move" 60000 {expr {[sql "${gauge}_sources'"] != 3}}
    list [sql "${gauge}_sources'"] [sql $count] [sqlstate "DROP SCHEMA copied CASCADE"]
} {5 4 ok}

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

# Since 9.6, MySQL logs cascades, and has none for a row that is replaced by one with its key.
test follow-1.5.1 {they are not repeated if the log has them} server {
    new_move replaced 1 {
        CREATE TABLE p (id int PRIMARY KEY, u int UNIQUE, v int);
        CREATE TABLE c (id int PRIMARY KEY, p int,
            FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE);
        INSERT INTO p VALUES (1, 1, 0); INSERT INTO c VALUES (1, 1)}
    follow 1
    at 1 "REPLACE INTO p VALUES (1, 1, 1)"
    list [catch_up 1] [compare]
} {ok 0}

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

test follow-1.8 {rows that were logged and then rolled back are not applied} server {
    new_move undone 1 {CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1)}
    follow 1
    at 1 "INSERT INTO t VALUES (2, 2);
        BEGIN; INSERT INTO t VALUES (3, 3); SAVEPOINT a; UPDATE t SET v = 0; SAVEPOINT b;
        CREATE TEMPORARY TABLE x (i int); INSERT INTO t VALUES (4, 4); ROLLBACK TO A;
        INSERT INTO t VALUES (5, 5); COMMIT;
        BEGIN; DELETE FROM t; CREATE TEMPORARY TABLE y (i int); ROLLBACK;
        BEGIN; SAVEPOINT c; DELETE FROM t; CREATE TEMPORARY TABLE z (i int); ROLLBACK TO c;
        INSERT INTO t VALUES (6, 6); COMMIT"
    list [catch_up 1] [compare] [sql "SELECT sum(v), count(*) FROM undone.t"]
} {ok 0 {{17 5}}}

test follow-1.9 {a follower goes on after a comparison has applied the rows that it held} server {
    exec kill -STOP $step_pid(follow)
    at 1 "INSERT INTO t VALUES (7, 7)"
    spawn_step comparison --compare
    await_output comparison "0 differences"
    exec kill -CONT $step_pid(follow)
    at 1 "INSERT INTO t VALUES (8, 8)"
    list [catch_up 1] [sql "SELECT sum(v) FROM undone.t"]
} {ok 32}

# Returns a statement for the rows first..last of the table `t`, whose `u` is unique.
proc insert_many {first last} {
    set rows {}
    for {set id $first} {$id <= $last} {incr id} {
        lappend rows "($id, $id)"
    }
    return "INSERT INTO t (id, u) VALUES [join $rows ,];"
}

# Follows, and returns when the first batch waits for the gate and the three others have written.
# One that waits for long rolls back, and then no further batch begins.
proc follow_up_to_gate {statements} {
    kill_step follow
    at 1 $statements
    $::gate run "SELECT pg_advisory_lock(1)"
    set start [sql "SELECT extract(epoch FROM now())"]
    spawn_step follow --follow
    cluster::wait "later batches to be written" 60000 {
        check_running follow
        sql "SELECT (count(*) = 4 OR count(*) > 1 AND bool_or(query = 'ROLLBACK'))::int
            FROM pg_stat_activity WHERE query ~ '^(COPY.*batches|ROLLBACK)'
            AND backend_start > to_timestamp($start)"
    }
}

test follow-1.10 {batches are written at the same time, and commit in order} server {
    new_move batches 1 {CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, v int)}
    follow 1
    set gate [mrd::connect [destination]]
    sql "CREATE FUNCTION batches.gate() RETURNS bool LANGUAGE plpgsql AS
            'BEGIN PERFORM pg_advisory_xact_lock_shared(1); RETURN true; END';
        ALTER TABLE batches.t ADD CHECK (CASE WHEN id % 20000 = 1 THEN batches.gate() END)"
    follow_up_to_gate "[insert_many 1 3000]
        BEGIN; UPDATE t SET v = 1 WHERE id = 2; [insert_many 3001 6000] COMMIT;
        BEGIN; UPDATE t SET v = v + 1 WHERE id = 2; [insert_many 6001 9000] COMMIT;
        BEGIN; DELETE FROM t WHERE id = 3; [insert_many 9001 12000] COMMIT"
    set early [sql "SELECT count(*) FROM batches.t"]
    $gate run "SELECT pg_advisory_unlock(1)"
    list $early [catch_up 1] [compare] [sql "SELECT count(*), sum(v) FROM batches.t"]
} {0 ok 0 {{11999 2}}}

test follow-1.11 {batches that conflict only in a unique index are applied} server {
    follow_up_to_gate "[insert_many 20001 23000]
        BEGIN; UPDATE t SET u = -1 WHERE id = 23000; INSERT INTO t VALUES (-1, 23000, 1);
            [insert_many 23001 26000] COMMIT;
        BEGIN; DELETE FROM t WHERE id = -1; INSERT INTO t VALUES (-2, 23000, 1);
            [insert_many 26001 29000] COMMIT;
        [insert_many 29001 32000]"
    $gate run "SELECT pg_advisory_unlock(1)"
    list [catch_up 1] [compare] [sql "SELECT id FROM batches.t WHERE u = 23000"]
} {ok 0 -2}

test follow-1.12 {no batch commits after one that has failed} server {
    sql "ALTER TABLE batches.t ADD CONSTRAINT refuses CHECK (id <> 42000)"
    follow_up_to_gate "[insert_many 40001 43000] [insert_many 43001 46000]
        [insert_many 46001 49000] [insert_many 49001 52000]"
    $gate close
    await_output follow HINT
    set stopped [sql "SELECT max(id) FROM batches.t"]
    sql "ALTER TABLE batches.t DROP CONSTRAINT refuses"
    list $stopped [string match {*Its key is (id) = (42000)*} [output follow]] [follow 1] [compare]
} {32000 1 ok 0}

test follow-1.13 {a chosen type is compared exactly, or refused} server {
    new_move chosen 1 {CREATE TABLE t (id int PRIMARY KEY, j json, n bigint);
        INSERT INTO t VALUES (1, '{"b":1,"a":1e2}', 9007199254740993), (2, '{}', 0)}
    sql "CREATE SCHEMA chosen; CREATE TABLE chosen.t (id int PRIMARY KEY, j jsonb, n float8)"
    set refused [llength [lines [step --follow] {*column n*cannot be compared exactly}]]
    sql "ALTER TABLE chosen.t ALTER n TYPE bigint"
    follow 1
    sql "SET session_replication_role = replica; UPDATE chosen.t SET j = '1' WHERE id = 2"
    list $refused [compare]
} {1 {3 {source 1: table t: row (id) = (2) differs in column j}}}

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
    cluster::wait "the alert" 60000 {
        sql "SELECT count(*) FROM meridian.problems WHERE alert = 'MeridianImportStopped'"
    }
    kill_step follow
    list $said $stopped [follow {1 2} --skip $skip] [compare]
} {{stopped before: ALTER TABLE t DROP COLUMN v} {6 8} ok 0}

test follow-2.2.1 {a source stops before a column that another has added with other values} server {
    at 1 "ALTER TABLE t ADD region int NOT NULL DEFAULT 1, ADD due time DEFAULT '10:00:00'"
    catch_up {1 2}
    at 2 "ALTER TABLE t ADD region int NOT NULL DEFAULT 2"
    regexp {source 2: (stopped before: [^\n]*)} [await_output follow HINT] - said
    list $said [follow {1 2} --recopy 2/t] [compare]
} {{stopped before: ALTER TABLE t ADD region int NOT NULL DEFAULT 2} ok 0}

test follow-2.2.2 {so it does if it may store a default in another form than written} server {
    new_move spelled 1 {CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)}
    follow 1
    lmap column {
        {a float(5, 1) DEFAULT 1.26} {b varchar(5) DEFAULT 007} {c varchar(5) DEFAULT 'a' 'b'}
        {d varchar(5) DEFAULT _latin1 x'c3a9'} {e datetime DEFAULT '2020-01-01 00:00:00.6'}
    } {
        at 1 "ALTER TABLE t ADD $column"
        await_output follow HINT
        spawn_step follow --follow --recopy t
        await_output follow "source 1: following"
        compare
    }
} {0 0 0 0 0}

test follow-2.2.3 {--skip passes a change that was made in Meridian, unless more followed} server {
    new_move migrated 1 {CREATE TABLE t (id int PRIMARY KEY, a int, b int, gone int);
        CREATE TABLE old (id int PRIMARY KEY); INSERT INTO t VALUES (1, 2, 3, 4)}
    follow 1
    at 1 "ALTER TABLE t ADD n int NOT NULL DEFAULT 5; ALTER TABLE t ALTER COLUMN n DROP DEFAULT"
    set result [list [catch_up 1] [string match {*ALTER "n" DROP DEFAULT*} [output follow]]]
    foreach change {
        {ALTER TABLE t RENAME COLUMN gone TO went} {ALTER TABLE t DROP went} {DROP TABLE old}
    } {
        at 1 "$change; UPDATE t SET a = a + 1"
        regexp -- {--skip (\S+)} [await_output follow HINT] - skip
        if {[string match *RENAME* $change]} {
            lappend result [llength [lines [step --follow --skip $skip] {*lacks column went*}]]
        }
        sql "SET search_path = migrated; $change"
        lappend result [follow 1 --skip $skip]
    }
    at 1 "ALTER TABLE t MODIFY n bigint; UPDATE t SET b = 9; ALTER TABLE t MODIFY a int AFTER b"
    regexp -- {--skip (\S+)} [await_output follow HINT] - skip
    list {*}$result [lines [step --follow --skip $skip] *again*] [sql "TABLE migrated.t"]
} {ok 1 1 ok ok ok {{meridian import: source 1: cannot skip a change of table t, which was\
changed again later}} {{1 5 3 5}}}

test follow-2.2.4 {a table that a migration has left behind is named} server {
    new_move ghost 1 {CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE t_new LIKE t;
        INSERT INTO t_new VALUES (1)}
    follow 1
    at 1 "RENAME TABLE t TO t_old, t_new TO t"
    await_output follow HINT
    list [follow 1 --recopy t --recopy t_new] \
        [regexp -all -inline {table \w+ is gone} [output follow]] [compare] [sql "TABLE ghost.t"]
} {ok {{table t_new is gone}} 0 1}

test follow-2.3 {what the log lacks stops the source, and --recopy goes on} server {
    new_move lacking 1 {CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1)}
    follow 1
    lmap change {
        {SET binlog_row_image = MINIMAL; UPDATE t SET v = 2}
        {XA START 'x'; UPDATE t SET v = 3; XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'}
        {SET binlog_format = STATEMENT; UPDATE t SET v = 4}
        {SET sql_mode = NO_BACKSLASH_ESCAPES; ALTER TABLE t ADD a char(9) DEFAULT 'a\nb'}
        {SET NAMES latin1; SET @s = CONCAT('ALTER TABLE t ADD b char(9) DEFAULT "', x'c3a9', '"');
         PREPARE s FROM @s; EXECUTE s}
        {ALTER TABLE t ADD made datetime DEFAULT CURRENT_TIMESTAMP}
        {UPDATE t SET made = '2020-01-01'; SET sql_mode = ''; UPDATE t SET made = '2020-00-01';
         UPDATE t SET made = NULL}
    } {
        at 1 $change
        regexp {source 1: ([^\n]*)\n(?:DETAIL[^\n]*\n)?HINT} [await_output follow HINT] - said
        kill_step follow
        spawn_step follow --follow --recopy t
        await_output follow "source 1: following"
        list [regsub {(DEFAULT )["'].*} [regsub {transaction \S+} $said T] {\1...}] [compare]
    }
} {{{table t was written with a binlog_row_image other than FULL} 0}\
{{stopped before T which uses XA} 0} {{stopped before a write that is logged as a statement} 0}\
{{stopped before: ALTER TABLE t ADD a char(9) DEFAULT ...} 0}\
{{stopped before: ALTER TABLE t ADD b char(9) DEFAULT ...} 0}\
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

test follow-3.4.1 {a revert that finds a difference lets the application go on} server {
    new_move padded 1 {CREATE TABLE t (id int PRIMARY KEY, s set('a', 'b'), n time, j json);
        INSERT INTO t (id, j) VALUES (1, JSON_OBJECT('d', 1234567890123456.78,
            'a', JSON_ARRAY(0.1e0 + 0.2e0, 1e300, 18446744073709551615, TRUE, NULL, 'x"1e5', 1.5)))}
    set json [at 1 "SELECT j FROM t"]
    follow 1
    cut_over 1
    sql "UPDATE padded.t SET s = 'b,a', n = '900:00:00'"
    set result [llength [lines [step --revert 1] {*column*['`]n['`]*}]]
    sql "UPDATE padded.t SET n = NULL"
    lappend result [lines [step --revert 1] *reverted*] \
        [sqlstate "UPDATE padded.t SET s = 'a,b'"] [lindex [step --revert 1] 0] \
        [expr {[at 1 "SELECT j FROM t"] eq $json}]
} {1 {{source 1: not reverted: its rows can be written in Meridian again}} ok 0 1}

test follow-3.4.2 {the way back warns early, and ignores an untranslated generated column} server {
    new_move derived 1 {CREATE TABLE t (id int PRIMARY KEY, n int, h char(64) AS (sha2(n, 256)));
        INSERT INTO t (id, n) VALUES (1, 1);
        CREATE USER reader@'127.0.0.1';
        GRANT SELECT, REPLICATION CLIENT ON *.* TO reader@'127.0.0.1'}
    follow 1
    set mover $move
    set move [string map {mover@ reader@} $move]
    spawn_step reverse --reverse
    await_output reverse "the way back will fail unless"
    kill_step reverse
    set move $mover
    cut_over 1
    sql "UPDATE derived.t SET n = 2"
    list [lindex [step --revert 1] 0] [at 1 "SELECT h = sha2(2, 256) FROM t"]
} {0 1}

test follow-3.4.3 {an interval with days goes back as a time, also in a key} server {
    new_move timed 1 {CREATE TABLE t (k time PRIMARY KEY, v time(6));
        INSERT INTO t VALUES ('48:00', 0)}
    follow 1
    cut_over 1
    sql "DELETE FROM timed.t; INSERT INTO timed.t VALUES ('1 day', '-1 day 02:00:00.25'),
        ('2 days', '1 day -00:00:00.000001'), ('-3 days -00:01', '34 days 22:59:59')"
    list [lindex [step --revert 1] 0] [join [at 1 "SELECT CONCAT(k, '/', v) FROM t ORDER BY k"]]
} {0 {-72:01:00/838:59:59.000000 24:00:00/-21:59:59.750000 48:00:00/23:59:59.999999}}

# MySQL logs cascades since 9.6, and then no row is missed.
test follow-3.4.4 {a stopped way back resumes at the next cutover, if its command runs} server {
    new_move twice {1 2} {CREATE TABLE t (id int PRIMARY KEY, n int unsigned)} --shard-column shard
    set result [list [follow {1 2}] [cut_over 1]]
    spawn_step reverse --reverse
    sql "INSERT INTO twice.t (shard, id, n) VALUES (1, 1, -1)"
    await_output reverse HINT
    lappend result [string match {{{table t: the source refuses a row: *}}} [sql "SELECT error
        FROM meridian.imports WHERE schema_name = 'twice' AND source = 1"]]
    sql "UPDATE twice.t SET n = 1"
    lappend result [lindex [step --revert 1] 0] [cut_over 1]
    sql "UPDATE twice.t SET n = 2"
    cluster::wait "the way back" 60000 {expr {[at 1 "SELECT n FROM t"] == 2}}
    kill_step reverse
    set result
} {ok 0 1 0 0}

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
        set is_old [expr {$flavor eq "mariadb" ||
            [string match 8.0.* [server::run $i "SELECT version()"]]}]
        server::run $i "SET GLOBAL read_only = OFF;
            [expr {$is_old ? "RESET MASTER" : "RESET BINARY LOGS AND GTIDS"}]"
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
