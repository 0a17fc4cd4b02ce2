# s3.tcl - S3 servers on loopback, and the scenario that every one of them must pass.
#
#   s3::start SCRIPT DIR N_PORTS   starts a server of this directory; returns its first port
#   s3::stop                       ends all servers
#   s3::secret NAME TEXT           writes a file that only its owner can read; returns its path
#   s3::backup ARG ...             runs "meridian backup"; returns the exit code and the output
#   s3::round_trip                 backs up to destination "main", verifies and restores

namespace eval s3 {
    variable dir [file dirname [file normalize [info script]]]
    variable servers {}
}

proc s3::start {script data n_ports} {
    variable dir
    variable servers
    set ports [cluster::free_ports $n_ports]
    file mkdir $data
    set server [open |[list setpriv --pdeathsig KILL /usr/bin/python3 -B $dir/$script $data \
        {*}$ports 2>$data/stderr]]
    lappend servers $server
    if {[gets $server] ne "ready"} {
        error "$script did not start: [cluster::tail $data/stderr]"
    }
    return [lindex $ports 0]
}

proc s3::stop {} {
    variable servers
    foreach server $servers {
        exec kill [pid $server]
        catch {close $server} ;# reports the signal
    }
    set servers {}
}

proc s3::secret {name text} {
    set file [open [cluster::root]/$name w 0600]
    puts $file $text
    close $file
    return [cluster::root]/$name
}

proc s3::credentials {name key secret} {
    secret $name "aws_access_key_id = $key\naws_secret_access_key = $secret"
}

proc s3::backup {args} {
    harness::command $::env(BIN)/meridian/meridian backup {*}$args
}

# The full backup has several blocks, which are read by range, and there are more manifests than
# one page of a listing holds. Returns the number of rows that differ.
proc s3::round_trip {} {
    cluster::sql 1 {CREATE TABLE t (id int PRIMARY KEY, v text)}
    cluster::sql 1 {
        INSERT INTO t SELECT i, repeat(md5(i::text), 12) FROM generate_series(1, 6000) i
    }
    cluster::sql 1 {BACKUP TO main}
    foreach id {1 2 3 4} {
        cluster::sql 1 "UPDATE t SET v = 'changed' WHERE id = $id"
        cluster::sql 1 {BACKUP TO main}
    }
    cluster::sql 1 {VERIFY BACKUP IN main}
    cluster::sql 1 {RESTORE TABLE t FROM main AS restored}
    cluster::sql 1 {
        SELECT count(*) FROM t FULL JOIN restored r USING (id) WHERE t.v IS DISTINCT FROM r.v
    }
}
