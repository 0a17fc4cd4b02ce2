# many_tablets.tcl TABLETS ?STEP ...? - three nodes with many tablets serve the metadata mix.
#
# Each namespace of `meridian bench metadata` gets a tablet. The mix then runs beside each step, and
# must see no error. Its transactions queue for one lock and cannot deadlock, so it must not retry
# either, except for the one open transaction of each client that meets a change of its table's
# schema, or whose locks die with their leader.
# Environment: BIN; LEASE, for a machine that other work stalls.
source [file join [file dirname [info script]] .. harness cluster.tcl]
source [file join [file dirname [info script]] campaign.tcl]

set steps [lassign $argv tablets]
if {$steps eq ""} {
    set steps {calm kill backup drain stream index idle}
}
set clients 8
set ranges 30
set patience_ms 1800000
set members {1 2 3}
set gateways $members

proc spawn {args} {
    set child [open |[list setpriv --pdeathsig KILL {*}$args 2>@1]]
    fconfigure $child -blocking 0
    set ::said($child) ""
    return $child
}

proc spawn_sql {node script} {
    return [spawn psql -XAtq -v ON_ERROR_STOP=1 -h [cluster::host $node] -p [cluster::pg $node] \
                -U test meridian << $script]
}

proc has_ended {child} {
    append ::said($child) [read $child]
    return [eof $child]
}

# Waits for the child, which must succeed, and returns its output.
proc finish {what child} {
    cluster::wait $what $::patience_ms {has_ended $child}
    fconfigure $child -blocking 1
    set failed [catch {close $child}]
    campaign::expect "$what succeeds: $::said($child)" {!$failed}
    return $::said($child)
}

proc spawn_mix {args} {
    return [spawn $::env(BIN)/meridian/meridian bench metadata --namespaces $::tablets --files 4 \
                --where meridian://test@[cluster::hosts $::gateways]/meridian --users uniform \
                --clients $::clients --warmup 0 {*}$args]
}

proc cpu_seconds {} {
    set ticks 0
    foreach i $::members {
        set fields [exec cat /proc/[cluster::pid $i]/stat]
        incr ticks [expr {[lindex $fields 13] + [lindex $fields 14]}]
    }
    return [expr {$ticks / double([exec getconf CLK_TCK])}]
}

# Starts a run of the mix, and returns when its clients are at work.
proc start_mix {} {
    set ::mix [spawn_mix --no-load --seconds 10]
    set at_work {SELECT count(*) > 0 FROM pg_stat_activity
                 WHERE query LIKE 'SELECT file_id, name%'}
    cluster::wait "the mix to start" $::patience_ms {
        expr {[has_ended $::mix] || [cluster::sql 1 $at_work] eq "t"}
    }
}

proc finish_mix {} {
    set report [finish "the mix" $::mix]
    if {[regexp {\nall +\d+ +\S+ +\S+ +\S+ +(\S+)\s+(\d+) operations, (\d+) retries} $report \
             -> slowest operations retries]} {
        dict incr ::seen operations $operations
        dict incr ::seen retries $retries
        dict set ::seen slowest_ms [expr {max($slowest, [dict get $::seen slowest_ms])}]
    }
}

# Keeps the mix running until the condition holds.
proc serve_until {what condition} {
    cluster::wait $what $::patience_ms {
        if {[has_ended $::mix]} {
            finish_mix
            start_mix
        }
        uplevel 1 [list expr $condition]
    }
}

proc serve_during {statement} {
    set child [spawn_sql 1 $statement]
    serve_until $statement {[has_ended $child]}
    return [finish $statement $child]
}

namespace eval step {}

proc step::calm {} {}

# Every journal entry after the token must be in the stream, once.
proc step::stream {} {
    serve_during {ALTER TABLE meta_journal SET (changes = on)}
    lassign [split [string trim [serve_during {
        SELECT token, commit_ts FROM meridian.changes('{meta_journal}')}]] |] token from
    set watch [spawn $::env(BIN)/meridian/meridian watch --after $token --count 2000 meta_journal \
                   meridian://test@[cluster::hosts 2]/meridian]
    serve_until "2,000 transactions in the watch" {[has_ended $watch]}
    set inserts [regexp -all -inline {"op":"insert".*?"key":\[.*?\]} [finish "the watch" $watch]]
    campaign::expect "the watch has each entry once" \
        {[llength $inserts] >= 2000 && [llength [lsort -unique $inserts]] == [llength $inserts]}
    lassign [split [string trim [serve_during "
        SELECT count(*) FILTER (WHERE op = 'insert'), max(commit_ts)
        FROM meridian.changes('{meta_journal}', '$token')"]] |] streamed to
    set counts [serve_during "SELECT count(*) FROM meta_journal AS OF SYSTEM TIME $from;
                              SELECT count(*) FROM meta_journal AS OF SYSTEM TIME $to"]
    campaign::expect "the stream has $streamed entries between the counts $counts" \
        {$streamed >= 2000 && $streamed == [lindex $counts 1] - [lindex $counts 0]}
}

# The table changes when the index is added, and when it is published.
proc step::index {} {
    dict set ::seen retries_allowed [expr {2 * $::clients}]
    serve_during {CREATE INDEX meta_files_by_rev ON meta_files (rev, mtime)}
    set faults [serve_during {CHECK TABLE meta_files}]
    campaign::expect "the indexes agree with the rows: $faults" {$faults eq ""}
}

proc step::backup {} {
    serve_during {BACKUP TO main}
    serve_during {VERIFY BACKUP IN main}
}

# The clients stay away from the node, since a lost connection would be an error of their own.
proc step::kill {} {
    finish_mix
    set ::gateways {1 2}
    start_mix
    set led [cluster::sql 1 {SELECT count(*) FROM meridian.tablets WHERE leader = 3}]
    cluster::kill 3
    puts "node 3 led $led tablets"
    campaign::expect "the killed node was a leader" {$led > 0}
    dict set ::seen retries_allowed $::clients
    finish_mix
    cluster::start 3
    start_mix
    serve_until "node 3 to catch up" \
        {[cluster::sql 1 {SELECT count(problem) FROM meridian.nodes}] == 0}
    set ::gateways $::members
}

# A fourth node joins, gets a fiftieth of the tablets by balancing, and is drained.
proc step::drain {} {
    cluster::start 4
    set held {SELECT replicas FROM meridian.nodes WHERE node = 4}
    serve_until "node 4 to get replicas" {[cluster::sql 1 $held] >= $::tablets / 50}
    puts "node 4 has [cluster::sql 1 $held] replicas"
    serve_during {ALTER CLUSTER DRAIN NODE 4}
    serve_until "node 4 to stop" {![cluster::alive 4]}
    campaign::expect "node 4 stops cleanly" {[cluster::reap 4] == 0}
}

proc serve_beside {name} {
    set ::seen {operations 0 retries 0 retries_allowed 0 slowest_ms 0}
    start_mix
    step::$name
    finish_mix
    dict with ::seen {}
    puts "$name: $operations operations, $retries retries, the slowest took $slowest_ms ms"
    campaign::expect "the mix ran beside the step" {$operations > 0}
    campaign::expect "at most $retries_allowed retries" {$retries <= $retries_allowed}
}

# Work that the last step has left, such as a checkpoint, may spoil the first windows.
proc measure_idle {} {
    for {set window 1} {$window <= 6} {incr window} {
        set before [cpu_seconds]
        after 30000
        set percent [expr {round(([cpu_seconds] - $before) / 30 * 100)}]
        puts "idle: $percent% of a core for all nodes"
        if {$percent < 25} {
            break
        }
    }
    campaign::expect "idle nodes take under 25% of a core" {$percent < 25}
}

# The load spreads the leaders of a few ranges. Several sessions then split those further.
proc load_and_split {} {
    finish "the load" [spawn_mix --tablets $::ranges --seconds 1]
    set sessions [lmap range [lsearch -all [lrepeat $::ranges x] x] {
        set keys {}
        set last [expr {($range + 1) * $::tablets / $::ranges}]
        for {set key [expr {2 + $range * $::tablets / $::ranges}]} {$key <= $last} {incr key} {
            lappend keys ($key)
        }
        spawn_sql [expr {1 + $range % 3}] \
            "ALTER TABLE meta_namespaces SPLIT AT VALUES [join $keys ,]"
    }]
    foreach session $sessions {
        finish "a split" $session
    }
    set count [cluster::sql 1 {SELECT count(*) FROM meridian.tablets}]
    campaign::expect "there are $count tablets" {$count >= $::tablets}
}

proc timed {name script} {
    set began [cluster::now]
    uplevel 1 $script
    puts "$name took [expr {([cluster::now] - $began) / 1000}] s"
}

campaign::run {
    cluster::create -nodes 4 -found 3 \
        -flags [list --max-tablets [expr {2 * $tablets}] --destination {main %r/backups} \
                    --lease [expr {[info exists env(LEASE)] ? $env(LEASE) : "2s"}]]
    file mkdir [cluster::root]/backups
    cluster::start {*}$members
    cluster::wait_writable
    timed "loading $tablets tablets" load_and_split
    foreach name $steps {
        timed $name [expr {$name eq "idle" ? "measure_idle" : "serve_beside $name"}]
    }
}
