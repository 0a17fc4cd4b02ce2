/* The session in which a restore job runs SQL, its fenced transactions, and its checkpoint. */
#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/arena_array.h"
#include "base/clock.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/roles.h"
#include "sql/ddl/index_settings.h"
#include "sql/func/agg.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/table_restore.h"
#include "sql/services/quota/relation_size.h"

enum { CHECKPOINT_FORMAT = 1, PIECES_CHECKPOINT_FORMAT = 2 /* also has a list of pieces */ };
enum { TRANSACTION_TRIES = 20, WARNING_BYTES = 1024, WARNINGS_BYTES = 4096 };
/* The time for an index with skip_check. A build is usually many times faster. */
enum { BUILD_BASE_S = 10, BUILD_BYTES_PER_S = 100 * 1000, BUILD_MAX_S = 7 * 24 * 3600 };

static void cancel_statement(void *session)
{
    session_cancel(session);
}

static enum status open_in_database(struct restore_run *run, struct err *err)
{
    const struct txn_patience how = {.cancel = job_task_stop_flag(run->task)};
    const struct restore_spec *r = &run->request;
    struct session_options opts = {.application_name = TABLE_RESTORE_JOB_KIND};
    struct txn_schema_lease lease;
    struct catalog *all = NULL;
    enum status st;

    TRY(catalog_cache_current(run->db->cache, &how, &lease, &all, err));
    opts.user = roles_name(all, NULL, CATALOG_SUPERUSER);
    if (r->kind == RESTORE_DATABASE) {
        opts.database = staging_database(run->job, &run->mem);
    } else if (r->database != CATALOG_THE_DATABASE) {
        const struct object *database = catalog_object_by_id(all, r->database);

        if (database == NULL)
            TRY(err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME,
                        "the database was dropped while tables were being restored into it"));
        opts.database = database != NULL ? database->name : NULL;
    }
    TRY(session_open(run->db, &opts, &run->session, err));
    run->session->who.shown.lender = restore_lender(r);
out:
    catalog_unref(all);
    return st;
}

/* The roles that act in a restore have no USAGE on its staging schemas. */
static bool may_use_schema(void *session, uint32_t id)
{
    const struct session *s = session;

    return session_may_use_schema(session, id) ||
           is_staging_name(catalog_schema_name(s->catalog, id));
}

enum status restore_open_session(struct restore_run *run, struct err *err)
{
    /* Whatever ALTER ROLE and ALTER DATABASE have set. */
    static const char *const settings[][2] = {{"role", "none"},
                                              {INDEX_SETTINGS_OF_SOURCE, ""},
                                              {"client_min_messages", "warning"},
                                              {"statement_timeout", "0"},
                                              {"lock_timeout", "0"},
                                              {"client_encoding", "SQL_ASCII"},
                                              {"DateStyle", "ISO"},
                                              {"IntervalStyle", "postgres"},
                                              {"TimeZone", "UTC"},
                                              {"array_nulls", "on"},
                                              {"check_function_bodies", "off"},
                                              {"include_placement", "on"},
                                              {"default_transaction_read_only", "off"},
                                              {"default_transaction_isolation", "serializable"}};
    enum status st;

    TRY(open_in_database(run, err));
    job_task_on_stop(run->task, cancel_statement, run->session);
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++)
        TRY(session_set(run->session, settings[i][0], settings[i][1], err));
    /* Printed names are all qualified, so the path is for function bodies. Jobs resolve them in
     * "public", but a replace checks its rows as the database's clients do. */
    if (run->request.kind != RESTORE_REPLACE)
        TRY(session_set(run->session, "search_path", CATALOG_SCHEMA, err));
    run->session->routines.no_triggers = true;
    run->session->env.defers_calls = true;
    if (run->request.requester[0] != '\0')
        run->session->routines.requester = run->request.requester;
    settings_path(run->session->settings)->usable = may_use_schema;
out:
    return st;
}

void restore_close_session(struct restore_run *run)
{
    job_task_on_stop(run->task, NULL, NULL);
    session_close(run->session);
    run->session = NULL;
}

struct ddl_env restore_change_env(const struct restore_run *run)
{
    struct ddl_env env = {.space = run->db->opts.space,
                          .cache = run->db->cache,
                          .jobs = run->db->opts.jobs,
                          .memory = run->db->opts.statement_memory,
                          .history_ns = run->db->opts.history_ns};

    env.cancel = job_task_stop_flag(run->task);
    return env;
}

/* May the error come from passing a restored type to an object of another schema? */
static bool may_meet_original_type(const struct restore_run *run, const struct err *err)
{
    if (run->request.n_schemas == 0 || run->then == NULL ||
        (strcmp(err->sqlstate, SQLSTATE_UNDEFINED_FUNCTION) != 0 &&
         strcmp(err->sqlstate, SQLSTATE_DATATYPE_MISMATCH) != 0))
        return false;
    for (size_t i = 0; i < run->then->n_objects; i++) {
        const struct object *o = &run->then->objects[i];

        if (object_is_type(o) && restore_has_schema(&run->request, o->schema))
            return true;
    }
    return false;
}

/* Shows the first line, and the one that has the error, such as a check of a CREATE TABLE. */
static void name_statement(const char *sql, struct err *err)
{
    const char *line = sql;
    int position = err->position;

    for (const char *at = sql; *at != '\0' && position > 1; at++) {
        position -= (*at & 0xC0) != 0x80;
        line = *at == '\n' ? at + 1 : line;
    }
    line = line == sql ? "" : line + strspn(line, " ");
    (void)err_detail(err, "The restore was running: %.*s%s%.*s", (int)strcspn(sql, "\n"), sql,
                     line[0] != '\0' ? " ... " : "", (int)strcspn(line, "\n"), line);
}

static enum status run_sql(struct restore_run *run, const char *sql, const struct sql_sink *sink,
                           struct err *err)
{
    enum status st = job_task_check(run->task, err);

    if (st == ST_OK)
        st = restore_guard_outcome(run, session_run(run->session, sql, sink, err), err);
    if (st != ST_REJECT)
        return st;
    /* A job stores no context. The detail of a limit says less than the statement does. */
    if (err->detail[0] == '\0' || strcmp(err->sqlstate, SQLSTATE_OUT_OF_MEMORY) == 0)
        name_statement(sql, err);
    err->position = 0;
    if (may_meet_original_type(run, err))
        (void)err_hint(err,
                       "A restored type is a new one, which objects in other schemas do not take. "
                       "Restore those schemas too, or leave this object out WITH (skip = ...).");
    return st;
}

enum status restore_sql(struct restore_run *run, const char *sql, struct err *err)
{
    static const struct sql_sink nowhere;

    return run_sql(run, sql, &nowhere, err);
}

static bool is_on_path(const struct catalog *c, const struct search_path *path,
                       const char *function)
{
    size_t n = 0;

    for (size_t i = 0; c != NULL && n == 0 && i < path->n; i++)
        (void)catalog_functions(c, catalog_schema(c, path->schemas[i]), function,
                                &n); /* how many */
    return n > 0;
}

/* Does the text call a built-in function that has an overload on the search path? */
static bool calls_overloaded_builtin(const struct restore_run *run, const char *sql)
{
    for (const char *at = sql; (at = strchr(at, '(')) != NULL; at++) {
        const char *end = at - (at > sql && at[-1] == '"'), *start = end;
        char name[CATALOG_NAME_MAX + 1] = "";

        while (start > sql && (isalnum((unsigned char)start[-1]) || start[-1] == '_'))
            start--;
        if (start == end || end - start > CATALOG_NAME_MAX || (start > sql && start[-1] == '.'))
            continue;
        for (const char *c = start; c < end; c++)
            name[c - start] = (char)tolower((unsigned char)*c);
        if ((func_exists(NULL, name) || agg_exists(NULL, name)) &&
            (is_on_path(run->then, run->session->env.path, name) ||
             is_on_path(run->session->catalog, run->session->env.path, name)))
            return true;
    }
    return false;
}

/* A printed call without a schema means a built-in function. If an overload could take it, the
 * statement runs with an empty search path, as it does in a dump. */
static enum status run_printed(struct restore_run *run, const char *sql, struct err *err)
{
    struct setting_override saved;
    enum status st;

    if (!calls_overloaded_builtin(run, sql))
        return restore_sql(run, sql, err);
    TRY(settings_override(run->session->settings, "search_path", "", &saved, err));
    st = restore_sql(run, sql, err);
    settings_end_override(run->session->settings, &saved, false);
out:
    return st;
}

enum status restore_index_sql(struct restore_run *run, const char *sql, const struct catalog *c,
                              const struct table *t, const struct index *ix, struct err *err)
{
    const char *record = ix != NULL ? index_settings_of(c, t, ix, &run->mem) : "";
    struct setting_override saved;
    enum status st;

    if (record[0] == '\0')
        return run_printed(run, sql, err);
    TRY(settings_override(run->session->settings, INDEX_SETTINGS_OF_SOURCE, record, &saved, err));
    st = run_printed(run, sql, err);
    settings_end_override(run->session->settings, &saved, false);
out:
    return st;
}

/* Interleaved rows are measured as part of their outermost parent. */
static enum status measure_rows(struct size_meter *m, const struct catalog *c, uint32_t id,
                                struct err *err)
{
    const struct table *t = catalog_table_by_id(c, id);
    enum status st = ST_OK;

    if (t == NULL)
        return ST_OK;
    TRY(size_of_indexes(m, t->n_levels > 0 ? catalog_table_by_id(c, t->levels[0].table) : t, 0, 1,
                        err));
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++)
        TRY(measure_rows(m, c, t->partitioning->items[i].table, err));
out:
    return st;
}

enum status restore_build_index(struct restore_run *run, const char *sql, const struct catalog *c,
                                const struct table *t, const struct index *ix, uint32_t target,
                                struct err *err)
{
    struct size_meter m = {.space = run->db->opts.space,
                           .how.cancel = job_task_stop_flag(run->task)};
    struct setting_override saved;
    int64_t seconds, end_mono;
    enum status st;

    if (!run->request.skip_check)
        return restore_index_sql(run, sql, c, t, ix, err);
    TRY(measure_rows(&m, run->session->catalog, target, err));
    seconds = BUILD_BASE_S + (int64_t)(m.bytes / BUILD_BYTES_PER_S);
    seconds = seconds < BUILD_MAX_S ? seconds : BUILD_MAX_S;
    end_mono = mono_now() + seconds * NS_PER_S;
    TRY(settings_override(run->session->settings, "statement_timeout",
                          arena_printf(&run->mem, "%" PRId64 "s", seconds), &saved, err));
    st = restore_index_sql(run, sql, c, t, ix, err);
    settings_end_override(run->session->settings, &saved, false);
    if (st == ST_OK || strcmp(err->sqlstate, SQLSTATE_QUERY_CANCELED) != 0 || mono_now() < end_mono)
        return st;
    TRY(job_task_check(run->task, err));
    st = err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "it was not built within the %" PRId64 " s that skip_check allows", seconds);
out:
    return st;
}

void restore_enter_index_settings(struct restore_run *run, const struct catalog *c,
                                  const struct table *t, struct index_overrides *io)
{
    const struct index_settings all = index_settings_of_table(c, t, "", &run->mem);
    struct err why;

    for (size_t i = 0; i < all.n; i++) { /* if a value is no longer valid, the default stays */
        ARENA_EXTEND(&run->mem, io->items, io->n);
        io->n += settings_override(run->session->settings, all.items[i].name, all.items[i].value,
                                   &io->items[io->n], &why) == ST_OK;
    }
}

void restore_leave_index_settings(struct restore_run *run, struct index_overrides *io)
{
    while (io->n > 0)
        settings_end_override(run->session->settings, &io->items[--io->n], false);
}

static void pass_warning(void *run, const struct err *note, const char *severity)
{
    if (strcmp(severity, "WARNING") == 0)
        restore_warn(run, "%s", note->msg);
}

enum status restore_sql_with_warnings(struct restore_run *run, const char *sql, struct err *err)
{
    return run_sql(run, sql, &(struct sql_sink){.arg = run, .notice = pass_warning}, err);
}

struct bytes restore_add_warning(struct bytes lines, const char *line, struct arena *mem)
{
    const char *all;

    if (lines.len > WARNINGS_BYTES)
        return lines;
    all = arena_printf(mem, "%.*s%.*s\n", (int)lines.len,
                       lines.len > 0 ? (const char *)lines.ptr : "", WARNING_BYTES, line);
    if (strlen(all) > WARNINGS_BYTES)
        all = arena_printf(mem, "%sfurther warnings are not listed\n", all);
    return bytes_str(all);
}

static bool has_line(struct bytes lines, const char *line)
{
    const size_t len = strlen(line);

    for (size_t at = 0; at + len < lines.len; at++)
        if ((at == 0 || lines.ptr[at - 1] == '\n') && lines.ptr[at + len] == '\n' &&
            memcmp(lines.ptr + at, line, len) == 0)
            return true;
    return false;
}

void restore_warn(struct restore_run *run, const char *fmt, ...)
{
    char line[WARNING_BYTES];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(line, sizeof line, fmt, args); /* a long one is cut */
    va_end(args);
    if (!has_line(run->warnings, line)) /* many tables, and every retry, can raise the same one */
        run->warnings = restore_add_warning(run->warnings, line, &run->mem);
}

/* A function may have read any table. Errors of binding name only objects. */
const char *restore_reason(struct restore_run *run, const struct err *why)
{
    const struct catalog *now = run->session->catalog;

    if (place_message_is_plain(why) || strncmp(why->sqlstate, "42", 2) == 0 ||
        strcmp(why->sqlstate, SQLSTATE_INVALID_SCHEMA_NAME) == 0 ||
        strcmp(why->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0 ||
        !(place_has_any_residency(run->then) || (now != NULL && place_has_any_residency(now))))
        return arena_strdup(&run->mem, why->msg);
    return arena_printf(&run->mem, "it fails with %s (a residency hides the message)",
                        why->sqlstate);
}

void restore_warn_of_oids(struct restore_run *run, const struct table *t)
{
    restore_warn(run,
                 "table %s has values of regclass or a similar type whose objects do not exist "
                 "here or are indexes built last; they name today's object of that name, or keep "
                 "their numbers",
                 names_show_full(run->then, catalog_object_by_id(run->then, t->id), &run->mem));
}

enum status restore_find_in_catalog(struct restore_run *run, uint32_t id, const struct object **out,
                                    struct err *err)
{
    const struct object *was = catalog_object_by_id(run->named, id);
    const struct qual_name name = {.schema = catalog_schema_name(run->named, was->schema),
                                   .name = was->name};

    *out = names_find(run->session->catalog, NULL, &name);
    if (*out == NULL || (*out)->kind != was->kind)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                       "%s \"%s\" was dropped while it was being restored",
                       object_kind_name(was->kind), was->name);
    return ST_OK;
}

enum status restore_find_staged(struct restore_run *run, uint32_t id, const struct object **out,
                                struct err *err)
{
    enum status st = session_catalog(run->session, err);

    return st == ST_OK ? restore_find_in_catalog(run, id, out, err) : st;
}

static enum status try_transaction(struct restore_run *run,
                                   enum status (*fn)(struct restore_run *, void *, struct err *),
                                   void *arg, struct err *err)
{
    static const struct sql_sink nowhere;
    struct session *s = run->session;
    const struct bytes warnings = run->warnings;
    enum status st;

    TRY(restore_sql(run, "BEGIN", err));
    TRY(restore_guard_begin(run, err));
    TRY(fn(run, arg, err));
    /* Last, because the job cannot be cancelled or taken over while the lock is held. */
    TRY(job_task_fence(s->txn, run->job, job_task_attempt(run->task), err));
    TRY(session_run(s, "COMMIT", &nowhere, err));
out:
    if (st != ST_OK)
        run->warnings = warnings;
    if (session_state(s) != SESSION_IDLE && session_run(s, "ROLLBACK", &nowhere, NULL) != ST_OK)
        session_rollback(s);
    return st;
}

enum status restore_in_transaction(struct restore_run *run,
                                   enum status (*fn)(struct restore_run *run, void *arg,
                                                     struct err *err),
                                   void *arg, struct err *err)
{
    enum status st = try_transaction(run, fn, arg, err);

    for (int i = 1; st == ST_ABORT && i < TRANSACTION_TRIES; i++) {
        session_back_off(run->session, i);
        st = try_transaction(run, fn, arg, err);
    }
    return st;
}

enum status restore_save(struct restore_run *run, struct txn *t, enum restore_phase phase,
                         struct err *err)
{
    struct buf row = {0};
    enum status st;

    buf_put_u8(&row, run->pieces.len > 0 ? PIECES_CHECKPOINT_FORMAT : CHECKPOINT_FORMAT);
    buf_put_u8(&row, (uint8_t)phase);
    buf_put_varint(&row, run->table);
    buf_put_bytes(&row, run->after);
    buf_put_varint(&row, run->n_rows);
    buf_put_bytes(&row, run->warnings);
    if (run->pieces.len > 0)
        buf_put_bytes(&row, buf_bytes(&run->pieces));
    TRY(job_task_save(run->task, t, buf_bytes(&row), err));
    if (phase == PHASE_DONE) {
        buf_reset(&row);
        buf_put_varint(&row, run->n_rows);
        buf_put_bytes(&row, run->warnings);
        TRY(job_task_finish(run->task, t, buf_bytes(&row), err));
    }
out:
    buf_fini(&row);
    return st;
}

enum status restore_read_checkpoint(struct restore_run *run, struct err *err)
{
    struct rd r = rd_of(job_task_checkpoint(run->task));
    uint8_t format;

    if (rd_left(&r) == 0)
        return ST_OK;
    format = rd_u8(&r);
    run->phase = (enum restore_phase)rd_u8(&r);
    run->table = (uint32_t)rd_varint(&r);
    run->after = rd_bytes(&r);
    run->n_rows = rd_varint(&r);
    run->warnings = rd_bytes(&r);
    if (format == PIECES_CHECKPOINT_FORMAT)
        buf_assign(&run->pieces, rd_bytes(&r));
    if (r.bad || (format != CHECKPOINT_FORMAT && run->pieces.len == 0) || run->phase > PHASE_DONE)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "the checkpoint of a restore job is damaged or has an unknown format");
    return ST_OK;
}
