#include "sql/catalog/placement.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "placement/core/policy.h"
#include "sql/catalog/row.h"
#include "sql/parse/deparse.h"
#include "sql/types/cast.h"
#include "sql/types/type_catalog.h"

struct place place_of_database(uint32_t id)
{
    return (struct place){.database = id == CATALOG_THE_DATABASE ? 0 : id};
}

/* The catalog of another database has its object twice: under its own id, and under meridian's. */
struct place place_of_catalog(const struct catalog *c)
{
    const struct object *here = catalog_object_by_id(c, CATALOG_THE_DATABASE);
    size_t n = 0;
    const struct object *const *named =
        here == NULL ? NULL : catalog_children(c, CATALOG_THE_DATABASE, here->name, &n);

    for (size_t i = 0; i < n && strcmp(named[i]->name, here->name) == 0; i++) {
        if (named[i]->kind == OBJECT_DATABASE && named[i]->id != CATALOG_THE_DATABASE)
            return place_of_database(named[i]->id);
    }
    return place_of_database(0);
}

bool place_is_top(const struct place *p)
{
    return p->table == NULL && p->database == 0;
}

const char *place_database_name(const struct catalog *c, const struct place *p)
{
    const struct object *o = p->database == 0 ? NULL : catalog_object_by_id(c, p->database);

    return o != NULL ? o->name : CATALOG_DATABASE_NAME;
}

enum status place_find(const struct catalog *c, const struct search_path *path,
                       const struct placed_name *name, struct place *out, struct err *err)
{
    const struct object *o;
    const struct index *ix = NULL;
    const struct table *t;

    *out = (struct place){.table = NULL};
    if (name->kind == PLACED_DATABASE) {
        *out = place_of_database(catalog_database(c, name->name.name));
        return out->database != 0 ? ST_OK : names_check_database(name->name.name, err);
    }
    o = names_find(c, path, &name->name);
    t = o != NULL ? o->table : names_find_index(c, path, &name->name, &ix);
    if (o == NULL && t == NULL)
        return names_missing(&name->name, err);
    if (t == NULL || (ix != NULL) != (name->kind == PLACED_INDEX))
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not %s",
                       name->name.name, name->kind == PLACED_INDEX ? "an index" : "a table");
    *out = (struct place){.table = t, .index = ix};
    return ST_OK;
}

uint32_t place_stands_in(const struct place *p)
{
    return p->table != NULL ? p->table->id : p->database != 0 ? p->database : CATALOG_THE_DATABASE;
}

void place_key(const struct place *p, char out[static PLACE_KEY_MAX])
{
    if (p->index != NULL)
        (void)snprintf(out, PLACE_KEY_MAX, PLACEMENT_OF_INDEX, p->index->id);
    else
        (void)snprintf(out, PLACE_KEY_MAX, PLACEMENT_OF_WHOLE);
}

const char *place_own(const struct catalog *c, const struct place *p)
{
    char key[PLACE_KEY_MAX];
    const struct object *o;

    if (p->value != NULL)
        return p->value->policy;
    if (p->index != NULL ? p->index->n_levels > 0 : p->table != NULL && p->table->n_levels > 0)
        return NULL; /* whatever LIKE has copied */
    place_key(p, key);
    o = catalog_object_of_kind(c, OBJECT_PLACEMENT, place_stands_in(p), key);
    return o == NULL ? NULL : o->comment;
}

/* False: there is no policy, or it has no residency. */
static bool parse_resident(const char *text, struct policy *out)
{
    return text != NULL && policy_parse(bytes_str(text), out, NULL) == ST_OK &&
           out->residency.n > 0;
}

_Static_assert((int)POLICY_HISTORY_MAX_S == (int)TXN_HISTORY_MAX_S,
               "of one history there is one limit");

int64_t place_history_ns(const char *policy)
{
    struct policy p;

    return policy != NULL && policy_parse(bytes_str(policy), &p, NULL) == ST_OK
               ? p.history_s * (int64_t)NS_PER_S
               : 0;
}

int64_t place_own_history_ns(const struct catalog *c, const struct table *t)
{
    return t->history_ns != 0 ? t->history_ns
                              : place_history_ns(place_own(c, &(struct place){.table = t}));
}

int64_t place_table_history_ns(const struct catalog *c, const struct table *t, int64_t of_nodes)
{
    int64_t ns = place_own_history_ns(c, place_root(c, t));

    ns = ns != 0 ? ns : place_history_ns(place_own(c, &(struct place){.table = NULL}));
    return ns != 0 ? ns : of_nodes;
}

const struct table *place_root(const struct catalog *c, const struct table *t)
{
    return t->n_levels == 0 ? t : catalog_table_by_id(c, t->levels[0].table);
}

struct place place_above(const struct catalog *c, const struct place *p)
{
    const struct object *schema;

    if (p->table == NULL)
        return place_of_database(0);
    if (p->index != NULL || p->value != NULL || p->table->n_levels > 0)
        return (struct place){.table = place_root(c, p->table)};
    /* A schema names its database only in the catalog of all databases. */
    schema = catalog_object_by_id(c, p->table->schema);
    return schema != NULL && schema->schema != 0 ? place_of_database(schema->schema)
                                                 : place_of_catalog(c);
}

static const char *nearest_policy(const struct catalog *c, const struct place *p,
                                  struct place *out_whose)
{
    const char *own;

    *out_whose = *p;
    while ((own = place_own(c, out_whose)) == NULL && !place_is_top(out_whose))
        *out_whose = place_above(c, out_whose);
    return own;
}

bool place_drops_residency(const struct catalog *c, const struct place *p, const char *policy)
{
    struct policy of_table, own;
    struct place whose;

    if (p->index == NULL || policy == NULL ||
        !parse_resident(nearest_policy(c, &(struct place){.table = p->table}, &whose), &of_table))
        return false;
    return !parse_resident(policy, &own) ||
           !policy_list_within(&own.residency, &of_table.residency);
}

const char *place_policy(const struct catalog *c, const struct place *p, struct place *out_whose)
{
    if (place_drops_residency(c, p, place_own(c, p)))
        return nearest_policy(c, &(struct place){.table = p->table}, out_whose);
    return nearest_policy(c, p, out_whose);
}

bool place_same(const struct place *a, const struct place *b)
{
    return a->table == b->table && a->index == b->index && a->value == b->value &&
           a->database == b->database;
}

const struct placed_rows *place_rows(const struct catalog *c, const struct table *t)
{
    const struct object *o =
        catalog_object(c, t->n_levels == 0 ? t->id : t->levels[0].table, PLACEMENT_OF_ROWS);

    return o == NULL ? NULL : o->rows;
}

const char *place_rows_text(const struct table *t, const struct placed_value *value,
                            const struct func_env *env, struct arena *mem)
{
    const struct column *column = &t->columns[t->indexes[0].parts[0].column];
    struct rd r = rd_of(value->value);
    struct buf out = {0};
    struct datum v;

    row_get_part(&r, column->type, KEY_ASC, &v, mem);
    deparse_ident(&out, column->name);
    buf_printf(&out, " = ");
    deparse_literal(&out,
                    &(struct datum){.type = TYPE_TEXT, .s = datum_output_exact(&v, env, mem)});
    return buf_finish(&out, mem);
}

bool place_has_any_residency(const struct catalog *c)
{
    for (size_t i = 0; i < c->n_tables; i++) {
        if (place_has_residency(c, c->tables[i]))
            return true;
    }
    return false;
}

/* These classes name objects only: constraints, resources, locks, the operator. */
bool place_message_is_plain(const struct err *err)
{
    static const char *const plain[] = {"23", "53", "55", "57"};

    for (size_t i = 0; i < sizeof plain / sizeof *plain; i++) {
        if (strncmp(err->sqlstate, plain[i], 2) == 0)
            return true;
    }
    return false;
}

void place_hide_values(const struct catalog *c, uint32_t table_id, enum status st, struct err *err)
{
    const struct table *t = st == ST_REJECT ? catalog_table_by_id(c, table_id) : NULL;

    if (t == NULL || !place_has_residency(c, t))
        return;
    if (!place_message_is_plain(err)) {
        (void)snprintf(err->msg, sizeof err->msg, "%s table \"%s\" was rejected",
                       strncmp(err->sqlstate, "22", 2) == 0 ? "a row of" : "the change of",
                       t->name);
        err->hint[0] = '\0';
    }
    (void)err_detail(err, "Values are not shown: they would leave the table's residency.");
}

bool place_sets_residency(const struct object *o)
{
    struct policy p;
    bool sets = o->kind == OBJECT_PLACEMENT && parse_resident(o->comment, &p);

    for (size_t i = 0; !sets && o->kind == OBJECT_PLACED_ROWS && i < o->rows->n; i++)
        sets = parse_resident(o->rows->values[i].policy, &p);
    return sets;
}

static bool keeps_out(const char *policy, const char *region)
{
    struct policy p;

    return parse_resident(policy, &p) && policy_find(&p.residency, region) == NULL;
}

bool place_all_admit(const struct catalog *c, const char *region)
{
    struct place whose, database = place_of_catalog(c);
    bool admits = !keeps_out(nearest_policy(c, &database, &whose), region);

    for (const struct object *o = c->objects; admits && o < c->objects + c->n_objects; o++) {
        admits = o->kind != OBJECT_PLACEMENT || !keeps_out(o->comment, region);
        for (size_t i = 0; admits && o->kind == OBJECT_PLACED_ROWS && i < o->rows->n; i++)
            admits = !keeps_out(o->rows->values[i].policy, region);
    }
    return admits;
}

bool place_has_residency(const struct catalog *c, const struct table *t)
{
    const struct placed_rows *rows = place_rows(c, t);
    struct place whose;
    struct policy p;
    bool has = parse_resident(nearest_policy(c, &(struct place){.table = t}, &whose), &p);

    for (size_t i = 0; !has && i < t->n_indexes; i++)
        has =
            parse_resident(place_own(c, &(struct place){.table = t, .index = &t->indexes[i]}), &p);
    for (size_t i = 0; !has && rows != NULL && i < rows->n; i++)
        has = parse_resident(rows->values[i].policy, &p);
    return has;
}

enum status place_has_rows(struct txn *txn, const struct table *t, enum txn_lock lock, bool *out,
                           struct err *err)
{
    const struct index *own = t->indexes;
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    while (index_n_levels(t, own) > 0 && own + 1 < t->indexes + t->n_indexes)
        own++;
    row_put_prefix(&start, t->id, own->id);
    row_put_prefix(&end, t->id, own->id + 1);
    TRY(txn_scan_open(
        txn,
        &(struct txn_scan_options){
            .start = buf_bytes(&start), .end = buf_bytes(&end), .lock = lock, .limit = 1},
        &scan, err));
    st = txn_scan_next(scan, &key, &value, err);
    *out = st == ST_OK;
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}
