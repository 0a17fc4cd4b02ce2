#include "sql/session/dropped_access.h"

#include "sql/catalog/rights.h"
#include "sql/session/session_int.h"

/* Returns a reference, or NULL if the catalog cannot be read. */
static struct catalog *find_last(struct session *s, uint32_t relation)
{
    const struct last_catalog_search search = {.cache = s->db->cache,
                                               .how = session_patience(s),
                                               .relation = relation,
                                               .has = s->who.dropped.since,
                                               .lacks = s->who.by->version};
    struct catalog *c;
    struct err why;

    if (last_catalog_find(search, &c, &why) != ST_OK || c == NULL)
        return NULL;
    session_see_database(s, &c);
    return c;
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
    struct catalog *c = last_catalogs_get(found, relation);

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
    last_catalogs_clear(&d->found);
    d->since = 0;
}
