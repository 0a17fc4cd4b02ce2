/*
 * engine_compress.h - turns on the compression of DATA's pages (E10).
 *
 * Thread: any that holds no cursor, one at a time.
 */
#ifndef MRD_STORAGE_ENGINE_COMPRESS_H
#define MRD_STORAGE_ENGINE_COMPRESS_H

#include "storage/engine/engine.h"
#include "storage/engine/page_codec.h"

/* Makes the store compress the pages that it writes from now on, for good. Release 0.1.0 cannot
 * open it afterwards, so FEATURE_COMPRESSED_PAGES must be in force. A store that compresses already
 * only changes its codec, which holds until it is closed. lz4 requires FEATURE_LZ4_PAGES.
 *
 * The switch pauses all reads and writes for a checkpoint, and empties the cache. So it is refused
 * with ST_RETRY if the engine is busy or has cached much. Other errors are those of
 * engine_checkpoint(). */
enum status engine_start_compressing(struct engine *e, enum page_codec codec,
                                     struct err *err) MRD_CHECKED;

#endif
