/*
 * advisory_rows.h - the keys and rows of advisory locks, their holders and the nodes' leases.
 *
 * Thread: any.
 */
#ifndef MRD_SQL_ADVISORY_ROWS_H
#define MRD_SQL_ADVISORY_ROWS_H

#include "sql/services/locks/advisory.h"

enum { POINTS = 1, HOLDERS, LEASES }; /* index ids of their table */

struct holder_row {
    struct txn_id lease;
    int64_t number;
    bool shared;
    uint32_t database; /* at the end of the value, but not in the key; 0: it counts in all */
    uint32_t session;  /* follows it; 0: not known */
};

struct lease_row {
    tstamp until;
    bool closed; /* others have found it lapsed: it will not be renewed */
};

void advisory_put_table(struct buf *key, unsigned index);
void advisory_put_lock(struct buf *key, unsigned index, const struct func_lock *lock);
void advisory_put_lease(struct buf *key, struct txn_id id);
enum status advisory_read_holder(struct bytes value, struct holder_row *out,
                                 struct err *err) MRD_CHECKED;
/* Its key says the same as its value, behind the lock. */
void advisory_put_holder(const struct func_lock *lock, const struct advisory_holder *me,
                         struct buf *key, struct buf *value);
enum status advisory_lease_get(struct txn *t, struct txn_id id, enum txn_lock lock,
                               struct lease_row *out, struct err *err) MRD_CHECKED;
enum status advisory_lease_put(struct txn *t, struct txn_id id, const struct lease_row *l,
                               struct err *err) MRD_CHECKED;
/* Reads what advisory_put_lock() has written. False for any other key, and for a slot's lock. */
bool advisory_get_lock(struct rd *key, unsigned index, struct func_lock *out);

#endif
