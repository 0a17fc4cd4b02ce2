/*
 * space_admission.h - the admission control of a node, which its transaction space owns.
 */
#ifndef MRD_TXN_SPACE_ADMISSION_H
#define MRD_TXN_SPACE_ADMISSION_H

#include <stdbool.h>

struct admission; /* base/admission.h */
struct txn;
struct txn_space;

/* Valid as long as the space. NULL in a space without threads. */
struct admission *txn_admission(const struct txn_space *s);
/* Returns whether the transaction holds locks, or may hold some. */
bool txn_holds_locks(const struct txn *t);

#endif
