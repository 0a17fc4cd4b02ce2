# This release has one Paxos group, and no jobs or distributed transactions.

proc populate {setup} {
    cluster::sql 1 "ALTER CLUSTER ADD NODE 3 AS WITNESS"
    exec {*}[psql 1 -v ON_ERROR_STOP=1 -f $setup] 2>@stderr
}
