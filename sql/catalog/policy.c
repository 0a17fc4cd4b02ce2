#include "sql/catalog/policy.h"

#include "sql/catalog/catalog_int.h"
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"

enum { ROW_POLICY_FORMAT = 1 };

struct row_policies row_policies_of(const struct catalog *c, uint32_t table)
{
    struct row_policies all;

    all.items = catalog_children(c, table, ROW_POLICY_PREFIX, &all.n);
    return all;
}

const struct object *row_policy_find(const struct catalog *c, uint32_t table, const char *name)
{
    return find_child(c, table, ROW_POLICY_PREFIX, name);
}

const char *policy_command_name(enum policy_command command)
{
    switch (command) {
    case POLICY_FOR_ALL:
        return "ALL";
    case POLICY_FOR_SELECT:
        return "SELECT";
    case POLICY_FOR_INSERT:
        return "INSERT";
    case POLICY_FOR_UPDATE:
        return "UPDATE";
    case POLICY_FOR_DELETE:
        return "DELETE";
    }
    return NULL;
}

bool row_security_applies(const struct catalog *c, uint32_t role, const struct object *o)
{
    if (o->table == NULL || !o->table->row_security || roles_is_superuser(c, role) ||
        role_has(roles_by_id(c, role), ROLE_BYPASSRLS))
        return false;
    return o->table->force_row_security || !rights_owns(c, role, o);
}

enum status row_security_refuse(const struct catalog *c, uint32_t role, const struct object *o,
                                const char *reader, struct err *err)
{
    if (!row_security_applies(c, role, o))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "%s cannot apply the row-level security policies of table \"%s\"", reader,
                  o->name);
    return err_hint(err, "Use a role that has BYPASSRLS.");
}

bool row_policy_is_for(const struct catalog *c, const struct row_policy *p, uint32_t role)
{
    for (size_t i = 0; i < p->n_roles; i++) {
        if (p->roles[i] == ACL_PUBLIC || roles_has_rights_of(c, role, p->roles[i]))
            return true;
    }
    return false;
}

bool row_policy_lists(const struct row_policy *p, uint32_t role)
{
    for (size_t i = 0; i < p->n_roles; i++) {
        if (p->roles[i] == role)
            return true;
    }
    return false;
}

/* Encoding */

/* Its length, which is 0 if there is none, and then a view's encoding. */
static void put_condition(struct buf *out, const struct view_def *v)
{
    struct buf content = {0};

    if (v != NULL)
        view_encode(&content, v);
    buf_put_varint(out, content.len);
    if (v != NULL)
        buf_put(out, content.ptr, content.len);
    buf_fini(&content);
}

static const struct view_def *get_condition(struct rd *r, struct arena *mem)
{
    struct rd content = rd_of(rd_bytes(r));
    struct view_def *v;

    if (rd_left(&content) == 0)
        return NULL;
    v = arena_zalloc(mem, sizeof *v);
    r->bad |= !view_decode(&content, mem, v);
    return v;
}

void row_policy_encode(struct buf *out, const struct row_policy *p)
{
    buf_put_u8(out, ROW_POLICY_FORMAT);
    buf_put_u8(out, (uint8_t)p->command);
    buf_put_u8(out, p->restrictive);
    buf_put_varint(out, p->n_roles);
    for (size_t i = 0; i < p->n_roles; i++)
        buf_put_varint(out, p->roles[i]);
    put_condition(out, p->using);
    put_condition(out, p->check);
}

bool row_policy_decode(struct rd *r, struct arena *mem, struct object *io)
{
    struct row_policy *p = arena_zalloc(mem, sizeof *p);
    uint8_t format = rd_u8(r);
    uint32_t *roles;

    p->command = (enum policy_command)rd_u8(r);
    p->restrictive = rd_u8(r) != 0;
    p->n_roles = get_count(r, ROW_POLICY_ROLES_MAX);
    p->roles = roles = arena_alloc(mem, (p->n_roles + 1) * sizeof *roles);
    for (size_t i = 0; i < p->n_roles; i++)
        roles[i] = (uint32_t)rd_varint(r);
    p->using = get_condition(r, mem);
    p->check = get_condition(r, mem);
    io->policy = p;
    return !r->bad && rd_left(r) == 0 && format == ROW_POLICY_FORMAT && p->n_roles > 0 &&
           policy_command_name(p->command) != NULL &&
           bytes_starts(bytes_str(io->name), bytes_str(ROW_POLICY_PREFIX));
}
