# upgrade.tcl - what the tests of cluster versions share. They source it.

namespace eval upgrade {
    variable meridian $::env(BIN)/meridian/meridian
    # The cluster version that this build introduces.
    variable latest [lindex [exec $meridian --version] end]
}

# Returns tools/ of a release (by default the previous one), which is built on first use. The
# constraint git_history says whether this clone has it.
proc upgrade::build_of {args} {
    try {
        set tools [exec $::tests_dir/compat/build-release {*}$args 2>@stderr]
    } trap CHILDSTATUS {message options} {
        if {[lindex [dict get $options -errorcode] 2] != 77} {
            error "the release could not be built"
        }
        set tools ""
    }
    ::tcltest::testConstraint git_history [expr {$tools ne ""}]
    return $tools
}

# Starts the nodes with these flags. A short lease keeps the pause after a restart short.
proc upgrade::start {nodes args} {
    set ::cluster::s(flags) [list --lease 1s {*}$args]
    cluster::start {*}$nodes
}

# Restarts a node with the programs in BIN, or with this build's if that is empty.
proc upgrade::restart_with {i bin} {
    cluster::stop $i
    cluster::use $i $bin
    cluster::start $i
    cluster::wait_writable
}

proc upgrade::kill_all {} {
    foreach i [cluster::nodes] {
        if {[cluster::alive $i]} {
            cluster::kill $i
        }
    }
}

# One column of SHOW CLUSTER version, through node AT.
proc upgrade::column {at name} {
    set i [lsearch -exact {node state cluster_version release git_commit oldest_supported
        latest_supported can_roll_back cluster_id} $name]
    return [lmap row [cluster::sql $at "SHOW CLUSTER version"] {lindex $row $i}]
}

proc upgrade::await_column {at name values} {
    cluster::wait "$name to be $values" 30000 {expr {[upgrade::column $at $name] eq $values}}
}

proc upgrade::await_nodes {at} {
    cluster::wait "all nodes to answer" 30000 {
        expr {"unreachable" ni [upgrade::column $at state]}
    }
}

# A column of the newest finalization job, or "".
proc upgrade::job {at column} {
    return [lindex [cluster::sql $at "SELECT $column FROM meridian.jobs
        WHERE kind = 'finalization' ORDER BY job_id DESC LIMIT 1"] 0 0]
}

proc upgrade::await_job {at column pattern} {
    cluster::wait "the job's $column to match $pattern" 30000 {
        expr {![catch {upgrade::job $at $column} value] && [string match $pattern $value]}
    }
}

# Runs a statement without waiting for it. upgrade::finish returns what psql printed.
proc upgrade::begin {at statement} {
    return [open "|[list psql -XAt -h 127.0.0.1 -p [cluster::pg $at] -U test -d meridian \
        -c $statement] 2>@1" r]
}

proc upgrade::finish {channel} {
    set output [read $channel]
    catch {close $channel} ;# the output has any error
    return [string trim $output]
}

proc upgrade::run {at statement} {
    return [finish [begin $at $statement]]
}

# Returns the exit code and the output of `meridian node`.
proc upgrade::node {at args} {
    variable meridian
    return [harness::command $meridian node {*}$args -h 127.0.0.1 -p [cluster::pg $at] -U test]
}

proc upgrade::log_has {i pattern} {
    return [regexp $pattern [exec cat [cluster::log $i]]]
}
