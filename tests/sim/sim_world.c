/*
 * Shaped worlds. A search for a rare event fixes the parts of the profile that lead to it, as in
 * "merges,preempt=0.3", and leaves the rest to the seed. A name alone means NAME=1.
 */
#include <stddef.h>
#include <stdlib.h>

#include "sim.h"

enum setting_type { FLAG, CHANCE, COUNT, MILLISECONDS };

struct setting {
    const char *name;
    enum setting_type type;
    size_t offset;
};

#define SETTING(name, type, field)                  \
    {                                               \
        name, type, offsetof(struct profile, field) \
    }

static const struct setting settings[] = {
    SETTING("streams", FLAG, streams),
    SETTING("caches", FLAG, caches),
    SETTING("upgrades", FLAG, upgrades),
    SETTING("objects", FLAG, objects),
    SETTING("references", FLAG, references),
    SETTING("table_locks", FLAG, table_locks),
    SETTING("splits", FLAG, splits),
    SETTING("merges", FLAG, merges),
    SETTING("splits_under_locks", FLAG, splits_under_locks),
    SETTING("may_rest", FLAG, may_rest),
    SETTING("schema", CHANCE, schema),
    SETTING("preempt", CHANCE, preempt),
    SETTING("loss", CHANCE, loss),
    SETTING("late", CHANCE, late),
    SETTING("transfers", CHANCE, transfers),
    SETTING("copies", CHANCE, copies),
    SETTING("nodes", COUNT, n_nodes),
    SETTING("cuts", COUNT, n_cuts),
    SETTING("keep_slots", COUNT, keep_slots),
    SETTING("lag_slots", COUNT, lag_slots),
    SETTING("think_ms", MILLISECONDS, think_ns),
    SETTING("bound_ms", MILLISECONDS, bound_max_ns),
    SETTING("fault_gap_ms", MILLISECONDS, fault_gap_ns),
    SETTING("checkpoint_ms", MILLISECONDS, checkpoint_ns),
    SETTING("history_ms", MILLISECONDS, history_ns),
};

static bool set(struct profile *p, struct bytes name, double value)
{
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
        void *field = (char *)p + settings[i].offset;

        if (!bytes_eq(name, bytes_str(settings[i].name)))
            continue;
        switch (settings[i].type) {
        case FLAG:
            *(bool *)field = value != 0;
            break;
        case CHANCE:
            *(double *)field = value;
            break;
        case COUNT:
            *(uint64_t *)field = (uint64_t)value;
            break;
        case MILLISECONDS:
            *(int64_t *)field = (int64_t)(value * NS_PER_MS);
            break;
        }
        return value >= 0;
    }
    return bytes_eq(name, bytes_str("plain"));
}

bool world_apply(struct profile *p, const char *text)
{
    do {
        struct bytes name = bytes_of(text, strcspn(text, "=,"));
        double value = 1;
        char *end;

        text += name.len;
        if (*text == '=') {
            value = strtod(text + 1, &end);
            text = end;
        }
        if (!set(p, name, value) || (*text != ',' && *text != '\0'))
            return false;
    } while (*text++ == ',');
    return p->n_cuts <= 2 && (p->n_nodes == 0 || (p->n_nodes >= 3 && p->n_nodes <= NODES_MAX));
}
