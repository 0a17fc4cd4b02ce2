# fixture.tcl - what making a fixture and opening one have in common.

namespace eval fixture {
    variable root [file dirname [file normalize [info script]]]
}

# Creates the cluster of RELEASE's fixtures, with empty directories. ARGS are more options of
# cluster::create. RELEASE/states.tcl defines `populate`, and may replace the defaults below.
proc fixture::create {release args} {
    variable root
    variable flags {}
    variable version 1 ;# the cluster version of the stores
    proc before_stop {} {}
    proc before_kill {} {}
    proc after_start {} {}
    namespace eval ::fixture [list source $root/$release/states.tcl]
    array set options {-flags {}}
    array set options $args
    set options(-flags) [concat --lease 2s --cache 64MB $flags $options(-flags)]
    cluster::create -nodes 3 -found 2 {*}[array get options]
    file mkdir [cluster::root]/backups ;# for a destination; it is not part of a fixture
}

proc fixture::psql {node args} {
    return [list env PGTZ=UTC PGCLIENTENCODING=UTF8 psql -XAtq -v VERBOSITY=sqlstate {*}$args \
        "host=127.0.0.1 port=[cluster::pg $node] user=test dbname=meridian sslmode=disable"]
}

# Starts the cluster on the stores in ARCHIVE, and waits until it serves.
proc fixture::start {archive} {
    exec tar -xJf $archive --no-same-owner -C [cluster::root]
    cluster::founds {1 2 3} {1 2 3}
    cluster::start
    cluster::wait_writable 60000
    after_start
}

# Writes the output of RELEASE/queries.sql to the file TO, with the SQLSTATEs of its errors.
proc fixture::answer {release to} {
    variable root
    exec {*}[psql 1 -f $root/$release/queries.sql] |& sed {s/^psql:.* ERROR: */ERROR /} > $to
}
