# placement.tcl CASE ?SECONDS? - replicas and leaders move by themselves while clients write, as an operator sees it.
#
#   balance   60 tablets under a policy; a node is drained and another one joins. Bytes and leaders even out to within a tenth of the
#             average, and then nothing moves for SECONDS (600).
#   plain     the same without any policy.
#   hot       one node leads all the busy tablets, without a policy and then under one that names the leaders' region: they are shared,
#             each node leads as many as before, and then nothing moves for SECONDS (120).
#   driver    kill -9 of the node that drives 20 moves or more, in the midst of them: all finish.
#   regions   five nodes in three regions, 30 and 80 ms apart. A policy is applied under writes from all regions, and none fails; writes
#             and reads, measured for SECONDS (20), are within a fifth of the prediction; eu is killed, and writes go on within the
#             lease and 2 s.
#   drill     the same five nodes: a drill cuts eu off for SECONDS (10), and passes; one is aborted by its rule; and the node that coordinates a
#             third one is killed, after which nothing stays cut.
#   large     70 nodes (or NODES): all join, take a policy, get their share of half as many tablets and serve clients; one is killed, one is drained.
#   planning  2,000 tablets under a policy, at rest for SECONDS (60): how much of a processor the driver takes.
#   copy      a tablet of 500 MB (or MEGABYTES) is copied to an empty node: how fast, and what clients see of it.
#
# The clients are pgbench at a steady rate. Each transaction raises a counter, and the sum of all counters is what was acknowledged.
# Environment: BIN, CHAOS_BIN; FLAGS for all nodes, such as "--lease 10s" on a machine that others keep busy.
source [file join [file dirname [info script]] .. harness cluster.tcl]
source [file join [file dirname [info script]] campaign.tcl]

lassign $argv case seconds
set tablets 60
set lease_ms 2000

# ---- nodes ----

proc start {args} {
    foreach {i region} $args {
        set ::cluster::s(flags) [concat $::flags --locality region=$region,zone=$region-%n]
        cluster::spawn $i
    }
    foreach {i region} $args {
        cluster::await_ready $i
    }
}

proc setting {name default} {
    return [expr {[info exists ::env($name)] ? $::env($name) : $default}]
}

proc create {nodes args} {
    campaign::create -nodes $nodes -found 3 -flags [concat $args [setting FLAGS {}]]
    set ::flags $::cluster::s(flags)
}

proc meridian {node args} {
    return [exec $::env(BIN)/meridian/meridian {*}$args -h 127.0.0.1 -p [cluster::pg $node] -U test 2>@1]
}

proc value {node statement} {
    return [lindex [cluster::sql $node $statement] 0 0]
}

proc seconds_since {then} {
    return [format %.1f [expr {([cluster::now] - $then) / 1000.0}]]
}

# ---- clients ----

proc fill {node rows_per_tablet width} {
    set ::rows [expr {$::tablets * $rows_per_tablet}]
    cluster::sql $node "CREATE TABLE items (id INT PRIMARY KEY, n INT NOT NULL, ballast TEXT)"
    for {set at $rows_per_tablet} {$at < $::rows} {incr at $rows_per_tablet} {
        cluster::sql $node "ALTER TABLE items SPLIT AT VALUES ($at)"
    }
    for {set at 0} {$at < $::rows} {incr at $rows_per_tablet} {
        cluster::sql $node "INSERT INTO items SELECT g, 0, repeat(md5(g::text), $width / 32) FROM generate_series($at, $at + $rows_per_tablet - 1) g"
    }
}

set write {UPDATE items SET n = n + 1 WHERE id = :id}
set read {SELECT n FROM items WHERE id = :id}

# Transactions of one statement through one node, `rate` a second, until load_stop.
proc load_start {node statement rate clients} {
    set name [cluster::root]/load[incr ::n_loads]
    set f [open $name.sql w]
    puts $f "\\set id random(0, $::rows - 1)\n$statement"
    close $f
    set chan [open "|[list setpriv --pdeathsig KILL pgbench -n -M prepared -f $name.sql -c $clients -R $rate -T 86400 -l --log-prefix $name \
        -h 127.0.0.1 -p [cluster::pg $node] -U test meridian] 2>@1"]
    return [list $chan $name $statement]
}

# Returns a row for each transaction: when it ended, and how long it took, in ms. None may have failed.
proc load_stop {load} {
    lassign $load chan name statement
    catch {exec kill -ALRM [pid $chan]} ;# as if its time were over
    set said [read $chan]
    campaign::expect "no transaction fails: $said" {![catch {close $chan}] && [regexp {failed transactions: 0 } $said]}
    set done [split [exec awk {$3 != "failed" { printf "%.1f %.2f\n", $5 * 1000 + $6 / 1000, ($3 - $7) / 1000 }} {*}[glob $name.\[0-9\]*]] \n]
    campaign::expect "the clients did something" {$done ne ""}
    if {[string match UPDATE* $statement]} {
        incr ::acknowledged [llength $done]
    }
    return $done
}

proc quantile {done q} {
    set took [lsort -real [lmap row $done {lindex $row 1}]]
    return [lindex $took [expr {int($q * ([llength $took] - 1))}]]
}

proc describe {done} {
    return "[llength $done] transactions; ms: p50 [quantile $done 0.5], p99 [quantile $done 0.99], longest [quantile $done 1]"
}

proc check_sum {node} {
    set sum [value $node "SELECT sum(n) FROM items"]
    campaign::expect "$::acknowledged writes were acknowledged, and $sum are there" {$sum == $::acknowledged}
}

# ---- what moves ----

# How often all nodes together have logged these events.
proc logged {events} {
    return [exec cat {*}[glob [cluster::root]/n*.log] | awk "/ ($events) / { n++ } END { print n + 0 }"]
}

# Replicas and leaders that were moved.
proc moves {} {
    return [logged placement.step|tablet.leader_shared]
}

# Longer than --balance-after, and than it takes to measure a load.
proc wait_still {node} {
    set last -1
    cluster::wait "nothing to move for 50 s" 900000 {
        if {[moves] != $last || [value $node "SELECT count(*) FROM meridian.jobs WHERE ended IS NULL"] > 0} {
            set last [moves]
            set since [cluster::now]
        }
        after 1000
        expr {[cluster::now] - $since > 50000}
    }
}

# No node is further from the average than a tenth of it; or than one tablet, which cannot be shared.
proc check_even {node} {
    puts "node, replicas, leaders, bytes: [cluster::sql $node {SELECT node, replicas, leaders, bytes FROM meridian.nodes ORDER BY 1}]"
    foreach column {bytes leaders} {
        lassign [lindex [cluster::sql $node "SELECT min($column), avg($column), max($column) FROM meridian.nodes"] 0] min avg max
        set off [expr {max($max - $avg, $avg - $min)}]
        puts [format "%s: at most %.1f%% from the average" $column [expr {100.0 * $off / $avg}]]
        campaign::expect "$column are even" {$off <= max($avg / 10.0, 1)}
    }
}

# ---- the cases ----

proc plain {} {
    balance ""
}

proc balance {{policy "voters (eu 3), survive node"}} {
    create 6
    start 1 eu 2 eu 3 eu
    start 4 eu 5 eu
    fill [cluster::wait_writable] 1000 2000
    set load [load_start 1 $::write 50 4]
    if {$policy ne ""} {
        cluster::sql 1 "ALTER DATABASE meridian SET PLACEMENT ($policy)"
    }
    wait_still 1
    check_even 1

    set began [cluster::now]
    meridian 1 node drain 3
    puts "node 3 is drained after [seconds_since $began] s"
    campaign::expect "a node that is drained ends with 0" {[cluster::reap 3] == 0}
    start 6 eu
    wait_still 1
    check_even 1
    puts "while [moves] steps were done: [describe [load_stop $load]]"

    set before [moves]
    set load [load_start 1 $::write 50 4]
    after [expr {1000 * ($::seconds eq "" ? 600 : $::seconds)}]
    puts "at rest: [describe [load_stop $load]]; so far a node was found slow [logged node.slow] times"
    campaign::expect "nothing moves any more, but [expr {[moves] - $before}] steps were done" {[moves] == $before}
    check_sum 1
}

# Reads of three tablets that the node leads now; returns the loads.
proc heat {node} {
    set hot [cluster::sql 1 "SELECT substring(start_key FROM '\\d+') FROM meridian.tablets WHERE leader = $node AND start_key LIKE 'items(%' LIMIT 3"]
    return [lmap at $hot {load_start 1 "SELECT n FROM items WHERE id = $at + :id % 10" 300 2}]
}

proc hot {} {
    create 3
    start 1 eu 2 eu 3 eu
    set ::tablets 12
    fill [cluster::wait_writable] 100 32
    set writes [load_start 1 $::write 10 2]
    foreach policy {"" "voters (eu 3), leaders (eu)"} {
        if {$policy ne ""} {
            cluster::sql 1 "ALTER DATABASE meridian SET PLACEMENT ($policy)"
        }
        wait_still 1
        set led {SELECT leader, count(*), sum(reads_per_s) FROM meridian.tablets GROUP BY 1 ORDER BY 1}
        set counts [lmap row [cluster::sql 1 $led] {lindex $row 1}]
        set before [moves]
        set began [cluster::now]
        set reads [heat 2]
        cluster::wait "leaders to move" 120000 {expr {[moves] > $before}}
        puts "policy ($policy): leaders move after [seconds_since $began] s"
        after [expr {1000 * ($::seconds eq "" ? 120 : $::seconds)}]
        set now [cluster::sql 1 $led]
        puts "[expr {[moves] - $before}] steps; node, tablets led, reads a second: $now"
        campaign::expect "two swaps, and no more" {[moves] - $before == 4}
        campaign::expect "each node leads as many as before" {[lmap row $now {lindex $row 1}] eq $counts}
        set rates [lsort -integer [lmap row $now {lindex $row 2}]]
        campaign::expect "the load is shared" {[lindex $rates end] < 1.2 * [lindex $rates 0]}
        foreach load $reads {
            load_stop $load
        }
    }
    load_stop $writes
    check_sum 1
}

proc driver {} {
    create 7 --snapshot-rate 1MB --log-keep 10 --checkpoint 2s
    start 1 eu 2 eu 3 eu
    start 4 us 5 us 6 us 7 asia
    set ::tablets 20
    fill [cluster::wait_writable] 250 2000
    set load [load_start 7 $::write 20 4] ;# a node that never drives: it leads nothing
    cluster::sql 1 "ALTER TABLE items SET PLACEMENT (voters (eu 1, us 2))"
    cluster::wait "some moves to be done, and 20 to be left" 60000 {
        set job [lindex [cluster::sql 7 "SELECT node, done, steps_left FROM meridian.jobs WHERE ended IS NULL AND done >= 4"] 0]
        expr {$job ne ""}
    }
    lassign $job driver done left
    campaign::expect "20 moves are left" {$left >= 20}
    cluster::kill $driver
    set began [cluster::now]
    puts "node $driver is killed: $done steps were done, $left are left"
    cluster::wait "another node to drive" 60000 {
        expr {[value 7 "SELECT count(*) FROM meridian.jobs WHERE ended IS NULL AND node <> $driver AND done > $done + 4"] == 1}
    }
    puts "another node has got further after [seconds_since $began] s"
    start $driver eu
    meridian 7 placement watch
    puts "all is done after [seconds_since $began] s: [describe [load_stop $load]]"
    set places [cluster::sql 7 "
        SELECT DISTINCT string_agg(n.region || ':' || r.kind, ' ' ORDER BY n.region) FROM meridian.replicas r JOIN meridian.nodes n USING (node)
        JOIN meridian.tablets t USING (tablet_id) WHERE t.start_key LIKE 'items%' GROUP BY tablet_id"]
    campaign::expect "each tablet is where its policy wants it: $places" {$places eq {{{eu:voter us:voter us:voter}}}}
    check_sum 7
}

set region_of {1 eu 2 eu 3 us 4 us 5 asia}
set gateway_of {eu 1 us 3 asia 5}

proc set_delays {} {
    set rtt_ms {eu,eu 1 us,us 1 eu,us 30 asia,eu 80 asia,us 80}
    dict for {i from} $::region_of {
        set f [open [cluster::root]/net.$i w]
        dict for {k to} [dict remove $::region_of $i] {
            puts $f "$k delay=[expr {500 * [dict get $rtt_ms [join [lsort [list $from $to]] ,]]}]us"
        }
        close $f
    }
}

# The prediction is for tablets that the client's node does not lead itself.
proc led_elsewhere {node statement} {
    set from [value $node "SELECT substring(start_key FROM '\\d+') FROM meridian.tablets WHERE leader <> $node AND start_key LIKE 'items(%' LIMIT 1"]
    return [string map [list :id "$from + :id % [expr {$::rows / $::tablets}]"] $statement]
}

proc compare {prediction region what done} {
    regexp "\"clients_in\": ?\"$region\".*" $prediction rest
    regexp "\"$what\": ?.\"p50_ms\": ?(\[0-9.\]+)" $rest -> predicted
    set measured [quantile $done 0.5]
    puts "$what in $region: predicted $predicted ms, measured $measured ms"
    campaign::expect "$what in $region is as predicted" {abs($measured - $predicted) <= $predicted / 5}
}

set policy "voters (eu 2, us 2, asia 1), leaders (eu, us), survive region"

proc three_regions {} {
    create 5 --net-fault %r/net.%n
    set_delays
    start 3 us 2 eu 1 eu
    start 4 us 5 asia
    set ::tablets 4
    fill [cluster::wait_writable] 5000 32
}

proc regions {} {
    global policy
    three_regions
    cluster::sql 3 "ALTER CLUSTER SET LEADER TO NODE 3"
    set loads [dict map {region node} $::gateway_of {load_start $node $::write 10 4}]
    after 5000 ;# syncs and round trips are measured under this load
    set prediction [meridian 3 placement predict --json - << $policy]
    cluster::sql 3 "ALTER DATABASE meridian SET PLACEMENT ($policy)"
    meridian 3 placement watch
    dict for {region load} $loads {
        puts "clients in $region, while the policy is applied: [describe [load_stop $load]]"
    }
    campaign::expect "eu leads" {[cluster::sql 3 "SELECT DISTINCT region FROM meridian.nodes WHERE leaders > 0"] eq "eu"}

    set loads [dict map {region node} $::gateway_of {
        lmap statement [list $::write $::read] {load_start $node [led_elsewhere $node $statement] 10 4}
    }]
    after [expr {1000 * ($::seconds eq "" ? 20 : $::seconds)}]
    dict for {region both} $loads {
        compare $prediction $region single_write [load_stop [lindex $both 0]]
        compare $prediction $region strong_read [load_stop [lindex $both 1]]
    }

    set loads [dict map {region node} [dict remove $::gateway_of eu] {load_start $node $::write 10 4}]
    after 2000
    cluster::signal 1 KILL
    cluster::kill 2
    cluster::reap 1
    after 10000
    dict for {region load} $loads {
        set done [load_stop $load]
        puts "clients in $region, while eu is killed: [describe $done]"
        campaign::expect "writes in $region go on within the lease and 2 s" {[quantile $done 1] < $::lease_ms + 2000}
    }
    check_sum 3
}

proc wait_led_by_eu {} {
    cluster::wait "eu to lead, and all to keep up" 60000 {
        expr {![catch {cluster::sql 1 "SELECT count(*) FROM meridian.nodes WHERE problem IS NOT NULL OR (leaders > 0 AND region <> 'eu')"} n] &&
              $n == 0 && [value 1 "SELECT count(*) FROM meridian.replicas WHERE problem IS NOT NULL"] == 0}
    }
}

proc drill {} {
    three_regions
    cluster::sql 3 "ALTER DATABASE meridian SET PLACEMENT ($::policy)"
    meridian 3 placement watch
    set load [load_start 4 $::write 20 4]
    puts [meridian 3 placement drill --kill region=eu --for [expr {$::seconds eq "" ? 10 : $::seconds}]s --abort-if "p99 > 6s or errors > 0"]

    wait_led_by_eu
    catch {meridian 3 placement drill --kill region=eu --for 4min --abort-if "p99 > 1s"} said
    puts [string map {"\nchild process exited abnormally" ""} $said]
    campaign::expect "the rule aborts a drill" {[string match "*Outcome: aborted: p99 reached*" $said]}

    wait_led_by_eu
    set tool [open "|[list $::env(BIN)/meridian/meridian placement drill --kill region=eu --for 4min -h 127.0.0.1 -p [cluster::pg 5] -U test] 2>@1"]
    while {[gets $tool line] >= 0 && ![regexp {^cut +5 s} $line]} {}
    campaign::expect "a second drill is refused" {[catch {meridian 3 placement drill --kill node=4 --for 5s}]}
    cluster::kill 5
    set began [cluster::now]
    puts [read $tool]
    catch {close $tool}
    cluster::wait "eu to be back" 15000 {
        expr {![catch {cluster::sql 1 "SELECT count(*) FROM meridian.nodes WHERE state = 'up'"} n] && $n == 4}
    }
    puts "the coordinator was killed, and eu is back after [seconds_since $began] s"
    start 5 asia
    wait_led_by_eu
    puts "clients in us: [describe [load_stop $load]]"
    check_sum 3
}

# ---- size and speed ----

# Seconds of a processor that these nodes have used, in threads of that name.
proc cpu {nodes {thread *}} {
    set ns 0
    foreach i $nodes {
        foreach task [glob /proc/[cluster::pid $i]/task/*] {
            catch {
                if {[string match $thread [first_line $task/comm]]} {
                    incr ns [lindex [first_line $task/schedstat] 0]
                }
            }
        }
    }
    return [expr {$ns / 1e9}]
}

proc first_line {path} {
    set f [open $path]
    gets $f line
    close $f
    return $line
}

# In percent of one processor, over so many seconds.
proc cpu_share {seconds args} {
    set before [cpu {*}$args]
    after [expr {1000 * $seconds}]
    return [format %.2f [expr {100 * ([cpu {*}$args] - $before) / $seconds}]]
}

proc large {} {
    set n [setting NODES 70]
    create $n --cache 32MB
    start 1 eu 2 eu 3 eu
    set ::tablets [expr {$n / 2}]
    fill [cluster::wait_writable] 400 20000
    set began [cluster::now]
    for {set i 4} {$i <= $n} {incr i} {
        start $i eu
    }
    cluster::wait "all nodes to be up" 120000 {expr {[value $n "SELECT count(*) FROM meridian.nodes WHERE state = 'up'"] == $n}}
    puts "$n nodes are up after [seconds_since $began] s"
    set load [load_start $n $::write 10 4]
    cluster::sql $n "ALTER DATABASE meridian SET PLACEMENT (voters (eu 3), survive node)"
    wait_still 1
    puts "[moves] steps in [seconds_since $began] s: [describe [load_stop $load]]"
    set spread {SELECT min(replicas), max(replicas), min(leaders), max(leaders), count(problem) FROM meridian.nodes}
    puts "least and most replicas, leaders; problems: [cluster::sql $n $spread]"
    campaign::expect "each node has replicas" {[value $n $spread] > 0}
    puts "at rest all nodes together take [cpu_share 20 [cluster::nodes]]% of a processor; [logged rpc.down] connections were lost"

    set load [load_start $n $::write 10 4]
    cluster::kill [expr {$n - 1}]
    after 10000
    start [expr {$n - 1}] eu
    meridian 1 node drain [expr {$n - 2}]
    campaign::expect "a node that is drained ends with 0" {[cluster::reap [expr {$n - 2}]] == 0}
    puts "a node is killed, and one drained: [describe [load_stop $load]]"
    check_sum [expr {$n - 3}]
}

proc planning {} {
    create 4 --max-tablets 3000
    start 1 eu 2 eu 3 eu
    cluster::sql [cluster::wait_writable] "CREATE TABLE items (id INT PRIMARY KEY)"
    cluster::sql 1 "ALTER DATABASE meridian SET PLACEMENT (voters (eu 3), survive node)"
    for {set at 0} {$at < 2000} {incr at 50} {
        set values {}
        for {set k 0} {$k < 50} {incr k} {
            lappend values ([expr {$at + $k}])
        }
        cluster::sql 1 "ALTER TABLE items SPLIT AT VALUES [join $values ,]"
    }
    wait_still 1
    set seconds [expr {$::seconds eq "" ? 60 : $::seconds}]
    set share [cpu_share $seconds {1 2 3} mrd-placement]
    puts "[value 1 {SELECT count(*) FROM meridian.tablets}] tablets: planning takes $share% of a processor"
    campaign::expect "planning takes under 1% of a processor" {$share > 0 && $share < 1}
}

proc copy {} {
    set mb [setting MEGABYTES 500]
    create 5 --split-bytes 0 --log-keep 10 --checkpoint 10s --balance-after 1h
    start 1 eu 2 eu 3 eu
    cluster::sql [cluster::wait_writable] "CREATE TABLE items (id INT PRIMARY KEY, n INT NOT NULL, ballast TEXT)"
    set ::rows [expr {1000 * $mb}]
    for {set at 0} {$at < $::rows} {incr at 5000} {
        cluster::sql 1 "INSERT INTO items SELECT g, 0, repeat(md5(g::text), 32) FROM generate_series($at, $at + 4999) g"
    }
    foreach {node rate} {4 1GB 5 25MB} {
        foreach i {1 2 3} {
            cluster::stop $i
            set ::flags [concat [lsearch -all -inline -not -regexp $::flags ^--snapshot-rate=] --snapshot-rate=$rate]
            start $i eu
        }
        start $node eu
        set loads [list [load_start 1 $::write 100 4] [load_start 1 $::read 200 4]]
        after 20000
        set began [clock milliseconds]
        set used [cpu $node]
        cluster::sql 1 "ALTER CLUSTER ADD NODE $node"
        set ended [clock milliseconds]
        set bytes [value 1 "SELECT sum(bytes) FROM meridian.tablets"]
        puts [format "at most %s a second: %d MB in %.1f s, %.1f MB/s; the new node took %.1f s of a processor" $rate [expr {$bytes / 1000000}] \
            [expr {($ended - $began) / 1e3}] [expr {$bytes / 1e3 / ($ended - $began)}] [expr {[cpu $node] - $used}]]
        foreach load $loads what {writes reads} {
            set done [load_stop $load]
            puts "  $what before: [describe [between $done [expr {$began - 15000}] $began]]"
            puts "  $what meanwhile: [describe [between $done $began $ended]]"
        }
        cluster::sql 1 "ALTER CLUSTER REMOVE NODE $node"
        cluster::stop $node
    }
    check_sum 1
}

proc between {done from to} {
    return [lmap row $done {if {[lindex $row 0] < $from || [lindex $row 0] > $to} continue; set row}]
}

set cases {balance plain hot driver regions drill large planning copy}
if {$case ni $cases} {
    puts stderr "usage: tclsh placement.tcl [join $cases |] ?SECONDS?"
    exit 64
}
campaign::run $case
