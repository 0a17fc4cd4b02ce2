/*
 * RESTORE TABLE ... WITH (replace): TRUNCATE and a COPY of the source's rows, in one transaction.
 * Today's defaults and constraints apply. An attempt that is interrupted leaves nothing, and the
 * next one starts over.
 *
 * TRUNCATE gives a table new keys, which begin in whatever tablet has them. If that is outside the
 * residency of some rows, the transaction starts again and deletes the rows instead, which keeps
 * the keys in their tablets.
 *
 * A table's checks and defaults may read other listed tables, and only running them tells which. So
 * tables with such code are loaded last. If one refuses its rows, the transaction starts again with
 * that table at the end.
 */
#include <inttypes.h>

#include "base/fault.h"
#include "base/reason.h"
#include "base/text.h"
#include "sql/bind/refs.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/protection.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/role_setting.h"
#include "sql/catalog/roles.h"
#include "sql/recovery/restore/check.h"
#include "sql/recovery/restore/column_sequences.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/digest.h"
#include "sql/recovery/restore/rows.h"
#include "sql/recovery/restore/sequences.h"
#include "sql/recovery/table_restore.h"
#include "sql/session/guest_session.h"

enum { PROGRESS_ROWS = 1024 };

struct replacing {
    struct restore_run *run;
    struct row_mapping mapping;
    struct row_feed feed;
    const char *status;
};

struct replace_method {
    bool deletes;      /* instead of TRUNCATE */
    bool is_misplaced; /* a table has refused its rows, because its residency is not in effect */
    size_t *order;  /* of the loads: positions in the request's tables; NULL until it is chosen */
    size_t n_plain; /* the first tables in that order, which run no user's code */
    size_t refused; /* the place in that order of a table that has refused a row, or SIZE_MAX */
};

static enum status feed_next(void *arg, const struct dml *d, struct datum *out, struct arena *mem,
                             struct err *err)
{
    struct replacing *r = arg;
    struct restore_run *run = r->run;
    struct bytes key, value;
    enum status st;

    if (run->n_rows % PROGRESS_ROWS == 0) {
        job_task_progress(run->task, run->n_rows, r->status);
        TRY(job_task_check(run->task, err));
    }
    TRY(restore_rows_next(run->source, r->mapping.from, &key, &value, err));
    if (FAULT(run->db->opts.faults, "restore.skip_row"))
        TRY(restore_rows_next(run->source, r->mapping.from, &key, &value, err));
    TRY(row_mapping_decode(&r->mapping, key, value, mem, err));
    for (size_t i = 0; i < d->copied->n_columns; i++)
        TRY(row_mapping_value(&r->mapping, d->copied->columns[i].column, mem, &out[i], err));
    run->n_rows++;
out:
    return st;
}

/* The rows have no line numbers to add to an error. */
static void feed_blame(void *arg, uint64_t line, struct err *err)
{
    (void)arg;
    (void)line;
    (void)err;
}

static bool no_row(void *arg, const struct datum *values, size_t n)
{
    (void)arg;
    (void)values;
    (void)n;
    return true;
}

static enum status find_current(struct restore_run *run, size_t i, const struct object **out,
                                struct err *err)
{
    const struct restore_table *t = &run->request.tables[i];

    *out = catalog_object_by_id(run->session->catalog, t->current);
    if (*out != NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                   "table \"%s\" was dropped while it was being restored",
                   catalog_table_by_id(run->then, t->source)->name);
}

/* Columns that the source lacks are left to their defaults. */
static struct ident_list restored_columns(const struct row_mapping *m, struct arena *mem)
{
    struct ident_list list = {arena_zalloc(mem, m->to->n_columns * sizeof *list.items), 0};

    for (size_t i = 0; i < m->to->n_columns; i++) {
        const struct column *c = &m->to->columns[i];

        if (!c->hidden && c->generated_sql == NULL && m->sources[i] >= 0)
            list.items[list.n++].name = c->name;
    }
    return list;
}

/* RT9 */
static enum status compare_rows(struct restore_run *run, const struct mapping_options *tables,
                                struct err *err)
{
    const struct restore_comparison c = {.space = run->db->opts.space,
                                         .stop = job_task_stop_flag(run->task),
                                         .source = run->source,
                                         .tables = *tables,
                                         .replacing = run->session->txn};

    job_task_progress(run->task, run->n_rows,
                      arena_printf(&run->mem, "the check of %s", tables->to->name));
    return restore_compare_digests(&c, err);
}

static enum status copy_rows(struct restore_run *run, const struct table *from,
                             const struct object *to, struct replace_method *method,
                             struct err *err)
{
    static const struct copy_stmt copy = {.from = true};
    struct session *s = run->session;
    struct catalog *catalog = catalog_ref(s->catalog); /* holds `to` */
    const struct mapping_options tables = {run->then, catalog, from, to->table, &run->request};
    struct replacing r = {.run = run};
    struct insert_stmt insert = {.table = {.schema = to->table->schema_name, .name = to->name},
                                 .copy = &copy};
    const struct stmt stmt = {.kind = STMT_INSERT, .insert = &insert};
    struct func_user owner = roles_owner_of(catalog, to->table, &s->who.shown);
    const char *own_path =
        owner.superuser ? NULL : role_default(catalog, s->database, owner.role, "search_path");
    struct setting_override callers_path;
    struct index_overrides overrides = {0};
    struct prepared p;
    uint64_t count;
    enum status st;

    r.feed = (struct row_feed){.arg = &r, .next = feed_next, .blame = feed_blame};
    r.status = arena_printf(&run->mem, "rows of %s", names_show_full(catalog, to, &run->mem));
    row_mapping_init(&r.mapping, &tables, &run->mem);
    insert.columns = restored_columns(&r.mapping, &run->mem);
    prepared_init(s, &p, &stmt, &s->pool.held);
    TRY(restore_rows_seek(run->source, from, (struct bytes){0}, err));
    TRY(guest_guard_path(s, catalog, &owner, err));
    if (own_path != NULL) /* it goes before the one that the database's owner has chosen */
        TRY(settings_override(s->settings, "search_path", own_path, &callers_path, err));
    if (owner.superuser) /* a copy of a tenant's database belongs to a superuser */
        owner.stored_author = s->who.shown.stored_author = ROLES_NO_AUTHOR;
    txn_allow_slack(s->txn);
    s->feed = &r.feed;
    owner.session = owner.current; /* policies and functions may trust session_user */
    s->who.job_owner = owner.role;
    session_know_roles(s);
    s->env.user = &owner; /* defaults, checks and indexes are the owner's code */
    restore_enter_index_settings(run, catalog, to->table, &overrides);
    st = session_run_planned(s, &p, NULL, &(struct row_out){no_row, NULL}, NULL, &count, err);
    restore_leave_index_settings(run, &overrides);
    if (own_path != NULL)
        settings_end_override(s->settings, &callers_path, false);
    s->env.user = &s->who.shown;
    s->who.job_owner = s->who.shown.stored_author = 0;
    session_know_roles(s);
    s->feed = NULL;
    if (st == ST_OK)
        st = compare_rows(run, &tables, err);
    if (st == ST_OK && r.mapping.oids.has_missed)
        restore_warn_of_oids(run, from);
    if (st != ST_OK)
        session_name_types(s, err);
    method->is_misplaced = st == ST_REJECT && place_has_residency(catalog, to->table) &&
                           strcmp(err->sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE) == 0;
    if (method->is_misplaced)
        (void)err_hint(err, "One transaction cannot wait for tablets to move. Restore the table AS "
                            "another name, and then swap the names.");
    place_hide_values(catalog, to->id, st, err);
out:
    prepared_fini(&p);
    catalog_unref(catalog);
    return st;
}

/* RT6: a sequence moves only forward, as it must after TRUNCATE ... RESTART IDENTITY. */
static enum status advance_sequence(struct restore_run *run, struct sequence_state then,
                                    const struct object *is, struct err *err)
{
    struct sequence_state now;
    const struct sequence *s = is->sequence;
    enum status st;

    TRY(sequence_get(run->session->txn, is->id, TXN_LOCK_EXCLUSIVE, &now, err));
    if (sequence_is_ahead(s, &then, &now) && (then.last < s->min || then.last > s->max))
        restore_warn(run,
                     "sequence %s may repeat values, because its position at the source, %" PRId64
                     ", is beyond its bound",
                     names_show_full(run->session->catalog, is, &run->mem), then.last);
    if (!sequence_is_ahead(s, &then, &now) || then.last < s->min || then.last > s->max)
        then = now;
    /* Also if the position stays: nodes may hold blocks with values of the restored rows, and ALTER
     * SEQUENCE voids those. */
    TRY(restore_sql(run,
                    arena_printf(&run->mem, "ALTER SEQUENCE %s RESTART WITH %" PRId64,
                                 names_show_full(run->session->catalog, is, &run->mem), then.last),
                    err));
    TRY(sequence_get(run->session->txn, is->id, TXN_LOCK_EXCLUSIVE, &now, err));
    now.called = then.called;
    TRY(sequence_put(run->session->txn, is->id, &now, err));
out:
    return st;
}

static enum status pass_values(struct restore_run *run, const struct table *from,
                               const char *column, const struct sequence *is,
                               struct sequence_state *io, struct err *err)
{
    enum status st = ST_OK;

    if (from->partitioning == NULL)
        return restore_sequence_pass_column(run->source, from, (size_t)table_column(from, column),
                                            is, io, err);
    for (size_t i = 0; st == ST_OK && i < from->partitioning->n; i++)
        st = pass_values(run, catalog_table_by_id(run->then, from->partitioning->items[i].table),
                         column, is, io, err);
    return st;
}

/* Gives the position after the values of a column, which need not have come from `s`. */
static enum status position_after_rows(struct restore_run *run, const struct table *from,
                                       size_t column, const struct sequence *s,
                                       struct sequence_state *out, struct err *err)
{
    *out = (struct sequence_state){.last = s->increment > 0 ? s->min : s->max};
    return pass_values(run, from, from->columns[column].name, s, out, err);
}

/* If the column had no sequence of its own, its values came from somewhere else. */
static enum status position_for(struct restore_run *run, const struct table *from, size_t column,
                                const struct object *is, struct sequence_state *out,
                                struct err *err)
{
    const struct object *was = catalog_sequence_of(run->then, from->id, from->columns[column].id);
    const struct sequence *s = is->sequence;
    enum status st;

    if (was != NULL)
        return restore_find_position(run, was, s, out, err);
    TRY(position_after_rows(run, from, column, s, out, err));
    if (out->called && !s->cycle && out->last == (s->increment > 0 ? s->max : s->min))
        restore_warn(run, "sequence %s has no values left, because a restored row has its last one",
                     names_show_full(run->session->catalog, is, &run->mem));
out:
    return st;
}

/* Others use the sequence too, so it is left alone. If the column had it at the source, its
 * positions have been compared already. */
static enum status check_shared_sequence(struct restore_run *run, const struct catalog *now,
                                         const struct row_mapping *m, size_t column,
                                         struct err *err)
{
    const struct object *is = sequence_of_column(now, m->to, column);
    const struct object *was = sequence_of_column(run->then, m->from, (size_t)m->sources[column]);
    struct sequence_state needed;
    enum status st;

    if (is == NULL || is->sequence->cycle ||
        restore_spec_has(&run->request, m->from->partition_of) ||
        (was != NULL && restore_namesake(run->then, was, now, &run->mem) == is))
        return ST_OK;
    st = position_after_rows(run, m->from, (size_t)m->sources[column], is->sequence, &needed, err);
    if (st == ST_OK &&
        restore_sequence_is_behind(run->db->opts.space, now, run->request.role, is, &needed))
        restore_warn(run,
                     "sequence %s is behind the restored values of column \"%s\", up to %" PRId64
                     "; advance it with setval()",
                     names_show_full(now, is, &run->mem), m->to->columns[column].name, needed.last);
    return st;
}

static enum status advance_sequences(struct restore_run *run, size_t i, struct err *err)
{
    const struct restore_table *ids = &run->request.tables[i];
    const struct table *from = catalog_table_by_id(run->then, ids->source);
    struct catalog *catalog = catalog_ref(run->session->catalog);
    const struct table *to = catalog_table_by_id(catalog, ids->current);
    struct row_mapping m;
    enum status st = ST_OK;

    row_mapping_init(&m, &(struct mapping_options){run->then, catalog, from, to, &run->request},
                     &run->mem);
    for (size_t c = 0; c < to->n_columns; c++) {
        const struct object *is = catalog_sequence_of(catalog, to->id, to->columns[c].id);
        struct sequence_state then;

        if (m.sources[c] < 0)
            continue;
        if (is != sequence_of_column(catalog, to, c))
            TRY(check_shared_sequence(run, catalog, &m, c, err));
        if (is == NULL)
            continue;
        TRY(position_for(run, from, (size_t)m.sources[c], is, &then, err));
        TRY(advance_sequence(run, then, is, err));
    }
out:
    catalog_unref(catalog);
    return st;
}

static enum status print_tables(struct restore_run *run, const char **out, struct err *err)
{
    struct buf sql = {0};
    const struct object *o;
    enum status st;

    TRY(session_catalog(run->session, err));
    for (size_t i = 0; i < run->request.n_tables; i++) {
        TRY(find_current(run, i, &o, err));
        buf_printf(&sql, "%s%s", i == 0 ? "" : ", ",
                   names_show_full(run->session->catalog, o, &run->mem));
    }
out:
    *out = buf_finish(&sql, &run->mem);
    return st;
}

/* The statement may wait for a transaction that gives its names to other tables. */
static enum status run_on_tables(struct restore_run *run, const char *verb, const char *options,
                                 struct err *err)
{
    const char *tables, *afterwards;
    enum status st;

    TRY(print_tables(run, &tables, err));
    TRY(restore_sql(run, arena_printf(&run->mem, "%s %s%s", verb, tables, options), err));
    TRY(print_tables(run, &afterwards, err));
    if (strcmp(tables, afterwards) != 0)
        st = err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                     "a table was renamed while it was being restored");
out:
    return st;
}

/* One statement deletes from all tables, so that no foreign key finds a row to act on. A key from
 * another table may have been added since the statement looked. */
static enum status delete_rows(struct restore_run *run, struct err *err)
{
    const struct restore_spec *r = &run->request;
    struct index_overrides overrides = {0};
    const char *sql = "WITH";
    const struct object *o;
    enum status st;

    TRY(run_on_tables(run, "LOCK TABLE", " IN EXCLUSIVE MODE", err));
    for (size_t i = 0; i < r->n_tables; i++) {
        const struct catalog *now = run->session->catalog;

        TRY(find_current(run, i, &o, err));
        TRY(protection_check_table(run->session->catalog, o->table, "truncate", err));
        TRY(restore_check_references(r, now, o->table, err));
        restore_enter_index_settings(run, now, o->table, &overrides);
        sql = arena_printf(&run->mem, "%s%s t%zu AS (DELETE FROM %s)", sql, i > 0 ? "," : "", i,
                           names_show_full(now, o, &run->mem));
    }
    TRY(restore_sql(run, arena_printf(&run->mem, "%s SELECT 1", sql), err));
out:
    restore_leave_index_settings(run, &overrides);
    return st;
}

/* RT10: the table may have got another owner, or another's partition, since the statement. */
static enum status check_owner(const struct restore_run *run, uint32_t id, struct err *err)
{
    const struct catalog *now = run->session->catalog;
    const struct object *o = catalog_object_by_id(now, id);
    const struct partitioning *parts = o->table->partitioning;
    enum status st = ST_OK;

    if (!rights_owns(now, run->request.role, o))
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of table %s",
                       o->name);
    for (size_t i = 0; st == ST_OK && parts != NULL && i < parts->n; i++)
        st = check_owner(run, parts->items[i].table, err);
    return st;
}

/* A migration may have run since the statement checked them, as while the job was paused. */
static enum status check_types(struct restore_run *run, size_t table, struct err *err)
{
    const struct dump_options then = {.catalog = run->then, .mem = &run->mem};
    const struct restore_check c = {
        .request = &run->request, .then = &then, .now = run->session->catalog};

    return restore_check_types(&c, table, err);
}

static bool lacks_column_of(const struct table *t, const struct table *other)
{
    for (const struct column *k = other->columns; k < other->columns + other->n_columns; k++) {
        if (!k->hidden && table_find_column(t, k->id) == NULL)
            return true;
    }
    return false;
}

/* The statement has warned only of the columns that differed when it ran. */
static void warn_of_migration(struct restore_run *run, const struct object *to)
{
    const struct table *before = catalog_table_by_id(run->guard.before, to->id);

    if (before != NULL &&
        (lacks_column_of(before, to->table) || lacks_column_of(to->table, before)))
        restore_warn(run,
                     "the columns of table %s changed while the restore ran; dropped ones are not "
                     "restored, and new ones get their defaults",
                     names_show_full(run->session->catalog, to, &run->mem));
}

/* A row type may have fields of domains. */
static bool may_read_tables(const struct catalog *now, const struct object *table)
{
    const struct refs all = refs_of(now, table);

    for (size_t i = 0; i < all.n; i++) {
        const struct object *o = catalog_object_by_id(now, all.items[i].id);

        if (o != NULL && (o->function != NULL || o->domain != NULL))
            return true;
    }
    for (size_t i = 0; i < table->table->n_columns; i++) {
        const enum sql_type type = table->table->columns[i].type;

        if (type_is_record(type_is_array(type) ? type_item_of(type) : type))
            return true;
    }
    return false;
}

static enum status choose_order(struct restore_run *run, struct replace_method *io, struct err *err)
{
    const size_t n = run->request.n_tables;
    size_t *order = arena_alloc(&run->mem, 2 * n * sizeof *order), *others = order + n, n_plain = 0;
    const struct object *o;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        TRY(find_current(run, i, &o, err));
        if (may_read_tables(run->session->catalog, o))
            others[i - n_plain] = i;
        else
            order[n_plain++] = i;
    }
    memcpy(order + n_plain, others, (n - n_plain) * sizeof *order);
    io->order = order;
    io->n_plain = n_plain;
out:
    return st;
}

/* Could the row pass once other tables have theirs? */
static bool is_refusal_of_row(const struct err *why)
{
    return why->reason == REASON_RAISED_BY_ROUTINE || strncmp(why->sqlstate, "P0", 2) == 0 ||
           strncmp(why->sqlstate, "22", 2) == 0 ||
           strcmp(why->sqlstate, SQLSTATE_CHECK_VIOLATION) == 0 ||
           strcmp(why->sqlstate, SQLSTATE_NOT_NULL_VIOLATION) == 0;
}

static enum status replace_all(struct restore_run *run, void *arg, struct err *err)
{
    const struct restore_spec *r = &run->request;
    struct replace_method *method = arg;
    const struct object *to;
    enum status st;

    run->n_rows = 0;
    TRY(method->deletes ? delete_rows(run, err) : run_on_tables(run, "TRUNCATE", "", err));
    run->session->deferred.all_wait = true; /* the tables may reference each other in a cycle */
    if (method->order == NULL)
        TRY(choose_order(run, method, err));
    for (size_t at = 0; at < r->n_tables; at++) {
        const size_t i = method->order[at];

        TRY(find_current(run, i, &to, err));
        if (r->role != 0)
            TRY(check_owner(run, to->id, err));
        TRY(check_types(run, i, err));
        warn_of_migration(run, to);
        if (to->table->partitioning == NULL)
            st = copy_rows(run, catalog_table_by_id(run->then, r->tables[i].source), to, method,
                           err);
        if (st == ST_REJECT && at >= method->n_plain && is_refusal_of_row(err))
            method->refused = at;
        TRY(st);
    }
    job_task_progress(run->task, run->n_rows, "the validation of foreign keys");
    st = session_settle_deferred(run->session, true, err);
    for (size_t i = 0; i < r->n_tables; i++)
        place_hide_values(run->session->catalog, r->tables[i].current, st, err);
    TRY(st);
    /* Last, because nextval() waits for these locks. */
    for (size_t i = 0; i < r->n_tables; i++)
        TRY(advance_sequences(run, i, err));
    TRY(restore_save(run, run->session->txn, PHASE_DONE, err));
out:
    return st;
}

/* It gives up when each remaining table has failed at the same place in the order, and then
 * reports the first of those errors. */
static enum status replace_in_some_order(struct restore_run *run, struct replace_method *m,
                                         struct err *err)
{
    const size_t n = run->request.n_tables;
    size_t furthest = 0, n_failed = 0;
    struct err first;

    for (;;) {
        m->refused = SIZE_MAX;
        const enum status st = restore_in_transaction(run, replace_all, m, err);
        const size_t at = m->refused;

        if (st != ST_REJECT || at == SIZE_MAX || at < furthest)
            return st;
        n_failed = at > furthest ? 1 : n_failed + 1;
        furthest = at;
        if (n_failed == 1)
            first = *err;
        if (n_failed == n - at) {
            *err = first;
            return st;
        }
        const size_t table = m->order[at];

        memmove(&m->order[at], &m->order[at + 1], (n - at - 1) * sizeof *m->order);
        m->order[n - 1] = table;
        err_clear(err);
    }
}

enum status restore_replace(struct restore_run *run, struct err *err)
{
    struct replace_method method = {0};
    enum status st = restore_open_session(run, err);

    /* Checks and defaults mean what they would in the client's own COPY. */
    if (st == ST_OK && run->request.time_zone[0] != '\0')
        st = session_set(run->session, "TimeZone", run->request.time_zone, err);
    if (st == ST_OK)
        st = restore_find_later_positions(run, err);
    if (st == ST_OK)
        st = replace_in_some_order(run, &method, err);
    if (st == ST_REJECT && method.is_misplaced) {
        method.deletes = true;
        st = replace_in_some_order(run, &method, err);
    }
    /* A domain's error names no table. A plain copy of the table has today's domain too. */
    if (st == ST_REJECT && strncmp(err->sqlstate, "23", 2) == 0)
        (void)err_hint(
            err,
            "Restored rows must satisfy today's constraints, also those that are "
            "NOT VALID. Drop the constraint first, or restore the table AS another name%s.",
            err->table[0] == '\0' ? " WITH (skip_check), or else the database" : "");
    return st;
}
