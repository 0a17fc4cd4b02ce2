#!/usr/bin/env tclsh
# make.tcl RELEASE TOOLS STEADY_PAGE - makes the fixtures in RELEASE/ with the build whose tools/ is
# TOOLS. STEADY_PAGE is the program tests/harness/steady_page of any build.
#
# A fixture is made once, by the release itself. This script never replaces one.
set here [file dirname [file normalize [info script]]]
source $here/../harness/cluster.tcl
source $here/fixture.tcl

if {$argc != 3} {
    puts stderr "usage: make.tcl RELEASE TOOLS STEADY_PAGE"
    exit 64
}
lassign $argv release env(BIN) steady_page

# The nodes live years ago: a node would wait for timestamps that lie in its machine's future.
proc create_in_the_past {args} {
    fixture::create $::release -time page:%r/time {*}$args
    exec faketime --exclude-monotonic -f -2000d $::steady_page [cluster::root]/time 200
}

proc write_stores {state archive} {
    # Without periodic checkpoints, the next start has much to replay.
    create_in_the_past -flags {--checkpoint 1h --net-fault %r/faults.%n}
    cluster::start 1 2
    cluster::wait_writable
    cluster::start 3
    fixture::populate $::here/$::release/setup.sql
    if {$state eq "stopped"} {
        fixture::before_stop
        foreach node [cluster::nodes] {
            if {[cluster::stop $node] != 0} {
                error "node $node did not stop cleanly"
            }
        }
    } else {
        fixture::before_kill
        exec kill -KILL {*}[lmap node [cluster::nodes] {cluster::pid $node}]
        lmap node [cluster::nodes] {cluster::reap $node}
    }
    exec env XZ_OPT=-9e tar -cJf $archive --owner=0 --group=0 --numeric-owner \
        -C [cluster::root] n1 n2 n3
    cluster::destroy
}

foreach state {stopped killed} {
    set archive $here/$release/$state.tar.xz
    if {[file exists $archive]} {
        puts "$archive exists, and is left as it is"
        continue
    }
    write_stores $state $archive
    create_in_the_past
    fixture::start $archive
    fixture::answer $release $here/$release/$state.out
    cluster::destroy
}
