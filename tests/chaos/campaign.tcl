# campaign.tcl - what the kill and power-loss campaigns share. Needs harness/cluster.tcl.

namespace eval campaign {
    variable broken 0
    variable n_loads 0
    variable n_expectations 0
    variable records_commits 0 ;# and they are not checked yet
}

# cluster::create, with nodes that record what each commit went by.
proc campaign::create {args} {
    variable records_commits 1
    set flags {}
    catch {set flags [dict get $args -flags]}
    cluster::create {*}$args -flags [concat $flags {--record-commits %r/commits.%n}]
}

# The commits of all nodes have kept the rules of time (tests/check).
proc campaign::check_commits {} {
    variable records_commits 0
    after 200 ;# nodes append ten times a second
    set failed [catch {exec $::env(CHAOS_BIN)/../check/meridian-check commits {*}[glob [cluster::root]/commits.*] 2>@1} said]
    puts [string map {"\nchild process exited abnormally" ""} $said]
    expect "commits keep the rules of time" {!$failed}
    expect "commits were recorded" {[regexp {commits: [1-9]} $said]}
}

# Runs BODY, then judges the commits of the cluster that is left; whatever happens, that is taken down, and kept on failure. Ends the process.
proc campaign::run {body} {
    variable broken
    variable n_expectations
    variable records_commits
    if {[catch {
        uplevel 1 $body
        expect "something was judged" {$n_expectations > 0}
        if {$records_commits} {
            check_commits
        }
    } message options]} {
        puts "FAILED: $message\n[dict get $options -errorinfo]"
        set broken 1
    }
    expect "no complaints: [cluster::complaints]" {[cluster::complaints] eq ""}
    cluster::destroy -keep $broken
    puts [expr {$broken ? "campaign: BROKEN" : "campaign: every promise was kept"}]
    exit $broken
}

proc campaign::expect {what condition} {
    variable broken
    if {![uplevel 1 [list expr $condition]]} {
        puts "BROKEN: $what"
        set broken 1
    }
    incr ::campaign::n_expectations
}

# CLOCK_MONOTONIC_RAW has no Tcl reader: the load prints it, so its clock is asked for through the load's own stamps.
proc campaign::mono_ms {} {
    set out [exec $::env(CHAOS_BIN)/chaos_load now]
    return [expr {$out / 1e6}]
}

proc campaign::schema {} {
    set node [cluster::wait_writable]
    cluster::sql $node {CREATE TABLE chaos_counter (client BIGINT PRIMARY KEY, n BIGINT NOT NULL)}
    cluster::sql $node {CREATE TABLE chaos_log (client BIGINT, n BIGINT, payload TEXT NOT NULL, PRIMARY KEY (client, n))}
    cluster::sql $node {CREATE INDEX chaos_log_n ON chaos_log (n)}
}

# Asks for a split and does not wait for it, so that what happens next meets it half done. Returns what end_split needs.
proc campaign::begin_split {table values {how SPLIT}} {
    set i [lindex [cluster::nodes] [expr {int(rand() * [llength [cluster::nodes]])}]]
    set to "host=[cluster::host $i] port=[cluster::pg $i] user=test dbname=meridian sslmode=disable"
    return [open "|[list psql -Xq $to -c "ALTER TABLE $table $how AT VALUES ([join $values {, }])"] 2>@1" r]
}
# Returns whether it has succeeded.
proc campaign::end_split {asked} {
    catch {read $asked}
    return [expr {![catch {close $asked}]}]
}
# In the tables of the load, at any place.
proc campaign::begin_any_split {clients} {
    set client [expr {int(rand() * $clients)}]
    return [expr {rand() < 0.3 ? [begin_split chaos_counter $client] : [begin_split chaos_log [list $client [expr {int(rand() * 200)}]]]}]
}

# Returns a token: the channel to its standard input, and the file with what was acknowledged.
proc campaign::load_start {clients {first 0}} {
    variable n_loads
    set out [cluster::root]/load[incr n_loads].out
    set chan [open "|[list $::env(CHAOS_BIN)/chaos_load [cluster::hosts] $clients $first >$out 2>$out.err]" w]
    return [list $chan $out]
}

# Ends the load, which checks what it was promised; its violations are ours.
proc campaign::load_stop {load} {
    variable broken
    lassign $load chan out
    if {[catch {close $chan} message]} {
        set broken 1
        puts "BROKEN: load: $message"
        catch {puts [exec cat $out.err]}
        catch {puts [exec grep -a ^V $out]}
    }
    puts "load: [exec tail -n 1 $out] (acknowledged, resolved, retried)"
    lassign [exec tail -n 1 $out] tag acknowledged
    expect "the load did something" {$tag eq "S" && $acknowledged > 0}
}

proc campaign::count_acks {load} {
    return [expr {[catch {exec grep -ac {^[AR]} [lindex $load 1]} n] ? 0 : $n}]
}

proc campaign::wait_acks {load more} {
    set n [count_acks $load]
    cluster::wait "$more acknowledged writes" 60000 {expr {[campaign::count_acks $load] >= $n + $more}}
}

# Time (ms, the load's clock) of the first write that was acknowledged after `at`, plus a margin for answers that were
# under way at the kill: those of the first 5 ms do not count.
proc campaign::first_ack_after {load at ms} {
    set out [lindex $load 1]
    set first ""
    cluster::wait "an acknowledged write after the kill" $ms {
        set first [exec tail -n 4000 $out | awk -v at=[expr {$at + 5}] {/^[AR] / && $4 / 1e6 > at && !found { found = 1; printf "%.3f\n", $4 / 1e6 }}]
        expr {$first ne ""}
    }
    return $first
}

proc campaign::topic {i topic} {
    set g {}
    foreach row [cluster::sql $i "SHOW CLUSTER $topic"] {
        dict set g [lindex $row 0] [lindex $row 1]
    }
    return $g
}
proc campaign::group {i} { return [topic $i GROUP] }
proc campaign::metric {i name} { return [dict get [topic $i METRICS] $name] }

# Until the node has applied what some other node has had chosen at this moment.
proc campaign::wait_caught_up {i} {
    set goal 0
    foreach j [cluster::nodes] {
        if {$j != $i && [cluster::alive $j]} {
            catch {set goal [expr {max($goal, [dict get [group $j] applied])}]}
        }
    }
    cluster::wait "node $i to apply slot $goal" 60000 {
        expr {![catch {dict get [campaign::group $i] applied} applied] && $applied >= $goal}
    }
}

# The replicas hold the same bytes: digests of everything at one timestamp, by every node.
proc campaign::check_replicas {} {
    cluster::wait_leader
    set digests {}
    cluster::wait "digests of all replicas" 60000 {
        expr {![catch {cluster::sql [lindex [cluster::nodes] 0] "SHOW CLUSTER DIGEST"} digests]}
    }
    cluster::check_digests $digests
    puts "digests: $digests; tablets: [lindex [cluster::sql [cluster::wait_writable] "SELECT count(*) FROM meridian.tablets"] 0 0]"
    expect "a digest of every replica" {[llength $digests] == [llength [cluster::nodes]]}
    expect "replicas hold the same bytes" {[llength [lsort -unique [lmap row $digests {lindex $row 1}]]] == 1}
    check_tables
}

# Every index holds what the rows say.
proc campaign::check_tables {} {
    set node [cluster::wait_writable]
    set tables [cluster::sql $node "SELECT table_name FROM meridian.tables"]
    expect "there are tables to check" {$tables ne ""}
    foreach table $tables {
        set faults [cluster::sql $node "CHECK TABLE [lindex $table 0]"]
        expect "the indexes of [lindex $table 0] are sound: [lrange $faults 0 5]" {$faults eq ""}
    }
}

# Ends the load and tells whether it found an acknowledged write gone; for campaigns that must find it.
proc campaign::load_lost {load} {
    lassign $load chan out
    set failed [catch {close $chan}]
    set violations [expr {[catch {exec grep -ac ^V $out} n] ? 0 : $n}]
    return [expr {$failed && $violations > 0}]
}
