/*
 * floor.h - a database of three nodes that stores nothing, to measure what sockets, threads, nng
 * and syncs cost by themselves.
 *
 * A read is one call to its key's leader, if that is another node. A write is an entry that two of
 * the three nodes sync. Each message is handled on the thread at which it arrives, and whichever
 * thread has an answer sends it to the client. Any failure ends the process.
 */
#ifndef MRD_TOOLS_BENCH_FLOOR_H
#define MRD_TOOLS_BENCH_FLOOR_H

#include <stddef.h>
#include <stdint.h>

enum { NODES = 3, ENTRY_BYTES = 200, ROW_BYTES = 100, HEADER_BYTES = 24, WRITERS_MAX = 1024 };

enum message_kind {
    MESSAGE_READ,
    MESSAGE_WRITE,
    MESSAGE_ANSWER,
    MESSAGE_ACCEPT,
    MESSAGE_ACK,
    MESSAGE_SYNCED, /* from a node's own log writer, like the next */
    MESSAGE_TICK
};

/* On the wire, `len` zeros follow. */
struct message {
    uint32_t kind, from;
    uint64_t len;
    uint64_t id; /* a slot, or the address of a session at its node */
};

/* main.c */
extern uint32_t self;
extern const char zeros[WRITERS_MAX * ENTRY_BYTES];
void require(bool holds, const char *what);
void spawn(void *(*body)(void *), void *arg);
/* Answers a session of any node. */
void answer(uint32_t node, uint64_t session, size_t len);

/* links.c */
void links_open(char *const ports[static NODES]);
void links_put(uint32_t to, enum message_kind kind, uint64_t id, size_t len);
void links_flush(void);
/* Sends a request at once, or together with those of other threads. */
void links_call(uint32_t to, enum message_kind kind, uint64_t session, size_t len);

/* replication.c */
void replication_open(const char *log_path);
void replication_step(struct message m);

/* clients.c. With is_spread, each node leads a third of the keys; otherwise node 1 leads all. */
[[noreturn]] void clients_serve(const char *port, bool is_spread);
void clients_reply(uint64_t session);

#endif
