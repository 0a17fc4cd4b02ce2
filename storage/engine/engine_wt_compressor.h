/*
 * engine_wt_compressor.h - lz4 and zstd as one block compressor of WiredTiger, which Debian builds
 * without them. Each page names its codec, so a file may hold both.
 *
 * For engine_wt.c only. Thread: any.
 */
#ifndef MRD_STORAGE_ENGINE_WT_COMPRESSOR_H
#define MRD_STORAGE_ENGINE_WT_COMPRESSOR_H

#include <stdbool.h>
#include <wiredtiger.h>

#include "storage/engine/page_codec.h"

/* The unit in which a new DATA file stores its pages (E12). It is fixed when a file is created. */
#define SMALL_BLOCKS "allocation_size=512"

struct engine;
struct page_compressor;

/* The calls that return an int return a WiredTiger error code. */

/* Registers the compressor with a connection, which frees it when it is closed. It writes zstd
 * at first, which every release that compresses can read. */
int page_compressor_register(WT_CONNECTION *conn, struct engine *e, struct page_compressor **out);

void page_compressor_set_codec(struct page_compressor *c, enum page_codec codec);

/* Tells whether a table's file, such as "file:data.wt", is configured with the compressor. */
int page_compressor_is_used(WT_SESSION *ws, const char *file_uri, bool *out);

/* Configures an existing file with the compressor. No cursor may be open on the file, and it must
 * be unchanged since the last checkpoint (E6). EBUSY: the library could not close the file. */
int page_compressor_use(WT_SESSION *ws, const char *file_uri);

#endif
