/*
 * rpc.h - messages between nodes: one-way sends and calls with a deadline, over nng byte streams.
 *
 * Hides connections: two per ordered pair of nodes (consensus, bulk), dialled, greeted (hello: cluster,
 * node, incarnation, wire versions min/max), re-dialled, watched by own heartbeats and closed when
 * half dead. All that waits for a peer goes into one frame per flush; a flush starts when the
 * previous send has completed. Queues are bounded: a send to a full queue or a dead peer is dropped
 * and counted (consensus repairs), a call fails with ST_RETRY if it surely never left. A request is
 * never sent twice by this layer. Every frame carries the sender's time interval and incarnation.
 *
 * Threads: rpc_send, rpc_call and rpc_reply from any thread; they only queue. Handlers and `done`
 * run on the transport's threads: they put the message on a queue of their own and return, they take no
 * lock that is held while blocking, and never call rpc_close. Payloads are borrowed for the call.
 *
 * Nodes come and go while it runs. A node that is not known here, of the same cluster, is let in when its hello says
 * where it can be reached, and dialled back; rpc_meet tells of one, or of a new address; one that was removed
 * (rpc_part) is refused for good.
 *
 * In a large cluster (neighbours.h) a link that carries nothing rests: it pings, or dials a node that is away, only once in RPC_REST_MS for each node there
 * is. So idle links cost a node the same at any size. The first message ends the rest, and a dead peer is then found as soon as ever.
 *
 * Two transports behind it: nng (rpc_nng.c, the one file that knows nng) and in-process
 * (rpc_mem.c), both under the same fault layer (rpc_faults).
 */
#ifndef MRD_BASE_RPC_H
#define MRD_BASE_RPC_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/cluster_id.h"
#include "base/ids.h"
#include "base/lineage.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/status.h"

struct cluster_version; /* base/version.h */
struct rpc;
struct rpc_hub; /* the in-process network: all rpcs of one process that talk through memory */

enum rpc_channel { RPC_CONSENSUS, RPC_BULK, RPC_CHANNELS };

enum {
    RPC_FRAME_MAX = 16 * 1024 * 1024,   /* payload of a frame; larger closes the connection */
    RPC_MESSAGE_MAX = 15 * 1024 * 1024, /* one message; a larger send is ST_REJECT 54000 */
    RPC_QUEUE_MAX_BYTES = 64 * 1024 * 1024,
    RPC_CALLS_MAX = 65536, /* calls in flight per peer and channel; one more is ST_RETRY 53400 */
    RPC_HEARTBEAT_MS =
        333,            /* a ping on every connection; answered by the next one of the other side */
    RPC_DEAD_MS = 1000, /* nothing received for so long: closed and re-dialled */
    RPC_BULK_SLOWER = 4, /* the bulk channel beats and dies so many times slower */
    RPC_RECONNECT_MIN_MS = 20,
    RPC_RECONNECT_MAX_MS = 500, /* unless the link rests */
    RPC_REST_MS = 250,
    RPC_PEERS_MAX = CLUSTER_SIZE_MAX - 1, /* other nodes; one more is refused */
    RPC_ADDR_MAX = 255                    /* bytes of an address */
};

/* The cluster versions of a node (base/version.h). Those of a peer that is too old to announce them
 * are derived from its wire version. */
struct rpc_versions {
    uint32_t oldest, latest;    /* that its binary supports */
    uint32_t in_force, minimum; /* 0: it has no store */
    uint32_t bootstrap;         /* see struct version_state */
    struct cluster_id cluster_id;
    char release[32];
};

/* Who a node is, besides its number. 0: it does not say. */
struct rpc_identity {
    uint64_t store;        /* which store stands behind the number */
    uint64_t cluster;      /* which one of those that have this name */
    struct lineage starts; /* of that store */
    /* rpc_admission.own sets only the bootstrap version and the cluster's id. */
    struct rpc_versions versions;
};

/* What another node is told that may not come in. Bytes on the wire. */
enum rpc_refusal {
    RPC_NOT_REFUSED,
    RPC_REFUSED_PARTED,   /* it has left the cluster (rpc_part) */
    RPC_REFUSED_STRANGER, /* another store is known under its number */
    RPC_REFUSED_CLUSTER,  /* it belongs to another cluster of this name */
    RPC_REFUSED_FORKED    /* a later start of its store was heard, of which it does not know */
};

/* What the floor above knows of nodes. Any thread, and under locks of rpc: it must not block, nor call rpc. */
struct rpc_admission {
    void (*own)(void *arg, struct rpc_identity *out); /* said in every hello and welcome */
    /* Who is refused takes neither the place of another node nor its address. */
    enum rpc_refusal (*judge)(void *arg, node_id node, const struct rpc_identity *is);
    void (*refused)(void *arg, node_id by,
                    enum rpc_refusal why); /* this node was, by another one */
    void *arg;
    /* Reports an accepted peer before any of its messages is delivered. May be NULL. */
    void (*admitted)(void *arg, const struct rpc_identity *is);
    /* Borrowed. Peers must support its minimum. NULL: any peer is compatible. */
    const struct cluster_version *version;
};

struct rpc_peer_addr {
    node_id node;
    const char *addr; /* "127.0.0.1:4701"; copied */
};

struct tls_context; /* base/tls.h */

struct rpc_options {
    const char *cluster; /* a hello with another cluster name is refused */
    node_id node;
    uint64_t incarnation;    /* a number that only grows for this node, one per process start */
    const char *listen_addr; /* "127.0.0.1:4701"; copied */
    /* Where others reach this node, said in every hello; copied. NULL: not said, so only who knows it lets it in. */
    const char *advertise;
    const struct rpc_peer_addr *peers; /* the others, as far as they are known; itself is ignored */
    size_t n_peers;
    struct rpc_hub *hub; /* NULL: nng. Otherwise the in-process network; addresses are ignored */
    /* From tls_context_open_peers(); borrowed until rpc_close. NULL: in the clear. Not for the in-process network. */
    struct tls_context *tls;
    struct logger *log;      /* borrowed, may be NULL */
    struct metrics *metrics; /* borrowed, may be NULL */
    /* The interval that goes into every frame; false if time is void. Any thread; must not block. */
    bool (*now)(void *arg, int64_t *out_earliest, int64_t *out_latest);
    void *now_arg;
    const struct rpc_admission *admission; /* copied; NULL: whoever comes is let in */
};

/* A message as the handler sees it. Everything is borrowed for the call. */
struct rpc_msg {
    node_id from;
    uint64_t incarnation; /* the sender's */
    uint16_t type;
    bool wants_reply; /* it is a call: answer with rpc_reply(token) exactly once */
    struct rpc_token {
        node_id peer;
        uint64_t incarnation;
        uint64_t call;
    } token;
    bool has_time;
    int64_t earliest, latest; /* sender's interval when the frame was made */
    int64_t received_mono_ns;
    struct bytes payload;
};

typedef void (*rpc_handler)(void *arg, const struct rpc_msg *msg);

/* How a call ended. ST_OK: payload is the reply. ST_RETRY: surely never reached the peer. ST_UNKNOWN: it left,
 * no answer came (deadline, connection lost, peer restarted). Other: the peer's own status, with err.
 * Without a connection a call is ST_RETRY at once, it does not wait for one: the caller may know
 * another node. What is still queued when the connection goes, or at its deadline, is taken back. */
struct rpc_done {
    void (*fn)(void *arg, enum status st, struct bytes reply, const struct err *err);
    void *arg;
};

/* Address and option errors: ST_REJECT. Listening starts at once, handlers are registered before
 * rpc_start(), which lets messages in. */
enum status rpc_open(const struct rpc_options *opts, struct rpc **out, struct err *err) MRD_CHECKED;
/* Message types type_lo..type_hi belong to the floor that registers them. */
void rpc_register(struct rpc *r, uint16_t type_lo, uint16_t type_hi, rpc_handler fn, void *arg);
void rpc_start(struct rpc *r);
/* Stops: every pending call ends with ST_UNKNOWN or ST_RETRY; no handler runs afterwards. NULL is fine.
 * No other thread may be inside a call on r, or begin one. */
void rpc_close(struct rpc *r);

/* A node may call itself: the message goes through a queue, as any other. */
void rpc_send(struct rpc *r, node_id to, enum rpc_channel ch, uint16_t type, struct bytes payload);
/* done.fn runs exactly once, whatever happens, and never inside this call; it may already have run
 * when this returns. The deadline is mono_now() time. A retry belongs on a queue of the caller's, with
 * a pause: not into done.fn. */
void rpc_call(struct rpc *r, node_id to, enum rpc_channel ch, uint16_t type, struct bytes payload,
              int64_t deadline_mono_ns, struct rpc_done done);
/* st ST_OK: payload is the answer. Else err is sent (payload ignored). It goes to the process that
 * asked or to nobody; while its connection is being made, it waits for up to RPC_DEAD_MS. */
void rpc_reply(struct rpc *r, struct rpc_token token, enum status st, struct bytes payload,
               const struct err *err);

/* There is such a node, or it has another address now: the next dial goes there. Any thread. ST_REJECT: a bad address,
 * a node that has left (55000), more than RPC_PEERS_MAX (53400). */
enum status rpc_meet(struct rpc *r, node_id node, const char *addr, struct err *err) MRD_CHECKED;
bool rpc_knows(struct rpc *r, node_id node);
/* The node has left the cluster for good: not dialled any more, and told so if it comes. Also one that was never met. Any
 * thread. */
void rpc_part(struct rpc *r, node_id node);

/* For people and placement: is a connection up, and the smoothed round trip of heartbeats. One that is not up is dialled as if a message waited. */
bool rpc_peer_up(struct rpc *r, node_id peer);
/* True: whoever listens at its address has refused this node in the last seconds, in these words. */
enum { RPC_REFUSAL_MAX = 128 };
bool rpc_peer_refusal(struct rpc *r, node_id peer, char out[static RPC_REFUSAL_MAX]);
/* True: recent dials failed because its name does not resolve or the TLS handshake fails. */
enum { RPC_FAILURE_MAX = 192 };
bool rpc_peer_failure(struct rpc *r, node_id peer, char out[static RPC_FAILURE_MAX]);
int64_t rpc_peer_rtt_ns(struct rpc *r, node_id peer); /* -1 unknown */
/* Quantile q (0..1) of the last round trips, RECENT_MAX at most, which is a minute or two; -1 unknown. */
int64_t rpc_peer_rtt_quantile(struct rpc *r, node_id peer, size_t last, double q);
node_id rpc_self(const struct rpc *r);

/* The fault layer, live: what this node does to messages it sends to `peer` (0: every peer), also to one that it meets later. */
struct rpc_fault {
    double drop, duplicate, reorder; /* probabilities */
    int64_t delay_ns;                /* added to every message, and to measured round trips */
    /* No message and no ping leaves: one direction of a partition. What the peer sends still comes
     * in, and its pings are still answered. */
    bool cut;
};
void rpc_set_fault(struct rpc *r, node_id peer, const struct rpc_fault *fault);

struct rpc_hub *rpc_hub_new(uint64_t seed);
void rpc_hub_free(struct rpc_hub *hub); /* after every rpc on it is closed */

#endif
