/*
 * plan.h - decides what the survivors of a lost majority can give back.
 *
 * The plan cuts all tablets at one timestamp, the highest at which the survivors hold every key of
 * every table, or at which a backup exists. The state at that cut is a prefix of the serial order
 * of transactions (docs/internals/recovery.md, G4). Thread: a pure function of its input.
 */
#ifndef MRD_RECOVERY_SALVAGE_PLAN_H
#define MRD_RECOVERY_SALVAGE_PLAN_H

#include "recovery/salvage/report.h"

enum { RECOVER_HASH_TEXT = 13 };

struct recover_input {
    const struct recover_report *reports; /* in any order; at least one */
    size_t n_reports;
    tstamp backed_up_to;     /* the newest restorable timestamp in the destination; 0 if none */
    const char *const *lose; /* tables to give up: table, schema.table or database.schema.table */
    size_t n_lose;
};

enum recover_method {
    RECOVER_FULL,        /* the survivors write a full backup at the cut */
    RECOVER_INCREMENTAL, /* they write the changes between the last backup and the cut */
    RECOVER_BACKUP,      /* the last backup is the cut: the survivors cannot improve on it */
    RECOVER_IMPOSSIBLE   /* there is no cut unless tables are given up, and no backup */
};

enum recover_fate {
    RECOVER_KEPT,
    RECOVER_GIVEN_UP,  /* it is restored empty, as requested */
    RECOVER_TOO_NEW,   /* it was created after the cut */
    RECOVER_MISSING,   /* some of its keys have no replica, or only an obsolete one */
    RECOVER_NO_HISTORY /* its replicas cannot be read at the same time as the other tables */
};

struct recover_outcome {
    const struct recover_table *table;
    enum recover_fate fate;
    /* The time of the newer state that RESTORE TABLE ... WITH (latest) returns; 0 if none. */
    tstamp latest;
    tstamp newest; /* what its newest tablet adds with WITH (latest, partial); 0 if nothing */
    bool partial;  /* that state lacks keys, or its tablets are from different times */
};

/* What one survivor exports: the versions in (from, to], or the live ones at `to` if from is 0. */
struct recover_piece {
    node_id node;
    struct key_span span;
    tstamp from, to;
    uint32_t table; /* of a later piece, the root table; otherwise 0 */
};

struct recover_pieces {
    ARRAY_OF(struct recover_piece)
};

/* Borrows from the reports. */
struct recover_plan {
    struct arena mem;
    enum recover_method method;
    tstamp cut;
    tstamp from;         /* of RECOVER_INCREMENTAL; otherwise 0 */
    tstamp backed_up_to; /* as in the input */
    tstamp newest;       /* the last entry that any survivor has applied */
    /* The cut that the survivors alone allow, once the tables that are RECOVER_MISSING or
     * RECOVER_NO_HISTORY are given up too; 0 if they lack the catalog. */
    tstamp survivors_cut;
    /* The replica that keeps survivors_cut from being higher. `table` is NULL for the catalog. */
    struct {
        node_id node;
        const struct recover_holding *holding;
        const struct recover_table *table;
    } limit;
    const struct recover_report *catalog; /* with the newest replica of the catalog; or NULL */
    const char *cluster_name, *cluster_id;
    uint32_t cluster_version;
    struct {
        ARRAY_OF(struct recover_outcome)
    } tables;                     /* by id */
    struct recover_pieces pieces; /* of the backup at the cut, by key */
    struct recover_pieces later;  /* of the versions after the cut, by key */
    char hash[RECOVER_HASH_TEXT]; /* changes with anything that an export would write */
};

/* Fails with 55000 if recovery is unnecessary or the survivors hold nothing to recover, and with
 * 22023 or 42P01 for bad input. *out needs recover_plan_fini() in any case. */
enum status recover_plan(const struct recover_input *in, struct recover_plan *out,
                         struct err *err) MRD_CHECKED;
void recover_plan_fini(struct recover_plan *p);

#endif
