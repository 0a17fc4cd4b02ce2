#include "sql/catalog/wanted.h"

#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/left.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/row.h"
#include "sql/func/func.h"

/* So far. */
struct ranges {
    const struct catalog *c;
    struct arena *mem;
    struct wanted_range *items;
    size_t n, cap;
    struct place whose; /* of the last one */
};

static const char *full_name(const struct ranges *r, const struct place *p)
{
    const struct func_env env = {.enums = &r->c->enums};
    struct object o;
    const char *name;

    if (p->table == NULL)
        return "database " CATALOG_DATABASE_NAME;
    o = object_of_table(p->table);
    if (p->index != NULL)
        o.name = p->index->name;
    name = arena_printf(r->mem, "%s %s", p->index != NULL ? "index" : "table",
                        names_show_full(r->c, &o, r->mem));
    return p->value == NULL ? name
                            : arena_printf(r->mem, "%s where %s", name,
                                           place_rows_text(p->table, place_rows(r->c, p->table),
                                                           p->value, &env, r->mem));
}

static struct wanted_range *new_range(struct ranges *r)
{
    struct wanted_range *grown;

    if (r->n == r->cap) {
        r->cap = r->cap == 0 ? 16 : 2 * r->cap;
        grown = arena_alloc(r->mem, r->cap * sizeof *grown);
        if (r->n > 0)
            memcpy(grown, r->items, r->n * sizeof *grown);
        r->items = grown;
    }
    return &r->items[r->n++];
}

/* The first key of an index; index_id 0: of the table. */
static struct bytes first_key(const struct ranges *r, uint32_t table_id, uint32_t index_id)
{
    struct buf key = {0};
    struct bytes copy;

    row_put_table(&key, table_id);
    if (index_id > 0)
        key_put_id(&key, index_id);
    copy = arena_copy(r->mem, buf_bytes(&key));
    buf_fini(&key);
    return copy;
}

/* The keys from `start` on and below `end` belong to the place. */
static enum status add(struct ranges *r, struct place p, struct bytes start, struct bytes end,
                       struct err *err)
{
    struct place whose;
    const char *text = place_policy(r->c, &p, &whose);
    struct wanted_range *last = r->n > 0 ? &r->items[r->n - 1] : NULL;
    struct policy *policy;
    enum status st;

    if (text == NULL || (end.len > 0 && bytes_eq(start, end)))
        return ST_OK;
    if (last != NULL && place_same(&whose, &r->whose) && bytes_eq(last->end, start)) {
        last->end = end;
        return ST_OK;
    }
    policy = arena_alloc(r->mem, sizeof *policy);
    st = policy_parse(bytes_str(text), policy, err);
    *new_range(r) = (struct wanted_range){start, end, policy, full_name(r, &whose),
                                          whose.table == NULL ? bytes_of(NULL, 0)
                                                              : first_key(r, whose.table->id, 0)};
    r->whose = whose;
    return st;
}

/* As the first part of an index's keys. */
static struct bytes value_key(const struct ranges *r, const struct table *t, const struct index *ix,
                              const struct placed_value *value)
{
    struct rd part = rd_of(value->value);
    struct buf key = {0};
    struct bytes copy;
    struct datum v;

    row_get_part(&part, t->columns[ix->parts[0].column].type, KEY_ASC, &v, r->mem);
    row_put_prefix(&key, t->id, ix->id);
    row_put_part(&key, &v, ix->parts[0].dir);
    copy = arena_copy(r->mem, buf_bytes(&key));
    buf_fini(&key);
    return copy;
}

static struct bytes prefix_end(const struct ranges *r, struct bytes prefix)
{
    struct buf key = {0};
    struct bytes copy;

    buf_put(&key, prefix.ptr, prefix.len);
    ASSERT(key_prefix_end(&key)); /* no table's first byte is the last one */
    copy = arena_copy(r->mem, buf_bytes(&key));
    buf_fini(&key);
    return copy;
}

/* An enum of which each label has a policy: nothing is between them. */
static bool is_full(const struct ranges *r, const struct column *column,
                    const struct placed_rows *rows)
{
    const struct enum_def *e = enum_find(&r->c->enums, column->type);

    return e != NULL && e->n_labels == rows->n;
}

/* All keys from `at` on and below `end` are the index's. */
static enum status add_index(struct ranges *r, const struct place *p, struct bytes at,
                             struct bytes end, struct err *err)
{
    const struct index_part *first = &p->index->parts[0];
    const struct placed_rows *rows = place_rows(r->c, p->table);
    size_t n = rows == NULL ? 0 : rows->n;
    bool full = n > 0 && is_full(r, &p->table->columns[first->column], rows);
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        const struct placed_value *v = &rows->values[key_is_desc(first->dir) ? n - 1 - i : i];
        struct bytes start = value_key(r, p->table, p->index, v), next = prefix_end(r, start);

        if (full && i + 1 == n)
            next = end;
        if (!full)
            TRY(add(r, *p, at, start, err));
        TRY(add(r, (struct place){.table = p->table, .value = v}, full ? at : start, next, err));
        at = next;
    }
    TRY(add(r, *p, at, end, err));
out:
    return st;
}

/* The one with the least id above `after`; NULL: there is none. */
static const struct index *next_index(const struct table *t, uint32_t after)
{
    const struct index *next = NULL;

    for (size_t i = 0; i < t->n_indexes; i++)
        if (t->indexes[i].id > after && (next == NULL || t->indexes[i].id < next->id))
            next = &t->indexes[i];
    return next;
}

/* The residency of the rows at that place, into *out. False: they have none. */
static bool has_residency(const struct ranges *r, const struct place *p, struct policy *out)
{
    struct place whose;
    const char *text = place_policy(r->c, p, &whose);

    return text != NULL && policy_parse(bytes_str(text), out, NULL) == ST_OK &&
           out->residency.n > 0;
}

static bool is_within(const struct policy_list *inner, const struct policy_list *outer)
{
    for (size_t i = 0; i < inner->n; i++)
        if (policy_find(outer, inner->at[i].name) == NULL)
            return false;
    return true;
}

/* Of the table and its values: the one with the narrowest residency; of those that exclude each other, the first. False: none has one. */
static bool find_strictest(const struct ranges *r, const struct table *t, struct place *out)
{
    const struct placed_rows *rows = place_rows(r->c, t);
    struct policy best, other;
    bool found;

    *out = (struct place){.table = t};
    found = has_residency(r, out, &best);
    for (size_t i = 0; rows != NULL && i < rows->n; i++) {
        struct place p = {.table = t, .value = &rows->values[i]};

        if (!has_residency(r, &p, &other) ||
            (found && (other.residency.n == best.residency.n ||
                       !is_within(&other.residency, &best.residency))))
            continue;
        *out = p;
        best = other;
        found = true;
    }
    return found;
}

/*
 * Ids that no index has any more belong to the one before, so that nothing is cut out for them. So do those that none has had yet, unless rows have a residency:
 * CREATE INDEX, TRUNCATE and ALTER TABLE write rows under new ids before anything can move, and so these keys wait for them inside of it.
 */
static enum status add_table(struct ranges *r, const struct table *t, struct err *err)
{
    struct place p = {.table = t, .index = next_index(t, 0)}, strictest;
    struct bytes at = first_key(r, t->id, 0), last = first_key(r, t->id + 1, 0);
    bool has_spare = find_strictest(r, t, &strictest);
    enum status st = ST_OK;

    while (p.index != NULL) {
        const struct index *next = next_index(t, p.index->id);
        struct bytes end = next != NULL ? first_key(r, t->id, next->id)
                           : has_spare  ? first_key(r, t->id, p.index->id + 1)
                                        : last;

        TRY(add_index(r, &p, at, end, err));
        at = end;
        p.index = next;
    }
    if (has_spare)
        TRY(add(r, strictest, at, last, err));
out:
    return st;
}

enum status catalog_ranges(const struct catalog *c, struct arena *mem, struct wanted_range **out,
                           size_t *out_n, struct err *err)
{
    const struct place database = {.table = NULL};
    struct ranges r = {.c = c, .mem = mem};
    struct bytes at = {NULL, 0};
    const struct table *t = NULL;
    enum status st = ST_OK;

    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *o = c->by_name[i]; /* by the ids of what they stand in, first */

        if ((o->kind != OBJECT_PLACEMENT && o->kind != OBJECT_PLACED_ROWS) ||
            o->schema == CATALOG_THE_DATABASE || (t != NULL && t->id == o->schema))
            continue;
        t = catalog_table_by_id(c, o->schema);
        ASSERT(t != NULL); /* they go with it */
        TRY(add(&r, database, at, first_key(&r, t->id, 0), err));
        TRY(add_table(&r, t, err));
        at = first_key(&r, t->id + 1, 0);
    }
    TRY(add(&r, database, at, (struct bytes){NULL, 0}, err));
    *out = r.items;
    *out_n = r.n;
out:
    return st;
}

/* What is left of the ranges outside of others; both are in order. */
static void leave_out(struct arena *mem, const struct left_range *left, size_t n_left,
                      struct wanted_range **io, size_t *io_n)
{
    const struct wanted_range *all = *io;
    struct wanted_range *out = arena_alloc(mem, (*io_n + n_left + 1) * sizeof *out);
    size_t n = 0;

    for (size_t i = 0; i < *io_n; i++) {
        struct wanted_range rest = all[i];

        for (size_t k = 0; k < n_left; k++) {
            if (bytes_cmp(left[k].end, rest.start) <= 0 ||
                (rest.end.len > 0 && bytes_cmp(left[k].start, rest.end) >= 0))
                continue;
            if (bytes_cmp(left[k].start, rest.start) > 0) {
                out[n] = rest;
                out[n++].end = left[k].start;
            }
            rest.start = left[k].end;
        }
        if (rest.end.len == 0 || bytes_cmp(rest.start, rest.end) < 0)
            out[n++] = rest;
    }
    *io = out;
    *io_n = n;
}

static enum status look(void *arg, struct arena *mem, struct wanted_range **out, size_t *out_n,
                        struct err *err)
{
    struct txn_patience how = {.deadline_mono_ns =
                                   mono_now() + (int64_t)WANTED_PATIENCE_S * NS_PER_S};
    struct catalog *c = NULL;
    struct left_range *left;
    struct wanted_range *all;
    struct txn *t = NULL;
    size_t n, n_left;
    enum status st;

    TRY(catalog_cache_snapshot(arg, &how, &t, &c, err));
    TRY(left_list(t, mem, &left, &n_left, err));
    TRY(txn_answer(t, err));
    TRY(catalog_ranges(c, mem, &all, &n, err));
    leave_out(mem, left, n_left, &all, &n);
    *out = all;
    *out_n = n;
out:
    txn_free(t);
    catalog_unref(c);
    return st;
}

struct wanted_source catalog_wanted(struct catalog_cache *cache)
{
    return (struct wanted_source){cache, look};
}
