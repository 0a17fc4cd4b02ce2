/* ALTER VIEW: a view's options, and the defaults of its columns. */
#include <strings.h>

#include "sql/bind/declared.h"
#include "sql/bind/kept.h"
#include "sql/ddl/ddl_int.h"
#include "sql/reject.h"

/* A word, a string or a constant as text; none at all is true. */
static const char *option_text(const struct expr *value, struct arena *mem)
{
    struct bytes text;

    if (value == NULL)
        return "true";
    if (value->kind == EXPR_COLUMN && value->column.n_names == 1)
        return value->column.names[0];
    if (value->kind != EXPR_CONST || value->konst.value.null)
        return "";
    text = datum_text(&value->konst.value, mem);
    return arena_strndup(mem, (const char *)text.ptr, text.len);
}

/* NULL: the name is none of an option that is on or off. */
static bool *flag_of(struct view_def *v, const char *name)
{
    return strcmp(name, "security_barrier") == 0   ? &v->barrier
           : strcmp(name, "security_invoker") == 0 ? &v->invoker
                                                   : NULL;
}

static bool is_check(const struct table_option *o)
{
    return strcmp(o->name.name, "check_option") == 0;
}

static enum status set_option(const struct table_option *o, struct arena *mem, struct view_def *io,
                              struct err *err)
{
    const char *text = option_text(o->value, mem);
    bool *flag = flag_of(io, o->name.name);
    struct datum v;

    if (flag == NULL && !is_check(o))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "unrecognized parameter \"%s\"", o->name.name);
    if (flag != NULL && datum_from_text(TYPE_BOOL, bytes_str(text), mem, &v, NULL) == ST_OK)
        *flag = v.b;
    else if (flag == NULL && strcasecmp(text, "local") == 0)
        io->check = VIEW_CHECK_LOCAL;
    else if (flag == NULL && strcasecmp(text, "cascaded") == 0)
        io->check = VIEW_CHECK_CASCADED;
    else
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "invalid value for %s option \"%s\": %s", flag != NULL ? "boolean" : "enum",
                       o->name.name, text);
    return ST_OK;
}

static enum status given_twice(const struct table_option *o, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "parameter \"%s\" specified more than once", o->name.name);
}

static enum status set_options(struct change *c, const struct table_options *options,
                               struct view_def *io, struct err *err)
{
    struct bind_options opts = ddl_storing_options(c, c->catalog);
    enum status st = ST_OK;

    for (size_t i = 0; i < options->n; i++) {
        for (size_t k = 0; k < i; k++)
            if (strcmp(options->items[k].name.name, options->items[i].name.name) == 0)
                return given_twice(&options->items[i], err);
        TRY(set_option(&options->items[i], c->mem, io, err));
    }
    if (io->check != VIEW_CHECK_NONE)
        TRY(kept_check_writable(&opts, io, err));
out:
    return st;
}

enum status ddl_first_view_options(struct change *c, const struct table_options *options,
                                   struct view_def *io, struct err *err)
{
    for (size_t i = 0; io->check != VIEW_CHECK_NONE && i < options->n; i++)
        if (is_check(&options->items[i]))
            return given_twice(&options->items[i], err);
    return set_options(c, options, io, err);
}

/* Names that are none of an option are not set, so there is nothing to do about them. */
static enum status reset_options(const struct table_options *options, struct view_def *io,
                                 struct err *err)
{
    for (size_t i = 0; i < options->n; i++) {
        const struct table_option *o = &options->items[i];
        bool *flag = flag_of(io, o->name.name);

        if (o->value != NULL)
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "RESET must not include values for parameters");
        if (flag != NULL)
            *flag = false;
        if (is_check(o))
            io->check = VIEW_CHECK_NONE;
    }
    return ST_OK;
}

static enum status set_default(struct change *c, const struct object *view,
                               const struct alter_action *x, struct view_def *io, struct err *err)
{
    const struct bind_options opts = ddl_storing_options(c, c->catalog);
    struct column *column = ddl_own_view_columns(c, io), *end = column + io->n_columns;

    while (column < end && strcmp(column->name, x->name.name) != 0)
        column++;
    if (column == end)
        return reject_no_column_of(x->name.name, view->name, 0, err);
    column->default_sql = NULL;
    if (x->kind == ALTER_DROP_DEFAULT)
        return ST_OK;
    if (x->expr->kind != EXPR_CONST || !x->expr->konst.value.null)
        return ddl_set_default(&(struct building){.c = c}, column, x->expr, err);
    /* NULL overrides the default of a domain. A view's columns do not record their domains, so the
     * parentheses tell the catalog that this default counts. */
    if (view_declared_columns(&opts, view)[column - io->columns].domain != 0)
        column->default_sql = "(NULL)";
    return ST_OK;
}

enum status ddl_alter_view(struct change *c, const struct object *o,
                           const struct alter_table_stmt *s, struct err *err)
{
    struct view_def v;
    enum status st = ST_OK;

    if (o->view == NULL)
        return ddl_wrong_kind(DROP_VIEW, o->name, NULL, err);
    v = *o->view;
    for (const struct alter_action *x = s->actions; x < s->actions + s->n_actions; x++) {
        if (x->kind == ALTER_SET_DEFAULT || x->kind == ALTER_DROP_DEFAULT)
            TRY(set_default(c, o, x, &v, err));
        else if (x->kind == ALTER_SET_OPTIONS && x->options.n > 0)
            TRY(x->resets ? reset_options(&x->options, &v, err)
                          : set_options(c, &x->options, &v, err));
        else
            return ddl_wrong_kind(DROP_TABLE, o->name, NULL, err);
    }
    TRY(ddl_put_view(c, o, &v, err));
out:
    return st;
}
