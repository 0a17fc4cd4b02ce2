#include "recovery/format/verify.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/sha2.h"
#include "recovery/format/data_block.h"
#include "recovery/format/manifest_int.h"
#include "recovery/format/reader_int.h"
#include "recovery/format/verification_mark.h"
#include "recovery/format/verify_int.h"
#include "storage/mvcc/mvcc_export.h"

static enum status open_whole(const struct stored_file *f, const struct backup_file *file,
                              struct bytes stored, struct container *out, struct err *err)
{
    if (stored.len < file->size || stored.len == 0)
        return stored_file_damaged(f, err, "it is cut short, to %zu of %" PRIu64 " bytes",
                                   stored.len, file->size);
    if (stored.len > file->size)
        return stored_file_damaged(f, err, "it is longer than the %" PRIu64 " bytes written",
                                   file->size);
    return container_open(f, stored, stored, stored.len, out, err);
}

enum status verify_data_file(const struct backup_folder *folder, const struct backup_manifest *m,
                             const struct backup_file *file, struct err *err)
{
    struct stored_file f = stored_file_of(folder, file->region, BACKUP_DATA, file->name);
    struct buf stored = {0}, records = {0};
    uint8_t sha256[BACKUP_SHA256];
    struct container c = {0};
    enum status st;

    TRY(destination_get(f.at, f.path, 0, file->size + 1, &stored, err));
    st = open_whole(&f, file, buf_bytes(&stored), &c, err);
    /* The blocks come before the hash, because their errors say where the damage is. */
    for (size_t i = 0; i < c.n_blocks; i++)
        TRY(data_block_read(&f, m, &c, i,
                            bytes_of(stored.ptr + c.blocks[i].offset, c.blocks[i].size), &records,
                            err));
    if (st == ST_OK) {
        sha2(SHA2_256, buf_bytes(&stored), sha256);
        if (memcmp(sha256, file->sha256, sizeof sha256) != 0)
            st = stored_file_damaged(&f, err, "its SHA-256 differs from the manifest's");
    }
    if (st != ST_OK)
        manifest_name_objects(m, file->spans, file->n_spans, err);
out:
    container_fini(&c);
    buf_fini(&stored);
    buf_fini(&records);
    return st;
}

struct verifier {
    const struct backup_folder *folder;
    const struct backup_verify_options *options;
    struct backup_verification *result;
};

static bool is_selected(const struct verifier *v, const char *region)
{
    return v->options->region == NULL || strcmp(v->options->region, region) == 0;
}

static void report_progress(const struct verifier *v)
{
    if (v->options->progress != NULL)
        v->options->progress(v->options->arg, v->result);
}

/* Notes which backup an error is about, if the error says that data is damaged. */
static enum status blame(const struct verifier *v, const char *name, enum status st,
                         const struct err *err)
{
    if (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_DATA_CORRUPTED) == 0)
        (void)snprintf(v->result->damaged, sizeof v->result->damaged, "%s", name);
    return st;
}

static enum status verify_files(const struct verifier *v, const struct backup_manifest *m,
                                struct err *err)
{
    enum status st = ST_OK;

    for (const struct backup_file *file = m->files; file < m->files + m->n_files; file++) {
        if (!backup_file_is_stored(file) || !is_selected(v, file->region))
            continue;
        st = verify_data_file(v->folder, m, file, err);
        TRY(st == ST_NOTFOUND ? reader_missing_file(v->folder, m, file, err) : st);
        v->result->n_files++;
        v->result->size += file->size;
        report_progress(v);
    }
out:
    return st;
}

static enum status refuse_digest(const struct backup_manifest *m, const struct backup_digest *d,
                                 uint64_t n_rows, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                  "backup \"%s\" does not restore to the state that its digest describes", m->name);
    (void)err_detail(
        err, "In one span the files hold %" PRIu64 " keys, and node %u had %" PRIu64 "%s.", n_rows,
        d->node, d->digest.n_rows, n_rows == d->digest.n_rows ? " with other contents" : "");
    manifest_name_objects(m, &d->span, 1, err);
    return err_hint(err,
                    "The replicas may differ. Run ALTER CLUSTER SCRUB, then take a full backup.");
}

static enum status verify_digest(const struct verifier *v, struct backup_reader *r,
                                 const struct backup_manifest *m, const struct backup_digest *d,
                                 struct err *err)
{
    struct reader_scan_options o = {.span = d->span, .mode = BACKUP_SCAN_LIVE, .t = m->to};
    struct backup_scan *scan = reader_scan_open(r, &o);
    struct mvcc_digest sum = {0};
    struct backup_record record;
    enum status st;

    while ((st = backup_scan_next(scan, &record, err)) == ST_OK)
        mvcc_digest_add_row(&sum, record.key, record.ts, record.value);
    backup_scan_close(scan);
    if (st != ST_NOTFOUND)
        return st;
    if (sum.lo != d->digest.lo || sum.hi != d->digest.hi || sum.n_rows != d->digest.n_rows)
        return refuse_digest(m, d, sum.n_rows, err);
    v->result->n_digests++;
    v->result->n_rows += sum.n_rows;
    report_progress(v);
    return ST_OK;
}

static enum status verify_backup(const struct verifier *v, struct backup_reader *r,
                                 const struct backup_manifest *m, struct err *err)
{
    enum status st;

    TRY(verify_files(v, m, err));
    for (size_t i = 0; i < m->n_digests; i++)
        if (is_selected(v, m->digests[i].region))
            TRY(verify_digest(v, r, m, &m->digests[i], err));
    if (m->n_digests > 0)
        v->result->compared = m->to;
    v->result->n_backups++;
out:
    return blame(v, m->name, st, err);
}

static enum status check_presence(const struct verifier *v, const struct backup_manifest *m,
                                  struct err *err)
{
    enum status st = ST_OK;

    for (const struct backup_file *file = m->files; file < m->files + m->n_files; file++) {
        struct stored_file f;
        uint64_t size = 0;

        if (!backup_file_is_stored(file) || !is_selected(v, file->region))
            continue;
        f = stored_file_of(v->folder, file->region, BACKUP_DATA, file->name);
        st = destination_size(f.at, f.path, &size, err);
        TRY(st == ST_NOTFOUND ? reader_missing_file(v->folder, m, file, err) : st);
        if (size != file->size)
            TRY(stored_file_damaged(&f, err, "its size has changed"));
    }
out:
    return blame(v, m->name, st, err);
}

/* The reader names a damaged manifest only in its message, so find which one it is. */
static void blame_manifest(const struct verifier *v, const struct backup_chain *chain,
                           struct arena *mem)
{
    for (size_t i = 0; i < chain->n_entries && v->result->damaged[0] == '\0'; i++) {
        const char *name = chain->entries[i]->name;
        struct backup_manifest m;
        struct err err;

        (void)blame(v, name, backup_manifest_load(v->folder, name, mem, &m, &err), &err);
    }
}

static tstamp newest_stored(const struct backup_listing *listing)
{
    tstamp newest = 0;

    for (size_t i = 0; i < listing->n_entries; i++)
        if (listing->entries[i].stored > newest)
            newest = listing->entries[i].stored;
    return newest;
}

enum status backup_verify(const struct backup_folder *folder,
                          const struct backup_verify_options *options,
                          struct backup_verification *out, struct err *err)
{
    struct verifier v = {folder, options, out};
    struct backup_reader *r = NULL;
    struct backup_listing listing;
    struct backup_chain chain;
    struct arena mem;
    enum status st;

    *out = (struct backup_verification){.t = options->t};
    arena_init(&mem, 0);
    TRY(backup_list(folder, &mem, &listing, err));
    TRY(backup_chain_at(&listing, options->t, &mem, &chain, err));
    out->t = chain.to;
    out->listed = newest_stored(&listing);
    st = backup_reader_open_chain(folder, &chain, &r, err);
    if (st == ST_REJECT)
        blame_manifest(&v, &chain, &mem);
    for (size_t i = 0; st == ST_OK && i < r->n_manifests; i++)
        st = options->trust_verified && chain.entries[i]->verified != 0
                 ? check_presence(&v, &r->manifests[i], err)
                 : verify_backup(&v, r, &r->manifests[i], err);
out:
    backup_reader_close(r);
    arena_fini(&mem);
    return st;
}

enum status backup_record_verification(const struct backup_folder *folder,
                                       const struct backup_verification *result, tstamp now,
                                       struct err *err)
{
    struct backup_listing listing;
    struct backup_chain chain;
    struct arena mem;
    enum status st;

    if (result->damaged[0] != '\0')
        return verification_mark_write(folder, result->damaged, now, false, err);
    arena_init(&mem, 0);
    TRY(backup_list(folder, &mem, &listing, err));
    TRY(backup_chain_at(&listing, result->t, &mem, &chain, err));
    for (size_t i = 0; i < chain.n_entries; i++)
        if (result->listed == 0 || chain.entries[i]->stored <= result->listed)
            TRY(verification_mark_write(folder, chain.entries[i]->name, now, true, err));
out:
    arena_fini(&mem);
    return st;
}
