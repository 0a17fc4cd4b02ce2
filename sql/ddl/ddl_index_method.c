/* What USING and the operator classes of CREATE INDEX mean: an index is ordered or inverted. */
#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/row.h"
#include "sql/catalog/term_class.h"
#include "sql/ddl/ddl_declared.h"
#include "sql/ddl/ddl_extension.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_operator_class.h"
#include "sql/types/multirange.h"

static bool uses(const struct create_index_stmt *s, const char *method)
{
    return s->method != NULL && strcmp(s->method, method) == 0;
}

static enum status unsupported(const struct create_index_stmt *s, const char *what, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "access method \"%s\" does not support %s", s->method, what);
}

enum status ddl_check_index_method(const struct create_index_stmt *s, struct err *err)
{
    if (s->method == NULL || uses(s, "btree") || uses(s, "hash") || uses(s, "brin"))
        return ST_OK;
    if (!uses(s, "gin") && !uses(s, "gist"))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "access method \"%s\" is not supported", s->method);
    for (const struct index_column *col = s->columns; col < s->columns + s->n_columns; col++)
        if (col->desc || col->nulls != NULLS_DEFAULT)
            return unsupported(s, col->desc ? "ASC/DESC options" : "NULLS FIRST/LAST options", err);
    return s->unique ? unsupported(s, "unique indexes", err) : ST_OK;
}

static enum status check_installed(const struct change *c, const struct table *t,
                                   const struct create_index_stmt *s,
                                   const struct index_column *col, enum sql_type type,
                                   const struct extension *e, struct err *err)
{
    if (e == NULL || extension_installed(c->catalog, e) != NULL)
        return ddl_check_extension_use(c, t, e, err);
    if (col->opclass == NULL)
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                      "data type %s has no default operator class for access method \"%s\"",
                      type_called(type).s, s->method);
    else
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                      "operator class \"%s\" does not exist for access method \"%s\"", col->opclass,
                      s->method);
    return err_hint(err, "Run CREATE EXTENSION %s.", e->name);
}

static bool names_gist_trigrams(const struct create_index_stmt *s, const struct index_column *col)
{
    return uses(s, "gist") && col->opclass != NULL && strcmp(col->opclass, "gist_trgm_ops") == 0;
}

static enum status choose_class(const struct change *c, const struct table *t,
                                const struct create_index_stmt *s, const struct index_column *col,
                                enum sql_type type, uint8_t *out, struct err *err)
{
    bool is_default = col->opclass == NULL || (type == TYPE_HSTORE && uses(s, "gist") &&
                                               strcmp(col->opclass, "gist_hstore_ops") == 0);
    enum term_class class = is_default                    ? term_class_default(type)
                            : names_gist_trigrams(s, col) ? TERMS_TRIGRAM
                                                          : term_class_named(col->opclass);
    enum status st;

    if (col->opclass != NULL && class == TERMS_NONE) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "operator class \"%s\" is not supported for access method \"%s\"",
                      col->opclass, s->method);
        return err_hint(err,
                        "See docs/sql/types-and-objects.md. For a scalar column, name no class.");
    }
    TRY(check_installed(c, t, s, col, type, term_class_extension(class), err));
    TRY(term_class_check(class, type, err));
    *out = (uint8_t) class;
out:
    return st;
}

static enum status check_ordered(const struct change *c, const struct table *t,
                                 const struct create_index_stmt *s, const struct index_column *col,
                                 const struct column *column, struct err *err)
{
    if (row_check_key_type(column, err) != ST_OK)
        return err == NULL ? ST_REJECT : err_position(err, col->pos);
    if (!uses(s, "gist") && !uses(s, "brin"))
        return ddl_check_operator_class(col->opclass, column->type, s->unique, err);
    if (!uses(s, "gist") || col->opclass != NULL)
        return ST_OK;
    if (!type_is_range(column->type) && !type_is_multirange(column->type))
        return check_installed(c, t, s, col, column->type, extension_named("btree_gist"), err);
    if (col->op == NULL)
        ddl_notice(c->env, SQLSTATE_FEATURE_NOT_SUPPORTED, "NOTICE",
                   "an index of ranges serves comparisons, but not overlap or containment");
    return ST_OK;
}

/* Release 0.1.0 made an ordered index of every USING hash. That remains so for the definitions that
 * a hash index cannot serve, and at cluster version 1. */
static enum status choose_hash(const struct change *c, const struct create_index_stmt *s,
                               const struct table *t, struct index *io, struct err *err)
{
    struct txn_patience how = ddl_patience(c->env);
    struct err why;
    enum status st;

    if (s->unique || s->include.n > 0 || io->n_parts > 1 || io->parts[0].dir != KEY_ASC ||
        place_rows(c->catalog, t) != NULL)
        return ST_OK;
    st = cluster_require(c->env->space, FEATURE_INVERTED_INDEXES, &how, &why);
    if (st == ST_OK)
        io->classes[0] = TERMS_HASH;
    else if (st == ST_REJECT && strcmp(why.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0)
        st = ST_OK;
    else if (err != NULL)
        *err = why;
    return st;
}

enum status ddl_choose_classes(const struct change *c, const struct create_index_stmt *s,
                               const struct table *t, struct index *io, struct err *err)
{
    bool inverted = uses(s, "gin");
    enum status st = ST_OK;

    for (size_t i = 0; i < io->n_parts; i++)
        inverted |= names_gist_trigrams(s, &s->columns[i]) ||
                    (uses(s, "gist") && (t->columns[io->parts[i].column].type == TYPE_TSVECTOR ||
                                         t->columns[io->parts[i].column].type == TYPE_HSTORE));
    if (inverted && s->include.n > 0)
        return unsupported(s, "included columns", err);
    for (size_t i = 0; i < io->n_parts; i++) {
        const struct column *column = &t->columns[io->parts[i].column];

        TRY(inverted ? choose_class(c, t, s, &s->columns[i], column->type, &io->classes[i], err)
                     : check_ordered(c, t, s, &s->columns[i], column, err));
    }
    if (uses(s, "hash") && io->exclusion == NULL)
        TRY(choose_hash(c, s, t, io, err));
    TRY(ddl_declare_index(c, s, t, io, err));
out:
    return st;
}
