/*
 * table_restore_planning.h - the state of a RESTORE statement until it has created its job.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_TABLE_RESTORE_PLANNING_H
#define MRD_SQL_TABLE_RESTORE_PLANNING_H

#include "recovery/format/database_folder.h"
#include "sql/recovery/table_restore.h"

struct planning {
    struct session *s;
    const struct backup_stmt *t;
    struct txn_patience how;
    struct arena mem;
    struct restore_spec request;
    bool allow_transit, live;
    bool limited;            /* the role is no superuser */
    bool by_id;              /* the backups of a database that only had the name do not count */
    const char *skip;        /* the option's value, or NULL */
    tstamp as_of;            /* the restored tables have every commit up to here */
    struct catalog *now;     /* of the session's database; a reference */
    struct search_path path; /* the session's, without its check of today's privileges */
    struct restore_source *source;
    struct folder_doubt doubt; /* of the last search for its folder */
    struct catalog *then;      /* the source's catalog of the database; a reference */
    /* A partition whose rows a replaced default partition may have held; or NULL. */
    const char *later_partition;
    const char *tried;     /* the database that VERIFY BACKUP tries, for its warnings; or NULL */
    const char **warnings; /* that the client has got */
    size_t n_warnings;
};

/* A statement lists either tables or schemas. */
static inline size_t restore_n_listed(const struct backup_stmt *t)
{
    return t->tables.n + t->schemas.n;
}

static inline const char *restore_listed_name(const struct backup_stmt *t, size_t i)
{
    return t->schemas.n > 0 ? t->schemas.items[i].name : t->tables.items[i].name;
}

/* table_restore_source.c */

/* Returns the name of the database that is restored, or whose tables are. */
const char *planning_database_name(const struct planning *p);
/* Sets `source` and `then`, and the request's time, cluster and source database. */
enum status planning_open_source(struct planning *p, struct err *err) MRD_CHECKED;
/* Returns the error for an object that did not exist at the request's time. */
enum status planning_missing_at_source(const struct planning *p, const char *sqlstate,
                                       const char *kind, const char *name, struct err *err);

/* table_restore_branch.c */

/* Warns if the open source may hold a state that is no part of this cluster's past. `written` is
 * the request as the statement has it. */
enum status planning_warn_of_branch(struct planning *p, const struct restore_spec *written,
                                    struct err *err) MRD_CHECKED;
/* The source is this cluster's own, from before it was restored from the cluster `former`. */
void planning_warn_of_rejoin(struct planning *p, const char *former);

/* table_restore_statement.c */
void planning_make_trial(struct restore_spec *r);
/* Checks the request, and waits for its job. */
enum status planning_run_trial(struct planning *p, struct err *err) MRD_CHECKED;

#endif
