# fixture.tcl - three nodes with TLS and passwords, a Prometheus that scrapes them with the shipped
# rules, and Chromium on the console of node 1. Needs cluster.tcl and http.tcl.
namespace eval console {
    variable here [file dirname [file normalize [info script]]]
    variable build [file normalize $::env(BIN)/..]
    variable browser ""
    variable prometheus ""
}

proc console::start {} {
    variable build
    cluster::create -flags {--cache 32MB --disk-reserve 64MB --time-fault %r/fault.%n} \
        -env [list LD_PRELOAD $build/tests/fault/libslowdisk.so SLOWDISK_CONTROL %r/disk.%n]
    tcltest::testConstraint mayMount \
        [expr {![catch {exec mount -t tmpfs -o size=300m mrd-test [cluster::dir 3]}]}]
    web::listen
    exec $::env(BIN)/meridian/meridian cert --dir [cluster::root] 127.0.0.1
    cluster::start
    cluster::sql [cluster::wait_writable] {CREATE ROLE test SUPERUSER LOGIN PASSWORD 'secret';
        CREATE ROLE watcher LOGIN PASSWORD 'secret' IN ROLE pg_monitor}
    foreach node [cluster::nodes] {
        cluster::kill $node
    }
    set ::env(PGPASSWORD) secret
    lappend ::cluster::s(flags) --auth password --tls-cert %r/server.crt --tls-key %r/server.key
    cluster::start
    cluster::wait_writable 60000
    start_prometheus
    start_browser
    cluster::wait "node 1 to take logins" 60000 {
        expr {[lindex [web::get 1 /ready --cacert [cluster::root]/ca.crt] 0] == 200}
    }
    browser open https://watcher:secret@[web::address 1]/
}

proc console::start_browser {} {
    variable here
    variable browser [open [list |$here/browser.py [cluster::root]/profile 2>@stderr] r+]
    fconfigure $browser -buffering line -encoding utf-8
    browser screen 1440 900 light
}

# The shipped configuration, with this cluster's addresses and a shorter interval.
proc console::start_prometheus {} {
    variable here
    variable prometheus
    variable prometheus_address 127.0.0.1:[cluster::free_ports 1]
    set root [cluster::root]
    set shipped $here/../../tools/monitoring
    set web::scheme https
    exec echo secret > $root/password
    file copy $shipped/alerts.yml $root
    exec echo [string map [list 15s 2s "username: prometheus" "username: watcher" \
        /etc/prometheus/meridian-ca.crt $root/ca.crt /etc/prometheus/meridian- $root/ \
        db1.example.com:8433 [web::address 1] db2.example.com:8433 [web::address 2] \
        db3.example.com:8433 [web::address 3]] [exec cat $shipped/prometheus.yml]] \
        > $root/prometheus.yml
    set prometheus [client prometheus --config.file=$root/prometheus.yml \
        --storage.tsdb.path=$root/tsdb --web.listen-address=$prometheus_address]
}

proc console::stop {} {
    variable browser
    variable prometheus
    if {$browser ne ""} {
        close $browser
    }
    if {$prometheus ne ""} {
        end_client $prometheus
    }
    if {[tcltest::testConstraint mayMount]} {
        exec umount -l [cluster::dir 3]
    }
}

# Starts a program that ends with this process at the latest. libpq connects to node 1.
proc console::client {args} {
    return [open [list |setpriv --pdeathsig KILL env PGHOST=127.0.0.1 PGPORT=[cluster::pg 1] \
        PGUSER=test PGDATABASE=meridian {*}$args 2>>[cluster::root]/clients.out]]
}

proc console::end_client {channel} {
    catch {exec kill [pid $channel]}
    catch {close $channel} ;# it reports the signal
}

# On the leader's node, because reads that a follower serves do not count as a tablet's load.
proc console::repeat {statement per_second} {
    exec echo $statement > [cluster::root]/script.sql
    client pgbench -n -M prepared -c 4 -T 600 --max-tries 100 -R $per_second \
        -p [cluster::pg [cluster::wait_leader]] -f [cluster::root]/script.sql
}

proc console::bend_clock {node args} {
    variable build
    exec $build/tests/clock/clock_lie [cluster::root]/fault.$node {*}$args
}

proc console::browser {args} {
    variable browser
    puts $browser [string map {"\n" " "} [join $args]]
    if {[gets $browser answer] < 0} {
        error "the browser has ended"
    }
    return $answer
}

# The visible text of the first element that matches, or "".
proc console::text {selector} {
    browser eval "(document.querySelector('$selector') || {innerText: ''}).innerText"
}

# Goes to a page and waits until its text matches.
proc console::show {page pattern} {
    browser eval "location.hash = '#/$page'"
    if {[catch {cluster::wait "page $page to match $pattern" 60000 {
        expr {[browser eval {document.querySelector('[aria-current]')?.hash}] eq "#/$page" &&
              [string match $pattern [text main]]}
    }} message]} {
        error "$message; it has: [text body]"
    }
}

proc console::await_query {query} {
    variable prometheus_address
    cluster::wait "Prometheus to find $query" 180000 {
        string match {*"value":*} [harness::command curl -s --noproxy * \
            --data-urlencode query=$query http://$prometheus_address/api/v1/query]
    }
}

# Waits for a problem on the first page and then for its alert. Returns the problem's text.
proc console::await_trouble {alert} {
    set limit [expr {[info exists ::env(SHOWN_WITHIN_S)] ? $::env(SHOWN_WITHIN_S) : 30}]
    set began [cluster::now]
    show overview *
    cluster::wait "$alert on the first page" [expr {$limit * 1000}] {
        expr {[set shown [text "\[data-alert=$alert]"]] ne ""}
    }
    set shown_ms [expr {[cluster::now] - $began}]
    await_query "ALERTS{alertname='$alert',alertstate='firing'}"
    puts "$alert: shown after $shown_ms ms, firing after [expr {[cluster::now] - $began}] ms"
    return $shown
}
