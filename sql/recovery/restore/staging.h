/*
 * staging.h - where restored objects are built before they get their names.
 *
 * Tables are built in schemas named pg_restore_JOB_SCHEMA, and a database under the name
 * pg_restore_JOB. Only superusers can use them. Whatever is there when the job ends is dropped.
 *
 * Thread: any.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_STAGING_H
#define MRD_SQL_RECOVERY_RESTORE_STAGING_H

#include "sql/ddl/ddl.h"
#include "sql/recovery/restore/spec.h"

const char *staging_database(uint64_t job, struct arena *mem);
/* `schema` is the id of a schema at the source. */
const char *staging_schema(uint64_t job, uint32_t schema, struct arena *mem);

/* Returns a reference to the source's catalog of the request's database, in which the restored
 * objects have moved to the staging schemas. */
enum status staging_catalog(struct catalog *source_all, const struct restore_spec *r, uint64_t job,
                            const struct catalog *today, struct catalog **out,
                            struct err *err) MRD_CHECKED;
/* Release 0.2.0 accepted tables that no script can create. In the catalog that is printed, this
 * makes a generated column that needs its own table an ordinary one, so that its values come back,
 * and renames a constraint that has the name of a key. */
enum status staging_mend(struct catalog **io_named, const struct restore_spec *r,
                         struct err *err) MRD_CHECKED;
/* Replaces the catalog that is printed by one with this version of an object, which is as the
 * catalog of all databases has it. */
enum status staging_edit(struct catalog **io_named, const struct restore_spec *r,
                         const struct object *edited, struct err *err) MRD_CHECKED;
bool staging_shares_name(const struct table *t, const struct constraint *k);
/* A relation of the source, as it is named today. */
struct new_name {
    uint32_t id;
    struct qual_name name;
    const char *const *indexes; /* one for each of a table's; NULL if they keep their names */
};
/* Returns the source's catalog of the request's database with those names; a reference. */
enum status staging_renamed_catalog(struct catalog *source_all, const struct restore_spec *r,
                                    const struct new_name *names, size_t n, struct catalog **out,
                                    struct err *err) MRD_CHECKED;
/* Replaces this cluster's earlier catalog by one in which roles have today's names, so that owners
 * and privileges stay with the same roles. The enums that the request's tables will use get today's
 * labels: a renamed label keeps its code, so constants then mean what the rows do. */
enum status staging_follow_renames(struct catalog **io_source_all, const struct restore_spec *r,
                                   struct catalog *now_all, struct err *err) MRD_CHECKED;
/* Returns the ids of the source's schemas that have a staging schema, in mem. Those that are
 * restored as a whole come first. */
const uint32_t *staging_schemas(const struct catalog *source, const struct restore_spec *r,
                                struct arena *mem, size_t *out_n);

/* The following are schema changes of the server's own in `t`, whose commit must follow. `env` is
 * that of jobs. */

/* Runs fn as a change in that database. */
struct change;
enum status staging_change(const struct ddl_env *env, struct txn *t, const struct restore_spec *r,
                           uint32_t database,
                           enum status (*fn)(struct change *, const void *, struct err *),
                           const void *arg, struct err *err) MRD_CHECKED;
/* Drops what an earlier attempt has left, and creates the empty staging schemas or database. */
enum status staging_create(const struct ddl_env *env, struct txn *t, struct catalog *source_all,
                           const struct restore_spec *r, uint64_t job, struct err *err) MRD_CHECKED;
/* Records where the staged objects come from (successors.h, pedigree.h). `named` is the source's
 * catalog with the staged names, and `database` is the one that has them. */
enum status staging_record_origins(const struct ddl_env *env, struct txn *t,
                                   const struct catalog *named, const struct restore_spec *r,
                                   uint32_t database, struct err *err) MRD_CHECKED;
/* Gives a staged table of that database a new version, and changes nothing else. */
enum status staging_renew_version(const struct ddl_env *env, struct txn *t,
                                  const struct restore_spec *r, uint32_t database, uint32_t table,
                                  struct err *err) MRD_CHECKED;
/* Drops the staging schemas or database with their contents. Does nothing if there are none. */
enum status staging_drop(const struct ddl_env *env, struct txn *t, const struct restore_spec *r,
                         uint64_t job, struct err *err) MRD_CHECKED;
/* Gives the staged database its name. */
enum status staging_publish_database(const struct ddl_env *env, struct txn *t,
                                     const struct restore_spec *r, uint64_t job,
                                     struct err *err) MRD_CHECKED;

#endif
