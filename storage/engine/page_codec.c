#include "storage/engine/page_codec.h"

#include <strings.h>

enum status page_codec_parse(const char *name, enum page_codec *out, struct err *err)
{
    if (strcasecmp(name, "lz4") == 0)
        *out = PAGE_CODEC_LZ4;
    else if (strcasecmp(name, "zstd") == 0)
        *out = PAGE_CODEC_ZSTD;
    else
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "compression must be lz4 or zstd, not \"%s\"", name);
    return ST_OK;
}
