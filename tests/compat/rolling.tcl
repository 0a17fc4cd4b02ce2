# rolling.tcl - three nodes under load go from the previous release to this build, and the upgrade
# is finalized. Each restart follows the steps of the manual. `$is_long` adds a rollback and
# further restarts, and optimizes the release as its users do, because their pauses are judged.
# Environment: MRD_OLD_BIN (see build-release).
source [file dirname [info script]]/../harness/upgrade.tcl
set old [upgrade::build_of {*}[expr {$is_long ? "--optimized" : ""}]]
set load_client [file dirname [info script]]/load_client.tcl
set longest_pause 0

# Each client prefers another node, so that each node is a gateway when it stops.
proc start_clients {} {
    foreach {id kind order} {
        1 transfer {1 2 3}  2 transfer {2 3 1}  3 insert {3 1 2}  4 insert {1 3 2}
        5 audit {2 1 3}  6 schema {3 2 1}
    } {
        set url meridian://test@[cluster::hosts $order]/meridian
        set command [list [info nameofexecutable] $::load_client $kind $id $url]
        set ::client($id) [open |[list {*}$command 2>@stderr] r+]
        fconfigure $::client($id) -buffering line
        set ::kind($id) $kind
        set ::steps($id) 0
    }
}

# Waits for one more step of each client, and collects what they have seen.
proc poll {{line report}} {
    foreach id [array names ::client] {
        puts $::client($id) $line
    }
    foreach id [array names ::client] {
        set report [gets $::client($id)]
        set ::steps($id) [dict get $report steps]
        lappend ::problems {*}[dict get $report errors]
        set ::pause($id) [expr {max($::pause($id), [dict get $report pause])}]
        set ::longest_merge [expr {max($::longest_merge, [dict get $report merge])}]
    }
}

# Lets the schema client run half of its statements, and every other client as many steps.
proc work {} {
    for {set i 0} {$i < 6} {incr i} {
        poll
    }
}

proc wait_until_replicated {node} {
    cluster::wait "node $node to have the same rows as the others" 60000 {
        expr {![catch {cluster::compare_replicas $node} digests] && [llength $digests] == 3}
    }
}

# Returns what went wrong during BODY, which is described by WHAT.
proc phase {what body} {
    set ::problems {}
    set ::downtime 0
    set ::longest_merge 0
    set ids [lsort [array names ::client]]
    foreach id $ids {
        set ::pause($id) 0
    }
    uplevel 1 $body
    work
    puts -nonewline "$what: down for $::downtime ms, longest merge $::longest_merge ms, "
    puts "longest pauses in ms: [join [lmap id $ids {list $::kind($id) $::pause($id)}] {, }]"
    foreach id $ids {
        set ::longest_pause [expr {max($::longest_pause, $::pause($id))}]
    }
    # A merge needs all replicas.
    set ::longest_pause [expr {max($::longest_pause, $::longest_merge - $::downtime)}]
    return $::problems
}

proc node_command {args} {
    lassign [upgrade::node {*}$args] code output
    if {$code != 0} {
        error "meridian node [lrange $args 1 end] exited with $code: $output"
    }
}

proc roll {what bin} {
    concat {*}[lmap node [cluster::nodes] {
        phase "$what, node $node" {
            node_command [expr {$node % 3 + 1}] can-stop $node --timeout 60s
            set stopped [cluster::now]
            if {[set code [cluster::stop $node]] != 0} {
                lappend ::problems "node $node exited with $code"
            }
            cluster::use $node $bin
            cluster::start $node
            set ::downtime [expr {[cluster::now] - $stopped}]
            node_command [expr {$node % 3 + 1}] wait-ready $node
            wait_until_replicated $node
        }
    }]
}

test rolling-1.1 {the previous release runs the load} -constraints git_history -body {
    cluster::create -flags {--drain 60s} ;# on a busy machine an index build outlasts the default
    foreach node [cluster::nodes] {
        cluster::use $node $old
    }
    cluster::start
    cluster::wait_writable
    cluster::sql 1 {
        CREATE TABLE bulk (k serial PRIMARY KEY, v text CHECK (v <> ''));
        CREATE TABLE account (id int PRIMARY KEY, balance bigint);
        CREATE TABLE journal (client int, n int, PRIMARY KEY (client, n));
        INSERT INTO account SELECT g, 0 FROM generate_series(0, 99) g}
    cluster::sql 1 "ALTER TABLE account SPLIT AT VALUES (25), (75)"
    start_clients
    phase "previous release" work
} -result {}

test rolling-1.2 {the nodes are upgraded one by one} -constraints git_history -body {
    roll upgrade $env(BIN)
} -result {}

if {$is_long} {
    test rolling-1.3 {they are rolled back} -constraints git_history -body {
        roll rollback $old
    } -result {}

    test rolling-1.4 {they are upgraded again} -constraints git_history -body {
        roll "second upgrade" $env(BIN)
    } -result {}
}

test rolling-1.5 {the upgrade is finalized} -constraints git_history -body {
    set before [upgrade::column 1 cluster_version]
    set problems [phase finalization {cluster::sql 2 "ALTER CLUSTER SET VERSION $upgrade::latest"}]
    list $problems $before [upgrade::column 1 cluster_version]
} -result [list {} [lrepeat 3 [expr {$upgrade::latest - 1}]] [lrepeat 3 $upgrade::latest]]

if {$is_long} {
    test rolling-1.6 {the nodes restart at the new version} -constraints git_history -body {
        roll restart $env(BIN)
    } -result {}
}

test rolling-2.1 {every acknowledged write is there once} -constraints git_history -body {
    set problems {}
    poll stop
    foreach id [array names client] {
        close $client($id)
        set rows [cluster::sql 1 "SELECT count(*) FROM journal WHERE client = $id"]
        if {$kind($id) in {transfer insert} && ($rows != $steps($id) || $rows == 0)} {
            lappend problems "client $id has $rows rows for $steps($id) acknowledged writes"
        }
    }
    puts "steps by client: [lsort -stride 2 [array get steps]]"
    list $problems [cluster::sql 1 "SELECT sum(balance) FROM account"]
} -result {{} 0}

test rolling-2.2 {replicas and indexes agree} -constraints git_history -body {
    list [llength [cluster::compare_replicas 1]] [cluster::sql 1 "CHECK TABLE account, journal"]
} -result {3 {}}

test rolling-2.3 {no node received what it could not read} -constraints git_history -body {
    set logs [lmap node [cluster::nodes] {cluster::log $node}]
    harness::command grep -aE {malformed|^\S+ error } {*}$logs
} -result {1 {}}

test rolling-2.4 {no lock stayed until it expired} -constraints git_history -body {
    harness::command grep -a txn.locks_expired {*}[lmap node [cluster::nodes] {cluster::log $node}]
} -result {1 {}}

test rolling-3.1 {the previous release no longer starts} -constraints git_history -body {
    cluster::stop 1
    cluster::use 1 $old
    catch {cluster::start 1} refusal
    list [cluster::reap 1] $refusal
} -match glob -result {70 {*the store has format 4, but release 0.2.0 supports*}}
