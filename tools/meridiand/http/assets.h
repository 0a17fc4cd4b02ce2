/*
 * assets.h - the files of the console. The build generates their definition.
 */
#ifndef MRD_TOOLS_MERIDIAND_HTTP_ASSETS_H
#define MRD_TOOLS_MERIDIAND_HTTP_ASSETS_H

#include "base/bytes.h"

struct asset {
    const char *name; /* without a directory; NULL ends the table */
    struct bytes content;
};

extern const struct asset console_assets[];

#endif
