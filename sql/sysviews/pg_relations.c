/* pg_class, pg_attribute, pg_attrdef, pg_index, pg_sequence, pg_namespace: what users define. */
#include "sql/bind/declared.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/sequence.h"
#include "sql/catalog/table_job.h"
#include "sql/catalog/trigger.h"
#include "sql/parse/sequence_label.h"
#include "sql/services/stats/stats_cache.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/pg_labels.h"
#include "sql/sysviews/pg_partition.h"
#include "sql/sysviews/pg_refresh.h"

/* pg_namespace */

PG_TABLE(namespace, PG_NAMESPACE);

static void put_namespace(struct virtual_rows *out, uint32_t oid, const char *name)
{
    struct datum *row = PG_ROW(out, namespace);

    row[pg_namespace_oid].i = oid;
    row[pg_namespace_nspname].s = bytes_str(name);
    row[pg_namespace_nspowner].i = PG_OID_OWNER;
}

static void put_schema(const struct virtual_source *from, struct virtual_rows *out, uint32_t id)
{
    struct object o = rights_schema(from->catalog, id);
    struct datum *row = PG_ROW(out, namespace);

    row[pg_namespace_oid].i = pg_oid(id);
    row[pg_namespace_nspname].s = bytes_str(o.name);
    row[pg_namespace_nspowner].i = pg_role_oid(o.owner);
    pg_put_acl(&row[pg_namespace_nspacl], from, &o, out->mem);
}

static enum status fill_namespace(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    const struct catalog *c = from->catalog;
    size_t n;
    const struct object *const *top = virtual_objects_in(c, 0, &n);

    (void)err;
    put_namespace(out, PG_OID_CATALOG, "pg_catalog");
    put_namespace(out, PG_OID_INFO, "information_schema");
    if (catalog_object_by_id(c, CATALOG_PUBLIC) == NULL)
        put_schema(from, out, CATALOG_PUBLIC);
    for (size_t i = 0; i < n; i++) {
        if (top[i]->kind == OBJECT_SCHEMA && top[i]->name[0] != 0)
            put_schema(from, out, top[i]->id);
    }
    return ST_OK;
}

/* pg_class */

PG_TABLE(class, PG_CLASS);

struct relation {
    uint32_t oid, schema;
    const char *name;
    char kind; /* r, p, m, i, I, v, S, c */
    size_t n_columns, n_checks;
    bool indexed, references, unlogged;
    double rows; /* of a table, as counted last; -1: nobody has */
};

static struct datum *put_class(struct virtual_rows *out, const struct relation *r)
{
    struct datum *row = PG_ROW(out, class);
    bool heap = r->kind == 'r' || r->kind == 'm', stored = heap || r->kind == 'i';

    row[pg_class_oid].i = r->oid;
    row[pg_class_relname].s = bytes_str(r->name);
    row[pg_class_relnamespace].i = r->schema;
    row[pg_class_relowner].i = PG_OID_OWNER;
    row[pg_class_relam].i = r->kind == 'i' || r->kind == 'I' ? PG_OID_BTREE
                            : heap                           ? PG_OID_HEAP
                                                             : 0;
    row[pg_class_relfilenode].i = stored ? r->oid : 0;
    row[pg_class_relpages].i = r->kind == 'i';
    row[pg_class_reltuples].d = r->rows;
    row[pg_class_relhasindex].b = r->indexed;
    row[pg_class_relpersistence].s = bytes_str(r->schema == pg_oid(CATALOG_TEMP) ? "t"
                                               : r->unlogged                     ? "u"
                                                                                 : "p");
    row[pg_class_relkind].s = pg_letter(out->mem, r->kind);
    row[pg_class_relnatts].i = (int64_t)r->n_columns;
    row[pg_class_relchecks].i = (int64_t)r->n_checks;
    row[pg_class_relhasrules].b = r->kind == 'v' || r->kind == 'm';
    row[pg_class_relhastriggers].b = r->references;
    row[pg_class_relispopulated].b = true;
    row[pg_class_relreplident].s = bytes_str(r->kind == 'r' ? "d" : "n");
    return row;
}

static bool is_populated(const struct virtual_source *from, const struct object *o)
{
    return o->table == NULL ||
           !(o->table->unpopulated || pg_dump_cannot_refresh(from->catalog, from->env, o));
}

static void put_owned(const struct virtual_source *from, struct virtual_rows *out,
                      const struct object *o, const struct relation *r)
{
    struct datum *row = put_class(out, r);

    if (names_row_type_number(o) != TYPE_UNKNOWN)
        row[pg_class_reltype].i = type_oid(names_row_type_number(o));
    if (o->table != NULL) {
        const struct pg_text_source source = {from->catalog, from->env, out->mem, false};
        const struct partitioning *p = o->table->partitioning;

        row[pg_class_relreplident].s =
            pg_letter(out->mem, replica_identity_letter(o->table->replica_identity));
        row[pg_class_relhassubclass].b = p != NULL && p->n > 0;
        row[pg_class_relispartition].b = o->table->partition_of != 0;
        pg_put_text(&row[pg_class_relpartbound], pg_partition_bound_text(&source, o->table));
    }
    row[pg_class_relhastriggers].b |= triggers_of(from->catalog, o->id).n > 0;
    row[pg_class_relrowsecurity].b = o->table != NULL && o->table->row_security;
    row[pg_class_relforcerowsecurity].b = o->table != NULL && o->table->force_row_security;
    row[pg_class_relispopulated].b = is_populated(from, o);
    row[pg_class_relowner].i = pg_role_oid(o->owner);
    if (o->composite != NULL)
        return;
    pg_put_acl(&row[pg_class_relacl], from, o, out->mem);
    pg_put_options(&row[pg_class_reloptions], from, o, out->mem);
}

static size_t shown_columns(const struct table *t)
{
    size_t n = 0;

    for (uint16_t i = 0; i < t->n_columns; i++)
        n += !t->columns[i].hidden;
    return n;
}

static double counted_rows(const struct virtual_source *from, uint32_t table)
{
    const struct table_stats *s = stats_cache_get(from->stats, table);
    double rows = s == NULL ? -1 : (double)(float)s->rows;

    stats_unref(s);
    return rows;
}

static void put_table_class(const struct virtual_source *from, struct virtual_rows *out,
                            const struct object *o)
{
    const struct table *t = o->table;
    struct relation r = {.oid = pg_oid(o->id),
                         .schema = pg_oid(o->schema),
                         .name = o->name,
                         .kind = t->query != NULL          ? 'm'
                                 : t->partitioning != NULL ? 'p'
                                                           : 'r',
                         .n_columns = shown_columns(t),
                         .indexed = t->n_indexes > pg_first_index(t),
                         .unlogged = t->unlogged,
                         .references = table_has_late_checks(t),
                         .rows = counted_rows(from, o->id)};

    for (size_t i = 0; i < t->n_constraints; i++)
        r.n_checks += t->constraints[i].kind == CONSTRAINT_CHECK &&
                      !constraint_is_tentative(&t->constraints[i]);
    put_owned(from, out, o, &r);
    for (size_t i = pg_first_index(t); i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];
        struct datum *row =
            put_class(out, &(struct relation){.oid = pg_part_oid(from->catalog, t, ix->id),
                                              .schema = pg_oid(o->schema),
                                              .name = ix->name,
                                              .kind = t->partitioning != NULL ? 'I' : 'i',
                                              .unlogged = t->unlogged,
                                              .rows = r.rows < 0 || ix->partial ? 0 : r.rows,
                                              .n_columns = ix->n_parts + ix->n_included});

        row[pg_class_relowner].i = pg_role_oid(o->owner);
        row[pg_class_relam].i = pg_method_of(ix);
        row[pg_class_relhassubclass].b = pg_index_has_partitions(from->catalog, t, ix);
        row[pg_class_relispartition].b = ix->parent_link != 0;
        pg_put_index_options(&row[pg_class_reloptions], from, ix,
                             pg_creates_index(from->catalog, from->env, t, ix), out->mem);
    }
}

static void put_system_class(void *arg, const struct pg_table *t)
{
    const struct system_rows *rows = arg;
    struct datum *row;

    if (!scope_has_builtin(rows->from, t->oid, t->table.name))
        return;
    row = put_class(rows->out, &(struct relation){.oid = t->oid,
                                                  .schema = pg_table_schema(t),
                                                  .name = t->table.name,
                                                  .kind = t->kind,
                                                  .rows = t->kind == 'r' ? -1 : 0,
                                                  .n_columns = t->table.n_columns});
    row[pg_class_reltype].i = pg_table_row_type(t);
}

/* Where a sequence differs from its table in this, pg_dump writes ALTER SEQUENCE ... SET LOGGED. */
static bool belongs_to_unlogged(const struct catalog *c, const struct object *o)
{
    const struct table *t = o->sequence == NULL ? NULL : catalog_table_by_id(c, o->sequence->owner);

    return t != NULL && t->unlogged;
}

static enum status fill_class(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    (void)err;
    pg_each_table(put_system_class, &(struct system_rows){from, out});
    for (size_t i = 0; i < scope_n_objects(from); i++) {
        const struct object *o = scope_object(from, i);

        if (o->table != NULL)
            put_table_class(from, out, o);
        else if (o->composite != NULL)
            put_owned(from, out, o,
                      &(struct relation){.oid = pg_oid(o->id),
                                         .schema = pg_oid(o->schema),
                                         .name = o->name,
                                         .kind = 'c',
                                         .rows = -1,
                                         .n_columns = o->composite->n_columns});
        else if (o->view != NULL || o->sequence != NULL)
            put_owned(from, out, o,
                      &(struct relation){.oid = pg_oid(o->id),
                                         .schema = pg_oid(o->schema),
                                         .name = o->name,
                                         .kind = o->view != NULL ? 'v' : 'S',
                                         .unlogged = belongs_to_unlogged(from->catalog, o),
                                         .n_columns = o->view != NULL
                                                          ? o->view->n_columns
                                                          : virtual_sequence.n_columns});
    }
    return ST_OK;
}

/* pg_attribute */

PG_TABLE(attribute, PG_ATTRIBUTE);

const struct table *pg_as_table(const struct object *o, struct table *room)
{
    if (o->view == NULL)
        return o->table;
    *room = (struct table){.id = o->id,
                           .schema = o->schema,
                           .name = o->name,
                           .columns = o->view->columns,
                           .n_columns = o->view->n_columns};
    return room;
}

/* DEFAULT NULL is no default, except where it overrides that of a domain. */
bool pg_has_default(const struct column *c)
{
    return c->generated_sql != NULL || (c->identity == IDENTITY_NONE && c->default_sql != NULL &&
                                        (c->domain != 0 || strcmp(c->default_sql, "NULL") != 0));
}

static struct datum *put_attribute(struct virtual_rows *out, uint32_t relation,
                                   const struct column *c, int64_t position)
{
    struct datum *row = PG_ROW(out, attribute);
    struct pg_layout layout = pg_layout(c->type);

    row[pg_attribute_attrelid].i = relation;
    row[pg_attribute_attname].s = bytes_str(c->name);
    row[pg_attribute_atttypid].i = type_oid(column_declared_type(c));
    row[pg_attribute_attstattarget].i = -1;
    row[pg_attribute_attlen].i = layout.len;
    row[pg_attribute_attnum].i = position;
    row[pg_attribute_attndims].i = type_is_array(c->type);
    row[pg_attribute_attcacheoff].i = -1;
    row[pg_attribute_atttypmod].i = c->typmod;
    row[pg_attribute_attbyval].b = layout.len > 0 && layout.len <= 8;
    row[pg_attribute_attalign].s = pg_letter(out->mem, layout.align);
    row[pg_attribute_attstorage].s = pg_letter(out->mem, layout.storage);
    row[pg_attribute_attnotnull].b = c->not_null;
    row[pg_attribute_atthasdef].b = pg_has_default(c);
    row[pg_attribute_attidentity].s = bytes_str(c->identity == IDENTITY_ALWAYS       ? "a"
                                                : c->identity == IDENTITY_BY_DEFAULT ? "d"
                                                                                     : "");
    row[pg_attribute_attgenerated].s = bytes_str(c->generated_sql != NULL ? "s" : "");
    row[pg_attribute_attislocal].b = true;
    row[pg_attribute_attcollation].i = pg_column_collation(c);
    return row;
}

static void put_virtual_attributes(struct virtual_rows *out, uint32_t relation,
                                   const struct virtual_table *t)
{
    for (size_t i = 0; i < t->n_columns; i++)
        put_attribute(
            out, relation,
            &(struct column){.name = t->columns[i].name, .type = t->columns[i].type, .typmod = -1},
            (int64_t)i + 1);
}

static void put_system_attributes(void *arg, const struct pg_table *t)
{
    const struct system_rows *rows = arg;

    if (scope_has_builtin(rows->from, t->oid, t->table.name))
        put_virtual_attributes(rows->out, t->oid, &t->table);
}

static void put_index_attributes(const struct virtual_source *from, struct virtual_rows *out,
                                 const struct table *t, const struct index *ix)
{
    const char **names = pg_index_columns(t, ix, out->mem);

    for (size_t p = 0; p < ix->n_parts + ix->n_included; p++) {
        const struct column *c = &t->columns[index_column(ix, p)];

        put_attribute(out, pg_part_oid(from->catalog, t, ix->id),
                      &(struct column){.name = names[p],
                                       .type = c->type,
                                       .typmod = c->typmod,
                                       .collation = p < ix->n_parts ? index_part_collation(t, ix, p)
                                                                    : c->collation},
                      (int64_t)p + 1);
    }
}

static void put_column_rights(const struct virtual_source *from, struct virtual_rows *out,
                              const struct object *o, uint32_t id, struct datum *row)
{
    const struct object *column =
        catalog_object(from->catalog, o->id, arena_printf(out->mem, COLUMN_OBJECT, id));

    if (column != NULL)
        pg_put_acl(&row[pg_attribute_attacl], from, column, out->mem);
}

static void put_object_attributes(const struct virtual_source *from, struct virtual_rows *out,
                                  const struct object *o)
{
    const struct bind_options opts = {.catalog = from->catalog, .env = from->env, .mem = out->mem};
    const struct table *t = o->table;
    const struct column *shown;
    int64_t position = 0;

    for (size_t k = t == NULL ? 0 : pg_first_index(t); t != NULL && k < t->n_indexes; k++)
        if (pg_wants(from, pg_part_oid(from->catalog, t, t->indexes[k].id)))
            put_index_attributes(from, out, t, &t->indexes[k]);
    if (!pg_wants(from, pg_oid(o->id)))
        return;
    for (uint16_t k = 0; t != NULL && k < t->n_columns; k++) {
        struct datum *row;

        if (t->columns[k].hidden)
            continue;
        row = put_attribute(out, pg_oid(o->id), &t->columns[k], ++position);
        row[pg_attribute_attislocal].b = t->partition_of == 0;
        row[pg_attribute_attinhcount].i = t->partition_of != 0;
        put_column_rights(from, out, o, t->columns[k].id, row);
    }
    shown = o->view != NULL ? view_declared_columns(&opts, o) : NULL;
    for (size_t k = 0; o->view != NULL && k < o->view->n_columns; k++)
        put_column_rights(from, out, o, (uint32_t)k + 1,
                          put_attribute(out, pg_oid(o->id), &shown[k], ++position));
    for (size_t k = 0; o->composite != NULL && k < o->composite->n_columns; k++)
        (void)put_attribute(out, pg_oid(o->id), &o->composite->columns[k], ++position);
    if (o->sequence != NULL)
        put_virtual_attributes(out, pg_oid(o->id), &virtual_sequence);
}

static enum status fill_attribute(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    (void)err;
    if (from->only < PG_OID_FIRST_OBJECT)
        pg_each_table(put_system_attributes, &(struct system_rows){from, out});
    for (size_t i = 0; i < scope_n_objects(from); i++)
        put_object_attributes(from, out, scope_object(from, i));
    return ST_OK;
}

/* pg_attrdef */

PG_TABLE(attrdef, PG_ATTRDEF);

static void put_defaults(const struct pg_text_source *from, struct virtual_rows *out,
                         const struct table *t)
{
    for (uint16_t k = 0; k < t->n_columns; k++) {
        const struct column *c = &t->columns[k];
        struct datum *row;

        if (!pg_has_default(c))
            continue;
        row = PG_ROW(out, attrdef);
        row[pg_attrdef_oid].i = pg_default_oid(from->catalog, t, k);
        row[pg_attrdef_adrelid].i = pg_oid(t->id);
        row[pg_attrdef_adnum].i = pg_position(t, k);
        pg_put_text(&row[pg_attrdef_adbin], pg_default_text(from, t, c));
    }
}

static enum status fill_attrdef(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    struct pg_text_source source = {from->catalog, from->env, out->mem, false};

    (void)err;
    for (size_t i = 0; i < scope_n_objects(from); i++) {
        const struct object *o = scope_object(from, i);
        struct table room;

        if ((o->table != NULL || o->view != NULL) && pg_wants(from, pg_oid(o->id)))
            put_defaults(&source, out, pg_as_table(o, &room));
    }
    return ST_OK;
}

/* pg_index */

PG_TABLE(index, PG_INDEX);

/* As pg_node_tree has it nobody can read it; what there is, pg_get_expr() gives back. */
static const char *key_expressions(const struct pg_text_source *from, const struct table *t,
                                   const struct index *ix)
{
    const char *all = NULL;

    for (size_t i = 0; i < ix->n_parts; i++) {
        const struct column *c = &t->columns[ix->parts[i].column];

        if (c->computed_sql != NULL)
            all = arena_printf(from->mem, "%s%s%s", all != NULL ? all : "", all != NULL ? ", " : "",
                               pg_expr_text(from, t, c->computed_sql));
    }
    return all;
}

/* Like partition_index_is_valid(), but the block that has created an index sees it finished. */
static bool is_valid(const struct pg_text_source *from, const struct table *t,
                     const struct index *ix)
{
    const struct func_catalog *session = from->env->catalog;

    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++) {
        const struct table *member =
            catalog_table_by_id(from->catalog, t->partitioning->items[i].table);
        const struct index *own = partition_index(member, ix);

        if (own == NULL || !is_valid(from, member, own))
            return false;
    }
    return ix->state == INDEX_PUBLIC ||
           (session != NULL && session->builds_at_commit(session->arg, t->id, ix->id));
}

static void put_index(const struct pg_text_source *from, struct virtual_rows *out,
                      const struct table *t, const struct index *ix)
{
    struct datum *row = PG_ROW(out, index);
    size_t n = ix->n_parts + ix->n_included;
    int64_t columns[CATALOG_KEY_PARTS_MAX], options[CATALOG_KEY_PARTS_MAX],
        collations[CATALOG_KEY_PARTS_MAX], classes[CATALOG_KEY_PARTS_MAX];

    for (size_t i = 0; i < n; i++) {
        uint16_t c = index_column(ix, i);

        columns[i] = t->columns[c].computed_sql != NULL ? 0 : pg_position(t, c);
    }
    for (size_t i = 0; i < ix->n_parts; i++) {
        options[i] = key_is_desc(ix->parts[i].dir) | key_has_nulls_first(ix->parts[i].dir) << 1;
        collations[i] =
            pg_column_collation(&(struct column){.type = t->columns[ix->parts[i].column].type,
                                                 .collation = index_part_collation(t, ix, i)});
        classes[i] = pg_opclass_of_part(t, ix, i);
    }
    row[pg_index_indexrelid].i = pg_part_oid(from->catalog, t, ix->id);
    row[pg_index_indrelid].i = pg_oid(t->id);
    row[pg_index_indnatts].i = (int64_t)n;
    row[pg_index_indnkeyatts].i = (int64_t)ix->n_parts;
    row[pg_index_indisunique].b = index_is_unique(ix);
    row[pg_index_indnullsnotdistinct].b = ix->nulls_same;
    row[pg_index_indisprimary].b = ix == table_primary_key(t);
    row[pg_index_indisexclusion].b = ix->exclusion != NULL;
    row[pg_index_indimmediate].b = !ix->deferrable;
    row[pg_index_indisreplident].b = ix->replica_identity;
    row[pg_index_indisvalid].b = is_valid(from, t, ix);
    row[pg_index_indisready].b = row[pg_index_indislive].b = true;
    pg_put_numbers(&row[pg_index_indkey], columns, n, out->mem);
    pg_put_numbers(&row[pg_index_indcollation], collations, ix->n_parts, out->mem);
    pg_put_numbers(&row[pg_index_indclass], classes, ix->n_parts, out->mem);
    pg_put_numbers(&row[pg_index_indoption], options, ix->n_parts, out->mem);
    pg_put_text(&row[pg_index_indexprs], key_expressions(from, t, ix));
    pg_put_text(&row[pg_index_indpred], pg_condition_text(from, t, ix));
}

static enum status fill_index(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    struct pg_text_source source = {from->catalog, from->env, out->mem, false};

    (void)err;
    for (size_t i = 0; i < scope_n_tables(from); i++) {
        const struct table *t = scope_table(from, i);

        for (size_t k = pg_first_index(t); pg_wants(from, pg_oid(t->id)) && k < t->n_indexes; k++)
            put_index(&source, out, t, &t->indexes[k]);
    }
    return ST_OK;
}

/* pg_sequence */

PG_TABLE(sequence, PG_SEQUENCE);

/* pg_dump omits the type of an identity's sequence, and the bounds that are that type's own. Given
 * the column's type, it writes the bounds that a load could not infer. */
static enum sql_type shown_sequence_type(const struct virtual_source *from,
                                         const struct sequence *s)
{
    if (!s->identity || !dump_is_reading(from->env) || !dump_includes_placement(from->env))
        return s->type;
    return table_find_column(catalog_table_by_id(from->catalog, s->owner), s->owner_column)->type;
}

static enum status fill_sequence(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    (void)err;
    for (size_t i = 0; i < scope_n_objects(from); i++) {
        const struct object *o = scope_object(from, i);
        const struct sequence *s = o->sequence;
        struct datum *row;

        if (s == NULL)
            continue;
        row = PG_ROW(out, sequence);
        row[pg_sequence_seqrelid].i = pg_oid(o->id);
        row[pg_sequence_seqtypid].i = type_info(shown_sequence_type(from, s))->oid;
        row[pg_sequence_seqstart].i = s->start;
        row[pg_sequence_seqincrement].i = s->increment;
        row[pg_sequence_seqmax].i = s->max;
        row[pg_sequence_seqmin].i = s->min;
        row[pg_sequence_seqcache].i = s->cache;
        row[pg_sequence_seqcycle].b = s->cycle;
    }
    return ST_OK;
}

/* pg_seclabels */

PG_TABLE(seclabels, PG_SECLABELS);

static enum status fill_seclabels(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    const struct catalog *c = from->catalog;
    const char **blocks = pg_dump_labels(&(struct pg_text_source){c, from->env, out->mem, false});

    (void)err;
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *o = &c->objects[i];
        const char *label =
            o->sequence != NULL && o->sequence->reversed ? SEQUENCE_LABEL_REVERSED : blocks[i];
        struct datum *row;

        if (label == NULL)
            continue;
        row = PG_ROW(out, seclabels);
        row[pg_seclabels_objoid].i = object_is_type(o) ? type_oid(object_type(o)) : pg_oid(o->id);
        row[pg_seclabels_classoid].i =
            object_is_type(o) ? PG_OID_TYPE : object_kinds[o->kind].pg_class;
        row[pg_seclabels_objnamespace].i = pg_oid(o->schema);
        pg_put_text(&row[pg_seclabels_objtype], object_noun(o));
        pg_put_text(&row[pg_seclabels_objname], names_show(c, from->env->path, o, out->mem));
        pg_put_text(&row[pg_seclabels_provider], SEQUENCE_LABEL_PROVIDER);
        pg_put_text(&row[pg_seclabels_label], label);
    }
    return ST_OK;
}

static const struct pg_table tables[] = {
    PG_ENTRY(PG_OID_NAMESPACE, 'r', namespace, fill_namespace),
    PG_ENTRY(PG_OID_CLASS, 'r', class, fill_class),
    PG_ENTRY_ABOUT(PG_OID_ATTRIBUTE, 'r', attribute, fill_attribute, 1 + pg_attribute_attrelid),
    PG_ENTRY_ABOUT(PG_OID_ATTRDEF, 'r', attrdef, fill_attrdef, 1 + pg_attrdef_adrelid),
    PG_ENTRY_ABOUT(2610, 'r', index, fill_index, 1 + pg_index_indrelid),
    PG_ENTRY(2224, 'r', sequence, fill_sequence),
    PG_ENTRY(12099, 'v', seclabels, fill_seclabels),
};
const struct pg_tables pg_relations = {tables, sizeof tables / sizeof tables[0]};
