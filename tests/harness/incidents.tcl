# incidents.tcl - what the tests of the incident history share. Needs cluster.tcl.
package require mrd

namespace eval incidents {
    variable meridian $::env(BIN)/meridian/meridian
    variable n_pages 0
}

proc incidents::connect {node {user test}} {
    return [mrd::connect meridian://$user@127.0.0.1:[cluster::pg $node]/meridian]
}

proc incidents::psql {node user args} {
    return [list psql -XAq -v VERBOSITY=verbose -h 127.0.0.1 -p [cluster::pg $node] -U $user \
        -d meridian {*}$args]
}

# Starts psql, which ends with this process at the latest. It runs what is written to the channel.
proc incidents::client {node user} {
    set channel [open [list |setpriv --pdeathsig KILL {*}[psql $node $user] \
        >/dev/null 2>>[cluster::root]/clients.out] w]
    fconfigure $channel -buffering line -blocking 0
    return $channel
}

proc incidents::end_client {channel} {
    catch {exec kill [pid $channel]}
    catch {close $channel} ;# it reports the signal
}

# Returns the rows of SHOW HISTORY as dictionaries, and leaves its warnings in incidents::warnings.
proc incidents::rows {node what {user test}} {
    set errors [cluster::root]/warnings.out
    set failed [catch {
        exec {*}[psql $node $user -P footer=off -F \x1f -c "SHOW HISTORY $what"] 2>$errors
    } out]
    variable warnings [exec sed /^LOCATION/d $errors]
    if {$failed} {
        error $warnings
    }
    set lines [lassign [split $out \n] header]
    return [lmap line $lines {
        concat {*}[lmap name [split $header \x1f] value [split $line \x1f] {list $name $value}]
    }]
}

# Returns the rows whose columns match the patterns: NAME PATTERN ...
proc incidents::matching {rows args} {
    foreach {name pattern} $args {
        set rows [lmap row $rows {
            if {![string match $pattern [dict get $row $name]]} continue
            set row
        }]
    }
    return $rows
}

proc incidents::values {rows name} {
    return [lsort -unique [lmap row $rows {dict get $row $name}]]
}

# Waits for a matching row, and returns it.
proc incidents::await {node what args} {
    cluster::wait "$what with $args" 120000 {
        expr {[llength [set found [matching [rows $node $what] {*}$args]]] > 0}
    }
    return [lindex $found 0]
}

proc incidents::metric {node name} {
    return [lindex [lsearch -inline -index 0 [cluster::sql $node "SHOW CLUSTER metrics"] \
        meridian_incident_history_$name] 1]
}

proc incidents::await_written {args} {
    foreach node $args {
        cluster::wait "node $node to write its history" 60000 {
            expr {[metric $node unwritten_bytes] == 0}
        }
    }
}

proc incidents::files {node {pattern *}} {
    return [lsort -dictionary [glob -nocomplain [cluster::dir $node]/incident-history/$pattern]]
}

# The present, in a form that SQL and the command take.
proc incidents::now {} {
    return [clock format [clock seconds] -gmt 1 -format %Y-%m-%dT%H:%M:%SZ]
}

# Writes an incident page, and returns its path.
proc incidents::page {node user from to} {
    variable meridian
    variable n_pages
    return [exec $meridian debug incident -o [cluster::root]/[incr n_pages].html \
        -h 127.0.0.1 -p [cluster::pg $node] -U $user $from $to 2>/dev/null]
}

# The text of a section of a page.
proc incidents::section {path id} {
    if {![regexp "<section id=$id>(.*?)</section>" [exec cat $path] -> html]} {
        return ""
    }
    regsub -all {(<[^>]*>|\s)+} $html " " text
    return [string trim [string map {&#34; \" &#39; ' &#60; < &#62; > &#38; &} $text]]
}
