/*
 * key_agreement.h - checks that two nodes can read each other's files in a destination's home
 * entry (BK10). Only the ids of keys are exchanged. Thread: any; the calls read the key file.
 */
#ifndef MRD_RECOVERY_BACKUP_KEY_AGREEMENT_H
#define MRD_RECOVERY_BACKUP_KEY_AGREEMENT_H

#include "recovery/destination/destination.h"

/* Appends the ids of this node's keys, the one that it writes with first. Appends nothing if its
 * key file is unusable: it then writes nothing either. */
void key_agreement_describe(struct destination *d, struct buf *out);
/* F0000 unless this node and the one of that description each have the key that the other writes
 * with. */
enum status key_agreement_check(struct destination *d, struct bytes theirs, node_id other,
                                struct err *err) MRD_CHECKED;

#endif
