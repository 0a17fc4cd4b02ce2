#include "storage/engine/engine_wt_compressor.h"

#include <endian.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "storage/engine/crash_point.h"
#include "storage/engine/lz4_block.h"

/* A compressed page is: u8 format, u32 length, and one zstd frame or lz4 block of that length. The
 * length is needed because the library pads a block to its allocation size. */
enum { PAGE_ZSTD_FORMAT = 1, PAGE_LZ4_FORMAT = 2 };
enum { HEADER_BYTES = 5, LEVEL = 1, SPARE_CONTEXTS = 8 };

/* Existing stores have this name in their metadata, whichever codec they use. */
#define COMPRESSOR_NAME "meridian_zstd"

/*
 * checksum: by default only the header of a compressed block has one, and neither codec
 * notices every changed byte.
 * prefix_compression_min: a search must rebuild such keys, which only a long prefix is worth.
 */
#define FILE_CONFIG                                     \
    "block_compressor=" COMPRESSOR_NAME ",checksum=on," \
    "prefix_compression=true,prefix_compression_min=16"

/* Small pages make cache misses cheap, but waste space in an older file, whose blocks are rounded
 * up to 4 KiB. From 16KB on the library enlarges pages until they have that size after compression,
 * and each miss costs several times as much. */
static const char *leaf_size(const char *file_config)
{
    return strstr(file_config, SMALL_BLOCKS ",") != NULL ? "8KB" : "12KB";
}

struct page_compressor {
    WT_COMPRESSOR base;            /* first */
    struct engine *engine;         /* borrowed */
    _Atomic enum page_codec codec; /* of the pages that are written */
    /* Owned contexts that no thread is using. Creating one costs more than a page does. */
    void *_Atomic encoders[SPARE_CONTEXTS];
    void *_Atomic decoders[SPARE_CONTEXTS];
};

/* Returns NULL if there is no spare context. */
static void *take_spare(void *_Atomic spares[static SPARE_CONTEXTS])
{
    void *context = NULL;

    for (size_t i = 0; context == NULL && i < SPARE_CONTEXTS; i++)
        context = atomic_exchange(&spares[i], NULL);
    return context;
}

/* Returns a context for which there is no slot, or NULL. */
static void *put_spare(void *_Atomic spares[static SPARE_CONTEXTS], void *context)
{
    for (size_t i = 0; context != NULL && i < SPARE_CONTEXTS; i++)
        context = atomic_exchange(&spares[i], context);
    return context;
}

/* The two codec functions return the length of their output, or 0 if it does not fit or the input
 * is invalid. */

static size_t encode_zstd(struct page_compressor *c, struct bytes page, uint8_t *dst, size_t room)
{
    ZSTD_CCtx *context = take_spare(c->encoders);
    size_t len;

    if (context == NULL)
        context = ZSTD_createCCtx();
    ASSERT(context != NULL); /* running out of memory ends the process */
    len = ZSTD_compressCCtx(context, dst, room, page.ptr, page.len, LEVEL);
    ZSTD_freeCCtx(put_spare(c->encoders, context));
    return ZSTD_isError(len) ? 0 : len;
}

static size_t decode_zstd(struct page_compressor *c, struct bytes frame, uint8_t *dst, size_t room)
{
    ZSTD_DCtx *context = take_spare(c->decoders);
    size_t len;

    if (context == NULL)
        context = ZSTD_createDCtx();
    ASSERT(context != NULL); /* running out of memory ends the process */
    len = ZSTD_decompressDCtx(context, dst, room, frame.ptr, frame.len);
    ZSTD_freeDCtx(put_spare(c->decoders, context));
    return ZSTD_isError(len) ? 0 : len;
}

/* The library writes the page uncompressed if *out_declined is set. */
/* NOLINTNEXTLINE(readability-function-size): the library chooses the parameters */
static int compress_page(WT_COMPRESSOR *base, WT_SESSION *ws, uint8_t *src, size_t src_len,
                         uint8_t *dst, size_t dst_len, size_t *out_len, int *out_declined)
{
    struct page_compressor *c = (struct page_compressor *)base;
    bool is_lz4 = atomic_load(&c->codec) == PAGE_CODEC_LZ4;
    struct bytes page = bytes_of(src, src_len);
    uint32_t le_len;
    size_t len;

    (void)ws;
    *out_declined = 1;
    if (dst_len <= HEADER_BYTES)
        return 0;
    len = is_lz4 ? lz4_block_encode(page, dst + HEADER_BYTES, dst_len - HEADER_BYTES)
                 : encode_zstd(c, page, dst + HEADER_BYTES, dst_len - HEADER_BYTES);
    if (len == 0) /* the page would grow */
        return 0;
    if (is_lz4)
        engine_crash_point(c->engine, "crash.lz4_page");
    dst[0] = is_lz4 ? PAGE_LZ4_FORMAT : PAGE_ZSTD_FORMAT;
    le_len = htole32((uint32_t)len);
    memcpy(dst + 1, &le_len, sizeof le_len);
    *out_len = HEADER_BYTES + len;
    *out_declined = 0;
    return 0;
}

static int decompress_page(WT_COMPRESSOR *base, WT_SESSION *ws, uint8_t *src, size_t src_len,
                           uint8_t *dst, size_t dst_len, size_t *out_len)
{
    struct rd r = rd_of(bytes_of(src, src_len));
    uint8_t format = rd_u8(&r);
    struct bytes packed = rd_raw(&r, rd_u32(&r));

    (void)ws;
    *out_len = 0;
    if (!r.bad && format == PAGE_LZ4_FORMAT)
        *out_len = lz4_block_decode(packed, dst, dst_len);
    else if (!r.bad && format == PAGE_ZSTD_FORMAT)
        *out_len = decode_zstd((struct page_compressor *)base, packed, dst, dst_len);
    return *out_len > 0 ? 0 : WT_ERROR;
}

static int free_compressor(WT_COMPRESSOR *base, WT_SESSION *ws)
{
    struct page_compressor *c = (struct page_compressor *)base;

    (void)ws;
    for (size_t i = 0; i < SPARE_CONTEXTS; i++) {
        ZSTD_freeCCtx(c->encoders[i]);
        ZSTD_freeDCtx(c->decoders[i]);
    }
    free(c);
    return 0;
}

int page_compressor_register(WT_CONNECTION *conn, struct engine *e, struct page_compressor **out)
{
    struct page_compressor *c = xcalloc(1, sizeof *c);
    int ret;

    c->base = (WT_COMPRESSOR){
        .compress = compress_page, .decompress = decompress_page, .terminate = free_compressor};
    c->engine = e;
    atomic_init(&c->codec, PAGE_CODEC_ZSTD);
    ret = conn->add_compressor(conn, COMPRESSOR_NAME, &c->base, NULL);
    if (ret == 0)
        *out = c;
    else
        free(c);
    return ret;
}

void page_compressor_set_codec(struct page_compressor *c, enum page_codec codec)
{
    atomic_store(&c->codec, codec);
}

/* Reads the file's row of the library's metadata, and appends `addition` to it unless that is NULL.
 * Of two values for a key the later one counts. */
static int access_config(WT_SESSION *ws, const char *file_uri, const char *addition,
                         bool *out_was_compressed)
{
    WT_CURSOR *metadata;
    struct buf config = {0};
    const char *stored;
    int ret = ws->open_cursor(ws, "metadata:", NULL, "readonly=false", &metadata);

    if (ret != 0)
        return ret;
    metadata->set_key(metadata, file_uri);
    ret = metadata->search(metadata);
    if (ret == 0)
        ret = metadata->get_value(metadata, &stored);
    if (ret == 0)
        *out_was_compressed = strstr(stored, COMPRESSOR_NAME) != NULL;
    if (ret == 0 && addition != NULL) {
        buf_printf(&config, "%s,%s,leaf_page_max=%s", stored, addition, leaf_size(stored));
        buf_put_u8(&config, 0);
        metadata->set_key(metadata, file_uri);
        metadata->set_value(metadata, (const char *)config.ptr);
        ret = metadata->update(metadata);
    }
    (void)metadata->close(metadata); /* `ret` is the result that counts */
    buf_fini(&config);
    return ret;
}

int page_compressor_is_used(WT_SESSION *ws, const char *file_uri, bool *out)
{
    return access_config(ws, file_uri, NULL, out);
}

/*
 * The library takes a compressor only when a file is created, which is before a new store knows its
 * cluster's version. But each page records whether it is compressed, so it is enough to edit the
 * metadata. The file must be closed for that, because a checkpoint writes back the configuration
 * with which it was opened. An alter that changes nothing closes it.
 */
int page_compressor_use(WT_SESSION *ws, const char *file_uri)
{
    bool was_compressed;
    int ret = ws->alter(ws, file_uri, "access_pattern_hint=none");

    return ret != 0 ? ret : access_config(ws, file_uri, FILE_CONFIG, &was_compressed);
}
