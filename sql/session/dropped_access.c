#include "sql/session/dropped_access.h"

#include "sql/catalog/rights.h"
#include "sql/session/session_int.h"

/* Returns a reference, or NULL if the catalog cannot be read. */
static struct catalog *catalog_at(struct session *s, tstamp t)
{
    const struct txn_patience how = session_patience(s);
    struct catalog *c = NULL;
    struct err why;

    return catalog_cache_as_of(s->db->cache, t, &how, &c, &why) == ST_OK ? c : NULL;
}

/* Bisects the versions. Every other step tries the one just before the earliest that lacks the
 * relation, because the search ends only there. */
static struct catalog *find_last(struct session *s, uint32_t relation)
{
    tstamp has = s->who.dropped.since, lacks = s->who.by->version;

    for (bool is_last = true; has < lacks; is_last = !is_last) {
        tstamp t = is_last ? lacks - 1 : has + (lacks - has) / 2;
        struct catalog *c = catalog_at(s, t);

        if (c == NULL)
            return NULL;
        if (catalog_object_by_id(c, relation) == NULL) {
            lacks = c->version;
        } else if (t == lacks - 1) {
            session_see_database(s, &c);
            return c;
        } else {
            has = t;
        }
        catalog_unref(c);
    }
    return NULL;
}

/* The workers of a parallel dump import the snapshot late. They get what their leader has. */
static bool has_open_exporter(struct session *s)
{
    struct activity_view all;
    struct arena mem;
    bool found = false;

    arena_init(&mem, 0);
    activities_ask(s->db->activities, 0, &(struct activity_question){.what = ACTIVITY_SESSIONS},
                   &mem, &all);
    for (const struct activity_session *o = all.sessions; o < all.sessions + all.n_sessions; o++)
        found |= o->role == s->who.login && o->database == s->database && o->txn.start != 0 &&
                 o->txn.start <= s->as_of && !o->txn_reads;
    arena_fini(&mem);
    return found;
}

const struct catalog *dropped_access_catalog(void *session, uint32_t relation)
{
    struct session *s = session;
    struct last_catalogs *found = &s->who.dropped.found;
    struct catalog *c = NULL;

    for (size_t i = 0; c == NULL && i < found->n; i++)
        c = found->items[i].relation == relation ? found->items[i].catalog : NULL;
    if (c == NULL && s->as_of != 0 && s->state == SESSION_IN_TXN && has_open_exporter(s))
        s->who.dropped.since = s->as_of;
    if (c == NULL && s->who.dropped.since != 0 && (c = find_last(s, relation)) != NULL)
        *ARRAY_PUSH(found) = (struct last_catalog){relation, c};
    /* The role may have left a group since. */
    if (c == NULL || rights_check(s->who.by, s->who.shown.role, catalog_object_by_id(c, relation),
                                  RIGHT_SELECT, NULL) != ST_OK)
        return NULL;
    return c;
}

void dropped_access_end_txn(struct dropped_access *d)
{
    if (d->since == 0)
        return;
    for (size_t i = 0; i < d->found.n; i++)
        catalog_unref(d->found.items[i].catalog);
    ARRAY_FINI(&d->found);
    *d = (struct dropped_access){0};
}
