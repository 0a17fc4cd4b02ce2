/*
 * sequence_peers.h - the messages between the nodes that use a sequence.
 *
 * They are peer questions that begin with a byte for their kind, and the sequence's id:
 * - Revoke: setval() ends other nodes' leases. A node that does not know the kind uses its block
 *   until the lease ends.
 * - Borrow: a node asks for values of an ordered sequence (struct sequence_borrow). The answer is
 *   the kind and a struct sequence_loan.
 */
#ifndef MRD_SQL_SEQUENCE_PEERS_H
#define MRD_SQL_SEQUENCE_PEERS_H

#include "sql/catalog/sequence_blocks.h"

struct sql_database;

struct sequence_peers sequence_peers_of(struct sql_database *db);
/* Serves another node's question. Returns false if it is of another kind. Does not block. */
bool sequence_peers_serve(struct sql_database *db, struct bytes question, struct buf *out);

#endif
