#include "tools/bench/flags.h"

#include <getopt.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/units.h"
#include "tools/bench/bench_int.h"

enum { FLAGS_MAX = 32, LEASE_MIN_MS = 100 /* the server's own limit */ };

/* A bench's own flags, then those of the nodes. */
struct table {
    struct bench_flag flag[FLAGS_MAX];
    size_t n;
};

static void add(struct table *t, const struct bench_flag *flags)
{
    for (; flags->name != NULL; flags++) {
        ASSERT(t->n < FLAGS_MAX);
        t->flag[t->n++] = *flags;
    }
}

static void add_nodes(struct table *t, struct bench_nodes *nodes)
{
    const struct bench_flag flags[] = {
        {"lease", "TIME", "Duration of leader leases (default 2s).", FLAG_TEXT, &nodes->opts.lease,
         0, 0},
        {"time", "SOURCE", "Time source of the nodes (default fixed:200us).", FLAG_TEXT,
         &nodes->opts.time, 0, 0},
        {"dir", "DIR", "Directory for data and logs (default: a new one, removed at the end).",
         FLAG_TEXT, &nodes->opts.dir, 0, 0},
        {"keep", NULL, "Keep the data and logs.", FLAG_SWITCH, &nodes->keep, 0, 0},
        {0},
    };

    add(t, flags);
}

static void help(FILE *to, const char *about, const struct table *t)
{
    (void)fprintf(to, "%s\nFlags:\n", about);
    for (size_t i = 0; i < t->n; i++) {
        const struct bench_flag *f = &t->flag[i];
        int len = fprintf(to, "  --%s%s%s", f->name, f->arg == NULL ? "" : " ",
                          f->arg == NULL ? "" : f->arg);

        (void)fprintf(to, "%*s%s\n", len < 22 ? 22 - len : 1, "", f->help);
    }
}

bool bench_number(const char *flag, const char *text, int64_t min, int64_t max, int64_t *out)
{
    struct err err;

    return units_number(flag, text, min, max, out, &err) == ST_OK || bench_failed("%s", err.msg);
}

static bool take_seconds(const struct bench_flag *f, const char *text)
{
    double min = (double)f->min / NS_PER_S, max = (double)f->max / NS_PER_S, s;
    char *end;

    s = strtod(text, &end);
    if (end == text || *end != '\0' || !(s >= min && s <= max)) /* nan is neither */
        return bench_failed("--%s must be a number between %g and %g, not \"%s\"", f->name, min,
                            max, text);
    *(int64_t *)f->to = (int64_t)(s * NS_PER_S);
    return true;
}

static bool take(const struct bench_flag *f, const char *text)
{
    char flag[32];

    switch (f->kind) {
    case FLAG_SWITCH:
        *(bool *)f->to = true;
        return true;
    case FLAG_TEXT:
        *(const char **)f->to = text;
        return true;
    case FLAG_NUMBER:
        (void)snprintf(flag, sizeof flag, "--%s", f->name);
        return bench_number(flag, text, f->min, f->max, f->to);
    case FLAG_SECONDS:
        return take_seconds(f, text);
    }
    return false;
}

static bool take_all(const struct table *t, int argc, char **argv)
{
    struct option opts[FLAGS_MAX + 1] = {{0}};
    int i, ch;

    for (size_t k = 0; k < t->n; k++)
        opts[k] = (struct option){
            t->flag[k].name, t->flag[k].arg == NULL ? no_argument : required_argument, NULL, 0};
    while ((ch = getopt_long(argc, argv, "", opts, &i)) == 0)
        if (!take(&t->flag[i], optarg))
            return false;
    if (ch == -1 && optind < argc)
        return bench_failed("unexpected argument \"%s\"", argv[optind]);
    return ch == -1; /* otherwise getopt has said why */
}

static bool take_lease(struct bench_nodes *nodes)
{
    struct err err;

    return (units_duration(nodes->opts.lease, 0, &nodes->lease_ns, &err) == ST_OK &&
            nodes->lease_ns >= LEASE_MIN_MS * (int64_t)NS_PER_MS) ||
           bench_failed("--lease must be a duration of %dms or more, not \"%s\"", LEASE_MIN_MS,
                        nodes->opts.lease);
}

bool bench_flags(const char *about, const struct bench_flag *flags, struct bench_nodes *nodes,
                 int argc, char **argv, int *out_code)
{
    struct table t = {.n = 0};

    add(&t, flags);
    add_nodes(&t, nodes);
    if (argc > 1 && strcmp(argv[1], "--help") == 0) {
        help(stdout, about, &t);
        *out_code = EXIT_SUCCESS;
        return false;
    }
    if (take_all(&t, argc, argv) && take_lease(nodes))
        return true;
    (void)fprintf(stderr, "bench: %s --help lists the flags\n", argv[0]);
    *out_code = BENCH_USAGE;
    return false;
}
