#include "sql/bind/kept.h"

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/citext_limits.h"
#include "sql/bind/citext_operators.h"
#include "sql/bind/index_names.h"
#include "sql/bind/kept_edit.h"
#include "sql/bind/shown_calls.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/function.h"
#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"
#include "sql/expr/constant_text.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"
#include "sql/reject.h"

static struct expr literal(const char *text)
{
    return (struct expr){.kind = EXPR_CONST,
                         .depth = 1,
                         .konst.value = {.type = TYPE_UNKNOWN, .s = bytes_str(text)}};
}

/* A tree of our own may be changed. */
static struct expr *own(const struct expr *e)
{
    return (struct expr *)(uintptr_t)e;
}

/* A user's type stands there by its id. */
static struct type_name type_by_id(uint32_t id, bool array, struct arena *mem)
{
    return (struct type_name){
        .schema = TYPE_BY_ID_SCHEMA, .name = arena_printf(mem, "%u", id), .array_dims = array};
}

/* A relation that a literal names stands there by its number. */
static void keep_name(const struct bind_use *u, struct arena *mem)
{
    *own(u->name) =
        literal(arena_printf(mem, "%u", u->as_oid ? pg_oid(u->object->id) : u->object->id));
}

void kept_settle(const struct bind_uses *uses, struct arena *mem)
{
    for (size_t i = 0; i < uses->n; i++) {
        if (uses->items[i].name != NULL)
            keep_name(&uses->items[i], mem);
    }
    for (const struct bind_type_use *t = uses->types; t != NULL; t = t->next) {
        if (t->collation != NULL)
            *(struct qual_name *)(uintptr_t)t->collation = (struct qual_name){
                .schema = TYPE_BY_ID_SCHEMA, .name = arena_printf(mem, "%u", t->id)};
        else if (t->call != NULL)
            ((struct expr_func *)(uintptr_t)t->call)->schema =
                arena_printf(mem, NAMES_FUNCTION "%u", t->id);
        else
            *(struct type_name *)(uintptr_t)t->at = type_by_id(t->id, t->array, mem);
    }
    for (const struct bind_literal *l = uses->literals; l != NULL; l = l->next) {
        struct expr *text;

        if (type_user_id(l->type) == 0) {
            own(l->at)->konst.value = (struct datum){.type = TYPE_UNKNOWN, .s = bytes_str(l->text)};
            continue;
        }
        text = arena_alloc(mem, sizeof *text);
        *text = literal(l->text);
        *own(l->at) = (struct expr){
            .kind = EXPR_CAST,
            .depth = 2,
            .cast = {text, type_by_id(type_user_id(l->type), type_is_array(l->type), mem)}};
    }
    for (const struct bind_split *s = uses->splits; s != NULL; s = s->next)
        *own(s->at) = *s->parts;
}

enum status kept_copy(const struct expr *e, struct arena *mem, struct expr **out, struct err *err)
{
    return sql_parse_expr(bytes_str(deparse_expr(e, mem)), mem, out, err);
}

enum status kept_value(const struct bind_options *opts, const struct expr *e, enum sql_type want,
                       int32_t typmod, const char **out, struct err *err)
{
    struct bind_uses uses = {0};
    struct bind_options with_uses = *opts;
    struct expr *copy;
    struct bx *bound;
    enum status st = ST_OK;

    with_uses.uses = &uses;
    TRY(bind_value(&with_uses, e, want, typmod, &bound, err));
    *out = deparse_expr(e, opts->mem);
    if (uses.n == 0 && uses.literals == NULL && uses.types == NULL)
        return ST_OK;
    uses = (struct bind_uses){0};
    TRY(sql_parse_expr(bytes_str(*out), opts->mem, &copy, err));
    TRY(bind_value(&with_uses, copy, want, typmod, &bound, err));
    kept_settle(&uses, opts->mem);
    *out = deparse_expr(copy, opts->mem);
out:
    return st;
}

/* Parses and binds a kept text; what it mentions is in *out_uses. */
static enum status read(const struct catalog *c, const struct func_catalog *names, const char *text,
                        struct arena *mem, struct expr **out, struct bind_uses *out_uses,
                        struct err *err)
{
    struct func_env env = {.enums = &c->enums, .catalog = names};
    struct bind_options opts = {
        .catalog = c, .env = &env, .mem = mem, .uses = out_uses, .as_written = true};
    struct bx *bound;
    enum status st = ST_OK;

    TRY(sql_parse_kept_expr(text, mem, out, err));
    TRY(bind_value(&opts, *out, TYPE_UNKNOWN, -1, &bound, err));
out:
    return st;
}

static void show_name(const struct catalog *c, const struct search_path *path,
                      const struct bind_use *u, struct arena *mem)
{
    static const struct type_name regclass = {.name = "regclass"};
    struct expr *name = arena_alloc(mem, sizeof *name);

    if (u->name == NULL) /* a dropped type */
        return;
    *name = literal(u->object != NULL ? names_show(c, path, u->object, mem) : "-");
    *own(u->name) =
        u->as_oid ? *name : (struct expr){.kind = EXPR_CAST, .depth = 2, .cast = {name, regclass}};
}

/* Objects that literals name by their numbers get the names of today. The numbers would mean other
 * objects after a restore, so a literal that cannot be printed becomes one that no type accepts. */
static void show_literals(const struct catalog *c, const struct bind_uses *uses,
                          const struct func_env *env, struct arena *mem)
{
    const struct index_names how = {c, env, .stored = true};
    struct datum v;

    for (const struct bind_literal *l = uses->literals; l != NULL; l = l->next) {
        if (bind_literal_names(l->type) &&
            datum_input(l->type, bytes_str(l->text), index_names_env(how, l->type, mem), mem, &v,
                        NULL) == ST_OK &&
            !constant_text(&v, env, mem, &own(l->at)->konst.value.s))
            own(l->at)->konst.value.s =
                bytes_str("the object names in this constant are too long to be printed");
    }
}

void kept_show_names(const struct catalog *c, const struct func_env *session,
                     const struct bind_uses *uses, struct arena *mem)
{
    show_literals(c, uses, session, mem);
    for (size_t i = 0; i < uses->n; i++)
        show_name(c, session->path, &uses->items[i], mem);
}

/* Only binding tells which literals name objects, so any with a digit may. */
static bool may_have_object_numbers(const char *text)
{
    char quote = 0;

    for (; *text != 0; text++) {
        if (quote == '\'' && *text >= '0' && *text <= '9')
            return true;
        if (*text == quote)
            quote = 0;
        else if (quote == 0 && (*text == '\'' || *text == '"'))
            quote = *text;
    }
    return false;
}

const char *kept_unbound(const char *text, const struct err *why, struct arena *mem)
{
    if (why->sqlstate[0] != '5' || !may_have_object_numbers(text))
        return text;
    return arena_printf(mem, "'' \"the names of objects cannot be printed: error %s\" %s",
                        why->sqlstate, text);
}

const char *kept_value_show(const struct catalog *c, const struct func_env *session,
                            const char *text, struct arena *mem)
{
    const struct search_path *path = session->path;
    struct bind_uses uses = {0};
    struct expr *e;
    struct err why;

    if (text == NULL)
        return NULL;
    if (read(c, session->catalog, text, mem, &e, &uses, &why) != ST_OK)
        return names_show_types(c, path, kept_unbound(text, &why, mem), mem);
    kept_show_names(c, session, &uses, mem);
    return names_show_types(c, path, deparse_expr(e, mem), mem);
}

/* Queries */

enum status kept_query_parse(const struct view_def *v, struct arena *mem,
                             const struct select_stmt **out, struct err *err)
{
    struct stmt_list list;
    enum status st = ST_OK;

    TRY(sql_parse_kept(v->sql, mem, &list, err));
    if (list.n != 1 || list.items[0]->kind != STMT_SELECT)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "a view's query is damaged");
    *out = list.items[0]->select;
out:
    return st;
}

/* Has an earlier use changed the same place? What is bound twice is noted twice. */
static bool is_again(const struct bind_uses *uses, size_t i)
{
    const struct bind_use *u = &uses->items[i];

    for (size_t k = 0; k < i; k++) {
        if (u->from == uses->items[k].from && u->name == uses->items[k].name &&
            u->row_type == uses->items[k].row_type && u->targets == uses->items[k].targets &&
            u->join == uses->items[k].join)
            return true;
    }
    return false;
}

/* The columns that somebody looks at, by the names that they have in the query. */
static void keep_relation(const struct bind_use *u, struct arena *mem, struct view_need *out)
{
    const struct rte *r = u->rte;
    struct from_item *item = (struct from_item *)(uintptr_t)u->from;
    struct ident_list names = {.items = arena_alloc(mem, (r->n_columns + 1) * sizeof *names.items)};

    out->columns = arena_alloc(mem, (r->n_columns + 1) * sizeof *out->columns);
    for (size_t i = 0; i < r->n_columns; i++) {
        if (!r->want[i] || r->hidden[i])
            continue;
        names.items[names.n++] = (struct ident){r->names[i], 0};
        out->columns[out->n_columns++] = rte_column_id(r, i);
    }
    item->table.name = names_by_id(u->object, out->columns, out->n_columns, mem);
    if (r->by_key)
        out->columns[out->n_columns++] = VIEW_NEEDS_KEY;
    item->alias = (struct alias){.name = r->alias, .columns = names};
}

static void name_row_type(const struct bind_use *u, struct qual_name name)
{
    *(struct type_name *)(uintptr_t)u->row_type =
        (struct type_name){.schema = name.schema, .name = name.name};
}

/* The query may take any field of such a row, and knows it by its name alone. */
static void keep_row_type(const struct bind_use *u, struct arena *mem, struct view_need *out)
{
    size_t n;
    const struct column *columns = object_columns(u->object, &n);

    out->columns = arena_alloc(mem, (n + 1) * sizeof *out->columns);
    for (size_t i = 0; i < n; i++) {
        if (!columns[i].hidden)
            out->columns[out->n_columns++] = columns[i].id;
    }
    out->columns[out->n_columns++] = VIEW_NEEDS_NAMES;
    name_row_type(u, names_by_id(u->object, NULL, 0, mem));
}

static uint32_t column_of_field(const struct object *relation, size_t field)
{
    size_t n;
    const struct column *c = object_columns(relation, &n);

    for (; c->hidden || field > 0; c++)
        field -= !c->hidden;
    return c->id;
}

/* Adds the field to the need for its relation among `needs`, which has room for another one. */
static void keep_field(const struct bind_field_use *u, struct arena *mem, struct view_need *needs,
                       size_t *io_n)
{
    uint32_t column = column_of_field(u->relation, u->field);
    struct view_need *need = needs;
    size_t n_columns;

    while (need < needs + *io_n && need->object != u->relation->id)
        need++;
    if (need == needs + *io_n) {
        (void)object_columns(u->relation, &n_columns); /* only how many */
        need->object = u->relation->id;
        need->columns = arena_alloc(mem, (n_columns + 1) * sizeof *need->columns);
        need->columns[need->n_columns++] = VIEW_NEEDS_NAMES;
        ++*io_n;
    }
    for (size_t i = 0; i < need->n_columns; i++) {
        if (need->columns[i] == column)
            return;
    }
    need->columns[need->n_columns++] = column;
}

/* Changes the tree, which is our own, and tells what it needs. */
static enum status keep_uses(const struct bind_uses *uses, struct arena *mem, struct view_def *out,
                             struct err *err)
{
    size_t room = uses->n + 1, n_of_fields = 0;
    struct view_need *needs;

    for (const struct bind_field_use *u = uses->fields; u != NULL; u = u->next)
        room++;
    needs = arena_zalloc(mem, room * sizeof *needs);
    out->needs = needs;
    out->n_needs = 0;
    for (size_t i = 0; i < uses->n; i++) {
        const struct bind_use *u = &uses->items[i];
        struct view_need *need = &needs[out->n_needs];

        if (is_again(uses, i) || u->join != NULL)
            continue;
        if (u->targets != NULL) {
            *(struct target_list *)(uintptr_t)u->targets = *u->expansion;
            continue;
        }
        need->object = u->object->id;
        if (u->from != NULL)
            keep_relation(u, mem, need);
        if (u->row_type != NULL)
            keep_row_type(u, mem, need);
        out->n_needs++;
    }
    for (const struct bind_calls_use *u = uses->calls; u != NULL; u = u->next)
        kept_settle_aliases(u);
    for (const struct bind_field_use *u = uses->fields; u != NULL; u = u->next) {
        if (u->relation->composite == NULL && (u->wanted == NULL || *u->wanted))
            keep_field(u, mem, needs + out->n_needs, &n_of_fields);
    }
    out->n_needs += n_of_fields;
    if (out->n_needs > CATALOG_NEEDS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a view may reference at most %d relations", CATALOG_NEEDS_MAX);
    return ST_OK;
}

static enum status view_columns(const struct query *q, const struct ident_list *given,
                                struct arena *mem, struct view_def *out, struct err *err)
{
    struct column *columns = arena_zalloc(mem, (q->n_visible + 1) * sizeof *columns);

    if (given->n > q->n_visible)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "CREATE VIEW specifies more column names than columns");
    for (size_t i = 0; i < q->n_visible; i++) {
        columns[i] = (struct column){.id = (uint32_t)i + 1,
                                     .name = i < given->n ? given->items[i].name : q->names[i],
                                     .type = q->out_vars[i]->type,
                                     .typmod = q->out_vars[i]->typmod};
        if (type_is_record(columns[i].type)) /* the number of a shape */
            columns[i].typmod = -1;
        if (names_check_column_type(columns[i].name, columns[i].type, err) != ST_OK)
            return ST_REJECT;
        for (size_t k = 0; k < i; k++) {
            if (strcmp(columns[k].name, columns[i].name) == 0)
                return reject_repeated_column(columns[i].name, 0, err);
        }
    }
    out->columns = columns;
    out->n_columns = q->n_visible;
    return ST_OK;
}

enum status kept_query(const struct bind_options *opts, const struct select_stmt *s,
                       const struct ident_list *columns, struct view_def *out, struct err *err)
{
    struct stmt stmt = {.kind = STMT_SELECT, .select = (struct select_stmt *)(uintptr_t)s};
    struct bound bound;
    enum status st = ST_OK;

    if (s->into != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "views must not contain SELECT INTO");
    TRY(bind_stmt(opts, &stmt, &bound, err));
    if (bound.as_of != NULL || bound.with_writes)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       bound.with_writes
                           ? "views must not contain data-modifying statements in WITH"
                           : "views must not contain AS OF SYSTEM TIME");
    TRY(view_columns(bound.query, columns, opts->mem, out, err));
    TRY(kept_select(opts, s, out, err));
out:
    return st;
}

/* Binds the text as it is stored, and adds its field lists. What a star stood for is kept by its
 * names, which may not tell all columns apart. */
static enum status finish_text(const struct bind_options *opts, struct view_def *v, struct err *err)
{
    struct bind_uses uses = {.of_query = true};
    struct bind_options with_uses = *opts;
    const struct select_stmt *s;
    struct stmt stmt = {.kind = STMT_SELECT};
    struct bound bound;
    struct err why;
    enum status st = ST_OK;

    TRY(kept_query_parse(v, opts->mem, &s, err));
    stmt.select = (struct select_stmt *)(uintptr_t)s;
    with_uses.uses = &uses;
    if (bind_stmt(&with_uses, &stmt, &bound, &why) == ST_OK) {
        v->sql = kept_list_fields(v->sql, &uses, opts->mem);
        return ST_OK;
    }
    if (why.sqlstate[0] == '5' && err != NULL) { /* a limit or a cancel, not the query's names */
        *err = why;
        return ST_REJECT;
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "this query cannot be stored: %s",
                  why.msg);
    st = err_hint(err, "Give columns and tables of the same name different aliases.");
out:
    return st;
}

enum status kept_select(const struct bind_options *opts, const struct select_stmt *s,
                        struct view_def *out, struct err *err)
{
    struct bind_uses uses = {.of_query = true};
    struct bind_options with_uses = *opts;
    struct stmt_list copy;
    struct bound bound;
    enum status st = ST_OK;

    TRY(sql_parse(bytes_str(deparse_select(s, opts->mem)), opts->mem, &copy, err));
    with_uses.uses = &uses;
    TRY(bind_stmt(&with_uses, copy.items[0], &bound, err));
    TRY(keep_uses(&uses, opts->mem, out, err));
    kept_settle(&uses, opts->mem);
    out->sql = deparse_select(copy.items[0]->select, opts->mem);
    TRY(finish_text(opts, out, err));
out:
    return st;
}

/* Would the hidden column, under its own name, be taken for another one? */
static bool is_in_the_way(const struct rte *r, size_t column)
{
    bool found = r->shadowing != NULL && r->shadowing[column];

    for (size_t i = 0; i < r->n_columns; i++)
        found |= !r->hidden[i] && strcmp(r->names[i], r->names[column]) == 0;
    return found;
}

/* Names that mean nothing in a query. */
struct spare_names {
    const char *sql;
    unsigned last;
};

static const char *spare_name(struct spare_names *s, struct arena *mem)
{
    const char *name;

    do
        name = arena_printf(mem, "unused_%u", ++s->last);
    while (strstr(s->sql, name) != NULL);
    return name;
}

/* A relation goes back to the name that it has now; its columns' names stand there where they have others by now. */
static void show_relation(const struct catalog *c, const struct search_path *path,
                          const struct bind_use *u, struct spare_names *spare, struct arena *mem)
{
    const struct rte *r = u->rte;
    const struct object *o = u->object;
    struct from_item *item = (struct from_item *)(uintptr_t)u->from;
    struct ident_list names = {.items = arena_alloc(mem, (r->n_columns + 1) * sizeof *names.items)};
    bool renamed = false;

    for (size_t i = 0; i < r->n_columns; i++) {
        const char *now = o->table != NULL  ? r->table->columns[i].name
                          : o->view != NULL ? o->view->columns[i].name
                                            : r->names[i];

        if (o->table != NULL && r->table->columns[i].hidden)
            continue;
        names.items[names.n++] = (struct ident){!r->hidden[i]         ? r->names[i]
                                                : is_in_the_way(r, i) ? spare_name(spare, mem)
                                                                      : now,
                                                0};
        renamed |= strcmp(names.items[names.n - 1].name, now) != 0;
    }
    item->table.name = names_shown(c, path, o);
    item->alias.columns = renamed ? names : (struct ident_list){0};
    if (!renamed && strcmp(item->alias.name, o->name) == 0)
        item->alias.name = NULL;
}

/* No alias keeps a later column out of a join's whole row, so a subquery takes the place of the
 * relation that show_relation() has named. */
static void hide_later_columns(const struct bind_use *u, struct arena *mem)
{
    const struct rte *r = u->rte;
    struct from_item *item = (struct from_item *)(uintptr_t)u->from;
    struct target *targets = arena_zalloc(mem, (r->n_columns + 1) * sizeof *targets);
    struct select_stmt select = {.kind = SELECT_PLAIN, .targets.items = targets};
    bool has_later = false;

    for (size_t i = 0; i < r->n_columns; i++) {
        const struct expr column = {.kind = EXPR_COLUMN, .column = {1, {r->names[i]}}};

        has_later |= r->hidden[i] && (u->object->table == NULL || !r->table->columns[i].hidden);
        if (!r->hidden[i])
            targets[select.targets.n++].expr = ARENA_COPY(mem, &column, 1, 0);
    }
    if (!has_later)
        return;
    select.from = (struct from_list){arena_alloc(mem, sizeof *select.from.items), 1};
    select.from.items[0] = ARENA_COPY(mem, item, 1, 0);
    *item = (struct from_item){.kind = FROM_SUBQUERY,
                               .depth = item->depth,
                               .alias.name = r->alias,
                               .subquery.select = ARENA_COPY(mem, &select, 1, 0)};
}

/* Fields that the query does not know need aliases if they are in the way of its names, or come
 * before a column that has an alias. */
static void show_calls(const struct bind_calls_use *u, struct spare_names *spare, struct arena *mem)
{
    const struct rte *r = u->rte;
    struct ident_list names = {arena_alloc(mem, r->n_columns * sizeof *names.items), r->n_columns};
    struct alias *alias = &((struct from_item *)(uintptr_t)u->item)->alias;
    bool needed = false;

    for (size_t i = 0; i < r->n_columns; i++) {
        bool in_the_way = r->hidden[i] && is_in_the_way(r, i);

        names.items[i] = (struct ident){in_the_way ? spare_name(spare, mem) : r->names[i], 0};
        needed |= in_the_way || (r->hidden[i] && i < alias->columns.n);
    }
    if (needed)
        *alias = (struct alias){.name = r->alias, .columns = names};
}

/* Columns that its relations have got since take places among those that it names. */
static void show_join(const struct bind_use *u, bool are_hidden, struct spare_names *spare,
                      struct arena *mem)
{
    size_t n = 0;

    for (size_t i = 0; i < u->places->n; i++) {
        if (u->places->items[i].name != NULL)
            u->places->items[n++] = u->places->items[i];
        else if (!are_hidden)
            u->places->items[n++].name = spare_name(spare, mem);
    }
    ((struct from_item *)(uintptr_t)u->join)->alias.columns =
        (struct ident_list){u->places->items, n};
}

/* The position of the output column that a bare name in ORDER BY means, or n_columns. */
static size_t sorted_output(const struct expr *e, const char *const *names, size_t n_columns)
{
    size_t i = 0;

    if (e->kind != EXPR_COLUMN || e->column.n_names != 1)
        return n_columns;
    while (i < n_columns && strcmp(names[i], e->column.names[0]) != 0)
        i++;
    return i;
}

/* CREATE VIEW v (a, b): makes the names aliases of a simple query, so that the view that is created
 * from the text is still updatable. Returns false, with nothing changed, for any other query. */
static bool name_targets(struct select_stmt *s, const struct query *q, const struct view_def *v,
                         struct arena *mem)
{
    const char **names = arena_alloc(mem, (v->n_columns + 1) * sizeof *names);
    size_t n = v->n_columns;
    bool simple =
        s->kind == SELECT_PLAIN && s->targets.n == n && s->group_by.n == 0 && s->distinct_on.n == 0;
    bool same = true;

    for (size_t i = 0; simple && i < n; i++) {
        names[i] = v->columns[i].name;
        same &= strcmp(q->names[i], names[i]) == 0;
        simple = s->targets.items[i].expr->kind != EXPR_STAR;
    }
    for (size_t i = 0; simple && i < s->order_by.n; i++) /* a new name must not capture a column */
        simple = sorted_output(s->order_by.items[i].expr, q->names, n) < n ||
                 sorted_output(s->order_by.items[i].expr, names, n) == n;
    if (!simple || same)
        return false;
    for (size_t i = 0; i < s->order_by.n; i++) {
        size_t at = sorted_output(s->order_by.items[i].expr, q->names, n);

        if (at < n)
            s->order_by.items[i].expr->column.names[0] = names[at];
    }
    for (size_t i = 0; i < n; i++)
        s->targets.items[i].alias = names[i];
    return true;
}

/* Otherwise the names stand around a query that has others. */
static const char *with_names(const struct query *q, const struct view_def *v, const char *sql,
                              struct arena *mem)
{
    struct buf out = {0};
    bool same = true;

    for (size_t i = 0; i < v->n_columns; i++)
        same &= strcmp(q->names[i], v->columns[i].name) == 0;
    if (same)
        return sql;
    for (size_t i = 0; i < v->n_columns; i++) {
        buf_put_str(&out, i > 0 ? ", query." : "SELECT query.");
        deparse_ident(&out, v->columns[i].name);
    }
    buf_printf(&out, " FROM (%s) AS query", sql);
    for (size_t i = 0; i < v->n_columns; i++) {
        buf_put_str(&out, i > 0 ? ", " : "(");
        deparse_ident(&out, v->columns[i].name);
    }
    buf_put_str(&out, ")");
    return buf_finish(&out, mem);
}

const char *kept_query_show(const struct catalog *c, const struct func_env *session,
                            const struct view_def *v, struct arena *mem)
{
    struct func_env env = {.enums = &c->enums,
                           .catalog = session->catalog,
                           .cancel = session->cancel,
                           .deadline_mono_ns = session->deadline_mono_ns};

    return kept_select_show(&(struct bind_options){.catalog = c, .env = &env, .mem = mem},
                            session->path, v);
}

/* A policy is stored as a query on its table, whose aliases are never printed. So a sole relation
 * takes its spare names last, and those in the subqueries do not depend on it. */
static void show_uses(const struct bind_options *with, const struct search_path *path,
                      const struct view_def *v, const struct select_stmt *s,
                      const struct bind_uses *uses)
{
    const struct from_item *sole =
        s->kind == SELECT_PLAIN && s->from.n == 1 ? s->from.items[0] : NULL;
    const struct catalog *c = with->catalog;
    const struct bind_use *last = NULL;
    struct spare_names spare = {v->sql, 0};
    struct arena *mem = with->mem;

    for (const struct bind_calls_use *u = uses->calls; u != NULL; u = u->next)
        show_calls(u, &spare, mem);
    for (size_t i = 0; i < uses->n; i++) {
        const struct bind_use *u = &uses->items[i];

        if (is_again(uses, i) || u->targets != NULL)
            continue;
        if (u->join != NULL)
            show_join(u, uses->has_join_row, &spare, mem);
        else if (u->from != NULL && u->from == sole)
            last = u;
        else if (u->from != NULL)
            show_relation(c, path, u, &spare, mem);
        else if (u->row_type != NULL)
            name_row_type(u, names_shown(c, path, u->object));
        else
            show_name(c, path, u, mem);
        if (uses->has_join_row && u->from != NULL && u->rte->in_named_join)
            hide_later_columns(u, mem);
    }
    if (last != NULL)
        show_relation(c, path, last, &spare, mem);
}

struct showing {
    bool folds;       /* constants are computed */
    bool keeps_forms; /* those of citext too, in a dump */
};

/* Returns the query's tree with the names of today, or NULL if it cannot be bound. */
static struct select_stmt *shown_tree(const struct bind_options *with,
                                      const struct search_path *path, const struct view_def *v,
                                      struct showing how, struct bound *out_bound, struct err *why)
{
    const struct catalog *c = with->catalog;
    struct arena *mem = with->mem;
    struct bind_uses uses = {.of_query = true,
                             .citext = how.keeps_forms ? NULL : citext_notes_for_dump(with, path)};
    struct bind_options opts = *with;
    struct func_env env = *with->env;
    struct stmt stmt = {.kind = STMT_SELECT};
    const struct select_stmt *s;

    opts.uses = &uses;
    opts.as_written = !how.folds;
    opts.env = &env;
    env.defers_calls = true;
    if (kept_query_parse(v, mem, &s, why) != ST_OK)
        return NULL;
    stmt.select = (struct select_stmt *)(uintptr_t)s;
    if (bind_stmt(&opts, &stmt, out_bound, why) != ST_OK) {
        /* Constant conditions may have kept it within the limits when it was created. */
        if (strcmp(why->sqlstate, SQLSTATE_STATEMENT_TOO_COMPLEX) == 0 && !how.folds)
            return shown_tree(with, path, v, (struct showing){true, how.keeps_forms}, out_bound,
                              why);
        /* It may name a sequence that an earlier release has dropped, or a renamed index. */
        opts.lenient = !with->lenient && (strcmp(why->sqlstate, SQLSTATE_UNDEFINED_TABLE) == 0 ||
                                          strcmp(why->sqlstate, SQLSTATE_INVALID_SCHEMA_NAME) == 0);
        return opts.lenient ? shown_tree(&opts, path, v, how, out_bound, why) : NULL;
    }
    show_literals(with->catalog, &uses, with->env, mem);
    for (const struct bind_type_use *t = uses.types; t != NULL; t = t->next) {
        if (t->call != NULL)
            show_call(c, path, t, mem);
    }
    show_uses(with, path, v, s, &uses);
    /* The operators of views and policies get their schemas when pg_query.c prints this text. */
    citext_respell(uses.citext, with->params != NULL);
    if (uses.citext == NULL || citext_fits_nesting(stmt.select, mem))
        return stmt.select;
    how.keeps_forms = true;
    return shown_tree(with, path, v, how, out_bound, why);
}

/* Returns NULL if the query cannot be bound. */
static const char *show_select(const struct bind_options *with, const struct search_path *path,
                               const struct view_def *v, struct err *why)
{
    struct arena *mem = with->mem;
    struct bound bound;
    struct select_stmt *s = shown_tree(with, path, v, (struct showing){0}, &bound, why);
    const char *sql;
    bool named;

    if (s == NULL)
        return NULL;
    named = name_targets(s, bound.query, v, mem);
    sql = names_show_types(with->catalog, path, deparse_select(s, mem), mem);
    return named ? sql : with_names(bound.query, v, sql, mem);
}

static const char *show_target(const struct bind_options *with, const struct search_path *path,
                               const struct view_def *v, struct err *why)
{
    struct bound bound;
    const struct select_stmt *s = shown_tree(with, path, v, (struct showing){0}, &bound, why);

    if (s == NULL)
        return NULL;
    return names_show_types(with->catalog, path, deparse_expr(s->targets.items[0].expr, with->mem),
                            with->mem);
}

/* The stored text has the numbers of objects, which mean others after a restore. So it must not be
 * shown just because the reader has little memory left: the query has been bound within a budget. */
static const char *show_beyond_budget(const struct bind_options *with,
                                      const struct search_path *path, const struct view_def *v,
                                      typeof(show_select) *show, struct err *why)
{
    const char *text = show(with, path, v, why);
    struct bind_options own = *with;
    struct arena mem;

    if (text != NULL || with->mem->budget == 0)
        return text;
    arena_init(&mem, 0);
    own.mem = &mem;
    text = show(&own, path, v, why);
    text = text != NULL ? arena_strdup(with->mem, text) : NULL;
    arena_fini(&mem);
    return text;
}

const char *kept_select_show(const struct bind_options *with, const struct search_path *path,
                             const struct view_def *v)
{
    struct err why;
    const char *text = show_beyond_budget(with, path, v, show_select, &why);

    return text != NULL ? text : kept_unbound(v->sql, &why, with->mem);
}

const char *kept_target_show(const struct bind_options *with, const struct search_path *path,
                             const struct view_def *v)
{
    struct err why;
    const char *text = show_beyond_budget(with, path, v, show_target, &why);

    return text != NULL ? text : kept_unbound(v->sql + strlen("SELECT "), &why, with->mem);
}
