#include "sql/session/catch_up.h"

#include "base/check.h"
#include "base/mutant.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/oversized.h"
#include "sql/ddl/ddl_ask.h"
#include "sql/exec/exec_write.h"
#include "sql/limits.h"
#include "sql/session/guest_session.h"
#include "sql/session/routine_frame.h"
#include "txn/gateway/prefetch.h"

static struct outdated_table *find_outdated(const struct catch_up *c, uint32_t table)
{
    for (size_t i = 0; i < c->n; i++)
        if (c->items[i].id == table)
            return &c->items[i];
    return NULL;
}

void catch_up_note(struct catch_up *c, struct catalog *was, uint32_t table)
{
    struct outdated_table *known = find_outdated(c, table);

    c->pending = true;
    if (known != NULL)
        known->is_current = false;
    else
        *ARRAY_PUSH(c) = (struct outdated_table){.id = table, .was = catalog_ref(was)};
}

void catch_up_again(struct catch_up *c)
{
    c->pending = c->n > 0 && !MUTATED(catch_up_not_repeated);
    for (size_t i = 0; i < c->n; i++)
        c->items[i].is_current = false;
}

void catch_up_clear(struct catch_up *c)
{
    for (size_t i = 0; i < c->n; i++)
        catalog_unref(c->items[i].was);
    if (c->items != NULL) /* free(NULL) takes the allocator's slow path */
        ARRAY_FINI(c);
    c->pending = false;
}

/* The work on one table. */
struct table_work {
    struct session *s;
    const struct table *was, *is;
    struct table checked; /* `is` with the constraints that the rows must be checked for */
    struct guest_factory guests;
    struct ask ask;
    struct table referenced;  /* `is` with only the new foreign keys that refer to it */
    struct foreign *removals; /* of keys that those refer to; NULL if there are none */
    struct arena note_mem, removal_mem;
    struct write_env w;
    struct arena mem, row_mem;
    bool *stored; /* by column */
    struct txn_write *writes;
    size_t n_writes;
};

static enum status conflict(const struct table_work *j, const char *why, struct err *err)
{
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: table \"%s\" was altered concurrently, and %s",
                   j->is->name, why);
}

static enum status on_violation(void *arg, const struct constraint *k, struct bytes row_key,
                                struct err *err)
{
    (void)k;
    (void)row_key;
    return conflict(arg, "a row that the transaction wrote violates a new constraint", err);
}

static enum status decode(struct table_work *j, struct bytes key, struct bytes value,
                          struct datum **out, struct err *err)
{
    struct rules_env rules = {&j->ask.table, &j->ask.rules, &j->s->env, &j->row_mem};
    enum status st;

    *out = arena_zalloc(&j->row_mem, j->is->n_columns * sizeof **out);
    TRY(row_decode(j->is, &j->is->indexes[0], key, value, j->stored, *out, &j->row_mem, err));
    TRY(rules_apply_alone(rules_compute, &rules, ask_source(&j->ask), *out, err));
out:
    return st;
}

/* Compares encodings, because not every type has an equality. */
static bool are_same_rows(struct table_work *j, const struct datum *a, const struct datum *b)
{
    struct run_pool *pool = j->w.pool;

    buf_reset(&pool->key);
    buf_reset(&pool->value);
    row_value(&pool->key, j->is, &j->is->indexes[0], a);
    row_value(&pool->value, j->is, &j->is->indexes[0], b);
    return bytes_eq(buf_bytes(&pool->key), buf_bytes(&pool->value));
}

/* A statement that began before a column was added may have locked a row that has a value there.
 * It has then rewritten the row without that value. */
static bool has_new_values(struct table_work *j, const struct datum *committed)
{
    struct datum *without = arena_alloc(&j->row_mem, j->is->n_columns * sizeof *without);

    for (size_t i = 0; i < j->is->n_columns; i++) {
        const struct column *c = &j->is->columns[i];

        without[i] = committed[i];
        if (j->stored[i] && table_find_column(j->was, c->id) == NULL)
            without[i] = c->missing != NULL ? *c->missing : datum_null(c->type);
    }
    return !are_same_rows(j, committed, without);
}

static bool is_new_index(const struct table_work *j, size_t i)
{
    return table_index_by_id(j->was, j->is->indexes[i].id) == NULL;
}

static bool has_new_unique_index(const struct table_work *j)
{
    for (size_t i = 0; i < j->is->n_indexes; i++)
        if (is_new_index(j, i) && j->is->indexes[i].unique)
            return true;
    return false;
}

/* Fetches the entries that the rows have in new unique indexes, with a few requests. */
static enum status prefetch_entries(struct table_work *j, const struct mvcc_item *rows, size_t n,
                                    struct err *err)
{
    enum status st;

    if (!has_new_unique_index(j))
        return ST_OK;
    txn_prefetch_begin(j->w.txn);
    for (size_t k = 0; k < n; k++) {
        struct datum *row;

        if (!rows[k].found)
            continue;
        TRY(decode(j, rows[k].key, rows[k].value, &row, err));
        for (size_t i = 0; i < j->is->n_indexes; i++)
            if (is_new_index(j, i))
                write_prefetch_entry(&j->w, &j->is->indexes[i], row);
    }
    st = txn_prefetch_fetch(j->w.txn, NULL, err);
out:
    return st;
}

/* The backfill may have made entries for the committed version of a row that was written. */
static enum status retire_row(struct table_work *j, const struct txn_write *write,
                              struct bytes value, struct err *err)
{
    struct datum *committed, *fresh = NULL;
    enum status st;

    TRY(decode(j, write->key, value, &committed, err));
    if (!write->deletes)
        TRY(decode(j, write->key, write->value, &fresh, err));
    if (has_new_values(j, committed) && !MUTATED(catch_up_erases_column))
        return conflict(j, "the transaction overwrote a value in a new column", err);
    if (j->removals != NULL)
        TRY(foreign_note(j->removals, &j->referenced, committed, fresh, err));
    for (size_t i = 0; i < j->is->n_indexes; i++)
        if (is_new_index(j, i))
            TRY(write_remove_entry(&j->w, &j->is->indexes[i], committed, err));
out:
    return st;
}

/* Locks the rows from *io_at on, as many as one request takes, and retires their old versions. */
static enum status retire_rows(struct table_work *j, size_t *io_at, struct err *err)
{
    const struct txn_write *writes = &j->writes[*io_at];
    size_t left = j->n_writes - *io_at, n = left < TXN_GETS_MAX ? left : TXN_GETS_MAX;
    struct mvcc_item *items = arena_alloc(&j->row_mem, n * sizeof *items);
    enum status st;

    for (size_t i = 0; i < n; i++)
        items[i] = (struct mvcc_item){.key = writes[i].key};
    txn_view_use(j->w.txn, TXN_VIEW_EMPTY);
    st = txn_get_many(j->w.txn, items, n, TXN_LOCK_EXCLUSIVE, &j->row_mem, &n, err);
    txn_view_use(j->w.txn, 0);
    if (st == ST_OK)
        st = prefetch_entries(j, items, n, err);
    for (size_t i = 0; st == ST_OK && i < n; i++)
        if (items[i].found)
            st = retire_row(j, &writes[i], items[i].value, err);
    *io_at += n;
    return st;
}

static enum status admit_row(struct table_work *j, const struct txn_write *write, struct err *err)
{
    enum entry_owner owner;
    struct datum *row;
    enum status st;

    TRY(decode(j, write->key, write->value, &row, err));
    if (!MUTATED(catch_up_skips_constraints))
        TRY(ask_row(&j->ask, row, err));
    for (size_t i = 0; i < j->is->n_indexes; i++) {
        if (!is_new_index(j, i) || MUTATED(catch_up_skips_indexes))
            continue;
        TRY(write_fill(&j->w, &j->is->indexes[i], row, &owner, err));
        if (owner == ENTRY_OTHER)
            return write_duplicate(&j->w, &j->is->indexes[i], row, err);
    }
out:
    return st;
}

/* Checks and indexes the next rows from *io_at on. */
static enum status admit_rows(struct table_work *j, size_t *io_at, struct err *err)
{
    const struct txn_write *writes = &j->writes[*io_at];
    size_t left = j->n_writes - *io_at, n = left < TXN_GETS_MAX ? left : TXN_GETS_MAX;
    struct mvcc_item *items = arena_alloc(&j->row_mem, n * sizeof *items);
    enum status st;

    for (size_t i = 0; i < n; i++)
        items[i] = (struct mvcc_item){
            .key = writes[i].key, .value = writes[i].value, .found = !writes[i].deletes};
    TRY(prefetch_entries(j, items, n, err));
    for (size_t i = 0; i < n; i++, arena_reset(&j->row_mem))
        if (!writes[i].deletes)
            TRY(admit_row(j, &writes[i], err));
    *io_at += n;
out:
    return st;
}

static enum status find_writes(struct table_work *j, struct err *err)
{
    struct buf start = {0}, end = {0};
    size_t n;
    enum status st;

    row_put_range(&start, &end, j->is, &j->is->indexes[0]);
    TRY(txn_written(j->w.txn, buf_bytes(&start), buf_bytes(&end), &j->mem, &j->writes, &n, err));
    for (size_t i = 0; i < n; i++)
        if (!row_is_mixed(j->is, &j->is->indexes[0]) || row_is_of(j->is, j->writes[i].key))
            j->writes[j->n_writes++] = j->writes[i];
    TRY(limit_memory(&j->mem, err));
out:
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

/* New constraints count even while they are NOT VALID: a validation may be running, and it does
 * not see these rows. */
static void choose_checks(struct table_work *j)
{
    const struct table *t = j->is;
    struct column *columns = arena_alloc(&j->mem, t->n_columns * sizeof *columns);
    struct constraint *added = arena_alloc(&j->mem, (t->n_constraints + 1) * sizeof *added);

    j->checked = *t;
    j->checked.columns = columns;
    j->checked.constraints = added;
    j->checked.n_constraints = 0;
    j->stored = arena_alloc(&j->mem, t->n_columns * sizeof *j->stored);
    for (size_t i = 0; i < t->n_columns; i++) {
        columns[i] = t->columns[i];
        columns[i].not_null |= columns[i].no_new_null;
        j->stored[i] = columns[i].computed_sql == NULL;
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (table_constraint_by_id(j->was, t->constraints[i].id) != NULL)
            continue;
        added[j->checked.n_constraints] = t->constraints[i];
        added[j->checked.n_constraints++].not_valid = false;
    }
}

/* A removed key is only checked. An action cannot follow, because the writes do not tell a deletion
 * from a change of the primary key. */
static void watch_removals(struct table_work *j, const struct catalog *now)
{
    const struct table *t = j->is;
    struct reference *added = arena_alloc(&j->mem, (t->n_references + 1) * sizeof *added);

    j->referenced = *t;
    j->referenced.references = added;
    j->referenced.n_references = j->referenced.n_constraints = 0;
    for (size_t i = 0; i < t->n_references; i++)
        if (!table_has_reference(j->was, &t->references[i]))
            added[j->referenced.n_references++] = t->references[i];
    if (j->referenced.n_references > 0)
        j->removals = foreign_new(&(struct foreign_env){.catalog = now,
                                                        .txn = j->s->txn,
                                                        .env = &j->s->env,
                                                        .pool = &j->s->pool,
                                                        .lock = TXN_LOCK_SHARED,
                                                        .mem = &j->mem,
                                                        .note_mem = &j->note_mem,
                                                        .row_mem = &j->removal_mem,
                                                        .spill = spill_space_usable(&j->s->spill),
                                                        .no_actions = true,
                                                        .only_foreign = true});
}

static enum status check_removals(struct table_work *j, struct err *err)
{
    struct err why;
    enum status st = j->removals == NULL ? ST_OK : foreign_settle(j->removals, &why);

    if (st == ST_OK)
        return ST_OK;
    if (memcmp(why.sqlstate, SQLSTATE_FOREIGN_KEY_VIOLATION, 5) == 0)
        return conflict(j, "a new foreign key refers to a row that the transaction removed", err);
    if (err != NULL)
        *err = why;
    return st;
}

/* Takes back the entries that were written for the indexes with ids in [first, end). */
static enum status discard_entries(struct table_work *j, uint32_t first, uint32_t end,
                                   struct err *err)
{
    struct buf from = {0}, to = {0};
    struct txn_write *writes;
    size_t n;
    enum status st;

    row_put_prefix(&from, j->is->id, first);
    row_put_prefix(&to, j->is->id, end);
    TRY(txn_written(j->w.txn, buf_bytes(&from), buf_bytes(&to), &j->row_mem, &writes, &n, err));
    for (size_t i = 0; i < n; i++)
        if (!writes[i].deletes)
            TRY(txn_delete(j->w.txn, writes[i].key, err));
out:
    arena_reset(&j->row_mem);
    buf_fini(&from);
    buf_fini(&to);
    return st;
}

/* The same for the interleaved indexes that the table no longer has. */
static enum status discard_interleaved_entries(struct table_work *j, struct err *err)
{
    struct buf from = {0}, to = {0};
    struct txn_write *writes;
    size_t n;
    enum status st;

    row_put_range(&from, &to, j->is, &j->is->indexes[0]);
    TRY(txn_written(j->w.txn, buf_bytes(&from), buf_bytes(&to), &j->row_mem, &writes, &n, err));
    for (size_t i = 0; i < n; i++) {
        const uint32_t id = writes[i].deletes ? 0 : row_interleaved_index_of(j->is, writes[i].key);

        if (id > j->is->indexes[0].id && table_index_by_id(j->is, id) == NULL)
            TRY(txn_delete(j->w.txn, writes[i].key, err));
    }
out:
    arena_reset(&j->row_mem);
    buf_fini(&from);
    buf_fini(&to);
    return st;
}

/* The span of an abandoned index may have been erased by the time of the commit, so entries would
 * stay there for good. Such an index may have come and gone since `was`. */
static enum status leave_abandoned_indexes(struct table_work *j, struct err *err)
{
    const struct table *t = j->is;
    enum status st = ST_OK;

    for (uint32_t first = 1, end; t->rewrite.column == 0 && first < t->next_index_id;
         first = end + 1) {
        end = t->next_index_id;
        for (size_t i = 0; i < t->n_indexes; i++)
            if (t->indexes[i].id >= first && t->indexes[i].id < end)
                end = t->indexes[i].id;
        if (first < end)
            TRY(discard_entries(j, first, end, err));
    }
    if (t->n_levels > 0)
        TRY(discard_interleaved_entries(j, err));
out:
    return st;
}

/* ADD COLUMN gives no default to an oversized row, but has not seen those of this transaction. */
static enum status check_oversized(struct table_work *j, struct err *err)
{
    bool has_new_default = false, is_marking = false;
    enum status st = ST_OK;

    for (const struct column *c = j->is->columns; c < j->is->columns + j->is->n_columns; c++)
        has_new_default |= c->missing != NULL && table_find_column(j->was, c->id) == NULL;
    if (has_new_default)
        TRY(oversized_is_marking(j->w.txn, j->is->id, &j->mem, &is_marking, err));
    if (is_marking)
        return conflict(j, "the transaction wrote a row that is too large for a new default", err);
out:
    return st;
}

/* All old entries go before the first new one comes, because rows may have swapped unique keys. */
static enum status update_rows(struct table_work *j, struct err *err)
{
    enum status st;

    TRY(check_oversized(j, err));
    TRY(leave_abandoned_indexes(j, err));
    TRY(find_writes(j, err));
    for (size_t at = 0; at < j->n_writes; arena_reset(&j->row_mem))
        TRY(retire_rows(j, &at, err));
    for (size_t at = 0; at < j->n_writes;)
        TRY(admit_rows(j, &at, err));
    TRY(ask_end(&j->ask, err));
    TRY(check_removals(j, err));
out:
    return st;
}

/* The transaction may go on without a partition in which it has written nothing. */
static enum status check_unwritten(struct session *s, const struct table *t, struct err *err)
{
    struct table_work j = {.w.txn = s->txn, .is = t};
    enum status st;

    arena_init(&j.mem, s->pool.budget);
    st = find_writes(&j, err);
    if (st == ST_OK && j.n_writes > 0)
        st = conflict(&j, "the transaction has written to it", err);
    arena_fini(&j.mem);
    return st;
}

/* The transaction's own change of the table has read or converted rows that were outdated. */
static enum status check_not_changed(const struct session *s, uint32_t table, struct err *err)
{
    const struct object *own = catalog_object_by_id(s->catalog, table);
    const struct object *shared =
        s->shared_change ? catalog_object_by_id(s->committed, table) : own;

    if (own == shared || (own != NULL && shared != NULL && object_is_unchanged(shared, own)))
        return ST_OK;
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: the transaction changes a table that it wrote, and "
                   "that was altered concurrently");
}

/* No rollback to a savepoint brings rows back, so the table is done with for good. */
enum status session_catch_up_unwritten(struct session *s, uint32_t table, struct err *err)
{
    struct catch_up *c = &s->catch_up;
    struct outdated_table *outdated = find_outdated(c, table);
    const struct table *is = catalog_table_by_id(s->catalog, table);
    enum status st = ST_OK;

    if (outdated == NULL)
        return ST_OK;
    TRY(check_unwritten(s, catalog_table_by_id(outdated->was, table), err));
    if (is != NULL)
        TRY(check_unwritten(s, is, err));
    catalog_unref(outdated->was);
    *outdated = c->items[--c->n];
out:
    return st;
}

static enum status update_table(struct session *s, struct outdated_table outdated, struct err *err)
{
    struct catalog *now = catalog_ref(s->catalog); /* a wait for a lock may replace the session's */
    struct table_work j = {.s = s,
                           .was = catalog_table_by_id(outdated.was, outdated.id),
                           .is = catalog_table_by_id(now, outdated.id)};
    enum status st;

    if (j.is == NULL || !table_is_compatible(j.was, j.is)) {
        catalog_unref(now);
        return session_catch_up_unwritten(s, outdated.id, err); /* see partition_has_left() */
    }
    arena_init(&j.mem, s->pool.budget);
    arena_init(&j.row_mem, s->pool.budget);
    arena_init(&j.note_mem, s->pool.budget);
    arena_init(&j.removal_mem, s->pool.budget);
    j.w = (struct write_env){
        .txn = s->txn, .pool = &s->pool, .mem = &j.row_mem, .table = j.is, .env = &s->env};
    choose_checks(&j);
    watch_removals(&j, now);
    j.guests = guest_sessions(s->db, s->database);
    st = ask_init(&j.ask,
                  &(struct ask_options){.catalog = now,
                                        .env = &s->env,
                                        .guests = &j.guests,
                                        .txn = s->txn,
                                        .lock = TXN_LOCK_SHARED,
                                        .memory = s->pool.budget,
                                        .table = &j.checked,
                                        .broken = on_violation,
                                        .arg = &j},
                  err);
    if (st == ST_OK)
        st = update_rows(&j, err);
    ask_fini(&j.ask);
    foreign_free(j.removals);
    arena_fini(&j.removal_mem);
    arena_fini(&j.note_mem);
    arena_fini(&j.row_mem);
    arena_fini(&j.mem);
    catalog_unref(now);
    return st;
}

static enum status catch_up_table(struct session *s, struct outdated_table outdated,
                                  struct err *err)
{
    enum status st = check_not_changed(s, outdated.id, err);

    return st == ST_OK ? update_table(s, outdated, err) : st;
}

enum status session_catch_up(struct session *s, struct err *err)
{
    struct catch_up *c = &s->catch_up;
    enum status st = ST_OK;

    if (!c->pending)
        return ST_OK;
    session_limit_waits(s);
    while (c->pending && st == ST_OK) { /* the schema may change again during a wait */
        s->uses.all = true;
        st = session_renew(s, err);
        c->pending = false;
        for (size_t i = c->n; st == ST_OK && i-- > 0;) /* downwards, since items may go */
            st = catch_up_table(s, c->items[i], err);
    }
    c->pending = st != ST_OK;
    if (st == ST_OK && s->n_savepoints == 0)
        catch_up_clear(c);
    return st;
}

/* Inside a statement */

static bool callers_may_write(const struct session *s, uint32_t table)
{
    for (const struct run *r = session_routine_caller(s); r != NULL; r = run_caller(r)) {
        const struct run_options *o = run_options_of(r);

        if (!run_has_written(r) && statement_reaches(o->catalog, o->bound, table, false))
            return true;
    }
    return false;
}

static struct outdated_table *next_nested(const struct session *s)
{
    const struct catch_up *c = &s->catch_up;

    for (size_t i = 0; c->pending && !s->routines.frame->read_only && i < c->n; i++)
        if (!c->items[i].is_current && !callers_may_write(s, c->items[i].id))
            return &c->items[i];
    return NULL;
}

bool session_can_catch_up_nested(const struct session *s)
{
    return next_nested(s) != NULL;
}

enum status session_catch_up_nested(struct session *s, struct err *err)
{
    struct outdated_table *t;
    enum status st = ST_OK;

    while (st == ST_OK && (t = next_nested(s)) != NULL) {
        session_limit_waits(s);
        t->is_current = true; /* first, because the table may change again during a wait */
        st = catch_up_table(s, *t, err);
    }
    if (st != ST_OK)
        catch_up_again(&s->catch_up);
    return st;
}

/* Rows of an older descriptor can be read under the new one, unless they lack entries. */
static bool is_readable(const struct session *s, const struct outdated_table *outdated)
{
    const struct table *was = catalog_table_by_id(outdated->was, outdated->id);
    const struct table *is = catalog_table_by_id(s->catalog, outdated->id);

    if (is == NULL || !table_is_compatible(was, is))
        return false;
    for (size_t i = 0; i < is->n_indexes; i++)
        if (table_index_by_id(was, is->indexes[i].id) == NULL)
            return false;
    return true;
}

enum status session_check_caught_up(const struct session *s, const struct bound *b, struct err *err)
{
    const struct catch_up *c = &s->catch_up;

    for (size_t i = 0; c->pending && i < c->n; i++) {
        /* A function that is not volatile reads through its caller's view, which is older. */
        if (c->items[i].is_current && !s->routines.frame->read_only)
            continue;
        if (b == NULL ||
            statement_reaches(s->catalog, b, c->items[i].id, !is_readable(s, &c->items[i])))
            return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                           "could not serialize access: a table that the transaction wrote was "
                           "altered while a function that uses it was running");
    }
    return ST_OK;
}
