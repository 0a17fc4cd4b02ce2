#include "tools/import/follow/changes.h"

#include "base/check.h"
#include "base/clock.h"
#include "tools/import/text.h"

struct writing {
    const struct shard *shard;
    struct mrd_conn *conn;
    const struct changes *changes;
    enum changes_part part;
};

void changes_fini(struct changes *c)
{
    arena_fini(&c->mem);
    ARRAY_FINI(&c->list);
}

bool changes_are_full(const struct changes *c)
{
    return c->list.n + 2 > CHANGES_MAX || c->mem.used >= CHUNK_BYTES_MAX;
}

/* A batch ends when it is half full, so that its last transaction usually fits. */
bool changes_are_due(const struct changes *c, int64_t committed_ns, bool is_dirty)
{
    int64_t age_ms = (mono_now() - committed_ns) / NS_PER_MS;

    return c->list.n >= CHANGES_MAX / 2 || c->mem.used >= CHUNK_BYTES_MAX / 2 ||
           age_ms >= (is_dirty ? CHANGES_BATCH_MS : CHANGES_IDLE_MS);
}

static uint64_t hash_of(const struct followed_table *t, const char **record)
{
    return record_hash_key(t, record) + (uintptr_t)t / sizeof *t;
}

/* All records of one run come from the log, or all from a query, so a key has one spelling. */
static bool same_row(const struct change *a, const struct change *b)
{
    for (size_t i = 0; a->table == b->table && i < a->table->n_key; i++)
        if (!same_text(a->record[a->table->key[i]], b->record[a->table->key[i]]))
            return false;
    return a->table == b->table;
}

/* Returns the slot of the row's change, or the empty one that it would get. */
static size_t find_slot(const struct changes *c, const struct change *change)
{
    size_t slot = change->hash % CHANGES_SLOTS;

    while (c->slots[slot] != 0 && !same_row(&c->list.items[c->slots[slot] - 1], change))
        slot = (slot + 1) % CHANGES_SLOTS;
    return slot;
}

const struct change *changes_find(const struct changes *c, const struct followed_table *t,
                                  const char **key)
{
    size_t slot =
        find_slot(c, &(struct change){.table = t, .record = key, .hash = hash_of(t, key)});

    return c->slots[slot] != 0 ? &c->list.items[c->slots[slot] - 1] : NULL;
}

void changes_add(struct changes *c, struct change change)
{
    size_t slot;

    change.hash = hash_of(change.table, change.record);
    slot = find_slot(c, &change);
    if (c->slots[slot] != 0) {
        struct change *earlier = &c->list.items[c->slots[slot] - 1];

        change.may_exist = earlier->may_exist;
        *earlier = change;
        return;
    }
    ASSERT(c->list.n < CHANGES_MAX);
    *ARRAY_PUSH(&c->list) = change;
    c->slots[slot] = (uint16_t)c->list.n;
}

static int compare_tables(const void *left, const void *right)
{
    const struct change *a = left, *b = right;

    return (a->table > b->table) - (a->table < b->table);
}

static bool ends_table(const struct changes *c, size_t i)
{
    return i + 1 == c->list.n || c->list.items[i + 1].table != c->list.items[i].table;
}

void changes_clear(struct changes *c)
{
    c->list.n = 0;
    memset(c->slots, 0, sizeof c->slots);
    arena_reset(&c->mem);
}

static bool is_in(const struct change *change, enum changes_part part)
{
    return (part & (change->is_late ? CHANGES_LATE : CHANGES_EARLY)) != 0;
}

static bool is_copied(const struct change *change, enum changes_part part)
{
    return is_in(change, part) && !change->is_deleted;
}

static enum status visit_keys(struct changes *c, enum changes_part part, bool only_existing,
                              changes_visitor visit, void *arg, struct err *err)
{
    const char **chunk[CHUNK_ROWS_MAX];
    enum status st = ST_OK;
    size_t n = 0;

    if (c->list.n > 0)
        qsort(c->list.items, c->list.n, sizeof *c->list.items, compare_tables);
    for (size_t i = 0; st == ST_OK && i < c->list.n; i++) {
        const struct change *change = &c->list.items[i];

        if (is_in(change, part) && (change->may_exist || !only_existing))
            chunk[n++] = change->record;
        if (n > 0 && (n == CHUNK_ROWS_MAX || ends_table(c, i))) {
            st = visit(arg, change->table, chunk, n, err);
            n = 0;
        }
    }
    return st;
}

enum status changes_visit(struct changes *c, changes_visitor visit, void *arg, struct err *err)
{
    enum status st = visit_keys(c, CHANGES_ALL, false, visit, arg, err);

    changes_clear(c);
    return st;
}

static enum status delete_rows(void *arg, const struct followed_table *t, const char ***records,
                               size_t n, struct err *err)
{
    const struct writing *w = arg;
    struct buf condition = {0};
    enum status st;

    record_put_destination_keys(&condition, t, records, n);
    st = destination_run(w->conn, err, "DELETE FROM %s WHERE %s", t->target->sql_name,
                         text_of(&condition));
    buf_fini(&condition);
    return destination_hide_values(st, err);
}

static long read_lines(void *arg, char *into, size_t size)
{
    struct rd *lines = arg;
    size_t n = rd_left(lines) < size ? rd_left(lines) : size;

    memcpy(into, rd_take(lines, n), n);
    return (long)n;
}

/* Names the row of the COPY that has failed. Its lines are the changes from `first` on. */
static void name_failed_row(const struct writing *w, const struct change *first, struct err *err)
{
    static const char word[] = ", line ";
    const struct changes *c = w->changes;
    const char *at = strstr(mrd_error(w->conn)->context, word);
    long n = at != NULL ? strtol(at + strlen(word), NULL, 10) : 0;
    struct arena mem;

    arena_init(&mem, 0);
    for (const struct change *row = first; n > 0 && row < c->list.items + c->list.n; row++)
        if (is_copied(row, w->part) && --n == 0 && row->table == first->table)
            (void)err_detail(err, "Its key is %s.", record_key_text(row->table, row->record, &mem));
    arena_fini(&mem);
}

static enum status copy_lines(const struct writing *w, const struct change *first,
                              struct bytes text, struct err *err)
{
    const struct followed_table *t = first->table;
    struct rd lines = rd_of(text);
    const struct mrd_copy io = {.read = read_lines, .arg = &lines};
    enum status st =
        destination_status(w->conn, mrd_copy(w->conn, t->target->copy_sql, &io, NULL), err);
    const char *sqlstate = err->sqlstate;

    if (st != ST_REJECT)
        return st;
    (void)destination_hide_values(st, err);
    name_failed_row(w, first, err);
    (void)err_context(err, "table %s", t->target->name);
    if (strcmp(sqlstate, SQLSTATE_UNIQUE_VIOLATION) == 0 && w->shard->options->shard_by != NULL)
        return err_hint(err, "Two sources have the same key, or --shard-by is wrong for a row.");
    return err_hint(err,
                    "Change the table in Meridian; or correct the row at the source, and "
                    "follow with --recopy %s.",
                    t->definition->name);
}

enum status changes_write_on(struct changes *c, enum changes_part part, const struct shard *s,
                             struct mrd_conn *conn, struct err *err)
{
    struct writing w = {s, conn, c, part};
    const struct change *first = NULL;
    struct buf lines = {0};
    enum status st;

    TRY(visit_keys(c, part, true, delete_rows, &w, err));
    for (size_t i = 0; i < c->list.n; i++) {
        const struct change *change = &c->list.items[i];

        if (lines.len == 0)
            first = change;
        if (is_copied(change, part))
            record_put_copy_line(&lines, change->table, change->record);
        if (lines.len > 0 && ends_table(c, i)) {
            TRY(copy_lines(&w, first, buf_bytes(&lines), err));
            buf_reset(&lines);
        }
    }
out:
    buf_fini(&lines);
    return st;
}

enum status changes_write(struct changes *c, struct shard *s, struct err *err)
{
    enum status st;

    if (c->list.n == 0)
        return ST_OK;
    TRY(shard_begin(s, err));
    TRY(changes_write_on(c, CHANGES_ALL, s, s->destination, err));
out:
    changes_clear(c);
    return st;
}
