#include "sql/session/session_history.h"

#include <strings.h>
#include <time.h>

#include "base/clock.h"
#include "base/units.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/limits.h"
#include "sql/session/session_role.h"
#include "sql/sysviews/history_tables.h"
#include "sql/sysviews/status_tables.h"
#include "sql/sysviews/virtual.h"
#include "sql/types/cast.h"
#include "sql/types/utf8.h"

enum { QUORUM_WAIT_MS = 1000 };

struct reader {
    struct session *session;
    const struct catalog *catalog;
    const struct row_out *out;
    struct virtual_rows rows; /* holds one row at a time */
    bool client_is_gone;
};

bool show_is_history(const struct show_stmt *t)
{
    return t->arg != NULL && strcasecmp(t->name, "history") == 0;
}

/* Relative times go by the wall clock, because the node's clock may have no bound. */
static enum status parse_time(struct session *s, const char *text, struct arena *mem,
                              int64_t *out_us, struct err *err)
{
    bool is_relative = text[0] == '-' && strcasecmp(text, "-infinity") != 0;
    struct timespec now;
    struct datum time;
    int64_t ago_ns = 0;
    enum status st = ST_OK;

    if (!is_relative && strcasecmp(text, "now") != 0) {
        TRY(datum_input(TYPE_TIMESTAMPTZ, bytes_str(text), &s->env, mem, &time, err));
        *out_us = time.i;
        goto out;
    }
    if (is_relative)
        TRY(units_duration(text + 1, 0, &ago_ns, err));
    (void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail for this clock */
    *out_us = (now.tv_sec * (int64_t)NS_PER_S + now.tv_nsec - ago_ns) / NS_PER_US;
out:
    return st;
}

static enum status parse_range(struct session *s, const struct show_stmt *t, struct arena *mem,
                               struct history_query *q, struct err *err)
{
    enum status st;

    TRY(parse_time(s, t->of.schema != NULL ? t->of.schema : "-1h", mem, &q->from_us, err));
    TRY(parse_time(s, t->of.name != NULL ? t->of.name : "now", mem, &q->to_us, err));
    if (q->from_us > q->to_us)
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "the start of the range is after its end");
out:
    return st;
}

static bool has_seen_catalog(const struct session *s)
{
    struct catalog *last = catalog_cache_last(s->db->cache);
    bool exists = last != NULL;

    catalog_unref(last);
    return exists;
}

/* Restricts the query to what the current role may see. Sets *out to a reference to the catalog,
 * or to NULL if the node has not seen one since it started. */
static enum status authorize(struct session *s, struct history_query *q, struct catalog **out,
                             struct err *err)
{
    const struct txn_patience how = {mono_now() + QUORUM_WAIT_MS * (int64_t)NS_PER_MS, &s->cancel};
    enum status st;

    if ((*out = session_last_catalog_for_superuser(s, &how)) != NULL)
        return ST_OK;
    if (s->stale_login.may_be_anybody && !has_seen_catalog(s))
        return ST_OK;
    TRY(session_catalog(s, err));
    *out = catalog_ref(s->catalog);
    if (virtual_shows_session(&(struct virtual_source){.catalog = *out, .env = &s->env}, 0))
        return ST_OK;
    q->role = s->env.user->role;
    q->role_name = roles_name(*out, NULL, q->role);
    if (q->table->belongs_to_roles && q->role != 0 && q->role_name != NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "permission denied to show the history of %s", q->table->view.name);
    st = err_hint(err, "The role must be a member of pg_monitor or pg_read_all_stats.");
out:
    return st;
}

/* Texts come from all databases, and may have been cut within a character. */
static struct datum shown_text(const struct reader *r, const char *text)
{
    char *valid = arena_strdup(r->rows.mem, text);

    utf8_repair(valid);
    return virtual_text(r->catalog != NULL ? shared_text_shown(r->catalog, 0, valid, r->rows.mem)
                                           : valid);
}

static void put_row(void *arg, const char *const *values, size_t n)
{
    struct reader *r = arg;
    struct datum *row;

    if (r->client_is_gone)
        return;
    arena_reset(r->rows.mem);
    r->rows = (struct virtual_rows){.mem = r->rows.mem, .n_columns = n, .table = r->rows.table};
    status_put_typed_row(&r->rows, values, n);
    row = r->rows.rows[0];
    for (size_t i = 0; i < n; i++)
        if (row[i].type == TYPE_TEXT && !row[i].null)
            row[i] = shown_text(r, values[i]);
    r->client_is_gone = !r->out->row(r->out->arg, row, n);
}

static void put_warning(void *arg, const char *text)
{
    const struct reader *r = arg;

    session_notice(r->session, SQLSTATE_WARNING, "WARNING", "%s", text);
}

enum status session_show_history(struct session *s, const struct show_stmt *t,
                                 const struct row_out *out, struct err *err)
{
    const struct status_server *server = &s->db->opts.status;
    const struct txn_patience how = session_patience(s);
    struct history_query q = {.table = history_table_find(t->arg, err)};
    struct reader reader = {.session = s, .out = out};
    struct catalog *catalog = NULL;
    struct arena mem;
    enum status st;

    if (q.table == NULL)
        return ST_REJECT;
    arena_init(&mem, 0);
    TRY(authorize(s, &q, &catalog, err));
    TRY(parse_range(s, t, &mem, &q, err));
    reader.catalog = catalog;
    reader.rows = (struct virtual_rows){.mem = &mem, .table = &q.table->view};
    if (server->history_rows != NULL)
        server->history_rows(server->arg, &q, &how,
                             &(struct history_sink){put_row, put_warning, &reader});
    st = limit_time(&s->env, err);
out:
    catalog_unref(catalog);
    arena_fini(&mem);
    return st;
}
