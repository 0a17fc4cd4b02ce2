#include "tools/meridiand/backup_command.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "base/keyring.h"
#include "base/standard_streams.h"
#include "recovery/format/fence.h"
#include "recovery/format/verify.h"
#include "sql/recovery/cluster_restore/switch_back.h"
#include "sql/recovery/schema_script.h"
#include "tools/meridiand/config_file.h"

enum { EXIT_DAMAGED = 1, EXIT_USAGE = 64, EXIT_FAILED = 70 };
enum { TAKES_DESTINATION = 1, TAKES_TIME = 2, TAKES_RECORD = 4 };

struct request {
    struct arena mem;
    struct destinations *destinations;
    struct destination *destination;
    const char *argument;   /* the destination's name, or keygen's file; may be NULL */
    const char *cluster_id; /* may be NULL */
    tstamp t;
    bool record, help;
};

struct command {
    const char *name, *arguments, *description;
    int flags; /* TAKES_* */
    enum status (*run)(struct request *rq, struct err *err);
};

static void print_entry(const struct backup_entry *e)
{
    char from[BACKUP_TIME_TEXT], to[BACKUP_TIME_TEXT], when[BACKUP_TIME_TEXT];

    (void)printf("  %-11s  %-32s  %-32s  %12" PRIu64 "  %s%.19s\n", backup_kind_name(e->kind),
                 e->kind == BACKUP_FULL ? "-" : backup_time_text(e->from, from),
                 backup_time_text(e->to, to), e->size, e->failed != 0 ? "FAILED " : "",
                 e->failed != 0     ? backup_time_text(e->failed, when)
                 : e->verified != 0 ? backup_time_text(e->verified, when)
                                    : "never");
}

static void print_fence(const struct backup_folder *folder, struct arena *mem)
{
    char time[BACKUP_TIME_TEXT];
    struct backup_fence fence;
    struct switch_back back = {0};
    struct err no_fence;

    if (backup_fence_read(folder, mem, &fence, &no_fence) != ST_OK || fence.successor[0] == '\0') {
        if (!switch_back_lacks_backup(folder, mem, &back))
            return;
        fence = (struct backup_fence){.restored_to = back.restored_to, .successor = back.successor};
    }
    (void)printf("fenced: cluster %s took over as of %s\n", fence.successor,
                 backup_time_text(fence.restored_to, time));
    if (back.at != 0)
        (void)printf("no backup since the switch back at %s: those of cluster %s have the later "
                     "state\n",
                     backup_time_text(back.at, time), back.successor_id);
}

static void print_listing(const struct backup_folder *folder, const struct backup_listing *l,
                          struct arena *mem)
{
    char from[BACKUP_TIME_TEXT], to[BACKUP_TIME_TEXT];
    const struct backup_listing sound = backup_listing_sound(l, mem);
    struct backup_manifest newest;

    (void)printf("cluster %s", l->cluster_id);
    /* The name is a courtesy: listing must work without the key. */
    if (backup_manifest_load(folder, l->entries[l->n_entries - 1].name, mem, &newest, NULL) ==
        ST_OK)
        (void)printf(" (%s)", newest.cluster_name);
    (void)printf("\n  %-11s  %-32s  %-32s  %12s  %s\n", "kind", "from", "to", "bytes", "verified");
    for (size_t i = 0; i < l->n_entries; i++)
        if (!l->entries[i].superseded)
            print_entry(&l->entries[i]);
    for (size_t i = 0; i < sound.n_intervals; i++)
        (void)printf("restorable from %s to %s\n", backup_time_text(sound.intervals[i].from, from),
                     backup_time_text(sound.intervals[i].to, to));
    if (sound.n_intervals == 0)
        (void)puts("nothing is restorable: there is no sound full backup");
    print_fence(folder, mem);
}

static enum status choose_folder(struct request *rq, struct backup_folder *out, struct err *err)
{
    *out = (struct backup_folder){.destination = rq->destination};
    return backup_choose_cluster(rq->destination, rq->cluster_id, NULL, NULL, &rq->mem,
                                 &out->cluster_id, err);
}

static enum status list(struct request *rq, struct err *err)
{
    struct backup_folder folder = {.destination = rq->destination};
    const char **ids = &folder.cluster_id;
    size_t n = 1, n_printed = 0;
    enum status st;

    if (rq->cluster_id != NULL)
        TRY(choose_folder(rq, &folder, err));
    else
        TRY(backup_list_clusters(rq->destination, NULL, &rq->mem, &ids, &n, err));
    for (size_t i = 0; i < n; i++) {
        struct backup_listing listing;

        folder.cluster_id = ids[i];
        TRY(backup_list(&folder, &rq->mem, &listing, err));
        if (listing.n_entries == 0)
            continue;
        (void)fputs(n_printed++ > 0 ? "\n" : "", stdout);
        print_listing(&folder, &listing, &rq->mem);
    }
    if (n_printed == 0)
        (void)printf("no backups in %s\n", destination_location(rq->destination, 0));
out:
    return st;
}

static tstamp wall_clock(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail for this clock */
    return now.tv_sec * (tstamp)NS_PER_S + now.tv_nsec;
}

static enum status verify(struct request *rq, struct err *err)
{
    struct backup_verification result;
    struct backup_folder folder;
    char text[BACKUP_TIME_TEXT];
    enum status st;

    TRY(choose_folder(rq, &folder, err));
    st = backup_verify(&folder, &(struct backup_verify_options){.t = rq->t}, &result, err);
    if (rq->record && result.damaged[0] != '\0' &&
        backup_record_verification(&folder, &result, wall_clock(), NULL) != ST_OK)
        (void)fputs("meridian backup: the failure could not be recorded\n", stderr);
    if (st != ST_OK)
        return st;
    (void)printf("verified cluster %s as of %s\n", folder.cluster_id,
                 backup_time_text(result.t, text));
    (void)printf("backups: %" PRIu64 ", files: %" PRIu64 ", bytes: %" PRIu64 ", digests: %" PRIu64
                 ", keys: %" PRIu64 "\n",
                 result.n_backups, result.n_files, result.size, result.n_digests, result.n_rows);
    if (result.compared != result.t)
        (void)printf("all checksums hold; %s%s\n",
                     result.compared == 0 ? "no backup has digests to compare the rows with"
                                          : "the rows were compared with digests as of ",
                     result.compared == 0 ? "" : backup_time_text(result.compared, text));
    if (rq->record)
        TRY(backup_record_verification(&folder, &result, wall_clock(), err));
out:
    return st;
}

static enum status schema(struct request *rq, struct err *err)
{
    struct backup_listing listing;
    struct backup_manifest full;
    struct backup_folder folder;
    struct backup_chain chain;
    char text[BACKUP_TIME_TEXT];
    enum status st;

    TRY(choose_folder(rq, &folder, err));
    TRY(backup_list(&folder, &rq->mem, &listing, err));
    TRY(backup_chain_at(&listing, rq->t, &rq->mem, &chain, err));
    TRY(backup_manifest_load(&folder, chain.entries[0]->name, &rq->mem, &full, err));
    if (full.schema_sql[0] == '\0')
        (void)printf("-- The full backup of %s records no schema.\n",
                     backup_time_text(full.to, text));
    else
        (void)printf("-- The schema as of %s\n%s\n", backup_time_text(full.to, text),
                     schema_script_from_text(full.schema_sql, &rq->mem));
out:
    return st;
}

static enum status keygen(struct request *rq, struct err *err)
{
    char id[KEYRING_ID_TEXT];
    enum status st = keyring_create(rq->argument, "backup", id, err);

    if (st == ST_OK)
        (void)printf("Wrote key %s to %s.\nKeep a copy outside the cluster: backups cannot be "
                     "read without it.\n",
                     id, rq->argument);
    return st;
}

static const struct command commands[] = {
    {"list", "[NAME]",
     "Lists the backups in destination NAME and the intervals that can be restored. It needs no\n"
     "key, and checks no file: verify does. NAME may be omitted if only one destination is\n"
     "configured.",
     TAKES_DESTINATION, list},
    {"verify", "[NAME]",
     "Reads every file that a restore from destination NAME would need, checks it, rebuilds the\n"
     "data and compares it with the digests that were taken from another replica.",
     TAKES_DESTINATION | TAKES_TIME | TAKES_RECORD, verify},
    {"schema", "[NAME]", "Prints the schema that the newest full backup in destination NAME holds.",
     TAKES_DESTINATION | TAKES_TIME, schema},
    {"keygen", "FILE",
     "Creates FILE with a new random key, for the key=FILE option of a destination. An existing\n"
     "file is never replaced.",
     0, keygen},
};

static void print_help(const struct command *c)
{
    (void)printf("usage: meridian backup %s%s %s\n\n%s\n\n", c->name,
                 c->flags != 0 ? " [flags]" : "", c->arguments, c->description);
    if (c->flags & TAKES_DESTINATION)
        (void)puts("  --config FILE       Take the destinations from a node's configuration file.\n"
                   "  --destination SPEC  A destination, as for meridiand; may be repeated.\n"
                   "  --cluster-id ID     The cluster, or the beginning of its id, if there are "
                   "several.");
    if (c->flags & TAKES_TIME)
        (void)puts(
            "  --as-of TIME        The time to restore to, such as \"2026-01-31 12:00:00+00\"\n"
            "                      (default: the newest one).");
    if (c->flags & TAKES_RECORD)
        (void)puts("  --record            Store the result in the destination, for SHOW BACKUPS "
                   "and retention.");
    (void)printf("%sExit codes: 0 success; %s64 invalid flags; 70 any other failure.\n",
                 c->flags != 0 ? "\n" : "", c->flags != 0 ? "1 a backup is damaged; " : "");
}

static enum status take_config_line(void *arg, const struct config_line *line, struct err *err)
{
    if (strcmp(line->name, "destination") != 0)
        return ST_OK;
    return destinations_add(arg, line->value != NULL ? line->value : "", err);
}

static enum status take_flag(struct request *rq, const struct command *c, int flag,
                             const char *word, struct err *err)
{
    int needs = flag == 't' ? TAKES_TIME : flag == 'r' ? TAKES_RECORD : TAKES_DESTINATION;

    if (flag == 'h') {
        rq->help = true;
        return ST_OK;
    }
    if (flag == '?' || flag == ':')
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       flag == ':' ? "flag \"%.*s\" requires a value" : "unknown flag \"%.*s\"",
                       (int)strcspn(word, "="), word);
    if (!(c->flags & needs))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "flag \"--%s\" does not apply to \"%s\"", word, c->name);
    if (flag == 'i')
        rq->cluster_id = optarg;
    rq->record = rq->record || flag == 'r';
    return flag == 'c'   ? config_file_read(optarg, take_config_line, rq->destinations, err)
           : flag == 'd' ? destinations_add(rq->destinations, optarg, err)
           : flag == 't' ? backup_time_parse(optarg, &rq->t, err)
                         : ST_OK;
}

static enum status choose_destination(struct request *rq, struct err *err)
{
    size_t n = destinations_count(rq->destinations);

    if (n == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "no destination is configured; use --destination \"NAME LOCATION\", or "
                       "--config with a file that has one");
    if (rq->argument != NULL)
        return destinations_find(rq->destinations, rq->argument, &rq->destination, err);
    if (n > 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "%zu destinations are configured; name one of them", n);
    rq->destination = destinations_at(rq->destinations, 0);
    return ST_OK;
}

static enum status parse(struct request *rq, const struct command *c, int argc, char **argv,
                         struct err *err)
{
    static const struct option flags[] = {{"config", required_argument, NULL, 'c'},
                                          {"destination", required_argument, NULL, 'd'},
                                          {"cluster-id", required_argument, NULL, 'i'},
                                          {"as-of", required_argument, NULL, 't'},
                                          {"record", no_argument, NULL, 'r'},
                                          {"help", no_argument, NULL, 'h'},
                                          {0}};
    enum status st = ST_OK;
    int flag, i = 0;

    opterr = 0;
    while (!rq->help && (flag = getopt_long(argc, argv, ":", flags, &i)) != -1)
        TRY(take_flag(rq, c, flag, flag == '?' || flag == ':' ? argv[optind - 1] : flags[i].name,
                      err));
    if (rq->help)
        return ST_OK;
    rq->argument = optind < argc ? argv[optind] : NULL;
    if (argc - optind > 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "too many arguments");
    if (c->flags & TAKES_DESTINATION)
        TRY(choose_destination(rq, err));
    else if (rq->argument == NULL)
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s is required",
                     c->arguments);
out:
    return st;
}

static int run(const struct command *c, int argc, char **argv)
{
    struct request rq = {.destinations = destinations_new(), .t = BACKUP_NEWEST};
    int code = EXIT_SUCCESS;
    struct err err;

    arena_init(&rq.mem, 0);
    if (parse(&rq, c, argc, argv, &err) != ST_OK) {
        if (err.hint[0] == '\0')
            (void)err_hint(&err, "meridian backup %s --help lists the flags", c->name);
        code = EXIT_USAGE;
    } else if (rq.help) {
        print_help(c);
    } else if (c->run(&rq, &err) != ST_OK) {
        code = strcmp(err.sqlstate, SQLSTATE_DATA_CORRUPTED) == 0 ? EXIT_DAMAGED : EXIT_FAILED;
    } else if (fflush(stdout) != 0 || ferror(stdout)) {
        (void)err_set(&err, ST_REJECT, SQLSTATE_IO_ERROR, "could not write to standard output");
        code = EXIT_FAILED;
    }
    if (code != EXIT_SUCCESS)
        print_failure("meridian backup", &err);
    destinations_free(rq.destinations);
    arena_fini(&rq.mem);
    return code;
}

int backup_command(int argc, char **argv)
{
    for (size_t i = 0; argc > 1 && i < sizeof commands / sizeof commands[0]; i++)
        if (strcmp(argv[1], commands[i].name) == 0)
            return run(&commands[i], argc - 1, argv + 1);
    (void)fputs("meridiand: \"meridian backup --help\" lists the backup commands\n", stderr);
    return EXIT_USAGE;
}
