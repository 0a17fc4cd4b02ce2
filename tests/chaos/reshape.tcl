# reshape.tcl SECONDS SEED - three operators at once split, merge and move tablets among five nodes, while clients write.
#
# So nodes get back tablets that have other borders than when they last had them. Any of these statements may be refused. At the end no acknowledged
# write is lost, each tablet has three voters and nothing else, and each of them serves it when it leads. Environment: BIN, CHAOS_BIN.
source [file join [file dirname [info script]] .. harness cluster.tcl]
source [file join [file dirname [info script]] campaign.tcl]

lassign $argv seconds seed
expr {srand($seed)}
set clients 4

proc any {list} {
    return [lindex $list [expr {int(rand() * [llength $list])}]]
}

# Of each tablet but the catalog's its number and its members.
proc tablets {} {
    cluster::wait "the list of tablets" 30000 {
        expr {![catch {cluster::sql [any [cluster::nodes]] {SELECT tablet_id, replicas FROM meridian.tablets WHERE tablet_id <> 1}} rows]}
    }
    return [lmap row $rows {list [lindex $row 0] [regexp -all -inline {\d+} [lindex $row 1]]}]
}

proc any_change {} {
    set luck [expr {rand()}]
    if {$luck < 0.4} {
        return "ALTER TABLE chaos_log [expr {$luck < 0.2 ? "SPLIT" : "UNSPLIT"}] AT VALUES ([any {1 2 3}], [any {0 50}])"
    }
    lassign [any [tablets]] tablet members
    set others [lmap i [cluster::nodes] {if {$i in $members && [llength $members] == 3} continue; set i}]
    return "ALTER CLUSTER GROUP $tablet REPLACE NODE [any $members] WITH NODE [any $others]"
}

proc begin {statement} {
    set i [any [cluster::nodes]]
    return [open "|[list psql -Xq -h [cluster::host $i] -p [cluster::pg $i] -U test -d meridian -c {SET statement_timeout = '20s'} -c $statement 2>@1]" r]
}

campaign::run {
    campaign::create -nodes 5 -found 3 -flags {--balance-after 2s}
    cluster::start 1 2 3
    cluster::start 4 5
    campaign::schema
    cluster::sql 1 {ALTER TABLE chaos_log SPLIT AT VALUES (0, 0), (2, 0)}
    set load [campaign::load_start $clients]
    set done 0
    set refused 0
    for {set until [expr {[cluster::now] + $seconds * 1000}]} {[cluster::now] < $until + ($done == 0 ? 60000 : 0)} {} {
        foreach asked [lmap statement [list [any_change] [any_change] [any_change]] {begin $statement}] {
            read $asked
            incr [expr {[catch {close $asked}] ? "refused" : "done"}]
        }
    }
    puts "$done changes, $refused refused"
    campaign::expect "some changes were made" {$done > 0}
    campaign::load_stop $load
    set rows [cluster::sql 1 {SELECT count(*) FROM chaos_log}]
    # Moves that were refused half way, or whose tablet was split meanwhile, have left learners.
    cluster::wait "each tablet to have three members" 60000 {
        expr {[lsort -unique [lmap each [tablets] {llength [lindex $each 1]}]] == 3}
    }
    foreach each [tablets] {
        lassign $each tablet members
        foreach i $members {
            cluster::sql $i "ALTER CLUSTER GROUP $tablet SET LEADER TO NODE $i"
            campaign::expect "node $i serves tablet $tablet" {[cluster::sql $i {SELECT count(*) FROM chaos_log}] eq $rows}
        }
    }
    campaign::check_tables
}
