/*
 * dump_protection.h - keeps the history that operators' dumps on this node read.
 *
 * Otherwise an owner could fail a dump by giving one table a short history. The node has one
 * protection, for its oldest dump. It expires soon unless it is renewed, in case the node dies.
 * This is best effort: a dump that is not protected may still succeed. Threads: any.
 */
#ifndef MRD_SQL_RECOVERY_DUMP_PROTECTION_H
#define MRD_SQL_RECOVERY_DUMP_PROTECTION_H

#include "base/log.h"
#include "txn/txn.h"

struct dump_protection;

struct dump_protection *dump_protection_new(struct txn_space *space, struct logger *log);
void dump_protection_free(struct dump_protection *p);
/* A dump will read at `ts` or later. This may wait for a commit. */
void dump_protection_begin(struct dump_protection *p, tstamp ts);
void dump_protection_end(struct dump_protection *p, tstamp ts);
/* Renews, advances or releases the protection. To be called every few seconds. */
void dump_protection_round(struct dump_protection *p, const bool *stop);

#endif
