# The unfinished work is that of ede7155b, in the formats of cluster version 2.
source $root/ede7155b/states.tcl
set version 2
lappend flags --destination "main %r/backups"
