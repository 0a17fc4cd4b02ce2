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
    "usage: meridian placement show             where the tablets are now, and what that survives\n"
    "       meridian placement check FILE       can the policy in FILE be kept? Each failure is "
    "tried\n"
    "       meridian placement predict FILE     how long would clients of each region wait?\n"
    "       meridian placement plan FILE        the steps to get there, as statements, and their "
    "hash; nothing is done\n"
    "       meridian placement apply FILE --plan HASH   carries them out, unless nodes or replicas "
    "have changed\n"
    "       meridian placement rollback FILE    back to where all was before: apply writes such a "
    "file first\n"
    "       meridian placement watch            how far the cluster is with moving replicas by "
    "itself, and the time left\n"
    "       meridian placement drill --kill WHO --for TIME [--abort-if RULE]\n"
    "                                           cuts nodes off on purpose, and reports what "
    "clients saw\n"
    "       meridian placement topology         the cluster as a file for --topology: to change, "
    "and to try\n\n"
    "      --topology FILE  this one in place of a cluster's: no server is needed\n"
    "      --json           for programs; of apply, rollback and watch: a line for each news\n"
    "      --moves N        so many steps at a time (default 1)\n"
    "  -h, --host HOST[,HOST...]   nodes (default 127.0.0.1); the first that answers is asked\n"
    "  -p, --port PORT[,PORT...]   their SQL ports (default 5433)\n"
    "  -U, --user USER             (default $USER)\n\n"
    "FILE says where replicas are wanted, \"-\" is standard input:\n\n"
    "    voters (eu 2, us 2, asia 1), leaders (eu, us), survive region\n\n"
    "Also: witnesses (uk 1), read replicas (brazil 1), survive node, 2 nodes, zone ..., residency "
    "(eu, uk), history 7 days. A URL of a node may stand last; the\n"
    "environment's MERIDIAN_URL is the default. Policies that count are kept "
    "in SQL,\n"
    "ALTER {DATABASE | TABLE | INDEX} name SET PLACEMENT (...), with the same text between the "
    "parentheses.\n"
    "Only apply and rollback move anything. Ctrl-C ends them between steps, a second one at "
    "once; a plan starts from where things are.\n"
    "What they have placed is not balanced any more, until ALTER CLUSTER RESET PLACEMENT.\n"
    "What has a policy in SQL goes back to it by itself: ALTER CLUSTER PAUSE PLACEMENT stops "
    "that. watch shows it, and the nodes\n"
    "that are drained, until every tablet is where it should be, and there has been no job for 5 "
    "s.\n"
    "\nA drill kills region=NAME, zone=NAME or node=NUMBER: these lose their links and their "
    "clients. Ask a node that stays.\n"
    "It is refused unless the cluster is sound and every tablet would survive. RULE joins any of "
    "p50 > TIME, p99 > TIME,\n"
    "pause > TIME (of clients' requests in the last second), errors > NUMBER and failover > TIME "
    "(a tablet has no leader;\n"
    "15s unless it is given) with \"or\". The servers apply it, and restore the links as well when "
    "this tool ends.\n\n"
    "Exit codes: 0; 1 the policy cannot be kept, or the drill is refused; 2 the cluster does not "
    "answer, or has not "
    "measured what is needed; 3 the plan is not HASH any more,\n"
    "and nothing was done; 4 steps are left, or the drill was cancelled; 5 it was aborted; 64 "
    "wrong flags; 65 a file is not there, or makes no "
    "sense.\n";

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
    case 'h':
        w->where.host = optarg;
        return true;
    case 'p':
        w->where.port = optarg;
        return true;
    case 'U':
        w->where.user = optarg;
        return true;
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
        return false;
    }
}

/* Flags that one verb needs, and no other takes. */
static bool has_own_flags(const struct world *w, const struct verb *v)
{
    bool drills = v->run == placement_drill;

    return (v->run == placement_apply) == (w->hash != NULL) && drills == (w->drill.kill != NULL) &&
           drills == (w->drill.length != NULL) && (drills || w->drill.abort_if == NULL);
}

static const struct verb *parse(struct world *w, int argc, char **argv)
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
    if (v == NULL || (v->cluster && w->topology_path != NULL))
        return NULL;
    optind++;
    if (v->file != FILE_NONE && optind < argc)
        w->file_path = argv[optind++];
    if (optind < argc && w->topology_path == NULL)
        w->where.url = argv[optind++];
    if (!has_own_flags(w, v))
        return NULL;
    return optind < argc || (v->file != FILE_NONE && w->file_path == NULL) ? NULL : v;
}

int cmd_placement(int argc, char **argv)
{
    struct world w = {.moves = 1};
    const struct verb *v;
    enum placement_exit rc = PLACEMENT_OK;

    if (argc > 1 && strcmp(argv[1], "--help") == 0) {
        (void)fputs(usage, stdout);
        return PLACEMENT_OK;
    }
    v = parse(&w, argc, argv);
    if (v == NULL) {
        (void)fputs(usage, stderr);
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
