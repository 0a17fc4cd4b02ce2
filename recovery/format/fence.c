#include "recovery/format/fence.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"

enum { FENCE_BYTES_MAX = 4096 };

struct fence_file {
    struct destination_ref at;
    char path[DESTINATION_PATH_MAX + 2];
};

static struct fence_file fence_of(const struct backup_folder *folder)
{
    struct fence_file f = {.at = {folder->destination, NULL, folder->cancel}};

    (void)snprintf(f.path, sizeof f.path, "%s/fence", folder->cluster_id);
    return f;
}

enum status backup_fence_write(const struct backup_folder *folder, const struct backup_fence *fence,
                               struct err *err)
{
    struct fence_file f = fence_of(folder);
    json_t *document;
    uint64_t size;
    char *text;
    enum status st = destination_size(f.at, f.path, &size, err);

    if (st != ST_NOTFOUND)
        return st;
    /* json_string() returns NULL for NULL and for invalid UTF-8, and "o*" then omits the field. */
    document = json_pack("{sI sI so* so*}", "at", (json_int_t)fence->at, "restored_to",
                         (json_int_t)fence->restored_to, "reason", json_string(fence->reason),
                         "successor", json_string(fence->successor));
    text = json_dumps(document, JSON_INDENT(1));
    ASSERT(text != NULL); /* out of memory */
    st = destination_put(f.at, f.path, bytes_str(text), err);
    free(text);
    json_decref(document);
    return st;
}

static const char *get_text(const json_t *document, const char *field, struct arena *mem)
{
    const char *text = json_string_value(json_object_get(document, field));

    return text != NULL ? arena_strdup(mem, text) : "";
}

enum status backup_fence_read(const struct backup_folder *folder, struct arena *mem,
                              struct backup_fence *out, struct err *err)
{
    struct fence_file f = fence_of(folder);
    json_t *document = NULL;
    struct buf text = {0};
    enum status st;

    TRY(destination_get(f.at, f.path, 0, FENCE_BYTES_MAX, &text, err));
    document = json_loadb((const char *)text.ptr, text.len, 0, NULL);
    *out = (struct backup_fence){.at = json_integer_value(json_object_get(document, "at")),
                                 .restored_to =
                                     json_integer_value(json_object_get(document, "restored_to")),
                                 .reason = get_text(document, "reason", mem),
                                 .successor = get_text(document, "successor", mem)};
out:
    json_decref(document);
    buf_fini(&text);
    return st;
}
