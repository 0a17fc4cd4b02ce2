# index.tcl SECONDS ?upset? - unique indexes are made, one after another, while rows come, go and move, in several
# tablets, whose number grows: none differs from its table.
# With `upset` now and then whoever asked gives up, or the node that builds is killed: each index is whole, or gone.
source [file join [file dirname [info script]] .. harness cluster.tcl]
source [file join [file dirname [info script]] campaign.tcl]

lassign $argv seconds upset
set lease_ms 2000
set builds {SELECT node FROM meridian.jobs WHERE state = 'running' AND kind = 'index build'}

# Asks for a unique index, and lets it happen, gives up (interrupt) or kills the node that builds it. Returns what was said.
proc make_index {how node} {
    set asked [open "|[list psql -X -h [cluster::host $node] -p [cluster::pg $node] -U test -d meridian \
        -c {CREATE UNIQUE INDEX index_k ON index_rows (k)} 2>@1]" r]
    set said [set builder ""]
    if {$how ne "wait"} {
        fconfigure $asked -blocking 0
        cluster::wait "the build to begin" 60000 {
            append said [read $asked]
            expr {[eof $asked] || [set builder [cluster::sql $node $::builds]] ne ""}
        }
        fconfigure $asked -blocking 1
    }
    if {$builder ne ""} {
        # Until the fault has met a build, it comes at once.
        after [expr {$how in $::untried ? 0 : int(rand() * 1500)}]
        set builder [cluster::sql $node $::builds]
    }
    if {$builder ne "" || $how eq "wait"} {
        set ::untried [lsearch -all -inline -not $::untried $how]
    }
    if {$builder ne "" && $how eq "interrupt"} {
        catch {exec kill -INT [pid $asked]}
    } elseif {$builder ne ""} {
        cluster::kill $builder
        after $::lease_ms
        cluster::start $builder
    }
    append said [read $asked]
    catch {close $asked}
    return $said
}

# Makes unique indexes until the time is over. One that meets two rows with one value fails, and leaves nothing behind.
proc make_indexes {node end upsets} {
    cluster::sql $node {CREATE TABLE index_rows (id INT PRIMARY KEY, k INT)}
    cluster::sql $node {INSERT INTO index_rows SELECT g, g FROM generate_series(0, 19999) g}
    cluster::sql $node {ALTER TABLE index_rows SPLIT AT VALUES (7000), (14000)}
    set chan [open "|[list $::env(CHAOS_BIN)/chaos_index [cluster::hosts] [expr {($end - [cluster::now]) / 1000}] 2>@1]" r]
    array set n {made 0 gone 0}
    set ::untried $upsets
    for {set round 0} {[cluster::now] < $end || (($n(made) == 0 || $::untried ne "") && $round < 20)} {incr round} {
        set how [lindex $upsets [expr {$round % [llength $upsets]}]]
        set split [campaign::begin_split index_rows [expr {int(rand() * 20000)}]]
        set said [make_index $how [expr {$round % 3 + 1}]]
        campaign::end_split $split
        campaign::expect "a duplicate at most: $said" {$how ne "wait" || [regexp {CREATE INDEX|could not create unique index} $said]}
        set node [cluster::wait_writable]
        cluster::wait "the job to end" 60000 {expr {[cluster::sql $node $::builds] eq ""}}
        set state [cluster::sql $node {SELECT state FROM meridian.indexes WHERE index_name = 'index_k'}]
        campaign::expect "whole or gone, not \"$state\"" {$state in {public ""}}
        campaign::check_tables
        incr n([expr {$state eq "" ? "gone" : "made"}])
        cluster::sql $node {DROP INDEX IF EXISTS index_k}
    }
    cluster::sql $node {CREATE INDEX index_k ON index_rows (k)}
    set said [read $chan]
    campaign::expect "the clients did something: $said" {![catch {close $chan}] && [regexp {writes=[1-9]} $said]}
    puts "unique indexes: $n(made) made, $n(gone) refused or given up"
    campaign::expect "some indexes were made" {$n(made) > 0}
    campaign::expect "each fault has met a build, also: $::untried" {$::untried eq ""}
}

campaign::run {
    campaign::create
    cluster::start
    make_indexes [cluster::wait_writable] [expr {[cluster::now] + $seconds * 1000}] [expr {$upset eq "" ? "wait" : "kill wait interrupt"}]
    campaign::check_replicas
}
