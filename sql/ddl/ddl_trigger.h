/*
 * ddl_trigger.h - schema changes about triggers. For sql/ddl only.
 */
#ifndef MRD_SQL_DDL_TRIGGER_H
#define MRD_SQL_DDL_TRIGGER_H

#include "sql/catalog/trigger.h"
#include "sql/ddl/ddl_int.h"

/* CREATE, ALTER, DROP and COMMENT ON TRIGGER. It checks privileges itself. */
enum status ddl_trigger(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
/* ALTER TABLE ... ENABLE or DISABLE TRIGGER. The caller writes the table. */
enum status ddl_enable_triggers(struct change *c, struct table *t, const struct alter_action *x,
                                bool only, struct err *err) MRD_CHECKED;
/* Copies the row triggers of `parent` to its new partition `t`, and to those below it. */
enum status ddl_inherit_triggers(struct change *c, const struct table *parent,
                                 const struct table *t, struct err *err) MRD_CHECKED;
/* Drops them again when `t` is detached. */
enum status ddl_drop_inherited_triggers(struct change *c, const struct table *t,
                                        struct err *err) MRD_CHECKED;

#endif
