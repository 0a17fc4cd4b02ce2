/*
 * Replication without failures. A leader has one slot in flight. The next waits, for 1 ms at most,
 * for three quarters of the writers that were last seen.
 */
#include <fcntl.h>
#include <pthread.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "tools/bench/floor/floor.h"

enum { LOG_BYTES = 16 << 20, PAGE_BYTES = 4096, TICK_NS = 1000000, NS_PER_S = 1000000000 };

struct writers {
    size_t n;
    struct {
        uint32_t node;
        uint64_t session;
    } items[WRITERS_MAX];
};

static struct {
    int log_fd;
    pthread_mutex_t mu; /* guards the rest */
    pthread_cond_t has_unsynced;
    struct writers queued, flying;
    size_t n_wanted, unsynced_bytes;
    uint64_t slot, unsynced[NODES + 1]; /* the latter by leader; 0: none */
    int n_votes;
    bool will_tick;
} node;

static void move_writers(struct writers *to, struct writers *from)
{
    memcpy(to->items, from->items, from->n * sizeof *from->items);
    to->n = from->n;
    from->n = 0;
}

static void propose_locked(void)
{
    const size_t len = node.queued.n * ENTRY_BYTES;

    move_writers(&node.flying, &node.queued);
    node.n_votes = 0;
    node.unsynced[self] = ++node.slot;
    node.unsynced_bytes += len;
    for (uint32_t peer = 1; peer <= NODES; peer++)
        if (peer != self)
            links_put(peer, MESSAGE_ACCEPT, node.slot, len);
}

void replication_step(struct message m)
{
    struct writers done;
    bool proposes;

    done.n = 0;
    pthread_mutex_lock(&node.mu);
    if (m.kind == MESSAGE_WRITE) {
        require(node.queued.n < WRITERS_MAX, "too many writers");
        node.queued.items[node.queued.n].node = m.from;
        node.queued.items[node.queued.n++].session = m.id;
    } else if (m.kind == MESSAGE_ACCEPT) {
        node.unsynced[m.from] = m.id;
        node.unsynced_bytes += m.len;
    } else if (m.kind == MESSAGE_TICK) {
        node.n_wanted = 0;
    } else if (m.kind == MESSAGE_SYNCED && m.from != self) {
        links_put(m.from, MESSAGE_ACK, m.id, HEADER_BYTES);
    } else if (m.id == node.slot && ++node.n_votes == NODES / 2 + 1) {
        move_writers(&done, &node.flying);
        node.n_wanted = node.will_tick ? (done.n + node.queued.n) * 3 / 4 : 0;
    }
    proposes = node.flying.n == 0 && node.queued.n > 0 && node.queued.n >= node.n_wanted;
    if (proposes)
        propose_locked();
    pthread_mutex_unlock(&node.mu);
    if (proposes || m.kind == MESSAGE_ACCEPT)
        pthread_cond_signal(&node.has_unsynced);
    for (size_t i = 0; i < done.n; i++)
        answer(done.items[i].node, done.items[i].session, HEADER_BYTES);
}

/* Returns false if a tick is due first. */
static bool await_unsynced_locked(void)
{
    struct timespec until;

    while (node.unsynced_bytes == 0) {
        node.will_tick = node.flying.n > 0 || node.n_wanted > 0;
        if (!node.will_tick) {
            pthread_cond_wait(&node.has_unsynced, &node.mu);
            continue;
        }
        (void)clock_gettime(CLOCK_REALTIME, &until); /* that clock exists */
        until.tv_sec += (until.tv_nsec + TICK_NS) / NS_PER_S;
        until.tv_nsec = (until.tv_nsec + TICK_NS) % NS_PER_S;
        if (pthread_cond_timedwait(&node.has_unsynced, &node.mu, &until) != 0)
            return false;
    }
    node.will_tick = true;
    return true;
}

static void *write_log(void *unused)
{
    for (off_t at = 0;; links_flush()) {
        uint64_t slots[NODES + 1];
        bool has_entries;
        size_t len;

        pthread_mutex_lock(&node.mu);
        has_entries = await_unsynced_locked();
        len = node.unsynced_bytes < sizeof zeros ? node.unsynced_bytes : sizeof zeros;
        memcpy(slots, node.unsynced, sizeof slots);
        memset(node.unsynced, 0, sizeof slots);
        node.unsynced_bytes = 0;
        pthread_mutex_unlock(&node.mu);
        if (!has_entries)
            replication_step((struct message){.kind = MESSAGE_TICK});
        if (len == 0)
            continue;
        at = at + (off_t)len > LOG_BYTES ? 0 : at;
        require(pwrite(node.log_fd, zeros, len, at) == (ssize_t)len && fdatasync(node.log_fd) == 0,
                "log");
        at += (off_t)len;
        for (uint32_t leader = 1; leader <= NODES; leader++)
            if (slots[leader] != 0)
                replication_step((struct message){MESSAGE_SYNCED, leader, 0, slots[leader]});
    }
    return unused;
}

/* The file is written once first, so that a sync changes no metadata. */
void replication_open(const char *log_path)
{
    node.log_fd = open(log_path, O_CREAT | O_WRONLY | O_TRUNC, 0600);
    for (size_t at = 0; at < LOG_BYTES; at += PAGE_BYTES)
        require(write(node.log_fd, zeros, PAGE_BYTES) == PAGE_BYTES, log_path);
    require(fsync(node.log_fd) == 0, log_path);
    spawn(write_log, NULL);
}
