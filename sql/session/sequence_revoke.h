/*
 * sequence_revoke.h - the message with which setval() revokes other nodes' leases on a sequence.
 *
 * It is a peer question: one byte for its kind, and the sequence's id. A node that does not know
 * the kind gives an empty answer, and uses its block until the lease ends.
 */
#ifndef MRD_SQL_SEQUENCE_REVOKE_H
#define MRD_SQL_SEQUENCE_REVOKE_H

#include "sql/catalog/sequence_blocks.h"

struct sql_database;

struct sequence_peers sequence_revoke_peers(struct sql_database *db);
/* Serves another node's question. Returns false if it is of another kind. */
bool sequence_revoke_serve(struct sql_database *db, struct bytes question);

#endif
