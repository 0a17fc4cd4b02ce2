/*
 * report.h - what one survivor of a lost majority can vouch for: the input of a recovery plan.
 *
 * A report is plain data. It can be saved to a file and carried to another machine, so the stores
 * never have to be in one place. Thread: any.
 */
#ifndef MRD_RECOVERY_SALVAGE_REPORT_H
#define MRD_RECOVERY_SALVAGE_REPORT_H

#include "base/array.h"
#include "recovery/format/manifest.h"
#include "storage/survivor.h"

/* Keys of one replica that share a GC horizon. It can be read at each time in [horizon, safe]. */
struct recover_holding {
    group_id tablet;
    struct key_span span;
    tstamp horizon;
    tstamp safe;    /* G3: it has every commit to these keys up to here */
    tstamp applied; /* of its last entry; above `safe` while a transaction is in doubt */
    const struct paxos_config *members;
};

/* One version of a table's descriptor, in force during [from, until). */
struct recover_table {
    uint32_t id;
    uint32_t root;         /* the table in whose span its rows are stored; usually itself */
    const char *name;      /* database.schema.table */
    struct key_span span;  /* all keys that begin with its id */
    tstamp from, until;    /* `until` is TSTAMP_MAX for the current version */
    uint32_t partition_of; /* 0 unless it is a partition */
    bool is_partitioned;   /* its span is empty, so no survivor needs to have it */
};

/* Keys that must stay in certain regions. Where entries overlap, the first one counts. */
struct recover_residency {
    struct key_span span;
    const char *object;  /* for messages */
    const char *regions; /* separated by commas */
};

struct recover_report {
    struct arena mem; /* of all keys and strings */
    node_id node;
    const char *cluster_name;
    const char *cluster_id; /* "" if the node never learned it */
    uint32_t cluster_version;
    bool barred;
    uint32_t n_witnesses;  /* replicas without rows */
    uint32_t n_incomplete; /* replicas that were waiting for a snapshot */
    struct {
        ARRAY_OF(struct recover_holding)
    } holdings; /* by key, disjoint */

    /* From its replica of the catalog, if it has one, for as far back as that has history. */
    struct {
        ARRAY_OF(struct backup_dead_span)
    } dead;
    struct {
        ARRAY_OF(struct recover_table)
    } tables; /* by id, the newest version first */
    struct {
        ARRAY_OF(struct recover_residency)
    } residencies;
};

void recover_report_init(struct recover_report *r);
void recover_report_fini(struct recover_report *r);

/* Fills in everything but the tables and residencies, which only the SQL layer can read. */
enum status recover_report_describe(struct recover_report *r, struct survivor *s,
                                    struct err *err) MRD_CHECKED;
/* The safe timestamp of its replica of the catalog's tablet; 0 if it has none. */
tstamp recover_report_catalog_ts(const struct recover_report *r);

/* The keys of one system table, and of all of them. */
struct key_span recover_system_table_span(uint32_t table, struct arena *mem);
struct key_span recover_system_span(struct arena *mem);

/* The contents of a report file. Decoding needs an empty report, and fails with XX001. */
void recover_report_encode(struct buf *out, const struct recover_report *r);
enum status recover_report_decode(struct recover_report *r, struct bytes in,
                                  struct err *err) MRD_CHECKED;

#endif
