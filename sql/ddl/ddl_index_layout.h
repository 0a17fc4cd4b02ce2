/*
 * ddl_index_layout.h - whether the entries of an index lie in the rows of its table's ancestors.
 *
 * An ordered index of an interleaved table can lie in the nearest ancestor whose key it begins
 * with. The option "interleave" records only a wish; index.n_levels says what is stored.
 * Thread: the statement's.
 */
#ifndef MRD_SQL_DDL_INDEX_LAYOUT_H
#define MRD_SQL_DDL_INDEX_LAYOUT_H

#include "sql/ddl/ddl_int.h"

/* Chooses the layouts for a table that is being created. */
enum status ddl_lay_out_indexes(struct building *b, struct err *err) MRD_CHECKED;
/* Chooses the layout of an index that is added to `t`, and checks its INTERLEAVE IN clause. */
enum status ddl_lay_out_index(struct change *c, const struct create_index_stmt *s,
                              const struct table *t, struct index *io, struct err *err) MRD_CHECKED;
/* Starts to rebuild the index if its option, which ALTER INDEX has just changed, asks for another
 * layout. `t` and `ix` include that change. */
enum status ddl_follow_layout_option(struct change *c, const struct table *t,
                                     const struct index *ix, struct err *err) MRD_CHECKED;
/* Gives an interleaved index a range of its own, so that it can have a placement policy. In a
 * transaction block that is done when the call returns; otherwise the change's job does it. */
enum status ddl_separate_index(struct change *c, const struct table *t, const struct index *ix,
                               struct err *err) MRD_CHECKED;
/* 0A000 if the index has a placement policy, which interleaved entries could not follow. */
enum status ddl_check_unplaced(const struct change *c, const struct table *t,
                               const struct index *ix, struct err *err) MRD_CHECKED;

#endif
