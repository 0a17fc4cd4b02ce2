# The cluster for the cases of delegation.py. Node 1 leads all tablets, and node 2 is the gateway.
set script [file join $tests_dir cluster sql delegation.py]

proc start {i region args} {
    set cluster::s(flags) [list --audit auditor --locality region=$region,zone=$region-1 {*}$args]
    cluster::start $i
}

proc check {case args} {
    harness::command timeout 120 python3 -B $::script $case [cluster::pg 2] [cluster::pg 1] {*}$args
}

proc create_cluster {args} {
    cluster::create -nodes 2 -found 1
    start 1 eu {*}$args
    cluster::wait_writable
    cluster::sql 1 {ALTER CLUSTER PAUSE PLACEMENT}
    cluster::sql 1 {CREATE ROLE auditor}
    start 2 us
    await_gateway
}

proc await_gateway {} {
    cluster::wait "node 2 to write" 60000 {
        expr {![catch {cluster::sql 2 {ALTER ROLE auditor NOLOGIN}}]}
    }
}
