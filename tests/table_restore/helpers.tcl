# What the tests of RESTORE TABLE and RESTORE DATABASE share.
set tests [file dirname [file dirname [info script]]]

proc psql_command {node database} {
    return [list env PGCONNECT_TIMEOUT=5 psql -XAtq -v ON_ERROR_STOP=1 -v VERBOSITY=verbose \
        -h 127.0.0.1 -p [cluster::pg $node] -U postgres -d $database]
}

# Runs each statement by itself in one session. Returns the output without notices, or throws it.
proc run_on {node database args} {
    set statements [concat {*}[lmap statement $args {list -c $statement}]]
    set failed [catch {exec {*}[psql_command $node $database] {*}$statements 2>@1} out]
    set out [string trim [regsub -all -line {^(NOTICE|LOCATION): .*\n?} $out {}]]
    if {$failed} {
        error [regsub {\nchild process exited abnormally$} $out {}]
    }
    return $out
}

proc run {args} {
    return [run_on 1 meridian {*}$args]
}

proc run_file {database path} {
    exec {*}[psql_command 1 $database] -o /dev/null -f $path 2>@1
}

# The SQLSTATE, message, detail and hint of a statement that must fail, on one line.
proc refusal {statement {database meridian}} {
    if {![catch {run_on 1 $database $statement} out]} {
        error "it succeeded: $statement"
    }
    set lines [regexp -all -inline -line {^(?:ERROR|DETAIL|HINT): .*} $out]
    return [string map {":  " ": "} [join $lines]]
}

# A timestamp after everything that has committed.
proc now {} {
    return [run {CREATE TABLE IF NOT EXISTS clock (n int)} {INSERT INTO clock VALUES (1)} \
        {SHOW commit_timestamp}]
}

# Through a node that holds no block of a sequence: that one shows the stored positions.
proc dump {database args} {
    set text [exec env PGCONNECT_TIMEOUT=5 pg_dump -h 127.0.0.1 -p [cluster::pg 2] -U postgres \
        {*}$args $database]
    return [regsub -all -line {^\\(un)?restrict .*\n} $text ""]
}

proc save {name text} {
    set path [file join [cluster::root] $name]
    set f [open $path w]
    puts $f $text
    close $f
    return $path
}

proc difference {a b} {
    return [lindex [harness::command diff [save a.txt $a] [save b.txt $b]] 1]
}

# A database with the schemas of dump.test and all of awkward.sql.
proc create_sample {database} {
    run "CREATE DATABASE $database OWNER alice"
    foreach file {dump/shop.sql table_restore/awkward.sql} {
        run_file $database [file join $::tests $file]
    }
}

proc create_roles {} {
    run {CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; CREATE ROLE "Carol C"}
}

proc check_all_tables {database} {
    set tables [run_on 1 $database {SELECT string_agg(oid::regclass::text, ', ') FROM pg_class
                                    WHERE relkind = 'r' AND oid >= 16384}]
    return [run_on 1 $database "CHECK TABLE $tables"]
}

# The names of the staging schemas and databases.
proc staged {{node 1}} {
    return [run_on $node meridian {SELECT nspname FROM pg_namespace WHERE nspname ~ '^pg_restore'
        UNION ALL SELECT datname FROM pg_database WHERE datname ~ '^pg_restore'}]
}

# Columns of the newest restore job.
proc job {columns {node 1}} {
    return [run_on $node meridian "SELECT $columns FROM meridian.jobs
        WHERE kind = 'table restore' ORDER BY job_id DESC LIMIT 1"]
}

# Starts a statement in the background, and returns the channel for `finish`.
proc start {node statement} {
    return [open |[list {*}[psql_command $node meridian] -c $statement 2>@1] r]
}

proc finish {channel} {
    set said [read $channel]
    catch {close $channel}
    return $said
}

# Creates a parent, and a dropped table of `rows` rows that is interleaved in it. The sibling
# is there because FOR UPDATE locks a key only if some table references it.
proc drop_family_member {name rows} {
    run "CREATE TABLE ${name}_parent (p int PRIMARY KEY) WITH (history = '1 hour')" \
        "CREATE TABLE $name (p int, n int, v int UNIQUE, PRIMARY KEY (p, n))
         INTERLEAVE IN PARENT ${name}_parent" \
        "CREATE TABLE ${name}_sibling (p int REFERENCES ${name}_parent)" \
        "INSERT INTO ${name}_parent VALUES (0), (1)" \
        "INSERT INTO $name SELECT i / $rows, i, i FROM generate_series(1, $rows) i" \
        "DROP TABLE $name"
}

# Starts to restore that table, and returns when the job waits at its last row, whose parent is
# locked by a connection to node `other`. Returns that connection and the statement's channel.
proc stall_restore {name node other} {
    set holder [mrd::connect meridian://postgres@127.0.0.1:[cluster::pg $other]/meridian]
    $holder run BEGIN
    $holder run "SELECT * FROM ${name}_parent WHERE p = 1 FOR UPDATE"
    set client [start $node "RESTORE TABLE $name FROM HISTORY"]
    cluster::wait "the first batches of $name" 30000 {
        string match "table $name from*|t" [job {what, done > 0} $other]
    }
    return [list $holder $client]
}

proc release {holder} {
    $holder run ROLLBACK
    $holder close
}

# The sorted texts of the warnings in an output.
proc warnings {output} {
    return [lsort [lmap {line text} [regexp -all -inline -line {WARNING:  01000: (.*)} $output] {
        set text
    }]]
}
