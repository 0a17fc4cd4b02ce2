/* pg_database, pg_am and their like: what is the same for everybody, or not there at all. */
#include "sql/catalog/collations.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/shared_names.h"
#include "sql/sysviews/pg_int.h"
#include "sql/types/cast.h"
#include "sql/types/ts_config.h"
#include "sql/types/type_name.h"
#include "sql/types/type_ops.h"

enum status pg_fill_nothing(const struct virtual_source *from, struct virtual_rows *out,
                            struct err *err)
{
    (void)from;
    (void)out;
    (void)err;
    return ST_OK;
}

/* Where and how */

PG_TABLE(database, PG_DATABASE);
PG_TABLE(tablespace, PG_TABLESPACE);
PG_TABLE(am, PG_AM);
PG_TABLE(collation, PG_COLLATION);
PG_TABLE(language, PG_LANGUAGE);

static void put_database(const struct virtual_source *from, struct virtual_rows *out, int64_t oid,
                         const char *name, const struct object *o)
{
    struct datum *row = PG_ROW(out, database);

    row[pg_database_oid].i = oid;
    row[pg_database_datname].s = bytes_str(shared_name_shown(from->catalog, name, out->mem));
    row[pg_database_datdba].i = pg_role_oid(o->owner);
    pg_put_acl(&row[pg_database_datacl], from, o, out->mem);
    row[pg_database_encoding].i = o->stores_bytes ? 0 : 6; /* SQL_ASCII or UTF8 */
    row[pg_database_datlocprovider].s = bytes_str("c");
    row[pg_database_datallowconn].b = !database_is_staged(o); /* or pg_dumpall would dump it */
    row[pg_database_datconnlimit].i = -1;
    row[pg_database_dattablespace].i = PG_OID_TABLESPACE;
    pg_put_text(&row[pg_database_datcollate], o->stores_bytes ? "C" : "C.UTF-8");
    pg_put_text(&row[pg_database_datctype], o->stores_bytes ? "C" : "C.UTF-8");
}

/* Code in a database that is being restored knows it by its final name. */
static const char *name_in_session(const struct virtual_source *from, const struct object *o)
{
    return database_is_staged(o) && from->env->database != NULL &&
                   strcmp(o->name, rights_database(from->catalog).name) == 0
               ? from->env->database
               : o->name;
}

static enum status fill_database(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    const struct catalog *c = from->catalog;
    struct object first = rights_database(c);

    (void)err;
    if (strcmp(first.name, CATALOG_DATABASE_NAME) != 0) { /* seen from another one */
        struct catalog *all = catalog_of_database((struct catalog *)(uintptr_t)c, 0);

        first = rights_database(all);
        catalog_unref(all); /* c keeps it */
    }
    put_database(from, out, PG_DATABASE, CATALOG_DATABASE_NAME, &first);
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *o = &c->objects[i];

        if (o->kind == OBJECT_DATABASE && o->id != CATALOG_THE_DATABASE)
            put_database(from, out, pg_oid(o->id), name_in_session(from, o), o);
    }
    return ST_OK;
}

static enum status fill_tablespace(const struct virtual_source *from, struct virtual_rows *out,
                                   struct err *err)
{
    struct datum *row = PG_ROW(out, tablespace);

    (void)from;
    (void)err;
    row[pg_tablespace_oid].i = PG_OID_TABLESPACE;
    row[pg_tablespace_spcname].s = bytes_str("pg_default");
    row[pg_tablespace_spcowner].i = PG_OID_OWNER;
    return ST_OK;
}

static enum status fill_am(const struct virtual_source *from, struct virtual_rows *out,
                           struct err *err)
{
    static const struct {
        int64_t oid;
        const char *name, *type;
    } methods[] = {{PG_OID_HEAP, "heap", "t"}, {PG_OID_BTREE, "btree", "i"},
                   {PG_OID_HASH, "hash", "i"}, {PG_OID_GIN, "gin", "i"},
                   {PG_OID_GIST, "gist", "i"}, {PG_OID_BRIN, "brin", "i"}};

    (void)from;
    (void)err;
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        struct datum *row = PG_ROW(out, am);

        row[pg_am_oid].i = methods[i].oid;
        row[pg_am_amname].s = bytes_str(methods[i].name);
        row[pg_am_amtype].s = bytes_str(methods[i].type);
    }
    return ST_OK;
}

static void put_collation(void *out, const struct named_collation *k)
{
    struct datum *row = PG_ROW((struct virtual_rows *)out, collation);
    const char *of_libc = k->def.by_icu ? NULL : k->def.locale;

    row[pg_collation_oid].i = k->id;
    row[pg_collation_collname].s = bytes_str(k->name);
    row[pg_collation_collnamespace].i =
        k->object != NULL ? pg_oid(k->object->schema) : PG_OID_CATALOG;
    row[pg_collation_collowner].i =
        k->object != NULL ? pg_role_oid(k->object->owner) : PG_OID_OWNER;
    row[pg_collation_collprovider].s = bytes_str(k->def.by_icu ? "i" : of_libc != NULL ? "c" : "d");
    row[pg_collation_collisdeterministic].b = k->def.deterministic;
    row[pg_collation_collencoding].i = -1;
    pg_put_text(&row[pg_collation_collcollate], of_libc);
    pg_put_text(&row[pg_collation_collctype], of_libc);
    pg_put_text(&row[pg_collation_colliculocale], k->def.by_icu ? k->def.locale : NULL);
    pg_put_text(&row[pg_collation_collversion], k->def.version[0] != '\0' ? k->def.version : NULL);
}

void pg_put_collation_names(const struct virtual_source *from, struct datum *cells, uint32_t id)
{
    struct named_collation k;

    if (collation_is_default(id) || !collation_by_id(from->catalog, id, &k))
        return;
    pg_put_text(&cells[0], from->env->database);
    pg_put_text(&cells[1], collation_schema_name(from->catalog, &k));
    pg_put_text(&cells[2], k.name);
}

static enum status fill_collation(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    (void)err;
    collation_each(from->catalog, put_collation, out);
    return ST_OK;
}

static enum status fill_language(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    struct datum *row = PG_ROW(out, language);

    (void)from;
    (void)err;
    row[pg_language_oid].i = PG_OID_INTERNAL;
    row[pg_language_lanname].s = bytes_str("internal");
    row[pg_language_lanowner].i = PG_OID_OWNER;
    row = PG_ROW(out, language);
    row[pg_language_oid].i = PG_OID_SQL;
    row[pg_language_lanname].s = bytes_str("sql");
    row[pg_language_lanowner].i = PG_OID_OWNER;
    row[pg_language_lanpltrusted].b = true;
    row = PG_ROW(out, language);
    row[pg_language_oid].i = PG_OID_PLPGSQL;
    row[pg_language_lanname].s = bytes_str("plpgsql");
    row[pg_language_lanispl].b = true;
    row[pg_language_lanowner].i = PG_OID_OWNER;
    row[pg_language_lanpltrusted].b = true;
    return ST_OK;
}

PG_TABLE(ts_parser, PG_TS_PARSER);
PG_TABLE(ts_config, PG_TS_CONFIG);

enum { DEFAULT_PARSER_OID = 3722 };

static enum status fill_ts_parser(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    struct datum *row = PG_ROW(out, ts_parser);

    (void)from, (void)err;
    row[pg_ts_parser_oid].i = DEFAULT_PARSER_OID;
    row[pg_ts_parser_prsname].s = bytes_str("default");
    row[pg_ts_parser_prsnamespace].i = PG_OID_CATALOG;
    return ST_OK;
}

static enum status fill_ts_config(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    (void)from, (void)err;
    for (size_t i = 0; ts_config_at(i) != 0; i++) {
        struct datum *row = PG_ROW(out, ts_config);

        row[pg_ts_config_oid].i = ts_config_at(i);
        row[pg_ts_config_cfgname].s = bytes_str(ts_config_name(ts_config_at(i)));
        row[pg_ts_config_cfgnamespace].i = PG_OID_CATALOG;
        row[pg_ts_config_cfgowner].i = PG_OID_OWNER;
        row[pg_ts_config_cfgparser].i = DEFAULT_PARSER_OID;
    }
    return ST_OK;
}

/* Casts */

PG_TABLE(cast, PG_CAST);

enum { FIRST_CAST_OID = 10400 };

static bool is_string_type(enum sql_type t)
{
    return t == TYPE_TEXT || t == TYPE_VARCHAR || t == TYPE_BPCHAR || t == TYPE_NAME;
}

/* Returns castcontext, or NULL for no cast. As in PostgreSQL, conversions that merely go through the
 * text of a value are not listed, and a type's cast to itself is that which applies its modifier. */
static const char *cast_context(enum sql_type from, enum sql_type to)
{
    bool has_own_text = from == TYPE_BOOL || from == TYPE_INET || from == TYPE_CIDR;

    if (from == to)
        return type_ops(to)->typmod_apply != NULL ? "i" : NULL;
    if (to == TYPE_BIT && (from == TYPE_INT4 || from == TYPE_INT8))
        return "e"; /* the binder does it, because it needs the length */
    if (cast_find(from, to, CAST_IMPLICIT) != NULL)
        return "i";
    if (is_string_type(to) && !is_string_type(from) &&
        (to == TYPE_NAME || (!has_own_text && from != TYPE_CHAR)))
        return NULL;
    if (cast_find(from, to, CAST_ASSIGNMENT) != NULL)
        return "a";
    return !is_string_type(from) && cast_find(from, to, CAST_EXPLICIT) != NULL ? "e" : NULL;
}

static bool has_listed_casts(enum sql_type t)
{
    return t != TYPE_RECORD && t != TYPE_ENUM && !type_is_of_extension(t);
}

static enum status fill_cast(const struct virtual_source *from, struct virtual_rows *out,
                             struct err *err)
{
    int64_t oid = FIRST_CAST_OID;

    (void)from, (void)err;
    for (enum sql_type source = TYPE_BOOL; source < TYPE_ARRAYS; source++) {
        for (enum sql_type to = TYPE_BOOL; has_listed_casts(source) && to < TYPE_ARRAYS; to++) {
            const char *context = has_listed_casts(to) ? cast_context(source, to) : NULL;
            const struct cast *cast = source != to ? cast_find(source, to, CAST_EXPLICIT) : NULL;
            struct datum *row;

            if (context == NULL)
                continue;
            row = PG_ROW(out, cast);
            row[pg_cast_oid].i = oid++;
            row[pg_cast_castsource].i = type_oid(source);
            row[pg_cast_casttarget].i = type_oid(to);
            row[pg_cast_castcontext].s = bytes_str(context);
            row[pg_cast_castmethod].s = bytes_str(cast != NULL && cast->relabel ? "b" : "f");
        }
    }
    return ST_OK;
}

/* What Meridian does not have */

PG_TABLE(statistic_ext, PG_STATISTIC_EXT);
PG_TABLE(foreign_table, PG_FOREIGN_TABLE);
PG_TABLE(foreign_server, PG_FOREIGN_SERVER);
PG_TABLE(foreign_data_wrapper, PG_FOREIGN_DATA_WRAPPER);
PG_TABLE(shdescription, PG_SHDESCRIPTION);
PG_TABLE(rules, PG_RULES);
PG_TABLE(conversion, PG_CONVERSION);
PG_TABLE(event_trigger, PG_EVENT_TRIGGER);
PG_TABLE(subscription, PG_SUBSCRIPTION);
PG_TABLE(user_mapping, PG_USER_MAPPING);
PG_TABLE(largeobject_metadata, PG_LARGEOBJECT_METADATA);
PG_TABLE(init_privs, PG_INIT_PRIVS);
PG_TABLE(ts_template, PG_TS_TEMPLATE);
PG_TABLE(ts_dict, PG_TS_DICT);
PG_TABLE(ts_config_map, PG_TS_CONFIG_MAP);
PG_TABLE(transform, PG_TRANSFORM);
PG_TABLE(amproc, PG_AMPROC);
PG_TABLE(shseclabel, PG_SHSECLABEL);
PG_TABLE(parameter_acl, PG_PARAMETER_ACL);
PG_TABLE(user_mappings, PG_USER_MAPPINGS);
PG_TABLE(subscription_rel, PG_SUBSCRIPTION_REL);
PG_TABLE(prepared_xacts, PG_PREPARED_XACTS);
PG_TABLE(stat_user_functions, PG_STAT_USER_FUNCTIONS); /* as with track_functions = none */

static const struct pg_table tables[] = {
    PG_ENTRY(PG_OID_DATABASES, 'r', database, fill_database),
    PG_ENTRY(PG_OID_TABLESPACES, 'r', tablespace, fill_tablespace),
    PG_ENTRY(PG_OID_AM, 'r', am, fill_am),
    PG_ENTRY(PG_OID_COLLATION, 'r', collation, fill_collation),
    PG_ENTRY(PG_OID_LANGUAGE, 'r', language, fill_language),
    PG_ENTRY(3381, 'r', statistic_ext, pg_fill_nothing),
    PG_ENTRY(3118, 'r', foreign_table, pg_fill_nothing),
    PG_ENTRY(1417, 'r', foreign_server, pg_fill_nothing),
    PG_ENTRY(2328, 'r', foreign_data_wrapper, pg_fill_nothing),
    PG_ENTRY(2396, 'r', shdescription, pg_fill_nothing),
    PG_ENTRY(12023, 'v', rules, pg_fill_nothing),
    PG_ENTRY(2605, 'r', cast, fill_cast),
    PG_ENTRY(2607, 'r', conversion, pg_fill_nothing),
    PG_ENTRY(3466, 'r', event_trigger, pg_fill_nothing),
    PG_ENTRY(6100, 'r', subscription, pg_fill_nothing),
    PG_ENTRY(1418, 'r', user_mapping, pg_fill_nothing),
    PG_ENTRY(2995, 'r', largeobject_metadata, pg_fill_nothing),
    PG_ENTRY(3394, 'r', init_privs, pg_fill_nothing),
    PG_ENTRY(3601, 'r', ts_parser, fill_ts_parser),
    PG_ENTRY(3764, 'r', ts_template, pg_fill_nothing),
    PG_ENTRY(3600, 'r', ts_dict, pg_fill_nothing),
    PG_ENTRY(3602, 'r', ts_config, fill_ts_config),
    PG_ENTRY(3603, 'r', ts_config_map, pg_fill_nothing),
    PG_ENTRY(3576, 'r', transform, pg_fill_nothing),
    PG_ENTRY(2603, 'r', amproc, pg_fill_nothing),
    PG_ENTRY(3592, 'r', shseclabel, pg_fill_nothing),
    PG_ENTRY(6243, 'r', parameter_acl, pg_fill_nothing),
    PG_ENTRY(12327, 'v', user_mappings, pg_fill_nothing),
    PG_ENTRY(6102, 'r', subscription_rel, pg_fill_nothing),
    PG_ENTRY(12090, 'v', prepared_xacts, pg_fill_nothing),
    PG_ENTRY(12275, 'v', stat_user_functions, pg_fill_nothing),
};
const struct pg_tables pg_fixed = {tables, sizeof tables / sizeof tables[0]};
