/*
 * protection.h - protected timestamps, which keep history that would otherwise be collected.
 *
 * A protection is a system row with an owner, a timestamp and an expiry. While it is in force, no
 * store raises a GC horizon above its timestamp and no span that was dropped after it is erased, in
 * the whole key space. Two things override it: a low disk, and ALTER CLUSTER PURGE DROPPED.
 *
 * A protection keeps what still exists when it commits. That is everything for a timestamp at or
 * after the commit, or within each table's history before it. For an older one reads may fail with
 * 72000, so a reader never relies on a protection for correctness. Thread: that of the transaction.
 */
#ifndef MRD_TXN_PROTECTION_H
#define MRD_TXN_PROTECTION_H

#include "txn/txn.h"

enum { PROTECTION_LIFETIME_S = 24 * 3600 }; /* of those that backups and restores set */

struct protection {
    const char *owner; /* unique, and fit for display: "backup job 17" */
    tstamp ts;
    tstamp expires;
};

/* Sets the owner's protection, in place of any that it has. It commits on a low disk, too. */
enum status protection_set(struct txn *t, const struct protection *p, struct err *err) MRD_CHECKED;
/* Deletes the owner's protection, if it has one. */
enum status protection_release(struct txn *t, const char *owner, struct err *err) MRD_CHECKED;
/* ST_NOTFOUND: the owner has none. An expired one is returned, too. */
enum status protection_get(struct txn *t, const char *owner, enum txn_lock lock,
                           struct protection *out, struct err *err) MRD_CHECKED;

/* All protections by owner, expired ones included, in mem. `t` is read-only. */
enum status protections_list(struct txn *t, struct arena *mem, struct protection **out,
                             size_t *out_n, struct err *err) MRD_CHECKED;
/* The protection with the lowest timestamp of those that have not expired when the read-only
 * transaction `t` reads. If there is none, out->ts is TSTAMP_MAX and out->owner is NULL. */
enum status protections_oldest(struct txn *t, struct arena *mem, struct protection *out,
                               struct err *err) MRD_CHECKED;
/* Deletes the expired protections, and logs protection.expired for each. */
enum status protections_expire(struct txn_space *s, const struct txn_patience *how,
                               struct err *err) MRD_CHECKED;

#endif
