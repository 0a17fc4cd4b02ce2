#include "sql/catalog/catalog.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena_array.h"
#include "base/array.h"
#include "base/check.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/lost_temp.h"
#include "sql/catalog/memo.h"
#include "sql/catalog/name_index.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/row_type.h"
#include "sql/catalog/snapshot.h"

enum { WORN_SLACK_BYTES = 1024 * 1024, DEAD_ROW_SLACK_BYTES = 128 * 1024 };

/* The objects of a version that was read whole, and of all that were made from it. It only grows. */
struct shelf {
    _Atomic int refs;
    pthread_mutex_t mu; /* guards mem */
    struct arena mem;
    size_t first_used; /* by the first version */
    struct memo_pool memos;
};

/* A snapshot and everything that it points to. */
struct snapshot {
    struct catalog pub;
    _Atomic int refs;
    struct arena mem;
    struct shelf *shelf;      /* of a version: where its objects lie; a reference */
    struct bytes mark;        /* likewise: its row */
    struct cluster_mode mode; /* what that row says */
    enum text_rules rules;    /* likewise */
    /* Likewise: the encoded size of the objects put on the shelf, and of those among them that were
     * dropped or replaced since. */
    size_t row_bytes, dead_row_bytes;
    struct catalog *
        base; /* whose memory it shares otherwise: a transaction's own, a watched one; a reference */
    struct catalog *under; /* of a part: the one of all databases; a reference, or NULL */
    const struct lost_temp *lost;
    struct name_index names;
    struct memo memo;
    struct memo_pool memos; /* for `memo`, and for the objects that are in `mem` */
};

static struct snapshot *snapshot_new(void)
{
    struct snapshot *s = xcalloc(1, sizeof *s);

    atomic_init(&s->refs, 1);
    arena_init(&s->mem, 0);
    s->memo.pool = &s->memos;
    return s;
}

struct catalog *catalog_empty(const struct system_views *views, enum text_rules rules)
{
    struct catalog *c = &snapshot_new()->pub;

    c->views = views;
    ((struct snapshot *)c)->rules = rules;
    return c;
}

static void shelf_unref(struct shelf *shelf)
{
    if (shelf == NULL || atomic_fetch_sub_explicit(&shelf->refs, 1, memory_order_acq_rel) != 1)
        return;
    memo_pool_fini(&shelf->memos);
    arena_fini(&shelf->mem);
    pthread_mutex_destroy(&shelf->mu);
    free(shelf);
}

struct catalog *catalog_ref(struct catalog *c)
{
    struct snapshot *s = (struct snapshot *)c;

    atomic_fetch_add_explicit(&s->refs, 1, memory_order_relaxed);
    return c;
}

bool catalog_has_other_users(const struct catalog *c)
{
    return atomic_load_explicit(&((const struct snapshot *)c)->refs, memory_order_relaxed) > 1;
}

void catalog_unref(struct catalog *c)
{
    struct snapshot *s = (struct snapshot *)c;

    if (s == NULL || atomic_fetch_sub_explicit(&s->refs, 1, memory_order_acq_rel) != 1)
        return;
    catalog_unref(s->under);
    catalog_unref(s->base);
    shelf_unref(s->shelf);
    name_index_fini(&s->names);
    memo_pool_fini(&s->memos);
    arena_fini(&s->mem);
    free(s);
}

struct catalog *catalog_watched(struct catalog *c, struct watch *w)
{
    struct snapshot *of = (struct snapshot *)c, *s = snapshot_new();

    s->pub = *c;
    s->pub.watch = w;
    s->base = c;
    s->under = catalog_ref(of->under != NULL ? of->under : c);
    return &s->pub;
}

/* Returns the snapshot that owns the array of objects. Its indexes are its only mutable parts. */
static struct snapshot *indexed(const struct catalog *c)
{
    struct snapshot *s = (struct snapshot *)(uintptr_t)c;

    return s->base != NULL && s->base->objects == c->objects ? indexed(s->base) : s;
}

struct name_index *catalog_name_index(const struct catalog *c)
{
    return &indexed(c)->names;
}

const struct lost_temp *catalog_lost_temp(const struct catalog *c)
{
    return indexed(c)->lost;
}

struct memo *catalog_memo(const struct catalog *c)
{
    return &indexed(c)->memo;
}

/* Decodes an object onto the snapshot's shelf if it has one, and otherwise into its own memory. */
static enum status decode_into(struct snapshot *s, struct bytes row, struct object *out,
                               struct err *err)
{
    struct arena *mem = s->shelf != NULL ? &s->shelf->mem : &s->mem;
    enum text_rules own = catalog_use_text_rules(&s->pub); /* for the bounds of partitions */
    enum status st = object_decode(row, mem, out, err);

    (void)text_rules_use(own);
    out->row_size = (uint32_t)row.len;
    out->refs = arena_zalloc(mem, sizeof *out->refs);
    out->refs->pool = s->shelf != NULL ? &s->shelf->memos : &s->memos;
    return st;
}

static struct uses *noted_in(const struct catalog *c)
{
    return c->watch != NULL ? c->watch->into : NULL;
}

static void note_id(const struct catalog *c, uint32_t id)
{
    if (noted_in(c) != NULL)
        uses_add(noted_in(c), id);
}

static void note_name(const struct catalog *c, uint32_t schema, const char *name)
{
    if (noted_in(c) != NULL)
        uses_add(noted_in(c), row_of_name(schema, name));
}

void catalog_note_all(const struct catalog *c)
{
    if (c != NULL && noted_in(c) != NULL)
        uses_add_all(noted_in(c));
}

static int cmp_name(const struct object *o, uint32_t schema, const char *name)
{
    return o->schema != schema ? (o->schema < schema ? -1 : 1) : strcmp(o->name, name);
}

const struct object *catalog_object(const struct catalog *c, uint32_t schema, const char *name)
{
    size_t lo = 0, hi = c->n_objects - c->n_functions;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;
        int cmp = cmp_name(c->by_name[mid], schema, name);

        if (cmp == 0) {
            note_id(c, c->by_name[mid]->id);
            return c->by_name[mid];
        }
        if (cmp < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    note_name(c, schema, name);
    return NULL;
}

const struct object *const *catalog_functions(const struct catalog *c, uint32_t schema,
                                              const char *name, size_t *out_n)
{
    size_t lo = c->n_objects - c->n_functions, hi = c->n_objects;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (cmp_name(c->by_name[mid], schema, name) < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    note_name(c, schema, name);
    while (hi < c->n_objects && cmp_name(c->by_name[hi], schema, name) == 0)
        note_id(c, c->by_name[hi++]->id);
    *out_n = hi - lo;
    return *out_n == 0 ? NULL : c->by_name + lo;
}

const struct object *const *catalog_children(const struct catalog *c, uint32_t parent,
                                             const char *prefix, size_t *out_n)
{
    size_t end = c->n_objects - c->n_functions, lo = 0, hi = end;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;
        const struct object *o = c->by_name[mid];

        if (o->schema < parent || (o->schema == parent && strcmp(o->name, prefix) < 0))
            lo = mid + 1;
        else
            hi = mid;
    }
    while (hi < end && c->by_name[hi]->schema == parent &&
           strncmp(c->by_name[hi]->name, prefix, strlen(prefix)) == 0)
        hi++;
    *out_n = hi - lo;
    return hi > lo ? c->by_name + lo : NULL;
}

const struct object *catalog_object_of_kind(const struct catalog *c, enum object_kind kind,
                                            uint32_t schema, const char *name)
{
    const struct object *o = catalog_object(c, schema, name), *const * all;
    size_t n;

    if (o == NULL || o->kind == kind)
        return o;
    all = catalog_children(c, schema, name, &n);
    for (size_t i = 0; i < n && strcmp(all[i]->name, name) == 0; i++) {
        if (all[i]->kind == kind)
            return catalog_object_by_id(c, all[i]->id);
    }
    note_name(c, schema, name);
    return NULL;
}

const struct object *catalog_object_by_id(const struct catalog *c, uint32_t id)
{
    size_t lo = 0, hi = c->n_objects;

    note_id(c, id);
    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (c->objects[mid].id == id)
            return &c->objects[mid];
        if (c->objects[mid].id < id)
            lo = mid + 1;
        else
            hi = mid;
    }
    return NULL;
}

uint32_t catalog_schema(const struct catalog *c, const char *name)
{
    const struct object *o = name[0] == 0 ? NULL : catalog_object(c, 0, name);

    if (o != NULL)
        return o->id;
    return strcmp(name, CATALOG_SCHEMA) == 0 && catalog_object_by_id(c, CATALOG_PUBLIC) == NULL
               ? CATALOG_PUBLIC
               : 0;
}

const char *catalog_schema_name(const struct catalog *c, uint32_t id)
{
    const struct object *o = catalog_object_by_id(c, id);

    return o == NULL ? CATALOG_SCHEMA : o->name;
}

enum sql_type column_declared_type(const struct column *c)
{
    enum sql_type type = type_user(TYPE_ENUM, c->domain);

    if (c->domain == 0)
        return c->type;
    return c->domain_items ? type_array_of(type) : type;
}

const struct column *object_columns(const struct object *o, size_t *out_n)
{
    if (o->composite != NULL) {
        *out_n = o->composite->n_columns;
        return o->composite->columns;
    }
    *out_n = o->table != NULL ? o->table->n_columns : o->view != NULL ? o->view->n_columns : 0;
    return o->table != NULL ? o->table->columns : o->view != NULL ? o->view->columns : NULL;
}

const char *column_default_sql(const struct catalog *c, const struct column *column)
{
    bool has_domain = column->domain != 0 && !column->domain_items;
    const struct object *o = has_domain ? catalog_object_by_id(c, column->domain) : NULL;

    if (column->default_sql != NULL || o == NULL || o->domain == NULL)
        return column->default_sql;
    return o->domain->default_sql;
}

const struct table *catalog_table(const struct catalog *c, const char *name)
{
    const struct object *o = catalog_object(c, CATALOG_PUBLIC, name);

    return o == NULL ? NULL : o->table;
}

const struct table *catalog_table_by_id(const struct catalog *c, uint32_t id)
{
    const struct object *o = catalog_object_by_id(c, id);

    return o == NULL ? NULL : o->table;
}

const struct object *catalog_sequence_of(const struct catalog *c, uint32_t table, uint32_t column)
{
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct sequence *s = c->objects[i].sequence;

        if (s != NULL && s->owner == table && s->owner_column == column) {
            note_id(c, c->objects[i].id);
            return &c->objects[i];
        }
    }
    return NULL;
}

const struct table *catalog_index(const struct catalog *c, uint32_t schema, const char *name,
                                  const struct index **out_index)
{
    const struct table *t = catalog_table_with(c, schema, name, table_has_index, 0);

    if (t == NULL) {
        note_name(c, schema, name);
        return NULL;
    }
    note_id(c, t->id);
    *out_index = table_index(t, name);
    return t;
}

/* System rows */

static void put_prefix(struct buf *key, unsigned database, unsigned table)
{
    key_put_id(key, database);
    key_put_id(key, table);
    key_put_id(key, 1);
}

void catalog_system_prefix(struct buf *key, unsigned table)
{
    put_prefix(key, CATALOG_DATABASE, table);
}

void catalog_object_key(struct buf *key, uint32_t id)
{
    put_prefix(key, catalog_is_temp(id) ? CATALOG_LOCAL_DATABASE : CATALOG_DATABASE,
               CATALOG_TABLE_OBJECTS);
    key_put_int(key, id, KEY_ASC);
}

static int by_name(const void *a, const void *b)
{
    const struct object *x = *(const struct object *const *)a,
                        *y = *(const struct object *const *)b;
    int cmp = (x->function != NULL) - (y->function != NULL);

    if (cmp == 0)
        cmp = cmp_name(x, y->schema, y->name);
    return cmp != 0 ? cmp : (x->id > y->id) - (x->id < y->id);
}

static void gather_enums(struct snapshot *s)
{
    struct enum_def *all = arena_alloc(&s->mem, (s->pub.n_objects + 1) * sizeof *all);

    s->pub.enums.items = all;
    s->pub.enums.objects = s->pub.objects;
    s->pub.enums.n_objects = s->pub.n_objects;
    s->pub.enums.fields_of = row_type_fields_by_id;
    for (size_t i = 0; i < s->pub.n_objects; i++)
        if (s->pub.objects[i].labels != NULL)
            all[s->pub.enums.n++] = *s->pub.objects[i].labels;
}

/* names: all of the snapshot's objects, in order. */
static void take_names(struct snapshot *s, const struct object **names)
{
    const struct table **tables = arena_alloc(&s->mem, (s->pub.n_objects + 1) * sizeof *tables);

    for (size_t i = 0; i < s->pub.n_objects; i++) {
        s->pub.n_functions += names[i]->function != NULL;
        s->pub.has_byte_databases |= names[i]->stores_bytes;
        s->pub.stores_bytes |= names[i]->stores_bytes && names[i]->id == CATALOG_THE_DATABASE;
        if (names[i]->table == NULL)
            continue;
        if (names[i]->table->schema_name ==
            NULL) /* nobody else has it yet: it was made a moment ago */
            ((struct table *)(uintptr_t)names[i]->table)->schema_name =
                catalog_schema_name(&s->pub, names[i]->schema);
        tables[s->pub.n_tables++] = names[i]->table;
    }
    gather_enums(s);
    s->pub.by_name = names;
    s->pub.tables = tables;
}

/* Where an object of base stands among the snapshot's, under the same name; SIZE_MAX: nowhere. *out_fresh: all others of the snapshot. Both are owned. */
static size_t *match_objects(const struct catalog *c, const struct catalog *base,
                             const struct object ***out_fresh, size_t *out_n_fresh)
{
    size_t *kept = xmalloc((base->n_objects + 1) * sizeof *kept), k = 0;

    *out_fresh = xmalloc((c->n_objects + 1) * sizeof **out_fresh);
    *out_n_fresh = 0;
    for (size_t i = 0; i < base->n_objects; i++)
        kept[i] = SIZE_MAX;
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *o = &c->objects[i];

        while (k < base->n_objects && base->objects[k].id < o->id)
            k++;
        if (k < base->n_objects && base->objects[k].id == o->id &&
            base->objects[k].name == o->name && base->objects[k].schema == o->schema)
            kept[k] = i;
        else
            (*out_fresh)[(*out_n_fresh)++] = o;
    }
    return kept;
}

/* Returns how many of the ordered objects come before `o`. */
static size_t count_before(const struct object *const *names, size_t n, const struct object *o)
{
    size_t lo = 0;

    while (lo < n) {
        size_t mid = (lo + n) / 2;

        if (by_name(&names[mid], &o) < 0)
            lo = mid + 1;
        else
            n = mid;
    }
    return lo;
}

/* Takes objects in the snapshot's memory and in order of id, and orders them by name. Those that it
 * shares with base are in order there already, so only the others' names are compared. */
static void arrange(struct snapshot *s, const struct catalog *base, const struct object *objects,
                    size_t n)
{
    const struct object **names = arena_alloc(&s->mem, (n + 1) * sizeof *names), **fresh;
    size_t *kept, n_fresh, n_kept = 0;

    s->pub.views = base->views;
    if (n == 0)
        return;
    s->pub.objects = objects;
    s->pub.n_objects = n;
    kept = match_objects(&s->pub, base, &fresh, &n_fresh);
    qsort(fresh, n_fresh, sizeof *fresh, by_name);
    for (size_t i = 0; i < base->n_objects; i++) {
        size_t place = kept[base->by_name[i] - base->objects];

        if (place != SIZE_MAX)
            names[n_kept++] = &objects[place];
    }
    while (n_fresh-- > 0) {
        size_t at = count_before(names, n_kept, fresh[n_fresh]);

        memmove(&names[at + n_fresh + 1], &names[at], (n_kept - at) * sizeof *names);
        names[at + n_fresh] = fresh[n_fresh];
        n_kept = at;
    }
    take_names(s, names);
    free(kept);
    free(fresh);
}

static void take_mark(struct snapshot *s, const struct catalog_mark *mark)
{
    s->pub.from = s->pub.version = mark->version;
    s->mark = arena_copy(&s->mem, mark->row);
    s->mode = catalog_mark_mode(mark);
    s->rules = version_row_text_rules(mark->row);
}

enum text_rules catalog_text_rules(const struct catalog *c)
{
    const struct snapshot *s = (const struct snapshot *)c;
    const struct catalog *version = s->under != NULL ? s->under : s->base;

    return version != NULL ? catalog_text_rules(version) : s->rules;
}

struct cluster_mode catalog_mode(const struct catalog *c)
{
    const struct snapshot *s = (const struct snapshot *)c;
    const struct catalog *version = s->under != NULL ? s->under : s->base;

    return version != NULL ? catalog_mode(version) : s->mode;
}

struct bytes catalog_mark_row(const struct catalog *c)
{
    const struct snapshot *s = (const struct snapshot *)c;
    const struct catalog *version = s->under != NULL ? s->under : s->base;

    return version != NULL ? catalog_mark_row(version) : s->mark;
}

enum status catalog_scan(struct txn *t, enum txn_lock lock, const struct catalog_mark *mark,
                         const struct system_views *views, struct catalog **out, struct err *err)
{
    enum status st = ST_OK;
    struct snapshot *s = snapshot_new();
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    struct object *objects = NULL;
    size_t cap = 0, n = 0;

    take_mark(s, mark);
    s->shelf = xcalloc(1, sizeof *s->shelf);
    atomic_init(&s->shelf->refs, 1);
    pthread_mutex_init(&s->shelf->mu, NULL);
    arena_init(&s->shelf->mem, 0);
    catalog_system_prefix(&start, CATALOG_TABLE_OBJECTS);
    catalog_system_prefix(&end, CATALOG_TABLE_OBJECTS);
    ASSERT(key_prefix_end(&end));
    TRY(txn_scan_open(t,
                      &(struct txn_scan_options){
                          .start = buf_bytes(&start), .end = buf_bytes(&end), .lock = lock},
                      &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        objects = array_reserve(objects, &cap, n + 1, sizeof *objects);
        TRY(decode_into(s, value, &objects[n], err));
        s->row_bytes += value.len;
        n++;
    }
    if (st != ST_NOTFOUND)
        goto out;
    st = ST_OK;
    s->shelf->first_used = s->shelf->mem.used;
    arrange(s, &(struct catalog){.views = views}, ARENA_COPY(&s->mem, objects, n, 0), n);
    *out = catalog_ref(&s->pub);
out:
    catalog_unref(&s->pub);
    txn_scan_close(scan);
    free(objects);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

/* One snapshot from another */

bool catalog_is_worn(const struct catalog *c)
{
    const struct snapshot *s = (const struct snapshot *)c;
    struct shelf *shelf = s->shelf;
    bool worn;

    if (2 * s->dead_row_bytes > s->row_bytes + DEAD_ROW_SLACK_BYTES)
        return true;
    pthread_mutex_lock(&shelf->mu);
    worn = shelf->mem.used > 2 * shelf->first_used + WORN_SLACK_BYTES;
    pthread_mutex_unlock(&shelf->mu);
    return worn;
}

bool catalog_shares_objects(const struct catalog *a, const struct catalog *b)
{
    return ((const struct snapshot *)a)->shelf == ((const struct snapshot *)b)->shelf;
}

static void count_rows(struct snapshot *s, const struct snapshot *base,
                       const struct catalog_edit *edits, size_t n_edits)
{
    s->row_bytes = base->row_bytes;
    s->dead_row_bytes = base->dead_row_bytes;
    for (size_t i = 0; i < n_edits; i++) {
        const struct object *was = catalog_object_by_id(&base->pub, edits[i].id);

        s->dead_row_bytes += was != NULL ? was->row_size : 0;
        s->row_bytes += edits[i].gone ? 0 : edits[i].row.len;
    }
}

/* Into out, which has room for those of base and the edits. */
static enum status edit_objects(const struct catalog *base, const struct catalog_edit *edits,
                                size_t n_edits, struct snapshot *s, struct object *out,
                                size_t *out_n, struct err *err)
{
    enum status st = ST_OK;
    size_t i = 0;

    *out_n = 0;
    for (size_t k = 0; k < n_edits; k++) {
        for (; i < base->n_objects && base->objects[i].id <= edits[k].id; i++)
            if (base->objects[i].id != edits[k].id)
                out[(*out_n)++] = base->objects[i];
        if (!edits[k].gone)
            TRY(decode_into(s, edits[k].row, &out[(*out_n)++], err));
    }
    while (i < base->n_objects)
        out[(*out_n)++] = base->objects[i++];
out:
    return st;
}

/* A table knows the name of its schema, and base has the same table: where that name has changed, this one gets a copy. */
static void follow_schemas(const struct catalog *base, struct object *objects, size_t n,
                           struct arena *mem)
{
    for (size_t k = 0; k < n; k++) {
        const struct object *schema = &objects[k];

        if (schema->kind != OBJECT_SCHEMA ||
            strcmp(schema->name, catalog_schema_name(base, schema->id)) == 0)
            continue;
        for (size_t i = 0; i < n; i++) {
            struct table *copy;

            if (objects[i].table == NULL || objects[i].schema != schema->id)
                continue;
            copy = arena_alloc(mem, sizeof *copy);
            *copy = *objects[i].table;
            copy->schema_name = NULL;
            objects[i].table = copy;
        }
    }
}

enum status catalog_edited(struct catalog *base, const struct catalog_edit *edits, size_t n_edits,
                           const struct catalog_mark *mark, struct catalog **out, struct err *err)
{
    struct snapshot *s = snapshot_new();
    struct object *objects =
        arena_alloc(&s->mem, (base->n_objects + n_edits + 1) * sizeof *objects);
    struct arena *mem = &s->mem;
    size_t n;
    enum status st;

    if (mark != NULL) {
        s->shelf = ((struct snapshot *)base)->shelf;
        atomic_fetch_add_explicit(&s->shelf->refs, 1, memory_order_relaxed);
        take_mark(s, mark);
        count_rows(s, (const struct snapshot *)base, edits, n_edits);
        mem = &s->shelf->mem;
        pthread_mutex_lock(&s->shelf->mu);
    } else {
        s->base = catalog_ref(base);
        s->pub.from = base->from;
        s->pub.version = base->version;
    }
    st = edit_objects(base, edits, n_edits, s, objects, &n, err);
    if (st == ST_OK)
        follow_schemas(base, objects, n, mem);
    if (mark != NULL)
        pthread_mutex_unlock(&s->shelf->mu);
    TRY(st);
    arrange(s, base, objects, n);
    *out = catalog_ref(&s->pub);
out:
    catalog_unref(&s->pub);
    return st;
}

/* Temporary objects */

struct gathering {
    struct snapshot *s;
    struct object *objects;
    size_t n, cap;
    enum status st;
    struct err *err;
};

static struct object *room_for_one(struct gathering *g)
{
    g->objects = array_reserve(g->objects, &g->cap, g->n + 1, sizeof *g->objects);
    return &g->objects[g->n++];
}

static void gather_local(void *arg, struct bytes value)
{
    struct gathering *g = arg;

    if (g->st == ST_OK)
        g->st = decode_into(g->s, value, room_for_one(g), g->err);
}

enum status catalog_with_temp(struct catalog *base, const struct txn_local *local, tstamp from,
                              struct catalog **out, struct err *err)
{
    return catalog_with_checked_temp(base, local, (struct temp_check){0}, from, out, err);
}

enum status catalog_with_checked_temp(struct catalog *base, const struct txn_local *local,
                                      struct temp_check check, tstamp from, struct catalog **out,
                                      struct err *err)
{
    struct snapshot *b = (struct snapshot *)base, *s = snapshot_new();
    struct gathering g = {.s = s, .err = err};
    struct buf start = {0}, end = {0};
    size_t first;
    enum status st;

    s->under = catalog_ref(b->under != NULL ? b->under : base);
    s->pub.from = from;
    s->pub.version = base->version;
    for (size_t i = 0; i < base->n_objects && !catalog_is_temp(base->objects[i].id); i++)
        *room_for_one(&g) = base->objects[i];
    *room_for_one(&g) = (struct object){
        .kind = OBJECT_SCHEMA, .id = CATALOG_TEMP, .version = 1, .name = CATALOG_TEMP_SCHEMA};
    first = g.n;
    put_prefix(&start, CATALOG_LOCAL_DATABASE, CATALOG_TABLE_OBJECTS);
    put_prefix(&end, CATALOG_LOCAL_DATABASE, CATALOG_TABLE_OBJECTS);
    ASSERT(key_prefix_end(&end));
    st = txn_local_each(local, buf_bytes(&start), buf_bytes(&end), gather_local, &g, err);
    g.st = st != ST_OK ? st : g.st;
    if (g.st == ST_OK) {
        struct temp_overlay all = {g.objects, first, g.n, &s->mem, local, check};

        s->lost = lost_temp_remove(&all);
        arrange(s, base, ARENA_COPY(&s->mem, all.objects, all.n, 0), all.n);
        s->pub.watch = base->watch;
    }
    buf_fini(&start);
    buf_fini(&end);
    free(g.objects);
    if (g.st == ST_OK)
        *out = &s->pub;
    else
        catalog_unref(&s->pub);
    return g.st;
}

/* Databases */

uint32_t catalog_home(const struct catalog *all, const struct object *o)
{
    const struct object *in;

    if (object_has(o, OBJECT_IS_SHARED))
        return 0;
    if (o->kind == OBJECT_SCHEMA)
        return o->schema == 0 ? CATALOG_THE_DATABASE : o->schema;
    if (o->kind == OBJECT_EXTENSION)
        return o->extension->database;
    if (o->kind == OBJECT_PUBLICATION)
        return o->publication->database;
    if (o->kind == OBJECT_DEFAULTS) {
        in = catalog_object_by_id(all, catalog_defaults_scope(o));
        return in == NULL                    ? CATALOG_THE_DATABASE
               : in->kind == OBJECT_DATABASE ? in->id
                                             : catalog_home(all, in);
    }
    in = catalog_object_by_id(all, o->schema); /* which stands in nothing of its own kind */
    return in != NULL                          ? catalog_home(all, in)
           : o->schema == CATALOG_THE_DATABASE ? 0
                                               : CATALOG_THE_DATABASE; /* public has no row */
}

bool catalog_stores_bytes(const struct catalog *c, uint32_t schema)
{
    const struct object *o;

    if (c == NULL || !c->has_byte_databases || c->stores_bytes)
        return c != NULL && c->stores_bytes;
    o = catalog_object_by_id(c, schema);
    o = o != NULL && o->schema != 0 ? catalog_object_by_id(c, o->schema) : NULL;
    return o != NULL && o->stores_bytes;
}

uint32_t catalog_defaults_scope(const struct object *defaults)
{
    return (uint32_t)strtoul(strchr(defaults->name, ':') + 1, NULL, 10);
}

uint32_t catalog_defaults_schema(const struct catalog *c, const struct object *defaults)
{
    uint32_t id = catalog_defaults_scope(defaults);
    const struct object *in = catalog_object_by_id(c, id);

    return in != NULL && in->kind == OBJECT_DATABASE ? 0 : id;
}

static bool is_shared_by_none(const struct catalog *c)
{
    for (size_t i = 0; i < c->n_objects; i++)
        if (c->objects[i].kind == OBJECT_DATABASE && c->objects[i].id != CATALOG_THE_DATABASE)
            return false;
    return true;
}

/* The schema public and the database have other ids there: those that they always have are these.
 * Returns how many it has put. */
static size_t put_founders(struct object *out, const struct catalog *all, uint32_t database)
{
    const struct object *o = catalog_object_by_id(all, database);

    out[0] = (struct object){
        .kind = OBJECT_SCHEMA, .id = CATALOG_PUBLIC, .version = 1, .name = ""}; /* dropped */
    if (o == NULL) /* and so is the database */
        return 1;
    out[1] = *o;
    out[1].id = CATALOG_THE_DATABASE;
    return 2;
}

/* Returns the objects that the database's sessions see, which the caller frees. Neighbors are
 * mostly in the same schema, so that is looked up only once for them. */
static const struct object **seen_in(const struct catalog *all, uint32_t database, size_t *out_n)
{
    const struct object **seen = xmalloc((all->n_objects + 1) * sizeof *seen);
    uint32_t last_schema = 0, last_home = 0;

    *out_n = 0;
    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++) {
        bool in_schema = object_has(o, OBJECT_IN_SCHEMA) && o->schema != 0;
        uint32_t home = in_schema && o->schema == last_schema ? last_home : catalog_home(all, o);

        last_schema = in_schema ? o->schema : last_schema;
        last_home = in_schema ? home : last_home;
        if ((home == 0 || home == database) &&
            (o->id != CATALOG_THE_DATABASE || database == CATALOG_THE_DATABASE))
            seen[(*out_n)++] = o;
    }
    return seen;
}

struct catalog *catalog_of_database(struct catalog *all, uint32_t database)
{
    struct snapshot *a = (struct snapshot *)all, *s;
    const struct object **seen;
    struct object *objects;
    size_t n_seen, n;

    all = a->under != NULL ? a->under : all;
    if (database == 0 || (database == CATALOG_THE_DATABASE && is_shared_by_none(all)))
        return catalog_ref(all);
    s = snapshot_new();
    s->under = catalog_ref(all);
    s->pub.from = all->from;
    s->pub.version = all->version;
    seen = seen_in(all, database, &n_seen);
    objects = arena_alloc(&s->mem, (n_seen + 2) * sizeof *objects);
    n = database != CATALOG_THE_DATABASE ? put_founders(objects, all, database) : 0;
    for (size_t i = 0; i < n_seen; i++, n++) {
        objects[n] = *seen[i];
        if (seen[i]->kind == OBJECT_SCHEMA)
            objects[n].schema = 0;
    }
    arrange(s, all, objects, n);
    free(seen);
    return &s->pub;
}
