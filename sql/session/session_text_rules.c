#include "sql/session/session_text_rules.h"

#include "base/clock.h"
#include "base/err_text.h"
#include "sql/bind/stored_values.h"
#include "sql/catalog/lost_temp.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/ddl/ddl_text_rules.h"
#include "sql/session/guest_session.h"
#include "sql/types/charset.h"
#include "txn/admin/version.h"

/* A finalization makes writers wait only as long as it takes to read so many rows. */
enum { QUICK_ROWS = 100000, QUICK_LOCK_WAIT_S = 2 };

void session_use_text_rules(const struct session *s)
{
    thread_parses_bytes = charset_passes_bytes(s->env.style->charset);
    if (s->catalog != NULL)
        (void)text_rules_use(catalog_expected_text_rules(s->catalog, s->db->opts.space));
}

/* The change of the rules gives a new version to each table that depends on them. */
static bool is_rebuilt(const struct catalog *older, const struct catalog *newer, uint32_t id)
{
    const struct table *was = catalog_table_by_id(older, id), *is = catalog_table_by_id(newer, id);

    if (was == NULL || is == NULL)
        return was != is;
    for (size_t i = 0; was->partitioning != NULL && i < was->partitioning->n; i++) {
        if (is_rebuilt(older, newer, was->partitioning->items[i].table))
            return true;
    }
    return was->version != is->version;
}

bool session_text_rules_end_txn(const struct session *s, const struct catalog *newer)
{
    enum text_rules had = catalog_text_rules(s->catalog);

    if (catalog_expected_text_rules(newer, s->db->opts.space) ==
        (had != TEXT_RULES_NONE ? had : text_rules_now()))
        return false;
    for (size_t i = 0; i < s->n_used; i++) {
        if (is_rebuilt(s->catalog, newer, s->used[i].id))
            return true;
    }
    return s->shared_change || s->local != NULL;
}

static const struct table *find_dependent_temp_table(struct session *s, const struct catalog *c)
{
    const struct table *found = NULL;
    struct arena mem;
    struct bind_options opts = {.catalog = c, .env = &s->env, .mem = &mem};

    arena_init(&mem, 0);
    for (size_t i = 0; i < c->n_tables && found == NULL; i++) {
        if (catalog_is_temp(c->tables[i]->id) && table_follows_text_rules(&opts, c->tables[i]))
            found = c->tables[i];
    }
    arena_fini(&mem);
    return found;
}

/* No other session can rebuild such a table, and this one could not report keys that collide. */
static enum status check_temp_tables(struct session *s, const struct catalog *newer,
                                     struct err *err)
{
    enum text_rules rules = catalog_expected_text_rules(newer, s->db->opts.space);
    const struct table *t = rules != s->temp_rules ? find_dependent_temp_table(s, newer) : NULL;

    if (t == NULL) {
        s->temp_rules = rules;
        return ST_OK;
    }
    activity_end_session(s->activity);
    (void)err_set(err, ST_REJECT, SQLSTATE_ADMIN_SHUTDOWN,
                  "terminating connection because the text rules of the cluster have changed");
    (void)err_detail(err, "Temporary table \"%s\" depends on the earlier rules.", t->name);
    return err_hint(err, "Connect again.");
}

enum status session_add_temp(struct session *s, struct catalog *newer, struct catalog **out,
                             struct err *err)
{
    const struct temp_check check = {s->temp_fields, .is_clean = s->txn == NULL || !s->touched};
    struct catalog *both = NULL;
    enum status st;

    TRY(catalog_with_checked_temp(newer, s->local, check, -++s->n_own_catalogs, &both, err));
    TRY(check_temp_tables(s, both, err));
    *out = catalog_ref(both);
out:
    catalog_unref(both);
    return st;
}

static struct ddl_env reindex_env(struct session *s)
{
    return (struct ddl_env){.space = s->db->opts.space,
                            .history_ns = s->db->opts.history_ns,
                            .cache = s->db->cache,
                            .jobs = s->db->opts.jobs,
                            .guests = guest_sessions(s->db, 0),
                            .memory = s->pool.budget,
                            .cancel = &s->cancel,
                            .deadline_mono_ns = session_deadline(s),
                            .lock_timeout_ns = session_lock_timeout(s),
                            .tablets = s->db->opts.tablets,
                            .notice = session_pass_notice,
                            .notice_arg = s};
}

enum status session_reindex_cluster(struct session *s, struct err *err)
{
    const struct ddl_env env = reindex_env(s);
    enum status st = ddl_correct_text_rules(&env, UINT64_MAX, err);

    session_use_text_rules(s);
    return session_check_timeout(s, st, err);
}

void session_try_reindex_cluster(struct session *s)
{
    struct ddl_env env = reindex_env(s);
    struct err why, note;

    if (!version_allows(txn_cluster_version(env.space), FEATURE_TEXT_RULES))
        return;
    env.lock_timeout_ns = QUICK_LOCK_WAIT_S * (int64_t)NS_PER_S;
    if (ddl_correct_text_rules(&env, QUICK_ROWS, &why) != ST_OK) {
        (void)err_set(&note, ST_OK, SQLSTATE_WARNING,
                      "the cluster keeps the text rules of release 0.2.0: %s", why.msg);
        (void)err_detail(&note, "%s", err_text(&why, ERR_DETAIL));
        (void)err_hint(&note, "Run ALTER CLUSTER REINDEX.");
        session_pass_notice(s, &note, "WARNING");
    }
    session_use_text_rules(s);
}
