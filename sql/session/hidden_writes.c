#include "sql/session/hidden_writes.h"

#include <string.h>

#include "sql/bind/refs.h"
#include "sql/bind/routine.h"
#include "sql/catalog/function.h"
#include "sql/func/func.h"
#include "sql/session/resend_protocol.h"
#include "sql/session/session_int.h"

#define PARAMETER  "meridian_hidden_writes"
#define NO_CATALOG INT64_MIN

enum verdict { UNSEEN, HARMLESS, WRITES };

struct search {
    const struct catalog *catalog;
    struct arena mem;
    uint8_t *verdicts; /* by position in the catalog */
};

static uint8_t *verdict_of(const struct search *s, const struct object *o)
{
    return &s->verdicts[o - s->catalog->objects];
}

static bool writes(struct search *s, const struct object *o)
{
    uint8_t *verdict = verdict_of(s, o);

    if (*verdict == UNSEEN && o->function != NULL)
        *verdict = routine_may_write(s->catalog, o, &s->mem) ? WRITES : HARMLESS;
    return *verdict == WRITES;
}

static bool id_writes(struct search *s, uint32_t id)
{
    const struct object *o = id != 0 ? catalog_object_by_id(s->catalog, id) : NULL;

    return o != NULL && writes(s, o);
}

/* Of a table, a query can use only the row type. Its references would make a login wait until all
 * its checks and defaults are parsed. */
static bool row_type_writes(struct search *s, const struct table *t)
{
    for (const struct column *k = t->columns; k < t->columns + t->n_columns; k++) {
        if (!k->hidden && (id_writes(s, k->domain) || id_writes(s, type_user_id(k->type))))
            return true;
    }
    return false;
}

static bool reaches_write(struct search *s, const struct object *o)
{
    struct refs all;

    if (o->table != NULL)
        return row_type_writes(s, o->table);
    all = refs_of(s->catalog, o);
    for (size_t i = 0; i < all.n; i++) {
        const struct object *to = ref_target(s->catalog, o, &all.items[i]);

        if (to != NULL && writes(s, to))
            return true;
    }
    return false;
}

/* Returns whether it has found more. A policy makes its table write. */
static bool spread(struct search *s)
{
    const struct catalog *c = s->catalog;
    bool found = false;

    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        const struct object *named = o->policy != NULL ? catalog_object_by_id(c, o->schema) : o;
        bool runs_code = o->view != NULL || o->policy != NULL || o->domain != NULL ||
                         o->composite != NULL || o->table != NULL;

        if (!runs_code || named == NULL || writes(s, named) || !reaches_write(s, o))
            continue;
        *verdict_of(s, named) = WRITES;
        found = true;
    }
    return found;
}

/* A function of a row can be written as a field, and drivers trust some built-in names. */
static bool can_hide(const struct object *o)
{
    const struct function_arg *first = function_input(o->function, 0);

    return !o->function->procedure &&
           (func_exists(NULL, o->name) || strcmp(o->name, "count") == 0 ||
            (first != NULL && (type_is_row(first->type.type) || first->type.rows_of != 0 ||
                               function_type_is_polymorphic(first->type.type))));
}

static void list_names(const struct catalog *c, struct buf *out)
{
    static const char word[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    struct search s = {.catalog = c};

    arena_init(&s.mem, 0);
    s.verdicts = arena_zalloc(&s.mem, c->n_objects);
    while (spread(&s))
        continue;
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        if ((o->function != NULL && !can_hide(o)) || !writes(&s, o))
            continue;
        buf_printf(out, "%.*s,", (int)strspn(o->name, word), o->name);
        if (o->function == NULL) /* the name of its array type */
            buf_printf(out, "_%.*s,", (int)strspn(o->name, word), o->name);
    }
    if (out->len > SESSION_RESTORE_SQL_MAX)
        buf_assign(out, bytes_str("*"));
    arena_fini(&s.mem);
}

/* Returns whether the client had another list. */
static bool send_list(struct session *s, struct bytes names, const struct sql_sink *sink)
{
    struct buf *sent = &s->state_report.hidden_writes.sent;

    if (bytes_eq(names, buf_bytes(sent)) && !s->state_report.resend)
        return false;
    buf_assign(sent, names);
    *buf_reserve(sent, 1) = '\0';
    sink->parameter(sink->arg, PARAMETER, (const char *)sent->ptr);
    return true;
}

static bool send_current(struct session *s, const struct catalog *c, const struct sql_sink *sink)
{
    struct hidden_writes *h = &s->state_report.hidden_writes;
    struct uses *watching = watch_into(&s->watch, NULL);
    struct buf names = {0};
    bool is_new;

    if (c->n_functions > 0)
        list_names(c, &names);
    watch_into(&s->watch, watching);
    is_new = (names.len > 0 || h->sent.ptr != NULL) && send_list(s, buf_bytes(&names), sink);
    h->catalog = c->from;
    h->may_have_more = false;
    buf_fini(&names);
    return is_new;
}

void hidden_writes_greet(struct session *s, const struct sql_sink *sink)
{
    struct catalog *c = catalog_cache_last(s->db->cache); /* the login has read it */

    if (c != NULL && c->n_functions > 0) {
        session_see_database(s, &c);
        (void)send_current(s, c, sink); /* it leaves with ReadyForQuery */
    }
    catalog_unref(c);
}

void hidden_writes_report(struct session *s, const struct sql_sink *sink)
{
    const struct hidden_writes *h = &s->state_report.hidden_writes;

    if (h->catalog == s->who.by->from) {
        if (h->sent.ptr != NULL) /* the last report may not have arrived */
            sink->parameter(sink->arg, PARAMETER, (const char *)h->sent.ptr);
    } else if (!h->is_behind) {
        (void)send_current(s, s->who.by, sink); /* it leaves with ReadyForQuery */
    } else if (h->may_have_more) {
        (void)send_list(s, bytes_str("*"), sink); /* likewise */
    }
}

enum status hidden_writes_announce(struct session *s, const struct stmt *stmt, struct err *err)
{
    const struct hidden_writes *h = &s->state_report.hidden_writes;
    const struct sql_sink *sink = s->sink;

    if (s->state != SESSION_IDLE || s->routines.frame != NULL || h->is_behind || h->may_have_more ||
        h->catalog == s->who.by->from || sink == NULL || sink->parameter == NULL ||
        sink->flush == NULL)
        return ST_OK;
    if (!send_current(s, s->who.by, sink))
        return ST_OK;
    /* In the other cases the text shows the driver that it may commit. */
    if (!h->client_resends || stmt->kind != STMT_SELECT || s->batch.kept) {
        sink->flush(sink->arg);
        return ST_OK;
    }
    (void)err_set(err, ST_REJECT, RESEND_SQLSTATE,
                  "the objects through which a query can write have changed");
    return err_hint(err, "Send the statement again.");
}

void hidden_writes_note_change(struct session *s, const struct stmt *schema_change)
{
    struct hidden_writes *h = &s->state_report.hidden_writes;
    enum stmt_kind kind = schema_change->kind;

    h->catalog = NO_CATALOG;
    h->is_behind = true;
    h->may_have_more |=
        kind == STMT_FUNCTION || (s->catalog->n_functions > 0 && kind != STMT_CREATE_TABLE &&
                                  kind != STMT_CREATE_INDEX && kind != STMT_TRUNCATE);
}
