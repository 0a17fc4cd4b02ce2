# load_client.tcl KIND ID URL - one client of rolling.tcl. It repeats the step of its KIND through
# libmeridian, and retries nothing itself.
#
# For each line on its standard input it prints a dict: the number of `steps` that were
# acknowledged so far, and since the line before, the `errors`, the longest `merge` and the longest
# other `pause` between two acknowledgements, in ms. It ends after the line "stop".
package require mrd
source [file dirname [info script]]/../harness/cluster.tcl
lassign $argv kind id url

# A transaction over several tablets.
proc transfer {c n} {
    set from [expr {int(rand() * 100)}]
    set to [expr {int(rand() * 100)}]
    $c transaction {
        $c run {UPDATE account SET balance = balance - 1 WHERE id = $1} $from
        $c run {UPDATE account SET balance = balance + 1 WHERE id = $1} $to
        $c run {INSERT INTO journal (client, n) VALUES ($1, $2)} $::id $n
    }
}

# A statement outside a transaction.
proc insert {c n} {
    $c run {INSERT INTO journal (client, n) VALUES ($1, $2)} $::id $n
}

# A filter and an aggregate that other nodes evaluate, every other time in a READ ONLY block.
proc audit {c n} {
    set query {SELECT sum(balance) FROM account WHERE balance > -1000000}
    if {$n % 2} {
        $c read {set sum [$c rows $query]}
    } else {
        set sum [$c rows $query]
    }
    if {$sum != 0} {
        error "the balances add up to $sum"
    }
}

proc schema {c n} {
    set round [expr {$n / 13}]
    set statements [list \
        "CREATE TABLE scratch (k serial PRIMARY KEY, v text CHECK (v <> ''))" \
        "INSERT INTO scratch (v) SELECT 'x' FROM generate_series(1, 200)" \
        "INSERT INTO bulk (v) SELECT repeat('x', 2000) FROM generate_series(1, 200)" \
        "CREATE INDEX by_balance ON account (balance)" \
        "ALTER TABLE journal SPLIT AT VALUES ([expr {1 + $round % 3}], [expr {$round * 10}])" \
        "ALTER TABLE account ADD COLUMN note text DEFAULT 'note'" \
        "ALTER TABLE scratch SPLIT AT VALUES (50)" \
        "CREATE VIEW recent AS SELECT max(k) FROM scratch" \
        "ALTER TABLE scratch UNSPLIT AT VALUES (50)" \
        "ALTER TABLE account DROP COLUMN note" \
        "ALTER TABLE account SPLIT AT VALUES ([expr {10 * ($round % 10)}])" \
        "DROP INDEX by_balance" \
        "DROP TABLE scratch CASCADE"]
    set statement [lindex $statements [expr {$n % 13}]]
    set began [cluster::now]
    try {
        $c run $statement
    } trap MRD {message options} {
        # A merge needs all replicas, so it is refused while a node is down.
        set state [lindex [dict get $options -errorcode] 1]
        if {![string match *UNSPLIT* $statement] || $state ni {55000 55006}} {
            return -options $options $message
        }
        return refused
    } finally {
        set took [expr {[cluster::now] - $began}]
        if {$took > 1000} {
            puts stderr "$took ms for: $statement"
        }
        if {[string match *UNSPLIT* $statement]} {
            dict set ::report merge [expr {max([dict get $::report merge], $took)}]
            incr ::last $took
        }
    }
}

set c [mrd::connect $url]
fconfigure stdin -blocking 0
fconfigure stdout -buffering line
set report {steps 0 errors {} pause 0 merge 0}
set last [cluster::now]
for {set n 0} {![eof stdin]} {incr n} {
    if {[catch {$kind $c $n} message options]} {
        dict lappend report errors "$kind step $n: [dict get $options -errorcode] $message"
    } elseif {$message ne "refused"} {
        set now [cluster::now]
        dict set report pause [expr {max([dict get $report pause], $now - $last)}]
        dict incr report steps
        set last $now
    }
    if {[gets stdin line] >= 0} {
        puts $report
        set report [dict merge $report {errors {} pause 0 merge 0}]
        if {$line eq "stop"} {
            break
        }
    }
    after 10 ;# leaves CPU for the nodes
}
