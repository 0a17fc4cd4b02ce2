/*
 * ts_config.h - the configurations of full-text search, which are the values of regconfig.
 *
 * They are built in, and their oids are stored in rows. Constant tables; any thread.
 */
#ifndef MRD_SQL_TS_CONFIG_H
#define MRD_SQL_TS_CONFIG_H

#include "base/bytes.h"
#include "base/status.h"

enum { TS_CONFIG_SIMPLE = 3748, TS_CONFIG_ENGLISH = 12800 };

/* Returns the oid of configuration number i, or 0 after the last. */
uint32_t ts_config_at(size_t i);
/* The name is written as in SQL, with or without pg_catalog. Returns 0 if there is none. */
uint32_t ts_config_named(struct bytes name);
/* The same, but fails with 42704. */
enum status ts_config_find(struct bytes name, uint32_t *out, struct err *err) MRD_CHECKED;
/* Returns NULL if there is none. The name of a language is that of its Snowball stemmer. */
const char *ts_config_name(uint32_t oid);

#endif
