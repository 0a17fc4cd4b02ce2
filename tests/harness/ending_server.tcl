# A server that ends each session between an Execute and its Sync, as a node can when the session
# is terminated. It prints its port, then a line for each Execute, and ends with its standard input.
proc put {s type body} {
    puts -nonewline $s [binary format aIa* $type [expr {[string length $body] + 4}] $body]
}

proc skip_body {s} {
    binary scan [read $s 4] I length
    read $s [expr {$length - 4}]
}

proc serve {s} {
    set type [read $s 1]
    if {$type eq ""} {
        return [close $s]
    }
    skip_body $s
    switch $type {
        P {put $s 1 ""}
        B {put $s 2 ""}
        D {put $s n ""}
        S {put $s Z I}
        E {
            puts executed
            flush stdout
            put $s C "INSERT 0 1\0"
            put $s E "SFATAL\0VFATAL\0C57P01\0Mterminating connection\0\0"
            flush $s
            chan close $s write
            fileevent $s readable "if {\[read $s 1\] eq {}} {close $s}"
            return
        }
    }
    flush $s
}

proc accept {s args} {
    fconfigure $s -translation binary
    skip_body $s
    put $s R [binary format I 0]
    put $s Z I
    flush $s
    fileevent $s readable [list serve $s]
}

puts [lindex [fconfigure [socket -server accept -myaddr 127.0.0.1 0] -sockname] 2]
flush stdout
fileevent stdin readable exit
vwait forever
