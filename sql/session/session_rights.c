/* What has_table_privilege() and its like ask, and what statements without a plan need. */
#include <string.h>
#include <strings.h>

#include "sql/bind/load_usage.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/reject.h"
#include "sql/session/guest_session.h"
#include "sql/session/session_int.h"
#include "sql/sysviews/virtual_pg.h"

enum { RIGHT_NAME_MAX = 64 };

/* What a claim can ask for, and what the role has of that: bits of enum right, or of one of the enums below. */
struct held {
    unsigned askable, rights, grantable;
};

enum membership { MEMBER_BY_SET_ROLE = 1, MEMBER_INHERITS = 2 };
enum parameter_right { PARAMETER_SET = 1, PARAMETER_ALTER_SYSTEM = 2 };

static struct bytes trimmed(struct bytes s)
{
    while (s.len > 0 && s.ptr[0] == ' ')
        s = bytes_of(s.ptr + 1, s.len - 1);
    while (s.len > 0 && s.ptr[s.len - 1] == ' ')
        s.len--;
    return s;
}

/* Takes the words off its end, if they stand there. */
static bool take_suffix(struct bytes *io, const char *words)
{
    size_t len = strlen(words);

    if (io->len < len || strncasecmp((const char *)io->ptr + io->len - len, words, len) != 0)
        return false;
    io->len -= len;
    return true;
}

static bool is_word(struct bytes word, const char *text)
{
    return take_suffix(&word, text) && word.len == 0;
}

/* 0: it is none. */
static unsigned right_asked(enum func_claim_on on, struct bytes word, bool *out_grantable)
{
    *out_grantable = take_suffix(&word, " with grant option") ||
                     (on == CLAIM_ROLE && take_suffix(&word, " with admin option"));
    if (on == CLAIM_ROLE)
        return is_word(word, "member")  ? MEMBER_BY_SET_ROLE
               : is_word(word, "usage") ? MEMBER_INHERITS
                                        : 0;
    if (on == CLAIM_PARAMETER)
        return is_word(word, "set")            ? PARAMETER_SET
               : is_word(word, "alter system") ? PARAMETER_ALTER_SYSTEM
                                               : 0;
    return rights_named((const char *)word.ptr, word.len);
}

/* 'SELECT, INSERT WITH GRANT OPTION': one of them is enough. */
static enum status has_any(const struct func_claim *q, struct held held, bool *out, struct err *err)
{
    *out = false;
    for (size_t at = 0, end; at <= q->rights.len; at = end + 1) {
        struct bytes word;
        bool grantable;
        unsigned right;

        for (end = at; end < q->rights.len && q->rights.ptr[end] != ',';)
            end++;
        word = end == at ? bytes_str("") : trimmed(bytes_of(q->rights.ptr + at, end - at));
        right = right_asked(q->on, word, &grantable);
        if ((right & held.askable) == 0)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "unrecognized privilege type: \"%.*s\"",
                           (int)(word.len < RIGHT_NAME_MAX ? word.len : RIGHT_NAME_MAX),
                           (const char *)word.ptr);
        *out |= ((grantable ? held.grantable : held.rights) & right) != 0;
    }
    return ST_OK;
}

static const char *name_of(const struct func_named *n, struct arena *mem)
{
    return n->name.ptr == NULL ? NULL : arena_strndup(mem, (const char *)n->name.ptr, n->name.len);
}

static enum status find_role(const struct session *s, const struct func_named *role, uint32_t *out,
                             struct arena *mem, struct err *err)
{
    const char *name = name_of(role, mem);
    const struct object *o = name == NULL ? NULL : roles_find(s->who.by, &s->who.shown, name);

    if (name != NULL && o == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "role \"%s\" does not exist",
                       name);
    *out = o != NULL ? o->id : pg_role_id(role->oid);
    return ST_OK;
}

/* What belongs to the system has no list of rights: everybody may use it, and superusers may do all. */
static struct object system_object(enum object_kind kind)
{
    static const struct acl_item used = {ACL_PUBLIC, CATALOG_SUPERUSER,
                                         RIGHT_SELECT | RIGHT_USAGE | RIGHT_EXECUTE, 0};
    static const struct acl everybody = {&used, 1};

    return (struct object){.kind = kind, .owner = CATALOG_SUPERUSER, .acl = &everybody};
}

/* The rights of today count, whatever time is read. ST_NOTFOUND: it is gone. */
static enum status as_of_today(const struct session *s, const struct object *o, struct object *out)
{
    if (s->who.by != s->catalog && !catalog_is_temp(o->id))
        o = catalog_object_by_id(s->who.by, o->id);
    if (o == NULL)
        return ST_NOTFOUND;
    *out = *o;
    return ST_OK;
}

/* *out_system: the table of the system that it is, or NULL. */
static enum status find_relation(const struct session *s, const struct func_claim *q,
                                 struct arena *mem, struct object *out,
                                 const struct virtual_table **out_system, struct err *err)
{
    bool by_name = q->object.name.ptr != NULL;
    const struct object *o;
    struct qual_name name = {0};
    enum status st = ST_OK;

    if (by_name)
        TRY(session_split_name(s, q->object.name, mem, &name, err));
    *out_system =
        by_name ? virtual_pg_find(name.schema, name.name) : virtual_pg_by_oid(q->object.oid);
    *out = system_object(OBJECT_TABLE);
    if (*out_system != NULL)
        return ST_OK;
    o = by_name ? names_find(s->catalog, s->env.path, &name)
                : catalog_object_by_id(s->catalog, pg_id(q->object.oid));
    if (o == NULL && by_name)
        return names_missing(&(struct qual_name){.schema = name.schema, .name = name.name}, err);
    if (o == NULL || !object_has(o, OBJECT_IS_RELATION))
        return ST_NOTFOUND;
    if (q->on == CLAIM_SEQUENCE && o->sequence == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a sequence",
                       o->name);
    st = as_of_today(s, o, out);
out:
    return st;
}

static enum status find_database(const struct session *s, const char *name, struct object *out,
                                 struct err *err)
{
    *out = rights_database(s->who.by);
    if (name == NULL || strcmp(name, out->name) == 0)
        return ST_OK;
    if (catalog_database(s->catalog, name) != 0) /* it was dropped after pg_database was read */
        return ST_NOTFOUND;
    if (session_awaits_name(s, name))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME, "database \"%s\" does not exist",
                   name);
}

static enum status find_schema(const struct session *s, const char *name, int64_t oid,
                               struct object *out, struct err *err)
{
    uint32_t id = name == NULL ? pg_id(oid) : catalog_schema(s->catalog, name);

    *out = system_object(OBJECT_SCHEMA);
    if (name == NULL ? oid == PG_OID_CATALOG || oid == PG_OID_INFO
                     : strcmp(name, "pg_catalog") == 0 || strcmp(name, "information_schema") == 0)
        return ST_OK;
    if (id == 0 && name != NULL)
        return reject_no_schema(name, 0, err);
    *out = rights_schema(s->catalog, id);
    if (id != 0 && catalog_object_by_id(s->catalog, id) != NULL)
        return as_of_today(s, catalog_object_by_id(s->catalog, id), out);
    if (!catalog_is_temp(id)) /* public has no row until it is changed */
        *out = rights_schema(s->who.by, id);
    return id == 0 ? ST_NOTFOUND : ST_OK;
}

/* A function or a type, by a text as `reg` reads it. */
static enum status find_registered(struct session *s, const struct func_named *n, enum sql_type reg,
                                   struct arena *mem, struct object *out, struct err *err)
{
    int64_t oid = n->oid;
    const struct object *o;
    struct bytes name;
    enum status st = ST_OK;

    TRY(n->name.ptr != NULL ? s->facts.oid_of(s, reg, n->name, &oid, err)
                            : s->facts.name_of(s, reg, oid, mem, &name));
    o = catalog_object_by_id(
        s->catalog, reg == TYPE_REGTYPE ? type_user_id(type_by_oid((uint32_t)oid)) : pg_id(oid));
    *out = system_object(reg == TYPE_REGTYPE ? OBJECT_SCHEMA : OBJECT_FUNCTION);
    if (o != NULL && (reg == TYPE_REGTYPE ? object_is_type(o) : o->function != NULL))
        st = as_of_today(s, o, out);
out:
    return st;
}

/* Kinds of objects that nobody can make: there is one, or none. */
struct fixed_kind {
    enum func_claim_on on;
    const char *kind;
    const char *name; /* NULL: there is none */
    int64_t oid;
    unsigned right;
};

static const struct fixed_kind *fixed_kind_of(enum func_claim_on on)
{
    static const struct fixed_kind kinds[] = {
        {CLAIM_LANGUAGE, "language", "sql", PG_OID_SQL, RIGHT_USAGE},
        {CLAIM_TABLESPACE, "tablespace", "pg_default", PG_OID_TABLESPACE, RIGHT_CREATE},
        {CLAIM_SERVER, "server", NULL, 0, RIGHT_USAGE},
        {CLAIM_WRAPPER, "foreign-data wrapper", NULL, 0, RIGHT_USAGE}};

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        if (kinds[i].on == on)
            return &kinds[i];
    return NULL;
}

static enum status find_fixed(const struct fixed_kind *k, const struct func_named *n,
                              struct object *out, struct err *err)
{
    *out = system_object(OBJECT_SCHEMA);
    if (k->on == CLAIM_LANGUAGE &&
        (n->name.ptr == NULL ? n->oid == PG_OID_PLPGSQL : bytes_eq(n->name, bytes_str("plpgsql"))))
        return ST_OK;
    if (n->name.ptr == NULL)
        return k->name != NULL && n->oid == k->oid ? ST_OK : ST_NOTFOUND;
    if (k->name != NULL && bytes_eq(n->name, bytes_str(k->name)))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "%s \"%.*s\" does not exist", k->kind,
                   (int)n->name.len, (const char *)n->name.ptr);
}

static struct held held_on(const struct session *s, uint32_t role, const struct object *o)
{
    return (struct held){rights_of_kind(o->kind), rights_held(s->who.by, role, o, false),
                         rights_held(s->who.by, role, o, true)};
}

/* Adds what the role has on the column of the claim, or on any. ST_NOTFOUND: none has the number. */
static enum status add_columns(const struct session *s, const struct func_claim *q, uint32_t role,
                               const struct object *o, const struct virtual_table *system,
                               struct held *io, struct err *err)
{
    size_t n = system != NULL     ? system->n_columns
               : o->table != NULL ? o->table->n_columns
               : o->view != NULL  ? o->view->n_columns
                                  : 0;
    const struct column *columns = o->table != NULL  ? o->table->columns
                                   : o->view != NULL ? o->view->columns
                                                     : NULL;
    bool found = q->on == CLAIM_ANY_COLUMN;
    int64_t number = 0;

    io->askable = rights_of_kind(OBJECT_COLUMN);
    for (size_t i = 0; i < n; i++) {
        const char *name = system != NULL ? system->columns[i].name : columns[i].name;
        const struct object *given;

        if (system == NULL && columns[i].hidden)
            continue;
        number++;
        if (q->on == CLAIM_COLUMN &&
            (q->column.name.ptr != NULL ? !bytes_eq(q->column.name, bytes_str(name))
                                        : q->column.oid != number))
            continue;
        found = true;
        given = system != NULL ? NULL
                               : rights_column(s->who.by, o,
                                               o->table != NULL ? columns[i].id : (uint32_t)i + 1);
        io->rights |= given != NULL ? held_on(s, role, given).rights : 0;
        io->grantable |= given != NULL ? held_on(s, role, given).grantable : 0;
    }
    if (found || q->column.name.ptr == NULL)
        return found ? ST_OK : ST_NOTFOUND;
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                   "column \"%.*s\" of relation \"%s\" does not exist", (int)q->column.name.len,
                   (const char *)q->column.name.ptr, system != NULL ? system->name : o->name);
}

static struct held membership(const struct catalog *c, uint32_t role, uint32_t of)
{
    unsigned all = MEMBER_BY_SET_ROLE | MEMBER_INHERITS;
    bool super = roles_is_superuser(c, role);

    return (struct held){all,
                         (super || roles_is_member(c, role, of) ? MEMBER_BY_SET_ROLE : 0) |
                             (roles_has_rights_of(c, role, of) ? MEMBER_INHERITS : 0),
                         super || roles_may_grant(c, role, of) ? all : 0};
}

/* Rights on parameters cannot be granted. */
static struct held held_on_parameters(const struct catalog *c, uint32_t role)
{
    unsigned all = PARAMETER_SET | PARAMETER_ALTER_SYSTEM;
    unsigned held = roles_is_superuser(c, role) ? all : 0;

    return (struct held){all, held, held};
}

/* A session's catalog has only its own database. Returns false if no other has this name. */
static bool held_on_other_database(const struct session *s, const char *name, uint32_t role,
                                   struct held *out)
{
    struct catalog *all;
    uint32_t id;

    if (name == NULL || strcmp(name, rights_database(s->who.by).name) == 0)
        return false;
    all = catalog_cache_last(s->db->cache);
    id = all != NULL ? catalog_database(all, name) : 0;
    if (id != 0) {
        struct object o =
            id == CATALOG_THE_DATABASE ? rights_database(all) : *catalog_object_by_id(all, id);

        *out = (struct held){rights_of_kind(o.kind), rights_held(all, role, &o, false),
                             rights_held(all, role, &o, true)};
    }
    catalog_unref(all);
    return id != 0;
}

static enum status find_held(struct session *s, const struct func_claim *q, uint32_t role,
                             struct arena *mem, struct held *out, struct err *err)
{
    const struct fixed_kind *fixed = fixed_kind_of(q->on);
    const struct virtual_table *system = NULL;
    struct object o;
    uint32_t of;
    enum status st = ST_OK;

    if (q->on == CLAIM_ROLE) {
        TRY(find_role(s, &q->object, &of, mem, err));
        *out = membership(s->who.by, role, of);
        return ST_OK;
    }
    if (q->on == CLAIM_PARAMETER) {
        *out = held_on_parameters(s->who.by, role);
        return ST_OK;
    }
    if (q->on == CLAIM_DATABASE && held_on_other_database(s, name_of(&q->object, mem), role, out))
        return ST_OK;
    if (q->on == CLAIM_DATABASE)
        TRY(find_database(s, name_of(&q->object, mem), &o, err));
    else if (q->on == CLAIM_SCHEMA)
        TRY(find_schema(s, name_of(&q->object, mem), q->object.oid, &o, err));
    else if (fixed != NULL)
        TRY(find_fixed(fixed, &q->object, &o, err));
    else if (q->on == CLAIM_FUNCTION || q->on == CLAIM_TYPE)
        TRY(find_registered(s, &q->object, q->on == CLAIM_TYPE ? TYPE_REGTYPE : TYPE_REGPROCEDURE,
                            mem, &o, err));
    else
        TRY(find_relation(s, q, mem, &o, &system, err));
    *out = held_on(s, role, &o);
    if (system != NULL && virtual_pg_is_secret(system) && !roles_is_superuser(s->who.by, role))
        out->rights = 0;
    if (q->on == CLAIM_TYPE || fixed != NULL)
        out->askable = fixed != NULL ? fixed->right : RIGHT_USAGE;
    if (q->on == CLAIM_COLUMN || q->on == CLAIM_ANY_COLUMN)
        TRY(add_columns(s, q, role, &o, system, out, err));
out:
    return st;
}

enum status session_may(void *arg, const struct func_claim *q, bool *out, struct err *err)
{
    struct session *s = arg;
    uint32_t role = s->env.user->role;
    struct held held;
    struct arena mem;
    enum status st = ST_OK;

    if (s->catalog == NULL || s->who.by == NULL)
        return ST_NOTFOUND;
    arena_init(&mem, 0);
    if (q->other && q->on != CLAIM_ROLE && bytes_eq(q->role.name, bytes_str("public")))
        role = ACL_PUBLIC;
    else if (q->other)
        TRY(find_role(s, &q->role, &role, &mem, err));
    TRY(find_held(s, q, role, &mem, &held, err));
    TRY(has_any(q, held, out, err));
out:
    arena_fini(&mem);
    return st;
}

bool session_may_use_schema(void *session, uint32_t id)
{
    const struct session *s = session;
    struct object schema;

    if (s->env.user->superuser || s->who.by == NULL || catalog_is_temp(id))
        return true;
    schema = rights_schema(s->who.by, id);
    return rights_check(s->who.by, s->env.user->role, &schema, RIGHT_USAGE, NULL) == ST_OK ||
           load_lends_schema(s->who.by, &s->env, id);
}

enum status session_split_name(const struct session *s, struct bytes text, struct arena *mem,
                               struct qual_name *out, struct err *err)
{
    enum status st = names_split(text, mem, out, err);

    return st == ST_OK ? names_check_usage(s->catalog, s->env.path, out->schema, err) : st;
}

enum status session_check_right(const struct session *s, const struct object *o, unsigned rights,
                                struct err *err)
{
    const struct catalog *c = s->who.by;
    const struct object *now = catalog_is_temp(o->id) ? o : catalog_object_by_id(c, o->id);

    if (s->env.user->superuser)
        return ST_OK;
    if (now == NULL) { /* the session only remembers what this finds */
        c = dropped_access_catalog((struct session *)(uintptr_t)s, o->id);
        now = c != NULL ? catalog_object_by_id(c, o->id) : NULL;
    }
    return now == NULL ? rights_deny(o, err) : rights_check(c, s->env.user->role, now, rights, err);
}

enum status session_refuse_policies(const struct session *s, const struct object *table,
                                    const char *reader, struct err *err)
{
    const struct object *now;

    if (s->env.user->superuser)
        return ST_OK;
    now = catalog_object_by_id(s->who.by, table->id);
    return row_security_refuse(s->who.by, s->env.user->role, now != NULL ? now : table, reader,
                               err);
}

enum status session_check_owner(const struct session *s, const struct object *o, struct err *err)
{
    if (s->env.user->superuser || rights_owns(s->who.by, s->env.user->role, o))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of %s %s",
                   object_kind_name(o->kind), o->name);
}

enum status session_check_superuser(struct session *s, const char *what, struct err *err)
{
    enum status st = ST_OK;

    TRY(session_refresh_roles(s, err));
    if (!s->env.user->superuser)
        st = err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be superuser to %s",
                     what);
out:
    return st;
}
