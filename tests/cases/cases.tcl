# cases.tcl FOLDER ?PATTERN ...? - runs statements through psql and compares the answers with PostgreSQL's.
#
# Each FOLDER/NAME.sql is sent to one connection; NAME.out holds what PostgreSQL 15 answers: command tags, rows as a|b with
# NULL as ~, errors as their SQLSTATE. Where Meridian answers otherwise on purpose, NAME.ours holds its answer, and the README why.
# PRINT=1 prints the answers instead of comparing them. PORT=N asks a server that is there already, PostgreSQL itself for example.
# SHARD=I/N runs the I-th of every N files.
source [file join [file dirname [info script]] .. harness cluster.tcl]

proc ask {port path} {
    set f [open $path]
    set sql [read $f]
    close $f
    # Notices tell of progress where the machine is slow.
    set psql [list env PGCONNECT_TIMEOUT=5 "PGOPTIONS=-c client_min_messages=warning" \
        psql -X -At -v VERBOSITY=sqlstate -P null=~ -P pager=off -h 127.0.0.1 -p $port -U postgres -d postgres]
    # One stream for answers and errors, in the order in which they come.
    catch {exec timeout 60 stdbuf -oL {*}$psql << $sql 2>@1} out
    return "$out\n"
}

proc wanted {path} {
    set ours [file rootname $path].ours
    set f [open [expr {[file exists $ours] ? $ours : "[file rootname $path].out"}]]
    set text [read $f]
    close $f
    return $text
}

proc difference {got path} {
    set name [file join [expr {[info exists ::env(TEST_TMP)] ? $::env(TEST_TMP) : "/var/tmp"}] mrd-case-[pid]]
    foreach {part text} [list got $got want [wanted $path]] {
        set f [open $name.$part w]
        puts -nonewline $f $text
        close $f
    }
    catch {exec diff -u --label wanted --label got $name.want $name.got} lines
    file delete $name.got $name.want
    return [regsub {\n?child process exited abnormally$} $lines ""]
}

proc run {port paths} {
    set failed 0
    foreach path $paths {
        set got [ask $port $path]
        if {[info exists ::env(PRINT)]} {
            puts "== [file tail $path]\n$got"
        } elseif {$got ne [wanted $path]} {
            incr failed
            puts "FAILED [file tail $path]\n[difference $got $path]"
        }
    }
    puts "[expr {[llength $paths] - $failed}] passed, $failed failed"
    return [expr {$failed > 0 || $paths eq ""}]
}

set patterns [lassign $argv folder]
if {$patterns eq ""} {
    set patterns *
}
set paths [lsort [concat {*}[lmap p $patterns {glob [file join $folder $p.sql]}]]]
if {[info exists env(SHARD)]} {
    lassign [split $env(SHARD) /] shard n_shards
    set i 0
    set paths [lmap path $paths {if {[incr i] % $n_shards != $shard % $n_shards} continue; set path}]
}
if {[info exists env(PORT)]} {
    exit [run $env(PORT) $paths]
}
set failed 1
if {[catch {
    cluster::create
    cluster::start
    set failed [run [cluster::pg [cluster::wait_writable]] $paths]
    if {[info exists env(DELEGATION)] && [info exists env(SPARE_GATEWAY)]} {
        lassign [cluster::delegated] sent returned
        puts "$sent batches were delegated, and $returned came back"
        set failed [expr {$failed || $sent == $returned}]
    }
} message]} {
    puts "error: $message"
}
foreach line [cluster::complaints] {
    puts "COMPLAINT $line"
    set failed 1
}
cluster::destroy -keep $failed
exit $failed
