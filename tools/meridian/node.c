/*
 * meridian node - the nodes of a cluster: a few words for SHOW NODES and ALTER CLUSTER, which do the work.
 */
#include "tools/meridian/node.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "tools/meridian/sql.h"

enum { NODE_USAGE = 64, STATEMENT_BYTES = 256 };

static const char usage[] =
    "usage: meridian node list                       where each is, how it is, what it holds\n"
    "       meridian node add N [learner|witness]    N holds the data, too, and votes\n"
    "       meridian node remove N                   N holds nothing any more, and leaves for "
    "good\n"
    "       meridian node drain N                    N gives up what it leads, then what it holds, "
    "to the others; then it ends, and leaves for good\n"
    "       meridian node replace N NEW              the same, and NEW takes its place and its "
    "vote\n"
    "       meridian node move N[,N...]              these alone hold the data\n"
    "       meridian node lead N                     N leads\n"
    "       meridian node prefer N|none              N leads whenever it can, from now on\n\n"
    "Flags of `meridian sql` follow (meridian sql --help): any node of the cluster may be asked. A "
    "new node is "
    "started with\n"
    "--join and one --peer of the cluster; after 30 s it gets its share of the replicas by "
    "itself.\n"
    "What `move` has placed stays until ALTER CLUSTER RESET PLACEMENT. Each change returns when it "
    "is done; one that was "
    "interrupted "
    "stands as far as it\n"
    "got, and the same command goes on from there. Node numbers are never used twice.\n"
    "Exit codes: 0; 64 wrong flags; else those of meridian sql.\n";

static const struct verb {
    const char *name;
    int n_args;
    const char *before, *between; /* of the statement: what stands before its arguments */
} verbs[] = {
    {"list", 0, "SHOW NODES", NULL},
    {"add", 1, "ALTER CLUSTER ADD NODE ", NULL},
    {"add", 2, "ALTER CLUSTER ADD NODE ", " AS "},
    {"remove", 1, "ALTER CLUSTER REMOVE NODE ", NULL},
    {"drain", 1, "ALTER CLUSTER DRAIN NODE ", NULL},
    {"replace", 2, "ALTER CLUSTER REPLACE NODE ", " WITH NODE "},
    {"move", 1, "ALTER CLUSTER MOVE TO NODES ", NULL},
    {"lead", 1, "ALTER CLUSTER SET LEADER TO NODE ", NULL},
    {"prefer", 1, "ALTER CLUSTER PREFER NODE ", NULL},
};

/* Numbers and words: nothing else may get into a statement. */
static bool is_plain(const char *arg)
{
    return *arg != '\0' && strspn(arg, "0123456789,abcdefghijklmnopqrstuvwxyz") == strlen(arg);
}

static const struct verb *find(int argc, char **argv, int *out_n_args)
{
    int n = 0;

    while (2 + n < argc && is_plain(argv[2 + n]))
        n++;
    *out_n_args = n;
    for (size_t i = 0; argc > 1 && i < sizeof verbs / sizeof *verbs; i++)
        if (strcmp(verbs[i].name, argv[1]) == 0 && verbs[i].n_args == n)
            return &verbs[i];
    return NULL;
}

int cmd_node(int argc, char **argv)
{
    char statement[STATEMENT_BYTES];
    const struct verb *v;
    int n, len;

    if (argc > 1 && strcmp(argv[1], "--help") == 0) {
        (void)fputs(usage, stdout);
        return 0;
    }
    v = find(argc, argv, &n);
    len = v == NULL ? -1
                    : snprintf(statement, sizeof statement, "%s%s%s%s", v->before,
                               n > 0 ? argv[2] : "", n > 1 ? v->between : "", n > 1 ? argv[3] : "");
    if (len < 0 || (size_t)len >= sizeof statement) {
        (void)fputs(usage, stderr);
        return NODE_USAGE;
    }
    return cmd_sql_statement(statement, argc - 2 - n, argv + 2 + n);
}
