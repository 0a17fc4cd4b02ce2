/* Lists of rights. Their items are texts as PostgreSQL writes an aclitem: "ann=r*w/bob" is what bob has given to ann. */
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"
#include "sql/parse/right_names.h"
#include "sql/types/cast.h"
#include "sql/types/type_ops.h"

/* Quoted; of 0, which is everybody, empty; of a role that is gone, its number. */
static const char *role_text(const struct func_env *env, int64_t oid, struct arena *mem)
{
    struct bytes name = datum_output(&(struct datum){.type = TYPE_REGROLE, .i = oid}, env, mem);

    return oid == 0 ? "" : arena_strndup(mem, (const char *)name.ptr, name.len);
}

/* What stands for NULL: by the kind of object, to everybody and to the owner. */
static enum status default_rights(FUNC_ARGS)
{
    static const struct {
        char kind;
        const char *everybody, *owner;
    } lists[] = {{'r', NULL, "arwdDxt"}, {'s', NULL, "rwU"}, {'d', "Tc", "CTc"}, {'n', NULL, "UC"},
                 {'f', "X", "X"},        {'l', "U", "U"},    {'T', "U", "U"},    {'t', NULL, "C"},
                 {'L', NULL, "rw"},      {'F', NULL, "U"},   {'S', NULL, "U"},   {'p', NULL, "sA"}};
    const char *owner = role_text(env, args[1].i, mem), *items[2];
    struct func_names list = {items, 0};

    (void)n;
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        if (!bytes_eq(args[0].s, bytes_of(&lists[i].kind, 1)))
            continue;
        if (lists[i].everybody != NULL)
            items[list.n++] = arena_printf(mem, "=%s/%s", lists[i].everybody, owner);
        items[list.n++] = arena_printf(mem, "%s=%s/%s", owner, lists[i].owner, owner);
        return func_put_texts(list, env, mem, out, err);
    }
    *out = datum_null(TYPE_ARRAY_OF(TEXT));
    return ST_OK;
}

/* (grantee, grantor, right, may it be passed on) */
static enum status make_item(FUNC_ARGS)
{
    unsigned right = rights_named((const char *)args[2].s.ptr, args[2].s.len);

    (void)n;
    if (right == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "unrecognized privilege type: \"%.*s\"", (int)args[2].s.len,
                       (const char *)args[2].s.ptr);
    *out = func_text(arena_printf(mem, "%s=%c%s/%s", role_text(env, args[0].i, mem),
                                  rights_letter((unsigned)__builtin_ctz(right)),
                                  args[3].b ? "*" : "", role_text(env, args[1].i, mem)));
    return ST_OK;
}

/* Takes the text up to `stop` outside of quotes, and the stop. False: there is none. */
static bool take_until(struct bytes *io, char stop, struct bytes *out)
{
    bool quoted = false;

    for (size_t i = 0; i < io->len; i++) {
        quoted ^= io->ptr[i] == '"';
        if (quoted || io->ptr[i] != (uint8_t)stop)
            continue;
        *out = bytes_of(io->ptr, i);
        *io = bytes_of(io->ptr + i + 1, io->len - i - 1);
        return true;
    }
    return false;
}

static enum status read_role(const struct func_env *env, struct bytes name, struct arena *mem,
                             uint32_t *out, struct err *err)
{
    struct datum role = {.i = 0};
    enum status st = name.len == 0 ? ST_OK : datum_input(TYPE_REGROLE, name, env, mem, &role, err);

    *out = (uint32_t)role.i;
    return st;
}

struct parsed_item {
    uint32_t grantee, grantor; /* oids */
    unsigned rights, options;
};

static bool read_letters(struct bytes letters, struct parsed_item *io)
{
    unsigned last = 0;

    for (size_t at = 0; at < letters.len; at++) {
        if (letters.ptr[at] == '*')
            io->options |= last;
        else
            io->rights |= last = rights_lettered((char)letters.ptr[at]);
        if (last == 0)
            return false;
    }
    return true;
}

static enum status read_item(const struct func_env *env, const struct datum *item,
                             struct arena *mem, struct parsed_item *out, struct err *err)
{
    struct bytes rest = item->s, grantee, letters;
    enum status st = ST_OK;

    *out = (struct parsed_item){0};
    if (item->null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "ACL arrays must not contain null values");
    if (!take_until(&rest, '=', &grantee) || !take_until(&rest, '/', &letters) ||
        !read_letters(letters, out))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                       "invalid item in an access control list: \"%.*s\"", (int)item->s.len,
                       (const char *)item->s.ptr);
    TRY(read_role(env, grantee, mem, &out->grantee, err));
    TRY(read_role(env, rest, mem, &out->grantor, err));
out:
    return st;
}

/* A row for each right of each item. */
static enum status explode(ROWS_ARGS)
{
    struct parsed_item a;
    unsigned i;
    enum status st = ST_OK;

    if (s->n_rows == 0)
        array_open(&s->args[0], &s->acl.list);
    do {
        if (s->acl.left == 0 && !array_next(&s->acl.list, mem, &s->acl.item))
            return ST_NOTFOUND;
        TRY(read_item(s->env, &s->acl.item, mem, &a, err));
        if (s->acl.left == 0)
            s->acl.left = a.rights;
    } while (s->acl.left == 0);
    i = (unsigned)__builtin_ctz(s->acl.left);
    s->acl.left &= ~(1u << i);
    TRY(func_put_row(
        s->func->columns,
        (struct datum[]){{.type = TYPE_OID, .i = a.grantor},
                         {.type = TYPE_OID, .i = a.grantee},
                         func_text(1u << i == RIGHT_TEMP ? "TEMPORARY" : rights_name(i)),
                         datum_bool((a.options & 1u << i) != 0)},
        s->env, mem, out, err));
out:
    return st;
}

static const struct func_columns exploded = {
    4,
    {"grantor", "grantee", "privilege_type", "is_grantable"},
    {TYPE_OID, TYPE_OID, TYPE_TEXT, TYPE_BOOL}};

static const struct func table[] = {
    {.name = "acldefault",
     .n_args = 2,
     .args = {TYPE_CHAR, TYPE_OID},
     .result = TYPE_ARRAY_OF(TEXT),
     .volatility = FUNC_STABLE,
     .call = default_rights},
    {.name = "makeaclitem",
     .n_args = 4,
     .args = {TYPE_OID, TYPE_OID, TYPE_TEXT, TYPE_BOOL},
     .result = TYPE_TEXT,
     .volatility = FUNC_STABLE,
     .call = make_item},
    {.name = "aclexplode",
     .n_args = 1,
     .args = {TYPE_ARRAY_OF(TEXT)},
     .result = TYPE_RECORD,
     .columns = &exploded,
     .gives_rows = true,
     .volatility = FUNC_STABLE,
     .next = explode},
};

const struct func_table func_acl_table = {table, sizeof table / sizeof table[0]};
