# Cases that create something, and then dump, load and restore it.

proc pg_dump_to {path database} {
    exec env PGCONNECT_TIMEOUT=5 pg_dump -h 127.0.0.1 -p [cluster::pg 1] -U postgres -f $path \
        $database
}

# Runs the statements in a new database, up to the first error. Returns their output and that
# error's SQLSTATE, and the warnings of a restore. Throws if a dump of the database does not load.
proc outcome {args} {
    set database case[incr ::n_cases]
    set path [file join [cluster::root] dump.sql]
    run "CREATE DATABASE $database" "CREATE DATABASE ${database}_loaded"
    catch {run_on 1 $database {*}$args} said
    pg_dump_to $path $database
    run_file ${database}_loaded $path
    run "DROP DATABASE $database"
    regsub -all -line {^(DETAIL:|HINT:|CONTEXT:|[A-Z]+ NAME:|PL/pgSQL|LINE| ).*} $said {} said
    concat [regsub -all -line {^ERROR:  (\w+):.*} $said {\1}] \
        [warnings [run "RESTORE DATABASE $database FROM HISTORY"]]
}

# Runs the statements in a transaction that is rolled back. Returns the SQLSTATE, or "ok".
proc verdict {args} {
    if {![catch {run BEGIN {*}$args ROLLBACK} said]} {
        return ok
    }
    return [lindex [regexp -inline {ERROR:  (\w+):} $said] 1]
}
