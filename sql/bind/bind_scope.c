/* Names of columns and relations: FROM clauses, scopes, stars. */
#include <stdio.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/bind_inputs.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/bind_sample.h"
#include "sql/bind/bind_system_view.h"
#include "sql/bind/portable.h"
#include "sql/bind/stored_names.h"
#include "sql/catalog/lost_temp.h"
#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/partition_image.h"
#include "sql/func/change_json.h"
#include "sql/func/func_row_mark.h"
#include "sql/reject.h"

struct bx *bx_var(struct binder *b, unsigned level, unsigned slot, enum sql_type type,
                  int32_t typmod, const char *table, const char *name)
{
    struct bx *e = bx_new(b, BX_VAR, type, 0);

    e->typmod = typmod;
    e->var.level = level;
    e->var.slot = slot;
    e->var.table = table;
    e->var.name = name;
    return e;
}

struct scope_column *scope_push(struct binder *b, struct scope *s)
{
    ARENA_RESERVE(b->mem, s->cols, s->n, s->cap, 16);
    s->cols[s->n] = (struct scope_column){0};
    return &s->cols[s->n++];
}

static void scope_add_column(struct binder *b, struct block *k, struct rte *r, unsigned i)
{
    struct scope_column *c = scope_push(b, &k->scope);

    c->table = r->alias;
    c->name = r->names[i];
    c->rte = r;
    c->column = i;
    c->hidden = r->hidden[i];
    c->value = bx_var(b, 0, r->slot + i, r->types[i], r->typmods[i], r->alias, r->names[i]);
    c->value->decl = r->decls[i];
}

void scope_add_rte(struct binder *b, struct block *k, struct rte *r)
{
    for (unsigned i = 0; i < r->n_columns; i++)
        scope_add_column(b, k, r, i);
}

void scope_add_columns(struct binder *b, struct block *k, struct rte *r, const uint16_t *columns,
                       size_t n)
{
    for (size_t i = 0; i < n; i++)
        scope_add_column(b, k, r, columns[i]);
}

void scope_add_shown(struct binder *b, struct block *k, struct rte *r, const struct shown_row *row)
{
    for (const struct shown_column *c = row->columns; c < row->columns + row->n; c++) {
        *scope_push(b, &k->scope) = (struct scope_column){
            .table = r->alias,
            .name = c->name,
            .rte = r,
            .column = c->column,
            .computed = c->expr != NULL ? c : NULL,
            .value = c->expr != NULL ? NULL
                                     : bx_var(b, 0, r->slot + c->column, r->types[c->column],
                                              r->typmods[c->column], r->alias, c->name)};
        if (c->expr == NULL)
            k->scope.cols[k->scope.n - 1].value->decl = r->decls[c->column];
    }
}

/* A name before a column's: an alias, or a table's own name with its schema or without. */
static bool is_of_table(const struct scope_column *c, const char *schema, const char *table)
{
    return c->table != NULL && strcmp(c->table, table) == 0 &&
           (schema == NULL ||
            (c->join == NULL && c->rte->schema != NULL && strcmp(c->rte->schema, schema) == 0));
}

static bool scope_is_row_id(const struct scope_column *c)
{
    return c->hidden && c->rte != NULL && c->rte->table != NULL &&
           table_row_id(c->rte->table) == (int)c->column;
}

static bool is_called(const struct scope_column *c, const char *name)
{
    return c->hidden ? strcmp(name, BIND_ROW_ID) == 0 && scope_is_row_id(c)
                     : strcmp(c->name, name) == 0;
}

/* Looks a name up in one block; *out stays NULL if it is not there. */
static enum status find_in_block(const struct block *k, const char *schema, const char *table,
                                 const char *name, int pos, struct scope_column **out,
                                 struct err *err)
{
    const void *of = NULL;

    *out = NULL;
    for (size_t i = k->scope_lo; i < k->scope.n; i++) {
        struct scope_column *c = &k->scope.cols[i];

        if (table == NULL ? c->qualified_only : !is_of_table(c, schema, table))
            continue;
        if (table != NULL && of != NULL && of != scope_owner(c))
            return reject_at(err, pos, SQLSTATE_AMBIGUOUS_ALIAS,
                             "table reference \"%s\" is ambiguous", table);
        of = scope_owner(c);
        if (!is_called(c, name))
            continue;
        if (*out != NULL)
            return reject_at(err, pos, SQLSTATE_AMBIGUOUS_COLUMN,
                             "column reference \"%s\" is ambiguous", name);
        *out = c;
    }
    return ST_OK;
}

bool block_has_table(const struct block *k, const char *schema, const char *table)
{
    for (size_t i = k->scope_lo; i < k->scope.n; i++) {
        if (is_of_table(&k->scope.cols[i], schema, table))
            return true;
    }
    return false;
}

static enum status no_such_column(const struct block *k, const char *schema, const char *table,
                                  const char *name, int pos, struct err *err)
{
    bool known = false, other = false;

    for (; table != NULL && k != NULL; k = k->outer) {
        known |= block_has_table(k, schema, table);
        other |= block_has_table(k, NULL, table);
    }
    if (table == NULL) {
        (void)reject_no_column(name, 0, err);
    } else if (known) {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN, "column %s.%s does not exist",
                      table, name);
    } else if (other) {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                      "invalid reference to FROM-clause entry for table \"%s\"", table);
        (void)err_hint(err,
                       "There is an entry for table \"%s\", but it cannot be referenced from this "
                       "part of the query.",
                       table);
    } else {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                      "missing FROM-clause entry for table \"%s\"", table);
    }
    return err_position(err, pos);
}

/* A copy of a variable as seen `level` blocks further in. */
static struct bx *at_level(struct binder *b, const struct bx *e, unsigned level)
{
    struct bx *copy = arena_alloc(b->mem, sizeof *copy);

    *copy = *e;
    if (e->kind == BX_VAR) {
        copy->var.level += level;
    } else if (e->kind == BX_COALESCE) {
        copy->list.items = arena_alloc(b->mem, e->list.n * sizeof *copy->list.items);
        for (size_t i = 0; i < e->list.n; i++)
            copy->list.items[i] = at_level(b, e->list.items[i], level);
    } else if (e->kind == BX_CAST) {
        copy->cast.arg = at_level(b, e->cast.arg, level);
    }
    return copy;
}

void mark_wanted(struct query *q, const struct bx *value)
{
    if (value->kind == BX_COALESCE) {
        for (size_t i = 0; i < value->list.n; i++)
            mark_wanted(q, value->list.items[i]);
    } else if (value->kind == BX_CAST) {
        mark_wanted(q, value->cast.arg);
    } else if (value->kind == BX_VAR) {
        for (size_t i = 0; i < q->n_rtes; i++) {
            struct rte *r = q->rtes[i];

            if (value->var.slot >= r->slot && value->var.slot < r->slot + r->n_columns) {
                r->want[value->var.slot - r->slot] = r->asked = true;
                if (!r->hidden[value->var.slot -
                               r->slot]) /* nobody can be given a right on a row id */
                    r->uses[value->var.slot - r->slot] |= RIGHT_SELECT;
            }
        }
    }
}

static void note_relation(void *arg, const struct bx *e, unsigned level)
{
    struct block *home = arg;

    (void)level;
    for (size_t i = 0; e->kind == BX_VAR && i < home->query->n_rtes; i++) {
        const struct rte *r = home->query->rtes[i];

        if (e->var.slot >= r->slot && e->var.slot < r->slot + r->n_columns)
            *home->lateral_deps |= rel_bit(i);
    }
}

/* A merged column of USING depends on those that it is made of. */
static void note_dependency(struct block *home, const struct scope_column *c)
{
    if (home->lateral_deps == NULL)
        return;
    if (c->rte == NULL)
        bx_walk(c->value, note_relation, home);
    for (size_t i = 0; i < home->query->n_rtes; i++) {
        if (home->query->rtes[i] == c->rte)
            *home->lateral_deps |= rel_bit(i);
    }
}

/* In a partitioned table it differs from row to row, and is the last column of the layout. */
static struct bx *partition_oid(struct binder *b, struct block *k, struct block *home,
                                const struct scope_column *c)
{
    struct rte *r = c->rte;
    unsigned level = 0, column = image_tableoid(r->table);

    for (; k != home; k = k->outer, level++)
        k->query->correlated = true;
    note_dependency(home, c);
    r->want[column] = true;
    return bx_var(b, level, r->slot + column, TYPE_OID, -1, c->table, "tableoid");
}

/* tableoid, which no table has: the number of the relation. Or xmin of a table of the catalog. */
static struct bx *bind_tableoid(struct binder *b, struct block *from, const char *schema,
                                const char *table, const struct expr *name)
{
    bool is_xmin = strcmp(name->column.names[name->column.n_names - 1], "xmin") == 0;
    unsigned level = 0;

    for (struct block *k = from; k != NULL; k = k->outer, level++) {
        for (size_t i = k->scope_lo; i < k->scope.n; i++) {
            const struct scope_column *c = &k->scope.cols[i];
            struct bx *e;

            if ((table != NULL && !is_of_table(c, schema, table)) || c->rte == NULL ||
                c->join != NULL || (c->rte->virt == NULL && c->rte->table == NULL))
                continue;
            if (is_xmin)
                return bind_catalog_xmin(b, c, level, name->pos);
            c->rte->asked = c->rte->reads_tableoid = true;
            if (b->opts->as_written)
                return bx_var(b, level, c->rte->slot, TYPE_OID, -1, c->table, "tableoid");
            if (c->rte->table != NULL && c->rte->table->partitioning != NULL &&
                c->rte->table->columns[c->rte->n_columns - 1].id == 0)
                return partition_oid(b, from, k, c);
            e = bx_new(b, BX_CONST, TYPE_OID, name->pos);
            e->konst.type = TYPE_OID;
            e->konst.i = c->rte->virt != NULL ? b->opts->catalog->views->oid(c->rte->virt)
                                              : pg_oid(c->rte->table->id);
            return e;
        }
    }
    return NULL;
}

enum status scope_value(struct binder *b, struct block *k, struct block *home, size_t i, int pos,
                        struct bx **out, struct err *err)
{
    const struct scope_column *c = &home->scope.cols[i];
    unsigned level = 0;

    if (c->computed != NULL) {
        note_dependency(home, c);
        return bind_shown_column(b, k, home, c, out, err);
    }
    for (; k != home; k = k->outer, level++)
        k->query->correlated = true;
    note_dependency(home, c);
    mark_wanted(home->query, c->value);
    *out = at_level(b, c->value, level);
    (*out)->pos = pos;
    return ST_OK;
}

static bool can_mark_rows(const struct rte *r)
{
    return r->kind == RTE_QUERY || r->kind == RTE_WITH || r->kind == RTE_CALLS;
}

/* Returns whether the query returns a primary key column that no row can lack. */
static bool returns_key_column(const struct query *q)
{
    if (q->kind != QUERY_SELECT || q->from == NULL || q->grouped)
        return false;
    for (size_t i = 0; i < q->n_rtes; i++) {
        const struct rte *r = q->rtes[i];

        if (r->kind != RTE_TABLE || (nullable_mask(q->from) & rel_bit(i)) != 0)
            continue;
        for (size_t t = 0; t < q->n_visible; t++) {
            const struct bx *e = q->targets[t];

            if (e->kind == BX_VAR && e->var.level == 0 && rte_has_slot(r, e->var.slot) &&
                table_column_in_pk(r->table, (uint16_t)(e->var.slot - r->slot)))
                return true;
        }
    }
    return false;
}

struct bx *scope_row_mark(struct binder *b, struct block *k, struct block *home, size_t rte)
{
    struct rte *r = home->query->rtes[rte];
    int row_id = r->kind == RTE_TABLE ? table_row_id(r->table) : -1;
    unsigned level = 0;

    for (; k != home; k = k->outer, level++)
        k->query->correlated = true;
    if (home->lateral_deps != NULL)
        *home->lateral_deps |= rel_bit(rte);
    if (row_id >= 0) {
        r->want[row_id] = r->asked = true;
        return bx_var(b, level, r->slot + (unsigned)row_id, r->types[row_id], r->typmods[row_id],
                      r->alias, r->names[row_id]);
    }
    /* A query is not inlined once it has a mark, so a key column is the better choice. */
    if (!can_mark_rows(r) || (r->kind == RTE_QUERY && returns_key_column(r->query)))
        return NULL;
    r->marks_rows = true;
    return bx_var(b, level, rte_mark_slot(r), TYPE_BOOL, -1, r->alias, "*");
}

/* Applications ask for xmax in INSERT ... RETURNING to learn whether the row is new. */
static struct bx *bind_xmax(struct binder *b, struct block *k, const char *schema,
                            const char *table)
{
    if (k->insert == NULL || k->scope.n == 0 ||
        (table != NULL && !is_of_table(&k->scope.cols[0], schema, table)))
        return NULL;
    if (k->insert->xmax_slot == 0)
        k->insert->xmax_slot = query_slots(k->query, 1);
    return bx_var(b, 0, k->insert->xmax_slot, TYPE_INT8, -1, k->scope.cols[0].table, "xmax");
}

/* Binds table.name as name(table.*), if the table is in scope. */
static enum status bind_table_call(struct binder *b, struct block *k, const struct expr *e,
                                   struct bx **out, struct err *err)
{
    int n = e->column.n_names;
    const char *table = e->column.names[n - 2], *schema = n > 2 ? e->column.names[n - 3] : NULL;
    const struct block *home = k;
    struct expr *row;

    while (home != NULL && !block_has_table(home, NULL, table))
        home = home->outer;
    if (home == NULL || !block_has_table(home, schema, table))
        return ST_OK;
    row = arena_alloc(b->mem, sizeof *row);
    *row = (struct expr){.kind = EXPR_STAR, .pos = e->pos, .depth = 1, .column = {1, {table}}};
    return bind_field_call(b, k, e, e->column.names[n - 1], row, out, err);
}

/* What a name means that is no column's: tableoid, a relation's whole row, a parameter of a function. */
static enum status bind_other_name(struct binder *b, struct block *k, const struct expr *e,
                                   struct bx **out, struct err *err)
{
    int n = e->column.n_names;
    const char *name = e->column.names[n - 1];
    const char *table = n > 1 ? e->column.names[n - 2] : NULL;
    const char *schema = n > 2 ? e->column.names[n - 3] : NULL;
    struct bx *found = NULL;
    enum status st = ST_OK;

    if (strcmp(name, "tableoid") == 0)
        found = bind_tableoid(b, k, schema, table, e);
    if (strcmp(name, "xmax") == 0)
        found = bind_xmax(b, k, schema, table);
    if (strcmp(name, "ctid") == 0 || strcmp(name, CHANGE_KEY_COLUMN) == 0)
        TRY(bind_ctid(b, k, e, &found, err));
    if (found == NULL && table == NULL)
        TRY(bind_whole_row(b, k, e, &found, err));
    if (found != NULL && names_variable(b, e)) {
        TRY(bind_name_conflict(b, e, out, err));
        found = *out != NULL ? *out : found;
    }
    if (found == NULL)
        TRY(bind_param_name(b, e, &found, err));
    /* Earlier releases had no such columns, so a parameter of that name comes first. */
    if (found == NULL && strcmp(name, "xmin") == 0)
        found = bind_tableoid(b, k, schema, table, e);
    if (found == NULL && (strcmp(name, "xmin") == 0 || strcmp(name, COMMIT_TS_COLUMN) == 0))
        TRY(bind_ctid(b, k, e, &found, err));
    if (found == NULL && table != NULL)
        TRY(bind_table_call(b, k, e, &found, err));
    if (found == NULL)
        return no_such_column(k, schema, table, name, e->pos, err);
    *out = found;
out:
    return st;
}

/* A kept query hides the columns that it does not look at. Among scope columns [lo, hi) those of this name would change its meaning
 * in a text that hides nothing. */
void note_shadowing(struct binder *b, struct block *k, size_t lo, size_t hi, const char *name)
{
    for (size_t i = lo; b->opts->uses != NULL && i < hi; i++) {
        const struct scope_column *c = &k->scope.cols[i];

        if (!c->hidden || strcmp(c->name, name) != 0)
            continue;
        if (c->rte->shadowing == NULL)
            c->rte->shadowing = arena_zalloc(b->mem, c->rte->n_columns * sizeof(bool));
        c->rte->shadowing[c->column] = true;
    }
}

enum status bind_column(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                        struct err *err)
{
    int n = e->column.n_names;
    const char *name = e->column.names[n - 1];
    const char *table = n > 1 ? e->column.names[n - 2] : NULL;
    const char *schema = n > 2 ? e->column.names[n - 3] : NULL;
    struct scope_column *found = NULL;
    struct block *home = k;
    bool opaque = false;
    enum status st = ST_OK;

    for (;;) {
        if (!opaque && table == NULL)
            note_shadowing(b, home, home->scope_lo, home->scope.n, name);
        if (!opaque)
            st = find_in_block(home, schema, table, name, e->pos, &found, err);
        if (st != ST_OK)
            return st;
        if (found != NULL || home->outer == NULL)
            break;
        opaque = home->outer_opaque;
        home = home->outer;
    }
    if (found == NULL)
        return bind_other_name(b, k, e, out, err);
    if (names_variable(b, e)) {
        st = bind_name_conflict(b, e, out, err);
        if (st != ST_OK || *out != NULL)
            return st;
    }
    if (b->opts->uses != NULL)
        pin_column(b, k, home, found, e);
    if (found->join != NULL) /* columns of several relations go by its name */
        note_shadowing(b, home, home->scope_lo, home->scope.n, name);
    return scope_value(b, k, home, (size_t)(found - home->scope.cols), e->pos, out, err);
}

/* Relations */

struct rte *rte_new(struct binder *b, struct block *k, enum rte_kind kind, size_t n_columns)
{
    struct rte *r = arena_zalloc(b->mem, sizeof *r);
    size_t n = n_columns + 1;

    r->kind = kind;
    r->n_columns = n_columns;
    r->names = arena_zalloc(b->mem, n * sizeof *r->names);
    r->types = arena_zalloc(b->mem, n * sizeof *r->types);
    r->typmods = arena_zalloc(b->mem, n * sizeof *r->typmods);
    r->decls = arena_zalloc(b->mem, n * sizeof *r->decls);
    r->want = arena_zalloc(b->mem, n * sizeof *r->want);
    r->uses = arena_zalloc(b->mem, n * sizeof *r->uses);
    r->hidden = arena_zalloc(b->mem, n * sizeof *r->hidden);
    r->slot = query_slots(k->query, n_columns + (can_mark_rows(r) || kind == RTE_TABLE));
    for (size_t i = 0; i < n_columns; i++)
        r->typmods[i] = -1;
    if (b->opts->inputs != NULL)
        bind_inputs_add(b->opts, r, NULL);
    return r;
}

enum status scope_check_alias(const struct block *k, const char *schema, const char *alias, int pos,
                              struct err *err)
{
    bool taken = false;

    for (size_t i = k->rte_lo; i < k->query->n_rtes; i++) {
        const struct rte *o = k->query->rtes[i];

        taken |= !o->in_named_join && strcmp(o->alias, alias) == 0 &&
                 (o->schema == NULL || schema == NULL || strcmp(o->schema, schema) == 0);
    }
    for (size_t i = k->column_lo; i < k->scope.n; i++)
        taken |= k->scope.cols[i].join != NULL && is_of_table(&k->scope.cols[i], NULL, alias);
    if (!taken)
        return ST_OK;
    return reject_at(err, pos, SQLSTATE_DUPLICATE_ALIAS,
                     "table name \"%s\" specified more than once", alias);
}

enum status rte_add(struct block *k, struct rte *r, int pos, struct err *err)
{
    enum status st = scope_check_alias(k, r->schema, r->alias, pos, err);

    if (st != ST_OK)
        return st;
    if (k->query->n_rtes == BIND_RTES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a query may reference at most %d relations", BIND_RTES_MAX);
    r->pos = pos;
    k->query->rtes[k->query->n_rtes++] = r;
    return ST_OK;
}

void bind_note_use(struct binder *b, struct bind_use use)
{
    struct bind_uses *u = b->opts->uses;

    if (u == NULL)
        return;
    ARENA_EXTEND(b->mem, u->items, u->n);
    u->items[u->n++] = use;
}

const struct table *bind_layout(struct binder *b, const struct table *t)
{
    return t->partitioning != NULL ? partition_layout(b->opts->catalog, t, b->mem) : t;
}

struct rte *rte_of_table(struct binder *b, struct block *k, const struct table *t,
                         const char *alias)
{
    struct rte *r = rte_new(b, k, RTE_TABLE, t->n_columns);

    r->alias = alias;
    r->schema = t->schema_name;
    r->table = t;
    for (size_t i = 0; i < r->n_columns; i++) {
        r->names[i] = t->columns[i].name;
        r->types[i] = t->columns[i].type;
        r->typmods[i] = t->columns[i].typmod;
        r->decls[i] = decl_of_column(&t->columns[i]);
        r->hidden[i] = t->columns[i].hidden;
    }
    return r;
}

static struct rte *rte_of_virtual(struct binder *b, struct block *k, const struct virtual_table *v)
{
    struct rte *r = rte_new(b, k, RTE_VIRTUAL, v->n_columns);

    n_unportable++;
    if (v != b->opts->catalog->views->sequence)
        catalog_note_all(b->opts->catalog);
    r->virt = v;
    for (size_t i = 0; i < r->n_columns; i++) {
        r->names[i] = v->columns[i].name;
        r->types[i] = v->columns[i].type;
    }
    return r;
}

static enum status rte_of_object(struct binder *b, struct block *k, const struct qual_name *name,
                                 struct rte **out, struct err *err)
{
    const struct object *o = names_find(b->opts->catalog, b->opts->env->path, name);
    const struct index *ix;
    struct rte *r = NULL;
    enum status st = ST_OK;

    if (names_check_usage(b->opts->catalog, b->opts->env->path, name->schema, err) != ST_OK)
        return err_position(err, name->pos);
    if (o == NULL && names_find_index(b->opts->catalog, b->opts->env->path, name, &ix) != NULL)
        return reject_at(err, name->pos, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is an index",
                         name->name);
    if (o == NULL && names_find_composite(b->opts->catalog, b->opts->env->path, name) != NULL)
        return reject_at(err, name->pos, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is a composite type",
                         name->name);
    if (o == NULL || o->kind == OBJECT_SCHEMA)
        return lost_temp_explain(b->opts->catalog, name->name, names_missing(name, err), err);
    if (name->schema == NULL || strcmp(name->schema, NAMES_BY_ID) != 0)
        TRY(check_stored_name(b, name->schema, o, err));
    if (o->view != NULL)
        TRY(check_stored_view(b, o, err));
    if (o->view != NULL)
        TRY(bind_view(b, k, o, &r, err));
    else if (o->table != NULL)
        r = rte_of_table(b, k, bind_layout(b, o->table), name->name);
    else
        r = rte_of_virtual(b, k, b->opts->catalog->views->sequence);
    r->object = o;
    if (o->table != NULL && o->table->unpopulated)
        b->out->unpopulated = o->name;
    TRY(rte_compute(b, r, err));
    for (size_t i = 0; i < r->n_columns; i++)
        r->hidden[i] |= !names_shows_column(name, rte_column_id(r, i));
    *out = r;
out:
    return st;
}

uint32_t rte_column_id(const struct rte *r, size_t column)
{
    return r->table != NULL ? r->table->columns[column].id : (uint32_t)column + 1;
}

enum status bind_relation(struct binder *b, struct block *k, const struct qual_name *name,
                          const char *alias, struct rte **out, struct err *err)
{
    const struct virtual_table *virt = b->opts->catalog->views->find(name->schema, name->name);
    struct rte *r = NULL;
    enum status st = ST_OK;

    if (virt != NULL && virt->fill == NULL)
        TRY(bind_derived_view(b, k, virt, &r, err));
    else if (virt != NULL)
        r = rte_of_virtual(b, k, virt);
    else
        TRY(rte_of_object(b, k, name, &r, err));
    r->alias = alias != NULL ? alias : name->name;
    r->schema = name->schema;
    if (alias != NULL)
        r->schema = NULL;
    else if (r->object != NULL)
        r->schema = catalog_schema_name(b->opts->catalog, r->object->schema);
    TRY(rte_add(k, r, name->pos, err));
    *out = r;
out:
    return st;
}

/* One that is read. */
static enum status bind_table(struct binder *b, struct block *k, const struct qual_name *name,
                              const char *alias, struct rte **out, struct err *err)
{
    enum status st = bind_relation(b, k, name, alias, out, err);

    if (st == ST_OK && (*out)->object != NULL)
        st = bind_note_read(b, (*out)->object, *out, name->pos, err);
    return st;
}

static struct jtree *jtree_leaf(struct binder *b, struct block *k)
{
    struct jtree *j = arena_zalloc(b->mem, sizeof *j);

    j->kind = JTREE_RTE;
    j->rte = (unsigned)k->query->n_rtes - 1;
    return j;
}

void join_last(struct binder *b, struct block *k)
{
    struct jtree *j = arena_zalloc(b->mem, sizeof *j);

    j->kind = JTREE_INNER;
    j->parts = arena_alloc(b->mem, 2 * sizeof *j->parts);
    if (k->query->from != NULL)
        j->parts[j->n_parts++] = k->query->from;
    j->parts[j->n_parts++] = jtree_leaf(b, k);
    k->query->from = j;
}

static enum status rename_columns(struct rte *r, const struct alias *alias, struct err *err)
{
    size_t n = 0;

    for (size_t i = 0; i < r->n_columns; i++)
        n += !r->hidden[i];
    if (alias->columns.n > n)
        return reject_at(err, alias->pos, SQLSTATE_INVALID_COLUMN_REFERENCE,
                         "table \"%s\" has %zu columns available but %zu columns specified",
                         r->alias, n, alias->columns.n);
    n = 0;
    for (size_t i = 0; i < r->n_columns && n < alias->columns.n; i++) {
        if (!r->hidden[i])
            r->names[i] = alias->columns.items[n++].name;
    }
    return ST_OK;
}

struct rte *rte_of_query(struct binder *b, struct block *k, struct query *q)
{
    struct rte *r = rte_new(b, k, RTE_QUERY, q->n_visible);

    r->query = q;
    for (size_t i = 0; i < q->n_visible; i++) {
        r->names[i] = q->names[i];
        r->types[i] = q->out_vars[i]->type;
        r->typmods[i] = q->out_vars[i]->typmod;
        r->decls[i] = q->out_vars[i]->decl;
    }
    return r;
}

enum status bind_from_query(struct binder *b, struct block *k, const struct select_stmt *select,
                            bool lateral, struct rte **out, struct err *err)
{
    struct query *q;
    rel_set deps = 0;
    enum status st;

    if (lateral)
        k->lateral_deps = &deps;
    st = bind_query(b, k, !lateral, select, &q, err);
    k->lateral_deps = NULL;
    if (st != ST_OK)
        return st;
    *out = rte_of_query(b, k, q);
    (*out)->deps = deps;
    return ST_OK;
}

static enum status bind_leaf(struct binder *b, struct block *k, const struct from_item *item,
                             struct jtree **out, struct err *err)
{
    enum status st = ST_OK;
    struct rte *r = NULL;
    bool added = false;

    if (item->kind == FROM_TABLE)
        TRY(bind_with_mention(b, k, item, &r, err));
    if (item->kind == FROM_TABLE && r == NULL)
        TRY(bind_transition_table(b, k, item, &r, err));
    if (r != NULL) {
        ; /* a query of WITH, or a transition table */
    } else if (item->kind == FROM_TABLE) {
        TRY(bind_table(b, k, &item->table.name, item->alias.name, &r, err));
        added = true;
        r->only = item->table.only;
        if (r->object != NULL)
            bind_note_use(b, (struct bind_use){.object = r->object, .from = item, .rte = r});
    } else if (item->kind == FROM_SUBQUERY) {
        TRY(bind_from_query(b, k, item->subquery.select, item->subquery.lateral, &r, err));
        r->alias = item->alias.name != NULL ? item->alias.name : "unnamed_subquery";
    } else {
        TRY(bind_from_func(b, k, item, &r, err));
    }
    if (!added)
        TRY(rte_add(k, r, item->pos, err));
    TRY(rename_columns(r, &item->alias, err));
    scope_add_rte(b, k, r);
    *out = jtree_leaf(b, k);
    if (item->kind == FROM_TABLE && item->table.sample != NULL)
        TRY(bind_sample(b, k, item, r, out, err));
out:
    return st;
}

enum status bind_from_item(struct binder *b, struct block *k, const struct from_item *item,
                           struct jtree **out, struct err *err)
{
    return item->kind == FROM_JOIN ? bind_join(b, k, item, out, err)
                                   : bind_leaf(b, k, item, out, err);
}

enum status bind_from(struct binder *b, struct block *k, const struct from_list *from,
                      struct jtree **out, struct err *err)
{
    struct jtree *j;

    *out = NULL;
    k->clause = CLAUSE_FROM;
    if (from->n == 0)
        return ST_OK;
    j = arena_zalloc(b->mem, sizeof *j);
    j->kind = JTREE_INNER;
    j->parts = arena_alloc(b->mem, from->n * sizeof *j->parts);
    for (size_t i = 0; i < from->n; i++) {
        enum status st = bind_from_item(b, k, from->items[i], &j->parts[i], err);

        if (st != ST_OK)
            return st;
        j->n_parts++;
    }
    *out = j;
    return ST_OK;
}

/* Stars */

/* The innermost query that has the table, and can be seen from k; else k. */
static struct block *home_of_table(struct block *k, const char *schema, const char *table)
{
    bool opaque = false;

    for (struct block *home = k; table != NULL && home != NULL; home = home->outer) {
        if (!opaque && block_has_table(home, schema, table))
            return home;
        opaque = home->outer_opaque;
    }
    return k;
}

enum status bind_star(struct binder *b, struct block *k, const struct expr *e, struct bx ***items,
                      const char ***names, size_t *n, size_t *cap, struct err *err)
{
    const char *table = e->column.n_names > 0 ? e->column.names[e->column.n_names - 1] : NULL;
    size_t before = *n;
    const char *schema = e->column.n_names > 1 ? e->column.names[e->column.n_names - 2] : NULL;
    struct block *home = home_of_table(k, schema, table);

    for (size_t i = home == k ? 0 : home->scope_lo; i < home->scope.n; i++) {
        struct scope_column *c = &home->scope.cols[i];

        if (c->hidden || scope_is_tracking(c))
            continue;
        if (table == NULL ? c->qualified_only : !is_of_table(c, schema, table))
            continue;
        if (*n == *cap) {
            size_t grown = *cap == 0 ? 16 : *cap * 2;
            struct bx **new_items = arena_zalloc(b->mem, grown * sizeof *new_items);
            const char **new_names = arena_zalloc(b->mem, grown * sizeof *new_names);

            if (*n > 0) {
                memcpy(new_items, *items, *n * sizeof *new_items);
                memcpy(new_names, *names, *n * sizeof *new_names);
            }
            *items = new_items;
            *names = new_names;
            *cap = grown;
        }
        if (scope_value(b, k, home, i, 0, &(*items)[*n], err) != ST_OK)
            return ST_REJECT;
        (*names)[(*n)++] = c->name;
    }
    if (*n > before || (table != NULL && block_has_table(home, schema, table)))
        return ST_OK;
    if (table == NULL && k->query->n_rtes > 0)
        return ST_OK;
    if (table == NULL)
        (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                      "SELECT * with no tables specified is not valid");
    else
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                      "missing FROM-clause entry for table \"%s\"", table);
    return err != NULL ? err_position(err, e->pos) : ST_REJECT;
}
