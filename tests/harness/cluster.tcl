# cluster.tcl - real nodes for tests: processes that are started, killed, paused and restarted.
#
#   cluster::create ?-nodes 3? ?-flags {--lease 2s ...}? ?-time SOURCE? ?-env {NAME VALUE ...}?
#                                  ports and directories; starts nothing. In values of flags, time and env %d stands for the
#                                  node's data directory, %n for its number, %r for the directory of the whole
#                                  without -time, the nodes share a clock that nobody moves (steady.h)
#                                  -namespaces 1: each node in a network namespace of its own, joined by a bridge (needs root)
#                                  -found N: the first N found the cluster, the others join it when they are started
#   cluster::founds {N ...} WITH   these nodes found a cluster of their own, with those in WITH, when they are started
#   cluster::use N ?BIN?           from its next start, node N runs the build in BIN (default: this one)
#   cluster::start ?N ...?         starts nodes (all by default) and waits for their ready line
#   cluster::wait_writable ?MS?    until some node commits a write; returns the node
#   cluster::signal N SIGNAL       KILL, STOP (waits until it has), CONT ...; `cluster::kill N` waits until the process is gone
#   cluster::stop N                SIGTERM; returns the exit code
#   cluster::destroy ?-keep BOOL?  kills what runs and removes the directories (kept if -keep, or KEEP is set)
#   cluster::pg N / rpc N / pid N / dir N / log N / nodes / hosts / alive N / time
#   cluster::sql N STATEMENT       through psql: rows as a list of lists; error with {SQL <sqlstate>} in errorCode
#   cluster::compare_replicas N    rows of SHOW CLUSTER digest; an error unless all replicas were read and agree
#   cluster::complaints            what sanitizers and assertions said in the logs
#   cluster::leader                number of the node that leads, 0 if none says so
#   cluster::wait TEXT MS BODY     runs BODY until it is true; an error that says TEXT after MS
#   cluster::free_ports N          for whoever a test starts itself
#   cluster::now                   milliseconds that nobody moves, in steps of ten: for limits
#
# One cluster per interpreter. Environment: BIN (the build's tools folder), MERIDIAND (another server), KEEP, TEST_TMP (where directories go), TABLETS (of each new
# table and index), ROUND_TRIP_MS (between nodes), IDLE_POOL (connections of idle_pool.tcl),
# ENCRYPTED (every node gets a store key), DELEGATION (the default of that setting), SPARE_GATEWAY
# (wait_writable pauses placement and adds a node, which leads nothing, and `pg` returns its port).

namespace eval cluster {
    variable s
    array set s {dir "" nodes {} namespaces 0 complaints {}}
    set s(tests) [file dirname [file dirname [file normalize [info script]]]]
}

# Debian's psql in the path is a script in Perl that looks for a version: with it a statement costs 60 ms of a processor, without it 12.
foreach bin [lrange [lsort -dictionary [glob -nocomplain /usr/lib/postgresql/*/bin]] end end] {
    set ::env(PATH) $bin:$::env(PATH)
}

# A port must still be free when its node is started, perhaps for the third time. So they are below those that the kernel
# gives to connections, in blocks of 40: a test process holds the first port of each block that it uses, as long as it lives.
proc cluster::claim_block {} {
    variable s
    for {set block [expr {[::pid] % 500}]} {1} {set block [expr {($block + 1) % 500}]} {
        set s(port) [expr {12000 + 40 * $block}]
        if {![catch {socket -server {apply {args {}}} -myaddr 127.0.0.1 $s(port)}]} {
            return
        }
    }
}

proc cluster::free_ports {n} {
    variable s
    set ports {}
    while {[llength $ports] < $n} {
        if {![info exists s(port)] || $s(port) % 40 == 39} {
            claim_block
        }
        incr s(port)
        if {![catch {close [socket -server {apply {args {}}} -myaddr 127.0.0.1 $s(port)]}]} {
            lappend ports $s(port)
        }
    }
    return $ports
}

# The clock of a cluster that was given none.
proc cluster::steady_time {} {
    variable s
    exec [file join $::env(BIN) .. tests harness steady_page] $s(dir)/time 200
    set ::env(STEADY_PAGE) $s(dir)/time
    return page:$s(dir)/time
}

proc cluster::create {args} {
    variable s
    array set o {-nodes 3 -flags {} -env {} -time {} -namespaces 0 -found 99}
    array set o $args
    set s(found) $o(-found)
    set tmp [expr {[info exists ::env(TEST_TMP)] ? $::env(TEST_TMP) : "/var/tmp"}]
    file mkdir $tmp
    set s(dir) [exec mktemp -d $tmp/mrd-test-XXXXXX]
    set s(flags) $o(-flags)
    set s(env) $o(-env)
    unset -nocomplain ::env(STEADY_PAGE)
    set s(time) [expr {$o(-time) eq "" ? [steady_time] : $o(-time)}]
    set s(nodes) {}
    array unset s with,*
    unset -nocomplain s(spare) s(delegates)
    set s(namespaces) $o(-namespaces)
    set ports [free_ports [expr {2 * $o(-nodes)}]]
    for {set i 1} {$i <= $o(-nodes)} {incr i} {
        lappend s(nodes) $i
        set s(pg,$i) [lindex $ports [expr {2 * $i - 2}]]
        set s(rpc,$i) [lindex $ports [expr {2 * $i - 1}]]
        set s(pid,$i) 0
        set s(chan,$i) ""
        use $i
        file mkdir [dir $i]
    }
    if {$s(namespaces)} {
        make_namespaces
    }
    if {[info exists ::env(ENCRYPTED)]} {
        exec $::env(BIN)/meridiand/meridiand store keygen $s(dir)/store.key
    }
    if {[info exists ::env(ROUND_TRIP_MS)]} {
        delay_messages $::env(ROUND_TRIP_MS)
    }
}

proc cluster::round_trip_ms {} {
    return [expr {[info exists ::env(ROUND_TRIP_MS)] ? $::env(ROUND_TRIP_MS) : 0}]
}

proc cluster::delay_messages {round_trip_ms} {
    variable s
    if {"--net-fault" ni $s(flags)} {
        lappend s(flags) --net-fault %r/net.%n
    }
    foreach i $s(nodes) {
        set f [open $s(dir)/net.$i w]
        puts $f "0 delay=[expr {$round_trip_ms * 500}]us"
        close $f
    }
}

# Waits until node I counts with the delay, which it measures by its first pings.
proc cluster::wait_distance {i} {
    wait "node $i to know the distance" 60000 {
        set json [cluster::sql $i {EXPLAIN (FORMAT JSON) CREATE TABLE never_made (k int)}]
        expr {[regexp {"Estimated Time": (\d+)} $json -> ms] && $ms >= 60}
    }
}

# Returns when every connection of the pool has written. The pool ends with its standard input.
proc cluster::start_idle_pool {size} {
    variable s
    set s(pool) [open [list |[info nameofexecutable] $s(tests)/harness/idle_pool.tcl $size \
        {*}[split [hosts] ,] 2>@stderr] r+]
    if {[gets $s(pool)] ne "ready"} {
        error "the idle pool did not start"
    }
}

# ---- a network of its own for each node: 10.77.0.N behind a bridge, which this machine holds as 10.77.0.254 ----

proc cluster::pid_tag {} { return [format %x [expr {[::pid] % 0xffffff}]] }
proc cluster::make_namespaces {} {
    variable s
    set s(bridge) mb[pid_tag]
    exec ip link add $s(bridge) type bridge
    exec ip addr add 10.77.0.254/24 dev $s(bridge)
    exec ip link set $s(bridge) up
    foreach i $s(nodes) {
        set inner mi[pid_tag]$i
        exec ip netns add [space $i]
        exec ip link add [veth $i] type veth peer name $inner
        exec ip link set $inner netns [space $i]
        exec ip link set [veth $i] master $s(bridge) up
        exec ip -n [space $i] link set lo up
        exec ip -n [space $i] link set $inner up
        exec ip -n [space $i] addr add [host $i]/24 dev $inner
    }
}

proc cluster::drop_namespaces {} {
    variable s
    foreach i $s(nodes) {
        catch {exec ip netns del [space $i]}
    }
    catch {exec ip link del $s(bridge)}
}

proc cluster::space {i} { return mrd-[pid_tag]-$i }
proc cluster::veth {i} { return mv[pid_tag]$i }

# What node I sends to node J is lost in the kernel, or no longer.
proc cluster::blackhole {i j on} {
    exec ip -n [space $i] route [expr {$on ? "add" : "del"}] blackhole [host $j]/32
}

proc cluster::dir {i} { variable s; return $s(dir)/n$i }
proc cluster::log {i} { variable s; return $s(dir)/n$i.log }
proc cluster::pg {i} {
    variable s
    return $s(pg,[expr {[info exists s(spare)] ? $s(spare) : $i}])
}
proc cluster::rpc {i} { variable s; return $s(rpc,$i) }
proc cluster::pid {i} { variable s; return $s(pid,$i) }
proc cluster::host {i} { variable s; return [expr {$s(namespaces) ? "10.77.0.$i" : "127.0.0.1"}] }
proc cluster::nodes {} { variable s; return $s(nodes) }
proc cluster::time {} { variable s; return $s(time) }
proc cluster::root {} { variable s; return $s(dir) }
proc cluster::hosts {{which {}}} {
    if {$which eq ""} {
        set which [nodes]
    }
    return [join [lmap i $which {string cat [host $i] : [pg $i]}] ,]
}

proc cluster::command {i} {
    variable s
    set server $s(bin,$i)/meridiand/meridiand
    if {[info exists ::env(MERIDIAND)] && $s(bin,$i) eq $::env(BIN)} {
        set server $::env(MERIDIAND)
    }
    set cmd [list $server --node $i --cluster test --data [dir $i] \
        --listen-pg [host $i]:$s(pg,$i) --listen-rpc [host $i]:$s(rpc,$i) --time $s(time) \
        --cache 256MB]
    set known [lmap j $s(nodes) {if {$j == $i || $j > $s(found)} continue; set j}]
    if {[info exists s(with,$i)]} {
        set known [lmap j $s(with,$i) {if {$j == $i} continue; set j}]
    } elseif {$i > $s(found)} {
        lappend cmd --join
        set known [lrange [lmap j $s(nodes) {if {$j == $i || ![alive $j]} continue; set j}] 0 0]
    }
    if {$s(namespaces)} {
        lappend cmd --auth trust
    }
    if {[info exists ::env(TABLETS)]} {
        lappend cmd --tablets $::env(TABLETS)
    }
    if {[info exists ::env(ENCRYPTED)]} {
        lappend cmd --store-key $s(dir)/store.key
    }
    foreach j $known {
        lappend cmd --peer $j=[host $j]:$s(rpc,$j)
    }
    return [lmap word [concat $cmd $s(flags)] {fill_in $i $word}]
}

proc cluster::use {i {bin ""}} {
    variable s
    set s(bin,$i) [expr {$bin eq "" ? $::env(BIN) : $bin}]
}

proc cluster::founds {which with} {
    variable s
    foreach i $which {
        set s(with,$i) $with
    }
}

proc cluster::fill_in {i text} {
    variable s
    return [string map [list %d [dir $i] %n $i %r $s(dir)] $text]
}

proc cluster::environment {i} {
    variable s
    set words {}
    foreach {name value} $s(env) {
        lappend words $name=[fill_in $i $value]
    }
    return $words
}

proc cluster::spawn {i} {
    variable s
    set within [expr {$s(namespaces) ? [list ip netns exec [space $i]] : {}}]
    # It ends with us, however we end.
    set s(chan,$i) [open "|[concat $within setpriv --pdeathsig KILL env [environment $i] [command $i] [list 2>>[log $i]]]" r]
    set s(pid,$i) [::pid $s(chan,$i)]
}

proc cluster::await_ready {i} {
    variable s
    # The ready line comes when clients are let in; end of file means that the node ended instead.
    if {[gets $s(chan,$i) line] < 0 || ![string match "meridiand ready*" $line]} {
        error "node $i did not start: [tail [log $i]]"
    }
}

proc cluster::start {args} {
    variable s
    if {$args eq ""} {
        set args $s(nodes)
    }
    foreach i $args {
        spawn $i
    }
    foreach i $args {
        await_ready $i
    }
}

proc cluster::tail {path {n 5}} {
    if {[catch {exec tail -n $n $path} text]} {
        return "(no log)"
    }
    return $text
}

proc cluster::alive {i} {
    variable s
    if {$s(pid,$i) == 0 || [catch {open /proc/$s(pid,$i)/stat} f]} {
        return 0
    }
    set stat [read $f]
    close $f
    return [expr {[lindex [string range $stat [string last ")" $stat]+2 end] 0] ne "Z"}]
}

# The states of its threads, a letter each.
proc cluster::states {i} {
    variable s
    set states {}
    foreach file [glob -nocomplain /proc/$s(pid,$i)/task/*/stat] {
        catch {
            set f [open $file]
            set stat [read $f]
            close $f
            lappend states [lindex [string range $stat [string last ")" $stat]+2 end] 0]
        }
    }
    return $states
}

# The thread that takes a STOP may have to wait for a processor, and the others go on meanwhile.
proc cluster::signal {i name} {
    variable s
    if {$s(pid,$i) == 0} {
        error "node $i is not running"
    }
    exec kill -$name $s(pid,$i)
    if {$name eq "STOP"} {
        wait "node $i to stop" 10000 {expr {[lsort -unique [states $i]] eq "T"}}
    }
}

# Waits for the process to be gone and returns its exit code (128 + signal if it was killed).
proc cluster::reap {i} {
    variable s
    set code 0
    fconfigure $s(chan,$i) -blocking 1
    if {[catch {close $s(chan,$i)} message options]} {
        set why [dict get $options -errorcode]
        switch [lindex $why 0] {
            CHILDSTATUS { set code [lindex $why 2] }
            CHILDKILLED { set code 137 }
            default { set code 255 }
        }
    }
    set s(pid,$i) 0
    set s(chan,$i) ""
    return $code
}

proc cluster::kill {i} {
    signal $i KILL
    return [reap $i]
}

proc cluster::stop {i} {
    signal $i TERM
    return [reap $i]
}

# Restarts the only node with other flags, and waits until it takes writes.
proc cluster::restart_with {flags} {
    variable s
    stop 1
    set s(flags) $flags
    start 1
    wait_writable
}

proc cluster::destroy {args} {
    variable s
    array set o {-keep 0}
    array set o $args
    if {[info exists s(pool)]} {
        catch {exec kill [::pid $s(pool)]}
        catch {close $s(pool)}
        unset s(pool)
    }
    foreach i $s(nodes) {
        if {$s(pid,$i) != 0} {
            catch {signal $i CONT}
            kill $i
        }
    }
    set s(complaints) [complaints]
    if {[info exists s(bridge)]} {
        drop_namespaces
        unset s(bridge)
    }
    if {$s(dir) ne ""} {
        if {$o(-keep) || [info exists ::env(KEEP)]} {
            puts "kept: $s(dir)"
        } else {
            file delete -force $s(dir)
        }
    }
    set s(dir) ""
    set s(nodes) {}
}

# What sanitizers and assertions said in the nodes' logs, also in clusters that were destroyed:
# lines, empty if all is well.
proc cluster::complaints {} {
    variable s
    set lines $s(complaints)
    foreach i $s(nodes) {
        if {![catch {exec grep -aE {(Address|Thread|Leak)Sanitizer: |runtime error: |check assertion } [log $i]} text]} {
            lappend lines "node $i: $text"
        }
    }
    return $lines
}

proc cluster::now {} {
    set f [open /proc/uptime]
    set seconds [lindex [read $f] 0]
    close $f
    return [expr {round($seconds * 1000)}]
}

proc cluster::wait {what ms body} {
    set began [now]
    set end [expr {$began + $ms}]
    while {1} {
        set late [expr {[now] > $end}] ;# before it looks: who was held up looks once more
        if {[uplevel 1 $body]} {
            return
        }
        if {$late} {
            error "waited $ms ms for: $what"
        }
        # Looking mostly starts processes, which those that it waits for would rather have: it comes late by a tenth at most.
        after [expr {min(max(([now] - $began) / 10, 20), 200)}]
    }
}

proc cluster::sql {i statement} {
    variable s
    set cmd [list env PGCONNECT_TIMEOUT=5 psql -XAtq -F \x1f -R \x1e -v ON_ERROR_STOP=1 -v VERBOSITY=verbose \
        "host=[host $i] port=$s(pg,$i) user=test dbname=meridian sslmode=disable" -c $statement]
    if {[catch {exec {*}$cmd 2>@1} out]} {
        regexp {(?:ERROR|FATAL):\s+([0-9A-Z]{5})} $out -> code
        return -code error -errorcode [list SQL [expr {[info exists code] ? $code : "08006"}]] $out
    }
    # How far a job is, if it takes long.
    regsub -all {NOTICE:  00000: job \d+,[^\n]*\n(LOCATION:[^\n]*\n?)?} $out {} out
    # No expr here: it would turn 1.50 into 1.5.
    return [lmap row [split $out \x1e] {split $row \x1f}]
}

# Returns the rows of SHOW CLUSTER digest, or fails unless each is a digest without a mismatch.
proc cluster::check_digests {rows} {
    if {$rows eq ""} {
        error "no replica has a digest"
    }
    foreach row $rows {
        lassign $row node value tablets mismatches
        if {![regexp {^[0-9a-f]{32} rows=\d+$} $value] || $tablets < 1 || $mismatches ne ""} {
            error "the replicas were not shown to be equal: $rows"
        }
    }
    return $rows
}

proc cluster::compare_replicas {i} {
    return [check_digests [sql $i "SHOW CLUSTER digest"]]
}

proc cluster::leader {} {
    variable s
    foreach i $s(nodes) {
        if {[alive $i] && ![catch {sql $i "SHOW CLUSTER GROUP"} rows]} {
            array set g {role "" leader 0}
            foreach row $rows {
                set g([lindex $row 0]) [lindex $row 1]
            }
            if {$g(role) eq "leader"} {
                return $i
            }
        }
    }
    return 0
}

proc cluster::wait_leader {{ms 15000}} {
    set leader 0
    wait "a leader" $ms {expr {[set leader [cluster::leader]] != 0}}
    return $leader
}

proc cluster::add_spare_gateway {via} {
    variable s
    sql $via {ALTER CLUSTER PAUSE PLACEMENT}
    set s(found) [expr {min($s(found), [llength $s(nodes)])}]
    set i [expr {[llength $s(nodes)] + 1}]
    lassign [free_ports 2] s(pg,$i) s(rpc,$i)
    set s(pid,$i) 0
    lappend s(nodes) $i
    use $i
    file mkdir [dir $i]
    start $i
    wait "the spare gateway" 60000 {expr {![catch {sql $i {TABLE harness_probe}}]}}
    set s(spare) $i
}

# Makes later sessions run all statements at their gateways, for tests of the requests that they send.
proc cluster::forbid_delegation {} {
    sql [wait_writable] {ALTER ROLE ALL SET delegation = off}
}

# Returns how many batches the spare gateway has delegated, and how many of them came back.
proc cluster::delegated {} {
    variable s
    set counts [concat {*}[lmap row [sql $s(spare) {SHOW CLUSTER METRICS}] {lrange $row 0 1}]]
    return [lmap name {batches returns} {dict get $counts meridian_delegated_${name}_total}]
}

# Until a write commits through some node that is alive; returns that node.
proc cluster::wait_writable {{ms 20000}} {
    variable s
    set ok 0
    wait "a committed write" $ms {
        foreach i $s(nodes) {
            if {[cluster::alive $i] && ![catch {cluster::sql $i "CREATE TABLE IF NOT EXISTS harness_probe (id INT PRIMARY KEY)"}]} {
                set ok $i
                break
            }
        }
        expr {$ok != 0}
    }
    if {[info exists ::env(DELEGATION)] && ![info exists s(delegates)]} {
        set s(delegates) [sql $ok "ALTER ROLE ALL SET delegation = $::env(DELEGATION)"]
    }
    if {[info exists ::env(SPARE_GATEWAY)] && ![info exists s(spare)]} {
        add_spare_gateway $ok
    }
    if {[info exists ::env(IDLE_POOL)] && ![info exists s(pool)]} {
        start_idle_pool $::env(IDLE_POOL)
    }
    return $ok
}
