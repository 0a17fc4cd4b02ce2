/*
 * virtual_activity.h - the activity of all nodes, for the views that show it.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SYSVIEWS_VIRTUAL_ACTIVITY_H
#define MRD_SQL_SYSVIEWS_VIRTUAL_ACTIVITY_H

#include "sql/services/activity/activity.h"
#include "sql/sysviews/virtual.h"

/* activities_ask(), with the texts of sessions in the encoding of the reader's database. */
void virtual_ask_activity(const struct virtual_source *from, unsigned what, struct arena *mem,
                          struct activity_view *out);

#endif
