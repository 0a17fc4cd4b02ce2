/*
 * A schema change beside an open block. What it leaves as it was is read and written as before: the block goes on under the new version, and
 * commits under that. Only one that has used what was changed begins again (40001).
 */
#include <stdlib.h>

#include "base/check.h"
#include "sql/session/session_int.h"

static bool has_used(const struct session *s, uint32_t id)
{
    for (size_t i = 0; i < s->n_used; i++)
        if (s->used[i] == id)
            return true;
    return false;
}

static bool is_same(const struct object *a, const struct object *b)
{
    struct buf x = {0}, y = {0};
    bool same;

    object_encode(&x, a);
    object_encode(&y, b);
    same = bytes_eq(buf_bytes(&x), buf_bytes(&y));
    buf_fini(&x);
    buf_fini(&y);
    return same;
}

static void note(void *arg, const struct object *o, unsigned rights)
{
    struct session *s = arg;

    (void)rights;
    if (has_used(s, o->id))
        return;
    if (s->snapped != NULL && !catalog_is_temp(o->id)) {
        const struct object *then = catalog_object_by_id(s->snapped, o->id);

        s->unsnapped |= then == NULL || !is_same(then, o);
    }
    if (s->n_used == s->cap_used) {
        s->cap_used = s->cap_used == 0 ? 8 : 2 * s->cap_used;
        s->used = xrealloc(s->used, s->cap_used * sizeof *s->used);
    }
    s->used[s->n_used++] = o->id;
}

enum status session_note_used(struct session *s, const struct prepared *p, struct err *err)
{
    if (s->txn == NULL || s->mode != TXN_READ_WRITE)
        return ST_OK;
    s->unsnapped = false;
    bind_each_access(&p->bound, note, s);
    if (!s->unsnapped)
        return ST_OK;
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "a table of the statement has changed since the transaction's snapshot");
}

/* Ids of objects, each once. */
struct ids {
    uint32_t *items;
    size_t n, cap;
};

static bool is_among(const struct ids *l, uint32_t id)
{
    for (size_t i = 0; i < l->n; i++)
        if (l->items[i] == id)
            return true;
    return false;
}

static void add(struct ids *l, uint32_t id)
{
    if (is_among(l, id))
        return;
    if (l->n == l->cap) {
        l->cap = 2 * l->cap + 16;
        l->items = xrealloc(l->items, l->cap * sizeof *l->items);
    }
    l->items[l->n++] = id;
}

/* What the block has used, and all tables that foreign keys tie to that: its statements look at them, and change them, without naming them. A
 * key that has come or gone since then has changed the tables at both of its ends. */
static struct ids gather_tied(const struct session *s, const struct catalog *c)
{
    struct ids l = {0};

    for (size_t i = 0; i < s->n_used; i++)
        add(&l, s->used[i]);
    for (size_t i = 0; i < l.n; i++) {
        const struct table *t = catalog_table_by_id(c, l.items[i]);

        for (size_t k = 0; t != NULL && k < t->n_constraints; k++)
            if (t->constraints[k].kind == CONSTRAINT_FOREIGN_KEY)
                add(&l, t->constraints[k].foreign->parent);
        for (size_t k = 0; t != NULL && k < t->n_references; k++)
            add(&l, t->references[k].child);
    }
    return l;
}

/* Is the column of this enum or domain, or of a domain over it? */
static bool is_of_type(const struct catalog *c, const struct column *column, uint32_t type)
{
    uint32_t id = column->domain;

    while (id != 0 && id != type)
        id = catalog_object_by_id(c, id)->domain->over;
    return id == type || type_user_id(column->type) == type;
}

/* Only values that stand in rows outlast a statement. */
static bool has_column_of(const struct catalog *c, const struct ids *tied, uint32_t type)
{
    for (size_t i = 0; i < tied->n; i++) {
        const struct table *t = catalog_table_by_id(c, tied->items[i]);

        for (size_t k = 0; t != NULL && k < t->n_columns; k++)
            if (is_of_type(c, &t->columns[k], type))
                return true;
    }
    return false;
}

/* Does a change of the object end the block? Who may do what is asked anew for every statement, and sequences belong to no transaction. */
static bool matters(const struct catalog *was, const struct ids *tied, const struct object *o)
{
    switch (o->kind) {
    case OBJECT_TABLE:
    case OBJECT_VIEW:
        return is_among(tied, o->id);
    case OBJECT_ENUM:
    case OBJECT_DOMAIN:
        return has_column_of(was, tied, o->id);
    case OBJECT_FUNCTION:
        return was != NULL;
    case OBJECT_SEQUENCE:
    case OBJECT_SCHEMA:
    case OBJECT_COMMENT:
    case OBJECT_PLACEMENT:
    case OBJECT_PLACED_ROWS:
    case OBJECT_SETTING:
    case OBJECT_COLUMN:
    case OBJECT_DEFAULTS:
    case OBJECT_ROLE:
    case OBJECT_DATABASE:
        return false;
    }
    return true;
}

/* Temporary objects are the session's own, and stand behind all others. */
static size_t shared_objects(const struct catalog *c)
{
    size_t n = c->n_objects;

    while (n > 0 && catalog_is_temp(c->objects[n - 1].id))
        n--;
    return n;
}

static bool leaves_alone(const struct session *s, const struct catalog *was,
                         const struct catalog *is)
{
    size_t n = shared_objects(was), m = shared_objects(is), i = 0, k = 0;
    struct ids tied = gather_tied(s, was);
    bool alone = true;

    while (alone && (i < n || k < m)) {
        const struct object *a = i < n ? &was->objects[i] : NULL;
        const struct object *b = k < m ? &is->objects[k] : NULL;

        if (a != NULL && b != NULL && a->id != b->id) {
            if (a->id < b->id)
                b = NULL;
            else
                a = NULL;
        }
        i += a != NULL;
        k += b != NULL;
        alone =
            (a != NULL && b != NULL && is_same(a, b)) || !matters(was, &tied, a != NULL ? a : b);
    }
    free(tied.items);
    return alone;
}

/* The block has changed temporary objects: what it would go back to is of the new version, too. */
static void rebase_own_catalog(struct session *s)
{
    session_keep_catalog(s, s->committed);
    s->committed = catalog_ref(s->catalog);
    s->temp_changed = true;
}

enum status session_follow(struct session *s, struct txn_schema_lease *io, struct err *err)
{
    struct catalog *was;
    enum status st;

    if (!s->shared_change) {
        was = catalog_ref(s->catalog);
        st = session_take_catalog(s, io, err);
        if (st == ST_OK && s->committed != NULL)
            rebase_own_catalog(s);
        if (st == ST_OK && !leaves_alone(s, was, s->catalog))
            st = ST_ABORT;
        if (s->snapped == NULL && txn_isolation_of(s->txn) == TXN_REPEATABLE_READ &&
            txn_snapshot_ts(s->txn) != 0)
            s->snapped = catalog_ref(was);
        session_keep_catalog(s, was);
        if (st != ST_ABORT)
            return st;
    }
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "the schema has changed since the transaction began");
}
