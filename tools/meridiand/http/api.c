#include "tools/meridiand/http/api.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/units.h"
#include "tools/meridiand/http/api_table.h"

enum { NAME_MAX_BYTES = 63, STATEMENT_SIZE = NAME_MAX_BYTES + 32 };
enum { HISTORY_S = 10 }; /* after which a part is returned; the console waits for 15 */

static const char history_prefix[] = "history/";
static const char application_name[] = "meridian http";
/* Without a majority, SHOW waits a second for the catalog and another for silent nodes. */
static const char statement_timeout[] = "3s";

/* A name reaches a statement only if the registry of status tables knows it. Topics that are costly
 * or show user data are left out. */
static bool statement_for(const char *name, char out[static STATEMENT_SIZE])
{
    const struct status_table *topic = status_table_by_topic(name);

    if (name[0] == '\0' || strlen(name) > NAME_MAX_BYTES)
        return false;
    if (strcmp(name, "backups") == 0)
        (void)snprintf(out, STATEMENT_SIZE, "SHOW BACKUP SCHEDULES");
    else if (status_table_by_show(name) != NULL)
        (void)snprintf(out, STATEMENT_SIZE, "SHOW %s", name);
    else if (topic != NULL && (topic->flags & STATUS_SUPERUSER) == 0)
        (void)snprintf(out, STATEMENT_SIZE, "SHOW CLUSTER %s", name);
    else
        return false;
    return true;
}

struct result {
    struct api_table *table;
    const struct func_env *env;
};

static void on_columns(void *arg, const struct column_desc *columns, size_t n)
{
    const struct result *r = arg;

    for (size_t i = 0; i < n; i++)
        api_table_add_column(r->table, columns[i].name, columns[i].type);
}

static bool on_row(void *arg, const struct datum *values, size_t n)
{
    const struct result *r = arg;

    api_table_add_datums(r->table, values, n, r->env);
    return true;
}

static void on_notice(void *arg, const struct err *note, const char *severity)
{
    const struct result *r = arg;

    (void)severity;
    api_table_add_warning(r->table, note->msg);
}

static void on_complete(void *arg, const char *tag)
{
    (void)arg;
    (void)tag;
}

static enum status run_statement(const struct http_node *node, const struct http_caller *caller,
                                 const char *client, const char *statement, struct api_table *table,
                                 struct err *err)
{
    const struct session_options options = {.user = caller->user,
                                            .application_name = application_name,
                                            .login =
                                                caller->login.role != 0 ? &caller->login : NULL,
                                            .client_name = client,
                                            .pid = frontend_new_session_id(node->frontend)};
    struct result result = {.table = table};
    const struct sql_sink sink = {.arg = &result,
                                  .columns = on_columns,
                                  .row = on_row,
                                  .complete = on_complete,
                                  .notice = on_notice};
    struct session *s = NULL;
    enum status st;

    TRY(session_open(node->db, &options, &s, err));
    TRY(session_set(s, "statement_timeout", statement_timeout, err));
    result.env = session_env(s);
    st = session_run(s, statement, &sink, err);
    if (st != ST_OK && strcmp(err->sqlstate, SQLSTATE_QUERY_CANCELED) == 0)
        (void)err_hint(err, "A majority may be lost. /api/v1/problems does not need one.");
out:
    session_close(s);
    return st;
}

static bool run_report(struct monitor *monitor, const char *name, int64_t since_us,
                       struct api_table *table)
{
    struct monitor_report report;

    if (!monitor_report(monitor, name, since_us, &report))
        return false;
    for (size_t i = 0; i < report.table->n_columns; i++)
        api_table_add_column(table, report.table->columns[i].name, report.table->columns[i].type);
    for (size_t i = 0; i < text_rows_count(&report.rows); i++)
        api_table_add_texts(table, report.table, text_rows_at(&report.rows, i));
    for (size_t i = 0; i < report.n_silent; i++) {
        char warning[64];

        (void)snprintf(warning, sizeof warning, "node %u does not answer", report.silent[i]);
        api_table_add_warning(table, warning);
    }
    text_rows_fini(&report.rows);
    return true;
}

/* Keeps *io_us if the parameter is absent. */
static bool parse_milliseconds(const char *name, const char *text, int64_t *io_us, struct err *err)
{
    int64_t ms;

    if (text == NULL)
        return true;
    if (units_number(name, text, 0, INT64_MAX / NS_PER_MS, &ms, err) != ST_OK)
        return false;
    *io_us = ms * (NS_PER_MS / NS_PER_US);
    return true;
}

struct history_result {
    struct api_table *table;
    const struct virtual_table *shape;
};

static void on_history_row(void *arg, const char *const *values, size_t n)
{
    const struct history_result *r = arg;

    (void)n;
    api_table_add_texts(r->table, r->shape, values);
}

static void on_history_warning(void *arg, const char *text)
{
    const struct history_result *r = arg;

    api_table_add_warning(r->table, text);
}

/* Every caller is a member of pg_monitor, and so may see the rows of all roles. */
static enum http_status fill_history(struct monitor *monitor, const struct http_request *request,
                                     const char *name, struct api_table *table, struct err *err)
{
    struct history_query q = {.table = history_table_find(name, err), .to_us = wall_clock_us()};
    struct history_result result = {.table = table};

    if (q.table == NULL)
        return HTTP_NOT_FOUND;
    if (!parse_milliseconds("until", request->until, &q.to_us, err))
        return HTTP_BAD_REQUEST;
    q.from_us = q.to_us - 3600 * (int64_t)(NS_PER_S / NS_PER_US);
    if (!parse_milliseconds("since", request->since, &q.from_us, err) ||
        !parse_milliseconds("step", request->step, &q.step_us, err))
        return HTTP_BAD_REQUEST;
    result.shape = &q.table->view;
    for (size_t i = 0; i < result.shape->n_columns; i++)
        api_table_add_column(table, result.shape->columns[i].name, result.shape->columns[i].type);
    monitor_history(
        monitor, &q,
        &(struct txn_patience){.deadline_mono_ns = mono_now() + HISTORY_S * (int64_t)NS_PER_S},
        &(struct history_sink){on_history_row, on_history_warning, &result});
    return HTTP_OK;
}

static enum http_status fill(const struct http_node *node, const struct http_caller *caller,
                             const struct http_request *request, const char *name,
                             struct api_table *table, struct err *err)
{
    char statement[STATEMENT_SIZE];
    int64_t since_us = 0;

    if (strncmp(name, history_prefix, strlen(history_prefix)) == 0)
        return fill_history(node->monitor, request, name + strlen(history_prefix), table, err);
    if (!parse_milliseconds("since", request->since, &since_us, err))
        return HTTP_BAD_REQUEST;
    if (run_report(node->monitor, name, since_us, table))
        return HTTP_OK;
    if (!statement_for(name, statement)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "the API has no such table");
        (void)err_hint(err, "Use a word that follows SHOW or SHOW CLUSTER, such as nodes.");
        return HTTP_NOT_FOUND;
    }
    if (run_statement(node, caller, request->client, statement, table, err) == ST_OK)
        return HTTP_OK;
    return strcmp(err->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) == 0 ? HTTP_FORBIDDEN
                                                                       : HTTP_UNAVAILABLE;
}

void api_answer(const struct http_node *node, const struct http_caller *caller,
                const struct http_request *request, const char *name, struct http_response *out)
{
    struct api_table *table = api_table_new(node->info->options->node);
    struct err err;

    err_clear(&err);
    out->content_type = "application/json";
    out->status = fill(node, caller, request, name, table, &err);
    if (out->status == HTTP_OK)
        api_table_print(table, &out->body);
    else
        api_table_print_error(&err, &out->body);
    api_table_free(table);
}
