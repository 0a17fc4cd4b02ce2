/*
 * reason.h - the exact cause of an error, for code that reacts to it.
 *
 * A status and a SQLSTATE cover many causes, and a message is for people. Code that must tell one
 * cause from another compares err->reason. The list is apart from status.h so that a new reason
 * does not rebuild every file.
 */
#ifndef MRD_BASE_REASON_H
#define MRD_BASE_REASON_H

#include "base/status.h"

enum reason {
#define REASON(name, number) REASON_##name = (number),
#include "base/reason.def"
#undef REASON
};

#endif
