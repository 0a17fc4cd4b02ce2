#include "sql/session/session_quota.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/wait_state.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/limits.h"
#include "sql/parse/parse.h"
#include "sql/services/quota/relation_size.h"
#include "sql/session/guest_session.h"
#include "sql/session/session_cache.h"
#include "sql/session/session_int.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/sysviews/virtual_statements.h"
#include "txn/admin/space_admission.h"

enum {
    NAP_MS = 50,      /* between two checks for cancellation */
    REFUSAL_MS = 100, /* before a refusal, so that a client that retries at once costs little */
    UNPAID_TEXTS_MAX = 4,
    CONTROL_TEXT_MAX = 1024 /* a longer text does not count as transaction control */
};

/* The pause varies by half of its length. Otherwise refused clients would all return at the same
 * moment, and use up the tokens of the whole pause in one burst. */
static int64_t end_of_refusal_pause(void)
{
    const uint64_t mean_ns = REFUSAL_MS * (uint64_t)NS_PER_MS, mix = 0x9e3779b97f4a7c15;
    int64_t now = mono_now();

    return now + (int64_t)(mean_ns / 2 + ((uint64_t)now * mix >> 32) % mean_ns);
}

static void wait_until(struct session *s, int64_t until_mono)
{
    struct time_span wait = time_span_begin();

    for (int64_t now = wait.start_mono; now < until_mono && limit_time(&s->env, NULL) == ST_OK;
         now = mono_now()) {
        int64_t nap_end = now + NAP_MS * (int64_t)NS_PER_MS;

        wait_state_set(WAIT_ADMISSION);
        mono_sleep_until(until_mono < nap_end ? until_mono : nap_end);
    }
    if (wait.start_mono < until_mono)
        time_span_end(wait, TIME_ADMISSION);
}

void session_throttle(void *session)
{
    struct session *s = session;

    tenancy_charge_cpu(&s->tenancy);
    wait_until(s, s->tenancy.resume_mono);
}

static bool action_builds_storage(const struct alter_action *a)
{
    if (a->kind == ALTER_ADD_CONSTRAINT)
        return a->constraint.kind == TABLE_PRIMARY_KEY || a->constraint.kind == TABLE_UNIQUE ||
               a->constraint.kind == TABLE_EXCLUDE;
    return a->kind == ALTER_ADD_COLUMN || a->kind == ALTER_TYPE ||
           a->kind == ALTER_ATTACH_PARTITION;
}

static bool builds_storage(const struct stmt *stmt)
{
    for (size_t i = 0; stmt->kind == STMT_ALTER_TABLE && i < stmt->alter_table->n_actions; i++)
        if (action_builds_storage(&stmt->alter_table->actions[i]))
            return true;
    return stmt_has(stmt, STMT_BUILDS_STORAGE);
}

/* ATTACH builds indexes only for the new partition. */
static const struct qual_name *growing_table(const struct stmt *stmt)
{
    if (stmt->kind != STMT_ALTER_TABLE)
        return stmt->kind == STMT_CREATE_INDEX ? &stmt->create_index->table : NULL;
    const struct alter_action *first = &stmt->alter_table->actions[0];

    return first->kind == ALTER_ATTACH_PARTITION ? &first->partition : &stmt->alter_table->table;
}

/* The rows of an interleaved table count for the owner of its outermost parent. */
static enum status check_owners(struct session *s, const struct object *o, struct err *err)
{
    const struct object *outermost =
        o->table->n_levels > 0 ? catalog_object_by_id(s->catalog, o->table->levels[0].table) : NULL;
    enum status st = tenancy_check_storage(&s->tenancy, o->owner, err);

    if (st != ST_OK || outermost == NULL || outermost->owner == o->owner)
        return st;
    return tenancy_check_storage(&s->tenancy, outermost->owner, err);
}

enum status session_check_tree(struct session *s, const struct object *table, struct err *err)
{
    const struct partitioning *p = table->table->partitioning;
    enum status st = check_owners(s, table, err);

    for (size_t i = 0; st == ST_OK && p != NULL && i < p->n; i++) {
        const struct object *partition = catalog_object_by_id(s->catalog, p->items[i].table);

        if (partition != NULL && partition->table != NULL)
            st = session_check_tree(s, partition, err);
    }
    return st;
}

enum status session_check_building(struct session *s, const struct stmt *stmt, struct err *err)
{
    const struct object *o = NULL;
    enum status st;

    if (!tenancy_may_be_limited(&s->tenancy) || !builds_storage(stmt))
        return ST_OK;
    TRY(tenancy_check_storage(&s->tenancy, s->who.shown.role, err));
    if (growing_table(stmt) != NULL)
        o = names_find(s->catalog, s->env.path, growing_table(stmt));
    /* An operator may still repair the table, and other roles are told that it is not theirs. */
    if (o != NULL && o->table != NULL && !catalog_is_temp(o->id) && !s->env.user->superuser &&
        rights_owns(s->catalog, s->who.shown.role, o))
        TRY(session_check_tree(s, o, err));
out:
    return st;
}

/* A transaction that holds locks is not delayed between statements; its next one pays for it. */
static void wait_for_share(struct session *s, bool is_refused)
{
    if (s->txn != NULL && txn_holds_locks(s->txn))
        return;
    if (is_refused)
        wait_until(s, end_of_refusal_pause());
    else if (s->tenancy.resume_mono != 0)
        wait_until(s, s->tenancy.resume_mono);
}

/* Transaction control is never refused, so that a tenant can always release its locks. */
enum status session_check_quotas(struct session *s, const struct stmt *stmt, struct err *err)
{
    enum status st;

    if (stmt->kind == STMT_TXN)
        return ST_OK;
    st = tenancy_admit(&s->tenancy, err);
    wait_for_share(s, st != ST_OK);
    TRY(st);
    TRY(limit_time(&s->env, err));
    s->tenancy.n_unpaid_texts = 0;
out:
    return st;
}

static bool is_transaction_control(const char *text)
{
    const struct bytes bytes = bytes_str(text);
    struct stmt_list list;
    struct arena mem;
    bool is;

    arena_init(&mem, 0);
    is = bytes.len <= CONTROL_TEXT_MAX && sql_parse(bytes, &mem, &list, NULL) == ST_OK;
    for (size_t i = 0; is && i < list.n; i++)
        is = list.items[i]->kind == STMT_TXN;
    arena_fini(&mem);
    return is;
}

/* Usually the statement pays for its text, so that SHOW STATEMENTS shows the wait. But a client may
 * send only texts that never run: ones that fail, that it only prepares, or that are refused. */
enum status session_check_parsing(struct session *s, const char *text, struct err *err)
{
    bool is_far_behind;

    tenancy_charge_cpu(&s->tenancy);
    if (s->tenancy.n_unpaid_texts < UNPAID_TEXTS_MAX) {
        s->tenancy.n_unpaid_texts++;
        return ST_OK;
    }
    if (s->tenancy.resume_mono <= mono_now() || session_cache_is_message(s, text))
        return ST_OK;
    is_far_behind = tenancy_is_far_behind(&s->tenancy);
    session_start_clock(s);
    wait_for_share(s, is_far_behind);
    if (is_transaction_control(text))
        return ST_OK;
    return is_far_behind ? tenancy_refuse_cpu(&s->tenancy, err) : limit_time(&s->env, err);
}

struct storage_check {
    struct session *s;
    enum status st;
    struct err *err;
};

static void check_access(void *arg, const struct object *o, unsigned rights)
{
    struct storage_check *c = arg;

    if (c->st == ST_OK && o->table != NULL && (rights & (RIGHT_INSERT | RIGHT_UPDATE)) != 0 &&
        !catalog_is_temp(o->id))
        c->st = check_owners(c->s, o, c->err);
}

enum status session_check_storage(struct session *s, const struct bound *bound, struct err *err)
{
    struct storage_check c = {s, ST_OK, err};

    if (bound->dml != NULL || bound->with_writes || bound->calls_write)
        bind_each_access(bound, check_access, &c);
    return c.st;
}

enum status session_check_growth(void *session, uint32_t table, struct err *err)
{
    struct session *s = session;
    const struct object *o =
        tenancy_may_be_limited(&s->tenancy) ? catalog_object_by_id(s->catalog, table) : NULL;

    return o != NULL && !catalog_is_temp(table) ? check_owners(s, o, err) : ST_OK;
}

enum status session_charge_load(void *session, uint32_t owner, size_t bytes, struct err *err)
{
    struct session *s = session;

    return tenancy_may_be_limited(&s->tenancy) ? tenancy_charge_load(&s->tenancy, owner, bytes, err)
                                               : ST_OK;
}

/* Sizes */

static enum status find_database(const struct session *s, const struct catalog *all,
                                 const struct func_named *of, uint32_t *out, struct err *err)
{
    const struct object *o;
    char name[TENANT_NAME_MAX];

    if (of->name.ptr == NULL) {
        *out = pg_database_id_of(of->oid);
        o = catalog_object_by_id(all, *out);
        return *out == CATALOG_THE_DATABASE || (o != NULL && o->kind == OBJECT_DATABASE)
                   ? ST_OK
                   : ST_NOTFOUND;
    }
    (void)snprintf(name, sizeof name, "%.*s", (int)of->name.len, (const char *)of->name.ptr);
    *out = strcmp(name, "postgres") == 0 ? CATALOG_THE_DATABASE : catalog_database(all, name);
    if (session_awaits_name(s, name))
        *out = s->database;
    if (*out == 0 && s->catalog != NULL && catalog_database(s->catalog, name) != 0)
        return ST_NOTFOUND; /* it was dropped after pg_database was read */
    return *out != 0 ? ST_OK
                     : err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME,
                               "database \"%s\" does not exist", name);
}

/* As in PostgreSQL, it takes the CONNECT privilege or pg_read_all_stats. */
static enum status measure_database(struct session *s, const struct func_named *of,
                                    struct size_meter *m, struct err *err)
{
    struct catalog *all = catalog_cache_last(s->db->cache);
    uint32_t role = s->who.shown.role, id;
    struct object database;
    enum status st = all == NULL ? ST_NOTFOUND : ST_OK;

    TRY(st);
    TRY(find_database(s, all, of, &id, err));
    database = id == CATALOG_THE_DATABASE ? rights_database(all) : *catalog_object_by_id(all, id);
    if (!roles_has_rights_of(all, role, ROLES_READ_ALL_STATS_ID))
        TRY(rights_check(all, role, &database, RIGHT_CONNECT, err));
    TRY(size_of_tenant(m, all, id, err));
    size_of_descriptors(m, all, &database);
out:
    catalog_unref(all);
    return st;
}

/* The primary key is the table itself, so as an index it takes no space. */
static enum status measure_relation(struct session *s, enum func_size what, int64_t oid,
                                    struct size_meter *m, struct err *err)
{
    const struct object *o = catalog_object_by_id(s->catalog, pg_id(oid));
    const struct table *t = NULL;
    const struct index *ix;
    struct pg_relation other;

    if (o != NULL && o->table != NULL)
        return size_of_indexes(m, o->table, what == SIZE_OF_INDEXES ? 1 : 0,
                               what == SIZE_OF_RELATION ? 1 : o->table->n_indexes, err);
    ix = pg_index(s->catalog, oid, &t);
    if (ix != NULL && !ix->primary && what != SIZE_OF_INDEXES)
        return size_of_indexes(m, t, (size_t)(ix - t->indexes), (size_t)(ix - t->indexes) + 1, err);
    return pg_relation(s->catalog, s->env.path, oid, &other) ? ST_OK : ST_NOTFOUND;
}

enum status session_size(void *session, enum func_size what, const struct func_named *of,
                         int64_t *out_bytes, struct err *err)
{
    struct session *s = session;
    struct size_meter m = {s->db->opts.space, session_patience(s), s->local, 0, NULL};
    enum status st = what == SIZE_OF_DATABASE ? measure_database(s, of, &m, err)
                     : s->catalog == NULL     ? ST_NOTFOUND
                                              : measure_relation(s, what, of->oid, &m, err);

    *out_bytes = (int64_t)m.bytes;
    return st;
}

size_t session_tablets_for_owners(const struct session *s)
{
    return s->db->opts.tablets_max - s->db->opts.tablets_max / 10;
}

/* A restore grants privileges as their grantors. Its statement has checked the size. */
size_t session_definitions_max(const struct session *s)
{
    return s->env.user->superuser || s->routines.no_triggers ? 0 : s->db->opts.definitions_max;
}
