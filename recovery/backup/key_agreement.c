#include "recovery/backup/key_agreement.h"

#include "base/hex.h"
#include "recovery/format/stored_file.h"

static const uint8_t unencrypted[KEYRING_ID]; /* stands for no key */

void key_agreement_describe(struct destination *d, struct buf *out)
{
    const struct stored_file home = {.at = {.destination = d}};
    struct keyring ring;
    struct err ignored;

    if (stored_file_keys(&home, &ring, &ignored) != ST_OK)
        return;
    for (size_t i = 0; i < ring.n_keys; i++)
        buf_put(out, ring.keys[i].id, KEYRING_ID);
    if (ring.admits_unencrypted)
        buf_put(out, unencrypted, KEYRING_ID);
    keyring_fini(&ring);
}

static bool can_read(struct bytes reader, struct bytes writer)
{
    for (size_t at = 0; at + KEYRING_ID <= reader.len; at += KEYRING_ID) {
        if (memcmp(reader.ptr + at, writer.ptr, KEYRING_ID) == 0)
            return true;
    }
    return false;
}

static const char *writes_with(struct bytes ids, char out[static KEYRING_ID_TEXT])
{
    if (memcmp(ids.ptr, unencrypted, KEYRING_ID) == 0)
        return "none";
    return hex_encode(bytes_of(ids.ptr, KEYRING_ID), out);
}

enum status key_agreement_check(struct destination *d, struct bytes theirs, node_id other,
                                struct err *err)
{
    char own_id[KEYRING_ID_TEXT], their_id[KEYRING_ID_TEXT];
    struct buf own = {0};
    enum status st = ST_OK;

    key_agreement_describe(d, &own);
    if (own.len >= KEYRING_ID && theirs.len >= KEYRING_ID &&
        !(can_read(buf_bytes(&own), theirs) && can_read(theirs, buf_bytes(&own)))) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                      "its key for destination \"%s\" (%s) differs from that of node %u (%s)",
                      destination_name(d), writes_with(buf_bytes(&own), own_id), other,
                      writes_with(theirs, their_id));
        st = err_hint(err, "Give every node the same key file, with all keys that were used.");
    }
    buf_fini(&own);
    return st;
}
