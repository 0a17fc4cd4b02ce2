/*
 * meridian placement - can a policy be kept, what does it survive, how long will clients wait: before anything moves.
 */
#include "tools/placement/placement.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "base/units.h"
#include "tools/placement/carry.h"
#include "tools/placement/check.h"
#include "tools/placement/drill.h"
#include "tools/placement/plan.h"
#include "tools/placement/predict.h"
#include "tools/placement/show.h"
#include "tools/placement/watch.h"

static const char usage[] =
    "usage: meridian placement COMMAND [flags] [URL]\n"
    "\n"
    "Checks, plans and applies placement policies, and runs failure drills. Only apply and\n"
    "rollback move replicas.\n"
    "\n"
    "Commands:\n"
    "  show                       Show where the tablets are and which failures they survive.\n"
    "  check FILE                 Check that the policy in FILE can be met, by trying each\n"
    "                             failure.\n"
    "  predict FILE               Predict the latency for clients in each region under the\n"
    "                             policy.\n"
    "  plan FILE                  Print the steps that reach the policy, and the plan's hash.\n"
    "  apply FILE --plan HASH     Run those steps, unless nodes or replicas have changed since.\n"
    "  rollback FILE              Restore the earlier placement from the file that apply wrote.\n"
    "  watch                      Show automatic replica moves and drains with the time left,\n"
    "                             until all tablets are in place and no job has run for 5s.\n"
    "  drill                      Cut nodes off on purpose and report what clients observed.\n"
    "  topology                   Print the cluster as a file for --topology.\n"
    "\n"
    "Flags:\n"
    "  --topology FILE            Use the topology in FILE instead of a cluster. No server is\n"
    "                             needed.\n"
    "  --plan HASH                Hash that plan printed (required by apply).\n"
    "  --moves N                  Number of steps that run concurrently (default 1).\n"
    "  --json                     Print JSON; apply, rollback and watch print one line per event.\n"
    "\n"
    "Drills:\n"
    "  --kill NODES               Nodes that lose their links and clients: region=NAME, zone=NAME\n"
    "                             or node=N (required). Connect to a node that is not among them.\n"
    "  --for TIME                 Duration of the drill, from 1s to 1h (required).\n"
    "  --abort-if RULE            End the drill early. RULE joins conditions with \"or\": p50 >\n"
    "                             TIME, p99 > TIME and pause > TIME (of client requests in the\n"
    "                             last second), errors > N, and failover > TIME (a tablet has no\n"
    "                             leader; default 15s).\n"
    "\n"
    "Connection:\n"
    "  -h, --host HOST[,HOST...]  Hosts of the nodes. The first that answers is used (default\n"
    "                             127.0.0.1).\n"
    "  -p, --port PORT[,PORT...]  SQL ports of the nodes (default 5433).\n"
    "  -U, --user USER            Role to connect as (default $PGUSER, then $USER).\n"
    "\n"
    "A drill is refused unless the cluster is healthy and every tablet would survive it. The\n"
    "servers enforce the rule and restore the links, even if this command ends.\n"
    "\n"
    "A policy FILE (- is standard input) looks like this:\n"
    "\n"
    "    voters (eu 2, us 2, asia 1), leaders (eu, us), survive region\n"
    "\n"
    "Other clauses are witnesses (uk 1), read replicas (brazil 1), survive node, survive 2 nodes,\n"
    "survive zone, residency (eu, uk) and history 7 days. To have the cluster maintain a policy,\n"
    "store the same text with ALTER {DATABASE | TABLE | INDEX} name SET PLACEMENT (...). Such\n"
    "tablets return to their policy automatically, unless ALTER CLUSTER PAUSE PLACEMENT is in\n"
    "effect.\n"
    "\n"
    "Ctrl-C stops apply and rollback between steps, and a second Ctrl-C stops them at once. A new\n"
    "plan starts from the current state. Tablets that they have placed are not rebalanced until\n"
    "ALTER CLUSTER RESET PLACEMENT.\n"
    "\n"
    "URL is meridian://[user@]host:port[,host:port...]/database. Without connection flags it\n"
    "defaults to $MERIDIAN_URL.\n"
    "\n"
    "Exit codes: 0 success; 1 the policy cannot be met, or the drill is refused; 2 the cluster\n"
    "does not answer or lacks measurements; 3 the plan no longer matches HASH, and nothing was\n"
    "done; 4 steps remain, or the drill was cancelled; 5 the drill was aborted; 64 invalid flags;\n"
    "65 a file is missing or invalid.\n";

static enum placement_exit print_topology(struct world *w)
{
    struct buf text = {0};

    topology_print(&w->topology, &text);
    (void)fwrite(text.ptr, 1, text.len, stdout);
    buf_fini(&text);
    return PLACEMENT_OK;
}

static const struct verb {
    const char *name;
    enum { FILE_NONE, FILE_POLICY, FILE_SAVED } file; /* that it wants */
    bool cluster;                                     /* it wants one that runs */
    enum placement_exit (*run)(struct world *w);
} verbs[] = {
    {"show", FILE_NONE, true, placement_show},
    {"check", FILE_POLICY, false, placement_check},
    {"predict", FILE_POLICY, false, placement_predict},
    {"plan", FILE_POLICY, true, placement_plan},
    {"apply", FILE_POLICY, true, placement_apply},
    {"rollback", FILE_SAVED, true, placement_rollback},
    {"watch", FILE_NONE, true, placement_watch},
    {"drill", FILE_NONE, true, placement_drill},
    {"topology", FILE_NONE, false, print_topology},
};

static bool take_flag(struct world *w, int ch)
{
    int64_t moves = 0;
    enum status st;

    switch (ch) {
    case 't':
        w->topology_path = optarg;
        return true;
    case 'j':
        w->json = true;
        return true;
    case 'H':
        w->hash = optarg;
        return true;
    case 'k':
        w->drill.kill = optarg;
        return true;
    case 'f':
        w->drill.length = optarg;
        return true;
    case 'a':
        w->drill.abort_if = optarg;
        return true;
    case 'm':
        st = units_number("--moves", optarg, 1, CARRY_MOVES_MAX, &moves, NULL);
        w->moves = (size_t)moves;
        return st == ST_OK;
    default: /* a character, no enum */
        return where_take_flag(&w->where, ch, optarg);
    }
}

/* Returns what is wrong with the arguments of the verb, or NULL. */
static const char *check_arguments(const struct world *w, const struct verb *v)
{
    bool applies = v->run == placement_apply, drills = v->run == placement_drill;

    if (v->file != FILE_NONE && w->file_path == NULL)
        return "needs a FILE";
    if (v->cluster && w->topology_path != NULL)
        return "needs a running cluster, and does not take --topology";
    if (applies && w->hash == NULL)
        return "needs --plan HASH: \"meridian placement plan FILE\" prints the steps and their "
               "hash";
    if (!applies && w->hash != NULL)
        return "does not take --plan";
    if (drills && (w->drill.kill == NULL || w->drill.length == NULL))
        return "needs --kill NODES and --for TIME";
    if (!drills && (w->drill.kill != NULL || w->drill.length != NULL || w->drill.abort_if != NULL))
        return "does not take --kill, --for or --abort-if";
    return NULL;
}

/* NULL if there is no such verb or flag. *out_wrong: what else is wrong with them, or NULL. */
static const struct verb *parse(struct world *w, int argc, char **argv, const char **out_wrong)
{
    static const struct option longopts[] = {
        {"host", required_argument, NULL, 'h'},
        {"port", required_argument, NULL, 'p'},
        {"user", required_argument, NULL, 'U'},
        {"topology", required_argument, NULL, 't'},
        {"json", no_argument, NULL, 'j'},
        {"plan", required_argument, NULL, 'H'},
        {"moves", required_argument, NULL, 'm'},
        {"kill", required_argument, NULL, 'k'},
        {"for", required_argument, NULL, 'f'},
        {"abort-if", required_argument, NULL, 'a'},
        {NULL, 0, NULL, 0},
    };
    const struct verb *v = NULL;
    int ch;

    while ((ch = getopt_long(argc, argv, "h:p:U:", longopts, NULL)) != -1)
        if (!take_flag(w, ch))
            return NULL;
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs && optind < argc; i++)
        if (strcmp(verbs[i].name, argv[optind]) == 0)
            v = &verbs[i];
    if (v == NULL)
        return NULL;
    optind++;
    if (v->file != FILE_NONE && optind < argc)
        w->file_path = argv[optind++];
    if (optind < argc && w->topology_path == NULL)
        w->where.url = argv[optind++];
    *out_wrong = optind < argc ? "has too many arguments" : check_arguments(w, v);
    return v;
}

int cmd_placement(int argc, char **argv)
{
    struct world w = {.moves = 1};
    const struct verb *v;
    const char *wrong = NULL;
    enum placement_exit rc = PLACEMENT_OK;

    if (argc > 1 && strcmp(argv[1], "--help") == 0) {
        (void)fputs(usage, stdout);
        return PLACEMENT_OK;
    }
    v = parse(&w, argc, argv, &wrong);
    if (v == NULL) {
        (void)fputs(usage, stderr);
        return PLACEMENT_USAGE;
    }
    if (wrong != NULL) {
        (void)fprintf(stderr, "meridian placement: %s %s.\nSee \"meridian placement --help\".\n",
                      v->name, wrong);
        return PLACEMENT_USAGE;
    }
    arena_init(&w.mem, 0);
    if (v->file == FILE_POLICY)
        rc = world_read_policy(&w);
    else if (v->run == placement_drill)
        rc = placement_drill_check(&w);
    if (rc == PLACEMENT_OK)
        rc = world_find_topology(&w);
    if (rc == PLACEMENT_OK)
        rc = v->run(&w);
    world_close(&w);
    return rc;
}
