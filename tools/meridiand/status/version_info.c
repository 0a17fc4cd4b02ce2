#include "tools/meridiand/status/version_info.h"

#include "base/clock.h"
#include "placement/upgrade/cluster_rows.h"
#include "placement/upgrade/upgrade.h"
#include "storage/cluster/store_version.h"

enum { SETTLE_WAIT_MS = 1000 };

/* Gives a node that has only just started a moment to learn the cluster's id and version. */
static void settle(const struct cluster_info *info)
{
    const struct txn_patience how = {mono_now() + SETTLE_WAIT_MS * (int64_t)NS_PER_MS, NULL};
    struct cluster_id id;
    uint32_t version;
    struct err err;

    if (cluster_id_get(info->space, &how, &id, &err) == ST_OK &&
        store_version_state(store_version_of(info->store)).bootstrap != 0 &&
        cluster_version_refresh(info->space, &how, &version, &err) != ST_OK)
        err_clear(&err); /* the rows then show what is known */
}

static const char *state_of(const struct node_version *v)
{
    if (!v->answers)
        return "unreachable";
    return v->is_starting ? "starting" : "up";
}

/* The release before this one supports every version but the latest. */
static const char *rollback_of(const struct node_version *v)
{
    if (!v->answers)
        return NULL;
    if (v->in_force >= VERSION_LATEST)
        return "no";
    return v->minimum >= VERSION_LATEST ? "after RESET VERSION" : "yes";
}

static const char *number_or_null(struct arena *mem, uint32_t n)
{
    return n == 0 ? NULL : arena_printf(mem, "%u", n);
}

static const char *text_or_null(const char *text)
{
    return *text == '\0' ? NULL : text;
}

void version_info_rows(const struct cluster_info *info, status_row_fn row, void *row_arg)
{
    const struct node_version *nodes;
    char id_text[CLUSTER_ID_TEXT];
    struct cluster_id id;
    struct arena mem;
    size_t n;

    arena_init(&mem, 0);
    settle(info);
    id = store_version_state(store_version_of(info->store)).id;
    n = upgrade_survey(info->upgrade, &mem, &nodes);
    for (const struct node_version *v = nodes; v < nodes + n; v++) {
        const char *values[] = {number_or_null(&mem, v->node),
                                state_of(v),
                                number_or_null(&mem, v->in_force),
                                text_or_null(v->release),
                                text_or_null(v->commit),
                                number_or_null(&mem, v->oldest),
                                number_or_null(&mem, v->latest),
                                rollback_of(v),
                                cluster_id_is_known(&id) ? cluster_id_format(&id, id_text) : NULL};

        row(row_arg, values, sizeof values / sizeof values[0]);
    }
    arena_fini(&mem);
}

enum status version_info_id(const struct cluster_info *info, const struct txn_patience *how,
                            status_row_fn row, void *row_arg, struct err *err)
{
    char text[CLUSTER_ID_TEXT];
    struct cluster_id id;
    enum status st;

    TRY(cluster_id_get(info->space, how, &id, err));
    row(row_arg, (const char *[]){cluster_id_format(&id, text)}, 1);
out:
    return st;
}
