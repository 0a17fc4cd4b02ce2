/* Checks staged objects against their source before they are published (RT9). */
#include <inttypes.h>
#include <stdlib.h>

#include "base/text.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/function.h"
#include "sql/catalog/names.h"
#include "sql/parse/index_options.h"
#include "sql/recovery/restore/compare.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/digest.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/session_dump.h"
#include "sql/recovery/table_restore.h"

enum { SHOWN_BYTES = 400 };

/* Definitions */

struct side {
    struct restore_run *run;
    struct definitions texts;
    struct definitions calls; /* which object calls which function */
    const struct dump_options *printing;
    const struct object *caller;
    restore_omitted_fn is_omitted; /* NULL: nothing is */
    const void *arg;
};

/* An index is printed with a time zone whenever the body of its function does not bind. That may be
 * so on one side only while a schema lacks its name. */
static const char *without_zone(const char *sql, struct arena *mem)
{
    const char *option = strstr(sql, " WITH (" OPTION_TIME_ZONE " = '");
    const char *end = option != NULL ? strstr(option, "')") : NULL;

    return end == NULL ? sql
                       : arena_printf(mem, "%.*s%s", (int)(option - sql), sql, end + strlen("')"));
}

static void add_call(void *arg, const struct object *needed)
{
    static const struct search_path none;
    struct side *side = arg;
    const struct catalog *c = side->printing->catalog;
    struct arena *mem = &side->run->mem;

    if (needed->function != NULL)
        *ARRAY_PUSH(&side->calls) =
            arena_printf(mem, "a call of %s(%s) in %s", names_show_full(c, needed, mem),
                         function_types_text(c, &none, needed->function, ", ", mem),
                         names_show_full(c, side->caller, mem));
}

static void add_statement(void *arg, const struct dump_statement *statement)
{
    static const char replaces[] = "CREATE OR REPLACE ";
    struct side *side = arg;
    struct dump_statement compared = *statement;

    /* Which function of a cycle needs a stand-in depends on the order of their ids. */
    if (statement->is_stand_in)
        return;
    if (strncmp(statement->sql, replaces, strlen(replaces)) == 0)
        compared.sql =
            arena_printf(&side->run->mem, "CREATE %s", statement->sql + strlen(replaces));
    if (statement->of != NULL && statement->of != side->caller &&
        statement->of->extension == NULL && statement->of->kind != OBJECT_SCHEMA &&
        strncmp(statement->sql, "CREATE", strlen("CREATE")) == 0) {
        side->caller = statement->of;
        dump_each_need(side->printing, side->caller, add_call, side);
    }
    if (side->run->request.schema != 0 && statement->index != NULL)
        compared.sql = without_zone(statement->sql, &side->run->mem);
    if (side->is_omitted == NULL || !side->is_omitted(side->arg, statement))
        definitions_add(&side->texts, &compared, &side->run->mem);
}

/* Placement is left out, because a policy of the cluster may rightly become the table's own. */
static void print_side(struct side *side, struct catalog *c, const struct object *const *objects,
                       size_t n)
{
    struct restore_run *run = side->run;
    struct dump_options o = restore_dump_options(run);
    struct session_names saved;

    o.catalog = c;
    o.emit = add_statement;
    o.arg = side;
    o.omit_placement = true;
    o.rows_follow = false;
    side->printing = &o;
    o.skipped = run->request.skipped;
    o.n_skipped = c == run->named ? run->request.n_skipped : 0;
    session_enter_catalog(run->session, c, &saved);
    if (run->request.kind == RESTORE_DATABASE)
        dump_database_contents(&o);
    else
        dump_objects(&o, objects, n);
    side->printing = NULL;
    session_leave_catalog(run->session, &saved);
}

static void warn_of_difference(void *arg, const char *text, bool is_restored)
{
    struct restore_run *run = arg;
    struct buf line = {0};
    const char *staging = arena_printf(&run->mem, "%s_", staging_database(run->job, &run->mem));
    const char *at = text;

    /* It becomes one line without the staging schemas, and is cut before a character. */
    for (; *at != '\0' && (line.len < SHOWN_BYTES || (*at & 0xC0) == 0x80); at++) {
        if (strncmp(at, staging, strlen(staging)) == 0 && strchr(at, '.') != NULL)
            at = strchr(at, '.');
        else if (*at != '\n' && *at != ' ')
            buf_put_u8(&line, (uint8_t)*at);
        else if (at[1] != '\n' && at[1] != ' ')
            buf_put_u8(&line, ' ');
    }
    restore_warn(run, "a definition differs; only the %s has: %s%s",
                 is_restored ? "restored schema" : "source", buf_finish(&line, &run->mem),
                 *at != '\0' ? " ..." : "");
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Equal texts bind to another function if an overload was added later. A call that only the source
 * has belongs to something that was left out, with a warning of its own. */
static void warn_of_new_calls(struct restore_run *run, struct definitions *source,
                              struct definitions *restored)
{
    if (source->n > 0)
        qsort(source->items, source->n, sizeof *source->items, by_text);
    if (restored->n > 0)
        qsort(restored->items, restored->n, sizeof *restored->items, by_text);
    for (size_t i = 0, k = 0; i < restored->n; i++) {
        const char *call = restored->items[i];

        while (k < source->n && strcmp(source->items[k], call) < 0)
            k++;
        if ((k == source->n || strcmp(source->items[k], call) != 0) &&
            (i == 0 || strcmp(restored->items[i - 1], call) != 0))
            warn_of_difference(run, call, true);
    }
}

enum status restore_verify_definitions(struct restore_run *run, restore_omitted_fn is_omitted,
                                       const void *arg, struct err *err)
{
    size_t n, n_staged = 0;
    const struct object **objects = restore_named_objects(run, &n);
    struct side source = {.run = run, .is_omitted = is_omitted, .arg = arg};
    struct side restored = {.run = run};
    enum status st;

    print_side(&source, run->named, objects, n);
    TRY(session_catalog(run->session, err));
    for (size_t i = 0; i < n; i++) {
        const struct catalog *now = run->session->catalog;
        const struct object *o = objects[i];

        objects[n_staged] = o->extension != NULL ? extension_installed(now, o->extension->of)
                                                 : restore_namesake(run->named, o, now, &run->mem);
        n_staged += objects[n_staged] != NULL;
    }
    print_side(&restored, run->session->catalog, objects, n_staged);
    definitions_compare(&source.texts, &restored.texts, warn_of_difference, run);
    warn_of_new_calls(run, &source.calls, &restored.calls);
out:
    ARRAY_FINI(&source.calls);
    ARRAY_FINI(&restored.calls);
    ARRAY_FINI(&source.texts);
    ARRAY_FINI(&restored.texts);
    return st;
}

/* Rows */

static bool count_row(void *arg, const struct datum *values, size_t n)
{
    (void)values, (void)n;
    ++*(uint64_t *)arg;
    return true;
}

/* A fault is no reason to withhold the rows: the source may have had it, as after the change of a
 * function. The warning shows no values, since they may have a residency. */
static enum status check_table(struct restore_run *run, const char *staged, const char *shown,
                               struct err *err)
{
    uint64_t n_faults = 0;
    const struct sql_sink sink = {.arg = &n_faults, .row = count_row};
    enum status st =
        session_run(run->session, arena_printf(&run->mem, "CHECK TABLE %s", staged), &sink, err);

    if (st == ST_OK && n_faults > 0)
        restore_warn(run, "table %s is restored with %" PRIu64 " fault%s; CHECK TABLE lists them",
                     shown, n_faults, n_faults == 1 ? "" : "s");
    if (st != ST_REJECT)
        return st;
    restore_warn(run, "table %s could not be checked: CHECK TABLE fails with %s", shown,
                 err->sqlstate);
    return job_task_check(run->task, err);
}

static bool has_rows(const struct restore_run *run, const struct object *o)
{
    return o->table != NULL && o->table->partitioning == NULL && !o->table->unpopulated &&
           restore_includes(&run->request, run->then, o);
}

static enum status begin_check(struct restore_run *run, const struct object *o, struct err *err)
{
    job_task_progress(
        run->task, run->n_rows,
        arena_printf(&run->mem, "the check of %s", names_show_full(run->then, o, &run->mem)));
    return job_task_check(run->task, err);
}

enum status restore_verify_digests(struct restore_run *run, struct err *err)
{
    const struct catalog *then = run->then;
    struct restore_comparison c = {
        .space = run->db->opts.space, .stop = job_task_stop_flag(run->task), .source = run->source};
    enum status st = ST_OK;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        const struct object *staged;

        if (!has_rows(run, o))
            continue;
        TRY(begin_check(run, o, err));
        TRY(restore_find_staged(run, o->id, &staged, err));
        c.tables = (struct mapping_options){run->source->all, run->session->catalog, o->table,
                                            staged->table, &run->request};
        TRY(restore_compare_digests(&c, err));
    }
out:
    return st;
}

enum status restore_verify_constraints(struct restore_run *run, struct err *err)
{
    const struct catalog *then = run->then;
    enum status st = ST_OK;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        uint64_t n_rows = 0;
        const struct sql_sink sink = {.arg = &n_rows, .row = count_row};
        const char *staged;

        if (!has_rows(run, o))
            continue;
        staged = names_show_full(run->named, catalog_object_by_id(run->named, o->id), &run->mem);
        TRY(begin_check(run, o, err));
        TRY(session_run(run->session, arena_printf(&run->mem, "SELECT 1 FROM %s LIMIT 1", staged),
                        &sink, err));
        if (n_rows > 0)
            TRY(check_table(run, staged, names_show_full(then, o, &run->mem), err));
    }
out:
    return st;
}
