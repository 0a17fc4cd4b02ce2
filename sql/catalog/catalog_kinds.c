/* Objects as bytes: all kinds but tables. */
#include "placement/core/policy.h"
#include "sql/catalog/catalog_int.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/function.h"
#include "sql/func/agg.h"

enum {
    SEQUENCE_FORMAT = 1,
    VIEW_FORMAT = 1,
    VIEW_CHECKED_FORMAT = 2, /* with a check option at its end */
    VIEW_SECURE_FORMAT = 3,  /* and behind that a byte of these flags: */
    VIEW_IS_BARRIER = 1,
    VIEW_IS_INVOKER = 2,
    ENUM_FORMAT = 1,
    DOMAIN_FORMAT = 1,
    COMPOSITE_FORMAT = 1,
    COMPOSITE_DOMAINS_FORMAT = 2,
    ROLE_FORMAT = 1,
    FUNCTION_FORMAT = 1,
    FUNCTION_EXTENDED_FORMAT = 2,
    FUNCTION_AGGREGATE_FORMAT = 3, /* FUNCTION_FORMAT, with an aggregate_def before the body */
    PLACEMENT_FORMAT = 1,          /* the text that policy_print makes */
    PLACED_ROWS_FORMAT = 1,
    BYTE_DATABASE_FORMAT = 1 /* the whole body; other databases have none */
};
enum { DOMAIN_NOT_NULL_BIT = 1, DOMAIN_DEFAULT_BIT = 2, DOMAIN_COLLATION_BIT = 4 };
enum { ROLE_EXPIRES_BIT = 1, ROLE_PASSWORD_BIT = 2 };

static void encode_sequence(struct buf *out, const struct sequence *s)
{
    buf_put_u8(out, SEQUENCE_FORMAT);
    buf_put_varint(out, type_info(s->type)->oid);
    put_signed(out, s->start);
    put_signed(out, s->increment);
    put_signed(out, s->min);
    put_signed(out, s->max);
    put_signed(out, s->cache);
    buf_put_u8(out, (uint8_t)((s->cycle ? 1 : 0) | (s->reversed ? 2 : 0) | (s->identity ? 4 : 0)));
    buf_put_varint(out, s->owner);
    buf_put_varint(out, s->owner_column);
}

static bool decode_sequence(struct rd *r, struct arena *mem, struct object *o)
{
    struct sequence *s = arena_zalloc(mem, sizeof *s);
    uint8_t format = rd_u8(r), flags;

    o->sequence = s;
    s->type = type_by_oid((uint32_t)rd_varint(r));
    s->start = get_signed(r);
    s->increment = get_signed(r);
    s->min = get_signed(r);
    s->max = get_signed(r);
    s->cache = get_signed(r);
    flags = rd_u8(r);
    s->cycle = (flags & 1) != 0;
    s->reversed = (flags & 2) != 0;
    s->identity = (flags & 4) != 0;
    s->owner = (uint32_t)rd_varint(r);
    s->owner_column = (uint32_t)rd_varint(r);
    return !r->bad && format == SEQUENCE_FORMAT && rd_left(r) == 0 && flags < 8 &&
           s->increment != 0 && s->min < s->max && s->cache > 0;
}

void view_encode(struct buf *out, const struct view_def *v)
{
    uint8_t flags = (v->barrier ? VIEW_IS_BARRIER : 0) | (v->invoker ? VIEW_IS_INVOKER : 0);
    uint8_t format = flags != 0                    ? VIEW_SECURE_FORMAT
                     : v->check != VIEW_CHECK_NONE ? VIEW_CHECKED_FORMAT
                                                   : VIEW_FORMAT;

    buf_put_u8(out, format);
    put_string(out, v->sql);
    buf_put_varint(out, v->n_columns);
    for (size_t i = 0; i < v->n_columns; i++)
        column_encode(out, &v->columns[i]);
    buf_put_varint(out, v->n_needs);
    for (size_t i = 0; i < v->n_needs; i++) {
        buf_put_varint(out, v->needs[i].object);
        buf_put_varint(out, v->needs[i].n_columns);
        for (size_t k = 0; k < v->needs[i].n_columns; k++)
            buf_put_varint(out, v->needs[i].columns[k]);
    }
    if (format >= VIEW_CHECKED_FORMAT)
        buf_put_u8(out, (uint8_t)v->check);
    if (format >= VIEW_SECURE_FORMAT)
        buf_put_u8(out, flags);
}

bool view_decode(struct rd *r, struct arena *mem, struct view_def *v)
{
    uint8_t format = rd_u8(r), flags;
    struct column *columns;
    struct view_need *needs;

    v->sql = rd_text(r, mem);
    v->n_columns = get_count(r, CATALOG_COLUMNS_MAX);
    v->columns = columns = arena_zalloc(mem, (v->n_columns + 1) * sizeof *columns);
    for (size_t i = 0; i < v->n_columns && !r->bad; i++)
        column_decode(r, mem, &columns[i]);
    v->n_needs = get_count(r, CATALOG_NEEDS_MAX);
    v->needs = needs = arena_zalloc(mem, (v->n_needs + 1) * sizeof *needs);
    for (size_t i = 0; i < v->n_needs && !r->bad; i++) {
        needs[i].object = (uint32_t)rd_varint(r);
        needs[i].n_columns = get_count(r, CATALOG_COLUMNS_MAX);
        needs[i].columns = arena_alloc(mem, (needs[i].n_columns + 1) * sizeof *needs[i].columns);
        for (size_t k = 0; k < needs[i].n_columns; k++)
            needs[i].columns[k] = (uint32_t)rd_varint(r);
    }
    v->check = format >= VIEW_CHECKED_FORMAT ? (enum view_check)rd_u8(r) : VIEW_CHECK_NONE;
    flags = format >= VIEW_SECURE_FORMAT ? rd_u8(r) : 0;
    v->barrier = (flags & VIEW_IS_BARRIER) != 0;
    v->invoker = (flags & VIEW_IS_INVOKER) != 0;
    return !r->bad && format >= VIEW_FORMAT && format <= VIEW_SECURE_FORMAT &&
           flags <= (VIEW_IS_BARRIER | VIEW_IS_INVOKER) && v->check <= VIEW_CHECK_CASCADED &&
           rd_left(r) == 0;
}

static void encode_function_type(struct buf *out, const struct function_type *t)
{
    /* The row type of a table is a record with rows_of, as in release 0.1.0. */
    buf_put_varint(out, function_type_is_polymorphic(t->type)
                            ? function_type_oid(t)
                            : type_oid(t->rows_of != 0 ? TYPE_RECORD : t->type));
    buf_put_varint(out, t->domain);
    buf_put_u8(out, t->domain_items);
    buf_put_varint(out, t->rows_of);
}

static void decode_function_type(struct rd *r, struct function_type *t)
{
    t->type = function_type_by_oid((uint32_t)rd_varint(r));
    t->domain = (uint32_t)rd_varint(r);
    t->domain_items = rd_u8(r) != 0;
    t->rows_of = (uint32_t)rd_varint(r);
    if (t->rows_of != 0 && t->rows_of <= TYPE_USER_ID_MAX)
        t->type = type_user(TYPE_RECORD, t->rows_of);
    r->bad |= t->type == TYPE_UNKNOWN;
}

/* No name and no expression is empty: that stands for none. */
static const char *get_optional(struct rd *r, struct arena *mem)
{
    const char *s = rd_text(r, mem);

    return s[0] == 0 ? NULL : s;
}

enum {
    ROUTINE_IS_PROCEDURE = 1,
    ROUTINE_IS_DEFINER = 2,
    ROUTINE_IS_TRIGGER = 4,
    ROUTINE_HAS_UTILITY = 8
};

/* The fields that FUNCTION_EXTENDED_FORMAT adds. */
static void encode_extension(struct buf *out, const struct function_def *f)
{
    buf_put_u8(out, (uint8_t)f->language);
    buf_put_u8(out, (uint8_t)((f->procedure ? ROUTINE_IS_PROCEDURE : 0) |
                              (f->options.definer == 't' ? ROUTINE_IS_DEFINER : 0) |
                              (f->returns_trigger ? ROUTINE_IS_TRIGGER : 0) |
                              (f->has_utility ? ROUTINE_HAS_UTILITY : 0)));
    buf_put_varint(out, f->n_settings);
    for (size_t i = 0; i < f->n_settings; i++) {
        put_string(out, f->settings[i].name);
        put_string(out, f->settings[i].value);
    }
}

static void decode_extension(struct rd *r, struct arena *mem, struct function_def *f)
{
    struct function_setting *settings;
    uint8_t flags;

    f->language = (enum function_language)rd_u8(r);
    flags = rd_u8(r);
    r->bad |= f->language > LANGUAGE_PLPGSQL || flags > (ROUTINE_IS_PROCEDURE | ROUTINE_IS_DEFINER |
                                                         ROUTINE_IS_TRIGGER | ROUTINE_HAS_UTILITY);
    f->procedure = (flags & ROUTINE_IS_PROCEDURE) != 0;
    f->options.definer = (flags & ROUTINE_IS_DEFINER) != 0 ? 't' : 'f';
    f->has_utility = (flags & ROUTINE_HAS_UTILITY) != 0;
    f->returns_trigger = (flags & ROUTINE_IS_TRIGGER) != 0;
    f->n_settings = get_count(r, FUNCTION_SETTINGS_MAX);
    f->settings = settings = arena_zalloc(mem, (f->n_settings + 1) * sizeof *settings);
    for (size_t i = 0; i < f->n_settings; i++) {
        settings[i].name = rd_text(r, mem);
        settings[i].value = rd_text(r, mem);
    }
}

static void encode_aggregate(struct buf *out, const struct aggregate_def *a)
{
    const struct aggregate_call calls[] = {a->step, a->final};

    encode_function_type(out, &a->state);
    buf_put_u8(out, a->initial != NULL);
    if (a->initial != NULL)
        put_string(out, a->initial);
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        buf_put_varint(out, calls[i].id);
        put_string(out, calls[i].builtin != NULL ? calls[i].builtin : "");
    }
}

static void decode_aggregate(struct rd *r, struct arena *mem, struct function_def *f)
{
    struct aggregate_def *a = arena_zalloc(mem, sizeof *a);
    struct aggregate_call *calls[] = {&a->step, &a->final};

    decode_function_type(r, &a->state);
    a->initial = rd_u8(r) != 0 ? rd_text(r, mem) : NULL;
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        calls[i]->id = (uint32_t)rd_varint(r);
        calls[i]->builtin = get_optional(r, mem);
    }
    r->bad |= !aggregate_call_exists(a->step) || f->n_args > AGG_ARGS_MAX;
    f->aggregate = a;
}

static void encode_function(struct buf *out, const struct function_def *f)
{
    const struct function_options *o = &f->options;
    const char letters[] = {o->volatility, o->parallel, o->strict, o->leakproof};
    uint64_t bits[2];

    buf_put_u8(out, f->aggregate != NULL      ? FUNCTION_AGGREGATE_FORMAT
                    : function_is_extended(f) ? FUNCTION_EXTENDED_FORMAT
                                              : FUNCTION_FORMAT);
    buf_put_varint(out, f->n_args);
    for (const struct function_arg *a = f->args; a < f->args + f->n_args; a++) {
        put_string(out, a->name != NULL ? a->name : "");
        buf_put_u8(out, (uint8_t)a->mode);
        encode_function_type(out, &a->type);
        put_string(out, a->default_sql != NULL ? a->default_sql : "");
    }
    encode_function_type(out, &f->result);
    buf_put_u8(out, f->gives_rows);
    buf_put_u8(out, f->returns_void);
    buf_put(out, letters, sizeof letters);
    memcpy(bits, (double[]){o->cost, o->rows}, sizeof bits);
    buf_put_u64(out, bits[0]);
    buf_put_u64(out, bits[1]);
    buf_put_u8(out, (uint8_t)f->form);
    if (f->aggregate != NULL)
        encode_aggregate(out, f->aggregate);
    else if (function_is_extended(f))
        encode_extension(out, f);
    view_encode(out, &f->body);
}

static bool decode_function(struct rd *r, struct arena *mem, struct object *o)
{
    struct function_def *f = arena_zalloc(mem, sizeof *f);
    uint8_t format = rd_u8(r);
    struct function_arg *args;
    uint64_t bits[2];

    o->function = f;
    f->n_args = get_count(r, FUNCTION_ARGS_MAX);
    f->args = args = arena_zalloc(mem, (f->n_args + 1) * sizeof *args);
    for (size_t i = 0; i < f->n_args; i++) {
        args[i].name = get_optional(r, mem);
        args[i].mode = (enum function_mode)rd_u8(r);
        decode_function_type(r, &args[i].type);
        args[i].default_sql = get_optional(r, mem);
        r->bad |= args[i].mode > MODE_TABLE;
    }
    decode_function_type(r, &f->result);
    f->gives_rows = rd_u8(r) != 0;
    f->returns_void = rd_u8(r) != 0;
    f->options.volatility = (char)rd_u8(r);
    f->options.parallel = (char)rd_u8(r);
    f->options.strict = (char)rd_u8(r);
    f->options.leakproof = (char)rd_u8(r);
    bits[0] = rd_u64(r);
    bits[1] = rd_u64(r);
    memcpy(&f->options.cost, &bits[0], sizeof bits[0]);
    memcpy(&f->options.rows, &bits[1], sizeof bits[1]);
    f->form = (enum function_form)rd_u8(r);
    f->options.definer = 'f';
    if (format == FUNCTION_EXTENDED_FORMAT)
        decode_extension(r, mem, f);
    if (format == FUNCTION_AGGREGATE_FORMAT)
        decode_aggregate(r, mem, f);
    return format >= FUNCTION_FORMAT && format <= FUNCTION_AGGREGATE_FORMAT &&
           f->form <= BODY_ATOMIC &&
           function_count(f, function_arg_comes_in) <= FUNC_USER_ARGS_MAX &&
           view_decode(r, mem, &f->body);
}

static void encode_enum(struct buf *out, const struct enum_def *e)
{
    buf_put_u8(out, ENUM_FORMAT);
    buf_put_varint(out, e->n_labels);
    for (size_t i = 0; i < e->n_labels; i++) {
        buf_put_varint(out, e->labels[i].id);
        put_signed(out, e->labels[i].code);
        put_string(out, e->labels[i].name);
    }
}

static bool decode_enum(struct rd *r, struct arena *mem, struct object *o)
{
    struct enum_def *e = arena_zalloc(mem, sizeof *e);
    uint8_t format = rd_u8(r);
    struct enum_label *labels;
    bool ordered = true;

    o->labels = e;
    e->id = o->id;
    e->n_labels = get_count(r, ENUM_LABELS_MAX);
    e->labels = labels = arena_alloc(mem, (e->n_labels + 1) * sizeof *labels);
    for (size_t i = 0; i < e->n_labels; i++) {
        labels[i].id = (uint32_t)rd_varint(r);
        labels[i].code = get_signed(r);
        labels[i].name = rd_text(r, mem);
        ordered &= i == 0 || labels[i - 1].code < labels[i].code;
    }
    return !r->bad && format == ENUM_FORMAT && rd_left(r) == 0 && ordered;
}

static void encode_domain(struct buf *out, const struct domain *d)
{
    buf_put_u8(out, DOMAIN_FORMAT);
    buf_put_varint(out, type_oid(d->base));
    buf_put_u32(out, (uint32_t)d->typmod);
    buf_put_varint(out, d->over);
    buf_put_u8(out, (uint8_t)((d->not_null ? DOMAIN_NOT_NULL_BIT : 0) |
                              (d->default_sql != NULL ? DOMAIN_DEFAULT_BIT : 0) |
                              (d->collation != COLLATION_NONE ? DOMAIN_COLLATION_BIT : 0)));
    if (d->default_sql != NULL)
        put_string(out, d->default_sql);
    if (d->collation != COLLATION_NONE)
        buf_put_varint(out, d->collation);
    buf_put_varint(out, d->n_checks);
    for (size_t i = 0; i < d->n_checks; i++) {
        put_string(out, d->checks[i].name);
        put_string(out, d->checks[i].sql);
        buf_put_u8(out, d->checks[i].not_valid);
    }
}

static bool decode_domain(struct rd *r, struct arena *mem, struct object *o)
{
    struct domain *d = arena_zalloc(mem, sizeof *d);
    uint8_t format = rd_u8(r), flags;
    struct domain_check *checks;

    o->domain = d;
    d->base = type_by_oid((uint32_t)rd_varint(r));
    d->typmod = (int32_t)rd_u32(r);
    d->over = (uint32_t)rd_varint(r);
    flags = rd_u8(r);
    d->not_null = (flags & DOMAIN_NOT_NULL_BIT) != 0;
    d->default_sql = (flags & DOMAIN_DEFAULT_BIT) != 0 ? rd_text(r, mem) : NULL;
    d->collation = (flags & DOMAIN_COLLATION_BIT) != 0 ? (uint32_t)rd_varint(r) : COLLATION_NONE;
    d->n_checks = get_count(r, CATALOG_CONSTRAINTS_MAX);
    d->checks = checks = arena_alloc(mem, (d->n_checks + 1) * sizeof *checks);
    for (size_t i = 0; i < d->n_checks; i++) {
        checks[i].name = rd_text(r, mem);
        checks[i].sql = rd_text(r, mem);
        checks[i].not_valid = rd_u8(r) != 0;
    }
    return !r->bad && format == DOMAIN_FORMAT && rd_left(r) == 0 && d->base != TYPE_UNKNOWN &&
           flags <= (DOMAIN_NOT_NULL_BIT | DOMAIN_DEFAULT_BIT | DOMAIN_COLLATION_BIT) &&
           collation_id_is_valid(d->collation);
}

static void encode_composite(struct buf *out, const struct composite *t)
{
    bool has_domains = false;

    for (size_t i = 0; i < t->n_columns; i++)
        has_domains |= t->columns[i].domain != 0;
    buf_put_u8(out, has_domains ? COMPOSITE_DOMAINS_FORMAT : COMPOSITE_FORMAT);
    buf_put_varint(out, t->n_columns);
    for (size_t i = 0; i < t->n_columns; i++)
        attribute_encode(out, &t->columns[i]);
    for (size_t i = 0; has_domains && i < t->n_columns; i++) {
        buf_put_varint(out, t->columns[i].domain);
        buf_put_u8(out, t->columns[i].domain_items);
    }
}

static bool decode_composite(struct rd *r, struct arena *mem, struct object *o)
{
    struct composite *t = arena_alloc(mem, sizeof *t);
    uint8_t format = rd_u8(r);
    struct column *columns;

    o->composite = t;
    t->n_columns = get_count(r, CATALOG_COLUMNS_MAX);
    t->columns = columns = arena_zalloc(mem, (t->n_columns + 1) * sizeof *columns);
    for (size_t i = 0; i < t->n_columns && !r->bad; i++)
        column_decode(r, mem, &columns[i]);
    for (size_t i = 0; format == COMPOSITE_DOMAINS_FORMAT && i < t->n_columns; i++) {
        columns[i].domain = (uint32_t)rd_varint(r);
        columns[i].domain_items = rd_u8(r) != 0;
    }
    return !r->bad && (format == COMPOSITE_FORMAT || format == COMPOSITE_DOMAINS_FORMAT) &&
           rd_left(r) == 0;
}

static void encode_role(struct buf *out, const struct role *r)
{
    buf_put_u8(out, ROLE_FORMAT);
    buf_put_varint(out, r->attributes);
    put_signed(out, r->connections);
    buf_put_u8(out, (uint8_t)((r->expires ? ROLE_EXPIRES_BIT : 0) |
                              (r->verifier != NULL ? ROLE_PASSWORD_BIT : 0)));
    if (r->expires)
        put_signed(out, r->valid_until_us);
    if (r->verifier != NULL)
        put_string(out, r->verifier);
    buf_put_varint(out, r->n_of);
    for (size_t i = 0; i < r->n_of; i++) {
        buf_put_varint(out, r->of[i].role);
        buf_put_varint(out, r->of[i].grantor);
        buf_put_u8(out, r->of[i].admin);
    }
}

static bool decode_role(struct rd *r, struct arena *mem, struct object *o)
{
    struct role *out = arena_zalloc(mem, sizeof *out);
    uint8_t format = rd_u8(r), flags;
    struct role_membership *of;

    o->role = out;
    out->attributes = (unsigned)rd_varint(r);
    out->connections = (int32_t)get_signed(r);
    flags = rd_u8(r);
    out->expires = (flags & ROLE_EXPIRES_BIT) != 0;
    out->valid_until_us = out->expires ? get_signed(r) : 0;
    out->verifier = (flags & ROLE_PASSWORD_BIT) != 0 ? rd_text(r, mem) : NULL;
    out->n_of = get_count(r, CATALOG_MEMBERSHIPS_MAX);
    out->of = of = arena_alloc(mem, (out->n_of + 1) * sizeof *of);
    for (size_t i = 0; i < out->n_of; i++) {
        of[i].role = (uint32_t)rd_varint(r);
        of[i].grantor = (uint32_t)rd_varint(r);
        of[i].admin = rd_u8(r) != 0;
    }
    return !r->bad && format == ROLE_FORMAT && rd_left(r) == 0 &&
           flags <= (ROLE_EXPIRES_BIT | ROLE_PASSWORD_BIT);
}

static const char *get_policy(struct rd *r, struct arena *mem)
{
    const char *text = rd_text(r, mem);
    struct policy checked;

    r->bad |= policy_parse(bytes_str(text), &checked, NULL) != ST_OK;
    return text;
}

static void encode_placement(struct buf *out, const char *policy)
{
    buf_put_u8(out, PLACEMENT_FORMAT);
    put_string(out, policy);
}

static bool decode_placement(struct rd *r, struct arena *mem, struct object *o)
{
    uint8_t format = rd_u8(r);

    o->comment = get_policy(r, mem);
    return !r->bad && format == PLACEMENT_FORMAT && rd_left(r) == 0;
}

static void encode_placed_rows(struct buf *out, const struct placed_rows *p)
{
    buf_put_u8(out, PLACED_ROWS_FORMAT);
    buf_put_varint(out, p->column);
    buf_put_varint(out, p->n);
    for (size_t i = 0; i < p->n; i++) {
        buf_put_bytes(out, p->values[i].value);
        put_string(out, p->values[i].policy);
    }
}

static bool decode_placed_rows(struct rd *r, struct arena *mem, struct object *o)
{
    struct placed_rows *p = arena_zalloc(mem, sizeof *p);
    uint8_t format = rd_u8(r);
    struct placed_value *values;
    bool ordered = true;

    o->rows = p;
    p->column = (uint32_t)rd_varint(r);
    p->n = get_count(r, CATALOG_PLACED_VALUES_MAX);
    p->values = values = arena_alloc(mem, (p->n + 1) * sizeof *values);
    for (size_t i = 0; i < p->n && !r->bad; i++) {
        values[i].value = arena_copy(mem, rd_bytes(r));
        values[i].policy = get_policy(r, mem);
        ordered &= i == 0 || bytes_cmp(values[i - 1].value, values[i].value) < 0;
    }
    return !r->bad && format == PLACED_ROWS_FORMAT && rd_left(r) == 0 && p->n > 0 && ordered;
}

static bool decode_table(struct rd *r, struct arena *mem, struct object *o)
{
    struct table *t = arena_zalloc(mem, sizeof *t);

    o->table = t;
    return table_decode(r, rd_u8(r), o, mem, t);
}

static bool decode_view(struct rd *r, struct arena *mem, struct object *o)
{
    struct view_def *v = arena_zalloc(mem, sizeof *v);

    o->view = v;
    return view_decode(r, mem, v);
}

static bool decode_nothing(struct rd *r, struct arena *mem, struct object *o)
{
    (void)mem;
    (void)o;
    return !r->bad && rd_left(r) == 0;
}

static bool decode_text(struct rd *r, struct arena *mem, struct object *o)
{
    o->comment = rd_text(r, mem);
    return decode_nothing(r, mem, o);
}

static void encode_database(struct buf *out, bool stores_bytes)
{
    if (stores_bytes)
        buf_put_u8(out, BYTE_DATABASE_FORMAT);
}

static bool decode_database(struct rd *r, struct arena *mem, struct object *o)
{
    o->stores_bytes = rd_left(r) > 0;
    if (o->stores_bytes && rd_u8(r) != BYTE_DATABASE_FORMAT)
        return false;
    return decode_nothing(r, mem, o) && o->schema == CATALOG_THE_DATABASE;
}

static bool decode_privileges(struct rd *r, struct arena *mem, struct object *o)
{
    return decode_nothing(r, mem, o) && o->acl != NULL;
}

/* These switches have no default, so the compiler reports a kind without a row. */
void body_encode(struct buf *out, const struct object *o)
{
    switch (o->kind) {
#define BODY(function, member) function(out, o->member)
#define NO_BODY                (void)0
#define OBJECT_KIND(kind, name, keyword, class, privileges, public, has, encode, decode, dump) \
    case kind:                                                                                 \
        encode;                                                                                \
        break;
#include "sql/catalog/object_kinds.def"
    }
}

bool body_decode(struct rd *r, struct object *o, struct arena *mem)
{
    switch (o->kind) {
#define OBJECT_KIND(kind, name, keyword, class, privileges, public, has, encode, decode, dump) \
    case kind:                                                                                 \
        return decode(r, mem, o);
#include "sql/catalog/object_kinds.def"
    }
    return false;
}
