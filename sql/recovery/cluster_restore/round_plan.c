/* Divides a round's keys into parts, and prepares the tablets that will hold them. */
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/catalog/wanted.h"
#include "sql/exec/exec_residency.h"
#include "sql/recovery/cluster_restore/restore_int.h"
#include "sql/recovery/cluster_restore/row_source.h"
#include "txn/admin/shown.h"
#include "txn/admin/tablet_list.h"

enum {
    PART_BYTES_MIN = 2 << 20, /* of rows, before compression */
    PARTS_WANTED = 512,       /* at most; residency may add more */
    TABLET_BYTES = 32 << 20,  /* of the tablets that are made in advance */
    RESIDENCY_POLL_MS = 250
};

struct planned_part {
    struct bytes start;
    const char *regions;
    uint64_t raw_bytes; /* 0 unless the reader has chosen the boundary */
};

struct round_planner {
    struct coordinator *c;
    struct arena mem;
    struct key_span keys;
    struct wanted_range *policies;
    size_t n_policies;
    uint64_t part_bytes;
    ARRAY_OF(struct planned_part) /* ascending; each ends where the next begins */
};

/* Residency */

/* R2 */
static enum status await_residency(struct round_planner *p, struct err *err)
{
    struct coordinator *c = p->c;
    const struct topology_source *source = c->r->o.topology;
    struct topology nodes = {0};
    struct arena mem;
    const struct residency_probe probe = {c->r->o.space, &c->how, &nodes, txn_now(c->r->o.space),
                                          &mem};
    enum status st = ST_OK;

    arena_init(&mem, 0);
    for (size_t i = 0; i < p->n_policies;) {
        node_id outside = 0;

        if (p->policies[i].policy->residency.n > 0 && !MUTATED(restore_skips_placement)) {
            if (nodes.n == 0)
                source->look(source->arg, &mem, &nodes);
            TRY(residency_find_outside(&probe, &p->policies[i], &outside, err));
        }
        if (outside == 0) {
            i++;
            continue;
        }
        job_task_progress(
            c->task, c->n_keys,
            arena_printf(&mem, "the tablets of a residency to leave node %u", outside));
        TRY(job_task_sleep(c->task, RESIDENCY_POLL_MS * (int64_t)NS_PER_MS, err));
        arena_reset(&mem);
        nodes.n = 0;
    }
out:
    arena_fini(&mem);
    return st;
}

/* Parts */

static void add_part(struct round_planner *p, struct bytes start, const char *regions,
                     uint64_t raw_bytes)
{
    *ARRAY_PUSH(p) = (struct planned_part){start, regions, raw_bytes};
}

static enum status add_unrestricted(struct round_planner *p, struct key_span span, struct err *err)
{
    struct backup_part *parts;
    size_t n;
    enum status st = ST_OK;

    if (bytes_cmp(span.start, span.end) >= 0)
        return ST_OK;
    TRY(backup_reader_split(p->c->reader.reader, span, p->part_bytes, &p->mem, &parts, &n, err));
    add_part(p, span.start, "", n > 0 ? parts[0].raw_bytes : 0);
    for (size_t i = 1; i < n; i++)
        add_part(p, parts[i].span.start, "", parts[i].raw_bytes);
out:
    return st;
}

static int by_start(const void *a, const void *b)
{
    return bytes_cmp(((const struct planned_part *)a)->start,
                     ((const struct planned_part *)b)->start);
}

/* A file's index holds keys, which this node may not read. So the parts follow the large files. */
static void add_resident(struct round_planner *p, struct key_span span,
                         const struct policy_list *residency)
{
    size_t n_manifests, first = p->n;
    const struct backup_manifest *m = backup_reader_manifests(p->c->reader.reader, &n_manifests);
    const char *regions = " ";

    for (size_t i = 0; i < residency->n; i++)
        regions = arena_printf(&p->mem, "%s%s ", regions, residency->at[i].name);
    add_part(p, span.start, regions, 0);
    for (size_t i = 0; n_manifests > 0 && i < m->n_files; i++) {
        const struct backup_file *file = &m->files[i];

        if (file->n_spans > 0 && file->raw_bytes >= PART_BYTES_MIN &&
            key_span_contains(span, file->spans[0].start))
            add_part(p, file->spans[0].start, regions, 0);
    }
    qsort(p->items + first, p->n - first, sizeof *p->items, by_start);
}

static uint64_t choose_part_bytes(const struct backup_reader *reader)
{
    size_t n;
    const struct backup_manifest *manifests = backup_reader_manifests(reader, &n);
    uint64_t total = 0;

    for (size_t i = 0; i < n; i++)
        total += backup_manifest_totals(&manifests[i]).raw_bytes;
    return total / PARTS_WANTED > PART_BYTES_MIN ? total / PARTS_WANTED : PART_BYTES_MIN;
}

static enum status divide_backups(struct round_planner *p, struct err *err)
{
    struct coordinator *c = p->c;
    struct bytes at = p->keys.start;
    enum status st;

    TRY(round_reader_open(&c->reader, c->r, &c->view.state, c->how.cancel, err));
    p->part_bytes = choose_part_bytes(c->reader.reader);
    for (size_t i = 0; i < p->n_policies; i++) {
        const struct wanted_range *range = &p->policies[i];
        struct key_span span =
            key_span_intersect(KEY_SPAN_OF(range), (struct key_span){at, p->keys.end});

        if (range->policy->residency.n == 0 || key_span_is_empty(span))
            continue;
        TRY(add_unrestricted(p, (struct key_span){at, span.start}, err));
        add_resident(p, span, &range->policy->residency);
        at = span.end;
    }
    TRY(add_unrestricted(p, (struct key_span){at, p->keys.end}, err));
out:
    return st;
}

static enum status divide_by_tablets(struct round_planner *p, struct err *err)
{
    struct txn_tablets tablets;
    enum status st;

    TRY(txn_tablets_in(p->c->r->o.space, KEY_SPAN_OF(&p->keys), &p->c->how, &p->mem, &tablets,
                       err));
    add_part(p, p->keys.start, "", 0);
    for (size_t i = 1; i < tablets.n; i++)
        add_part(p, tablets.items[i].start, "", 0);
out:
    return st;
}

/* Lets the nodes load different tablets from the start. The splits go from the last key to the
 * first, so that none waits for the election in a new tablet. */
static enum status split_in_advance(struct round_planner *p, struct err *err)
{
    uint64_t bytes = 0;
    bool any = false;

    for (size_t i = p->n; i-- > 0;) {
        enum status st;

        bytes += p->items[i].raw_bytes;
        if (bytes < TABLET_BYTES && !(i == 0 && any))
            continue;
        st = txn_split(p->c->r->o.space, p->items[i].start, false, &p->c->how, err);
        if (st == ST_RETRY) /* it is only an optimization: large tablets split by themselves */
            return job_task_check(p->c->task, err);
        if (st != ST_OK && strcmp(err->sqlstate, SQLSTATE_DUPLICATE_OBJECT) != 0)
            return st;
        bytes = 0;
        any = true;
    }
    return ST_OK;
}

static enum status store_parts(void *arg, struct txn *t, struct err *err)
{
    struct round_planner *p = arg;
    struct restore_state state;
    uint32_t number = 0;
    enum status st;

    TRY(restore_state_get(t, TXN_LOCK_EXCLUSIVE, &p->mem, &state, err));
    if (state.round.phase != ROUND_PLAN) /* an earlier try has committed */
        return ST_OK;
    ASSERT(p->n > 0 && bytes_eq(p->items[0].start, p->keys.start));
    for (size_t i = 0; i < p->n; i++) {
        struct restore_part part = {
            .span = {p->items[i].start, i + 1 < p->n ? p->items[i + 1].start : p->keys.end},
            .next = p->items[i].start,
            .regions = p->items[i].regions,
            .done = ROUND_PLAN};

        ASSERT(bytes_cmp(part.span.start, part.span.end) <= 0);
        if (bytes_eq(part.span.start, part.span.end))
            continue;
        part.number = ++number;
        TRY(restore_part_put(t, &part, err));
    }
    state.round.phase = ROUND_LOAD;
    TRY(restore_state_put(t, &state, err));
out:
    return st;
}

enum status round_plan(struct coordinator *c, struct err *err)
{
    const struct restore_state *state = &c->view.state;
    struct wanted_source policies = catalog_wanted(c->r->o.cache);
    struct round_planner p = {.c = c};
    enum status st;

    arena_init(&p.mem, 0);
    p.keys = user_span(&p.mem);
    TRY(policies.look(policies.arg, &p.mem, &p.policies, &p.n_policies, err));
    if (state->round.method == ROUND_REVERT) {
        TRY(divide_by_tablets(&p, err));
    } else {
        if (state->round.changed_objects)
            TRY(await_residency(&p, err));
        TRY(divide_backups(&p, err));
    }
    if (state->applied == 0)
        TRY(split_in_advance(&p, err));
    TRY(job_task_transact(c->task, store_parts, &p, err));
out:
    ARRAY_FINI(&p);
    arena_fini(&p.mem);
    return st;
}
