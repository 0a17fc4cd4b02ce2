/*
 * rules_in_force.h - the text rules (sql/types/text_rules.h) under which a catalog's rows are
 * stored.
 *
 * They are recorded in the catalog's version row, so they travel with backups, and a historical
 * read finds those of its time. A row without them means TEXT_RULES_ORIGINAL. Threads: any.
 */
#ifndef MRD_SQL_CATALOG_RULES_IN_FORCE_H
#define MRD_SQL_CATALOG_RULES_IN_FORCE_H

#include "sql/catalog/catalog.h"
#include "sql/types/text_rules.h"

/* These return TEXT_RULES_NONE if there is no version row, or it cannot be read. */
enum text_rules catalog_text_rules(const struct catalog *c);
enum text_rules version_row_text_rules(struct bytes row);

/* Makes this thread follow the catalog's rules, and returns those that it had. */
static inline enum text_rules catalog_use_text_rules(const struct catalog *c)
{
    return text_rules_use(catalog_text_rules(c));
}

/* Like catalog_text_rules(), but for a catalog that was never written it returns the rules that its
 * first change is going to record. catalog_seal() aborts a change that has assumed others. */
enum text_rules catalog_expected_text_rules(const struct catalog *c, struct txn_space *space);

/* Like catalog_seal(), and puts TEXT_RULES_LATEST in force. ST_ABORT unless the catalog still
 * has the version `rebuilt`, because a newer one may have an index that was not rebuilt. */
enum status catalog_seal_text_rules(struct catalog_cache *cache, struct txn_space *space,
                                    struct txn *t, const struct txn_patience *how, tstamp rebuilt,
                                    struct err *err) MRD_CHECKED;

#endif
