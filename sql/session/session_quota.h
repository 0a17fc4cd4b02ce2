/*
 * session_quota.h - applies quotas to a session's statements, and measures relations for it.
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_QUOTA_H
#define MRD_SQL_SESSION_QUOTA_H

#include "sql/bind/bind.h"

struct session;

/* Returns 53400 if the schema change stores rows, and the role or database has no storage left. */
enum status session_check_building(struct session *s, const struct stmt *stmt,
                                   struct err *err) MRD_CHECKED;

/* Call these five only if tenancy_may_be_limited(). */
/* Returns 53400 if a role that pays for the table or one of its partitions has no storage left. The
 * table may be of an earlier time; its parents and partitions are those of today. */
enum status session_check_tree(struct session *s, const struct object *table,
                               struct err *err) MRD_CHECKED;
/* Waits for the tenant's share of CPU before a client's text is parsed. Returns 53400 above it. */
enum status session_check_parsing(struct session *s, const char *text, struct err *err) MRD_CHECKED;
/* Waits for the tenant's share of CPU before a statement. Returns 53400 above a quota. */
enum status session_check_quotas(struct session *s, const struct stmt *stmt,
                                 struct err *err) MRD_CHECKED;
/* Returns 53400 if the statement adds to a table whose owner or database has no storage left. */
enum status session_check_storage(struct session *s, const struct bound *bound,
                                  struct err *err) MRD_CHECKED;
/* Charges the CPU used so far, and sleeps until the tenant's share has earned it. */
void session_throttle(void *session);

/* Implements func_catalog.check_storage. */
enum status session_check_growth(void *session, uint32_t table, struct err *err) MRD_CHECKED;
/* Implements func_catalog.charge_load. */
enum status session_charge_load(void *session, uint32_t owner, size_t bytes,
                                struct err *err) MRD_CHECKED;
/* Implements func_catalog.size. */
enum status session_size(void *session, enum func_size what, const struct func_named *of,
                         int64_t *out_bytes, struct err *err) MRD_CHECKED;
/* The number of tablets at which an owner's splits and policies stop; 0: none. The last tenth is
 * kept for automatic splits and restores, which other tenants depend on. */
size_t session_tablets_for_owners(const struct session *s);
/* The limit of sql/catalog/definition_size.h for the current role; 0: none. */
size_t session_definitions_max(const struct session *s);

#endif
