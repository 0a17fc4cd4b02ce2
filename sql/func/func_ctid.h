/*
 * func_ctid.h - ctid: a 48-bit name for a row's primary key and its contents.
 *
 * Rows have no physical address. But programs rely on a changed row having another ctid, so a
 * checksum of the row is part of it. A key that is one small integer is the block, and 16 bits of
 * the checksum are the offset. Any other key is given a number for each checksum when a transaction
 * first asks for it, and keeps it until the transaction ends. So is a row whose 16 bits are those
 * of other contents, which this transaction or the last one with such ctids has seen at its key.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_FUNC_FUNC_CTID_H
#define MRD_SQL_FUNC_FUNC_CTID_H

#include "sql/func/func.h"

enum { ROW_NUMBERS_BYTES_MAX = 64 * 1024 * 1024 }; /* of one transaction; more is 54000 */
/* So many ctids with 16 bits are remembered in a transaction (32 MiB), and after it (512 KiB). */
enum { SHORT_CTIDS_MAX = 1024 * 1024, SHORT_CTIDS_KEPT = 16 * 1024 };

/* Sessions with different seeds are unlikely to share numbers. */
struct row_numbers *row_numbers_new(uint64_t seed);
void row_numbers_free(struct row_numbers *r);  /* NULL is fine */
void row_numbers_clear(struct row_numbers *r); /* NULL is fine */
/* For a transaction that ends inside a procedure, whose variables and cursors may hold numbers:
 * clears them only if they take more than half of their memory limit. NULL is fine. */
void row_numbers_trim(struct row_numbers *r);

/* (table id, key parts ..., checksum) returns the row's ctid. */
extern const struct func func_ctid;
/* Returns the function (ctid, table id, i, NULL of `type`): part i of the key, or NULL if the table
 * has no such row. It raises 55000 for a number from another transaction. */
struct func func_ctid_part(enum sql_type type);
/* (ctid or an array of them) is true, or raises that error. */
extern const struct func func_ctid_check;

#endif
