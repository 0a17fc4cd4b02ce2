#include "sql/session/session_state.h"

#include <string.h>
#include <strings.h>

#include "base/keycodec.h"
#include "sql/changes/watch/subscriber.h"
#include "sql/session/session_int.h"
#include "sql/session/session_lock.h"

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
    if (txn_local_each(s->local, buf_bytes(&start), buf_bytes(&end), note_row, &found, NULL) !=
        ST_OK)
        found = true; /* the client must not assume that a reconnect loses nothing */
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

bool session_has_own_objects(const struct session *s)
{
    return (find_objects(s) & ~(1U << PREPARED)) != 0;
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

/* Defaults. */

static const char *after_string(const char *s)
{
    return s + strlen(s) + 1;
}

/* Returns the entry that follows `name` in the list, or the first for NULL; NULL at the end. */
static const char *next_default(const struct buf *list, const char *name)
{
    const char *first = (const char *)list->ptr;

    if (name == NULL)
        return list->len > 0 ? first : NULL;
    name = after_string(after_string(name));
    return name < first + list->len ? name : NULL;
}

static const char *find_default(const struct buf *list, const char *name)
{
    const char *entry = next_default(list, NULL);

    while (entry != NULL && strcasecmp(entry, name) != 0)
        entry = next_default(list, entry);
    return entry;
}

void session_note_default(struct session *s, const char *name)
{
    static const char of_one_transaction[] = "transaction_";
    struct buf *list = &s->state_report.defaults;
    const char *value = settings_get(s->settings, name, NULL);

    if (find_default(list, name) != NULL ||
        (strchr(name, '.') == NULL &&
         (value == NULL ||
          strncasecmp(name, of_one_transaction, sizeof of_one_transaction - 1) == 0)))
        return;
    value = value != NULL ? value : "";
    buf_put(list, name, strlen(name) + 1);
    buf_put(list, value, strlen(value) + 1);
}

void session_forget_default(struct session *s, const char *name)
{
    struct buf *list = &s->state_report.defaults;
    const char *entry = find_default(list, name);
    size_t start, end;

    if (entry == NULL)
        return;
    start = (size_t)(entry - (const char *)list->ptr);
    end = start + (size_t)(after_string(after_string(entry)) - entry);
    memmove(list->ptr + start, list->ptr + end, list->len - end);
    list->len -= end - start;
}

/* `roles` selects the settings that choose a role, or else the others. Those that the session could
 * not set itself are the administrator's to change at any time. */
static void put_defaults(struct session *s, bool roles, bool built_in, struct buf *out)
{
    const struct buf *list = &s->state_report.defaults;

    for (const char *name = NULL; (name = next_default(list, name)) != NULL;) {
        const char *value = settings_get(s->settings, name, NULL);

        if (value != NULL && strcmp(value, after_string(name)) != 0 &&
            settings_outlasts_reset(name) == roles &&
            (s->env.user->superuser || !settings_is_restricted(name)))
            put_setting(out, name, built_in ? after_string(name) : value);
    }
}

static void send_defaults(struct session *s, const struct sql_sink *sink)
{
    struct buf with = {0}, without = {0};

    put_defaults(s, false, false, &with);
    put_defaults(s, true, false, &with);
    put_defaults(s, true, true, &without);
    put_defaults(s, false, true, &without);
    if (with.len <= SESSION_RESTORE_SQL_MAX && without.len <= SESSION_RESTORE_SQL_MAX) {
        buf_put_u8(&with, '\0');
        buf_put_u8(&without, '\0');
        sink->parameter(sink->arg, "meridian_session_defaults", (const char *)with.ptr);
        sink->parameter(sink->arg, "meridian_session_no_defaults", (const char *)without.ptr);
    }
    buf_fini(&with);
    buf_fini(&without);
    buf_fini(&s->state_report.defaults);
    s->state_report.sent_defaults = true;
}

void session_report_state(struct session *s, const struct sql_sink *sink)
{
    struct session_state_report *r = &s->state_report;
    bool idle = s->state == SESSION_IDLE, pending;
    unsigned objects;

    if (!r->sent_defaults) {
        send_defaults(s, sink);
        hidden_writes_greet(s, sink);
    }
    follow_settings(r, s->settings);
    objects = find_objects(s);
    pending =
        !idle && (r->settings_unsent || objects != r->sent_objects || r->seeded != r->sent_seeded);
    if (idle && (r->resend || r->settings_unsent))
        send_settings(r, sink);
    if (idle && (r->resend || objects != r->sent_objects)) {
        send_objects(objects, sink);
        r->sent_objects = objects;
    }
    if (r->seeded && idle && (r->resend || !r->sent_seeded)) {
        sink->parameter(sink->arg, "meridian_session_seeded", "on");
        r->sent_seeded = true;
    }
    if (idle && s->who.by != NULL && (r->resend || s->who.by->from != r->hidden_writes.catalog))
        hidden_writes_report(s, sink);
    if (r->resend || pending != r->sent_pending)
        sink->parameter(sink->arg, "meridian_session_pending", pending ? "on" : "off");
    r->sent_pending = pending;
    r->resend &= !idle;
}

void session_state_report_fini(struct session_state_report *r)
{
    buf_fini(&r->restore_sql);
    buf_fini(&r->sent_sql);
    buf_fini(&r->defaults);
    buf_fini(&r->hidden_writes.sent);
}
