/* The cached lists of references, and their reverse index. refs_derive.c makes the lists. */
#include "sql/bind/refs.h"

#include "base/memory_guard.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/memo.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/oids.h"

static const struct refs *copy_to_memo(struct memo *memo, struct refs all)
{
    size_t size = sizeof all + all.n * sizeof *all.items;
    struct refs *copy;
    struct ref *items;
    char *text;

    for (size_t i = 0; i < all.n; i++)
        size += all.items[i].name != NULL ? strlen(all.items[i].name) + 1 : 0;
    copy = memo_alloc(memo, size);
    items = (struct ref *)(copy + 1);
    text = (char *)(items + all.n);
    for (size_t i = 0; i < all.n; i++) {
        const char *name = all.items[i].name;

        items[i] = all.items[i];
        if (name != NULL) {
            items[i].name = memcpy(text, name, strlen(name) + 1);
            text += strlen(name) + 1;
        }
    }
    *copy = (struct refs){items, all.n};
    return copy;
}

struct refs refs_of(const struct catalog *c, const struct object *o)
{
    const struct refs *known;
    struct arena mem;

    if (o->refs == NULL) /* a schema without a row */
        return (struct refs){0};
    known = atomic_load(&o->refs->value);
    if (known != NULL)
        return *known;
    memory_guard_pause();
    arena_init(&mem, 0);
    known = memo_publish(o->refs, copy_to_memo(o->refs, refs_derive(c, o, &mem)));
    arena_fini(&mem);
    memory_guard_resume();
    return *known;
}

struct refs refs_of_part(struct refs all, enum ref_part part, size_t at)
{
    struct refs some = {0};

    for (size_t i = 0; i < all.n; i++) {
        if (all.items[i].part == part && all.items[i].at == at && some.n++ == 0)
            some.items = &all.items[i];
    }
    return some;
}

bool refs_include(struct refs all, uint32_t id, uint32_t column)
{
    for (size_t i = 0; i < all.n; i++) {
        if (all.items[i].id == id && all.items[i].column == column)
            return true;
    }
    return false;
}

bool refs_run_code(const struct catalog *c, struct refs all)
{
    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];
        const struct object *o =
            r->form == REF_CALL || r->form == REF_CAST ? catalog_object_by_id(c, r->id) : NULL;

        if (o != NULL && (o->function != NULL || o->domain != NULL))
            return true;
    }
    return false;
}

/* An index has no id that survives TRUNCATE, so it is stored by name, as composite types were
 * before release 0.3.0. A bare name is looked for beside the object that has it, then in public. */
static const struct object *find_named(const struct catalog *c, const struct object *from,
                                       const char *text, const struct index **out_index)
{
    const struct object *o =
        object_has(from, OBJECT_IS_TABLE_RULE) ? catalog_object_by_id(c, from->schema) : from;
    const char *schemas[] = {catalog_schema_name(c, o->schema), CATALOG_SCHEMA};
    const struct search_path path = {.schemas = schemas, .n = 2};
    struct qual_name name;
    struct arena mem;

    *out_index = NULL;
    o = NULL;
    arena_init(&mem, 0);
    if (names_split(bytes_str(text), &mem, &name, NULL) == ST_OK) {
        const struct table *t = names_find_index(c, &path, &name, out_index);

        o = t != NULL ? catalog_object_by_id(c, t->id) : names_find_composite(c, &path, &name);
    }
    arena_fini(&mem);
    return o;
}

const struct object *ref_named_object(const struct catalog *c, const struct datum *v)
{
    const struct object *o;

    if (v->null)
        return NULL;
    if (v->type == TYPE_REGTYPE)
        return catalog_object_by_id(c, type_user_id(type_by_oid((uint32_t)v->i)));
    o = catalog_object_by_id(c, pg_id(v->i));
    if (o == NULL)
        return NULL;
    if (v->type == TYPE_REGCLASS)
        return object_has(o, OBJECT_IS_RELATION) || o->composite != NULL ? o : NULL;
    if (v->type == TYPE_REGNAMESPACE)
        return o->kind == OBJECT_SCHEMA ? o : NULL;
    if (v->type == TYPE_REGCOLLATION)
        return o->collation != NULL ? o : NULL;
    return o->function != NULL ? o : NULL;
}

const struct object *ref_target(const struct catalog *c, const struct object *from,
                                const struct ref *r)
{
    const struct index *ix;
    const struct object *o;

    if (r->form == REF_INDEX_NAME)
        o = find_named(c, from, r->name, &ix);
    else if (r->id < CATALOG_FIRST_ID && extension_by_id(r->id) != NULL)
        o = extension_installed(c, extension_by_id(r->id));
    else
        o = catalog_object_by_id(c, r->id);
    /* Each session has temporary objects of its own under the same ids. */
    return o != NULL && catalog_is_temp(o->id) && !catalog_is_temp(from->id) ? NULL : o;
}

const struct index *ref_index(const struct catalog *c, const struct object *from,
                              const struct ref *r)
{
    const struct index *ix = NULL;

    if (r->form == REF_INDEX_NAME)
        (void)find_named(c, from, r->name, &ix); /* only the index is needed */
    return ix;
}

/* The reverse index is an array of lists: one for each object, in the snapshot's order, and a last
 * one for the schema public while it has no row. */

static const struct ref_link *const *build_index(const struct catalog *c, struct memo *memo)
{
    const struct ref_link **heads = memo_alloc(memo, (c->n_objects + 1) * sizeof *heads);
    struct ref_link *link;
    size_t n = 0;

    for (size_t i = 0; i < c->n_objects; i++)
        n += refs_of(c, &c->objects[i]).n;
    link = memo_alloc(memo, n * sizeof *link);
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *from = &c->objects[i];
        struct refs all = refs_of(c, from);

        for (size_t k = 0; k < all.n; k++) {
            const struct object *on = ref_target(c, from, &all.items[k]);
            size_t at = on != NULL ? (size_t)(on - c->objects) : c->n_objects;

            if (on == NULL && all.items[k].id != CATALOG_PUBLIC)
                continue;
            *link = (struct ref_link){from, &all.items[k], heads[at]};
            heads[at] = link++;
        }
    }
    return memo_publish(memo, heads);
}

const struct ref_link *refs_to(const struct catalog *c, uint32_t id)
{
    struct uses *watching = c->watch != NULL ? watch_into(c->watch, NULL) : NULL;
    struct memo *memo = catalog_memo(c);
    const struct ref_link *const *heads = atomic_load(&memo->value);
    const struct object *on = catalog_object_by_id(c, id);

    memory_guard_pause();
    if (heads == NULL)
        heads = build_index(c, memo);
    memory_guard_resume();
    if (c->watch != NULL)
        watch_into(c->watch, watching);
    if (on == NULL)
        return id == CATALOG_PUBLIC ? heads[c->n_objects] : NULL;
    return heads[on - c->objects];
}
