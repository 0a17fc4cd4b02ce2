#include "sql/services/activity/busy_sessions.h"

#include "base/clock.h"
#include "base/text.h"
#include "sql/parse/fingerprint.h"
#include "sql/services/activity/activity_int.h"
#include "txn/core/idmap.h"

enum { STATEMENT_SHOWN_MAX = 512, LONG_WAIT_US = NS_PER_S / NS_PER_US };

static const char *without_constants(const char *statement, struct arena *mem)
{
    struct buf text = {0};

    fingerprint_normalize(bytes_str(statement), STATEMENT_SHOWN_MAX, &text);
    /* Statement statistics have no final semicolon, and the two are matched by their texts. */
    while (text.len > 0 && (text.ptr[text.len - 1] == ';' || text.ptr[text.len - 1] == ' '))
        text.len--;
    return buf_finish(&text, mem);
}

static struct busy_session describe(struct activity *a, enum wait_kind wait, struct arena *mem)
{
    struct busy_session s = {.id = a->o.id, .database = a->o.database, .wait = wait};

    pthread_mutex_lock(&a->mu);
    s.role = a->role;
    s.application = arena_strdup(mem, a->application);
    s.statement = arena_strdup(mem, a->statement);
    s.statement_us = a->statement_us;
    s.txn = a->advisory.requester.start != 0 ? a->advisory.requester : activity_txn_of(a).id;
    s.advisory_holder = a->advisory.holder;
    pthread_mutex_unlock(&a->mu);
    return s;
}

void busy_sessions_sample(struct activities *as, struct arena *mem, struct busy_sessions *out,
                          int64_t io_counts[static WAIT_KINDS])
{
    int64_t now_us = txn_now(as->space) / NS_PER_US;
    size_t first = out->n;

    pthread_mutex_lock(&as->mu);
    for (struct activity *a = as->first; a != NULL; a = a->next) {
        enum wait_kind wait = a->o.wait != NULL ? wait_state_get(a->o.wait) : WAIT_IDLE;

        if (wait == WAIT_IDLE)
            continue;
        io_counts[wait]++;
        if (out->n - first < BUSY_SESSIONS_MAX)
            *ARRAY_PUSH(out) = describe(a, wait, mem);
    }
    pthread_mutex_unlock(&as->mu);
    for (size_t i = first; i < out->n; i++) {
        struct busy_session *s = &out->items[i];

        s->statement = without_constants(s->statement, mem);
        if (s->statement_us != 0 && now_us > s->statement_us)
            s->waited_us = now_us - s->statement_us;
    }
}

struct search {
    struct activities *all;
    struct arena *mem;
    struct activity_view locks;
    struct {
        struct activity_question question;
        struct activity_view answer;
    } asked[BUSY_BLOCKERS_MAX];
    size_t n_asked;
    bool has_met_silence; /* so further questions would each wait as long */
};

static const struct activity_session *find_session(struct search *s, struct activity_question q)
{
    size_t i = 0;

    while (i < s->n_asked &&
           !(s->asked[i].question.id == q.id && txn_id_eq(s->asked[i].question.txn, q.txn)))
        i++;
    if (i == BUSY_BLOCKERS_MAX || (i == s->n_asked && s->has_met_silence))
        return NULL;
    if (i == s->n_asked) {
        s->asked[s->n_asked++].question = q;
        if (q.id != 0)
            activities_ask_of(s->all, &q, s->mem, &s->asked[i].answer);
        else
            activities_ask(s->all, q.txn.gateway, &q, s->mem, &s->asked[i].answer);
        s->has_met_silence = s->asked[i].answer.n_silent > 0;
    }
    return s->asked[i].answer.n_sessions > 0 ? &s->asked[i].answer.sessions[0] : NULL;
}

static const struct txn_shown_lock *awaited_lock(const struct search *s, struct txn_id txn)
{
    for (size_t i = 0; i < s->locks.n_locks; i++) {
        const struct txn_shown_lock *l = &s->locks.locks[i];

        if (l->waits && l->n_blockers > 0 && txn_id_eq(l->by, txn))
            return l;
    }
    return NULL;
}

/* Follows a queue of waiters to the transaction that holds them all up. */
static const struct txn_shown_lock *head_of_queue(const struct search *s,
                                                  const struct txn_shown_lock *lock)
{
    for (int depth = 0; depth < BUSY_BLOCKERS_MAX; depth++) {
        const struct txn_shown_lock *next = awaited_lock(s, lock->blockers[0]);

        if (next == NULL)
            break;
        lock = next;
    }
    return lock;
}

static const struct blocker *find_blocker(struct search *s, const struct busy_session *waiter)
{
    const struct txn_shown_lock *lock = awaited_lock(s, waiter->txn);
    struct activity_question q = {.what = ACTIVITY_SESSIONS, .id = waiter->advisory_holder};
    const struct activity_session *holder;
    struct blocker *b;

    if (lock == NULL && q.id == 0)
        return NULL;
    b = arena_zalloc(s->mem, sizeof *b);
    if (q.id == 0) {
        b->key = lock->start;
        q.txn = head_of_queue(s, lock)->blockers[0];
    }
    holder = find_session(s, q);
    if (holder != NULL) {
        b->session = holder->id;
        b->user = holder->user;
        b->state = activity_state_name(holder->state);
        b->statement = without_constants(holder->statement, s->mem);
    }
    return b;
}

static bool has_long_lock_wait(const struct busy_sessions *samples)
{
    for (size_t i = 0; i < samples->n; i++)
        if (samples->items[i].wait == WAIT_LOCK && samples->items[i].waited_us >= LONG_WAIT_US)
            return true;
    return false;
}

void busy_sessions_find_blockers(struct activities *as, struct arena *mem,
                                 struct busy_sessions *samples)
{
    struct search s = {.all = as, .mem = mem};

    if (!has_long_lock_wait(samples))
        return;
    activities_ask(as, 0, &(struct activity_question){.what = ACTIVITY_LOCKS}, mem, &s.locks);
    for (size_t i = 0; i < samples->n; i++)
        if (samples->items[i].wait == WAIT_LOCK)
            samples->items[i].blocker = find_blocker(&s, &samples->items[i]);
}
