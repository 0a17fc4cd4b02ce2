#include "base/cluster_id.h"

#include <endian.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/hex.h"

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
    return hex_encode(bytes_of(id->bytes, CLUSTER_ID_BYTES), out);
}

int64_t cluster_id_number(const struct cluster_id *id)
{
    uint64_t first;

    memcpy(&first, id->bytes, sizeof first);
    return (int64_t)(be64toh(first) >> 1);
}
