# traces.tcl - what the tests of tracing share. Needs cluster.tcl.
#
#   traces::create_table        t (k, v) with the keys 1 to 300: below 100 led by node 1, below 200
#                               by node 2, and the others by node 3
#   traces::id N                a trace id that ends with the number N
#   traces::parent N ?FLAGS?    a traceparent in that trace
#   traces::tag N ?FLAGS?       the same as a comment
#   traces::await N ?COUNT?     waits until node 1 shows that many statements of the trace
#   traces::spans N COLUMNS ?CONDITION?   its spans, in order
#   traces::begin I USER SQL    runs SQL at node I in the background; traces::finish waits for it
#   traces::await_waiter        waits until somebody waits for a lock
package require mrd

namespace eval traces {
    variable parent_span b7ad6b7169203331
}

proc traces::connect {i {user postgres} {database meridian}} {
    return [mrd::connect meridian://$user@[cluster::host $i]:[cluster::pg $i]/$database]
}

proc traces::create_table {} {
    cluster::sql 1 {CREATE TABLE t (k int PRIMARY KEY, v text);
        INSERT INTO t SELECT i, '' FROM generate_series(1, 300) i}
    cluster::sql 1 {ALTER TABLE t SPLIT AT VALUES (0), (100), (200)}
    foreach key {0 100 200} node {1 2 3} {
        set query "FROM meridian.tablets WHERE start_key = 't($key)'"
        set id [cluster::sql 1 "SELECT tablet_id $query"]
        cluster::sql 1 "ALTER CLUSTER GROUP $id PREFER NODE $node"
        cluster::sql 1 "ALTER CLUSTER GROUP $id SET LEADER TO NODE $node"
    }
    foreach i [cluster::nodes] {
        cluster::sql $i {UPDATE t SET v = '' WHERE k IN (1, 101, 201)} ;# it learns the leaders
    }
}

proc traces::id {n} {
    return [format 0af7651916cd43dd8448eb21%08d $n]
}

proc traces::parent {n {flags 01}} {
    variable parent_span
    return 00-[id $n]-$parent_span-$flags
}

proc traces::tag {n {flags 01}} {
    return "/*traceparent='[parent $n $flags]'*/"
}

proc traces::await {n {count 1}} {
    cluster::wait "$count statements of trace $n" 30000 {
        expr {[cluster::sql 1 "SELECT count(*) FROM meridian.traces
                               WHERE trace_id = '[id $n]'"] >= $count}
    }
}

proc traces::spans {n columns {condition true}} {
    await $n
    return [cluster::sql 1 "SELECT $columns FROM (SELECT * FROM meridian.spans
        WHERE trace_id = '[id $n]' AND ($condition) ORDER BY span_id) s"]
}

proc traces::begin {i user statement} {
    return [open [list | psql -XAt -h [cluster::host $i] -p [cluster::pg $i] -U $user -d meridian \
        -c $statement 2>@1]]
}

proc traces::finish {channel} {
    set output [read $channel]
    catch {close $channel} ;# the output has any error
    return [string trim $output]
}

proc traces::await_waiter {} {
    cluster::wait "a lock wait" 30000 {
        expr {[cluster::sql 1 {SELECT count(*) FROM pg_locks WHERE NOT granted}] > 0}
    }
}
