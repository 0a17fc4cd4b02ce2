#include "recovery/backup/backup_assign.h"

#include "base/check.h"
#include "base/err_text.h"
#include "base/mutant.h"

struct candidate {
    size_t index; /* in the survey */
    const struct surveyed_replica *replica;
    /* Compared in this order; lower is better. */
    bool is_exporter;
    size_t n_failures;
    bool wrong_role;
    size_t n_assigned;
};

static bool is_better(const struct candidate *a, const struct candidate *b)
{
    if (a->is_exporter != b->is_exporter)
        return b->is_exporter;
    if (a->n_failures != b->n_failures)
        return a->n_failures < b->n_failures;
    if (a->wrong_role != b->wrong_role)
        return b->wrong_role;
    return a->n_assigned < b->n_assigned;
}

/* Counts the node's failures anywhere, since a replica that lags is rarely its only one. Returns
 * its permanent failure at the key, or NULL. */
static const struct err *count_failures(const struct export_failures *failures, node_id node,
                                        struct bytes key, size_t *out_n)
{
    *out_n = 0;
    for (size_t i = 0; i < failures->n; i++) {
        const struct export_failure *f = &failures->items[i];

        if (f->node == node && f->permanent && key_span_contains(f->span, key))
            return f->err;
        *out_n += f->node == node;
    }
    return NULL;
}

static const struct exported_span *exported_at(const struct backup_assignment *a, struct bytes key)
{
    size_t low = 0, high = a->n_exported;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (bytes_cmp(a->exported[middle].span.start, key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low > 0 && key_span_contains(a->exported[low - 1].span, key) ? &a->exported[low - 1]
                                                                        : NULL;
}

static enum status report_unavailable(const struct backup_survey *survey,
                                      const struct work_span *work, struct err *err)
{
    for (size_t i = 0; i < survey->n_nodes; i++) {
        if (survey->nodes[i].st != ST_OK)
            return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                           "a tablet has no replica to back up from: %s",
                           err_text(&survey->nodes[i].err, ERR_MESSAGE));
    }
    if (work->readers != NULL)
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "%s has no replica to back up from inside its residency", work->object);
    return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                   "a tablet has no replica to back up from");
}

/* Chooses the replica for the first key of `work`. */
static enum status choose(const struct backup_assignment *a, const struct work_span *work,
                          const struct work_spans *queues, node_id exporter, struct candidate *out,
                          struct err *err)
{
    const struct err *permanent = NULL;

    *out = (struct candidate){0};
    for (size_t i = 0; i < a->survey->n_nodes; i++) {
        const struct surveyed_node *node = &a->survey->nodes[i];
        struct candidate c = {.index = i,
                              .replica = surveyed_replica_at(node, work->span.start),
                              .is_exporter = MUTATED(digest_from_exporter)
                                                 ? exporter != 0 && node->node != exporter
                                                 : node->node == exporter};
        const struct err *failed;

        if (c.replica == NULL || (c.is_exporter && !c.replica->alone && !a->allow_exporter) ||
            (work->readers != NULL && policy_find(work->readers, node->region) == NULL &&
             !MUTATED(export_ignores_residency)))
            continue;
        failed = count_failures(a->failures, node->node, work->span.start, &c.n_failures);
        c.wrong_role = c.replica->leads != a->prefer_leaders;
        c.n_assigned = queues[i].n;
        if (failed != NULL)
            permanent = failed;
        else if (out->replica == NULL || is_better(&c, out))
            *out = c;
    }
    if (out->replica != NULL)
        return ST_OK;
    if (permanent == NULL)
        return report_unavailable(a->survey, work, err);
    *err = *permanent;
    return err->st = ST_REJECT;
}

/* The first key above `key` at which some node's replica begins; empty if there is none. */
static struct bytes next_replica_start(const struct backup_survey *survey, struct bytes key)
{
    struct bytes next = {0};

    for (size_t i = 0; i < survey->n_nodes; i++) {
        const struct surveyed_node *node = &survey->nodes[i];
        size_t k = 0;

        while (k < node->n_replicas && bytes_cmp(node->replicas[k].span.start, key) <= 0)
            k++;
        if (k < node->n_replicas)
            next = key_end_min(node->replicas[k].span.start, next);
    }
    return next;
}

/* Assigns the first part of *io_work, and removes it. Sets *out_last if that was all of it. */
static enum status assign_first(const struct backup_assignment *a, struct work_span *io_work,
                                struct work_spans *queues, bool *out_last, struct err *err)
{
    const struct exported_span *exported = exported_at(a, io_work->span.start);
    struct work_span part = *io_work;
    struct candidate chosen;
    enum status st = choose(a, &part, queues, exported != NULL ? exported->node : 0, &chosen, err);

    if (exported != NULL)
        part.span.end = key_end_min(exported->span.end, part.span.end);
    part.span.end = key_end_min(st == ST_OK ? chosen.replica->span.end
                                            : next_replica_start(a->survey, part.span.start),
                                part.span.end);
    ASSERT(!key_span_is_empty(part.span));
    if (st == ST_OK)
        *ARRAY_PUSH(&queues[chosen.index]) = part;
    *out_last = bytes_eq(part.span.end, io_work->span.end);
    io_work->span.start = part.span.end;
    return st;
}

enum status backup_assign(const struct backup_assignment *a, const struct work_spans *work,
                          struct work_spans *queues, struct err *err)
{
    enum status result = ST_OK;

    for (size_t i = 0; i < work->n; i++) {
        struct work_span rest = work->items[i];

        for (bool last = false; !last;) {
            enum status st = assign_first(a, &rest, queues, &last, err);

            if (st == ST_REJECT)
                return st;
            result = st != ST_OK ? st : result;
        }
    }
    return result;
}
