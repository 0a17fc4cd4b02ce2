/*
 * manifest_int.h - the names and the JSON of manifests, for the other backup modules.
 */
#ifndef MRD_RECOVERY_FORMAT_MANIFEST_INT_H
#define MRD_RECOVERY_FORMAT_MANIFEST_INT_H

#include "recovery/format/listing.h"
#include "recovery/format/stored_file.h"

/* Reads "TO-FROM-KIND-SIZE-RANDOM" into the fields that it determines. The name is borrowed. */
bool manifest_parse_name(const char *name, struct backup_entry *out);

void manifest_to_json(const struct backup_manifest *m, struct buf *out);
/* XX001 for a malformed document; 0A000 if it requires an unknown feature. */
enum status manifest_from_json(const struct stored_file *f, struct bytes json, struct arena *mem,
                               struct backup_manifest *out, struct err *err) MRD_CHECKED;

/* Checks that the files' spans cover all keys that the backup must hold. */
bool manifest_covers_all_keys(const struct backup_manifest *m);
/* Adds to the detail of an error which of the manifest's objects have keys in the spans. */
void manifest_name_objects(const struct backup_manifest *m, const struct key_span *spans,
                           size_t n_spans, struct err *err);

static inline bool backup_file_is_stored(const struct backup_file *file)
{
    return file->name != NULL && file->name[0] != '\0';
}

#endif
