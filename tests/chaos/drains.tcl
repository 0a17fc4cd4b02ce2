# drains.tcl ROUNDS SEED - every drain ends once the faults stop.
#
# In each round a fourth node joins. Then tablets are split and moved by hand while nodes are killed
# and frozen, and many of those statements time out halfway. One node is drained meanwhile. When all
# nodes are healthy again the drain must end, and leave each tablet with three voters and no other
# replica.
# Environment: BIN, CHAOS_BIN.
source [file join [file dirname [info script]] .. harness cluster.tcl]
source [file join [file dirname [info script]] campaign.tcl]

lassign $argv rounds seed
expr {srand($seed)}
set steps_per_round 24

proc pick {list} {
    return [lindex $list [expr {int(rand() * [llength $list])}]]
}

proc without {list args} {
    return [lmap i $list {if {$i in $args} continue; set i}]
}

proc sql_within {ms node statement} {
    set ::env(PGOPTIONS) "-c statement_timeout=$ms"
    try {
        return [cluster::sql $node $statement]
    } finally {
        unset ::env(PGOPTIONS)
    }
}

# The statement may fail in any way.
proc attempt {node statement} {
    set failed [catch {sql_within [pick {50 300 1500}] $node $statement} rows options]
    puts "node $node: $statement: [expr {$failed ? [dict get $options -errorcode] : "ok"}]"
}

proc impair {node} {
    set ::impaired [list $node [pick {KILL STOP}]]
    puts "node $node gets [lindex $::impaired 1]"
    if {[lindex $::impaired 1] eq "KILL"} {
        cluster::kill $node
    } else {
        exec kill -STOP [cluster::pid $node]
    }
}

# The drained node may have left the cluster meanwhile, and then never becomes ready.
proc heal {drained} {
    lassign $::impaired node how
    set ::impaired {}
    if {$how eq "STOP"} {
        cluster::signal $node CONT
    } elseif {$how eq "KILL" && $node != $drained} {
        cluster::start $node
    } elseif {$how eq "KILL"} {
        cluster::spawn $node
    }
}

proc step {members drained may_drain} {
    set at [pick [without $members $drained [lindex $::impaired 0]]]
    set tablet [pick $::tablets]
    set a [pick $members]
    set b [pick [without $members $a]]
    switch [pick {split replace replace move fault fault drain}] {
        split {
            attempt $at "ALTER TABLE t SPLIT AT VALUES ([expr {int(rand() * 2000)}])"
        }
        replace {
            attempt $at "ALTER CLUSTER GROUP $tablet REPLACE NODE $a WITH NODE $b"
        }
        move {
            attempt $at "ALTER CLUSTER GROUP $tablet MOVE TO NODES [join [without $members $a] ,]"
        }
        fault {
            if {$::impaired eq ""} {
                impair $a
            } else {
                heal $drained
            }
        }
        drain {
            if {$may_drain} {
                attempt $at [pick [list "ALTER CLUSTER DRAIN NODE $drained" \
                    "ALTER CLUSTER REPLACE NODE $drained WITH NODE [lindex $members end]"]]
            }
        }
    }
}

proc finish_drain {at drained} {
    cluster::wait "the other nodes to be up" 60000 {
        expr {[cluster::sql $at "SELECT node FROM meridian.nodes
                                 WHERE node <> $drained AND state <> 'up'"] eq ""}
    }
    try {
        sql_within 120000 $at "ALTER CLUSTER DRAIN NODE $drained"
    } trap {SQL 42704} {} {
        puts "node $drained had left already"
    } on error {message options} {
        puts [cluster::sql $at "SELECT * FROM meridian.jobs WHERE ended IS NULL"]
        puts [cluster::sql $at "SELECT tablet_id, array_agg((node, kind, problem)::text)
                                FROM meridian.replicas GROUP BY 1"]
        return -options $options $message
    }
    cluster::wait "node $drained to stop" 30000 {expr {![cluster::alive $drained]}}
    cluster::reap $drained
    cluster::wait "three voters and nothing else for each tablet" 60000 {
        expr {[cluster::sql $at "SELECT tablet_id FROM meridian.replicas GROUP BY 1
                                 HAVING count(*) <> 3 OR bool_or(kind <> 'voter')"] eq ""}
    }
}

campaign::run {
    campaign::create -nodes [expr {3 + $rounds}] -found 3 -flags {--balance-after 10s}
    set members {1 2 3}
    set impaired {}
    cluster::start {*}$members
    cluster::sql [cluster::wait_writable] "CREATE TABLE t (k INT PRIMARY KEY, v TEXT)"
    cluster::sql 1 "INSERT INTO t SELECT g, repeat('x', 200) FROM generate_series(1, 2000) g"
    cluster::sql 1 "ALTER TABLE t SPLIT AT VALUES (500), (1000)"
    for {set round 1} {$round <= $rounds} {incr round} {
        set drained [pick $members]
        lappend members [expr {3 + $round}]
        cluster::start [lindex $members end]
        set tablets [cluster::sql [lindex $members 0] "SELECT tablet_id FROM meridian.tablets"]
        for {set i 0} {$i < $steps_per_round} {incr i} {
            step $members $drained [expr {$i >= $steps_per_round / 2}]
        }
        heal $drained
        set members [without $members $drained]
        set began [cluster::now]
        finish_drain [lindex $members 0] $drained
        puts "round $round: node $drained was gone after [expr {[cluster::now] - $began}] ms"
        campaign::expect "all rows are there" \
            {[cluster::sql [lindex $members 0] "SELECT count(*) FROM t"] == 2000}
    }
}
