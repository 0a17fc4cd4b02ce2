/* Rows and events as consumers get them, and the checks that need no knowledge of the commits. */
#include <inttypes.h>
#include <stdio.h>

#include "tests/sqlsim/world.h"

const char *const table_names[TABLES] = {"steady", "toggled", "brief"};
const char *const column_names[COLUMNS] = {"id", "u", "v", "pad", "c0", "c1", "c2"};

/* `text` may go on after the name, which then ends with a quote. */
static int find_name(const char *const *names, int n, const char *text)
{
    size_t len = strcspn(text, "\"");

    for (int i = 0; i < n; i++)
        if (strlen(names[i]) == len && strncmp(names[i], text, len) == 0)
            return i;
    world_fail("a consumer got the unknown name %.40s", text);
}

enum table_number table_by_name(const char *name)
{
    static const char schema[] = "public.";

    if (strncmp(name, schema, strlen(schema)) == 0)
        name += strlen(schema);
    return (enum table_number)find_name(table_names, TABLES, name);
}

enum column_number column_by_name(const char *name)
{
    return (enum column_number)find_name(column_names, COLUMNS, name);
}

int64_t column_default(enum column_number column)
{
    return column > COLUMN_ADDED ? 100 + (int64_t)column : VALUE_NULL;
}

void image_set(struct image *row, enum column_number column, const char *text_or_null)
{
    row->columns |= 1U << column;
    row->values[column] = text_or_null == NULL   ? VALUE_NULL
                          : column == COLUMN_PAD ? (int64_t)strspn(text_or_null, "x")
                                                 : strtoll(text_or_null, NULL, 10);
}

/* JSON. */

static bool is_object(const char *json)
{
    return json != NULL && *json == '{';
}

/* The object is flat, and its strings have neither commas nor braces. */
static struct image image_from_json(const char *json)
{
    struct image row = {0};

    if (!is_object(json))
        return row;
    for (const char *at = json; *at != '}'; at += strcspn(at, ",}")) {
        enum column_number column = column_by_name(strchr(at, '"') + 1);

        at = strchr(at, ':') + 1;
        at += strspn(at, " \"");
        image_set(&row, column, *at == 'n' ? NULL : at);
    }
    return row;
}

static const char *string_member(const char *json, const char *quoted_name)
{
    return strchr(strstr(json, quoted_name) + strlen(quoted_name), '"') + 1;
}

static struct shape shape_from_json(const char *json)
{
    static const char *const types[] = {"integer", "bigint", "text"};
    static const enum sql_type known[] = {TYPE_INT4, TYPE_INT8, TYPE_TEXT};
    struct shape shape = {0};

    if (!is_object(json))
        return shape;
    for (const char *at = strstr(json, "\"columns\""); *at != ']';) {
        enum column_number column = column_by_name(string_member(at, "\"name\""));
        const char *end = strchr(at, '}'), *missing = strstr(at, "\"missing_value\":");

        shape.types[column] = type_oid(known[find_name(types, 3, string_member(at, "\"type\""))]);
        if (missing != NULL && missing < end && strchr(missing, ':')[2] != 'n' &&
            strtoll(strchr(missing, ':') + 1, NULL, 10) != column_default(column))
            world_fail("a schema event has a wrong missing value: %.80s", at);
        at = end + 1;
    }
    return shape;
}

struct event event_from_json(tstamp ts, const char *op, const char *table, const char *old,
                             const char *new)
{
    static const char *const ops[] = {"insert", "update", "delete", "truncate", "schema"};
    struct event e = {
        .ts = ts, .op = (enum event_op)find_name(ops, 5, op), .table = table_by_name(table)};

    if (e.op == EVENT_SCHEMA) {
        e.shape = shape_from_json(new);
    } else {
        e.old = image_from_json(old);
        e.new = image_from_json(new);
    }
    return e;
}

/* Batches. */

struct batch *batch_begin(struct world *w, const char *consumer, unsigned tables, tstamp after)
{
    struct batch *b = xmalloc(sizeof *b);

    *b = (struct batch){.consumer = consumer, .tables = tables, .after = after, .through = after};
    *ARRAY_PUSH(&w->batches) = b;
    return b;
}

void batch_add(struct batch *b, struct event e)
{
    if (e.ts <= b->through)
        world_fail("%s: a change at %" PRId64 " follows the position %" PRId64, b->consumer, e.ts,
                   b->through);
    if (b->n > 0 && e.ts < b->items[b->n - 1].ts)
        world_fail("%s: the change at %" PRId64 " is out of order", b->consumer, e.ts);
    if (e.ts >= fibers_now())
        world_fail("%s: the change at %" PRId64 " has not passed yet", b->consumer, e.ts);
    if ((b->tables & 1U << e.table) == 0)
        world_fail("%s: got a change of the table %s", b->consumer, table_names[e.table]);
    *ARRAY_PUSH(b) = e;
}

void batch_resolve(struct batch *b, tstamp through)
{
    if (through < b->through)
        world_fail("%s: the position goes back from %" PRId64 " to %" PRId64, b->consumer,
                   b->through, through);
    if (through > b->through && through >= fibers_now())
        world_fail("%s: the position %" PRId64 " has not passed yet", b->consumer, through);
    b->through = through;
}

void batch_expect_too_old(struct world *w, const struct batch *b, tstamp position)
{
    w->counts.too_old++;
    if ((b->tables & 1U << TABLE_BRIEF) == 0 || position > fibers_now() - MS(BRIEF_HISTORY_MS))
        world_fail("%s: %" PRId64 " is refused as too old, within the history", b->consumer,
                   position);
}
