#include "sql/session/literal_pin.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/types/zone_image.h"

struct literal_pin {
    int refs;
    struct arena mem; /* of `zone` and `search_path` */
    const struct zone *zone;
    const char *search_path;
    struct text_style style;
    int64_t txn_us;
};

struct literal_pin *literal_pin_new(const struct session *s)
{
    struct literal_pin *pin = xcalloc(1, sizeof *pin);

    pin->refs = 1;
    arena_init(&pin->mem, 0);
    pin->zone = zone_copy(s->env.zone, &pin->mem);
    pin->search_path = arena_strdup(&pin->mem, settings_get(s->settings, "search_path", NULL));
    pin->style = *settings_text_style(s->settings);
    pin->txn_us = s->env.txn_us;
    return pin;
}

void literal_pin_free(struct literal_pin *pin)
{
    if (pin == NULL || --pin->refs > 0)
        return;
    arena_fini(&pin->mem);
    free(pin);
}

struct comparison {
    const struct catalog *catalog;
    bool changed;
};

static void compare_relation(void *arg, const struct object *was, unsigned rights)
{
    struct comparison *c = arg;
    const struct object *now = catalog_object_by_id(c->catalog, was->id);

    (void)rights;
    c->changed |=
        now == NULL || now->version != was->version ||
        (now->table != NULL && was->table != NULL && now->table->version != was->table->version);
}

bool literal_pin_use(const struct session *s, struct prepared *p, const struct catalog *catalog,
                     struct func_env *out)
{
    const struct literal_pin *pin = p->literal_pin;
    struct comparison c = {
        catalog, strcmp(pin->search_path, settings_get(s->settings, "search_path", NULL)) != 0};

    if (p->planned && p->catalog != catalog)
        bind_each_access(&p->bound, compare_relation, &c);
    if (c.changed) {
        literal_pin_free(p->literal_pin);
        p->literal_pin = NULL;
        return false;
    }
    *out = s->env;
    out->zone = pin->zone;
    out->style = &pin->style;
    out->txn_us = pin->txn_us;
    return true;
}

void literal_pin_share(const struct prepared *from, struct prepared *copy)
{
    copy->literal_pin = from->literal_pin;
    if (copy->literal_pin != NULL)
        copy->literal_pin->refs++;
}
