#include "sql/ddl/violation_report.h"

#include <stdio.h>
#include <string.h>

#include "sql/catalog/compatible.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/parse/ast_walk.h"
#include "sql/parse/parse.h"

enum { VALUE_BYTES_MAX = 64, LIST_BYTES_MAX = 1024 }; /* of a value; of all names or all values */

/* Privileges */

static bool may_select(const struct change *c, const struct table *t, const char *column)
{
    const uint32_t role = c->env->env->user->role;
    const struct object *o = catalog_object_by_id(c->catalog, t->id);
    const struct object schema = rights_schema(c->catalog, t->schema);
    const int at = table_column(t, column);

    if (at < 0 || row_security_applies(c->catalog, role, o))
        return false;
    if (!catalog_is_temp(t->id) &&
        (rights_held(c->catalog, role, &schema, false) & RIGHT_USAGE) == 0)
        return false;
    return ((rights_held(c->catalog, role, o, false) |
             rights_on_column(c->catalog, role, o, t->columns[at].id)) &
            RIGHT_SELECT) != 0;
}

/* It goes by the table as it was before the change. A partition can be read through its parents. */
static bool may_read(const struct change *c, uint32_t table, uint32_t column_id)
{
    const struct table *t = catalog_table_by_id(c->catalog, table);
    const struct column *column = t != NULL ? table_find_column(t, column_id) : NULL;

    for (; column != NULL && !column->hidden && t != NULL; t = partition_parent(c->catalog, t)) {
        if (may_select(c, t, column->name))
            return true;
    }
    return false;
}

/* The columns that decide a violation */

static const struct table *target_of(const struct violation_report *r)
{
    return r->pass->target != NULL ? r->pass->target : r->pass->table;
}

static void mark_all(const struct violation_report *r, bool *marks)
{
    for (size_t i = 0; i < r->pass->table->n_columns; i++)
        marks[i] = !r->pass->table->columns[i].hidden;
}

static void mark_input(void *report, struct expr_column *e)
{
    const struct violation_report *r = report;
    int at = table_column(r->pass->table, e->names[e->n_names - 1]);

    if (at >= 0)
        r->inputs[at] = true;
    else /* the whole row, or a field of a column */
        mark_all(r, r->inputs);
}

static void mark_expression(struct violation_report *r, const char *sql);

/* A column that is not stored yet stands for those from which it is computed. */
static void mark_column(struct violation_report *r, const struct column *c)
{
    const struct table *stored = r->pass->table;
    const struct column *was = table_find_column(stored, c->id);

    if (c->computed_sql != NULL)
        mark_expression(r, c->computed_sql);
    else if (was != NULL && !was->hidden)
        r->deciding[was - stored->columns] = true;
    else if (c->generated_sql != NULL)
        mark_expression(r, c->generated_sql);
}

static void mark_named(void *report, struct expr_column *e)
{
    struct violation_report *r = report;
    int at = table_column(target_of(r), e->names[0]);

    if (at >= 0)
        mark_column(r, &target_of(r)->columns[at]);
    else
        mark_all(r, r->deciding);
}

static void mark_expression(struct violation_report *r, const char *sql)
{
    struct arena mem;
    struct expr *e;

    arena_init(&mem, 0);
    if (sql_parse_kept_expr(sql, &mem, &e, NULL) == ST_OK)
        expr_each_column(e, mark_named, r);
    else
        mark_all(r, r->deciding);
    arena_fini(&mem);
}

static void mark_index(struct violation_report *r, const struct index *ix)
{
    for (size_t i = 0; i < ix->n_parts; i++)
        mark_column(r, &target_of(r)->columns[ix->parts[i].column]);
    if (ix->partial)
        mark_column(r, &target_of(r)->columns[ix->where]);
}

/* The build of an index computes the expressions of all indexes, so any of them may have failed. */
static void mark_computed(struct violation_report *r)
{
    const struct table *t = target_of(r);

    for (size_t i = 0; i < t->n_columns; i++)
        if (t->columns[i].computed_sql != NULL)
            mark_column(r, &t->columns[i]);
}

static void find_inputs(struct violation_report *r)
{
    const struct alter_table_stmt *s = r->pass->stmt;

    for (size_t i = 0; s != NULL && i < s->n_actions; i++) {
        if (s->actions[i].kind != ALTER_TYPE)
            continue;
        mark_input(r, &(struct expr_column){1, .names = {s->actions[i].name.name}});
        if (s->actions[i].expr != NULL)
            expr_each_column(s->actions[i].expr, mark_input, r);
    }
}

/* A row is known by its primary key. Without a readable one, all that may be read is shown. */
static void find_identifying(struct violation_report *r)
{
    const struct table *t = r->pass->table;
    const struct index *key = table_primary_key(t);
    bool has_key = key != NULL && key->state == INDEX_PUBLIC;

    for (size_t i = 0; has_key && i < key->n_parts; i++) {
        has_key = r->readable[key->parts[i].column];
        r->identifying[key->parts[i].column] = true;
    }
    if (!has_key)
        memcpy(r->identifying, r->readable, t->n_columns);
}

void violation_report_init(struct violation_report *r, struct change *c,
                           const struct row_pass *pass, const char *relation)
{
    const struct table *t = pass->table;
    struct uses *watching = ddl_begin_search(c);

    *r = (struct violation_report){.c = c,
                                   .pass = pass,
                                   .relation = relation,
                                   .readable = arena_zalloc(c->mem, t->n_columns),
                                   .identifying = arena_zalloc(c->mem, t->n_columns),
                                   .inputs = arena_zalloc(c->mem, t->n_columns),
                                   .deciding = arena_zalloc(c->mem, t->n_columns)};
    for (size_t i = 0; i < t->n_columns; i++) {
        r->readable[i] = may_read(c, t->id, t->columns[i].id);
        r->reads_any |= r->readable[i];
    }
    find_identifying(r);
    find_inputs(r);
    ddl_end_search(c, watching);
}

bool violation_report_is_done(const struct violation_report *r)
{
    return r->c->env->dry_run->has_more_violations || (r->has_hidden && !r->reads_any);
}

/* Entries */

static const char *row_text(const struct violation_report *r, const struct datum *row)
{
    const struct table *t = r->pass->table;
    char names[LIST_BYTES_MAX] = "", values[LIST_BYTES_MAX] = "";

    for (size_t i = 0; i < t->n_columns; i++) {
        if (!r->identifying[i] && !r->deciding[i])
            continue;
        if (names[0] != '\0') {
            shown_text(names, sizeof names, ", ");
            shown_text(values, sizeof values, ", ");
        }
        shown_text(names, sizeof names, t->columns[i].name);
        shown_datum(values, sizeof values, r->c->env->env, &row[i], VALUE_BYTES_MAX);
    }
    return arena_printf(&r->c->env->dry_run->mem, "(%s)=(%s)", names, values);
}

/* Any value of the new row may have come from the inputs of the conversions. */
static void begin_entry(struct violation_report *r)
{
    memcpy(r->deciding, r->inputs, r->pass->table->n_columns);
}

static void add_entry(struct violation_report *r, const struct datum *row, bool is_readable,
                      struct violation v)
{
    struct dry_run *d = r->c->env->dry_run;

    for (size_t i = 0; i < r->pass->table->n_columns; i++)
        is_readable &= !r->deciding[i] || r->readable[i];
    is_readable &= r->reads_any;
    if (!is_readable && r->has_hidden)
        return;
    if (d->violations.n == d->o.violations_max) {
        d->has_more_violations = true;
        return;
    }
    r->has_hidden |= !is_readable;
    *ARRAY_PUSH(&d->violations) = (struct violation){
        .relation = r->relation,
        .row = is_readable ? row_text(r, row) : NULL,
        .sqlstate = arena_strdup(&d->mem, v.sqlstate),
        .constraint = is_readable && v.constraint ? arena_strdup(&d->mem, v.constraint) : NULL,
        .problem = is_readable ? arena_strdup(&d->mem, v.problem)
                               : "at least one row that you may not read violates the change"};
}

/* Adds an entry whose problem is "violates <kind> constraint <name>". */
static void add_broken(struct violation_report *r, const struct datum *row, bool is_readable,
                       const char *kind, struct violation v)
{
    char problem[64 + CATALOG_NAME_MAX];

    (void)snprintf(problem, sizeof problem, "violates %s constraint \"%s\"", kind, v.constraint);
    v.problem = problem;
    add_entry(r, row, is_readable, v);
}

void violation_of_error(struct violation_report *r, const struct datum *row,
                        enum violation_source source, const struct err *why)
{
    const struct table *rules = source == VIOLATION_IN_RULES ? r->pass->rules.table : NULL;
    const bool is_ours = rules != NULL && why->context[0] == '\0' && why->table[0] != '\0';
    const struct constraint *k = is_ours ? table_constraint(rules, why->constraint) : NULL;
    const int column = is_ours ? table_column(rules, why->column) : -1;
    struct violation v = {.sqlstate = why->sqlstate, .problem = why->msg};
    char problem[64 + CATALOG_NAME_MAX];

    begin_entry(r);
    if (k != NULL && k->check_sql != NULL) {
        mark_expression(r, k->check_sql);
        v.constraint = k->name;
        add_broken(r, row, true, "check", v);
        return;
    }
    if (column >= 0) {
        mark_column(r, &rules->columns[column]);
        (void)snprintf(problem, sizeof problem, "has a null value in column \"%s\"", why->column);
        v.problem = problem;
    } else if (r->pass->index != NULL && source == VIOLATION_IN_RULES) {
        mark_index(r, r->pass->index);
    } else if (r->pass->index != NULL && r->pass->stmt == NULL) {
        mark_computed(r);
    } else if (source == VIOLATION_IN_RULES || r->pass->stmt == NULL) {
        mark_all(r, r->deciding);
    }
    add_entry(r, row, true, v);
}

void violation_of_key(struct violation_report *r, const struct datum *row, const struct index *ix)
{
    const bool excludes = ix->exclusion != NULL;
    const char *sqlstate = excludes ? SQLSTATE_EXCLUSION_VIOLATION : SQLSTATE_UNIQUE_VIOLATION;

    begin_entry(r);
    mark_index(r, ix);
    add_broken(r, row, true, excludes ? "exclusion" : "unique",
               (struct violation){.sqlstate = sqlstate, .constraint = ix->name});
}

void violation_of_reference(struct violation_report *r, const struct datum *row,
                            const struct constraint *k)
{
    const struct foreign_key *fk = k->foreign;
    bool reads_parent = true;

    begin_entry(r);
    for (size_t i = 0; i < fk->n; i++) {
        mark_column(r, table_find_column(target_of(r), fk->columns[i]));
        reads_parent &= may_read(r->c, fk->parent, fk->parent_columns[i]);
    }
    add_broken(
        r, row, reads_parent, "foreign key",
        (struct violation){.sqlstate = SQLSTATE_FOREIGN_KEY_VIOLATION, .constraint = k->name});
}
