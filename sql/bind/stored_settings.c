#include "sql/bind/stored_settings.h"

#include "sql/bind/bind_int.h"
#include "sql/bind/bind_walk.h"
#include "sql/bind/index_env.h"
#include "sql/bind/routine.h"
#include "sql/catalog/function.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/row.h"
#include "sql/catalog/row_type.h"
#include "sql/types/multirange.h"
#include "sql/types/range.h"
#include "sql/types/type_catalog.h"
#include "sql/types/zone_image.h"

/* What a value may depend on. The first four are the settings that change how a literal is read. */
enum {
    READS_DMY = 1 << 0,
    READS_YMD = 1 << 1,
    READS_STANDARD_INTERVAL = 1 << 2,
    READS_ZONE = 1 << 3,
    READS_DATE_STYLE = 1 << 4,
    READS_INTERVAL_STYLE = 1 << 5,
    READS_FLOAT_DIGITS = 1 << 6,
    READS_BYTEA_OUTPUT = 1 << 7,
    READS_ALL = (1 << 8) - 1,
    READS_TIME_SETTINGS = READS_FLOAT_DIGITS - 1,
    READS_UNKNOWN = 1 << 8 /* it calls an interpreted function */
};

const struct text_style index_style = {0};

struct search {
    unsigned settings; /* READS_ bits */
    const struct routine *seen[ROUTINES_MAX];
    size_t n_seen;
    bool suspects;        /* a body that it cannot see */
    bool distrusts_calls; /* any stable built-in function may read a setting */
};

/* Returns the settings in which the style differs from the default. */
static unsigned settings_of_style(const struct text_style *s)
{
    return (s->date_order == DATE_ORDER_DMY ? READS_DMY | READS_DATE_STYLE : 0) |
           (s->date_order == DATE_ORDER_YMD ? READS_YMD | READS_DATE_STYLE : 0) |
           (s->date_form != DATE_FORM_ISO ? READS_DATE_STYLE : 0) |
           (s->interval == INTERVAL_STANDARD ? READS_STANDARD_INTERVAL : 0) |
           (s->interval != INTERVAL_POSTGRES ? READS_INTERVAL_STYLE : 0) |
           (s->float_cut != 0 ? READS_FLOAT_DIGITS : 0) |
           (s->bytea_escape ? READS_BYTEA_OUTPUT : 0);
}

/* Returns the value in a form that can be compared, or nothing if the text is invalid. */
static struct bytes read_literal(enum sql_type type, int32_t typmod, struct bytes text,
                                 const struct func_env *env, struct arena *mem)
{
    struct datum v;
    struct err why;

    return datum_input_typmod(type, typmod, text, env, mem, &v, &why) == ST_OK
               ? datum_output_exact(&v, NULL, mem)
               : bytes_str("");
}

unsigned stored_literal_settings(enum sql_type type, int32_t typmod, struct bytes text,
                                 const struct func_env *env, struct arena *mem)
{
    static const struct {
        unsigned setting;
        struct text_style style;
        struct zone zone;
    } others[] = {{READS_DMY, .style.date_order = DATE_ORDER_DMY},
                  {READS_YMD, .style.date_order = DATE_ORDER_YMD},
                  {READS_STANDARD_INTERVAL, .style.interval = INTERVAL_STANDARD},
                  {READS_ZONE, .zone.first_s = 3600}};
    const enum sql_type item = type_is_array(type) ? type_item_of(type) : type;
    struct func_env other = *env;
    unsigned found = 0;
    struct bytes plain;

    if (!type_is_record(item) && strchr("DTR", type_info(item)->category) == NULL)
        return 0;
    other.style = NULL;
    other.zone = NULL;
    plain = read_literal(type, typmod, text, &other, mem);
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        other.style = &others[i].style;
        other.zone = others[i].zone.first_s != 0 ? &others[i].zone : NULL;
        if (!bytes_eq(read_literal(type, typmod, text, &other, mem), plain))
            found |= others[i].setting;
    }
    return found;
}

/* Returns the settings that a conversion from or to the type may read. It leaves out the fields of
 * rows, which only the binder knows. */
static unsigned settings_of_type(enum sql_type type)
{
    if (type_is_array(type))
        type = type_item_of(type);
    if (type_is_multirange(type))
        type = multirange_range_type(type);
    if (type_is_range(type))
        type = range_subtype(type);
    return (type == TYPE_TIMESTAMPTZ || type == TYPE_TIMETZ ? READS_ZONE : 0) |
           (type == TYPE_TIMESTAMPTZ || type == TYPE_TIMESTAMP || type == TYPE_DATE
                ? READS_DATE_STYLE
                : 0) |
           (type == TYPE_INTERVAL ? READS_INTERVAL_STYLE : 0) |
           (type == TYPE_FLOAT4 || type == TYPE_FLOAT8 ? READS_FLOAT_DIGITS : 0) |
           (type == TYPE_BYTEA ? READS_BYTEA_OUTPUT : 0);
}

/* A record without a shape may hold anything. */
static unsigned settings_of_fields(struct binder *b, enum sql_type type, const struct shape *shape)
{
    unsigned found = 0;

    if (!type_is_record(type))
        return 0;
    if (type_user_id(type) != 0)
        return row_type_gather(b->opts->catalog, type, settings_of_type);
    if (shape == NULL)
        return READS_ALL;
    for (size_t i = 0; i < shape->n; i++) {
        type = shape->fields[i].value.type;
        found |= settings_of_type(type) | settings_of_fields(b, type, NULL);
    }
    return found;
}

struct operands {
    struct binder *b; /* NULL: the fields of rows are left out */
    unsigned found;
};

static void add_settings(struct operands *o, const struct bx *e)
{
    o->found |= settings_of_type(e->type);
    if (o->b != NULL)
        o->found |= settings_of_fields(o->b, e->type,
                                       e->type == TYPE_RECORD ? shape_at(o->b, e->typmod) : NULL);
}

static bool add_operand(void *arg, struct bx **child)
{
    add_settings(arg, *child);
    return true;
}

/* It is only stable because other fields depend on the zone. */
static bool is_epoch(const struct bx *e)
{
    const char *name = e->func.func->name;
    const struct bx *field = e->func.args[0];

    return (strcmp(name, "extract") == 0 || strcmp(name, "date_part") == 0) &&
           field->kind == BX_CONST && !field->konst.null &&
           bytes_eq(field->konst.s, bytes_str("epoch"));
}

/* Returns the settings that a cast or a built-in call itself may read. A mutable one is taken to
 * convert all that it takes and returns. `b` may be NULL. */
static unsigned settings_of_node(struct binder *b, const struct bx *e)
{
    const bool is_call = e->kind == BX_FUNC, is_mutable = bx_has(e, BX_MUTABLE);
    struct operands o = {.b = is_mutable ? b : NULL};

    if (!is_call && e->kind != BX_CAST && !is_mutable)
        return 0;
    /* now() is the same in all sessions. */
    if (is_call && (e->func.func->routine != NULL || e->func.n == 0 || is_epoch(e)))
        return 0;
    add_settings(&o, e);
    (void)bx_each(e, add_operand, &o); /* it never stops */
    if (!is_mutable)                   /* the casts of these to text count as immutable */
        return o.found & (READS_FLOAT_DIGITS | READS_BYTEA_OUTPUT);
    /* The signatures of jsonb_path_match_tz() and its relatives do not show the zone. */
    return o.found | (is_call && strstr(e->func.func->name, "_tz") != NULL ? READS_ZONE : 0);
}

static void add_node(void *arg, const struct bx *e, unsigned level)
{
    struct operands *o = arg;

    (void)level;
    o->found |= settings_of_node(o->b, e);
    if (e->kind == BX_FUNC && e->func.func->routine != NULL && e->func.func->routine->interpreted)
        o->found |= READS_UNKNOWN;
}

unsigned stored_body_settings(struct binder *b, const struct bx *e)
{
    struct operands o = {.b = b};

    bx_walk(e, add_node, &o);
    return o.found;
}

unsigned stored_statements_settings(struct binder *b, const struct routine *r)
{
    struct operands o = {.b = b};

    for (size_t i = 0; i < r->n_steps; i++) {
        if (r->steps[i].bound.query != NULL)
            query_walk_all(r->steps[i].bound.query, add_node, &o);
    }
    return o.found | (r->result != NULL ? stored_body_settings(b, r->result) : 0);
}

static bool is_new_routine(struct search *s, const struct routine *r)
{
    for (size_t i = 0; i < s->n_seen; i++)
        if (s->seen[i] == r)
            return false;
    if (s->n_seen < ROUTINES_MAX)
        s->seen[s->n_seen++] = r;
    return true;
}

static enum walk_step stop_at_setting(void *arg, const struct bx *e, unsigned level);

static bool body_reads_setting(struct search *s, const struct routine *r)
{
    if ((r->styles & s->settings) != 0)
        return true;
    if (r->value == NULL)
        return s->suspects;
    return is_new_routine(s, r) && bx_visit(r->value, stop_at_setting, s);
}

static enum walk_step stop_at_setting(void *arg, const struct bx *e, unsigned level)
{
    struct search *s = arg;
    const struct routine *r = e->kind == BX_FUNC ? e->func.func->routine : NULL;

    (void)level;
    if (r != NULL)
        return body_reads_setting(s, r) ? WALK_STOP : WALK_ON;
    if (e->kind == BX_FUNC && s->distrusts_calls && bx_has(e, BX_MUTABLE))
        return WALK_STOP;
    return (settings_of_node(NULL, e) & s->settings) != 0 ? WALK_STOP : WALK_ON;
}

bool stored_differs_in_style(const struct bx *e, const struct text_style *style)
{
    return style != NULL &&
           bx_visit(e, stop_at_setting, &(struct search){.settings = settings_of_style(style)});
}

bool stored_reads_zone(const struct bx *e)
{
    return bx_visit(e, stop_at_setting, &(struct search){.settings = READS_ZONE});
}

bool stored_may_read_zone(const struct bx *e)
{
    return bx_visit(e, stop_at_setting, &(struct search){READS_ZONE, .suspects = true});
}

/* Returns the name of the column's zone, or NULL if its value does not depend on one. */
static const char *zone_that_matters(const struct bind_options *opts, const struct table *t,
                                     size_t column)
{
    const struct zone *zone = t->columns[column].zone;
    struct row_value *values;
    size_t n = 0;

    if (zone == NULL)
        return NULL;
    if (bind_computed(opts, t, 0, &values, &n, NULL) != ST_OK)
        n = 0; /* then it may matter */
    for (size_t i = 0; i < n; i++)
        if (values[i].column == column && !stored_may_read_zone(values[i].value))
            return NULL;
    return zone->name[0] != '\0' ? zone->name : "UTC";
}

const char *stored_zone_option(const struct bind_options *opts, const struct table *t,
                               const struct index *ix)
{
    const char *first = NULL, *all = "";
    bool differ = false;

    for (size_t i = 0; i < ix->n_parts + ix->partial; i++) {
        const char *name =
            zone_that_matters(opts, t, i < ix->n_parts ? ix->parts[i].column : ix->where);

        first = first != NULL ? first : name;
        differ |= name != NULL && strcmp(name, first) != 0;
        all = arena_printf(opts->mem, "%s%s%s", all, i > 0 ? " " : "", name != NULL ? name : "UTC");
    }
    return differ ? all : first;
}

const char *stored_partition_zone(const struct bind_options *opts, const struct table *t)
{
    const char *zone = NULL;

    for (size_t i = 0; zone == NULL && i < t->partitioning->n_columns; i++)
        zone = zone_that_matters(opts, t, table_column_of_id(t, t->partitioning->columns[i]));
    return zone;
}

bool stored_differs_in_query(const struct column *c, const struct bx *e, const struct func_env *env)
{
    unsigned differing = env->style != NULL ? settings_of_style(env->style) : 0;

    if (c->zone != NULL && !zone_same(c->zone, env->zone))
        differing |= READS_ZONE;
    if (c->zone != NULL && differing != 0)
        differing |= READS_UNKNOWN;
    return differing != 0 && bx_visit(e, stop_at_setting, &(struct search){.settings = differing});
}

static enum walk_step stop_at_routine(void *arg, const struct bx *e, unsigned level)
{
    (void)arg, (void)level;
    return e->kind == BX_FUNC && e->func.func->routine != NULL ? WALK_STOP : WALK_ON;
}

bool stored_needs_zone(const struct bx *e)
{
    return !bind_is_immutable(e) || bx_visit(e, stop_at_routine, NULL);
}

bool stored_reads_time_settings(const struct bx *e)
{
    return bx_visit(e, stop_at_setting, &(struct search){.settings = READS_TIME_SETTINGS});
}

bool stored_may_depend_on_writer(const struct bx *e)
{
    return bx_visit(e, stop_at_setting, &(struct search){READS_ALL, .distrusts_calls = true});
}

static bool is_utc(const struct zone *z)
{
    return z == NULL || (z->n == 0 && z->first_s == 0 && !z->has_dst);
}

bool stored_differs_in_zone(const struct bind_options *opts, const struct table *t,
                            const struct index *ix)
{
    struct row_value *values;
    size_t n;

    if (opts->env == NULL || is_utc(opts->env->zone) || !table_has_computed(t) ||
        bind_computed(opts, t, 0, &values, &n, NULL) != ST_OK) /* the build reports that */
        return false;
    for (size_t i = 0; i < n; i++) {
        uint16_t column = values[i].column;

        if (((ix->partial && ix->where == column) || index_has_part(ix, column)) &&
            t->columns[column].zone == NULL && stored_reads_zone(values[i].value))
            return true;
    }
    return false;
}
