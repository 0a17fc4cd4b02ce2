/*
 * load.h - copies the rows of a source table into its staged table, in batches.
 *
 * Each batch is an ordinary transaction that writes rows and their index entries (RT1). It checks
 * only what the source does not guarantee: see docs/internals/recovery.md.
 *
 * Thread: the source's.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_LOAD_H
#define MRD_SQL_RECOVERY_RESTORE_LOAD_H

#include "sql/exec/exec_guest.h"
#include "sql/recovery/restore/source.h"
#include "sql/recovery/restore/spec.h"

struct restore_load_options {
    struct txn_space *space;
    struct catalog_cache *cache;
    /* A catalog of the staged table's database. While it is current, no other has to be made.
     * May be NULL. */
    struct catalog *known;
    struct faults *faults; /* may be NULL */
    struct guest_factory guests;
    const bool *stop;
    const struct restore_spec *request;
    struct restore_source *source;
    const struct table *from; /* of source->all */
    uint32_t to;              /* the id of the staged table */
    struct bytes after;       /* the source's last key that is loaded already; empty: none is */
    struct key_span keys;     /* of the source, to which the load is limited; zeroed: no limit */
    /* RT2 needs one of the next two. A batch fails with ST_RETRY unless the staged table has this
     * version; 0: any will do. */
    uint32_t version;
    /* Fences a batch's transaction and stores the position in it. It is called again if the
     * transaction is repeated. n_rows counts from the start of restore_load(). */
    enum status (*save)(void *arg, struct txn *t, struct bytes last_key, uint64_t n_rows,
                        struct err *err);
    void *arg;
};

struct restore_loaded {
    uint64_t n_rows;
    bool has_stale_oids; /* see oid_mapping.has_missed */
    bool at_end;
    struct bytes last_key; /* of the source, unless at_end; valid until the next batch */
};

/* After an error, the last position that was committed tells where to continue. */
enum status restore_load(const struct restore_load_options *o, struct restore_loaded *out,
                         struct err *err) MRD_CHECKED;

/* Loads a table that only the open transaction `t` has, whose catalog is `known`. It uses neither
 * `version` nor `save`. */
enum status restore_load_in(const struct restore_load_options *o, struct txn *t,
                            struct restore_loaded *out, struct err *err) MRD_CHECKED;

/* Like restore_load(), one batch at a time. The options must outlive the loader. */
struct restore_loader;
enum status restore_loader_new(const struct restore_load_options *o, struct restore_loader **out,
                               struct err *err) MRD_CHECKED;
/* *out covers all batches so far. After an error the loader can only be freed. */
enum status restore_loader_step(struct restore_loader *l, struct restore_loaded *out,
                                struct err *err) MRD_CHECKED;
void restore_loader_free(struct restore_loader *l); /* NULL is fine */

/* Finds whether a batch may be written twice. It may not if it would make new row ids, or would be
 * checked against other rows. */
enum status restore_load_is_repeatable(const struct restore_load_options *o, bool *out,
                                       struct err *err) MRD_CHECKED;

/* Could today's domain `is` refuse a value that the source's domain `was` accepted? */
bool restore_domain_is_stricter(const struct catalog *then, uint32_t was, const struct catalog *now,
                                uint32_t is);

/* Can the rows that a foreign key refers to differ from those at the source? `c` is the source's
 * catalog. */
bool restore_must_validate(const struct restore_spec *r, const struct catalog *c,
                           const struct foreign_key *key);

#endif
