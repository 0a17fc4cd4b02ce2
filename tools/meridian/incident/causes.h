/*
 * causes.h - the rules that name the likely causes of an incident.
 *
 * They look for things that happen to a cluster, as opposed to problems that follow from those.
 * The earliest comes first, because it cannot be the consequence of a later one.
 */
#ifndef MRD_TOOLS_MERIDIAN_INCIDENT_CAUSES_H
#define MRD_TOOLS_MERIDIAN_INCIDENT_CAUSES_H

#include "base/array.h"
#include "tools/meridian/incident/facts.h"

struct cause {
    int64_t time_us;
    const char *title, *evidence;
    const char *statement, *action; /* may be NULL */
    size_t order;                   /* in which it was found */
};

struct causes {
    ARRAY_OF(struct cause)
};

/* The texts are in f->mem. */
void causes_find(struct facts *f, struct causes *out);

#endif
