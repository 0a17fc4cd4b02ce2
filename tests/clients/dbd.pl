# dbd.pl PORT DATABASE: Perl's DBD::Pg. Prints one line for each feature.
use strict;
use warnings;
use DBI;

my $db = DBI->connect("dbi:Pg:host=127.0.0.1;port=$ARGV[0];dbname=$ARGV[1]", "postgres", "",
    {RaiseError => 1, PrintError => 0});

sub show {
    my ($label, $rows, $field) = @_;
    print join(" ", $label, map { $_->{$field} } @{$rows->fetchall_arrayref({})}), "\n";
}

$db->do("CREATE TABLE shelf (code int PRIMARY KEY);
    CREATE TABLE book (id serial PRIMARY KEY, shelf int REFERENCES shelf, authors text[])");
my $insert = $db->prepare("INSERT INTO book (authors) VALUES (?)");
$insert->execute(["A, B", "C$_"]) for 1 .. 3;
print "last id ", $db->last_insert_id(undef, undef, "book", undef), "\n";
print "array ", join("|", @{$db->selectrow_array("SELECT authors FROM book WHERE id = 3")}), "\n";

$db->begin_work;
$db->do("COPY shelf FROM STDIN");
$db->pg_putcopydata("$_\n") for 1 .. 4;
$db->pg_putcopyend;
$db->pg_savepoint("copied");
$db->do("DELETE FROM shelf");
$db->pg_rollback_to("copied");
$db->commit;
print "copied ", $db->selectrow_array("SELECT count(*) FROM shelf"), "\n";

show("tables", $db->table_info(undef, "public", undef, "TABLE"), "TABLE_NAME");
show("columns", $db->column_info(undef, "public", "book", undef), "TYPE_NAME");
show("references", $db->foreign_key_info(undef, undef, undef, undef, "public", "book"),
    "UK_TABLE_NAME");
show("indexed", $db->statistics_info(undef, "public", "book", 1, 0), "COLUMN_NAME");
my $select = $db->prepare("SELECT shelf, id FROM book");
$select->execute;
print "nullable @{$select->{NULLABLE}}\n";
$select->finish;
