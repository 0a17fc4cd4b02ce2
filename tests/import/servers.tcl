# MariaDB or MySQL servers with a binary log, and running the steps of a move from them. The caller
# sets `flavor` to mariadb or mysql. MYSQL_SERVER names the mysqld of MySQL 8 or later.
source [file join $tests_dir import steps.tcl]
set env(PATH) $env(PATH):/usr/sbin
unset -nocomplain env(MYSQL_PWD)

namespace eval server {
    variable program [expr {$::flavor eq "mariadb" ? [auto_execok mariadbd] :
        [info exists ::env(MYSQL_SERVER)] ? $::env(MYSQL_SERVER) : ""}]
    variable port
    variable pid
}

# A server that starts deletes the temporary tables in its tmpdir, so no two may share one.
proc server::options {i} {
    file mkdir [cluster::root]/scratch$i
    return [list --no-defaults --datadir=[cluster::root]/source$i --user=[exec id -un] \
        --tmpdir=[cluster::root]/scratch$i \
        --innodb-buffer-pool-size=32M --innodb-use-native-aio=0 --performance-schema=OFF \
        {*}[expr {$::flavor eq "mariadb" ? "--innodb-log-file-size=16M" : "--mysqlx=OFF"}]]
}

proc server::create {n} {
    variable program
    variable port
    if {$::flavor eq "mariadb"} {
        exec mariadb-install-db {*}[options 1] --auth-root-authentication-method=normal \
            --skip-test-db 2>@1
    } else {
        exec $program {*}[options 1] --initialize-insecure 2>@1
        file delete [cluster::root]/source1/auto.cnf
    }
    for {set i $n} {$i >= 1} {incr i -1} {
        if {$i > 1} {
            exec cp -a --sparse=always [cluster::root]/source1 [cluster::root]/source$i
        }
        set port($i) [cluster::free_ports 1]
        spawn $i
    }
    for {set i 1} {$i <= $n} {incr i} {
        await $i
        run $i "CREATE USER mover@'127.0.0.1'; GRANT ALL ON *.* TO mover@'127.0.0.1';
            CREATE USER app@'127.0.0.1'; GRANT SELECT, INSERT, UPDATE, DELETE, EXECUTE ON *.*
            TO app@'127.0.0.1'"
    }
}

proc server::spawn {i} {
    variable program
    variable port
    variable pid
    set root [cluster::root]
    set pid($i) [exec setpriv --pdeathsig KILL $program {*}[options $i] \
        --socket=$root/source$i.sock \
        --bind-address=127.0.0.1 --port=$port($i) --skip-name-resolve --server-id=$i \
        --log-bin=log --relay-log=relay --binlog-format=ROW --sync-binlog=1 {*}[expr {
            $::flavor eq "mariadb" ? "--log-slave-updates" :
            "--gtid-mode=ON --enforce-gtid-consistency=ON"}] >>& $root/source$i.out &]
}

proc server::await {i} {
    cluster::wait "source $i to start" 60000 {expr {![catch {run $i "SELECT 1"}]}}
}

proc server::kill {i} {
    variable pid
    exec kill -9 $pid($i)
    cluster::wait "source $i to end" 60000 {expr {[catch {exec kill -0 $pid($i)}]}}
}

proc server::client {i} {
    return [list mariadb --no-defaults -u root --password= -S [cluster::root]/source$i.sock \
        --default-character-set=utf8mb4 --batch --raw --skip-column-names]
}

proc server::run {i statements} {
    return [exec {*}[client $i] << $statements]
}

proc server::url {i database} {
    variable port
    return mysql://mover@127.0.0.1:$port($i)/$database
}

# Begins a move from a database of this name on some servers, into a schema of the same name.
proc use_move {database servers args} {
    set ::database $database
    set ::move [list --schema $database {*}$args {*}[lmap i $servers {server::url $i $database}]]
}

proc at {i statements} {
    return [server::run $i "USE $::database; $statements"]
}

# Waits until the follower has copied all tables and applied all that the servers have committed.
proc catch_up {servers} {
    set variable [expr {$::flavor eq "mariadb" ? "gtid_binlog_pos" : "gtid_executed"}]
    set wanted [lmap i $servers {string map {\n {}} [server::run $i "SELECT @@global.$variable"]}]
    cluster::wait "the follower to catch up" 60000 {
        check_running follow
        expr {![catch {sql "SELECT position FROM $::database.meridian_import_status
            WHERE state = 'following' ORDER BY source"} found] && [join $found] eq [join $wanted]}
    }
    return ok
}

proc follow {servers args} {
    spawn_step follow --follow {*}$args
    return [catch_up $servers]
}
