/*
 * Rows that expire (WITH (ttl = ..., ttl_column = ...)): one job for all such tables. It reads each of them in the order of its primary
 * key, some thousand rows a slice, by snapshots that wait for nobody, and deletes what is due by statements of an ordinary session: so
 * indexes, constraints and children are looked after as ever. A row that others still refer to stays until they are gone.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "sql/catalog/roles.h"
#include "sql/parse/deparse.h"
#include "sql/session/session_int.h"
#include "sql/types/cast.h"

enum {
    LOOK_ROWS = 10000, /* that one statement reads at most */
    LOOK_LEAST = 100,
    DELETE_ROWS = 256, /* that one statement deletes at most */
    PAUSE_MIN_S = 2,
    PAUSE_MAX_S = 600,
    /* A table is looked at ten times in its ttl, and the job rests ten times as long as it works. */
    PARTS = 10
};

static const char expire_kind[] = "row expiry";

/* Where the job is: in job.at. */
struct place {
    uint32_t table;  /* 0: a pass begins */
    tstamp began;    /* the pass */
    const char *key; /* the last row that it has looked at, as ('1', 'x'); "": none yet */
};

struct look {
    struct sql_database *db;
    struct job_slice *slice;
    struct session *session;
    const struct table *t;
    const struct catalog *catalog; /* that has it */
    const char *database;          /* the table's */
    const struct index *key;
    const char **due; /* keys */
    size_t n_due, n_rows;
    const char *last; /* key of the last row */
    uint64_t n_deleted;
};

static struct place place_of(const struct job_slice *s)
{
    struct rd r = rd_of(s->job.at);
    struct place p = {.key = ""};
    struct bytes key;

    if (s->job.at.len == 0)
        return p;
    p.table = (uint32_t)rd_varint(&r);
    p.began = (tstamp)rd_varint(&r);
    key = rd_bytes(&r);
    if (r.bad)
        return (struct place){.key = ""};
    p.key = arena_strndup(s->mem, (const char *)key.ptr, key.len);
    return p;
}

static void put_place(struct job_slice *s, const struct place *p)
{
    struct buf at = {0};

    buf_put_varint(&at, p->table);
    buf_put_varint(&at, (uint64_t)p->began);
    buf_put_bytes(&at, bytes_str(p->key));
    s->job.at = arena_copy(s->mem, buf_bytes(&at));
    buf_fini(&at);
}

static void put(struct buf *out, const char *text)
{
    buf_put(out, text, strlen(text));
}

/* "s"."t" */
static void put_table_name(struct buf *out, const struct table *t)
{
    deparse_ident(out, t->schema_name);
    put(out, ".");
    deparse_ident(out, t->name);
}

static void put_key_columns(struct buf *out, const struct look *l)
{
    for (size_t i = 0; i < l->key->n_parts; i++) {
        put(out, i > 0 ? ", " : "");
        deparse_ident(out, l->t->columns[l->key->parts[i].column].name);
    }
}

/* created_at + interval '5000000 microseconds' <= now() */
static void put_is_due(struct buf *out, const struct table *t)
{
    char span[64];

    deparse_ident(out, t->columns[table_column_of_id(t, t->ttl_column)].name);
    (void)snprintf(span, sizeof span, " + interval '%lld microseconds' <= now()",
                   (long long)t->ttl_us); /* fits */
    put(out, span);
}

static bool take_row(void *arg, const struct datum *values, size_t n)
{
    struct look *l = arg;
    struct arena *mem = l->slice->mem;
    struct buf key = {0};

    put(&key, "(");
    for (size_t i = 0; i + 1 < n; i++) {
        struct bytes text = datum_output(&values[i], session_env(l->session), mem);

        put(&key, i > 0 ? ", " : "");
        deparse_literal(&key, &(struct datum){.type = TYPE_UNKNOWN, .s = text});
    }
    put(&key, ")");
    l->last = arena_strndup(mem, (const char *)key.ptr, key.len);
    buf_fini(&key);
    l->n_rows++;
    if (datum_is_true(&values[n - 1]))
        l->due[l->n_due++] = l->last;
    return true;
}

static void take_tag(void *arg, const char *tag)
{
    struct look *l = arg;

    if (strncmp(tag, "DELETE ", 7) == 0)
        l->n_deleted += strtoull(tag + 7, NULL, 10);
}

static void ignore_columns(void *arg, const struct column_desc *cols, size_t n)
{
    (void)arg;
    (void)cols;
    (void)n;
}

static void ignore_notice(void *arg, const struct err *note, const char *severity)
{
    (void)arg;
    (void)note;
    (void)severity;
}

static enum status run(struct look *l, struct buf *text, struct err *err)
{
    const struct sql_sink sink = {.arg = l,
                                  .columns = ignore_columns,
                                  .row = take_row,
                                  .complete = take_tag,
                                  .notice = ignore_notice};
    enum status st;

    buf_put_u8(text, '\0');
    st = session_run(l->session, (const char *)text->ptr, &sink, err);
    buf_fini(text);
    return st;
}

/* The next rows behind a key, and which of them are due. */
static enum status find_due(struct look *l, const char *behind, struct err *err)
{
    struct buf text = {0};
    char limit[32];

    l->due = arena_alloc(l->slice->mem, LOOK_ROWS * sizeof *l->due);
    put(&text, "SELECT ");
    put_key_columns(&text, l);
    put(&text, ", ");
    put_is_due(&text, l->t);
    put(&text, " FROM ");
    put_table_name(&text, l->t);
    if (*behind != '\0') {
        put(&text, " WHERE (");
        put_key_columns(&text, l);
        put(&text, ") > ");
        put(&text, behind);
    }
    put(&text, " ORDER BY ");
    put_key_columns(&text, l);
    (void)snprintf(limit, sizeof limit, " LIMIT %zu", l->db->expiry_rows);
    put(&text, limit);
    return run(l, &text, err);
}

static enum status delete_keys(struct look *l, const char *const *keys, size_t n, struct err *err)
{
    struct buf text = {0};

    put(&text, "DELETE FROM ");
    put_table_name(&text, l->t);
    put(&text, " WHERE (");
    put_key_columns(&text, l);
    put(&text, ") IN (");
    for (size_t i = 0; i < n; i++) {
        put(&text, i > 0 ? ", " : "");
        put(&text, keys[i]);
    }
    put(&text, ") AND ");
    put_is_due(&text, l->t); /* it may have been given more time meanwhile */
    return run(l, &text, err);
}

/* In ever smaller lots where one fails: of a single row that is its own affair, and the next pass tries again. */
static enum status delete_due(struct look *l, size_t *out_n, struct err *err)
{
    size_t lot = DELETE_ROWS;
    enum status st = ST_OK;

    *out_n = 0;
    while (*out_n < l->n_due && mono_now() < l->slice->deadline_mono_ns &&
           !__atomic_load_n(l->slice->stop, __ATOMIC_RELAXED)) {
        size_t n = l->n_due - *out_n < lot ? l->n_due - *out_n : lot;

        st = delete_keys(l, l->due + *out_n, n, err);
        if (st != ST_OK && st != ST_REJECT)
            return st;
        if (st == ST_REJECT && n > 1)
            lot = n / 2;
        else
            *out_n += n;
    }
    return ST_OK;
}

/* A slow node reads fewer rows in its time. */
static void set_pace(struct sql_database *db, bool too_slow)
{
    size_t n = too_slow ? db->expiry_rows / 4 : 2 * db->expiry_rows;

    db->expiry_rows = n < LOOK_LEAST ? LOOK_LEAST : n > LOOK_ROWS ? LOOK_ROWS : n;
}

/* Some thousand rows of one table. */
static enum status look_at(struct look *l, struct place *p, struct err *err)
{
    const struct session_options opts = {.application_name = expire_kind, .database = l->database};
    struct func_user owner;
    size_t n_done, n_wanted;
    enum status st = ST_OK;

    l->key = &l->t->indexes[0];
    TRY(session_open(l->db, &opts, &l->session, err));
    TRY(session_set(l->session, "statement_timeout", "4s", err));
    /* The statements are the first superuser's, and whatever they call upon runs as the owner. */
    owner = roles_owner_of(l->catalog, l->t, &l->session->who.shown);
    owner.session = owner.current;
    l->session->env.user = &owner;
    if (l->db->expiry_rows == 0)
        l->db->expiry_rows = LOOK_ROWS;
    n_wanted = l->db->expiry_rows;
    st = find_due(l, p->key, err);
    set_pace(l->db, st != ST_OK);
    if (st != ST_OK) { /* the table has changed meanwhile, or time was short: the job goes on */
        st = ST_RETRY;
        goto out;
    }
    TRY(delete_due(l, &n_done, err));
    if (n_done < l->n_due) {
        p->key = n_done == 0 ? p->key : l->due[n_done - 1];
    } else if (l->n_rows == n_wanted) {
        p->key = l->last;
    } else {
        p->key = "";
        p->table++; /* the next one */
    }
out:
    session_close(l->session);
    return st;
}

/* The first one from an id on; *io_ttl_us: the shortest ttl of all, but of those that expire when a column says it. */
static const struct table *next_table(const struct catalog *c, uint32_t from, int64_t *io_ttl_us)
{
    const struct table *found = NULL;

    for (size_t i = 0; i < c->n_objects; i++) {
        const struct table *t = c->objects[i].table;

        if (t == NULL || t->ttl_column == 0)
            continue;
        if (found == NULL && t->id >= from)
            found = t;
        if (t->ttl_us > 0 && (*io_ttl_us == 0 || t->ttl_us < *io_ttl_us))
            *io_ttl_us = t->ttl_us;
    }
    return found;
}

static const char *database_of(const struct catalog *c, const struct table *t)
{
    uint32_t id = catalog_home(c, catalog_object_by_id(c, t->id));

    return id == CATALOG_THE_DATABASE ? CATALOG_DATABASE_NAME : catalog_object_by_id(c, id)->name;
}

/* All tables have been looked at. */
static void end_pass(struct job_slice *s, struct place *p, int64_t ttl_us)
{
    int64_t pause = ttl_us * 1000 / PARTS, work = (s->now - p->began) * PARTS;

    if (pause == 0 || pause > PAUSE_MAX_S * (int64_t)NS_PER_S)
        pause = PAUSE_MAX_S * (int64_t)NS_PER_S;
    if (pause < PAUSE_MIN_S * (int64_t)NS_PER_S)
        pause = PAUSE_MIN_S * (int64_t)NS_PER_S;
    s->job.not_before = s->now + (work > pause ? work : pause);
    s->job.waits_for = "rows that expire";
    *p = (struct place){.key = ""};
}

static enum status step_expire(void *arg, struct job_slice *s, struct err *err)
{
    struct sql_database *db = arg;
    struct txn_patience how = {s->deadline_mono_ns, s->stop};
    struct look l = {.db = db, .slice = s};
    struct place p = place_of(s);
    struct txn_schema_lease lease;
    struct catalog *catalog = NULL;
    struct txn *t = NULL;
    int64_t ttl_us = 0;
    enum status st = ST_OK;

    TRY(catalog_cache_current(db->cache, &how, &lease, &catalog, err));
    if (p.table == 0)
        p = (struct place){.table = 1, .began = s->now, .key = ""};
    l.t = next_table(catalog, p.table, &ttl_us);
    if (l.t != NULL) {
        p.key = l.t->id == p.table ? p.key : "";
        p.table = l.t->id;
        l.catalog = catalog;
        l.database = database_of(catalog, l.t);
        TRY(look_at(&l, &p, err));
        s->job.n_done += l.n_deleted;
    } else if (next_table(catalog, 0, &ttl_us) != NULL) {
        end_pass(s, &p, ttl_us);
    } else {
        s->job.state = JOB_DONE;
    }
    put_place(s, &p);
    TRY(job_begin(s, &t, err));
    TRY(job_save(s, t, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    catalog_unref(catalog);
    return st;
}

static enum status wanted(void *arg, struct txn *t, bool *out, struct err *err)
{
    const struct sql_database *db = arg;
    struct catalog *c = catalog_cache_last(db->cache);
    int64_t ttl_us = 0;

    (void)t;
    (void)err;
    *out = c != NULL && next_table(c, 0, &ttl_us) != NULL;
    catalog_unref(c);
    return ST_OK;
}

void session_register_expiry(struct sql_database *db)
{
    struct job_kind kind = {.name = expire_kind,
                            .arg = db,
                            .step = step_expire,
                            .wanted = wanted,
                            .wanted_what = "rows of tables with a ttl"};

    jobs_register(db->opts.jobs, &kind);
}
