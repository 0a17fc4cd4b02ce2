# bank_load.tcl URL KIND ?MEGABYTES? - a client that runs until its standard input ends.
#
#   transfers   moves money between the accounts, and records each transfer in the ledger
#   changes     splits, merges, builds and drops indexes, truncates and refills a table, and commits
#               one transaction of MEGABYTES after it has read a line
#
# Nodes are killed meanwhile, so errors are expected. It prints "all" once every step has
# succeeded, and at its end how often each step succeeded.
package require mrd
lassign $argv url kind megabytes

proc random {n} {
    return [expr {int(rand() * $n)}]
}

proc transfer {c} {
    set from [expr {1 + [random 1000]}]
    set to [expr {1 + [random 1000]}]
    set amount [random 50]
    $c run "UPDATE accounts SET balance = balance - $amount WHERE id = $from;
            UPDATE accounts SET balance = balance + $amount WHERE id = $to;
            INSERT INTO ledger (source, target, amount) VALUES ($from, $to, $amount)"
}

proc split_and_merge {c} {
    set at [expr {2 * [random 500] + 1}]
    $c run "ALTER TABLE accounts SPLIT AT VALUES ($at)"
    $c run "ALTER TABLE accounts UNSPLIT AT VALUES ($at)"
}

proc build_index {c} {
    $c run "DROP INDEX IF EXISTS accounts_balance"
    $c run "CREATE INDEX accounts_balance ON accounts (balance)"
}

proc refill {c} {
    $c run "TRUNCATE scratch;
            INSERT INTO scratch SELECT g, md5(random()::text) FROM generate_series(1, 2000) g"
    $c run "DELETE FROM scratch WHERE id % 7 = [random 7]"
}

proc large {c} {
    $c run "INSERT INTO large SELECT g, repeat(md5(g::text), 32)
            FROM generate_series(1, 1024 * $::megabytes) g ON CONFLICT DO NOTHING"
}

proc has_ended {} {
    if {[read stdin] ne ""} {
        set ::large_is_due 1
    }
    return [eof stdin]
}

fconfigure stdin -blocking 0
set c [mrd::connect $url]
set steps [dict get {transfers transfer changes {split_and_merge build_index refill large}} $kind]
set done {}
set large_is_due 0
while {![has_ended]} {
    foreach step $steps {
        if {$step eq "large" && (!$large_is_due || [dict exists $done large])} {
            continue
        }
        if {[catch {$step $c}]} {
            catch {$c reconnect}
        } else {
            set is_new [expr {![dict exists $done $step]}]
            dict incr done $step
            if {$is_new && [dict size $done] == [llength $steps]} {
                puts all
                flush stdout
            }
        }
        after [expr {$kind eq "transfers" ? 5 : 100}]
    }
}
puts $done
