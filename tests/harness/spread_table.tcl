# spread_table.tcl - a table that is large enough for its jobs to run in pieces.
#
#   spread::create      t (id, k, v) with spread::rows rows in nine tablets, three led by each node
#   spread::split       the same tablets and leaders for a table t that the caller has made
#   spread::shares ID   what the pieces of that job have done on each node
#   spread::hold I ID   a connection to node I whose transaction locks that row
#   spread::client I S  a channel with what psql prints for the statement; spread::finish reads it
#   spread::job COLUMN  that column of the newest job on t
package require mrd

namespace eval spread {
    variable rows 22500
}

proc spread::create {} {
    variable rows
    cluster::sql 1 {CREATE TABLE t (id int PRIMARY KEY, k int, v int)}
    cluster::sql 1 "INSERT INTO t SELECT g, g * 7919 % $rows, g
        FROM generate_series(0, $rows - 1) g"
    spread::split
}

proc spread::split {} {
    variable rows
    for {set i 0} {$i < 9} {incr i} {
        set key [expr {$i * $rows / 9}]
        cluster::sql 1 "ALTER TABLE t SPLIT AT VALUES ($key)"
        set id [cluster::sql 1 "SELECT tablet_id FROM meridian.tablets WHERE start_key = 't($key)'"]
        lappend tablets $id
    }
    foreach id $tablets node {1 2 3 1 2 3 1 2 3} {
        cluster::sql 1 "ALTER CLUSTER GROUP $id PREFER NODE $node"
        cluster::sql 1 "ALTER CLUSTER GROUP $id SET LEADER TO NODE $node"
    }
}

proc spread::shares {id} {
    return [lmap i [cluster::nodes] {
        set f [open [cluster::log $i]]
        set n 0
        foreach {- done} [regexp -all -inline "job.piece_ended job=$id done=(\\d+)" [read $f]] {
            incr n $done
        }
        close $f
        set n
    }]
}

proc spread::hold {i id} {
    set c [mrd::connect meridian://t@[cluster::host $i]:[cluster::pg $i]/meridian]
    $c run {BEGIN ISOLATION LEVEL READ COMMITTED}
    $c run "UPDATE t SET v = v WHERE id = $id"
    return $c
}

proc spread::client {i statement} {
    return [open [list | psql -X -h [cluster::host $i] -p [cluster::pg $i] -U t -d meridian \
        -c $statement 2>@1]]
}

proc spread::finish {channel} {
    set said [read $channel]
    catch {close $channel}
    return $said
}

proc spread::job {column} {
    return [lindex [cluster::sql 1 "SELECT $column FROM meridian.jobs WHERE what LIKE '% on t'
        ORDER BY job_id DESC LIMIT 1"] 0 0]
}

proc spread::n_pieces {node} {
    return [llength [lmap path [glob /proc/[cluster::pid $node]/task/*/comm] {
        if {[catch {exec grep -q mrd-job-steps $path}]} continue
    }]]
}
