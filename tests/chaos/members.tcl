# members.tcl ROUNDS CLIENTS SEED ?PAUSE_MAX_MS? - nodes die for good and are replaced by empty ones, and data moves to other
# nodes, while clients write. The data lies in several tablets, each of which moves by itself.
#
# Each round: a member is killed and never comes back, an empty node joins and takes its place (a snapshot, then the log);
# each member leads in turn; then all data moves to three nodes more, and the old ones leave the cluster. While that goes on
# writes never pause for a second, or PAUSE_MAX_MS where others load the machine (the death of a leader itself costs its lease,
# before). At the end the history of the clients is strictly serializable, and the replicas hold the same bytes.
# Environment: BIN, CHAOS_BIN.
source [file join [file dirname [info script]] .. harness cluster.tcl]
source [file join [file dirname [info script]] campaign.tcl]
source [file join [file dirname [info script]] history.tcl]

lassign $argv rounds clients seed pause_max_ms
if {$pause_max_ms eq ""} {
    set pause_max_ms 1000
}
set n_dead 0
expr {srand($seed)}

# The longest time between two acknowledged writes, and of one of them, in a window of the history; ms.
proc longest_pause {from to} {
    lassign [exec awk -v from=$from -v to=$to {$4 == "ok" && / [wa]:/ && $3 >= from && $3 <= to { print $3, $3 - $2 }} [dict get $::history file] \
        | sort -n | awk -v at=$from {{ if ($1 - at > gap) gap = $1 - at; at = $1; if ($2 > one) one = $2 } END { print gap / 1e6, one / 1e6, NR }}] gap one n
    return [list [format %.0f $gap] [format %.0f $one] $n]
}

# Runs a change at some node, under the clients' writes.
proc change {what node statement} {
    upvar #0 pause_max_ms max
    set from [history::now]
    set ms [lindex [time {cluster::sql $node "ALTER CLUSTER $statement"}] 0]
    lassign [longest_pause $from [history::now]] gap one n
    # A pause that outlasts the change is not in that window. The clients cannot show it either, for
    # all of them may be connected to a node that has just left.
    set next_us [lindex [time {cluster::sql $node "UPDATE ballast SET v = v WHERE k IN (1, 19999)"}] 0]
    campaign::expect "$what: the next write takes under $max ms" {$next_us < 1000 * $max}
    puts [format "%s: %.0f ms; %d writes meanwhile, the longest pause %s ms, the longest write %s ms" $what [expr {$ms / 1000.0}] $n $gap $one]
    campaign::expect "$what: no write takes $max ms" {$gap < $max && $one < $max}
}

proc fill {node} {
    cluster::sql $node "CREATE TABLE ballast (k INT PRIMARY KEY, v TEXT)"
    for {set i 0} {$i < 20} {incr i} {
        cluster::sql $node "INSERT INTO ballast SELECT g, repeat('x', 200) FROM generate_series([expr {$i * 1000}], [expr {$i * 1000 + 999}]) g"
    }
}

proc replace_dead {members fresh} {
    set leader [cluster::wait_leader]
    set others [lmap i $members {if {$i == $leader} continue; set i}]
    set dead [expr {[incr ::n_dead] % 2 ? $leader : [lindex $others [expr {int(rand() * 2)}]]}]
    cluster::kill $dead
    set at [history::now]
    puts [format "node %d is dead (%s), writes again after %.0f ms" $dead [expr {$dead == $leader ? "it led" : "it followed"}] \
        [expr {([history::first_ack_after $::history $at 20000] - $at) / 1e6}]]
    cluster::start $fresh
    set members [lmap i $members {if {$i == $dead} continue; set i}]
    change "node $fresh in place of node $dead" [lindex $members 0] "REPLACE NODE $dead WITH NODE $fresh"
    campaign::expect "node $fresh began with a snapshot" {[campaign::metric $fresh meridian_snapshots_installed_total] > 0}
    return [concat $members $fresh]
}

proc move {members fresh} {
    cluster::start {*}$fresh
    change "from nodes $members to $fresh" [lindex $members 0] "MOVE TO NODES [join $fresh ,]"
    campaign::expect "one of the new ones leads" {[cluster::wait_leader] in $fresh}
    foreach i $members {
        change "node $i leaves" [lindex $fresh 0] "REMOVE NODE $i"
        cluster::wait "node $i to stop" 10000 {expr {![cluster::alive $i]}}
        campaign::expect "a node that has left ends with 0" {[cluster::reap $i] == 0}
    }
    return $fresh
}

campaign::run {
    # A log that is cut early, so that who joins needs a snapshot.
    campaign::create -nodes [expr {3 + 4 * $rounds}] -found 3 -flags {--checkpoint 500ms --log-keep 50 --log-lag 100}
    set members {1 2 3}
    cluster::start {*}$members
    fill [cluster::wait_writable]
    set history [history::start append $clients $seed]
    history::first_ack_after $history 0 60000
    set next 4
    for {set round 1} {$round <= $rounds} {incr round} {
        cluster::wait "a log that begins behind its first entries" 30000 {expr {[dict get [campaign::group [lindex $members 0]] first] > 30}}
        if {$round == 1} {
            cluster::sql 1 "ALTER TABLE ballast SPLIT AT VALUES (7000), (14000)"
            cluster::sql 1 "ALTER TABLE wl_append SPLIT AT VALUES (50)"
        }
        set members [replace_dead $members $next]
        foreach i $members {
            change "node $i leads" [lindex $members 0] "SET LEADER TO NODE $i"
        }
        set members [move $members [list [expr {$next + 1}] [expr {$next + 2}] [expr {$next + 3}]]]
        incr next 4
    }
    history::stop $history
    puts "history: [history::judge $history]"
    set digests [cluster::compare_replicas [lindex $members 0]]
    puts "digests: $digests"
    campaign::expect "three replicas hold the same bytes" \
        {[llength $digests] == 3 && [llength [lsort -unique [lmap row $digests {lindex $row 1}]]] == 1}
    campaign::check_tables
}
