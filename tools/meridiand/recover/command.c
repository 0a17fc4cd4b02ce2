#include "tools/meridiand/recover/command.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/standard_streams.h"
#include "recovery/format/verify.h"
#include "recovery/salvage/export.h"
#include "tools/meridiand/recover/arguments.h"
#include "tools/meridiand/recover/catalog_report.h"
#include "tools/meridiand/recover/display.h"

enum { EXIT_PENDING = 2, EXIT_BAD_FLAGS = 64 };

struct command_state {
    struct recover_arguments args;
    struct survivors survivors;
    struct destinations *destinations;
    struct backup_folder folder; /* its destination is NULL if none was given */
    struct backup_listing listing;
    struct recover_plan plan;
    bool pending; /* other survivors still have to export */
};

static enum status open_survivors(struct command_state *c, struct err *err)
{
    struct keyring *keys = &c->survivors.store_keys;
    enum status st = ST_OK;

    keys->admits_unencrypted = true; /* some survivors may not have been encrypted yet */
    for (size_t i = 0; i < c->args.key_files.n; i++)
        TRY(keyring_add(keys, (struct key_source){.file = c->args.key_files.items[i]}, "store",
                        err));
    for (size_t i = 0; i < c->args.key_commands.n; i++)
        TRY(keyring_add(keys, (struct key_source){.command = c->args.key_commands.items[i]},
                        "store", err));
    for (size_t i = 0; i < c->args.reports.n; i++)
        TRY(survivors_add_report(&c->survivors, c->args.reports.items[i], err));
    for (size_t i = 0; i < c->args.directories.n; i++)
        TRY(survivors_add_directory(&c->survivors, c->args.directories.items[i], err));
out:
    return st;
}

static enum status inspect(struct command_state *c, struct err *err)
{
    enum status st;

    TRY(open_survivors(c, err));
    for (size_t i = 0; i < c->survivors.n; i++) {
        (void)fputs(i > 0 ? "\n" : "", stdout);
        display_report(&c->survivors.reports[i]);
    }
    if (c->args.out != NULL) {
        TRY(survivors_save_report(&c->survivors.reports[0], c->args.out, err));
        (void)printf("The report is in %s.\n", c->args.out);
    }
out:
    return st;
}

static enum status open_destination(struct command_state *c, struct err *err)
{
    const char **ids;
    size_t n_ids;
    enum status st;

    c->destinations = destinations_new();
    for (size_t i = 0; i < c->args.destinations.n; i++)
        TRY(destinations_add(c->destinations, c->args.destinations.items[i], err));
    TRY(destinations_check(c->destinations, err));
    if (c->args.to != NULL)
        st = destinations_find(c->destinations, c->args.to, &c->folder.destination, err);
    else if (destinations_count(c->destinations) == 1)
        c->folder.destination = destinations_at(c->destinations, 0);
    else if (destinations_count(c->destinations) > 1)
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "there are several destinations: choose one with --to");
    /* Checks that it can be read, which for a cluster without an id nothing else does. */
    if (st == ST_OK && c->folder.destination != NULL)
        st = backup_list_clusters(c->folder.destination, NULL, &c->args.mem, &ids, &n_ids, err);
out:
    return st;
}

static bool blames_backup(enum status st, const struct err *err)
{
    return st == ST_REJECT && (strcmp(err->sqlstate, SQLSTATE_DATA_CORRUPTED) == 0 ||
                               strcmp(err->sqlstate, SQLSTATE_CONFIG_FILE_ERROR) == 0 ||
                               strcmp(err->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0);
}

/* G9: sets *out to the newest restorable time, unless its backups fail a verification. Regional
 * entries are left out, since this machine may be outside their residency. */
static enum status find_last_backup(struct command_state *c, tstamp *out, struct err *err)
{
    struct backup_verify_options options = {.region = "", .trust_verified = true};
    struct backup_verification result;
    enum status st;

    if (c->listing.n_intervals == 0 || c->args.full)
        return ST_OK;
    options.t = c->listing.intervals[c->listing.n_intervals - 1].to;
    st = backup_verify(&c->folder, &options, &result, err);
    if (st == ST_OK)
        *out = options.t;
    if (!blames_backup(st, err))
        return st;
    (void)printf("Warning: the earlier backups cannot be restored, so they are not used:\n  %s\n\n",
                 err->msg);
    err_clear(err);
    return ST_OK;
}

static enum status make_plan(struct command_state *c, struct err *err)
{
    struct recover_input in = {
        .reports = c->survivors.reports, .lose = c->args.lose.items, .n_lose = c->args.lose.n};
    enum status st;

    TRY(open_destination(c, err));
    TRY(open_survivors(c, err));
    in.n_reports = c->survivors.n;
    for (size_t i = 0; i < in.n_reports; i++)
        if (in.reports[i].cluster_id[0] != '\0')
            c->folder.cluster_id = in.reports[i].cluster_id;
    if (c->folder.destination != NULL && c->folder.cluster_id != NULL)
        TRY(backup_list(&c->folder, &c->args.mem, &c->listing, err));
    TRY(find_last_backup(c, &in.backed_up_to, err));
    TRY(recover_plan(&in, &c->plan, err));
    c->folder.cluster_id = c->plan.cluster_id;
    for (size_t i = 0; c->plan.method != RECOVER_IMPOSSIBLE && i < in.n_reports; i++)
        if (c->survivors.stores[i] != NULL)
            TRY(catalog_report_check_mode(&in.reports[i], c->survivors.stores[i], c->plan.cut,
                                          err));
out:
    return st;
}

static enum status check_plan(const struct command_state *c, struct err *err)
{
    if (c->plan.method == RECOVER_IMPOSSIBLE) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "the survivors hold no consistent state of all tables, and %s",
                      c->folder.destination != NULL ? "the destination has no usable backup"
                                                    : "no --destination with backups is given");
        return err_hint(err, "Add survivors or backups, or give up tables with --lose.");
    }
    return c->folder.destination != NULL
               ? recover_export_check(&c->plan, c->folder.destination, err)
               : ST_OK;
}

static enum status plan(struct command_state *c, int argc, char **argv, struct err *err)
{
    enum status st;

    TRY(make_plan(c, err));
    TRY(display_plan(&c->plan, &c->survivors, err));
    TRY(check_plan(c, err));
    (void)printf("\nPlan: %s\nNothing was changed. If the lost nodes are gone for good, run:\n"
                 "  meridian recover export --plan %s",
                 c->plan.hash, c->plan.hash);
    for (int i = 2; i < argc; i++)
        display_shell_word(argv[i]);
    (void)puts(c->folder.destination == NULL ? " --destination 'main DIRECTORY'" : "");
    if (c->args.reports.n > 0)
        (void)puts("Run it on each survivor's machine, with --data for the store there and "
                   "--report for the others.");
out:
    return st;
}

/* A finished export changes the plan, because its backup is then the last one. */
static enum status was_exported(struct command_state *c, bool *out, struct err *err)
{
    enum status st = ST_OK;

    *out = false;
    for (size_t i = 0; !*out && i < c->listing.n_entries; i++) {
        struct backup_manifest m;
        const char *hash;

        if (c->listing.entries[i].kind == BACKUP_LATEST || c->listing.entries[i].to != c->plan.cut)
            continue;
        st = backup_manifest_load(&c->folder, c->listing.entries[i].name, &c->args.mem, &m, err);
        if (blames_backup(st, err)) {
            st = ST_OK;
            continue;
        }
        TRY(st);
        hash = backup_manifest_property(&m, RECOVER_PLAN_PROPERTY);
        *out = hash != NULL && strcmp(hash, c->args.plan) == 0;
    }
out:
    return st;
}

static void print_next_steps(const struct command_state *c)
{
    char cut[BACKUP_TIME_TEXT], as_of[48] = "";

    /* A restore without a time would choose the later backups that the plan could not use. */
    for (size_t i = 0; i < c->listing.n_entries; i++)
        if (c->listing.entries[i].kind != BACKUP_LATEST && c->listing.entries[i].to > c->plan.cut)
            (void)snprintf(as_of, sizeof as_of, " AS OF SYSTEM TIME %" PRId64, c->plan.cut);
    (void)printf("The backup is complete up to %s.\n"
                 "Start a new cluster on empty directories, with a --cluster name other than "
                 "\"%s\"\nand the same --destination. Then run there:\n"
                 "  RESTORE CLUSTER FROM %s%s WITH (cluster = '%s');\n",
                 backup_time_text(c->plan.cut, cut), c->plan.cluster_name,
                 destination_name(c->folder.destination), as_of, c->folder.cluster_id);
}

static enum status export_parts(struct command_state *c, struct err *err)
{
    struct recover_export job = {.plan = &c->plan, .folder = c->folder};
    struct recover_pending pending;
    struct timespec now;
    enum status st;

    (void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail for this clock */
    job.now = (tstamp)now.tv_sec * NS_PER_S + now.tv_nsec;
    for (size_t i = 0; i < c->survivors.n; i++) {
        struct backup_totals totals;

        if (c->survivors.stores[i] == NULL)
            continue;
        (void)printf("Exporting node %" PRIu32 "...\n", c->survivors.reports[i].node);
        (void)fflush(stdout); /* an error shows at the exit */
        TRY(recover_export_part(&job, c->survivors.stores[i], &totals, err));
        (void)printf("Wrote %" PRIu64 " versions in %" PRIu64 " bytes. The store is retired.\n",
                     totals.n_records, totals.size);
    }
    TRY(recover_export_finish(&job, &pending, err));
    c->pending = pending.n > 0;
    for (size_t i = 0; i < pending.n; i++)
        (void)printf("The backup is not complete yet: export node %" PRIu32 " too.\n",
                     pending.nodes[i]);
out:
    return st;
}

static enum status retire_stores(struct command_state *c, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < c->survivors.n; i++) {
        if (c->survivors.stores[i] == NULL)
            continue;
        TRY(survivor_bar(c->survivors.stores[i], err));
        (void)printf("This plan was exported already. The store of node %" PRIu32 " is retired.\n",
                     c->survivors.reports[i].node);
    }
out:
    return st;
}

static enum status export_plan(struct command_state *c, struct err *err)
{
    enum status st;
    bool done;

    TRY(make_plan(c, err));
    TRY(check_plan(c, err));
    TRY(was_exported(c, &done, err));
    if (!done && strcmp(c->args.plan, c->plan.hash) != 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "these survivors, backups and flags do not give plan %.40s", c->args.plan);
        return err_hint(err, "Nothing was changed. Run \"meridian recover plan\" with the same "
                             "flags, and read what it would lose.");
    }
    TRY(done ? retire_stores(c, err) : export_parts(c, err));
    if (!c->pending)
        print_next_steps(c);
out:
    return st;
}

static enum status run(struct command_state *c, int argc, char **argv, struct err *err)
{
    switch (c->args.verb) {
    case RECOVER_VERB_INSPECT:
        return inspect(c, err);
    case RECOVER_VERB_PLAN:
        return plan(c, argc, argv, err);
    case RECOVER_VERB_EXPORT:
        return export_plan(c, err);
    case RECOVER_VERB_HELP:
        break;
    }
    recover_arguments_help(stdout);
    return ST_OK;
}

static void print_error(const struct err *err)
{
    (void)fflush(stdout); /* so that the error comes last */
    print_failure("meridian recover", err);
}

int recover_command(int argc, char **argv)
{
    struct command_state *c = xcalloc(1, sizeof *c);
    struct err err;
    int code;

    if (recover_arguments_parse(argc, argv, &c->args, &err) != ST_OK) {
        (void)err_hint(&err, "meridian recover --help lists the commands and flags.");
        print_error(&err);
        code = EXIT_BAD_FLAGS;
    } else if (run(c, argc, argv, &err) != ST_OK) {
        print_error(&err);
        code = EXIT_FAILURE;
    } else {
        code = c->pending ? EXIT_PENDING : EXIT_SUCCESS;
    }
    recover_plan_fini(&c->plan);
    survivors_close(&c->survivors);
    destinations_free(c->destinations);
    recover_arguments_fini(&c->args);
    free(c);
    return fflush(stdout) == 0 || code != EXIT_SUCCESS ? code : EXIT_FAILURE;
}
