# Runs the statements of matrix.txt as each role, against Meridian or PostgreSQL.
#
# An entry is two lines: the SQL, then "VERDICTS | TAGS". Tags are the constants of sql/parse/ast.h
# that the entry covers, and:
#   own     only Meridian has the statement: the verdicts are stated, not recorded
#   alone   it cannot run in a transaction block, so it is not rolled back
#   others  the owner does not run it
#
# To record verdicts, run `tclsh tests/privileges/matrix.tcl PORT` against a fresh PostgreSQL 15.
namespace eval matrix {
    variable dir [file dirname [file normalize [info script]]]
    # The role, what @ stands for, and what the superuser does beforehand.
    variable scenarios {
        {pv_owner s. {}} {pv_grantee s. {}} {pv_stranger s. {}}
        {pv_owner pg_temp. {}} {pv_grantee pg_temp. {}} {pv_stranger pg_temp. {}}
        {pv_owner s. {REVOKE CREATE ON SCHEMA s FROM pv_owner, pv_team;}}
        {pv_owner s. {GRANT CREATE ON SCHEMA s TO pv_owner, pv_team;
            REVOKE USAGE ON SCHEMA s FROM PUBLIC;}}
        {pv_owner s. {GRANT USAGE ON SCHEMA s TO PUBLIC; ALTER ROLE pv_owner CREATEDB CREATEROLE;
            GRANT CREATE ON DATABASE :db TO pv_owner;}}
    }
}

proc matrix::read_file {name} {
    variable dir
    set f [open [file join $dir $name]]
    set text [read $f]
    close $f
    return $text
}

# A list of dictionaries: sql, verdicts, tags, and the index of the verdicts' line.
proc matrix::entries {} {
    set lines [split [read_file matrix.txt] \n]
    set entries {}
    for {set i 1} {$i < [llength $lines]} {incr i} {
        if {[regexp {^    (.*) \| (.*)$} [lindex $lines $i] -> verdicts tags]} {
            lappend entries [dict create sql [lindex $lines $i-1] verdicts $verdicts \
                tags $tags line $i]
        }
    }
    return $entries
}

proc matrix::psql {port script} {
    return [exec -ignorestderr stdbuf -oL psql -XAtq -v VERBOSITY=sqlstate -h 127.0.0.1 -p $port \
        -U postgres -d postgres << "SET client_min_messages = warning;\n$script" 2>@1]
}

proc matrix::relations {prefix} {
    return [string map [list @ $prefix] [read_file relations.sql]]
}

# One session runs all entries; the output of each follows a line "entry N".
proc matrix::script {scenario entries} {
    lassign $scenario role prefix before
    set script "SELECT pg_backend_pid() AS pid, current_database() AS db \\gset\n"
    append script "$before\nSET search_path = s, pg_temp;\n"
    if {$prefix eq "pg_temp."} {
        append script [relations $prefix] "SET SESSION AUTHORIZATION $role;\n"
        foreach name {owned mood amount} {
            append script "CREATE TEMP TABLE $name (k int);\n"
        }
    }
    append script "SET SESSION AUTHORIZATION $role;\n"
    foreach entry $entries {
        set tags [dict get $entry tags]
        set sql [string map [list @ $prefix] [dict get $entry sql]]
        append script "\\echo entry [dict get $entry line]\n"
        if {"others" in $tags && $role eq "pv_owner"} {
            append script "\\echo SKIPPED\n"
        } elseif {"alone" in $tags} {
            append script "$sql;\n"
        } else {
            append script "BEGIN; $sql; ROLLBACK; DEALLOCATE ALL;\n"
        }
    }
    return $script
}

proc matrix::verdict {output} {
    if {[regexp {ERROR:  (\w{5})} $output -> state]} {
        return [expr {$state eq "42501" ? "no" : $state}]
    }
    return [switch -glob -- $output {*WARNING:* {list warn} *SKIPPED* {list -} default {list ok}}]
}

# Returns a dictionary from each entry's line to its verdicts.
proc matrix::run {port entries} {
    variable scenarios
    set said [psql $port "[read_file setup.sql][relations s.]"]
    set verdicts {}
    foreach scenario $scenarios {
        set output [psql $port [script $scenario $entries]]
        set parts [lassign [split [regsub -all -line {^entry (\d+)$} $output \x1e\\1] \x1e] before]
        if {"$said$before" ne ""} {
            error "the setup failed: $said$before"
        }
        foreach part $parts {
            dict lappend verdicts [scan $part %d] [verdict $part]
        }
    }
    return $verdicts
}

proc matrix::record {port} {
    variable dir
    set lines [split [read_file matrix.txt] \n]
    set entries [lmap entry [entries] {
        if {"own" in [dict get $entry tags]} continue
        set entry
    }]
    dict for {line verdicts} [run $port $entries] {
        lset lines $line [regsub {^    [^|]*} [lindex $lines $line] "    $verdicts "]
    }
    set f [open [file join $dir matrix.txt] w]
    puts -nonewline $f [join $lines \n]
    close $f
}

if {[file normalize $::argv0] eq [file normalize [info script]]} {
    matrix::record [lindex $::argv 0]
}
