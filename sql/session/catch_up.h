/*
 * catch_up.h - brings the buffered rows of a READ COMMITTED transaction up to date with what other
 * sessions have added to their tables meanwhile: columns, indexes and constraints (Q4).
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_CATCH_UP_H
#define MRD_SQL_SESSION_CATCH_UP_H

#include "base/array.h"
#include "sql/catalog/catalog.h"

struct bound;
struct session;

/* A table with rows that may have been written under an older descriptor. */
struct outdated_table {
    uint32_t id;
    struct catalog *was; /* a reference: has the oldest such descriptor */
    bool is_current;     /* caught up inside the running statement */
};

/* Zeroed memory is an empty one. */
struct catch_up {
    ARRAY_OF(struct outdated_table)
    bool pending; /* session_catch_up() has work to do */
};

/* The transaction leaves the catalog `was` for one in which the table needs that work. */
void catch_up_note(struct catch_up *c, struct catalog *was, uint32_t table);
/* A rollback to a savepoint may have undone the work. */
void catch_up_again(struct catch_up *c);
void catch_up_clear(struct catch_up *c);

/* Tells whether the statement writes the table, or reaches it through the foreign keys of one that
 * it writes; with_reads: or reads it. In session_follow.c. */
bool statement_reaches(const struct catalog *c, const struct bound *b, uint32_t table,
                       bool with_reads);

/* Call between statements, before one is planned and before the commit. 40001 if a row breaks a new
 * constraint, and 23505 if it has a duplicate in a new unique index. */
enum status session_catch_up(struct session *s, struct err *err) MRD_CHECKED;
/* The same before a statement of a function. It skips the tables that calling statements may still
 * write under their old plans, and leaves the work pending for the end of the outermost one. */
enum status session_catch_up_nested(struct session *s, struct err *err) MRD_CHECKED;
bool session_can_catch_up_nested(const struct session *s); /* it has work to do */
/* Lets the transaction go on with a partition that has changed; 40001 if it has written to it. */
enum status session_catch_up_unwritten(struct session *s, uint32_t table,
                                       struct err *err) MRD_CHECKED;
/* 40001 if such a statement reaches a table that was skipped. `b` is NULL if it has no plan. */
enum status session_check_caught_up(const struct session *s, const struct bound *b,
                                    struct err *err) MRD_CHECKED;

#endif
