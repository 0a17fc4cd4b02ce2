#include "recovery/format/fence.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "recovery/format/stored_file.h"

enum { FENCE_BYTES_MAX = 8192 };

static struct stored_file fence_of(const struct backup_folder *folder)
{
    struct stored_file f = {.at = {folder->destination, NULL, folder->cancel}, .name = "fence"};

    (void)snprintf(f.path, sizeof f.path, "%s/%s", folder->cluster_id, f.name);
    return f;
}

static const char *get_text(const json_t *document, const char *field, struct arena *mem)
{
    const char *text = json_string_value(json_object_get(document, field));

    return text != NULL ? arena_strdup(mem, text) : "";
}

static struct backup_fence fence_in(const json_t *document, struct arena *mem)
{
    return (struct backup_fence){.at = json_integer_value(json_object_get(document, "at")),
                                 .restored_to =
                                     json_integer_value(json_object_get(document, "restored_to")),
                                 .reason = get_text(document, "reason", mem),
                                 .successor = get_text(document, "successor", mem)};
}

/* The path is signed too, so that the fence of one cluster cannot be copied to another. */
static struct bytes signed_text(const struct stored_file *f, const json_t *document,
                                struct arena *mem)
{
    struct backup_fence fence = fence_in(document, mem);

    return bytes_str(arena_printf(mem, "%s %" PRId64 " %" PRId64 " %zu %s %s", f->path, fence.at,
                                  fence.restored_to, strlen(fence.reason), fence.reason,
                                  fence.successor));
}

/* Every key signs, because the fenced cluster may not have the newest keys of its successor. */
static enum status sign(const struct stored_file *f, json_t *document, struct arena *mem,
                        struct err *err)
{
    struct bytes text = signed_text(f, document, mem);
    char signature[KEYRING_SIGNATURE_TEXT];
    struct keyring ring;
    json_t *signatures;
    enum status st = stored_file_keys(f, &ring, err);

    if (st != ST_OK || ring.n_keys == 0)
        return st;
    signatures = json_array();
    for (size_t i = 0; i < ring.n_keys; i++) {
        keyring_sign(&ring.keys[i], text, signature);
        json_array_append_new(signatures, json_string(signature));
    }
    json_object_set_new(document, "signatures", signatures);
    keyring_fini(&ring);
    return ST_OK;
}

static enum status check_signatures(const struct stored_file *f, const json_t *document,
                                    struct arena *mem, bool *out_valid, struct err *err)
{
    const json_t *signatures = json_object_get(document, "signatures");
    struct bytes text = signed_text(f, document, mem);
    struct keyring ring;
    enum status st = stored_file_keys(f, &ring, err);

    if (st != ST_OK)
        return st;
    *out_valid = ring.admits_unencrypted;
    for (size_t i = 0; !*out_valid && i < json_array_size(signatures); i++) {
        const char *signature = json_string_value(json_array_get(signatures, i));

        *out_valid = signature != NULL && keyring_has_signed(&ring, text, signature);
    }
    keyring_fini(&ring);
    return ST_OK;
}

/* A promotion that was cancelled after it had written its fence may be repeated to another time. */
static bool is_replaced_by(const struct backup_fence *existing, const struct backup_fence *fence)
{
    return existing->lacks_signature || (fence->successor != NULL && fence->successor[0] != '\0' &&
                                         strcmp(existing->successor, fence->successor) == 0 &&
                                         existing->restored_to != fence->restored_to);
}

enum status backup_fence_write(const struct backup_folder *folder, const struct backup_fence *fence,
                               struct err *err)
{
    struct stored_file f = fence_of(folder);
    struct backup_fence existing;
    json_t *document = NULL;
    char *text = NULL;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = backup_fence_read(folder, &mem, &existing, err);
    if (st == ST_OK ? !is_replaced_by(&existing, fence) : st != ST_NOTFOUND)
        goto out;
    /* json_string() returns NULL for NULL and for invalid UTF-8, and "o*" then omits the field. */
    document = json_pack("{sI sI so* so*}", "at", (json_int_t)fence->at, "restored_to",
                         (json_int_t)fence->restored_to, "reason", json_string(fence->reason),
                         "successor", json_string(fence->successor));
    TRY(sign(&f, document, &mem, err));
    text = json_dumps(document, JSON_INDENT(1));
    ASSERT(text != NULL); /* out of memory */
    TRY(destination_put(f.at, f.path, bytes_str(text), err));
out:
    free(text);
    json_decref(document);
    arena_fini(&mem);
    return st;
}

enum status backup_fence_remove(const struct backup_folder *folder, struct err *err)
{
    struct stored_file f = fence_of(folder);

    return destination_delete(f.at, f.path, err);
}

enum status backup_fence_read(const struct backup_folder *folder, struct arena *mem,
                              struct backup_fence *out, struct err *err)
{
    struct stored_file f = fence_of(folder);
    json_t *document = NULL;
    struct buf text = {0};
    bool valid = false;
    enum status st;

    TRY(destination_get(f.at, f.path, 0, FENCE_BYTES_MAX, &text, err));
    document = json_loadb((const char *)text.ptr, text.len, 0, NULL);
    TRY(check_signatures(&f, document, mem, &valid, err));
    *out = fence_in(document, mem);
    out->lacks_signature = !valid;
out:
    json_decref(document);
    buf_fini(&text);
    return st;
}
