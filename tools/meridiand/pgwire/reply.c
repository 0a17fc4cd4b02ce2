/*
 * A reply that rests on a commit. The connection's thread writes it as if the commit had been made, hands it over and listens to
 * its client again; whoever ends the commit, the group's worker say, sends it: nobody is woken but the client. What goes any
 * other way is the thread's again: a commit that failed, or a client that does not take its bytes.
 */
#include <poll.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/meridiand/pgwire/frontend_int.h"
#include "tools/meridiand/pgwire/pipeline.h"

/* Then the thread waits for the commit itself, which knows how long that may take. */
enum { REPLY_LOOK_MS = 1000 };

/* Any thread. Must not block: others wait for the ends of their commits behind it. */
static void on_commit_end(void *arg, bool committed)
{
    struct conn *c = arg;
    uint64_t one = 1;
    ssize_t n;

    if (atomic_exchange(&c->reply, committed ? REPLY_COMMITTED : REPLY_FAILED) != REPLY_READY)
        return; /* it is not written yet: the thread will see */
    if (committed)
        seen_answer(c);
    if (committed && wire_send_now(&c->w))
        return;
    c->called = true;
    n = write(c->wake_fd, &one, sizeof one);
    ASSERT(n == sizeof one); /* it takes so many more */
}

bool reply_may_leave(void *arg, struct txn_told *out)
{
    struct conn *c = arg;

    /* Only what the client has seen nothing of can be run again. */
    if (c->seen || !c->w.held || pipeline_is_busy(c))
        return false;
    if (c->outbox != NULL) /* its messages follow the commit, and precede ReadyForQuery */
        return false;
    if (c->wake_fd < 0)
        c->wake_fd = frontend_open_event_fd();
    if (c->wake_fd < 0)
        return false;
    atomic_store(&c->reply, REPLY_OPEN);
    c->rests = true;
    c->rests_at = c->w.out.len;
    *out = (struct txn_told){on_commit_end, c};
    return true;
}

bool reply_hand_over(struct conn *c)
{
    int open = REPLY_OPEN;

    c->rests = c->rests && c->f->opts.backend->leaves(c->s);
    c->handed_over = c->rests;
    if (c->rests)
        (void)atomic_compare_exchange_strong(&c->reply, &open, REPLY_READY); /* or it has ended */
    return c->rests;
}

static void wait_for_client(struct conn *c)
{
    struct pollfd fds[] = {{.fd = c->w.fd, .events = POLLIN}, {.fd = c->wake_fd, .events = POLLIN}};

    if (atomic_load(&c->reply) == REPLY_READY && !wire_has_more(&c->w))
        (void)poll(fds, 2, REPLY_LOOK_MS); /* whatever it says, the commit comes next */
}

static enum status settle(struct conn *c, struct err *err)
{
    enum status st = c->f->opts.backend->settle(c->s, err);
    uint64_t calls;
    ssize_t n = sizeof calls;

    if (c->called)
        n = read(c->wake_fd, &calls, sizeof calls);
    ASSERT(n == sizeof calls);
    c->rests = c->handed_over = c->called = false;
    return st;
}

bool reply_settle(struct conn *c)
{
    struct err err;

    wait_for_client(c);
    if (settle(c, &err) == ST_OK)
        return conn_turn(c);
    if (conn_again(c, &err))
        return true;
    c->w.out.len = c->rests_at;
    conn_error(c, &err);
    return conn_ready(c);
}

void reply_end(struct conn *c)
{
    struct err err;

    if (!c->rests || settle(c, &err) == ST_OK)
        return;
    c->w.out.len = c->rests_at;
    conn_error(c, &err);
}
