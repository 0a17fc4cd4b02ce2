/* Opens the decoder of a replication slot, and checks that it may go on. */
#include <string.h>

#include "base/clock.h"
#include "sql/catalog/lost_rows.h"
#include "sql/catalog/policy.h"
#include "sql/changes/session_changes.h"
#include "sql/changes/slots.h"
#include "sql/changes/stream/stream_privileges.h"
#include "sql/session/session_audit.h"
#include "sql/types/lsn.h"

enum { AHEAD_MAX_S = 1 }; /* an LSN from another node may be so far ahead of this node's clock */

static bool same_publications(const struct publication_names *a, const struct output_options *b)
{
    for (size_t i = 0; a->n == b->n_publications && i < a->n; i++)
        if (strcmp(a->items[i], b->publications[i]) != 0)
            return false;
    return a->n == b->n_publications;
}

static enum status find_publications(struct session *s, const char *const *names, size_t n,
                                     uint32_t *out_ids, struct err *err)
{
    struct txn_patience how = session_patience(s);
    struct txn_schema_lease lease;
    struct catalog *all = NULL;
    enum status st;

    TRY(catalog_cache_current(s->db->cache, &how, &lease, &all, err));
    for (size_t i = 0; i < n && st == ST_OK; i++) {
        const struct object *o = catalog_publication(all, s->database, names[i]);

        if (o != NULL)
            out_ids[i] = o->id;
        else
            st = publication_missing(names[i], err);
    }
out:
    catalog_unref(all);
    return st;
}

enum status slots_check_decoding(struct session *s, const struct held_slot *h, struct err *err)
{
    const struct publication_names *names = &h->row.publications;
    uint32_t ids[OUTPUT_PUBLICATIONS_MAX];
    enum status st = session_check_replication(s, "use replication slots", err);

    TRY(st);
    TRY(find_publications(s, names->items, names->n, ids, err));
    session_use_last_roles(s); /* the audit log needs today's grants for a superuser too */
out:
    return st;
}

/* Returns the slot's row as it is once it streams these publications. */
static struct slot_row with_publications(struct held_slot *h, const struct output_options *output)
{
    struct slot_row row = h->row;
    const char **names;

    if (same_publications(&row.publications, output))
        return row;
    names = arena_alloc(&h->mem, output->n_publications * sizeof *names);
    for (size_t i = 0; i < output->n_publications; i++)
        names[i] = arena_strdup(&h->mem, output->publications[i]);
    row.publications.items = names;
    row.publications.n = output->n_publications;
    row.quiet = 0; /* LR7: it was true only of the others */
    return row;
}

/* As for a stream, policies of then count too if the table no longer shows what they hid. Those of
 * a dropped table are the ones that it had last. */
static enum status refuse_policies(void *session, const struct applied_change *c,
                                   const struct object *table, struct last_catalogs *dropped,
                                   struct err *err)
{
    static const char reader[] = "a replication slot";
    const struct session *s = session;
    const struct table *now = catalog_table_by_id(s->who.by, table->id);
    const struct catalog *last = NULL;
    enum status st;

    /* A running sender may not know yet of the catalog under which the change was made. */
    if (c->catalog->version > s->who.by->version)
        TRY(row_security_refuse(c->catalog, s->env.user->role, table, reader, err));
    if (s->env.user->superuser)
        return ST_OK;
    TRY(session_refuse_policies(s, table, reader, err));
    if (now == NULL)
        TRY(stream_last_catalog((struct last_catalog_search){.cache = s->db->cache,
                                                             .how = session_patience(s),
                                                             .relation = table->id,
                                                             .has = c->ts - 1,
                                                             .lacks = s->who.by->version},
                                dropped, &last, err));
    if (last != NULL)
        TRY(session_refuse_policies(s, catalog_object_by_id(last, table->id), reader, err));
    if (now != NULL && table_showed_more(table->table, now))
        st = row_security_refuse(c->catalog, s->env.user->role, table, reader, err);
out:
    return st;
}

enum status slots_open_decoder(struct session *s, struct held_slot *h,
                               const struct output_options *output, struct decoder_options o,
                               struct decoder **out, struct err *err)
{
    uint64_t requested = (uint64_t)o.source.after;
    uint32_t *ids = arena_alloc(&h->mem, (output->n_publications + 1) * sizeof *ids);
    struct slot_row row;
    tstamp now = 0;
    enum status st;

    TRY(output_options_check(output, err));
    TRY(find_publications(s, output->publications, output->n_publications, ids, err));
    TRY(session_current_lsn(s, &now, err));
    if (requested > (uint64_t)now + AHEAD_MAX_S * (uint64_t)NS_PER_S)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "requested starting point %s is in the future",
                       lsn_text(requested, &h->mem));
    row = with_publications(h, output);
    if (o.source.after < slot_restart_lsn(&row))
        o.source.after = slot_restart_lsn(&row);
    o.source.space = s->db->opts.space;
    o.source.cache = s->db->cache;
    o.source.env = &s->env;
    o.source.how = session_patience(s);
    o.source.publications = row.publications;
    o.source.publications.ids = ids;
    o.binary = output->binary;
    o.on_table = session_audit_slot;
    o.check_table = refuse_policies;
    o.on_table_arg = s;
    TRY(decoder_open(&o, out, err));
    h->row = row;
out:
    return st;
}

enum status slots_explain(const struct held_slot *h, enum status st, struct err *err)
{
    if (st != ST_REJECT || err == NULL || strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) != 0)
        return st;
    (void)err_set(
        err, ST_REJECT, SQLSTATE_SNAPSHOT_TOO_OLD,
        "replication slot \"%s\" is lost: its position is older than the retained history",
        h->row.name);
    return err_hint(err, "Drop the slot and start from a new copy. To retain more for the next "
                         "slot, raise the nodes' --slot-history.");
}
