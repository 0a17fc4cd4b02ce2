/* meridian.sessions, .transactions, .locks: what is going on, on all nodes. A node that does not answer has a row that says so. */
#include "sql/sysviews/virtual_activity.h"

#include <stdlib.h>
#include <string.h>

#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/sysviews/virtual_pg.h"

static const char silent[] = "node does not answer";

static struct datum moment(int64_t us)
{
    return us == 0 ? datum_null(TYPE_TIMESTAMPTZ)
                   : (struct datum){.type = TYPE_TIMESTAMPTZ, .i = us};
}

static struct datum not_empty(const char *s)
{
    return virtual_text(s == NULL || s[0] == '\0' ? NULL : s);
}

static struct datum id_text(struct txn_id id, struct arena *mem)
{
    return not_empty(id.start == 0 ? NULL
                                   : arena_printf(mem, "%lld.%u.%u", (long long)id.start,
                                                  id.gateway, id.counter));
}

bool virtual_has_privileges_of(const struct virtual_source *from, uint32_t role)
{
    const struct func_catalog *session = from->env->catalog;
    struct func_claim q = {
        .on = CLAIM_ROLE, .object.oid = pg_role_oid(role), .rights = bytes_str("USAGE")};
    bool has = false;

    return session != NULL && session->may(session->arg, &q, &has, NULL) == ST_OK && has;
}

bool virtual_shows_session(const struct virtual_source *from, uint32_t role)
{
    const struct func_user *user = from->env->user;

    /* Each database has another pg_database_owner, and the role alone does not tell which. */
    return user == NULL || user->superuser ||
           (role != 0 && role != ROLES_DATABASE_OWNER_ID &&
            virtual_has_privileges_of(from, role)) ||
           virtual_has_privileges_of(from, ROLES_READ_ALL_STATS_ID);
}

/* The id of a transaction is shown to those who may see its session (NULL: it has none). */
static struct datum shown_id(const struct virtual_source *from, const struct activity_session *s,
                             struct txn_id id, struct arena *mem)
{
    return virtual_shows_session(from, s == NULL ? 0 : s->role) ? id_text(id, mem)
                                                                : datum_null(TYPE_TEXT);
}

void virtual_ask_activity(const struct virtual_source *from, unsigned what, struct arena *mem,
                          struct activity_view *out)
{
    const struct catalog *c = from->catalog;

    activities_ask(from->env->activities, 0, &(struct activity_question){.what = what}, mem, out);
    for (size_t i = 0; c != NULL && c->has_byte_databases && i < out->n_sessions; i++) {
        struct activity_session *s = &out->sessions[i];

        s->user = shared_name_shown(c, s->user, mem);
        s->application = shared_text_shown(c, s->database, s->application, mem);
        s->statement = shared_text_shown(c, s->database, s->statement, mem);
    }
}

/* A row with nothing in it but its types. */
static struct datum *empty_row(struct virtual_rows *out, const struct virtual_column *columns)
{
    struct datum *row = virtual_row(out);

    for (size_t i = 0; i < out->n_columns; i++)
        row[i] = datum_null(columns[i].type);
    return row;
}

/* node, state: the places of these columns. */
static void put_silent(const struct activity_view *v, const struct virtual_column *columns,
                       size_t node, size_t state, struct virtual_rows *out)
{
    for (size_t i = 0; i < v->n_silent; i++) {
        struct datum *row = empty_row(out, columns);

        row[node] = virtual_number(v->silent[i]);
        row[state] = virtual_text(silent);
    }
}

/* meridian.sessions */

enum { SESSION_NODE = 1, SESSION_STATE = 5, SESSION_STATEMENT = 10 };
const struct virtual_column virtual_sessions_columns[VIRTUAL_SESSIONS_COLUMNS] = {
    {"session_id", TYPE_INT8},
    {"node", TYPE_INT8},
    {"user_name", TYPE_TEXT},
    {"application_name", TYPE_TEXT},
    {"client_address", TYPE_TEXT},
    {"state", TYPE_TEXT},
    {"state_since", TYPE_TIMESTAMPTZ},
    {"connected", TYPE_TIMESTAMPTZ},
    {"transaction_since", TYPE_TIMESTAMPTZ},
    {"statement_since", TYPE_TIMESTAMPTZ},
    {"statement", TYPE_TEXT}, /* that runs, or the last one */
};

static void put_session(const struct activity_session *s, bool whole, struct datum *row)
{
    row[0] = virtual_number(s->id);
    row[1] = virtual_number(s->node);
    row[2] = virtual_text(s->user);
    row[3] = not_empty(s->application);
    row[SESSION_STATEMENT] =
        whole ? not_empty(s->statement) : virtual_text("<insufficient privilege>");
    if (!whole)
        return;
    row[4] = not_empty(s->client);
    row[5] = virtual_text(activity_state_name(s->state));
    row[6] = moment(s->state_us);
    row[7] = moment(s->began_us);
    row[8] = moment(s->txn_us);
    row[9] = moment(s->statement_us);
}

enum status virtual_fill_sessions(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    struct activity_view v;

    (void)err;
    if (from->env->activities == NULL)
        return ST_OK;
    virtual_ask_activity(from, ACTIVITY_SESSIONS, out->mem, &v);
    for (size_t i = 0; i < v.n_sessions; i++)
        put_session(&v.sessions[i], virtual_shows_session(from, v.sessions[i].role),
                    empty_row(out, virtual_sessions_columns));
    put_silent(&v, virtual_sessions_columns, SESSION_NODE, SESSION_STATE, out);
    return ST_OK;
}

/* meridian.transactions */

enum { TRANSACTION_NODE = 2, TRANSACTION_STATE = 6 };
const struct
    virtual_column
        virtual_transactions_columns
            [VIRTUAL_TRANSACTIONS_COLUMNS] =
                {
                    {"transaction_id", TYPE_TEXT},
                    {"session_id", TYPE_INT8}, /* NULL: it is the server's own, or its node is gone */
                    {"node", TYPE_INT8},       /* that began it */
                    {"user_name", TYPE_TEXT},
                    {"began", TYPE_TIMESTAMPTZ},
                    {"age", TYPE_INTERVAL},
                    {"state", TYPE_TEXT},
                    {"read_only", TYPE_BOOL}, /* it takes no locks */
                    {"locks", TYPE_INT8},     /* at all leaders together */
                    {"writes", TYPE_INT8},    /* keys, up to its last statement */
};

static int by_id(const void *a, const void *b)
{
    const struct txn_id x = ((const struct txn_shown_holder *)a)->id;
    const struct txn_id y = ((const struct txn_shown_holder *)b)->id;

    if (x.start != y.start)
        return x.start < y.start ? -1 : 1;
    if (x.gateway != y.gateway)
        return x.gateway < y.gateway ? -1 : 1;
    return (x.counter > y.counter) - (x.counter < y.counter);
}

/* What several leaders say of one transaction becomes one item. */
static void sum_holders(struct activity_view *v)
{
    size_t n = 0;

    if (v->n_holders > 1)
        qsort(v->holders, v->n_holders, sizeof *v->holders, by_id);
    for (size_t i = 0; i < v->n_holders; i++) {
        const struct txn_shown_holder *h = &v->holders[i];

        if (n == 0 || by_id(&v->holders[n - 1], h) != 0) {
            v->holders[n++] = *h;
            continue;
        }
        v->holders[n - 1].n_locks += h->n_locks;
        v->holders[n - 1].waits |= h->waits;
        v->holders[n - 1].ends |= h->ends;
    }
    v->n_holders = n;
}

static const char *transaction_state(const struct activity_session *s,
                                     const struct txn_shown_holder *h)
{
    if (h->waits)
        return "waits for a lock";
    if (h->ends)
        return "commits";
    if (s == NULL)
        return "open";
    return s->state == ACTIVITY_ACTIVE ? "active" : s->state == ACTIVITY_FAILED ? "failed" : "idle";
}

static void put_transaction(const struct virtual_source *from, const struct activity_session *s,
                            const struct txn_shown_holder *h, int64_t now_us, struct datum *row,
                            struct arena *mem)
{
    int64_t began_us = h->id.start / 1000;

    *row++ = shown_id(from, s, h->id, mem);
    *row++ = s == NULL ? datum_null(TYPE_INT8) : virtual_number(s->id);
    *row++ = virtual_number(h->id.gateway);
    *row++ = virtual_text(s == NULL ? NULL : s->user);
    *row++ = moment(began_us);
    *row++ = now_us == 0 ? datum_null(TYPE_INTERVAL)
                         : (struct datum){.type = TYPE_INTERVAL, .span = {.us = now_us - began_us}};
    *row++ = virtual_text(transaction_state(s, h));
    *row++ = virtual_flag(s != NULL && s->txn_reads);
    *row++ = virtual_number((int64_t)h->n_locks);
    *row = s == NULL ? datum_null(TYPE_INT8) : virtual_number((int64_t)s->n_writes);
}

/* Those of sessions, then what else holds locks. */
enum status virtual_fill_transactions(const struct virtual_source *from, struct virtual_rows *out,
                                      struct err *err)
{
    int64_t now_us = txn_now(from->space) / 1000;
    struct activity_view v;

    (void)err;
    if (from->env->activities == NULL)
        return ST_OK;
    virtual_ask_activity(from, ACTIVITY_SESSIONS | ACTIVITY_HOLDERS, out->mem, &v);
    sum_holders(&v);
    for (size_t i = 0; i < v.n_sessions; i++) {
        struct txn_shown_holder none = {.id = v.sessions[i].txn};
        const struct txn_shown_holder *held =
            v.n_holders == 0 ? NULL
                             : bsearch(&none, v.holders, v.n_holders, sizeof *v.holders, by_id);

        if (none.id.start != 0)
            put_transaction(from, &v.sessions[i], held == NULL ? &none : held, now_us,
                            empty_row(out, virtual_transactions_columns), out->mem);
    }
    for (size_t i = 0; i < v.n_holders; i++)
        if (v.holders[i].n_locks > 0 && activity_of_txn(&v, v.holders[i].id) == NULL)
            put_transaction(from, NULL, &v.holders[i], now_us,
                            empty_row(out, virtual_transactions_columns), out->mem);
    put_silent(&v, virtual_transactions_columns, TRANSACTION_NODE, TRANSACTION_STATE, out);
    return ST_OK;
}

/* meridian.locks */

enum { LOCK_NODE = 6, LOCK_STATE = 3 };
const struct virtual_column
    virtual_locks_columns
        [VIRTUAL_LOCKS_COLUMNS] =
            {
                {"table_name", TYPE_TEXT},
                {"key", TYPE_TEXT}, /* or a range of keys */
                {"mode", TYPE_TEXT},
                {"state", TYPE_TEXT},
                {"since", TYPE_TIMESTAMPTZ},
                {"session_id", TYPE_INT8},
                {"node", TYPE_INT8}, /* of the session */
                {"transaction_id", TYPE_TEXT},
                {"waits_for", TYPE_TEXT}, /* sessions; a transaction that is none of a session by its id */
};

static const char *blockers_text(const struct virtual_source *from, const struct activity_view *v,
                                 const struct txn_shown_lock *l, struct arena *mem)
{
    const char *text = NULL;

    for (size_t i = 0; i < l->n_blockers; i++) {
        const struct activity_session *s = activity_of_txn(v, l->blockers[i]);
        struct datum id = shown_id(from, s, l->blockers[i], mem);
        const char *one = s != NULL ? arena_printf(mem, "%u", s->id)
                          : id.null ? "?"
                                    : (const char *)id.s.ptr;

        text = text == NULL ? one : arena_printf(mem, "%s, %s", text, one);
    }
    return text;
}

/* A point k ends at k 0x00, and one row k with its key at k 0x00 0x00. */
bool virtual_is_point(const struct txn_shown_lock *l)
{
    size_t more = l->end.len - l->start.len;

    return l->end.len > l->start.len && more <= 2 && l->end.ptr[l->start.len] == 0 &&
           l->end.ptr[l->end.len - 1] == 0 && memcmp(l->start.ptr, l->end.ptr, l->start.len) == 0;
}

static const char *locked_text(const struct virtual_source *from, const struct txn_shown_lock *l,
                               struct arena *mem)
{
    return virtual_is_point(l) ? virtual_key_text(from, l->start, mem)
                               : virtual_range_text(from, l->start, l->end, mem);
}

/* The catalogs by which a superuser sees the locks of other databases, as the console does. */
struct elsewhere {
    struct catalog *all;  /* NULL for other roles */
    struct catalog *last; /* of `database`; locks come by key, so it mostly serves again */
    uint32_t database;
};

/* Puts the database before the names in the first two cells, if the lock is on a table of one. */
static void name_elsewhere(const struct virtual_source *from, struct elsewhere *e,
                           const struct txn_shown_lock *l, struct datum *row, struct arena *mem)
{
    const struct table *t = virtual_key_of(e->all, l->start).table;
    uint32_t home = t == NULL ? 0 : catalog_home(e->all, catalog_object_by_id(e->all, t->id));
    struct virtual_source there = *from;
    const struct object *o;
    const char *name;

    if (home == 0)
        return;
    if (home != e->database) {
        catalog_unref(e->last);
        e->last = catalog_of_database(e->all, home);
        e->database = home;
    }
    there.catalog = e->last;
    o = catalog_object_by_id(e->all, home);
    name = o != NULL ? o->name : CATALOG_DATABASE_NAME;
    row[0] = virtual_text(arena_printf(mem, "%s.%s", name, t->name));
    row[1] = virtual_text(arena_printf(mem, "%s.%s", name, locked_text(&there, l, mem)));
}

static void put_lock(const struct virtual_source *from, const struct activity_view *v,
                     const struct txn_shown_lock *l, int64_t now_us, struct datum *row,
                     struct arena *mem)
{
    const struct activity_session *s = activity_of_txn(v, l->by);
    const struct table *t = virtual_key_of(from->catalog, l->start).table;

    *row++ = virtual_text(t == NULL ? NULL : t->name);
    *row++ = virtual_text(locked_text(from, l, mem));
    *row++ = virtual_text(l->exclusive ? "exclusive" : "shared");
    *row++ = virtual_text(l->waits ? "waits" : "held");
    *row++ = moment(now_us == 0 ? 0 : now_us - l->for_ns / 1000);
    *row++ = s == NULL ? datum_null(TYPE_INT8) : virtual_number(s->id);
    *row++ = virtual_number(l->by.gateway);
    *row++ = shown_id(from, s, l->by, mem);
    *row = virtual_text(blockers_text(from, v, l, mem));
}

enum status virtual_fill_locks(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    int64_t now_us = txn_now(from->space) / 1000;
    struct elsewhere others = {0};
    struct activity_view v;

    (void)err;
    if (from->env->activities == NULL)
        return ST_OK;
    virtual_ask_activity(from, ACTIVITY_SESSIONS | ACTIVITY_LOCKS, out->mem, &v);
    if (from->env->user == NULL || from->env->user->superuser)
        others.all = catalog_of_database((struct catalog *)(uintptr_t)from->catalog, 0);
    for (size_t i = 0; i < v.n_locks; i++) {
        struct datum *row = empty_row(out, virtual_locks_columns);

        put_lock(from, &v, &v.locks[i], now_us, row, out->mem);
        if (row[0].null && others.all != NULL)
            name_elsewhere(from, &others, &v.locks[i], row, out->mem);
    }
    catalog_unref(others.last);
    catalog_unref(others.all);
    put_silent(&v, virtual_locks_columns, LOCK_NODE, LOCK_STATE, out);
    if (v.cut && from->env->catalog != NULL)
        from->env->catalog->warn(from->env->catalog->arg,
                                 "the list of locks of a node is truncated");
    return ST_OK;
}
