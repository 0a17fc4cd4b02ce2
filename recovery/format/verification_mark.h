/*
 * verification_mark.h - the names of the objects in verified/: "MANIFEST.TIME.ok" or ".failed".
 *
 * In a destination with a key, only a name that continues with ".SIGNATURE" counts (BF10).
 */
#ifndef MRD_RECOVERY_FORMAT_VERIFICATION_MARK_H
#define MRD_RECOVERY_FORMAT_VERIFICATION_MARK_H

#include "base/keyring.h"
#include "recovery/format/folder.h"

struct verification_mark {
    char manifest[BACKUP_NAME_MAX + 1];
    tstamp at;
    bool passed;
    const char *signature; /* points into the name; "" if it has none */
};

enum status verification_mark_write(const struct backup_folder *folder, const char *manifest,
                                    tstamp at, bool passed, struct err *err) MRD_CHECKED;
/* Returns false if the name is not that of a mark. */
bool verification_mark_parse(const char *name, struct verification_mark *out);
bool verification_mark_counts(const struct backup_folder *folder, const struct keyring *ring,
                              const struct verification_mark *mark);

#endif
