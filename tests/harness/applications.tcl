# applications.tcl - three nodes for third-party programs. $port reaches one that does not lead.
cluster::create
cluster::start
cluster::wait_writable
set port [cluster::pg [expr {[cluster::wait_leader] % 3 + 1}]]
# `tools/dev/deps full` unpacks programs here that must not be installed.
set unpacked [file normalize $tests_dir/../build/applications]

proc psql {port database args} {
    exec psql -XAtq -v ON_ERROR_STOP=1 -h 127.0.0.1 -p $port -U postgres -d $database {*}$args 2>@1
}

proc sql {database text} {
    psql $::port $database -c $text
}

proc database {name} {
    sql postgres "CREATE DATABASE $name"
    return $name
}

proc url {database} {
    return postgresql://postgres@127.0.0.1:$::port/$database?sslmode=disable
}

proc write_file {name text} {
    set path [file join [cluster::root] $name]
    exec cat > $path << $text
    return $path
}

# Returns the start of a command that runs a program with the unpacked libraries and Perl modules.
proc unpacked_env {} {
    set usr $::unpacked/usr
    set libraries [glob $usr/lib/{bacula,orthanc,*-linux-gnu} $::unpacked/lib/*-linux-gnu]
    list env LC_ALL=C.UTF-8 TZ=UTC HOME=[cluster::root] LD_LIBRARY_PATH=[join $libraries :] \
        PERL5LIB=[join [glob $usr/share/perl5 $usr/lib/*-linux-gnu/perl5/5*] :]
}
