/* AS OF SYSTEM TIME: which time is meant. */
#include <stdlib.h>

#include "sql/catalog/names.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/row.h"
#include "sql/session/session_int.h"
#include "sql/sysviews/virtual.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/interval.h"
#include "sql/types/timestamp.h"
#include "sql/types/zone.h"
#include "txn/core/conflict.h"

static const char forms_hint[] =
    "Specify a negative interval ('-5s'), a timestamp, or nanoseconds since 1970.";

/* "-5s", "-100ms", "-2min": an age. False if the text is not of that form. */
static bool parse_age(const char *text, int64_t *out_ns)
{
    static const struct {
        const char *unit;
        int64_t ns;
    } units[] = {{"ns", 1},          {"us", 1000},         {"ms", 1000000},     {"s", 1000000000},
                 {"m", 60000000000}, {"min", 60000000000}, {"h", 3600000000000}};
    char *end;
    double n = strtod(text, &end);

    if (end == text || n > 0)
        return false;
    while (*end == ' ')
        end++;
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        double ns = -n * (double)units[i].ns;

        if (strcmp(end, units[i].unit) == 0 && ns < 9e18) {
            *out_ns = (int64_t)ns;
            return true;
        }
    }
    return false;
}

static enum status now_latest(struct session *s, tstamp *out, struct err *err)
{
    struct txn *t = NULL;
    enum status st =
        txn_begin(s->db->opts.space, &(struct txn_options){.mode = TXN_READ_ONLY}, &t, err);

    if (st == ST_OK)
        *out = txn_read_ts(t);
    txn_free(t);
    return st;
}

/* Like now() + by. A result that is no timestamp of ours becomes 0 or INT64_MAX. */
static tstamp moved_by(struct session *s, tstamp now, const struct interval *by)
{
    struct err out_of_range;
    int64_t us;

    if (timestamp_plus(now / 1000, by, settings_zone(s->settings), &us, &out_of_range) != ST_OK)
        return interval_total_us(by) > 0 ? INT64_MAX : 0;
    return us < 0 ? 0 : us >= INT64_MAX / 1000 ? INT64_MAX : us * 1000 + now % 1000;
}

/* Nanoseconds, an age, a timestamp, or any other interval. The minus of '-1h30min' applies to all
 * of its fields. */
static enum status as_of_text(struct session *s, struct bytes text, tstamp now, tstamp *out,
                              struct err *err)
{
    struct arena mem;
    char *copy, *end;
    int64_t ns, us;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    copy = arena_strndup(&mem, (const char *)text.ptr, text.len);
    ns = strtoll(copy, &end, 10);
    if (end != copy && *end == 0 && ns > 0) {
        *out = ns;
    } else if (parse_age(copy, &ns)) {
        *out = now - ns;
    } else {
        const struct text_style *style = s->env.style;
        const struct time_source source = {settings_zone(s->settings), now / 1000,
                                           style != NULL ? style->date_order : DATE_ORDER_MDY,
                                           NULL};
        struct interval span;
        struct err ignored;

        st = zoned_from_text(text, &source, &us, err);
        if (st == ST_OK) {
            *out = us > INT64_MAX / 1000 ? INT64_MAX : us < 0 ? 0 : us * 1000;
        } else if (interval_from_standard_text(text, -1, &span, &ignored) == ST_OK &&
                   strspn(copy, "-0123456789. ") < text.len) { /* not a number, nor a bad date */
            *out = moved_by(s, now, &span);
            st = ST_OK;
        } else if (err != NULL && err->hint[0] == '\0') {
            (void)err_hint(err, "%s", forms_hint);
        }
    }
    arena_fini(&mem);
    return st;
}

enum status session_as_of_value(struct session *s, const struct datum *v, tstamp *out,
                                struct err *err)
{
    tstamp now;
    enum status st = ST_OK;

    TRY(now_latest(s, &now, err));
    if (v->null)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "AS OF SYSTEM TIME must not be NULL");
    if (v->type == TYPE_INT8 || v->type == TYPE_INT4)
        *out = v->i;
    else if (v->type == TYPE_TIMESTAMPTZ)
        *out = v->i > INT64_MAX / 1000 || v->i < 0 ? 0 : v->i * 1000;
    else if (v->type == TYPE_INTERVAL)
        *out = moved_by(s, now, &v->span);
    else if (v->type == TYPE_TEXT || v->type == TYPE_VARCHAR || v->type == TYPE_UNKNOWN)
        TRY(as_of_text(s, v->s, now, out, err));
    else
        *out = 0;
    if (*out <= 0 || *out > now) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      *out > now ? "AS OF SYSTEM TIME is in the future"
                                 : "AS OF SYSTEM TIME is not a point in time");
        return err != NULL ? err_hint(err, "%s", forms_hint) : ST_REJECT;
    }
out:
    return st;
}

/* One value, by itself. */
static enum status eval_alone(struct session *s, const struct expr *e, enum sql_type type,
                              struct arena *mem, struct datum *out, struct err *err)
{
    struct catalog none = {.views = &system_views};
    struct bind_params params = {.types = s->given.types, .n = s->given.n};
    struct bind_options opts = {
        .catalog = &none, .env = &s->env, .mem = mem, .params = &params, .place = PLACE_AS_OF};
    struct eval ev = {.env = &s->env, .mem = mem, .params = s->given.values};
    struct bx *bound;
    enum status st = bind_value(&opts, e, type, -1, &bound, err);

    return st == ST_OK ? bx_eval(bound, &ev, out, err) : st;
}

/* Tables that stand in FROM are enough: what else is read may have to be asked for. */
static void each_table(struct session *s, const struct from_item *f,
                       void (*fn)(void *arg, const struct object *table), void *arg)
{
    const struct object *o = NULL;

    if (f->kind == FROM_JOIN) {
        each_table(s, f->join.left, fn, arg);
        each_table(s, f->join.right, fn, arg);
    } else if (f->kind == FROM_TABLE) {
        o = names_find(s->who.by, s->env.path, &f->table.name);
    }
    if (o != NULL && o->table != NULL)
        fn(arg, o);
}

struct near {
    struct txn_space *space;
    const struct catalog *then;
    tstamp ts;  /* 0: no table yet */
    bool later; /* one of them was made after `then` */
};

static void look_at_range(struct near *n, struct buf *start, struct buf *end)
{
    tstamp ts = txn_nearest(n->space, buf_bytes(start), buf_bytes(end));

    if (n->ts == 0 || ts < n->ts)
        n->ts = ts;
    buf_reset(start);
    buf_reset(end);
}

static void look_how_near(void *arg, const struct object *table)
{
    const struct table *t = table->table;
    struct buf start = {0}, end = {0};

    row_put_prefix(&start, t->id, 0);
    row_put_prefix(&end, t->id + 1, 0);
    look_at_range(arg, &start, &end);
    if (t->n_levels > 0) {
        row_put_range(&start, &end, t, &t->indexes[0]);
        look_at_range(arg, &start, &end);
    }
    buf_fini(&start);
    buf_fini(&end);
}

static void look_whether_later(void *arg, const struct object *table)
{
    struct near *n = arg;

    n->later |= catalog_object_by_id(n->then, table->id) == NULL;
}

/* The newest that this node can show by itself, but not from before a table was made. q NULL: nobody knows what will be read. */
static enum status come_near(struct session *s, const struct select_stmt *q, tstamp *io,
                             struct err *err)
{
    struct near n = {.space = s->db->opts.space};
    struct txn_patience how = session_patience(s);
    struct catalog *then = NULL;
    enum status st = ST_OK;

    TRY(session_refresh_roles(s, err));
    for (size_t i = 0; q != NULL && i < q->from.n; i++)
        each_table(s, q->from.items[i], look_how_near, &n);
    if (n.ts == 0)
        n.ts = txn_nearest(n.space, bytes_of(NULL, 0), bytes_of(NULL, 0));
    *io = n.ts > *io ? n.ts : *io;
    if (q == NULL || *io >= s->who.by->from)
        return ST_OK;
    TRY(catalog_cache_as_of(s->db->cache, *io, &how, &then, err));
    session_see_database(s, &then);
    n.then = then;
    for (size_t i = 0; i < q->from.n; i++)
        each_table(s, q->from.items[i], look_whether_later, &n);
    if (n.later)
        *io = s->who.by->from;
    catalog_unref(then);
out:
    return st;
}

/* with_max_staleness(interval), with_min_timestamp(time): the newest state, no older than that, that this node can show without asking another one. */
static enum status as_of_bound(struct session *s, const struct expr *e, const struct select_stmt *q,
                               struct arena *mem, tstamp *out, struct err *err)
{
    bool age = strcmp(e->func.name, "with_max_staleness") == 0;
    tstamp now;
    struct datum v;
    enum status st;

    TRY(eval_alone(s, e->func.args.items[0], age ? TYPE_INTERVAL : TYPE_UNKNOWN, mem, &v, err));
    if (age) {
        __int128 us = v.null ? -1 : interval_total_us(&v.span);

        TRY(now_latest(s, &now, err));
        if (us < 0 || us * 1000 >= now)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "with_max_staleness requires an interval, such as '10s'");
        *out = now - (tstamp)us * 1000;
    } else {
        TRY(session_as_of_value(s, &v, out, err));
    }
    st = come_near(s, q, out, err);
out:
    return st;
}

enum status session_as_of(struct session *s, const struct expr *e, const struct select_stmt *q,
                          tstamp *out, struct err *err)
{
    struct arena mem;
    struct datum v;
    tstamp now;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    if (s->txn == NULL) { /* otherwise now() would be the start of the previous transaction */
        TRY(now_latest(s, &now, err));
        s->env.txn_us = s->env.stmt_us = now / 1000;
    }
    if (as_of_is_bound(e)) {
        TRY(as_of_bound(s, e, q, &mem, out, err));
    } else {
        TRY(eval_alone(s, e, TYPE_UNKNOWN, &mem, &v, err));
        TRY(session_as_of_value(s, &v, out, err));
    }
out:
    arena_fini(&mem);
    return st;
}

/* Reads below the horizon. */

static const char *since(struct session *s, tstamp ts, char out[TIMESTAMP_TEXT_MAX])
{
    int64_t us = ts / 1000 + 1; /* the text has no more digits */

    (void)timestamp_text(us, zone_offset(settings_zone(s->settings), us), out);
    return out;
}

static void name_horizon(struct session *s, const struct table *t, tstamp horizon, struct err *err)
{
    char text[TIMESTAMP_TEXT_MAX];

    if (t == NULL)
        (void)err_hint(err, "No table retains history from before %s.", since(s, horizon, text));
    else
        (void)err_hint(err,
                       "Table \"%.63s\" can be read as of %s or later. To retain more, use ALTER "
                       "TABLE ... SET (history = '7 days').",
                       t->name, since(s, horizon, text));
}

void session_name_horizon(struct session *s, struct bytes key, tstamp horizon, struct err *err)
{
    name_horizon(s, s->catalog == NULL ? NULL : virtual_key_of(s->catalog, key).table, horizon,
                 err);
}

static const struct qual_name *first_table(const struct select_stmt *q)
{
    const struct from_item *f;

    while (q != NULL && q->from.n > 0) {
        for (f = q->from.items[0]; f->kind == FROM_JOIN;)
            f = f->join.left;
        if (f->kind != FROM_SUBQUERY)
            return f->kind == FROM_TABLE ? &f->table.name : NULL;
        q = f->subquery.select;
    }
    return NULL;
}

static int64_t history_of(const struct session *s, const struct table *t)
{
    return place_table_history_ns(s->who.by, t, s->db->opts.history_ns);
}

/* What fails then is reading the catalog of that time, which is kept as long as the table with the longest history. */
void session_name_past(struct session *s, const struct select_stmt *q, struct err *err)
{
    const struct qual_name *name = first_table(q);
    const struct object *o = NULL;
    struct conflict c;
    tstamp own, now;

    if (err == NULL || !conflict_read(err->detail, &c) || c.horizon == 0 || s->who.by == NULL)
        return;
    err->detail[0] = '\0';
    if (name != NULL)
        o = names_find(s->who.by, s->env.path, name);
    if (o != NULL && o->table != NULL && now_latest(s, &now, NULL) == ST_OK) {
        own = now - history_of(s, o->table);
        c.horizon = own > c.horizon ? own : c.horizon;
    }
    name_horizon(s, o == NULL ? NULL : o->table, c.horizon, err);
}
