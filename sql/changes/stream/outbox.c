#include "sql/changes/stream/outbox.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/array.h"
#include "base/check.h"
#include "base/memory_pressure.h"

struct message {
    struct notification n; /* points into text */
    size_t size;
    struct memory_pool *pool; /* that it is charged to, or NULL */
    char text[];
};

struct messages {
    ARRAY_OF(struct message *)
};

struct outbox {
    _Atomic int refs;
    int fd;
    pthread_mutex_t mu;    /* guards all below; the atomics are also read without it */
    struct messages queue; /* owned */
    _Atomic size_t bytes;
    _Atomic bool signalled; /* fd is readable */
    struct err failure;     /* st is ST_OK until outbox_fail() */
};

static void free_message(struct message *m)
{
    memory_pool_release(m->pool, OUTBOX_COPIES * m->size);
    free(m);
}

struct outbox *outbox_new(int event_fd_take)
{
    struct outbox *o = xcalloc(1, sizeof *o);

    atomic_init(&o->refs, 1);
    o->fd = event_fd_take;
    pthread_mutex_init(&o->mu, NULL);
    return o;
}

struct outbox *outbox_ref(struct outbox *o)
{
    atomic_fetch_add(&o->refs, 1);
    return o;
}

void outbox_unref(struct outbox *o)
{
    if (o == NULL || atomic_fetch_sub(&o->refs, 1) > 1)
        return;
    for (size_t i = 0; i < o->queue.n; i++)
        free_message(o->queue.items[i]);
    ARRAY_FINI(&o->queue);
    pthread_mutex_destroy(&o->mu);
    (void)close(o->fd); /* nothing is buffered in it */
    free(o);
}

static void signal_locked(struct outbox *o)
{
    if (!atomic_exchange(&o->signalled, true))
        (void)eventfd_write(o->fd, 1); /* the counter was zero, so it cannot overflow */
}

void outbox_post(struct outbox *o, const struct notification *n)
{
    outbox_post_charged(o, n, NULL);
}

void outbox_post_charged(struct outbox *o, const struct notification *n, struct memory_pool *pool)
{
    size_t channel_size = strlen(n->channel) + 1;
    size_t size = sizeof(struct message) + channel_size + n->payload.len + 1;
    struct message *m = xmalloc(size);
    char *payload = m->text + channel_size;

    memcpy(m->text, n->channel, channel_size);
    if (n->payload.len > 0)
        memcpy(payload, n->payload.ptr, n->payload.len);
    payload[n->payload.len] = '\0';
    m->n = (struct notification){n->pid, m->text, bytes_of(payload, n->payload.len)};
    m->size = size;
    m->pool = size >= OUTBOX_FULL_BYTES ? pool : NULL;
    memory_pool_charge_to(m->pool, OUTBOX_COPIES * size);
    pthread_mutex_lock(&o->mu);
    *ARRAY_PUSH(&o->queue) = m;
    o->bytes += size;
    signal_locked(o);
    pthread_mutex_unlock(&o->mu);
}

bool outbox_is_full(const struct outbox *o)
{
    return o->bytes >= OUTBOX_FULL_BYTES;
}

void outbox_discard(struct outbox *o, bool (*matches)(void *arg, const struct notification *n),
                    void *arg)
{
    size_t n_kept = 0;

    pthread_mutex_lock(&o->mu);
    for (size_t i = 0; i < o->queue.n; i++) {
        struct message *m = o->queue.items[i];

        if (matches(arg, &m->n)) {
            o->bytes -= m->size;
            free_message(m);
        } else {
            o->queue.items[n_kept++] = m;
        }
    }
    o->queue.n = n_kept;
    pthread_mutex_unlock(&o->mu);
}

void outbox_fail(struct outbox *o, const struct err *why)
{
    ASSERT(why->st != ST_OK);
    pthread_mutex_lock(&o->mu);
    if (o->failure.st == ST_OK)
        o->failure = *why;
    signal_locked(o);
    pthread_mutex_unlock(&o->mu);
}

int outbox_fd(const struct outbox *o)
{
    return o->fd;
}

enum status outbox_drain(struct outbox *o, void (*send)(void *arg, const struct notification *n),
                         void *arg, struct err *err)
{
    struct messages taken;
    eventfd_t count;
    enum status st;

    if (!o->signalled)
        return ST_OK;
    pthread_mutex_lock(&o->mu);
    taken = o->queue;
    o->queue = (struct messages){0};
    o->bytes = 0;
    o->signalled = false;
    (void)eventfd_read(o->fd, &count); /* it was written under this lock */
    st = o->failure.st;
    if (st != ST_OK)
        *err = o->failure;
    pthread_mutex_unlock(&o->mu);
    for (size_t i = 0; i < taken.n; i++) {
        send(arg, &taken.items[i]->n);
        free_message(taken.items[i]);
    }
    ARRAY_FINI(&taken);
    return st;
}
