/*
 * meridian - one command for people. The table below is the list of what there is.
 */
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/standard_streams.h"
#include "tools/bench/bench.h"
#include "tools/build_info/build_info.h"
#include "tools/demo/demo.h"
#include "tools/import/import.h"
#include "tools/meridian/backup.h"
#include "tools/meridian/cert.h"
#include "tools/meridian/debug.h"
#include "tools/meridian/embedded.h"
#include "tools/meridian/group.h"
#include "tools/meridian/node.h"
#include "tools/meridian/offline.h"
#include "tools/meridian/sql.h"
#include "tools/meridian/time.h"
#include "tools/meridian/timed.h"
#include "tools/meridian/watch.h"
#include "tools/placement/placement.h"

enum { EXIT_USAGE = 64 };

struct subcommand {
    const char *name, *summary;
    int (*run)(int argc, char **argv); /* argv[0] is the subcommand's name; returns an exit code */
};

static int cmd_store(int argc, char **argv)
{
    return offline_run("store", argc - 1, argv + 1);
}

static int cmd_recover(int argc, char **argv)
{
    return offline_run("recover", argc - 1, argv + 1);
}

static const struct subcommand subcommands[] = {
    {"sql", "Run SQL from a terminal, a pipe, files or the command line.", cmd_sql},
    {"watch", "Print the changes of a table as JSON lines.", cmd_watch},
    {"start", "Keep the embedded database in a directory running for an application.", cmd_start},
    {"stop", "Stop an embedded database.", cmd_stop},
    {"import", "Copy tables from MySQL, MariaDB, mysqldump files or CSV files.", cmd_import},
    {"node", "List, add, remove, drain or replace the nodes of a cluster.", cmd_node},
    {"placement", "Check, plan and apply placement policies; run failure drills.", cmd_placement},
    {"time", "Show the nodes' clocks and their error bounds.", cmd_time},
    {"group", "Inspect the Paxos groups of a running or stopped node.", cmd_group},
    {"debug", "Collect an archive for a bug report, or write the page of an incident.", cmd_debug},
    {"backup", "List and verify backups without a cluster; create backup keys.", cmd_backup},
    {"recover", "Save the data of a cluster that has lost its majority for good.", cmd_recover},
    {"store", "Create store keys; encrypt or rewrite the store of a stopped node.", cmd_store},
    {"cert", "Create a certificate authority and certificates for nodes and clients.", cmd_cert},
    {"timed", "Publish this machine's time and error bound for meridiand --time page:FILE.",
     cmd_timed},
    {"demo", "Run a local cluster with real data and kill its leader.", cmd_demo},
    {"bench", "Measure throughput, latency, failover and the cost of idle groups.", cmd_bench},
};
enum { N_SUBCOMMANDS = sizeof subcommands / sizeof subcommands[0] };

static void help(FILE *to)
{
    (void)fputs("usage: meridian COMMAND [flags]\n\nCommands:\n", to);
    for (size_t i = 0; i < N_SUBCOMMANDS; i++)
        (void)fprintf(to, "  %-10s %s\n", subcommands[i].name, subcommands[i].summary);
    (void)fputs("  help       Print this list.\n  version    Print the version.\n\n"
                "meridian COMMAND --help describes a command and its flags.\n",
                to);
}

static int dispatch(int argc, char **argv)
{
    const char *name = argc > 1 ? argv[1] : "";

    for (size_t i = 0; i < N_SUBCOMMANDS; i++)
        if (strcmp(name, subcommands[i].name) == 0)
            return subcommands[i].run(argc - 1, argv + 1);
    if (strcmp(name, "version") == 0 || strcmp(name, "--version") == 0) {
        build_info_print("meridian");
        return 0;
    }
    if (strcmp(name, "help") == 0 || strcmp(name, "--help") == 0) {
        help(stdout);
        return 0;
    }
    if (*name != '\0')
        (void)fprintf(stderr,
                      "meridian: unknown command \"%s\"\n"
                      "\n",
                      name);
    help(stderr);
    return EXIT_USAGE;
}

int main(int argc, char **argv)
{
    int rc;

    if (!standard_streams_reserve())
        return EXIT_FAILURE;
    (void)setlocale(LC_CTYPE, ""); /* widths of characters; an unknown locale leaves ASCII */
    rc = dispatch(argc, argv);
    if (fflush(stdout) == 0 && !ferror(stdout))
        return rc;
    (void)fputs("meridian: could not write to standard output\n", stderr);
    return rc != 0 ? rc : EXIT_FAILURE;
}
