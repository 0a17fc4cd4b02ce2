# A bare client of the PostgreSQL protocol, for bytes and messages that drivers do not send.
namespace eval wire {}

# Sends a start-up packet with these names and values; read the answer with wire::answer.
proc wire::open {port args} {
    set sock [socket 127.0.0.1 $port]
    fconfigure $sock -translation binary -buffering none
    set body [binary format I 0x30000][join $args \0]\0\0
    puts -nonewline $sock [binary format I [expr {[string length $body] + 4}]]$body
    return $sock
}

proc wire::send {sock type body} {
    puts -nonewline $sock $type[binary format I [expr {[string length $body] + 4}]]$body
}

# Up to ReadyForQuery: each row's first value, each error's SQLSTATE, then the transaction status.
proc wire::answer {sock} {
    set got {}
    while {[binary scan [read $sock 5] aI type length] == 2} {
        set body [read $sock [expr {$length - 4}]]
        switch -- $type {
            D {
                binary scan $body SI columns size
                lappend got [string range $body 6 5+$size]
            }
            E {lappend got [lindex [regexp -inline {\0C(\w{5})} $body] 1]}
            Z {return [lappend got $body]}
        }
    }
    return [lappend got closed]
}

proc wire::query {sock sql} {
    send $sock Q $sql\0
    return [answer $sock]
}
