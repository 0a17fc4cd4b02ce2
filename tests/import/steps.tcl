# Running the steps of a move, whose sources and flags are in ::move.
source [file join $tests_dir import import.tcl]

proc step {args} {
    return [import {*}$args {*}$::move]
}

# Starts a step in the background, in place of the last one of this name.
proc spawn_step {name args} {
    kill_step $name
    file delete [cluster::root]/$name.out
    set ::step_pid($name) [exec setpriv --pdeathsig KILL $::meridian import --to [destination] \
        {*}$args {*}$::move >& [cluster::root]/$name.out &]
}

# A step that has exited may have left its pid to another process.
proc kill_step {name} {
    catch {
        if {[lindex [slurp /proc/$::step_pid($name)/stat] 3] == [pid]} {
            exec kill -9 $::step_pid($name)
        }
    }
}

proc output {name} {
    return [slurp [cluster::root]/$name.out]
}

proc check_running {name} {
    if {[string match {*meridian import: *} [output $name]]} {
        error [output $name]
    }
}

proc await_output {name pattern} {
    cluster::wait "$name to print $pattern" 60000 {
        if {$pattern ne "HINT"} {
            check_running $name
        }
        string match *$pattern* [output $name]
    }
    return [output $name]
}

proc compare {} {
    lassign [step --compare] code out
    set lines [lsearch -all -inline -not [split [string trim $out] \n] *compared*]
    return [list $code {*}[lsort $lines]]
}

proc sqlstate {statement} {
    return [expr {[catch {sql $statement} message] ? $message : "ok"}]
}
