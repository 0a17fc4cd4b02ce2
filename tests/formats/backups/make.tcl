#!/usr/bin/env tclsh
# make.tcl NAME TOOLS STEADY_PAGE - makes NAME.tar.gz with the build whose tools/ is TOOLS.
# STEADY_PAGE is the program tests/harness/steady_page. An existing archive is never replaced.
set here [file dirname [file normalize [info script]]]
source $here/../../harness/cluster.tcl

if {$argc != 3 || [file exists $here/[lindex $argv 0].tar.gz]} {
    puts stderr "usage: make.tcl NEW_NAME TOOLS STEADY_PAGE"
    exit 64
}
lassign $argv name env(BIN) steady_page

proc run {script} {
    exec env PGTZ=UTC PGCLIENTENCODING=UTF8 psql -XAtq -v ON_ERROR_STOP=1 -f $script \
        "host=127.0.0.1 port=[cluster::pg 1] user=test dbname=meridian" 2>@stderr
}

cluster::create -time page:%r/time -flags {
    --destination "plain %r/plain" --destination "encrypted %r/encrypted key=%r/key"
}
set root [cluster::root]
# The nodes live years ago: a restore would wait for a timestamp in its machine's future.
exec faketime --exclude-monotonic -f -2000d $steady_page $root/time 200
exec $env(BIN)/meridian/meridian backup keygen $root/key
file mkdir $root/plain $root/encrypted
cluster::start
cluster::wait_writable
foreach script {setup.sql changes.sql} {
    run $here/$script
    foreach destination {plain encrypted} {
        cluster::sql 1 "BACKUP TO $destination WITH (digests)"
    }
}
foreach destination {plain encrypted} {
    cluster::sql 1 "VERIFY BACKUP IN $destination"
}
# The archive has all its queries in one file.
exec cat $here/queries.sql {*}[lsort [glob $here/../*/object_queries.sql]] > $root/queries.sql
exec cat << [run $root/queries.sql]\n > $root/answers.out
exec tar -czf $here/$name.tar.gz --owner=0 --group=0 --numeric-owner \
    -C $root plain encrypted key answers.out queries.sql
cluster::destroy
