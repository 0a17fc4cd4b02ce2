#include "sql/recovery/table_restore_names.h"

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/catalog/marks.h"
#include "sql/catalog/names.h"
#include "sql/ddl/ddl_computed.h"
#include "sql/ddl/index_refill.h"
#include "sql/ddl/table_check.h"
#include "sql/exec/exec.h"
#include "sql/recovery/restore/staging.h"
#include "sql/session/guest_session.h"

static bool calls_function(const struct table *t, uint16_t column)
{
    const char *sql = t->columns[column].computed_sql;
    struct mark m;

    while (mark_next(&sql, &m)) {
        if (m.kind == MARK_FUNCTION)
            return true;
    }
    return false;
}

/* Returns a bit for each index that calls a user's function. Built-in ones that show names are not
 * immutable. */
static uint64_t computing_indexes(const struct table *t)
{
    uint64_t all = 0;

    for (size_t i = 1; t->partitioning == NULL && i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];
        bool calls = ix->partial && calls_function(t, ix->where);

        for (size_t k = 0; k < ix->n_parts; k++)
            calls |= calls_function(t, ix->parts[k].column);
        all |= (uint64_t)(calls && ix->state == INDEX_PUBLIC) << i;
    }
    return all;
}

enum status restore_announce_schemas(struct restore_run *run, struct err *err)
{
    const struct restore_spec *r = &run->request;
    struct buf all = {0};
    const uint32_t *schemas;
    size_t n;

    if (r->kind != RESTORE_TABLES)
        return ST_OK;
    schemas = staging_schemas(run->then, r, &run->mem, &n);
    for (size_t i = 0; i < n; i++) {
        const char *name = i < r->n_schemas ? restore_schema_name(r, run->then, schemas[i])
                                            : catalog_schema_name(run->then, schemas[i]);
        const char *qualifier = strcmp(name, CATALOG_SCHEMA) == 0
                                    ? ""
                                    : arena_printf(&run->mem, "%s.", dump_ident(name, &run->mem));

        buf_printf(&all, "%s.%zu:%s", staging_schema(run->job, schemas[i], &run->mem),
                   strlen(qualifier), qualifier);
    }
    return session_set(run->session, COMPUTED_FINAL_SCHEMAS, buf_finish(&all, &run->mem), err);
}

enum status restore_list_computing(struct restore_run *run, struct computing_tables *out,
                                   struct err *err)
{
    const char *prefix = arena_printf(&run->mem, "%s_", staging_database(run->job, &run->mem));
    enum status st = session_catalog(run->session, err);
    const struct catalog *c = run->session->catalog;

    *out = (struct computing_tables){0};
    /* With skip_check, an owner's code must not hold up the restore, which has warned of that. */
    for (size_t i = 0; st == ST_OK && !run->request.skip_check && i < c->n_tables; i++) {
        const struct table *t = c->tables[i];

        if (strncmp(t->schema_name, prefix, strlen(prefix)) != 0 || computing_indexes(t) == 0)
            continue;
        ARENA_EXTEND(&run->mem, out->ids, out->n);
        out->ids[out->n++] = t->id;
    }
    return st;
}

static bool is_refusal(enum status st, const struct err *err)
{
    return st == ST_REJECT && strncmp(err->sqlstate, "57", 2) != 0; /* not a cancellation */
}

static enum status refill(struct restore_run *run, const struct catalog *c, const struct table *t,
                          const struct index *ix, struct err *err)
{
    const struct guest_factory guests = guests_of_session(run->session);
    const struct refill_options o = {.txn = run->session->txn,
                                     .catalog = c,
                                     .database = run->session->env.database,
                                     .guests = &guests,
                                     .lender = restore_lender(&run->request),
                                     .cancel = job_task_stop_flag(run->task)};

    return index_refill(&o, t, ix, err);
}

/* Restored values of regclass may name the index, so it keeps its OID unless it is too large. An
 * index that cannot be rebuilt must not keep the rows from coming back. */
static enum status rebuild(struct restore_run *run, const struct catalog *c, const struct table *t,
                           size_t i, struct err *err)
{
    const char *name = arena_printf(&run->mem, "%s.%s", dump_ident(t->schema_name, &run->mem),
                                    dump_ident(t->indexes[i].name, &run->mem));
    enum status st;

    TRY(restore_sql(run, "SAVEPOINT renewal", err));
    st = refill(run, c, t, &t->indexes[i], err);
    if (is_refusal(st, err) && err->sqlstate[0] == '5') { /* a limit */
        TRY(restore_sql(run, "ROLLBACK TO renewal", err));
        st = restore_index_sql(run, arena_printf(&run->mem, "REINDEX INDEX %s", name), c, t,
                               &t->indexes[i], err);
        if (st == ST_OK)
            restore_warn(run, "index %s has a new OID, so values of regclass no longer name it",
                         name);
    }
    if (is_refusal(st, err)) {
        restore_warn(run, "index %s may have wrong entries, and could not be rebuilt: %s", name,
                     restore_reason(run, err));
        st = restore_sql(run, "ROLLBACK TO renewal", err);
    }
    TRY(st);
    TRY(restore_sql(run, "RELEASE renewal", err));
out:
    return st;
}

/* The session's own settings must not count, so the environment is that of a build. If the
 * comparison fails, so does the build of the index that is to blame. */
static enum status renew_table(struct restore_run *run, uint32_t id, struct err *err)
{
    struct session *s = run->session;
    struct catalog *c = catalog_ref(s->catalog);
    const struct table *t = catalog_table_by_id(c, id);
    struct func_env env = {.enums = &c->enums,
                           .database = s->env.database,
                           .executor = &executor,
                           .cancel = job_task_stop_flag(run->task),
                           .defers_calls = true};
    const struct table_check_options o = {.space = run->db->opts.space,
                                          .known = c,
                                          .cancel = env.cancel,
                                          .env = &env,
                                          .guests = guests_of_session(s)};
    uint64_t differing = computing_indexes(t);
    enum status st;

    func_env_set_time(&env, txn_id_of(s->txn).start);
    st = table_check_entries(&o, s->txn, t, restore_lender(&run->request), &differing, err);
    if (is_refusal(st, err))
        st = ST_OK;
    for (size_t i = 1; st == ST_OK && i < t->n_indexes; i++) {
        if ((differing >> i & 1) != 0)
            st = rebuild(run, c, t, i, err);
    }
    catalog_unref(c);
    return st;
}

enum status restore_renew_indexes(struct restore_run *run, struct computing_tables all,
                                  struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < all.n; i++) {
        TRY(session_catalog(run->session, err));
        TRY(renew_table(run, all.ids[i], err));
    }
out:
    return st;
}
