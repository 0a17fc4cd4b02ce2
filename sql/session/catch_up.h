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

struct session;

/* A table with rows that may have been written under an older descriptor. */
struct outdated_table {
    uint32_t id;
    struct catalog *was; /* a reference: has the oldest such descriptor */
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

/* Call between statements, before one is planned and before the commit. 40001 if a row breaks a new
 * constraint, and 23505 if it has a duplicate in a new unique index. */
enum status session_catch_up(struct session *s, struct err *err) MRD_CHECKED;

#endif
