/* INSERT, UPDATE, DELETE. */
#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/bind_assign.h"
#include "sql/bind/bind_dml_int.h"
#include "sql/bind/bind_insert_parts.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/stored_names.h"
#include "sql/catalog/names.h"
#include "sql/reject.h"

static enum status no_column(const struct ident *id, const struct dml *d, struct err *err)
{
    if (shown_called(d->view, id->name) != NULL)
        return bind_only_read(d->kind, d->name, id->name, err);
    return reject_no_column_of(id->name, d->name, id->pos, err);
}

static enum status insert_generated(const struct column *c, struct err *err)
{
    if (c->generated_sql == NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_GENERATED_ALWAYS,
                  "cannot insert a non-DEFAULT value into column \"%s\"", c->name);
    return err_detail(err, "Column \"%s\" is a generated column.", c->name);
}

/* What an INSERT gives to an identity column. */
enum identity_value { IDENTITY_GIVEN, IDENTITY_GENERATED };

static enum status identity_value(const struct insert_stmt *s, const struct column *c,
                                  enum identity_value *out, struct err *err)
{
    *out = c->identity != IDENTITY_NONE && s->overriding == OVERRIDING_USER ? IDENTITY_GENERATED
                                                                            : IDENTITY_GIVEN;
    if (c->identity != IDENTITY_ALWAYS || s->overriding != OVERRIDING_NONE)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_GENERATED_ALWAYS,
                  "cannot insert a non-DEFAULT value into column \"%s\"", c->name);
    (void)err_detail(err, "Column \"%s\" is an identity column defined as GENERATED ALWAYS.",
                     c->name);
    return err_hint(err, "Use OVERRIDING SYSTEM VALUE to override.");
}

/* What a new row has in a column that the statement gives no value. A view's default counts as a value that was given. */
static enum status insert_default(struct binder *b, const struct insert_stmt *s,
                                  const struct dml *d, uint16_t column, struct bx **out,
                                  struct err *err)
{
    struct column c = d->table->columns[column];
    enum identity_value whose = IDENTITY_GENERATED;
    enum status st = ST_OK;

    if (d->view != NULL && d->view_defaults[column] != NULL) {
        TRY(insert_generated(&c, err));
        TRY(identity_value(s, &c, &whose, err));
    }
    if (whose == IDENTITY_GIVEN) {
        c.default_sql = d->view_defaults[column];
        c.identity = IDENTITY_NONE;
    }
    TRY(bind_column_default(b->opts, &c, out, err));
out:
    return st;
}

int target_column(const struct dml *d, const char *name)
{
    const struct rte *r = d->query->rtes[0];

    for (size_t i = 0; i < d->n_columns; i++) {
        if (strcmp(r->names[d->columns[i]], name) == 0)
            return d->columns[i];
    }
    return -1;
}

/* What the statement does to its target; whether it reads it as well is known when all is bound. */
static unsigned rights_for(const struct dml *d, const struct insert_stmt *insert)
{
    static const unsigned merging[] = {[MERGE_UPDATE] = RIGHT_UPDATE,
                                       [MERGE_DELETE] = RIGHT_DELETE,
                                       [MERGE_INSERT] = RIGHT_INSERT};
    unsigned rights = d->kind == DML_UPDATE   ? RIGHT_UPDATE
                      : d->kind == DML_DELETE ? RIGHT_DELETE
                                              : RIGHT_INSERT;

    if (d->kind == DML_MERGE)
        rights = 0;
    for (size_t i = 0; i < d->n_actions; i++)
        rights |= merging[d->actions[i].act];
    if (insert == NULL)
        return rights != 0 ? rights : RIGHT_SELECT; /* a MERGE that does nothing */
    if (insert->conflict.action == CONFLICT_UPDATE)
        rights |= RIGHT_UPDATE;
    if (insert->conflict.target.n > 0 || insert->conflict.constraint != NULL)
        rights |= RIGHT_SELECT;
    return rights;
}

static enum status find_target(struct binder *b, struct block *k, const struct qual_name *name,
                               const char *alias, unsigned rights, struct dml *d, struct rte **out,
                               struct err *err)
{
    const struct object *o = names_find(b->opts->catalog, b->opts->env->path, name);
    struct rte *r;
    enum status st = ST_OK;

    *out = NULL;
    if (o != NULL && o->view != NULL)
        TRY(bind_through_view(b, k, o, alias, rights, d, out, err));
    if (*out != NULL)
        return ST_OK;
    TRY(bind_relation(b, k, name, alias, &r, err));
    if (r->object != NULL && r->object->kind == OBJECT_VIEW)
        return bind_refuse_view(b, r, d->kind, err);
    if (r->object != NULL && r->object->kind == OBJECT_SEQUENCE)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "cannot change sequence \"%s\"",
                       name->name);
    if (r->table == NULL)
        return reject_not_a_table(name->name, name->pos, err);
    d->columns = arena_alloc(b->mem, r->n_columns * sizeof *d->columns);
    for (uint16_t i = 0; i < r->n_columns; i++) {
        if (!r->hidden[i])
            d->columns[d->n_columns++] = i;
    }
    *out = r;
out:
    return st;
}

void scope_add_target(struct binder *b, struct block *k, struct rte *r, const struct dml *d)
{
    if (d->view != NULL)
        scope_add_shown(b, k, r, d->view);
    else
        scope_add_columns(b, k, r, d->columns, d->n_columns);
    if (d->view == NULL && table_row_id(r->table) >= 0)
        scope_add_columns(b, k, r, &r->table->indexes[0].parts[0].column, 1);
}

enum status bind_target(struct binder *b, struct block *k, const struct qual_name *name,
                        const char *alias, const struct insert_stmt *insert, struct dml *d,
                        struct err *err)
{
    const struct object *o = names_find(b->opts->catalog, b->opts->env->path, name);
    unsigned rights = rights_for(d, insert);
    struct rte *r;
    enum status st;

    if (o != NULL && check_stored_target(b, name->schema, o, err) != ST_OK)
        return ST_REJECT;
    if (o != NULL && o->view != NULL && view_has_instead(b->opts->catalog, o, d->kind))
        return bind_instead_target(b, k, name, alias, rights, d, err);
    st = find_target(b, k, name, alias, rights, d, &r, err);
    if (st == ST_OK && o != NULL)
        st =
            bind_note_change(b, &(struct bind_change){o, r, rights, d->view, NULL}, name->pos, err);
    if (st != ST_OK)
        return st;
    if (r->table->query != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "cannot change materialized view \"%s\"", r->table->name);
    for (size_t i = 0; i < r->n_columns; i++)
        r->want[i] = true;
    r->lock = TXN_LOCK_EXCLUSIVE;
    r->deleted = d->kind == DML_DELETE;
    r->lock_keys = r->deleted && rte_may_be_referenced(r);
    r->only |= d->view == NULL && name->only;
    scope_add_target(b, k, r, d);
    d->table = r->table;
    d->name = name->name;
    d->query = k->query;
    d->new_slot = query_slots(k->query, r->n_columns);
    d->foreign = table_has_late_checks(d->table) || d->table->partitioning != NULL;
    return d->kind == DML_DELETE ? ST_OK : bind_rules(b->opts, d->table, &d->rules, err);
}

void note_inserted(const struct dml *d, const uint16_t *columns, size_t n)
{
    for (size_t i = 0; i < n; i++)
        d->query->rtes[0]->uses[columns[i]] |= RIGHT_INSERT;
}

enum status insert_columns(struct binder *b, const struct insert_stmt *s, const struct dml *d,
                           uint16_t **out, size_t *out_n, struct err *err)
{
    uint16_t *map = arena_alloc(b->mem, (s->columns.n + 1) * sizeof *map);
    size_t n = 0;

    if (s->columns.n == 0) {
        *out = d->columns;
        *out_n = d->n_columns;
        return ST_OK;
    }
    for (size_t i = 0; i < s->columns.n; i++) {
        const struct ident *id = &s->columns.items[i];
        int c = target_column(d, id->name);

        if (c < 0)
            return no_column(id, d, err);
        for (size_t j = 0; j < n; j++) {
            if (map[j] == c && !(inserts_part(s, i) && inserts_part(s, j)))
                return reject_repeated_column(id->name, id->pos, err);
        }
        map[n++] = (uint16_t)c;
    }
    *out = map;
    *out_n = n;
    return ST_OK;
}

static enum status check_width(const struct insert_stmt *s, const struct dml *d, size_t have,
                               size_t want, int pos, struct err *err)
{
    for (size_t i = 0; s->columns.n == 0 && d->view != NULL && have <= d->view->n && i < have;
         i++) {
        if (d->view->columns[i].expr != NULL)
            return bind_only_read(d->kind, d->name, d->view->columns[i].name, err);
    }
    if (have > want)
        (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                      "INSERT has more expressions than target columns");
    else if (have < want && s->columns.n > 0)
        (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                      "INSERT has more target columns than expressions");
    else
        return ST_OK;
    return err_position(err, pos);
}

/* VALUES of an INSERT: each item is bound for its column, and DEFAULT is a word. */
static enum status bind_insert_values(struct binder *b, struct block *outer,
                                      const struct insert_stmt *s, const struct dml *d,
                                      const uint16_t *map, size_t n_map, struct query **out,
                                      struct err *err)
{
    const struct table *t = d->table;
    const struct select_stmt *v = s->source;
    struct query *q = query_new(b);
    struct block k = {.outer = outer, .outer_opaque = true, .query = q, .clause = CLAUSE_VALUES};
    size_t width = v->rows[0].n;
    const struct column *given = NULL; /* a generated one with a value */
    enum status st = ST_OK;

    q->kind = QUERY_VALUES;
    q->n_rows = v->n_rows;
    q->rows = arena_alloc(b->mem, v->n_rows * sizeof *q->rows);
    q->targets = arena_alloc(b->mem, (width + 1) * sizeof *q->targets);
    q->names = arena_zalloc(b->mem, (width + 1) * sizeof *q->names);
    for (size_t r = 0; r < v->n_rows; r++) {
        TRY(check_width(s, d, width, n_map,
                        v->rows[r].items[width > n_map ? n_map : width - 1]->pos, err));
        q->rows[r] = arena_alloc(b->mem, (width + 1) * sizeof **q->rows);
        for (size_t i = 0; i < width; i++) {
            const struct column *c = &t->columns[map[i]];
            enum identity_value whose;
            struct bx *item;

            if (inserts_part(s, i)) {
                TRY(insert_generated(c, err));
                TRY(bind_part_of_row(b, &k, &(struct inserted_row){s, t, map, q->rows[r]}, i,
                                     v->rows[r].items[i], err));
                continue;
            }
            if (v->rows[r].items[i]->kind == EXPR_DEFAULT) {
                TRY(insert_default(b, s, d, map[i], &q->rows[r][i], err));
                continue;
            }
            TRY(bind_expr(b, &k, v->rows[r].items[i], &item, err));
            TRY(coerce_column(b, item, c, &q->rows[r][i], err));
            TRY(identity_value(s, c, &whose, err));
            if (whose == IDENTITY_GENERATED)
                TRY(bind_column_default(b->opts, c, &q->rows[r][i], err));
            if (c->generated_sql != NULL)
                given = c;
        }
    }
    if (given != NULL)
        TRY(insert_generated(given, err));
    for (size_t i = 0; i < width; i++)
        q->targets[i] = q->rows[0][i];
    q->n_targets = q->n_visible = width;
    query_outputs(b, q);
    *out = q;
out:
    return st;
}

/* A plain VALUES list, without ORDER BY and the like. */
static bool plain_values(const struct select_stmt *s)
{
    return s->kind == SELECT_VALUES && s->n_rows > 0 && s->rows[0].n > 0 && s->order_by.n == 0 &&
           s->limit == NULL && s->offset == NULL && s->with.n == 0;
}

/* One row of VALUES may have functions that give rows, as a SELECT without FROM may. */
static enum status bind_row_as_select(struct binder *b, struct block *k,
                                      const struct select_stmt *s, struct query **out,
                                      struct err *err)
{
    struct select_stmt *select = arena_zalloc(b->mem, sizeof *select);
    struct target_list *targets = &select->targets;

    select->pos = s->pos;
    targets->items = arena_zalloc(b->mem, s->rows[0].n * sizeof *targets->items);
    for (; targets->n < s->rows[0].n; targets->n++)
        targets->items[targets->n].expr = s->rows[0].items[targets->n];
    b->keep_unknown = true;
    return bind_query(b, k, true, select, out, err);
}

/* The rows of a query AS OF SYSTEM TIME arrive as those of COPY do. */
static enum status bind_past_source(struct binder *b, const struct insert_stmt *s, struct dml *d,
                                    const uint16_t *map, size_t n_map, const struct query **out,
                                    struct err *err)
{
    const struct bind_past_source *past = b->opts->past_source;
    enum sql_type *types = arena_alloc(b->mem, (n_map + 1) * sizeof *types);

    if (s->parts != NULL)
        return bind_unsupported(err, s->source->pos,
                                "inserting into parts of columns AS OF SYSTEM TIME");
    if (s->with.n > 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "an INSERT that reads AS OF SYSTEM TIME cannot begin with WITH");
        return err_hint(err, "Put the WITH clause directly before the SELECT.");
    }
    for (size_t i = 0; i < n_map; i++)
        types[i] = d->table->columns[map[i]].type;
    d->copied = arena_zalloc(b->mem, sizeof *d->copied);
    return past->bind(past->arg, &(struct bind_targets){types, n_map}, out, err);
}

/* Has a source AS OF SYSTEM TIME left output i as text? See bind_inserted(). */
static bool is_enum_literal(const struct query *source, size_t i, const struct column *c)
{
    return type_user_id(c->type) != 0 && source->kind == QUERY_SELECT && source->untyped[i] != NULL;
}

/* A literal without a type takes that of the part, so it is used in place of the query's output. */
static enum status bind_parts_of_query(struct binder *b, struct block *k,
                                       const struct insert_stmt *s, struct dml *d,
                                       const uint16_t *map, struct err *err)
{
    const struct query *q = d->source;
    enum status st = ST_OK;

    for (size_t i = 0; i < q->n_visible; i++) {
        const struct column *c = &d->table->columns[map[i]];
        const struct bx *o = q->out_vars[i];
        bool untyped = o->type == TYPE_UNKNOWN;
        struct bx *v = untyped ? ARENA_COPY(b->mem, q->targets[i], 1, 0)
                               : bx_var(b, 0, d->source_slot + (unsigned)i, o->type, o->typmod,
                                        NULL, q->names[i]);

        if (!inserts_part(s, i))
            continue;
        TRY(insert_generated(c, err));
        TRY(bind_inserted_part(b, k, s->parts[i], c, v, &d->values[map[i]], err));
        if (untyped && q->targets[i]->kind == BX_PARAM)
            TRY(retype_output(b, d->source, i, b->opts->params->types[q->targets[i]->param], err));
        else if (untyped)
            TRY(retype_output(b, d->source, i, TYPE_TEXT, err));
    }
out:
    return st;
}

static enum status bind_source(struct binder *b, struct block *k, const struct insert_stmt *s,
                               struct dml *d, struct err *err)
{
    const struct table *t = d->table;
    const struct query *source = NULL;
    uint16_t *map = NULL;
    size_t n_map = 0, width;
    bool coerced = false; /* the source's values are of their columns' types already */
    enum status st = ST_OK;

    if (s->copy != NULL)
        return bind_copied(b, k, s, d, err);
    TRY(insert_columns(b, s, d, &map, &n_map, err));
    d->values = arena_zalloc(b->mem, t->n_columns * sizeof *d->values);
    if (s->source != NULL) {
        if (b->opts->past_source != NULL && b->opts->past_source->select == s->source) {
            TRY(bind_past_source(b, s, d, map, n_map, &source, err));
        } else if (plain_values(s->source)) {
            st = bind_insert_values(b, k, s, d, map, n_map, &d->source, err);
            coerced = st == ST_OK;
            if (st != ST_OK && b->refused_rows && s->source->n_rows == 1)
                st = bind_row_as_select(b, k, s->source, &d->source, err);
            TRY(st);
        } else {
            b->keep_unknown = s->source->kind == SELECT_PLAIN;
            TRY(bind_query(b, k, true, s->source, &d->source, err));
        }
        source = source != NULL ? source : d->source;
        width = source->n_visible;
        TRY(check_width(s, d, width, n_map, s->source->pos, err));
        note_inserted(d, map, width);
        d->source_slot = query_slots(k->query, width);
        if (!coerced && s->parts != NULL)
            TRY(bind_parts_of_query(b, k, s, d, map, err));
        for (size_t i = 0; i < width; i++) {
            if (source->out_vars[i]->type == TYPE_UNKNOWN)
                TRY(retype_output(b, d->source, i, t->columns[map[i]].type, err));
        }
        for (size_t i = 0; i < width; i++) {
            const struct bx *o = source->out_vars[i];
            enum identity_value whose;
            struct bx *v = bx_var(b, 0, d->source_slot + (unsigned)i, o->type, o->typmod, NULL,
                                  source->names[i]);

            v->pos = source->targets[i]->pos;
            if (coerced && d->values[map[i]] == NULL)
                d->values[map[i]] = v;
            if (d->values[map[i]] != NULL)
                continue;
            if ((d->source == NULL && is_enum_literal(source, i, &t->columns[map[i]])) ||
                (t->columns[map[i]].type == TYPE_INET && bx_is_address(source->targets[i])))
                TRY(coerce(b, v, t->columns[map[i]].type, CAST_EXPLICIT, &v, err));
            TRY(insert_generated(&t->columns[map[i]], err));
            TRY(identity_value(s, &t->columns[map[i]], &whose, err));
            if (whose == IDENTITY_GIVEN) /* else the default, below */
                TRY(coerce_column(b, v, &t->columns[map[i]], &d->values[map[i]], err));
        }
    }
    for (uint16_t c = 0; c < t->n_columns; c++) {
        if (d->values[c] == NULL)
            TRY(insert_default(b, s, d, c, &d->values[c], err));
    }
out:
    return st;
}

enum status bind_one_row(struct binder *b, struct block *k, const struct insert_stmt *s,
                         const struct dml *d, struct bx ***out, struct err *err)
{
    const struct table *t = d->table;
    const struct expr_list none = {NULL, 0}, *row = s->source == NULL ? &none : &s->source->rows[0];
    struct bx **values = arena_zalloc(b->mem, (t->n_columns + 1) * sizeof *values), *item;
    uint16_t *map = NULL;
    size_t n_map = 0;
    enum identity_value whose;
    enum status st = ST_OK;

    TRY(insert_columns(b, s, d, &map, &n_map, err));
    if (s->source != NULL)
        TRY(check_width(s, d, row->n, n_map, s->source->pos, err));
    note_inserted(d, map, row->n);
    k->clause = CLAUSE_VALUES;
    for (size_t i = 0; i < row->n; i++) {
        const struct column *c = &t->columns[map[i]];

        if (row->items[i]->kind == EXPR_DEFAULT)
            continue;
        TRY(insert_generated(c, err));
        TRY(bind_expr(b, k, row->items[i], &item, err));
        TRY(identity_value(s, c, &whose, err));
        if (whose == IDENTITY_GIVEN)
            TRY(coerce_column(b, item, c, &values[map[i]], err));
    }
    for (uint16_t c = 0; c < t->n_columns; c++) {
        if (values[c] == NULL)
            TRY(insert_default(b, s, d, c, &values[c], err));
    }
    *out = values;
out:
    return st;
}

static enum status only_default(const struct column *c, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_GENERATED_ALWAYS,
                  "column \"%s\" can only be updated to DEFAULT", c->name);
    return err_detail(err, "Column \"%s\" is an identity column defined as GENERATED ALWAYS.",
                      c->name);
}

/* UPDATE ... SET a = DEFAULT. Through a view it is that view's, whatever lies below. */
static enum status set_default(struct binder *b, const struct dml *d, const struct column *c,
                               const char *name, struct bx **out, struct err *err)
{
    struct column plain = *c;

    if (d->view != NULL) {
        plain.default_sql = shown_called(d->view, name)->default_sql;
        plain.identity = IDENTITY_NONE;
    }
    if (d->view != NULL && c->identity == IDENTITY_ALWAYS)
        return only_default(c, err);
    return bind_column_default(b->opts, &plain, out, err);
}

/* a[1] = 1, a[2] = 2: each changes what the ones before it left in *io. */
static enum status set_part(struct binder *b, struct block *k, const struct set_item *item,
                            const struct dml *d, const struct column *c, struct bx *value,
                            struct bx **io, struct err *err)
{
    const struct rte *r = d->query->rtes[0];
    struct bx *array = *io;

    if (array == NULL) /* not by its name: that would want the right to read it */
        array = bx_var(b, 0, r->slot + (unsigned)(c - d->table->columns), c->type, c->typmod,
                       r->alias, item->column.name);
    return bind_assign(b, k, (struct assigned_part){c, array, item->part, value}, io, err);
}

/* `row`: the columns of the subquery that this item and its neighbours share. */
static enum status set_value(struct binder *b, struct block *k, const struct set_item *item,
                             const struct dml *d, const struct column *c, struct bx ***row,
                             struct bx **out, struct err *err)
{
    const struct expr *e = item->value;
    struct bx *v;
    enum status st = ST_OK;

    if (e->kind == EXPR_DEFAULT)
        return set_default(b, d, c, item->column.name, out, err);
    if (c->identity == IDENTITY_ALWAYS)
        return only_default(c, err);
    if (item->row_width == 1)
        TRY(bind_expr(b, k, e, &v, err));
    else if (item->row_index == 0)
        TRY(bind_subquery_row(b, k, e, (size_t)item->row_width, true, row, err));
    if (item->row_width > 1)
        v = (*row)[item->row_index];
    if (item->part != NULL)
        TRY(set_part(b, k, item, d, c, v, out, err));
    else
        TRY(coerce_column(b, v, c, out, err));
    if (c->generated_sql != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_GENERATED_ALWAYS,
                      "column \"%s\" can only be updated to DEFAULT", c->name);
        return err_detail(err, "Column \"%s\" is a generated column.", c->name);
    }
out:
    return st;
}

enum status bind_set(struct binder *b, struct block *k, const struct set_list *set,
                     const struct dml *d, struct bx ***out, struct err *err)
{
    const struct table *t = d->table;
    struct bx **values = arena_zalloc(b->mem, t->n_columns * sizeof *values);
    bool *in_parts = arena_zalloc(b->mem, t->n_columns + 1);
    struct bx **row = NULL;

    if (set->n > RECORD_FIELDS_MAX) /* those to parts of one column stand within each other */
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                       "target lists can have at most %d entries", RECORD_FIELDS_MAX);
    k->clause = CLAUSE_SET;
    for (size_t i = 0; i < set->n; i++) {
        const struct set_item *item = &set->items[i];
        int c = target_column(d, item->column.name);
        enum status st;

        if (c < 0)
            return no_column(&item->column, d, err);
        if (values[c] != NULL && (item->part == NULL || !in_parts[c]))
            return reject_at(err, item->column.pos, SQLSTATE_SYNTAX_ERROR,
                             "multiple assignments to same column \"%s\"", item->column.name);
        in_parts[c] = item->part != NULL;
        d->query->rtes[0]->uses[c] |= RIGHT_UPDATE;
        st = set_value(b, k, item, d, &t->columns[c], &row, &values[c], err);
        if (st != ST_OK)
            return st;
    }
    *out = values;
    return ST_OK;
}

static enum status bind_returning(struct binder *b, struct block *k, const struct target_list *list,
                                  struct dml *d, struct err *err)
{
    struct query *q = k->query;
    enum status st = ST_OK;

    if (list->n == 0)
        return ST_OK;
    k->clause = CLAUSE_RETURNING;
    d->returning = true;
    bind_next_stage(b);
    TRY(bind_targets(b, k, list, err));
    for (size_t i = 0; i < q->n_targets; i++)
        TRY(settle_unknown(b, q->targets[i], &q->targets[i], err));
    query_outputs(b, q);
    bind_next_stage(b);
out:
    return st;
}

static enum status bind_insert(struct binder *b, struct block *k, const struct insert_stmt *s,
                               struct dml *d, struct err *err)
{
    enum status st = ST_OK;

    TRY(bind_with(b, k, &s->with, err));
    TRY(bind_target(b, k, &s->table, s->alias, s, d, err));
    TRY(bind_source(b, k, s, d, err));
    TRY(bind_conflict(b, k, &s->conflict, d, err));
    k->insert = d->view == NULL && !d->instead ? d : NULL;
    TRY(bind_returning(b, k, &s->returning, d, err));
out:
    return st;
}

/* The target and the other relations as one inner join. */
static enum status bind_join_target(struct binder *b, struct block *k,
                                    const struct from_list *others, struct err *err)
{
    struct jtree *root = arena_zalloc(b->mem, sizeof *root);
    struct jtree *leaf = arena_zalloc(b->mem, sizeof *leaf);
    struct jtree *rest;
    enum status st = bind_from(b, k, others, &rest, err);

    if (st != ST_OK)
        return st;
    leaf->kind = JTREE_RTE;
    leaf->rte = 0;
    root->kind = JTREE_INNER;
    root->parts = arena_alloc(b->mem, 2 * sizeof *root->parts);
    root->parts[0] = leaf;
    root->n_parts = 1;
    if (rest != NULL)
        root->parts[root->n_parts++] = rest;
    k->query->from = root;
    return ST_OK;
}

static enum status bind_filter(struct binder *b, struct block *k, const struct expr *where,
                               struct err *err)
{
    struct bx *cond;
    enum status st;

    if (where == NULL)
        return ST_OK;
    k->clause = CLAUSE_WHERE;
    st = bind_condition(b, k, where, "WHERE", &cond, err);
    if (st == ST_OK)
        add_conjuncts(b, cond, &k->query->where, &k->query->n_where);
    return st;
}

static enum status bind_update(struct binder *b, struct block *k, const struct update_stmt *s,
                               struct dml *d, struct err *err)
{
    enum status st = ST_OK;

    TRY(bind_with(b, k, &s->with, err));
    TRY(bind_target(b, k, &s->table, s->alias, NULL, d, err));
    TRY(bind_join_target(b, k, &s->from, err));
    TRY(bind_filter(b, k, s->where, err));
    TRY(bind_returning(b, k, &s->returning, d, err));
    TRY(bind_set(b, k, &s->set, d, &d->values, err));
out:
    return st;
}

static enum status bind_delete(struct binder *b, struct block *k, const struct delete_stmt *s,
                               struct dml *d, struct err *err)
{
    enum status st = ST_OK;

    TRY(bind_with(b, k, &s->with, err));
    TRY(bind_target(b, k, &s->table, s->alias, NULL, d, err));
    TRY(bind_join_target(b, k, &s->using, err));
    TRY(bind_filter(b, k, s->where, err));
    TRY(bind_returning(b, k, &s->returning, d, err));
out:
    return st;
}

enum status bind_dml(struct binder *b, struct block *outer, const struct stmt *stmt,
                     struct dml **out, struct err *err)
{
    struct dml *d = arena_zalloc(b->mem, sizeof *d);
    struct block k = {.outer = outer, .outer_opaque = true, .query = query_new(b)};
    enum status st = ST_OK;

    *out = d;
    if (stmt->kind == STMT_INSERT) {
        d->kind = DML_INSERT;
        st = bind_insert(b, &k, stmt->insert, d, err);
    } else if (stmt->kind == STMT_UPDATE) {
        d->kind = DML_UPDATE;
        st = bind_update(b, &k, stmt->update, d, err);
    } else if (stmt->kind == STMT_MERGE) {
        d->kind = DML_MERGE;
        st = bind_merge(b, &k, stmt->merge, d, err);
    } else {
        ASSERT(stmt->kind == STMT_DELETE);
        d->kind = DML_DELETE;
        st = bind_delete(b, &k, stmt->delete, d, err);
    }
    st = st == ST_OK ? bind_check_published(b, d, err) : st;
    return st == ST_OK ? bind_dml_triggers(b, d, err) : st;
}
