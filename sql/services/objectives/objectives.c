#include "sql/services/objectives/objectives.h"

#include "base/check.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/services/objectives/objective_meter.h"
#include "sql/services/objectives/objectives_int.h"

struct objectives *objectives_new(struct catalog_cache *cache, const struct activity_peers *peers)
{
    struct objectives *o = xcalloc(1, sizeof *o);

    o->cache = cache;
    o->peers = peers;
    pthread_mutex_init(&o->mu, NULL);
    return o;
}

static void unref_locked(struct objective *one)
{
    if (--one->refs == 0)
        free(one);
}

void objectives_free(struct objectives *o)
{
    if (o == NULL)
        return;
    objectives_define_locked(o, &(struct objective_specs){0}); /* no other thread is left */
    ARRAY_FINI(o);
    pthread_mutex_destroy(&o->mu);
    free(o);
}

/* The list of objectives */

static bool is_same(const struct objective_spec *spec, uint32_t id, int64_t threshold_ns)
{
    return spec->id == id && spec->threshold_ns == threshold_ns;
}

struct objective *objectives_find_locked(const struct objectives *o, uint32_t id,
                                         int64_t threshold_ns)
{
    for (size_t i = 0; i < o->n; i++)
        if (is_same(&o->items[i]->status.spec, id, threshold_ns))
            return o->items[i];
    return NULL;
}

static bool is_listed(const struct objective_specs *specs, const struct objective_spec *spec)
{
    for (size_t i = 0; i < specs->n; i++)
        if (is_same(&specs->items[i], spec->id, spec->threshold_ns))
            return true;
    return false;
}

void objectives_define_locked(struct objectives *o, const struct objective_specs *specs)
{
    if (o->n == 0 && specs->n == 0)
        return;
    for (size_t i = o->n; i-- > 0;) {
        if (!is_listed(specs, &o->items[i]->status.spec)) {
            ARRAY_FINI(o->items[i]); /* an idle session may hold the rest for long */
            unref_locked(o->items[i]);
            ARRAY_REMOVE(o, i);
            o->generation++;
        }
    }
    for (size_t i = 0; i < specs->n; i++) {
        const struct objective_spec *spec = &specs->items[i];
        struct objective *one = objectives_find_locked(o, spec->id, spec->threshold_ns);

        if (one == NULL) {
            one = *ARRAY_PUSH(o) = xcalloc(1, sizeof *one);
            one->threshold_ns = spec->threshold_ns;
            one->refs = 1;
            o->generation++;
        }
        one->status.spec = *spec;
    }
    o->revision++;
}

void objectives_refresh(struct objectives *o)
{
    struct catalog *c = catalog_cache_last(o->cache);

    pthread_mutex_lock(&o->mu);
    if (c != NULL && c->from > o->catalog_from) {
        struct objective_specs specs = {0};

        objective_specs_read(c, &specs);
        objectives_define_locked(o, &specs);
        o->catalog_from = c->from;
        ARRAY_FINI(&specs);
    }
    pthread_mutex_unlock(&o->mu);
    catalog_unref(c);
}

void objectives_follow(struct objectives *o, const struct catalog *seen)
{
    if (seen->version > atomic_load_explicit(&o->catalog_from, memory_order_relaxed))
        objectives_refresh(o);
}

/* Meters */

void objective_meter_open(struct objective_meter *m, struct objectives *all, uint32_t role,
                          uint32_t database)
{
    *m = (struct objective_meter){
        .generation = &all->generation, .all = all, .role = role, .database = database};
}

static void release_locked(struct objective_meter *m)
{
    while (m->n_held > 0)
        unref_locked(m->held[--m->n_held]);
}

void objective_meter_close(struct objective_meter *m)
{
    if (m->n_held == 0)
        return;
    pthread_mutex_lock(&m->all->mu);
    release_locked(m);
    pthread_mutex_unlock(&m->all->mu);
}

static void find_objectives(struct objective_meter *m)
{
    struct objectives *o = m->all;

    pthread_mutex_lock(&o->mu);
    release_locked(m);
    for (size_t i = 0; i < o->n && m->n_held < sizeof m->held / sizeof m->held[0]; i++) {
        const struct objective_spec *spec = &o->items[i]->status.spec;

        if (spec->tenant == (spec->is_role ? m->role : m->database)) {
            o->items[i]->refs++;
            m->held[m->n_held++] = o->items[i];
        }
    }
    m->held_at = o->generation;
    m->off_at = m->n_held == 0 ? m->held_at : 0;
    pthread_mutex_unlock(&o->mu);
}

/* Returns the counter that the statement adds to, or NULL. */
static _Atomic uint64_t *counter_for(struct objective *one, enum statement_outcome outcome,
                                     int64_t duration_ns)
{
    bool is_bad =
        one->threshold_ns == 0 ? outcome == OUTCOME_SERVER_FAULT : duration_ns > one->threshold_ns;
    bool is_covered = one->threshold_ns == 0 || duration_ns >= 0;

    if (is_bad)
        return &one->bad;
    return is_covered && outcome == OUTCOME_SUCCESS ? &one->good : NULL;
}

void objective_meter_count(struct objective_meter *m, enum statement_outcome outcome,
                           int64_t duration_ns)
{
    if (m->held_at != atomic_load_explicit(m->generation, memory_order_relaxed))
        find_objectives(m);
    for (size_t i = 0; i < m->n_held; i++) {
        _Atomic uint64_t *counter = counter_for(m->held[i], outcome, duration_ns);

        if (counter != NULL)
            atomic_fetch_add_explicit(counter, 1, memory_order_relaxed);
    }
}

/* The report */

/* A database's counts show the work of all its users, and by default every role may connect. So
 * they are for its owner. Until the node has a catalog, it admits only trusted clients. */
static bool may_see(const struct catalog *c, const struct func_user *user,
                    const struct objective_spec *spec)
{
    const struct object *database;

    if (user == NULL || user->superuser || c == NULL)
        return true;
    if (user->role == 0)
        return false;
    if (roles_has_rights_of(c, user->role, ROLES_READ_ALL_STATS_ID))
        return true;
    if (spec->is_role)
        return roles_has_rights_of(c, user->role, spec->tenant);
    if (spec->tenant == CATALOG_THE_DATABASE)
        return roles_has_rights_of(c, user->role, rights_database(c).owner);
    database = catalog_object_by_id(c, spec->tenant);
    return database != NULL && roles_has_rights_of(c, user->role, database->owner);
}

static int by_tenant(const void *a, const void *b)
{
    const struct objective_spec *x = &((const struct objective_status *)a)->spec;
    const struct objective_spec *y = &((const struct objective_status *)b)->spec;
    int order = x->is_role != y->is_role ? x->is_role - y->is_role : strcmp(x->name, y->name);

    return order != 0 ? order : strcmp(objective_kind_name(x), objective_kind_name(y));
}

void objectives_report(struct objectives *o, const struct func_user *user,
                       struct objective_report *out)
{
    struct catalog *c = catalog_cache_last(o->cache);

    if (c != NULL)
        objectives_follow(o, c);
    pthread_mutex_lock(&o->mu);
    *out = (struct objective_report){.n_silent = o->n_silent};
    memcpy(out->silent, o->silent, sizeof out->silent);
    for (size_t i = 0; i < o->n; i++)
        if (may_see(c, user, &o->items[i]->status.spec))
            *ARRAY_PUSH(out) = o->items[i]->status;
    pthread_mutex_unlock(&o->mu);
    catalog_unref(c);
    if (out->n > 1)
        qsort(out->items, out->n, sizeof *out->items, by_tenant);
}

/* Quotes in the name are doubled, so the name ends at the first single one. */
void objective_put_subject(const struct objective_spec *spec, struct buf *out)
{
    buf_printf(out, "The %s objective of %s \"", objective_kind_name(spec),
               objective_tenant_kind(spec));
    for (const char *p = spec->name; *p != '\0'; p++) {
        if (*p == '"')
            buf_put_u8(out, '"');
        buf_put_u8(out, (uint8_t)*p);
    }
    buf_printf(out, "\" ");
}
