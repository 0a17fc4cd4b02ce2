/*
 * staged_bodies.h - lets an index be built while the schema that its function names is staged.
 *
 * A body in quotes names a schema by its final name, so its index would be built last. That is too
 * late for rows, partition bounds and column types that name the index. If a restore may have
 * those, such a body names the staging schema until just before the objects are published.
 *
 * Thread: any.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_STAGED_BODIES_H
#define MRD_SQL_RECOVERY_RESTORE_STAGED_BODIES_H

#include "sql/ddl/ddl.h"
#include "sql/recovery/restore/spec.h"

enum body_version { BODY_AS_WRITTEN, BODY_STAGED, BODY_VERSIONS };

struct staged_body {
    uint32_t id;               /* of the function at the source */
    const char *schema, *name; /* in the staging area */
    const char *text[BODY_VERSIONS];
};

struct staged_bodies {
    struct staged_body *items;
    size_t n;
};

/* For a request that restores schemas under their own names. The result is in mem. */
struct staged_bodies staged_bodies_find(const struct catalog *then, const struct restore_spec *r,
                                        uint64_t job, struct arena *mem);
/* Replaces the catalog that is printed by one with the staged bodies. */
enum status staged_bodies_edit(struct staged_bodies all, const struct restore_spec *r,
                               struct catalog **io_named, struct err *err) MRD_CHECKED;
/* Gives the staged functions that version. It is a schema change like those of staging.h. */
enum status staged_bodies_put(const struct ddl_env *env, struct txn *t,
                              const struct restore_spec *r, struct staged_bodies all,
                              enum body_version version, struct err *err) MRD_CHECKED;

#endif
