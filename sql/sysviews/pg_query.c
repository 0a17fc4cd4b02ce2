/*
 * A view's query as pg_get_viewdef() writes it: every column with its table, a line for each, casts as they are bound.
 *
 * The tree says how the query is written, its bound form what the expressions are. What neither tells (a natural join, or one with an alias, say) makes
 * the whole text the one that is kept.
 */
#include "base/arena_array.h"
#include "base/text.h"
#include "sql/bind/citext_limits.h"
#include "sql/bind/citext_operators.h"
#include "sql/bind/kept.h"
#include "sql/catalog/names.h"
#include "sql/expr/expr_rule.h"
#include "sql/func/func_array.h"
#include "sql/func/func_record.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/type_spelling.h"

enum { DEEPER = 8 }; /* blanks before the lines of an inner query */

/* A query that is being printed, inside others: no two relations that can be seen from one place have one name. */
struct scope {
    const struct scope *outer;
    const struct query *q;
    const char **names; /* of its relations */
};

struct printer {
    const struct pg_text_source *from;
    struct rule_text text; /* its lines are DEEPER than the query's */
    int indent;
    const struct scope *scope;
    bool failed;
};

static void print_query(struct printer *p, const struct select_stmt *s, const struct query *q,
                        const struct column *names, bool named);

static void put(struct printer *p, const char *s)
{
    buf_put(p->text.buf, s, strlen(s));
}

static bool is_taken(const struct scope *s, const char *name, size_t n_own)
{
    size_t n = n_own;

    for (; s != NULL; s = s->outer, n = s == NULL ? 0 : s->q->n_rtes)
        for (size_t i = 0; i < n; i++)
            if (strcmp(s->names[i], name) == 0)
                return true;
    return false;
}

static void name_relations(struct printer *p, struct scope *s)
{
    s->names = arena_alloc(p->from->mem, (s->q->n_rtes + 1) * sizeof *s->names);
    for (size_t i = 0; i < s->q->n_rtes; i++) {
        const char *alias = s->q->rtes[i]->alias;

        s->names[i] = alias;
        for (int k = 1; is_taken(s, s->names[i], i); k++)
            s->names[i] =
                names_with_suffix(alias, arena_printf(p->from->mem, "_%d", k), p->from->mem);
    }
}

/* Of a variable. */
static const char *table_name(void *arg, const struct bx *var)
{
    struct printer *p = arg;
    const struct scope *s = p->scope;

    for (unsigned up = 0; s != NULL && up < var->var.level; up++)
        s = s->outer;
    for (size_t i = 0; s != NULL && i < s->q->n_rtes; i++) {
        const struct rte *r = s->q->rtes[i];

        if (var->var.slot < r->slot || var->var.slot >= r->slot + r->n_columns)
            continue;
        /* A column that USING has merged may lack the domain that this name would give it. */
        p->failed |= var->decl.domain == 0 && r->decls[var->var.slot - r->slot].domain != 0;
        return s->names[i];
    }
    p->failed |= var->var.level > 0 && var->var.table == NULL; /* an outer query's aggregate */
    return var->var.table;
}

/* A new line, so many blanks further in than the query. */
static void line(struct printer *p, int blanks, const char *word)
{
    rule_trim(p->text.buf);
    put(p, "\n");
    for (int i = 0; i < p->indent + blanks; i++)
        put(p, " ");
    put(p, word);
}

static void put_expr(struct printer *p, const struct bx *e, bool implicit)
{
    p->text.implicit = implicit;
    rule_print(e, &p->text);
}

static void put_all(struct printer *p, struct bx **conds, size_t n)
{
    struct bx all = {.kind = BX_AND, .type = TYPE_BOOL, .list = {conds, n}};

    put_expr(p, n == 1 ? conds[0] : &all, false);
}

static void deepen(struct printer *p, int blanks)
{
    p->indent += blanks;
    p->text.indent = p->indent + DEEPER;
}

static void inner_query(struct printer *p, const struct select_stmt *s, const struct query *q,
                        bool named)
{
    deepen(p, DEEPER);
    print_query(p, s, q, NULL, named);
    deepen(p, -DEEPER);
}

static void print_subquery(void *arg, const struct bx *e)
{
    struct printer *p = arg;

    inner_query(p, e->subquery->ast->subquery.select, e->subquery->query, false);
}

/* FROM */

struct walk {
    const struct query *q;
    size_t next; /* relations stand in the order in which they are written */
    const struct select_stmt *s;
};

static bool is_in_using(const struct from_item *item, const char *name)
{
    if (item->kind != FROM_JOIN)
        return false;
    for (size_t i = 0; i < item->join.using.n; i++) {
        if (strcmp(item->join.using.items[i].name, name) == 0)
            return true;
    }
    return is_in_using(item->join.left, name) || is_in_using(item->join.right, name);
}

/* Would a column of this name get in the way, although all names are printed with their tables? */
static bool is_name_taken(const struct walk *w, const struct ident_list *aliases, const char *name)
{
    bool taken = false;

    for (size_t i = 0; i < aliases->n; i++)
        taken |= strcmp(aliases->items[i].name, name) == 0;
    for (size_t i = 0; i < w->s->from.n; i++)
        taken |= is_in_using(w->s->from.items[i], name);
    return taken;
}

/* Returns the aliases of a relation's columns, without those that only kept an unused column away
 * from a bare name. A query that is created from the printed text would not have them. */
static struct ident_list needed_aliases(const struct printer *p, const struct walk *w,
                                        const struct ident_list *all, const struct rte *r)
{
    struct ident_list own = {ARENA_COPY(p->from->mem, all->items, all->n, 0), all->n};
    size_t n = 0, at = 0;
    const struct column *columns = r->object != NULL ? object_columns(r->object, &n) : NULL;
    bool needed = n == 0;

    for (size_t i = 0; i < n && at < own.n; i++) {
        if (columns[i].hidden)
            continue;
        if (!r->want[i] && !is_name_taken(w, all, columns[i].name))
            own.items[at].name = columns[i].name;
        needed |= strcmp(own.items[at++].name, columns[i].name) != 0;
    }
    return needed ? own : (struct ident_list){0};
}

static void put_names(struct printer *p, const struct rte *r)
{
    put(p, "(");
    for (size_t i = 0; i < r->n_columns; i++) {
        put(p, i > 0 ? ", " : "");
        deparse_ident(p->text.buf, r->names[i]);
    }
    put(p, ")");
}

static void print_call(struct printer *p, const struct from_item *item, const struct rte *r,
                       const char *alias)
{
    p->failed |= r->n_calls > 1 || item->func.rows_from || item->alias.types != NULL ||
                 !rule_is_call(r->calls[0]);
    put(p, item->func.lateral ? "LATERAL " : "");
    put_expr(p, r->calls[0], true);
    put(p, r->ordinality ? " WITH ORDINALITY " : " ");
    deparse_ident(p->text.buf, alias);
    put_names(p, r);
}

static void print_leaf(struct printer *p, const struct walk *w, const struct from_item *item,
                       const struct rte *r, const char *alias)
{
    const struct ident_list columns = needed_aliases(p, w, &item->alias.columns, r);
    const char *name = r->object != NULL ? r->object->name
                       : r->with != NULL ? r->with->name
                       : r->virt != NULL ? r->virt->name
                                         : NULL;

    if (item->kind == FROM_FUNC) {
        print_call(p, item, r, alias);
        return;
    }
    if (item->kind == FROM_SUBQUERY) {
        put(p, item->subquery.lateral ? "LATERAL (" : "(");
        inner_query(p, item->subquery.select, r->query, true);
        put(p, ") ");
    } else if (r->object != NULL) {
        put(p, item->table.only ? "ONLY " : "");
        put(p, names_show(p->from->catalog, p->from->env->path, r->object, p->from->mem));
    } else {
        if (r->virt != NULL && strcmp(r->virt->schema, "pg_catalog") != 0)
            put(p, arena_printf(p->from->mem, "%s.", r->virt->schema));
        deparse_ident(p->text.buf, name);
    }
    if (name != NULL && strcmp(name, alias) == 0 && columns.n == 0)
        return;
    put(p, name != NULL ? " " : "");
    deparse_ident(p->text.buf, alias);
    for (size_t i = 0; i < columns.n; i++) {
        put(p, i == 0 ? "(" : ", ");
        deparse_ident(p->text.buf, columns.items[i].name);
    }
    put(p, columns.n > 0 ? ")" : "");
}

static void print_from(struct printer *p, const struct from_item *item, const struct jtree *j,
                       struct walk *w);

static void print_join_end(struct printer *p, const struct from_item *item, const struct jtree *j)
{
    bool pretty = p->text.pretty;

    if (item->join.using.n > 0) {
        put(p, " USING (");
        for (size_t i = 0; i < item->join.using.n; i++) {
            put(p, i > 0 ? ", " : "");
            deparse_ident(p->text.buf, item->join.using.items[i].name);
        }
        put(p, ")");
    } else if (j->n_conds > 0) {
        put(p, pretty ? " ON " : " ON (");
        put_all(p, j->conds, j->n_conds);
        put(p, pretty ? "" : ")");
    }
}

static void print_join(struct printer *p, const struct from_item *item, const struct jtree *j,
                       struct walk *w)
{
    static const char *const words[] = {[JOIN_INNER] = "JOIN ",
                                        [JOIN_CROSS] = "CROSS JOIN ",
                                        [JOIN_LEFT] = "LEFT JOIN ",
                                        [JOIN_RIGHT] = "RIGHT JOIN ",
                                        [JOIN_FULL] = "FULL JOIN "};
    bool turned = item->join.join == JOIN_RIGHT, pretty = p->text.pretty;
    bool inside = pretty && item->join.right->kind == FROM_JOIN;

    p->failed |= item->join.natural || item->alias.name != NULL || item->join.using_alias != NULL;
    put(p, pretty ? "" : "(");
    print_from(p, item->join.left, j->parts[turned], w);
    line(p, 5, words[item->join.join]);
    put(p, inside ? "(" : "");
    print_from(p, item->join.right, j->parts[!turned], w);
    put(p, inside ? ")" : "");
    print_join_end(p, item, j);
    put(p, pretty ? "" : ")");
}

static void print_from(struct printer *p, const struct from_item *item, const struct jtree *j,
                       struct walk *w)
{
    size_t i = w->next;

    p->failed |= item->kind == FROM_TABLE && item->table.sample != NULL;
    if (item->kind == FROM_JOIN) {
        print_join(p, item, j, w);
        return;
    }
    w->next++;
    print_leaf(p, w, item, w->q->rtes[i], p->scope->names[i]);
}

/* SELECT */

/* A set operation casts ARRAY[...] as a whole, but a written cast would be applied to each item.
 * So that cast is left out, as in PostgreSQL, and the text is printed the same once it is loaded. */
static const struct bx *shown_target(const struct bx *e)
{
    const bool is_implied = e->kind == BX_CAST && e->cast.context != CAST_EXPLICIT;
    const struct bx *arg = is_implied ? e->cast.arg : e;

    return arg->kind == BX_FUNC && arg->func.func == &func_array_of ? arg : e;
}

/* named: others know the columns by their names, also where nobody has given them one. */
static void print_targets(struct printer *p, const struct query *q, const struct column *names,
                          bool named)
{
    for (size_t i = 0; i < q->n_visible; i++) {
        const struct bx *e = shown_target(q->targets[i]);
        const char *name = names != NULL ? names[i].name : q->names[i];
        const char *own = e->kind == BX_VAR ? e->var.name : named ? NULL : "?column?";

        put(p, i > 0 ? "," : "");
        if (e->kind == BX_CASE) /* which begins a line by itself */
            ;
        else if (i > 0)
            line(p, 4, "");
        else
            put(p, " ");
        put_expr(p, e, true);
        /* Without a cast, t.* would mean the columns of t. */
        if (e->kind == BX_FUNC && func_makes_row(e->func.func) && !e->func.args[1]->konst.null)
            put(p, arena_printf(p->from->mem, "::%s", type_spelling(e->type, -1, p->from->mem)));
        if (own != NULL && !e->decl.is_written && strcmp(own, name) == 0)
            continue;
        put(p, " AS ");
        deparse_ident(p->text.buf, name);
    }
}

/* In parentheses wherever it could be read otherwise. A constant goes by its place among the targets: an integer would be taken for
 * such a place, and in grouping sets it matters which target is the key. */
static void put_key(struct printer *p, const struct query *q, const struct bx *e)
{
    bool closed = e->kind == BX_VAR || (e->kind == BX_FUNC && func_makes_row(e->func.func)) ||
                  (!p->text.pretty && !rule_is_call(e));
    size_t place = 0, start = p->text.buf->len;

    if (e->kind == BX_CONST && (e->type == TYPE_INT4 || q->n_sets > 0)) {
        while (place < q->n_visible && q->targets[place] != e)
            place++;
        p->failed |= place == q->n_visible;
        put(p, arena_printf(p->from->mem, "%zu", place + 1));
        return;
    }
    put(p, closed ? "" : "(");
    put_expr(p, e, true);
    /* These types print constants without a cast, which would be refused as keys. */
    if (e->kind == BX_CONST && (e->type == TYPE_BOOL || e->type == TYPE_NUMERIC) &&
        memchr(p->text.buf->ptr + start, ':', p->text.buf->len - start) == NULL)
        put(p, e->type == TYPE_BOOL ? "::boolean" : "::numeric");
    put(p, closed ? "" : ")");
}

static void print_tail(struct printer *p, const struct query *q, bool by_number)
{
    for (size_t i = 0; i < q->n_order; i++) {
        const struct order_item *o = &q->order[i];

        if (i == 0)
            line(p, 2, "ORDER BY ");
        else
            put(p, ", ");
        if (by_number)
            put(p, arena_printf(p->from->mem, "%u", o->target + 1));
        else
            put_key(p, q, q->targets[o->target]);
        put(p, o->desc ? " DESC" : "");
        if (o->nulls_first != o->desc)
            put(p, o->nulls_first ? " NULLS FIRST" : " NULLS LAST");
    }
    if (q->offset != NULL) {
        line(p, 1, "OFFSET ");
        put_expr(p, q->offset, false);
    }
    if (q->limit != NULL) {
        line(p, 1, "LIMIT ");
        put_expr(p, q->limit, false);
    }
}

/* Whatever they were written as. */
static void put_sets(struct printer *p, const struct query *q)
{
    for (size_t s = 0; s < q->n_sets; s++) {
        bool any = false;

        put(p, s == 0 ? "GROUPING SETS ((" : ", (");
        for (size_t i = 0; i < q->n_group_keys; i++) {
            if ((q->sets[s] >> i & 1) == 0)
                continue;
            put(p, any ? ", " : "");
            put_key(p, q, q->group_keys[i]);
            any = true;
        }
        put(p, ")");
    }
    put(p, q->n_sets > 0 ? ")" : "");
}

static void print_select(struct printer *p, const struct select_stmt *s, const struct query *q,
                         const struct column *names, bool named)
{
    struct walk w = {q, 0, s};

    put(p, q->distinct ? " SELECT DISTINCT" : " SELECT");
    print_targets(p, q, names, named);
    for (size_t i = 0; i < s->from.n; i++) {
        if (i == 0)
            line(p, 3, "FROM ");
        else
            put(p, ",");
        if (i > 0)
            line(p, 4, "");
        print_from(p, s->from.items[i], q->from->parts[i], &w);
    }
    if (q->n_where > 0) {
        line(p, 2, "WHERE ");
        put_all(p, q->where, q->n_where);
    }
    if (q->n_group_keys > 0 || q->n_sets > 0)
        line(p, 2, "GROUP BY ");
    else if (s->group_by.n > 0) /* it makes one row, even without an aggregate */
        line(p, 2, "GROUP BY ()");
    put_sets(p, q);
    for (size_t i = 0; q->n_sets == 0 && i < q->n_group_keys; i++) {
        put(p, i > 0 ? ", " : "");
        put_key(p, q, q->group_keys[i]);
    }
    if (q->having != NULL) {
        line(p, 1, "HAVING ");
        put_expr(p, q->having, false);
    }
}

static void print_values(struct printer *p, const struct query *q, const struct column *names)
{
    for (size_t c = 0; names != NULL && c < q->n_visible; c++) /* VALUES has no aliases */
        p->failed |= strcmp(q->names[c], names[c].name) != 0;
    put(p, " VALUES ");
    for (size_t r = 0; r < q->n_rows; r++) {
        put(p, r > 0 ? ", (" : "(");
        for (size_t c = 0; c < q->n_visible; c++) {
            put(p, c > 0 ? "," : "");
            put_expr(p, q->rows[r][c], false);
        }
        put(p, ")");
    }
}

static bool has_tail(const struct select_stmt *s)
{
    return s->order_by.n > 0 || s->limit != NULL || s->offset != NULL || s->with.n > 0;
}

static void print_setop(struct printer *p, const struct select_stmt *s, const struct query *q,
                        const struct column *names, bool named)
{
    static const char *const words[] = {"UNION", "INTERSECT", "EXCEPT"};
    bool apart = s->right->kind == SELECT_SETOP && !s->right->regrouped;

    p->failed |= has_tail(s->left) || has_tail(s->right) ||
                 (s->left->kind == SELECT_SETOP && s->left->setop != s->setop);
    print_query(p, s->left, q->left, names, named);
    line(p, 0, words[s->setop]);
    put(p, s->setop_all ? " ALL" : "");
    put(p, apart ? " (" : "");
    deepen(p, apart ? DEEPER : 0);
    line(p, 0, "");
    print_query(p, s->right, q->right, names, false);
    deepen(p, apart ? -DEEPER : 0);
    if (apart)
        line(p, 0, ")");
}

static void print_with(struct printer *p, const struct with_clause *with, const struct query *q)
{
    put(p, with->recursive ? " WITH RECURSIVE " : " WITH ");
    for (size_t i = 0; i < with->n; i++) {
        const struct cte *c = &with->items[i];
        const struct with_query *w = i < q->n_withs ? q->withs[i] : NULL;

        /* One that is bound out of order, or more than once. */
        p->failed |= w == NULL || strcmp(w->name, c->name.name) != 0 || q->n_withs != with->n ||
                     c->materialized != CTE_DEFAULT || w->dml != NULL || w->n_tracking > 0;
        if (p->failed)
            return;
        put(p, i > 0 ? ", " : "");
        deparse_ident(p->text.buf, w->name);
        for (size_t k = 0; k < c->columns.n; k++) {
            put(p, k > 0 ? ", " : "(");
            deparse_ident(p->text.buf, c->columns.items[k].name);
        }
        put(p, c->columns.n > 0 ? ") AS (" : " AS (");
        deepen(p, DEEPER);
        line(p, 0, "");
        if (w->step != NULL) {
            print_query(p, c->stmt->select->left, w->query, NULL, true);
            line(p, 0, w->distinct ? "UNION" : "UNION ALL");
            line(p, 0, "");
            print_query(p, c->stmt->select->right, w->step, NULL, false);
        } else {
            print_query(p, c->stmt->select, w->query, NULL, true);
        }
        line(p, 0, ")");
        deepen(p, -DEEPER);
    }
    line(p, 0, "");
}

static void print_query(struct printer *p, const struct select_stmt *s, const struct query *q,
                        const struct column *names, bool named)
{
    struct scope scope = {.outer = p->scope, .q = q};

    p->failed |= s->distinct == DISTINCT_ON || s->locking.n > 0 || s->with_ties || s->n_windows > 0;
    name_relations(p, &scope);
    p->scope = &scope;
    if (s->with.n > 0)
        print_with(p, &s->with, q);
    if (p->failed)
        ; /* nobody will read on */
    else if (s->kind == SELECT_VALUES)
        print_values(p, q, named ? names : NULL);
    else if (s->kind == SELECT_SETOP)
        print_setop(p, s, q, names, named);
    else
        print_select(p, s, q, names, named);
    if (!p->failed)
        print_tail(p, q, s->kind != SELECT_PLAIN);
    p->scope = scope.outer;
}

/* For binding a text that has been printed for this session. Bare names mean what they do there, but
 * qualified ones need no USAGE on their schemas, since every role may read a definition. */
static const struct func_env *reading_env(const struct pg_text_source *from)
{
    struct func_env *env = ARENA_COPY(from->mem, from->env, 1, 0);
    const struct search_path *own = env->path;
    struct search_path *path;
    const char **schemas;

    env->user = NULL;
    if (env->style != NULL) { /* NULL in a stored array is a null value */
        struct text_style *style = ARENA_COPY(from->mem, env->style, 1, 0);

        style->no_array_nulls = false;
        env->style = style;
    }
    if (own == NULL)
        return env;
    env->path = path = arena_alloc(from->mem, sizeof *path);
    schemas = arena_alloc(from->mem, (own->n + 1) * sizeof *schemas);
    *path = (struct search_path){.schemas = schemas, .database = own->database};
    for (size_t i = 0; i < own->n; i++) {
        if (names_check_usage(from->catalog, own, own->schemas[i], NULL) == ST_OK)
            schemas[path->n++] = own->schemas[i];
    }
    return env;
}

/* False: it has something that is not printed in this way. */
static bool print_view(const struct pg_text_source *from, const char *sql, const struct view_def *v,
                       struct buf *out)
{
    struct bind_options opts = {
        .catalog = from->catalog, .env = reading_env(from), .mem = from->mem, .as_written = true};
    struct func_env env = *from->env;
    struct printer p = {.from = from, .text = {.buf = out, .env = &env, .pretty = from->pretty}};
    struct stmt_list list;
    struct bound bound;

    env.enums = NULL; /* labels get their names together with the types */

    if (strstr(sql, " OVER ") != NULL ||
        sql_parse(bytes_str(sql), from->mem, &list, NULL) != ST_OK || list.n != 1 ||
        bind_stmt(&opts, list.items[0], &bound, NULL) != ST_OK)
        return false;
    deepen(&p, 0);
    p.text.table = table_name;
    p.text.subquery = print_subquery;
    p.text.arg = &p;
    p.text.failed = &p.failed;
    print_query(&p, list.items[0]->select, bound.query, v->columns, true);
    return !p.failed;
}

/* Each pass over a view takes about as much memory as creating it did, so only its text is kept. */
static const char *shown_query(const struct pg_text_source *from, const struct view_def *v)
{
    const struct arena_mark mark = arena_mark(from->mem);
    struct buf text = {0};

    buf_put_str(&text, kept_query_show(from->catalog, from->env, v, from->mem));
    arena_cut(from->mem, &mark);
    return buf_finish(&text, from->mem);
}

/* Prints `v` from the query of `shown`, which is `v` or a copy without its columns' names. */
static bool try_print(const struct pg_text_source *from, const struct view_def *shown,
                      const struct view_def *v, struct buf *out)
{
    const struct arena_mark mark = arena_mark(from->mem);
    const bool is_printed = print_view(from, shown_query(from, shown), v, out);

    arena_cut(from->mem, &mark);
    return is_printed;
}

static const char *view_as_written(const struct pg_text_source *from, const struct view_def *v)
{
    const char *sql = shown_query(from, v);
    struct stmt_list list;

    if (sql_parse(bytes_str(sql), from->mem, &list, NULL) != ST_OK ||
        !citext_qualify(from->catalog, reading_env(from), list.items[0], from->mem) ||
        !citext_fits_nesting(list.items[0]->select, from->mem))
        return sql;
    return deparse_select(list.items[0]->select, from->mem);
}

const char *pg_view_text(const struct pg_text_source *from, const struct view_def *v)
{
    struct view_def unnamed = *v;
    struct buf out = {0};
    const char *text = NULL;
    bool is_printed;

    unnamed.n_columns = 0; /* their names are put where they belong */
    is_printed = try_print(from, &unnamed, v, &out);
    if (!is_printed && strstr(v->sql, "VALUES") != NULL) { /* it needs a query around it for them */
        buf_reset(&out);
        is_printed = try_print(from, v, v, &out);
    }
    if (is_printed)
        text = names_show_types(
            from->catalog, from->env->path,
            arena_printf(from->mem, "%.*s;", (int)out.len, (const char *)out.ptr), from->mem);
    if (text == NULL ||
        pg_text_is_unloadable(text, v->sql, true, from->mem)) /* pg_dump cuts the ; off */
        text = arena_printf(from->mem, " %s;", view_as_written(from, v));
    buf_fini(&out);
    return text;
}

/* Conditions of policies */

/* Outside subqueries, columns stand without their table. */
static const char *policy_table_name(void *arg, const struct bx *var)
{
    const struct printer *p = arg;

    return p->scope->outer == NULL ? NULL : table_name(arg, var);
}

/* The stored query goes on using the names that the table and its columns had at first. */
static void use_current_name(void *arg, const struct bx *e, unsigned level)
{
    const struct rte *r = arg;
    struct bx *own = (struct bx *)(uintptr_t)e; /* bound only to be printed */

    if (e->kind == BX_VAR && e->var.level == level && e->var.slot - r->slot < r->n_columns &&
        strcmp(e->var.name, r->names[e->var.slot - r->slot]) == 0)
        own->var.name = r->table->columns[e->var.slot - r->slot].name;
    if (e->kind == BX_FUNC && func_makes_row(e->func.func) && !e->func.args[1]->konst.null &&
        bytes_eq(e->func.args[1]->konst.s, bytes_str(r->alias)))
        own->func.args[1]->konst.s = bytes_str(r->table->name);
}

static bool print_condition(const struct pg_text_source *from, const struct stmt *query,
                            struct buf *out)
{
    struct bind_options opts = {
        .catalog = from->catalog, .env = reading_env(from), .mem = from->mem, .as_written = true};
    struct func_env env = *from->env;
    struct printer p = {.from = from, .text = {.buf = out, .env = &env, .pretty = from->pretty}};
    struct scope scope = {0};
    struct bound bound;
    const char *name;

    env.enums = NULL; /* labels get their names together with the types */
    if (bind_stmt(&opts, query, &bound, NULL) != ST_OK)
        return false;
    query_walk(bound.query, use_current_name, bound.query->rtes[0]);
    name = bound.query->rtes[0]->table->name;
    scope = (struct scope){.q = bound.query, .names = &name};
    p.scope = &scope;
    deepen(&p, -DEEPER);
    p.text.table = policy_table_name;
    p.text.subquery = print_subquery;
    p.text.arg = &p;
    p.text.failed = &p.failed;
    if (bound.query->n_where == 0)
        put(&p, "true");
    else
        put_all(&p, bound.query->where, bound.query->n_where);
    return !p.failed;
}

/* Returns false unless the query can be bound. */
static bool find_own_columns(const struct pg_text_source *from, const struct stmt *query,
                             struct bind_uses *out, size_t *out_n)
{
    struct bind_options opts = {
        .catalog = from->catalog, .env = reading_env(from), .mem = from->mem, .as_written = true};
    struct bound bound;

    *out = (struct bind_uses){0};
    *out_n = 0;
    opts.uses = out;
    if (bind_stmt(&opts, query, &bound, NULL) != ST_OK)
        return false;
    for (const struct bind_column_use *u = out->columns; u != NULL; u = u->next)
        ++*out_n;
    return true;
}

/* Gives a policy's table and its columns the names of today, in place of aliases. Returns false if
 * a subquery has taken one of these names, or the former one is still needed. */
static bool use_current_names(const struct pg_text_source *from, const struct table *t,
                              struct stmt *query)
{
    struct bind_uses uses;
    size_t before, after;

    if (!find_own_columns(from, query, &uses, &before))
        return false;
    for (const struct bind_column_use *u = uses.columns; u != NULL; u = u->next) /* our own tree */
        ((struct expr *)(uintptr_t)u->at)->column =
            (struct expr_column){2, .names = {t->name, u->column->name}};
    query->select->from.items[0]->alias = (struct alias){0};
    return find_own_columns(from, query, &uses, &after) && after == before;
}

/* The condition as it was written. If the table has aliases, a subquery provides them. */
static void put_written_condition(struct buf *out, const struct table *t,
                                  const struct select_stmt *s, struct arena *mem)
{
    const struct alias *alias = &s->from.items[0]->alias;

    if (alias->name == NULL) {
        buf_printf(out, "%s", deparse_expr(s->where, mem));
        return;
    }
    buf_printf(out, "EXISTS (SELECT 1 FROM (SELECT ");
    deparse_ident(out, t->name);
    buf_printf(out, ".*) AS ");
    deparse_ident(out, alias->name);
    for (size_t i = 0; i < alias->columns.n; i++) {
        buf_printf(out, "%s", i == 0 ? "(" : ", ");
        deparse_ident(out, alias->columns.items[i].name);
    }
    buf_printf(out, "%s WHERE %s)", alias->columns.n > 0 ? ")" : "", deparse_expr(s->where, mem));
}

/* `query` is parsed from `sql`. */
static void put_as_written(const struct pg_text_source *from, const struct table *t,
                           const char *sql, struct stmt *query, struct buf *out)
{
    struct stmt_list copy;

    if (query->select->from.items[0]->alias.name != NULL &&
        sql_parse(bytes_str(sql), from->mem, &copy, NULL) == ST_OK &&
        use_current_names(from, t, copy.items[0]))
        query = copy.items[0];
    (void)citext_qualify(from->catalog, reading_env(from), query,
                         from->mem); /* it is printed either way */
    put_written_condition(out, t, query->select, from->mem);
}

const char *pg_policy_condition_text(const struct pg_text_source *from, const struct table *t,
                                     const struct view_def *condition)
{
    const char *sql = kept_query_show(from->catalog, from->env, condition, from->mem), *text = NULL;
    struct stmt_list list;
    struct buf out = {0};

    if (sql_parse(bytes_str(sql), from->mem, &list, NULL) != ST_OK)
        return sql;
    if (strstr(sql, " OVER ") == NULL && print_condition(from, list.items[0], &out))
        text = names_show_types(from->catalog, from->env->path, buf_finish(&out, from->mem),
                                from->mem);
    buf_fini(&out);
    if (text != NULL && !pg_text_is_unloadable(text, sql, false, from->mem))
        return text;
    put_as_written(from, t, sql, list.items[0], &out);
    return names_show_types(from->catalog, from->env->path, buf_finish(&out, from->mem), from->mem);
}
