/* CREATE DOMAIN, ALTER DOMAIN. */
#include "base/arena_array.h"
#include "sql/bind/kept.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/names.h"
#include "sql/catalog/row_type.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_cycles.h"
#include "sql/ddl/ddl_domain_casts.h"
#include "sql/parse/ast_walk.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"
#include "sql/reject.h"

/* A domain that is being made or changed: its checks are our own, with room for more. */
struct work {
    struct change *c;
    const char *name;
    struct domain d;
    struct domain_check *checks;
};

static int find_check(const struct domain *d, const char *name)
{
    for (size_t i = 0; i < d->n_checks; i++) {
        /* Stored names that were generated may be longer than any that a statement can give. */
        if (strncmp(d->checks[i].name, name, CATALOG_NAME_MAX) == 0)
            return (int)i;
    }
    return -1;
}

static const char *free_name(const struct work *w)
{
    const char *name = names_with_suffix(w->name, "_check", w->c->mem);

    for (int i = 1; find_check(&w->d, name) >= 0; i++)
        name = names_with_suffix(w->name, arena_printf(w->c->mem, "_check%d", i), w->c->mem);
    return name;
}

static enum status add_check(struct work *w, const char *name, struct expr *e, bool not_valid,
                             struct err *err)
{
    struct bind_uses uses = {0};
    struct bind_options opts = ddl_storing_options(w->c, w->c->catalog);
    struct expr *copy;
    struct bx *bound;
    enum status st = ST_OK;

    if (name != NULL && find_check(&w->d, name) >= 0)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                       "constraint \"%s\" for domain \"%s\" already exists", name, w->name);
    if (w->d.n_checks == CATALOG_CONSTRAINTS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a domain may have at most %d constraints", CATALOG_CONSTRAINTS_MAX);
    TRY(bind_value_check(&opts, w->d.base, e, &bound, err));
    TRY(kept_copy(e, w->c->mem, &copy, err));
    opts.uses = &uses;
    TRY(bind_value_check(&opts, w->d.base, copy, &bound, err));
    kept_settle(&uses, w->c->mem);
    w->checks[w->d.n_checks] = (struct domain_check){.name = name != NULL ? name : free_name(w),
                                                     .sql = deparse_expr(copy, w->c->mem),
                                                     .not_valid = not_valid};
    w->d.n_checks++;
out:
    return st;
}

static enum status set_default(struct work *w, struct expr *e, struct err *err)
{
    struct bind_options opts = ddl_storing_options(w->c, w->c->catalog);

    return kept_value(&opts, e, w->d.base, w->d.typmod, &w->d.default_sql, err);
}

/* What CREATE DOMAIN says, but for CHECK. */
static enum status add_property(struct work *w, const struct column_constraint *k, bool *io_null,
                                bool *io_default, struct err *err)
{
    if (k->kind == COLUMN_NULL || k->kind == COLUMN_NOT_NULL) {
        if (*io_null && w->d.not_null != (k->kind == COLUMN_NOT_NULL))
            return reject_at(err, k->pos, SQLSTATE_SYNTAX_ERROR,
                             "conflicting NULL/NOT NULL constraints");
        *io_null = true;
        w->d.not_null = k->kind == COLUMN_NOT_NULL;
        return ST_OK;
    }
    if (k->kind == COLUMN_DEFAULT) {
        if (*io_default)
            return reject_at(err, k->pos, SQLSTATE_SYNTAX_ERROR, "multiple default expressions");
        *io_default = true;
        return set_default(w, k->expr, err);
    }
    if (k->kind == COLUMN_UNIQUE || k->kind == COLUMN_PRIMARY_KEY)
        return reject_at(err, k->pos, SQLSTATE_SYNTAX_ERROR, "%s",
                         k->kind == COLUMN_UNIQUE
                             ? "unique constraints not possible for domains"
                             : "primary key constraints not possible for domains");
    return reject_at(err, k->pos, SQLSTATE_SYNTAX_ERROR,
                     "this constraint is not possible for domains");
}

static void work_init(struct work *w, struct change *c, const char *name, const struct domain *d,
                      size_t more)
{
    *w = (struct work){.c = c, .name = name, .d = *d};
    w->checks = ARENA_COPY(c->mem, d->checks, d->n_checks, more + 1);
    w->d.checks = w->checks;
}

static enum status check_depth(const struct catalog *c, const struct domain *d, struct err *err)
{
    int depth = 0;

    for (; d != NULL && depth < DOMAIN_DEPTH_MAX; depth++)
        d = domain_of(c, d->over);
    return depth < DOMAIN_DEPTH_MAX
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "domains cannot be nested more than %d levels deep", DOMAIN_DEPTH_MAX);
}

enum status ddl_create_domain(struct change *c, const struct type_stmt *s, struct err *err)
{
    const struct column_def *def = s->domain;
    struct object o = {.kind = OBJECT_DOMAIN, .version = 1, .name = s->name.name};
    const struct domain *over;
    struct domain d = {0};
    struct named_type base;
    struct work w;
    bool null = false, with_default = false;
    enum status st = ST_OK;

    TRY(ddl_check_new_type(c, &s->name, err));
    TRY(names_type(c->catalog, c->env->env->path, &def->type, &base, err));
    TRY(ddl_check_type_usage(c, named_type_declared(&base), err));
    if ((type_is_record(base.type) && type_user_id(base.type) == 0) ||
        type_array_of(base.type) == type_array_of(TYPE_REFCURSOR) ||
        type_array_of(base.type) == type_array_of(TYPE_TID))
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "\"%s\" is not a valid base type for a domain", type_called(base.type).s);
    over = domain_of(c->catalog, base.domain);
    TRY(check_depth(c->catalog, over, err));
    d.base = base.type;
    d.typmod = base.typmod;
    d.over = base.domain;
    d.collation = base.collation;
    TRY(ddl_collate(c, d.base, def->collation, &d.collation, err));
    d.default_sql = over == NULL || base.domain_items ? NULL : over->default_sql;
    work_init(&w, c, s->name.name, &d, def->n_constraints);
    for (size_t i = 0; i < def->n_constraints; i++) {
        const struct column_constraint *k = &def->constraints[i];

        if (k->kind == COLUMN_CHECK)
            TRY(add_check(&w, k->name, k->expr, false, err));
        else
            TRY(add_property(&w, k, &null, &with_default, err));
    }
    o.domain = &w.d;
    TRY(ddl_make_type(c, &o, err));
out:
    return st;
}

/* Values that are there */

struct renaming {
    const char *to;
};

static void name_column(void *arg, struct expr_column *e)
{
    const struct renaming *r = arg;

    e->names[0] = r->to;
}

static enum status broken(const struct table *t, const struct column *c, struct err *err)
{
    bool null = err != NULL && strcmp(err->sqlstate, SQLSTATE_NOT_NULL_VIOLATION) == 0;

    if (err == NULL || (!null && strcmp(err->sqlstate, SQLSTATE_CHECK_VIOLATION) != 0))
        return ST_REJECT;
    (void)err_set(err, ST_REJECT, null ? SQLSTATE_NOT_NULL_VIOLATION : SQLSTATE_CHECK_VIOLATION,
                  null ? "column \"%s\" of table \"%s\" contains null values"
                       : "column \"%s\" of table \"%s\" contains values that violate the new "
                         "constraint",
                  c->name, t->name);
    return err_table(err, t->schema_name, t->name, c->name, NULL);
}

/* Asks every row as if the table had the constraint, and nothing else. check: NULL is NOT NULL. */
static enum status ask_column(struct change *c, const struct table *t, size_t column,
                              const struct domain_check *check, struct err *err)
{
    struct table asked = *t;
    struct column *columns = arena_alloc(c->mem, t->n_columns * sizeof *columns);
    struct constraint k = {.kind = CONSTRAINT_CHECK};
    struct alter a = {.b = {.c = c, .t = &asked}, .old = t};
    struct renaming r = {t->columns[column].name};
    struct expr *e;
    enum status st = ST_OK;

    memcpy(columns, t->columns, t->n_columns * sizeof *columns);
    for (size_t i = 0; i < t->n_columns; i++) {
        columns[i].domain = 0;
        columns[i].not_null = check == NULL && i == column;
    }
    asked.columns = a.b.columns = columns;
    asked.constraints = &k;
    asked.n_constraints = check != NULL;
    if (check != NULL) {
        TRY(sql_parse_kept_expr(check->sql, c->mem, &e, err));
        expr_each_column(e, name_column, &r);
        k.name = check->name;
        k.check_sql = deparse_expr(e, c->mem);
    }
    st = ddl_ask_rows(&a, err);
    if (st == ST_REJECT)
        st = broken(t, &t->columns[column], err);
out:
    return st;
}

static bool lies_over(const struct change *c, uint32_t domain, uint32_t below)
{
    struct uses *watching = ddl_begin_search(c);
    const struct domain *d = domain_of(c->catalog, domain);

    for (int i = 0; i < DOMAIN_DEPTH_MAX && d != NULL && domain != below; i++) {
        domain = d->over;
        d = domain_of(c->catalog, domain);
    }
    ddl_end_search(c, watching);
    return domain == below;
}

struct field_search {
    const struct change *change;
    uint32_t domain;
    bool found;
};

static void find_field_over(void *arg, const struct column *field)
{
    struct field_search *s = arg;

    s->found |= lies_over(s->change, field->domain, s->domain);
}

/* Does a field of the row type have the domain, at any depth? */
static bool has_field_over(const struct change *c, enum sql_type type, uint32_t domain)
{
    struct uses *watching = ddl_begin_search(c);
    struct field_search s = {c, domain, false};

    row_type_each_field(c->catalog, type, find_field_over, &s);
    ddl_end_search(c, watching);
    return s.found;
}

static enum status ask_tables(struct change *c, uint32_t id, const struct domain_check *check,
                              struct err *err)
{
    /* A restore completes its domains before it loads any rows. */
    if (schema_is_staged(c->catalog, catalog_object_by_id(c->catalog, id)->schema))
        return ST_OK;
    for (size_t i = 0; i < c->catalog->n_tables; i++) {
        const struct table *t = c->catalog->tables[i];

        for (size_t k = 0; k < t->n_columns; k++) {
            bool is_inside = !t->columns[k].hidden && has_field_over(c, t->columns[k].type, id);
            enum status st = ST_OK;

            if (!is_inside && !lies_over(c, t->columns[k].domain, id))
                continue;
            is_inside |= type_is_array(t->columns[k].type) &&
                         !type_is_array(domain_of(c->catalog, id)->base);
            if (is_inside)
                st = err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "cannot alter type \"%s\" because column \"%s.%s\" uses it",
                             catalog_object_by_id(c->catalog, id)->name, t->name,
                             t->columns[k].name);
            else
                st = ask_column(c, t, k, check, err);
            if (st != ST_OK)
                return st;
        }
    }
    return ST_OK;
}

/* ALTER DOMAIN */

static enum status add_constraint(struct work *w, uint32_t id, const struct table_constraint *k,
                                  struct err *err)
{
    enum status st = ST_OK;

    if (k->kind != TABLE_CHECK)
        return reject_at(err, k->pos, SQLSTATE_SYNTAX_ERROR,
                         "only CHECK constraints are possible for domains");
    TRY(add_check(w, k->name, k->expr, k->options.not_valid, err));
    /* NOT DEFERRABLE is how a dump tells that the check was valid: see with_validity(). */
    if (k->options.not_valid && k->options.fixed && !ddl_checks_bodies(w->c))
        ddl_notice(w->c->env, SQLSTATE_WARNING, "WARNING",
                   "check constraint \"%s\" is restored as NOT VALID in domain \"%s\"",
                   w->checks[w->d.n_checks - 1].name, w->name);
    if (!k->options.not_valid)
        TRY(ask_tables(w->c, id, &w->checks[w->d.n_checks - 1], err));
out:
    return st;
}

static enum status no_constraint(const struct work *w, const char *name, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                   "constraint \"%s\" of domain \"%s\" does not exist", name, w->name);
}

static enum status drop_constraint(struct work *w, const struct alter_action *x, struct err *err)
{
    int i = find_check(&w->d, x->name.name);

    if (i >= 0) {
        w->d.n_checks--;
        memmove(&w->checks[i], &w->checks[i + 1], (w->d.n_checks - (size_t)i) * sizeof *w->checks);
        return ST_OK;
    }
    if (!x->if_exists)
        return no_constraint(w, x->name.name, err);
    ddl_notice(w->c->env, SQLSTATE_OK, "NOTICE",
               "constraint \"%s\" of domain \"%s\" does not exist, skipping", x->name.name,
               w->name);
    return ST_OK;
}

/* VALIDATE, RENAME */
static enum status change_constraint(struct work *w, uint32_t id, const struct alter_action *x,
                                     struct err *err)
{
    int i = find_check(&w->d, x->name.name);
    enum status st = ST_OK;

    if (i < 0)
        return no_constraint(w, x->name.name, err);
    if (x->kind == ALTER_VALIDATE_CONSTRAINT) {
        TRY(ask_tables(w->c, id, &w->checks[i], err));
        w->checks[i].not_valid = false;
        return ST_OK;
    }
    if (find_check(&w->d, x->new_name) >= 0)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                       "constraint \"%s\" for domain %s already exists", x->new_name, w->name);
    w->checks[i].name = x->new_name;
out:
    return st;
}

static enum status apply(struct work *w, uint32_t id, const struct alter_action *x, struct err *err)
{
    switch (x->kind) {
    case ALTER_SET_DEFAULT:
        return set_default(w, x->expr, err);
    case ALTER_DROP_DEFAULT:
        w->d.default_sql = NULL;
        return ST_OK;
    case ALTER_SET_NOT_NULL:
        w->d.not_null = true;
        return ask_tables(w->c, id, NULL, err);
    case ALTER_DROP_NOT_NULL:
        w->d.not_null = false;
        return ST_OK;
    case ALTER_ADD_CONSTRAINT:
        return add_constraint(w, id, &x->constraint, err);
    case ALTER_DROP_CONSTRAINT:
        return drop_constraint(w, x, err);
    case ALTER_VALIDATE_CONSTRAINT:
    case ALTER_RENAME_CONSTRAINT:
        return change_constraint(w, id, x, err);
    case ALTER_ADD_COLUMN:
    case ALTER_DROP_COLUMN:
    case ALTER_DROP_EXPRESSION:
    case ALTER_ADD_IDENTITY:
    case ALTER_SET_IDENTITY:
    case ALTER_DROP_IDENTITY:
    case ALTER_TYPE:
    case ALTER_SET_OPTIONS:
    case ALTER_CONSTRAINT:
    case ALTER_ROW_SECURITY:
    case ALTER_TRIGGERS:
    case ALTER_USE_INDEX:
    case ALTER_REINDEX:
    case ALTER_ATTACH_PARTITION:
    case ALTER_DETACH_PARTITION:
    case ALTER_ATTACH_INDEX:
    case ALTER_RENAME:
    case ALTER_RENAME_COLUMN:
        break;
    }
    return err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR,
                   "this ALTER DOMAIN action is not supported");
}

enum status ddl_drop_domain_checks(struct change *c, const struct object *domain, const bool *goes,
                                   struct err *err)
{
    struct object o = *domain;
    struct work w;

    work_init(&w, c, domain->name, domain->domain, 0);
    w.d.n_checks = 0;
    for (size_t i = 0; i < domain->domain->n_checks; i++) {
        if (!goes[i])
            w.checks[w.d.n_checks++] = domain->domain->checks[i];
    }
    o.domain = &w.d;
    return ddl_put_type(c, domain, &o, err);
}

enum status ddl_alter_domain(struct change *c, const struct type_stmt *s, struct err *err)
{
    const struct object *old;
    enum sql_type type = TYPE_UNKNOWN;
    struct work w;
    struct object o;
    enum status st;

    TRY(ddl_find_type(c, &s->name, &type, &old, err));
    if (old == NULL || old->domain == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "%s is not a domain",
                       type_called(type).s);
    work_init(&w, c, old->name, old->domain, 1);
    TRY(apply(&w, old->id, s->action, err));
    o = *old;
    o.domain = &w.d;
    TRY(ddl_put_type(c, old, &o, err));
    if (s->action->kind == ALTER_ADD_CONSTRAINT)
        TRY(ddl_check_binding_cycle(c, &o, err));
    if (s->action->kind == ALTER_ADD_CONSTRAINT || s->action->kind == ALTER_SET_NOT_NULL ||
        s->action->kind == ALTER_VALIDATE_CONSTRAINT)
        TRY(ddl_validate_domain_casts(c, &o, s->action, err));
out:
    return st;
}
