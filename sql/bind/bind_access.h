/*
 * bind_access.h - questions about the objects that a bound statement uses. Thread: any.
 */
#ifndef MRD_SQL_BIND_ACCESS_H
#define MRD_SQL_BIND_ACCESS_H

#include <stdbool.h>
#include <stdint.h>

struct bind_access;
struct bound;
struct object;

/* Returns one of the statement's tables that is neither built in nor temporary, or NULL. */
const struct object *bind_find_user_table(const struct bind_access *accesses);

struct relation_access {
    const struct object *object;
    unsigned changes;       /* RIGHT_INSERT, RIGHT_UPDATE and RIGHT_DELETE, if it is a target */
    bool locks_rows;        /* FOR UPDATE, FOR SHARE and the like */
    bool locks_exclusively; /* FOR UPDATE or FOR NO KEY UPDATE */
    const uint8_t *columns; /* of a target that is a table: the rights needed on each; else NULL */
};

/* Visits the relations of bind_each_access(). */
void bind_each_relation(const struct bound *b,
                        void (*fn)(void *arg, const struct relation_access *a), void *arg);
/* Visits the temporary tables, which bind_each_access() leaves out. */
void bind_each_temp_table(const struct bound *b, void (*fn)(void *arg, const struct object *o),
                          void *arg);

#endif
