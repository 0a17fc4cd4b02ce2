/* Functions that are written in SQL, as pg_catalog shows them: rows of pg_proc, and the texts that \df and pg_dump ask for. */
#include "sql/sysviews/pg_function.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/bind/routine.h"
#include "sql/catalog/function.h"
#include "sql/func/func_poly.h"
#include "sql/parse/deparse.h"
#include "sql/settings/setting_text.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/pg_recursion.h"
#include "sql/types/array.h"

static void put(struct buf *out, const char *text)
{
    buf_put(out, text, strlen(text));
}

static void put_type(const struct pg_text_source *from, const struct function_type *t,
                     struct buf *out)
{
    put(out, function_type_text(from->catalog, from->env->path, t, from->mem));
}

enum shown { SHOWN_ARGUMENTS, SHOWN_IDENTITY, SHOWN_TABLE };

static void put_args(const struct pg_text_source *from, const struct function_def *f,
                     enum shown what, struct buf *out)
{
    static const char *const modes[] = {"", "OUT ", "INOUT ", "VARIADIC ", ""};
    const char *between = "";

    for (const struct function_arg *a = f->args; a < f->args + f->n_args; a++) {
        struct domain value = {.base = a->type.type, .typmod = -1, .default_sql = a->default_sql};

        if ((a->mode == MODE_TABLE) != (what == SHOWN_TABLE))
            continue;
        put(out, between);
        put(out, f->procedure && a->mode == MODE_IN ? "IN " : modes[a->mode]);
        between = ", ";
        if (a->name != NULL) {
            deparse_ident(out, a->name);
            put(out, " ");
        }
        put_type(from, &a->type, out);
        if (what != SHOWN_ARGUMENTS || a->default_sql == NULL)
            continue;
        if (function_type_is_polymorphic(value.base))
            value.base = TYPE_UNKNOWN;
        put(out, " DEFAULT ");
        put(out, pg_domain_default_text(from, &value));
    }
}

static void put_result(const struct pg_text_source *from, const struct function_def *f,
                       struct buf *out)
{
    if (f->n_args > 0 && f->args[f->n_args - 1].mode == MODE_TABLE) {
        put(out, "TABLE(");
        put_args(from, f, SHOWN_TABLE, out);
        put(out, ")");
        return;
    }
    put(out, f->gives_rows ? "SETOF " : "");
    if (f->returns_void || f->returns_trigger)
        put(out, f->returns_void ? "void" : "trigger");
    else
        put_type(from, &f->result, out);
}

static void put_standard_body(const struct pg_text_source *from, const struct object *o,
                              struct buf *out)
{
    const char *query = routine_query_text(from->catalog, from->env, o, from->mem);

    if (o->function->form == BODY_RETURN)
        put(out, arena_printf(from->mem, "RETURN %s", query));
    else
        put(out, arena_printf(from->mem, "BEGIN ATOMIC\n %s;\nEND", query));
}

static void put_options(const struct pg_text_source *from, const struct function_def *f,
                        struct buf *out)
{
    const struct function_options *o = &f->options;
    size_t before = out->len;

    put(out, o->volatility == 'i' ? " IMMUTABLE" : o->volatility == 's' ? " STABLE" : "");
    put(out, o->parallel == 's'   ? " PARALLEL SAFE"
             : o->parallel == 'r' ? " PARALLEL RESTRICTED"
                                  : "");
    put(out, o->strict == 't' ? " STRICT" : "");
    put(out, o->definer == 't' ? " SECURITY DEFINER" : "");
    put(out, o->leakproof == 't' ? " LEAKPROOF" : "");
    if (o->cost != FUNCTION_COST)
        put(out, arena_printf(from->mem, " COST %g", o->cost));
    if (f->gives_rows && o->rows != FUNCTION_ROWS)
        put(out, arena_printf(from->mem, " ROWS %g", o->rows));
    put(out, out->len > before ? "\n" : "");
}

static void put_literal(struct buf *out, const char *text, size_t len)
{
    buf_put_u8(out, '\'');
    for (size_t i = 0; i < len; i++) {
        if (text[i] == '\'')
            buf_put_u8(out, '\'');
        buf_put_u8(out, (uint8_t)text[i]);
    }
    buf_put_u8(out, '\'');
}

/* Each schema that a session would take from the path becomes a literal. */
static void put_path(const char *path, struct buf *out)
{
    const size_t size = strlen(path) + 1;
    char *name = xmalloc(size);
    size_t n = 0;

    while (setting_next_schema(&path, name, size)) {
        put(out, n++ > 0 ? ", " : "");
        put_literal(out, name, strlen(name));
    }
    put(out, n == 0 ? "''" : "");
    free(name);
}

static void put_settings(const struct function_def *f, struct buf *out)
{
    for (const struct function_setting *s = f->settings; s < f->settings + f->n_settings; s++) {
        put(out, " SET ");
        deparse_ident(out, s->name);
        put(out, " TO ");
        if (strcmp(s->name, "search_path") == 0)
            put_path(s->value, out);
        else
            put_literal(out, s->value, strlen(s->value));
        put(out, "\n");
    }
}

void pg_put_definition(const struct pg_text_source *from, const struct object *o, struct buf *out)
{
    const struct function_def *f = o->function;
    const char *quote = f->procedure ? "$procedure" : "$function";

    put(out, f->procedure ? "CREATE OR REPLACE PROCEDURE " : "CREATE OR REPLACE FUNCTION ");
    put(out, names_show_full(from->catalog, o, from->mem));
    put(out, "(");
    put_args(from, f, SHOWN_ARGUMENTS, out);
    put(out, f->procedure ? ")" : ")\n RETURNS ");
    if (!f->procedure)
        put_result(from, f, out);
    put(out, f->language == LANGUAGE_SQL ? "\n LANGUAGE sql\n" : "\n LANGUAGE plpgsql\n");
    put_options(from, f, out);
    put_settings(f, out);
    if (f->form != BODY_STRING) {
        put_standard_body(from, o, out);
    } else {
        for (unsigned i = 1; strstr(f->body.sql, quote) != NULL; i++)
            quote = arena_printf(from->mem, "$function%u", i);
        put(out, arena_printf(from->mem, "AS %s$%s%s$", quote, f->body.sql, quote));
    }
    put(out, "\n");
}

static const char *call_name(const struct pg_text_source *from, struct aggregate_call call)
{
    return call.id != 0 ? names_show_full(from->catalog,
                                          catalog_object_by_id(from->catalog, call.id), from->mem)
                        : arena_printf(from->mem, "pg_catalog.%s", call.builtin);
}

static void put_aggregate(const struct pg_text_source *from, const struct object *o,
                          struct buf *out)
{
    const struct function_def *f = o->function;
    const struct aggregate_def *a = f->aggregate;

    buf_printf(out, "CREATE OR REPLACE AGGREGATE %s(%s",
               names_show_full(from->catalog, o, from->mem), f->n_args == 0 ? "*" : "");
    put_args(from, f, SHOWN_ARGUMENTS, out);
    buf_printf(out, ") (SFUNC = %s, STYPE = ", call_name(from, a->step));
    put_type(from, &a->state, out);
    if (a->initial != NULL) {
        put(out, ", INITCOND = ");
        put_literal(out, a->initial, strlen(a->initial));
    }
    if (aggregate_call_exists(a->final))
        buf_printf(out, ", FINALFUNC = %s", call_name(from, a->final));
    if (f->options.parallel != 'u')
        put(out, f->options.parallel == 's' ? ", PARALLEL = safe" : ", PARALLEL = restricted");
    put(out, ")\n");
}

static const char *builtin_text(enum func_fact fact, int64_t oid, struct arena *mem)
{
    if (fact == FACT_FUNCTION_VISIBLE)
        return pg_proc_name(oid, mem) != NULL ? "t" : NULL;
    if (fact == FACT_RESULT)
        return pg_proc_result(oid);
    return fact == FACT_ARGUMENTS || fact == FACT_IDENTITY ? pg_proc_arguments(oid, mem) : NULL;
}

const char *pg_function_text(const struct pg_text_source *from, enum func_fact fact, int64_t oid)
{
    const struct object *o = catalog_object_by_id(from->catalog, pg_id(oid));
    struct buf out = {0};
    const char *copy;

    if (o == NULL || o->function == NULL)
        return builtin_text(fact, oid, from->mem);
    if (fact == FACT_FUNCTION_VISIBLE)
        return function_is_visible(from->catalog, from->env->path, o) ? "t" : "f";
    if ((fact == FACT_BODY && (o->function->form == BODY_STRING ||
                               pg_breaks_recursion_at(from->catalog, from->env, o))) ||
        (fact == FACT_RESULT && o->function->procedure))
        return NULL;
    if (fact == FACT_BODY)
        put_standard_body(from, o, &out);
    else if (fact == FACT_FUNCTION && o->function->aggregate != NULL)
        put_aggregate(from, o, &out);
    else if (fact == FACT_FUNCTION)
        pg_put_definition(from, o, &out);
    else if (fact == FACT_RESULT)
        put_result(from, o->function, &out);
    else
        put_args(from, o->function, fact == FACT_IDENTITY ? SHOWN_IDENTITY : SHOWN_ARGUMENTS, &out);
    buf_put_u8(&out, 0);
    copy = arena_strdup(from->mem, (const char *)out.ptr);
    buf_fini(&out);
    return copy;
}

static bool takes(const struct function_def *f, const struct pg_signature *sig)
{
    if (function_count(f, function_arg_comes_in) != sig->n)
        return false;
    for (size_t i = 0; i < sig->n; i++) {
        const struct function_type *t = &function_input(f, i)->type;

        if (sig->args[i].oid != 0
                ? sig->args[i].oid != function_type_oid(t)
                : !bytes_eq(sig->args[i].name, bytes_str(func_declared(t->type).name)))
            return false;
    }
    return true;
}

uint32_t pg_function_named(const struct catalog *c, const struct search_path *path,
                           const struct qual_name *name, const struct pg_signature *sig)
{
    uint32_t schema;

    for (size_t i = 0; (schema = function_schema_at(c, path, name->schema, i)) != 0; i++) {
        size_t n;
        const struct object *const *all = catalog_functions(c, schema, name->name, &n);

        for (size_t k = 0; k < n; k++) {
            if (sig == NULL || takes(all[k]->function, sig))
                return pg_oid(all[k]->id);
        }
    }
    return 0;
}

bool pg_function_is_overloaded(const struct catalog *c, const struct search_path *path,
                               const struct qual_name *name)
{
    const struct function_def *first = NULL;
    uint32_t schema;

    for (size_t i = 0; (schema = function_schema_at(c, path, name->schema, i)) != 0; i++) {
        size_t n;
        const struct object *const *all = catalog_functions(c, schema, name->name, &n);

        for (size_t k = 0; k < n; k++) {
            if (first == NULL)
                first = all[k]->function;
            else if (!function_same_inputs(first, all[k]->function))
                return true;
        }
    }
    return false;
}

/* pg_proc */

PG_TABLE(proc, PG_PROC);

static void put_texts(struct datum *cell, const struct bytes *texts, size_t n, struct arena *mem)
{
    struct array_shape shape = array_shape_of(n);
    struct buf items = {0};

    for (size_t i = 0; i < n; i++)
        array_put(&items, &(struct datum){.type = type_item_of(cell->type), .s = texts[i]});
    if (array_make(cell->type, &shape, &items, NULL, mem, cell, NULL) != ST_OK)
        cell->null = true;
}

/* The arrays that tell of all parameters are there only if they say anything. */
static void put_parameters(struct datum *row, const struct function_def *f, struct arena *mem)
{
    int64_t *types = arena_alloc(mem, (f->n_args + 1) * sizeof *types);
    struct bytes *modes = arena_alloc(mem, (f->n_args + 1) * sizeof *modes);
    struct bytes *names = arena_alloc(mem, (f->n_args + 1) * sizeof *names);
    const struct function_arg *a;
    bool named = false, plain = true;
    size_t n = 0;

    for (; (a = function_input(f, n)) != NULL; n++) {
        types[n] = function_type_oid(&a->type);
        row[pg_proc_pronargdefaults].i += a->default_sql != NULL;
        if (a->mode == MODE_VARIADIC && type_is_array(a->type.type))
            row[pg_proc_provariadic].i = type_oid(type_item_of(a->type.type));
    }
    row[pg_proc_pronargs].i = (int64_t)n;
    pg_put_numbers(&row[pg_proc_proargtypes], types, n, mem);
    for (size_t i = 0; i < f->n_args; i++) {
        types[i] = function_type_oid(&f->args[i].type);
        modes[i] = pg_letter(mem, "iobvt"[f->args[i].mode]);
        names[i] = bytes_str(f->args[i].name != NULL ? f->args[i].name : "");
        named |= f->args[i].name != NULL;
        plain &= f->args[i].mode == MODE_IN;
    }
    if (named)
        put_texts(&row[pg_proc_proargnames], names, f->n_args, mem);
    if (plain)
        return;
    pg_put_numbers(&row[pg_proc_proallargtypes], types, f->n_args, mem);
    put_texts(&row[pg_proc_proargmodes], modes, f->n_args, mem);
}

static void put_config(struct datum *cell, const struct function_def *f, struct arena *mem)
{
    struct bytes *items = arena_alloc(mem, (f->n_settings + 1) * sizeof *items);

    for (size_t i = 0; i < f->n_settings; i++)
        items[i] = bytes_str(arena_printf(mem, "%s=%s", f->settings[i].name, f->settings[i].value));
    if (f->n_settings > 0)
        put_texts(cell, items, f->n_settings, mem);
}

static void put_body(struct datum *row, const struct virtual_source *from, const struct object *o,
                     struct arena *mem)
{
    const struct function_def *f = o->function;
    const char *string = f->form == BODY_STRING ? f->body.sql : NULL;

    if (pg_breaks_recursion_at(from->catalog, from->env, o))
        string = arena_printf(mem, "%s%s", f->form == BODY_RETURN ? "SELECT " : "",
                              routine_query_text(from->catalog, from->env, o, mem));
    pg_put_text(&row[pg_proc_prosrc], string != NULL ? string : "");
    pg_put_text(&row[pg_proc_prosqlbody], string != NULL ? NULL : f->body.sql);
}

void pg_put_function(const struct virtual_source *from, struct virtual_rows *out,
                     const struct object *o)
{
    const struct function_def *f = o->function;
    struct datum *row = PG_ROW(out, proc);

    row[pg_proc_oid].i = pg_oid(o->id);
    row[pg_proc_proname].s = bytes_str(o->name);
    row[pg_proc_pronamespace].i = pg_oid(o->schema);
    row[pg_proc_proowner].i = pg_role_oid(o->owner);
    row[pg_proc_prolang].i = f->language == LANGUAGE_SQL ? PG_OID_SQL : PG_OID_PLPGSQL;
    row[pg_proc_procost].d = (double)(float)f->options.cost;
    row[pg_proc_prorows].d = (double)(float)f->options.rows;
    row[pg_proc_prokind].s = bytes_str(f->procedure ? "p" : f->aggregate != NULL ? "a" : "f");
    row[pg_proc_prosecdef].b = f->options.definer == 't';
    put_config(&row[pg_proc_proconfig], f, out->mem);
    row[pg_proc_proleakproof].b = f->options.leakproof == 't';
    row[pg_proc_proisstrict].b = f->options.strict == 't';
    row[pg_proc_proretset].b = f->gives_rows;
    row[pg_proc_provolatile].s = pg_letter(out->mem, f->options.volatility);
    row[pg_proc_proparallel].s = pg_letter(out->mem, f->options.parallel);
    row[pg_proc_prorettype].i = f->returns_void      ? FUNC_OID_VOID
                                : f->returns_trigger ? FUNC_OID_TRIGGER
                                                     : function_type_oid(&f->result);
    put_body(row, from, o, out->mem);
    pg_put_acl(&row[pg_proc_proacl], from, o, out->mem);
    put_parameters(row, f, out->mem);
    if (f->aggregate != NULL) {
        row[pg_proc_prolang].i = PG_OID_INTERNAL;
        pg_put_text(&row[pg_proc_prosrc], "aggregate_dummy");
    }
}
