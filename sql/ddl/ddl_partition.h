/*
 * ddl_partition.h - schema changes of partitioned tables. See docs/internals/partitions.md.
 */
#ifndef MRD_SQL_DDL_PARTITION_H
#define MRD_SQL_DDL_PARTITION_H

#include "sql/catalog/partition.h"
#include "sql/ddl/ddl_int.h"

/* Returns partition i of `t` as the change has left it. */
static inline const struct table *ddl_member(const struct change *c, const struct table *t,
                                             size_t i)
{
    return ddl_latest(c, catalog_table_by_id(c->catalog, t->partitioning->items[i].table));
}

/* ddl_partition_rights.c: a partition may have another owner than its parent. */
/* 42501 unless the role owns the partition. */
enum status ddl_check_member_owner(const struct change *c, const struct table *t,
                                   struct err *err) MRD_CHECKED;
/* The same, if the actions or what `t` inherits from `parent` (see ddl_inherit()) need that. */
enum status ddl_check_member_change(const struct change *c, const struct table *t,
                                    const struct alter_table_stmt *s, const struct table *parent,
                                    uint32_t first, struct err *err) MRD_CHECKED;

/* ddl_partition.c */
/* Checks the clauses of CREATE TABLE. *out_parent is NULL without PARTITION OF. */
enum status ddl_find_parent(struct change *c, const struct create_table_stmt *s,
                            const struct table **out_parent, struct err *err) MRD_CHECKED;
/* Gives a new partition its parent's columns, with the options that the statement adds. */
enum status ddl_inherit_columns(struct building *b, const struct table *parent,
                                const struct create_table_stmt *s, struct err *err) MRD_CHECKED;
/* Returns the table's options without the one that belongs to its partition key. */
const struct table_options *ddl_options_besides_key(const struct create_table_stmt *s,
                                                    struct arena *mem);
enum status ddl_set_partition_key(struct building *b, const struct create_table_stmt *s,
                                  struct err *err) MRD_CHECKED;
/* For put_table(): refuses what a partitioned table or a partition cannot have. */
enum status ddl_follow_partitioning(struct change *c, struct table *t, struct err *err) MRD_CHECKED;

/* ddl_partition_bound.c */
/* Lists `t` among the partitions of its parent, after checking its rows and the default's. */
enum status ddl_add_member(struct change *c, const struct table *parent, const struct table *t,
                           const struct partition_for *bound, struct err *err) MRD_CHECKED;
/* Does nothing if the parent has been dropped. */
enum status ddl_remove_member(struct change *c, const struct table *t, struct err *err) MRD_CHECKED;

/* ddl_partition_attach.c: the one action of the statement is ATTACH or DETACH. */
enum status ddl_attach_or_detach(struct change *c, const struct table *parent,
                                 const struct alter_action *x, struct err *err) MRD_CHECKED;
enum status ddl_attach_index(struct change *c, const struct alter_table_stmt *s,
                             struct err *err) MRD_CHECKED;

/* ddl_partition_inherit.c */
/* Gives a partition the NOT NULL columns of its parent, and the indexes and constraints whose link
 * or id is at least `first`. Equivalent ones are attached. A new index has the id 0. */
enum status ddl_inherit(struct building *b, const struct table *parent, uint32_t first,
                        struct err *err) MRD_CHECKED;
/* Returns whether each NOT NULL column of the parent is one of `t` too. */
bool ddl_has_not_nulls_of(const struct table *t, const struct table *parent);
/* Returns whether `ix` of `t` can be attached to the index `of_parent`. */
bool ddl_index_matches(const struct change *c, const struct table *t, const struct index *ix,
                       const struct table *parent, const struct index *of_parent);

/* ddl_partition_referenced.c: foreign keys that refer to a partitioned table (PT4). */
/* Replaces the inherited references of the table's copy by those of its parent, if it has one. */
void ddl_inherit_references(struct change *c, struct table *t);
/* Writes the partitions of `t` whose inherited references are out of date. */
enum status ddl_pass_references_down(struct change *c, const struct table *t,
                                     struct err *err) MRD_CHECKED;
/* Returns whether the table, and every partition below it, has the unique key that `f` needs. */
bool ddl_has_referenced_key(const struct change *c, const struct table *t,
                            const struct foreign_key *f);
/* After ATTACH: 42830 if a new partition below `parent` lacks a key that is referenced. */
enum status ddl_check_referenced_keys(const struct change *c, const struct table *parent,
                                      struct err *err) MRD_CHECKED;
/* After DETACH from `parent`: 23503 if a row refers to one of the detached table. */
enum status ddl_check_detached(struct change *c, const struct table *parent,
                               const struct table *detached, struct err *err) MRD_CHECKED;
/* 0A000 if a foreign key refers to this column of the partitioned table. */
enum status ddl_check_not_referenced(const struct change *c, const struct table *t,
                                     const char *column, struct err *err) MRD_CHECKED;

/* ddl_partition_alter.c */
/* Like ddl_alter_actions(), and also for the partitions of `t`. */
enum status ddl_alter_tree(struct change *c, const struct table *t,
                           const struct alter_table_stmt *s, size_t *io_rows_left,
                           struct err *err) MRD_CHECKED;
/* Applies ddl_inherit() to an existing partition and to those below it. */
enum status ddl_inherit_tree(struct change *c, const struct table *t, const struct table *parent,
                             uint32_t first, struct err *err) MRD_CHECKED;
/* Does that for each partition of `t`. */
enum status ddl_inherit_members(struct change *c, const struct table *t, uint32_t first,
                                struct err *err) MRD_CHECKED;
/* Returns whether the change has reached this partition on its way through a tree. The others will
 * need the same locks, so they are all taken at once. */
bool ddl_is_in_tree(const struct change *c, const struct table *t);
/* Drops the indexes that are attached to `ix`, at all levels below `t`. */
enum status ddl_drop_attached(struct change *c, const struct table *t, const struct index *ix,
                              bool cascade, struct err *err) MRD_CHECKED;
/* Do two stored expressions, or NULLs, mean the same over the columns of t? A dump or a restore
 * changes how one is written. */
bool ddl_same_expr(const struct change *c, const struct table *t, const char *a, const char *b,
                   enum sql_type type, int32_t typmod);

#endif
