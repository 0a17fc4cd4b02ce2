# clusters.tcl - several clusters in one test, for restores and standbys.
#
#   clusters::new NAME ?OPTION ...?   a cluster with the commands of cluster.tcl under NAME::, and
#                                     NAME as its --cluster name. The options are those of
#                                     cluster::create. It shares the clock and the destination
#                                     "main" of all others. Nothing is started.
#   clusters::destination             the directory of "main"
#   clusters::connect NAME N ?USER?   a connection of the driver to node N
#   clusters::drop NAME               kills its nodes; their logs are still checked at the end
#   clusters::dump NAME ?DATABASE?    the output of pg_dump
#   clusters::differences NAME DUMP ?DATABASE?   how it differs from DUMP; empty if it does not
#   clusters::refusal BODY            the SQLSTATE and the whole text of the error that BODY raises
#
# cluster:: itself has no nodes. It owns the directory in which all others lie.
package require mrd

namespace eval clusters {
    variable names {}
}

cluster::create -nodes 0
file mkdir [cluster::root]/backups
set env(TEST_TMP) [cluster::root]

proc clusters::destination {} {
    return [cluster::root]/backups
}

proc clusters::new {name args} {
    variable names
    set file [open $::harness_dir/cluster.tcl]
    set renamed [list cluster:: ${name}:: "namespace eval cluster" "namespace eval $name" \
        "--cluster test" "--cluster $name"]
    uplevel #0 [string map $renamed [read $file]]
    close $file
    set options [dict merge [list -time [cluster::time] -flags {} -destination main] $args]
    dict lappend options -flags --disk-reserve 0
    if {[dict get $options -destination] ne ""} {
        dict lappend options -flags --destination "[dict get $options -destination] [destination]"
    }
    ${name}::create {*}[dict remove $options -destination]
    lappend names $name
}

proc clusters::connect {name i {user test} {database meridian}} {
    return [mrd::connect meridian://$user@127.0.0.1:[${name}::pg $i]/$database]
}

proc clusters::drop {name} {
    foreach i [${name}::nodes] {
        if {[${name}::pid $i] != 0} {
            ${name}::kill $i
        }
        if {![info exists ::env(KEEP)]} {
            file delete -force [${name}::dir $i]
        }
    }
}

proc clusters::dump {name {database meridian}} {
    set text [exec pg_dump -h 127.0.0.1 -p [${name}::pg 1] -U postgres $database]
    return [regsub -all -line {^\\(un)?restrict .*$} $text ""]
}

proc clusters::differences {name expected {database meridian}} {
    set file [open [cluster::root]/expected w]
    puts $file $expected
    close $file
    catch {exec diff [cluster::root]/expected - << [dump $name $database]\n} text
    return [string range $text 0 2000]
}

proc clusters::refusal {body} {
    if {![catch {uplevel 1 $body} message options]} {
        return [list ok $message]
    }
    return [list [lindex [dict get $options -errorcode] 1] $message]
}

rename cluster::complaints cluster::own_complaints
proc cluster::complaints {} {
    return [concat {*}[lmap name $::clusters::names {${name}::complaints}]]
}

rename cluster::destroy cluster::own_destroy
proc cluster::destroy {args} {
    foreach name $::clusters::names {
        foreach i [${name}::nodes] {
            if {[${name}::pid $i] != 0} {
                ${name}::kill $i
            }
        }
    }
    own_destroy {*}$args
}
