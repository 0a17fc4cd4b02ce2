/* SET and RESET: settings, modes of the transaction, constraints that wait. */
#include <stdio.h>
#include <strings.h>

#include "base/check.h"
#include "base/mutant.h"
#include "base/text.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/role_setting.h"
#include "sql/catalog/roles.h"
#include "sql/parse/deparse.h"
#include "sql/session/session_int.h"
#include "sql/session/session_mode.h"
#include "sql/session/session_trigger.h"
#include "sql/types/charset.h"
#include "sql/types/shared_text.h"
#include "sql/types/zone.h"

static enum status set_characteristics(struct session *s, const struct txn_modes *m,
                                       struct err *err)
{
    enum status st = ST_OK;

    if (m->as_of != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "AS OF SYSTEM TIME must be specified in BEGIN or in a SELECT");
    if (m->isolation != ISOLATION_UNSET)
        TRY(settings_set(s->settings, "default_transaction_isolation", isolation_name(m->isolation),
                         false, session_in_block(s), err));
    if (m->access != ACCESS_UNSET)
        TRY(settings_set(s->settings, "default_transaction_read_only",
                         m->access == ACCESS_READ_ONLY ? "on" : "off", false, session_in_block(s),
                         err));
out:
    return st;
}

/* SET transaction_read_only inside a block is SET TRANSACTION READ ONLY. */
static enum status follow_read_only(struct session *s, struct err *err)
{
    bool is_on = same_text(settings_get(s->settings, "transaction_read_only", NULL), "on");
    struct txn_modes m = {.access = is_on ? ACCESS_READ_ONLY : ACCESS_READ_WRITE};

    return session_set_modes(s, &m, err);
}

/* SET transaction_isolation is SET TRANSACTION ISOLATION LEVEL. */
static enum status set_isolation(struct session *s, const char *value, struct err *err)
{
    struct txn_modes m = {.isolation = isolation_of_name(value)};

    return m.isolation == ISOLATION_UNSET ? ST_OK : session_set_modes(s, &m, err);
}

/* A constraint by its name. False: the table has none. */
static bool constraint_of(const struct table *t, const char *name, struct reference *out,
                          bool *out_deferrable)
{
    const struct constraint *k = table_constraint(t, name);
    const struct index *ix = table_index(t, name);

    if (k == NULL && (ix == NULL || !ix->constraint))
        return false;
    *out = (struct reference){.child = t->id, .constraint = k != NULL ? k->id : ix->id};
    *out_deferrable = k == NULL            ? ix->deferrable
                      : k->foreign != NULL ? k->foreign->deferrable
                                           : false;
    return true;
}

static bool constraint_trigger_of(const struct catalog *c, const struct table *t, const char *name,
                                  struct reference *out, bool *out_deferrable)
{
    const struct object *o = trigger_find(c, t->id, name);

    if (o == NULL || !o->trigger->constraint)
        return false;
    *out = (struct reference){.child = o->id};
    *out_deferrable = o->trigger->deferrable;
    return true;
}

/* Finds the partition's copy of a constraint of its parent. The copy may have another name. */
static bool inherited_constraint(const struct table *parent, struct reference of_parent,
                                 const struct table *partition, struct reference *out)
{
    const struct constraint *k = table_constraint_by_id(parent, of_parent.constraint);
    const struct constraint *copy = k != NULL ? partition_constraint(partition, k) : NULL;

    *out = (struct reference){.child = partition->id, .constraint = copy != NULL ? copy->id : 0};
    for (size_t i = 0; i < parent->n_indexes; i++) {
        const struct index *ix = partition_index(partition, &parent->indexes[i]);

        if (ix != NULL && parent->indexes[i].id == of_parent.constraint)
            out->constraint = ix->id;
    }
    return out->constraint != 0;
}

static void set_in_tree(struct session *s, const struct table *t, struct reference one, bool wait)
{
    deferred_set(&s->deferred, &one, wait);
    if (t->partitioning == NULL || one.constraint == 0) /* a trigger goes by its name alone */
        return;
    for (size_t i = 0; i < t->partitioning->n; i++) {
        const struct object *o = catalog_object_by_id(s->catalog, t->partitioning->items[i].table);
        struct reference copy;

        if (o != NULL && inherited_constraint(t, one, o->table, &copy))
            set_in_tree(s, o->table, copy, wait);
    }
}

/* Tables of one schema may have constraints of one name: all are meant. */
static enum status set_in_schema(struct session *s, uint32_t schema, const char *name, bool wait,
                                 bool *out_found, struct err *err)
{
    const struct catalog *c = s->catalog;

    for (size_t i = 0; i < c->n_tables; i++) {
        struct reference one;
        bool deferrable;

        if (c->tables[i]->schema != schema ||
            !(constraint_of(c->tables[i], name, &one, &deferrable) ||
              constraint_trigger_of(c, c->tables[i], name, &one, &deferrable)))
            continue;
        *out_found = true;
        if (wait && !deferrable)
            return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                           "constraint \"%s\" is not deferrable", name);
        if (deferrable && session_in_block(s))
            set_in_tree(s, c->tables[i], one, wait);
    }
    return ST_OK;
}

static enum status set_constraint(struct session *s, const struct qual_name *name, bool wait,
                                  struct err *err)
{
    const struct catalog *c = s->catalog;
    const char *schema = name->schema;
    bool found = false;
    enum status st = ST_OK;

    TRY(ddl_check_schema(c, name, err));
    for (size_t i = 0; !found; i++) {
        if (name->schema == NULL)
            schema = names_path_schema(c, s->env.path, i);
        if (schema == NULL || (name->schema != NULL && i > 0))
            return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                           "constraint \"%s\" does not exist", name->name);
        TRY(set_in_schema(s, catalog_schema(c, schema), name->name, wait, &found, err));
    }
out:
    return st;
}

/* IMMEDIATE: also what has waited so far. */
static enum status set_constraints(struct session *s, const struct set_stmt *t, struct err *err)
{
    bool wait = t->set == SET_CONSTRAINTS_DEFERRED;
    enum status st = ST_OK;

    if (!session_in_block(s))
        session_notice(s, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION, "WARNING",
                       "SET CONSTRAINTS can only be used in transaction blocks");
    TRY(session_catalog(s, err));
    for (size_t i = 0; i < t->constraints.n; i++)
        TRY(set_constraint(s, &t->constraints.items[i], wait, err));
    if (t->constraints.n == 0 && session_in_block(s))
        deferred_set(&s->deferred, NULL, wait);
    if (s->state == SESSION_IN_TXN && !s->touched && !MUTATED(restart_forgets_constraints))
        s->deferred.n_opening = s->deferred.n_set;
    TRY(session_fire_deferred(s, false, err));
    TRY(session_settle_deferred(s, false, err));
out:
    return st;
}

/* A dump writes the null items of arrays as NULL, but loads with the defaults of its database. */
static enum status prepare_for_load(struct session *s, bool local, struct err *err)
{
    if (!settings_text_style(s->settings)->no_array_nulls ||
        !same_text(settings_get(s->settings, "check_function_bodies", NULL), "off"))
        return ST_OK;
    return session_set_value(s, "array_nulls", "on", local, err);
}

enum status session_set_stmt(struct session *s, const struct set_stmt *t, char *tag, size_t size,
                             struct err *err)
{
    struct arena mem;
    const char *value = NULL;
    bool local = t->scope == SET_LOCAL;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    if (s->txn != NULL) /* a new default is for the next transaction */
        s->isolation = session_isolation(s);
    switch (t->set) {
    case SET_VALUE:
        value = deparse_setting(t->name, &t->values, &mem);
        if (strcasecmp(t->name, "transaction_isolation") == 0)
            TRY(set_isolation(s, value, err));
        if (local && !session_in_block(s))
            session_notice(s, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION, "WARNING",
                           "SET LOCAL can only be used in transaction blocks");
        TRY(session_set_value(s, t->name, value, local, err));
        session_warn_unheeded(s, t->name, value);
        if (strcasecmp(t->name, "transaction_read_only") == 0 && session_in_block(s))
            TRY(follow_read_only(s, err));
        if (strcasecmp(t->name, "check_function_bodies") == 0)
            TRY(prepare_for_load(s, local, err));
        break;
    case SET_DEFAULT:
        (void)snprintf(tag, size, t->reset ? "RESET" : "SET");
        TRY(session_set_value(s, t->name, NULL, local, err));
        break;
    case SET_RESET_ALL:
        (void)snprintf(tag, size, "RESET");
        settings_reset_all(s->settings, session_in_block(s));
        break;
    case SET_TRANSACTION:
        TRY(session_set_modes(s, &t->modes, err));
        break;
    case SET_CONSTRAINTS_DEFERRED:
    case SET_CONSTRAINTS_IMMEDIATE:
        (void)snprintf(tag, size, "SET CONSTRAINTS");
        TRY(set_constraints(s, t, err));
        break;
    case SET_CHARACTERISTICS:
        TRY(set_characteristics(s, &t->modes, err));
        break;
    }
out:
    arena_fini(&mem);
    return st;
}

enum status session_check_setting(struct session *s, const struct set_stmt *t, struct err *err)
{
    struct settings *trial = settings_new(NULL, NULL);
    struct arena mem;
    const char *value;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    value = t->set == SET_VALUE ? deparse_setting(t->name, &t->values, &mem) : NULL;
    if (t->set != SET_RESET_ALL)
        st = settings_set(trial, t->name, value, false, false, err);
    if (st == ST_OK)
        session_warn_unheeded(s, t->name, value);
    arena_fini(&mem);
    settings_free(trial);
    return st;
}

/* An ordinary owner's defaults must not make a superuser's load fail or lose its residencies, nor
 * make another role's session count as a load or a dump. `role` is NULL for a client that is
 * trusted without one. */
static bool ignores_default(const struct catalog *c, const struct object *database,
                            const struct object *role, const char *name)
{
    const bool is_superuser = role == NULL || roles_is_superuser(c, role->id);

    if (database == NULL || database->owner == 0 || roles_is_superuser(c, database->owner))
        return false;
    if (strcasecmp(name, "check_function_bodies") == 0 || strcasecmp(name, "application_name") == 0)
        return is_superuser || !roles_has_rights_of(c, role->id, database->owner);
    return is_superuser && strcasecmp(name, "include_placement") == 0;
}

static void begin_with(struct session *s, const struct catalog *c, uint32_t of, const char *prefix,
                       const struct object *role)
{
    const struct object *database = of == s->database && strcmp(prefix, SETTING_PLAIN) == 0
                                        ? catalog_object_by_id(c, of)
                                        : NULL;
    /* The owner of a database must not disturb a dump or a drill, yet its checks need their zone. */
    bool is_guarded =
        s->is_operators_dump && of == s->database && strcmp(prefix, SETTING_PLAIN) == 0;
    /* Only the settings for one database are stored in its encoding. */
    bool converts = of != s->database && role_setting_database(prefix) == 0 &&
                    charset_passes_bytes(settings_text_style(s->settings)->charset);
    size_t n = strlen(prefix);
    struct arena mem;

    arena_init(&mem, 0);
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *o = &c->objects[i];
        const char *name, *value;

        if (o->kind != OBJECT_SETTING || o->schema != of || strncmp(o->name, prefix, n) != 0)
            continue;
        if (strcasecmp(o->name + n, "session_authorization") == 0) /* as in PostgreSQL */
            continue;
        if (s->replication && of == s->database && strcasecmp(o->name + n, "role") == 0)
            continue; /* the database's owner could take the right to replicate away with it */
        if (ignores_default(c, database, role, o->name + n))
            continue;
        if (is_guarded && !setting_affects_values(o->name + n))
            continue;
        name = converts ? shared_text_to_bytes(o->name + n, &mem) : o->name + n;
        value = converts ? shared_text_to_bytes(o->comment, &mem) : o->comment;
        session_note_default(s, name);
        if (session_start_value(s, name, value, NULL) != ST_OK)
            continue; /* it does not fit any more: the default stays */
    }
    arena_fini(&mem);
}

static bool is_operators_dump(const struct session *s, const struct catalog *c,
                              const struct object *role, const char *application_name)
{
    return (same_text(application_name, "pg_dump") ||
            same_text(application_name, "meridian backup drill")) &&
           (s->env.user->superuser || (s->who.login == 0 && role == NULL) /* it is trusted */ ||
            (role != NULL && roles_has_rights_of(c, role->id, ROLES_READ_ALL_DATA_ID)));
}

/* No cast reads an offset of 16 hours or more, so a dump in such a zone could not be loaded. */
static void keep_dump_loadable(struct session *s)
{
    const struct zone *z = settings_zone(s->settings);
    const int32_t max_s = 16 * 3600;
    enum status st = ST_OK;

    if (z->n == 0 && (abs(z->first_s) >= max_s || abs(z->std_s) >= max_s || abs(z->dst_s) >= max_s))
        st = session_start_value(s, "timezone", "UTC", NULL);
    ASSERT(st == ST_OK);
}

void session_begin_settings(struct session *s, const char *application_name)
{
    struct catalog *c = catalog_cache_last(s->db->cache); /* who asked for the login has read it */
    const struct object *role = c == NULL ? NULL : roles_find(c, NULL, s->user);
    const struct object *database = c == NULL ? NULL : catalog_object_by_id(c, s->database);
    char here[ROLE_SETTING_PREFIX_MAX];

    if (database != NULL && database->stores_bytes)
        settings_tell_byte_database(s->settings);
    if (c != NULL) {
        begin_with(s, c, CATALOG_THE_DATABASE, SETTING_FOR_ALL, role);
        s->is_operators_dump = is_operators_dump(s, c, role, application_name);
        begin_with(s, c, s->database, SETTING_PLAIN, role);
    }
    if (role != NULL) {
        begin_with(s, c, role->id, SETTING_PLAIN, role);
        begin_with(s, c, role->id, role_setting_prefix(s->database, here), role);
    }
    if (same_text(application_name, "pg_dump"))
        keep_dump_loadable(s);
    if (application_name != NULL && application_name[0] != '\0') {
        settings_name_program(s->settings, application_name);
        session_forget_default(s, "application_name");
    }
    catalog_unref(c);
}
