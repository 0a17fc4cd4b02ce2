# schema.tcl ROWS ?ROUNDS? ?LIMIT_MS? - schema changes of a table of ROWS rows, beside its writers and readers and clients of another table (schema.c).
#
# ROUNDS is a list of FAULT or FAULT:CHANGE; without a change the fault meets each of them. "all" is the default.
#
#   changes  none (what the machine makes clients wait), column (added), index, foreign (key), type (of an indexed column, which rewrites the rows), reindex
#   calm     nothing goes wrong. With LIMIT_MS, for a machine that is not overloaded: no client fails, and none waits longer
#   stop     the same, while a node that does not lead is stopped from just before the change on; its own clients do not count
#   kill     kill -9 of a node while the job runs, of its own and of the leader in turns: the job goes on
#   lead     another node leads, several times a second
#
# `syncs` in the report are those of a plain file beside the stores: where one of them waits as long as the clients do (load.err says when), the disk has paused.
# After each change the table is as it was told to be. At the end no acknowledged write is lost, and CHECK TABLE finds nothing.
fconfigure stdout -buffering line
source [file join [file dirname [info script]] .. harness cluster.tcl]
source [file join [file dirname [info script]] campaign.tcl]

lassign $argv rows rounds limit_ms
if {$rounds in {"" all}} { set rounds {calm stop kill lead} }
set n_kills 0

# Of each: the statement, what is true afterwards, and what makes it possible once more.
set changes {
    none {
        {SELECT pg_sleep($::rows / 100000.0)}
        {SELECT true}
        {}}
    column {
        {ALTER TABLE big ADD extra INT NOT NULL DEFAULT 7 CHECK (extra > 0)}
        {SELECT bool_and(extra = 7) FROM big}
        {ALTER TABLE big DROP extra}}
    index {
        {CREATE INDEX big_parent ON big (parent)}
        {SELECT state = 'public' FROM meridian.indexes WHERE index_name = 'big_parent'}
        {DROP INDEX big_parent}}
    foreign {
        {ALTER TABLE big ADD CONSTRAINT big_foreign FOREIGN KEY (parent) REFERENCES parents}
        {SELECT convalidated FROM pg_constraint WHERE conname = 'big_foreign'}
        {ALTER TABLE big DROP CONSTRAINT big_foreign}}
    type {
        {ALTER TABLE big ALTER balance TYPE NUMERIC(12, $scale)}
        {SELECT scale(balance) = $scale FROM big WHERE id = 0}
        {}}
    reindex {
        {REINDEX TABLE big}
        {SELECT count(*) = 2 AND bool_and(state = 'public') FROM meridian.indexes WHERE table_name = 'big'}
        {}}
}
set scale 0

proc fill {node} {
    cluster::sql $node {CREATE TABLE parents (id INT PRIMARY KEY); INSERT INTO parents SELECT generate_series(0, 999)}
    cluster::sql $node {CREATE TABLE aside (id INT PRIMARY KEY, n INT)}
    cluster::sql $node {CREATE TABLE big (id INT PRIMARY KEY, parent INT, balance INT NOT NULL, moves INT, filler TEXT)}
    cluster::sql $node {CREATE INDEX ON big (balance)}
    cluster::sql $node "ALTER TABLE big SPLIT AT VALUES (0), ([expr {$::rows / 2 + 1}])"
    for {set first 0} {$first < $::rows} {incr first 50000} {
        cluster::sql $node "INSERT INTO big SELECT g, g % 1000, 0, 0, repeat('x', 60)
            FROM generate_series($first, [expr {min($first + 50000, $::rows) - 1}]) g"
    }
    cluster::wait "the rows to be there in the past" 30000 {
        expr {![catch {cluster::sql $node "SELECT id FROM big AS OF SYSTEM TIME '-200ms' WHERE id = $::rows - 1"} found] && $found ne ""}
    }
}

# ---- the clients ----

proc load_start {nodes} {
    set load [open "|[list $::env(CHAOS_BIN)/chaos_schema [cluster::hosts $nodes] $::rows [cluster::root]/synced 2>>[cluster::root]/load.err]" r+]
    cluster::wait "the clients to write" 60000 {expr {[dict get [load_report $load] writers done] > 0}}
    return $load
}
proc load_report {load} {
    puts $load ""
    flush $load
    return [gets $load]
}
# What the clients have met since the last report, with what they were in the midst of.
proc load_stop {load} {
    chan close $load write
    set met [gets $load]
    dict for {what n} [gets $load] {
        incr ::total($what) $n
    }
    close $load
    return $met
}

# ---- faults: each runs a statement, and returns what it has to tell ----

proc ask {node statement} {
    set asked [open "|[list psql -Xq -h [cluster::host $node] -p [cluster::pg $node] -U test -d meridian \
        -c {SET client_min_messages = warning} -c $statement 2>@1]" r]
    fconfigure $asked -blocking 0
    return $asked
}
proc is_answered {asked} {
    append ::answer [read $asked]
    return [eof $asked]
}
# A column of the job that is under way; "" if none is.
proc job {node column} {
    return [cluster::sql $node "SELECT $column FROM meridian.jobs WHERE state = 'running' AND what LIKE '% on big'"]
}

proc calm {statement} {
    cluster::sql [cluster::wait_leader] $statement
}
proc stop {statement} {
    set leader [cluster::wait_leader]
    cluster::sql $::stopped {SELECT FROM aside} ;# it has a lease of the schema
    cluster::signal $::stopped STOP
    cluster::sql $leader $statement
    cluster::signal $::stopped CONT
}
proc kill {statement} {
    set leader [cluster::wait_leader]
    set node [expr {$leader % 3 + 1}]
    set asked [ask $node $statement]
    cluster::wait "the job to get on" 120000 {expr {[set done [job $leader done]] > 0 || [is_answered $asked]}}
    set ::missed [expr {!($done > 0)}]
    set victim [expr {[incr ::n_kills] % 2 ? $node : $leader}]
    cluster::kill $victim
    cluster::start $victim
    cluster::wait "an answer" 3600000 {is_answered $asked}
    catch {close $asked}
    cluster::wait "the job to end" 3600000 {expr {![catch {job $node job_id} running] && $running eq ""}}
    return "[expr {$victim == $leader ? "leader" : "its node"}] killed [expr {$done > 0 ? "at row $done" : "afterwards"}]"
}
proc lead {statement} {
    set asked [ask 1 $statement]
    set n_changes 0
    for {set n 0} {![is_answered $asked]} {incr n} {
        set tablets [cluster::sql 1 {SELECT tablet_id FROM meridian.tablets}]
        set tablet [lindex $tablets [expr {int(rand() * [llength $tablets])}]]
        incr n_changes [expr {![catch {cluster::sql 1 "ALTER CLUSTER GROUP $tablet SET LEADER [expr {$n % 3 + 1}]"}]}]
        after 200
    }
    catch {close $asked}
    set ::missed [expr {$n_changes == 0}]
    return "$n_changes changes of leader"
}

# ---- a round ----

# The nodes whose clients count. One that is going to be stopped leads nothing.
proc clients_of {fault} {
    if {$fault ne "stop"} {
        return [cluster::nodes]
    }
    set leader [cluster::wait_leader]
    foreach tablet [cluster::sql $leader "SELECT tablet_id FROM meridian.tablets WHERE leader <> $leader"] {
        cluster::sql $leader "ALTER CLUSTER GROUP $tablet SET LEADER $leader"
    }
    set ::stopped [expr {$leader % 3 + 1}]
    return [list $leader [expr {$::stopped % 3 + 1}]]
}

proc judge {fault change met} {
    if {$::limit_ms eq "" || $fault ni {calm stop}} {
        return
    }
    dict for {who tally} [dict remove $met syncs] {
        campaign::expect "$fault, $change: no errors for $who" {[dict get $tally failed] == 0}
        campaign::expect "$fault, $change: $who wait $::limit_ms ms at most" {[dict get $tally worst_ms] <= $::limit_ms}
    }
}

proc endure {fault change} {
    set scale [incr ::scale [expr {$change eq "type"}]]
    lassign [subst -nocommands [dict get $::changes $change]] statement holds undo
    set ::answer ""
    set load [load_start [clients_of $fault]]
    set began [cluster::now]
    set told [$fault $statement]
    set took [expr {[cluster::now] - $began}]
    set met [load_stop $load]
    puts [format "%-5s %-8s %6.1f s; %s%s" $fault $change [expr {$took / 1000.0}] \
        [join [lmap {who t} $met {dict with t {}; string cat "$who $done, $failed failed, worst $worst_ms ms"}] "; "] [expr {$told eq "" ? "" : "; $told"}]]
    judge $fault $change $met
    set node [cluster::wait_writable]
    campaign::expect "$fault, $change: it is done ($::answer)" {[cluster::sql $node $holds] eq "t"}
    set faults [cluster::sql $node {CHECK TABLE big}]
    campaign::expect "$fault, $change: the table is sound: [lrange $faults 0 5]" {$faults eq ""}
    cluster::sql $node $undo
}

campaign::run {
    campaign::create
    cluster::start
    fill [cluster::wait_writable]
    foreach round $rounds {
        lassign [split $round :] fault which
        set missed_all 1
        for {set try 0} {$missed_all && $try < 8} {incr try} {
            foreach change [expr {$which eq "" ? [dict keys $changes] : $which}] {
                set missed 0
                endure $fault $change
                set missed_all [expr {$missed_all && $missed}]
            }
        }
        campaign::expect "$round: the fault has met a change under way" {!$missed_all}
    }
    lassign [lindex [cluster::sql [cluster::wait_writable] {SELECT count(*), sum(balance) = 0, sum(moves) / 2 FROM big WHERE id >= 0}] 0] n even moved
    puts "$moved amounts were moved; $total(moved) acknowledged, $total(doubtful) in doubt"
    campaign::expect "amounts were moved" {$total(moved) > 0}
    campaign::expect "all rows are there, and add up" {$n == $rows && $even eq "t"}
    campaign::expect "what was acknowledged is there, once" {$moved >= $total(moved) && $moved <= $total(moved) + $total(doubtful)}
    campaign::expect "reads of the past saw whole pairs" {$total(wrong) == 0}
    campaign::check_replicas
}
