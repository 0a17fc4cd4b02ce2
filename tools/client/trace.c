/* Sends the application's trace context with statements (sql/session/trace_protocol.h). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client_int.h"
#include "sql/session/trace_protocol.h"

static const char prefix[] = TRACE_KEY "=";

_Static_assert(sizeof prefix + TRACEPARENT_LEN <= TRACE_TEXT_SIZE, "it holds a traceparent");

enum mrd_status mrd_trace(struct mrd_conn *c, const char *traceparent)
{
    struct traceparent parsed;

    c->trace[0] = '\0';
    if (traceparent == NULL)
        return MRD_OK;
    if (!traceparent_parse(traceparent, strlen(traceparent), &parsed))
        return conn_misuse(c, "the text is not a traceparent");
    (void)snprintf(c->trace, sizeof c->trace, "%s%.*s", prefix, TRACEPARENT_LEN, traceparent);
    return MRD_OK;
}

/* The comment follows the text, so that the positions in errors stay the same. Returns NULL if
 * there is no context, or no memory: a statement does not fail for the sake of its trace. */
static char *with_comment(const struct mrd_conn *c, const char *sql)
{
    char *text;

    if (c->trace[0] == '\0' ||
        asprintf(&text, "%s\n/*%s'%s'*/", sql, prefix, c->trace + strlen(prefix)) < 0)
        return NULL;
    return text;
}

int trace_send_query(struct mrd_conn *c, const char *sql)
{
    char *text = with_comment(c, sql);
    int ok = PQsendQuery(c->pg, text != NULL ? text : sql);

    free(text);
    return ok;
}

int trace_send_params(struct mrd_conn *c, const char *sql, const Oid *types, const struct params *p)
{
    char *text = with_comment(c, sql);
    int ok = PQsendQueryParams(c->pg, text != NULL ? text : sql, (int)p->n, types, p->value,
                               p->length, p->format, 0);

    free(text);
    return ok;
}

int trace_send_prepared(struct mrd_conn *c, const char *name, const struct params *p)
{
    bool adds = c->trace[0] != '\0' && p->n < VALUES_MAX &&
                PQparameterStatus(c->pg, TRACE_BIND_PARAMETER) != NULL;

    if (adds)
        p->value[p->n] = c->trace;
    return PQsendQueryPrepared(c->pg, name, (int)p->n + adds, p->value, p->length, p->format, 0);
}
