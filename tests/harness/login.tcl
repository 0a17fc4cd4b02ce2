# login.tcl - a node with host rules, and clients that try to log in. Needs cluster.tcl.
#
#   login::start ?FLAG ...?             starts node 1 with TLS and an HTTP port
#   login::rules TEXT ?MAPS?            puts the rules in force, after the one for login::admin
#   login::attempt CONNINFO ?PASSWORD?  returns the session's role, or the first line of the error
#   login::verdict CONNINFO ?PASSWORD?  returns the session's role, or the reason in the log
source [file join $::tests_dir harness http.tcl]

namespace eval login {
    variable admin_rule "local all postgres trust\n"
}

proc login::path {name} {
    return [cluster::root]/$name
}

proc login::write {name bytes} {
    set f [open [path $name] wb]
    puts -nonewline $f $bytes
    close $f
}

proc login::cert {args} {
    exec $::env(BIN)/meridian/meridian cert --dir [path certs] {*}$args
}

proc login::start {args} {
    variable admin_rule
    cluster::create -nodes 1 -flags [list --hba-file %r/hba.conf --ident-file %r/ident.conf \
        --socket-dir %r --tls-cert %r/certs/server.crt --tls-key %r/certs/server.key \
        --audit auditor {*}$args]
    cert 127.0.0.1
    write hba.conf $admin_rule
    write ident.conf ""
    web::listen
    set ::web::scheme https
    set ::web::options [list --cacert [path certs/ca.crt]]
    cluster::start
    cluster::wait "the node to be ready" 60000 {expr {[lindex [web::get 1 /ready] 0] == 200}}
    admin {CREATE ROLE auditor}
}

proc login::admin {sql} {
    exec psql -XAtq -h [cluster::root] -p [cluster::pg 1] -U postgres meridian -c $sql 2>@1
}

# Returns the log's lines with these events, from the event on.
proc login::logged {events} {
    set f [open [cluster::log 1]]
    set lines [regexp -all -inline -line " (?:$events) .*" [read $f]]
    close $f
    return [lmap line $lines {string trimleft $line}]
}

proc login::refusal {} {
    return [lindex [regexp -inline {refused=(\w+)} [lindex [logged pg.login|http.login] end]] 1]
}

# Returns what the node has logged about its rules.
proc login::reload {} {
    set ends {config.reloaded|config.reload_failed}
    set before [llength [logged $ends]]
    cluster::signal 1 HUP
    cluster::wait "the reload" 60000 {expr {[llength [logged $ends]] > $before}}
    return [lindex [logged config.rules_loaded|config.rules_refused] end]
}

proc login::rules {text {maps ""}} {
    variable admin_rule
    write hba.conf $admin_rule$text
    write ident.conf $maps
    set outcome [reload]
    if {![string match config.rules_loaded* $outcome]} {
        error $outcome
    }
}

proc login::psql {conninfo password} {
    list env PGPASSWORD=$password PGCONNECT_TIMEOUT=60 psql -XAtqw \
        "host=127.0.0.1 port=[cluster::pg 1] dbname=meridian sslmode=require $conninfo"
}

proc login::attempt {conninfo {password ""} {sql {SELECT current_user}}} {
    set out [lindex [harness::command {*}[psql $conninfo $password] -c $sql] 1]
    return [regsub {^psql: error: .*? failed: (?:FATAL:  )?(?=\S)(?!FATAL)} \
        [lindex [split $out \n] 0] ""]
}

proc login::verdict {conninfo {password ""}} {
    set before [llength [logged pg.login]]
    lassign [harness::command {*}[psql $conninfo $password] -c {SELECT current_user}] code out
    return [expr {$code == 0 || [llength [logged pg.login]] == $before ?
        [lindex [split $out \n] end] : [refusal]}]
}

proc login::http {args} {
    return [lindex [web::get 1 /api/v1/problems {*}$args] 0]
}

# Returns the errors of pg_hba_file_rules for these lines, without putting them in force.
proc login::errors {text} {
    write hba.conf $text
    return [split [admin {SELECT coalesce(error, 'none') FROM pg_hba_file_rules}] \n]
}
