#include "sql/bind/stored_settings.h"

#include "sql/bind/routine.h"
#include "sql/catalog/function.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/row.h"
#include "sql/types/type_catalog.h"
#include "sql/types/zone_image.h"

struct search {
    const struct text_style *style; /* NULL: it looks for the zone */
    const struct routine *seen[ROUTINES_MAX];
    size_t n_seen;
    bool suspects;        /* a body that it cannot see */
    bool distrusts_calls; /* any stable built-in function may read a setting */
    bool in_text;         /* of a body, whose literals each session reads anew */
};

/* The styles that change how a literal is read. A set of them has one bit for each. */
static const struct text_style input_styles[] = {{.date_order = DATE_ORDER_DMY},
                                                 {.date_order = DATE_ORDER_YMD},
                                                 {.interval = INTERVAL_STANDARD}};
enum { N_INPUT_STYLES = sizeof input_styles / sizeof input_styles[0] };

static bool is_among(const struct text_style *style, unsigned styles)
{
    for (size_t i = 0; style != NULL && i < N_INPUT_STYLES; i++) {
        const struct text_style *s = &input_styles[i];

        if ((styles >> i & 1) != 0 &&
            (s->date_order != DATE_ORDER_MDY ? s->date_order == style->date_order
                                             : s->interval == style->interval))
            return true;
    }
    return false;
}

/* Returns the value in a form that can be compared, or nothing if the text is invalid. */
static struct bytes read_in_style(enum sql_type type, struct bytes text, struct func_env env,
                                  const struct text_style *style, struct arena *mem)
{
    struct datum v;
    struct err why;

    env.style = style;
    return datum_input_typmod(type, -1, text, &env, mem, &v, &why) == ST_OK
               ? datum_output_exact(&v, NULL, mem)
               : bytes_str("");
}

unsigned stored_literal_styles(enum sql_type type, struct bytes text, const struct func_env *env,
                               struct arena *mem)
{
    const enum sql_type item = type_is_array(type) ? type_item_of(type) : type;
    unsigned styles = 0;
    struct bytes plain;

    if (!type_is_record(item) && strchr("DTR", type_info(item)->category) == NULL)
        return 0;
    plain = read_in_style(type, text, *env, NULL, mem);
    for (size_t i = 0; i < N_INPUT_STYLES; i++)
        styles |= (unsigned)!bytes_eq(read_in_style(type, text, *env, &input_styles[i], mem), plain)
                  << i;
    return styles;
}

static bool is_read_by_setting(const struct search *s, enum sql_type type, bool is_mutable)
{
    const struct text_style *style = s->style;

    if (type_is_array(type))
        type = type_item_of(type);
    if (style == NULL)
        return is_mutable && (type == TYPE_TIMESTAMPTZ || type == TYPE_TIMETZ);
    if (type == TYPE_TIMESTAMPTZ || type == TYPE_TIMESTAMP || type == TYPE_DATE)
        return is_mutable &&
               (style->date_form != DATE_FORM_ISO || style->date_order != DATE_ORDER_MDY);
    if (type == TYPE_INTERVAL)
        return is_mutable && style->interval != INTERVAL_POSTGRES;
    if (type == TYPE_FLOAT4 || type == TYPE_FLOAT8)
        return style->float_cut != 0;
    return type == TYPE_BYTEA && style->bytea_escape;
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
    bool in_text = s->in_text, found;

    if (is_among(s->style, r->styles))
        return true;
    if (r->value == NULL)
        return s->suspects;
    s->in_text = r->object->function->form == BODY_STRING;
    found = is_new_routine(s, r) && bx_visit(r->value, stop_at_setting, s);
    s->in_text = in_text;
    return found;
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

static enum walk_step stop_at_setting(void *arg, const struct bx *e, unsigned level)
{
    struct search *s = arg;
    const struct routine *r = e->kind == BX_FUNC ? e->func.func->routine : NULL;
    bool is_mutable = bx_has(e, BX_MUTABLE), found;

    (void)level;
    if (e->kind == BX_CONST && s->in_text && s->style == NULL && !e->konst.null)
        return is_read_by_setting(s, e->type, true) ? WALK_STOP : WALK_ON;
    if (e->kind != BX_FUNC && e->kind != BX_CAST)
        return WALK_ON;
    if (r != NULL)
        return body_reads_setting(s, r) ? WALK_STOP : WALK_ON;
    if (e->kind == BX_FUNC && is_mutable && s->distrusts_calls)
        return WALK_STOP;
    /* now() is the same in all sessions. */
    if (e->kind == BX_FUNC && (e->func.n == 0 || is_epoch(e)))
        return WALK_ON;
    found = is_read_by_setting(s, e->type, is_mutable);
    if (e->kind == BX_CAST)
        found |= is_read_by_setting(s, e->cast.arg->type, is_mutable);
    for (size_t i = 0; e->kind == BX_FUNC && i < e->func.n; i++)
        found |= is_read_by_setting(s, e->func.args[i]->type, is_mutable);
    return found ? WALK_STOP : WALK_ON;
}

bool stored_differs_in_style(const struct bx *e, const struct text_style *style)
{
    return style != NULL && bx_visit(e, stop_at_setting, &(struct search){.style = style});
}

bool stored_reads_zone(const struct bx *e)
{
    return bx_visit(e, stop_at_setting, &(struct search){0});
}

bool stored_may_read_zone(const struct bx *e)
{
    return bx_visit(e, stop_at_setting, &(struct search){.suspects = true});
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
    return stored_differs_in_style(e, env->style) ||
           (c->zone != NULL && !zone_same(c->zone, env->zone) && stored_reads_zone(e));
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
    for (size_t i = 0; i < N_INPUT_STYLES; i++) {
        if (stored_differs_in_style(e, &input_styles[i]))
            return true;
    }
    return stored_reads_zone(e);
}

bool stored_may_depend_on_writer(const struct bx *e)
{
    static const struct text_style other = {.float_cut = 1, .bytea_escape = true};

    return stored_reads_time_settings(e) ||
           bx_visit(e, stop_at_setting, &(struct search){.style = &other, .distrusts_calls = true});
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
