#include "sql/session/session_state.h"

#include <string.h>

#include "base/keycodec.h"
#include "sql/changes/watch/subscriber.h"
#include "sql/session/session_int.h"

enum state_kind {
    TEMP_OBJECTS,
    ADVISORY_LOCKS,
    PREPARED,
    HELD_CURSORS,
    LONG_SETTINGS,
    SUBSCRIPTIONS,
    N_KINDS
};

static const char *const kind_names[N_KINDS] = {
    [TEMP_OBJECTS] = "temporary objects",
    [ADVISORY_LOCKS] = "advisory locks",
    [PREPARED] = "statements made by PREPARE",
    [HELD_CURSORS] = "cursors WITH HOLD",
    [LONG_SETTINGS] = "settings too long to restore",
    [SUBSCRIPTIONS] = "watches or notification channels",
};

/* Escapes keep the literal ASCII, so it means the same in every client encoding. */
static void put_literal(struct buf *out, const char *text)
{
    buf_put(out, "E'", 2);
    for (const uint8_t *p = (const uint8_t *)text;
         *p != '\0' && out->len <= SESSION_RESTORE_SQL_MAX; p++) {
        if (*p < ' ' || *p > '~' || *p == '\'' || *p == '\\')
            buf_printf(out, "\\x%02x", *p);
        else
            buf_put_u8(out, *p);
    }
    buf_put_u8(out, '\'');
}

static void put_setting(void *arg, const char *name, const char *value)
{
    struct buf *out = arg;

    buf_printf(out, "SELECT pg_catalog.set_config(");
    put_literal(out, name);
    buf_printf(out, ", ");
    put_literal(out, value);
    buf_printf(out, ", false);");
}

static void follow_settings(struct session_state_report *r, const struct settings *settings)
{
    if (r->settings_version == settings_version(settings))
        return;
    r->settings_version = settings_version(settings);
    buf_reset(&r->restore_sql);
    settings_each_changed(settings, put_setting, &r->restore_sql);
    r->settings_too_long = r->restore_sql.len > SESSION_RESTORE_SQL_MAX;
    if (r->settings_too_long)
        buf_reset(&r->restore_sql);
    r->settings_unsent = !bytes_eq(buf_bytes(&r->restore_sql), buf_bytes(&r->sent_sql));
}

static void note_row(void *arg, struct bytes value)
{
    (void)value;
    *(bool *)arg = true;
}

static bool has_temp_objects(const struct session *s)
{
    struct buf start = {0}, end = {0};
    bool found = false;

    if (s->local == NULL)
        return false;
    key_put_id(&start, CATALOG_LOCAL_DATABASE);
    buf_assign(&end, buf_bytes(&start));
    key_put_id(&start, CATALOG_TABLE_OBJECTS);
    key_put_id(&end, CATALOG_TABLE_OBJECTS + 1);
    txn_local_each(s->local, buf_bytes(&start), buf_bytes(&end), note_row, &found);
    buf_fini(&start);
    buf_fini(&end);
    return found;
}

static bool has_held_cursors(const struct session *s)
{
    for (const struct portal *p = s->portals; p != NULL; p = p->next)
        if (p->hold && !p->ended)
            return true;
    return false;
}

static unsigned find_objects(const struct session *s)
{
    return (unsigned)has_temp_objects(s) << TEMP_OBJECTS |
           (unsigned)session_holds_locks(s) << ADVISORY_LOCKS |
           (unsigned)(s->n_sql_prepared > 0) << PREPARED |
           (unsigned)has_held_cursors(s) << HELD_CURSORS |
           (unsigned)(s->subscriber != NULL && subscriber_is_active(s->subscriber))
               << SUBSCRIPTIONS |
           (unsigned)s->state_report.settings_too_long << LONG_SETTINGS;
}

static void send_objects(unsigned objects, const struct sql_sink *sink)
{
    struct buf list = {0};

    for (unsigned kind = 0; kind < N_KINDS; kind++)
        if (objects & 1U << kind)
            buf_printf(&list, "%s%s", list.len > 0 ? ", " : "", kind_names[kind]);
    buf_put_u8(&list, '\0');
    sink->parameter(sink->arg, "meridian_session_objects", (const char *)list.ptr);
    buf_fini(&list);
}

static void send_settings(struct session_state_report *r, const struct sql_sink *sink)
{
    buf_assign(&r->sent_sql, buf_bytes(&r->restore_sql));
    *buf_reserve(&r->sent_sql, 1) = '\0';
    sink->parameter(sink->arg, "meridian_session_settings", (const char *)r->sent_sql.ptr);
    r->settings_unsent = false;
}

void session_report_state(struct session *s, const struct sql_sink *sink)
{
    struct session_state_report *r = &s->state_report;
    bool idle = s->state == SESSION_IDLE, pending;
    unsigned objects;

    follow_settings(r, s->settings);
    objects = find_objects(s);
    pending = !idle && (r->settings_unsent || objects != r->sent_objects);
    if (idle && (r->resend || r->settings_unsent))
        send_settings(r, sink);
    if (idle && (r->resend || objects != r->sent_objects)) {
        send_objects(objects, sink);
        r->sent_objects = objects;
    }
    if (r->resend || pending != r->sent_pending)
        sink->parameter(sink->arg, "meridian_session_pending", pending ? "on" : "off");
    r->sent_pending = pending;
    r->resend &= !idle;
}

void session_state_report_fini(struct session_state_report *r)
{
    buf_fini(&r->restore_sql);
    buf_fini(&r->sent_sql);
}
