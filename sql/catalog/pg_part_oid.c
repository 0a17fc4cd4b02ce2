/*
 * Oids of the parts of an object: indexes, constraints, defaults and enum labels. They are computed
 * from the catalog and not stored. No two parts in one table of pg_catalog share an oid.
 *
 * An oid combines the slot of the owning object with the part's number in that object. Ids grow
 * without bound, so a large id is replaced by a position, which is bounded but less stable.
 */
#include "base/check.h"
#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"

enum {
    NUMBER_BITS = 10,
    SLOT_BITS = 20,
    /* Numbers from here on give oids below PG_OID_FIRST_PART. Indexes never have them, because
     * pg_class uses that range for tables. */
    SECOND_PAGE = 1 << NUMBER_BITS,
    INDEX_IDS = SECOND_PAGE - CATALOG_INDEXES_MAX, /* ids below these are numbers themselves */
    COLUMN_IDS = 2 * SECOND_PAGE - CATALOG_COLUMNS_MAX,

    /* Slots are for ordinary objects, then for temporary ones, then for displaced ones: those
     * whose home slot belongs to an older object. */
    DISPLACED_SLOTS = 1 << 16,
    FIRST_DISPLACED_SLOT = (1 << SLOT_BITS) - DISPLACED_SLOTS,
    TEMP_SLOTS = 1 << 16,
    FIRST_TEMP_SLOT = FIRST_DISPLACED_SLOT - TEMP_SLOTS,
    ORDINARY_SLOTS = FIRST_TEMP_SLOT - CATALOG_FIRST_ID
};
_Static_assert(PG_OID_FIRST_PART == 1 << (SLOT_BITS + NUMBER_BITS), "parts fill the upper half");
_Static_assert((int)CATALOG_CONSTRAINTS_MAX < (int)SECOND_PAGE, "constraints fit one page");

static bool has_parts(const struct object *o)
{
    return o != NULL && (o->table != NULL || o->view != NULL || object_is_type(o));
}

static uint32_t home_slot(uint32_t id)
{
    return catalog_is_temp(id) ? FIRST_TEMP_SLOT + (id - CATALOG_TEMP) % TEMP_SLOTS
                               : CATALOG_FIRST_ID + (id - CATALOG_FIRST_ID) % ORDINARY_SLOTS;
}

/* Returns the oldest object with this home slot and an id below `end`, or 0. */
static uint32_t resident(const struct catalog *c, uint32_t slot, uint32_t end)
{
    bool temp = slot >= FIRST_TEMP_SLOT;

    for (uint32_t id = temp ? CATALOG_TEMP + (slot - FIRST_TEMP_SLOT) : slot;
         id < end && catalog_is_temp(id) == temp; id += temp ? TEMP_SLOTS : ORDINARY_SLOTS) {
        if (has_parts(catalog_object_by_id(c, id)))
            return id;
    }
    return 0;
}

static bool is_displaced(const struct catalog *c, const struct object *o)
{
    return has_parts(o) && resident(c, home_slot(o->id), o->id) != 0;
}

static uint32_t slot_of(const struct catalog *c, uint32_t id)
{
    uint32_t rank = 0;

    if (resident(c, home_slot(id), id) == 0)
        return home_slot(id);
    for (size_t i = 0; i < c->n_objects && c->objects[i].id < id; i++)
        rank += is_displaced(c, &c->objects[i]);
    return FIRST_DISPLACED_SLOT + rank % DISPLACED_SLOTS;
}

static uint32_t oid_of(const struct catalog *c, uint32_t owner, size_t number)
{
    ASSERT(number < 2 * SECOND_PAGE);
    return (number < SECOND_PAGE ? PG_OID_FIRST_PART : 0) | slot_of(c, owner) << NUMBER_BITS |
           (uint32_t)number % SECOND_PAGE;
}

uint32_t pg_part_oid(const struct catalog *c, const struct table *t, uint32_t id)
{
    if (id < INDEX_IDS)
        return oid_of(c, t->id, id);
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i].id == id)
            return oid_of(c, t->id, INDEX_IDS + i);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].id == id)
            return oid_of(c, t->id, SECOND_PAGE + i);
    }
    return 0;
}

uint32_t pg_default_oid(const struct catalog *c, const struct table *t, size_t column)
{
    uint32_t id = t->columns[column].id;

    return oid_of(c, t->id, id < COLUMN_IDS ? id : COLUMN_IDS + column);
}

uint32_t pg_domain_check_oid(const struct catalog *c, const struct object *domain, size_t i)
{
    return oid_of(c, domain->id, i + 1);
}

uint32_t pg_label_oid(const struct catalog *c, uint32_t type, uint32_t label, uint32_t *io_n_large)
{
    return label < SECOND_PAGE ? oid_of(c, type, label) : PG_OID_FIRST_OBJECT + (*io_n_large)++;
}

uint32_t pg_part_owner(const struct catalog *c, int64_t oid)
{
    uint32_t slot = (uint32_t)oid % PG_OID_FIRST_PART >> NUMBER_BITS, rank = 0;

    if (oid < 0 || oid > INT32_MAX || slot < CATALOG_FIRST_ID || c->n_objects == 0)
        return 0;
    if (slot < FIRST_DISPLACED_SLOT)
        return resident(c, slot, c->objects[c->n_objects - 1].id + 1);
    for (size_t i = 0; i < c->n_objects; i++) {
        if (is_displaced(c, &c->objects[i]) && FIRST_DISPLACED_SLOT + rank++ == slot)
            return c->objects[i].id;
    }
    return 0;
}

const struct table *pg_part_table(const struct catalog *c, int64_t oid)
{
    const struct object *o = catalog_object_by_id(c, pg_part_owner(c, oid));

    return o == NULL ? NULL : o->table;
}

const struct index *pg_index(const struct catalog *c, int64_t oid, const struct table **out_table)
{
    const struct table *t = oid < PG_OID_FIRST_PART ? NULL : pg_part_table(c, oid);

    for (size_t i = 0; t != NULL && i < t->n_indexes; i++) {
        if (pg_part_oid(c, t, t->indexes[i].id) == oid) {
            *out_table = t;
            return &t->indexes[i];
        }
    }
    return NULL;
}
