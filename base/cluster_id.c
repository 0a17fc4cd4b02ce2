#include "base/cluster_id.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

enum status cluster_id_generate(struct cluster_id *out, struct err *err)
{
    if (getentropy(out->bytes, sizeof out->bytes) != 0)
        return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR,
                       "could not generate a random cluster id: %s", strerror(errno));
    return ST_OK;
}

bool cluster_id_is_known(const struct cluster_id *id)
{
    return !cluster_id_equal(id, &(struct cluster_id){0});
}

bool cluster_id_equal(const struct cluster_id *a, const struct cluster_id *b)
{
    return memcmp(a->bytes, b->bytes, sizeof a->bytes) == 0;
}

const char *cluster_id_format(const struct cluster_id *id, char out[static CLUSTER_ID_TEXT])
{
    static const char digits[] = "0123456789abcdef";

    for (size_t i = 0; i < CLUSTER_ID_BYTES; i++) {
        out[2 * i] = digits[id->bytes[i] >> 4];
        out[2 * i + 1] = digits[id->bytes[i] & 15];
    }
    out[2 * CLUSTER_ID_BYTES] = '\0';
    return out;
}
