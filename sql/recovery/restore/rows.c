#include "sql/recovery/restore/rows.h"

#include <inttypes.h>

#include "base/text.h"
#include "sql/bind/bind.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/row.h"
#include "sql/recovery/restore/pedigree.h"
#include "sql/types/cast.h"
#include "sql/types/type_catalog.h"

struct key_span restore_rows_span(const struct table *t, struct arena *mem)
{
    struct buf start = {0}, end = {0};

    row_put_range(&start, &end, t, &t->indexes[0]);
    return (struct key_span){buf_finish_bytes(&start, mem), buf_finish_bytes(&end, mem)};
}

struct bytes restore_rows_rebase(struct bytes key, struct bytes from, struct key_span to,
                                 struct arena *mem)
{
    struct buf out = {0};

    if (!bytes_starts(key, from))
        return to.end;
    buf_assign(&out, to.start);
    buf_put(&out, key.ptr + from.len, key.len - from.len);
    return buf_finish_bytes(&out, mem);
}

enum status restore_rows_seek_in(struct restore_source *s, const struct table *t,
                                 struct key_span keys, struct bytes after, struct err *err)
{
    struct buf start = {0};
    enum status st;

    buf_assign(&start, after.len > 0 ? after : keys.start);
    if (after.len > 0)
        buf_put_u8(&start, 1); /* behind all versions of that key, and before any other key */
    st = s->ops->seek(s, t, key_end_min(buf_bytes(&start), keys.end), keys.end, err);
    buf_fini(&start);
    return st;
}

enum status restore_rows_seek(struct restore_source *s, const struct table *t, struct bytes after,
                              struct err *err)
{
    struct buf start = {0}, end = {0};
    enum status st;

    row_put_range(&start, &end, t, &t->indexes[0]);
    st = restore_rows_seek_in(s, t, (struct key_span){buf_bytes(&start), buf_bytes(&end)}, after,
                              err);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status restore_rows_next(struct restore_source *s, const struct table *t,
                              struct bytes *out_key, struct bytes *out_value, struct err *err)
{
    bool mixed = row_is_mixed(t, &t->indexes[0]);
    enum status st;

    do
        st = s->ops->next(s, out_key, out_value, err);
    while (st == ST_OK && mixed && !row_is_of(t, *out_key));
    return st;
}

static int position_of_id(const struct table *t, uint32_t id)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].id == id && !t->columns[i].hidden)
            return (int)i;
    }
    return -1;
}

/* Returns the position in `from` of the column of `to` with this name, or -1. A partition that was
 * created anew has the columns of its parent, which may have been renamed. */
static int source_in(const struct mapping_options *o, const struct table *from,
                     const struct table *to, const char *name)
{
    const struct table *from_parent = partition_parent(o->from_catalog, from);
    const struct table *to_parent = partition_parent(o->to_catalog, to);
    const struct pedigree was = pedigree_of(o->from_catalog, from->id);
    const struct pedigree is = pedigree_of(o->to_catalog, to->id);
    bool are_partitions = from_parent != NULL && to_parent != NULL;
    int at;

    if (o->request->same_cluster && pedigree_meets(was, is) &&
        (from->id == to->id || !are_partitions))
        return position_of_id(from, pedigree_find(is, to->columns[table_column(to, name)].id, was));
    if (!are_partitions)
        return table_column(from, name);
    at = source_in(o, from_parent, to_parent, name);
    return at < 0 ? -1 : table_column(from, from_parent->columns[at].name);
}

static int source_of(const struct mapping_options *o, size_t column)
{
    const struct column *c = &o->to->columns[column];

    if (c->hidden)
        return (int)column == table_row_id(o->to) ? table_row_id(o->from) : -1;
    return source_in(o, o->from, o->to, c->name);
}

static enum status print_new_oid(void *oids, enum sql_type reg, int64_t oid, struct arena *mem,
                                 struct bytes *out)
{
    *out = bytes_str(arena_printf(mem, "%" PRId64, oid_mapping_apply(oids, reg, oid, mem)));
    return ST_OK;
}

/* A label keeps its code when it is renamed, so it is printed by the name that it has today. */
static const struct enum_defs *relabelled(const struct mapping_options *o, struct arena *mem)
{
    const struct enum_defs *then = &o->from_catalog->enums, *now = &o->to_catalog->enums;
    struct enum_defs *all = arena_alloc(mem, sizeof *all);
    struct enum_def *items = arena_alloc(mem, (then->n + 1) * sizeof *items);

    for (size_t i = 0, k = 0; i < then->n; i++) {
        while (k < now->n && now->items[k].id < then->items[i].id)
            k++;
        items[i] =
            k < now->n && now->items[k].id == then->items[i].id ? now->items[k] : then->items[i];
    }
    *all = *then;
    all->items = items;
    return all;
}

void row_mapping_init(struct row_mapping *m, const struct mapping_options *o, struct arena *mem)
{
    *m = (struct row_mapping){
        .from = o->from,
        .to = o->to,
        .same_ids = o->request->same_cluster,
        .from_env = {.enums = &o->from_catalog->enums, .catalog = &m->new_oids},
        .oids = {o->from_catalog, o->to_catalog, o->to->schema_name, o->request, false},
        .new_oids = {.name_of = print_new_oid, .arg = &m->oids},
        .has_oids = arena_alloc(mem, o->to->n_columns * sizeof(bool)),
        .to_env = {.enums = &o->to_catalog->enums},
        .sources = arena_alloc(mem, o->to->n_columns * sizeof(int)),
        .wanted = arena_zalloc(mem, o->from->n_columns * sizeof(bool)),
        .decoded = arena_zalloc(mem, o->from->n_columns * sizeof(struct datum))};
    m->same_type_env = m->from_env;
    if (m->same_ids)
        m->same_type_env.enums = relabelled(o, mem);
    for (size_t i = 0; i < o->to->n_columns; i++) {
        m->sources[i] = source_of(o, i);
        m->has_oids[i] = m->sources[i] >= 0 && bind_literal_names(o->to->columns[i].type) &&
                         !oids_are_pinned(o->request, o->from_catalog, o->from, m->sources[i]);
        if (m->sources[i] >= 0)
            m->wanted[m->sources[i]] = true;
    }
}

enum status row_mapping_decode(struct row_mapping *m, struct bytes key, struct bytes value,
                               struct arena *mem, struct err *err)
{
    return row_decode(m->from, &m->from->indexes[0], key, value, m->wanted, m->decoded, mem, err);
}

static enum status convert_text(const struct row_mapping *m, const struct datum *in,
                                enum sql_type type, struct arena *mem, struct datum *out,
                                struct err *err)
{
    const struct func_env *from = in->type == type ? &m->same_type_env : &m->from_env;

    return datum_input(type, datum_output_exact(in, from, mem), &m->to_env, mem, out, err);
}

/* By the cast that an INSERT would use, else through text, which is how enums keep their labels. */
static enum status convert(const struct row_mapping *m, const struct datum *in, enum sql_type type,
                           struct arena *mem, struct datum *out, struct err *err)
{
    const struct cast *cast = type_user_id(in->type) == 0 && type_user_id(type) == 0
                                  ? cast_find(in->type, type, CAST_ASSIGNMENT)
                                  : NULL;

    if (cast != NULL)
        return cast_run_to(type, cast, &m->to_env, in, mem, out, err);
    return convert_text(m, in, type, mem, out, err);
}

/* An assignment to a shorter varchar would silently cut trailing blanks off. */
static enum status fit_length(const struct column *to, struct arena *mem, struct datum *io,
                              struct err *err)
{
    size_t len = to->type == TYPE_VARCHAR ? io->s.len : 0;
    enum status st = typmod_apply(to->type, to->typmod, CAST_ASSIGNMENT, mem, io, err);

    if (st != ST_OK || to->type != TYPE_VARCHAR || io->s.len == len)
        return st;
    return err_set(err, ST_REJECT, SQLSTATE_STRING_DATA_RIGHT_TRUNCATION,
                   "value too long for today's type of column \"%s\"", to->name);
}

enum status row_mapping_value(const struct row_mapping *m, size_t column, struct arena *mem,
                              struct datum *out, struct err *err)
{
    const struct column *to = &m->to->columns[column], *from;
    int source = m->sources[column];
    enum status st = ST_OK;

    if (source < 0 || m->decoded[source].null) {
        datum_set_null(out, to->type);
        return ST_OK;
    }
    from = &m->from->columns[source];
    if (m->has_oids[column])
        TRY(convert_text(m, &m->decoded[source], to->type, mem, out, err));
    else if (from->type == to->type &&
             (type_user_id(to->type) == 0 || (m->same_ids && !type_is_record(to->type))))
        *out = m->decoded[source];
    else
        TRY(convert(m, &m->decoded[source], to->type, mem, out, err));
    if (from->type != to->type || from->typmod != to->typmod)
        TRY(fit_length(to, mem, out, err));
out:
    return st;
}
