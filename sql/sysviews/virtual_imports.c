#include "sql/sysviews/virtual_imports.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/role_setting.h"
#include "sql/catalog/row.h"
#include "sql/sysviews/virtual.h"
#include "txn/admin/shown.h"

static const char status_table[] = "meridian_import_status";
static const char state_of_copy[] = "inactive copy";

enum { SOURCES_MAX = 4096, TEXT_MAX = 2048, TABLE_BYTES_MAX = 4 << 20 /* of one move */ };

enum {
    DATABASE_NAME,
    SCHEMA_NAME,
    SOURCE, /* This and the following ones are the columns of the status table. */
    URL,
    STATE,
    ROWS_COPIED,
    TRANSACTIONS,
    LAG_SECONDS,
    UPDATED_AT,
    DIFFERENCES,
    COMPARED_AT,
    ERROR,
    RETAINED_BYTES,
    N_COLUMNS
};

static const struct virtual_column columns[N_COLUMNS] = {{"database_name", TYPE_TEXT},
                                                         {"schema_name", TYPE_TEXT},
                                                         {"source", TYPE_INT4},
                                                         {"url", TYPE_TEXT},
                                                         {"state", TYPE_TEXT},
                                                         {"rows_copied", TYPE_INT8},
                                                         {"transactions", TYPE_INT8},
                                                         {"lag_seconds", TYPE_INT8},
                                                         {"updated_at", TYPE_TIMESTAMPTZ},
                                                         {"differences", TYPE_INT8},
                                                         {"compared_at", TYPE_TIMESTAMPTZ},
                                                         {"error", TYPE_TEXT},
                                                         {"retained_bytes", TYPE_INT8}};

struct move {
    const struct table *table;
    const char *database;
    int places[N_COLUMNS]; /* of the columns in the table */
    int home_place;
};

/* Only a superuser can give a role the setting that a move needs. A table of any other role is an
 * imitation, which must neither raise an alert nor use up the time for the real moves. */
static bool has_mover_as_owner(const struct catalog *all, const struct table *t, uint32_t database)
{
    static const char setting_name[] = "session_replication_role";
    const struct func_user owner = roles_owner_of(all, t, NULL);
    char room[ROLE_SETTING_PREFIX_MAX], name[sizeof room + sizeof setting_name];
    const char *prefixes[] = {role_setting_prefix(database, room), SETTING_PLAIN};

    for (size_t i = 0; !owner.superuser && i < sizeof prefixes / sizeof *prefixes; i++) {
        const struct object *setting;

        (void)snprintf(name, sizeof name, "%s%s", prefixes[i], setting_name);
        setting = catalog_object_of_kind(all, OBJECT_SETTING, owner.role, name);
        if (setting != NULL)
            return strcasecmp(setting->comment, "replica") == 0;
    }
    return owner.superuser;
}

/* Returns false if the table lacks the name, the columns or the owner of a status table. */
static bool find_move(const struct catalog *all, const struct table *t, struct move *out)
{
    uint32_t database;

    if (strcmp(t->name, status_table) != 0 || t->partitioning != NULL || t->row_security ||
        row_is_mixed(t, t->indexes))
        return false;
    for (size_t i = SOURCE; i < N_COLUMNS; i++) {
        out->places[i] = table_column(t, columns[i].name);
        if (out->places[i] < 0 || t->columns[out->places[i]].type != columns[i].type)
            return false;
    }
    out->home_place = table_column(t, "home");
    if (out->home_place < 0 || t->columns[out->home_place].type != TYPE_TEXT)
        return false;
    database = catalog_home(all, catalog_object_by_id(all, t->id));
    out->table = t;
    out->database = database == CATALOG_THE_DATABASE ? CATALOG_DATABASE_NAME
                                                     : catalog_object_by_id(all, database)->name;
    return has_mover_as_owner(all, t, database);
}

static bool has_state(const struct datum *row, const char *state)
{
    return !row[STATE].null && bytes_eq(row[STATE].s, bytes_str(state));
}

static int64_t add_saturated(int64_t sum, const struct datum *v)
{
    if (v->null || v->i < 0)
        return sum;
    return v->i > INT64_MAX - sum ? INT64_MAX : sum + v->i;
}

/* A follower commits every second. If it does not, the source may be further ahead by that time. */
static void add_silence(struct datum *row, int64_t now_us)
{
    const struct datum *updated = &row[UPDATED_AT];

    if (!has_state(row, "following"))
        row[LAG_SECONDS] = datum_null(TYPE_INT8);
    else if (!updated->null && updated->i > 0 && updated->i < now_us)
        row[LAG_SECONDS] = virtual_number(
            add_saturated((now_us - updated->i) / (NS_PER_S / NS_PER_US), &row[LAG_SECONDS]));
}

/* The column `home` names the cluster and the table in which the move began. */
static bool is_copy(const struct move *m, const struct datum *stored,
                    const struct cluster_id *cluster)
{
    const struct datum *home = &stored[m->home_place];
    char here[48];

    (void)snprintf(here, sizeof here, "%" PRId64 "/%" PRIu32, cluster_id_number(cluster),
                   pg_oid(m->table->id));
    return !home->null && !bytes_eq(home->s, bytes_str(here));
}

static void put_source(const struct move *m, const struct datum *stored,
                       const struct cluster_id *cluster, int64_t now_us, struct virtual_rows *out)
{
    struct datum *row = virtual_row(out);

    row[DATABASE_NAME] = virtual_text(arena_strdup(out->mem, m->database));
    row[SCHEMA_NAME] = virtual_text(arena_strdup(out->mem, m->table->schema_name));
    for (size_t i = SOURCE; i < N_COLUMNS; i++) {
        const struct datum *v = &stored[m->places[i]];
        bool is_text = columns[i].type == TYPE_TEXT;

        row[i] = v->null || (is_text && v->s.len > TEXT_MAX) ? datum_null(columns[i].type) : *v;
        if (is_text && !row[i].null)
            row[i].s = arena_copy(out->mem, v->s);
    }
    if (is_copy(m, stored, cluster))
        row[STATE] = virtual_text(state_of_copy);
    add_silence(row, now_us);
}

/* Reads in a transaction of its own, so that it takes no lock that the follower needs. */
static enum status read_move(struct txn_space *space, const struct move *m,
                             const struct txn_patience *how, struct virtual_rows *out,
                             struct err *err)
{
    const struct txn_options options = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    const struct table *t = m->table;
    struct txn_scan_options range = {.lock = TXN_LOCK_NONE, .limit = SOURCES_MAX};
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct txn *txn = NULL;
    struct cluster_id cluster;
    struct bytes key, value;
    struct datum *stored;
    struct arena mem;
    size_t n_bytes = 0;
    enum status st;
    bool *want;

    arena_init(&mem, 0);
    stored = arena_alloc(&mem, t->n_columns * sizeof *stored);
    want = memset(arena_alloc(&mem, t->n_columns), 0, t->n_columns);
    for (size_t i = SOURCE; i < N_COLUMNS; i++)
        want[m->places[i]] = true;
    want[m->home_place] = true;
    row_put_range(&start, &end, t, t->indexes);
    range.start = buf_bytes(&start);
    range.end = buf_bytes(&end);
    TRY(cluster_id_get(space, how, &cluster, err));
    TRY(txn_begin(space, &options, &txn, err));
    TRY(txn_scan_open(txn, &range, &scan, err));
    for (size_t n = 0; n < SOURCES_MAX && n_bytes < TABLE_BYTES_MAX; n++) {
        st = txn_scan_next(scan, &key, &value, err);
        if (st == ST_NOTFOUND)
            break;
        TRY(st);
        TRY(row_decode(t, t->indexes, key, value, want, stored, &mem, err));
        put_source(m, stored, &cluster, txn_now(space) / NS_PER_US, out);
        n_bytes += value.len;
    }
    st = txn_answer(txn, err);
out:
    txn_scan_close(scan);
    txn_free(txn);
    buf_fini(&start);
    buf_fini(&end);
    arena_fini(&mem);
    return st;
}

/* pg_read_all_stats sees the moves of all databases, and other roles those that they may query. */
static bool is_visible(const struct virtual_source *from, const struct table *t)
{
    const struct catalog *c = from->catalog;
    const struct object *o = catalog_object_by_id(c, t->id);
    struct object schema;

    if (virtual_shows_session(from, 0))
        return true;
    if (o == NULL)
        return false;
    schema = rights_schema(c, o->schema);
    return (rights_held(c, from->env->user->role, &schema, false) & RIGHT_USAGE) != 0 &&
           (rights_held(c, from->env->user->role, o, false) & RIGHT_SELECT) != 0;
}

static enum status fill_imports(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    const struct txn_patience how = {from->env->deadline_mono_ns, from->env->cancel};
    struct catalog *all = catalog_of_database((struct catalog *)(uintptr_t)from->catalog, 0);
    enum status st = ST_OK;
    struct move m;

    for (size_t i = 0; st == ST_OK && i < all->n_tables; i++)
        if (find_move(all, all->tables[i], &m) && is_visible(from, m.table))
            st = read_move(from->space, &m, &how, out, err);
    catalog_unref(all);
    return st;
}

const struct virtual_table virtual_imports_view = {"meridian", "imports",    columns,
                                                   N_COLUMNS,  fill_imports, 0};

/* Gauges */

struct totals {
    int64_t n_sources, n_stopped, rows_copied, lag_s, differences, retained_bytes;
};

static void add_source(struct totals *t, const struct datum *row)
{
    int64_t lag_s = add_saturated(0, &row[LAG_SECONDS]);

    if (has_state(row, state_of_copy))
        return;
    t->n_sources++;
    t->n_stopped += !row[ERROR].null;
    t->rows_copied = add_saturated(t->rows_copied, &row[ROWS_COPIED]);
    t->lag_s = lag_s > t->lag_s ? lag_s : t->lag_s;
    t->differences = add_saturated(t->differences, &row[DIFFERENCES]);
    if (has_state(row, "copying") || has_state(row, "following"))
        t->retained_bytes = add_saturated(t->retained_bytes, &row[RETAINED_BYTES]);
}

static void publish(const struct totals *t, struct metrics *m)
{
    metric_set(metrics_gauge(m, "meridian_import_sources",
                             "Sources of the cluster's unfinished moves from MySQL or PostgreSQL."),
               t->n_sources);
    metric_set(metrics_gauge(m, "meridian_import_sources_stopped",
                             "Sources that an error has stopped, and moves that cannot be read."),
               t->n_stopped);
    metric_set(metrics_gauge(m, "meridian_import_rows_copied",
                             "Rows that unfinished moves have copied from snapshots."),
               t->rows_copied);
    metric_set(metrics_gauge(m, "meridian_import_lag_seconds",
                             "Longest lag among the sources that are being followed."),
               t->lag_s);
    metric_set(metrics_gauge(m, "meridian_import_differences",
                             "Rows that differed in the last comparison of each source."),
               t->differences);
    metric_set(metrics_gauge(m, "meridian_import_retained_bytes",
                             "Log that the slots of moves retain at PostgreSQL sources."),
               t->retained_bytes);
}

void imports_register_gauges(struct metrics *m)
{
    publish(&(struct totals){0}, m);
}

void imports_update_gauges(struct txn_space *space, const struct catalog *all,
                           const struct txn_patience *how, struct metrics *m)
{
    struct totals totals = {0};
    struct move move;
    struct arena mem;

    arena_init(&mem, 0);
    for (size_t i = 0; i < all->n_tables; i++) {
        struct virtual_rows rows = {.mem = &mem, .n_columns = N_COLUMNS};
        struct err ignored; /* The next round is soon. */

        if (!find_move(all, all->tables[i], &move))
            continue;
        if (mono_now() >= how->deadline_mono_ns ||
            read_move(space, &move, how, &rows, &ignored) != ST_OK) {
            totals.n_stopped++;
            rows.n = 0;
        }
        for (size_t k = 0; k < rows.n; k++)
            add_source(&totals, rows.rows[k]);
        arena_reset(&mem);
    }
    arena_fini(&mem);
    publish(&totals, m);
}
