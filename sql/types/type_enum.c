#include "sql/types/type_enum.h"

#include <string.h>

#include "base/memory_guard.h"
#include "sql/types/env.h"
#include "sql/types/type_ops.h"

/* Between the codes of labels that follow each other: room for those that come later. */
enum { CODE_STEP_BITS = 32, CODE_SHARE_BITS = 4 };
#define CODE_STEP ((int64_t)1 << CODE_STEP_BITS)

const struct enum_defs *enum_defs_of(const struct func_env *env)
{
    return env != NULL ? env->enums : NULL;
}

const struct enum_def *enum_find(const struct enum_defs *all, enum sql_type type)
{
    uint32_t id = type_user_id(type);
    size_t lo = 0, hi = all == NULL ? 0 : all->n;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (all->items[mid].id == id)
            return &all->items[mid];
        if (all->items[mid].id < id)
            lo = mid + 1;
        else
            hi = mid;
    }
    return NULL;
}

const struct enum_label *enum_label(const struct enum_def *e, struct bytes name)
{
    for (size_t i = 0; i < e->n_labels; i++) {
        const struct enum_label *l = &e->labels[i];

        if (strncmp(l->name, (const char *)name.ptr, name.len) == 0 && l->name[name.len] == '\0')
            return l;
    }
    return NULL;
}

/*
 * Who adds one label BEFORE x mostly adds the next one there, too, and likewise AFTER x: so the new one takes a small share of the
 * room, on the side that was not named. Some hundred fit into the same place.
 */
bool enum_new_code(const struct enum_def *e, size_t at, bool after, int64_t *out)
{
    int64_t below, above, share;

    if (e->n_labels == 0) {
        *out = 0;
        return true;
    }
    if (at == e->n_labels) {
        *out = e->labels[at - 1].code + CODE_STEP;
        return true;
    }
    if (at == 0) {
        *out = e->labels[0].code - CODE_STEP;
        return true;
    }
    below = e->labels[at - 1].code;
    above = e->labels[at].code;
    share = (above - below) >> CODE_SHARE_BITS;
    if (share == 0)
        share = 1;
    *out = after ? above - share : below + share;
    return above - below > 1;
}

const struct enum_label *enum_label_of(const struct enum_def *e, int64_t code)
{
    size_t lo = 0, hi = e == NULL ? 0 : e->n_labels;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (e->labels[mid].code == code)
            return &e->labels[mid];
        if (e->labels[mid].code < code)
            lo = mid + 1;
        else
            hi = mid;
    }
    return NULL;
}

/* As people know it, wherever the message goes. */
static const char *shown_name(const struct type_input *in, enum sql_type type)
{
    const char *name = arena_strdup(in->mem, type_called(type).s);

    if (in->env->catalog == NULL)
        return name;
    memory_guard_pause();
    name = in->env->catalog->show_types(in->env->catalog->arg, name, in->mem);
    memory_guard_resume();
    return name;
}

static enum status enum_in(const struct type_input *in, struct datum *out, struct err *err)
{
    const struct enum_def *e = enum_find(enum_defs_of(in->env), out->type);
    const struct enum_label *l = e == NULL ? NULL : enum_label(e, in->text);

    if (e == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "type with OID %u does not exist",
                       type_oid(out->type));
    if (l == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                       "invalid input value for enum %s: \"%.*s\"", shown_name(in, out->type),
                       (int)in->text.len, (const char *)in->text.ptr);
    out->i = l->code;
    return ST_OK;
}

/* The number, where nobody knows the label. */
static struct bytes enum_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    const struct enum_label *l = enum_label_of(enum_find(enum_defs_of(env), d->type), d->i);

    /* A copy: the text may outlive the catalog. */
    return bytes_str(l != NULL ? arena_strdup(mem, l->name)
                               : arena_printf(mem, "%lld", (long long)d->i));
}

const struct type_ops type_enum = {
    .info = {TYPE_ENUM, "anyenum", 3500, 4, 'E'},
    .form = FORM_INT,
    .input = enum_in,
    .output = enum_out,
    .cmp = int_cmp,
    .hash = int_hash,
    .key_class = TYPE_ENUM,
    .put_key = int_put_key,
    .get_key = int_get_key,
};
