/*
 * html.h - writes HTML in which data stays text.
 */
#ifndef MRD_TOOLS_MERIDIAN_INCIDENT_HTML_H
#define MRD_TOOLS_MERIDIAN_INCIDENT_HTML_H

#include "base/bytes.h"

/* Appends `markup`, with each "%s" replaced by the next argument, which is escaped. */
void html_put(struct buf *out, const char *markup, ...) MRD_PRINTF(2, 3);

/* Everything up to the content of the body. The page has no script and loads nothing. */
void html_begin(struct buf *out, const char *title);

#endif
