# For cases that each have a database of their own, which belongs to the role `own`.

# Runs the statements in a new database, which `in` then uses. Returns the time after them.
proc prepare {args} {
    set ::database accident[incr ::n_databases]
    run "CREATE DATABASE $::database OWNER own"
    in {*}$args
    return "FROM HISTORY AS OF SYSTEM TIME [now]"
}

proc in {args} {
    return [run_on 1 $::database {SET client_min_messages = warning} {*}$args]
}

proc state {statement} {
    return [string range [refusal $statement $::database] 7 11]
}

# What a statement warns of, up to the first comma or colon.
proc warned {args} {
    set pattern {WARNING:  01000: ([^,:\n]*)}
    return [lsort [lmap {line what} [regexp -all -inline $pattern [in {*}$args]] {set what}]]
}
