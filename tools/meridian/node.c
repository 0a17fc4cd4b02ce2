/*
 * meridian node - the nodes of a cluster: a few words for SHOW NODES and ALTER CLUSTER, which do the work.
 */
#include "tools/meridian/node.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "tools/meridian/node_check.h"
#include "tools/meridian/sql.h"

enum { STATEMENT_BYTES = 256 };

static const char usage[] =
    "usage: meridian node COMMAND [flags of meridian sql]\n"
    "\n"
    "Lists and changes the nodes of a cluster, through any of its nodes. N is a node id.\n"
    "\n"
    "Commands:\n"
    "  list                       List each node's location, state and replicas.\n"
    "  add N [learner|witness]    Add replicas of the data on node N (default: as a voter).\n"
    "  remove N                   Remove node N and its replicas from the cluster permanently.\n"
    "  drain N                    Transfer the leadership and then the replicas of node N to\n"
    "                             other nodes. The node then stops and leaves permanently.\n"
    "  replace N NEW              Drain node N and give its replicas and votes to node NEW.\n"
    "  move N[,N...]              Keep the data on exactly these nodes, until ALTER CLUSTER RESET\n"
    "                             PLACEMENT.\n"
    "  lead N                     Transfer leadership to node N.\n"
    "  prefer N|none              Make node N the preferred leader from now on, or prefer none.\n"
    "  can-stop N                 Check that every tablet keeps an up-to-date majority without\n"
    "                             node N. Run it before you stop a node.\n"
    "  wait-ready N               Wait until node N votes and its replicas have caught up. Run it\n"
    "                             after you have restarted a node.\n"
    "\n"
    "Start a new node with meridiand --join and one --peer. After 30s it receives its share of\n"
    "the replicas automatically. Node ids are never reused.\n"
    "\n"
    "Each command returns when its change is complete. If it is interrupted, run it again to\n"
    "continue.\n"
    "\n"
    "can-stop and wait-ready change nothing. They take the connection flags of meridian sql, and:\n"
    "  --timeout TIME             Repeat the check for this long until it succeeds (default 0 for\n"
    "                             can-stop, 5min for wait-ready).\n"
    "\n"
    "Exit codes: 0 success; 1 a check did not succeed; 64 invalid flags; otherwise those of\n"
    "meridian sql.\n";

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
    if (argc > 1 && node_check_exists(argv[1])) {
        int rc = node_check_run(argc - 1, argv + 1);

        if (rc == NODE_USAGE)
            (void)fputs(usage, stderr);
        return rc;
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
