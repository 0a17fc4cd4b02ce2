#include "txn/core/table_lock.h"

#include <string.h>

#define MODE(name) (1U << TABLE_##name)

static const unsigned conflicts[TABLE_MODE_END] = {
    [TABLE_ROW_SHARE] = MODE(EXCLUSIVE) | MODE(PART_EXCLUSIVE),
    [TABLE_ROW_EXCLUSIVE] =
        MODE(SHARE) | MODE(SHARE_ROW_EXCLUSIVE) | MODE(EXCLUSIVE) | MODE(PART_EXCLUSIVE),
    [TABLE_SHARE] = MODE(ROW_EXCLUSIVE) | MODE(SHARE_ROW_EXCLUSIVE) | MODE(EXCLUSIVE),
    [TABLE_SHARE_ROW_EXCLUSIVE] =
        MODE(ROW_EXCLUSIVE) | MODE(SHARE) | MODE(SHARE_ROW_EXCLUSIVE) | MODE(EXCLUSIVE),
    [TABLE_EXCLUSIVE] = MODE(MODE_END) - 1,
    [TABLE_PART_EXCLUSIVE] = MODE(ROW_SHARE) | MODE(ROW_EXCLUSIVE) | MODE(EXCLUSIVE),
};

static const uint8_t key_prefix[] = {0x00, 't'};

bool table_locks_conflict(struct table_lock a, struct table_lock b)
{
    return a.table == b.table && (conflicts[a.mode] & 1U << b.mode) != 0;
}

bool table_lock_covers(struct table_lock held, struct table_lock wanted)
{
    return held.table == wanted.table && (conflicts[wanted.mode] & ~conflicts[held.mode]) == 0;
}

struct bytes table_lock_key(struct table_lock lock, uint8_t room[TABLE_LOCK_KEY_BYTES])
{
    memcpy(room, key_prefix, sizeof key_prefix);
    for (size_t i = 0; i < sizeof lock.table; i++)
        room[sizeof key_prefix + i] = (uint8_t)(lock.table >> 8 * i);
    room[TABLE_LOCK_KEY_BYTES - 1] = (uint8_t)lock.mode;
    return bytes_of(room, TABLE_LOCK_KEY_BYTES);
}

bool table_lock_of_key(struct bytes key, struct table_lock *out)
{
    if (key.len != TABLE_LOCK_KEY_BYTES || memcmp(key.ptr, key_prefix, sizeof key_prefix) != 0 ||
        key.ptr[key.len - 1] >= TABLE_MODE_END)
        return false;
    *out = (struct table_lock){.mode = (enum table_mode)key.ptr[key.len - 1]};
    for (size_t i = 0; i < sizeof out->table; i++)
        out->table |= (uint32_t)key.ptr[sizeof key_prefix + i] << 8 * i;
    return true;
}
