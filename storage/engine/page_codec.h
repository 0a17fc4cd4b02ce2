/*
 * page_codec.h - the algorithms with which a store can compress its pages (E10).
 */
#ifndef MRD_STORAGE_ENGINE_PAGE_CODEC_H
#define MRD_STORAGE_ENGINE_PAGE_CODEC_H

#include "base/status.h"

/* lz4 halves the cost of a cache miss; zstd needs about 60% of its disk space. */
enum page_codec { PAGE_CODEC_LZ4, PAGE_CODEC_ZSTD };

/* Accepts "lz4" and "zstd". ST_REJECT 22023 for any other name. */
enum status page_codec_parse(const char *name, enum page_codec *out, struct err *err) MRD_CHECKED;

#endif
