/*
 * ddl_chunk.h - one transaction of a backfill, for the files that fill indexes.
 */
#ifndef MRD_SQL_DDL_CHUNK_H
#define MRD_SQL_DDL_CHUNK_H

#include "sql/ddl/ddl.h"
#include "sql/exec/exec_rules.h"
#include "sql/exec/exec_write.h"

struct entry_list;

/* How far a job is: what job.at begins with. */
enum phase {
    PHASE_FILL = 1, /* and the first key of the next chunk */
    PHASE_PUBLISH,
    PHASE_SORT /* and the number of rows before the current round, and its first key */
};

/* A row on its way into the index. */
struct chunk_row {
    struct bytes key; /* of its entry */
    struct datum *values;
    bool look; /* an entry may stand there */
};

struct chunk {
    struct txn *txn;
    const struct catalog *catalog;
    const char *database; /* its name, as functions see it */
    const struct table *table;
    const struct index *index; /* the primary one: the table is rewritten */
    struct func_env env;       /* for messages, and computed columns */
    struct func_user owner;    /* as whom */
    uint32_t lender;           /* see load_usage.h */
    struct table_rules rules;  /* these alone */
    const struct guest_factory *guests;
    struct guest *guest;        /* NULL if the rules need none */
    struct txn_patience limits; /* of the work on rows */
    struct arena *mem;          /* of a batch */
    struct run_pool pool;       /* its buffers alone */
    bool *want;                 /* columns of the entry */
    struct chunk_row *rows;     /* a batch: up to batch_max */
    size_t n_batch, batch_max;
    size_t n_rows;    /* dealt with */
    size_t n_bytes;   /* of the rows that were read */
    size_t n_terms;   /* of these rows and the batch */
    size_t bytes_max; /* of rows; terms count too */
    struct buf next;  /* where the next chunk begins, as job.at has it */
    bool done;        /* there is none */
    /* Receives the entries in place of the transaction; or NULL. */
    struct entry_list *collected;
    int64_t until_mono; /* it stops reading rows soon after that; 0: no limit */
};

/* The caller has set txn, catalog, database, mem, guests, lender and limits. `settings` is the
 * index's record (index_settings.h). chunk_fini() is due even after a failure. */
enum status chunk_init(struct chunk *k, const struct table *t, const struct index *ix,
                       const struct zone *zone, const char *settings, struct arena *mem,
                       struct err *err) MRD_CHECKED;
void chunk_fini(struct chunk *k);

/* Locks up to n_max rows between two keys, and makes their entries. */
enum status chunk_fill_rows(struct chunk *k, struct bytes start, struct bytes end, size_t n_max,
                            struct err *err) MRD_CHECKED;
/* Locks up to n_max rows from the key `from` on, and makes their entries. An empty key is the start
 * of the table. */
enum status chunk_fill_from(struct chunk *k, struct job_slice *s, struct bytes from, size_t n_max,
                            struct err *err) MRD_CHECKED;
/* Does the same for the row with this key, if there is one. */
enum status chunk_fill_row(struct chunk *k, struct bytes key, struct err *err) MRD_CHECKED;

#endif
