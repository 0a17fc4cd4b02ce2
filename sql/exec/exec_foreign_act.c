/* A key that others may refer to has gone: no child must be left, or what its constraint says is done with them. */
#include <stdlib.h>

#include "base/check.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/exec/exec_foreign_int.h"
#include "sql/limits.h"

/* Looking for the children of one key. */
struct search {
    struct foreign *f;
    const struct link *link;
    const struct datum *key; /* the parent's values */
    enum txn_lock lock;
    bool deletes;            /* they go, too */
    bool any;                /* one is enough */
    struct row_buffer found; /* whole rows */
};

/* So many leading parts of the index are columns of the foreign key whose bytes are those of the parent's. */
static size_t usable_parts(const struct link *l, const struct index *ix)
{
    size_t n = 0;

    for (; n < ix->n_parts; n++) {
        size_t k = 0;

        while (k < l->foreign->n && l->columns[k] != ix->parts[n].column)
            k++;
        if (k == l->foreign->n || !same_key_code(l->child->columns[l->columns[k]].type,
                                                 l->parent->columns[l->parent_columns[k]].type))
            break;
    }
    return n;
}

/* Without an index that begins with one of the columns the whole table is read. */
static const struct index *child_index(const struct link *l, size_t *out_parts)
{
    const struct index *best = &l->child->indexes[0];

    *out_parts = usable_parts(l, best);
    for (size_t i = 1; i < l->child->n_indexes; i++) {
        const struct index *ix = &l->child->indexes[i];
        size_t n = ix->state == INDEX_PUBLIC && !ix->partial ? usable_parts(l, ix) : 0;

        if (n > *out_parts) {
            best = ix;
            *out_parts = n;
        }
    }
    return best;
}

static void search_range(const struct search *s, const struct index *ix, size_t n_parts,
                         struct buf *start, struct buf *end)
{
    const struct link *l = s->link;

    row_put_start(start, l->child, ix);
    for (size_t i = 0; i < n_parts; i++) {
        size_t k = 0;

        while (l->columns[k] != ix->parts[i].column)
            k++;
        row_put_next(start, l->child, ix, i, &s->key[k]);
    }
    buf_put(end, start->ptr, start->len);
    ASSERT(key_prefix_end(end));
}

static enum status refers(const struct search *s, const struct datum *row, bool *out,
                          struct err *err)
{
    const struct link *l = s->link;
    enum status st = ST_OK;

    *out = true;
    for (size_t i = 0; *out && i < l->foreign->n; i++) {
        struct datum v = row[l->columns[i]];

        if (!v.null && !same_key_code(v.type, s->key[i].type))
            TRY(cast_run(cast_find(v.type, s->key[i].type, CAST_IMPLICIT), s->f->e.env, &v,
                         s->f->e.row_mem, &v, err));
        v.type = s->key[i].type;
        *out = !v.null && datum_cmp(&v, &s->key[i]) == 0;
    }
out:
    return st;
}

/* An action changes what its transaction sees, and nothing else. */
static enum status check_seen(const struct search *s, struct bytes key, struct bytes value,
                              struct err *err)
{
    struct txn *t = s->f->e.txn;
    struct bytes then;
    enum status st;

    if (s->lock != TXN_LOCK_EXCLUSIVE || txn_isolation_of(t) != TXN_REPEATABLE_READ)
        return ST_OK;
    st = txn_get(t, key, TXN_LOCK_PLAIN, s->f->e.row_mem, &then, NULL, err);
    if (st == ST_NOTFOUND || (st == ST_OK && !bytes_eq(then, value)))
        return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access due to concurrent update");
    return st;
}

static enum status take_child(struct search *s, struct bytes key, struct bytes value,
                              struct err *err)
{
    const struct table *t = s->link->child;
    struct arena *mem = s->f->e.row_mem;
    struct datum *row = arena_alloc(mem, t->n_columns * sizeof *row);
    bool *all = arena_alloc(mem, t->n_columns);
    bool yes;
    enum status st = ST_OK;

    memset(all, true, t->n_columns);
    TRY(row_decode(t, &t->indexes[0], key, value, all, row, mem, err));
    TRY(refers(s, row, &yes, err));
    if (yes) {
        TRY(check_seen(s, key, value, err));
        TRY(buffer_add(&s->found, row, err));
    }
out:
    return st;
}

static int by_key(const void *a, const void *b)
{
    return bytes_cmp(((const struct mvcc_item *)a)->key, ((const struct mvcc_item *)b)->key);
}

/* Rows behind entries of a secondary index. */
static enum status fetch_rows(struct search *s, struct mvcc_item *items, size_t n, struct err *err)
{
    enum txn_lock lock =
        s->deletes && s->link->child->n_references > 0 ? TXN_LOCK_ROW_AND_KEY : s->lock;
    enum status st = ST_OK;

    qsort(items, n, sizeof *items, by_key);
    for (size_t at = 0, got; at < n; at += got)
        TRY(txn_get_many(s->f->e.txn, &items[at], n - at, lock, s->f->e.row_mem, &got, err));
    for (size_t i = 0; i < n; i++) {
        if (items[i].found)
            TRY(take_child(s, items[i].key, items[i].value, err));
    }
    arena_reset(s->f->e.row_mem);
out:
    return st;
}

/* The next rows of the range, some at a time. *out_end: there are no more. */
static enum status next_children(struct search *s, struct txn_scan *scan, const struct index *ix,
                                 bool *out_end, struct err *err)
{
    struct write_env w = {.txn = s->f->e.txn,
                          .pool = s->f->e.pool,
                          .mem = s->f->e.row_mem,
                          .table = s->link->child,
                          .env = s->f->e.env};
    struct mvcc_item items[TXN_GETS_MAX];
    struct bytes key, value;
    size_t n = 0;
    enum status st = ST_OK;

    while (n < TXN_GETS_MAX && (st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        if (ix->primary) {
            TRY(take_child(s, key, value, err));
            arena_reset(s->f->e.row_mem);
            n++;
            continue;
        }
        items[n] = (struct mvcc_item){0};
        TRY(write_row_key_of_entry(&w, ix, arena_copy(w.mem, key), arena_copy(w.mem, value),
                                   &items[n++].key, err));
    }
    *out_end = st == ST_NOTFOUND;
    if (*out_end)
        st = ST_OK;
    if (st == ST_OK && !ix->primary && n > 0)
        st = fetch_rows(s, items, n, err);
out:
    return st;
}

static enum status find_children(struct search *s, struct err *err)
{
    struct txn_scan_options o = {.lock = s->lock};
    struct txn_scan *scan = NULL;
    struct buf start = {0}, end = {0};
    size_t n_parts;
    const struct index *ix = child_index(s->link, &n_parts);
    bool ended = false;
    enum status st = ST_OK;

    buffer_init_apart(&s->found, s->f->e.spill_dir, &s->f->found_mem, s->link->child->n_columns);
    search_range(s, ix, n_parts, &start, &end);
    row_leave_out_others(&o, s->link->child, ix);
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    TRY(txn_scan_open(s->f->e.txn, &o, &scan, err));
    while (!ended && !(s->any && s->found.n > 0)) {
        TRY(next_children(s, scan, ix, &ended, err));
        TRY(limit_time(s->f->e.env, err));
    }
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

/* NO ACTION and RESTRICT */

enum status gone_key(struct foreign *f, const struct event *e, struct bytes *out, struct err *err)
{
    const struct link *l = e->link;
    struct datum *row = arena_zalloc(f->e.row_mem, l->parent->n_columns * sizeof *row);
    enum status st = ST_OK;

    for (size_t i = 0; i < l->foreign->n; i++)
        row[l->parent_columns[i]] = e->values[i];
    buf_reset(&f->key);
    TRY(row_key(&f->key, l->parent, l->key, row, err));
    *out = arena_copy(f->e.row_mem, buf_bytes(&f->key));
out:
    return st;
}

static enum status key_is_back(struct foreign *f, const struct event *e, bool *out, struct err *err)
{
    struct bytes key, value;
    enum status st = ST_OK;

    TRY(gone_key(f, e, &key, err));
    st = txn_get_newest(f->e.txn, key, TXN_LOCK_SHARED, f->e.row_mem, &value, err);
    *out = st == ST_OK;
    if (st == ST_NOTFOUND)
        st = ST_OK;
out:
    return st;
}

static enum status still_referenced(const struct foreign *f, const struct event *e, struct err *err)
{
    const struct link *l = e->link;
    char key[200] = "";

    (void)err_set(
        err, ST_REJECT, SQLSTATE_FOREIGN_KEY_VIOLATION,
        "update or delete on table \"%s\" violates foreign key constraint \"%s\" on table "
        "\"%s\"",
        l->parent->name, l->constraint->name, l->child->name);
    (void)err_table(err, l->child->schema_name, l->child->name, NULL, l->constraint->name);
    shown_key(key, sizeof key, f->e.env, l->parent, l->parent_columns, e->values, l->foreign->n);
    return err != NULL && rights_error_shows_rows(f->e.env, l->parent)
               ? err_detail(err, "Key %s is still referenced from table \"%s\".", key,
                            l->child->name)
               : ST_REJECT;
}

static enum status refuse_children(struct foreign *f, const struct event *e, bool if_gone,
                                   struct err *err)
{
    struct search s = {
        .f = f, .link = e->link, .key = e->values, .lock = TXN_LOCK_SHARED, .any = true};
    bool back = false;
    enum status st = ST_OK;

    if (if_gone)
        TRY(key_is_back(f, e, &back, err));
    if (back)
        return ST_OK;
    TRY(find_children(&s, err));
    if (s.found.n > 0)
        st = still_referenced(f, e, err);
out:
    buffer_clear(&s.found);
    return st;
}

/* CASCADE, SET NULL, SET DEFAULT */

static enum status rules_of(struct foreign *f, const struct table *t,
                            const struct table_rules **out, struct err *err)
{
    struct bind_options opts = {.catalog = f->e.catalog, .env = f->e.env, .mem = f->e.mem};
    struct child_rules *r = f->rules;
    enum status st = ST_OK;

    while (r != NULL && r->table != t)
        r = r->next;
    if (r == NULL) {
        r = arena_alloc(f->e.mem, sizeof *r);
        r->table = t;
        r->next = f->rules;
        TRY(bind_rules(&opts, t, &r->rules, err));
        f->rules = r;
    }
    *out = &r->rules;
out:
    return st;
}

static enum status default_value(struct foreign *f, const struct column *c, struct datum *out,
                                 struct err *err)
{
    struct bind_options opts = {.catalog = f->e.catalog, .env = f->e.env, .mem = f->e.row_mem};
    struct eval ev = {.env = f->e.env, .mem = f->e.row_mem};
    struct bx *value;
    enum status st = ST_OK;

    TRY(bind_column_default(&opts, c, &value, err));
    TRY(bx_eval(value, &ev, out, err));
out:
    return st;
}

/* The parent's new key, as the child's type has it. */
static enum status converted(struct foreign *f, const struct datum *v, const struct column *c,
                             struct datum *out, struct err *err)
{
    enum status st = ST_OK;

    *out = *v;
    if (v->type != c->type && !v->null)
        TRY(cast_run(cast_find(v->type, c->type, CAST_ASSIGNMENT), f->e.env, v, f->e.row_mem, out,
                     err));
    out->type = c->type;
    TRY(typmod_apply(c->type, c->typmod, CAST_ASSIGNMENT, f->e.row_mem, out, err));
out:
    return st;
}

static bool is_set(const struct foreign_key *k, bool deleted, size_t i)
{
    if (!deleted || k->n_set == 0)
        return true;
    for (size_t j = 0; j < k->n_set; j++) {
        if (k->set_columns[j] == k->columns[i])
            return true;
    }
    return false;
}

/* What the action makes of a child's row. */
static enum status changed_child(struct foreign *f, const struct event *e, enum fk_action action,
                                 struct datum *row, struct err *err)
{
    const struct link *l = e->link;
    enum status st = ST_OK;

    for (size_t i = 0; i < l->foreign->n; i++) {
        const struct column *c = &l->child->columns[l->columns[i]];
        struct datum *v = &row[l->columns[i]];

        if (!is_set(l->foreign, e->fresh == NULL, i))
            continue;
        if (action == FK_CASCADE)
            TRY(converted(f, &e->fresh[i], c, v, err));
        else if (action == FK_SET_DEFAULT)
            TRY(default_value(f, c, v, err));
        else
            *v = datum_null(c->type);
    }
out:
    return st;
}

static enum status change_child(struct foreign *f, const struct event *e, enum fk_action action,
                                struct datum *old, struct err *err)
{
    const struct table *t = e->link->child;
    struct write_env w = {.txn = f->e.txn,
                          .pool = f->e.pool,
                          .mem = f->e.row_mem,
                          .table = t,
                          .env = f->e.env,
                          .moved = f->e.moved,
                          .freed = f->e.freed};
    struct rules_env rules = {.table = t, .env = f->e.env, .mem = f->e.row_mem};
    struct datum *fresh;
    enum status st = ST_OK;

    if (table_has_computed(t)) {
        TRY(rules_of(f, t, &rules.rules, err));
        TRY(rules_compute(&rules, old, err));
    }
    if (action == FK_CASCADE && e->fresh == NULL) {
        TRY(write_delete(&w, old, err));
        return foreign_note(f, t, old, NULL, err);
    }
    fresh = arena_alloc(f->e.row_mem, t->n_columns * sizeof *fresh);
    memcpy(fresh, old, t->n_columns * sizeof *fresh);
    TRY(changed_child(f, e, action, fresh, err));
    TRY(rules_of(f, t, &rules.rules, err));
    TRY(rules_complete(&rules, fresh, err));
    TRY(rules_check(&rules, fresh, err));
    TRY(write_update(&w, old, fresh, err));
    /* The child's type may round the new key back to the old one. foreign_note() checks only keys
     * that change. */
    if (action == FK_CASCADE && !columns_differ(old, fresh, e->link->columns, e->link->n))
        TRY(note_child(f, e->link, fresh, err));
    TRY(foreign_note(f, t, old, fresh, err));
out:
    return st;
}

/* As the owner of the children's table, like PostgreSQL: its defaults and checks must not get the rights of whoever changes a parent. */
static enum status change_children(struct search *s, const struct event *e, enum fk_action action,
                                   struct err *err)
{
    struct foreign *f = s->f;
    const struct func_env *env = f->e.env;
    const struct func_user *caller = env->user;
    struct func_user owner = roles_owner_of(f->e.catalog, e->link->child, caller);
    bool acts = caller != NULL && env->catalog != NULL && caller->role != owner.role;
    enum status st = ST_OK;

    if (acts)
        env->catalog->act_as(env->catalog->arg, &owner);
    for (size_t i = 0; i < s->found.n; i++) {
        const struct datum *row;

        arena_reset(f->e.row_mem);
        TRY(buffer_read(&s->found, i, f->e.row_mem, &row, err));
        TRY(change_child(f, e, action, copy_row(row, s->found.width, f->e.row_mem), err));
        TRY(limit_time(env, err));
    }
out:
    if (acts)
        env->catalog->act_as(env->catalog->arg, caller);
    return st;
}

enum status settle_parent(struct foreign *f, const struct event *e, struct err *err)
{
    const struct foreign_key *k = e->link->foreign;
    enum fk_action action = e->fresh == NULL ? k->on_delete : k->on_update;
    struct search s = {.f = f,
                       .link = e->link,
                       .key = e->values,
                       .lock = TXN_LOCK_EXCLUSIVE,
                       .deletes = action == FK_CASCADE && e->fresh == NULL};
    enum status st = ST_OK;

    if (action == FK_NO_ACTION || action == FK_RESTRICT)
        return refuse_children(f, e, action == FK_NO_ACTION, err);
    TRY(find_children(&s, err));
    if (s.found.n > 0)
        TRY(change_children(&s, e, action, err));
    if (action == FK_SET_DEFAULT) /* the default may be the key that has gone */
        TRY(refuse_children(f, e, true, err));
out:
    buffer_clear(&s.found);
    return st;
}
