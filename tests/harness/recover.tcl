# recover.tcl - helpers for the tests of "meridian recover".
#
#   recover::run ARG ...           exit code and output of "meridian recover ARG ..."
#   recover::must ARG ...          its output; an error unless it succeeds
#   recover::hash OUTPUT           the hash in the output of a plan
#   recover::cut OUTPUT            the time of its cut
#   recover::new_cluster FLAG ...  replaces the cluster by one empty node with another name

namespace eval recover {}

proc recover::run {args} {
    return [harness::command $::env(BIN)/meridian/meridian recover {*}$args]
}

proc recover::must {args} {
    lassign [run {*}$args] code out
    if {$code != 0} {
        error "meridian recover $args exited with $code:\n$out"
    }
    return $out
}

proc recover::hash {plan} {
    regexp -line {^Plan: (\w+)$} $plan -> hash
    return $hash
}

proc recover::cut {plan} {
    regexp -line {^Cut: +([^,]+)} $plan -> cut
    return $cut
}

proc recover::new_cluster {args} {
    cluster::destroy
    cluster::create -nodes 1 -flags [list --cluster successor {*}$args]
    cluster::start
    cluster::wait "the new cluster to answer" 20000 {
        expr {![catch {cluster::sql 1 "SHOW cluster_id"}]}
    }
}
