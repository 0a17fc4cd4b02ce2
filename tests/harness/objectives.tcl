# objectives.tcl - what the tests of objectives share. Needs cluster.tcl.
namespace eval objectives {}

# Runs each statement as a role on node I, and goes on after errors. Returns psql's output.
proc objectives::psql {i user database args} {
    return [lindex [harness::command psql -XAtq -v VERBOSITY=sqlstate \
        -h [cluster::host $i] -p [cluster::pg $i] -U $user -d $database \
        {*}[concat {*}[lmap statement $args {list -c $statement}]]] 1]
}

proc objectives::connect {i user} {
    return [mrd::connect meridian://$user@[cluster::host $i]:[cluster::pg $i]/meridian]
}

# Returns columns of one row of SHOW OBJECTIVES on node I, or nothing if there is no such row.
proc objectives::show {i name objective columns {user postgres}} {
    set names {kind name objective target_percent threshold_ms state statements bad_statements
               budget_left_percent burn_5m burn_30m burn_1h burn_6h burn_3d}
    foreach line [split [psql $i $user meridian {SHOW OBJECTIVES}] \n] {
        set row [split $line |]
        if {[lrange $row 1 2] eq [list $name $objective]} {
            return [lmap column $columns {lindex $row [lsearch $names $column]}]
        }
    }
}

# Waits until node I has counted at least so many statements. Returns all and the bad ones.
proc objectives::await {i name objective statements} {
    cluster::wait "node $i to count $statements statements for $name" 60000 {
        set counts [show $i $name $objective {statements bad_statements}]
        expr {$counts ne "" && [lindex $counts 0] >= $statements}
    }
    return $counts
}

# Returns the alert and the summary of each problem of an objective that the role sees.
proc objectives::problems {i user} {
    return [lmap line [split [psql $i $user meridian {SHOW PROBLEMS}] \n] {
        lassign [split $line |] - alert - - summary
        if {![string match MeridianObjective* $alert]} continue
        list $alert $summary
    }]
}
