/* Owners, and the GRANT and REVOKE statements that turn a new object's privileges into its own. */
#include "base/arena_array.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/recovery/dump/dump_int.h"

/* What a list of privileges belongs to. */
struct grant_target {
    enum dump_part part;
    const char *prefix; /* before GRANT and REVOKE */
    const char *column; /* " (name)", or "" */
    const char *on;     /* "TABLE public.t" */
    uint32_t owner;
    unsigned all;       /* the privileges that exist for it */
    struct acl initial; /* what a new one has */
    struct acl wanted;
};

const char *dump_role_name(const struct catalog *c, uint32_t id, struct arena *mem)
{
    return dump_ident(roles_name(c, NULL, roles_by_id(c, id) != NULL ? id : CATALOG_SUPERUSER),
                      mem);
}

const char *dump_role(const struct dumper *d, uint32_t id)
{
    return id == ACL_PUBLIC ? "PUBLIC" : dump_role_name(d->catalog, id, d->mem);
}

bool dump_is_public_schema(const struct object *o)
{
    return o->kind == OBJECT_SCHEMA && strcmp(o->name, CATALOG_SCHEMA) == 0;
}

void dump_owner(const struct dumper *d, const struct object *o)
{
    if (o->sequence != NULL && o->sequence->owner != 0 && dump_is_printed(d, o->sequence->owner))
        return; /* it follows its table */
    if (!dump_is_public_schema(o) || o->owner != ROLES_DATABASE_OWNER_ID)
        dump_emit(d, DUMP_DEFINITION, "ALTER %s %s OWNER TO %s", dump_keyword(o), dump_name(d, o),
                  dump_role(d, o->owner));
}

static const char *privilege_list(const struct dumper *d, const struct grant_target *t,
                                  unsigned privileges)
{
    const char *list = NULL;

    if (privileges == t->all)
        return arena_printf(d->mem, "ALL%s", t->column);
    for (unsigned i = 0; rights_name(i) != NULL; i++) {
        if ((privileges & 1U << i) != 0)
            list = arena_printf(d->mem, "%s%s%s%s", list != NULL ? list : "",
                                list != NULL ? ", " : "", rights_name(i), t->column);
    }
    return list;
}

/* The grantor is recorded, so that role must run the statement unless it is the owner. */
static void put_grant(const struct dumper *d, const struct grant_target *t,
                      const struct acl_item *a)
{
    const unsigned sets[] = {a->rights & ~a->options, a->options};
    bool as_grantor = a->grantor != t->owner && !d->o->states_grantors;
    const char *by = a->grantor != t->owner && d->o->states_grantors
                         ? arena_printf(d->mem, " GRANTED BY %s", dump_role(d, a->grantor))
                         : "";

    if (as_grantor)
        dump_emit(d, t->part, "SET ROLE %s", dump_role(d, a->grantor));
    for (size_t i = 0; i < 2; i++) {
        if (sets[i] != 0)
            dump_emit(d, t->part, "%sGRANT %s ON %s TO %s%s%s", t->prefix,
                      privilege_list(d, t, sets[i]), t->on, dump_role(d, a->grantee),
                      i == 1 ? " WITH GRANT OPTION" : "", by);
    }
    if (as_grantor)
        dump_emit(d, t->part, "RESET ROLE");
}

static bool begins_with_initial(const struct grant_target *t)
{
    return t->wanted.n >= t->initial.n &&
           (t->initial.n == 0 || memcmp(t->wanted.items, t->initial.items,
                                        t->initial.n * sizeof *t->initial.items) == 0);
}

/* Has the grantor of item i received the grant options that it needs? */
static bool can_grant(const struct grant_target *t, const bool *granted, size_t i)
{
    const struct acl_item *items = t->wanted.items;
    unsigned missing = items[i].grantor == t->owner ? 0 : items[i].rights;

    for (size_t k = 0; missing != 0 && k < t->wanted.n; k++) {
        if (granted[k] && items[k].grantee == items[i].grantor)
            missing &= ~items[k].options;
    }
    return missing == 0;
}

static void put_acl(const struct dumper *d, const struct grant_target *t)
{
    bool *granted = arena_zalloc(d->mem, (t->wanted.n + 1) * sizeof *granted);
    bool keeps_initial = begins_with_initial(t), progress = true;

    for (size_t i = 0; i < t->initial.n; i++) {
        if (keeps_initial)
            granted[i] = true;
        else
            dump_emit(d, t->part, "%sREVOKE ALL ON %s FROM %s", t->prefix, t->on,
                      dump_role(d, t->initial.items[i].grantee));
    }
    while (progress) {
        progress = false;
        for (size_t i = 0; i < t->wanted.n; i++) {
            if (granted[i] || !can_grant(t, granted, i))
                continue;
            put_grant(d, t, &t->wanted.items[i]);
            granted[i] = progress = true;
        }
    }
    /* On a column, these were made by an option on its table. On a database, they are those of an
     * owner whom release 0.2.0 has replaced without passing them on. */
    for (size_t i = 0; i < t->wanted.n; i++) {
        struct acl_item item = t->wanted.items[i];

        if (t->part == DUMP_DATABASE) {
            item.grantee = item.grantee == item.grantor ? t->owner : item.grantee;
            item.grantor = t->owner;
        }
        if (!granted[i])
            put_grant(d, t, &item);
    }
}

static struct grant_target target_of(const struct dumper *d, const struct object *o, const char *on)
{
    struct acl_item *room = arena_alloc(d->mem, 2 * RIGHTS_DEFAULT_MAX * sizeof *room);
    const struct object fresh = {
        .kind = o->kind, .id = dump_is_public_schema(o) ? CATALOG_PUBLIC : 0, .owner = o->owner};

    return (struct grant_target){.prefix = "",
                                 .column = "",
                                 .on = on,
                                 .owner = o->owner,
                                 .all = rights_of_kind(o->kind),
                                 .initial = rights_list(&fresh, room),
                                 .wanted = rights_list(o, room + RIGHTS_DEFAULT_MAX)};
}

static unsigned options_of(const struct acl *acl, uint32_t role)
{
    unsigned options = 0;

    for (size_t i = 0; i < acl->n; i++)
        options |= acl->items[i].grantee == role ? acl->items[i].options : 0;
    return options;
}

/* As in PostgreSQL, a column keeps a privilege when its grantor loses the option on the table. No
 * statement of that role could grant it again, so the owner does. */
static struct acl with_able_grantors(const struct acl *column, const struct acl *table,
                                     uint32_t owner, struct arena *mem)
{
    struct acl_item *items = ARENA_COPY(mem, column->items, column->n, 1);

    for (struct acl_item *a = items; a < items + column->n; a++) {
        if ((a->rights & ~(options_of(table, a->grantor) | options_of(column, a->grantor))) != 0)
            a->grantor = owner;
    }
    return (struct acl){.items = items, .n = column->n};
}

void dump_privileges(const struct dumper *d, const struct object *o)
{
    size_t n;
    const struct column *columns = object_columns(o, &n);
    struct grant_target t;
    struct acl of_table;

    if (rights_of_kind(o->kind) == 0 || d->o->omit_privileges)
        return;
    t = target_of(d, o,
                  arena_printf(d->mem, "%s %s",
                               o->view != NULL || o->table != NULL              ? "TABLE"
                               : o->function != NULL && !o->function->procedure ? "FUNCTION"
                                                                                : dump_keyword(o),
                               dump_name(d, o)));
    put_acl(d, &t);
    of_table = t.wanted;
    t.initial.n = 0;
    t.all = rights_of_kind(OBJECT_COLUMN);
    for (size_t i = 0; i < n; i++) {
        const struct object *column = rights_column(d->catalog, o, columns[i].id);

        if (column == NULL || column->acl == NULL)
            continue;
        t.column = arena_printf(d->mem, " (%s)", dump_ident(columns[i].name, d->mem));
        t.wanted = d->o->states_grantors
                       ? *column->acl
                       : with_able_grantors(column->acl, &of_table, o->owner, d->mem);
        put_acl(d, &t);
    }
}

void dump_database_privileges(const struct dumper *d, const char *name)
{
    const struct object database = rights_database(d->catalog);
    struct grant_target t = target_of(d, &database, arena_printf(d->mem, "DATABASE %s", name));

    t.part = DUMP_DATABASE;
    if (!d->o->omit_privileges)
        put_acl(d, &t);
}

void dump_default_privileges(const struct dumper *d, const struct object *defaults)
{
    const struct default_kind *kind = rights_kind_of_defaults(defaults);
    const struct object like = {
        .kind = kind->kind, .name = "", .owner = defaults->owner, .acl = defaults->acl};
    uint32_t schema = catalog_defaults_schema(d->catalog, defaults);
    struct grant_target t = target_of(d, &like, kind->keyword);

    t.prefix = arena_printf(d->mem, "ALTER DEFAULT PRIVILEGES FOR ROLE %s ",
                            dump_role(d, defaults->owner));
    if (schema != 0) {
        t.prefix = arena_printf(d->mem, "%sIN SCHEMA %s ", t.prefix,
                                dump_ident(catalog_schema_name(d->catalog, schema), d->mem));
        t.initial.n = 0; /* these add to the defaults of the whole database */
    }
    put_acl(d, &t);
}

static void report_role(const struct catalog *c, uint32_t id, dump_need_fn fn, void *arg)
{
    const struct object *role = id == ACL_PUBLIC ? NULL : roles_by_id(c, id);

    if (role != NULL)
        fn(arg, role);
}

static void report_acl(const struct catalog *c, const struct object *o, dump_need_fn fn, void *arg)
{
    for (size_t i = 0; o != NULL && o->acl != NULL && i < o->acl->n; i++) {
        report_role(c, o->acl->items[i].grantee, fn, arg);
        report_role(c, o->acl->items[i].grantor, fn, arg);
    }
}

void dump_each_role_but_grantees(const struct catalog *c, const struct object *of, dump_need_fn fn,
                                 void *arg)
{
    struct row_policies policies = row_policies_of(c, of->id);

    for (size_t i = 0; i < policies.n; i++) {
        for (size_t k = 0; k < policies.items[i]->policy->n_roles; k++)
            report_role(c, policies.items[i]->policy->roles[k], fn, arg);
    }
    report_role(c, of->owner, fn, arg);
}

void dump_each_role(const struct catalog *c, const struct object *of, dump_need_fn fn, void *arg)
{
    size_t n;
    const struct column *columns = object_columns(of, &n);

    dump_each_role_but_grantees(c, of, fn, arg);
    report_acl(c, of, fn, arg);
    for (size_t i = 0; i < n; i++)
        report_acl(c, rights_column(c, of, columns[i].id), fn, arg);
}
