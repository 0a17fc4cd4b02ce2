/*
 * staging.h - pipelined staging of a large transaction's writes as intents (T33).
 *
 * Whenever the write buffer spills, the writes that leave memory are sent to their tablets, many
 * batches at a time. The buffer keeps them too, so staged writes can be discarded at any moment:
 * the commit then stages the whole buffer again, as a new generation.
 *
 * Requires txn_may_pipeline(). For txn/ only. Thread: the transaction's.
 */
#ifndef MRD_TXN_STAGING_H
#define MRD_TXN_STAGING_H

#include "txn/space_int.h"

/* Spills the write buffer, which is full, and stages what leaves its memory. Returns once all
 * batches are in flight. After an error other than ST_ABORT the transaction can go on. */
enum status staging_spill(struct txn *t, struct err *err) MRD_CHECKED;
/* To be called before the writes after number `seq` are undone. */
void staging_undo(struct txn *t, uint64_t seq);
/* Stages whatever is missing and waits for all batches. Afterwards txn_part.ahead is complete. */
enum status staging_finish(struct txn *t, struct err *err) MRD_CHECKED;
/* Does not wait. The leaders drop the intents with the transaction. */
void staging_free(struct txn *t);

#endif
