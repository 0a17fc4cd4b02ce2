#include "sql/exec/exec_foreign.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/bind/routine.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/rights.h"
#include "sql/exec/exec_exclusion.h"
#include "sql/exec/exec_foreign_batch.h"
#include "sql/exec/exec_foreign_find.h"
#include "sql/exec/exec_trigger.h"
#include "sql/limits.h"
#include "sql/types/datum_same.h"
#include "sql/types/type_ops.h"
#include "txn/gateway/bulk_reads.h"
#include "txn/gateway/key_fence.h"
#include "txn/gateway/prefetch.h"

/* Limits of a batch of child rows whose parents are far away. */
enum {
    BATCH_SCALE_MAX = 64,
    EVENT_BYTES_MAX = 2 * 1024 * 1024,
    PARENT_BYTES_MAX = 2 * 1024 * 1024
};

bool same_key_code(enum sql_type a, enum sql_type b)
{
    return type_ops(a)->key_class == type_ops(b)->key_class && type_user_id(a) == type_user_id(b);
}

bool foreign_types_match(enum sql_type child, enum sql_type parent)
{
    return same_key_code(child, parent) || cast_find(child, parent, CAST_IMPLICIT) != NULL;
}

struct foreign *foreign_new(const struct foreign_env *e)
{
    struct foreign *f = arena_zalloc(e->mem, sizeof *f);

    f->e = *e;
    f->end = SIZE_MAX;
    buffer_init_apart(&f->events, e->spill, e->note_mem, 1);
    arena_init_shared(&f->event_mem, e->note_mem->budget, e->note_mem->shared);
    arena_init_shared(&f->found_mem, e->note_mem->budget, e->note_mem->shared);
    arena_init_shared(&f->batch_mem, e->note_mem->budget, e->note_mem->shared);
    return f;
}

void foreign_free(struct foreign *f)
{
    if (f == NULL)
        return;
    buffer_clear(&f->events);
    arena_fini(&f->event_mem);
    arena_fini(&f->found_mem);
    arena_fini(&f->batch_mem);
    buf_fini(&f->key);
}

/* They are good as long as the row, and row_mem. */
static struct datum *take_values(struct foreign *f, const struct datum *row,
                                 const uint16_t *columns, size_t n)
{
    struct datum *out = arena_alloc(f->e.row_mem, n * sizeof *out);

    for (size_t i = 0; i < n; i++)
        out[i] = row[columns[i]];
    return out;
}

static size_t count_nulls(const struct datum *row, const uint16_t *columns, size_t n)
{
    size_t nulls = 0;

    for (size_t i = 0; i < n; i++)
        nulls += row[columns[i]].null;
    return nulls;
}

bool columns_differ(const struct datum *a, const struct datum *b, const uint16_t *columns, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const struct datum *x = &a[columns[i]], *y = &b[columns[i]];

        if (x->null != y->null || (!x->null && datum_cmp(x, y) != 0))
            return true;
    }
    return false;
}

/* Sets the key of the parent that a child event looks for, and the link to its partition. */
enum status set_parent_key(struct foreign *f, const struct datum *child, struct event *io,
                           struct err *err)
{
    const struct datum *key;
    const struct link *l;
    struct datum *row;
    enum status st = ST_OK;

    TRY(referenced_key(f, io->link, child, &key, err));
    io->link = l = link_for_key(f, io->link, key);
    row = arena_zalloc(f->e.row_mem, l->parent->n_columns * sizeof *row);
    for (size_t i = 0; i < l->n; i++)
        row[l->parent_columns[i]] = key[i];
    buf_reset(&f->key);
    TRY(row_key(&f->key, l->parent, l->key, row, err));
    io->parent_key = arena_copy(f->e.row_mem, buf_bytes(&f->key));
out:
    return st;
}

enum status note_child(struct foreign *f, const struct link *l, const struct datum *fresh,
                       struct err *err)
{
    size_t n = l->foreign->n, nulls = count_nulls(fresh, l->columns, n);
    struct event e = {.link = l, .kind = EVENT_CHILD, .mixed = nulls > 0};
    enum status st = ST_OK;

    if (nulls == n || (nulls > 0 && l->foreign->match == MATCH_SIMPLE))
        return ST_OK;
    l->named->noted = true;
    buf_reset(&f->key);
    TRY(row_key(&f->key, l->child, &l->child->indexes[0], fresh, err));
    e.row_key = arena_copy(f->e.row_mem, buf_bytes(&f->key));
    if (!e.mixed) {
        e.values = take_values(f, fresh, l->columns, n);
        TRY(set_parent_key(f, fresh, &e, err));
    }
    st = event_add(f, &e, err);
out:
    return st;
}

/* As in PostgreSQL, a parent's key has changed also where the new one is equal but not identical. `old` has no NULL. */
static bool key_changed(const struct link *l, const struct datum *old, const struct datum *fresh)
{
    bool changed = columns_differ(old, fresh, l->parent_columns, l->n);

    for (size_t i = 0; !changed && i < l->n; i++)
        changed = datum_is_respelled(&old[l->parent_columns[i]], &fresh[l->parent_columns[i]]);
    return changed;
}

/* `to` is the link to the table that has the fresh row: another one if the row has moved. */
static enum status note_parent(struct foreign *f, const struct link *l, const struct datum *old,
                               const struct link *to, const struct datum *fresh, struct err *err)
{
    size_t n = l->foreign->n;
    struct event e = {.link = l, .kind = EVENT_PARENT};

    if (count_nulls(old, l->parent_columns, n) > 0 ||
        (fresh != NULL && to == l && !key_changed(l, old, fresh)))
        return ST_OK;
    e.values = take_values(f, old, l->parent_columns, n);
    if (fresh != NULL)
        e.fresh = take_values(f, fresh, to->parent_columns, n);
    return event_add(f, &e, err);
}

static bool is_disabled(const struct table *t, uint32_t child, uint32_t constraint)
{
    for (size_t i = 0; i < t->n_disabled_keys; i++) {
        if (t->disabled_keys[i].child == child && t->disabled_keys[i].constraint == constraint)
            return true;
    }
    return t->foreign_keys_off && t->n_disabled_keys == 0;
}

/* For writes to `t`. Only statements skip foreign keys; validations and restores do not. An interleaved row
 * cannot be stored without its parent. */
static bool is_enforced(const struct foreign *f, const struct table *t, uint32_t child,
                        const struct constraint *k)
{
    bool off = f->e.replica || (is_disabled(t, child, k->id) && f->e.run != NULL && !f->e.restores);

    return !off || k->foreign->interleaved;
}

/* A dump may have the rows of an interleaved table before those of its parent. */
static bool is_checked_later(const struct foreign *f, const struct constraint *k)
{
    return is_awaited_interleaving(k) && !routine_bodies_are_checked(f->e.env);
}

/* The constraints on both sides of a table, looked up once. */
static const struct sides *sides_of(struct foreign *f, const struct table *t)
{
    struct sides *s = f->sides;

    while (s != f->outdated_sides && s->table != t)
        s = s->next;
    if (s != f->outdated_sides)
        return s;
    s = arena_alloc(f->e.mem, sizeof *s);
    *s = (struct sides){.table = t, .next = f->sides};
    s->children = arena_alloc(f->e.mem, (t->n_references + 1) * sizeof *s->children);
    s->parents = arena_alloc(f->e.mem, (t->n_constraints + 1) * sizeof *s->parents);
    for (size_t i = 0; i < t->n_references; i++) {
        const struct table *child = catalog_table_by_id(f->e.catalog, t->references[i].child);
        const struct constraint *k = table_constraint_by_id(child, t->references[i].constraint);

        if (is_enforced(f, t, child->id, k))
            s->children[s->n_children++] = link_of(f, child, k, t);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].kind == CONSTRAINT_FOREIGN_KEY &&
            is_enforced(f, t, t->id, &t->constraints[i]) &&
            !is_checked_later(f, &t->constraints[i]))
            s->parents[s->n_parents++] = link_of(f, t, &t->constraints[i], NULL);
    }
    s->keys = arena_alloc(f->e.mem, (t->n_indexes + 1) * sizeof *s->keys);
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i].deferrable)
            s->keys[s->n_keys++] = link_of_key(f, t, &t->indexes[i]);
    }
    return f->sides = s;
}

bool link_is_deferred(const struct deferred_checks *d, const struct link *l)
{
    bool wait = l->deferred;

    for (size_t i = 0; i < d->n_set; i++) {
        const struct reference *one = &d->set[i];

        if (one->child == 0 || (one->child == l->child->id && one->constraint == l->id))
            wait = d->set_wait[i];
    }
    return d->all_wait || (wait && l->deferrable);
}

/* A check may wait that finds the row by its primary key: where that changes, by a cascade of the same statement or later in the
 * transaction, it is to look there. */
static bool moves_from_check(const struct foreign *f, const struct link *l, const struct datum *old,
                             const struct datum *fresh)
{
    const struct index *pk = &l->child->indexes[0];

    /* A check may also wait in a statement whose trigger has run this one. */
    if (!l->noted && f->e.pool->trigger == NULL &&
        (f->e.deferred == NULL || f->e.deferred->foreign == NULL ||
         !link_is_deferred(f->e.deferred, l)))
        return false;
    for (size_t i = 0; i < pk->n_parts; i++) {
        if (columns_differ(old, fresh, &pk->parts[i].column, 1))
            return true;
    }
    return false;
}

/* Of a row a primary key is checked before its foreign keys, UNIQUE behind them. */
static enum status note_keys(struct foreign *f, const struct sides *s, bool primary,
                             const struct datum *old, const struct datum *fresh, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && fresh != NULL && !f->e.only_foreign && i < s->n_keys; i++) {
        const struct link *l = s->keys[i];

        if (l->key->declared_primary == primary &&
            (l->key->nulls_same || count_nulls(fresh, l->columns, l->n) == 0) &&
            (l->key->exclusion != NULL
                 ? exclusion_is_due(l->key, old, fresh)
                 : old == NULL || columns_differ(old, fresh, l->columns, l->n)))
            st = event_add(f,
                           &(struct event){.link = l,
                                           .kind = EVENT_KEY,
                                           .values = take_values(f, fresh, l->columns, l->n)},
                           err);
    }
    return st;
}

enum status foreign_note(struct foreign *f, const struct table *t, const struct datum *old,
                         const struct datum *fresh, struct err *err)
{
    const struct sides *s = sides_of(f, t);
    enum status st = ST_OK;

    TRY(note_keys(f, s, true, old, fresh, err));
    for (size_t i = 0; old != NULL && i < s->n_children; i++)
        TRY(note_parent(f, s->children[i], old, s->children[i], fresh, err));
    for (size_t i = 0; fresh != NULL && i < s->n_parents; i++) {
        const struct link *l = s->parents[i];

        if (old == NULL || columns_differ(old, fresh, l->columns, l->foreign->n) ||
            moves_from_check(f, l, old, fresh))
            TRY(note_child(f, l, fresh, err));
    }
    TRY(note_keys(f, s, false, old, fresh, err));
    if (f->e.run != NULL && f->e.run->triggers != NULL)
        TRY(triggers_end_row(f->e.run, t->id, err));
    arena_reset(f->e.row_mem);
out:
    return st;
}

/* Returns the link of the same constraint to the table of these sides, or NULL. */
static const struct link *counterpart(const struct link *l, const struct sides *s)
{
    for (size_t i = 0; i < s->n_children; i++) {
        if (s->children[i]->named == l->named)
            return s->children[i];
    }
    return NULL;
}

enum status foreign_note_move(struct foreign *f, const struct table *from, const struct datum *old,
                              const struct table *to, const struct datum *fresh, struct err *err)
{
    const struct sides *source = sides_of(f, from), *target = sides_of(f, to);
    enum status st = ST_OK;

    for (size_t i = 0; i < source->n_children; i++) {
        const struct link *l = source->children[i], *other = counterpart(l, target);

        TRY(note_parent(f, l, old, other, other != NULL ? fresh : NULL, err));
    }
    TRY(foreign_note(f, to, NULL, fresh, err));
out:
    return st;
}

/* Children without a parent */

/* "(a, b)=(1, x)" */
void shown_key(char *out, size_t size, const struct func_env *env, const struct table *t,
               const uint16_t *columns, const struct datum *values, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        shown_text(out, size, i > 0 ? ", " : "(");
        shown_text(out, size, t->columns[columns[i]].name);
    }
    for (size_t i = 0; i < n; i++) {
        shown_text(out, size, i > 0 ? ", " : ")=(");
        shown_datum(out, size, env, &values[i], SIZE_MAX);
    }
    shown_text(out, size, ")");
}

static __attribute__((noinline)) enum status orphan(const struct foreign *f, const struct event *e,
                                                    struct err *err)
{
    const struct link *l = e->link;
    char key[SHOWN_KEY_MAX] = "";

    (void)err_set(err, ST_REJECT, SQLSTATE_FOREIGN_KEY_VIOLATION,
                  "insert or update on table \"%s\" violates foreign key constraint \"%s\"",
                  l->child->name, l->constraint->name);
    (void)err_table(err, l->child->schema_name, l->child->name, NULL, l->constraint->name);
    if (err == NULL)
        return ST_REJECT;
    if (e->mixed)
        return err_detail(err, "MATCH FULL does not allow mixing of null and nonnull key values.");
    if (!rights_error_shows_key(f->e.env, l->child, l->columns, l->foreign->n))
        return ST_REJECT;
    shown_key(key, sizeof key, f->e.env, l->child, l->columns, e->values, l->foreign->n);
    return err_detail(err, "Key %s is not present in table \"%s\".", key, l->named->parent->name);
}

/* Does the row still refer to this parent? The statement may have changed it since. */
static enum status still_refers(struct foreign *f, const struct event *e, bool *out,
                                struct err *err)
{
    const struct table *t = e->link->child;
    struct datum *row = arena_alloc(f->e.row_mem, t->n_columns * sizeof *row);
    bool *want = arena_zalloc(f->e.row_mem, t->n_columns);
    struct bytes value;
    enum status st = txn_get_newest(f->e.txn, e->row_key, f->e.lock, f->e.row_mem, &value, err);

    *out = false;
    if (st == ST_NOTFOUND)
        return ST_OK;
    if (st != ST_OK)
        return st;
    for (size_t i = 0; i < e->link->foreign->n; i++)
        want[e->link->columns[i]] = true;
    TRY(row_decode(t, &t->indexes[0], e->row_key, value, want, row, f->e.row_mem, err));
    *out = true;
    for (size_t i = 0; i < e->link->foreign->n; i++) {
        const struct datum *v = &row[e->link->columns[i]];

        *out &= !v->null && datum_cmp(v, &e->values[i]) == 0;
    }
out:
    return st;
}

/* Under REPEATABLE READ the transaction may still see the parent that somebody else has deleted. */
static enum status check_parent_unseen(struct foreign *f, const struct event *e, struct err *err)
{
    struct bytes value;
    enum status st;

    if (e->mixed || txn_isolation_of(f->e.txn) != TXN_REPEATABLE_READ ||
        f->e.lock != TXN_LOCK_SHARED)
        return ST_OK;
    st = txn_get(f->e.txn, e->parent_key, TXN_LOCK_PLAIN, f->e.row_mem, &value, NULL, err);
    if (st == ST_OK)
        return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access due to concurrent delete");
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* KEY SHARE does not keep a key missing. A serializable transaction that can go on after the error
 * has read that it is, so it needs a lock on the row. The parent may arrive during that wait. */
static enum status keep_parent_missing(struct foreign *f, const struct event *e, bool *io_missing,
                                       struct err *err)
{
    struct txn *t = f->e.txn;
    struct bytes value;
    size_t depth;
    enum status st;

    if (e->mixed || f->e.lock != TXN_LOCK_SHARED || txn_isolation_of(t) != TXN_SERIALIZABLE)
        return ST_OK;
    depth = txn_savepoint(t);
    txn_release(t, depth);
    if (depth == 1) /* it has none of its own, so the error ends it */
        return ST_OK;
    st = txn_get_newest(t, e->parent_key, TXN_LOCK_SHARED, f->e.row_mem, &value, err);
    *io_missing = st != ST_OK;
    return st == ST_NOTFOUND ? ST_OK : st;
}

static int by_parent(const void *a, const void *b)
{
    return bytes_cmp((*(struct event *const *)a)->parent_key,
                     (*(struct event *const *)b)->parent_key);
}

/* The rows behind entries of other unique indexes than the primary one, as the snapshot has them. */
static enum status find_parents(struct foreign *f, struct event **events, size_t n,
                                struct mvcc_item *rows, size_t *out_n, struct err *err)
{
    struct mvcc_item *entries = arena_zalloc(f->e.row_mem, n * sizeof *entries);
    enum status st = ST_OK;

    qsort(events, n, sizeof *events, by_parent);
    for (size_t i = 0; i < n; i++)
        entries[i].key = events[i]->parent_key;
    for (size_t at = 0, got; at < n; at += got)
        TRY(txn_get_many(f->e.txn, &entries[at], n - at, TXN_LOCK_LOOSE, f->e.row_mem, &got, err));
    for (size_t i = 0; i < n; i++) {
        const struct link *l = events[i]->link;
        struct write_env w = {.txn = f->e.txn,
                              .pool = f->e.pool,
                              .mem = f->e.row_mem,
                              .table = l->parent,
                              .env = f->e.env};

        if (!entries[i].found)
            continue;
        rows[*out_n] = (struct mvcc_item){0};
        TRY(write_row_key_of_entry(&w, l->key, entries[i].key, entries[i].value,
                                   &rows[(*out_n)++].key, err));
    }
out:
    return st;
}

/*
 * Whoever locks a row has its primary key. So that is kept as well where others refer to another unique key, and first: he wants that one only
 * later. A parent that the snapshot does not have is nobody's yet.
 */
enum status keep_parents(struct foreign *f, struct event *const *events, size_t n, struct err *err)
{
    struct event **by_entry = arena_alloc(f->e.row_mem, n * sizeof *by_entry);
    struct mvcc_item *rows = arena_alloc(f->e.row_mem, n * sizeof *rows);
    size_t n_entries = 0, n_rows = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++)
        if (!events[i]->mixed && !events[i]->link->key->primary)
            by_entry[n_entries++] = events[i];
    if (n_entries == 0 || f->e.lock != TXN_LOCK_SHARED)
        return ST_OK;
    if (txn_isolation_of(f->e.txn) == TXN_SERIALIZABLE)
        st = txn_look(f->e.txn, err);
    if (st ==
        ST_RETRY) /* others have changed the schema: the transaction may still go on, without a look */
        return ST_OK;
    TRY(st);
    TRY(find_parents(f, by_entry, n_entries, rows, &n_rows, err));
    qsort(rows, n_rows, sizeof *rows, items_by_key);
    for (size_t at = 0, got; at < n_rows; at += got)
        TRY(txn_get_many(f->e.txn, &rows[at], n_rows - at, TXN_LOCK_KEY_SHARE, f->e.row_mem, &got,
                         err));
out:
    return st;
}

/* Sets has_wide_parents instead if there are many, and their rows take too much memory. */
static enum status lock_parents(struct foreign *f, struct mvcc_item *items, size_t n,
                                enum txn_lock lock, struct err *err)
{
    struct txn_bulk bulk = {.order = TXN_KEY_ORDER, .value_bytes_left = PARENT_BYTES_MAX};
    enum status st = ST_OK;

    if (n > TXN_GETS_MAX) {
        st = txn_get_all(f->e.txn, items, n, lock, &bulk, f->e.row_mem, err);
        f->has_wide_parents = bulk.incomplete;
        return st;
    }
    for (size_t at = 0, got; st == ST_OK && at < n; at += got)
        st = txn_get_many(f->e.txn, &items[at], n - at, lock, f->e.row_mem, &got, err);
    return st;
}

/* Of so many in a row: their parents are asked for at once, for each question may be a journey. */
static enum status settle_children(struct foreign *f, struct event *const *events, size_t n,
                                   size_t end, struct err *err)
{
    struct mvcc_item *items = arena_alloc(f->e.row_mem, n * sizeof *items);
    enum txn_lock lock =
        f->e.lock == TXN_LOCK_SHARED ? txn_fence_reference_lock(f->e.txn) : f->e.lock;
    size_t n_items = 0, n_keys = 0;
    enum status st = ST_OK;

    if (!batch_has_prefetched(f, end))
        TRY(keep_parents(f, events, n, err));
    for (size_t i = 0; i < n; i++) {
        if (!events[i]->mixed)
            items[n_items++] = (struct mvcc_item){.key = events[i]->parent_key};
    }
    qsort(items, n_items, sizeof *items, items_by_key);
    for (size_t i = 0; i < n_items; i++) {
        if (n_keys == 0 || !bytes_eq(items[n_keys - 1].key, items[i].key))
            items[n_keys++] = items[i];
    }
    TRY(lock_parents(f, items, n_keys, lock, err));
    if (f->has_wide_parents && n > TXN_GETS_MAX)
        return ST_OK; /* settle_batch() repeats them */
    for (size_t i = 0; i < n; i++) {
        struct mvcc_item want = {.key = events[i]->parent_key};
        const struct mvcc_item *found =
            events[i]->mixed ? NULL : bsearch(&want, items, n_keys, sizeof want, items_by_key);
        bool refers = true;

        if (found != NULL && found->found)
            continue;
        if (!events[i]->mixed && f->e.lock != TXN_LOCK_NONE) /* no row changes in a snapshot */
            TRY(still_refers(f, events[i], &refers, err));
        if (refers)
            TRY(keep_parent_missing(f, events[i], &refers, err));
        if (refers)
            TRY(check_parent_unseen(f, events[i], err));
        if (refers)
            TRY(f->e.orphan != NULL
                    ? f->e.orphan(f->e.arg, events[i]->link->constraint, events[i]->row_key, err)
                    : orphan(f, events[i], err));
    }
out:
    return st;
}

/* What an action does is done at once, whatever was declared. */
bool event_may_wait(const struct foreign *f, const struct event *e)
{
    return f->e.deferred != NULL && link_is_deferred(f->e.deferred, e->link) &&
           (e->kind != EVENT_PARENT || event_action(e) == FK_NO_ACTION);
}

/* Batches grow with the distance, but parents behind a secondary key are found in small ones. */
static size_t batch_size(const struct foreign *f, const struct event *first)
{
    size_t scale = txn_batch_scale(f->e.txn);

    if (f->has_wide_parents || !first->link->key->primary)
        return TXN_GETS_MAX;
    return TXN_GETS_MAX * (scale < BATCH_SCALE_MAX ? scale : BATCH_SCALE_MAX);
}

/* `first`, and the children that follow it from *io_at on. */
static enum status settle_batch(struct foreign *f, struct event *first, size_t *io_at,
                                struct err *err)
{
    size_t n = 1, second = *io_at, n_max = batch_size(f, first);
    struct event **batch = arena_alloc(&f->event_mem, n_max * sizeof *batch);
    enum status st = ST_OK;

    batch[0] = first;
    for (size_t at = *io_at; at < f->events.n && at < f->end && n < n_max; *io_at = at) {
        struct event *e = arena_alloc(&f->event_mem, sizeof *e);

        TRY(event_read(f, &at, &f->event_mem, e, err));
        if (e->kind != EVENT_CHILD || event_may_wait(f, e) ||
            (n >= TXN_GETS_MAX && (!e->link->key->primary || f->event_mem.used > EVENT_BYTES_MAX)))
            break;
        batch[n++] = e;
    }
    TRY(settle_children(f, batch, n, *io_at, err));
    if (f->has_wide_parents && n > TXN_GETS_MAX) {
        *io_at = second;
        arena_reset(f->e.row_mem);
        st = settle_batch(f, first, io_at, err);
    }
out:
    return st;
}

static enum status settle_next(struct foreign *f, struct err *err)
{
    size_t next = f->at;
    struct event e;
    enum status st = ST_OK;

    arena_reset(&f->event_mem);
    arena_reset(f->e.row_mem);
    TRY(event_read(f, &next, &f->event_mem, &e, err));
    if (e.kind == EVENT_VOID) {
        f->at = next;
        return ST_OK;
    }
    if (event_may_wait(f, &e)) {
        TRY(defer_event(f, &e, err));
    } else if (e.kind == EVENT_CHILD) {
        TRY(settle_batch(f, &e, &next, err));
    } else {
        TRY(batch_prepare(f, err));
        TRY(e.kind == EVENT_KEY ? settle_key(f, &e, err) : settle_parent(f, &e, err));
        if (e.was != NULL)
            TRY(settle_new_partitions(f, &e, err));
    }
    f->at = next;
out:
    return st;
}

size_t foreign_position(const struct foreign *f)
{
    return f->events.n;
}

enum status foreign_settle_before(struct foreign *f, size_t end, struct err *err)
{
    enum status st = ST_OK;

    if (f->at >= f->events.n || f->at >= end)
        return ST_OK;
    f->end = end;
    while (st == ST_OK && f->at < f->events.n && f->at < end &&
           (end != SIZE_MAX || !triggers_are_queued(f->e.run))) {
        st = settle_next(f, err);
        if (st == ST_OK)
            st = limit_time(f->e.env, err);
    }
    f->end = SIZE_MAX;
    batch_end(f); /* a trigger may change the rows that it has read */
    txn_prefetch_clear(f->e.txn);
    return st;
}

enum status foreign_settle(struct foreign *f, struct err *err)
{
    enum status st = ST_OK;

    while (f->at < f->events.n) {
        TRY(settle_next(f, err));
        TRY(limit_time(f->e.env, err));
    }
    for (struct link *l = f->links; l != NULL; l = l->next)
        l->noted = false;
    buffer_clear(&f->events);
    batch_end(f);
    f->at = 0;
out:
    txn_prefetch_clear(f->e.txn); /* values under KEY SHARE locks may change */
    return st;
}
