/* result_domain.h - the domain of a query's column, whose values have only the base type. */
#ifndef MRD_SQL_BIND_RESULT_DOMAIN_H
#define MRD_SQL_BIND_RESULT_DOMAIN_H

#include "sql/bind/bind.h"

/* Returns the type of column i. That is a domain, or an array of one, if the column is a cast to
 * it or a table's column of it. The query must not have been planned. */
enum sql_type result_declared_type(const struct query *q, size_t i);

#endif
