#include "sql/sysviews/virtual_quotas.h"

#include <string.h>

#include "sql/services/quota/quotas.h"
#include "sql/sysviews/virtual.h"

static const struct virtual_column columns[] = {
    {"kind", TYPE_TEXT}, {"name", TYPE_TEXT},        {"quota", TYPE_TEXT},
    {"used", TYPE_INT8}, {"limit_value", TYPE_INT8}, {"refusals", TYPE_INT8}};

/* A role sees its own quotas and those of its database. pg_read_all_stats sees all. */
static bool is_visible(const void *source, uint32_t tenant, bool is_role)
{
    const struct virtual_source *from = source;
    const struct object *o = catalog_object_by_id(from->catalog, tenant);

    if (is_role)
        return virtual_shows_session(from, tenant);
    return virtual_shows_session(from, 0) ||
           strcmp(tenant == CATALOG_THE_DATABASE || o == NULL ? CATALOG_DATABASE_NAME : o->name,
                  from->env->database) == 0;
}

static void put_quota(const struct quota_row *q, struct virtual_rows *out)
{
    struct datum *row = virtual_row(out);

    *row++ = virtual_text(q->is_role ? "role" : "database");
    *row++ = virtual_text(arena_strndup(out->mem, q->name, strlen(q->name)));
    *row++ = virtual_text(quota_name(q->kind));
    *row++ = virtual_number(q->used);
    *row++ = virtual_number(q->limit);
    *row = virtual_number(q->refusals);
}

static enum status fill_quotas(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    const struct func_env *env = from->env;
    struct txn_patience how = {env->deadline_mono_ns, env->cancel};
    struct quota_report report;
    enum status st;

    if (env->quotas == NULL)
        return ST_OK;
    TRY(quotas_report(env->quotas, &how, is_visible, from, &report, err));
    for (size_t i = 0; i < report.n_silent; i++)
        env->catalog->warn(
            env->catalog->arg,
            arena_printf(out->mem, "node %u does not answer: its use of quotas is not included",
                         report.silent[i]));
    for (size_t i = 0; i < report.n; i++)
        put_quota(&report.items[i], out);
out:
    ARRAY_FINI(&report);
    return st;
}

const struct virtual_table virtual_quotas_view = {
    "meridian", "quotas", columns, sizeof columns / sizeof columns[0], fill_quotas, 0};
