# The unfinished work in this release's fixtures.
#
#   stopped  an index build that is paused
#   killed   an index build that is running, and three commits in flight

set flags {--locality region=eu,zone=eu-%n --balance-after 1h}

proc populate {setup} {
    exec {*}[psql 1 -v ON_ERROR_STOP=1 -f $setup] 2>@stderr
    cluster::sql 1 "ALTER CLUSTER GROUP [tablet_of witnessed 1] ADD NODE 3 AS WITNESS"
}

proc tablet_of {table index} {
    return [lindex [cluster::sql 1 "SHOW TABLETS FROM $table"] $index 0]
}

# Returns a session that has run STATEMENTS in a transaction, and keeps it open.
proc begin {node statements} {
    set session [open |[psql $node -v ON_ERROR_STOP=1] r+]
    fconfigure $session -buffering line
    puts $session "BEGIN; $statements; SELECT 'done';"
    if {[gets $session] ne "done"} {
        error "failed: $statements"
    }
    return $session
}

proc index_job {column} {
    return [cluster::sql 1 "SELECT $column FROM meridian.jobs WHERE what LIKE '%unfinished%'"]
}

# The build waits for a row lock. Returns the session that holds it.
proc start_index_build {} {
    set holder [begin 1 "UPDATE indexed SET v = 0 WHERE k = 25"]
    exec {*}[psql 2 -c "CREATE INDEX unfinished ON indexed (v)"] >& /dev/null &
    cluster::wait "the build to block" 30000 {string match *lock* [index_job waits_for]}
    return $holder
}

proc before_stop {} {
    set holder [start_index_build]
    cluster::sql 1 "PAUSE JOB [index_job job_id]"
    cluster::wait "the build to pause" 30000 {expr {[index_job state] eq "paused"}}
    close $holder
}

proc cut {node args} {
    set file [cluster::root]/faults.$node
    exec echo [join [lmap peer $args {list $peer cut}] \n] > $file.new
    file rename -force $file.new $file
}

# Only the records of before_kill are that large.
proc has_large_entry {tablet} {
    set sizes [lmap entry [cluster::sql 1 "SHOW CLUSTER log_$tablet"] {lindex $entry 3}]
    return [expr {[tcl::mathfunc::max 0 {*}$sizes] >= 1000}]
}

# The gateway is node 3. Its requests reach node 1 but not node 2, and no reply reaches it. So the
# first transaction is prepared everywhere, which commits it; the second is prepared in one of its
# two tablets; and the third has logged one batch of intents. The nodes must die within the second
# after which they would resolve all this themselves.
proc before_kill {} {
    set tablets [lmap index {1 2 3 4 5} {tablet_of in_doubt $index}]
    foreach tablet $tablets leader {1 1 1 2 1} {
        cluster::sql 1 "ALTER CLUSTER GROUP $tablet PREFER NODE $leader"
        cluster::sql 1 "ALTER CLUSTER GROUP $tablet SET LEADER TO NODE $leader"
    }
    start_index_build
    cluster::sql 3 "UPDATE in_doubt SET v = v" ;# a commit has to know the tablets' bounds
    set sessions [list \
        [begin 3 "UPDATE in_doubt SET v = rpad('prepared', 1000) WHERE k IN (10, 20)"] \
        [begin 3 "UPDATE in_doubt SET v = rpad('half prepared', 1000) WHERE k IN (30, 40)"] \
        [begin 3 "INSERT INTO in_doubt SELECT g, rpad('staged', 2000)
                  FROM generate_series(51, 350) g"]]
    set reached [lreplace $tablets 3 3]
    cut 1 3
    cut 2 3
    cut 3 2
    after 150 ;# the nodes read the files every 50 ms
    set began [cluster::now]
    foreach session $sessions {
        puts $session "COMMIT;"
    }
    foreach tablet $reached {
        cluster::wait "a record in tablet $tablet" 700 {has_large_entry $tablet}
    }
    if {[cluster::now] - $began > 700} {
        error "the machine is too busy: the transactions may have been resolved"
    }
}

proc after_start {} {
    if {[index_job state] eq "paused"} {
        cluster::sql 1 "RESUME JOB [index_job job_id]"
    }
    cluster::wait "the index build to end" 60000 {expr {[index_job state] eq "done"}}
}
