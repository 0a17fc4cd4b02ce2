/*
 * A log is lent: a voter gets from another replica what its leader no longer holds.
 *
 * A leader's log may begin behind the end of a voter's: it came by a snapshot itself, or was cut. A snapshot would help that
 * voter, but begins by dropping its data, and beside a witness a majority may hold no other copy: lose the leader's disk in that
 * moment, and a log is left that leads nowhere. So the leader looks for a replica whose log still has what is missing, most often
 * the witness (K7), and names it in its heartbeats. The voter asks that one, batch by batch, for what follows on its own log, up to
 * where the leader's begins; the rest comes from the leader as always.
 *
 * Why that is safe. The lender gives only what it knows as chosen. That is the same in every log, now and later, whoever leads and
 * whatever configuration is in force: so neither side needs the leader's authority, and an answer that is late, doubled, or of a
 * lender that was replaced does no harm. What the voter had accepted instead was never chosen, and what followed on that never
 * will be: it is cut. The entries' ballots are below that of the leader's first entry, so below what the voter promised.
 *
 * Why it is live. The leader names another lender when the voter gets on no further, and a snapshot may come as soon as no data is
 * lost by it (may_install). It waits for replicas that are silent and may hold what is missing, but not for ever: else a witness
 * that is gone for good, or that this voter cannot reach, would block a group that needs both.
 */
#include "base/check.h"
#include "base/mutant.h"
#include "storage/paxos/paxos_int.h"

enum {
    ASK_AGAIN_RESENDS = 10, /* a batch has its way over the network and onto two disks */
    /* Without progress: */
    SURE_RESENDS = 5,         /* a snapshot loses nothing: as long as that, before it may come */
    LENDER_RESENDS = 25,      /* another lender */
    PATIENCE_ELECTIONS = 1000 /* none at all: 5 minutes at a lease of 2 s */
};

/* -------- the leader -------- */

/* Its log goes on where the peer's ends; and it knows that as chosen, or its log is as ours up to where that begins. */
static bool has_missing(const struct paxos *p, const struct peer *lender, const struct peer *peer)
{
    return lender->begins <= peer->ends &&
           (lender->lends > peer->has || lender->match + 1 >= p->log.first);
}

/* Unless it said that it lacks as much itself, it may have more than this leader has heard of. */
static bool may_have_missing(const struct paxos *p, const struct peer *lender,
                             const struct peer *peer)
{
    if (lender->answered && lender->wants_snapshot)
        return has_missing(p, lender, peer);
    return lender->begins <= peer->ends;
}

/* The next one after the present lender, in the order of the table. */
static node_id next_lender(const struct paxos *p, const struct peer *peer)
{
    size_t from = 0;

    while (from < p->n_peers && p->peers[from].node != peer->lender)
        from++;
    for (size_t i = 1; i <= p->n_peers; i++) {
        const struct peer *l = &p->peers[(from + i) % p->n_peers];

        if (l != p->self && l != peer && l->answered && px_answers(p, l) && has_missing(p, l, peer))
            return l->node;
    }
    return 0;
}

/* Beside a witness every voter's data and log may be needed. Not a log of which every voter with data has all; and not for ever. */
static bool needs_lender(const struct paxos *p, const struct peer *peer)
{
    if (MUTATED(snapshot_though_lent) || MUTATED(log_cut_before_absent))
        return false;
    return paxos_witness_votes(p) && px_votes_since_chosen(p, peer->node) &&
           (peer->witness || !peer->no_data) &&
           !(peer->witness && p->log.first <= p->everywhere + 1) &&
           p->mono - peer->lacks_mono < PATIENCE_ELECTIONS * p->o.election_max_ns;
}

static void choose_lender(struct paxos *p, struct peer *peer)
{
    const struct peer *now = peer->lender != 0 ? px_peer(p, peer->lender) : NULL;
    node_id had = peer->lender;

    if (now != NULL && needs_lender(p, peer) && px_answers(p, now) && has_missing(p, now, peer) &&
        p->mono - peer->lender_mono < LENDER_RESENDS * p->o.resend_ns)
        return;
    peer->lender = needs_lender(p, peer) && !px_is_spared(p, peer) ? next_lender(p, peer) : 0;
    peer->lender_mono = p->mono;
    if (peer->lender == 0 || peer->lender == had)
        return;
    px_trace(p, "n%u: n%u lends n%u what follows on slot %llu", p->o.self, peer->lender, peer->node,
             (unsigned long long)peer->has);
    peer->sent_mono = p->mono - p->o.heartbeat_ns; /* it should hear of it at once */
}

/* Has each majority of one side a voter, other than this one, with data and with all that may be chosen? */
static bool majorities_have_data(const struct paxos *p, const struct peer *but, bool old)
{
    slot_no all = p->chosen < p->own_first ? p->own_first - 1 : p->chosen;
    size_t n = 0, whole = 0;

    for (size_t i = 0; i < p->n_peers; i++) {
        const struct peer *peer = &p->peers[i];

        if ((old ? peer->old_part : peer->part) != PAXOS_PART_VOTER)
            continue;
        n++;
        whole += peer != but && !peer->witness && !peer->no_data &&
                 (peer == p->self ? p->durable : peer->match) >= all;
    }
    return whole >= n - n / 2;
}

static bool is_spare(const struct paxos *p, const struct peer *peer)
{
    return px_config_slot(p) <= p->chosen && majorities_have_data(p, peer, false) &&
           (!px_config(p)->joint || majorities_have_data(p, peer, true));
}

/* Nobody's log leads on from where its own ends: so neither its data nor its log helps any majority that has lost the leader. */
static bool is_useless(const struct paxos *p, const struct peer *peer)
{
    for (size_t i = 0; i < p->n_peers; i++) {
        const struct peer *other = &p->peers[i];

        if (other != p->self && other != peer && px_votes_since_chosen(p, other->node) &&
            may_have_missing(p, other, peer))
            return false;
    }
    return true;
}

/* P20. What this leader has heard may be old: so it must stay true for a while in which the peer answers. */
static bool may_install(const struct paxos *p, struct peer *peer)
{
    int64_t silent = p->mono - peer->heard_mono;

    if (!needs_lender(p, peer))
        return true;
    if (peer->lender != 0 || !(is_spare(p, peer) || is_useless(p, peer)))
        peer->sure_mono = 0;
    else if (peer->sure_mono == 0)
        peer->sure_mono = p->mono;
    return peer->sure_mono != 0 && p->mono - peer->sure_mono >= SURE_RESENDS * p->o.resend_ns &&
           silent < 2 * p->o.resend_ns;
}

/* Time counts only while the peer answers and gets on no further; also from one leadership of this replica to the next. */
static void watch_progress(struct paxos *p, struct peer *peer)
{
    if (peer->lacks_mono != 0 && peer->has <= peer->lacks_slot && px_answers(p, peer))
        return;
    peer->lacks_slot = peer->has;
    peer->lacks_mono = p->mono;
}

void px_lend_step(struct paxos *p)
{
    for (size_t i = 0; i < p->n_peers; i++) {
        struct peer *peer = &p->peers[i];

        if (!peer->wants_snapshot) {
            peer->lender = 0;
            peer->sure_mono = 0;
            continue;
        }
        watch_progress(p, peer);
        choose_lender(p, peer);
        peer->may_install = may_install(p, peer);
    }
}

bool paxos_may_give_head(const struct paxos *p, node_id witness, slot_no slot)
{
    if (MUTATED(head_covers_witness_log))
        return true;
    for (size_t i = 0; i < p->n_peers; i++) {
        const struct peer *peer = &p->peers[i];

        if (peer->node == witness)
            return peer->answered &&
                   slot >= peer->begins && /* else its log would not lead on from there */
                   (slot <= p->everywhere || peer->match >= slot ||
                    (peer->wants_snapshot && peer->may_install));
    }
    return false;
}

void px_lend_heard(struct paxos *p, struct peer *peer, const struct paxos_msg *m)
{
    peer->answered = true;
    if (m->chosen > peer->lends)
        peer->lends = m->chosen;
    if (m->kind != PAXOS_NACK)
        return;
    if (m->chosen > peer->has)
        peer->lender_mono = p->mono;
    peer->has = m->chosen;
    peer->begins = m->begins;
    peer->ends = m->synced;
    peer->no_data = m->no_data;
}

/* -------- the voter that lags -------- */

/* A snapshot brings all that it needs. A witness has only its log, and others may need that. */
static bool begins_anew(const struct paxos *p)
{
    return p->no_data && !p->self->witness;
}

static void ask_lender(struct paxos *p, uint64_t after_write)
{
    px_send(p, p->borrow.lender,
            (struct paxos_msg){.kind = PAXOS_BORROW,
                               .ballot = p->hard.promised,
                               .slot = p->borrow.to,
                               .promised = p->borrow.ballot,
                               .synced = p->log.last,
                               .last = plog_ballot(&p->log, p->log.last),
                               .prev_slot = p->chosen,
                               .prev_ballot = plog_ballot(&p->log, p->chosen)},
            after_write);
    p->borrow.asked_mono = p->mono;
}

void px_borrow(struct paxos *p, const struct paxos_msg *m)
{
    bool asked = p->borrow.lender == m->target &&
                 p->mono - p->borrow.asked_mono < ASK_AGAIN_RESENDS * p->o.resend_ns;

    if (m->target == 0 || m->target == p->o.self || begins_anew(p) || m->prev_slot <= p->chosen ||
        m->prev_slot > m->chosen)
        return;
    p->borrow.lender = m->target;
    p->borrow.to = m->prev_slot;
    p->borrow.ballot = m->prev_ballot;
    if (!asked)
        ask_lender(p, 0);
}

/* One batch is under way at a time, and the next is asked for when this one is durable. */
void px_on_lend(struct paxos *p, const struct paxos_msg *m)
{
    slot_no prev = m->prev_slot, end = prev + m->n_entries;

    if (p->role != PAXOS_FOLLOWER || begins_anew(p) || end <= p->chosen ||
        !plog_has(&p->log, prev) || !px_entries_ok(m, p->hard.promised))
        return;
    if (ballot_cmp(plog_ballot(&p->log, prev), m->prev_ballot) != 0) {
        /* Another one was chosen there. The leader will hear how short this log is. */
        if (prev > p->chosen)
            px_cut(p, prev);
        return;
    }
    if (!px_adopt(p, m->entries, m->n_entries))
        return;
    p->chosen = end;
    if (end < p->borrow.to)
        ask_lender(p, px_after(p, end));
    else
        px_ask_for_the_rest(p);
}

/* -------- the lender -------- */

void px_send_lent(struct paxos *p, node_id to, struct ballot ballot,
                  const struct paxos_entry *entries, size_t n)
{
    slot_no prev = entries[0].slot - 1;

    px_send(p, to,
            (struct paxos_msg){.kind = PAXOS_LEND,
                               .ballot = ballot,
                               .prev_slot = prev,
                               .prev_ballot = plog_ballot(&p->log, prev),
                               .chosen = p->chosen,
                               .entries = entries,
                               .n_entries = n},
            0);
}

/* The last slot that both logs may have: what was chosen there decides whether they do. */
static slot_no common(const struct paxos *p, const struct paxos_msg *m, slot_no to)
{
    if (m->synced < to && plog_has(&p->log, m->synced) &&
        ballot_cmp(plog_ballot(&p->log, m->synced), m->last) == 0)
        return m->synced;
    return m->prev_slot + 1 < p->log.first ? p->log.first - 1 : m->prev_slot;
}

void px_on_borrow(struct paxos *p, const struct paxos_msg *m)
{
    const struct paxos_entry *entries;
    slot_no from, to;
    size_t n;

    /* The leader has said that it is chosen, and perhaps not yet to this replica. */
    if (p->role == PAXOS_FOLLOWER && m->slot > p->chosen && plog_has(&p->log, m->slot) &&
        ballot_cmp(plog_ballot(&p->log, m->slot), m->promised) == 0)
        p->chosen = m->slot;
    to = m->slot < p->chosen ? m->slot : p->chosen;
    from = common(p, m, to) + 1;
    if (from > to || from > m->synced + 1)
        return; /* the leader will see that nothing comes of it */
    entries = px_entries(p, from, to, &n);
    if (n > 0)
        px_send_lent(p, m->from, m->ballot, entries, n);
    else
        px_load(p, LOAD_LEND, m->from, from, to, m->ballot);
}
