# faults.tcl ROUNDS CLIENTS SEED ?CASE ...? - what networks and disks do to a cluster that clients write to.
#
# Each round puts every case (all of them, or those named) on the node that leads, then takes it away:
#
#   cut cut_out cut_in part loss delay slow_disk    as in cases.tcl
#   kernel kernel_out     the same as cut and cut_out, by the kernel: network namespaces (if they may be made)
#   bad_disk              every sync of the leader's disk fails: the process must end, with 70
#   full_disk             the leader's disk, a small tmpfs, is full (if one may be mounted)
#
# While a majority is well, writes are acknowledged again within lease + 2 s, and from then on. At the end the history of
# the clients is strictly serializable, no acknowledged write is lost, and the replicas hold the same bytes.
# Environment: BIN, CHAOS_BIN, FAULT_BIN.
source [file join [file dirname [info script]] .. harness cluster.tcl]
source [file join [file dirname [info script]] campaign.tcl]
source [file join [file dirname [info script]] cases.tcl]
source [file join [file dirname [info script]] history.tcl]

set lease_ms 2000
set hold_ms 4000
set network {cut cut_out cut_in part loss delay}
set disk {slow_disk bad_disk}
set kernel {kernel kernel_out}
set deposes {cut cut_out cut_in kernel kernel_out full_disk} ;# whoever led does not any more; bad_disk ends it

# Being root is not enough: a container may forbid either.
proc may_make_namespaces {} {
    set name mrd-probe-[pid]
    set ok [expr {![catch {exec ip netns add $name}] && ![catch {exec ip -n $name link add veth-probe type veth peer name veth-peer}]}]
    catch {exec ip netns del $name}
    return $ok
}

proc may_mount {} {
    set dir [exec mktemp -d]
    set ok [expr {![catch {exec mount -t tmpfs -o size=1m mrd-test $dir}]}]
    catch {exec umount $dir}
    file delete $dir
    return $ok
}

# ---- the cases that cases.tcl does not have: on NODE, then off again ----

proc kernel_on {node} { foreach j [others $node] { cluster::blackhole $node $j 1; cluster::blackhole $j $node 1 } }
proc kernel_off {node} { foreach j [others $node] { cluster::blackhole $node $j 0; cluster::blackhole $j $node 0 } }
proc kernel_out_on {node} { foreach j [others $node] { cluster::blackhole $node $j 1 } }
proc kernel_out_off {node} { foreach j [others $node] { cluster::blackhole $node $j 0 } }
proc bad_disk_on {node} { put [cluster::root]/disk.$node fail }
proc bad_disk_off {node} {
    file delete [cluster::root]/disk.$node
    cluster::wait "node $node to end" 10000 {expr {![cluster::alive $node]}}
    set code [cluster::reap $node]
    campaign::expect "a failed sync ends the process with 70, not $code" {$code == 70}
    cluster::start $node
}
proc full_disk_on {node} { catch {exec dd if=/dev/zero of=[cluster::dir $node]/filler bs=64k} }
proc full_disk_off {node} { file delete [cluster::dir $node]/filler }

# A tmpfs below each node's data, so that one can be filled.
proc mount_disks {} {
    foreach i [cluster::nodes] {
        exec mount -t tmpfs -o size=300m mrd-test [cluster::dir $i]
    }
}
proc unmount_disks {} {
    foreach i [cluster::nodes] {
        catch {exec umount [cluster::dir $i]}
    }
}

# ---- a round ----

# Returns the milliseconds from AT until a write that began after it is acknowledged.
proc pause_after {history at} {
    return [expr {([history::first_ack_after $history $at 30000] - $at) / 1e6}]
}

proc suffer {history case} {
    upvar #0 lease_ms lease_ms hold_ms hold_ms deposes deposes
    set node [cluster::wait_leader]
    ${case}_on $node
    set pause [pause_after $history [history::now]]
    after $hold_ms
    set again [pause_after $history [history::now]]
    if {$case in $deposes} {
        campaign::expect "$case: another node leads meanwhile" {[cluster::wait_leader] != $node}
    }
    ${case}_off $node
    puts [format "%-10s on node %d: writes again after %.0f ms; %.0f ms later the next took %.0f ms" $case $node $pause \
        $hold_ms $again]
    campaign::expect "$case: writes again within lease + 2 s" {$pause <= $lease_ms + 2000}
    campaign::expect "$case: and from then on" {$again <= $lease_ms + 2000}
    campaign::wait_caught_up $node
}

# Random loss bounds no single transaction: each repetition of a call waits longer, and 1 call in
# 800 is lost four times, which takes 3.8 s. The clients of the history share three keys, so they
# all wait behind such a call. During the loss the limit is therefore for writers that share no key.
# The others must make progress, and meet the limit afterwards, which a forgotten lock would miss.
proc suffer_loss {history seed} {
    upvar #0 lease_ms lease_ms hold_ms hold_ms
    set apart [history::start set 6 $seed 20000]
    history::first_ack_after $apart 0 60000
    set node [cluster::wait_leader]
    loss_on $node
    set at [history::now]
    set pauses [list "writes again" [pause_after $apart $at]]
    pause_after $history $at
    after $hold_ms
    lappend pauses "and from then on" [pause_after $apart [history::now]]
    loss_off $node
    lappend pauses "afterwards, writes of shared keys" [pause_after $history [history::now]]
    foreach {what pause} $pauses {
        puts [format "loss: %s after %.0f ms" $what $pause]
        campaign::expect "loss: $what within lease + 2 s" {$pause <= $lease_ms + 2000}
    }
    history::stop $apart
    puts "history: [history::judge $apart]"
    campaign::wait_caught_up $node
}

proc play {cases rounds clients seed} {
    cluster::start
    cluster::wait_writable
    set history [history::start append $clients $seed]
    history::first_ack_after $history 0 60000
    for {set round 1} {$round <= $rounds} {incr round} {
        foreach case $cases {
            if {$case eq "loss"} {
                suffer_loss $history $seed
            } else {
                suffer $history $case
            }
        }
    }
    history::stop $history
    puts "history: [history::judge $history]"
    campaign::check_replicas
    foreach i [cluster::nodes] {
        cluster::stop $i
    }
}

# Cases that want the same kind of nodes share a cluster and a history.
proc stage {cases rounds clients seed options before after} {
    if {$cases eq ""} {
        return
    }
    campaign::create {*}$options
    {*}$before
    set failed [catch {play $cases $rounds $clients $seed} message trouble]
    if {$failed} {
        foreach i [cluster::nodes] {
            catch {cluster::kill $i}
        }
    }
    {*}$after
    if {$failed} {
        return -options $trouble $message
    }
    campaign::check_commits
    cluster::destroy -keep $campaign::broken
}

lassign $argv rounds clients seed
set wanted [lrange $argv 3 end]
set known [concat $network $kernel $disk full_disk]
if {$wanted eq ""} {
    set wanted $known
}
foreach case $wanted {
    if {$case ni $known} {
        error "there is no case $case"
    }
}
foreach {cases may} {{kernel kernel_out} may_make_namespaces full_disk may_mount} {
    if {[lmap c $wanted {if {$c ni $cases} continue; set c}] ne "" && ![$may]} {
        puts "++++ $cases SKIPPED: $may"
        set wanted [lmap c $wanted {if {$c in $cases} continue; set c}]
    }
}
proc among {all} { return [lmap c $::wanted {if {$c ni $all} continue; set c}] }

campaign::run {
    set net {--net-fault %r/net.%n}
    stage [among $network] $rounds $clients $seed [list -flags $net] {} {}
    stage [among $kernel] $rounds $clients $seed {-namespaces 1} {} {}
    stage [among $disk] $rounds $clients $seed \
        [list -env [list LD_PRELOAD $::env(FAULT_BIN)/libslowdisk.so SLOWDISK_CONTROL %r/disk.%n]] {} {}
    stage [among full_disk] $rounds $clients $seed {-flags {--cache 32MB --checkpoint 1s}} mount_disks unmount_disks
}
