/*
 * ddl_cascade.h - drops what depends on something that is dropped, or refuses with 2BP01.
 *
 * All of it follows the references of sql/bind/refs.h. Thread: the change's.
 */
#ifndef MRD_SQL_DDL_DDL_CASCADE_H
#define MRD_SQL_DDL_DDL_CASCADE_H

#include "sql/bind/refs.h"
#include "sql/ddl/ddl_alter.h"

/* A part of a table that the caller is about to drop. */
struct dropped_part {
    const struct table *table;
    uint32_t column;     /* id; VIEW_NEEDS_KEY for the primary key; or 0 */
    const char *index;   /* or NULL */
    const char *what;    /* for messages: "column a of table t" */
    struct alter *alter; /* the ALTER TABLE that holds a copy of the table; or NULL */
    bool cascade;
};

/* Drops the part's dependents, and the sequences of a column. The caller drops the table's own
 * indexes and constraints on a column, and the foreign keys that refer to the part. */
enum status ddl_drop_dependents(struct change *c, const struct dropped_part *part,
                                struct err *err) MRD_CHECKED;

/* Returns the name for a message. The namesake that makes it need a schema is not locked. */
const char *ddl_show_name(const struct change *c, const struct object *o);
/* Returns the name of the column, constraint or index that has the reference. */
const char *ddl_part_name(const struct object *o, const struct ref *r);

/* ddl_alter_drop.c: drops a part from the table's copy, unless it is gone already. */
enum status alter_drop_part(struct alter *a, enum ref_part part, const char *name,
                            struct err *err) MRD_CHECKED;

#endif
