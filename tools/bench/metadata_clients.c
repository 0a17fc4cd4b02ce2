/* The operations of bench metadata, whose clients share one pool. */
#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/check.h"
#include "tools/bench/metadata_int.h"

enum {
    LIST_ROWS = 50,
    TAIL_BACK_MAX = 10,
    FILE_BYTES_MAX = 5000000,
    NEW_FILES_PART = 4 /* commits also create files, up to so small a part of the loaded ones */
};

enum op { OP_COMMIT, OP_LIST, OP_GET, OP_TAIL, OPS };

enum statement { LOCK_HEAD, MOVE_HEAD, PUT_FILE, ADD_ENTRY, LIST, GET, HEAD, ENTRIES, STATEMENTS };

/* The first parameter of each is the namespace. */
static const char *const texts[STATEMENTS] = {
    [LOCK_HEAD] = "SELECT journal_seq + 1 FROM meta_namespaces WHERE ns_id = $1 FOR UPDATE",
    [MOVE_HEAD] = "UPDATE meta_namespaces SET journal_seq = $2, used_bytes = used_bytes + $3 "
                  "WHERE ns_id = $1",
    [PUT_FILE] =
        "INSERT INTO meta_files (ns_id, rev, size, file_id, mtime, parent, name, deleted) "
        "VALUES ($1, $2, $3, $4, $5, $6, $7, 0) ON CONFLICT (ns_id, file_id) DO UPDATE "
        "SET size = EXCLUDED.size, rev = EXCLUDED.rev, mtime = EXCLUDED.mtime, deleted = 0",
    [ADD_ENTRY] = "INSERT INTO meta_journal (ns_id, seq, rev, size, file_id, mtime, op) "
                  "VALUES ($1, $2, $2, $3, $4, $5, 1)",
    [LIST] = "SELECT file_id, name, size, rev, mtime, deleted FROM meta_files "
             "WHERE ns_id = $1 AND parent = $2 ORDER BY name LIMIT 50",
    [GET] = "SELECT parent, name, size, rev, mtime, deleted FROM meta_files "
            "WHERE ns_id = $1 AND file_id = $2",
    [HEAD] = "SELECT journal_seq FROM meta_namespaces WHERE ns_id = $1",
    [ENTRIES] = "SELECT seq, file_id, op, rev, size, mtime FROM meta_journal "
                "WHERE ns_id = $1 AND seq > $2 ORDER BY seq LIMIT 100",
};

static const struct mix_op ops[OPS] = {[OP_COMMIT] = {"commit", 20},
                                       [OP_LIST] = {"list", 40},
                                       [OP_GET] = {"get", 30},
                                       [OP_TAIL] = {"tail", 10}};

struct crowd {
    const struct metadata_bench *b;
    struct mrd_pool *pool;
    struct mrd_pool_stmt *stmts[STATEMENTS];
    struct zipf zipf;
    _Atomic int64_t n_commits;
    int64_t n_warm_hints;
};

/* A client during one operation. */
struct client {
    struct crowd *crowd;
    struct mix_client *mix;
    int64_t ns_id;
    bool has_tried;
};

static int64_t pick(struct client *cl, int64_t n)
{
    return 1 + (int64_t)rng_below(&cl->mix->rng, (uint64_t)n);
}

static enum mrd_status acquire(struct client *cl, enum statement route,
                               const struct mrd_value *values, size_t n, struct mrd_conn **out)
{
    struct crowd *cr = cl->crowd;

    return mrd_pool_acquire(cr->pool, cr->b->no_routing ? NULL : cr->stmts[route], values, n, out,
                            &cl->mix->error);
}

static enum mrd_status release(struct client *cl, struct mrd_conn *c, enum mrd_status st)
{
    if (st != MRD_OK)
        cl->mix->error = *mrd_error(c);
    mrd_pool_release(c);
    return st;
}

/* Runs a statement that must return at least n_rows. *out_first (or NULL) is its first value. */
static enum mrd_status run_on(struct client *cl, struct mrd_conn *c, enum statement which,
                              const struct mrd_value *values, size_t n, int64_t n_rows,
                              int64_t *out_first)
{
    struct mrd_stmt *stmt = mrd_pool_stmt_on(cl->crowd->stmts[which], c);
    struct mrd_rows *rows = NULL;
    enum mrd_status st;

    ASSERT(stmt != NULL); /* or memory is short, which ends the process */
    st = mrd_stmt_query(stmt, values, n, &rows);
    if (st == MRD_OK && mrd_affected(rows) < n_rows) {
        cl->mix->flaw = "a loaded row is missing";
        st = MRD_ERROR;
    }
    if (st == MRD_OK && out_first != NULL && mrd_next(rows) == MRD_OK)
        *out_first = mrd_get_int64(rows, 0);
    mrd_rows_close(rows);
    return st;
}

/* `second` is the second parameter, if the statement has one. */
static enum mrd_status read_rows(struct client *cl, enum statement which, int64_t second,
                                 int64_t n_rows, int64_t *out_first)
{
    const struct mrd_value values[] = {mrd_int64(cl->ns_id), mrd_int64(second)};
    size_t n = which == HEAD ? 1 : 2;
    struct mrd_conn *c;
    enum mrd_status st = acquire(cl, which, values, n, &c);

    return st == MRD_OK ? release(cl, c, run_on(cl, c, which, values, n, n_rows, out_first)) : st;
}

static enum mrd_status write_file(struct mrd_conn *c, void *arg)
{
    struct client *cl = arg;
    int64_t n_files = cl->crowd->b->n_files, seq = 0;
    int64_t file = METADATA_DIRECTORIES + pick(cl, n_files + n_files / NEW_FILES_PART);
    char name[48];
    struct mrd_value values[] = {mrd_int64(cl->ns_id),
                                 mrd_null(), /* the journal's next position */
                                 mrd_int64(pick(cl, FILE_BYTES_MAX)),
                                 mrd_int64(file),
                                 mrd_int64(mono_now() / NS_PER_US),
                                 mrd_int64(1 + file % METADATA_DIRECTORIES),
                                 mrd_null()};
    enum mrd_status st = run_on(cl, c, LOCK_HEAD, values, 1, 1, &seq);

    cl->mix->n_retries += cl->has_tried;
    cl->has_tried = true;
    (void)snprintf(name, sizeof name, "document-committed-%" PRId64 ".dat", file);
    values[1] = mrd_int64(seq);
    values[6] = mrd_text(name);
    if (st == MRD_OK)
        st = run_on(cl, c, MOVE_HEAD, values, 3, 1, NULL);
    if (st == MRD_OK)
        st = run_on(cl, c, PUT_FILE, values, 7, 1, NULL);
    return st == MRD_OK ? run_on(cl, c, ADD_ENTRY, values, 5, 1, NULL) : st;
}

static enum mrd_status commit_file(struct client *cl)
{
    struct mrd_value ns = mrd_int64(cl->ns_id);
    struct mrd_conn *c;
    enum mrd_status st = acquire(cl, LOCK_HEAD, &ns, 1, &c);

    if (st == MRD_OK)
        st = release(cl, c, mrd_transaction(c, NULL, write_file, cl));
    cl->crowd->n_commits += st == MRD_OK;
    return st;
}

static enum mrd_status tail_journal(struct client *cl)
{
    int64_t head = 0, back = pick(cl, TAIL_BACK_MAX + 1) - 1;
    enum mrd_status st = read_rows(cl, HEAD, 0, 1, &head);

    return st == MRD_OK ? read_rows(cl, ENTRIES, head - back, back, NULL) : st;
}

static enum mrd_status operate(void *arg, struct mix_client *client, unsigned op)
{
    struct crowd *cr = arg;
    struct client cl = {.crowd = cr, .mix = client};
    int64_t n_files = cr->b->n_files, n_listed = n_files / METADATA_DIRECTORIES;

    cl.ns_id = cr->b->users == BENCH_ZIPFIAN ? zipf_next(&cr->zipf, &client->rng)
                                             : pick(&cl, cr->b->n_namespaces);
    if (op == OP_COMMIT)
        return commit_file(&cl);
    if (op == OP_LIST)
        return read_rows(&cl, LIST, pick(&cl, METADATA_DIRECTORIES),
                         n_listed < LIST_ROWS ? n_listed : LIST_ROWS, NULL);
    if (op == OP_GET)
        return read_rows(&cl, GET, METADATA_DIRECTORIES + pick(&cl, n_files), 1, NULL);
    return tail_journal(&cl);
}

static void note_warm_hints(void *arg)
{
    struct crowd *cr = arg;

    cr->n_warm_hints = mrd_pool_stat(cr->pool, MRD_POOL_HINTS);
}

static bool run_and_report(struct crowd *cr)
{
    const struct metadata_bench *b = cr->b;
    const struct mix m = {.ops = ops,
                          .n_ops = OPS,
                          .n_clients = b->n_clients,
                          .run_ns = b->run_ns,
                          .warmup_ns = b->warmup_ns,
                          .pids = b->pids,
                          .n_pids = b->n_pids,
                          .operate = operate,
                          .on_measuring = note_warm_hints,
                          .arg = cr};
    struct mix_result *r = xcalloc(1, sizeof *r);
    bool ok = mix_run(&m, r);

    if (ok) {
        ok = mix_print_latencies(&m, r) && r->n_errors == 0;
        (void)printf("\n%" PRId64 " operations, %" PRId64 " retries, %" PRId64 " statements away "
                     "from their leader, %" PRId64 " errors\n",
                     r->n_measured, r->n_retries,
                     mrd_pool_stat(cr->pool, MRD_POOL_HINTS) - cr->n_warm_hints, r->n_errors);
        mix_print_costs(&m, r);
    }
    free(r);
    return ok;
}

bool metadata_run(const struct metadata_bench *b, int64_t *out_n_commits)
{
    struct crowd cr = {.b = b, .pool = bench_open_pool(b->where, (int)b->n_clients)};
    struct mrd_error err;
    bool ok = cr.pool != NULL;

    zipf_init(&cr.zipf, b->n_namespaces);
    for (int i = 0; ok && i < STATEMENTS; i++)
        ok = mrd_pool_prepare(cr.pool, texts[i], &cr.stmts[i], &err) == MRD_OK ||
             bench_failed("%s", err.message);
    ok = ok && run_and_report(&cr);
    *out_n_commits = cr.n_commits;
    mrd_pool_close(cr.pool);
    return ok;
}
