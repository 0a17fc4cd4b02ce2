/*
 * violation_report.h - describes the rows that violations.c finds, if the role may read them.
 *
 * A row is listed only if the role may read every column that decides the violation, and for a
 * foreign key the referenced columns too. Under row-level security none is. All other rows of a
 * pass together make one entry, which says no more than the error of the real change would.
 *
 * Thread: the change's.
 */
#ifndef MRD_SQL_DDL_VIOLATION_REPORT_H
#define MRD_SQL_DDL_VIOLATION_REPORT_H

#include "sql/ddl/dry_run_hooks.h"

/* The violations of one pass. The arrays go by the columns of the stored table. */
struct violation_report {
    struct change *c;
    const struct row_pass *pass;
    const char *relation;
    bool *readable;
    bool *identifying; /* the readable columns that are shown of each row */
    bool *inputs;      /* the columns from which the statement computes new values */
    bool *deciding;    /* the columns that decide the current violation */
    bool reads_any;
    bool has_hidden; /* the entry for unreadable rows is there */
};

void violation_report_init(struct violation_report *r, struct change *c,
                           const struct row_pass *pass, const char *relation);
/* Returns whether further rows can add nothing to the results. */
bool violation_report_is_done(const struct violation_report *r);

enum violation_source { VIOLATION_IN_CONVERSION, VIOLATION_IN_RULES };

/* These three add a violation by a row of the stored table. */
void violation_of_error(struct violation_report *r, const struct datum *row,
                        enum violation_source source, const struct err *why);
void violation_of_key(struct violation_report *r, const struct datum *row, const struct index *ix);
void violation_of_reference(struct violation_report *r, const struct datum *row,
                            const struct constraint *k);

#endif
