/* The options of sql-sim. Each run has a child process, so that a crash is a finding. */
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/mutants/choose.h"
#include "tests/sqlsim/world.h"

enum { OUTPUT_BYTES = 2048, RUN_CPU_MAX_S = 120, ASLEEP_MAX_S = 10, EXIT_USAGE = 64 };

struct arguments {
    uint64_t first, last;
    void (*run)(uint64_t seed, bool traces);
    bool traces;
};

/* It avoids stdio, whose allocations would give the next child another heap. */
static bool is_asleep(pid_t child)
{
    char path[32], stat[128] = "";
    const char *name_end;
    int fd;

    (void)snprintf(path, sizeof path, "/proc/%d/stat", (int)child);
    if ((fd = open(path, O_RDONLY)) < 0)
        return false;
    name_end = read(fd, stat, sizeof stat - 1) > 0 ? strrchr(stat, ')') : NULL;
    (void)close(fd); /* it was only read */
    return name_end != NULL && strncmp(name_end, ") S", 3) == 0;
}

/* Waits until the child prints or ends. Returns false if it sleeps in the kernel instead: it has
 * made a blocking call that fibers.c does not replace, and no other fiber can run to wake it. */
static bool await_output(pid_t child, int fd)
{
    int asleep_s = 0;

    while (asleep_s < ASLEEP_MAX_S && poll(&(struct pollfd){fd, POLLIN, 0}, 1, 1000) == 0)
        asleep_s = is_asleep(child) ? asleep_s + 1 : 0;
    return asleep_s < ASLEEP_MAX_S;
}

/* Returns true if the run passed. What it printed is in `output`. */
static bool run_child(const struct arguments *a, uint64_t seed, char output[static OUTPUT_BYTES])
{
    bool is_stuck;
    size_t len = 0;
    int ends[2], status;
    ssize_t n;
    pid_t child;

    if (pipe(ends) != 0 || (child = fork()) < 0)
        abort();
    if (child == 0) {
        if (setrlimit(RLIMIT_CPU, &(struct rlimit){RUN_CPU_MAX_S, RUN_CPU_MAX_S}) != 0 ||
            setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}) != 0 || dup2(ends[1], STDOUT_FILENO) < 0)
            abort();
        a->run(seed, a->traces);
        _exit(0);
    }
    (void)close(ends[1]);                                   /* nothing was written through it */
    is_stuck = !a->traces && !await_output(child, ends[0]); /* a trace can wait for its reader */
    if (is_stuck && kill(child, SIGKILL) != 0)
        abort();
    while ((n = read(ends[0], output + len, OUTPUT_BYTES - 1 - len)) > 0)
        len += (size_t)n;
    output[len] = '\0';
    (void)close(ends[0]); /* it was only read */
    if (waitpid(child, &status, 0) != child)
        abort();
    if (is_stuck)
        (void)snprintf(output, OUTPUT_BYTES, "FAILED: blocked in a call that is not simulated\n");
    else if (WIFSIGNALED(status))
        (void)snprintf(output, OUTPUT_BYTES, "FAILED: signal %d\n", WTERMSIG(status));
    return status == 0;
}

static bool run_seeds(const struct arguments *a)
{
    char output[OUTPUT_BYTES];
    bool all_passed = true;

    for (uint64_t seed = a->first; seed <= a->last && all_passed; seed++) {
        all_passed = run_child(a, seed, output);
        printf("seed %" PRIu64 ": %s", seed, output);
    }
    return all_passed;
}

static bool parse_seeds(const char *text, struct arguments *a)
{
    char *end;

    a->first = a->last = strtoull(text, &end, 10);
    if (strncmp(end, "..", 2) == 0)
        a->last = strtoull(end + 2, &end, 10);
    return *end == '\0' && a->first > 0 && a->first <= a->last;
}

static bool parse_world(const char *name, struct arguments *a)
{
    a->run = strcmp(name, "batches") == 0 ? world_run_batches : world_run_changes;
    return a->run == world_run_batches || strcmp(name, "changes") == 0;
}

int main(int argc, char **argv)
{
    struct arguments a = {.run = world_run_changes};
    bool is_valid = true;

    (void)setvbuf(stdout, NULL, _IONBF, 0); /* a child inherits no output, and the same heap */
    for (int i = 1; i < argc && is_valid; i++) {
        if (strcmp(argv[i], "--trace") == 0)
            a.traces = true;
        else if (strcmp(argv[i], "--mutant") == 0 && i + 1 < argc)
            mutant_choose(argv[++i]);
        else if (strcmp(argv[i], "--seeds") == 0 && i + 1 < argc)
            is_valid = parse_seeds(argv[++i], &a);
        else if (strcmp(argv[i], "--world") == 0 && i + 1 < argc)
            is_valid = parse_world(argv[++i], &a);
        else
            is_valid = false;
    }
    if (!is_valid || a.first == 0) {
        (void)fputs("usage: sql-sim --seeds A[..B] [--world changes|batches] [--trace] "
                    "[--mutant NAME]\n",
                    stderr);
        return EXIT_USAGE;
    }
    return run_seeds(&a) ? 0 : 1;
}
