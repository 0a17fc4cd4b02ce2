/*
 * virtual_objectives.h - meridian.objectives, and who may see the problems of objectives.
 * Thread: the session's.
 */
#ifndef MRD_SQL_VIRTUAL_OBJECTIVES_H
#define MRD_SQL_VIRTUAL_OBJECTIVES_H

#include "sql/bind/bind.h"

extern const struct virtual_table virtual_objectives_view;

/* Removes the rows of meridian.problems that name an objective which the role may not see. */
void virtual_hide_objective_problems(const struct virtual_source *from, struct virtual_rows *io);

#endif
