/*
 * trigger.h - triggers in the catalog.
 *
 * A trigger is an object whose parent is its table or view. Its name has a prefix, so the triggers
 * of a relation are adjacent in a snapshot, in the order in which they fire. Creating or changing
 * one also writes a new version of the relation (G1). Pure functions over a snapshot.
 */
#ifndef MRD_SQL_CATALOG_TRIGGER_H
#define MRD_SQL_CATALOG_TRIGGER_H

#include "sql/catalog/catalog.h"
#include "sql/parse/ast_trigger.h"

#define TRIGGER_PREFIX "t:"

enum { TRIGGERS_MAX = 1000, TRIGGER_ARGS_MAX = 1000 }; /* of a relation; of a trigger */

struct column_ids {
    const uint32_t *items;
    size_t n;
};

/* Built-in trigger functions. These numbers are stored. */
enum trigger_builtin {
    TRIGGER_USER_FUNCTION = 0,
    TRIGGER_TSVECTOR = 1,
    TRIGGER_TSVECTOR_COLUMN = 2
};

struct trigger {
    uint32_t function; /* id; 0 if it is built in */
    enum trigger_builtin builtin;
    enum trigger_timing timing;
    unsigned events; /* enum trigger_event */
    bool for_each_row;
    enum trigger_state state;
    bool constraint, deferrable, deferred;
    bool inherited;      /* it copies the trigger of the same name of the partition's parent */
    uint32_t referenced; /* the relation in a constraint trigger's FROM; or 0 */
    struct column_ids columns; /* UPDATE OF */
    /* The WHEN condition, stored as in sql/bind/kept.h, with ids for column names; or NULL. */
    const char *when_sql;
    struct column_ids when_columns;
    const char *old_table, *new_table; /* the names of its transition tables; or NULL */
    const char *const *args;
    size_t n_args;
};

/* The triggers of one relation, in order of name. */
struct trigger_list {
    const struct object *const *items;
    size_t n;
};

struct trigger_list triggers_of(const struct catalog *c, uint32_t relation);
/* Returns NULL if the relation has no trigger of that name. */
const struct object *trigger_find(const struct catalog *c, uint32_t relation, const char *name);
/* Returns the events for which the relation has triggers of this timing, enabled or not. */
unsigned trigger_events_of(const struct catalog *c, uint32_t relation, enum trigger_timing timing);

static inline const char *trigger_name(const struct object *o)
{
    return o->name + strlen(TRIGGER_PREFIX);
}
const char *trigger_event_name(enum trigger_event event);    /* "INSERT" ... */
const char *trigger_timing_name(enum trigger_timing timing); /* "BEFORE" ... */
const char *trigger_builtin_name(enum trigger_builtin builtin);

#endif
