/*
 * topology.h - the nodes of a cluster as placement sees them: where they stand, how they are, how far apart.
 *
 * A server makes one of what all nodes report (SHOW NODES shows it); a file can say one as well, to try what does not exist:
 *
 *     # five nodes in three regions
 *     node 1 region=eu,zone=eu-1
 *     node 2 region=eu,zone=eu-2 down
 *     rtt eu us 80ms 95ms       half of the round trips are shorter, 99 of 100; regions or numbers of nodes
 *     clock 200us               how wrong a clock may be, to either side; "clock 2 1ms": of one node
 *     sync 1ms 8ms              of the log to disk, as rtt; "sync 2 5ms 50ms"
 *
 * A later line wins over an earlier one. Pure; whoever holds the arena owns it.
 */
#ifndef MRD_PLACEMENT_TOPOLOGY_H
#define MRD_PLACEMENT_TOPOLOGY_H

#include "base/arena.h"
#include "base/ids.h"
#include "placement/core/locality.h"

enum { TOPOLOGY_NODES_MAX = 1000 };

/* Half of them are shorter than p50, 99 of 100 shorter than p99. -1: not known. */
struct delay {
    int64_t p50_ns, p99_ns;
};

enum node_state {
    NODE_UP,
    NODE_DRAINING, /* up, and to be emptied: it gets nothing, and loses what others can take */
    NODE_AWAY,     /* for a moment, as planners see it: it gets nothing, and keeps what it has */
    NODE_STUCK,    /* its network answers, it does not */
    NODE_DOWN,
    NODE_REFUSED /* it must not come back as it is */
};
const char *node_state_name(enum node_state s);
/* What it has counts. */
static inline bool node_state_counts(enum node_state s)
{
    return s == NODE_UP || s == NODE_AWAY;
}

struct topology_node {
    node_id node;
    struct locality at;
    enum node_state state;
    const char *address;   /* for other nodes; empty: not known */
    const char *problem;   /* what is wrong with it, in words; NULL: nothing */
    const char *store_key; /* the id of its store key; empty: not encrypted; NULL: not known */
    int64_t replicas, leaders, bytes; /* -1: not known, as below */
    int64_t clock_ns;                 /* bound of its clock's error, to either side */
    struct delay sync;
    int64_t capacity; /* bytes of replicas that it is to hold at most; 0: any */
    bool full;        /* its disk is, whatever it holds */
    bool slow;        /* gray.h: others lead for it */
    bool drained;     /* some node drives a job that empties it; the state does not say so yet */
};
/* It may be given so many bytes more than it holds. */
static inline bool node_has_room(const struct topology_node *n, int64_t holds, int64_t more)
{
    return !n->full && (n->capacity == 0 || holds + more <= n->capacity);
}

enum replica_kind {
    REPLICA_VOTER,
    REPLICA_WITNESS, /* votes and keeps the log, without rows */
    REPLICA_READ     /* has the rows, and no vote */
};
const char *replica_kind_name(enum replica_kind k);

/* Of a tablet, as its leader knows it. */
struct topology_replica {
    group_id group;
    node_id node;
    enum replica_kind kind;
    bool leads, preferred; /* it does; it is to lead whenever it can */
    bool comes;            /* it was begun to take a place, and has none yet ... */
    bool asked;            /* ... by people, not by the driver of placement */
    const char *problem;   /* why it is not up to date, in words; NULL: it keeps up */
};

/* Keys a second that a tablet's leader was asked for lately: when it was quietest, and busiest. */
struct tablet_load {
    bool known; /* false: its leader, or its borders, are too new */
    int64_t least, most;
    bool guards_region; /* its leader is in the region of its clients, or about to follow them */
};

/* As replicas. Tablets without a leader are missing. */
struct topology_tablet {
    group_id group;
    struct bytes start; /* its first key */
    int64_t bytes;      /* about; 0: not known yet */
    node_id leader;
    struct tablet_load load;
    bool
        old_log; /* the log of some replica is older than its borders: it may hold rows of keys behind its end */
};

/* A store that had a part of a tablet keeps its rows, or as a witness its log, for as long as it lives: it never takes the other part. */
struct topology_kept {
    group_id group;
    node_id node;
    bool witness;
};

struct topology {
    struct topology_node *nodes; /* by number */
    size_t n;
    node_id self;                      /* that was asked; 0: none was */
    struct delay *rtts;                /* n * n, as the first one measures it */
    struct topology_replica *replicas; /* of the tablets that have a leader; none in a file */
    size_t n_replicas;
    /* Replicas of tablets without a leader, on nodes that answer. Only group and node are set. */
    struct topology_replica *leaderless;
    size_t n_leaderless;
    struct topology_tablet *tablets; /* likewise */
    size_t n_tablets;
    struct topology_kept *kept; /* by nodes that are no members any more; likewise */
    size_t n_kept;
    bool partial;    /* some tablets are missing, as nobody leads them */
    bool unmeasured; /* the size of some is not known yet */
    /* A node has just started, or people have just changed members by hand: more may follow. */
    bool unsettled;
};

/* With n nodes of which nothing is known. */
void topology_init(struct topology *t, size_t n, struct arena *mem);
static inline struct delay *topology_rtt(const struct topology *t, size_t from, size_t to)
{
    return &t->rtts[from * t->n + to];
}
/* For qsort() and bsearch() over struct topology_tablet. */
int topology_tablet_by_group(const void *a, const void *b);
/* Nodes that are up and drained get the state that says so. */
void topology_note_drained(struct topology *t);
/* t->n: there is none. */
size_t topology_find(const struct topology *t, node_id node);
bool topology_has_region(const struct topology *t, const char *region);

/* 42601 and 22023, with the number of the line as context. */
enum status topology_parse(struct bytes text, struct arena *mem, struct topology *out,
                           struct err *err) MRD_CHECKED;
/* As a file; what the file has no words for is left out. */
void topology_print(const struct topology *t, struct buf *out);

/* For SQL: the topology now, as the nodes report it. May take as long as a silent node is waited for. */
struct topology_source {
    void *arg;
    void (*look)(void *arg, struct arena *mem, struct topology *out);
};

#endif
