#include "sql/sysviews/virtual_streams.h"

#include "base/clock.h"
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"
#include "sql/func/func_stream.h"
#include "sql/sysviews/virtual.h"

static const struct virtual_column columns[] = {
    {"kind", TYPE_TEXT},   {"table_name", TYPE_TEXT},        {"state", TYPE_TEXT},
    {"pid", TYPE_INT8},    {"watchers", TYPE_INT8},          {"resolved_ts", TYPE_INT8},
    {"lag_ms", TYPE_INT8}, {"waiting_for_tablet", TYPE_INT8}};

struct listing {
    const struct virtual_source *from;
    struct virtual_rows *out;
};

static struct datum number_or_null(int64_t v)
{
    return v == 0 ? datum_null(TYPE_INT8) : virtual_number(v);
}

/* A role sees the readers of the tables that it may read. pg_read_all_stats sees all, and tables of
 * other databases without their names. */
static void put_stream(void *listing, const struct func_stream *s)
{
    const struct listing *l = listing;
    const struct catalog *c = l->from->catalog;
    const struct object *o = s->table == 0 ? NULL : catalog_object_by_id(c, s->table);
    struct datum *row;

    if (!virtual_shows_session(l->from, 0) &&
        (o == NULL || (rights_held(c, l->from->env->user->role, o, false) & RIGHT_SELECT) == 0))
        return;
    row = virtual_row(l->out);
    *row++ = virtual_text(s->table == 0 ? "listen" : "watch");
    *row++ = virtual_text(o == NULL ? NULL : names_show_full(c, o, l->out->mem));
    *row++ = virtual_text(s->state);
    *row++ = number_or_null(s->pid);
    *row++ = virtual_number((int64_t)s->n_watchers);
    *row++ = virtual_number(s->resolved);
    *row++ = virtual_number(s->lag_ns / NS_PER_MS);
    *row = number_or_null((int64_t)s->awaited);
}

static enum status fill_streams(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    const struct func_catalog *session = from->env->catalog;

    (void)err;
    if (session != NULL && session->each_stream != NULL)
        session->each_stream(session->arg, put_stream, &(struct listing){from, out});
    return ST_OK;
}

const struct virtual_table virtual_streams_view = {
    "meridian", "streams", columns, sizeof columns / sizeof columns[0], fill_streams, 0};
