# A database with a table that is large enough to be restored in pieces.
source [file join $tests_dir table_restore helpers.tcl]
source [file join $tests_dir harness spread_table.tcl]

# 900 rows of 8 kB in nine tablets. A piece of 100 rows has two batches.
proc create_large_table {} {
    run {CREATE TABLE t (id int PRIMARY KEY, k int UNIQUE, v text)} \
        {INSERT INTO t SELECT g, g * 7919 % 900, repeat(md5(g::text), 250)
         FROM generate_series(0, 899) g} \
        {ALTER TABLE t SPLIT AT VALUES (100), (200), (300), (400), (500), (600), (700), (800)}
}

proc content {table {database meridian} {node 1}} {
    return [run_on $node $database "CHECK TABLE $table" \
        "SELECT count(*), md5(string_agg(md5(r::text), '' ORDER BY r::text)) FROM $table r"]
}

# The rows that the pieces of the newest restore have loaded on each node.
proc shares {} {
    return [spread::shares [job job_id]]
}

# Whether each node has loaded a ninth of t's rows or more.
proc was_spread {} {
    return [expr {[tcl::mathfunc::min {*}[shares]] >= 100}]
}
