/*
 * virtual_quotas.h - meridian.quotas. Thread: the session's.
 */
#ifndef MRD_SQL_VIRTUAL_QUOTAS_H
#define MRD_SQL_VIRTUAL_QUOTAS_H

#include "sql/bind/bind.h"

extern const struct virtual_table virtual_quotas_view;

#endif
