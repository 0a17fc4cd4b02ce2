/* Checks staged objects against their source before they are published (RT9). */
#include <inttypes.h>
#include <stdlib.h>

#include "base/text.h"
#include "sql/bind/refs.h"
#include "sql/bind/stored_settings.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/function.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/role_setting.h"
#include "sql/catalog/roles.h"
#include "sql/ddl/ddl_ask.h"
#include "sql/parse/index_options.h"
#include "sql/recovery/restore/compare.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/digest.h"
#include "sql/recovery/restore/owner_path.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/session_dump.h"
#include "sql/recovery/table_restore.h"

enum { SHOWN_BYTES = 400 };
#define CALL_OF "a call of "

/* Definitions */

struct side {
    struct restore_run *run;
    struct definitions texts;
    struct definitions calls; /* which object calls which function, or uses which column */
    /* At the source, the calls of objects that lack a part. In the restored schema, the calls that
     * other overloads would get instead. */
    struct definitions excused, rivals;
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

static const char *call_text(const struct side *side, const struct object *function)
{
    static const struct search_path none;
    const struct catalog *c = side->printing->catalog;
    struct arena *mem = &side->run->mem;

    return arena_printf(mem, CALL_OF "%s(%s) in %s", names_show_full(c, function, mem),
                        function_types_text(c, &none, function->function, ", ", mem),
                        names_show_full(c, side->caller, mem));
}

static void add_call(void *arg, const struct object *needed)
{
    struct side *side = arg;
    const struct object *const *overloads;
    size_t n;

    if (needed->function == NULL)
        return;
    *ARRAY_PUSH(&side->calls) = call_text(side, needed);
    overloads = catalog_functions(side->printing->catalog, needed->schema, needed->name, &n);
    for (size_t i = 0; side->is_omitted == NULL && i < n; i++) {
        if (overloads[i]->id != needed->id)
            *ARRAY_PUSH(&side->rivals) = call_text(side, overloads[i]);
    }
}

/* A column that was added to a table in use may take a bare name, or join in a NATURAL JOIN. */
static void add_column_uses(struct side *side)
{
    const struct catalog *c = side->printing->catalog;
    const struct refs all = refs_of(c, side->caller);
    struct arena *mem = &side->run->mem;

    for (size_t i = 0; side->run->request.kind == RESTORE_TABLES && i < all.n; i++) {
        const struct table *t = catalog_table_by_id(c, all.items[i].id);

        for (size_t k = 0; t != NULL && !is_staging_name(t->schema_name) && k < t->n_columns; k++) {
            if (t->columns[k].id == all.items[i].column && !t->columns[k].hidden)
                *ARRAY_PUSH(&side->calls) =
                    arena_printf(mem, "a use of column %s of table %s.%s in %s", t->columns[k].name,
                                 t->schema_name, t->name, names_show_full(c, side->caller, mem));
        }
    }
}

static void excuse_call(void *arg, const struct object *needed)
{
    struct side *side = arg;

    if (needed->function != NULL)
        *ARRAY_PUSH(&side->excused) = call_text(side, needed);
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
        add_column_uses(side);
    }
    if (side->run->request.n_schemas > 0 && statement->index != NULL)
        compared.sql = without_zone(statement->sql, &side->run->mem);
    if (side->is_omitted == NULL || !side->is_omitted(side->arg, statement))
        definitions_add(&side->texts, &compared, &side->run->mem);
    else if (statement->of == side->caller)
        dump_each_need(side->printing, side->caller, excuse_call, side);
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
    o.postpones_domain_parts = true;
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

const char *restore_on_one_line(struct restore_run *run, const char *text)
{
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
    buf_printf(&line, "%s", *at != '\0' ? " ..." : "");
    return buf_finish(&line, &run->mem);
}

static void warn_of_difference(void *run, const char *text, bool is_restored)
{
    restore_warn(run, "a definition differs; only the %s has: %s",
                 is_restored ? "restored schema" : "source", restore_on_one_line(run, text));
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void sort_calls(struct definitions *calls)
{
    if (calls->n > 0)
        qsort(calls->items, calls->n, sizeof *calls->items, by_text);
}

static bool has_call(const struct definitions *sorted, const char *call)
{
    return sorted->n > 0 &&
           bsearch(&call, sorted->items, sorted->n, sizeof *sorted->items, by_text) != NULL;
}

/* Is it the call of a name that the caller did not use for any function of a user? */
static bool replaces_builtin(const struct definitions *source, const char *call)
{
    const char *arguments = strchr(call, '('), *caller = strstr(call, ") in ");

    if (strncmp(call, CALL_OF, strlen(CALL_OF)) != 0)
        return false;
    for (size_t i = 0; i < source->n; i++) {
        if (strncmp(source->items[i], call, (size_t)(arguments - call) + 1) == 0 &&
            same_text(strstr(source->items[i], ") in "), caller))
            return false;
    }
    return true;
}

static enum status refuse_call(struct restore_run *run, const char *call, const char *as,
                               struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_AMBIGUOUS_FUNCTION, "%s would %s",
                  restore_on_one_line(run, call), as);
    return err_hint(err, "Rename the other overload until the caller is restored. If both are "
                         "restored, first restore the database WITH (skip = 'caller').");
}

/* Equal texts bind to another function if an overload was added later. That is refused if the
 * function that was meant exists, and reported otherwise. A call that only the source has belongs
 * to something that was left out, with a warning of its own. */
static enum status compare_calls(struct side *source, struct side *restored, struct err *err)
{
    const struct definitions *calls = &restored->calls;

    sort_calls(&source->calls);
    sort_calls(&source->excused);
    sort_calls(&restored->calls);
    for (size_t i = 0; i < restored->rivals.n; i++) {
        const char *call = restored->rivals.items[i];

        if (!has_call(&source->calls, call) || has_call(calls, call) ||
            has_call(&source->excused, call))
            continue;
        return refuse_call(source->run, call, "be restored as a call of another overload", err);
    }
    for (size_t i = 0; i < calls->n; i++) {
        if (has_call(&source->calls, calls->items[i]) ||
            (i > 0 && strcmp(calls->items[i - 1], calls->items[i]) == 0))
            continue;
        if (replaces_builtin(&source->calls, calls->items[i]))
            return refuse_call(source->run, calls->items[i], "replace one of a built-in overload",
                               err);
        warn_of_difference(source->run, calls->items[i], true);
    }
    return ST_OK;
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
    TRY(compare_calls(&source, &restored, err));
out:
    ARRAY_FINI(&source.excused);
    ARRAY_FINI(&restored.rivals);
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

struct faults_found {
    uint64_t n;
    bool has_misplaced_row;
};

static bool note_fault(void *arg, const struct datum *values, size_t n)
{
    struct faults_found *found = arg;

    found->n++;
    found->has_misplaced_row |=
        n > 0 && !values[0].null && bytes_eq(values[0].s, bytes_str(ASK_PARTITION_CONSTRAINT));
    return true;
}

/* Returns the zone in which a partition key above the table was created, if the key reads it. */
static const char *zone_of_bounds(struct restore_run *run, const struct table *t)
{
    const struct bind_options opts = {
        .catalog = run->then, .env = session_env(run->session), .mem = &run->mem};
    const char *zone = NULL;
    struct session_names saved;

    session_enter_catalog(run->session, run->then, &saved);
    while (zone == NULL && (t = partition_parent(run->then, t)) != NULL)
        zone = stored_partition_zone(&opts, t);
    session_leave_catalog(run->session, &saved);
    return zone;
}

static const char *source_setting(const struct restore_run *run, const char *name,
                                  const char *otherwise)
{
    return database_default(run->then, run->request.source_database, name, otherwise);
}

const char *restore_zone_of_checks(const struct restore_run *run)
{
    return source_setting(run, "timezone",
                          run->request.time_zone[0] != '\0' ? run->request.time_zone : "UTC");
}

/* The functions of checks are written for the sessions of their owner. */
static enum status run_check(struct restore_run *run, const char *staged,
                             const struct table *source, const char *zone,
                             const struct sql_sink *sink, struct err *err)
{
    struct session *s = run->session;
    const char *path = owner_path_text(run->then, run->request.source_database,
                                       roles_owner_of(run->then, source, NULL).role, &run->mem);
    struct index_overrides overrides = {0};
    enum status st;

    TRY(session_set(s, "TimeZone", zone != NULL ? zone : restore_zone_of_checks(run), err));
    TRY(session_set(s, "search_path", path, err));
    restore_enter_index_settings(run, run->then, source, &overrides);
    st = session_run(s, arena_printf(&run->mem, "CHECK TABLE %s", staged), sink, err);
    restore_leave_index_settings(run, &overrides);
out:
    return st;
}

/* A fault is no reason to withhold the rows: the source may have had it, as after the change of a
 * function. But queries would miss a row that today's types or functions put in another partition,
 * and that partition can be restored alone. If the key reads the time zone, the rows lie where
 * their writers' zones put them. No message shows values, which may have a residency. */
static enum status check_table(struct restore_run *run, const char *staged, const struct object *o,
                               struct err *err)
{
    const char *shown = names_show_full(run->then, o, &run->mem);
    const char *zone = zone_of_bounds(run, o->table);
    struct faults_found found = {0};
    const struct sql_sink sink = {.arg = &found, .row = note_fault};
    enum status st = run_check(run, staged, o->table, zone, &sink, err);

    if (session_set(run->session, "TimeZone", "UTC", err) != ST_OK ||
        session_set(run->session, "search_path", CATALOG_SCHEMA, err) != ST_OK)
        return err->st;
    if (found.has_misplaced_row && run->request.kind == RESTORE_TABLES && zone == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CHECK_VIOLATION,
                      "rows of partition %s do not fit its bounds today", shown);
        (void)err_detail(err, "A type or function of the partition key has changed.");
        return err_hint(err, "Create that as it was, or restore the partitions without their "
                             "partitioned table and insert their rows into a new one.");
    }
    if (st == ST_OK && found.n > 0)
        restore_warn(run, "table %s is restored with %" PRIu64 " fault%s; CHECK TABLE lists them",
                     shown, found.n, found.n == 1 ? "" : "s");
    if (st != ST_REJECT)
        return st;
    restore_warn(run, "table %s could not be checked: CHECK TABLE fails with %s", shown,
                 err->sqlstate);
    return job_task_check(run->task, err);
}

static bool has_rows(const struct restore_run *run, const struct object *o)
{
    return restore_stages_table(run, o) && o->table->partitioning == NULL && !o->table->unpopulated;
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
        st = session_run(run->session, arena_printf(&run->mem, "SELECT 1 FROM %s LIMIT 1", staged),
                         &sink, err);
        if (st == ST_REJECT || (st == ST_OK && n_rows > 0)) /* then it is a warning */
            st = check_table(run, staged, o, err);
        TRY(st);
    }
out:
    return st;
}
