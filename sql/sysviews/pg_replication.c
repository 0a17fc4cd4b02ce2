/* The catalogs of publications, and the views of replication slots and their senders. */
#include <stdlib.h>
#include <string.h>

#include "sql/catalog/publication.h"
#include "sql/func/func_replication.h"
#include "sql/services/activity/activity.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/pg_membership.h"
#include "sql/sysviews/virtual_activity.h"
#include "sql/sysviews/virtual_statements.h"
#include "sql/types/array.h"
#include "sql/types/lsn.h"

/* clang-format off */
#define PG_PUBLICATION_TABLES(C)                                                                  \
    C(published, pubname, NAME) C(published, schemaname, NAME) C(published, tablename, NAME)      \
    C(published, attnames, ARRAY_OF(NAME)) C(published, rowfilter, TEXT)

#define PG_STAT_REPLICATION(C)                                                                    \
    C(repl, pid, INT4) C(repl, usesysid, OID) C(repl, usename, NAME)                              \
    C(repl, application_name, TEXT) C(repl, client_addr, TEXT) C(repl, client_hostname, TEXT)     \
    C(repl, client_port, INT4) C(repl, backend_start, TIMESTAMPTZ) C(repl, backend_xmin, OID)     \
    C(repl, state, TEXT) C(repl, sent_lsn, LSN) C(repl, write_lsn, LSN)                           \
    C(repl, flush_lsn, LSN) C(repl, replay_lsn, LSN) C(repl, write_lag, INTERVAL)                 \
    C(repl, flush_lag, INTERVAL) C(repl, replay_lag, INTERVAL) C(repl, sync_priority, INT4)       \
    C(repl, sync_state, TEXT) C(repl, reply_time, TIMESTAMPTZ)

#define PG_REPLICATION_SLOTS(C)                                                                   \
    C(slot, slot_name, NAME) C(slot, plugin, NAME) C(slot, slot_type, TEXT) C(slot, datoid, OID)  \
    C(slot, database, NAME) C(slot, temporary, BOOL) C(slot, active, BOOL)                        \
    C(slot, active_pid, INT4) C(slot, xmin, OID) C(slot, catalog_xmin, OID)                       \
    C(slot, restart_lsn, LSN) C(slot, confirmed_flush_lsn, LSN) C(slot, wal_status, TEXT)         \
    C(slot, safe_wal_size, INT8) C(slot, two_phase, BOOL)
/* clang-format on */

PG_TABLE(publication, PG_PUBLICATION);
PG_TABLE(publication_rel, PG_PUBLICATION_REL);
PG_TABLE(publication_namespace, PG_PUBLICATION_NAMESPACE);
PG_TABLE(publication_tables, PG_PUBLICATION_TABLES);
PG_TABLE(stat_replication, PG_STAT_REPLICATION);
PG_TABLE(replication_slots, PG_REPLICATION_SLOTS);

/* Publications. */

static enum status fill_publications(const struct virtual_source *from, struct virtual_rows *out,
                                     struct err *err)
{
    size_t n;
    const struct object *const *all = catalog_publications(from->catalog, &n);

    (void)err;
    for (size_t i = 0; i < n; i++) {
        const struct publication *p = all[i]->publication;
        struct datum *row = PG_ROW(out, publication);

        row[pg_publication_oid].i = pg_oid(all[i]->id);
        row[pg_publication_pubname].s = bytes_str(all[i]->name);
        row[pg_publication_pubowner].i = pg_role_oid(all[i]->owner);
        row[pg_publication_puballtables].b = p->all_tables;
        row[pg_publication_pubinsert].b = (p->actions & PUBLISH_INSERT) != 0;
        row[pg_publication_pubupdate].b = (p->actions & PUBLISH_UPDATE) != 0;
        row[pg_publication_pubdelete].b = (p->actions & PUBLISH_DELETE) != 0;
        row[pg_publication_pubtruncate].b = (p->actions & PUBLISH_TRUNCATE) != 0;
        row[pg_publication_pubviaroot].b = p->via_root;
    }
    return ST_OK;
}

void pg_each_membership(const struct catalog *c, enum object_kind kind,
                        void (*fn)(void *arg, const struct pg_membership *m), void *arg)
{
    size_t n;
    const struct object *const *all = catalog_publications(c, &n);
    uint32_t oid = PG_OID_FIRST_OBJECT;

    for (size_t i = 0; i < n; i++) {
        const struct publication *p = all[i]->publication;

        for (size_t k = 0; k < p->n_members; k++) {
            if (publication_member_is(c, p->members[k], kind))
                fn(arg,
                   &(struct pg_membership){kind, ++oid, pg_oid(all[i]->id), pg_oid(p->members[k])});
        }
    }
}

/* Both catalogs of members begin with the row's OID, the publication's and the member's. */
static void put_member(void *arg, const struct pg_membership *m)
{
    struct virtual_rows *out = arg;
    struct datum *row = pg_row(out, out->table->columns);

    row[pg_publication_rel_oid].i = m->oid;
    row[pg_publication_rel_prpubid].i = m->publication;
    row[pg_publication_rel_prrelid].i = m->member;
}

static enum status fill_rels(const struct virtual_source *from, struct virtual_rows *out,
                             struct err *err)
{
    (void)err;
    pg_each_membership(from->catalog, OBJECT_TABLE, put_member, out);
    return ST_OK;
}

static enum status fill_namespaces(const struct virtual_source *from, struct virtual_rows *out,
                                   struct err *err)
{
    (void)err;
    pg_each_membership(from->catalog, OBJECT_SCHEMA, put_member, out);
    return ST_OK;
}

static enum status put_table(const struct virtual_source *from, struct virtual_rows *out,
                             const char *publication, const struct table *t, struct err *err)
{
    struct datum *row = PG_ROW(out, publication_tables);
    struct array_shape shape;
    struct buf names = {0};
    size_t n = 0;

    row[pg_published_pubname].s = bytes_str(publication);
    row[pg_published_schemaname].s = bytes_str(t->schema_name);
    row[pg_published_tablename].s = bytes_str(t->name);
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].hidden)
            continue;
        array_put(&names, &(struct datum){.type = TYPE_NAME, .s = bytes_str(t->columns[i].name)});
        n++;
    }
    shape = array_shape_of(n);
    return array_make(type_array_of(TYPE_NAME), &shape, &names, from->env, out->mem,
                      &row[pg_published_attnames], err);
}

static enum status fill_tables(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    const struct catalog *c = from->catalog;
    size_t n;
    const struct object *const *all = catalog_publications(c, &n);
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < c->n_tables; k++)
            if (publication_includes(c, all[i]->publication, c->tables[k]))
                TRY(put_table(from, out, all[i]->name, c->tables[k], err));
out:
    return st;
}

/* Slots. */

static enum status list_slots(const struct virtual_source *from, struct arena *mem,
                              struct func_slot **out, size_t *out_n, struct err *err)
{
    const struct func_replication *session = func_replication_of(from->env);

    *out_n = 0;
    return session == NULL ? ST_OK
                           : session->list_slots(from->env->catalog->arg, mem, out, out_n, err);
}

static enum status fill_slots(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    struct func_slot *slots = NULL;
    size_t n;
    enum status st;

    TRY(list_slots(from, out->mem, &slots, &n, err));
    for (size_t i = 0; i < n; i++) {
        const struct func_slot *s = &slots[i];
        struct datum *row = PG_ROW(out, replication_slots);

        row[pg_slot_slot_name].s = bytes_str(s->name);
        row[pg_slot_plugin].s = bytes_str("pgoutput");
        pg_put_text(&row[pg_slot_slot_type], "logical");
        row[pg_slot_datoid].i = pg_database_oid_of(s->database);
        row[pg_slot_database].s = bytes_str(s->database_name);
        row[pg_slot_temporary].b = s->temporary;
        row[pg_slot_active].b = s->pid != 0;
        row[pg_slot_active_pid] =
            (struct datum){.type = TYPE_INT4, .null = s->pid == 0, .i = s->pid};
        row[pg_slot_xmin].null = row[pg_slot_catalog_xmin].null = true;
        row[pg_slot_restart_lsn] = datum_lsn(s->restart_lsn);
        row[pg_slot_confirmed_flush_lsn] = datum_lsn(s->confirmed_lsn);
        pg_put_text(&row[pg_slot_wal_status], s->remaining_ns < 0 ? "lost" : "reserved");
        row[pg_slot_safe_wal_size] =
            (struct datum){.type = TYPE_INT8, .null = s->remaining_ns < 0, .i = s->remaining_ns};
    }
out:
    return st;
}

static void put_sender(const struct virtual_source *from, struct virtual_rows *out,
                       const struct func_slot *slot, const struct activity_session *session)
{
    struct datum *row = PG_ROW(out, stat_replication);
    const char *colon = strrchr(session->client, ':');

    row[pg_repl_pid].i = slot->pid;
    row[pg_repl_usesysid].i = pg_role_oid(session->role);
    row[pg_repl_usename].s = bytes_str(session->user);
    pg_put_text(&row[pg_repl_application_name], session->application);
    for (size_t i = pg_repl_application_name + 1; i < out->n_columns; i++)
        row[i].null = true;
    if (!virtual_shows_session(from, session->role))
        return;
    if (colon != NULL) {
        size_t bracket = session->client[0] == '[';

        pg_put_text(&row[pg_repl_client_addr],
                    arena_strndup(out->mem, session->client + bracket,
                                  (size_t)(colon - session->client) - 2 * bracket));
        row[pg_repl_client_port] =
            (struct datum){.type = TYPE_INT4, .i = strtol(colon + 1, NULL, 10)};
    }
    row[pg_repl_backend_start] = (struct datum){.type = TYPE_TIMESTAMPTZ, .i = session->began_us};
    pg_put_text(&row[pg_repl_state], "streaming");
    row[pg_repl_sent_lsn] = datum_lsn(slot->sent_lsn);
    row[pg_repl_write_lsn] = row[pg_repl_flush_lsn] = row[pg_repl_replay_lsn] =
        datum_lsn(slot->confirmed_lsn);
    row[pg_repl_write_lag] = row[pg_repl_flush_lag] = row[pg_repl_replay_lag] =
        (struct datum){.type = TYPE_INTERVAL, .span = {.us = slot->lag_ns / 1000}};
    row[pg_repl_sync_priority] = (struct datum){.type = TYPE_INT4};
    pg_put_text(&row[pg_repl_sync_state], "async");
}

static enum status fill_senders(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    struct func_slot *slots = NULL;
    struct activity_view view = {0};
    size_t n;
    enum status st;

    TRY(list_slots(from, out->mem, &slots, &n, err));
    if (n > 0)
        virtual_ask_activity(from, ACTIVITY_SESSIONS, out->mem, &view);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; slots[i].streaming && k < view.n_sessions; k++)
            if (view.sessions[k].id == slots[i].pid)
                put_sender(from, out, &slots[i], &view.sessions[k]);
out:
    return st;
}

static const struct pg_table tables[] = {
    PG_ENTRY(PG_OID_PUBLICATION, 'r', publication, fill_publications),
    PG_ENTRY(PG_OID_PUBLICATION_REL, 'r', publication_rel, fill_rels),
    PG_ENTRY(PG_OID_PUBLICATION_NAMESPACE, 'r', publication_namespace, fill_namespaces),
    PG_ENTRY(12068, 'v', publication_tables, fill_tables),
    PG_ENTRY(12905, 'v', stat_replication, fill_senders),
    PG_ENTRY(12906, 'v', replication_slots, fill_slots),
};
const struct pg_tables pg_replication = {tables, sizeof tables / sizeof tables[0]};
