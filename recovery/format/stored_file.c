#include "recovery/format/stored_file.h"

#include <stdio.h>

#include "base/hex.h"
#include "recovery/destination/destination_int.h"

struct stored_file stored_file_of(const struct backup_folder *folder, const char *region,
                                  const char *directory, const char *name)
{
    struct stored_file f = {.at = {folder->destination, region, folder->cancel}, .name = name};

    (void)snprintf(f.path, sizeof f.path, "%s/%s/%s", folder->cluster_id, directory, name);
    return f;
}

enum status stored_file_list(const struct backup_folder *folder, const char *region,
                             const char *directory, struct arena *mem,
                             struct destination_object **out, size_t *out_n, struct err *err)
{
    struct destination_ref at = {folder->destination, region, folder->cancel};

    return destination_list(at, arena_printf(mem, "%s/%s", folder->cluster_id, directory), mem, out,
                            out_n, err);
}

enum status stored_file_keys(const struct stored_file *f, struct keyring *out, struct err *err)
{
    const struct destination_entry *entry;
    enum status st = destination_select(f->at, &entry, err);

    return st != ST_OK ? st : keyring_load(entry->key_file, out, err);
}

static enum status add_location(const struct stored_file *f, struct err *err)
{
    const struct destination_entry *entry;

    if (destination_select(f->at, &entry, NULL) == ST_OK)
        (void)err_detail(err, "The location of destination \"%s\" is %s.", entry->name,
                         entry->location);
    return ST_REJECT;
}

enum status stored_file_damaged(const struct stored_file *f, struct err *err, const char *fmt, ...)
{
    char reason[128];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(reason, sizeof reason, fmt, args);
    va_end(args);
    (void)err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "backup file \"%s\" is damaged: %s",
                  f->path, reason);
    return add_location(f, err);
}

enum status stored_file_missing(const struct stored_file *f, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "backup file \"%s\" is missing",
                  f->path);
    return add_location(f, err);
}

const char *backup_random_text(char out[static BACKUP_RANDOM_TEXT])
{
    uint8_t random[BACKUP_RANDOM_TEXT / 2];

    cipher_random(random, sizeof random);
    return hex_encode(bytes_of(random, sizeof random), out);
}

bool backup_name_is_valid(const char *name)
{
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-");

    return len > 0 && len <= BACKUP_NAME_MAX && name[len] == '\0';
}
