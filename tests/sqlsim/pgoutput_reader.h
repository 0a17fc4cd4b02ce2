/*
 * pgoutput_reader.h - turns the messages of one replication stream into a batch of events, and
 * checks their LSNs (LR2, LR3).
 */
#ifndef MRD_TESTS_SQLSIM_PGOUTPUT_READER_H
#define MRD_TESTS_SQLSIM_PGOUTPUT_READER_H

#include "tests/sqlsim/world.h"

/* The transactions that any stream has got, to compare their replays. */
struct sent_tick {
    tstamp end;
    unsigned tables;
    uint64_t hash; /* of its changes and their LSNs */
};

struct sent_ticks {
    ARRAY_OF(struct sent_tick)
};

/* All but the first two fields start as zeros. */
struct pgoutput_reader {
    struct batch *batch;
    struct sent_ticks *ticks;
    struct relation {
        uint32_t oid;
        struct shape shape;
        size_t n_columns;
        enum column_number columns[COLUMNS];
    } relations[TABLES];
    struct sent_tick tick; /* its end is 0 between transactions */
    tstamp last_lsn;
};

/* Takes a keepalive or an XLogData message. */
void pgoutput_read(struct pgoutput_reader *p, struct bytes message);

#endif
