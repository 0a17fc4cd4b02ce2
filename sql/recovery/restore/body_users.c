#include "sql/recovery/restore/body_users.h"

#include "base/arena_array.h"
#include "sql/bind/body_needs.h"
#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/partition.h"

/* A session would look for the name in today's catalog. Only relations count as needs. */
static enum status oid_of(void *catalog, enum sql_type reg, struct bytes text, int64_t *out,
                          struct err *err)
{
    const struct object *o;
    bool is_found = reg == TYPE_REGCLASS && names_find_text(*(const struct catalog **)catalog, NULL,
                                                            text, 0, &o, NULL) == ST_OK;

    (void)err;
    *out = is_found && o != NULL ? pg_oid(o->id) : 0;
    return ST_OK;
}

static enum status no_name(void *arg, enum sql_type reg, int64_t oid, struct arena *mem,
                           struct bytes *out)
{
    (void)arg, (void)reg, (void)oid, (void)mem, (void)out;
    return ST_NOTFOUND;
}

static const char *unchanged(void *arg, const char *text, struct arena *mem)
{
    (void)arg, (void)mem;
    return text;
}

static const char *setting(void *arg, const char *name)
{
    (void)arg;
    return strcmp(name, "check_function_bodies") == 0 ? "off" : NULL;
}

static enum status no_fact(void *arg, const struct func_question *q, struct arena *mem,
                           struct bytes *out)
{
    (void)arg, (void)q, (void)mem, (void)out;
    return ST_NOTFOUND;
}

void body_needs_of_part(const struct catalog *c, const struct table *t, enum ref_part part,
                        size_t at, struct uses *io)
{
    const struct func_catalog names = {.oid_of = oid_of,
                                       .name_of = no_name,
                                       .tell = no_fact,
                                       .show_types = unchanged,
                                       .setting = setting,
                                       .arg = &c};
    const struct func_env env = {.enums = &c->enums, .catalog = &names};

    if (part == PART_INDEX)
        body_needs_of_index(c, &env, t, &t->indexes[at], io);
    else if (part == PART_GENERATED)
        body_needs_of_column(c, &env, t, &t->columns[at], io);
    for (size_t i = 0; part == PART_KEY && i < t->n_columns; i++) {
        if (partition_key_has(t, t->columns[i].id))
            body_needs_of_column(c, &env, t, &t->columns[i], io);
    }
}

static void add_part(const struct catalog *c, const struct object *table, const struct ref *of_part,
                     const struct ref_link **io_heads, struct arena *mem)
{
    struct uses needs = {.lists = true};

    body_needs_of_part(c, table->table, of_part->part, of_part->at, &needs);
    for (size_t i = 0; i < needs.n; i++) {
        const struct ref r = {
            .part = of_part->part, .at = of_part->at, .id = (uint32_t)needs.rows[i]};
        const struct ref_link **head = &io_heads[catalog_object_by_id(c, r.id) - c->objects];
        const struct ref_link link = {table, ARENA_COPY(mem, &r, 1, 0), *head};

        *head = ARENA_COPY(mem, &link, 1, 0);
    }
    uses_fini(&needs);
}

const struct ref_link *const *body_users(const struct catalog *c, struct arena *mem)
{
    const struct ref_link **heads = arena_zalloc(mem, (c->n_objects + 1) * sizeof *heads);

    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        const struct refs all = o->table != NULL ? refs_of(c, o) : (struct refs){0};

        for (size_t i = 0; i < all.n;) {
            const struct refs some = refs_of_part(all, all.items[i].part, all.items[i].at);

            if (refs_run_code(c, some))
                add_part(c, o, some.items, heads, mem);
            i += some.n;
        }
    }
    return heads;
}
