# Compares what EXPLAIN predicts for a schema change with what the change then does.
source [file join [file dirname [info script]] table_locks.tcl]
set writer [connect 1]

# Returns the lines of EXPLAIN.
proc explain {session sql {options {COSTS OFF}}} {
    return [lmap row [$session rows "EXPLAIN ($options) $sql"] {string trim [lindex $row 0]}]
}

# Returns what follows the label in each line that has it.
proc labelled {lines label} {
    return [lmap line $lines {
        if {![regexp "^$label: (.*)" $line -> text]} continue
        set text
    }]
}

proc prediction {lines} {
    set locked [lmap lock [labelled $lines Lock] {
        if {[string match {*lets new ones pass} $lock]} continue
        regsub {^s\.(\w+):.*} $lock {\1}
    }]
    return [dict create writers [labelled $lines Writers] locked [lsort $locked] \
        rewrites [expr {"Rows: rewritten" in $lines}] \
        jobs [regexp -all {by a job} $lines]]
}

# Changes write s.t, unless they name a partitioned table.
proc fill_tables {n_rows} {
    $::other run "DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s; CREATE DOMAIN s.small AS int;
        CREATE TABLE s.parent (k int PRIMARY KEY); INSERT INTO s.parent VALUES (1);
        CREATE TABLE s.t (k int NOT NULL, v int DEFAULT 1, d s.small, note text);
        CREATE INDEX by_v ON s.t (v);
        INSERT INTO s.t (k) SELECT generate_series(1, $n_rows);
        CREATE TABLE s.p (k int NOT NULL, v int DEFAULT 1) PARTITION BY RANGE (k);
        CREATE TABLE s.p1 PARTITION OF s.p FOR VALUES FROM (MINVALUE) TO (10);
        CREATE TABLE s.spare (k int NOT NULL, v int); INSERT INTO s.p (k) VALUES (1)"
    $::other run {ALTER TABLE s.t ADD CONSTRAINT later CHECK (k <> 0) NOT VALID}
}

proc written_table {change} {
    return [expr {[regexp {s\.p\M} $change] ? "s.p1" : "s.t"}]
}

# A rewritten row has a new commit timestamp. A change may have removed the row or its table.
proc row_version {change} {
    set sql "SELECT meridian_commit_ts FROM [written_table $change] WHERE k = 1"
    return [expr {[catch {$::other rows $sql} rows] ? "" : $rows}]
}

proc is_rewritten {change before} {
    return [expr {[row_version $change] ni [list $before ""]}]
}

# The job that removes dropped tables comes and goes by itself.
set jobs {meridian.jobs WHERE kind IN ('index build', 'constraint check', 'table rewrite')}

proc last_job {} {
    return [$::other rows "SELECT coalesce(max(job_id), 0) FROM $::jobs"]
}

proc jobs_since {id} {
    return [$::other rows "SELECT count(*) FROM $::jobs AND job_id > $id"]
}

proc mismatches {change predicted observed} {
    return [lmap key [dict keys $observed] {
        if {[dict get $predicted $key] eq [dict get $observed $key]} continue
        list $change $key predicted [dict get $predicted $key] observed [dict get $observed $key]
    }]
}

# Starts the change behind an open writer, and tells whether a new writer gets past it. One that is
# expected to do so has as long as it needs.
proc new_writer_behind {change expected} {
    set table [written_table $change]
    $::block run "$::committed; INSERT INTO $table (k) VALUES (-1)"
    set changer [start $change]
    fconfigure $changer -blocking 0
    set said ""
    cluster::wait "the change to wait or end" 60000 {
        append said [read $changer]
        expr {[eof $changer] ||
            [$::other rows {SELECT count(*) FROM meridian.locks WHERE state = 'waits'}] > 0}
    }
    $::writer run "SET lock_timeout = '[expr {$expected eq "wait" ? "300ms" : "60s"}]'"
    set state [harness::sqlstate {$::writer run "INSERT INTO $table (k) VALUES (-2)"}]
    $::block run COMMIT
    fconfigure $changer -blocking 1
    append said [output_of $changer]
    if {[string match *ERROR* $said]} {
        error "$change: $said"
    }
    return [string map {ok continue 55P03 wait} $state]
}

proc compare_alone {change n_rows} {
    fill_tables $n_rows
    set predicted [prediction [explain $::other $change]]
    lassign [list [row_version $change] [last_job]] version job
    set writers [new_writer_behind $change [dict get $predicted writers]]
    return [mismatches $change $predicted [dict create writers $writers \
        rewrites [is_rewritten $change $version] jobs [jobs_since $job]]]
}

# A block keeps its table locks, so they can be listed.
proc compare_in_block {change n_rows {level {READ COMMITTED}}} {
    fill_tables $n_rows
    lassign [list [row_version $change] [last_job]] version job
    $::block run "BEGIN ISOLATION LEVEL $level"
    set predicted [prediction [explain $::block $change]]
    $::block run $change
    set locked [$::writer rows {SELECT DISTINCT relname
        FROM pg_locks JOIN pg_class c ON c.oid = relation
        WHERE locktype = 'relation' AND mode NOT LIKE 'Row%' ORDER BY 1}]
    $::block run COMMIT
    return [mismatches $change $predicted [dict create locked [lsort $locked] \
        writers [expr {$locked eq "" ? "continue" : "wait"}] \
        rewrites [is_rewritten $change $version] jobs [jobs_since $job]]]
}

# Changes whose way may depend on the number of rows.
set changes_of_rows {
    {ALTER TABLE s.t ADD CHECK (v > 0)}
    {ALTER TABLE s.t ADD FOREIGN KEY (v) REFERENCES s.parent}
    {ALTER TABLE s.t ALTER v SET NOT NULL}
    {ALTER TABLE s.t VALIDATE CONSTRAINT later}
    {ALTER TABLE s.t ALTER note TYPE int USING length(note)}
    {ALTER TABLE s.t ADD UNIQUE (k)}
    {ALTER TABLE s.t ADD PRIMARY KEY (k) DEFERRABLE}
    {ALTER TABLE s.t ADD CHECK (v > 0), ALTER v SET NOT NULL}
    {ALTER TABLE s.t ADD CHECK (v <> extract(timezone_hour FROM now()) - 99)}
    {CREATE INDEX ON s.t (k)}
    {REINDEX INDEX s.by_v}
}
