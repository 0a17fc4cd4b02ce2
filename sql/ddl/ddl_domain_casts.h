/*
 * ddl_domain_casts.h - validates a domain's new constraint in the stored expressions that cast to
 * the domain. A dump or a restore evaluates them again. Thread: the change's.
 */
#ifndef MRD_SQL_DDL_DDL_DOMAIN_CASTS_H
#define MRD_SQL_DDL_DDL_DOMAIN_CASTS_H

#include "sql/ddl/ddl_int.h"

/* Call it once the change has stored the domain. 23514 or 23502 if a generated column, an index, a
 * check or a partition key now fails for a row. The checks of other domains that cast to this one
 * are validated too, unless the new constraint is NOT VALID. */
enum status ddl_validate_domain_casts(struct change *c, const struct object *domain,
                                      const struct alter_action *action,
                                      struct err *err) MRD_CHECKED;

#endif
