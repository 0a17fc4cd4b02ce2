/* Types: casts where they are allowed, inferred parameters, folding of constants. */
#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/bind_inputs.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/body_names.h"
#include "sql/bind/collated.h"
#include "sql/bind/index_names.h"
#include "sql/bind/named.h"
#include "sql/bind/partition_cast.h"
#include "sql/bind/refs.h"
#include "sql/bind/stored_settings.h"
#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/row_type.h"
#include "sql/catalog/temp_guard.h"
#include "sql/func/func_byte_database.h"
#include "sql/parse/collation.h"
#include "sql/reject.h"
#include "sql/types/array.h"
#include "sql/types/text_size.h"
#include "sql/types/type_catalog.h"
#include "sql/types/type_name.h"

enum { STORED_NAMES_BYTES_MAX = 32 * 1024 * 1024 }; /* as text_size_bound() counts them */

struct bx *bx_new(struct binder *b, enum bx_kind kind, enum sql_type type, int pos)
{
    struct bx *e = arena_zalloc(b->mem, sizeof *e);

    e->kind = kind;
    e->type = type;
    e->typmod = -1;
    e->pos = pos;
    if (b->opts->inputs != NULL && (kind == BX_FUNC || kind == BX_ANY))
        bind_inputs_add(b->opts, NULL, e);
    return e;
}

static bool child_is_plain(void *arg, struct bx **child)
{
    (void)arg;
    return (*child)->kind == BX_CONST && (*child)->stands_for == NULL;
}

void bx_stand_for(struct bx *constant, struct bx *e)
{
    constant->decl = e->decl;
    if (!bx_each(e, child_is_plain, NULL))
        constant->stands_for = e;
}

/* What can be computed now is computed once, unless it is large: a plan is kept, perhaps for long. An error is left for
 * the execution, which may never come by. */
enum status bx_fold(struct binder *b, struct bx *e, struct bx **out, struct err *err)
{
    struct type_decl operands = bx_declare(b, e);
    struct bx *k;

    if (!collation_is_basic(operands.collation) && bind_collate_node(b, e, operands, err) != ST_OK)
        return ST_REJECT;
    k = b->opts->as_written ? NULL : bx_folded(e, b->opts->env, b->mem);
    if (k != NULL)
        bx_stand_for(k, e);
    *out = k != NULL ? k : e;
    return ST_OK;
}

static void add_literal(struct binder *b, const struct expr *at, enum sql_type type,
                        struct bytes text)
{
    struct bind_literal *l = arena_alloc(b->mem, sizeof *l);

    *l = (struct bind_literal){at, type, arena_strndup(b->mem, (const char *)text.ptr, text.len),
                               b->opts->uses->literals};
    b->opts->uses->literals = l;
}

bool bind_literal_names(enum sql_type type)
{
    enum sql_type item = type_is_array(type) ? type_item_of(type) : type;

    return item >= TYPE_REGCLASS && item <= TYPE_REGROLE;
}

/* Objects of the users' by their numbers; those of others may change with the build, or with a TRUNCATE. */
static struct datum kept_name(const struct binder *b, const struct datum *v)
{
    const struct table *t;
    const struct index *ix;

    if (v->null)
        return datum_null(TYPE_TEXT);
    if (v->type == TYPE_REGTYPE && type_is_of_extension(type_by_oid((uint32_t)v->i)))
        return (struct datum){.type = TYPE_TEXT,
                              .s = bytes_str(arena_printf(b->mem, "%u", (uint32_t)v->i))};
    ix = v->type == TYPE_REGCLASS ? pg_index(b->opts->catalog, v->i, &t) : NULL;
    if (ix != NULL) /* with its schema, so that it is found under any search_path */
        return (struct datum){.type = TYPE_TEXT, .s = bytes_str(names_show_index(t, ix, b->mem))};
    return (struct datum){
        .type = TYPE_TEXT,
        .s = datum_output_exact(
            v, ref_named_object(b->opts->catalog, v) != NULL ? NULL : b->opts->env, b->mem)};
}

static enum status kept_names(const struct binder *b, const struct datum *array, struct datum *out,
                              struct err *err)
{
    struct array_iter it;
    struct buf items = {0};
    struct datum item;

    array_open(array, &it);
    while (array_next(&it, b->mem, &item)) {
        item = kept_name(b, &item);
        array_put(&items, &item);
    }
    return array_make(TYPE_ARRAY_OF(TEXT), &it.shape, &items, b->opts->env, b->mem, out, err);
}

/* Only a new literal counts: a change may also bind the definitions of temporary objects. */
static void guard_relations(const struct binder *b, const struct expr *at, const struct datum *v)
{
    struct array_iter it;
    struct datum item;

    if (b->opts->env == NULL || (at->kind == EXPR_CONST && at->konst.stored))
        return;
    if (v->type == TYPE_REGTYPE || v->type == TYPE_ARRAY_OF(REGTYPE))
        return;
    if (!type_is_array(v->type)) {
        temp_guard_note_oid(b->opts->env->path, v->i);
        return;
    }
    for (array_open(v, &it); array_next(&it, b->mem, &item);) {
        if (!item.null)
            temp_guard_note_oid(b->opts->env->path, item.i);
    }
}

/* Names are looked up in the session's catalog, which may be older than that of a schema change. */
static enum status check_not_dropped(const struct binder *b, const struct datum *v, struct err *err)
{
    const struct func_env *env = b->opts->env;
    uint32_t id = v->type == TYPE_REGTYPE ? type_user_id(type_by_oid((uint32_t)v->i)) : pg_id(v->i);
    struct bytes name;

    if (v->null || id < CATALOG_FIRST_ID || catalog_is_temp(id) ||
        catalog_object_by_id(b->opts->catalog, id) != NULL ||
        (env->new_table != NULL && pg_id(env->new_table->oid) == id))
        return ST_OK;
    name = datum_output(v, env, b->mem);
    if (bytes_eq(name, datum_output(v, NULL, b->mem))) /* it was written as a number */
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: %.*s was dropped while the statement ran",
                   (int)name.len, name.ptr);
}

static enum status check_none_dropped(const struct binder *b, const struct expr *at,
                                      const struct datum *v, struct err *err)
{
    struct array_iter it;
    struct datum item;
    enum status st = ST_OK;

    if (b->opts->env == NULL || (at->kind == EXPR_CONST && at->konst.stored))
        return ST_OK;
    if (!type_is_array(v->type))
        return check_not_dropped(b, v, err);
    for (array_open(v, &it); st == ST_OK && array_next(&it, b->mem, &item);)
        st = check_not_dropped(b, &item, err);
    return st;
}

/* 'name'::regclass and its like go on to mean their object, under any name. A relation that is named by itself is needed, too. */
static enum status note_names(struct binder *b, const struct expr *at, const struct datum *v,
                              struct err *err)
{
    const struct object *o =
        v->type == TYPE_REGCLASS ? ref_named_object(b->opts->catalog, v) : NULL;
    struct datum text;
    enum status st = ST_OK;

    if (v->type == TYPE_REGROLE) /* a dump does not have the roles */
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "constant of the type regrole cannot be used here");
    TRY(check_none_dropped(b, at, v, err));
    guard_relations(b, at, v);
    if (o != NULL && o->composite == NULL) {
        bind_note_use(b, (struct bind_use){.object = o, .name = at, .as_oid = true});
        return ST_OK;
    }
    if (type_is_array(v->type))
        TRY(kept_names(b, v, &text, err));
    else
        text = kept_name(b, v);
    add_literal(b, at, v->type, datum_text(&text, b->mem));
out:
    return st;
}

static bool changes_meaning(const struct column *c)
{
    return type_has_labels(c->type) || bind_literal_names(c->type);
}

/* A stored literal must not depend on the session's settings, or on names that can change. */
static enum status note_composite(struct binder *b, const struct expr *at, const struct datum *v,
                                  struct err *err)
{
    if (row_type_contains(b->opts->catalog, v->type, changes_meaning)) {
        (void)bind_unsupported(err, at->pos,
                               "in a stored definition, a composite literal with an enum or an "
                               "object name among its fields");
        return err != NULL ? err_hint(err, "Write the value as ROW(...).") : ST_REJECT;
    }
    add_literal(b, at, v->type, datum_output_exact(v, NULL, b->mem));
    return ST_OK;
}

static bool lacks_array_nulls(const struct func_env *env)
{
    return env != NULL && env->style != NULL && env->style->no_array_nulls;
}

/* Names can grow after they are stored, and every dump and backup prints them. A restore runs as a
 * superuser, so it takes what an earlier release has stored. */
static enum status check_printable(struct binder *b, const struct expr *at, const struct datum *v,
                                   struct err *err)
{
    const struct func_env *env = b->opts->env;

    if (b->opts->as_written || env == NULL || env->user == NULL || env->user->superuser ||
        (at->kind == EXPR_CONST && at->konst.stored))
        return ST_OK;
    binder_shared(b)->name_bytes += text_size_bound(v, b->mem);
    if (binder_shared(b)->name_bytes <= STORED_NAMES_BYTES_MAX)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                  "the definition has too many enum labels or object names in its constants");
    return err_hint(err, "Keep the values in a table.");
}

/* For opts->uses. */
static enum status note_literal(struct binder *b, const struct expr *at, const struct datum *v,
                                struct err *err)
{
    if (v->type == TYPE_REGCLASS && !v->null)
        bind_note_named(b, pg_id(v->i));
    if (b->opts->uses == NULL || at == NULL || v->null)
        return ST_OK;
    if ((bind_literal_names(v->type) || type_has_labels(v->type)) &&
        check_printable(b, at, v, err) != ST_OK)
        return ST_REJECT;
    if (bind_literal_names(v->type))
        return note_names(b, at, v, err);
    if (type_is_record(v->type))
        return note_composite(b, at, v, err);
    if (strchr("DETR",
               type_info(type_is_array(v->type) ? type_item_of(v->type) : v->type)->category) !=
            NULL ||
        (type_is_array(v->type) && lacks_array_nulls(b->opts->env)))
        add_literal(b, at, v->type, datum_output_exact(v, NULL, b->mem));
    return ST_OK;
}

/* Returns whether the clock, the time zone or a style may decide what a literal of the type means. */
static bool reads_settings(enum sql_type type)
{
    char category = type_info(type)->category;

    return category == 'D' || category == 'T' || category == 'R' || type_is_array(type) ||
           type_is_record(type);
}

static const struct func_env *literal_env(struct binder *b, const struct expr *literal,
                                          enum sql_type to)
{
    const struct bind_options *o = b->opts;
    const struct expr *text =
        literal != NULL && literal->kind == EXPR_CAST ? literal->cast.arg : literal;
    bool stored = text != NULL && text->kind == EXPR_CONST && text->konst.stored;
    const struct func_env *env = o->env;

    if (!stored && o->params != NULL && reads_settings(to)) {
        o->params->has_such_literal = true;
        env = o->params->literal_env != NULL ? o->params->literal_env : env;
    }
    if (stored && lacks_array_nulls(env)) { /* a stored literal means the same to every session */
        struct func_env *own = ARENA_COPY(b->mem, env, 1, 0);
        struct text_style *style = ARENA_COPY(b->mem, env->style, 1, 0);

        style->no_array_nulls = false;
        own->style = style;
        env = own;
    }
    env = body_names_env(b, env, to);
    return index_names_env(
        (struct index_names){o->catalog, env, stored, o->as_written || o->lenient}, to, b->mem);
}

static enum status input_literal(struct binder *b, const struct bx *e, enum sql_type to,
                                 int32_t typmod, struct bx **out, struct err *err)
{
    struct bx *k = bx_new(b, BX_CONST, to, e->pos);
    enum status st = ST_OK;

    k->konst.type = to;
    if (e->decl.collation != COLLATION_NONE && type_is_collatable(to))
        k->decl = e->decl;
    if (e->konst.null)
        k->konst = datum_null(to);
    else if (cast_for_byte_database(e->type, to) != NULL && bind_stores_bytes(b->opts))
        st = cast_for_byte_database(e->type, to)
                 ->call(b->opts->env, &e->konst, b->mem, &k->konst, err);
    else
        st = datum_input_typmod(to, typmod, e->konst.s, literal_env(b, e->literal, to), b->mem,
                                &k->konst, err);
    if (st == ST_OK)
        st = note_literal(b, e->literal, &k->konst, err);
    if (st != ST_OK) {
        if (err != NULL)
            (void)err_position(err, e->pos);
        return st;
    }
    if (b->opts->by_names && !e->konst.null && reads_settings(to))
        binder_shared(b)->styles |=
            stored_literal_settings(to, typmod, e->konst.s, b->opts->env, b->mem);
    if (b->opts->by_names && type_user_id(to) != 0)
        binder_shared(b)->n_labels += type_user_id(to) == binder_shared(b)->watched ||
                                      row_type_contains(b->opts->catalog, to, changes_meaning);
    *out = k;
    return ST_OK;
}

/* A parameter takes the type of its first use. */
static void infer_param(struct binder *b, struct bx *e, enum sql_type to)
{
    enum sql_type *known = &b->opts->params->types[e->param];

    if (*known == TYPE_UNKNOWN)
        *known = to;
    e->type = *known;
    if (e->decl.collation != COLLATION_NONE && !type_is_collatable(e->type))
        e->decl = (struct type_decl){0};
}

static enum status apply_cast(struct binder *b, struct bx *e, const struct cast *cast,
                              enum sql_type to, enum cast_context context, struct bx **out,
                              struct err *err)
{
    struct bx *c = bx_new(b, BX_CAST, to, e->pos);

    c->cast.arg = e;
    c->cast.cast = cast;
    c->cast.context = context;
    return bx_fold(b, c, out, err);
}

bool bx_is_address(const struct bx *e)
{
    bool found = false;

    if (e->type != TYPE_TEXT)
        return false;
    if (e->kind == BX_FUNC)
        return e->func.func->id == 0 && (strcmp(e->func.func->name, "inet_client_addr") == 0 ||
                                         strcmp(e->func.func->name, "inet_server_addr") == 0);
    for (size_t i = 0; e->kind == BX_COALESCE && i < e->list.n; i++) {
        if (e->list.items[i]->kind == BX_CONST)
            continue;
        if (!bx_is_address(e->list.items[i]))
            return false;
        found = true;
    }
    return found;
}

void compare_as_addresses(struct binder *b, const char *op, struct bx **left, struct bx **right)
{
    const struct bx *literal = (*left)->type == TYPE_UNKNOWN ? *left : *right;
    struct bx *l, *r;

    if (literal->kind != BX_CONST || !bx_is_address(literal == *left ? *right : *left) ||
        op[strspn(op, "<=>")] != '\0')
        return;
    if (coerce(b, *left, TYPE_INET, CAST_IMPLICIT, &l, NULL) == ST_OK &&
        coerce(b, *right, TYPE_INET, CAST_IMPLICIT, &r, NULL) == ST_OK) {
        *left = l;
        *right = r;
    }
}

bool retype_addresses(struct bx *const *args, size_t n, enum sql_type *io_types)
{
    bool changed = false;

    for (size_t i = 0; i < n; i++) {
        if (bx_is_address(args[i])) {
            io_types[i] = TYPE_INET;
            changed = true;
        }
    }
    return changed;
}

static const struct cast *cast_of(const struct bx *e, enum sql_type to, enum cast_context context)
{
    return cast_find(e->type, to, to == TYPE_INET && bx_is_address(e) ? CAST_EXPLICIT : context);
}

enum status coerce(struct binder *b, struct bx *e, enum sql_type to, enum cast_context context,
                   struct bx **out, struct err *err)
{
    const struct cast *cast;

    if (e->kind == BX_PARAM && e->type == TYPE_UNKNOWN && to != TYPE_UNKNOWN)
        infer_param(b, e, to);
    if (e->type == to || to == TYPE_UNKNOWN) {
        *out = e;
        return ST_OK;
    }
    if (e->type == TYPE_UNKNOWN && e->kind == BX_CONST)
        return input_literal(b, e, to, -1, out, err);
    if (partition_casts_to(b, e->type, to))
        return partition_cast(b, e, to, context, out, err);
    cast = cast_of(e, to, context);
    if (cast == NULL && context == CAST_EXPLICIT && type_is_array(to) &&
        cast_find(type_array_behind(e->type), to, context) != NULL) {
        /* An oidvector or int2vector has the casts of the array that it is. */
        enum status st = coerce(b, e, type_array_behind(e->type), context, &e, err);

        return st == ST_OK ? coerce(b, e, to, context, out, err) : st;
    }
    if (cast == NULL)
        return reject_at(err, e->pos,
                         context == CAST_EXPLICIT ? SQLSTATE_CANNOT_COERCE
                                                  : SQLSTATE_DATATYPE_MISMATCH,
                         "cannot cast type %s to %s", type_called(e->type).s, type_called(to).s);
    if (type_is_record(to) && type_kind(to) == type_kind(e->type))
        return coerce_row(b, e, to, context, out, err);
    if (cast_for_byte_database(e->type, to) != NULL && bind_stores_bytes(b->opts))
        cast = cast_for_byte_database(e->type, to);
    return apply_cast(b, e, cast, to, context, out, err);
}

enum status coerce_compared(struct binder *b, struct bx *e, enum sql_type to, struct bx **out,
                            struct err *err)
{
    const struct cast *cast = cast_for_comparison(e->type, to);

    return cast == NULL ? coerce(b, e, to, CAST_IMPLICIT, out, err)
                        : apply_cast(b, e, cast, to, CAST_IMPLICIT, out, err);
}

static struct bx *apply_typmod(struct binder *b, struct bx *e, int32_t typmod,
                               enum cast_context context)
{
    struct bx *m, *folded;

    if (!typmod_matters(e->type, typmod) || (e->kind == BX_VAR && e->typmod == typmod))
        return e;
    m = bx_new(b, BX_TYPMOD, e->type, e->pos);
    m->typmod = typmod;
    m->typmodded.arg = e;
    m->typmodded.context = context;
    return bx_fold(b, m, &folded, NULL) == ST_OK ? folded : m;
}

/* A number becomes as many of its last bits as the type has: not a cast to bits that are then cut at their end. */
static enum status bits_of_number(struct binder *b, struct bx *e, int32_t typmod, struct bx **out,
                                  struct err *err)
{
    const enum sql_type types[] = {e->type, TYPE_INT4};
    struct bx *args[] = {e, bx_const(b, (struct datum){.type = TYPE_INT4, .i = typmod}, e->pos)};
    const struct func *f;
    enum status st = ST_OK;

    TRY(func_resolve(NULL, "bit", types, 2, e->pos, &f, err));
    TRY(bind_func_call(b, f, args, 2, e->pos, out, err));
    (*out)->typmod = typmod;
out:
    return st;
}

enum status coerce_typmod(struct binder *b, struct bx *e, enum sql_type to, int32_t typmod,
                          enum cast_context context, struct bx **out, struct err *err)
{
    bool literal = e->type == TYPE_UNKNOWN && to != TYPE_UNKNOWN && e->kind == BX_CONST;
    enum status st;

    if (to == TYPE_BIT && context == CAST_EXPLICIT &&
        (e->type == TYPE_INT4 || e->type == TYPE_INT8))
        return bits_of_number(b, e, typmod, out, err);
    st = literal ? input_literal(b, e, to, typmod, out, err) : coerce(b, e, to, context, out, err);
    if (st == ST_OK)
        *out = apply_typmod(b, *out, typmod, context);
    return st;
}

enum status coerce_column(struct binder *b, struct bx *e, const struct column *c, struct bx **out,
                          struct err *err)
{
    enum sql_type from = e->type;
    enum status st;

    if (from != TYPE_UNKNOWN && from != c->type && cast_of(e, c->type, CAST_ASSIGNMENT) == NULL &&
        !partition_casts_to(b, from, c->type)) {
        st = err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                     "column \"%s\" is of type %s but expression is of type %s", c->name,
                     type_called(column_declared_type(c)).s, type_called(from).s);
        if (err != NULL) {
            (void)err_hint(err, "You will need to rewrite or cast the expression.");
            (void)err_position(err, e->pos);
        }
        return st;
    }
    return coerce_typmod(b, e, c->type, c->typmod, CAST_ASSIGNMENT, out, err);
}

enum status need_order(enum sql_type type, struct err *err)
{
    if (type == TYPE_UNKNOWN || type_ops(type)->key_class != TYPE_UNKNOWN)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION,
                   "could not identify an ordering operator for type %s", type_called(type).s);
}

enum status settle_unknown(struct binder *b, struct bx *e, struct bx **out, struct err *err)
{
    return e->type == TYPE_UNKNOWN ? coerce(b, e, TYPE_TEXT, CAST_IMPLICIT, out, err)
                                   : coerce(b, e, e->type, CAST_IMPLICIT, out, err);
}

enum status coerce_common(struct binder *b, struct bx **items, size_t n, const char *what, int pos,
                          enum sql_type *out_type, struct err *err)
{
    enum sql_type *types = arena_alloc(b->mem, (n + 1) * sizeof *types);
    enum status st;

    for (size_t i = 0; i < n; i++)
        types[i] = items[i]->type;
    st = type_common(types, n, what, pos, out_type, err);
    if (st != ST_OK && retype_addresses(items, n, types))
        st = type_common(types, n, what, pos, out_type, err);
    for (size_t i = 0; i < n && st == ST_OK; i++)
        st = coerce(b, items[i], *out_type, CAST_IMPLICIT, &items[i], err);
    return st;
}
