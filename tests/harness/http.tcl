# http.tcl - the HTTP ports of a test cluster, through curl. Needs cluster.tcl.
#
#   web::listen                    gives every node an HTTP port, from its next start
#   web::address N                 HOST:PORT
#   web::get N PATH ?CURL-ARG ...? returns the status (000 without an answer) and the body
#   web::metric N NAME             the value of one series of /metrics, or ""
#
# web::scheme and web::options (further arguments of curl) apply to all requests.
namespace eval web {
    variable scheme http
    variable options {}
    variable ports
}

proc web::listen {} {
    variable ports
    set nodes [cluster::nodes]
    foreach node $nodes port [cluster::free_ports [llength $nodes]] {
        set ports($node) $port
        exec echo "listen-http = 127.0.0.1:$port" > [cluster::root]/http$node.conf
    }
    lappend ::cluster::s(flags) --config %r/http%n.conf
}

proc web::address {node} {
    variable ports
    return 127.0.0.1:$ports($node)
}

proc web::get {node path args} {
    variable scheme
    variable options
    set out [lindex [harness::command curl -s --noproxy * --max-time 60 -w "\n%{http_code}" \
        {*}$options {*}$args $scheme://[address $node]$path] 1]
    return [list [string range $out end-2 end] [string trimright [string range $out 0 end-3]]]
}

proc web::metric {node name} {
    set value ""
    regexp -line "^$name (\\S+)\$" [lindex [get $node /metrics] 1] -> value
    return $value
}
