# random.tcl PORT PORT SEED ?SEED ...? - random tables with constraints and indexes, what ALTER TABLE makes of them, and writes to them; then
# views, sequences and schemas over columns of many types; then expressions of arrays; then window functions. Two servers, PostgreSQL 15 and Meridian, must give the same rows, tags and
# errors. Prints the first statement that differs of each seed. What Meridian refuses as unknown PostgreSQL is not asked.
# With TEMPORARY=1 the first tables are temporary.
# Both databases lose their tables t1, t2, t3, o2, o3 and w, the views v1 and v2, the sequence q and the schema s.

proc pick {args} { return [lindex $args [expr {int(rand() * [llength $args])}]] }
proc number {} { return [expr {int(rand() * 7)}] }
proc value {} { return [pick [number] [number] [number] [number] [number] [number] null] }
proc table {} { return [pick t1 t2 t3] }
proc column {} { return [pick b c d] }

proc late {} { return [pick "" "" "" " deferrable" " deferrable initially deferred"] }
proc action {} {
    set s ""
    foreach event {delete update} {
        set what [pick "" "" restrict cascade cascade {set null} {set default}]
        append s [expr {$what eq "" ? "" : " on $event $what"}]
    }
    return $s[late]
}
proc tables {} {
    set create "create[expr {[info exists ::env(TEMPORARY)] ? " temp" : ""}] table"
    return "$create t1 (a int primary key, b int, c int unique, d int[pick "" " unique[late]"], unique (a, b));
$create t2 (a int primary key, b int references t1[action], c int default 1 references t1 (c)[action],
    d int default 3 references t1[action][pick "" " check (d < 6)" " not null"]);
$create t3 (a int primary key, b int references t2[action], c int references t3[action], d int,
    foreign key (c, d) references t1 (a, b)[pick "" " match full"][action][pick "" ", e int generated always as (a + d) stored unique[late]"]);
create index on [pick "t2 (b)" "t3 (d, c)"];"
}
# Indexes, and writes that go by them
proc key {} { return [pick [column] [column] [column] (b+c) "(coalesce(d, 0) % 4)" abs(c) (b::text) "(d is null)"] }
proc test {} { return [pick "[column] [pick < > = <> >=] [number]" "[column] is not null" "[column] in (1, [number])" "b < c" "(b + c) > [number]"] }
proc condition {} { return [pick [test] [test] "[test] and [test]" "[test] or [test]" "not ([test])"] }
proc index {} {
    return [pick "drop index [pick i j]" "create [pick "" unique] index [pick i j] on [table] ([key][pick "" "" " desc"][pick "" ", [key]"])[pick "" "" " include ([column])"][pick "" "" "" " nulls not distinct"][pick "" "" " where [condition]"]"]
}
proc conflict {} {
    return "insert into [table] (a, b, c, d) values ([number], [value], [value], [value]) on conflict ([key][pick "" ", [key]"])[pick "" " where [condition]"] do [pick \
        nothing "update set [column] = excluded.[column]"] returning *"
}
proc search {} {
    return [pick "select * from [table] where [condition] order by a" "select a, [key] as k from [table] where [condition] order by k, a" \
        "select count(*) from [table] where [key] = [key]" "update [table] set [column] = [value] where ([condition]) and a = [number] returning *" \
        "delete from [table] where ([condition]) and a = [number] returning a"]
}

proc definition {} {
    if {rand() < 0.3} {
        return [index]
    }
    set c [column]
    return "alter table [table] [pick "add column [pick $c e] int[pick "" " default [number]" " not null default [number]"]" "drop column e" \
        "drop column $c" "alter $c set not null" "alter $c drop not null" "alter $c set default [value]" \
        "add constraint n check ($c [pick < <>] [number])[pick "" " not valid"]" "drop constraint n" "validate constraint n" "add unique[pick "" "" " nulls not distinct"] ($c)[late]" \
        "add constraint f foreign key ($c) references t1[action]" "drop constraint f" "rename $c to [pick $c e]"]"
}
# One row at a time: which of several is written first, and so which error comes, is nobody's promise.
proc change {} {
    set t [table]
    set c [column]
    if {rand() < 0.3} {
        return [pick [conflict] [search]]
    }
    return [pick "insert into $t (a, b, c, d) values ([number], [value], [value], [value])" "insert into $t (a, b) values ([number], [value])" \
        "insert into t1 (a, b, c, d) values ([number], [value], [value], [value]), ([number], [value], [value], [value])" \
        "insert into $t (a, b, c, d) values ([number], [value], [value], [value]) on conflict (a) do update set $c = excluded.[column]" \
        "update $t set $c = [value] where a = [number]" "update $t set $c = [pick [value] default] where a = [number]" \
        "update $t set a = [number] where a = [number]" "delete from $t where a = [number]" "delete from t1 where a = [number]" \
        "with x as (delete from t3 where a = [number] returning *) update t2 set $c = [value] where a = [number]"]
}
proc block {} {
    set s begin
    for {set i 0} {$i < 5} {incr i} {
        append s ";\n" [pick [change] [change] [change] [change] "set constraints all [pick deferred immediate]" "savepoint s" "rollback to s"]
    }
    return "$s;\n[pick commit commit rollback]"
}

# What the schema becomes within a block is its own affair until COMMIT. Savepoints only where all is rolled back: what Meridian refuses would
# leave a half of the block.
proc changes_in_block {step} {
    set end [pick commit commit rollback]
    set s begin
    for {set i 0} {$i < 4} {incr i} {
        set what [expr {$end eq "rollback" ? [pick [{*}$step] [{*}$step] "savepoint s" "rollback to s"] : [{*}$step]}]
        if {![regexp {sequence|identity} $what]} { ;# rolled back, it leaves a gap here
            append s ";\n$what"
        }
    }
    return "$s;\n$end"
}
proc definition_or_change {} { return [pick [definition] [change]] }

# Views, sequences, schemas
proc relation {} { return [pick s.o1 s.o1 o2 o2 o3] }
proc any {} { return [pick [relation] [relation] v1 v2 s.v3] }
proc field {} { return [pick a b c d e f] }
proc type {} { return [pick int bigint text date timestamp timestamptz jsonb json numeric(5,1) interval uuid varchar(4) time smallint bool int\[\] text\[\] date\[\]] }
proc constant {} {
    return [pick [number] [number] '[number]' '2024-01-0[expr {[number] + 1}]' "'{\"k\":[number]}'" "'\[[number]\]'" null default \
        '[number]:00' '{[number]}' {'{"2024-01-02",null}'} "array\[[number]\]" "date '2024-02-01' + [number]"]
}
proc objects {} {
    return "drop schema if exists s cascade; drop table if exists o2, o3 cascade; drop view if exists v1, v2 cascade; drop sequence if exists q;
create schema s; create sequence q;
create table s.o1 (a serial primary key, b date default '2024-01-01', c jsonb, d int default nextval('q'));
create table o2 (a int primary key, b int, c text unique, d int references s.o1 on delete cascade on update cascade);
create table o3 as select 1 as a, 'x' as b;
insert into s.o1 (c) values ('{\"k\":1}'), ('\[1\]'), (null);
insert into o2 values (1, 1, '1', 1), (2, 2, '2', 2), (3, 3, '2024-01-01', null);
create view v1 as select a, b, c from s.o1; create view v2 as select * from o2;"
}
proc query {} {
    set t [any]
    set c [field]
    return "select [pick "* from $t" "* from $t where $c is not null" "a, $c as x from $t" "b as a, a as b, c, d from $t" \
        "c, b, a from $t where a in (select a from [any])" "$c as a, count(*) as b from $t group by $c" "a, ${c}::text as b from $t" \
        "x.a, y.$c as b from $t x left join [any] y on x.a = y.a" "a, $c = [constant] as b from $t" "distinct $c as a from $t" \
        "a, $c as b from $t union all select a, [field] from [any]"]"
}
proc redefinition {} {
    set t [relation]
    set c [field]
    set column "alter table $t alter $c"
    return [pick "create [pick "" "or replace "]view [pick v1 v2 s.v3] as [query]" "create [pick "" "or replace "]view [pick v1 v2 s.v3] as [query]" \
        "drop view [pick v1 v2 s.v3][pick "" " cascade"]" "alter view v1 rename to v2" "$column type [type]" "$column type [type] using ${c}::text::[type]" \
        "$column drop default, alter $c type [type] using null, alter $c set default [constant]" "$column set default [pick [constant] nextval('q')]" \
        "$column [pick set drop] not null" "alter table $t drop column $c[pick "" " cascade"]" "alter table $t rename $c to [field]" \
        "alter table $t add column $c [type][pick "" " default [constant]" " unique" " generated always as ([field]) stored" " references [relation]"]" \
        "alter sequence q restart [number]" "drop sequence q[pick "" " cascade"]" "create sequence q" "create table o3 as [query]" \
        "drop table o3[pick "" " cascade"]" "alter table $t add [pick "primary key" unique] ($c)" "create index on $t ($c)" \
        "create [pick "" unique] index on $t ([pick $c "($c is null)" "coalesce($c, [field])" "(${c}::text)" "($c = [constant])"], [field])[pick \
            " where [field] is not null" " where $c > [constant]" " include ([field])"]" \
        "alter table $t drop constraint o2_[pick c_key d_fkey]" "truncate $t[pick "" " restart identity"]"]
}
proc rewrite {} {
    set t [any]
    set c [field]
    set d [field]
    return [pick "insert into $t (a, $c) values ([number], [constant])" "insert into $t (a, b, c) values ([number], [constant], [constant])" \
        "insert into $t ($c) values ([constant]) returning *" "insert into $t values ([number], [constant]) on conflict do nothing" \
        "insert into $t as x (a, $c) values ([number], [constant]) on conflict (a) do update set $c = excluded.$d, $d = x.$c returning *" \
        "update $t set $c = [constant] where a = [number] returning *" "update $t x set $c = x.$d, $d = x.$c where x.a > [number] returning x.*" \
        "update $t x set $c = y.$c from [any] y where x.a = y.a and y.a = [number]" "delete from $t where a = [number]"]
}

proc redefinition_or_rewrite {} { return [pick [rewrite] [redefinition] [query]] }

# Arrays: expressions of arrays, and their types
proc item {t} {
    return [pick null {*}[switch $t {
        int { list 0 1 2 2 -1 3 }
        bigint { list 1 2 2::bigint 3000000000 }
        text { list 'a' 'b' 'B' '' 'null' 'a,b' '\{\}' '\\"' "' x'" "'a'::varchar" }
        varchar(2) { list 'a' 'ab' 'abc' 'a'::varchar 'b'::text }
        numeric { list 1 1.0 1.00 2.5 'NaN' -3 }
        float8 { list 1 -0.0 '-0' 2.5 'NaN' 'Infinity' 1e20 }
        date { list '2024-02-29' '2024-01-01' 'infinity' "date '2024-01-02'" }
        jsonb { list '1' {'{"a":[1]}'} '1.0' 'null' {'"x"'} }
    }]]
}
proc item_type {} { return [pick int int int bigint text text varchar(2) numeric float8 date jsonb] }
# Any order of what the text of an array is made of.
proc soup {t} {
    set s ""
    for {set i [expr {int(rand() * 7)}]} {$i >= 0} {incr i -1} {
        append s [pick \{ \} , , 1 2 null NULL { } \" \\\\ a \[1:2\]= \[0:1\]= \{1,2\} \{1,2\} {{ 3 , "4"}} {{"a b"}} {"2024-01-01"}]
    }
    return [pick "e'$s'::$t\[\]" "e'{$s}'::$t\[\]"]
}
proc literal {t} {
    return [pick "array\[[item $t],[item $t]\]" "array\[[item $t],[item $t],[item $t]\]::$t\[\]" "array\[\]::$t\[\]" "(select null::$t\[\])" \
        "array\[array\[[item $t],[item $t]\],array\[[item $t],[item $t]\]\]" "array\[\[[item $t]\],\[[item $t]\]\]::$t\[\]" [soup $t] \
        "'{[number],[number]}'" "'\[[number]:2\]={1,2}'::$t\[\]" "'\[[number]:4\]\[0:1\]={{1,2},{3,4}}'::$t\[\]" "'{{{1},{2}},{{3},{4}}}'::$t\[\]"]
}
proc array_of {t depth} {
    if {$depth == 0} {
        return [literal $t]
    }
    set a [array_of $t [expr {$depth - 1}]]
    set b [literal $t]
    set n [expr {[number] - 1}]
    return [pick "array_append($a, [item $t])" "array_prepend([item $t], $a)" "array_cat($a, $b)" "($a || $b)" "($a || [item $t])" "([item $t] || $a)" \
        "array_remove($a, [item $t])" "array_replace($a, [item $t], [item $t])" "($a)\[$n:\]" "($a)\[:$n\]" "($a)\[$n:[number]\]" \
        "($a)\[$n:[number]\]\[[number]\]" "trim_array($a, $n)" "array_fill([item $t]::$t, array\[$n,[number]\])" \
        "array_fill([item $t]::$t, '{$n}', '{[number]}')" "array_positions($a, [item $t])" "($a)::[item_type]\[\]" "array_agg($a)" "min($a)" \
        "array\[$a, $b\]" "array(select x from unnest($a) x order by x)" "(select array_agg(x order by y desc) from unnest($a) with ordinality z(x, y))" \
        "coalesce($a, $b)" "greatest($a, $b)" "nullif($a, $b)" "case when $a = $b then $a else $b end" "string_to_array(array_to_string($a, ','), ',')"]
}
proc expression {} {
    set t [item_type]
    set a [array_of $t [expr {int(rand() * 3)}]]
    set b [array_of [pick $t $t $t [item_type]] [expr {int(rand() * 2)}]]
    set n [expr {[number] - 1}]
    set o [pick = <> < >= > <=]
    return [pick $a $a $a "($a)\[$n\]" "($a)\[$n\]\[[number]\]" "array_[pick length lower upper]($a, $n)" "array_[pick ndims dims]($a)" \
        "cardinality($a)" "array_position($a, [item $t])" "array_position($a, [item $t], $n)" "array_to_string($a, [item text], [item text])" \
        "array_to_string($a, '-')" "string_to_array([item text], [item text])" "string_to_array([item text], [item text], [item text])" \
        "$a $o $b" "$a $o $b" "$a [pick @> <@ &&] $b" "$a [pick @> <@ &&] $b" "[item $t] $o [pick any all some] ($a)" "[item [item_type]] $o [pick any all] ($a)" \
        "($a)::text" "($a)::text::$t\[\]" "to_json($a)" "to_jsonb($a)" "$a is distinct from $b" "$a in ($b, $a)" "(select count(distinct x) from unnest($a, $b) z(x, y))"]
}

# Windows. Where rows tie in an order, only functions that do not tell them apart have one answer.
proc window_table {} {
    set s "drop table if exists w cascade;
create table w (k int primary key, g int, i int, n numeric, f float8, d date, s timestamp, z timestamptz, t text, h time, p interval);\n"
    set rows {}
    for {set k 0} {$k < 25} {incr k} {
        set row [list $k [value] [value]]
        foreach c {"[number].[pick [number] [number] 25 {}]" "[number] / 2.0" "date '2024-02-2[number]'" "timestamp '2024-03-0[expr {[number] + 1}] 0[number]:00'" \
            "timestamptz '2024-03-3[pick 0 1] 0[number]:00+00'" "'[pick a b c d]'" "time '0[number]:30'" "interval '[number] h'"} {
            lappend row [pick null [subst $c] [subst $c] [subst $c] [subst $c]]
        }
        lappend rows ([join $row ", "])
    }
    return "${s}insert into w values [join $rows ", "];"
}
proc window_column {} { return [pick g i n f d s z t h p] }
proc sorted {c} { return "$c[pick "" "" " desc" " nulls first" " desc nulls last"]" }
proc offset {c} {
    return [switch $c {
        k - g - i { pick [number] [number] 1 9223372036854775807 2::bigint null }
        n { pick [number] 1.5 0.5 'NaN' }
        f { pick [number] 0.5 1.5 'Infinity' }
        default { pick "'[number] days'" "'[number] hours'" "interval '1 month'" "'90 minutes'" }
    }]
}
proc frame {mode c} {
    set by [expr {$mode eq "range" ? "\[offset $c\]" : {[pick [number] [number] [number] 1 -1]}}]
    set first [pick "unbounded preceding" "[subst $by] preceding" "current row" "[subst $by] following"]
    set last [pick "unbounded following" "[subst $by] preceding" "current row" "[subst $by] following" "[subst $by] following"]
    return "$mode [pick $first "between $first and $last" "between $first and $last" "between $first and $last"][pick "" "" "" " exclude current row" \
        " exclude group" " exclude ties" " exclude no others"]"
}
proc argument {} { return [pick k i n f d s t h p "i + k" "coalesce(i, k)" "case when i > 2 then n end"] }
proc of_peers {} {
    set filter [pick "" "" "" " filter (where i > [number])" " filter (where t = 'a')"]
    return [pick rank() dense_rank() percent_rank() cume_dist() count(*)$filter count([argument])$filter [pick min max]([argument])$filter \
        [pick sum avg]([pick k i n f p "i + k" "i::bigint" "i::smallint"])$filter "bool_and(i > 2)$filter" "bool_or(k > [number])$filter"]
}
proc of_rows {} {
    return [pick [of_peers] [of_peers] row_number() ntile([pick 1 2 3 [number] i]) "[pick lag lead]([argument])" "[pick lag lead]([argument], [pick [number] i -1])" \
        "[pick lag lead](i, [number], [pick k n 0 'x' 1.5])" "[pick first_value last_value]([argument])" "nth_value([argument], [pick [number] 1 2 i])" \
        "array_agg([argument])" "string_agg(t, '[pick , ""]')" "jsonb_agg(i)"]
}
# A call, and what stands behind OVER.
proc over {} {
    set partition [pick "" "" "partition by g " "partition by [window_column] " "partition by g, i > 2 "]
    set c [pick k [window_column] [window_column]]
    return [pick "[of_rows] over (${partition}order by [pick "" "[sorted [window_column]], "][sorted k] [pick "" [frame [pick rows groups] k]])" \
        "[of_peers] over (${partition}order by [sorted $c] [pick [frame range $c] [frame range $c] [frame groups $c]])" \
        "[of_peers] over (${partition}order by [sorted $c], [sorted [window_column]] [pick "" [frame groups $c]])" "[of_peers] over ($partition)" \
        "[of_rows] over v" "[of_rows] over (v [frame [pick rows groups] k])" "[of_peers] over (u [frame range k])" "[of_peers] over (u)"]
}
proc window_query {} {
    set tail "window v as (partition by g order by k), u as (order by k desc)"
    set grouped "rank() over (order by [pick sum min count]([pick i k]), g), sum(count(*)) over (order by g), lag(sum(i)) over (partition by g > 1 order by g)"
    return [pick "select k, [over], [over] from w $tail" "select k, [over], [over] from w $tail" "select k, [over] from w where i > 1 $tail" \
        "select * from (select k, [over] as r from w $tail) x where r is not null order by r, k limit 5" "select k from w $tail order by [over], k limit 4" \
        "select g, sum(i), $grouped from w group by g" "select distinct [over] as r from w $tail order by r" \
        "select w.k, x.k, sum(x.k) over (partition by w.g order by w.k, x.k [frame rows k]) from w left join w x on w.k = x.i" \
        "select k, (select sum(x.k + w.k) over (order by x.k [frame rows k]) from w x where x.g = w.g order by x.k limit 1) from w" \
        "select k, [over] + k as r from w $tail union all select 1, [over] from w $tail"]
}

proc ask {port text} {
    catch {exec env "PGOPTIONS=-c client_min_messages=error" stdbuf -oL psql -X -At -v VERBOSITY=sqlstate -P null=~ -h 127.0.0.1 -p $port \
        -U postgres -d postgres << $text 2>@1} out
    return [split $out "#"]
}
# Of several errors in one statement each server may find another first, where types do not fit either.
proc comparable {answer exact} {
    return [lsort [split [string trim [expr {$exact ? $answer : [regsub -all -line {ERROR: .*$} $answer ERROR]}]] \n]]
}
proc compare {seed one other steps exact} {
    incr ::n_steps [llength $steps]
    set known {}
    foreach step $steps b [ask $other "[join $steps "\n\\echo '#'\n"]\n"] {
        if {$step eq [lindex $steps 0] || ![regexp {0A000|55000|42P17} $b]} {
            lappend known $step
            lappend answers $b
        }
    }
    foreach step $known b $answers a [ask $one "[join $known "\n\\echo '#'\n"]\n"] {
        if {[regexp 55006 $a$b]} { ;# not the same checks wait, and not for the same tables
            return 0
        }
        incr ::n_compared
        if {[comparable $a $exact] ne [comparable $b $exact]} {
            puts "seed $seed: $step\n--- $one:$a--- $other:$b"
            return 1
        }
    }
    return 0
}

# Of several errors in an expression each server may find another first, or none behind a NULL; so a few may differ. Values may not.
proc compare_values {seed one other steps} {
    set text "[join $steps "\n\\echo '#'\n"]\n"
    set left [expr {[llength $steps] / 200}]
    foreach step $steps a [ask $one $text] b [ask $other $text] {
        if {[comparable $a true] ne [comparable $b true] && ([incr left [expr {[regexp ERROR "$a$b"] ? -1 : -1000}]] < 0)} {
            puts "seed $seed: $step\n--- $one:$a--- $other:$b"
            return 1
        }
    }
    return 0
}

lassign {0 0 0} failed n_steps n_compared
foreach seed [lassign $argv one other] {
    expr {srand($seed)}
    set steps [list "drop table if exists t1, t2, t3 cascade;\n[tables]"]
    for {set i 0} {$i < 300} {incr i} {
        lappend steps "[pick [change] [change] [change] [block] [pick [change] [definition] [changes_in_block definition_or_change]]];\nselect * from [table] order by a;"
    }
    set differs [compare $seed $one $other $steps true]
    set steps [list [objects]]
    for {set i 0} {$i < 150} {incr i} {
        lappend steps "[pick [rewrite] [rewrite] [redefinition] [changes_in_block redefinition_or_rewrite]];\nselect * from [any];"
    }
    set differs [expr {[compare $seed $one $other $steps false] || $differs}]
    set checked [ask $other "check table t1, t2, t3;\ncheck table s.o1;\ncheck table o2;\ncheck table o3;"]
    if {[regexp {missing|stale|doubled|damaged|violated} $checked]} {
        puts "seed $seed: $checked"
        set differs 1
    }
    set steps {}
    for {set i 0} {$i < 1000} {incr i} {
        set e [expression]
        lappend steps "select pg_typeof(e), e from (select $e as e) x;"
    }
    set differs [expr {[compare_values $seed $one $other $steps] || $differs}]
    set steps [list [window_table]]
    for {set i 0} {$i < 1000} {incr i} {
        lappend steps "[window_query];"
    }
    incr failed [expr {[compare_values $seed $one $other $steps] || $differs}]
}
puts "[expr {$argc - 2 - $failed}] seeds agree, $failed do not; $n_compared of $n_steps steps were compared"
exit [expr {$failed > 0 || 2 * $n_compared <= $n_steps}]
