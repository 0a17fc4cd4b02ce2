# async_client.tcl - a SQL client that shows notifications, and reads only when told to.
#
#   async::connect NODE ?USER? ?DATABASE?   returns a connection
#   async::query C SQL   the rows; an error has {SQL <sqlstate>} in errorCode
#   async::taken C       the notifications that were read, as {channel payload}; forgets them
#   async::next C        waits for the next notification that is no heartbeat
#   async::close C

namespace eval async {
    variable notes
}

proc async::send {c type body} {
    puts -nonewline $c $type[binary format I [expr {[string length $body] + 4}]]$body
    flush $c
}

proc async::read_exactly {c n} {
    set data [read $c $n]
    if {[string length $data] < $n} {
        set timer [after 60000 {set ::async::woken timeout}]
        fileevent $c readable {set ::async::woken input}
        while {[string length $data] < $n && ![eof $c]} {
            vwait ::async::woken
            if {$::async::woken eq "timeout"} {
                error "the server has sent nothing for a minute"
            }
            append data [read $c [expr {$n - [string length $data]}]]
        }
        fileevent $c readable {}
        after cancel $timer
    }
    if {[string length $data] < $n} {
        throw {SQL closed} "the server has closed the connection"
    }
    return $data
}

# Returns the type and body of the next message. Notifications are also kept.
proc async::receive {c} {
    binary scan [read_exactly $c 5] aI type length
    set body [read_exactly $c [expr {$length - 4}]]
    if {$type eq "A"} {
        set text [encoding convertfrom utf-8 [string range $body 4 end-1]]
        lappend ::async::notes($c) [split $text \0]
    } elseif {$type eq "E" && [string match SFATAL* $body]} {
        fail $body
    }
    return [list $type $body]
}

proc async::fail {body} {
    regexp {\0C([^\0]*)\0.*?M([^\0]*)\0} $body -> sqlstate message
    throw [list SQL $sqlstate] $message
}

proc async::row_of {body} {
    set row {}
    for {set at 2} {$at < [string length $body]} {incr at [expr {4 + max($length, 0)}]} {
        binary scan $body @${at}I length
        lappend row [string range $body $at+4 [expr {$at + 3 + $length}]]
    }
    return $row
}

proc async::finish {c} {
    set rows {}
    while {[lindex [set message [receive $c]] 0] ne "Z"} {
        lassign $message type body
        switch $type {
            D {lappend rows [row_of $body]}
            E {set failure $body}
        }
    }
    if {[info exists failure]} {
        fail $failure
    }
    return $rows
}

proc async::connect {node {user t} {database meridian}} {
    set c [socket [cluster::host $node] [cluster::pg $node]]
    fconfigure $c -translation binary -blocking 0
    set ::async::notes($c) {}
    send $c "" [binary format I 196608]user\0$user\0database\0$database\0\0
    finish $c
    return $c
}

proc async::query {c sql} {
    send $c Q [encoding convertto utf-8 $sql]\0
    return [finish $c]
}

proc async::taken {c} {
    set taken $::async::notes($c)
    set ::async::notes($c) {}
    return $taken
}

proc async::next {c} {
    set until [expr {[cluster::now] + 60000}]
    while {[cluster::now] < $until} {
        while {[llength $::async::notes($c)] == 0} {
            receive $c
        }
        set ::async::notes($c) [lassign $::async::notes($c) note]
        if {[lindex $note 0] ne "meridian.resolved"} {
            return $note
        }
    }
    error "the expected notification has not come within a minute"
}

proc async::close {c} {
    unset ::async::notes($c)
    ::close $c
}
