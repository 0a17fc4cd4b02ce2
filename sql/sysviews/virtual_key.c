/* Keys of the ordered key space as people name them. */
#include <string.h>

#include "base/keycodec.h"
#include "base/text.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/row.h"
#include "sql/parse/deparse.h"
#include "sql/sysviews/virtual.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/type_ops.h"
#include "txn/core/table_lock.h"

enum { CODE_SHOWN = 12 }; /* bytes */

/* Keys are values of rows: for those who may read the table. */
static bool shows_rows(const struct virtual_source *from, const struct table *t)
{
    return rights_user_may(from->env, from->env->user, t->id, NULL, "SELECT") &&
           !rights_policies_apply(from->env, from->env->user, t->id);
}

struct virtual_key virtual_key_of(const struct catalog *c, struct bytes key)
{
    struct virtual_key k = {.rest = rd_of(key)};
    struct table_lock lock;
    struct key_level in;

    if (table_lock_of_key(key, &lock))
        return (struct virtual_key){.database = CATALOG_USER_DATABASE,
                                    .table_id = lock.table,
                                    .table = catalog_table_by_id(c, lock.table)};
    k.database = key_get_id(&k.rest);
    k.table_id = key_get_id(&k.rest);
    k.index_id = rd_left(&k.rest) > 0 ? key_get_id(&k.rest) : 0;
    if (!k.rest.bad && k.database == CATALOG_USER_DATABASE && k.table_id <= UINT32_MAX &&
        k.index_id <= UINT32_MAX)
        k.table = catalog_table_by_id(c, (uint32_t)k.table_id);
    if (k.table != NULL)
        k.index = table_index_by_id(k.table, (uint32_t)k.index_id);
    while (k.index != NULL && k.index->primary && k.table->has_inner &&
           row_inner(k.table, key, &in)) {
        const struct table *inner = catalog_table_by_id(c, in.table);
        const struct index *ix = table_index_by_id(inner, in.index);

        if (ix == NULL)
            break; /* it has been dropped */
        k.table = inner;
        k.index = ix;
    }
    return k;
}

/* "...": it was cut, or its code does not give the value back. */
static struct bytes part_text(struct rd *r, enum sql_type type, enum key_dir dir,
                              const struct func_env *env, struct arena *mem)
{
    const struct type_ops *ops = type_ops(type);
    struct datum v = datum_null(type);

    if (key_get_null(r, dir))
        return bytes_str("NULL");
    v.null = false;
    (ops->show_key != NULL ? ops->show_key : ops->get_key)(r, dir, &v, mem);
    return r->bad || v.null ? bytes_str("...") : datum_output(&v, env, mem);
}

/* "(1,abc": the parts that the key has, which may be fewer than the index. */
static void put_parts(struct buf *out, const struct func_env *env, const struct virtual_key *k,
                      struct arena *mem)
{
    const struct index *ix = k->index;
    struct rd r = k->rest;

    if (index_is_inverted(ix)) {
        buf_printf(out, "(term %llx", (unsigned long long)key_get_int(&r, KEY_ASC));
        return;
    }
    for (size_t i = 0; i < ix->n_parts && rd_left(&r) > 0 && !r.bad; i++) {
        /* A sort key is shown as the bytes that it is. */
        bool is_sort_key = index_collator(ix, i) != 0;
        struct bytes s =
            part_text(&r, is_sort_key ? TYPE_BYTEA : k->table->columns[ix->parts[i].column].type,
                      ix->parts[i].dir, env, mem);

        row_skip_levels(&r, k->table, ix, i);
        buf_put_str(out, i == 0 ? "(" : ",");
        buf_put(out, s.ptr, s.len);
    }
}

/* "(1,abc)"; nothing where there are no parts, or for who may not read the table. */
static void put_values(struct buf *out, const struct virtual_source *from,
                       const struct virtual_key *k, struct arena *mem)
{
    if (k->index == NULL || rd_left(&k->rest) == 0 || !shows_rows(from, k->table))
        return;
    put_parts(out, from->env, k, mem);
    buf_put_str(out, ")");
}

/* Of a table or an index that has been dropped nobody knows the columns. */
static void put_code(struct buf *out, const struct virtual_source *from,
                     const struct virtual_key *k, struct arena *mem)
{
    const struct func_user *user = from->env->user;
    struct rd r = k->rest;

    if (rd_left(&r) == 0 || (user != NULL && !user->superuser))
        return;
    buf_put_str(out, "(0x");
    for (int i = 0; i < CODE_SHOWN && rd_left(&r) > 0; i++)
        buf_put_str(out, arena_printf(mem, "%02x", rd_u8(&r)));
    buf_put_str(out, rd_left(&r) > 0 ? "...)" : ")");
}

static void put_place(struct buf *out, const struct virtual_source *from,
                      const struct virtual_key *k, struct arena *mem)
{
    if (k->table == NULL) {
        buf_put_str(out,
                    arena_printf(mem, "%llu/%llu/%llu", (unsigned long long)k->database,
                                 (unsigned long long)k->table_id, (unsigned long long)k->index_id));
        put_code(out, from, k, mem);
        return;
    }
    buf_put_str(out, names_show(from->catalog, from->env->path,
                                catalog_object_by_id(from->catalog, k->table->id), mem));
    if (k->index != NULL && !k->index->primary) {
        buf_put_str(out, "@");
        deparse_ident(out, k->index->name);
    } else if (k->index == NULL && k->index_id != 0) {
        buf_put_str(out, arena_printf(mem, "@%llu", (unsigned long long)k->index_id));
        put_code(out, from, k, mem);
    }
}

/* What a schema change has locked: sql/catalog/change.h. */
static const char *claim_text(const struct virtual_source *from, struct rd rest, struct arena *mem)
{
    catalog_row row = (catalog_row)key_get_int(&rest, KEY_ASC);
    const struct object *o =
        row_is_name(row) ? NULL : catalog_object_by_id(from->catalog, (uint32_t)row);

    if (o == NULL)
        return row_is_name(row) ? "of a new name" : "of a definition";
    return arena_printf(mem, "of the definition of %s %s", object_kind_name(o->kind), o->name);
}

const char *virtual_key_text(const struct virtual_source *from, struct bytes key, struct arena *mem)
{
    struct virtual_key k;
    struct buf out = {0};

    if (key.len == 0)
        return NULL;
    if (key.ptr[0] == 0 &&
        !table_lock_of_key(
            key, &(struct table_lock){0})) /* no row has such a key: it is the lock on the schema */
        return "schema";
    k = virtual_key_of(from->catalog, key);
    if (k.database == CATALOG_DATABASE && k.table_id == CATALOG_TABLE_CLAIMS)
        return claim_text(from, k.rest, mem);
    put_place(&out, from, &k, mem);
    put_values(&out, from, &k, mem);
    return buf_finish(&out, mem);
}

const char *virtual_range_text(const struct virtual_source *from, struct bytes start,
                               struct bytes end, struct arena *mem)
{
    struct virtual_key a = virtual_key_of(from->catalog, start);
    struct virtual_key b = virtual_key_of(from->catalog, end);
    bool ends = b.index == a.index && rd_left(&b.rest) > 0, begins = rd_left(&a.rest) > 0;
    struct buf out = {0};

    put_place(&out, from, &a, mem);
    if (a.index == NULL || !(begins || ends) || !shows_rows(from, a.table))
        return buf_finish(&out, mem);
    put_values(&out, from, &a, mem);
    buf_put_str(&out, "..");
    if (ends)
        put_values(&out, from, &b, mem);
    return buf_finish(&out, mem);
}
