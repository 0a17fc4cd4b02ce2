/* pg_proc: the functions that there are, and the names of those that PostgreSQL has for each type. pg_operator. */
#include "sql/catalog/function.h"
#include "sql/catalog/trigger.h"
#include "sql/func/func_poly.h"
#include "sql/func/func_send.h"
#include "sql/parse/deparse.h"
#include "sql/sysviews/builtin_oids.h"
#include "sql/sysviews/pg_aggregate.h"
#include "sql/sysviews/pg_int.h"
#include "sql/types/multirange.h"

static const char *const io_words[] = {
    [PG_INPUT] = "in", [PG_OUTPUT] = "out", [PG_RECEIVE] = "recv", [PG_SEND] = "send"};

uint32_t pg_io_oid(enum sql_type t, enum pg_io io)
{
    static const uint32_t of_arrays[] = {750, 751, 2400, 2401};

    return type_is_array(t) ? of_arrays[io] : BUILTIN_FIRST_IO + 4 * type_kind(t) + io;
}

/* A send function has the OID that pg_type refers to. */
static uint32_t oid_of(const struct func *f)
{
    if (f->result == TYPE_BYTEA && func_send_of(f->args[0]) == f)
        return pg_io_oid(f->args[0], PG_SEND);
    return builtin_oid(f, false);
}

/* int4in, date_in */
static const char *io_name(enum sql_type t, enum pg_io io, struct arena *mem)
{
    bool apart = type_info(t)->category == 'D' || t == TYPE_INTERVAL || t == TYPE_NUMERIC ||
                 t == TYPE_UUID || t == TYPE_BIT || t == TYPE_VARBIT || t == TYPE_ENUM ||
                 t == TYPE_JSON || t == TYPE_JSONB || t == TYPE_LSN ||
                 (t >= TYPE_CIDR && t <= TYPE_DATERANGE) || type_is_multirange(t) ||
                 t == TYPE_HSTORE;

    return type_is_array(t)
               ? arena_printf(mem, "array_%s", io_words[io])
               : arena_printf(mem, "%s%s%s", pg_type_name(t, mem), apart ? "_" : "", io_words[io]);
}

/* Calls fn until it says true; arrays share their functions, which come once. */
static bool each_io(bool (*fn)(void *arg, enum sql_type t, enum pg_io io), void *arg)
{
    for (int t = TYPE_BOOL; t <= TYPE_ARRAYS; t++)
        for (int io = PG_INPUT; io <= PG_SEND; io++)
            if (fn(arg, (enum sql_type)t, (enum pg_io)io))
                return true;
    return false;
}

struct search {
    struct bytes name; /* or */
    int64_t oid;
    struct arena *mem;
    const char *found;
    uint32_t found_oid;
};

static bool is_sought(void *arg, enum sql_type t, enum pg_io io)
{
    struct search *s = arg;
    const char *name = io_name(t, io, s->mem);

    if (s->name.ptr != NULL ? !bytes_eq(s->name, bytes_str(name)) : pg_io_oid(t, io) != s->oid)
        return false;
    s->found = name;
    s->found_oid = pg_io_oid(t, io);
    return true;
}

uint32_t pg_proc_named(struct bytes name)
{
    struct arena mem;
    struct search s = {.name = name, .mem = &mem};
    struct aggregate_signature a;
    const struct func *f;

    for (size_t i = 0; (f = func_at(i)) != NULL; i++)
        if (bytes_eq(bytes_str(f->name), name))
            return oid_of(f);
    for (size_t at = 0; aggregate_next_signature(&at, &a);)
        if (bytes_eq(bytes_str(a.func.name), name))
            return oid_of(&a.func);
    arena_init(&mem, 0);
    (void)each_io(is_sought, &s);
    arena_fini(&mem);
    return s.found_oid;
}

static const struct func *func_of(int64_t stored)
{
    int64_t oid = builtin_current_oid(stored, false), io = oid - BUILTIN_FIRST_IO;

    if (oid >= BUILTIN_FIRST_FUNC)
        return builtin_of_oid(oid, false);
    return io >= 0 && io % 4 == PG_SEND ? func_send_of((enum sql_type)(io / 4)) : NULL;
}

/* Like func_of(), and among the aggregates too. */
static const struct func *routine_of(int64_t oid, struct aggregate_signature *room)
{
    const struct func *f = func_of(oid);

    return f != NULL || oid < BUILTIN_FIRST_FUNC || oid >= PG_OID_FIRST_OBJECT
               ? f
               : aggregate_of_oid(oid, room);
}

const char *pg_proc_name(int64_t oid, struct arena *mem)
{
    struct search s = {.oid = builtin_current_oid(oid, false), .mem = mem};
    struct aggregate_signature room;
    const struct func *f = routine_of(oid, &room);

    if (f != NULL)
        return f->name;
    if (oid > PG_OID_BUILTIN_TRIGGERS && oid <= PG_OID_BUILTIN_TRIGGERS + TRIGGER_TSVECTOR_COLUMN)
        return trigger_builtin_name((enum trigger_builtin)(oid - PG_OID_BUILTIN_TRIGGERS));
    (void)each_io(is_sought, &s);
    return s.found;
}

const char *pg_proc_arguments(int64_t oid, struct arena *mem)
{
    struct aggregate_signature room;
    const struct func *f = routine_of(oid, &room);
    const char *out = "";

    for (int i = 0; f != NULL && i < f->n_args; i++)
        out = arena_printf(mem, "%s%s%s%s", out, i > 0 ? ", " : "",
                           f->variadic && i == f->n_args - 1 ? "VARIADIC " : "",
                           func_declared(f->args[i]).name);
    return f == NULL ? NULL : out;
}

const char *pg_proc_result(int64_t oid)
{
    struct aggregate_signature room;
    const struct func *f = routine_of(oid, &room);

    return f == NULL ? NULL : func_declared(f->result).name;
}

/* Operators */

const struct func *pg_builtin(int64_t oid, bool oper)
{
    return oper ? builtin_of_oid(oid, true) : func_of(oid);
}

const char *pg_oper_name(int64_t oid)
{
    const struct func *f = builtin_of_oid(oid, true);

    return f == NULL ? NULL : f->name;
}

uint32_t pg_oper_named(struct bytes name, size_t *out_n)
{
    const struct func *f;
    uint32_t found = 0;

    *out_n = 0;
    for (size_t i = 0; (f = oper_at(i)) != NULL; i++) {
        if (!bytes_eq(bytes_str(f->name), name))
            continue;
        found = builtin_oid(f, true);
        ++*out_n;
    }
    return found;
}

/* Signatures */

static bool takes(const struct func *f, const struct pg_signature *s)
{
    size_t before = s->oper && f->n_args == 1; /* nothing on the left */

    if (!bytes_eq(bytes_str(f->name), s->name) || (size_t)f->n_args + before != s->n ||
        (before == 1 && (s->args[0].oid != 0 || s->args[0].name.len > 0)))
        return false;
    for (int i = 0; i < f->n_args; i++) {
        const struct pg_arg *a = &s->args[(size_t)i + before];
        struct func_declared d = func_declared(f->args[i]);

        if (a->oid != 0 ? a->oid != d.oid : !bytes_eq(a->name, bytes_str(d.name)))
            return false;
    }
    return true;
}

/* array_in(cstring, oid, integer): Rails finds the types that are arrays by it. */
static bool is_array_input(const struct pg_signature *s)
{
    return !s->oper && bytes_eq(s->name, bytes_str("array_in")) && s->n == 3 &&
           bytes_eq(s->args[0].name, bytes_str("cstring")) &&
           s->args[1].oid == type_oid(TYPE_OID) && s->args[2].oid == type_oid(TYPE_INT4);
}

uint32_t pg_signature_oid(const struct pg_signature *s)
{
    struct aggregate_signature a;
    const struct func *f;

    if (is_array_input(s))
        return pg_io_oid(TYPE_ARRAYS, PG_INPUT);
    for (size_t i = 0; (f = s->oper ? oper_at(i) : func_at(i)) != NULL; i++)
        if (takes(f, s))
            return s->oper ? builtin_oid(f, true) : oid_of(f);
    for (size_t at = 0; !s->oper && aggregate_next_signature(&at, &a);)
        if (takes(&a.func, s))
            return oid_of(&a.func);
    return 0;
}

const char *pg_signature_text(int64_t oid, bool oper, struct arena *mem)
{
    struct aggregate_signature room;
    const struct func *f = oper ? pg_builtin(oid, true) : routine_of(oid, &room);
    const char *name = oper ? pg_oper_name(oid) : pg_proc_name(oid, mem), *copy;
    struct buf out = {0};

    if (name == NULL)
        return NULL;
    if (!oper && oid == pg_io_oid(TYPE_ARRAYS, PG_INPUT))
        return "array_in(cstring,oid,integer)";
    if (oper)
        buf_put(&out, name, strlen(name));
    else
        deparse_ident(&out, name);
    copy = arena_printf(mem, "%.*s(%s", (int)out.len, (const char *)out.ptr,
                        oper && f->n_args == 1 ? "NONE," : "");
    buf_fini(&out);
    for (int i = 0; f != NULL && i < f->n_args; i++)
        copy = arena_printf(mem, "%s%s%s", copy, i > 0 ? "," : "", func_declared(f->args[i]).name);
    return arena_printf(mem, "%s)", copy);
}

PG_TABLE(proc, PG_PROC);
PG_TABLE(operator, PG_OPERATOR);
PG_TABLE(aggregate, PG_AGGREGATE);

static struct datum *put_proc(struct virtual_rows *out, int64_t oid, const char *name)
{
    struct datum *row = PG_ROW(out, proc);

    row[pg_proc_oid].i = oid;
    row[pg_proc_proname].s = bytes_str(name);
    row[pg_proc_pronamespace].i = PG_OID_CATALOG;
    row[pg_proc_proowner].i = PG_OID_OWNER;
    row[pg_proc_prolang].i = PG_OID_INTERNAL;
    row[pg_proc_procost].d = 1;
    row[pg_proc_prokind].s = bytes_str("f");
    row[pg_proc_proisstrict].b = true;
    row[pg_proc_provolatile].s = bytes_str("i");
    row[pg_proc_proparallel].s = bytes_str("s");
    pg_put_text(&row[pg_proc_prosrc], name);
    return row;
}

static struct datum *put_func(struct virtual_rows *out, const struct func *f)
{
    static const char *const volatility[] = {
        [FUNC_IMMUTABLE] = "i", [FUNC_STABLE] = "s", [FUNC_VOLATILE] = "v"};
    struct datum *row = put_proc(out, oid_of(f), f->name);
    int64_t args[FUNC_ARGS_MAX];

    for (int k = 0; k < f->n_args; k++)
        args[k] = func_declared(f->args[k]).oid;
    row[pg_proc_proisstrict].b = !f->lax;
    row[pg_proc_proretset].b = f->gives_rows;
    row[pg_proc_provolatile].s = bytes_str(volatility[f->volatility]);
    row[pg_proc_pronargs].i = f->n_args;
    row[pg_proc_provariadic].i = f->variadic ? args[f->n_args - 1] : 0;
    row[pg_proc_prorettype].i = func_declared(f->result).oid;
    pg_put_numbers(&row[pg_proc_proargtypes], args, (size_t)f->n_args, out->mem);
    if (f->window != WINDOW_NONE)
        row[pg_proc_prokind].s = bytes_str("w");
    return row;
}

static bool put_io(void *arg, enum sql_type t, enum pg_io io)
{
    struct virtual_rows *out = arg;

    if (io != PG_SEND || func_send_of(t) == NULL)
        (void)put_proc(out, pg_io_oid(t, io), io_name(t, io, out->mem));
    return false;
}

static enum status fill_proc(const struct virtual_source *from, struct virtual_rows *out,
                             struct err *err)
{
    struct aggregate_signature a;
    const struct func *f;

    (void)err;
    for (size_t i = 0; i < from->catalog->n_objects; i++) {
        if (from->catalog->objects[i].function != NULL)
            pg_put_function(from, out, &from->catalog->objects[i]);
    }
    for (size_t i = 0; (f = func_at(i)) != NULL; i++)
        (void)put_func(out, f);
    for (size_t at = 0; aggregate_next_signature(&at, &a);) {
        a.func.lax = true;
        put_func(out, &a.func)[pg_proc_prokind].s = bytes_str("a");
    }
    (void)each_io(put_io, out);
    for (enum trigger_builtin b = TRIGGER_TSVECTOR; b <= TRIGGER_TSVECTOR_COLUMN; b++) {
        struct datum *row = put_proc(out, PG_OID_BUILTIN_TRIGGERS + b, trigger_builtin_name(b));

        row[pg_proc_prorettype].i = FUNC_OID_TRIGGER;
        row[pg_proc_provolatile].s = bytes_str("v");
    }
    return ST_OK;
}

static enum status fill_operator(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    const struct func *f;

    (void)from;
    (void)err;
    for (size_t i = 0; (f = oper_at(i)) != NULL; i++) {
        struct datum *row = PG_ROW(out, operator);

        row[pg_operator_oid].i = builtin_oid(f, true);
        row[pg_operator_oprname].s = bytes_str(f->name);
        row[pg_operator_oprnamespace].i = PG_OID_CATALOG;
        row[pg_operator_oprowner].i = PG_OID_OWNER;
        row[pg_operator_oprkind].s = bytes_str(f->n_args == 1 ? "l" : "b");
        row[pg_operator_oprcanmerge].b = row[pg_operator_oprcanhash].b = f->cmp == CMP_EQ;
        row[pg_operator_oprleft].i = f->n_args == 1 ? 0 : func_declared(f->args[0]).oid;
        row[pg_operator_oprright].i = func_declared(f->args[f->n_args - 1]).oid;
        row[pg_operator_oprresult].i = func_declared(f->result).oid;
    }
    return ST_OK;
}

static uint32_t call_oid(struct aggregate_call call)
{
    return call.builtin != NULL ? pg_proc_named(bytes_str(call.builtin)) : pg_oid(call.id);
}

/* The steps of a built-in aggregate are no functions that SQL could call. */
static void put_builtin_aggregates(struct virtual_rows *out)
{
    struct aggregate_signature a;

    for (size_t at = 0; aggregate_next_signature(&at, &a);) {
        struct datum *row = PG_ROW(out, aggregate);

        row[pg_aggregate_aggfnoid].i = oid_of(&a.func);
        row[pg_aggregate_aggkind].s = pg_letter(out->mem, a.kind);
        row[pg_aggregate_aggnumdirectargs].i = a.n_direct;
        row[pg_aggregate_aggfinalmodify].s = row[pg_aggregate_aggmfinalmodify].s = bytes_str("r");
        row[pg_aggregate_aggtranstype].i = func_declared(a.func.result).oid;
    }
}

static enum status fill_aggregate(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    (void)err;
    put_builtin_aggregates(out);
    for (size_t i = 0; i < from->catalog->n_objects; i++) {
        const struct object *o = &from->catalog->objects[i];
        const struct aggregate_def *a = o->function != NULL ? o->function->aggregate : NULL;
        struct datum *row;

        if (a == NULL)
            continue;
        row = PG_ROW(out, aggregate);
        row[pg_aggregate_aggfnoid].i = pg_oid(o->id);
        row[pg_aggregate_aggkind].s = bytes_str("n");
        row[pg_aggregate_aggtransfn].i = call_oid(a->step);
        row[pg_aggregate_aggfinalfn].i = call_oid(a->final);
        row[pg_aggregate_aggfinalmodify].s = row[pg_aggregate_aggmfinalmodify].s = bytes_str("r");
        row[pg_aggregate_aggtranstype].i = function_type_oid(&a->state);
        pg_put_text(&row[pg_aggregate_agginitval], a->initial);
    }
    return ST_OK;
}

static const struct pg_table tables[] = {PG_ENTRY(2600, 'r', aggregate, fill_aggregate),
                                         PG_ENTRY(PG_OID_PROC, 'r', proc, fill_proc),
                                         PG_ENTRY(PG_OID_OPERATOR, 'r', operator, fill_operator)};
const struct pg_tables pg_procs = {tables, sizeof tables / sizeof tables[0]};
