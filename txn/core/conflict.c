#include "txn/core/conflict.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"

static const char digits[] = "0123456789abcdef";

void conflict_set(struct conflict *c, struct txn_id by, struct bytes key)
{
    *c =
        (struct conflict){.by = by, .len = key.len < CONFLICT_KEY_MAX ? key.len : CONFLICT_KEY_MAX};
    if (c->len > 0)
        memcpy(c->key, key.ptr, c->len);
}

enum status conflict_too_old(struct err *err, struct bytes key, tstamp horizon)
{
    enum status st = err_set(err, ST_REJECT, SQLSTATE_SNAPSHOT_TOO_OLD,
                             "the read timestamp is older than the retained history");
    struct conflict c;

    conflict_set(&c, (struct txn_id){0}, key);
    c.horizon = horizon;
    return conflict_say(err, st, &c);
}

enum status conflict_say(struct err *err, enum status st, const struct conflict *c)
{
    char hex[2 * CONFLICT_KEY_MAX + 1];

    if (err == NULL || c->len == 0)
        return st;
    for (size_t i = 0; i < c->len; i++) {
        hex[2 * i] = digits[c->key[i] >> 4];
        hex[2 * i + 1] = digits[c->key[i] & 15];
    }
    hex[2 * c->len] = '\0';
    if (c->horizon != 0)
        return err_detail(err, "key %s, horizon %" PRId64, hex, c->horizon);
    return err_detail(err,
                      "key %s, transaction %" PRId64 ".%" PRIu32 ".%" PRIu32 ", %" PRId64 " ms",
                      hex, c->by.start, c->by.gateway, c->by.counter, c->waited_ns / NS_PER_MS);
}

enum status conflict_say_refused(struct err *err, enum status st, const char *what,
                                 const char *name)
{
    struct conflict by = {0};

    if (st != ST_REJECT || err == NULL || strcmp(err->sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) != 0)
        return st;
    (void)conflict_read(err->detail, &by);
    by.waited_ns = 0; /* The time that a leader took to refuse is not a wait. */
    (void)err_set(err, st, SQLSTATE_LOCK_NOT_AVAILABLE, "could not obtain lock on %s \"%s\"", what,
                  name);
    return conflict_say(err, st, &by);
}

bool conflict_read(const char *detail, struct conflict *out)
{
    struct conflict c = {0};
    const char *p = detail + 4, *high, *low;
    int64_t ms;
    int end = 0;

    if (strncmp(detail, "key ", 4) != 0)
        return false;
    for (; c.len < CONFLICT_KEY_MAX && *p != '\0' && *p != ','; p += 2) {
        high = strchr(digits, p[0]);
        low = p[1] == '\0' ? NULL : strchr(digits, p[1]);
        if (high == NULL || low == NULL)
            return false;
        c.key[c.len++] = (uint8_t)((high - digits) << 4 | (low - digits));
    }
    if (c.len > 0 && sscanf(p, ", horizon %20" SCNd64 "%n", &c.horizon, &end) == 1 && end != 0 &&
        p[end] == '\0') {
        *out = c;
        return true;
    }
    if (sscanf(p, ", transaction %20" SCNd64 ".%10" SCNu32 ".%10" SCNu32 ", %20" SCNd64 " ms%n",
               &c.by.start, &c.by.gateway, &c.by.counter, &ms, &end) != 4 ||
        end == 0 || p[end] != '\0' || c.len == 0)
        return false;
    c.waited_ns = ms * NS_PER_MS;
    *out = c;
    return true;
}
