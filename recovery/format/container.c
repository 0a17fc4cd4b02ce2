#include "recovery/format/container.h"

#include <stdlib.h>
#include <zstd.h>

#include "base/check.h"
#include "base/frame.h"
#include "base/hex.h"

#define MAGIC       "MRDBACKP"
#define INDEX_NONCE UINT64_MAX

enum {
    MAGIC_LEN = 8,
    FORMAT = 1,
    KEY_ID_AT = 12,
    SALT_AT = KEY_ID_AT + KEYRING_ID,
    SALT_LEN = 32,
    HEADER_CRC_AT = SALT_AT + SALT_LEN,
    COMPRESSION_LEVEL = 1
};
_Static_assert(HEADER_CRC_AT + 4 == CONTAINER_HEADER, "the header ends with its checksum");

enum { CIPHER_NONE = 0, CIPHER_AES_256_GCM = 1 };
enum { FRAME_BLOCK = 1, FRAME_INDEX = 2 };

static void use_key(struct container_seal *seal, const struct keyring_key *key)
{
    seal->encrypted = key != NULL;
    if (key != NULL)
        cipher_derive(key->secret, bytes_of(seal->header + SALT_AT, SALT_LEN),
                      "meridian backup file key", seal->key, CIPHER_KEY);
}

void container_begin(struct container_writer *w, const struct keyring *ring)
{
    static const uint8_t no_key[KEYRING_ID] = {0};
    const struct keyring_key *key = ring->n_keys > 0 ? &ring->keys[0] : NULL;

    buf_reset(&w->file);
    buf_reset(&w->index);
    w->n_blocks = 0;
    buf_put(&w->file, MAGIC, MAGIC_LEN);
    buf_put_u16(&w->file, FORMAT);
    buf_put_u16(&w->file, key != NULL ? CIPHER_AES_256_GCM : CIPHER_NONE);
    buf_put(&w->file, key != NULL ? key->id : no_key, KEYRING_ID);
    cipher_random(buf_extend(&w->file, SALT_LEN), SALT_LEN);
    buf_put_u32(&w->file, crc32c(0, w->file.ptr, w->file.len));
    memcpy(w->seal.header, w->file.ptr, CONTAINER_HEADER);
    use_key(&w->seal, key);
}

/* Appends a frame and returns its size. */
static size_t put_frame(struct container_writer *w, uint8_t kind, uint64_t nonce, struct bytes raw)
{
    size_t at = frame_begin(&w->file, kind), room = ZSTD_compressBound(raw.len), len;
    uint8_t *payload = buf_reserve(&w->file, room + CIPHER_TAG);

    ASSERT(raw.len > 0 && raw.len <= CONTAINER_BLOCK_MAX);
    if (w->compressor == NULL) {
        w->compressor = ZSTD_createCCtx();
        ASSERT(w->compressor != NULL); /* out of memory */
        /* Neither fails for these values. The checksum covers the bytes before compression. */
        (void)ZSTD_CCtx_setParameter(w->compressor, ZSTD_c_compressionLevel, COMPRESSION_LEVEL);
        (void)ZSTD_CCtx_setParameter(w->compressor, ZSTD_c_checksumFlag, 1);
    }
    len = ZSTD_compress2(w->compressor, payload, room, raw.ptr, raw.len);
    ASSERT(!ZSTD_isError(len));
    if (w->seal.encrypted)
        cipher_seal(w->seal.key, nonce, bytes_of(w->seal.header, CONTAINER_HEADER), payload, len);
    w->file.len += len + (w->seal.encrypted ? CIPHER_TAG : 0);
    frame_end(&w->file, at);
    return w->file.len - at;
}

void container_add(struct container_writer *w, struct bytes raw, struct bytes first,
                   struct bytes last)
{
    buf_put_varint(&w->index, put_frame(w, FRAME_BLOCK, w->n_blocks++, raw));
    buf_put_varint(&w->index, raw.len);
    buf_put_bytes(&w->index, first);
    buf_put_bytes(&w->index, last);
}

struct bytes container_end(struct container_writer *w, const char *name)
{
    struct buf index = {0};
    size_t size;

    buf_put_bytes(&index, bytes_str(name));
    buf_put_varint(&index, w->n_blocks);
    buf_put(&index, w->index.ptr, w->index.len);
    size = put_frame(w, FRAME_INDEX, INDEX_NONCE, buf_bytes(&index));
    buf_fini(&index);
    buf_put_u32(&w->file, (uint32_t)size);
    buf_put_u32(&w->file, crc32c(0, w->file.ptr + w->file.len - 4, 4));
    buf_put(&w->file, MAGIC, MAGIC_LEN);
    return buf_bytes(&w->file);
}

void container_writer_fini(struct container_writer *w)
{
    buf_fini(&w->file);
    buf_fini(&w->index);
    ZSTD_freeCCtx(w->compressor);
    explicit_bzero(w, sizeof *w);
}

/* Appends what a zstd frame holds. */
static const char *decompress(struct bytes compressed, struct buf *out)
{
    unsigned long long len = ZSTD_getFrameContentSize(compressed.ptr, compressed.len);

    /* The values for "unknown" and "error" are above the limit too. */
    if (len == 0 || len > CONTAINER_BLOCK_MAX ||
        ZSTD_decompress(buf_reserve(out, len), len, compressed.ptr, compressed.len) != len)
        return "cannot be decompressed";
    out->len += len;
    return NULL;
}

/* Appends the contents of the frame that fills `stored`. Returns NULL, or what is wrong. */
static const char *read_frame(const struct container_seal *seal, uint8_t kind, uint64_t nonce,
                              struct bytes stored, struct buf *out)
{
    const char *problem = "fails authentication";
    struct buf plain = {0};
    struct frame frame;

    if (frame_parse(stored, stored.len, &frame, NULL) != ST_OK || frame.size != stored.len ||
        frame.kind != kind)
        return "has a wrong checksum";
    if (!seal->encrypted)
        return decompress(frame.payload, out);
    if (cipher_open(seal->key, nonce, bytes_of(seal->header, CONTAINER_HEADER), frame.payload,
                    &plain))
        problem = decompress(buf_bytes(&plain), out);
    buf_fini(&plain);
    return problem;
}

enum status container_tail_size(const struct stored_file *f, struct bytes tail, uint64_t size,
                                size_t *out_len, struct err *err)
{
    const uint8_t *footer;
    uint32_t index_size;
    struct rd in;

    if (size < CONTAINER_HEADER + CONTAINER_FOOTER || tail.len < CONTAINER_FOOTER)
        return stored_file_damaged(f, err, "it is cut short");
    footer = tail.ptr + tail.len - CONTAINER_FOOTER;
    in = rd_of(bytes_of(footer, CONTAINER_FOOTER));
    index_size = rd_u32(&in);
    if (rd_u32(&in) != crc32c(0, footer, 4) ||
        !bytes_eq(rd_raw(&in, MAGIC_LEN), bytes_str(MAGIC)) ||
        index_size > size - CONTAINER_HEADER - CONTAINER_FOOTER)
        return stored_file_damaged(f, err, "it is cut short, or its footer is invalid");
    *out_len = (size_t)index_size + CONTAINER_FOOTER;
    return ST_OK;
}

static enum status refuse_key(const struct stored_file *f, const struct keyring *ring,
                              const uint8_t *id, struct err *err)
{
    char digits[KEYRING_ID_TEXT];

    if (id == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                      "backup file \"%s\" is not encrypted, but the destination has a key",
                      f->path);
        return err_hint(err, "To accept backups from before the key was set, add a line "
                             "\"unencrypted\" to the key file.");
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                  "backup file \"%s\" is encrypted with key %s, %s", f->path,
                  hex_encode(bytes_of(id, KEYRING_ID), digits),
                  ring->path == NULL ? "but the destination has no key file"
                                     : "which is not in the key file");
    if (ring->path == NULL)
        return err_hint(err, "Add key=FILE to the destination.");
    (void)err_detail(err, "The key file is \"%s\".", ring->path);
    return err_hint(err, "Add that key to the key file, below the current one.");
}

static enum status choose_key(const struct stored_file *f, bool encrypted,
                              struct container_seal *seal, struct err *err)
{
    const uint8_t *id = encrypted ? seal->header + KEY_ID_AT : NULL;
    const struct keyring_key *key;
    struct keyring ring;
    enum status st = stored_file_keys(f, &ring, err);

    if (st != ST_OK)
        return st;
    key = encrypted ? keyring_find(&ring, id) : NULL;
    if (encrypted ? key == NULL : !ring.admits_unencrypted)
        st = refuse_key(f, &ring, id, err);
    use_key(seal, key);
    keyring_fini(&ring);
    return st;
}

static enum status read_header(const struct stored_file *f, struct bytes head,
                               struct container_seal *seal, struct err *err)
{
    struct rd in = rd_of(head);
    bool has_magic = bytes_eq(rd_raw(&in, MAGIC_LEN), bytes_str(MAGIC));
    uint16_t format = rd_u16(&in), cipher = rd_u16(&in);
    uint32_t crc;

    (void)rd_raw(&in, KEYRING_ID + SALT_LEN);
    crc = rd_u32(&in);
    if (in.bad || !has_magic || crc != crc32c(0, head.ptr, HEADER_CRC_AT))
        return stored_file_damaged(f, err, "its header is invalid");
    if (format != FORMAT || cipher > CIPHER_AES_256_GCM) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "backup file \"%s\" has format %u and cipher %u, which this release cannot "
                      "read",
                      f->path, format, cipher);
        return err_hint(err, "Use the release that wrote the backup, or a later one.");
    }
    memcpy(seal->header, head.ptr, CONTAINER_HEADER);
    return choose_key(f, cipher != CIPHER_NONE, seal, err);
}

/* The blocks must fill the file from the header to `index_at`. */
static bool parse_blocks(struct rd *in, uint64_t index_at, struct container *c)
{
    uint64_t n = rd_varint(in), offset = CONTAINER_HEADER;

    if (n > rd_left(in) / 4)
        return false;
    c->blocks = xcalloc(n + 1, sizeof *c->blocks);
    c->n_blocks = n;
    for (size_t i = 0; i < n; i++) {
        struct container_block *b = &c->blocks[i];

        b->offset = offset;
        b->size = rd_varint(in);
        b->raw_size = rd_varint(in);
        b->first = rd_bytes(in);
        b->last = rd_bytes(in);
        if (b->size <= FRAME_HEADER || b->size > index_at - offset ||
            b->raw_size > CONTAINER_BLOCK_MAX || bytes_cmp(b->first, b->last) > 0 ||
            (i > 0 && bytes_cmp(b[-1].last, b->first) > 0))
            return false;
        offset += b->size;
    }
    return !in->bad && offset == index_at;
}

enum status container_open(const struct stored_file *f, struct bytes head, struct bytes tail,
                           uint64_t size, struct container *out, struct err *err)
{
    const char *problem;
    size_t len = 0;
    enum status st;
    struct rd in;

    *out = (struct container){0};
    TRY(read_header(f, head, &out->seal, err));
    TRY(container_tail_size(f, tail, size, &len, err));
    if (len > tail.len)
        TRY(stored_file_damaged(f, err, "it is cut short"));
    problem = read_frame(&out->seal, FRAME_INDEX, INDEX_NONCE,
                         bytes_of(tail.ptr + tail.len - len, len - CONTAINER_FOOTER), &out->index);
    if (problem != NULL)
        TRY(stored_file_damaged(f, err, "its index %s", problem));
    in = rd_of(buf_bytes(&out->index));
    if (!bytes_eq(rd_bytes(&in), bytes_str(f->name)))
        TRY(stored_file_damaged(f, err, "it was written under another name"));
    if (!parse_blocks(&in, size - len, out))
        TRY(stored_file_damaged(f, err, "its index does not match its blocks"));
out:
    if (st != ST_OK)
        container_fini(out);
    return st;
}

void container_fini(struct container *c)
{
    buf_fini(&c->index);
    free(c->blocks);
    explicit_bzero(c, sizeof *c);
}

enum status container_read(const struct stored_file *f, const struct container *c, size_t i,
                           struct bytes stored, struct buf *out, struct err *err)
{
    size_t before = out->len;
    const char *problem = stored.len != c->blocks[i].size
                              ? "is cut short"
                              : read_frame(&c->seal, FRAME_BLOCK, i, stored, out);

    if (problem == NULL && out->len - before != c->blocks[i].raw_size)
        problem = "does not match the index";
    return problem == NULL ? ST_OK : stored_file_damaged(f, err, "block %zu %s", i, problem);
}
