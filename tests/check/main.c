/*
 * meridian-check [LEVEL] KIND FILE  can this history have happened? LEVEL: serializable, repeatable-read, read-committed
 * meridian-check commits FILE...    have these commits kept the rules of time?
 *
 * FILE is "-" for standard input. Exit 0: yes. 1: no; it says why. 2: no verdict.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "tests/check/check.h"
#include "tests/check/commits.h"

static int usage(void)
{
    (void)fprintf(
        stderr, "usage: meridian-check [serializable|repeatable-read|read-committed] KIND FILE\n");
    for (const struct check_kind *k = check_kinds; k->name != NULL; k++)
        (void)fprintf(stderr, "    %-10s %s\n", k->name, k->what);
    (void)fprintf(stderr, "       meridian-check commits FILE...\n"
                          "    what nodes wrote with --record-commits keeps the rules of time\n");
    return 2;
}

static FILE *open_file(const char *name)
{
    FILE *from = strcmp(name, "-") == 0 ? stdin : fopen(name, "re");

    if (from == NULL)
        (void)fprintf(stderr, "meridian-check: %s: %s\n", name, strerror(errno));
    return from;
}

static void close_file(FILE *from)
{
    if (from != stdin)
        (void)fclose(from);
}

static int judge_history(const struct check_kind *kind, const char *name, enum level level)
{
    struct history h = {0};
    struct report r = {.h = &h, .out = stdout, .level = level};
    FILE *from = open_file(name);

    if (from == NULL)
        return 2;
    r.unfit = !history_read(&h, from, stderr) || h.n_ops == 0;
    if (!r.unfit)
        kind->check(&r);
    printf("%s: %zu operations, %ld anomalies%s", kind->name, h.n_ops, r.anomalies,
           r.unfit ? ", no verdict" : "");
    if (level != LEVEL_SERIALIZABLE)
        printf(", %ld that the level allows", r.allowed);
    printf("\n");
    close_file(from);
    history_fini(&h);
    return r.unfit ? 2 : r.anomalies > 0;
}

static int judge_commits(char **names)
{
    struct commits c = {0};
    struct report r = {.out = stdout};

    for (; *names != NULL && !r.unfit; names++) {
        FILE *from = open_file(*names);

        r.unfit = from == NULL || !commits_read(&c, from, stderr);
        if (from != NULL)
            close_file(from);
    }
    r.unfit |= c.n == 0;
    if (!r.unfit)
        commits_check(&c, &r);
    printf("commits: %zu in %zu parts, %zu lines cut, %" PRId64 " dropped, %ld anomalies%s\n", c.n,
           c.n_parts, c.n_cut, c.dropped, r.anomalies, r.unfit ? ", no verdict" : "");
    commits_fini(&c);
    return r.unfit ? 2 : r.anomalies > 0;
}

int main(int argc, char **argv)
{
    static const char *const levels[] = {"serializable", "repeatable-read", "read-committed"};
    const struct check_kind *kind = check_kinds;
    enum level level = LEVEL_SERIALIZABLE;

    for (size_t i = 0; argc == 4 && i < sizeof levels / sizeof levels[0]; i++) {
        if (strcmp(argv[1], levels[i]) != 0)
            continue;
        level = (enum level)i;
        argc--;
        argv++;
    }
    if (argc > 2 && strcmp(argv[1], "commits") == 0)
        return judge_commits(argv + 2);
    while (kind->name != NULL && (argc != 3 || strcmp(kind->name, argv[1]) != 0))
        kind++;
    return kind->name == NULL ? usage() : judge_history(kind, argv[2], level);
}
