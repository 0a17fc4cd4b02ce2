/*
 * meridian_listing URL NAMESPACE MEMBER - keeps a local listing in step with a namespace.
 *
 * It starts a watch, loads a snapshot at the watch's timestamp, and then applies the changes. It
 * prints the listing after each transaction, for as long as MEMBER has access. That is checked for
 * every event, which the cache makes nearly free. After a schema change it starts over. The tables:
 *
 *     CREATE TABLE files (ns BIGINT, id BIGINT, name TEXT, PRIMARY KEY (ns, id))
 *         WITH (changes = on);
 *     CREATE TABLE members (ns BIGINT, member TEXT, PRIMARY KEY (ns, member))
 *         WITH (cache_lease = '1s');
 */
#include <meridian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct file {
    int64_t id;
    char *row; /* as JSON */
    struct file *next;
};

struct listing {
    struct mrd_value ns;
    struct file *files; /* by id */
    int64_t watch_id;
};

static _Noreturn void fail(const char *message)
{
    (void)fprintf(stderr, "%s\n", message);
    exit(1);
}

/* Replaces a file's row, or removes the file if `row` is NULL. */
static void put(struct listing *l, int64_t id, const char *row)
{
    struct file **at = &l->files, *f;

    while (*at != NULL && (*at)->id < id)
        at = &(*at)->next;
    if ((f = *at) != NULL && f->id == id) {
        *at = f->next;
        free(f->row);
        free(f);
    }
    if (row == NULL)
        return;
    if ((f = malloc(sizeof *f)) == NULL || (f->row = strdup(row)) == NULL)
        fail("out of memory");
    f->id = id;
    f->next = *at;
    *at = f;
}

static void clear(struct listing *l)
{
    while (l->files != NULL)
        put(l, l->files->id, NULL);
}

static void print(const struct listing *l)
{
    for (const struct file *f = l->files; f != NULL; f = f->next)
        (void)puts(f->row);
    (void)puts("--");
    (void)fflush(stdout);
}

static enum mrd_status read_files(struct mrd_conn *c, void *arg)
{
    const char *sql = "SELECT id, meridian.to_watch_json(f) FROM public.files f"
                      " WHERE ns = $1 ORDER BY id DESC";
    struct listing *l = arg;
    struct mrd_rows *rows = NULL;
    enum mrd_status st = mrd_query_values(c, sql, &l->ns, 1, &rows);

    clear(l);
    while (st == MRD_OK && mrd_next(rows) == MRD_OK)
        put(l, mrd_get_int64(rows, 0), mrd_get_text(rows, 1));
    mrd_rows_close(rows);
    return st;
}

/* The watch delivers exactly the commits after its token, so the two leave no gap. */
static void load_snapshot(const char *url, const char *token, struct listing *l)
{
    struct mrd_txn_options at_token = {.read_only = true, .as_of_ns = strtoll(token, NULL, 10)};
    struct mrd_error err;
    struct mrd_conn *c;

    if (mrd_connect(url, &c, &err) != MRD_OK)
        fail(err.message);
    if (mrd_transaction(c, &at_token, read_files, l) != MRD_OK)
        fail(mrd_error(c)->message);
    mrd_close(c);
}

static void start(const char *url, struct mrd_watch *watch, struct listing *l)
{
    if (mrd_watch_add(watch, "public.files", &l->ns, 1, NULL, &l->watch_id) != MRD_OK)
        fail(mrd_watch_error(watch)->message);
    load_snapshot(url, mrd_watch_token(watch, l->watch_id), l);
}

/* Never stale: once the removal of a member has been acknowledged, this returns false. */
static bool has_access(struct mrd_cache *cache, const struct listing *l, const char *member)
{
    const char *sql = "SELECT FROM members WHERE ns = $1 AND member = $2";
    const struct mrd_value key[] = {l->ns, mrd_text(member)};
    struct mrd_error err;
    struct mrd_rows *rows;
    bool found;

    if (mrd_cache_query(cache, sql, key, 2, &rows, &err) != MRD_OK)
        fail(err.message);
    found = mrd_count(rows) > 0;
    mrd_rows_close(rows);
    return found;
}

static void apply(struct listing *l, const struct mrd_change *c)
{
    if (c->table == NULL || strcmp(c->table, "public.files") != 0)
        return; /* a watch includes the table's interleaved children */
    if (c->op == MRD_CHANGE_TRUNCATE)
        clear(l);
    else if (c->op == MRD_CHANGE_INSERT || c->op == MRD_CHANGE_UPDATE || c->op == MRD_CHANGE_DELETE)
        put(l, strtoll(strchr(c->key, ',') + 1, NULL, 10), c->new_row); /* the key is [ns, id] */
}

int main(int argc, char **argv)
{
    struct listing l = {0};
    struct mrd_error err;
    struct mrd_cache *cache;
    struct mrd_watch *watch;
    bool is_new = true; /* the listing is complete, and has not been printed */

    if (argc != 4)
        fail("usage: meridian_listing URL NAMESPACE MEMBER");
    l.ns = mrd_int64(strtoll(argv[2], NULL, 10));
    if (mrd_cache_open(argv[1], &cache, &err) != MRD_OK ||
        mrd_watch_open(argv[1], &watch, &err) != MRD_OK)
        fail(err.message);
    start(argv[1], watch, &l);
    while (has_access(cache, &l, argv[3])) {
        const struct mrd_change *change;
        enum mrd_status st;

        if (is_new)
            print(&l);
        is_new = false;
        st = mrd_watch_next(watch, 1000, &change);
        if (st == MRD_DONE || st == MRD_LOST) /* the next call reconnects and resumes */
            continue;
        if (st != MRD_OK || change->op == MRD_CHANGE_FAILED)
            fail(mrd_watch_error(watch)->message);
        is_new = change->op == MRD_CHANGE_COMMIT || change->op == MRD_CHANGE_SCHEMA;
        if (change->op == MRD_CHANGE_SCHEMA) { /* all rows may look different now */
            mrd_watch_remove(watch, l.watch_id);
            start(argv[1], watch, &l);
        } else {
            apply(&l, change);
        }
    }
    (void)puts("no access");
    clear(&l);
    mrd_watch_close(watch);
    mrd_cache_close(cache);
    return 0;
}
