/*
 * pending_changes.h - refuses what would keep a transaction's own changes from being replicated.
 *
 * A sender decides by the catalog that the commit leaves, and sends a large load as the table's
 * final rows. Both are right only while the transaction does nothing that they would hide.
 * docs/internals/replication.md has the rules (LR11). Thread: the transaction's.
 */
#ifndef MRD_SQL_CATALOG_PENDING_CHANGES_H
#define MRD_SQL_CATALOG_PENDING_CHANGES_H

#include "sql/catalog/publication.h"
#include "sql/catalog/table_history.h"

/* Records that the table's rows begin here. `is_new`: no other transaction knows the table. */
enum status pending_begin_table(struct txn *txn, const struct table *t, bool is_new,
                                struct err *err) MRD_CHECKED;
/* Records the event that ends a definition. `next` replaces it under the same schema name, or is
 * NULL. 54000 if that would hide rows of a large load. */
enum status pending_end_definition(struct txn *txn, const struct table_event *e,
                                   const struct table *next, struct err *err) MRD_CHECKED;

/* Decides whether a change in a bulk-load span is recorded as images; if so, call
 * pending_note_images() afterwards. 54000 for an update or delete after a large load. */
enum status pending_admit(struct txn *txn, const struct table *t, const struct step_change *c,
                          bool *out_as_images, struct err *err) MRD_CHECKED;
void pending_note_images(struct txn *txn, const struct table *t, const struct step_change *c);

/* Returns whether changes were made under a definition that has ended. */
bool pending_has_ended(const struct txn *txn);
/* 55000 if the transaction has changed rows of the table, which is leaving its last publication. */
enum status pending_check_leaving(struct txn *txn, const struct table *t,
                                  struct err *err) MRD_CHECKED;
/* 55000 if `now` would not send changes that `was` does. `now` is NULL if it is dropped. */
enum status pending_check_publication(struct txn *txn, const struct catalog *c,
                                      const struct object *was, const struct publication *now,
                                      struct err *err) MRD_CHECKED;
/* 55000 if changes were made with types that neither catalog has all of. */
enum status pending_check_types(const struct txn *txn, const struct catalog *before,
                                const struct catalog *now, struct err *err) MRD_CHECKED;

#endif
