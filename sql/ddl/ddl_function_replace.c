#include "sql/ddl/ddl_function_replace.h"

#include "base/text.h"
#include "sql/bind/refs.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/parse/find_word.h"

static bool same_outputs(const struct function_def *a, const struct function_def *b)
{
    size_t n = function_count(a, function_arg_goes_out), k = 0;

    if (n <= 1 && function_count(b, function_arg_goes_out) <= 1 && !a->procedure)
        return true;
    if (n != function_count(b, function_arg_goes_out))
        return false;
    for (size_t i = 0; i < a->n_args; i++) {
        if (!function_arg_goes_out(&a->args[i]))
            continue;
        while (!function_arg_goes_out(&b->args[k]))
            k++;
        if (!same_text(a->args[i].name, b->args[k].name) ||
            !function_types_equal(&a->args[i].type, &b->args[k++].type))
            return false;
    }
    return true;
}

static bool is_variadic(const struct function_arg *a)
{
    return a->mode == MODE_VARIADIC;
}

/* The name of the column that a function with one result has in FROM; NULL: the function's. */
static const char *result_name(const struct function_def *f)
{
    for (size_t i = 0; i < f->n_args; i++) {
        if (function_arg_goes_out(&f->args[i]))
            return f->args[i].name;
    }
    return NULL;
}

/* Stored calls are bound again from their text, which spells out both. */
static enum status check_stored_calls(const struct change *c, const struct object *old,
                                      const struct function_def *f, struct err *err)
{
    bool in_arguments =
        function_count(old->function, is_variadic) != function_count(f, is_variadic);
    bool in_result = !same_text(result_name(old->function), result_name(f));

    for (const struct ref_link *l = in_arguments || in_result ? refs_to(c->catalog, old->id) : NULL;
         l != NULL; l = l->next) {
        bool is_query = l->ref->part == PART_QUERY && l->ref->form == REF_CALL;

        if (!(in_arguments ? l->ref->form != REF_OID : is_query))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot change %s of function \"%s\" because %s \"%s\" calls it",
                      in_arguments ? "the VARIADIC parameter" : "the name of the result", old->name,
                      object_noun(l->from), l->from->name);
        return err_hint(err, "Drop the caller first, and create it again in the same transaction.");
    }
    return ST_OK;
}

enum status ddl_check_replacement(const struct change *c, const struct object *old,
                                  const struct function_def *f, struct err *err)
{
    const struct function_def *was = old->function;
    const struct function_arg *a;

    if (was->procedure != f->procedure || (was->aggregate == NULL) != (f->aggregate == NULL)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "cannot change routine kind");
        return err_detail(err, "\"%s\" is %s %s.", old->name, was->aggregate != NULL ? "an" : "a",
                          function_kind_name(was));
    }
    if (!function_types_equal(&was->result, &f->result) || was->gives_rows != f->gives_rows ||
        was->returns_trigger != f->returns_trigger || was->returns_void != f->returns_void ||
        !same_outputs(was, f))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_FUNCTION_DEFINITION,
                       "cannot change return type of existing function");
    for (size_t i = 0; (a = function_input(was, i)) != NULL; i++) {
        if (a->name != NULL && !same_text(a->name, function_input(f, i)->name))
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_FUNCTION_DEFINITION,
                           "cannot change name of input parameter \"%s\"", a->name);
        if (a->default_sql != NULL && function_input(f, i)->default_sql == NULL)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_FUNCTION_DEFINITION,
                           "cannot remove parameter defaults from existing function");
    }
    if (check_stored_calls(c, old, f, err) != ST_OK)
        return ST_REJECT;
    return function_computes_the_same(was, f) ? ST_OK
                                              : ddl_check_not_stored(c, old, REACH_BY_ID, err);
}

/* Does the VARIADIC parameter take the arguments from `first` on, or the last one as its array? */
static bool takes_rest(const struct func *of_extension, size_t first, const struct function_arg *a)
{
    const size_t n = (size_t)of_extension->n_args;

    if (a->type.domain != 0 || !type_is_array(a->type.type))
        return false;
    if (first + 1 == n && a->type.type == of_extension->args[first])
        return true;
    while (first < n && type_item_of(a->type.type) == of_extension->args[first])
        first++;
    return first == n;
}

static bool takes_same_call(const struct func *of_extension, const struct function_def *f)
{
    const struct function_arg *a;
    size_t i = 0;

    for (; (a = function_input(f, i)) != NULL; i++) {
        if (i == (size_t)of_extension->n_args)
            return a->default_sql != NULL;
        if (a->mode == MODE_VARIADIC)
            return takes_rest(of_extension, i, a);
        if (a->type.domain != 0 || a->type.type != of_extension->args[i])
            return false;
    }
    return i == (size_t)of_extension->n_args;
}

bool ddl_hides_function(const struct object *o, const struct installation *x)
{
    const struct func *f = NULL;

    if (o->function == NULL || x->schema != o->schema)
        return false;
    while ((f = extension_next_function(x->of, o->name, f)) != NULL) {
        if (takes_same_call(f, o->function))
            return true;
    }
    return false;
}

struct name_search {
    const char *name;
    bool found;
};

static void search_text(void *arg, const char *sql, const struct bind_uses *uses)
{
    struct name_search *s = arg;

    (void)uses;
    s->found |= sql_text_has_word(sql, s->name, "(");
}

enum status ddl_check_hidden_function(struct change *c, const struct object *o, struct err *err)
{
    struct name_search search = {o->name, false};
    const struct extension *e;
    enum status st = ST_OK;

    for (size_t i = 0; (e = extension_at(i)) != NULL; i++) {
        struct object installed;

        if (extension_installed(c->catalog, e) == NULL ||
            !ddl_hides_function(o, extension_installed(c->catalog, e)->extension))
            continue;
        /* Writing it orders this change with those that are adding a call. */
        installed = *extension_installed(c->catalog, e);
        installed.version++;
        TRY(ddl_put_object(c, &installed, err));
        for (const struct ref_link *l = refs_to(c->catalog, installed.id); l != NULL; l = l->next) {
            refs_each_text(c->catalog, l->from, search_text, &search);
            if (!search.found)
                continue;
            (void)err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_FUNCTION,
                          "function \"%s\" already exists with same argument types", o->name);
            return err_detail(err, "It belongs to extension \"%s\", and %s \"%s\" calls it.",
                              e->name, object_noun(l->from), l->from->name);
        }
    }
out:
    return st;
}
