/* Views in FROM, and what whoever keeps a query must know of it: see kept.h. */
#include "sql/bind/bind_int.h"
#include "sql/bind/citext_operators.h"
#include "sql/bind/declared.h"
#include "sql/bind/kept.h"
#include "sql/bind/merged.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/temp_pins.h"
#include "sql/limits.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"
#include "sql/types/type_name.h"
#include "sql/types/type_spelling.h"

/* A definition that is printed or loaded needs only the columns of the views that it reads.
 * Expanding those can take exponential time. */
static struct query *columns_as_nulls(struct binder *b, const struct object *view)
{
    const struct view_def *v = view->view;
    const struct column *declared = view_declared_columns(b->opts, view);
    struct query *q = query_new(b);

    q->kind = QUERY_SELECT;
    q->n_targets = q->n_visible = v->n_columns;
    q->targets = q->out_vars = arena_alloc(b->mem, (v->n_columns + 1) * sizeof *q->targets);
    q->untyped = arena_zalloc(b->mem, (v->n_columns + 1) * sizeof *q->untyped);
    q->names = arena_alloc(b->mem, (v->n_columns + 1) * sizeof *q->names);
    for (size_t i = 0; i < v->n_columns; i++) {
        q->names[i] = v->columns[i].name;
        q->targets[i] = bx_const(b, datum_null(v->columns[i].type), 0);
        q->targets[i]->typmod = v->columns[i].typmod;
        q->targets[i]->decl = decl_of_column(&declared[i]);
    }
    return q;
}

enum status bind_view(struct binder *b, struct block *k, const struct object *view,
                      struct rte **out, struct err *err)
{
    struct bind_options kept = *b->opts;
    const struct bind_options *opts = b->opts;
    const struct field_names *outside = b->field_names;
    const struct select_stmt *s;
    enum status st = ST_OK;

    TRY(field_pins_check(b->opts->catalog, view, err));
    if (opts->as_written || opts->loading) {
        *out = rte_of_query(b, k, columns_as_nulls(b, view));
        return ST_OK;
    }
    TRY(kept_query_parse(view->view, b->mem, &s, err));
    /* What the view needs is noted with the view. */
    kept.uses = NULL;
    kept.rights = bind_rights_of_view(b, view);
    b->opts = &kept;
    b->field_names = NULL;
    st = bind_from_query(b, k, s, false, out, err);
    b->field_names = outside;
    b->opts = opts;
    if (st != ST_OK)
        return st;
    if ((*out)->n_columns != view->view->n_columns)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "a view's query is damaged");
    for (size_t i = 0; i < view->view->n_columns; i++)
        (*out)->names[i] = view->view->columns[i].name;
out:
    return st;
}

static bool is_plain_column(const struct bx *value)
{
    return value->kind == BX_VAR && !merged_lacks_domain(value);
}

/* The name that says what the star said of this column. */
static struct expr *column_named(struct binder *b, const struct bx *value, const char *name)
{
    struct expr *e = arena_zalloc(b->mem, sizeof *e);
    const char *table = is_plain_column(value) ? value->var.table : NULL;

    *e = (struct expr){.kind = EXPR_COLUMN, .depth = 1, .column.stored = true};
    e->column.n_names = table == NULL ? 1 : 2;
    e->column.names[0] = table == NULL ? name : table;
    if (table != NULL)
        e->column.names[1] = value->var.name;
    return e;
}

/* A column that USING has merged, by those that it is made of. */
static void put_merged(struct buf *out, const struct bx *value, struct arena *mem)
{
    if (is_plain_column(value)) {
        deparse_ident(out, value->var.table);
        buf_put_u8(out, '.');
        deparse_ident(out, value->var.name);
    } else if (value->kind == BX_CAST || value->kind == BX_VAR) {
        buf_printf(out, "CAST(");
        put_merged(out, value->kind == BX_CAST ? value->cast.arg : value->stands_for, mem);
        buf_printf(out, " AS %s)", type_spelling(value->type, value->typmod, mem));
    }
    for (size_t i = 0; value->kind == BX_COALESCE && i < value->list.n; i++) {
        buf_printf(out, "%s", i == 0 ? "COALESCE(" : ", ");
        put_merged(out, value->list.items[i], mem);
        buf_put(out, ")", i + 1 == value->list.n);
    }
}

/* Its bare name does not say which one is meant where another column has the same. */
static void spell_out_merged(struct binder *b, const struct query *q, size_t at, struct target *io)
{
    struct buf text = {0};
    size_t n_same = 0;

    for (size_t i = 0; i < q->n_visible; i++)
        n_same += strcmp(q->names[i], q->names[at]) == 0;
    if (n_same == 1 || io->expr->column.n_names > 1)
        return;
    put_merged(&text, q->targets[at], b->mem);
    buf_put_u8(&text, 0);
    /* The casts name user-defined types by id. */
    if (sql_parse_kept_expr(arena_strdup(b->mem, (const char *)text.ptr), b->mem, &io->expr,
                            NULL) == ST_OK)
        io->alias = q->names[at];
    buf_fini(&text);
}

void bind_note_stars(struct binder *b, const struct query *q, const struct target_list *targets,
                     const size_t *ends)
{
    struct target_list *all;
    size_t at = 0, n_stars = 0;

    if (b->opts->uses->citext != NULL)
        citext_note_targets(b->opts->uses->citext, targets);
    for (size_t i = 0; i < targets->n; i++)
        n_stars += targets->items[i].expr->kind == EXPR_STAR;
    if (n_stars == 0)
        return;
    all = arena_alloc(b->mem, sizeof *all);
    all->items = arena_zalloc(b->mem, (q->n_visible + 1) * sizeof *all->items);
    all->n = q->n_visible;
    for (size_t i = 0; i < targets->n; i++) {
        const struct target *t = &targets->items[i];

        for (; at < ends[i]; at++) {
            const struct bx *value = q->targets[at];

            if (t->expr->kind != EXPR_STAR) {
                all->items[at] = *t;
                continue;
            }
            all->items[at].expr = column_named(b, value, q->names[at]);
            if (is_plain_column(value) && strcmp(value->var.name, q->names[at]) != 0)
                all->items[at].alias = q->names[at];
            if (!is_plain_column(value))
                spell_out_merged(b, q, at, &all->items[at]);
        }
    }
    bind_note_use(b, (struct bind_use){.targets = targets, .expansion = all});
}

/* PostgreSQL's reasons, in its order; NULL: it would write through such a view. */
static const char *why_read_only(const struct select_stmt *s, const struct query *q)
{
    if (s->kind == SELECT_PLAIN && s->distinct != DISTINCT_NO)
        return "Views containing DISTINCT are not automatically updatable.";
    if (s->group_by.n > 0)
        return "Views containing GROUP BY are not automatically updatable.";
    if (s->having != NULL)
        return "Views containing HAVING are not automatically updatable.";
    if (s->kind == SELECT_SETOP)
        return "Views containing UNION, INTERSECT, or EXCEPT are not automatically updatable.";
    if (s->with.n > 0)
        return "Views containing WITH are not automatically updatable.";
    if (s->limit != NULL || s->offset != NULL)
        return "Views containing LIMIT or OFFSET are not automatically updatable.";
    if (q->n_aggs > 0)
        return "Views that return aggregate functions are not automatically updatable.";
    if (q->n_windows > 0)
        return "Views that return window functions are not automatically updatable.";
    if (q->target_calls.n > 0)
        return "Views that return set-returning functions are not automatically updatable.";
    if (s->kind != SELECT_PLAIN || s->from.n != 1 || s->from.items[0]->kind != FROM_TABLE)
        return "Views that do not select from a single table or view are not automatically "
               "updatable.";
    if (s->from.items[0]->table.sample != NULL)
        return "Views containing TABLESAMPLE are not automatically updatable.";
    return NULL;
}

enum status bind_refuse_view(struct binder *b, const struct rte *view, enum dml_kind what,
                             struct err *err)
{
    static const struct {
        const char *verb, *doing, *event;
    } words[] = {[DML_INSERT] = {"insert into", "inserting into", "INSERT"},
                 [DML_UPDATE] = {"update", "updating", "UPDATE"},
                 [DML_DELETE] = {"delete from", "deleting from", "DELETE"},
                 [DML_MERGE] = {"merge into", "merging into", "MERGE"}};
    const struct select_stmt *s;
    const char *why;
    enum status st = ST_OK;

    TRY(kept_query_parse(view->object->view, b->mem, &s, err));
    why = why_read_only(s, view->query);
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cannot %s view \"%s\"", words[what].verb, view->object->name);
    (void)err_detail(err, "%s", why != NULL ? why : "None of its columns is a column of a table.");
    if (why == NULL)
        return ST_REJECT;
    return err_hint(err,
                    "To enable %s the view, provide an INSTEAD OF %s trigger or an "
                    "unconditional ON %s DO INSTEAD rule.",
                    words[what].doing, words[what].event, words[what].event);
out:
    return st;
}

enum status bind_only_read(enum dml_kind what, const char *view, const char *column,
                           struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "cannot %s column \"%s\" of view \"%s\"",
                  what == DML_INSERT ? "insert into" : "update", column, view);
    return err_detail(
        err, "View columns that are not columns of their base relation are not updatable.");
}

/* Only a query that has more than columns for its targets is bound for that. */
static enum status find_why_read_only(const struct bind_options *opts, const struct select_stmt *s,
                                      const char **out, struct err *err)
{
    struct func_env env = *opts->env;
    struct bind_options own = {.catalog = opts->catalog,
                               .env = &env,
                               .mem = opts->mem,
                               .as_written = opts->as_written,
                               .loading = opts->loading};
    struct stmt stmt = {.kind = STMT_SELECT, .select = (struct select_stmt *)(uintptr_t)s};
    struct bound bound = {.query = &(struct query){0}};
    bool plain = s->order_by.n == 0;
    enum status st = ST_OK;

    env.defers_calls = true;
    for (size_t i = 0; i < s->targets.n; i++)
        plain &= s->targets.items[i].expr->kind == EXPR_COLUMN;
    if (!plain)
        TRY(bind_stmt(&own, &stmt, &bound, err));
    *out = why_read_only(s, bound.query);
out:
    return st;
}

enum status kept_check_writable(const struct bind_options *opts, const struct view_def *v,
                                struct err *err)
{
    const struct select_stmt *s;
    const char *why;
    enum status st = ST_OK;

    TRY(kept_query_parse(v, opts->mem, &s, err));
    TRY(find_why_read_only(opts, s, &why, err));
    if (why == NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "WITH CHECK OPTION is supported only on automatically updatable views");
    st = err_hint(err, "%s", why);
out:
    return st;
}

/* Is the target a column of `below` that can be written? */
static bool is_writable_target(const struct expr *target, const struct from_item *item,
                               const struct object *below, const bool *writable)
{
    size_t n, shown = 0;
    const struct column *columns = object_columns(below, &n);

    for (size_t i = 0; target->kind == EXPR_COLUMN && i < n && shown < item->alias.columns.n; i++) {
        uint32_t id = below->table != NULL ? columns[i].id : (uint32_t)i + 1;

        if (names_shows_column(&item->table.name, id) &&
            strcmp(item->alias.columns.items[shown++].name,
                   target->column.names[target->column.n_names - 1]) == 0)
            return writable[i];
    }
    return false;
}

bool kept_is_updatable(const struct bind_options *opts, const struct object *o, bool **out_columns)
{
    const struct select_stmt *s;
    const struct object *below;
    const char *why;
    bool *below_columns;
    struct err err;
    size_t n;

    (void)object_columns(o, &n);
    *out_columns = arena_alloc(opts->mem, n + 1);
    memset(*out_columns, true, n);
    if (o->view == NULL)
        return o->table != NULL && !object_is_matview(o);
    if (limit_stack(&err) != ST_OK || kept_query_parse(o->view, opts->mem, &s, &err) != ST_OK ||
        find_why_read_only(opts, s, &why, &err) != ST_OK || why != NULL)
        return false;
    below = names_find(opts->catalog, NULL, &s->from.items[0]->table.name);
    if (below == NULL || !kept_is_updatable(opts, below, &below_columns))
        return false;
    for (size_t i = 0; i < n; i++)
        (*out_columns)[i] =
            is_writable_target(s->targets.items[i].expr, s->from.items[0], below, below_columns);
    return true;
}

/* Writing through a view */

/* A table as one or more views show it. */
struct shown {
    struct rte *rte;
    struct shown_row *row;
    const struct view_condition **conditions; /* where the next one goes */
    const struct view_condition **filters;    /* likewise; NULL without DO UPDATE */
    const char **defaults;                    /* as dml.view_defaults */
};

/* What the views above one ask of it. */
struct through {
    enum dml_kind kind;
    unsigned rights; /* that the statement needs to change it */
    const char *alias;
    bool cascaded; /* its condition is checked, whatever it says itself */
};

static struct shown_row *row_new(struct binder *b, size_t room)
{
    struct shown_row *row = arena_zalloc(b->mem, sizeof *row);

    row->columns = arena_zalloc(b->mem, (room + 1) * sizeof *row->columns);
    return row;
}

static enum status show_table(struct binder *b, struct block *k, const struct table *t,
                              const char *alias, struct shown *out, struct err *err)
{
    out->rte = rte_of_table(b, k, bind_layout(b, t), alias);
    out->row = row_new(b, t->n_columns);
    out->defaults = arena_zalloc(b->mem, out->rte->n_columns * sizeof *out->defaults);
    for (; out->row->n < t->n_columns; out->row->n++)
        out->row->columns[out->row->n].column = (uint16_t)out->row->n;
    return rte_compute(b, out->rte, err);
}

/* The columns that the view's query looks at, by the names that they have within it. */
static struct shown_row *row_inside(struct binder *b, const struct from_item *item,
                                    const struct object *below, const struct shown_row *all)
{
    struct shown_row *row = row_new(b, all->n);

    row->alias = item->alias.name;
    for (size_t i = 0; i < all->n && row->n < item->alias.columns.n; i++) {
        uint32_t id = below->table != NULL ? below->table->columns[i].id : (uint32_t)i + 1;

        if (!names_shows_column(&item->table.name, id))
            continue;
        row->columns[row->n] = all->columns[i];
        row->columns[row->n].name = item->alias.columns.items[row->n].name;
        row->n++;
    }
    return row;
}

const struct shown_column *shown_called(const struct shown_row *row, const char *name)
{
    for (size_t i = 0; row != NULL && i < row->n; i++) {
        if (strcmp(row->columns[i].name, name) == 0)
            return &row->columns[i];
    }
    return NULL;
}

static bool shows_column(const struct shown_row *row, uint16_t column)
{
    for (size_t i = 0; i < row->n; i++) {
        if (row->columns[i].expr == NULL && row->columns[i].column == column)
            return true;
    }
    return false;
}

/* The view's own columns. Of a column that stands there twice the first one can be written. */
static struct shown_row *row_outside(struct binder *b, const struct object *view,
                                     const struct select_stmt *s, const struct shown_row *inside)
{
    struct shown_row *row = row_new(b, s->targets.n);

    for (size_t i = 0; i < s->targets.n; i++) {
        const struct expr *e = s->targets.items[i].expr;
        const struct shown_column *same =
            e->kind != EXPR_COLUMN ? NULL
                                   : shown_called(inside, e->column.names[e->column.n_names - 1]);

        if (same != NULL && (same->expr != NULL || !shows_column(row, same->column)))
            row->columns[i] = *same;
        else
            row->columns[i] = (struct shown_column){.expr = e,
                                                    .inside = inside,
                                                    .rights = b->opts->rights,
                                                    .read = arena_zalloc(b->mem, sizeof(bool))};
        row->columns[i].default_sql = view->view->columns[i].default_sql;
        row->columns[row->n++].name = view->view->columns[i].name;
    }
    return row;
}

/* Within the view's query its relation has an alias of its own. */
static void enter_row(struct binder *b, struct block *k, const struct rte *r,
                      const struct shown_row *row)
{
    struct rte *inside = arena_alloc(b->mem, sizeof *inside);

    *inside = *r;
    inside->alias = row->alias;
    scope_add_shown(b, k, inside, row);
}

/* Blocks like those from k out to home, which know no names but those of `row`. */
static struct block *blocks_inside(struct binder *b, const struct block *k,
                                   const struct block *home, const struct rte *r,
                                   const struct shown_row *row)
{
    struct block *first = NULL, **next = &first;

    for (;; k = k->outer) {
        *next = arena_alloc(b->mem, sizeof **next);
        **next = (struct block){
            .query = k->query, .clause = CLAUSE_WHERE, .lateral_deps = k->lateral_deps};
        if (k == home)
            break;
        next = &(*next)->outer;
    }
    enter_row(b, *next, r, row);
    return first;
}

enum status bind_shown_column(struct binder *b, struct block *k, struct block *home,
                              const struct scope_column *c, struct bx **out, struct err *err)
{
    const struct bind_options *opts = b->opts;
    struct bind_options owner = *opts;
    struct block *inside = blocks_inside(b, k, home, c->rte, c->computed->inside);
    enum status st = ST_OK;

    owner.rights = c->computed->rights;
    b->opts = &owner;
    TRY(bind_expr(b, inside, c->computed->expr, out, err));
    TRY(settle_unknown(b, *out, out, err));
    if (home->query->n_rtes > 0) /* else the views are still being opened: nobody reads yet */
        home->query->rtes[0]->asked = *c->computed->read = true;
out:
    b->opts = opts;
    return st;
}

/* WHERE of a view's query, over the table's row. */
static enum status bind_view_where(struct binder *b, struct block *k, const struct select_stmt *s,
                                   const struct shown *shown, struct bx **out, struct err *err)
{
    return bind_condition(b, blocks_inside(b, k, k, shown->rte, shown->row), s->where, "WHERE", out,
                          err);
}

static enum status append_view_condition(struct binder *b, struct block *k,
                                         const struct object *view, const struct select_stmt *s,
                                         const struct shown *shown,
                                         const struct view_condition ***io_end, struct err *err)
{
    struct view_condition *c = arena_zalloc(b->mem, sizeof *c);

    c->view = view->name;
    **io_end = c;
    *io_end = &c->next;
    return bind_view_where(b, k, s, shown, &c->cond, err);
}

/* It says which rows there are to change, and with a check option what new ones must be like. */
static enum status add_view_where(struct binder *b, struct block *k, const struct object *view,
                                  const struct select_stmt *s, struct through how, struct shown *io,
                                  struct err *err)
{
    struct bx *cond;
    enum status st = ST_OK;

    if (how.kind != DML_INSERT) {
        TRY(bind_view_where(b, k, s, io, &cond, err));
        add_conjuncts(b, cond, &k->query->where, &k->query->n_where);
    }
    if (io->filters != NULL)
        TRY(append_view_condition(b, k, view, s, io, &io->filters, err));
    if (how.kind != DML_DELETE && (how.cascaded || view->view->check != VIEW_CHECK_NONE))
        TRY(append_view_condition(b, k, view, s, io, &io->conditions, err));
out:
    return st;
}

/* For new rows a view's defaults go before those of what lies below it. A column without one has that of its domain, as in a table. */
static enum status add_view_defaults(struct binder *b, const struct object *view, struct shown *io,
                                     struct err *err)
{
    for (const struct shown_column *c = io->row->columns; c < io->row->columns + io->row->n; c++) {
        struct column shown;
        const char *sql;

        if (c->expr != NULL && c->default_sql != NULL)
            return bind_only_read(DML_INSERT, view->name, c->name, err);
        if (c->expr != NULL)
            continue;
        shown = io->rte->table->columns[c->column];
        shown.default_sql = c->default_sql;
        sql = column_default_sql(b->opts->catalog, &shown);
        if (sql != NULL)
            io->defaults[c->column] = sql;
    }
    return ST_OK;
}

static enum status show_view(struct binder *b, struct block *k, const struct object *view,
                             struct through how, struct shown *out, bool *out_simple,
                             struct err *err);

static enum status show_below(struct binder *b, struct block *k, const struct object *view,
                              struct through how, struct shown *out, bool *out_simple,
                              struct err *err)
{
    const struct select_stmt *s;
    const struct from_item *item;
    const struct object *below;
    const char *why;
    enum status st = ST_OK;

    *out_simple = false;
    TRY(limit_stack(err));
    TRY(limit_time(b->opts->env, err));
    TRY(field_pins_check(b->opts->catalog, view, err));
    TRY(kept_query_parse(view->view, b->mem, &s, err));
    TRY(find_why_read_only(b->opts, s, &why, err));
    if (why != NULL)
        return ST_OK;
    item = s->from.items[0];
    below = names_find(b->opts->catalog, NULL, &item->table.name);
    if (below == NULL || below->sequence != NULL || object_is_matview(below))
        return ST_OK;
    if (below->view != NULL && view_has_instead(b->opts->catalog, below, how.kind)) {
        (void)bind_unsupported(err, 0, "writing through a view of a view with INSTEAD OF triggers");
        return err_hint(err, "Give the outer view an INSTEAD OF trigger, too.");
    }
    /* The statement's conditions would stand beside the view's, in any order. */
    if (view->view->barrier && how.kind != DML_INSERT && s->where != NULL)
        return bind_unsupported(err, 0, "UPDATE or DELETE through a security_barrier view");
    *out_simple = true;
    how.cascaded |= view->view->check == VIEW_CHECK_CASCADED;
    if (below->view != NULL)
        TRY(show_view(b, k, below, how, out, out_simple, err));
    else
        TRY(show_table(b, k, below->table, how.alias, out, err));
    if (!*out_simple)
        return ST_OK;
    out->rte->only |= below->table != NULL && item->table.only;
    TRY(bind_note_change(
        b, &(struct bind_change){below, out->rte, how.rights, out->row, &item->table.name}, 0,
        err));
    out->row = row_inside(b, item, below, out->row);
    if (s->where != NULL)
        TRY(add_view_where(b, k, view, s, how, out, err));
    out->row = row_outside(b, view, s, out->row);
    if (how.kind == DML_INSERT)
        TRY(add_view_defaults(b, view, out, err));
out:
    return st;
}

/* What lies below it is changed, and looked at, for the view's owner. */
static enum status show_view(struct binder *b, struct block *k, const struct object *view,
                             struct through how, struct shown *out, bool *out_simple,
                             struct err *err)
{
    const struct bind_options *opts = b->opts;
    struct bind_options owner = *opts;
    enum status st;

    owner.rights = bind_rights_of_view(b, view);
    b->opts = &owner;
    st = show_below(b, k, view, how, out, out_simple, err);
    b->opts = opts;
    return st;
}

/* The table's columns that can be written get the names that the view has for them; the others are hidden. */
static void name_target(struct binder *b, const struct shown *s, struct dml *d)
{
    d->view = s->row;
    d->view_defaults = s->defaults;
    d->columns = arena_alloc(b->mem, (s->row->n + 1) * sizeof *d->columns);
    for (size_t i = 0; i < s->rte->n_columns; i++)
        s->rte->hidden[i] = true;
    for (const struct shown_column *c = s->row->columns; c < s->row->columns + s->row->n; c++) {
        if (c->expr != NULL)
            continue;
        s->rte->hidden[c->column] = false;
        s->rte->names[c->column] = c->name;
        d->columns[d->n_columns++] = c->column;
    }
}

enum status bind_through_view(struct binder *b, struct block *k, const struct object *view,
                              const char *alias, unsigned rights, struct dml *d, struct rte **out,
                              struct err *err)
{
    struct through how = {
        .kind = d->kind, .rights = rights, .alias = alias != NULL ? alias : view->name};
    bool upserts = d->kind == DML_INSERT && (rights & RIGHT_UPDATE) != 0;
    struct shown s = {.conditions = &d->view_conditions,
                      .filters = upserts ? &d->view_filters : NULL};
    bool simple;
    enum status st = ST_OK;

    TRY(show_view(b, k, view, how, &s, &simple, err));
    if (!simple)
        return ST_OK;
    name_target(b, &s, d);
    if (d->n_columns == 0 && d->kind != DML_DELETE)
        return ST_OK;
    TRY(rte_add(k, s.rte, 0, err));
    *out = s.rte;
out:
    return st;
}
