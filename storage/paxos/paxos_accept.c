/*
 * Phase 2: accepts and their answers, what is chosen, and catching up voters that lag.
 *
 * An accept names its predecessor. A voter whose log differs there says so (NACK), and the leader goes back; a voter
 * that does not answer gets heartbeats only, until it does.
 */
#include "base/check.h"
#include "base/mutant.h"
#include "storage/paxos/paxos_int.h"

enum {
    FLIGHT_BYTES = 8 * 1024 * 1024,
    RESEND_BYTES = 256 * 1024, /* in flight, for each of which a resend waits once more */
    RESEND_MORE_MAX = 3,
    GIVEUP_ELECTIONS = 4, /* times without progress after which a recovering leader gives up */
    WATCHED_RATE = 10     /* heartbeats in the time of a resend while others wait for checkpoints */
};

static bool same_ballot(struct ballot a, struct ballot b)
{
    return ballot_cmp(a, b) == 0;
}

static void append_entry(struct paxos *p, struct ballot ballot, enum paxos_entry_kind kind,
                         struct bytes payload)
{
    px_begin_write(p);
    plog_append(&p->log, ballot, kind, payload);
    if (p->append_from == 0)
        p->append_from = p->log.last;
    if (kind == PAXOS_ENTRY_CONFIG)
        px_config_push(p, p->log.last, payload);
}

void px_cut(struct paxos *p, slot_no from)
{
    ASSERT(from > p->chosen); /* P4 */
    px_begin_write(p);
    px_config_cut(p, from);
    plog_cut(&p->log, from);
    if (p->cut_from == 0 || from < p->cut_from)
        p->cut_from = from;
    if (p->append_from >= from)
        p->append_from = 0;
    if (p->durable >= from)
        p->durable = from - 1;
    for (size_t i = 0; i < p->n_pending; i++)
        if (p->pending[i].last >= from)
            p->pending[i].last = from - 1;
}

static bool good_config(struct bytes payload)
{
    struct rd r = rd_of(payload);
    struct paxos_config c;

    return paxos_config_decode(&r, &c) && rd_left(&r) == 0 && c.n > 0;
}

bool px_entries_ok(const struct paxos_msg *m, struct ballot max)
{
    struct ballot before = m->prev_ballot;

    for (size_t i = 0; i < m->n_entries; i++) {
        const struct paxos_entry *e = &m->entries[i];

        if (e->slot != m->prev_slot + 1 + i || ballot_cmp(e->ballot, before) < 0 ||
            ballot_cmp(e->ballot, max) > 0 || (e->payload.ptr == NULL && e->payload.len > 0) ||
            (e->kind == PAXOS_ENTRY_CONFIG && !good_config(e->payload)))
            return false;
        before = e->ballot;
    }
    return ballot_cmp(m->prev_ballot, max) <= 0;
}

bool px_adopt(struct paxos *p, const struct paxos_entry *entries, size_t n)
{
    size_t i = 0;

    /* What is equal stays; an entry below the window was chosen, and is equal. */
    while (i < n && entries[i].slot <= p->log.last &&
           (entries[i].slot < p->log.first ||
            same_ballot(entries[i].ballot, plog_ballot(&p->log, entries[i].slot))))
        i++;
    if (i == n)
        return true;
    if (entries[i].slot <= p->chosen) {
        px_trace(p, "n%u conflict below chosen at slot %llu", p->o.self,
                 (unsigned long long)entries[i].slot);
        p->replaced = entries[i].slot;
        return false;
    }
    if (entries[i].slot <= p->log.last) {
        px_trace(p, "n%u cuts %llu..%llu", p->o.self, (unsigned long long)entries[i].slot,
                 (unsigned long long)p->log.last);
        px_cut(p, entries[i].slot);
    }
    ASSERT(entries[i].slot == p->log.last + 1); /* P1 */
    for (; i < n; i++)
        append_entry(p, entries[i].ballot, entries[i].kind, entries[i].payload);
    return true;
}

const struct paxos_entry *px_entries(struct paxos *p, slot_no from, slot_no to, size_t *out_n)
{
    struct paxos_entry *entries;
    size_t n = 0, max, bytes = 0;

    ASSERT(from >= p->log.first && to <= p->log.last && from <= to);
    max = to - from + 1 < PAXOS_MSG_ENTRIES_MAX ? (size_t)(to - from + 1) : PAXOS_MSG_ENTRIES_MAX;
    *out_n = 0;
    if (plog_payload(&p->log, from).ptr == NULL)
        return NULL;
    entries = arena_alloc(p->mem, max * sizeof *entries);
    while (n < max && (n == 0 || bytes < PAXOS_MSG_ENTRIES_BYTES)) {
        struct bytes payload = plog_payload(&p->log, from + n);

        if (payload.ptr == NULL)
            break;
        entries[n] = (struct paxos_entry){from + n, plog_ballot(&p->log, from + n),
                                          plog_kind(&p->log, from + n), payload};
        bytes += payload.len;
        n++;
    }
    *out_n = n;
    return entries;
}

void px_append_config(struct paxos *p, const struct paxos_config *c)
{
    struct buf b = {0};

    paxos_config_encode(&b, c);
    append_entry(p, p->ballot, PAXOS_ENTRY_CONFIG, buf_bytes(&b));
    buf_fini(&b);
}

void px_lead_entry(struct paxos *p)
{
    append_entry(p, p->ballot, PAXOS_ENTRY_COMMANDS, bytes_of(NULL, 0));
    p->own_first = p->log.last;
    p->remembers = p->ballot;
}

void px_lead_peer(struct paxos *p, struct peer *peer, slot_no last)
{
    /* A voter's last entry, if we hold the same one, vouches for all before it. */
    if (peer->willing && peer->last < last)
        last = same_ballot(plog_ballot(&p->log, peer->last), peer->last_ballot) ? peer->last
                                                                                : p->chosen;
    peer->match = 0;
    peer->knows = peer->told_everywhere = 0;
    peer->next = last + 1;
    peer->n_flight = 0;
    peer->probing = false;
    peer->wants_snapshot = peer->answered = peer->nominated = false;
    peer->lender = 0;
    peer->nacked = 0;
    peer->sent_mono = p->mono;
    peer->heard_mono = p->mono;
    peer->clock = CLOCK_UNKNOWN;
    peer->disk = peer == p->self ? peer->disk : DISK_ROOM; /* until it says otherwise */
    peer->earliest = 0;
    peer->told = peer->told_synced = 0;
}

void px_lead_begin(struct paxos *p)
{
    slot_no last = p->log.last;

    px_set_role(p, PAXOS_RECOVERING, "won phase 1");
    p->leader = p->o.self;
    p->lapsed_mono = 0;
    p->giveup_mono = p->mono + GIVEUP_ELECTIONS * p->o.election_max_ns;
    p->raise = (struct ballot){0, 0};
    px_lead_entry(p);
    p->lead_first = p->own_first;
    p->change.n = 0;
    p->told_before = 0; /* whoever led before is surely over once this leader has a lease */
    p->handing = false;
    p->campaign = false; /* a candidate may have been named to lead: that is done */
    p->hand_to = p->yield_to = 0;
    for (size_t i = 0; i < p->n_peers; i++)
        px_lead_peer(p, &p->peers[i], last);
}

bool px_room(const struct paxos *p)
{
    return p->role == PAXOS_LEADER && !p->stopping && !p->handing && !px_raising(p) &&
           !px_change_waits(p) && px_lease_holds(p) &&
           p->log.last - p->chosen < PAXOS_IN_FLIGHT_MAX;
}

void px_propose(struct paxos *p, struct bytes payload)
{
    /* The lease may have run out since out.room was said: whoever assigned the timestamps checked them
     * against lease_end, so the entry itself does no harm. */
    ASSERT(p->role == PAXOS_LEADER && !p->stopping && !p->handing && !px_raising(p));
    ASSERT(p->log.last - p->chosen < PAXOS_IN_FLIGHT_MAX); /* P8 */
    append_entry(p, p->ballot, PAXOS_ENTRY_COMMANDS, payload);
}

void px_send_accept(struct paxos *p, struct peer *peer, const struct paxos_entry *entries, size_t n)
{
    slot_no prev = peer->next - 1;

    if (prev + 1 < p->log.first)
        prev = p->log.first - 1; /* it lags behind the stored log: at least it hears that we live */
    ASSERT(n == 0 || entries[0].slot == prev + 1);
    px_send(p, peer->node,
            (struct paxos_msg){.kind = PAXOS_ACCEPT,
                               .ballot = p->ballot,
                               .slot = p->everywhere,
                               .prev_slot = prev,
                               .prev_ballot = plog_ballot(&p->log, prev),
                               .chosen = p->chosen,
                               .synced = p->durable,
                               .kept = p->kept_all,
                               .target = peer->lender,
                               .entries = entries,
                               .n_entries = n},
            0);
    peer->sent_mono = p->mono;
    peer->told_everywhere = p->everywhere;
    peer->told = p->chosen;
    peer->told_synced = p->durable;
    if (n > 0) {
        size_t bytes = 0;

        for (size_t i = 0; i < n; i++)
            bytes += entries[i].payload.len;
        ASSERT(peer->n_flight < FLIGHT_MAX);
        peer->next += n;
        peer->flight_bytes[peer->n_flight] = bytes;
        peer->flight[peer->n_flight++] = peer->next - 1;
    }
}

static size_t bytes_in_flight(const struct peer *peer)
{
    size_t bytes = 0;

    for (size_t i = 0; i < peer->n_flight; i++)
        bytes += peer->flight_bytes[i];
    return bytes;
}

/* A peer gets no more than it takes: so many messages, and so many bytes. */
static bool flight_full(const struct paxos *p, const struct peer *peer)
{
    size_t max = p->o.flight_bytes != 0 ? p->o.flight_bytes : FLIGHT_BYTES;

    return peer->n_flight == FLIGHT_MAX || bytes_in_flight(peer) >= max;
}

/* Returns how long entries in flight may go unacknowledged. Large ones take longer, and are costly
 * to send in vain. A heartbeat reveals their loss too. */
static int64_t resend_ns(const struct paxos *p, const struct peer *peer)
{
    size_t more = bytes_in_flight(peer) / RESEND_BYTES;

    return p->o.resend_ns * (int64_t)(1 + (more < RESEND_MORE_MAX ? more : RESEND_MORE_MAX));
}

/* Its node is up, but it has not answered: it may have yet to apply the split that creates it. */
static bool is_expected_soon(const struct paxos *p, const struct peer *peer)
{
    uint64_t epoch;
    tstamp until;

    return peer->probing && support_received(p->sup, peer->node, &epoch, &until) &&
           !tt_passed(p->now, until);
}

static int64_t heartbeat_ns(const struct paxos *p, const struct peer *peer)
{
    /* Without the lease every answer counts; and so does that of a peer that this log cannot help. */
    bool waits = peer->wants_snapshot && !peer->may_install;

    /* Nobody is answered in the group until it has checkpointed that. */
    if (peer->kept < p->watched)
        return p->o.resend_ns / WATCHED_RATE;
    if (is_expected_soon(p, peer))
        return p->o.resend_ns;
    return px_lease_holds(p) && !waits ? p->o.heartbeat_ns : p->o.resend_ns;
}

/* Whether a quorum of voters has disks that are better than that. */
static bool quorum_is_better(const struct paxos *p, enum disk_room than)
{
    int64_t better[PEERS_MAX];

    for (size_t i = 0; i < p->n_peers; i++)
        better[i] = p->peers[i].disk < than;
    return px_quorum(p, better, 0) > 0;
}

static void look_at_disks(struct paxos *p)
{
    bool all = true;

    for (size_t i = 0; i < p->n_peers; i++)
        all &= p->peers[i].disk == DISK_ROOM;
    p->disks_low = !all && !quorum_is_better(p, DISK_LOW);
    p->disks_spent = p->disks_low && !quorum_is_better(p, DISK_SPENT);
}

/* What is left of its disk is for its restart. But where no quorum is without such disks the group goes on by them: it proposes next to
 * nothing then. */
bool px_is_spared(const struct paxos *p, const struct peer *peer)
{
    return peer->disk == DISK_SPENT && (!p->disks_spent || !px_votes(peer));
}

static void replicate(struct paxos *p, struct peer *peer)
{
    /* Who has left learns that, and no row that is written afterwards: it may be in a place where those must not be. */
    slot_no last = peer->left != 0 && peer->left < p->log.last ? peer->left : p->log.last;

    if (peer->n_flight > 0 && p->mono - peer->sent_mono >= resend_ns(p, peer)) {
        peer->probing = true;
        peer->n_flight = 0;
        peer->next = peer->match != 0 ? peer->match + 1 : peer->flight[0];
        px_send_accept(p, peer, NULL, 0);
    }
    while (!peer->probing && !peer->wants_snapshot && !px_is_spared(p, peer) &&
           !flight_full(p, peer) && peer->next <= last && peer->next >= p->log.first) {
        size_t n;
        const struct paxos_entry *entries = px_entries(p, peer->next, last, &n);

        if (n == 0) {
            px_load(p, LOAD_ACCEPT, peer->node, peer->next, last, p->ballot);
            break;
        }
        px_send_accept(p, peer, entries, n);
    }
    /* What is under way brings it the news soon. */
    if (peer->told < (p->mono < p->urgent_until ? p->chosen : p->urgent_slot) &&
        peer->n_flight == 0)
        px_send_accept(p, peer, NULL, 0);
    /* A tick that comes anyway, with a renewal of support, takes the next heartbeat along. */
    if (p->mono - peer->sent_mono >=
        (p->ticked ? heartbeat_ns(p, peer) / 2 : heartbeat_ns(p, peer)))
        px_send_accept(p, peer, NULL, 0);
}

/* The slot that a quorum holds durably. */
static slot_no quorum_match(const struct paxos *p)
{
    int64_t match[PEERS_MAX];

    for (size_t i = 0; i < p->n_peers; i++)
        match[i] = (int64_t)p->peers[i].match;
    return (slot_no)px_quorum(p, match, MUTATED(choose_with_minority));
}

static void count_data(const struct peer *peer, slot_no *all, slot_no *kept)
{
    slot_no match = peer != NULL ? peer->match : 0, checkpointed = peer != NULL ? peer->kept : 0;

    *all = match < *all ? match : *all;
    *kept = checkpointed < *kept ? checkpointed : *kept;
}

/* P15: what every voter with data holds, and has checkpointed. Until the last configuration is chosen it may yet be cut from the
 * log, and then the voters of the one before it decide again: they count as well, also if this leader has forgotten them. */
static void count_everywhere(struct paxos *p)
{
    slot_no all = p->chosen, kept = p->chosen;

    for (size_t i = 0; i < p->n_peers; i++) {
        const struct peer *peer = &p->peers[i];

        if ((px_votes(peer) || px_will_vote(p, peer->node)) && !peer->witness)
            count_data(peer, &all, &kept);
        else if (peer->match < all && px_awaits_vote(p, peer))
            all = peer->match;
    }
    for (size_t i = p->n_configs - 1; i > 0 && p->configs[i].slot > p->chosen; i--) {
        const struct paxos_config *before = &p->configs[i - 1].config;

        if (MUTATED(removed_before_chosen))
            break;
        for (size_t k = 0; k < before->n; k++)
            if (!before->members[k].witness && paxos_config_votes(before, before->members[k].node))
                count_data(px_peer(p, before->members[k].node), &all, &kept);
    }
    if (kept > p->kept_all)
        p->kept_all = kept;
    if (all > p->everywhere)
        p->everywhere = all;
}

static void count_chosen(struct paxos *p)
{
    slot_no slot;

    p->self->kept = p->checkpointed;
    p->self->match = MUTATED(ack_before_sync) ? p->log.last : p->durable;
    slot = quorum_match(p);
    /* P7: an older entry counts only once one of the own ballot behind it does. */
    if (slot > p->chosen && (slot >= p->own_first || MUTATED(older_entry_counts))) {
        ASSERT(same_ballot(plog_ballot(&p->log, slot), p->ballot)); /* P7 */
        p->chosen = slot;
    }
    count_everywhere(p);
}

static void begin_lease(struct paxos *p)
{
    px_set_role(p, PAXOS_LEADER, "leads");
    p->led_mono = p->mono;
    /* An inherited slot may be a split, whose new group needs the votes of these followers. */
    p->urgent_slot = p->chosen;
    /* A quorum promised when all earlier leases had surely passed, so this is above every one of them. */
    p->lease_start = MUTATED(lease_start_at_earliest) ? p->now.earliest : p->now.latest;
    ASSERT(p->lease_start > p->lease_max || MUTATED(lease_start_at_earliest)); /* P9 */
    px_lease(p);
}

/* A leader without a lease waits for as long as an election takes, then makes place. */
static void watch_lease(struct paxos *p)
{
    if (px_lease_holds(p))
        p->lapsed_mono = 0;
    else if (p->lapsed_mono == 0)
        p->lapsed_mono = p->mono;
    else if (p->role == PAXOS_LEADER && p->mono - p->lapsed_mono >= p->o.election_max_ns)
        px_step_down(p, "lease lapsed", 0);
}

static void watch_stop(struct paxos *p)
{
    if (!(p->stopping || p->handing) || p->chosen < p->log.last)
        return;
    if (MUTATED(release_before_used_passed) ||
        (p->handing && MUTATED(hand_over_before_used_passed)))
        p->lease_max = 1;
    if (p->stop_used != 0 && p->stop_used < p->lease_max)
        p->lease_max = p->stop_used; /* nothing above it was assigned or promised */
    if (p->stopping)
        px_step_down(p, "stopping", 0);
    else /* others go first */
        px_step_down(p, "hands over", 2 * p->o.election_max_ns);
}

void px_lead(struct paxos *p)
{
    if (tt_is_void(p->now)) {
        px_step_down(p, "time is void", 0);
        return;
    }
    count_chosen(p);
    px_lease(p);
    if (px_clocks_lost(p)) {
        px_step_down(p, "clocks disagree", p->o.election_max_ns);
        return;
    }
    /* P9: a clock that was wrong may have been set back into this replica's earlier lease. */
    if (p->role == PAXOS_RECOVERING && p->chosen >= p->own_first && px_lease_holds(p) &&
        p->now.latest > p->lease_max)
        begin_lease(p);
    if (p->role == PAXOS_RECOVERING && p->mono >= p->giveup_mono) {
        px_step_down(p, "no progress", rng_between(&p->rng, 0, p->o.election_max_ns));
        return;
    }
    watch_lease(p);
    look_at_disks(p);
    if (p->role == PAXOS_LEADER)
        watch_stop(p);
    if (p->role == PAXOS_LEADER && px_raising(p))
        px_raise_step(p);
    if (p->role == PAXOS_LEADER)
        px_change_step(p);
    if (px_leads(p))
        px_lend_step(p);
    p->rests = px_leader_rests(p);
    for (size_t i = 0; px_leads(p) && !p->rests && !px_raising(p) && i < p->n_peers; i++)
        if (&p->peers[i] != p->self)
            replicate(p, &p->peers[i]);
}

bool px_untold(const struct paxos *p)
{
    bool untold = false;

    for (size_t i = 0; p->role == PAXOS_LEADER && i < p->n_peers; i++)
        untold |= &p->peers[i] != p->self && p->peers[i].told < p->log.last;
    return untold;
}

int64_t px_lead_wake(const struct paxos *p)
{
    int64_t wake = p->mono + p->o.heartbeat_ns;

    for (size_t i = 0; i < p->n_peers; i++) {
        const struct peer *peer = &p->peers[i];
        int64_t due =
            peer->sent_mono + (peer->n_flight > 0 ? resend_ns(p, peer) : heartbeat_ns(p, peer));

        if (peer != p->self && due < wake)
            wake = due;
    }
    if (px_raising(p) && p->mono + p->o.resend_ns < wake)
        wake = p->mono + p->o.resend_ns;
    if (p->role == PAXOS_RECOVERING && p->giveup_mono < wake)
        wake = p->giveup_mono;
    return wake;
}

slot_no px_back(const struct paxos *p, slot_no slot, slot_no equal)
{
    struct ballot b;

    if (slot > p->log.last)
        return p->log.last > equal ? p->log.last : equal;
    b = plog_ballot(&p->log, slot);
    while (slot > equal && slot >= p->log.first && same_ballot(plog_ballot(&p->log, slot), b))
        slot--;
    return slot > equal ? slot : equal;
}

/* False: it was refused, and that was said. */
static bool takes_accept(struct paxos *p, const struct paxos_msg *m)
{
    int64_t retry_ns = 0;
    int c = ballot_cmp(m->ballot, p->hard.promised);

    if (c < 0 && MUTATED(accept_without_promise_check) && p->role == PAXOS_FOLLOWER)
        return true;
    if (!px_may_promise(p, m->ballot, &retry_ns)) {
        px_refuse(p, m->from, m->ballot, retry_ns);
        if (c > 0 && p->role == PAXOS_FOLLOWER)
            px_heard_leader(p); /* somebody leads, though this voter may not follow yet */
        return false;
    }
    px_step_down(p, "another leads", 0);
    if (c > 0)
        px_promise(p, m->ballot);
    p->remembers = m->ballot; /* it was elected: nobody relies on earlier promises */
    return true;
}

/* A witness answers for all who have data. Who does not know yet what it is says nothing: as a witness it would be believed. */
static slot_no kept_here(const struct paxos *p)
{
    if (p->self->witness)
        return p->kept_all;
    return paxos_config_find(px_config(p), p->o.self) != NULL ? p->checkpointed : 0;
}

static void answer_accept(struct paxos *p, const struct paxos_msg *m, enum paxos_msg_kind kind,
                          slot_no slot)
{
    bool agrees = !px_contradicts(p, m->time);
    /* With a test build's bug the ballot may be an older one: then it must not bind. */
    uint64_t epoch = agrees && same_ballot(m->ballot, p->hard.promised) ? px_bind(p) : 0;

    px_send(p, m->from,
            (struct paxos_msg){.kind = kind,
                               .ballot = m->ballot,
                               .slot = slot,
                               .chosen = p->chosen,
                               .epoch = epoch,
                               .prev_slot = kind == PAXOS_ACK ? p->log.first - 1 : m->prev_slot,
                               .synced = kind == PAXOS_NACK ? p->log.last : p->chosen - p->applied,
                               .begins = kind == PAXOS_NACK ? p->log.first - 1 : 0,
                               .no_data = p->no_data,
                               .disk = p->self->disk,
                               .kept = kept_here(p)},
            px_after(p, kind == PAXOS_ACK ? slot : 0));
    if (!agrees) /* it counts for durability only */
        p->send[p->n_send - 1].msg.time = TT_VOID;
}

void px_on_accept(struct paxos *p, const struct paxos_msg *m)
{
    slot_no prev = m->prev_slot;
    slot_no matched = prev + m->n_entries;
    slot_no known;

    if (matched + 1 < p->log.first)
        matched = p->log.first - 1;
    px_note_round(p, m->ballot);
    if (m->from != m->ballot.node || !px_entries_ok(m, m->ballot) || !takes_accept(p, m))
        return;
    p->leader = m->from;
    px_heard_leader(p);
    /* Below the window everything was chosen, so it is equal. */
    if (prev + 1 >= p->log.first &&
        (!plog_has(&p->log, prev) || (!same_ballot(plog_ballot(&p->log, prev), m->prev_ballot) &&
                                      !MUTATED(accept_without_predecessor_check)))) {
        if (prev <= p->chosen && plog_has(&p->log, prev))
            p->replaced = prev;
        answer_accept(p, m, PAXOS_NACK, px_back(p, prev, p->chosen));
        px_borrow(p, m);
        return;
    }
    if (!px_adopt(p, m->entries, m->n_entries))
        return;
    known = MUTATED(chosen_beyond_matched) ? p->log.last : matched;
    known = m->chosen < known ? m->chosen : known;
    if (known > p->chosen)
        p->chosen = known;
    if (m->slot > p->everywhere && m->slot <= p->chosen)
        p->everywhere = m->slot;
    if (m->kept > p->kept_all)
        p->kept_all = m->kept;
    answer_accept(p, m, PAXOS_ACK, matched);
}

void px_on_ack(struct paxos *p, struct peer *peer, const struct paxos_msg *m)
{
    size_t kept = 0;

    if (!px_leads(p) || m->slot > p->log.last || !same_ballot(m->ballot, p->ballot))
        return;
    px_note_clock(p, peer, m);
    peer->heard_mono = p->mono;
    if (m->kept > peer->kept)
        peer->kept = m->kept;
    if (peer->witness && m->kept > p->kept_all)
        p->kept_all = m->kept; /* what it was told under another leader stands */
    peer->begins = m->prev_slot;
    peer->unapplied = m->unapplied;
    peer->no_data = m->no_data;
    peer->disk = m->disk;
    peer->probing = false;
    if (m->slot + 1 >= p->log.first)
        peer->wants_snapshot = false;
    peer->knows = m->chosen;
    px_lend_heard(p, peer, m);
    if (m->slot > peer->match) {
        peer->match = m->slot;
        p->giveup_mono = p->mono + GIVEUP_ELECTIONS * p->o.election_max_ns;
    }
    if (peer->next <= peer->match)
        peer->next = peer->match + 1;
    for (size_t i = 0; i < peer->n_flight; i++) {
        if (peer->flight[i] <= peer->match)
            continue;
        peer->flight_bytes[kept] = peer->flight_bytes[i];
        peer->flight[kept++] = peer->flight[i];
    }
    peer->n_flight = kept;
}

void px_on_nack(struct paxos *p, struct peer *peer, const struct paxos_msg *m)
{
    if (!px_leads(p) || !same_ballot(m->ballot, p->ballot))
        return;
    px_note_clock(p, peer, m);
    peer->heard_mono = p->mono;
    peer->disk = m->disk;
    if (m->slot < peer->match)
        return;                  /* overtaken by an ack */
    if (m->chosen > peer->lends) /* somebody lends it what it needs */
        p->giveup_mono = p->mono + GIVEUP_ELECTIONS * p->o.election_max_ns;
    px_lend_heard(p, peer, m);
    if (!peer->probing && peer->n_flight > 0 && peer->nacked == m->slot &&
        p->mono - peer->nacked_mono < p->o.resend_ns)
        return; /* the rest of the same gap: it is being sent again */
    peer->nacked = m->slot;
    peer->nacked_mono = p->mono;
    peer->probing = false;
    peer->n_flight = 0;
    peer->next = (m->slot < p->log.last ? m->slot : p->log.last) + 1;
    if (peer->next >= p->log.first) {
        /* It has installed one, and that was all there is: let it say so, at once. */
        if (peer->wants_snapshot && peer->next > p->log.last)
            peer->sent_mono = p->mono - p->o.heartbeat_ns;
        peer->wants_snapshot = false;
        return;
    }
    peer->next = p->log.first;
    if (m->prev_slot < p->log.first)
        peer->wants_snapshot = true;
    if (peer->wants_snapshot)
        return;
    /* It went back by a whole ballot. Where this log begins the two may be equal all the same: one more question, at once. */
    peer->probing = true;
    peer->sent_mono = p->mono - p->o.heartbeat_ns;
}
