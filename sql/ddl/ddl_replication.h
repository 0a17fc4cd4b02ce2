/*
 * ddl_replication.h - the schema changes of logical replication. For sql/ddl only.
 */
#ifndef MRD_SQL_DDL_DDL_REPLICATION_H
#define MRD_SQL_DDL_DDL_REPLICATION_H

#include "sql/ddl/ddl_int.h"

/* ddl_publication.c */
/* Runs CREATE, ALTER or DROP PUBLICATION, and checks its privileges. */
enum status ddl_publication(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
/* DROP OWNED: those of the current database that belong to the role. */
enum status ddl_drop_publications_of(struct change *c, uint32_t role, struct err *err) MRD_CHECKED;
enum status ddl_drop_publications(struct change *c, uint32_t database, struct err *err) MRD_CHECKED;

/* ddl_replication.c */
/* Turns changes on in a table that is published, and off if only a publication needed them. `t`
 * replaces `was`, which is NULL for a new table. */
void ddl_follow_publications(struct change *c, const struct table *was, struct table *t);
/* Records a publication as the change leaves it, which is borrowed; NULL if it was dropped. */
void ddl_note_publication(struct change *c, uint32_t id, const struct object *now);
/* Makes all tables follow the publications that were recorded. */
enum status ddl_follow_members(struct change *c, struct err *err) MRD_CHECKED;
/* Records it if `t` replaces `was` by a rewrite outside a transaction block (LR5). */
enum status ddl_note_rewrite(struct change *c, const struct table *was, const struct table *t,
                             struct err *err) MRD_CHECKED;
/* Records for logical replication that `t` replaces `was`; either may be NULL (LR10). */
enum status ddl_record_table_event(struct change *c, const struct table *was, const struct table *t,
                                   struct err *err) MRD_CHECKED;
/* The same for the tables of a TRUNCATE, before they get their new indexes. */
enum status ddl_record_truncation(struct change *c, const struct truncate_stmt *s,
                                  const struct table *const *tables, size_t n,
                                  struct err *err) MRD_CHECKED;
/* The same for the tables of a schema that is being stored, if that renames it. */
enum status ddl_record_schema_event(struct change *c, const struct object *schema,
                                    struct err *err) MRD_CHECKED;
/* 55000 if replacing the publication by `now`, or by NULL, would lose changes that the transaction
 * block has made (LR11). */
enum status ddl_check_publication(const struct change *c, const struct object *was,
                                  const struct publication *now, struct err *err) MRD_CHECKED;
/* Applies UNLOGGED or LOGGED to a new table or a copy. */
void ddl_set_unlogged(const struct change *c, struct table *t, bool unlogged);
/* At the end of a statement that has stored `t`: a table that a logged one references is made
 * logged too, with a warning, so that no publication sends children without their parents. */
enum status ddl_follow_logging(struct change *c, const struct table *t,
                               struct err *err) MRD_CHECKED;
/* ddl.c: as ddl_latest(), also for a table that the change has created. */
const struct table *ddl_latest_by_id(const struct change *c, uint32_t id);
/* Applies REPLICA IDENTITY to the table's copy. */
enum status ddl_set_replica_identity(struct change *c, struct table *t,
                                     const struct alter_action *x, struct err *err) MRD_CHECKED;
/* Partitions are published one by one, under their own names. Raises 0A000 if a publication that
 * covers `t`, or a table above it, would have to do more than that. */
enum status ddl_check_published_tree(const struct change *c, const struct table *t,
                                     struct err *err) MRD_CHECKED;

/* Is the row the lock that orders changes of tables with those of the database's publications? */
bool ddl_is_membership_lock(const struct change *c, catalog_row row);

#endif
