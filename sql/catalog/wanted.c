#include "sql/catalog/wanted.h"

#include <stdlib.h>
#include <string.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "sql/catalog/left.h"
#include "sql/catalog/new_ids.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/row.h"
#include "sql/func/func.h"

/* So far. */
struct ranges {
    const struct catalog *c;
    struct arena *mem;
    struct wanted_range *items;
    size_t n, cap;
    struct place whose;       /* of the last one */
    const struct place *only; /* catalog_keys_of; or NULL */
};

static const char *full_name(const struct ranges *r, const struct place *p)
{
    const struct func_env env = {.enums = &r->c->enums};
    struct object o;
    const char *name;

    if (p->table == NULL)
        return arena_printf(r->mem, "database %s", place_database_name(r->c, p));
    o = object_of_table(p->table);
    if (p->index != NULL)
        o.name = p->index->name;
    name = arena_printf(r->mem, "%s %s", p->index != NULL ? "index" : "table",
                        names_show_full(r->c, &o, r->mem));
    return p->value == NULL ? name
                            : arena_printf(r->mem, "%s where %s", name,
                                           place_rows_text(p->table, p->value, &env, r->mem));
}

static struct wanted_range *new_range(struct ranges *r)
{
    ARENA_RESERVE(r->mem, r->items, r->n, r->cap, 16);
    return &r->items[r->n++];
}

/* The first key of an index; index_id 0: of the table. */
static struct bytes first_key(const struct ranges *r, uint32_t table_id, uint32_t index_id)
{
    struct buf key = {0};

    row_put_table(&key, table_id);
    if (index_id > 0)
        key_put_id(&key, index_id);
    return buf_finish_bytes(&key, r->mem);
}

/* It inherits from r->only, whether that has a policy or not. */
static bool goes_with_only(const struct ranges *r, struct place p)
{
    while (!place_same(&p, r->only) && !place_is_top(&p) && place_own(r->c, &p) == NULL)
        p = place_above(r->c, &p);
    return place_same(&p, r->only);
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

    if (end.len > 0 && bytes_eq(start, end))
        return ST_OK;
    if (r->only != NULL && goes_with_only(r, p))
        *new_range(r) = (struct wanted_range){.start = start, .end = end};
    if (r->only != NULL || text == NULL)
        return ST_OK;
    if (last != NULL && place_same(&whose, &r->whose) && bytes_eq(last->end, start)) {
        last->end = end;
        return ST_OK;
    }
    policy = arena_alloc(r->mem, sizeof *policy);
    st = policy_parse(bytes_str(text), policy, err);
    *new_range(r) = (struct wanted_range){start, end, policy, full_name(r, &whose)};
    r->whose = whose;
    return st;
}

/* As the first part of an index's keys. */
static struct bytes value_key(const struct ranges *r, const struct table *t, const struct index *ix,
                              const struct placed_value *value)
{
    struct rd part = rd_of(value->value);
    struct buf key = {0};
    struct datum v;

    row_get_part(&part, t->columns[ix->parts[0].column].type, KEY_ASC, &v, r->mem);
    row_put_prefix(&key, t->id, ix->id);
    row_put_part(&key, &v, ix->parts[0].dir);
    return buf_finish_bytes(&key, r->mem);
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

/* Interleaved rows and entries lie elsewhere than under the keys of their table. */
static bool has_entries(const struct table *t, const struct index *ix)
{
    return index_n_levels(t, ix) == 0;
}

/* All keys from `at` on and below `end` are the index's. */
static enum status add_index(struct ranges *r, const struct place *p, struct bytes at,
                             struct bytes end, struct err *err)
{
    const struct index_part *first = &p->index->parts[0];
    const struct placed_rows *rows = place_rows(r->c, p->table);
    const struct table *root = place_root(r->c, p->table);
    size_t n = rows == NULL || !has_entries(p->table, p->index) ? 0 : rows->n;
    bool full = n > 0 && is_full(r, &p->table->columns[first->column], rows);
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        const struct placed_value *v = &rows->values[key_is_desc(first->dir) ? n - 1 - i : i];
        struct bytes start = value_key(r, p->table, p->index, v), next = prefix_end(r, start);

        if (full && i + 1 == n)
            next = end;
        if (!full)
            TRY(add(r, *p, at, start, err));
        TRY(add(r, (struct place){.table = root, .value = v}, full ? at : start, next, err));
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
static bool has_residency(const struct catalog *c, const struct place *p, struct policy *out)
{
    struct place whose;
    const char *text = place_policy(c, p, &whose);

    return text != NULL && policy_parse(bytes_str(text), out, NULL) == ST_OK &&
           out->residency.n > 0;
}

/* Of the table and its values: the one with the narrowest residency; of those that exclude each other, the first. False: none has one. */
static bool find_strictest(const struct catalog *c, const struct table *t, struct place *out)
{
    const struct placed_rows *rows = place_rows(c, t);
    struct policy best, other;
    bool found;

    *out = (struct place){.table = t};
    found = has_residency(c, out, &best);
    for (size_t i = 0; rows != NULL && i < rows->n; i++) {
        struct place p = {.table = t, .value = &rows->values[i]};

        if (!has_residency(c, &p, &other) ||
            (found && (other.residency.n == best.residency.n ||
                       !policy_list_within(&other.residency, &best.residency))))
            continue;
        *out = p;
        best = other;
        found = true;
    }
    return found;
}

static bool forbids(const struct catalog *c, const struct place *p, const struct policy *other)
{
    struct policy own;

    return has_residency(c, p, &own) && !policy_is_inside(other, &own.residency);
}

bool catalog_residencies_clash(const struct catalog *c, const struct table *t)
{
    const struct table *root = place_root(c, t);
    const struct placed_rows *rows = place_rows(c, root);
    struct place strictest;
    struct policy spare;
    bool clash;

    if (rows == NULL || !find_strictest(c, root, &strictest) ||
        !has_residency(c, &strictest, &spare))
        return false;
    clash = forbids(c, &(struct place){.table = root}, &spare);
    for (size_t i = 0; !clash && i < rows->n; i++)
        clash = forbids(c, &(struct place){.table = root, .value = &rows->values[i]}, &spare);
    return clash;
}

/*
 * Ids that no index has any more belong to the one before, so that nothing is cut out for them. So do those that none has had yet, unless rows have a residency:
 * CREATE INDEX, TRUNCATE and ALTER TABLE write rows under new ids before anything can move, and so these keys wait for them inside of it.
 */
static enum status add_table(struct ranges *r, const struct table *t, struct err *err)
{
    struct place p = {.table = t, .index = next_index(t, 0)}, strictest;
    struct bytes at = first_key(r, t->id, 0), last = first_key(r, t->id + 1, 0);
    bool has_spare = find_strictest(r->c, place_root(r->c, t), &strictest);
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

/* The databases that have policies, and the tables that have for themselves, their indexes or their
 * rows. */
struct placed_tables {
    uint32_t *ids; /* rising */
    size_t n;
};

static struct placed_tables find_placed(const struct ranges *r)
{
    struct placed_tables p = {arena_alloc(r->mem, (r->c->n_objects + 1) * sizeof *p.ids), 0};

    for (size_t i = 0; i < r->c->n_objects; i++) {
        const struct object *o = r->c->by_name[i]; /* by the ids of what they stand in, first */

        if (object_has(o, OBJECT_IS_PLACEMENT) && o->schema != CATALOG_THE_DATABASE &&
            (p.n == 0 || p.ids[p.n - 1] != o->schema))
            p.ids[p.n++] = o->schema;
    }
    return p;
}

static int by_id(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

    return (x > y) - (x < y);
}

static bool is_placed(const struct placed_tables *p, uint32_t id)
{
    return bsearch(&id, p->ids, p->n, sizeof id, by_id) != NULL;
}

static enum status add_all(struct ranges *r, struct err *err)
{
    const struct place top = place_of_database(0);
    const struct placed_tables placed = find_placed(r);
    const uint32_t asked = r->only != NULL ? r->only->database : 0;
    struct place previous = top; /* the database of the table before, if that has a policy */
    struct bytes at = {NULL, 0};
    enum status st = ST_OK;

    for (size_t i = 0; (placed.n > 0 || asked != 0) && i < r->c->n_objects; i++) {
        const struct table *t = r->c->objects[i].table;
        struct place home, between;

        if (t == NULL || catalog_is_temp(t->id))
            continue;
        home = place_above(r->c, &(struct place){.table = place_root(r->c, t)});
        if (home.database != asked && !is_placed(&placed, home.database))
            home = top;
        /* The ids between two tables of a database go with it, so that they share tablets. */
        between = place_same(&home, &previous) ? home : top;
        previous = home;
        if (place_is_top(&home) && !is_placed(&placed, t->id) &&
            !(t->n_levels > 0 && is_placed(&placed, t->levels[0].table)))
            continue;
        TRY(add(r, between, at, first_key(r, t->id, 0), err));
        TRY(add_table(r, t, err));
        at = first_key(r, t->id + 1, 0);
    }
    TRY(add(r, top, at, (struct bytes){NULL, 0}, err));
out:
    return st;
}

/* One range has all its keys, and the same policy: no tablet is cut for its sake. */
static bool is_in_force(const struct ranges *r, const struct wanted_range *w)
{
    size_t k = wanted_begun(r->items, r->n, w->start);
    const struct wanted_range *is = k > 0 ? &r->items[k - 1] : NULL;

    return is != NULL && (is->end.len == 0 || bytes_cmp(w->end, is->end) <= 0) &&
           policy_same(is->policy, w->policy);
}

/* No range goes across that key afterwards. Returns how many lie below it. */
static size_t split_at(struct ranges *r, struct bytes key)
{
    size_t k = wanted_begun(r->items, r->n, key);

    if (wanted_at(r->items, r->n, key) == NULL)
        return k;
    if (bytes_eq(r->items[k - 1].start, key))
        return k - 1;
    (void)new_range(r);
    memmove(&r->items[k], &r->items[k - 1], (r->n - k) * sizeof *r->items);
    r->items[k - 1].end = r->items[k].start = key;
    return k;
}

/* It takes the place of what its keys had. */
static void overlay(void *arg, const struct wanted_range *w)
{
    struct ranges *r = arg;
    size_t from, to, n_behind;

    if (is_in_force(r, w))
        return;
    from = split_at(r, w->start);
    to = split_at(r, w->end);
    n_behind = r->n - to;
    (void)new_range(r);
    memmove(&r->items[from + 1], &r->items[to], n_behind * sizeof *r->items);
    r->items[from] = *w;
    r->n = from + 1 + n_behind;
}

/* Bulk-loaded rows of tables that are not committed, and may never be, keep their residency. */
static enum status overlay_uncommitted(struct ranges *r, struct txn *t, struct err *err)
{
    struct ahead_query q = {.lock = TXN_LOCK_NONE, .n_max = 8};
    struct ahead_note *notes = NULL;
    size_t n = q.n_max;
    enum status st = ST_OK;

    while (n == q.n_max) {
        q.n_max *= 4;
        TRY(new_ids_notes(t, &q, r->mem, &notes, &n, err));
    }
    for (size_t i = 0; i < n; i++)
        if (notes[i].residency.len > 0 && catalog_table_by_id(r->c, notes[i].table_id) == NULL)
            TRY(left_decode(notes[i].residency, r->mem, overlay, r, err));
out:
    return st;
}

enum status catalog_ranges(const struct catalog *c, struct txn *t, struct arena *mem,
                           struct wanted_range **out, size_t *out_n, struct err *err)
{
    struct ranges r = {.c = c, .mem = mem};
    enum status st;

    TRY(add_all(&r, err));
    TRY(left_each(t, mem, overlay, &r, err));
    TRY(overlay_uncommitted(&r, t, err));
    TRY(txn_answer(t, err));
    *out = r.items;
    *out_n = r.n;
out:
    return st;
}

enum status catalog_policy_ranges(const struct catalog *c, struct arena *mem,
                                  struct wanted_range **out, size_t *out_n, struct err *err)
{
    struct ranges r = {.c = c, .mem = mem};
    enum status st = add_all(&r, err);

    *out = r.items;
    *out_n = r.n;
    return st;
}

/* What the range has of the keys from `start` on and below `end`. */
static void add_cut(struct ranges *r, struct wanted_range w, struct bytes start, struct bytes end)
{
    w.start = bytes_cmp(start, w.start) > 0 ? start : w.start;
    w.end = bytes_cmp(end, w.end) < 0 ? end : w.end;
    if (bytes_cmp(w.start, w.end) < 0)
        *new_range(r) = w;
}

enum status catalog_resident_keys(const struct catalog *c, const struct table *t, struct arena *mem,
                                  struct wanted_range **out, size_t *out_n, struct err *err)
{
    struct ranges all = {.c = c, .mem = mem}, r = all;
    enum status st;

    TRY(add_table(&all, t, err));
    for (size_t i = 0; i < all.n; i++) {
        if (all.items[i].policy->residency.n == 0)
            continue;
        for (size_t k = 0; k < t->n_indexes; k++)
            add_cut(&r, all.items[i], first_key(&r, t->id, t->indexes[k].id),
                    first_key(&r, t->id, t->indexes[k].id + 1));
        add_cut(&r, all.items[i], first_key(&r, t->id, t->next_index_id),
                first_key(&r, t->id + 1, 0));
    }
    *out = r.items;
    *out_n = r.n;
out:
    return st;
}

/*
 * Encodes the residencies of an index's keys (index_id 0: of the table's) as left.h has them; *out
 * is empty if there are none. `which` describes the rows in messages.
 * Rows under an id that never became an index's were written where the keys of indexes to come wait, whichever index has come behind them since.
 */
static enum status encode_residency(struct ranges all, const struct table *t, uint32_t index_id,
                                    const char *which, struct bytes *out, struct err *err)
{
    struct bytes start = first_key(&all, t->id, index_id), end = prefix_end(&all, start);
    struct place whole = {.table = t}, strictest;
    struct ranges kept = all;
    struct buf note = {0};
    enum status st;

    if (index_id != 0 && table_index_by_id(t, index_id) == NULL &&
        find_strictest(all.c, place_root(all.c, t), &strictest))
        TRY(add(&all, strictest, start, end, err));
    else
        TRY(add_table(&all, t, err));
    for (size_t i = 0; i < all.n; i++) {
        struct wanted_range w = all.items[i];

        w.object = arena_printf(all.mem, "%s rows of %s", which, full_name(&all, &whole));
        if (w.policy->residency.n > 0)
            add_cut(&kept, w, start, end);
    }
    if (kept.n > 0)
        left_encode(&note, kept.items, kept.n);
    *out = arena_copy(all.mem, buf_bytes(&note));
out:
    buf_fini(&note);
    return st;
}

enum status catalog_keep_residency(struct txn *txn, const struct catalog *c, uint32_t table_id,
                                   uint32_t index_id, struct arena *mem, struct err *err)
{
    const struct table *t = catalog_table_by_id(c, table_id);
    const struct ranges r = {.c = c, .mem = mem};
    struct bytes note;
    enum status st;

    if (t == NULL || !place_has_residency(c, t))
        return ST_OK;
    TRY(encode_residency(r, t, index_id, "dropped", &note, err));
    if (note.len > 0)
        st = left_put(txn, first_key(&r, table_id, index_id), note, err);
out:
    return st;
}

enum status catalog_note_residency(struct txn *txn, const struct catalog *c, const struct table *t,
                                   uint32_t index_id, struct arena *mem, struct err *err)
{
    const struct ranges r = {.c = c, .mem = mem};
    struct bytes start = first_key(&r, t->id, index_id), note;
    enum status st;

    if (!txn_is_private(txn, start) || !place_has_residency(c, t))
        return ST_OK;
    TRY(encode_residency(r, t, index_id, "uncommitted", &note, err));
    new_ids_set_residency(txn, start, note);
out:
    return st;
}

/* r->only is a value, which may have no policy yet. */
static void add_value(struct ranges *r, const struct table *t)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        struct bytes start = value_key(r, t, &t->indexes[i], r->only->value);

        if (has_entries(t, &t->indexes[i]))
            *new_range(r) = (struct wanted_range){.start = start, .end = prefix_end(r, start)};
    }
}

enum status catalog_keys_of(const struct catalog *c, const struct place *p, struct arena *mem,
                            struct wanted_range **out, size_t *out_n, struct err *err)
{
    struct ranges r = {.c = c, .mem = mem, .only = p};
    enum status st = ST_OK;

    if (p->table == NULL)
        TRY(add_all(&r, err));
    for (size_t i = 0; p->table != NULL && i < c->n_tables; i++) {
        const struct table *t = c->tables[i];

        if (t->id != p->table->id && (t->n_levels == 0 || t->levels[0].table != p->table->id))
            continue;
        if (p->value != NULL)
            add_value(&r, t);
        else
            TRY(add_table(&r, t, err));
    }
    *out = r.items;
    *out_n = r.n;
out:
    return st;
}

static enum status look(void *arg, struct arena *mem, struct wanted_range **out, size_t *out_n,
                        struct err *err)
{
    struct txn_patience how = {.deadline_mono_ns =
                                   mono_now() + (int64_t)WANTED_PATIENCE_S * NS_PER_S};
    struct catalog *c = NULL;
    struct txn *t = NULL;
    enum status st;

    TRY(catalog_cache_snapshot(arg, &how, &t, &c, err));
    st = catalog_ranges(c, t, mem, out, out_n, err);
out:
    txn_free(t);
    catalog_unref(c);
    return st;
}

struct wanted_source catalog_wanted(struct catalog_cache *cache)
{
    return (struct wanted_source){cache, look};
}

enum status catalog_count_borders(const struct catalog *all, size_t *out, struct err *err)
{
    struct wanted_range *ranges;
    struct arena mem;
    size_t n;
    enum status st;

    arena_init(&mem, 0);
    TRY(catalog_policy_ranges(all, &mem, &ranges, &n, err));
    *out = 0;
    for (size_t i = 0; i < n; i++)
        *out +=
            (ranges[i].start.len > 0 && (i == 0 || !bytes_eq(ranges[i - 1].end, ranges[i].start))) +
            (ranges[i].end.len > 0);
out:
    arena_fini(&mem);
    return st;
}
