/*
 * ddl_alter.h - ALTER TABLE on its way: what its files share.
 */
#ifndef MRD_SQL_DDL_ALTER_H
#define MRD_SQL_DDL_ALTER_H

#include "sql/ddl/ddl_int.h"

/* How a column of a row that is there gets its value. */
struct new_value {
    uint32_t column;  /* id */
    struct bx *value; /* over the row as it was: slot i is column i of the old table */
};

/* What a partition takes over from its parent: see ddl_inherit(). */
struct inheritance {
    const struct table *parent; /* NULL: nothing */
    uint32_t first;
};

struct alter {
    struct building b; /* the table as it will be */
    const struct table *old;
    const struct alter_table_stmt *s;
    struct new_value *values;
    struct inheritance from;
    size_t n_values;
    size_t *rows_left; /* to be asked; NULL: no matter how many there are */
    bool rewrite;      /* rows get new bytes, under new ids of indexes */
    bool ask_one;  /* new columns must, which are the same in all these rows: one answers for all */
    bool ask;      /* rows that are there must obey something new */
    bool unlocked; /* rows are read from a snapshot, and locked only afterwards */
};

/* ddl_alter.c: everything but renaming. *io_rows_left (NULL: all) rows may be asked; if there are more it is 0 afterwards, and
 * nothing has been done. */
enum status ddl_alter_actions(struct change *c, const struct table *t,
                              const struct alter_table_stmt *s, size_t *io_rows_left,
                              struct err *err) MRD_CHECKED;
/* The same for any number of rows. The statement may have no actions. */
enum status ddl_alter_inheriting(struct change *c, const struct table *t,
                                 const struct alter_table_stmt *s, struct inheritance from,
                                 struct err *err) MRD_CHECKED;
/* Like ddl_alter_actions() for any number of rows, but does not make writers wait while it reads
 * them. ST_ABORT: the table was written meanwhile. */
enum status ddl_alter_unlocked(struct change *c, const struct table *t,
                               const struct alter_table_stmt *s, struct err *err) MRD_CHECKED;
/* Writes all rows anew, under new ids of indexes, and computes their generated columns again. */
enum status ddl_rewrite_rows(struct change *c, const struct table *t, struct err *err) MRD_CHECKED;
enum status alter_find_column(const struct alter *a, const char *name, struct column **out,
                              struct err *err) MRD_CHECKED;
enum status alter_no_column(const struct alter *a, const char *name, struct err *err) MRD_CHECKED;
/* A table as the change has made it so far: the one that is altered, or another. */
const struct table *alter_table_now(const struct alter *a, uint32_t id);
/* A CHECK of the table as it is now. out_used: as bind_check() has it. */
enum status alter_bind_check(const struct alter *a, const struct constraint *k, bool *out_used,
                             struct bx **out, struct err *err) MRD_CHECKED;
/* Evaluates `e`, the default of a new column. One that an ordinary role's domain supplies is that
 * role's code and not the statement's, so it runs as the table's owner. */
struct eval;
enum status alter_eval_default(const struct alter *a, const struct column *c, const struct bx *e,
                               struct eval ev, struct datum *out, struct err *err) MRD_CHECKED;
/* Every row gets a new value there. */
void alter_set_value(struct alter *a, const struct column *c, struct bx *value);
/* ddl_alter_drop.c */
enum status alter_drop_column(struct alter *a, const struct alter_action *x,
                              struct err *err) MRD_CHECKED;
enum status alter_drop_constraint(struct alter *a, const struct alter_action *x,
                                  struct err *err) MRD_CHECKED;
enum status alter_no_constraint(const struct alter *a, const char *name,
                                struct err *err) MRD_CHECKED;
/* Does an expression over one row look at the column? */
enum status alter_mentions(struct alter *a, const char *sql, const char *column, bool *out,
                           struct err *err) MRD_CHECKED;
/* ddl_alter_type.c */
/* As PostgreSQL does it: before any action is carried out. */
enum status alter_type_check(struct alter *a, const struct alter_action *x,
                             struct err *err) MRD_CHECKED;
enum status alter_type(struct alter *a, const struct alter_action *x, struct err *err) MRD_CHECKED;
/* When all columns have their new types: what rests on several of them. */
enum status alter_types_end(struct alter *a, struct err *err) MRD_CHECKED;

/* ddl_identity.c */
/* An identity column has got a new type: its sequence gets it, too. */
enum status alter_retype_identity(struct alter *a, const struct column *c,
                                  struct err *err) MRD_CHECKED;
enum status alter_add_identity(struct alter *a, const struct alter_action *x,
                               struct err *err) MRD_CHECKED;
enum status alter_set_identity(struct alter *a, const struct alter_action *x,
                               struct err *err) MRD_CHECKED;
enum status alter_drop_identity(struct alter *a, const struct alter_action *x,
                                struct err *err) MRD_CHECKED;
/* ddl_optimistic.c */
/* Tries ADD PRIMARY KEY without jobs. If *out_done is false, the table is as it was. */
enum status ddl_try_key_in_one_pass(const struct ddl_env *env, const struct alter_table_stmt *s,
                                    bool *out_done, tstamp *out_ts, struct err *err) MRD_CHECKED;
/* Locks the rows that an unlocked change has read. ST_ABORT: they have or had a writer. */
enum status alter_lock_unchanged(const struct alter *a, struct err *err) MRD_CHECKED;

/* ddl_rewrite.c: the one action has converted a column. If a job can write the rows, and they are many, it is made (change.job), and the table is put. */
enum status alter_rewrite_by_job(struct alter *a, struct err *err) MRD_CHECKED;
/* ddl_rows.c: does the table have at least *rows_left rows? They are counted without locks. */
enum status alter_is_large(const struct alter *a, bool *out, struct err *err) MRD_CHECKED;
/* ddl_rows.c: looks at every row, under a lock that keeps writers of this table out until the change is committed. */
enum status ddl_ask_rows(struct alter *a, struct err *err) MRD_CHECKED;
/* ddl_rows.c: gives a dry run the pass over the rows that the job of a conversion would make. */
enum status alter_try_job(struct alter *a, struct err *err) MRD_CHECKED;

#endif
