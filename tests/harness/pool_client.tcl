# Drives pool_client.c.

namespace eval pool {}

# Returns the client's channel, or fails with what mrd_pool_open() has returned.
proc pool::open {url} {
    set p [::open [list | [file join $::env(BIN) .. tests harness pool_client] $url 2>@stderr] r+]
    fconfigure $p -buffering line
    set answer [answer $p]
    if {$answer ne "ok"} {
        close $p
        error $answer
    }
    return $p
}

proc pool::answer {p} { return [split [gets $p] \t] }

proc pool::call {p args} {
    puts $p [join $args \t]
    return [answer $p]
}

# Returns what follows the status, which must be ok.
proc pool::must {p args} {
    set answer [call $p {*}$args]
    if {[lindex $answer 0] ne "ok"} {
        error "$args: $answer"
    }
    return [lrange $answer 1 end]
}

proc pool::stat {p name} {
    return [must $p stat [dict get {nodes 1 connections 2 hints 3} $name]]
}

proc pool::await_nodes {p n} {
    cluster::wait "the pool to reach $n nodes" 60000 {expr {[stat $p nodes] == $n}}
}
