#include "sql/catalog/index_collations.h"

#include "sql/catalog/catalog_int.h"
#include "sql/catalog/collations.h"

void index_collations_open(struct index_collations *io)
{
    memset(io->collators, 0, sizeof io->collators);
    io->stale = NULL;
    for (size_t i = 0; i < io->n_locales; i++) {
        const struct index_locale *l = &io->locales[i];
        unsigned collator = 0;

        if (collator_open(l->locale, l->deterministic, COLLATOR_UNCHARGED, &collator, NULL) !=
                ST_OK ||
            strcmp(collator_version(collator), l->version) != 0)
            io->stale = l;
        for (size_t part = 0; part < CATALOG_KEY_PARTS_MAX; part++) {
            if ((l->parts >> part & 1) != 0)
                io->collators[part] = collator;
        }
    }
}

enum status index_refuse_stale(const struct table *t, const struct index *ix, struct err *err)
{
    const struct index_locale *l = ix->collations->stale;
    unsigned collator;

    if (collator_open(l->locale, l->deterministic, COLLATOR_UNCHARGED, &collator, err) != ST_OK)
        return ST_REJECT;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "index \"%s\" was built with another version of its collation", ix->name);
    if (err == NULL)
        return ST_REJECT;
    (void)err_detail(err, "The index has version %s of ICU locale \"%s\", and this node has %s.",
                     l->version, l->locale, collator_version(collator));
    return err_hint(
        err,
        "A job rebuilds the indexes of table \"%s\" once all nodes are up with the same "
        "version of ICU. Use SHOW JOBS to follow it, or REINDEX to start it now.",
        t->name);
}

uint32_t index_part_collation(const struct table *t, const struct index *ix, size_t part)
{
    uint32_t declared = ix->collations != NULL ? ix->collations->declared[part] : COLLATION_NONE;

    return declared != COLLATION_NONE ? declared : t->columns[ix->parts[part].column].collation;
}

/* Returns the parts that have a collator, as bits. These are known even if it cannot be opened. */
static uint32_t collated_parts(const struct index *ix, bool only_nondeterministic)
{
    uint32_t parts = 0;

    for (size_t i = 0; ix->collations != NULL && i < ix->collations->n_locales; i++) {
        const struct index_locale *l = &ix->collations->locales[i];

        parts |= only_nondeterministic && l->deterministic ? 0 : l->parts;
    }
    return parts;
}

bool index_has_sort_keys(const struct index *ix)
{
    return collated_parts(ix, false) != 0;
}

bool index_merges_spellings(const struct index *ix)
{
    return collated_parts(ix, true) != 0;
}

bool index_has_sort_key_of(const struct index *ix, uint16_t column)
{
    for (uint32_t parts = collated_parts(ix, false); parts != 0; parts &= parts - 1) {
        if (ix->parts[__builtin_ctz(parts)].column == column)
            return true;
    }
    return false;
}

int index_part_cmp(const struct index *ix, size_t part, const struct datum *a,
                   const struct datum *b)
{
    struct datum x = datum_collated(*a, index_collator(ix, part));
    struct datum y = datum_collated(*b, index_collator(ix, part));

    return datum_cmp(&x, &y);
}

const char *index_collate_text(const struct catalog *c, const struct search_path *path,
                               const struct table *t, const struct index *ix, size_t part,
                               struct arena *mem)
{
    uint32_t id = index_part_collation(t, ix, part);
    uint32_t own = t->columns[ix->parts[part].column].collation;

    return id == own || (collation_is_default(id) && collation_is_default(own))
               ? ""
               : arena_printf(mem, " COLLATE %s", collation_show(c, path, id, mem));
}

void index_collations_encode(struct buf *out, const struct index *ix)
{
    const struct index_collations *all = ix->collations;

    buf_put_varint(out, ix->id);
    for (size_t i = 0; i < ix->n_parts; i++)
        buf_put_varint(out, all->declared[i]);
    buf_put_varint(out, all->by_bytes);
    buf_put_varint(out, all->n_locales);
    for (size_t i = 0; i < all->n_locales; i++) {
        put_string(out, all->locales[i].locale);
        put_string(out, all->locales[i].version);
        buf_put_u8(out, all->locales[i].deterministic);
        buf_put_varint(out, all->locales[i].parts);
    }
}

void index_collations_decode(struct rd *r, struct arena *mem, struct index *io)
{
    struct index_collations *all;
    struct index_locale *locales;

    if (io == NULL)
        return;
    io->collations = all = arena_zalloc(mem, sizeof *all);
    for (size_t i = 0; i < io->n_parts; i++) {
        all->declared[i] = (uint32_t)rd_varint(r);
        r->bad |= !collation_id_is_valid(all->declared[i]);
    }
    all->by_bytes = (uint32_t)rd_varint(r);
    all->n_locales = get_count(r, INDEX_LOCALES_MAX);
    all->locales = locales = arena_zalloc(mem, (all->n_locales + 1) * sizeof *locales);
    for (size_t i = 0; i < all->n_locales; i++) {
        locales[i].locale = rd_text(r, mem);
        locales[i].version = rd_text(r, mem);
        locales[i].deterministic = rd_u8(r) != 0;
        locales[i].parts = (uint32_t)get_count(r, (UINT64_C(1) << io->n_parts) - 1);
    }
    r->bad |= io->primary;
    if (!r->bad)
        index_collations_open(all);
}
