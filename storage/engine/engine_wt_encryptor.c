#include "storage/engine/engine_wt_encryptor.h"

#include <errno.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "storage/engine/engine_wt_check.h"

struct encryptor {
    WT_ENCRYPTOR base;      /* first */
    struct data_keys *keys; /* borrowed */
    struct damage *damage;  /* borrowed */
};

static enum status refuse_plain_store(const char *dir, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                  "a store key was given, but the store in \"%s\" is not encrypted", dir);
    return err_hint(err, "Encrypt it with \"meridian store rewrite\". To run it as it is, add a "
                         "line \"unencrypted\" to the keys, or remove the setting.");
}

enum status encryptor_open_keys(const struct engine_options *opts, struct data_keys **out,
                                struct err *err)
{
    const struct data_keys_options how = {
        .dir = opts->dir, .store_keys = opts->store_keys, .node = opts->node, .log = opts->log};
    bool has_key = opts->store_keys != NULL && opts->store_keys->n_keys > 0;
    struct data_keys *keys = NULL;
    enum store_kind kind;
    enum status st;

    TRY(engine_wt_store_kind(opts->dir, opts->node, &kind, err));
    if (MUTATED(missing_key_unnoticed) && !has_key)
        kind = STORE_PLAIN;
    if (kind == STORE_PLAIN && has_key && !opts->store_keys->admits_unencrypted &&
        !MUTATED(plain_store_ignores_key))
        return refuse_plain_store(opts->dir, err);
    /* Keys without a store are left by an interrupted creation, or protect saved replicas. */
    if (kind == STORE_ENCRYPTED || (kind == STORE_ABSENT && data_keys_exist(opts->dir)))
        TRY(data_keys_read(&how, &keys, err));
    else if (kind == STORE_ABSENT && has_key)
        keys = data_keys_new(&how);
    *out = keys;
out:
    return st;
}

/* The library does not say where a block goes, so there is no associated data. */
static int encrypt_block(WT_ENCRYPTOR *base, WT_SESSION *ws, uint8_t *src, size_t src_len,
                         uint8_t *dst, size_t dst_len, size_t *out_len)
{
    (void)ws;
    if (dst_len < src_len + SEAL_OVERHEAD)
        return ENOMEM;
    data_keys_seal(((struct encryptor *)base)->keys, bytes_of(NULL, 0), bytes_of(src, src_len),
                   dst);
    *out_len = src_len + SEAL_OVERHEAD;
    return 0;
}

static int decrypt_block(WT_ENCRYPTOR *base, WT_SESSION *ws, uint8_t *src, size_t src_len,
                         uint8_t *dst, size_t dst_len, size_t *out_len)
{
    struct encryptor *e = (struct encryptor *)base;

    (void)ws;
    if (src_len < SEAL_OVERHEAD || dst_len < src_len - SEAL_OVERHEAD ||
        !data_keys_unseal(e->keys, bytes_of(NULL, 0), bytes_of(src, src_len), dst)) {
        /* The block has passed the library's checksum, so it is not a torn write. */
        damage_note(e->damage, DATA_KEYS_FILE, "it is not this store's own, or a block was forged");
        return WT_PANIC;
    }
    *out_len = src_len - SEAL_OVERHEAD;
    return 0;
}

static int overhead(WT_ENCRYPTOR *base, WT_SESSION *ws, size_t *out)
{
    (void)base;
    (void)ws;
    *out = SEAL_OVERHEAD;
    return 0;
}

static int free_encryptor(WT_ENCRYPTOR *base, WT_SESSION *ws)
{
    (void)ws;
    free(base);
    return 0;
}

int encryptor_register(WT_CONNECTION *conn, struct data_keys *keys, struct damage *damage)
{
    struct encryptor *e = xcalloc(1, sizeof *e);
    int ret;

    e->base = (WT_ENCRYPTOR){.encrypt = encrypt_block,
                             .decrypt = decrypt_block,
                             .sizing = overhead,
                             .terminate = free_encryptor};
    e->keys = keys;
    e->damage = damage;
    ret = conn->add_encryptor(conn, ENCRYPTOR_NAME, &e->base, NULL);
    if (ret != 0)
        free(e);
    return ret;
}
