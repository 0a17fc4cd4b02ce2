#include "recovery/format/manifest.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/err_text.h"
#include "base/mutant.h"
#include "recovery/format/container.h"
#include "recovery/format/manifest_int.h"

enum { MANIFEST_BYTES_MAX = 1 << 30 /* stored, and as JSON */, OBJECTS_NAMED_MAX = 3 };

const char *backup_kind_name(enum backup_kind kind)
{
    static const char *const names[] = {"full", "incremental", "latest"};

    return names[kind];
}

/* Reads a number and the hyphen after it. */
static bool parse_number(const char **io_text, int64_t *out)
{
    char *end;

    if (**io_text < '0' || **io_text > '9')
        return false;
    errno = 0;
    *out = strtoll(*io_text, &end, 10);
    *io_text = end + 1;
    return errno == 0 && *end == '-';
}

static bool skip_word(const char **io_text, const char *word)
{
    size_t len = strlen(word);

    if (strncmp(*io_text, word, len) != 0 || (*io_text)[len] != '-')
        return false;
    *io_text += len + 1;
    return true;
}

bool manifest_parse_name(const char *name, struct backup_entry *out)
{
    const char *rest = name;
    int64_t size;

    *out = (struct backup_entry){.name = name, .kind = BACKUP_INCREMENTAL};
    if (!backup_name_is_valid(name) || !parse_number(&rest, &out->to) ||
        !parse_number(&rest, &out->from))
        return false;
    if (skip_word(&rest, "merged"))
        out->merged = true;
    else if (skip_word(&rest, backup_kind_name(BACKUP_FULL)))
        out->kind = BACKUP_FULL;
    else if (skip_word(&rest, backup_kind_name(BACKUP_LATEST)))
        out->kind = BACKUP_LATEST;
    else if (!skip_word(&rest, backup_kind_name(BACKUP_INCREMENTAL)))
        return false;
    if (!parse_number(&rest, &size))
        return false;
    out->size = (uint64_t)size;
    return out->from <= out->to && strlen(rest) == BACKUP_RANDOM_TEXT - 1;
}

bool manifest_covers_all_keys(const struct backup_manifest *m)
{
    static const uint8_t first_key[] = {0x01}; /* smaller keys have no versions (mvcc.h) */
    tstamp left_out_until = m->kind == BACKUP_FULL ? m->to : m->from;
    struct key_span *spans;
    size_t n = m->n_dead;
    bool covers;

    if (m->kind == BACKUP_LATEST)
        return true;
    for (size_t i = 0; i < m->n_files; i++)
        n += m->files[i].n_spans;
    spans = xcalloc(n + 1, sizeof *spans);
    n = 0;
    spans[n++].end = bytes_of(first_key, sizeof first_key);
    for (size_t i = 0; i < m->n_files; i++)
        for (size_t j = 0; j < m->files[i].n_spans; j++)
            spans[n++] = m->files[i].spans[j];
    for (size_t i = 0; i < m->n_dead; i++)
        if (m->dead[i].ts <= left_out_until)
            spans[n++] = m->dead[i].span;
    covers = key_spans_unite(spans, n) == 1 && spans[0].end.len == 0;
    free(spans);
    return covers;
}

static enum status check_file(const struct backup_folder *folder, const struct backup_file *file,
                              struct err *err)
{
    struct stored_file f = stored_file_of(folder, file->region, BACKUP_DATA, file->name);
    uint64_t size = 0;
    enum status st = destination_size(f.at, f.path, &size, err);

    if (MUTATED(manifest_files_unchecked))
        return ST_OK;
    if (st == ST_NOTFOUND) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "backup file \"%s\" was written, but this node does not see it", f.path);
        return err_hint(err,
                        "Destination \"%s\" must be the same storage on all nodes, such as an NFS "
                        "mount or an S3 bucket.",
                        destination_name(folder->destination));
    }
    if (st == ST_OK && size != file->size)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "backup file \"%s\" has %" PRIu64 " bytes, but %" PRIu64 " were written",
                       f.path, size, file->size);
    return st;
}

static enum status store(const struct stored_file *f, struct bytes json, struct err *err)
{
    struct container_writer w = {0};
    struct bytes none = {0};
    struct keyring ring;
    enum status st;

    TRY(stored_file_keys(f, &ring, err));
    container_begin(&w, &ring);
    keyring_fini(&ring);
    for (size_t at = 0; at < json.len; at += BACKUP_BLOCK_BYTES) {
        size_t len = json.len - at < BACKUP_BLOCK_BYTES ? json.len - at : BACKUP_BLOCK_BYTES;

        container_add(&w, bytes_of(json.ptr + at, len), none, none);
    }
    TRY(destination_put(f->at, f->path, container_end(&w, f->name), err));
out:
    container_writer_fini(&w);
    return st;
}

enum status backup_manifest_write(const struct backup_folder *folder, struct backup_manifest *m,
                                  struct arena *mem, struct err *err)
{
    char random[BACKUP_RANDOM_TEXT];
    struct backup_manifest parsed;
    struct stored_file f;
    struct buf json = {0};
    enum status st = ST_OK;

    ASSERT(m->from >= 0 && m->from <= m->to);
    if (!manifest_covers_all_keys(m))
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "the files of the backup do not cover all keys");
    for (size_t i = 0; i < m->n_files; i++)
        if (backup_file_is_stored(&m->files[i]))
            TRY(check_file(folder, &m->files[i], err));
    m->cluster_id = arena_strdup(mem, folder->cluster_id);
    m->name = arena_printf(mem, "%019" PRId64 "-%" PRId64 "-%s-%" PRIu64 "-%s", m->to, m->from,
                           m->merged ? "merged" : backup_kind_name(m->kind),
                           backup_manifest_totals(m).size, backup_random_text(random));
    f = stored_file_of(folder, NULL, BACKUP_MANIFESTS, m->name);
    manifest_to_json(m, &json);
    if (json.len > MANIFEST_BYTES_MAX)
        TRY(err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "the manifest of the backup is larger than %d bytes", MANIFEST_BYTES_MAX));
    TRY(manifest_from_json(&f, buf_bytes(&json), mem, &parsed, err)); /* it must be readable */
    TRY(store(&f, buf_bytes(&json), err));
out:
    buf_fini(&json);
    return st;
}

static enum status fetch_json(const struct stored_file *f, struct buf *json, struct err *err)
{
    struct container c = {0};
    struct buf file = {0};
    enum status st;

    TRY(destination_get(f->at, f->path, 0, MANIFEST_BYTES_MAX, &file, err));
    if (file.len == 0)
        TRY(stored_file_damaged(f, err, "it is empty"));
    TRY(container_open(f, buf_bytes(&file), buf_bytes(&file), file.len, &c, err));
    for (size_t i = 0; i < c.n_blocks && json->len <= MANIFEST_BYTES_MAX; i++)
        TRY(container_read(f, &c, i, bytes_of(file.ptr + c.blocks[i].offset, c.blocks[i].size),
                           json, err));
out:
    container_fini(&c);
    buf_fini(&file);
    return st;
}

enum status backup_manifest_load(const struct backup_folder *folder, const char *name,
                                 struct arena *mem, struct backup_manifest *out, struct err *err)
{
    struct stored_file f = stored_file_of(folder, NULL, BACKUP_MANIFESTS, name);
    struct backup_manifest m;
    struct backup_entry named;
    struct buf json = {0};
    enum status st;

    TRY(fetch_json(&f, &json, err));
    TRY(manifest_from_json(&f, buf_bytes(&json), mem, &m, err));
    if (!manifest_parse_name(name, &named) || named.kind != m.kind || named.from != m.from ||
        named.to != m.to)
        TRY(stored_file_damaged(&f, err, "its contents do not match its name"));
    if (strcmp(m.cluster_id, folder->cluster_id) != 0)
        TRY(stored_file_damaged(&f, err, "it belongs to cluster %s", m.cluster_id));
    if (!manifest_covers_all_keys(&m))
        TRY(stored_file_damaged(&f, err, "its files do not cover all keys"));
    m.name = arena_strdup(mem, name);
    m.merged = named.merged;
    *out = m;
out:
    buf_fini(&json);
    return st;
}

struct backup_totals backup_manifest_totals(const struct backup_manifest *m)
{
    struct backup_totals sum = {0};

    for (size_t i = 0; i < m->n_files; i++) {
        sum.n_files += backup_file_is_stored(&m->files[i]);
        sum.size += m->files[i].size;
        sum.raw_bytes += m->files[i].raw_bytes;
        sum.n_records += m->files[i].n_records;
    }
    return sum;
}

const char *backup_manifest_property(const struct backup_manifest *m, const char *name)
{
    for (size_t i = 0; i < m->n_properties; i++)
        if (strcmp(m->properties[i].name, name) == 0)
            return m->properties[i].value;
    return NULL;
}

void manifest_name_objects(const struct backup_manifest *m, const struct key_span *spans,
                           size_t n_spans, struct err *err)
{
    const char *previous = "";
    struct buf detail = {0};
    size_t n = 0;

    if (err == NULL)
        return;
    buf_printf(&detail, "%s%sThis affects ", err_text(err, ERR_DETAIL),
               err->detail[0] != '\0' ? " " : "");
    for (size_t i = 0; i < m->n_objects; i++) {
        size_t j = 0;

        while (j < n_spans && !key_span_overlaps(m->objects[i].span, spans[j]))
            j++;
        if (j == n_spans || strcmp(previous, m->objects[i].name) == 0)
            continue;
        previous = m->objects[i].name;
        if (++n <= OBJECTS_NAMED_MAX)
            buf_printf(&detail, "%s%s", n > 1 ? ", " : "", previous);
    }
    if (n > OBJECTS_NAMED_MAX)
        buf_printf(&detail, " and %zu more", n - OBJECTS_NAMED_MAX);
    if (n > 0)
        (void)err_detail(err, "%.*s.", (int)detail.len, detail.ptr);
    buf_fini(&detail);
}
