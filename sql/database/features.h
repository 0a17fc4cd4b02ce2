/*
 * features.h - connects sessions to the directories above them: services, changes and recovery.
 */
#ifndef MRD_SQL_DATABASE_FEATURES_H
#define MRD_SQL_DATABASE_FEATURES_H

#include "sql/session/session_hooks.h"

extern const struct session_hooks feature_hooks;

#endif
