# workloads.tcl SECONDS SEED ?NODES? ?FAULTS? ?WORKLOADS? ?TABLETS? - what clients see while one thing goes wrong, again and again.
#
# For each fault, SECONDS of it under the clients of all workloads at once (tests/check: register fresh append bank set monotonic fork
# skew), each on tables of its own. Then the fault ends: every client's last reads are answered, 30 s later at most no lock is left, and
# tests/check judges the histories. At the end the replicas hold the same bytes. FAULTS and WORKLOADS are lists; "all" is the default.
# Each table is cut into TABLETS tablets (1) as soon as its clients work; the leader that a fault strikes is that of any tablet.
#
#   calm        nothing
#   kill        kill -9 of the leader, or of any node, which is started again
#   stop        SIGSTOP of the leader for longer than its lease
#   cut         the leader and all others do not reach each other
#   one_way     the leader only hears, or is only heard, or does not reach one of the others
#   flap        any node is cut off and is there again, several times a second
#   lead        another node leads, several times a second
#   slow_disk   the leader's disk takes 200 ms for each sync
#   cut_tablet  six at once: tablets of any tables are cut in two, or joined again
#   cut_kill    the same, and kill -9 of a leader or of all nodes in the middle of it
#
# Environment: BIN, CHAOS_BIN, FAULT_BIN; ISOLATION and CASCADES, see history.tcl. (Counters and registers that are read, then written, mean nothing at read committed.)
fconfigure stdout -buffering line
foreach part {{.. harness cluster.tcl} campaign.tcl cases.tcl history.tcl} {
    source [file join [file dirname [info script]] {*}$part]
}

lassign $argv seconds seed nodes faults workloads tablets
if {$nodes eq ""} { set nodes 3 }
if {$faults in {"" all}} { set faults {calm kill stop cut one_way flap lead slow_disk cut_tablet cut_kill} }
if {$workloads in {"" all}} { set workloads {register fresh append bank set monotonic fork skew} }
if {$tablets eq ""} { set tablets 1 }
set lease_ms 2000
set clients 4
set table {} ;# a row for each fault: its name, a cell for each workload, how long locks were left
expr {srand($seed)}

proc any {list} { return [lindex $list [expr {int(rand() * [llength $list])}]] }
proc pause {from to} { after [expr {int($from + rand() * ($to - $from))}] }

# Whoever leads one of the tablets. A tablet may have no leader at this moment: then it is the first one's.
proc a_leader {} {
    set node [cluster::wait_leader 30000]
    if {[catch {cluster::sql $node "SET statement_timeout = '2s'; SELECT leader FROM meridian.tablets"} rows]} {
        return $node
    }
    return [lindex [any $rows] 0]
}

# ---- one blow of each fault; who struck has healed it when it returns. One that changed nothing returns "missed". ----

proc calm {} { after 200 }
proc kill {} {
    set node [expr {rand() < 0.7 ? [a_leader] : [any [cluster::nodes]]}]
    cluster::kill $node
    pause 200 [expr {$::lease_ms * 1.5}]
    cluster::start $node
    pause 200 1000
}
proc stop {} {
    set node [a_leader]
    cluster::signal $node STOP
    after [expr {$::lease_ms * 3 / 2}]
    cluster::signal $node CONT
    pause 200 1000
}
proc suffer {case ms} {
    set node [a_leader]
    ${case}_on $node
    after $ms
    ${case}_off $node
    pause 200 1000
}
proc cut {} { suffer cut [expr {$::lease_ms * 3 / 2}] }
proc one_way {} { suffer [any {cut_out cut_in part}] [expr {$::lease_ms * 3 / 2}] }
proc slow_disk {} { suffer slow_disk 2000 }
proc flap {} {
    set node [any [cluster::nodes]]
    set case [any {cut cut_out cut_in}]
    ${case}_on $node
    pause 0 300
    ${case}_off $node
    pause 0 300
}
proc lead {} {
    # Refused where the node cannot lead at this moment: then the next one may.
    set from [cluster::leader]
    set to [any [cluster::nodes]]
    set refused [catch {cluster::sql [any [cluster::nodes]] "ALTER CLUSTER SET LEADER TO NODE $to"}]
    pause 0 200
    return [expr {$refused || $to == $from ? "missed" : ""}]
}

# Below a key that is there, or will be soon. An empty table begins a tablet at 1.
proc border {table} {
    set last [cluster::sql [cluster::wait_writable] "SELECT coalesce(max(k), 0) FROM $table"]
    return [expr {1 + int(rand() * ([lindex $last 0 0] + 2))}]
}
# A new one between two tablets, or one fewer.
proc begin_split {} {
    set borders [cluster::sql [cluster::wait_writable] "SELECT start_key FROM meridian.tablets WHERE start_key LIKE 'wl%(%' AND start_key NOT LIKE '%@%'"]
    if {rand() < 0.5 && [regexp {^(\w+)\((.*)\)$} [lindex [any [concat $borders -]] 0] - table key]} {
        return [campaign::begin_split $table $key UNSPLIT]
    }
    set table [lindex [any [cluster::sql [cluster::wait_writable] "SELECT table_name FROM meridian.tables WHERE table_name LIKE 'wl%'"]] 0]
    return [campaign::begin_split $table [border $table]]
}
proc cut_tablet {} {
    set done [lmap split [lmap i {1 2 3 4 5 6} {begin_split}] {campaign::end_split $split}]
    return [expr {1 in $done ? "" : "missed"}]
}
proc cut_kill {} {
    set victims [expr {rand() < 0.7 ? [a_leader] : [cluster::nodes]}]
    set split [begin_split]
    pause 0 200
    foreach node $victims {
        cluster::signal $node KILL
    }
    foreach node $victims {
        cluster::reap $node
    }
    campaign::end_split $split
    pause 0 1000
    cluster::start {*}$victims
    pause 200 2000
}

# ---- a fault ----

# A lock of somebody who is gone would hold these reads up, which are the youngest: they wait for all others. Returns how long there
# were any, ms.
proc wait_unlocked {} {
    set begin [cluster::now]
    set held 0
    set node [cluster::wait_writable]
    foreach row [cluster::sql $node "SELECT table_name FROM meridian.tables"] {
        set table [lindex $row 0]
        cluster::wait "the locks of $table to end" [expr {30000 - [cluster::now] + $begin}] {
            set locked [catch {cluster::sql $node "SET lock_timeout = '1s'; SELECT 1 FROM $table FOR UPDATE"} message]
            if {$locked} {
                puts "$table: $message"
                set held [expr {[cluster::now] - $begin}]
            }
            expr {!$locked}
        }
    }
    return $held
}

proc split_tables {} {
    set node [cluster::wait_writable]
    foreach row [cluster::sql $node "SELECT table_name FROM meridian.tables WHERE table_name LIKE 'wl%'"] {
        set borders [lmap k [lrange {1 3 2 4 5 6 7 8 9} 0 $::tablets-2] {string cat ( $k )}]
        cluster::wait "[lindex $row 0] to be cut into $::tablets tablets" 30000 {
            expr {![catch {cluster::sql $node "ALTER TABLE [lindex $row 0] SPLIT AT VALUES [join $borders ,]"} message]}
        }
    }
}

proc endure {fault} {
    upvar #0 seconds seconds seed seed workloads workloads clients clients tablets tablets
    set histories [lmap kind $workloads {history::start $kind $clients $seed}]
    foreach h $histories {
        history::first_ack_after $h 0 60000
    }
    if {$tablets > 1} {
        split_tables
    }
    set end [expr {[cluster::now] + $seconds * 1000}]
    set blows 0
    while {[cluster::now] < $end + ($blows == 0 ? 30000 : 0)} {
        incr blows [expr {[$fault] ne "missed"}]
    }
    campaign::expect "$fault has happened" {$blows > 0}
    # A history that ends before the first fault would be judged in vain.
    set healed [history::now]
    foreach h $histories {
        history::first_ack_after $h $healed 60000
    }
    foreach h $histories {
        history::stop $h
    }
    set held [wait_unlocked]
    puts "$fault: $blows times; no lock is left[expr {$held ? " after $held ms" : ""}]"
    set cells {}
    foreach h $histories {
        set v [history::judge $h]
        lappend cells [expr {[dict get $v anomalies] ? "[dict get $v anomalies] BAD" : [dict get $v ok]}]
        puts [format "    %-10s %6d ok, %5d failed, %4d unknown, %d anomalies%s" [dict get $h kind] [dict get $v ok] [dict get $v fail] \
            [dict get $v unknown] [dict get $v anomalies] [expr {[dict get $v allowed] ? ", [dict get $v allowed] allowed" : ""}]]
    }
    lappend ::table [list $fault $cells $held]
}

# What was answered under each fault, workload by workload; or how many anomalies there were.
proc print_table {} {
    set line [string cat "%-10s" [string repeat " %9s" [llength $::workloads]] " %9s"]
    puts [format $line "" {*}$::workloads "locks, ms"]
    foreach row $::table {
        lassign $row fault cells held
        puts [format $line $fault {*}$cells $held]
    }
}

campaign::run {
    campaign::create -nodes $nodes -flags {--net-fault %r/net.%n} \
        -env [list LD_PRELOAD $::env(FAULT_BIN)/libslowdisk.so SLOWDISK_CONTROL %r/disk.%n]
    cluster::start
    cluster::wait_writable
    foreach fault $faults {
        endure $fault
    }
    print_table
    campaign::check_replicas
}
