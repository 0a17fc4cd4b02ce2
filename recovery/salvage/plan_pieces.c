/* Assigns the keys of a plan to the survivors that export them. */
#include <inttypes.h>
#include <stdio.h>
#include <xxhash.h>

#include "base/check.h"
#include "base/system_tables.h"
#include "recovery/salvage/plan_int.h"

static void add_piece(struct recover_pieces *pieces, struct recover_piece piece)
{
    struct recover_piece *last = pieces->n > 0 ? &pieces->items[pieces->n - 1] : NULL;

    if (last != NULL && last->node == piece.node && last->table == piece.table &&
        last->from == piece.from && last->to == piece.to &&
        bytes_eq(last->span.end, piece.span.start))
        last->span.end = piece.span.end;
    else
        *ARRAY_PUSH(pieces) = piece;
}

/* Adds pieces like `want` for all live keys of its span. Returns false if some key has no replica
 * that reaches from `want.from` to `want.to`; the pieces are then incomplete. */
static bool assign(struct recover_pieces *pieces, const struct coverage *c,
                   struct recover_piece want)
{
    tstamp since = want.from != 0 ? want.from : want.to;
    struct coverage_walk w = {.coverage = c, .rest = want.span, .dead_at = since, .history = since};
    struct coverage_step step;

    while (coverage_next(&w, &step)) {
        if (step.holding == NULL || step.holding->safe < want.to)
            return false;
        want.node = step.node;
        want.span = step.span;
        add_piece(pieces, want);
    }
    return true;
}

/* An incremental backup makes every time in its interval restorable. So it needs all keys, also
 * those of tables that were dropped meanwhile, and of loads that were not committed yet. */
void plan_assign_cut(struct recover_plan *plan, const struct coverage *c, tstamp backup)
{
    struct recover_piece want = {.from = backup, .to = plan->cut};
    const struct coverage catalog = {plan->catalog, 1, plan->catalog};
    bool covered;

    if (backup != 0 && plan->catalog->residencies.n == 0) {
        want.span = recover_system_span(&plan->mem);
        covered = assign(&plan->pieces, &catalog, want);
        want.span = (struct key_span){.start = want.span.end};
        if (covered && assign(&plan->pieces, c, want)) {
            plan->method = RECOVER_INCREMENTAL;
            plan->from = backup;
            return;
        }
        plan->pieces.n = 0;
    }
    want = (struct recover_piece){.span = recover_system_span(&plan->mem), .to = plan->cut};
    covered = assign(&plan->pieces, &catalog, want);
    for (size_t i = 0; i < plan->tables.n; i++) {
        want.span = plan->tables.items[i].table->span;
        if (plan->tables.items[i].fate == RECOVER_KEPT &&
            !plan->tables.items[i].table->is_partitioned)
            covered &= assign(&plan->pieces, c, want);
    }
    ASSERT(covered); /* G4 */
}

/* Later rows are read with the descriptors of the cut. Narrows [*io_from, *io_to] to the times at
 * which those were in force, as far as the survivors know. */
static void narrow_to_schema(const struct recover_plan *plan, uint32_t root, tstamp *io_from,
                             tstamp *io_to)
{
    for (size_t i = 0; i < plan->tables.n; i++) {
        const struct recover_table *t = plan->tables.items[i].table;

        if (t->root != root || plan->tables.items[i].fate == RECOVER_TOO_NEW)
            continue;
        *io_from = t->from > *io_from ? t->from : *io_from;
        *io_to = t->until - 1 < *io_to ? t->until - 1 : *io_to;
    }
}

/* Adds each replica's changes since the cut, up to `want.to`. Sets o->latest to the highest time
 * that all of them reach, and o->newest to the highest that any reaches, if that is later. */
static void assign_changes(struct recover_plan *plan, const struct coverage *c,
                           struct recover_piece want, struct recover_outcome *o)
{
    struct coverage_walk w = {
        .coverage = c, .rest = want.span, .dead_at = plan->cut, .history = plan->cut};
    const tstamp ceiling = want.to > plan->cut ? want.to : plan->cut;
    tstamp all = ceiling, any = plan->cut;
    struct coverage_step step;

    want.from = plan->cut;
    while (coverage_next(&w, &step)) {
        if (step.holding == NULL || step.holding->safe <= plan->cut || ceiling == plan->cut) {
            all = plan->cut;
            continue;
        }
        want.node = step.node;
        want.span = step.span;
        want.to = step.holding->safe < ceiling ? step.holding->safe : ceiling;
        add_piece(&plan->later, want);
        all = want.to < all ? want.to : all;
        any = want.to > any ? want.to : any;
    }
    o->latest = all > plan->cut ? all : 0;
    o->newest = any > all ? any : 0;
}

/* Adds whatever is left of a table that is given up: at one time if possible, and otherwise each
 * tablet at its own. */
static void assign_remains(struct recover_plan *plan, const struct coverage *c,
                           struct recover_piece want, tstamp floor, struct recover_outcome *o)
{
    struct coverage_walk w = {
        .coverage = c, .rest = want.span, .dead_at = plan->cut, .history = want.to};
    struct coverage_step step;
    tstamp ts = coverage_highest(c, want.span, want.to, &step), ceiling = want.to;

    if (ts >= floor) {
        want.to = o->latest = ts;
        o->partial = !assign(&plan->later, c, want);
        return;
    }
    o->partial = true;
    while (coverage_next(&w, &step)) {
        if (step.holding == NULL || step.holding->safe < floor)
            continue;
        want.node = step.node;
        want.span = step.span;
        want.to = step.holding->safe < ceiling ? step.holding->safe : ceiling;
        add_piece(&plan->later, want);
        o->latest = want.to > o->latest ? want.to : o->latest;
    }
}

static void assign_family(struct recover_plan *plan, const struct coverage *c,
                          struct recover_outcome *root)
{
    struct recover_piece want = {
        .span = root->table->span, .to = plan->newest, .table = root->table->id};
    tstamp floor = 1;

    narrow_to_schema(plan, root->table->id, &floor, &want.to);
    if (root->fate == RECOVER_KEPT)
        assign_changes(plan, c, want, root);
    else if (root->fate == RECOVER_GIVEN_UP)
        assign_remains(plan, c, want, floor, root);
    for (size_t i = 0; i < plan->tables.n; i++) {
        struct recover_outcome *o = &plan->tables.items[i];

        if (o->table->root == root->table->id && o->fate == root->fate) {
            o->latest = root->latest;
            o->newest = root->newest;
            o->partial = root->partial;
        }
    }
}

/* The sequences come along, so that a table's later rows do not collide with their next values. */
void plan_assign_later(struct recover_plan *plan, const struct coverage *c)
{
    struct recover_piece sequences = {
        .span = recover_system_table_span(CATALOG_TABLE_SEQUENCES, &plan->mem), .to = plan->newest};
    struct recover_outcome unused;

    assign_changes(plan, c, sequences, &unused); /* none if the catalog ends at the cut */
    for (size_t i = 0; i < plan->tables.n; i++)
        if (plan->tables.items[i].table->root == plan->tables.items[i].table->id)
            assign_family(plan, c, &plan->tables.items[i]);
}

static void put_pieces(struct buf *out, const struct recover_pieces *pieces)
{
    buf_put_varint(out, pieces->n);
    for (size_t i = 0; i < pieces->n; i++) {
        const struct recover_piece *p = &pieces->items[i];

        buf_put_u32(out, p->node);
        key_span_put(out, p->span);
        buf_put_u64(out, (uint64_t)p->from);
        buf_put_u64(out, (uint64_t)p->to);
    }
}

/* A cluster of the first release has no id. Its backup still needs a folder of its own. */
static const char *invent_cluster_id(struct recover_plan *plan)
{
    XXH128_hash_t id =
        XXH3_128bits_withSeed(plan->cluster_name, strlen(plan->cluster_name), (uint64_t)plan->cut);

    return arena_printf(&plan->mem, "%016" PRIx64 "%016" PRIx64, (uint64_t)id.high64,
                        (uint64_t)id.low64);
}

void plan_sign(struct recover_plan *plan)
{
    struct buf all = {0};

    if (plan->cluster_id[0] == '\0')
        plan->cluster_id = invent_cluster_id(plan);
    buf_put_bytes(&all, bytes_str(plan->cluster_id));
    buf_put_u8(&all, (uint8_t)plan->method);
    buf_put_u64(&all, (uint64_t)plan->cut);
    put_pieces(&all, &plan->pieces);
    put_pieces(&all, &plan->later);
    (void)snprintf(plan->hash, sizeof plan->hash, "%012" PRIx64,
                   (uint64_t)XXH3_64bits(all.ptr, all.len) >> 16);
    buf_fini(&all);
}
