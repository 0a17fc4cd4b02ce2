#include "sql/catalog/collations.h"

#include <pthread.h>
#include <stdlib.h>
#include <xxhash.h>

#include "base/arena_array.h"
#include "sql/catalog/catalog_int.h"
#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/roles.h"
#include "sql/parse/collation.h"
#include "sql/parse/deparse.h"
#include "sql/reject.h"
#include "sql/types/text_rules.h"

#define ICU_SUFFIX "-x-icu"

enum { COLLATION_FORMAT = 1 };
enum { IS_BY_ICU = 1, IS_DETERMINISTIC = 2 };
/* The id of a built-in collation of ICU is a hash of its locale, so that it is the same whichever
 * locales a release of ICU has. These ids are above those of all objects. */
enum { FIRST_ICU_ID = 0x70000000, ICU_ID_MASK = 0x0fffffff };

/* The locales of the library. The list is made once, and never changes. */
static struct {
    pthread_once_t once;
    struct arena mem;
    struct named_collation *items;
    size_t n;
} of_icu = {.once = PTHREAD_ONCE_INIT};

static const struct named_collation *listed_with_id(uint32_t id)
{
    for (size_t i = 0; i < of_icu.n; i++) {
        if (of_icu.items[i].id == id)
            return &of_icu.items[i];
    }
    return NULL;
}

static void list_locale(void *arg, const char *tag)
{
    uint32_t id = FIRST_ICU_ID + (uint32_t)(XXH3_64bits(tag, strlen(tag)) & ICU_ID_MASK);

    (void)arg;
    if (listed_with_id(id) != NULL) /* CREATE COLLATION can still use that locale */
        return;
    ARENA_EXTEND(&of_icu.mem, of_icu.items, of_icu.n);
    of_icu.items[of_icu.n++] =
        (struct named_collation){id, arena_printf(&of_icu.mem, "%s" ICU_SUFFIX, tag),
                                 .def = {true, true, arena_strdup(&of_icu.mem, tag), ""}};
}

static void list_locales(void)
{
    arena_init(&of_icu.mem, 0);
    collator_each_locale(list_locale, NULL);
}

static void need_locales(void)
{
    (void)pthread_once(&of_icu.once, list_locales); /* it cannot fail */
}

static struct named_collation basic(const struct basic_collation *b)
{
    return (struct named_collation){b->id, b->name, .def = {false, true, b->locale, ""}};
}

static struct named_collation of_object(const struct object *o)
{
    return (struct named_collation){pg_oid(o->id), o->name, o, *o->collation};
}

const char *collation_schema_name(const struct catalog *c, const struct named_collation *k)
{
    return k->object != NULL ? catalog_schema_name(c, k->object->schema) : "pg_catalog";
}

uint32_t collation_object_id(uint32_t id)
{
    return id >= PG_OID_FIRST_OBJECT ? pg_id(id) : 0;
}

bool collation_id_is_valid(uint32_t id)
{
    return id >= PG_OID_FIRST_OBJECT || id == COLLATION_CONFLICT || collation_name(id) != NULL;
}

bool collation_by_id(const struct catalog *c, uint32_t id, struct named_collation *out)
{
    const struct named_collation *listed;
    const struct object *o;

    for (int i = 0; i < N_COLLATIONS; i++) {
        if (collation_at(i)->id == (id == COLLATION_NONE ? COLLATION_DEFAULT : id)) {
            *out = basic(collation_at(i));
            return true;
        }
    }
    if (id < FIRST_ICU_ID) {
        o = c != NULL ? catalog_object_by_id(c, collation_object_id(id)) : NULL;
        if (o != NULL && o->collation != NULL)
            *out = of_object(o);
        return o != NULL && o->collation != NULL;
    }
    need_locales();
    listed = listed_with_id(id);
    if (listed != NULL)
        *out = *listed;
    return listed != NULL;
}

void collation_each(const struct catalog *c, void (*fn)(void *arg, const struct named_collation *k),
                    void *arg)
{
    struct named_collation k;

    for (int i = 0; i < N_COLLATIONS; i++) {
        k = basic(collation_at(i));
        fn(arg, &k);
    }
    need_locales();
    for (size_t i = 0; i < of_icu.n; i++)
        fn(arg, &of_icu.items[i]);
    for (const struct object *o = c->objects; o != NULL && o < c->objects + c->n_objects; o++) {
        if (o->collation == NULL)
            continue;
        k = of_object(o);
        fn(arg, &k);
    }
}

/* Names */

static uint32_t built_in_called(const char *name)
{
    if (strstr(name, ICU_SUFFIX) == NULL)
        return collation_called(name);
    need_locales();
    for (size_t i = 0; i < of_icu.n; i++) {
        if (strcmp(of_icu.items[i].name, name) == 0)
            return of_icu.items[i].id;
    }
    return COLLATION_NONE;
}

static uint32_t called_in(const struct catalog *c, const struct search_path *path,
                          const char *schema, const char *name)
{
    uint32_t id = names_schema(c, path, schema);
    const struct object *o = id != 0 ? catalog_object(c, id, name) : NULL;

    return o != NULL && o->collation != NULL ? pg_oid(o->id) : COLLATION_NONE;
}

uint32_t collation_lookup(const struct catalog *c, const struct search_path *path,
                          const struct qual_name *name)
{
    const char *schema = name->schema;
    uint32_t id = COLLATION_NONE;

    if (schema != NULL && strcmp(schema, TYPE_BY_ID_SCHEMA) == 0)
        return pg_oid((uint32_t)strtoul(name->name, NULL, 10));
    if (schema == NULL || strcmp(schema, "pg_catalog") == 0)
        id = built_in_called(name->name);
    else if (c != NULL)
        id = called_in(c, path, schema, name->name);
    for (size_t i = 0; c != NULL && name->schema == NULL && id == COLLATION_NONE &&
                       (schema = names_path_schema(c, path, i)) != NULL;
         i++)
        id = called_in(c, path, schema, name->name);
    return id;
}

enum status collation_find(const struct catalog *c, const struct search_path *path,
                           const struct qual_name *name, uint32_t *out, struct err *err)
{
    uint32_t id = collation_lookup(c, path, name);
    bool of_bytes = c != NULL && c->stores_bytes;
    struct named_collation k;

    /* Release 0.2.0 ignored the schema, and has stored such texts. */
    if (id == COLLATION_NONE)
        id = collation_called(name->name);
    if (id == COLLATION_NONE || !collation_by_id(c, id, &k) || (k.def.by_icu && of_bytes))
        return reject_at(err, name->pos, SQLSTATE_UNDEFINED_OBJECT,
                         "collation \"%s%s%s\" for encoding \"%s\" does not exist",
                         name->schema != NULL ? name->schema : "", name->schema != NULL ? "." : "",
                         name->name, of_bytes ? "SQL_ASCII" : "UTF8");
    if (!collation_is_basic(id) && !text_rules_are_collated()) {
        (void)reject_at(err, name->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "collation \"%s\" needs the text rules of cluster version 3", name->name);
        return err != NULL ? err_hint(err, "Finalize the upgrade, and run ALTER CLUSTER REINDEX.")
                           : ST_REJECT;
    }
    if (k.object != NULL && names_check_usage(c, path, name->schema, err) != ST_OK)
        return ST_REJECT;
    *out = id;
    return ST_OK;
}

/* The owners of all databases would share the limit of pg_database_owner, so its member pays. */
uint32_t collation_payer(const struct catalog *c, uint32_t owner, uint32_t schema)
{
    const struct object member = {.kind = OBJECT_COLLATION, .schema = schema};
    const struct object *database;

    if (owner != ROLES_DATABASE_OWNER_ID)
        return owner;
    database = catalog_object_by_id(c, catalog_home(c, &member));
    return database != NULL ? database->owner : CATALOG_SUPERUSER;
}

enum status collation_collator(const struct catalog *c, uint32_t id, unsigned *out, struct err *err)
{
    struct named_collation k;

    *out = 0;
    if (collation_is_basic(id))
        return ST_OK;
    if (!collation_by_id(c, id, &k))
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "collation with OID %u does not exist on this node", id);
    if (!k.def.by_icu)
        return ST_OK;
    return collator_open(k.def.locale, k.def.deterministic,
                         k.object != NULL ? collation_payer(c, k.object->owner, k.object->schema)
                                          : COLLATOR_UNCHARGED,
                         out, err);
}

void collation_put_name(struct buf *out, uint32_t id)
{
    struct named_collation k;

    if (collation_by_id(NULL, id, &k))
        deparse_ident(out, k.name);
    else
        buf_printf(out, TYPE_BY_ID "\"%u\"", collation_object_id(id));
}

const char *collation_show(const struct catalog *c, const struct search_path *path, uint32_t id,
                           struct arena *mem)
{
    struct buf name = {0};

    collation_put_name(&name, id);
    return names_show_types(c, path, buf_finish(&name, mem), mem);
}

/* Descriptors */

void collation_encode(struct buf *out, const struct collation *k)
{
    buf_put_u8(out, COLLATION_FORMAT);
    buf_put_u8(out,
               (uint8_t)((k->by_icu ? IS_BY_ICU : 0) | (k->deterministic ? IS_DETERMINISTIC : 0)));
    put_string(out, k->locale);
    put_string(out, k->version);
}

bool collation_decode(struct rd *r, struct arena *mem, struct object *io)
{
    struct collation *k = arena_zalloc(mem, sizeof *k);
    uint8_t format = rd_u8(r), flags = rd_u8(r);

    io->collation = k;
    k->by_icu = (flags & IS_BY_ICU) != 0;
    k->deterministic = (flags & IS_DETERMINISTIC) != 0;
    k->locale = rd_text(r, mem);
    k->version = rd_text(r, mem);
    return !r->bad && format == COLLATION_FORMAT && flags <= (IS_BY_ICU | IS_DETERMINISTIC) &&
           rd_left(r) == 0;
}
