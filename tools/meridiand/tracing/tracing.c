#include "tools/meridiand/tracing/tracing.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/database/database.h"
#include "sql/services/activity/trace_store.h"
#include "tools/meridiand/rounds.h"
#include "tools/meridiand/tracing/otlp_export.h"

/* Under contention, one question to the holders' nodes then serves many traces. */
enum { NAMING_PAUSE_MS = 10 };

struct tracing {
    struct trace_store *store;
    struct rounds naming;
    struct otlp_export *exporter; /* NULL without --otlp-endpoint */
};

static int64_t naming_round(void *store)
{
    trace_store_round(store);
    return NAMING_PAUSE_MS * (int64_t)NS_PER_MS;
}

enum status tracing_start(const struct options *o, struct sql_database *db, struct logger *log,
                          struct metrics *metrics, struct tracing **out, struct err *err)
{
    const struct otlp_options otlp = {.endpoint = o->otlp_endpoint,
                                      .headers_file = o->otlp_headers,
                                      .ca_file = o->otlp_ca,
                                      .cluster = o->cluster,
                                      .log = log,
                                      .metrics = metrics};
    struct tracing *t = xcalloc(1, sizeof *t);
    enum status st;

    t->store = sql_database_traces(db);
    TRY(otlp_export_start(&otlp, &t->exporter, err));
    if (t->exporter != NULL)
        trace_store_set_sink(t->store, (struct trace_sink){otlp_export_add, t->exporter});
    TRY(rounds_start(&t->naming, "mrd-traces", naming_round, t->store, err));
    *out = t;
out:
    if (st != ST_OK)
        tracing_stop(t);
    return st;
}

void tracing_stop(struct tracing *t)
{
    if (t == NULL)
        return;
    trace_store_stop(t->store);
    rounds_stop(&t->naming);
    trace_store_round(t->store); /* for those that were still held back */
    trace_store_set_sink(t->store, (struct trace_sink){0});
    otlp_export_stop(t->exporter);
    free(t);
}
