#include "sql/catalog/pending_changes.h"

#include <string.h>

#include "base/mutant.h"
#include "sql/catalog/row.h"

/* The id of a mark is that of a table, unless it says otherwise. */
enum mark_kind {
    MARK_EMPTIED,    /* its first change was its creation or truncation */
    MARK_MIXED,      /* its final rows do not tell all its changes */
    MARK_LOADED,     /* it is sent as its final rows */
    MARK_IMAGES,     /* rows were written under the primary index with the id `detail` */
    MARK_ENDED,      /* a definition with changes has ended in the schema `detail`; 0: unlogged */
    MARK_DEFINITION, /* such a definition, numbered by `id`, has the type `detail` */
};

static bool has_mark(const struct txn *txn, enum mark_kind kind, uint32_t id)
{
    const struct step_mark *m = txn_seek_mark(txn, kind, id, 0);

    return m != NULL && m->id == id;
}

static const struct step_mark *next_mark(const struct txn *txn, const struct step_mark *m)
{
    return txn_seek_mark(txn, m->kind, m->id, m->detail + 1);
}

/* Tells whether rows were changed under the table's present primary index. Tables that are
 * interleaved in one another are not told apart. */
static enum status has_changes(struct txn *txn, const struct table *t, bool *out, struct err *err)
{
    const struct step_mark *m = txn_seek_mark(txn, MARK_IMAGES, t->id, t->indexes[0].id);
    struct buf start = {0}, end = {0};
    enum status st;

    *out = m != NULL && m->id == t->id && m->detail == t->indexes[0].id;
    if (*out)
        return ST_OK;
    row_put_range(&start, &end, t, &t->indexes[0]);
    st = txn_has_tracked_span(txn, buf_bytes(&start), buf_bytes(&end), out, err);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

/* Large loads. */

static enum status refuse_after_load(const struct table *t, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                  "cannot publish this change of table \"%s\" after a large load into it", t->name);
    (void)err_detail(err,
                     "The transaction has loaded more than %d MiB into new or emptied tables, or a "
                     "very long key, so only the table's final rows can be sent.",
                     STEP_IMAGES_MAX >> 20);
    return err_hint(err, "Commit the load first.");
}

enum status pending_begin_table(struct txn *txn, const struct table *t, bool is_new,
                                struct err *err)
{
    const struct table_event e = {.kind = TABLE_CREATED, .table_id = t->id};
    enum status st = table_event_record(txn, &e, err);

    if (st == ST_OK && is_new)
        txn_add_mark(txn, MARK_EMPTIED, t->id, 0);
    return st;
}

enum status pending_admit(struct txn *txn, const struct table *t, const struct step_change *c,
                          bool *out_as_images, struct err *err)
{
    const struct table_event e = {.kind = TABLE_UNRECORDED, .table_id = t->id};
    bool inserts = c->old_key.len == 0;
    enum status st = ST_OK;

    *out_as_images = false;
    if (has_mark(txn, MARK_LOADED, t->id))
        return inserts ? ST_OK : refuse_after_load(t, err);
    *out_as_images = txn_has_room_for_images(txn, c) || !inserts ||
                     !has_mark(txn, MARK_EMPTIED, t->id) || has_mark(txn, MARK_MIXED, t->id);
    if (*out_as_images)
        return ST_OK;
    TRY(table_event_record(txn, &e, err));
    txn_add_mark(txn, MARK_LOADED, t->id, 0);
    txn_extend_images(txn);
    pending_note_images(txn, t, c);
out:
    return st;
}

void pending_note_images(struct txn *txn, const struct table *t, const struct step_change *c)
{
    txn_add_mark(txn, MARK_IMAGES, t->id, t->indexes[0].id);
    if (c->old_key.len > 0)
        txn_add_mark(txn, MARK_MIXED, t->id, 0);
}

/* Returns the position of the first visible column from i on. */
static size_t visible_from(const struct table *t, size_t i)
{
    while (i < t->n_columns && t->columns[i].hidden)
        i++;
    return i;
}

static bool is_sent_alike(const struct table *a, const struct table *b)
{
    size_t i = visible_from(a, 0), k = visible_from(b, 0);

    for (; i < a->n_columns && k < b->n_columns;
         i = visible_from(a, i + 1), k = visible_from(b, k + 1)) {
        if (a->columns[i].type != b->columns[k].type ||
            strcmp(a->columns[i].name, b->columns[k].name) != 0)
            return false;
    }
    return i == a->n_columns && k == b->n_columns && a->schema == b->schema &&
           a->unlogged == b->unlogged && strcmp(a->name, b->name) == 0;
}

static void mark_types(struct txn *txn, const struct table *t)
{
    const struct step_mark *last = txn_seek_mark(txn, MARK_DEFINITION, 0, 0);
    uint32_t number = last != NULL ? last->id - 1 : UINT32_MAX; /* the newest comes first */

    for (const struct column *c = t->columns; c < t->columns + t->n_columns; c++)
        if (type_user_id(c->type) != 0)
            txn_add_mark(txn, MARK_DEFINITION, number, type_user_id(c->type));
}

enum status pending_end_definition(struct txn *txn, const struct table_event *e,
                                   const struct table *next, struct err *err)
{
    const struct table *t = e->was;
    bool hides = next == NULL || !is_sent_alike(t, next), truncates = e->kind == TABLE_TRUNCATED;
    bool has_own;
    enum status st;

    if (hides && has_mark(txn, MARK_LOADED, t->id))
        return refuse_after_load(t, err);
    TRY(has_changes(txn, t, &has_own, err));
    TRY(table_event_record(txn, e, err));
    if (hides && (has_own || has_mark(txn, MARK_ENDED, t->id)))
        txn_add_mark(txn, MARK_MIXED, t->id, 0);
    else if (truncates)
        txn_add_mark(txn, MARK_EMPTIED, t->id, 0);
    if (has_own || truncates)
        txn_add_mark(txn, MARK_ENDED, t->id, t->unlogged ? 0 : t->schema);
    if (has_own)
        mark_types(txn, t);
out:
    return st;
}

/* Publications and types. */

bool pending_has_ended(const struct txn *txn)
{
    return txn_seek_mark(txn, MARK_ENDED, 0, 0) != NULL;
}

/* `t` is NULL if it was dropped. */
static enum status refuse_leaving(const struct table *t, struct err *err)
{
    if (t != NULL)
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "cannot stop publishing table \"%s\", which this transaction has changed",
                      t->name);
    else
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "cannot stop publishing a table that this transaction has changed and "
                      "dropped");
    (void)err_detail(err, "Subscribers would not receive those changes.");
    return err_hint(err, "Commit the changes first.");
}

enum status pending_check_leaving(struct txn *txn, const struct table *t, struct err *err)
{
    bool has_own;
    enum status st = has_changes(txn, t, &has_own, err);

    return st == ST_OK && (has_own || has_mark(txn, MARK_ENDED, t->id)) ? refuse_leaving(t, err)
                                                                        : st;
}

/* `schema` is as in MARK_ENDED. */
static unsigned actions_of(const struct publication *p, uint32_t table, uint32_t schema)
{
    return p != NULL && (publication_lists(p, table) ||
                         (schema != 0 && (p->all_tables || publication_lists(p, schema))))
               ? p->actions
               : 0;
}

enum status pending_check_publication(struct txn *txn, const struct catalog *c,
                                      const struct object *was, const struct publication *now,
                                      struct err *err)
{
    const struct publication *old = was->publication;
    enum status st = ST_OK;

    for (const struct step_mark *m = txn_seek_mark(txn, MARK_ENDED, 0, 0); m != NULL;
         m = next_mark(txn, m)) {
        if ((actions_of(old, m->id, m->detail) & ~actions_of(now, m->id, m->detail)) != 0)
            return refuse_leaving(catalog_table_by_id(c, m->id), err);
    }
    for (size_t i = 0; i < c->n_tables; i++) {
        const struct table *t = c->tables[i];
        bool has_own;

        if (!publication_includes(c, old, t) ||
            (old->actions & ~actions_of(now, t->id, t->unlogged ? 0 : t->schema)) == 0)
            continue;
        TRY(has_changes(txn, t, &has_own, err));
        if (has_own && !MUTATED(changed_table_unpublished))
            return refuse_leaving(t, err);
    }
out:
    return st;
}

enum status pending_check_types(const struct txn *txn, const struct catalog *before,
                                const struct catalog *now, struct err *err)
{
    const struct step_mark *m = txn_seek_mark(txn, MARK_DEFINITION, 0, 0);

    while (m != NULL) {
        bool has_new = false, has_dropped = false;

        for (uint32_t number = m->id; m != NULL && m->id == number; m = next_mark(txn, m)) {
            has_new |= catalog_object_by_id(before, m->detail) == NULL;
            has_dropped |= catalog_object_by_id(now, m->detail) == NULL;
        }
        if (!has_new || !has_dropped)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "cannot drop a type of published rows that this transaction has changed");
        (void)err_detail(err, "It has also created one of their types, so they could not be sent.");
        return err_hint(err, "Commit the changes before you drop the type.");
    }
    return ST_OK;
}
