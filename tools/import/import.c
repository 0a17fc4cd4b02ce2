#include "tools/import/import.h"

#include "tools/import/error.h"
#include "tools/import/follow/move.h"
#include "tools/import/load.h"
#include "tools/import/report.h"
#include "tools/import/tables.h"
#include "tools/import/translate.h"
#include "tools/import/verify.h"

enum { EXIT_NO_CONNECTION = 2, EXIT_INCOMPLETE = 3, EXIT_USAGE = 64 };

static enum status check_verification(const struct import_plan *p, struct err *err)
{
    for (size_t i = 0; i < p->tables.n; i++) {
        if (verify_matches(p->tables.items[i]))
            continue;
        (void)import_error(err, "table %s differs from its sources", p->tables.items[i]->name);
        return err_hint(err, "Check whether another session wrote to it. To start over, empty the "
                             "table with TRUNCATE.");
    }
    return ST_OK;
}

/* Sets *out_complete if no row was rejected and all defaults and constraints are in force. */
static enum status run(struct mrd_conn *c, struct import_plan *p, bool *out_complete,
                       struct err *err)
{
    size_t n_notes_printed = 0, n_failed_keys;
    enum status st;

    TRY(tables_prepare(c, p, err));
    report_notes(p, &n_notes_printed);
    TRY(load_sources(p, err));
    TRY(load_recheck_live_sources(p, err));
    TRY(verify_tables(p, err));
    TRY(report_result(c, p, err));
    TRY(check_verification(p, err));
    TRY(tables_finish(c, p, &n_failed_keys, err));
    report_notes(p, &n_notes_printed);
    *out_complete = n_failed_keys == 0 && !p->loses_meaning;
    for (size_t i = 0; i < p->tables.n; i++)
        *out_complete &= p->tables.items[i]->n_rejected == 0;
out:
    return st;
}

static int import(const struct import_options *options)
{
    struct mrd_conn *c = NULL;
    struct import_plan plan = {0};
    bool complete = true;
    struct err err;
    enum status st;

    /* Connecting first saves reading large files only to find that the destination is wrong. */
    if (!options->dry_run)
        TRY(destination_connect(options->to, &c, &err));
    if (options->action != ACTION_IMPORT) {
        st = move_run(c, options, &complete, &err);
        goto out;
    }
    TRY(import_plan_init(&plan, options, &err));
    TRY(translate_plan(&plan, &err));
    if (options->dry_run)
        report_schema(&plan);
    else
        TRY(run(c, &plan, &complete, &err));
out:
    import_plan_fini(&plan);
    mrd_close(c);
    if (st == ST_OK)
        return complete ? EXIT_SUCCESS : EXIT_INCOMPLETE;
    report_error(&err);
    return strcmp(err.sqlstate, SQLSTATE_CONNECTION_FAILURE) == 0 ? EXIT_NO_CONNECTION
                                                                  : EXIT_FAILURE;
}

int cmd_import(int argc, char **argv)
{
    struct import_options options;
    struct err err;
    enum status st = import_options_parse(&options, argc, argv, &err);
    int code = st == ST_NOTFOUND ? EXIT_SUCCESS : EXIT_USAGE;

    if (st == ST_OK)
        code = import(&options);
    else if (st != ST_NOTFOUND)
        report_error(&err);
    import_options_fini(&options);
    return code;
}
