# What the tests of `meridian import` share.
encoding system utf-8
set fixtures [file dirname [file normalize [info script]]]
set meridian $::env(BIN)/meridian/meridian

proc destination {} {
    set nodes [lmap i [cluster::nodes] {string cat 127.0.0.1: [cluster::pg $i]}]
    return meridian://test@[join $nodes ,]/meridian
}

# Returns the exit code and the output, without progress lines and directories.
proc import {args} {
    lassign [harness::command $::meridian import --to [destination] {*}$args] code out
    regsub -all -line {^(loading|verifying \w+): .*\n} $out {} out
    return [list $code [string map [list [cluster::root]/ {} $::fixtures/ {}] $out]]
}

# Returns the lines of an import's output that match, with single blanks.
proc lines {result pattern} {
    set text [regsub -all { +} [lindex $result 1] " "]
    return [lsearch -all -inline -glob [split $text \n] $pattern]
}

proc write {name content} {
    set f [open [cluster::root]/$name wb]
    puts -nonewline $f $content
    close $f
    return [cluster::root]/$name
}

proc slurp {path} {
    set f [open $path rb]
    set content [read $f]
    close $f
    return $content
}

proc sql {statement} {
    return [cluster::sql [lindex [cluster::nodes] end] $statement]
}

# Returns the rows of shop_source.sql that differ from what is expected in this schema.
proc shop_differences {schema} {
    set expected [string map [list SCHEMA $schema] [exec cat $::fixtures/shop_expected.sql]]
    return [sql $expected]
}

# Makes the first attempt to write the row with this id hang.
proc stall_at {table id} {
    sql "CREATE SEQUENCE ${table}_attempts CACHE 1"
    sql "ALTER TABLE $table ADD CHECK (CASE WHEN id <> $id THEN true
        WHEN nextval('${table}_attempts') > 1 THEN true ELSE pg_sleep(600)::text = '' END)"
}

proc has_ended {pid} {
    return [expr {[catch {slurp /proc/$pid/stat} stat] || [regexp {\) Z } $stat]}]
}

# `running` is the channel of start_import. Its output says why an import has ended instead.
proc await_stall {table {running {}}} {
    cluster::wait "the import to stall" 120000 {
        if {$running ne "" && [has_ended [pid $running]]} {
            error "the import has ended: [finish_import $running]"
        }
        expr {[sql "SELECT is_called FROM ${table}_attempts"] eq "t"}
    }
}

proc end_stall {} {
    sql "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query LIKE 'COPY %STDIN'"
}

# Starts an import, and returns the channel of its output.
proc start_import {args} {
    return [open |[list $::meridian import --to [destination] {*}$args 2>@1]]
}

proc finish_import {channel} {
    set out [read $channel]
    return [list [catch {close $channel}] $out]
}
