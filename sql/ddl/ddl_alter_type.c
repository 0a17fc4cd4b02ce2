/* ALTER TABLE ... ALTER COLUMN ... TYPE. */
#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/kept.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/declared_options.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/row.h"
#include "sql/catalog/term_class.h"
#include "sql/catalog/trigger.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/ddl/ddl_cascade.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_operator_class.h"
#include "sql/ddl/ddl_policy.h"
#include "sql/parse/parse.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/type_name.h"
#include "sql/types/type_ops.h"
#include "sql/types/type_spelling.h"
#include "txn/admin/version.h"

/* Can the bytes of rows and keys stay as they are? */
static bool same_bytes(const struct column *c, enum sql_type type, int32_t typmod)
{
    bool was_text = c->type == TYPE_TEXT || c->type == TYPE_VARCHAR;

    if (c->type == TYPE_NUMERIC && type == TYPE_NUMERIC)
        return typmod == -1 || typmod == c->typmod ||
               (c->typmod != -1 && type_numeric_scale(typmod) == type_numeric_scale(c->typmod) &&
                type_numeric_precision(typmod) >= type_numeric_precision(c->typmod));
    if (was_text && (type == TYPE_TEXT || type == TYPE_VARCHAR))
        return typmod == -1 || (c->typmod != -1 && typmod >= c->typmod);
    if (c->type == TYPE_INT2 || c->type == TYPE_INT4)
        return type == TYPE_INT8 || type == TYPE_INT4 || type == c->type;
    return type == c->type && typmod == c->typmod;
}

/* A column's length or precision is applied to its default afterwards, and goes with the old type.
 * But it decides how an interval is read, and bare char and bit mean a length of 1. */
static int32_t literal_typmod(const struct column *c)
{
    enum sql_type type = type_is_array(c->type) ? type_item_of(c->type) : c->type;

    return type == TYPE_INTERVAL || type == TYPE_BPCHAR || type == TYPE_BIT ? c->typmod : -1;
}

/* The default keeps its own type, and its text: read as a new one, its names would be looked for again. A literal without a type was read as one
 * of the column's old type. */
static enum status retype_default(struct alter *a, struct column *c, const struct column *old,
                                  struct err *err)
{
    struct arena *mem = a->b.c->mem;
    struct bind_options opts = {.catalog = a->b.c->named, .env = a->b.c->env->env, .mem = mem};
    struct expr *e;
    struct bx *value;
    struct err why;
    enum status st = ST_OK;

    if (c->default_sql == NULL)
        return ST_OK;
    TRY(sql_parse_kept_expr(c->default_sql, mem, &e, err));
    if (e->kind == EXPR_CONST && e->konst.value.type == TYPE_UNKNOWN)
        c->default_sql = arena_printf(mem, "CAST(%s AS %s)", c->default_sql,
                                      type_spelling(old->type, literal_typmod(old), mem));
    if (bind_column_default(&opts, c, &value, &why) != ST_OK)
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "default for column \"%s\" cannot be cast automatically to type %s", c->name,
                       type_name_format(c->type, -1, mem));
out:
    return st;
}

static enum status retype_missing(struct alter *a, struct column *c)
{
    struct datum *v;

    if (c->missing == NULL)
        return ST_OK;
    v = arena_alloc(a->b.c->mem, sizeof *v);
    *v = *c->missing;
    v->type = c->type;
    c->missing = v;
    return ST_OK;
}

/* The types on both sides of each foreign key must still go together. */
static enum status retype_foreign(struct alter *a, struct err *err)
{
    struct change *c = a->b.c;
    const struct table *t = a->b.t;
    enum status st = ST_OK;

    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct constraint *k = &t->constraints[i];

        if (k->foreign != NULL)
            TRY(ddl_check_foreign_types(k, t, alter_table_now(a, k->foreign->parent), c->mem, err));
    }
    for (size_t i = 0; i < t->n_references; i++) {
        const struct table *child = alter_table_now(a, t->references[i].child);
        const struct constraint *k = table_constraint_by_id(child, t->references[i].constraint);

        if (k != NULL && !t->references[i].inherited) /* NULL: this statement has dropped it */
            TRY(ddl_check_foreign_types(k, child, t, c->mem, err));
    }
out:
    return st;
}

enum status ddl_refuse_view_column(const struct change *c, const struct table *t,
                                   const struct column *column, struct err *err)
{
    for (const struct ref_link *l = refs_to(c->catalog, t->id); l != NULL; l = l->next) {
        const struct object *o = l->from;

        if (l->ref->column != column->id || (l->ref->part != PART_QUERY && o->trigger == NULL))
            continue;
        if (o->policy != NULL) {
            (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                          "cannot alter type of a column used in a policy definition");
            return err_detail(err, "%s depends on column \"%s\"", ddl_show_policy(c, o),
                              column->name);
        }
        if (o->trigger != NULL) {
            (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                          "cannot alter type of a column used in a trigger definition");
            return err_hint(err, "Drop trigger %s first.", trigger_name(o));
        }
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot alter type of a column used by a view or rule");
        return err_detail(err, "rule _RETURN on %s %s depends on column \"%s\"",
                          object_is_matview(o) ? "materialized view" : "view", ddl_show_name(c, o),
                          column->name);
    }
    return ST_OK;
}

static enum status refuse_source(struct alter *a, const struct column *c, struct err *err)
{
    const struct table *t = a->b.t;

    for (const struct ref_link *l = refs_to(a->b.c->catalog, t->id); l != NULL; l = l->next) {
        const struct ref *r = l->ref;
        int at = r->part == PART_GENERATED && r->column == c->id && r->strength == REF_NORMAL
                     ? table_column(t, ddl_part_name(l->from, r))
                     : -1;

        if (at < 0 || t->columns[at].generated_sql == NULL) /* this statement may have dropped it */
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot alter type of a column used by a generated column");
        return err_detail(err, "Column \"%s\" is used by generated column \"%s\".", c->name,
                          t->columns[at].name);
    }
    return ST_OK;
}

enum status alter_type_check(struct alter *a, const struct alter_action *x, struct err *err)
{
    struct change *ch = a->b.c;
    struct bind_options opts = {.catalog = ch->catalog, .env = ch->env->env, .mem = ch->mem};
    struct column *c, to;
    struct bx *value;
    enum status st = ST_OK;

    TRY(alter_find_column(a, x->name.name, &c, err));
    to = *c;
    TRY(ddl_column_type(ch, x->type, &to, err));
    TRY(bind_conversion(&opts, a->old, c, &to, x->expr, &value, err));
out:
    return st;
}

/* An index must be able to order the new type. */
static enum status check_indexes(const struct table *t, const struct column *c, struct err *err)
{
    if (terms_check_column(t, (uint16_t)(c - t->columns), c, err) != ST_OK)
        return ST_REJECT;
    for (size_t i = 0; i < t->n_indexes; i++)
        if (index_has_part(&t->indexes[i], (uint16_t)(c - t->columns)))
            return row_check_key_type(c, err);
    return ST_OK;
}

/* Nothing says which types the classes of gist and brin accept, so a named one keeps its type. */
static enum status check_method(const struct change *ch, const struct index *ix, size_t part,
                                enum sql_type was, enum sql_type type, struct err *err)
{
    const struct extension *e = declared_method_extension(ix, part, type);

    if (index_declared_class(ix, part) != NULL && !index_is_inverted(ix) && type != was)
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "operator class \"%s\" does not accept data type %s",
                       index_declared_class(ix, part), type_called(type).s);
    if (e == NULL || extension_installed(ch->catalog, e) != NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                   "data type %s has no default operator class for access method \"gist\"",
                   type_called(type).s);
}

/* As in PostgreSQL, an index keeps the method and the class that it has named. */
static enum status check_classes(const struct alter *a, const struct column *c, enum sql_type was,
                                 struct err *err)
{
    const struct table *t = a->b.t;
    enum status st = ST_OK;

    for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes; ix++) {
        for (size_t i = 0; ix->declared != NULL && i < ix->n_parts; i++) {
            if (&t->columns[ix->parts[i].column] != c)
                continue;
            TRY(ix->declared->method != NULL
                    ? check_method(a->b.c, ix, i, was, c->type, err)
                    : ddl_check_operator_class(index_declared_class(ix, i), c->type,
                                               index_is_unique(ix), err));
        }
    }
out:
    return st;
}

static enum status bind_text(const struct alter *a, const struct table *t, const struct expr *e,
                             bool of_index, struct bind_uses *uses, struct bx **out,
                             struct err *err)
{
    const struct change *c = a->b.c;
    struct bind_options opts = {
        .catalog = c->catalog, .env = c->env->env, .mem = c->mem, .uses = uses};

    return of_index ? bind_index_expr(&opts, t, e, false, out, err)
                    : bind_check(&opts, t, e, NULL, out, err);
}

/*
 * Sets *out to the text of a check or an index expression for the new types. As in PostgreSQL, it
 * keeps the casts and the types of literals that the old types implied, and may be invalid with
 * those. A text that cannot be printed with them stays as it is.
 */
static enum status keep_meaning(const struct alter *a, const char *sql, bool of_index,
                                const char **out, struct err *err)
{
    const struct change *c = a->b.c;
    const struct table *t = a->b.t;
    struct func_env env = *c->env->env;
    const struct pg_text_source source = {c->catalog, &env, c->mem, false};
    struct bind_uses uses = {0};
    struct expr *plain, *typed;
    struct bx *anew, *kept;
    enum status st = ST_OK;

    env.style = NULL;
    *out = sql;
    if (sql_parse_expr(bytes_str(pg_expr_text(&source, a->old, sql)), c->mem, &typed, NULL) !=
            ST_OK ||
        bind_text(a, a->old, typed, of_index, NULL, &kept, NULL) != ST_OK)
        return ST_OK;
    TRY(bind_text(a, t, typed, of_index, NULL, &kept, err));
    if (sql_parse_kept_expr(sql, c->mem, &plain, NULL) == ST_OK &&
        bind_text(a, t, plain, of_index, NULL, &anew, NULL) == ST_OK && bx_equal(anew, kept))
        return ST_OK;
    TRY(bind_text(a, t, typed, of_index, &uses, &kept, err));
    kept_settle(&uses, c->mem);
    *out = ddl_bare_sql(typed, c->mem);
out:
    if (st == ST_OK || err == NULL)
        return st;
    err->position = 0; /* in a text that nobody has written just now */
    return err_hint(err, "Drop the %s that uses the column, and create it again after the change.",
                    of_index ? "index" : "check constraint");
}

/* Indexes are over what their expressions give for the new type; with other values they are made anew. */
static enum status retype_computed(struct alter *a, const struct column *c, bool same,
                                   struct err *err)
{
    struct table *t = a->b.t;
    const struct column *old, *was = table_find_column(a->old, c->id);
    bool mentions;
    enum status st = ST_OK;

    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].computed_sql == NULL)
            continue;
        TRY(alter_mentions(a, t->columns[i].computed_sql, c->name, &mentions, err));
        if (!mentions)
            continue;
        old = table_find_column(a->old, t->columns[i].id);
        if (old != NULL && was != NULL && c->type != was->type) {
            TRY(keep_meaning(a, old->computed_sql, true, &a->b.columns[i].computed_sql, err));
            ddl_name_computed(a->b.c, t);
        }
        TRY(ddl_retype_computed(a->b.c, t, i, err));
        a->rewrite |= !same;
    }
out:
    return st;
}

/* Comparisons and arithmetic give the same for a wider type of their operands; shifts, casts and functions need not. */
static bool ignores_width(const struct bx *e)
{
    const struct func *f = e->kind == BX_FUNC ? e->func.func : NULL;

    if (e->kind == BX_CAST)
        return e->cast.context == CAST_IMPLICIT && e->type != TYPE_OID;
    return f == NULL || (f->id == 0 && (f->cmp != CMP_NONE ||
                                        (strlen(f->name) == 1 && strchr("+-*/%", f->name[0]))));
}

static bool is_no_integer(void *arg, struct bx **child)
{
    (void)arg;
    return (*child)->kind == BX_CONST || type_ops((*child)->type)->key_class != TYPE_INT8;
}

static void note_width(void *arg, const struct bx *e, unsigned level)
{
    bool *matters = arg;

    (void)level;
    *matters |= (e->kind == BX_FUNC && e->func.func->id != 0) ||
                (!ignores_width(e) && !bx_each(e, is_no_integer, NULL));
}

/* A check must make sense with the new type. Where it may mean something else now, the rows are asked, even if they stay as they are. */
static enum status retype_checks(struct alter *a, const struct column *c, struct err *err)
{
    const struct table *t = a->b.t;
    bool *used = arena_alloc(a->b.c->mem, t->n_columns * sizeof *used);
    struct bx *cond;
    enum status st = ST_OK;

    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].kind != CONSTRAINT_CHECK)
            continue;
        TRY(alter_bind_check(a, &t->constraints[i], used, &cond, err));
        if (used[c - t->columns] && !t->constraints[i].not_valid)
            bx_walk(cond, note_width, &a->ask);
    }
out:
    if (st != ST_OK && err != NULL)
        err->position = 0; /* in a text that nobody has written just now */
    return st;
}

static bool is_retyped(const struct alter *a, const struct column *c)
{
    return c->computed_sql == NULL && c->id < a->old->next_column_id &&
           c->type != a->old->columns[table_column_of_id(a->old, c->id)].type;
}

static enum status keep_checks(struct alter *a, const struct column *c, struct err *err)
{
    struct table *t = a->b.t;
    struct constraint *own = ARENA_COPY(a->b.c->mem, t->constraints, t->n_constraints, 1);
    bool mentions;
    enum status st = ST_OK;

    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct constraint *old = table_constraint_by_id(a->old, own[i].id);

        if (old == NULL || old->kind != CONSTRAINT_CHECK)
            continue;
        TRY(alter_mentions(a, old->check_sql, c->name, &mentions, err));
        if (mentions)
            TRY(keep_meaning(a, old->check_sql, false, &own[i].check_sql, err));
    }
    t->constraints = own;
out:
    return st;
}

enum status alter_types_end(struct alter *a, struct err *err)
{
    const struct table *t = a->b.t;
    bool retyped = false;
    enum status st = ST_OK;

    for (const struct column *c = t->columns; c < t->columns + t->n_columns; c++)
        if (is_retyped(a, c))
            TRY(keep_checks(a, c, err));
    for (const struct column *c = t->columns; c < t->columns + t->n_columns; c++) {
        if (!is_retyped(a, c))
            continue;
        TRY(retype_checks(a, c, err));
        retyped = true;
    }
    if (retyped)
        TRY(retype_foreign(a, err));
out:
    return st;
}

/* Whether USING is absent, the column itself, or only its cast to the new type. */
static bool is_plain_cast(struct change *ch, const struct expr *using, const struct column *c)
{
    struct column cast = *c;
    struct err ignored;

    if (using == NULL)
        return true;
    if (using->kind == EXPR_CAST) {
        if (ddl_column_type(ch, &using->cast.type, &cast, &ignored) != ST_OK ||
            cast.type != c->type)
            return false;
        using = using->cast.arg;
    }
    return using->kind == EXPR_COLUMN &&
           strcmp(using->column.names[using->column.n_names - 1], c->name) == 0;
}

/* Under another collation, indexes and checks may compute other values. */
static bool collation_matters(const struct alter *a, const struct column *was,
                              const struct column *is)
{
    bool computes = table_has_computed(a->old) || a->old->n_constraints > 0;

    if (collation_is_basic(was->collation) && collation_is_basic(is->collation))
        return computes && collation_is_ascii(was->collation) != collation_is_ascii(is->collation);
    for (size_t i = 0; i < a->b.t->n_indexes; i++)
        computes |= index_has_part(&a->b.t->indexes[i], (uint16_t)(is - a->b.columns));
    return computes && was->collation != is->collation;
}

static enum status check_referenced(const struct alter *a, const struct column *c, struct err *err)
{
    const struct table *t = a->b.t;
    unsigned collator;

    if (collation_collator(a->b.c->catalog, c->collation, &collator, err) != ST_OK)
        return ST_REJECT;
    for (size_t i = 0; !collator_is_deterministic(collator) && i < t->n_references; i++) {
        const struct table *child =
            t->references[i].child == t->id
                ? t
                : ddl_latest(a->b.c, catalog_table_by_id(a->b.c->catalog, t->references[i].child));
        const struct constraint *k =
            child != NULL ? table_constraint_by_id(child, t->references[i].constraint) : NULL;

        for (size_t j = 0; k != NULL && j < k->foreign->n; j++) {
            if (k->foreign->parent_columns[j] == c->id)
                return ddl_refuse_referenced_collation(c->name, err);
        }
    }
    return ST_OK;
}

enum status alter_type(struct alter *a, const struct alter_action *x, struct err *err)
{
    struct change *ch = a->b.c;
    struct bind_options opts = {.catalog = ch->catalog, .env = ch->env->env, .mem = ch->mem};
    struct column *c, was;
    struct bx *value;
    bool same;
    enum status st = ST_OK;

    TRY(alter_find_column(a, x->name.name, &c, err));
    for (const struct alter_action *before = a->s->actions; before < x; before++) {
        if (before->kind == ALTER_TYPE && strcmp(before->name.name, x->name.name) == 0)
            return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "cannot alter type of column \"%s\" twice", c->name);
    }
    TRY(refuse_source(a, c, err));
    TRY(ddl_refuse_view_column(ch, a->old, c, err));
    was = *c;
    TRY(ddl_column_type(ch, x->type, c, err));
    TRY(ddl_collate(ch, c->type, x->collation, &c->collation, err));
    a->ask |= c->domain != 0 && c->domain != was.domain;
    if (c->identity != IDENTITY_NONE)
        TRY(alter_retype_identity(a, c, err));
    TRY(check_indexes(a->b.t, c, err));
    TRY(check_classes(a, c, was.type, err));
    TRY(check_referenced(a, c, err));
    same =
        x->expr == NULL && same_bytes(&was, c->type, c->typmod) && !collation_matters(a, &was, c);
    if (same) {
        TRY(retype_missing(a, c));
    } else {
        TRY(bind_conversion(&opts, a->old, &was, c, x->expr, &value, err));
        alter_set_value(a, c, value);
        /* RESTORE ... WITH (replace) must not bring back values from before the conversion. */
        if (!is_plain_cast(ch, x->expr, c) &&
            version_allows(txn_cluster_version(ch->env->space), FEATURE_COLUMN_CONVERSIONS))
            c->n_conversions++;
    }
    TRY(retype_computed(a, c, c->type == was.type || type_ops(c->type)->key_class == TYPE_TEXT,
                        err));
    if (c->type != was.type)
        TRY(retype_default(a, c, &was, err));
out:
    return st;
}
