/*
 * verification_mark.h - the names of the objects in verified/: "MANIFEST.TIME.ok" or ".failed".
 */
#ifndef MRD_RECOVERY_FORMAT_VERIFICATION_MARK_H
#define MRD_RECOVERY_FORMAT_VERIFICATION_MARK_H

#include "recovery/format/folder.h"

struct verification_mark {
    char manifest[BACKUP_NAME_MAX + 1];
    tstamp at;
    bool passed;
};

enum status verification_mark_write(const struct backup_folder *folder, const char *manifest,
                                    tstamp at, bool passed, struct err *err) MRD_CHECKED;
/* Returns false if the name is not that of a mark. */
bool verification_mark_parse(const char *name, struct verification_mark *out);

#endif
