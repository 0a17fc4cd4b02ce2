/* members-sim: runs seeds, and replays a failure. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/members/members.h"
#include "tests/mutants/choose.h"

struct args {
    uint64_t from, to;
    bool trace;
};

struct result {
    bool failed;
    char why[256];
    uint64_t hash, slots, leads, changes, transfers, installs, confirms, crashes;
};

static void run_here(const struct args *a, uint64_t seed, struct result *r)
{
    struct world *w = calloc(1, sizeof *w);

    if (w == NULL)
        exit(2);
    w->seed = seed;
    w->trace = a->trace;
    world_run(w);
    *r = (struct result){.failed = w->failed,
                         .hash = w->hash,
                         .slots = w->chosen,
                         .leads = w->n_leads,
                         .changes = w->n_changes,
                         .transfers = w->n_transfers,
                         .installs = w->n_installs,
                         .confirms = w->n_confirms,
                         .crashes = w->n_crashes};
    memcpy(r->why, w->why, sizeof r->why);
    free(w);
}

/* In a child: an assertion of a core that fails is a finding like any other. */
static bool run_child(const struct args *a, uint64_t seed, struct result *r)
{
    int fd[2], status;
    pid_t pid;
    ssize_t got;

    if (pipe(fd) != 0 || (pid = fork()) < 0)
        exit(2);
    if (pid == 0) {
        close(fd[0]);
        run_here(a, seed, r);
        got = write(fd[1], r, sizeof *r);
        exit(got == (ssize_t)sizeof *r ? 0 : 2); /* not _exit: the leak checker has its say */
    }
    close(fd[1]);
    got = read(fd[0], r, sizeof *r);
    close(fd[0]);
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
        ;
    if (got == (ssize_t)sizeof *r)
        return !r->failed;
    *r = (struct result){.failed = true, .why = "the run was aborted by an assertion or a signal"};
    return false;
}

static int run_seeds(const struct args *a)
{
    struct result sum = {0};

    for (uint64_t seed = a->from; seed <= a->to; seed++) {
        struct result r = {0};

        if (!run_child(a, seed, &r)) {
            printf("seed %" PRIu64 " FAILED: %s\nreplay: members-sim --seed %" PRIu64
                   "%s --trace\n",
                   seed, r.why, seed, mutant_option());
            return 1;
        }
        sum.hash = sum.hash * 31 + r.hash;
        sum.slots += r.slots;
        sum.leads += r.leads;
        sum.changes += r.changes;
        sum.transfers += r.transfers;
        sum.installs += r.installs;
        sum.confirms += r.confirms;
        sum.crashes += r.crashes;
    }
    printf("%" PRIu64 " seeds ok: %" PRIu64 " slots, %" PRIu64 " leaderships, %" PRIu64
           " changes, %" PRIu64 " transfers, %" PRIu64 " snapshots, %" PRIu64
           " confirmations, %" PRIu64 " crashes; hash %016" PRIx64 "\n",
           a->to - a->from + 1, sum.slots, sum.leads, sum.changes, sum.transfers, sum.installs,
           sum.confirms, sum.crashes, sum.hash);
    return 0;
}

static bool parse_seeds(const char *s, struct args *a)
{
    char *end;

    a->from = a->to = strtoull(s, &end, 10);
    if (end != s && strncmp(end, "..", 2) == 0)
        a->to = strtoull(end + 2, &end, 10);
    return end != s && *end == '\0' && a->to >= a->from;
}

int main(int argc, char **argv)
{
    struct args a = {.from = 1, .to = 1};

    setvbuf(stdout, NULL, _IOLBF, 0);
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--trace") == 0) {
            a.trace = true;
        } else if (i + 1 < argc && strncmp(argv[i], "--seed", 6) == 0) {
            if (!parse_seeds(argv[++i], &a))
                return 2;
        } else if (i + 1 < argc && strcmp(argv[i], "--mutant") == 0) {
            mutant_choose(argv[++i]);
        } else {
            fputs("usage: members-sim [--seeds A..B] [--trace] [--mutant NAME]\n", stderr);
            return 2;
        }
    }
    return run_seeds(&a);
}
