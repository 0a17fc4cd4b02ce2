/* catalog_report.h - reads the tables and residencies of a recovery report from a survivor. */
#ifndef MRD_TOOLS_MERIDIAND_CATALOG_REPORT_H
#define MRD_TOOLS_MERIDIAND_CATALOG_REPORT_H

#include "recovery/salvage/report.h"

/* Completes a report after recover_report_describe(). Without a catalog it adds nothing. */
enum status catalog_report_add(struct recover_report *r, struct survivor *s,
                               struct err *err) MRD_CHECKED;
/* 55000 if the survivor's catalog shows a standby or an unfinished restore at the cut. */
enum status catalog_report_check_mode(const struct recover_report *r, struct survivor *s,
                                      tstamp cut, struct err *err) MRD_CHECKED;

#endif
