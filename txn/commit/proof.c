#include "txn/commit/proof.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "txn/space_int.h"

/* -------- the gateway's notes -------- */

struct txn_proof {
    struct commit_proof p;
    struct part_proof single; /* of a commit in one group */
    struct txn_told told;     /* who is told besides */
    size_t cap_parts;
};

static struct proof_stamp stamp(const struct txn_space *s)
{
    const struct proof_taker *taker = s->o.proofs;

    return (struct proof_stamp){tt_now(s->o.tt), taker->watch(taker->arg)};
}

void proof_begin(struct txn *t)
{
    if (t->s->o.proofs == NULL || t->proof != NULL)
        return;
    t->proof = xcalloc(1, sizeof *t->proof);
    t->proof->p.arrived = stamp(t->s);
}

struct part_proof *proof_single(struct txn *t)
{
    return t->proof == NULL ? NULL : &t->proof->single;
}

void proof_add(struct txn *t, const struct part_proof *part)
{
    struct txn_proof *x = t->proof;

    if (x == NULL)
        return;
    if (x->p.n_parts == x->cap_parts) {
        x->cap_parts = x->cap_parts == 0 ? 4 : x->cap_parts * 2;
        x->p.parts = xrealloc(x->p.parts, x->cap_parts * sizeof *x->p.parts);
    }
    x->p.parts[x->p.n_parts++] = *part;
}

static void on_told(void *arg, bool committed)
{
    struct txn *t = arg;

    if (committed)
        t->proof->p.answered = stamp(t->s);
    t->proof->told.fn(t->proof->told.arg, committed);
}

struct txn_told proof_told(struct txn *t, struct txn_told told)
{
    if (t->proof == NULL)
        return told;
    t->proof->told = told;
    return (struct txn_told){on_told, t};
}

/* An id that the caller made may have been committed by an earlier attempt: then no leader has chosen anything now. */
static enum proof_outcome outcome_of(const struct txn *t, enum status st)
{
    const struct commit_proof *p = &t->proof->p;

    if (st != ST_OK)
        return st == ST_UNKNOWN ? PROOF_UNKNOWN : PROOF_ABORTED;
    for (size_t i = 0; i < p->n_parts && t->own_id; i++)
        if (p->parts[i].writes && p->parts[i].term == 0)
            return PROOF_REPEATED;
    return PROOF_COMMITTED;
}

void proof_end(struct txn *t, enum status st, tstamp s)
{
    const struct proof_taker *taker = t->s->o.proofs;
    struct commit_proof *p;

    if (t->proof == NULL)
        return;
    p = &t->proof->p;
    if (p->answered.watch_ns == 0)
        p->answered = stamp(t->s);
    p->gateway = t->s->o.node;
    p->id = t->id;
    p->outcome = outcome_of(t, st);
    p->s = st == ST_OK ? s : 0;
    if (st != ST_OK || s != 0) /* otherwise it had locks in one group, and no timestamp */
        taker->take(taker->arg, p);
    proof_drop(t);
}

void proof_drop(struct txn *t)
{
    if (t->proof == NULL)
        return;
    free(t->proof->p.parts);
    free(t->proof);
    t->proof = NULL;
}

/* -------- the text form -------- */

static void put_stamp(struct buf *out, const struct proof_stamp *at)
{
    if (tt_is_void(at->now))
        buf_printf(out, " void@%" PRId64, at->watch_ns);
    else
        buf_printf(out, " %" PRId64 ":%" PRId64 "@%" PRId64, at->now.earliest, at->now.latest,
                   at->watch_ns);
}

/* One word, whatever the source is called. */
static void put_clock(struct buf *out, const char *clock)
{
    buf_printf(out, " clock=");
    for (const char *c = clock; *c != '\0'; c++)
        buf_put_u8(out, *c <= ' ' ? '_' : (uint8_t)*c);
}

static void put_part(struct buf *out, const struct part_proof *part)
{
    buf_printf(out, " %c:%" PRIu64, part->writes ? 'w' : 'r', part->group);
    if (part->term == 0)
        return;
    buf_printf(out, " ballot=%" PRIu64 ".%u now=%" PRId64 ":%" PRId64 " lease=%" PRId64, part->term,
               part->node, part->now.earliest, part->now.latest, part->lease_end);
    if (part->until != TSTAMP_MAX)
        buf_printf(out, " until=%" PRId64, part->until);
    if (part->ts != 0)
        buf_printf(out, " ts=%" PRId64 " slot=%" PRIu64 " passed=%" PRId64, part->ts, part->slot,
                   part->passed);
    put_clock(out, part->clock);
}

void proof_write_head(struct buf *out, const char *watch)
{
    buf_printf(out, "\ncommits 1 watch=%.100s\n", watch);
}

void proof_write(struct buf *out, const struct commit_proof *p)
{
    static const char *const outcomes[] = {[PROOF_COMMITTED] = "committed",
                                           [PROOF_REPEATED] = "repeated",
                                           [PROOF_ABORTED] = "aborted",
                                           [PROOF_UNKNOWN] = "unknown"};

    buf_printf(out, "%u %" PRId64 ".%u.%u %s %" PRId64, p->gateway, p->id.start, p->id.gateway,
               p->id.counter, outcomes[p->outcome], p->s);
    put_stamp(out, &p->arrived);
    put_stamp(out, &p->answered);
    for (size_t i = 0; i < p->n_parts; i++)
        put_part(out, &p->parts[i]);
    buf_printf(out, " .\n");
}
