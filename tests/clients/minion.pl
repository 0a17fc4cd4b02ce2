# minion.pl URL: the job queue Minion. Prints one line for each feature.
use strict;
use warnings;
use Minion;

$| = 1;
my $minion = Minion->new(Pg => $ARGV[0]);
$minion->add_task(scan => sub { });

my @scans = map { $minion->enqueue(scan => ["/dir$_"], {notes => {depth => $_}}) } 1 .. 12;
my $report = $minion->enqueue(scan => [], {parents => \@scans, queue => "reports"});
my $worker = $minion->worker->register;
print "before its parents ", $worker->dequeue(0, {queues => ["reports"]}) ? "taken" : "held", "\n";

# Each process prints the jobs that it took.
my @pipes = map {
    my $child = open(my $pipe, "-|") // die "fork: $!";
    if ($child == 0) {
        my $own = $minion->worker->register;
        while (my $job = $own->dequeue(0)) {
            $job->finish("by $$") or die "job ", $job->id, " was not active";
            print $job->id, "\n";
        }
        $own->unregister;
        exit 0;
    }
    $pipe;
} 1 .. 3;
chomp(my @taken = map { readline $_ } @pipes);
close $_ or die "a worker ended with $?" for @pipes;
print "each job once ", ("@{[sort @taken]}" eq "@{[sort @scans]}" ? "yes" : "no: @taken"), "\n";

my $job = $worker->dequeue(0, {queues => ["reports"]});
$job->fail("disk full");
print "failed ", $job->info->{result}, "\n";
$job->retry;
print "retried ", join(" ", @{$minion->job($report)->info}{qw(state retries)}), "\n";
print "locks ", join(" ", map { $minion->lock(index => 3600, {limit => 2}) ? 1 : 0 } 1 .. 3), "\n";
print "with a note ", $minion->jobs({notes => ["depth"]})->total, "\n";
print "statistics ", join(" ", @{$minion->stats}{qw(finished_jobs inactive_jobs active_locks)}), "\n";
$minion->repair->reset({all => 1});
print "after a reset ", $minion->jobs->total, "\n";
