#include "recovery/format/verification_mark.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "recovery/format/stored_file.h"

enum status verification_mark_write(const struct backup_folder *folder, const char *manifest,
                                    tstamp at, bool passed, struct err *err)
{
    char name[BACKUP_NAME_MAX + 32];
    struct stored_file f;

    (void)snprintf(name, sizeof name, "%s.%" PRId64 ".%s", manifest, at, passed ? "ok" : "failed");
    f = stored_file_of(folder, NULL, BACKUP_VERIFIED, name);
    return destination_put(f.at, f.path, bytes_str(""), err);
}

bool verification_mark_parse(const char *name, struct verification_mark *out)
{
    size_t len = strcspn(name, ".");
    char *outcome;

    if (len > BACKUP_NAME_MAX || name[len] == '\0')
        return false;
    memcpy(out->manifest, name, len);
    out->manifest[len] = '\0';
    out->at = strtoll(name + len + 1, &outcome, 10);
    out->passed = strcmp(outcome, ".ok") == 0;
    return out->at > 0 && (out->passed || strcmp(outcome, ".failed") == 0);
}
