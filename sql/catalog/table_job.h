/*
 * table_job.h - the kinds of jobs that work on one table. Their arguments begin with its id.
 */
#ifndef MRD_SQL_CATALOG_TABLE_JOB_H
#define MRD_SQL_CATALOG_TABLE_JOB_H

#include <string.h>

#include "sql/catalog/catalog.h"
#include "txn/jobs/jobs.h"

#define TABLE_JOB_BUILD   "index build"
#define TABLE_JOB_CLEAR   "interleaved rows"
#define TABLE_JOB_REWRITE "table rewrite"
#define TABLE_JOB_VERIFY  "constraint check"

/* Returns the id of the job's table, or 0 if the job is of another kind. */
static inline uint32_t table_job_table(const struct job *job)
{
    static const char *const kinds[] = {TABLE_JOB_BUILD, TABLE_JOB_CLEAR, TABLE_JOB_REWRITE,
                                        TABLE_JOB_VERIFY};
    struct rd args = rd_of(job->args);

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        if (strcmp(job->kind, kinds[i]) == 0)
            return (uint32_t)rd_varint(&args);
    return 0;
}

/* Writers obey a constraint that a job is still adding, but the job may remove it again. So
 * PostgreSQL's catalogs, dumps and copies of the table leave it out. */
static inline bool constraint_is_tentative(const struct constraint *k)
{
    return k->not_valid && k->is_tentative;
}

/* Returns the name of the database in which a job works on the table. */
static inline const char *table_job_database(const struct catalog *all, const struct table *t)
{
    uint32_t id = catalog_home(all, catalog_object_by_id(all, t->id));

    return id == CATALOG_THE_DATABASE ? CATALOG_DATABASE_NAME : catalog_object_by_id(all, id)->name;
}

#endif
