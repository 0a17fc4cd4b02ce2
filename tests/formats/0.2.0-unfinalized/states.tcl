# The unfinished work is that of ede7155b.
source $root/ede7155b/states.tcl
lappend flags --cluster-version 1
