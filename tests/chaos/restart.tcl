# restart.tcl ROUNDS CLIENTS ?kill? - the leader is restarted, ROUNDS times in a row, under clients of libmeridian.
#
# A planned restart (SIGTERM): no client sees an error, the median of the pauses is under 300 ms, and none above 1 s. With
# `kill` it is kill -9: no error either, and no pause above the lease and 1 s. After all, what was acknowledged is there, once.
# A disk that discards the files of an earlier test can stall every sync for hundreds of
# milliseconds. A round in which a probe outside the cluster has met such a stall says nothing about
# pauses, so another one is played. The campaign fails unless ROUNDS of them were judged.
source [file join [file dirname [info script]] .. harness cluster.tcl]
source [file join [file dirname [info script]] campaign.tcl]

lassign $argv rounds clients how
lassign [expr {$how eq "kill" ? {3000 3000} : {300 1000}}] median_max longest_max
set stall_max [expr {$median_max / 3}]
set rounds_max [expr {2 * $rounds + 20}]
set stall 0

# What the clients have met since they were last asked: pause in ms, errors, acknowledgements.
proc clients {} {
    puts $::load report
    flush $::load
    lassign [gets $::load] tag pause errors acked stall
    set ::stall [expr {max($::stall, $stall / 1e3)}]
    return [list [expr {$pause / 1e3}] $errors $acked]
}

proc clients_go_on {} {
    set sum 0
    set ::pause 0
    cluster::wait "500 acknowledged transactions" 120000 {
        lassign [clients] pause errors acked
        set ::pause [expr {max($::pause, $pause)}]
        incr ::errors $errors
        expr {[incr sum $acked] >= 500}
    }
}

proc judge {what pauses} {
    if {$pauses eq ""} {
        error "$what: the machine stalled in every round, so no pause was judged"
    }
    set sorted [lsort -real $pauses]
    set median [lindex $sorted [expr {[llength $sorted] / 2}]]
    puts [format "%s: pause median %.0f ms, longest %.0f ms" $what $median [lindex $sorted end]]
    campaign::expect "median pause under $::median_max ms" {$median < $::median_max}
    campaign::expect "no pause above $::longest_max ms" {[lindex $sorted end] <= $::longest_max}
}

campaign::run {
    campaign::create
    cluster::start
    cluster::wait_writable
    set load [open "|[list $::env(CHAOS_BIN)/chaos_restart postgresql://chaos@[cluster::hosts]/meridian $clients [cluster::root]/probe 2>[cluster::root]/restart.err]" r+]
    set errors 0
    clients_go_on
    set away [set back [set before {}]]
    for {set round 1} {[llength $away] < $rounds && $round <= $rounds_max} {incr round} {
        set leader [cluster::wait_leader]
        set stall 0
        clients_go_on
        set calm $pause
        set code [cluster::[expr {$how eq "kill" ? "kill" : "stop"}] $leader]
        clients_go_on
        set gone $pause
        cluster::start $leader
        campaign::wait_caught_up $leader
        clients_go_on
        puts [format "round %d: node %d ended with %d: %.0f ms; came back: %.0f ms; before: %.0f ms; stall: %.0f ms; %d errors" $round $leader \
            $code $gone $pause $calm $stall $errors]
        campaign::expect "a planned stop ends with 0" {$how eq "kill" || $code == 0}
        if {$stall <= $stall_max} {
            lappend before $calm
            lappend away $gone
            lappend back $pause
        }
    }
    campaign::expect "$rounds rounds without a stall, not [llength $away]" {[llength $away] == $rounds}
    judge "all nodes ran" $before
    judge "the leader ended" $away
    judge "it came back" $back
    campaign::expect "no client saw an error" {$errors == 0}
    if {[catch {close $load} message]} {
        campaign::expect "each acknowledged step is there, once: $message" 0
        puts [exec tail -n 20 [cluster::root]/restart.err]
    }
}
