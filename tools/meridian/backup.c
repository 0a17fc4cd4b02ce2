/*
 * This program links nothing of the server, so the commands that read backup files run as
 * "meridiand backup" (tools/meridiand/backup_command.c).
 */
#include "tools/meridian/backup.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/meridian/backup_drill.h"
#include "tools/meridian/offline.h"

enum { EXIT_USAGE = 64 };

static int run_in_server(int argc, char **argv)
{
    return offline_run("backup", argc, argv);
}

static const struct {
    const char *name, *summary;
    int (*run)(int argc, char **argv); /* argv[0] is the command's name */
} commands[] = {
    {"list", "List the backups in a destination and the restorable intervals.", run_in_server},
    {"verify", "Check every file of a backup and compare its digests.", run_in_server},
    {"schema", "Print the schema that a full backup holds, as SQL.", run_in_server},
    {"drill", "Restore into a scratch cluster, check it, and report the time and the loss.",
     cmd_backup_drill},
    {"keygen", "Create a key file for encrypted backups.", run_in_server},
};
enum { N_COMMANDS = sizeof commands / sizeof commands[0] };

static void help(FILE *to)
{
    (void)fputs("usage: meridian backup COMMAND [flags]\n\n"
                "Works on the files of backups. No cluster has to be running.\n\nCommands:\n",
                to);
    for (size_t i = 0; i < N_COMMANDS; i++)
        (void)fprintf(to, "  %-8s %s\n", commands[i].name, commands[i].summary);
    (void)fputs("\nmeridian backup COMMAND --help describes a command and its flags.\n", to);
}

int cmd_backup(int argc, char **argv)
{
    const char *name = argc > 1 ? argv[1] : "";

    for (size_t i = 0; i < N_COMMANDS; i++)
        if (strcmp(name, commands[i].name) == 0)
            return commands[i].run(argc - 1, argv + 1);
    if (strcmp(name, "--help") == 0 || strcmp(name, "help") == 0) {
        help(stdout);
        return EXIT_SUCCESS;
    }
    if (*name != '\0')
        (void)fprintf(stderr, "meridian backup: unknown command \"%s\"\n\n", name);
    help(stderr);
    return EXIT_USAGE;
}
