/* Views in FROM, and what whoever keeps a query must know of it: see kept.h. */
#include "sql/bind/bind_int.h"
#include "sql/bind/kept.h"
#include "sql/catalog/names.h"

enum status bind_view(struct binder *b, struct block *k, const struct object *view,
                      struct rte **out, struct err *err)
{
    struct bind_options kept = *b->opts;
    const struct bind_options *opts = b->opts;
    const struct select_stmt *s;
    enum status st = ST_OK;

    TRY(kept_query_parse(view->view, b->mem, &s, err));
    /* What the view needs is noted with the view. */
    kept.uses = NULL;
    kept.rights = bind_rights_of_view(b, view);
    b->opts = &kept;
    st = bind_from_query(b, k, s, false, out, err);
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

/* The name that says what the star said of this column. */
static struct expr *column_named(struct binder *b, const struct bx *value, const char *name)
{
    struct expr *e = arena_zalloc(b->mem, sizeof *e);
    const char *table = value->kind == BX_VAR ? value->var.table : NULL;

    *e = (struct expr){.kind = EXPR_COLUMN, .depth = 1};
    e->column.n_names = table == NULL ? 1 : 2;
    e->column.names[0] = table == NULL ? name : table;
    if (table != NULL)
        e->column.names[1] = value->var.name;
    return e;
}

void bind_note_stars(struct binder *b, const struct query *q, const struct target_list *targets,
                     const size_t *ends)
{
    struct target_list *all;
    size_t at = 0, n_stars = 0;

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
            if (value->kind == BX_VAR && strcmp(value->var.name, q->names[at]) != 0)
                all->items[at].alias = q->names[at];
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
    (void)err_detail(err, "%s",
                     why != NULL ? why : "Not all of its columns are columns of a table.");
    if (why == NULL)
        return ST_REJECT;
    return err_hint(err,
                    "To enable %s the view, provide an INSTEAD OF %s trigger or an "
                    "unconditional ON %s DO INSTEAD rule.",
                    words[what].doing, words[what].event, words[what].event);
out:
    return st;
}

enum status kept_check_writable(const struct bind_options *opts, const struct view_def *v,
                                struct err *err)
{
    struct stmt stmt = {.kind = STMT_SELECT};
    const struct select_stmt *s;
    struct bound bound;
    const char *why;
    enum status st = ST_OK;

    TRY(kept_query_parse(v, opts->mem, &s, err));
    stmt.select = (struct select_stmt *)(uintptr_t)s; /* only looked at */
    TRY(bind_stmt(opts, &stmt, &bound, err));
    why = why_read_only(s, bound.query);
    if (why == NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "WITH CHECK OPTION is supported only on automatically updatable views");
    st = err_hint(err, "%s", why);
out:
    return st;
}

/* Writing through a view */

/* A table as one or more views show it. */
struct shown {
    struct rte *rte;
    uint16_t *columns; /* of the table: column i of the view */
    size_t n;
    const struct view_condition **conditions; /* where the next one goes */
};

/* What the views above one ask of it. */
struct through {
    enum dml_kind kind;
    const char *alias;
    bool cascaded; /* its condition is checked, whatever it says itself */
};

static enum status show_table(struct binder *b, struct block *k, const struct table *t,
                              const char *alias, struct shown *out, struct err *err)
{
    out->rte = rte_of_table(b, k, t, alias);
    out->columns = arena_alloc(b->mem, t->n_columns * sizeof *out->columns);
    for (uint16_t i = 0; i < t->n_columns; i++)
        out->columns[out->n++] = i;
    return rte_compute(b, out->rte, err);
}

/* Gives the columns the names that they have within the view's query; the others are hidden there. */
static void name_inside(const struct from_item *item, const struct object *below, struct shown *s)
{
    size_t n = 0;

    for (size_t i = 0; i < s->rte->n_columns; i++)
        s->rte->hidden[i] = true;
    for (size_t i = 0; i < s->n && n < item->alias.columns.n; i++) {
        uint16_t c = s->columns[i];
        uint32_t id = below->table != NULL ? below->table->columns[c].id : (uint32_t)i + 1;

        if (!names_shows_column(&item->table.name, id))
            continue;
        s->rte->hidden[c] = false;
        s->rte->names[c] = item->alias.columns.items[n++].name;
    }
}

/* And then those of the view. False: a column is none of the table's, or stands there twice. */
static bool name_outside(const struct object *view, const struct select_stmt *s, struct shown *io)
{
    uint16_t columns[CATALOG_COLUMNS_MAX];
    struct rte *r = io->rte;

    for (size_t i = 0; i < s->targets.n; i++) {
        const struct expr *e = s->targets.items[i].expr;
        size_t c = 0;

        if (e->kind != EXPR_COLUMN)
            return false;
        while (c < r->n_columns &&
               (r->hidden[c] || strcmp(r->names[c], e->column.names[e->column.n_names - 1]) != 0))
            c++;
        for (size_t k = 0; k < i; k++) {
            if (columns[k] == c)
                return false;
        }
        columns[i] = (uint16_t)c;
    }
    for (size_t i = 0; i < r->n_columns; i++)
        r->hidden[i] = true;
    for (size_t i = 0; i < s->targets.n; i++) {
        r->hidden[columns[i]] = false;
        r->names[columns[i]] = view->view->columns[i].name;
    }
    memcpy(io->columns, columns, s->targets.n * sizeof *columns);
    io->n = s->targets.n;
    return true;
}

/* WHERE of a view's query, over the table's row. */
static enum status bind_view_where(struct binder *b, struct block *k, const struct select_stmt *s,
                                   struct rte *row, struct bx **out, struct err *err)
{
    struct block inside = {.query = k->query, .clause = CLAUSE_WHERE};
    const char *alias = row->alias;

    row->alias = s->from.items[0]->alias.name;
    scope_add_rte(b, &inside, row);
    row->alias = alias;
    return bind_condition(b, &inside, s->where, "WHERE", out, err);
}

/* It says which rows there are to change, and with a check option what new ones must be like. */
static enum status add_view_where(struct binder *b, struct block *k, const struct object *view,
                                  const struct select_stmt *s, struct through how, struct shown *io,
                                  struct err *err)
{
    struct view_condition *checked;
    struct bx *cond;
    enum status st = ST_OK;

    if (how.kind != DML_INSERT) {
        TRY(bind_view_where(b, k, s, io->rte, &cond, err));
        add_conjuncts(b, cond, &k->query->where, &k->query->n_where);
    }
    if (how.kind == DML_DELETE || (!how.cascaded && view->view->check == VIEW_CHECK_NONE))
        return ST_OK;
    checked = arena_zalloc(b->mem, sizeof *checked);
    checked->view = view->name;
    TRY(bind_view_where(b, k, s, io->rte, &checked->cond, err));
    *io->conditions = checked;
    io->conditions = &checked->next;
out:
    return st;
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
    enum status st = ST_OK;

    *out_simple = false;
    TRY(kept_query_parse(view->view, b->mem, &s, err));
    if (why_read_only(s, &(struct query){0}) != NULL)
        return ST_OK;
    item = s->from.items[0];
    below = names_find(b->opts->catalog, NULL, &item->table.name);
    if (below == NULL || below->sequence != NULL)
        return ST_OK;
    *out_simple = true;
    how.cascaded |= view->view->check == VIEW_CHECK_CASCADED;
    if (below->view != NULL)
        TRY(show_view(b, k, below, how, out, out_simple, err));
    else
        TRY(show_table(b, k, below->table, how.alias, out, err));
    if (!*out_simple)
        return ST_OK;
    name_inside(item, below, out);
    if (s->where != NULL)
        TRY(add_view_where(b, k, view, s, how, out, err));
    *out_simple = name_outside(view, s, out);
    TRY(bind_note_access(b, below, out->rte, b->changes, 0, err));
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

enum status bind_through_view(struct binder *b, struct block *k, const struct object *view,
                              const char *alias, struct dml *d, struct rte **out, struct err *err)
{
    struct through how = {.kind = d->kind, .alias = alias != NULL ? alias : view->name};
    struct shown s = {.conditions = &d->view_conditions};
    bool simple;
    enum status st = ST_OK;

    TRY(show_view(b, k, view, how, &s, &simple, err));
    if (!simple)
        return ST_OK;
    TRY(rte_add(k, s.rte, 0, err));
    d->columns = s.columns;
    d->n_columns = s.n;
    *out = s.rte;
out:
    return st;
}
