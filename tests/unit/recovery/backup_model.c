#include "tests/unit/recovery/backup_model.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/keyring.h"
#include "storage/mvcc/mvcc_export.h"

enum { EU_FIRST = 100, EU_END = 150, HOT_KEY = 42 };

struct files {
    ARRAY_OF(struct backup_file)
};

void model_expect_ok(enum status st, const struct err *err)
{
    if (st != ST_OK)
        (void)fprintf(stderr, "%s:%d: %s\n%s\n", err->file, err->line, err->msg, err->detail);
    ASSERT(st == ST_OK);
}

const char *model_path(struct model *m, const char *fmt, ...)
{
    char below[400];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(below, sizeof below, fmt, args);
    va_end(args);
    return arena_printf(&m->mem, "%s/%s", m->root, below);
}

void model_write_file(const char *path, struct bytes data)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    ssize_t n = data.len > 0 ? write(fd, data.ptr, data.len) : 0;

    ASSERT(fd >= 0 && n == (ssize_t)data.len);
    (void)close(fd);
}

struct bytes model_read_file(struct model *m, const char *path)
{
    int fd = open(path, O_RDONLY);
    off_t size = lseek(fd, 0, SEEK_END);
    uint8_t *data;
    ssize_t n;

    ASSERT(fd >= 0);
    data = arena_zalloc(&m->mem, size + 1);
    n = pread(fd, data, size, 0);
    ASSERT(n == size);
    (void)close(fd);
    return bytes_of(data, size);
}

/* Every odd key extends the even one before it, as a child row's key does. */
struct bytes model_key(struct model *m, size_t i)
{
    if (i >= MODEL_KEYS)
        return bytes_of(NULL, 0);
    return bytes_str(arena_printf(&m->mem, "k%04zu%s", i / 2, i % 2 != 0 ? "\xff\x01" : ""));
}

static bool is_dead(const struct model *m, struct bytes key, tstamp t)
{
    for (size_t i = 0; i < MODEL_DEAD; i++)
        if (m->dead[i].ts <= t && key_span_contains(m->dead[i].span, key))
            return true;
    return false;
}

static void invent_history(struct model *m)
{
    for (size_t i = 0; i < MODEL_DEAD; i++) {
        size_t first = 160 + rng_below(&m->rng, 100);

        m->dead[i].span = (struct key_span){model_key(m, first), model_key(m, first + 20)};
        m->dead[i].ts = rng_between(&m->rng, 1, MODEL_END);
    }
    for (size_t i = 0; i < MODEL_KEYS; i++) {
        struct bytes key = model_key(m, i);
        int64_t gap = i == HOT_KEY ? 4 : 400;

        for (tstamp ts = MODEL_END + 1; (ts -= rng_between(&m->rng, 1, gap)) > 0;) {
            struct backup_record record = {key, ts, rng_chance(&m->rng, 0.2), {0}};
            int len = rng_chance(&m->rng, 0.02) ? 3000 : (int)rng_below(&m->rng, 40);

            if (!record.tombstone && len > 0)
                record.value = bytes_str(arena_printf(&m->mem, "value%*d", len, (int)ts));
            if (!is_dead(m, key, ts))
                *ARRAY_PUSH(m) = record;
        }
    }
}

void model_configure(struct model *m, const char *key_file)
{
    const char *key =
        key_file != NULL ? arena_printf(&m->mem, " key=%s/%s", m->root, key_file) : "";
    const char *eu = arena_printf(&m->mem, "main %s/eu region=eu%s", m->root, key);
    const char *home = arena_printf(&m->mem, "main %s/home%s", m->root, key);
    struct err err;

    destinations_free(m->destinations);
    m->destinations = destinations_new();
    model_expect_ok(destinations_add(m->destinations, eu, &err), &err);
    model_expect_ok(destinations_add(m->destinations, home, &err), &err);
    m->folder = (struct backup_folder){destinations_at(m->destinations, 0), "c1", NULL};
}

void model_init(struct model *m, uint64_t seed, bool encrypted)
{
    char id[KEYRING_ID_TEXT];
    struct err err;
    bool made;

    *m = (struct model){0};
    arena_init(&m->mem, 0);
    rng_seed(&m->rng, seed);
    /* Thousands of files are synced, which takes no time in memory. */
    (void)snprintf(m->root, sizeof m->root, "%s/mrd-backup-XXXXXX",
                   access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
    made = mkdtemp(m->root) != NULL && mkdir(model_path(m, "home"), 0700) == 0 &&
           mkdir(model_path(m, "eu"), 0700) == 0;
    ASSERT(made);
    model_expect_ok(keyring_create(model_path(m, "key"), "backup", id, &err), &err);
    model_configure(m, encrypted ? "key" : NULL);
    invent_history(m);
}

static int remove_entry(const char *path, const struct stat *info, int type, struct FTW *walk)
{
    (void)info, (void)type, (void)walk;
    return remove(path);
}

void model_fini(struct model *m)
{
    (void)nftw(m->root, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
    destinations_free(m->destinations);
    ARRAY_FINI(m);
    arena_fini(&m->mem);
}

/* Whether a scan of (from, to] returns record i. */
static bool is_visible(const struct model *m, size_t i, tstamp from, tstamp to,
                       enum backup_scan_mode mode)
{
    const struct backup_record *r = &m->items[i];
    bool is_newest = i == 0 || !bytes_eq(r[-1].key, r->key) || r[-1].ts > to;

    if (r->ts <= from || r->ts > to)
        return false;
    return mode == BACKUP_SCAN_ALL ||
           (is_newest && !is_dead(m, r->key, to) && (mode == BACKUP_SCAN_NEWEST || !r->tombstone));
}

static void finish(struct model *m, struct backup_writer *w, struct files *files)
{
    struct err err;

    model_expect_ok(backup_writer_finish(w, &m->mem, ARRAY_PUSH(files), &err), &err);
}

/* Sometimes spreads the versions over two files, with some in both. Sometimes leaves a record
 * after the span, as an export does whose last slice turned out invalid. */
static void export_span(struct model *m, struct backup_writer **writers, struct key_span span,
                        const struct backup_manifest *b, struct files *files)
{
    bool spread = rng_chance(&m->rng, 0.3);

    for (size_t i = 0; i < m->n; i++) {
        uint64_t where = spread ? 1 + rng_below(&m->rng, 3) : 1;

        if (!key_span_contains(span, m->items[i].key) || is_dead(m, m->items[i].key, b->from) ||
            !is_visible(m, i, b->from, b->to, b->from == 0 ? BACKUP_SCAN_LIVE : BACKUP_SCAN_ALL))
            continue;
        for (int w = 0; w < 2; w++)
            if (where & (1U << w))
                backup_writer_add(writers[w], &m->items[i]);
    }
    for (int w = 0; w < 1 + spread; w++) {
        backup_writer_cover(writers[w], span);
        if (span.end.len > 0 && rng_chance(&m->rng, 0.2)) {
            backup_writer_add(writers[w],
                              &(struct backup_record){span.end, b->to, false, span.end});
            finish(m, writers[w], files);
        } else if (backup_writer_is_full(writers[w])) {
            finish(m, writers[w], files);
        }
    }
}

static struct backup_digest digest_of(struct model *m, size_t first, size_t end, tstamp t)
{
    struct backup_digest d = {.span = {model_key(m, first), model_key(m, end)},
                              .region = first == EU_FIRST ? "eu" : ""};

    for (size_t i = 0; i < m->n; i++)
        if (key_span_contains(d.span, m->items[i].key) && is_visible(m, i, 0, t, BACKUP_SCAN_LIVE))
            mvcc_digest_add_row(&d.digest, m->items[i].key, m->items[i].ts, m->items[i].value);
    return d;
}

struct backup_manifest model_backup(struct model *m, tstamp from, tstamp to, bool with_digests)
{
    struct backup_digest digests[] = {digest_of(m, 0, EU_FIRST, to),
                                      digest_of(m, EU_FIRST, EU_END, to),
                                      digest_of(m, EU_END, MODEL_KEYS, to)};
    struct backup_object object = {.name = "table t"};
    struct backup_dead_span dead[MODEL_DEAD];
    struct backup_manifest b = {.cluster_version = m->cluster_version,
                                .kind = from == 0 ? BACKUP_FULL : BACKUP_INCREMENTAL,
                                .from = from,
                                .to = to,
                                .dead = dead,
                                .digests = digests,
                                .n_digests = with_digests ? 3 : 0,
                                .objects = &object,
                                .n_objects = 1};
    struct backup_writer *writers[4]; /* two for each entry */
    struct files files = {0};
    struct err err;

    for (int w = 0; w < 4; w++) {
        model_expect_ok(backup_writer_open(&m->folder, w < 2 ? "" : "eu", &writers[w], &err), &err);
        backup_writer_set_sizes(writers[w], 500, 2000);
    }
    for (size_t first = 0; first < MODEL_KEYS; first += EU_END - EU_FIRST) {
        struct key_span span = {first == 0 ? bytes_of(NULL, 0) : model_key(m, first),
                                model_key(m, first + EU_END - EU_FIRST)};

        export_span(m, first == EU_FIRST ? writers + 2 : writers, span, &b, &files);
    }
    for (int w = 0; w < 4; w++) {
        finish(m, writers[w], &files);
        backup_writer_close(writers[w]);
    }
    for (size_t i = 0; i < MODEL_DEAD; i++)
        if (m->dead[i].ts > from && m->dead[i].ts <= to)
            dead[b.n_dead++] = m->dead[i];
    b.files = files.items;
    b.n_files = files.n;
    model_expect_ok(backup_manifest_write(&m->folder, &b, &m->mem, &err), &err);
    model_expect_ok(backup_manifest_load(&m->folder, b.name, &m->mem, &b, &err), &err);
    ARRAY_FINI(&files);
    return b;
}

/* Returns the scan's error, and whether all records before it were right. */
static enum status compare(struct model *m, struct backup_reader *r, tstamp from,
                           struct key_span span, enum backup_scan_mode mode, bool *out_equal,
                           struct err *err)
{
    struct backup_scan *scan = backup_scan_open(r, span, mode);
    struct backup_record got;
    enum status st = ST_OK;

    *out_equal = true;
    for (size_t i = 0; i <= m->n && st == ST_OK && *out_equal; i++) {
        const struct backup_record *want = &m->items[i];

        if (i < m->n && !(key_span_contains(span, want->key) &&
                          is_visible(m, i, from, backup_reader_time(r), mode)))
            continue;
        st = backup_scan_next(scan, &got, err);
        if (st == ST_OK)
            *out_equal = i < m->n && bytes_eq(got.key, want->key) && got.ts == want->ts &&
                         got.tombstone == want->tombstone && bytes_eq(got.value, want->value);
        else if (st == ST_NOTFOUND)
            *out_equal = i == m->n;
    }
    backup_scan_close(scan);
    return st == ST_NOTFOUND ? ST_OK : st;
}

const char *model_compare(struct model *m, struct backup_reader *r, tstamp from,
                          struct key_span span, enum backup_scan_mode mode)
{
    struct err err;
    bool equal;

    model_expect_ok(compare(m, r, from, span, mode, &equal, &err), &err);
    return equal ? NULL
                 : arena_printf(&m->mem, "a scan in mode %d of (%d, %d] differs", mode, (int)from,
                                (int)backup_reader_time(r));
}

enum status model_restore(struct model *m, tstamp t, struct err *err)
{
    struct backup_reader *r = NULL;
    bool equal = true;
    enum status st = backup_reader_open(&m->folder, t, &r, err);

    if (st == ST_OK)
        st = compare(m, r, 0, (struct key_span){0}, BACKUP_SCAN_LIVE, &equal, err);
    ASSERT(equal);
    backup_reader_close(r);
    return st;
}
