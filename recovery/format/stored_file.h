/*
 * stored_file.h - one file in a cluster's folder: its address, its keys, and errors that name it.
 */
#ifndef MRD_RECOVERY_FORMAT_STORED_FILE_H
#define MRD_RECOVERY_FORMAT_STORED_FILE_H

#include "base/keyring.h"
#include "recovery/format/folder.h"

#define BACKUP_DATA      "data"
#define BACKUP_MANIFESTS "manifests"
#define BACKUP_VERIFIED  "verified"

enum { BACKUP_RANDOM_TEXT = 17 };

struct stored_file {
    struct destination_ref at;
    const char *name;                    /* borrowed */
    char path[DESTINATION_PATH_MAX + 2]; /* one that was cut short is too long to be accepted */
};

/* `directory` is one of the three above. */
struct stored_file stored_file_of(const struct backup_folder *folder, const char *region,
                                  const char *directory, const char *name);
/* Lists one of the three directories. */
enum status stored_file_list(const struct backup_folder *folder, const char *region,
                             const char *directory, struct arena *mem,
                             struct destination_object **out, size_t *out_n,
                             struct err *err) MRD_CHECKED;
/* Loads the key file of the entry that holds the file. */
enum status stored_file_keys(const struct stored_file *f, struct keyring *out,
                             struct err *err) MRD_CHECKED;

/* Raises XX001: "backup file PATH is damaged: ...". */
enum status stored_file_damaged(const struct stored_file *f, struct err *err, const char *fmt, ...)
    MRD_PRINTF(3, 4);
/* Raises XX001: "backup file PATH is missing". */
enum status stored_file_missing(const struct stored_file *f, struct err *err);

/* Writes 16 random hexadecimal digits, for names. Returns out. */
const char *backup_random_text(char out[static BACKUP_RANDOM_TEXT]);
/* Whether the text can be the name of a file in a folder. */
bool backup_name_is_valid(const char *name);

#endif
