/* pg_constraint, pg_description, pg_rewrite: what hangs on the users' objects. */
#include <stdlib.h>

#include "sql/catalog/exclusion.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/table_job.h"
#include "sql/parse/parse.h"
#include "sql/sysviews/builtin_oids.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/pg_loading.h"
#include "sql/sysviews/pg_partition.h"

/* pg_constraint */

PG_TABLE(constraint, PG_CONSTRAINT);

static struct datum *put_constraint(struct virtual_rows *out, const struct catalog *c,
                                    const struct table *t, uint32_t id, const char *name,
                                    const char *type)
{
    struct datum *row = PG_ROW(out, constraint);

    row[pg_constraint_oid].i = pg_part_oid(c, t, id);
    row[pg_constraint_conname].s = bytes_str(name);
    row[pg_constraint_connamespace].i = pg_oid(t->schema);
    row[pg_constraint_contype].s = bytes_str(type);
    row[pg_constraint_convalidated].b = true;
    row[pg_constraint_conrelid].i = pg_oid(t->id);
    row[pg_constraint_confupdtype].s = row[pg_constraint_confdeltype].s =
        row[pg_constraint_confmatchtype].s = bytes_str(" ");
    row[pg_constraint_conislocal].b = true;
    row[pg_constraint_connoinherit].b = type[0] != 'c';
    return row;
}

/* `parent` is the constraint that this one is a partition of; checks have none. */
static void put_inherited(struct datum *row, uint32_t parent)
{
    row[pg_constraint_conparentid].i = parent;
    row[pg_constraint_conislocal].b = row[pg_constraint_connoinherit].b = false;
    row[pg_constraint_coninhcount].i = 1;
}

/* Returns the row of pg_operator that compares two values of the type, or 0 if there is none. */
static uint32_t operator_oid(const char *sign, enum sql_type type)
{
    const struct func *f = oper_same_type(CMP_EQ, type);
    const enum sql_type listed = type_is_array(type) ? FUNC_ARRAY : f != NULL ? f->args[0] : type;

    for (size_t i = 0; (f = oper_at(i)) != NULL; i++)
        if (f->args[0] == listed && f->args[1] == listed && strcmp(f->name, sign) == 0)
            return builtin_oid(f, true);
    return 0;
}

static void put_exclusion_operators(struct datum *cell, const struct table *t,
                                    const struct index *ix, struct arena *mem)
{
    int64_t oids[CATALOG_KEY_PARTS_MAX];

    for (size_t i = 0; i < ix->n_parts; i++) {
        const size_t part = ix->exclusion->declared[i];

        oids[i] = operator_oid(exclusion_operator(ix->exclusion, part),
                               t->columns[ix->parts[part].column].type);
    }
    pg_put_numbers(cell, oids, ix->n_parts, mem);
}

static void put_key(struct virtual_rows *out, const struct catalog *c, const struct table *t,
                    const struct index *ix)
{
    struct datum *row = put_constraint(out, c, t, ix->id, ix->name,
                                       ix == table_primary_key(t) ? "p"
                                       : ix->exclusion != NULL    ? "x"
                                                                  : "u");
    int64_t columns[CATALOG_KEY_PARTS_MAX];

    for (size_t i = 0; i < ix->n_parts; i++)
        columns[i] = pg_position(
            t, ix->parts[ix->exclusion != NULL ? ix->exclusion->declared[i] : i].column);
    row[pg_constraint_condeferrable].b = ix->deferrable;
    row[pg_constraint_condeferred].b = ix->deferred;
    row[pg_constraint_conindid].i = pg_part_oid(c, t, ix->id);
    if (ix->parent_link != 0)
        put_inherited(row, pg_parent_index_oid(c, t, ix));
    pg_put_numbers(&row[pg_constraint_conkey], columns, ix->n_parts, out->mem);
    if (ix->exclusion != NULL)
        put_exclusion_operators(&row[pg_constraint_conexclop], t, ix, out->mem);
}

static void put_ids(struct datum *cell, const struct table *t, const uint32_t *ids, size_t n,
                    struct arena *mem)
{
    int64_t *positions = arena_alloc(mem, (n + 1) * sizeof *positions);

    for (size_t i = 0; i < n; i++)
        positions[i] = pg_position(t, table_column_of_id(t, ids[i]));
    pg_put_numbers(cell, positions, n, mem);
}

static void put_foreign(struct virtual_rows *out, const struct catalog *c, const struct table *t,
                        const struct constraint *k)
{
    static const char *const actions[] = {[FK_NO_ACTION] = "a",
                                          [FK_RESTRICT] = "r",
                                          [FK_CASCADE] = "c",
                                          [FK_SET_NULL] = "n",
                                          [FK_SET_DEFAULT] = "d"};
    const struct foreign_key *f = k->foreign;
    const struct table *parent = catalog_table_by_id(c, f->parent);
    const struct index *key = table_key_of(parent, f->parent_columns, f->n);
    struct datum *row = put_constraint(out, c, t, k->id, k->name, "f");

    row[pg_constraint_condeferrable].b = f->deferrable;
    row[pg_constraint_condeferred].b = f->deferred;
    row[pg_constraint_convalidated].b = !k->not_valid;
    row[pg_constraint_conindid].i = key == NULL ? 0 : pg_part_oid(c, parent, key->id);
    row[pg_constraint_confrelid].i = pg_oid(parent->id);
    row[pg_constraint_confupdtype].s = bytes_str(actions[f->on_update]);
    row[pg_constraint_confdeltype].s = bytes_str(actions[f->on_delete]);
    row[pg_constraint_confmatchtype].s = bytes_str(f->match == MATCH_FULL ? "f" : "s");
    put_ids(&row[pg_constraint_conkey], t, f->columns, f->n, out->mem);
    put_ids(&row[pg_constraint_confkey], parent, f->parent_columns, f->n, out->mem);
    if (k->parent_id != 0)
        put_inherited(row, pg_part_oid(c, partition_parent(c, t), k->parent_id));
    if (f->n_set > 0)
        put_ids(&row[pg_constraint_confdelsetcols], t, f->set_columns, f->n_set, out->mem);
}

struct looked_at {
    const struct table *t;
    int64_t *columns;
    size_t n;
};

static void note_column(void *arg, const struct bx *e, unsigned level)
{
    struct looked_at *l = arg;
    int64_t position;

    (void)level;
    if (e->kind != BX_VAR)
        return;
    position = pg_position(l->t, (uint16_t)e->var.slot);
    for (size_t i = 0; i < l->n; i++)
        if (l->columns[i] == position)
            return;
    l->columns[l->n++] = position;
}

/* The columns that the condition looks at, in its order. */
static void put_check(const struct virtual_source *from, struct virtual_rows *out,
                      const struct table *t, const struct constraint *k)
{
    struct bind_options opts = {
        .catalog = from->catalog, .env = from->env, .mem = out->mem, .as_written = true};
    struct pg_text_source source = {from->catalog, from->env, out->mem, false};
    struct datum *row = put_constraint(out, from->catalog, t, k->id, k->name, "c");
    struct looked_at l = {t, arena_alloc(out->mem, t->n_columns * sizeof *l.columns), 0};
    const struct arena_mark unbound = arena_mark(out->mem);
    struct expr *e;
    struct bx *bound;

    row[pg_constraint_convalidated].b =
        !k->not_valid &&
        pg_dump_check_time(from->catalog, from->env, catalog_object_by_id(from->catalog, t->id),
                           (size_t)(k - t->constraints)) == CHECK_AS_USUAL;
    if (k->parent_id != 0)
        put_inherited(row, 0);
    if (sql_parse_kept_expr(k->check_sql, out->mem, &e, NULL) == ST_OK &&
        bind_check(&opts, t, e, NULL, &bound, NULL) == ST_OK)
        bx_walk(bound, note_column, &l);
    arena_cut(out->mem, &unbound);
    if (l.n > 0)
        pg_put_numbers(&row[pg_constraint_conkey], l.columns, l.n, out->mem);
    pg_put_text(&row[pg_constraint_conbin], pg_expr_text(&source, t, k->check_sql));
}

static void put_domain_checks(const struct virtual_source *from, struct virtual_rows *out,
                              const struct object *o)
{
    struct pg_text_source source = {from->catalog, from->env, out->mem, false};

    for (size_t i = 0; o->domain != NULL && i < o->domain->n_checks; i++) {
        struct datum *row = PG_ROW(out, constraint);

        row[pg_constraint_oid].i = pg_domain_check_oid(from->catalog, o, i);
        row[pg_constraint_conname].s = bytes_str(o->domain->checks[i].name);
        row[pg_constraint_connamespace].i = pg_oid(o->schema);
        row[pg_constraint_contype].s = bytes_str("c");
        row[pg_constraint_convalidated].b =
            !o->domain->checks[i].not_valid &&
            pg_dump_check_time(from->catalog, from->env, o, i) == CHECK_AS_USUAL;
        row[pg_constraint_contypid].i = type_oid(type_user(TYPE_ENUM, o->id));
        row[pg_constraint_conislocal].b = true;
        pg_put_text(&row[pg_constraint_conbin], pg_domain_check_text(&source, o->domain, i));
    }
}

static enum status fill_constraint(const struct virtual_source *from, struct virtual_rows *out,
                                   struct err *err)
{
    (void)err;
    for (size_t i = 0; from->only == 0 && i < scope_n_objects(from); i++)
        put_domain_checks(from, out, scope_object_by_id(from, i));
    for (size_t i = 0; i < scope_n_tables(from); i++) {
        const struct table *t = scope_table(from, i);

        if (!pg_wants(from, pg_oid(t->id)))
            continue;
        for (size_t k = pg_first_index(t); k < t->n_indexes; k++)
            if (t->indexes[k].constraint || &t->indexes[k] == table_primary_key(t))
                put_key(out, from->catalog, t, &t->indexes[k]);
        for (size_t k = 0; k < t->n_constraints; k++) {
            if (constraint_is_tentative(&t->constraints[k]))
                continue;
            if (t->constraints[k].kind == CONSTRAINT_FOREIGN_KEY)
                put_foreign(out, from->catalog, t, &t->constraints[k]);
            else
                put_check(from, out, t, &t->constraints[k]);
        }
    }
    return ST_OK;
}

/* pg_description */

PG_TABLE(description, PG_DESCRIPTION);

/* The place of a column, by its id; 0: it has gone. */
static int64_t position_of(const struct object *o, uint32_t column)
{
    for (uint16_t i = 0; o->table != NULL && i < o->table->n_columns; i++)
        if (o->table->columns[i].id == column)
            return pg_position(o->table, i);
    for (size_t i = 0; o->composite != NULL && i < o->composite->n_columns; i++)
        if (o->composite->columns[i].id == column)
            return (int64_t)i + 1;
    return o->view != NULL && column <= o->view->n_columns ? column : 0;
}

static bool has_constraint(const struct table *t, uint32_t id)
{
    return table_index_by_id(t, id) != NULL || table_constraint_by_id(t, id) != NULL;
}

/* A comment's name says what of the object it is about: the id of a column, "i" and that of an index, "k" and that of a constraint, or nothing. */
static bool place_of(const struct catalog *c, const struct object *comment, struct pg_place *out)
{
    const struct object *o = catalog_object_by_id(c, comment->schema);
    bool of_index = comment->name[0] == 'i';
    bool of_constraint = comment->name[0] == 'k';
    uint32_t part = (uint32_t)strtoul(comment->name + (of_index || of_constraint), NULL, 10);

    *out = (struct pg_place){PG_OID_CLASS, pg_oid(comment->schema), 0};
    if (o == NULL) {
        out->class = PG_OID_NAMESPACE;
        return comment->schema == CATALOG_PUBLIC;
    }
    if (!object_has(o, OBJECT_IS_RELATION | OBJECT_IS_TYPE)) {
        out->class = object_kinds[o->kind].pg_class;
        return comment->name[0] == '\0';
    }
    if (object_is_type(o) && part == 0) {
        *out = (struct pg_place){PG_OID_TYPE, type_oid(object_type(o)), 0};
        return comment->name[0] == '\0';
    }
    if (of_constraint) {
        *out = (struct pg_place){PG_OID_CONSTRAINT, 0, 0};
        if (o->table != NULL && has_constraint(o->table, part))
            out->oid = pg_part_oid(c, o->table, part);
        return out->oid != 0;
    }
    if (of_index) {
        out->oid = o->table == NULL ? 0 : pg_part_oid(c, o->table, part);
        return out->oid != 0 && pg_index(c, out->oid, &(const struct table *){NULL}) != NULL;
    }
    out->position = part == 0 ? 0 : position_of(o, part);
    return part == 0 || out->position != 0;
}

/* The schema that is there from the start has one, unless somebody has written another. */
static const char *public_comment(const struct catalog *c)
{
    const struct object *o = catalog_object_by_id(c, CATALOG_PUBLIC);
    const struct object *own = catalog_object(c, CATALOG_PUBLIC, "");

    if ((o != NULL && strcmp(o->name, CATALOG_SCHEMA) != 0) ||
        (own != NULL && own->kind == OBJECT_COMMENT))
        return NULL;
    return "standard public schema";
}

const char *pg_comment(const struct virtual_source *from, size_t i, struct pg_place *out)
{
    const struct object *o = i < scope_n_objects(from) ? scope_object_by_id(from, i) : NULL;

    *out = (struct pg_place){PG_OID_NAMESPACE, PG_OID_PUBLIC, 0};
    if (o == NULL)
        return public_comment(from->catalog);
    return o->kind == OBJECT_COMMENT && place_of(from->catalog, o, out) ? o->comment : NULL;
}

static enum status fill_description(const struct virtual_source *from, struct virtual_rows *out,
                                    struct err *err)
{
    struct pg_place place;

    (void)err;
    for (size_t i = 0; i <= scope_n_objects(from); i++) {
        const char *text = pg_comment(from, i, &place);
        struct datum *row;

        if (text == NULL || !pg_wants(from, place.oid))
            continue;
        row = PG_ROW(out, description);
        row[pg_description_objoid].i = place.oid;
        row[pg_description_classoid].i = place.class;
        row[pg_description_objsubid].i = place.position;
        pg_put_text(&row[pg_description_description], text);
    }
    return ST_OK;
}

/* pg_rewrite: the query of each view */

PG_TABLE(rewrite, PG_REWRITE);

static enum status fill_rewrite(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    (void)err;
    for (size_t i = 0; i < scope_n_objects(from); i++) {
        const struct object *o = scope_object(from, i);
        struct datum *row;

        if (object_query(o) == NULL)
            continue;
        row = PG_ROW(out, rewrite);
        row[pg_rewrite_oid].i = row[pg_rewrite_ev_class].i = pg_oid(o->id);
        row[pg_rewrite_rulename].s = bytes_str("_RETURN");
        row[pg_rewrite_ev_type].s = bytes_str("1");
        row[pg_rewrite_ev_enabled].s = bytes_str("O");
        row[pg_rewrite_is_instead].b = true;
    }
    return ST_OK;
}

static const struct pg_table tables[] = {
    PG_ENTRY(PG_OID_REWRITE, 'r', rewrite, fill_rewrite),
    PG_ENTRY_ABOUT(PG_OID_CONSTRAINT, 'r', constraint, fill_constraint, 1 + pg_constraint_conrelid),
    PG_ENTRY_ABOUT(2609, 'r', description, fill_description, 1 + pg_description_objoid),
};
const struct pg_tables pg_details = {tables, sizeof tables / sizeof tables[0]};
