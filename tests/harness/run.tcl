# run.tcl FILE.test ?tcltest options? - runs one test file and turns its result into an exit status.
#
# tcltest only prints its counts; here a failure, an error, and a file without a single test all fail. When a test
# failed, the file's cluster is kept with its logs. A file whose tests were all skipped ends with 77.
package require tcltest 2.5
namespace import ::tcltest::test
set harness_dir [file dirname [file normalize [info script]]]
set tests_dir [file dirname $harness_dir]
source [file join $harness_dir cluster.tcl]

namespace eval harness {
    variable counts
    array set counts {Total 0 Passed 0 Skipped 0 Failed 0}
}

# cleanupTests resets the counts after printing them: they are taken before.
rename ::tcltest::cleanupTests ::tcltest::cleanup_tests
proc ::tcltest::cleanupTests {args} {
    foreach name {Total Passed Skipped Failed} {
        incr ::harness::counts($name) $::tcltest::numTests($name)
    }
    uplevel 1 ::tcltest::cleanup_tests $args
}

# One line of what a connection of the driver says, with the SQLSTATE, for expectations of errors.
proc harness::sqlstate {body} {
    if {[catch {uplevel 1 $body} message options]} {
        return [lindex [dict get $options -errorcode] 1]
    }
    return ok
}

# Returns whether Node.js 26 or later is on the PATH.
proc harness::has_nodejs {} {
    return [expr {![catch {exec node -p process.versions.node} version] &&
                  [package vsatisfies $version 26-]}]
}

# Runs a command; returns its exit code and what it printed, both streams, without trailing line ends.
proc harness::command {args} {
    set code 0
    if {[catch {exec -ignorestderr {*}$args 2>@1} out options]} {
        set why [dict get $options -errorcode]
        set code [expr {[lindex $why 0] eq "CHILDSTATUS" ? [lindex $why 2] : 255}]
        regsub {\n?child process exited abnormally$} $out "" out
    }
    return [list $code $out]
}

# Returns whether a file under the directory holds the text, in a compressed page or otherwise.
proc harness::files_hold {text dir} {
    lassign [command $::env(BIN)/../tests/harness/find_text $text $dir] code out
    if {$code > 1} {
        error "cannot search $dir: $out"
    }
    return [expr {$code == 0}]
}

# Returns an SQL expression for a text of that length which compression hardly shortens.
proc harness::random_text {length} {
    return "(SELECT left(string_agg(encode(sha512(random()::text::bytea), 'base64'), ''), $length)
             FROM generate_series(0, $length / 88))"
}

# The driver gives a node 3 s to answer, so that it can move on to the next one. A test that names
# a single node does not mean to time its login, which waits while a new store adopts the cluster's
# version. This traces mrd::connect; reconnections and lists of nodes keep the default.
proc harness::wait_for_single_node {command args} {
    variable is_waiting
    if {[lindex $args end] eq "leave" && $is_waiting} {
        unset ::env(PGCONNECT_TIMEOUT)
    }
    set is_waiting [expr {[lindex $args end] eq "enter" && ![string match *,* $command] &&
                          ![info exists ::env(PGCONNECT_TIMEOUT)]}]
    if {$is_waiting} {
        set ::env(PGCONNECT_TIMEOUT) 30
    }
}

proc harness::main {argv} {
    variable counts
    if {![catch {package require mrd}]} {
        trace add execution ::mrd::connect {enter leave} ::harness::wait_for_single_node
    }
    set ::argv [lassign $argv file]
    ::tcltest::configure -verbose {body error skip} {*}$::argv -singleproc 1
    set broken [catch {uplevel #0 [list source $file]} message options]
    if {$broken} {
        puts "ERROR in $file: $message\n[dict get $options -errorinfo]"
    }
    ::tcltest::cleanupTests
    puts "SUMMARY file=[file tail $file] total=$counts(Total) passed=$counts(Passed) skipped=$counts(Skipped) failed=$counts(Failed)"
    foreach line [cluster::complaints] {
        puts "COMPLAINT $line"
        set broken 1
    }
    set bad [expr {$broken || $counts(Failed) > 0 || $counts(Total) == 0}]
    if {[catch {cluster::destroy -keep $bad} message]} {
        puts "cluster: $message"
        set bad 1
    }
    if {!$bad && $counts(Passed) == 0} {
        puts "all cases were skipped, so nothing was judged"
        exit 77
    }
    exit $bad
}
harness::main $argv
