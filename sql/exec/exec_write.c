#include "sql/exec/exec_write.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/row_copy.h"
#include "sql/catalog/terms.h"
#include "sql/exec/entry_size.h"
#include "sql/exec/exec_exclusion.h"
#include "sql/exec/exec_freed.h"
#include "sql/exec/exec_moved.h"
#include "sql/exec/exec_rewrite.h"
#include "sql/exec/exec_row_text.h"
#include "sql/exec/exec_rules.h"
#include "sql/exec/exec_steps.h"
#include "sql/exec/exec_write_await.h"
#include "sql/exec/exec_write_int.h"
#include "sql/limits.h"
#include "sql/services/activity/usage.h"
#include "sql/types/datum_same.h"
#include "sql/types/type_ops.h"
#include "txn/changes/tracked.h"
#include "txn/gateway/row_locks.h"
#include "txn/gateway/row_moves.h"

__attribute__((noinline)) enum status write_show_key(const struct write_env *w,
                                                     const struct index *ix,
                                                     const struct datum *row, const char *verdict,
                                                     struct err *err)
{
    char names[SHOWN_KEY_MAX] = "", values[SHOWN_KEY_MAX] = "";
    uint16_t columns[CATALOG_KEY_PARTS_MAX];

    for (size_t i = 0; i < ix->n_parts; i++) {
        columns[i] = ix->parts[i].column;
        shown_text(names, sizeof names, i > 0 ? ", " : "");
        shown_text(names, sizeof names, w->table->columns[ix->parts[i].column].name);
        shown_text(values, sizeof values, i > 0 ? ", " : "");
        shown_datum(values, sizeof values, w->env, &row[ix->parts[i].column], SIZE_MAX);
    }
    (void)err_table(err, w->table->schema_name, w->table->name, NULL, ix->name);
    return err != NULL && rights_error_shows_key(w->env, w->table, columns, ix->n_parts)
               ? err_detail(err, "Key (%s)=(%s) %s.", names, values, verdict)
               : ST_REJECT;
}

enum status write_duplicate(const struct write_env *w, const struct index *ix,
                            const struct datum *row, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_UNIQUE_VIOLATION,
                  "duplicate key value violates unique constraint \"%s\"", ix->name);
    return write_show_key(w, ix, row, "already exists", err);
}

struct datum write_row_id(const struct txn *t, uint64_t seq, struct arena *mem)
{
    struct txn_id id = txn_id_of(t);
    uint8_t *p = arena_alloc(mem, 20);

    be64_put(p, (uint64_t)id.start);
    for (int i = 0; i < 4; i++) {
        p[8 + i] = (uint8_t)(seq >> (24 - 8 * i));
        p[12 + i] = (uint8_t)(id.gateway >> (24 - 8 * i));
        p[16 + i] = (uint8_t)(id.counter >> (24 - 8 * i));
    }
    return (struct datum){.type = TYPE_BYTEA, .s = bytes_of(p, 20)};
}

enum status write_row_key_of_entry(struct write_env *w, const struct index *ix, struct bytes key,
                                   struct bytes value, struct bytes *out, struct err *err)
{
    const struct table *t = w->table;
    bool *want = arena_zalloc(w->mem, t->n_columns + 1);
    struct datum *pk = arena_zalloc(w->mem, t->n_columns * sizeof *pk);
    enum status st = ST_OK;

    for (uint16_t c = 0; c < t->n_columns; c++)
        want[c] = table_column_in_pk(t, c);
    TRY(row_decode(t, ix, key, value, want, pk, w->mem, err));
    TRY(entry_key(w, &w->pool->key, &t->indexes[0], pk, err));
    *out = arena_copy(w->mem, buf_bytes(&w->pool->key));
out:
    return st;
}

/* From an entry of a unique secondary index to its row. */
static enum status row_of_entry(struct write_env *w, const struct index *ix, struct bytes key,
                                struct bytes value, struct write_conflict *out, struct err *err)
{
    enum status st = ST_OK;

    TRY(write_row_key_of_entry(w, ix, key, value, &out->row_key, err));
    st = txn_get_newest(w->txn, out->row_key, TXN_LOCK_EXCLUSIVE, w->mem, &out->row_value, err);
    if (st == ST_NOTFOUND)
        st = err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                     "index \"%s\" has an entry without a row in table \"%s\"", ix->name,
                     w->table->name);
out:
    return st;
}

/* What stands under the key that the pool holds. A key that is free is locked. */
static enum status newest(struct write_env *w, const struct index *ix, struct bytes *out_value,
                          struct err *err)
{
    struct bytes key = buf_bytes(&w->pool->key);
    struct mvcc_item want = {.key = key};
    const struct mvcc_item *known = NULL;
    bool wrote = false;
    enum status st = ST_OK;

    if (w->known != NULL && w->known->n > 0)
        known = bsearch(&want, w->known->items, w->known->n, sizeof want, items_by_key);
    if (known != NULL)
        TRY(txn_wrote_since(w->txn, TXN_VIEW_EMPTY, key, &wrote, err));
    if (known == NULL && w->conflict == CONFLICT_NOTHING) {
        if (txn_can_await(w->txn))
            return await_entry(w, ix, out_value, err);
        st = txn_get_newest(w->txn, key, TXN_LOCK_PLAIN, w->mem, out_value, err);
        if (st != ST_NOTFOUND)
            return st;
    }
    if (known == NULL || wrote)
        return txn_get_newest(w->txn, key, known == NULL ? new_key_lock(w) : TXN_LOCK_SHARED,
                              w->mem, out_value, err);
    *out_value = known->value;
    st = known->found ? ST_OK : ST_NOTFOUND;
out:
    return st;
}

/* lock: the row, too. Otherwise the entry says enough: whoever takes it away locks it as well. */
static enum status look_up(struct write_env *w, const struct index *ix, const struct datum *row,
                           bool lock, struct write_conflict *out, struct err *err)
{
    struct bytes value, key;
    enum status st = ST_OK;

    if (!must_be_free(w, ix, row))
        return ST_OK;
    if (lock && !ix->primary && awaits_row_of_key(w, ix)) {
        st = await_row_of_key(w, ix, row, out, err);
        if (st != ST_OK || out->index != NULL)
            return st == ST_NOTFOUND ? ST_OK : st;
    }
    TRY(entry_key(w, &w->pool->key, ix, row, err));
    st = newest(w, ix, &value, err);
    if (st == ST_NOTFOUND)
        return ST_OK;
    if (st != ST_OK)
        return st;
    key = arena_copy(w->mem, buf_bytes(&w->pool->key));
    out->index = ix;
    out->row_key = key;
    out->row_value = value;
    if (!ix->primary && lock)
        TRY(row_of_entry(w, ix, key, value, out, err));
out:
    return st;
}

/* In those indexes whose bits are set. */
static enum status look_in(struct write_env *w, const struct datum *row, uint64_t which, bool lock,
                           struct write_conflict *out, struct err *err)
{
    for (size_t i = 0; i < w->table->n_indexes; i++) {
        enum status st = ST_OK;

        if ((which >> i & 1) != 0)
            st = look_up(w, &w->table->indexes[i], row, lock, out, err);
        if (st != ST_OK || out->index != NULL)
            return st;
    }
    return ST_OK;
}

/* Only ON CONFLICT DO NOTHING looks there before the row is written, and only in its arbiters. */
static enum status look_in_exclusions(struct write_env *w, const struct datum *row,
                                      uint64_t arbiters, struct write_conflict *out,
                                      struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 1; st == ST_OK && out->index == NULL && i < w->table->n_indexes; i++) {
        const struct index *ix = &w->table->indexes[i];

        if (ix->exclusion != NULL && !ix->deferrable && (arbiters == 0 || (arbiters >> i & 1) != 0))
            st = exclusion_find_conflict(w, ix, row, out, err);
    }
    return st;
}

static enum status find_duplicate(const struct write_env *w, const struct datum *row,
                                  struct write_conflict *out, struct err *err)
{
    struct write_env own = *w;
    struct known_keys known;
    enum status st = write_know_keys(&own, row, &known, err);

    own.known = &known;
    return st != ST_OK ? st : look_in(&own, row, UINT64_MAX, false, out, err);
}

static enum status look_in_order(struct write_env *w, const struct datum *row, uint64_t first,
                                 bool lock, struct write_conflict *out, struct err *err)
{
    enum status st = ST_OK;

    if (w->conflict == CONFLICT_NOTHING)
        st = look_in_exclusions(w, row, first, out, err);
    if (st == ST_OK && out->index == NULL && first != 0)
        st = look_in(w, row, first, lock, out, err);
    if (st == ST_OK && out->index == NULL)
        st = look_in(w, row, ~first, lock && first == 0, out, err);
    return st;
}

/* T37: a row that is skipped does not keep the keys that were found free before its conflict. */
static enum status look_or_unlock(struct write_env *w, const struct datum *row,
                                  struct write_conflict *out, struct err *err)
{
    const size_t savepoint = txn_savepoint(w->txn);
    const enum status st = look_in_order(w, row, 0, false, out, err);

    if (st == ST_OK && out->index != NULL && !out->index->primary)
        (void)txn_unlock_since(w->txn, savepoint); /* a lock that stays does no harm */
    txn_release(w->txn, savepoint);
    return st;
}

enum status write_find_conflict(struct write_env *w, const struct datum *row, uint64_t first,
                                bool lock, struct write_conflict *out, struct err *err)
{
    const bool is_alone =
        w->table->n_indexes > 1 && first == 0 && !lock && (w->known == NULL || w->known->n == 0);

    *out = (struct write_conflict){0};
    if (is_alone && w->conflict == CONFLICT_NONE)
        return find_duplicate(w, row, out, err);
    if (is_alone && w->conflict == CONFLICT_NOTHING && txn_can_await(w->txn))
        return look_or_unlock(w, row, out, err);
    return look_in_order(w, row, first, lock, out, err);
}

/* CS1: change streams read the primary rows of tables with changes on. */
static bool is_tracked(const struct write_env *w, const struct index *ix)
{
    return w->table->changes && ix->primary;
}

/* No limit on a transaction's writes covers a private range. */
static enum status charge_load(const struct write_env *w, struct bytes key, size_t value_len,
                               struct err *err)
{
    const struct func_catalog *session = w->env != NULL ? w->env->catalog : NULL;

    if (session == NULL || session->charge_load == NULL || !txn_is_private(w->txn, key))
        return ST_OK;
    return session->charge_load(session->arg, w->table->owner, key.len + value_len, err);
}

/* Writes the difference between the terms of two versions of a row. Either may be NULL. */
static enum status change_terms(struct write_env *w, const struct index *ix, bool pk_moves,
                                const struct datum *old, const struct datum *fresh, struct err *err)
{
    struct buf *key = &w->pool->key, *value = &w->pool->value;
    struct terms was, is;
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    was = terms_of_row(ix, old, &mem);
    is = terms_of_row(ix, fresh, &mem);
    for (size_t i = 0; i < was.n; i++) {
        if (!pk_moves && terms_have(&is, &was.items[i]))
            continue;
        buf_reset(key);
        TRY(row_term_key(key, w->table, ix, &was.items[i], old, err));
        TRY(txn_delete(w->txn, buf_bytes(key), err));
    }
    for (size_t i = 0; i < is.n; i++) {
        if (!pk_moves && terms_have(&was, &is.items[i]))
            continue;
        buf_reset(key);
        buf_reset(value);
        row_value(value, w->table, ix, fresh);
        TRY(row_term_key(key, w->table, ix, &is.items[i], fresh, err));
        TRY(charge_load(w, buf_bytes(key), value->len, err));
        TRY(txn_put(w->txn, buf_bytes(key), buf_bytes(value), err));
    }
out:
    arena_fini(&mem);
    return st;
}

static enum status put_entry(struct write_env *w, const struct index *ix, const struct datum *row,
                             struct err *err)
{
    enum status st = ST_OK;

    if (index_is_inverted(ix))
        return change_terms(w, ix, false, NULL, row, err);
    TRY(entry_key(w, &w->pool->key, ix, row, err));
    buf_reset(&w->pool->value);
    row_value_to_store(&w->pool->value, w->table, ix, row);
    TRY(entry_check_size(ix, w->pool->value.len, err));
    if (ix->primary)
        TRY(write_check_row_text(w, row, w->pool->key.len + w->pool->value.len, err));
    if (ix->primary && !w->is_copy) /* a rewrite repeats an update as a delete and an insert */
        TRY(txn_begin_row(w->txn, buf_bytes(&w->pool->key), err));
    TRY(charge_load(w, buf_bytes(&w->pool->key), w->pool->value.len, err));
    TRY((is_tracked(w, ix) ? txn_put_tracked : txn_put)(w->txn, buf_bytes(&w->pool->key),
                                                        buf_bytes(&w->pool->value), err));
out:
    return st;
}

/* Whatever else follows a row's change. old NULL: inserted; fresh NULL: deleted. */
static enum status follow_change(struct write_env *w, const struct datum *old,
                                 const struct datum *fresh, struct err *err)
{
    enum status st = ST_OK;

    if (w->table->rewrite.column != 0)
        TRY(rewrite_row(w, old, fresh, err));
    if (old != NULL && w->moved != NULL)
        TRY(moved_note(w->moved, w->table, old, fresh, err));
out:
    return st;
}

static void count_write(const struct write_env *w, enum usage_counter counter)
{
    if (w->env != NULL && !w->is_copy)
        usage_add(w->env->usage, w->table->id, 0, counter, 1);
}

/* The row's entry has been written. A deferrable constraint is checked by exec_late_key.c. */
static inline enum status check_exclusion(struct write_env *w, const struct index *ix,
                                          const struct datum *old, const struct datum *fresh,
                                          struct err *err)
{
    if (ix->exclusion == NULL || ix->deferrable || w->is_copy || w->skips_exclusions ||
        !exclusion_is_due(ix, old, fresh))
        return ST_OK;
    return exclusion_check(w, ix, fresh, EXCLUSION_WRITE, err);
}

enum status write_insert(struct write_env *w, const struct datum *row, struct err *err)
{
    enum status st = steps_record(w, NULL, row, err);

    for (size_t i = 0; st == ST_OK && i < w->table->n_indexes; i++) {
        st = write_entry(w, &w->table->indexes[i], row, err);
        if (st == ST_OK)
            st = check_exclusion(w, &w->table->indexes[i], NULL, row, err);
    }
    if (st != ST_OK)
        return st;
    count_write(w, USAGE_INSERTED);
    return follow_change(w, NULL, row, err);
}

/* A changed key of a unique index must be free. */
static enum status check_free(struct write_env *w, const struct index *ix,
                              const struct datum *fresh, struct err *err)
{
    struct write_conflict conflict = {0};
    enum status st = look_up(w, ix, fresh, false, &conflict, err);

    if (st == ST_OK && conflict.index != NULL)
        st = write_duplicate(w, ix, fresh, err);
    return st;
}

/* True if the entry's value must be written although its key stays: it holds columns that keys do not give
 * back exactly (1.0 and 1.00 are one key), those of INCLUDE, and a copy of the row (L5). */
static bool value_may_differ(const struct table *t, const struct index *ix, const struct datum *old,
                             const struct datum *fresh)
{
    if (index_copies_rows(t, ix))
        return true;
    for (size_t i = 0; i < ix->n_parts; i++) {
        uint16_t c = ix->parts[i].column;

        if (!row_key_exact(t->columns[c].type) ||
            (ix->collations != NULL && !old[c].null && datum_cmp(&old[c], &fresh[c]) != 0))
            return true;
    }
    for (size_t i = 0; i < ix->n_included; i++) {
        uint16_t c = ix->included[i];

        if (!row_key_exact(t->columns[c].type) ||
            row_check_key_type(&t->columns[c], NULL) != ST_OK || old[c].null != fresh[c].null ||
            (!old[c].null && datum_cmp(&old[c], &fresh[c]) != 0))
            return true;
    }
    return false;
}

/*
 * A unique index that is still being filled: two rows may have the same key for a while, and only one of them the entry.
 * So whoever writes looks whose entry it is. Every row that the filling has passed has its own; one that it has yet to
 * meet may have none.
 */
static bool may_be_shared(const struct index *ix, const struct datum *row)
{
    return ix->state == INDEX_WRITE_ONLY && is_unique_for(ix, row);
}

static enum status find_owner(struct write_env *w, const struct index *ix, const struct datum *row,
                              enum entry_owner *out, struct err *err)
{
    const struct table *t = w->table;
    const struct index *pk = &t->indexes[0];
    struct datum *named;
    bool *want;
    struct bytes value;
    enum status st = ST_OK;

    TRY(entry_key(w, &w->pool->key, ix, row, err));
    st = txn_get_newest(w->txn, buf_bytes(&w->pool->key), TXN_LOCK_EXCLUSIVE, w->mem, &value, err);
    if (st == ST_NOTFOUND) {
        *out = ENTRY_NONE;
        return ST_OK;
    }
    if (st != ST_OK)
        return st;
    want = arena_zalloc(w->mem, t->n_columns + 1);
    named = arena_zalloc(w->mem, t->n_columns * sizeof *named);
    for (size_t i = 0; i < pk->n_parts; i++)
        want[pk->parts[i].column] = true;
    TRY(row_decode(t, ix, buf_bytes(&w->pool->key), value, want, named, w->mem, err));
    *out = parts_differ(pk, named, row) ? ENTRY_OTHER : ENTRY_OWN;
out:
    return st;
}

/* Who deletes a parent looks there for its children, and locks what he looks at. */
static bool leads_to_children(const struct table *t, const struct index *ix)
{
    uint32_t first = t->columns[ix->parts[0].column].id;

    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct foreign_key *k = t->constraints[i].foreign;

        for (size_t c = 0; t->constraints[i].kind == CONSTRAINT_FOREIGN_KEY && c < k->n; c++)
            if (k->columns[c] == first)
                return true;
    }
    return false;
}

/* Under the key that the pool holds. */
static enum status drop_entry(struct write_env *w, const struct index *ix, const struct datum *row,
                              struct err *err)
{
    struct bytes key = buf_bytes(&w->pool->key);
    enum status st = ST_OK;

    if (ix->primary)
        TRY(txn_row_leaves(w->txn, key, bytes_of(NULL, 0), err));
    TRY((is_tracked(w, ix) ? txn_delete_tracked : txn_delete)(w->txn, key, err));
    if (w->freed != NULL && !ix->primary &&
        (is_unique_for(ix, row) || ix->deferrable || ix->exclusion != NULL ||
         leads_to_children(w->table, ix)))
        st = freed_note(w->freed, w->txn, key, err);
out:
    return st;
}

/* The row has another primary key from now on. */
static enum status leave_key(struct write_env *w, const struct datum *old,
                             const struct datum *fresh, struct err *err)
{
    const struct index *pk = &w->table->indexes[0];
    struct bytes from;
    enum status st;

    TRY(entry_key(w, &w->pool->key, pk, old, err));
    from = arena_copy(w->mem, buf_bytes(&w->pool->key));
    TRY(entry_key(w, &w->pool->key, pk, fresh, err));
    TRY(txn_row_leaves(w->txn, from, buf_bytes(&w->pool->key), err));
    st = (is_tracked(w, pk) ? txn_move_tracked : txn_move)(w->txn, from, buf_bytes(&w->pool->key),
                                                           err);
out:
    return st;
}

/* *out_had: the row had an entry, which is gone now. */
static enum status remove_entry(struct write_env *w, const struct index *ix,
                                const struct datum *old, bool *out_had, struct err *err)
{
    enum entry_owner owner = ENTRY_OWN;
    enum status st = ST_OK;

    if (may_be_shared(ix, old) && index_takes(ix, old))
        TRY(find_owner(w, ix, old, &owner, err));
    *out_had = owner == ENTRY_OWN && index_takes(ix, old);
    /* The tombstone tells a backfill that has read the row not to write its entry (Q14). */
    if (owner == ENTRY_NONE && !MUTATED(missing_entry_leaves_no_tombstone))
        return txn_delete(w->txn, buf_bytes(&w->pool->key), err);
    if (!*out_had)
        return ST_OK;
    if (index_is_inverted(ix))
        return change_terms(w, ix, false, old, NULL, err);
    TRY(entry_key(w, &w->pool->key, ix, old, err));
    st = drop_entry(w, ix, old, err);
out:
    return st;
}

enum status write_remove_entry(struct write_env *w, const struct index *ix, const struct datum *row,
                               struct err *err)
{
    struct index incomplete = *ix;
    bool had;

    incomplete.state = INDEX_WRITE_ONLY;
    return remove_entry(w, &incomplete, row, &had, err);
}

/* `stays`: neither the entry's key nor the primary key changes. */
static enum status update_shared(struct write_env *w, const struct index *ix, bool stays,
                                 const struct datum *old, const struct datum *fresh,
                                 struct err *err)
{
    bool had;
    enum status st = ST_OK;

    TRY(remove_entry(w, ix, old, &had, err));
    if (stays && !had)
        return ST_OK; /* the filling has yet to meet this row */
    TRY(check_free(w, ix, fresh, err));
    TRY(put_entry(w, ix, fresh, err));
out:
    return st;
}

enum status write_entry(struct write_env *w, const struct index *ix, const struct datum *row,
                        struct err *err)
{
    return index_takes(ix, row) ? put_entry(w, ix, row, err) : ST_OK;
}

enum status write_fill(struct write_env *w, const struct index *ix, const struct datum *row,
                       enum entry_owner *out_found, struct err *err)
{
    enum status st = ST_OK;

    *out_found = ENTRY_NONE;
    if (!index_takes(ix, row))
        return ST_OK;
    if (is_unique_for(ix, row))
        TRY(find_owner(w, ix, row, out_found, err));
    if (*out_found == ENTRY_NONE)
        TRY(put_entry(w, ix, row, err));
out:
    return st;
}

/* Of a partial index: the row comes in, or goes out. */
static enum status cross_border(struct write_env *w, const struct index *ix,
                                const struct datum *old, const struct datum *fresh, struct err *err)
{
    bool had;
    enum status st = ST_OK;

    TRY(remove_entry(w, ix, old, &had, err));
    TRY(check_free(w, ix, fresh, err));
    TRY(write_entry(w, ix, fresh, err));
out:
    return st;
}

/* Entries hold an inexact primary key in their values too, where 1.0 may become 1.00. */
static bool key_changes_in_place(const struct table *t, const struct datum *old,
                                 const struct datum *fresh)
{
    const struct index *pk = &t->indexes[0];

    for (size_t i = 0; i < pk->n_parts; i++) {
        if (datum_is_respelled(&old[pk->parts[i].column], &fresh[pk->parts[i].column]))
            return true;
    }
    return false;
}

static enum status update_entry(struct write_env *w, const struct index *ix, bool pk_moves,
                                const struct datum *old, const struct datum *fresh, struct err *err)
{
    bool moves = !index_is_inverted(ix) && parts_differ(ix, old, fresh);
    enum status st = ST_OK;

    if (index_is_inverted(ix)) {
        bool all = pk_moves || key_changes_in_place(w->table, old, fresh);

        if (!all && index_takes(ix, old) == index_takes(ix, fresh) && !parts_differ(ix, old, fresh))
            return ST_OK;
        return change_terms(w, ix, all, old, fresh, err);
    }
    if (!index_takes(ix, old) || !index_takes(ix, fresh))
        return cross_border(w, ix, old, fresh, err);
    if (!moves && !ix->primary && !pk_moves && !value_may_differ(w->table, ix, old, fresh) &&
        !key_changes_in_place(w->table, old, fresh))
        return ST_OK;
    if (ix->unique && ix->state == INDEX_WRITE_ONLY)
        return update_shared(w, ix, !moves && !pk_moves, old, fresh, err);
    if (moves)
        TRY(check_free(w, ix, fresh, err));
    if (ix->primary && moves) {
        TRY(leave_key(w, old, fresh, err));
    } else if (moves || (pk_moves && row_key_has_pk(ix, old))) {
        TRY(entry_key(w, &w->pool->key, ix, old, err));
        TRY(drop_entry(w, ix, old, err));
    }
    TRY(put_entry(w, ix, fresh, err));
out:
    return st;
}

enum status write_update(struct write_env *w, const struct datum *old, const struct datum *fresh,
                         struct err *err)
{
    bool pk_moves = parts_differ(&w->table->indexes[0], old, fresh);
    enum status st = steps_record(w, old, fresh, err);

    for (size_t i = 0; st == ST_OK && i < w->table->n_indexes; i++) {
        st = update_entry(w, &w->table->indexes[i], pk_moves, old, fresh, err);
        if (st == ST_OK)
            st = check_exclusion(w, &w->table->indexes[i], old, fresh, err);
    }
    if (st != ST_OK)
        return st;
    count_write(w, USAGE_UPDATED);
    return follow_change(w, old, fresh, err);
}

enum status write_delete(struct write_env *w, const struct datum *old, struct err *err)
{
    enum status st = steps_record(w, old, NULL, err);
    bool had;

    for (size_t i = 0; st == ST_OK && i < w->table->n_indexes; i++)
        st = remove_entry(w, &w->table->indexes[i], old, &had, err);
    if (st != ST_OK)
        return st;
    count_write(w, USAGE_DELETED);
    return follow_change(w, old, NULL, err);
}

enum status write_move_out(struct write_env *w, const struct datum *old, const struct table *to,
                           struct err *err)
{
    const struct index *pk = &w->table->indexes[0];
    struct bytes from, start;
    enum status st;

    TRY(entry_key(w, &w->pool->key, pk, old, err));
    from = arena_copy(w->mem, buf_bytes(&w->pool->key));
    buf_reset(&w->pool->value);
    row_put_start(&w->pool->value, to, &to->indexes[0]);
    start = arena_copy(w->mem, buf_bytes(&w->pool->value));
    TRY(txn_row_leaves(w->txn, from, start, err));
    TRY(write_delete(w, old, err));
    st = (is_tracked(w, pk) ? txn_move_tracked : txn_move)(w->txn, from, start, err);
out:
    return st;
}

enum status write_is_overtaken(struct write_env *w, uint64_t view, const struct datum *row,
                               bool *out, struct err *err)
{
    enum status st = entry_key(w, &w->pool->key, &w->table->indexes[0], row, err);

    if (st == ST_OK)
        st = txn_wrote_since(w->txn, view, buf_bytes(&w->pool->key), out, err);
    return st;
}
