/*
 * backup_lookup.h - reads a single key from a backup, by a scan.
 */
#ifndef MRD_TESTS_BACKUP_LOOKUP_H
#define MRD_TESTS_BACKUP_LOOKUP_H

#include "recovery/format/reader.h"

/* Reads one key's live version, into mem. ST_NOTFOUND if there is none. */
static inline enum status backup_reader_get(struct backup_reader *r, struct bytes key,
                                            struct arena *mem, struct backup_record *out,
                                            struct err *err)
{
    struct backup_record record;
    struct backup_scan *scan;
    struct buf end = {0};
    enum status st;

    buf_assign(&end, key);
    buf_put_u8(&end, 0);
    scan = backup_scan_open(r, (struct key_span){key, buf_bytes(&end)}, BACKUP_SCAN_LIVE);
    TRY(backup_scan_next(scan, &record, err));
    *out = (struct backup_record){.key = arena_copy(mem, record.key),
                                  .ts = record.ts,
                                  .value = arena_copy(mem, record.value)};
out:
    backup_scan_close(scan);
    buf_fini(&end);
    return st;
}

#endif
