#include "base/keyring.h"

#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include "base/durable_file.h"
#include "base/hex.h"
#include "base/secret_file.h"

static void derive_id(struct keyring_key *key)
{
    cipher_derive(key->secret, bytes_of(NULL, 0), "meridian backup key id", key->id, KEYRING_ID);
}

static const char *add_line(void *arg, char *line)
{
    struct keyring *ring = arg;

    if (strcasecmp(line, "unencrypted") == 0) {
        ring->admits_unencrypted = true;
        return NULL;
    }
    if (ring->n_keys == KEYRING_KEYS_MAX)
        return "there are more than 64 keys";
    if (!hex_decode(line, ring->keys[ring->n_keys].secret, CIPHER_KEY))
        return "a key must be 64 hexadecimal digits";
    derive_id(&ring->keys[ring->n_keys++]);
    return NULL;
}

enum status keyring_load(const char *path, struct keyring *out, struct err *err)
{
    *out = (struct keyring){.admits_unencrypted = path == NULL};
    return keyring_add(out, (struct key_source){.file = path}, "backup", err);
}

static enum status refuse_empty(struct key_source source, const char *use, struct err *err)
{
    if (source.file == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "the key command printed no key");
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "key file \"%s\" holds no key",
                  source.file);
    return err_hint(err, "Create a key file with \"meridian %s keygen FILE\".", use);
}

enum status keyring_add(struct keyring *ring, struct key_source source, const char *use,
                        struct err *err)
{
    size_t n_before = ring->n_keys;
    enum status st;

    if (source.file == NULL && source.command == NULL)
        return ST_OK;
    ring->path = n_before == 0 ? source.file : NULL;
    st = source.file != NULL ? secret_file_read("key file", source.file, add_line, ring, err)
                             : secret_command_read(source.command, add_line, ring, err);
    if (st == ST_OK && ring->n_keys == n_before)
        st = refuse_empty(source, use, err);
    if (st != ST_OK)
        keyring_fini(ring);
    return st;
}

void keyring_fini(struct keyring *ring)
{
    explicit_bzero(ring, sizeof *ring);
}

const struct keyring_key *keyring_find(const struct keyring *ring, const uint8_t *id)
{
    for (size_t i = 0; i < ring->n_keys; i++)
        if (memcmp(ring->keys[i].id, id, KEYRING_ID) == 0)
            return &ring->keys[i];
    return NULL;
}

void keyring_sign(const struct keyring_key *key, struct bytes text,
                  char out[static KEYRING_SIGNATURE_TEXT])
{
    uint8_t signing[CIPHER_KEY], mac[CIPHER_MAC];

    cipher_derive(key->secret, bytes_of(NULL, 0), "meridian backup signing key", signing,
                  sizeof signing);
    cipher_mac(signing, text, mac);
    explicit_bzero(signing, sizeof signing);
    (void)hex_encode(bytes_of(mac, sizeof mac), out);
}

bool keyring_has_signed(const struct keyring *ring, struct bytes text, const char *signature)
{
    char expected[KEYRING_SIGNATURE_TEXT];

    if (strlen(signature) != sizeof expected - 1)
        return false;
    for (size_t i = 0; i < ring->n_keys; i++) {
        keyring_sign(&ring->keys[i], text, expected);
        if (cipher_equal(expected, signature, sizeof expected))
            return true;
    }
    return false;
}

enum status keyring_create(const char *path, const char *use, char out_id[static KEYRING_ID_TEXT],
                           struct err *err)
{
    struct keyring_key key;
    char digits[2 * CIPHER_KEY + 1], text[256];
    int error;

    cipher_random(key.secret, sizeof key.secret);
    derive_id(&key);
    (void)snprintf(text, sizeof text, "# Meridian %s key %s\n%s\n", use,
                   hex_encode(bytes_of(key.id, sizeof key.id), out_id),
                   hex_encode(bytes_of(key.secret, sizeof key.secret), digits));
    error = durable_file_create(path, 0600, bytes_str(text));
    if (error == 0)
        error = durable_file_sync_parent(path);
    explicit_bzero(&key, sizeof key);
    explicit_bzero(digits, sizeof digits);
    explicit_bzero(text, sizeof text);
    if (error == 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "cannot create key file \"%s\": %s", path,
                  strerror(error));
    if (error == EEXIST)
        (void)err_hint(err, "A key file is never replaced, because %ss may depend on it.", use);
    return ST_REJECT;
}
