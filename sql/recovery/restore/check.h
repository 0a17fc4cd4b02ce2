/*
 * check.h - finds what would make a restore fail, before anything is created or loaded.
 *
 * Thread: the source's.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_CHECK_H
#define MRD_SQL_RECOVERY_RESTORE_CHECK_H

#include "sql/recovery/dump/dump.h"
#include "sql/recovery/restore/source.h"
#include "sql/recovery/restore/spec.h"

struct restore_check {
    const struct restore_spec *request;
    struct restore_source *source;
    const struct dump_options *then; /* the catalog of the source's database; it emits nothing */
    const struct catalog *now;       /* the catalog of the database that receives tables */
    /* In the job: that catalog when it began. Names must still mean the same. */
    const struct catalog *before;
    bool only_keys_remain; /* of the restored objects' own definitions, the others are bound */
    struct txn_space *space;
    const struct txn_patience *how; /* for reads in `space` */
    /* Gets what the restore will leave out, or has found changed. */
    void (*warn)(void *arg, const char *text);
    void *arg;
    bool warns_of_foreign_keys; /* they are dropped although the statement does not say so */
    bool keeps_names;           /* the statement has no AS */
    bool may_read_rows;         /* this node is inside their residencies */
};

/* Requires that the new names are free; that roles, schemas, types, functions, sequences and
 * parents exist; that no residency is lost; and that the source still has the rows. */
enum status restore_check(const struct restore_check *c, struct err *err) MRD_CHECKED;

/* The part of that for one replaced table: 42804 if a column's values have another meaning today.
 * It uses only `request`, `then` and `now`. */
enum status restore_check_types(const struct restore_check *c, size_t table,
                                struct err *err) MRD_CHECKED;

/* The part of that for what one object needs: today's types must hold its values. It uses only
 * `request`, `then` and `now`. */
enum status restore_check_needs(const struct restore_check *c, const struct object *o,
                                struct err *err) MRD_CHECKED;

/* 42804 unless the columns that a materialized view's query has today hold all its values. */
enum status restore_check_stored_types(const struct table *was, const struct table *is,
                                       struct err *err) MRD_CHECKED;

/* Returns an extension that the source's view or function needs and that is not installed, or NULL.
 * The job must leave the object out untried, because anybody's objects may have those names. */
const struct object *restore_missing_extension(const struct restore_check *c,
                                               const struct object *o);

/* Does a restored schema take its extension `was` back from a copy that has it in `now`? */
bool restore_reclaims_extension(const struct restore_spec *r, const struct catalog *now,
                                const struct object *was);

/* As TRUNCATE does, refuses to replace the rows of `t` unless those of all tables that reference it
 * are replaced too. */
enum status restore_check_references(const struct restore_spec *r, const struct catalog *now,
                                     const struct table *t, struct err *err) MRD_CHECKED;

/* The part of that for names: 42501 if a definition would take what another role has put under
 * one, and 55000 if one has changed since `before`. It uses no source and gives no warning. */
enum status restore_check_trust(const struct restore_check *c, struct err *err) MRD_CHECKED;
/* The same for a part that comes back to an object in use. */
struct dependent;
enum status restore_check_trust_of_part(const struct restore_check *c, const struct dependent *d,
                                        struct err *err) MRD_CHECKED;

/* Warns of what came to depend on the restored tables after the source's time, and was dropped with
 * them. Only the history knows that. */
enum status restore_warn_of_later_dependents(const struct restore_check *c,
                                             struct err *err) MRD_CHECKED;

/* Warns if what gets its former name allows more than its renamed original does today. `now` is a
 * catalog of any database. */
void restore_warn_of_originals(const struct restore_check *c, struct catalog *now);

/* Like dump_each_need(), without the needs of skipped indexes. */
void restore_each_need(const struct restore_check *c, const struct object *o, dump_need_fn fn,
                       void *arg);

/* The schema and the name that a restored table gets. `t` is the source's. */
struct qual_name restore_new_name(const struct restore_spec *r, const struct table *t);

#endif
