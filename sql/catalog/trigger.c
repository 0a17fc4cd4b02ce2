#include "sql/catalog/trigger.h"

#include "sql/catalog/catalog_int.h"
#include "sql/catalog/names.h"

enum { TRIGGER_FORMAT = 1 };
enum { ROW_BIT = 1, CONSTRAINT_BIT = 2, DEFERRABLE_BIT = 4, DEFERRED_BIT = 8, INHERITED_BIT = 16 };

struct trigger_list triggers_of(const struct catalog *c, uint32_t relation)
{
    struct trigger_list all;

    all.items = catalog_children(c, relation, TRIGGER_PREFIX, &all.n);
    return all;
}

const struct object *trigger_find(const struct catalog *c, uint32_t relation, const char *name)
{
    return find_child(c, relation, TRIGGER_PREFIX, name);
}

unsigned trigger_events_of(const struct catalog *c, uint32_t relation, enum trigger_timing timing)
{
    struct trigger_list all = triggers_of(c, relation);
    unsigned events = 0;

    for (size_t i = 0; i < all.n; i++)
        events |= all.items[i]->trigger->timing == timing ? all.items[i]->trigger->events : 0;
    return events;
}

const char *trigger_event_name(enum trigger_event event)
{
    return event == TRIGGER_INSERT   ? "INSERT"
           : event == TRIGGER_DELETE ? "DELETE"
           : event == TRIGGER_UPDATE ? "UPDATE"
                                     : "TRUNCATE";
}

const char *trigger_timing_name(enum trigger_timing timing)
{
    return timing == TRIGGER_BEFORE ? "BEFORE" : timing == TRIGGER_AFTER ? "AFTER" : "INSTEAD OF";
}

const char *trigger_builtin_name(enum trigger_builtin builtin)
{
    return builtin == TRIGGER_TSVECTOR ? "tsvector_update_trigger"
                                       : "tsvector_update_trigger_column";
}

/* Encoding */

static void put_ids(struct buf *out, struct column_ids ids)
{
    buf_put_varint(out, ids.n);
    for (size_t i = 0; i < ids.n; i++)
        buf_put_varint(out, ids.items[i]);
}

static struct column_ids get_ids(struct rd *r, struct arena *mem)
{
    size_t n = get_count(r, CATALOG_COLUMNS_MAX);
    uint32_t *items = arena_alloc(mem, (n + 1) * sizeof *items);

    for (size_t i = 0; i < n; i++)
        items[i] = (uint32_t)rd_varint(r);
    return (struct column_ids){items, n};
}

void trigger_encode(struct buf *out, const struct trigger *t)
{
    const char *optional[] = {t->when_sql, t->old_table, t->new_table};

    buf_put_u8(out, TRIGGER_FORMAT);
    buf_put_varint(out, t->function);
    if (t->function == 0)
        buf_put_u8(out, (uint8_t)t->builtin);
    buf_put_u8(out, (uint8_t)t->timing);
    buf_put_u8(out, (uint8_t)t->events);
    buf_put_u8(out, (uint8_t)t->state);
    buf_put_u8(out,
               (uint8_t)((t->for_each_row ? ROW_BIT : 0) | (t->constraint ? CONSTRAINT_BIT : 0) |
                         (t->deferrable ? DEFERRABLE_BIT : 0) | (t->deferred ? DEFERRED_BIT : 0) |
                         (t->inherited ? INHERITED_BIT : 0)));
    buf_put_varint(out, t->referenced);
    put_ids(out, t->columns);
    put_ids(out, t->when_columns);
    for (size_t i = 0; i < sizeof optional / sizeof optional[0]; i++)
        put_string(out, optional[i] != NULL ? optional[i] : "");
    buf_put_varint(out, t->n_args);
    for (size_t i = 0; i < t->n_args; i++)
        put_string(out, t->args[i]);
}

static bool is_valid(const struct trigger *t)
{
    const unsigned events = TRIGGER_INSERT | TRIGGER_DELETE | TRIGGER_UPDATE | TRIGGER_TRUNCATE;

    return t->events != 0 && (t->events & ~events) == 0 && t->state <= TRIGGER_ALWAYS &&
           (t->timing == TRIGGER_BEFORE || t->timing == TRIGGER_AFTER ||
            t->timing == TRIGGER_INSTEAD);
}

bool trigger_decode(struct rd *r, struct arena *mem, struct object *io)
{
    struct trigger *t = arena_zalloc(mem, sizeof *t);
    const char **optional[] = {&t->when_sql, &t->old_table, &t->new_table}, **args;
    uint8_t format = rd_u8(r), flags;

    t->function = (uint32_t)rd_varint(r);
    if (t->function == 0) {
        t->builtin = (enum trigger_builtin)rd_u8(r);
        r->bad |= t->builtin != TRIGGER_TSVECTOR && t->builtin != TRIGGER_TSVECTOR_COLUMN;
    }
    t->timing = (enum trigger_timing)rd_u8(r);
    t->events = rd_u8(r);
    t->state = (enum trigger_state)rd_u8(r);
    flags = rd_u8(r);
    t->for_each_row = (flags & ROW_BIT) != 0;
    t->constraint = (flags & CONSTRAINT_BIT) != 0;
    t->deferrable = (flags & DEFERRABLE_BIT) != 0;
    t->deferred = (flags & DEFERRED_BIT) != 0;
    t->inherited = (flags & INHERITED_BIT) != 0;
    t->referenced = (uint32_t)rd_varint(r);
    t->columns = get_ids(r, mem);
    t->when_columns = get_ids(r, mem);
    for (size_t i = 0; i < sizeof optional / sizeof optional[0]; i++) {
        const char *text = rd_text(r, mem);

        *optional[i] = text[0] != '\0' ? text : NULL;
    }
    t->n_args = get_count(r, TRIGGER_ARGS_MAX);
    t->args = args = arena_alloc(mem, (t->n_args + 1) * sizeof *args);
    for (size_t i = 0; i < t->n_args; i++)
        args[i] = rd_text(r, mem);
    io->trigger = t;
    return !r->bad && rd_left(r) == 0 && format == TRIGGER_FORMAT && flags < 2 * INHERITED_BIT &&
           is_valid(t) && bytes_starts(bytes_str(io->name), bytes_str(TRIGGER_PREFIX));
}
