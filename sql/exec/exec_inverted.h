/*
 * exec_inverted.h - a search in an inverted index: one entry for each row that may match.
 *
 * The entries of a term are in the order of the primary key. Each term seeks to the row that the
 * others have reached, so the rarest one bounds the work. For every row that is left out, a term
 * was read, and locked, where its entry would be: there are no phantoms. Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_INVERTED_H
#define MRD_SQL_EXEC_INVERTED_H

#include "sql/exec/exec_int.h"

/* Sets n->scan.search, which lives in the node's keep_mem. */
enum status search_open(struct node *n, enum txn_lock lock, struct err *err) MRD_CHECKED;
/* The entry is good until the next call. ST_NOTFOUND at the end, or if s is NULL. */
enum status search_next(struct term_search *s, struct bytes *out_key, struct bytes *out_value,
                        struct err *err) MRD_CHECKED;
size_t search_bytes(const struct term_search *s); /* of fetched entries; NULL is fine */
void search_close(struct term_search *s);         /* NULL is fine */

#endif
