# idle_pool.tcl SIZE HOST:PORT ... - an application's connection pool: SIZE connections to these
# nodes take turns to insert five rows a second, into a database of their own. Prints "ready" when
# each has written, and ends with its standard input. Later errors are ignored: tests stop nodes.
package require mrd
set nodes [lassign $argv size]

set admin [mrd::connect meridian://t@[join $nodes ,]/meridian]
$admin run {CREATE DATABASE idle_pool}
$admin close
for {set i 0} {$i < $size} {incr i} {
    set node [lindex $nodes [expr {$i % [llength $nodes]}]]
    lappend pool [mrd::connect meridian://t@$node/idle_pool]
}
[lindex $pool 0] run {CREATE TABLE written (id INT PRIMARY KEY)}
[lindex $pool 0] run {ALTER TABLE written SPLIT AT VALUES (0)}

proc insert {i} {
    [lindex $::pool [expr {$i % $::size}]] run "INSERT INTO written VALUES ($i)"
}
proc keep_inserting {i} {
    catch {insert $i}
    after 200 keep_inserting [incr i]
}

for {set i 0} {$i < $size} {incr i} {
    insert $i
}
puts ready
flush stdout
fileevent stdin readable exit
keep_inserting $size
vwait forever
