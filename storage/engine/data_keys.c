#include "storage/engine/data_keys.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/durable_file.h"
#include "base/frame.h"
#include "base/hex.h"
#include "base/mutant.h"
#include "storage/engine/engine_int.h"
#include "storage/engine/engine_wt_check.h"
#include "storage/engine/store_directory.h"

/* The file: the magic, u8 format, the id of the store key, a salt, the data keys encrypted with a
 * key that is derived from the store key and the salt, and a CRC-32C of all that. The CRC tells
 * damage from a wrong key. */
#define MAGIC "Meridian data keys\n"
enum { DATA_KEYS_FORMAT = 1 };
enum { SALT_BYTES = 32, BLOCK_HEAD = SEAL_OVERHEAD - CIPHER_TAG };

#define KEY_LIFETIME_NS (24 * 3600 * (int64_t)NS_PER_S)
#define BLOCKS_MAX      (UINT64_C(1) << 32)

struct idle_cipher {
    struct idle_cipher *next;
    struct cipher *cipher;
    uint32_t number; /* of the data key that it is prepared for */
};

struct data_keys {
    char *dir;
    int dir_fd; /* borrowed; -1 until the keys can seal */
    struct logger *log;
    uint64_t blocks_max;
    /* Serializes changes and is held during their sync. Either lock suffices to read store_key,
     * secrets and started_mono. */
    pthread_mutex_t write_mu;

    pthread_mutex_t mu; /* a leaf; guards what follows */
    struct keyring_key store_key;
    struct buf secrets; /* CIPHER_KEY bytes for each data key; the last one seals */
    int64_t started_mono;
    uint64_t n_sealed; /* with the last key; the next nonce */
    struct idle_cipher *idle;
};

static void erase(struct buf *secrets)
{
    if (secrets->ptr != NULL)
        explicit_bzero(secrets->ptr, secrets->len);
    buf_fini(secrets);
}

static uint32_t count_keys(const struct data_keys *k)
{
    return (uint32_t)(k->secrets.len / CIPHER_KEY);
}

/* -- blocks -- */

/* Returns a cipher for the data key with this number, which the caller must give back. */
static struct idle_cipher *take_cipher_locked(struct data_keys *k, uint32_t number)
{
    const uint8_t *secret = k->secrets.ptr + (size_t)(number - 1) * CIPHER_KEY;
    struct idle_cipher *c = k->idle;

    ASSERT(number >= 1 && number <= count_keys(k));
    if (c == NULL) {
        c = xcalloc(1, sizeof *c);
        c->cipher = cipher_new(secret);
    } else if (c->number != number) {
        cipher_set_key(c->cipher, secret);
    }
    k->idle = c->next;
    c->number = number;
    return c;
}

static void give_cipher(struct data_keys *k, struct idle_cipher *c)
{
    pthread_mutex_lock(&k->mu);
    c->next = k->idle;
    k->idle = c;
    pthread_mutex_unlock(&k->mu);
}

void data_keys_seal(struct data_keys *k, struct bytes associated, struct bytes plain, uint8_t *out)
{
    struct idle_cipher *c;
    uint64_t nonce, le_nonce;
    uint32_t le_number;

    ASSERT(k->dir_fd >= 0); /* X2: the last key is this process's own */
    pthread_mutex_lock(&k->mu);
    c = take_cipher_locked(k, count_keys(k));
    nonce = MUTATED(nonce_repeated) ? 0 : k->n_sealed++;
    pthread_mutex_unlock(&k->mu);
    le_number = htole32(c->number);
    le_nonce = htole64(nonce);
    memcpy(out, &le_number, sizeof le_number);
    memcpy(out + sizeof le_number, &le_nonce, sizeof le_nonce);
    cipher_encrypt(c->cipher, nonce, associated, plain, out + BLOCK_HEAD);
    give_cipher(k, c);
}

bool data_keys_unseal(struct data_keys *k, struct bytes associated, struct bytes sealed,
                      uint8_t *out)
{
    struct rd r = rd_of(sealed);
    uint32_t number = rd_u32(&r);
    uint64_t nonce = rd_u64(&r);
    struct idle_cipher *c = NULL;
    bool is_authentic;

    pthread_mutex_lock(&k->mu);
    if (!r.bad && number >= 1 && number <= count_keys(k))
        c = take_cipher_locked(k, number);
    pthread_mutex_unlock(&k->mu);
    if (c == NULL)
        return false;
    is_authentic = cipher_decrypt(c->cipher, nonce, associated, rd_raw(&r, rd_left(&r)), out);
    give_cipher(k, c);
    return is_authentic;
}

/* -- the file -- */

static void make_path(const char *dir, const char *name, char out[static PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, "%s/%s", dir, name); /* too long fails at open */
}

static struct cipher *file_cipher(const struct keyring_key *store_key, struct bytes salt)
{
    uint8_t secret[CIPHER_KEY];
    struct cipher *c;

    cipher_derive(store_key->secret, salt, "meridian store data keys", secret, sizeof secret);
    c = cipher_new(secret);
    explicit_bzero(secret, sizeof secret);
    return c;
}

static void encode(const struct keyring_key *store_key, struct bytes secrets, struct buf *out)
{
    uint8_t salt[SALT_BYTES], *sealed;
    struct cipher *c;
    size_t head_len;

    cipher_random(salt, sizeof salt);
    buf_put(out, MAGIC, strlen(MAGIC));
    buf_put_u8(out, DATA_KEYS_FORMAT);
    buf_put(out, store_key->id, KEYRING_ID);
    buf_put(out, salt, sizeof salt);
    head_len = out->len;
    sealed = buf_extend(out, secrets.len + CIPHER_TAG);
    c = file_cipher(store_key, bytes_of(salt, sizeof salt));
    cipher_encrypt(c, 0, bytes_of(out->ptr, head_len), secrets, sealed);
    cipher_free(c);
    buf_put_u32(out, crc32c(0, out->ptr, out->len));
}

static enum status refuse_damaged(const struct data_keys_options *o, const char *reason,
                                  struct err *err)
{
    struct damage damage;
    enum status st;

    damage_init(&damage, o->dir, o->node);
    st = damage_raise(&damage, DATA_KEYS_FILE, err, "%s", reason);
    damage_fini(&damage);
    return st;
}

/* X4: the error names the key that is needed, and one that was given. */
static enum status refuse_store_keys(const struct data_keys_options *o, struct bytes id,
                                     struct err *err)
{
    const struct keyring *ring = o->store_keys;
    char needed[KEYRING_ID_TEXT], given[KEYRING_ID_TEXT];

    (void)hex_encode(id, needed);
    if (ring == NULL || ring->n_keys == 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                      "the store is encrypted with key %s, but no store key was given", needed);
    } else {
        (void)hex_encode(bytes_of(ring->keys[0].id, KEYRING_ID), given);
        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                      "the store is encrypted with key %s, but was given key %s%s%s%s%s", needed,
                      given, ring->n_keys > 1 ? " and others" : "",
                      ring->path != NULL ? " from \"" : "", ring->path != NULL ? ring->path : "",
                      ring->path != NULL ? "\"" : "");
    }
    (void)err_detail(err, "The store in \"%s\" was not changed.", o->dir);
    return err_hint(err, "Pass that key with --store-key or --store-key-command. To change the "
                         "key, put the new one on the first line and the old one after it.");
}

static bool passes_checksum(struct bytes file)
{
    uint32_t le_crc;

    if (file.len < sizeof le_crc)
        return false;
    memcpy(&le_crc, file.ptr + file.len - sizeof le_crc, sizeof le_crc);
    return le32toh(le_crc) == crc32c(0, file.ptr, file.len - sizeof le_crc);
}

static enum status decode(struct data_keys *k, const struct data_keys_options *o, struct bytes file,
                          struct err *err)
{
    const struct keyring_key *store_key;
    struct bytes id, salt, head, sealed;
    struct cipher *c;
    bool is_authentic;
    struct rd r;

    if (!passes_checksum(file) || !bytes_starts(file, bytes_str(MAGIC)))
        return refuse_damaged(o, "it is incomplete or fails its checksum", err);
    r = rd_of(bytes_of(file.ptr, file.len - sizeof(uint32_t)));
    (void)rd_raw(&r, strlen(MAGIC));
    if (rd_u8(&r) != DATA_KEYS_FORMAT)
        return err_set(err, ST_FATAL, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "store file \"" DATA_KEYS_FILE "\" has the format of a later release");
    id = rd_raw(&r, KEYRING_ID);
    salt = rd_raw(&r, SALT_BYTES);
    head = bytes_of(file.ptr, (size_t)(r.ptr - file.ptr));
    sealed = rd_raw(&r, rd_left(&r));
    if (r.bad || sealed.len <= CIPHER_TAG || (sealed.len - CIPHER_TAG) % CIPHER_KEY != 0)
        return refuse_damaged(o, "it has an invalid length", err);
    store_key = o->store_keys != NULL ? keyring_find(o->store_keys, id.ptr) : NULL;
    if (MUTATED(wrong_key_tried) && o->store_keys != NULL)
        store_key = &o->store_keys->keys[0];
    if (store_key == NULL)
        return refuse_store_keys(o, id, err);
    k->store_key = *store_key;
    c = file_cipher(store_key, salt);
    is_authentic =
        cipher_decrypt(c, 0, head, sealed, buf_extend(&k->secrets, sealed.len - CIPHER_TAG));
    cipher_free(c);
    return is_authentic ? ST_OK : refuse_damaged(o, "it fails authentication", err);
}

/* Replaces the file atomically and durably. Returns 0 or an errno. */
static int replace_file(const struct data_keys *k, struct bytes content)
{
    char path[PATH_MAX], new_path[PATH_MAX];
    int error = store_directory_check(k->dir_fd, k->dir);

    make_path(k->dir, DATA_KEYS_FILE, path);
    make_path(k->dir, DATA_KEYS_NEW_FILE, new_path);
    if (error == 0 && unlink(new_path) != 0 && errno != ENOENT)
        error = errno;
    if (error == 0)
        error = durable_file_create(new_path, 0600, content);
    if (MUTATED(key_file_removed_first))
        (void)unlink(path);
    if (error == 0 && rename(new_path, path) != 0)
        error = errno;
    return error != 0 || MUTATED(data_key_not_synced) ? error : durable_file_sync_parent(path);
}

/* X2: the key seals only once the file that has it is durable. The caller holds write_mu. Returns 0
 * or an errno. */
static int add_key(struct data_keys *k, const struct keyring_key *store_key, int64_t now_mono)
{
    struct buf secrets = {0}, content = {0};
    int error;

    (void)buf_reserve(&secrets, k->secrets.len + CIPHER_KEY); /* growing would leave a copy */
    buf_put(&secrets, k->secrets.ptr, k->secrets.len);
    cipher_random(buf_extend(&secrets, CIPHER_KEY), CIPHER_KEY);
    if (MUTATED(data_key_not_random))
        memset(secrets.ptr + k->secrets.len, (int)count_keys(k), CIPHER_KEY);
    encode(store_key, buf_bytes(&secrets), &content);
    error = replace_file(k, buf_bytes(&content));
    buf_fini(&content);
    if (error != 0 && !MUTATED(data_key_used_unsaved)) {
        erase(&secrets);
        return error;
    }
    pthread_mutex_lock(&k->mu);
    erase(&k->secrets);
    k->secrets = secrets;
    k->store_key = *store_key;
    k->started_mono = now_mono;
    k->n_sealed = 0;
    pthread_mutex_unlock(&k->mu);
    return 0;
}

/* -- life -- */

struct data_keys *engine_data_keys(struct engine *e)
{
    return e->keys;
}

bool data_keys_exist(const char *dir)
{
    char path[PATH_MAX];

    make_path(dir, DATA_KEYS_FILE, path);
    return access(path, F_OK) == 0 || errno != ENOENT;
}

static struct data_keys *allocate(const struct data_keys_options *opts)
{
    struct data_keys *k = xcalloc(1, sizeof *k);

    k->dir = xstrdup(opts->dir);
    k->dir_fd = -1;
    k->log = opts->log;
    k->blocks_max = opts->blocks_max != 0 ? opts->blocks_max : BLOCKS_MAX;
    pthread_mutex_init(&k->write_mu, NULL);
    pthread_mutex_init(&k->mu, NULL);
    return k;
}

struct data_keys *data_keys_new(const struct data_keys_options *opts)
{
    struct data_keys *k = allocate(opts);

    ASSERT(opts->store_keys->n_keys > 0);
    k->store_key = opts->store_keys->keys[0];
    return k;
}

enum status data_keys_read(const struct data_keys_options *opts, struct data_keys **out,
                           struct err *err)
{
    struct data_keys *k = allocate(opts);
    struct buf content = {0};
    char path[PATH_MAX];
    enum status st;
    int fd, error;

    make_path(opts->dir, DATA_KEYS_FILE, path);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    error = fd < 0 ? errno : read_whole_file(fd, &content);
    if (fd >= 0)
        (void)close(fd); /* it was only read */
    if (error == ENOENT)
        st = refuse_damaged(opts, "it is missing", err);
    else if (error != 0)
        st = engine_errno(error, path, err);
    else
        st = decode(k, opts, buf_bytes(&content), err);
    buf_fini(&content);
    if (st == ST_OK)
        *out = k;
    else
        data_keys_close(k);
    return st;
}

enum status data_keys_start(struct data_keys *k, int dir_fd, struct reserve *reserve,
                            struct err *err)
{
    int error;

    k->dir_fd = dir_fd;
    if (MUTATED(data_key_outlives_restart) && count_keys(k) > 0)
        return ST_OK;
    pthread_mutex_lock(&k->write_mu);
    do
        error = add_key(k, &k->store_key, mono_now());
    while ((error == ENOSPC || error == EDQUOT) && reserve_take(reserve, k->secrets.len));
    pthread_mutex_unlock(&k->write_mu);
    if (error == 0)
        return ST_OK;
    k->dir_fd = -1;
    return engine_errno(error, DATA_KEYS_FILE, err);
}

void data_keys_close(struct data_keys *k)
{
    if (k == NULL)
        return;
    while (k->idle != NULL) {
        struct idle_cipher *c = k->idle;

        k->idle = c->next;
        cipher_free(c->cipher);
        free(c);
    }
    erase(&k->secrets);
    explicit_bzero(&k->store_key, sizeof k->store_key);
    pthread_mutex_destroy(&k->write_mu);
    pthread_mutex_destroy(&k->mu);
    free(k->dir);
    free(k);
}

/* The counter has 64 bits, so a renewal that comes late repeats no nonce. */
void data_keys_renew_if_due(struct data_keys *k, int64_t now_mono)
{
    bool is_due;
    int error;

    pthread_mutex_lock(&k->write_mu);
    pthread_mutex_lock(&k->mu);
    is_due = (now_mono - k->started_mono >= KEY_LIFETIME_NS && !MUTATED(data_key_never_ages)) ||
             (k->n_sealed >= k->blocks_max && !MUTATED(data_key_never_wears));
    pthread_mutex_unlock(&k->mu);
    if (!data_keys_exist(k->dir) && store_directory_check(k->dir_fd, k->dir) == 0) {
        log_event(k->log, LOG_ERROR, "store.data_keys_deleted",
                  "message=\"another program has deleted " DATA_KEYS_FILE
                  "; the node is replacing it\"");
        is_due = true;
    }
    error = is_due ? add_key(k, &k->store_key, now_mono) : 0;
    pthread_mutex_unlock(&k->write_mu);
    if (error != 0)
        log_event(k->log, LOG_WARN, "store.data_key_kept",
                  "reason=\"%s\" message=\"a new data key could not be saved\"", strerror(error));
}

enum status data_keys_rotate(struct data_keys *k, const struct keyring_key *store_key,
                             struct err *err)
{
    char from[KEYRING_ID_TEXT], to[KEYRING_ID_TEXT];
    bool differs;
    int error;

    (void)hex_encode(bytes_of(store_key->id, KEYRING_ID), to);
    pthread_mutex_lock(&k->write_mu);
    differs = strcmp(data_keys_store_key_id(k, from), to) != 0;
    error = differs ? add_key(k, store_key, mono_now()) : 0;
    pthread_mutex_unlock(&k->write_mu);
    if (error != 0) {
        (void)err_set(err, ST_REJECT, error == ENOSPC ? SQLSTATE_DISK_FULL : SQLSTATE_IO_ERROR,
                      "could not change the store key from %s to %s: %s", from, to,
                      strerror(error));
        return err_hint(err, "Keep both keys until a change has succeeded.");
    }
    if (differs)
        log_event(k->log, LOG_INFO, "store.key_rotated", "from=%s to=%s", from, to);
    return ST_OK;
}

const char *data_keys_store_key_id(struct data_keys *k, char out[static KEYRING_ID_TEXT])
{
    pthread_mutex_lock(&k->mu);
    (void)hex_encode(bytes_of(k->store_key.id, KEYRING_ID), out);
    pthread_mutex_unlock(&k->mu);
    return out;
}
