#include "tools/import/follow/gtid.h"

#include <inttypes.h>

#include "tools/import/error.h"
#include "tools/import/text.h"

static int compare_origins(const struct gtid *a, const struct gtid *b)
{
    if (a->is_mariadb != b->is_mariadb)
        return a->is_mariadb ? 1 : -1;
    if (a->is_mariadb)
        return (a->domain > b->domain) - (a->domain < b->domain);
    return memcmp(a->uuid, b->uuid, sizeof a->uuid);
}

void gtid_set_add(struct gtid_set *set, struct gtid id)
{
    size_t at = 0;

    if (id.is_mariadb)
        id.first = 0;
    while (at < set->n) {
        const struct gtid *other = &set->items[at];
        int order = compare_origins(other, &id);

        if (order > 0 || (order == 0 && other->first > 0 && other->first - 1 > id.last))
            break;
        if (order < 0 || (id.first > 0 && other->last < id.first - 1)) {
            at++;
            continue;
        }
        id.first = other->first < id.first ? other->first : id.first;
        id.server = other->last > id.last ? other->server : id.server;
        id.last = other->last > id.last ? other->last : id.last;
        ARRAY_REMOVE(set, at);
    }
    (void)ARRAY_PUSH(set);
    memmove(&set->items[at + 1], &set->items[at], (set->n - 1 - at) * sizeof id);
    set->items[at] = id;
}

void gtid_set_assign(struct gtid_set *set, const struct gtid_set *from)
{
    set->n = 0;
    for (size_t i = 0; i < from->n; i++)
        *ARRAY_PUSH(set) = from->items[i];
}

bool gtid_set_has(const struct gtid_set *set, const struct gtid *id)
{
    for (size_t i = 0; i < set->n; i++) {
        const struct gtid *range = &set->items[i];

        if (compare_origins(range, id) == 0 && range->first <= id->first && id->last <= range->last)
            return true;
    }
    return false;
}

bool gtid_set_includes(const struct gtid_set *set, const struct gtid_set *subset)
{
    for (size_t i = 0; i < subset->n; i++)
        if (!gtid_set_has(set, &subset->items[i]))
            return false;
    return true;
}

static bool accept(struct rd *r, char c)
{
    return rd_left(r) > 0 && *r->ptr == (uint8_t)c && rd_take(r, 1) != NULL;
}

static uint64_t read_number(struct rd *r, uint64_t max)
{
    uint64_t value = 0;

    r->bad |= rd_left(r) == 0 || !text_is_digit(*r->ptr);
    while (!r->bad && rd_left(r) > 0 && text_is_digit(*r->ptr)) {
        uint64_t digit = (uint64_t)(rd_u8(r) - '0');

        r->bad |= value > (max - digit) / 10;
        value = value * 10 + digit;
    }
    return value;
}

static void read_mariadb(struct rd *r, struct gtid_set *set)
{
    struct gtid id = {.is_mariadb = true, .domain = (uint32_t)read_number(r, UINT32_MAX)};

    r->bad |= !accept(r, '-');
    id.server = (uint32_t)read_number(r, UINT32_MAX);
    r->bad |= !accept(r, '-');
    id.last = read_number(r, UINT64_MAX);
    gtid_set_add(set, id);
}

static void read_mysql(struct rd *r, struct gtid_set *set)
{
    struct gtid id = {0};

    for (size_t i = 0; i < 2 * sizeof id.uuid; i++) {
        int digit = ((void)accept(r, '-'), hex_value(rd_u8(r)));

        r->bad |= digit < 0;
        id.uuid[i / 2] = (uint8_t)(id.uuid[i / 2] << 4 | (digit & 15));
    }
    while (accept(r, ':')) {
        id.first = read_number(r, INT64_MAX);
        id.last = accept(r, '-') ? read_number(r, INT64_MAX) : id.first;
        r->bad |= id.last < id.first;
        gtid_set_add(set, id);
    }
}

enum status gtid_set_parse(struct gtid_set *set, const char *text, struct err *err)
{
    struct rd r = rd_of(bytes_str(text));
    bool is_mysql = strchr(text, ':') != NULL;

    set->n = 0;
    while (!r.bad && rd_left(&r) > 0) {
        (is_mysql ? read_mysql : read_mariadb)(&r, set);
        r.bad |= rd_left(&r) > 0 && !accept(&r, ',');
        (void)accept(&r, '\n');
    }
    return r.bad ? import_error(err, "the GTID set is malformed or has tags: %s", text) : ST_OK;
}

static void put_range(struct buf *out, const struct gtid *id, bool continues)
{
    if (id->is_mariadb) {
        buf_printf(out, "%" PRIu32 "-%" PRIu32 "-%" PRIu64, id->domain, id->server, id->last);
        return;
    }
    if (!continues)
        text_put_uuid(out, id->uuid);
    buf_printf(out, ":%" PRIu64, id->first);
    if (id->last > id->first)
        buf_printf(out, "-%" PRIu64, id->last);
}

const char *gtid_text(const struct gtid *id, struct arena *mem)
{
    struct gtid copy = *id;

    return gtid_set_text(&(struct gtid_set){.items = &copy, .n = 1}, mem);
}

const char *gtid_set_text(const struct gtid_set *set, struct arena *mem)
{
    struct buf text = {0};

    (void)text_of(&text);
    for (size_t i = 0; i < set->n; i++) {
        bool continues = i > 0 && compare_origins(&set->items[i - 1], &set->items[i]) == 0;

        buf_put_str(&text, i > 0 && !continues ? "," : "");
        put_range(&text, &set->items[i], continues);
    }
    return buf_finish(&text, mem);
}

/* The server merges entries of the same UUID, so each range gets its own. */
void gtid_set_encode(const struct gtid_set *set, struct buf *out)
{
    buf_put_u64(out, set->n);
    for (size_t i = 0; i < set->n; i++) {
        buf_put(out, set->items[i].uuid, GTID_ORIGIN_BYTES);
        buf_put_u64(out, 1);
        buf_put_u64(out, set->items[i].first);
        buf_put_u64(out, set->items[i].last + 1);
    }
}
