# The cluster, sessions and tables of the tests of table locks.
package require mrd
cluster::create
cluster::start
cluster::wait_writable
proc connect {node} {
    return [mrd::connect meridian://t@[cluster::host $node]:[cluster::pg $node]/meridian]
}
set block [connect 1]
set other [connect 2]
$other run {SET lock_timeout = '20s';
    CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END';
    CREATE PROCEDURE put(int) LANGUAGE plpgsql AS 'BEGIN INSERT INTO s.t (k) VALUES ($1); END'}

proc new_tables {} {
    $::other run {DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s;
        CREATE DOMAIN s.small AS int;
        CREATE TABLE s.t (k int PRIMARY KEY, v int, d s.small); CREATE INDEX by_v ON s.t (v);
        CREATE TABLE s.heap (k int, v serial); CREATE TABLE s.gate (k int PRIMARY KEY);
        INSERT INTO s.t VALUES (1, 1); INSERT INTO s.gate VALUES (1)}
}

proc new_partitions {} {
    new_tables
    $::other run {CREATE TABLE s.p (k int PRIMARY KEY, v int) PARTITION BY LIST (k);
        CREATE TABLE s.p1 PARTITION OF s.p FOR VALUES IN (1);
        CREATE TABLE s.p2 PARTITION OF s.p FOR VALUES IN (2); INSERT INTO s.p VALUES (2, 2);
        CREATE FUNCTION s.skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'}
}

proc await_waiters {n} {
    cluster::wait "$n waits for locks" 30000 {
        expr {[$::other rows {SELECT count(*) FROM meridian.locks WHERE state = 'waits'}] >= $n}
    }
}

# Starts statements on another node.
proc start {args} {
    set commands {}
    foreach statement $args {
        lappend commands -c $statement
    }
    return [open [list |psql -XAtq -v VERBOSITY=sqlstate -h [cluster::host 3] \
        -p [cluster::pg 3] -U t -d meridian {*}$commands 2>@1]]
}

proc start_waiter {args} {
    set n [$::other rows {SELECT count(*) FROM meridian.locks WHERE state = 'waits'}]
    set client [start {*}$args]
    await_waiters [incr n]
    return $client
}

# A gateway looks for changes of the schema only after a wait of at least 10 ms.
proc start_long_waiter {args} {
    set client [start_waiter {*}$args]
    cluster::wait "the wait to last" 30000 {
        $::other rows {SELECT count(*) > 0 FROM meridian.locks
            WHERE state = 'waits' AND since < clock_timestamp() - interval '100 ms'}
    }
    return $client
}

proc output_of {client} {
    set said [string trim [read $client]]
    catch {close $client}
    return $said
}

set committed {BEGIN ISOLATION LEVEL READ COMMITTED}
