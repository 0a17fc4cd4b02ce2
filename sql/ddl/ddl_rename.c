/* ALTER TABLE and ALTER INDEX: which way a statement goes, and new names. */
#include "base/check.h"
#include "sql/catalog/names.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/ddl/ddl_declared.h"
#include "sql/ddl/ddl_matview.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/ddl/ddl_restate.h"
#include "sql/parse/ast_walk.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"
#include "sql/reject.h"

enum { LOCKED_ROWS = 10000 };

static enum status duplicate(const char *name, struct err *err)
{
    return reject_relation_exists(name, 0, err);
}

/* Of an index, and so of its constraint. */
static enum status rename_index(struct change *c, const struct table *t, const struct index *ix,
                                const char *name, struct err *err)
{
    struct table *copy = table_copy(c, t, 0);
    const struct index_move move = {t->schema, t->id, ix->name, .to_name = name};
    enum status st;

    if (index_name_taken(c, NULL, name))
        return duplicate(name, err);
    if (ix->constraint && ddl_constraint_name_free(t, name, err) != ST_OK)
        return ST_REJECT;
    ((struct index *)(uintptr_t)&copy->indexes[ix - t->indexes])->name = name; /* our own copy */
    st = put_table(c, copy, err);
    return st == ST_OK ? ddl_follow_index_names(c, move, err) : st;
}

/* Tables and indexes share their names: either statement renames either. */
static enum status rename_relation(struct change *c, const struct alter_table_stmt *s,
                                   struct err *err)
{
    const char *name = s->actions[0].new_name;
    const struct index *ix;
    const struct object *o = ddl_find(c, &s->table);
    const struct table *t =
        o != NULL ? NULL : names_find_index(c->catalog, c->env->env->path, &s->table, &ix);
    struct table *copy;

    if (t != NULL)
        return rename_index(c, t, ix, name, err);
    if (name_taken(c, NULL, name))
        return duplicate(name, err);
    copy = table_copy(c, o->table, 0);
    copy->name = name;
    return put_table(c, copy, err);
}

struct renaming {
    const char *from, *to;
};

static void rename_mention(void *arg, struct expr_column *c)
{
    const struct renaming *r = arg;

    if (strcmp(c->names[0], r->from) == 0)
        c->names[0] = r->to;
}

static enum status rename_in_sql(struct change *c, struct renaming r, const char **io_sql,
                                 struct err *err)
{
    struct expr *e;
    enum status st = sql_parse_kept_expr(*io_sql, c->mem, &e, err);

    if (st == ST_OK) {
        expr_each_column(e, rename_mention, &r);
        *io_sql = deparse_expr(e, c->mem);
    }
    return st;
}

static enum status rename_column(struct change *c, const struct table *t,
                                 const struct alter_action *x, struct err *err)
{
    struct renaming r = {x->name.name, x->new_name};
    int column = table_column(t, r.from);
    struct table *copy = table_copy(c, t, 0);
    struct column *columns = arena_alloc(c->mem, t->n_columns * sizeof *columns);
    struct constraint *constraints =
        arena_alloc(c->mem, (t->n_constraints + 1) * sizeof *constraints);
    enum status st = ST_OK;

    if (column < 0)
        return reject_no_column(r.from, 0, err);
    if (table_column(t, r.to) >= 0)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_COLUMN,
                       "column \"%s\" of relation \"%s\" already exists", r.to, t->name);
    TRY(ddl_check_name_free(c, t->id, t->columns[column].id, err));
    memcpy(columns, t->columns, t->n_columns * sizeof *columns);
    columns[column].name = r.to;
    copy->columns = columns;
    for (size_t i = 0; i < t->n_columns; i++) {
        if (columns[i].generated_sql != NULL)
            TRY(rename_in_sql(c, r, &columns[i].generated_sql, err));
        if (columns[i].computed_sql != NULL)
            TRY(rename_in_sql(c, r, &columns[i].computed_sql, err));
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        constraints[i] = t->constraints[i];
        if (constraints[i].kind == CONSTRAINT_CHECK)
            TRY(rename_in_sql(c, r, &constraints[i].check_sql, err));
    }
    copy->constraints = constraints;
    ddl_name_computed(c, copy);
    TRY(put_table(c, copy, err));
out:
    return st;
}

static enum status rename_constraint(struct change *c, const struct table *t,
                                     const struct alter_action *x, struct err *err)
{
    const struct constraint *k = table_constraint(t, x->name.name);
    const struct index *ix = table_index(t, x->name.name);
    struct table *copy = table_copy(c, t, 0);
    struct constraint *constraints =
        arena_alloc(c->mem, (t->n_constraints + 1) * sizeof *constraints);
    enum status st = ST_OK;

    if (k == NULL && (ix == NULL || !ix->constraint))
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "constraint \"%s\" for table \"%s\" does not exist", x->name.name, t->name);
    if (k == NULL)
        return rename_index(c, t, ix, x->new_name, err);
    TRY(ddl_constraint_name_free(t, x->new_name, err));
    memcpy(constraints, t->constraints, t->n_constraints * sizeof *constraints);
    constraints[k - t->constraints].name = x->new_name;
    copy->constraints = constraints;
    TRY(put_table(c, copy, err));
out:
    return st;
}

static enum status rename_in_tree(struct change *c, const struct table *t,
                                  const struct alter_action *x, struct err *err)
{
    enum status st = x->kind == ALTER_RENAME_COLUMN ? rename_column(c, t, x, err)
                                                    : rename_constraint(c, t, x, err);

    for (size_t i = 0; st == ST_OK && t->partitioning != NULL && i < t->partitioning->n; i++) {
        st = ddl_check_member_owner(c, ddl_member(c, t, i), err);
        if (st == ST_OK)
            st = rename_in_tree(c, ddl_member(c, t, i), x, err);
    }
    return st;
}

/* Columns and checks have the same names in all tables of a tree of partitions. */
static enum status rename_part(struct change *c, const struct table *t,
                               const struct alter_table_stmt *s, struct err *err)
{
    const struct alter_action *x = &s->actions[0];
    const struct constraint *k = table_constraint(t, x->name.name);
    bool is_column = x->kind == ALTER_RENAME_COLUMN;

    if (!is_column && (k == NULL || k->kind != CONSTRAINT_CHECK))
        return rename_constraint(c, t, x, err);
    if (is_column ? t->partition_of != 0 && table_column(t, x->name.name) >= 0 : k->parent_id != 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "cannot rename inherited %s \"%s\"", is_column ? "column" : "constraint",
                       x->name.name);
    if (s->table.only && t->partitioning != NULL && t->partitioning->n > 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "\"%s\" must be renamed in the partitions too", x->name.name);
    return rename_in_tree(c, t, x, err);
}

/* What the statement names. *out stays NULL if it need not be there, and is not; an index counts for its new name only. */
static enum status find_relation(struct change *c, const struct alter_table_stmt *s,
                                 const struct table **out, struct err *err)
{
    const struct object *o = ddl_find(c, &s->table);
    enum status st = ddl_check_schema(c->catalog, &s->table, err);
    const struct index *ix;

    *out = o != NULL ? o->table : NULL;
    if (*out != NULL)
        c->schema = o->schema;
    if (*out != NULL)
        return ST_OK;
    if (st == ST_OK &&
        (o != NULL || names_find_index(c->catalog, c->env->env->path, &s->table, &ix) != NULL)) {
        if (s->actions[0].kind == ALTER_RENAME && o == NULL)
            *out = names_find_index(c->catalog, c->env->env->path, &s->table, &ix);
        else
            st = reject_not_a_table(s->table.name, 0, err);
        return st;
    }
    if (s->if_exists) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "relation \"%s\" does not exist, skipping",
                   s->table.name);
        return ST_OK;
    }
    if (st != ST_OK)
        return st;
    return reject_at(err, s->table.pos, SQLSTATE_UNDEFINED_TABLE, "relation \"%s\" does not exist",
                     s->table.name);
}

/* A statement, and whether it can be left to a job. */
struct request {
    const struct alter_table_stmt *s;
    size_t
        *rows_left; /* that may be asked under a lock; NULL: all. 0 afterwards: there were more */
};

static bool names_a_column(const struct alter_table_stmt *s)
{
    for (size_t i = 0; i < s->n_actions; i++) {
        if (s->actions[i].kind == ALTER_ADD_COLUMN || s->actions[i].kind == ALTER_RENAME_COLUMN)
            return true;
    }
    return false;
}

static enum status change_alter(struct change *c, const void *arg, struct err *err)
{
    const struct request *q = arg;
    const struct alter_table_stmt *s = q->s;
    const struct alter_action *x = &s->actions[0];
    const struct object *o = ddl_find(c, &s->table);
    const struct index *ix;
    const struct table *t;
    enum status st;

    if (x->kind == ALTER_ATTACH_INDEX)
        return ddl_attach_index(c, s, err);
    if (o == NULL && x->kind == ALTER_SET_OPTIONS && x->options.n > 0 && s->n_actions == 1 &&
        (t = names_find_index(c->catalog, c->env->env->path, &s->table, &ix)) != NULL) {
        c->schema = t->schema;
        return ddl_alter_index_options(c, t, ix, x, err);
    }
    if (o != NULL && s->index && x->kind == ALTER_SET_OPTIONS)
        return reject_at(err, s->table.pos, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not an index",
                         o->name);
    if (o != NULL && ddl_check_matview_alter(o, s, err) != ST_OK)
        return ST_REJECT;
    if (o != NULL && ((o->view != NULL && x->kind == ALTER_RENAME_COLUMN) ||
                      ((o->view != NULL || o->sequence != NULL) && x->kind == ALTER_RENAME)))
        return ddl_rename(
            c,
            &(struct rename_stmt){
                .kind = DROP_TABLE, .name = s->table, .column = x->name.name, .to = x->new_name},
            err);
    if (o != NULL && (o->view != NULL || s->view))
        return ddl_alter_view(c, o, s, err);
    st = find_relation(c, s, &t, err);
    if (st != ST_OK || t == NULL)
        return st;
    c->schema = t->schema;
    if (names_a_column(s) && (st = ddl_list_known_fields(c, o, err)) != ST_OK)
        return st;
    if (s->actions[0].kind == ALTER_RENAME)
        return rename_relation(c, s, err);
    if (x->kind == ALTER_RENAME_COLUMN || x->kind == ALTER_RENAME_CONSTRAINT)
        return rename_part(c, t, s, err);
    if (x->kind == ALTER_ATTACH_PARTITION || x->kind == ALTER_DETACH_PARTITION)
        return ddl_attach_or_detach(c, t, x, err);
    if (q->rows_left != NULL)
        *q->rows_left = LOCKED_ROWS;
    return ddl_alter_tree(c, t, s, ddl_job_can_verify(c, t, x) ? q->rows_left : NULL, err);
}

/* Only asks rows or converts a column, and is alone: a job can do that in a large table, while others write. */
static bool fits_job(const struct ddl_env *env, const struct alter_table_stmt *s)
{
    const struct alter_action *x = &s->actions[0];

    if (env->jobs == NULL || env->txn != NULL || s->n_actions > 1)
        return false;
    if (x->kind == ALTER_ADD_CONSTRAINT || x->kind == ALTER_TYPE)
        return true;
    return x->kind == ALTER_SET_NOT_NULL || x->kind == ALTER_VALIDATE_CONSTRAINT;
}

/* ADD UNIQUE by itself is an index by another name, made while others write. */
static enum status add_key(const struct ddl_env *env, const struct alter_table_stmt *s,
                           enum index_role role, tstamp *out_ts, struct err *err)
{
    const struct table_constraint *con = &s->actions[0].constraint;
    struct create_index_stmt ix = {.unique = true,
                                   .name = con->name,
                                   .table = s->table,
                                   .options = con->options,
                                   .include = con->include,
                                   .pos = con->pos};
    struct index_column columns[CATALOG_KEY_PARTS_MAX];
    struct expr exprs[CATALOG_KEY_PARTS_MAX];

    for (size_t c = 0; c < con->columns.n; c++) {
        exprs[c] = (struct expr){.kind = EXPR_COLUMN, .pos = con->columns.items[c].pos};
        exprs[c].column.n_names = 1;
        exprs[c].column.names[0] = con->columns.items[c].name;
        columns[c] = (struct index_column){.expr = &exprs[c], .pos = exprs[c].pos};
    }
    ix.columns = columns;
    ix.n_columns = con->columns.n;
    return ddl_create_index(env, &ix, role, out_ts, err);
}

/* An exclusion constraint that is added alone is built online, like an index. */
static enum status add_exclusion(const struct ddl_env *env, const struct alter_table_stmt *s,
                                 tstamp *out_ts, struct err *err)
{
    struct create_index_stmt ix = *s->actions[0].constraint.exclusion;

    ix.name = s->actions[0].constraint.name;
    ix.table = s->table;
    return ddl_create_index(env, &ix, INDEX_EXCLUSION, out_ts, err);
}

static enum status alter_column(const struct ddl_env *env, const struct alter_table_stmt *s,
                                enum alter_kind kind, const struct ident *column, struct err *err)
{
    struct alter_action x = {.kind = kind, .name = *column};
    struct alter_table_stmt one = {.table = s->table, .actions = &x, .n_actions = 1};
    struct request q = {.s = &one};
    uint64_t job = 0;
    tstamp ts;
    enum status st = ST_OK;

    if (kind == ALTER_DROP_NOT_NULL)
        return ddl_change(env, change_alter, &q, NULL, &ts, err);
    TRY(ddl_change(env, ddl_verify_action, &one, &job, &ts, err));
    TRY(ddl_wait(env, job, err));
out:
    return st;
}

/* Which columns of the key may be NULL. */
struct nullable {
    const struct alter_table_stmt *s;
    bool *columns;
};

static enum status note_nullable(struct change *c, const void *arg, struct err *err)
{
    const struct nullable *n = arg;
    const struct object *o = ddl_find(c, &n->s->table);
    const struct table *t = o == NULL ? NULL : o->table;
    const struct ident_list *names = &n->s->actions[0].constraint.columns;

    (void)err;
    for (size_t i = 0; t != NULL && i < names->n && i < CATALOG_KEY_PARTS_MAX; i++) {
        int column = table_column(t, names->items[i].name);

        n->columns[i] = column >= 0 && !t->columns[column].not_null;
    }
    return ST_OK;
}

/* The primary key holds already, so the statement has succeeded whatever becomes of this. */
static void order_by_key(const struct ddl_env *env, const struct alter_table_stmt *s)
{
    uint64_t job = 0;
    struct err why;
    tstamp ts;

    if (ddl_change(env, ddl_order_by_key, &s->table, &job, &ts, &why) != ST_OK ||
        ddl_wait(env, job, &why) != ST_OK)
        ddl_notice(
            env, SQLSTATE_OK, "WARNING",
            "table \"%s\" has its primary key, but its rows are not stored in that order: %s",
            s->table.name, why.msg);
}

/* Adds the key of a large table. If one pass cannot do that, jobs make its columns NOT NULL, build
 * a unique index that is called the primary key, and move the rows there. */
static enum status add_primary_key(const struct ddl_env *env, const struct alter_table_stmt *s,
                                   tstamp *out_ts, struct err *err)
{
    const struct ident_list *names = &s->actions[0].constraint.columns;
    bool nullable[CATALOG_KEY_PARTS_MAX] = {false};
    struct nullable n = {s, nullable};
    tstamp ts;
    bool done;
    enum status st = ST_OK;

    TRY(ddl_try_key_in_one_pass(env, s, &done, out_ts, err));
    if (done)
        return ST_OK;
    TRY(ddl_change(env, note_nullable, &n, NULL, &ts, err));
    for (size_t i = 0; i < names->n; i++) {
        if (nullable[i])
            TRY(alter_column(env, s, ALTER_SET_NOT_NULL, &names->items[i], err));
    }
    st = add_key(env, s, INDEX_PRIMARY, out_ts, err);
    if (st == ST_OK)
        order_by_key(env, s);
    for (size_t i = 0; st != ST_OK && i < names->n; i++) {
        if (nullable[i])
            (void)alter_column(env, s, ALTER_DROP_NOT_NULL, &names->items[i], NULL); /* as it was */
    }
out:
    return st;
}

/* Few rows are asked at once, under a lock; many by a job. */
static enum status change_or_verify(const struct ddl_env *env, const struct alter_table_stmt *s,
                                    tstamp *out_ts, struct err *err)
{
    size_t rows_left = LOCKED_ROWS;
    struct request q = {s, fits_job(env, s) ? &rows_left : NULL};
    uint64_t job = 0;
    enum status st = ddl_change(env, change_alter, &q, &job, out_ts, err);

    if (st == ST_OK)
        return ddl_wait(env, job, err);
    if (st != ST_REJECT || rows_left > 0)
        return st;
    if (s->actions[0].kind == ALTER_ADD_CONSTRAINT &&
        s->actions[0].constraint.kind == TABLE_PRIMARY_KEY)
        return add_primary_key(env, s, out_ts, err);
    TRY(ddl_change(env, ddl_verify_action, s, &job, out_ts, err));
    TRY(ddl_wait(env, job, err));
out:
    return st;
}

static bool repeats_name(const struct ident_list *names)
{
    for (size_t i = 0; i < names->n; i++) {
        for (size_t k = 0; k < i; k++) {
            if (strcmp(names->items[k].name, names->items[i].name) == 0)
                return true;
        }
    }
    return false;
}

enum status ddl_alter_table(const struct ddl_env *env, const struct alter_table_stmt *s,
                            tstamp *out_ts, struct err *err)
{
    const struct table_constraint *con = &s->actions[0].constraint;
    enum status st = ST_OK;
    struct err why;

    if (s->actions[0].kind == ALTER_REINDEX)
        return ddl_reindex(env, s, out_ts, err);
    if (s->view || s->matview || s->n_actions > 1 || s->actions[0].kind != ALTER_ADD_CONSTRAINT ||
        (con->kind != TABLE_UNIQUE && con->kind != TABLE_EXCLUDE) ||
        con->columns.n > CATALOG_KEY_PARTS_MAX || repeats_name(&con->columns))
        return change_or_verify(env, s, out_ts, err);
    TRY(ddl_check_options(con->exclusion != NULL ? "EXCLUDE" : "UNIQUE", &con->options, err));
    st = con->exclusion != NULL ? add_exclusion(env, s, out_ts, &why)
                                : add_key(env, s, INDEX_UNIQUE, out_ts, &why);
    if (s->if_exists && st == ST_REJECT &&
        (strcmp(why.sqlstate, SQLSTATE_UNDEFINED_TABLE) == 0 ||
         strcmp(why.sqlstate, SQLSTATE_INVALID_SCHEMA_NAME) == 0)) {
        ddl_notice(env, SQLSTATE_OK, "NOTICE", "relation \"%s\" does not exist, skipping",
                   s->table.name);
        return ST_OK;
    }
    if (st != ST_OK && err != NULL)
        *err = why;
out:
    return st;
}
