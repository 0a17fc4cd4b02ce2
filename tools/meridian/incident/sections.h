/*
 * sections.h - the incident page, and those of its sections that have a file of their own.
 */
#ifndef MRD_TOOLS_MERIDIAN_INCIDENT_SECTIONS_H
#define MRD_TOOLS_MERIDIAN_INCIDENT_SECTIONS_H

#include "tools/meridian/incident/causes.h"

void incident_put_page(struct facts *f, const struct causes *causes, struct buf *out);

/* Each writes the content of a section. */
void incident_put_affected(struct facts *f, struct buf *out);
void incident_put_charts(struct facts *f, int64_t cause_us, struct buf *out);
void incident_put_timeline(struct facts *f, struct buf *out);

/* Returns whether another node has just reported the same change of the schema or the cluster. */
bool incident_event_is_echo(const struct facts *f, const struct fact *event);
/* Formats a time of the incident, with its date unless the whole range is within one day. */
const char *incident_time(struct facts *f, int64_t us);

#endif
