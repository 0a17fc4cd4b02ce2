/*
 * connect_target.h - where \connect leads, given its arguments and the present connection.
 *
 *     \connect [-reuse-previous=on|off] [DATABASE [USER [HOST [PORT]]]]     "-" keeps a value
 *     \connect [-reuse-previous=on|off] URL | KEY=VALUE ...
 *
 * Parameters that are not given are those of the present connection, unless a URL or connection
 * string names a server of its own. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAN_CONNECT_TARGET_H
#define MRD_TOOLS_MERIDIAN_CONNECT_TARGET_H

#include "base/bytes.h"
#include "tools/meridian/vars.h"

/* Appends a zero-terminated text for mrd_connect to `out`. `previous` is what mrd_connect was given
 * for the present connection, and `args` is the rest of the command's line. */
enum status connect_target(const char *previous, const char *args, const struct var *vars,
                           struct buf *out, struct err *err) MRD_CHECKED;

#endif
