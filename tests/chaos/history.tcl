# history.tcl - clients that keep a history, and whether it can have happened. Needs harness/cluster.tcl and campaign.tcl.
#
#   history::start KIND CLIENTS ?SEED? ?PAUSE_US?    clients on all nodes (workload.c), who first make their tables; returns a handle
#   history::now                                     the clock of histories, ns
#   history::first_ack_after HANDLE AT MS            when the first write that began after AT was acknowledged, ns; fails after MS. AT 0:
#                                                   until they write at all
#   history::stop HANDLE                             ends the clients, who read everything once more
#   history::judge HANDLE                            tests/check; an anomaly is a broken promise. Returns a dict: ok, fail, unknown, anomalies
#
# Environment: CHAOS_BIN. ISOLATION: serializable, repeatable read or read committed; what that level allows is no anomaly.
# CASCADES=1: registers and accounts have a unique index, and are read from a second table that follows them by ON UPDATE CASCADE.

namespace eval history {
    variable n 0
}

proc history::start {kind clients {seed 1} {pause_us 2000}} {
    variable n
    set file [cluster::root]/history[incr n].$kind
    set chan [open "|[list $::env(CHAOS_BIN)/chaos_workload $kind [cluster::hosts] $clients $seed $pause_us >$file 2>$file.err]" w]
    return [dict create kind $kind chan $chan file $file]
}

proc history::now {} {
    return [exec $::env(CHAOS_BIN)/chaos_workload now]
}

proc history::first_ack_after {h at ms} {
    set first ""
    cluster::wait "an acknowledged write" $ms {
        set first [exec tail -n 5000 [dict get $h file] | awk -v at=$at {$2 > at && $4 == "ok" && / [wa]:/ && !found { found = 1; print $3 }}]
        expr {$first ne ""}
    }
    return $first
}

proc history::stop {h} {
    if {[catch {close [dict get $h chan]} message]} {
        campaign::expect "the clients of [dict get $h kind] read everything at the end: $message [cluster::tail [dict get $h file].err 3]" 0
    }
}

proc history::judge {h} {
    set kind [dict get $h kind]
    set level [string map {{ } -} [expr {[info exists ::env(ISOLATION)] ? $::env(ISOLATION) : "serializable"}]]
    set failed [catch {exec $::env(CHAOS_BIN)/../check/meridian-check $level $kind [dict get $h file] 2>@1} said]
    set verdict [dict create ok 0 fail 0 unknown 0 anomalies -1 allowed 0]
    regexp {(\d+) that the level allows} $said -> allowed
    catch {dict set verdict allowed $allowed}
    regexp {(\d+) anomalies} $said -> anomalies
    catch {dict set verdict anomalies $anomalies}
    foreach {n result} [exec cut -d { } -f4 [dict get $h file] | sort | uniq -c] {
        dict set verdict $result $n
    }
    if {$failed} {
        puts [string map {"\nchild process exited abnormally" ""} $said]
    }
    campaign::expect "the history of $kind can have happened" {!$failed}
    campaign::expect "the clients of $kind did something" {[dict get $verdict ok] > 0}
    return $verdict
}
