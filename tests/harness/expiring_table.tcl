# expiring_table.tcl - a table in nine tablets whose rows expire on three nodes.
#
#   expiring::create         t (id, at) as in spread_table.tcl, with a ttl and no rows. A trigger
#                            copies each deleted id to `seen`, slowly while `gate` has a row
#   expiring::fill           empties `seen` and adds spread::rows rows, of which nine in ten are due
#   expiring::await Q ROWS   waits until the query on node expiring::gateway returns these rows
#   expiring::job COLUMN     that column of the row expiry job
#   expiring::outcome        waits for the end; 1 if exactly the due rows were deleted, each once
source [file dirname [info script]]/spread_table.tcl

namespace eval expiring {
    variable ttl {WITH (ttl = '1 second', ttl_column = at)}
    variable old {now() - interval '1 day'}
    variable gateway 1
}

proc expiring::sql {args} {
    variable gateway
    foreach statement $args {
        set rows [cluster::sql $gateway $statement]
    }
    return $rows
}

proc expiring::create {} {
    variable ttl
    sql "CREATE TABLE t (id int PRIMARY KEY, at timestamptz) $ttl" \
        {CREATE TABLE seen (id int)} {CREATE TABLE gate ()} \
        {CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
             PERFORM pg_sleep(0.05) FROM gate; INSERT INTO seen VALUES (OLD.id);
             RETURN NULL; END$$} \
        {CREATE TRIGGER note AFTER DELETE ON t FOR EACH ROW EXECUTE FUNCTION note()}
    spread::split
}

proc expiring::fill {} {
    variable old
    sql {DELETE FROM t WHERE at IS NULL; DELETE FROM seen} \
        "INSERT INTO t SELECT g, CASE WHEN g % 10 <> 5 THEN $old END
         FROM generate_series(0, $spread::rows - 1) g"
}

proc expiring::job {column} {
    return [lindex [sql "SELECT $column FROM meridian.jobs
        WHERE kind = 'row expiry' AND ended IS NULL"] 0 0]
}

proc expiring::await {query expected} {
    if {[catch {
        cluster::wait $query 120000 {expr {![catch {sql $query} rows] && $rows eq $expected}}
    } why]} {
        error "$why: [sql $query], jobs: [sql {SELECT * FROM meridian.jobs WHERE ended IS NULL}]"
    }
}

proc expiring::outcome {} {
    set due [expr {$spread::rows * 9 / 10}]
    await {SELECT count(*) FROM t WHERE at IS NOT NULL} 0
    return [sql "SELECT (count(*) = $due AND count(DISTINCT id) = $due
        AND (SELECT count(*) FROM t) = $spread::rows - $due)::int FROM seen"]
}
