/*
 * ddl_restate.h - rewrites other objects' stored texts, so that a change keeps their meaning.
 *
 * Nobody needs a privilege on those objects. Thread: the statement's.
 */
#ifndef MRD_SQL_DDL_RESTATE_H
#define MRD_SQL_DDL_RESTATE_H

#include "sql/bind/kept_edit.h"
#include "sql/ddl/ddl_int.h"

/* Call it before the rows of `o` gain a field or a field's name, and before the change has written
 * anything. Queries that an earlier release has stored get their field lists (field_list.h). */
enum status ddl_list_known_fields(struct change *c, const struct object *o,
                                  struct err *err) MRD_CHECKED;

/* Indexes that get another name or schema. A regclass literal stores an index by these two. */
struct index_move {
    uint32_t schema;       /* that they are in */
    uint32_t table;        /* 0: those of all tables there */
    const char *name;      /* NULL: all of the table's */
    const char *to_schema; /* NULL: it stays */
    const char *to_name;   /* likewise */
};
/* Call it after the change has written their tables. */
enum status ddl_follow_index_names(struct change *c, struct index_move move,
                                   struct err *err) MRD_CHECKED;

/* Returns whether `rename` changes a regclass literal of `o`, and then makes *out a copy in mem
 * that has the new texts. It writes nothing. */
bool ddl_rename_literals(const struct catalog *c, const struct object *o, kept_rename_fn rename,
                         void *arg, struct arena *mem, struct object *out);

/* Add the pins of sql/catalog/temp_pins.h to a temporary object that is about to be written. */
void ddl_pin_temp_object(struct change *c, struct object *io);
const struct table *ddl_pin_temp_table(struct change *c, const struct table *t);

#endif
