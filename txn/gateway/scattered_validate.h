/*
 * scattered_validate.h - validates a read set in many tablets in one round trip (T19, T45).
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_SCATTERED_VALIDATE_H
#define MRD_TXN_GATEWAY_SCATTERED_VALIDATE_H

#include "txn/space_int.h"

/* Locks and validates the spans of a united read set as far as that needs no wait, and leaves the
 * others in it. It does nothing unless several tablets on other nodes hold them. */
enum status validate_scattered(struct txn *t, struct readset *r, struct err *err) MRD_CHECKED;

#endif
