#include "recovery/format/verification_mark.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "recovery/format/stored_file.h"

/* The file that holds the mark with this signature, which may be "". */
static struct stored_file file_of(const struct backup_folder *folder, const char *manifest,
                                  tstamp at, bool passed, const char *signature)
{
    char name[BACKUP_NAME_MAX + 32 + KEYRING_SIGNATURE_TEXT];
    struct stored_file f;

    (void)snprintf(name, sizeof name, "%s.%" PRId64 ".%s%s%s", manifest, at,
                   passed ? "ok" : "failed", signature[0] != '\0' ? "." : "", signature);
    f = stored_file_of(folder, NULL, BACKUP_VERIFIED, name);
    f.name = NULL;
    return f;
}

/* The unsigned mark is written too, because release 0.2.0 recognizes no other. */
enum status verification_mark_write(const struct backup_folder *folder, const char *manifest,
                                    tstamp at, bool passed, struct err *err)
{
    struct stored_file plain = file_of(folder, manifest, at, passed, "");
    struct keyring ring = {0};
    enum status st;

    TRY(stored_file_keys(&plain, &ring, err));
    if (ring.n_keys > 0) {
        char signature[KEYRING_SIGNATURE_TEXT];
        struct stored_file f;

        keyring_sign(&ring.keys[0], bytes_str(plain.path), signature);
        f = file_of(folder, manifest, at, passed, signature);
        TRY(destination_put(f.at, f.path, bytes_str(""), err));
    }
    TRY(destination_put(plain.at, plain.path, bytes_str(""), err));
out:
    keyring_fini(&ring);
    return st;
}

static bool parse_outcome(const char *text, const char *outcome, struct verification_mark *out)
{
    size_t len = strlen(outcome);

    if (strncmp(text, outcome, len) != 0)
        return false;
    text += len;
    out->signature = *text == '.' ? text + 1 : text;
    len = strspn(out->signature, "0123456789abcdef");
    return *text == '\0' ||
           (*text == '.' && len == KEYRING_SIGNATURE_TEXT - 1 && out->signature[len] == '\0');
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
    out->passed = parse_outcome(outcome, ".ok", out);
    return out->at > 0 && (out->passed || parse_outcome(outcome, ".failed", out));
}

bool verification_mark_counts(const struct backup_folder *folder, const struct keyring *ring,
                              const struct verification_mark *mark)
{
    struct stored_file plain = file_of(folder, mark->manifest, mark->at, mark->passed, "");

    return ring->admits_unencrypted ||
           keyring_has_signed(ring, bytes_str(plain.path), mark->signature);
}
