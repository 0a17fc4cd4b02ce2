/* The views of information_schema that follow from pg_catalog, or from its other views. */
#include "sql/sysviews/pg_derived.h"

/* clang-format off */

/* Columns */

#define IN_CATALOG(C, prefix, schema, name) \
    C(prefix##_catalog, NAME, "current_database()") C(prefix##_schema, NAME, schema) \
    C(prefix##_name, NAME, name)
#define SAME_NAMES(C, prefix) \
    C(prefix##_catalog, NAME, NULL) C(prefix##_schema, NAME, NULL) C(prefix##_name, NAME, NULL)
#define NO_NAMES(C, prefix) \
    C(prefix##_catalog, NAME, "NULL") C(prefix##_schema, NAME, "NULL") \
    C(prefix##_name, NAME, "NULL")

#define SCHEMA(oid)     "(SELECT nspname FROM pg_catalog.pg_namespace WHERE oid = " oid ")"
#define OWNS(role)      "pg_has_role(" role ", 'USAGE')"
#define SPECIFIC(alias) "(" alias ".proname || '_' || " alias ".oid)"
#define RELATION(C, prefix) IN_CATALOG(C, prefix, SCHEMA("c.relnamespace"), "c.relname")
#define ROUTINE(C) \
    IN_CATALOG(C, specific, SCHEMA("p.pronamespace"), SPECIFIC("p")) \
    IN_CATALOG(C, routine, SCHEMA("p.pronamespace"), "p.proname")

/* The description of type t with the modifier m, and of the collation co. */
#define DATA_TYPE(C) \
    C(data_type, VARCHAR, "CASE WHEN t.typelem <> 0 AND t.typlen = -1 THEN 'ARRAY'" \
      " WHEN t.typnamespace = 11 THEN format_type(t.oid, NULL) ELSE 'USER-DEFINED' END")
#define MEASURE(fn, m) \
    "information_schema._pg_" fn "(coalesce(nullif(t.typbasetype, 0), t.oid), " m ")"
#define MEASURES(C, m) \
    C(character_maximum_length, INT4, MEASURE("char_max_length", m)) \
    C(character_octet_length, INT4, MEASURE("char_octet_length", m)) \
    NO_NAMES(C, character_set) COLLATION(C) \
    C(numeric_precision, INT4, MEASURE("numeric_precision", m)) \
    C(numeric_precision_radix, INT4, MEASURE("numeric_precision_radix", m)) \
    C(numeric_scale, INT4, MEASURE("numeric_scale", m)) \
    C(datetime_precision, INT4, MEASURE("datetime_precision", m)) \
    C(interval_type, VARCHAR, MEASURE("interval_type", m)) C(interval_precision, INT4, "NULL")
#define COLLATION(C) \
    C(collation_catalog, NAME, "CASE WHEN co.oid IS NOT NULL THEN current_database() END") \
    C(collation_schema, NAME, SCHEMA("co.collnamespace")) C(collation_name, NAME, "co.collname")
#define JOIN_COLLATION(oid) \
    " LEFT JOIN pg_catalog.pg_collation co ON co.oid = " oid " AND co.oid <> 100"
#define NO_MEASURES(C, collation) \
    C(character_maximum_length, INT4, "NULL") C(character_octet_length, INT4, "NULL") \
    NO_NAMES(C, character_set) collation C(numeric_precision, INT4, "NULL") \
    C(numeric_precision_radix, INT4, "NULL") C(numeric_scale, INT4, "NULL") \
    C(datetime_precision, INT4, "NULL") C(interval_type, VARCHAR, "NULL") \
    C(interval_precision, INT4, "NULL")

/* Types */

#define ATTRIBUTES(C) \
    RELATION(C, udt) C(attribute_name, NAME, "a.attname") C(ordinal_position, INT4, "a.attnum") \
    C(attribute_default, VARCHAR, "NULL") \
    C(is_nullable, VARCHAR, "CASE WHEN t.typnotnull THEN 'NO' ELSE 'YES' END") DATA_TYPE(C) \
    MEASURES(C, "CASE t.typtype WHEN 'd' THEN t.typtypmod ELSE a.atttypmod END") \
    IN_CATALOG(C, attribute_udt, SCHEMA("t.typnamespace"), "t.typname") NO_NAMES(C, scope) \
    C(maximum_cardinality, INT4, "NULL") C(dtd_identifier, NAME, "a.attnum::text") \
    C(is_derived_reference_attribute, VARCHAR, "'NO'")
DERIVED(attributes, ATTRIBUTES,
    "FROM pg_catalog.pg_class c JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid"
    " JOIN pg_catalog.pg_type t ON t.oid = a.atttypid" JOIN_COLLATION("a.attcollation")
    " WHERE c.relkind = 'c' AND (" OWNS("c.relowner")
    " OR has_type_privilege(c.reltype, 'USAGE'))");

#define USER_DEFINED_TYPES(C) \
    RELATION(C, user_defined_type) C(user_defined_type_category, VARCHAR, "'STRUCTURED'") \
    C(is_instantiable, VARCHAR, "'YES'") C(is_final, VARCHAR, "NULL") \
    C(ordering_form, VARCHAR, "NULL") C(ordering_category, VARCHAR, "NULL") \
    NO_NAMES(C, ordering_routine) C(reference_type, VARCHAR, "NULL") C(data_type, VARCHAR, "NULL") \
    NO_MEASURES(C, NO_NAMES(C, collation)) C(source_dtd_identifier, NAME, "NULL") \
    C(ref_dtd_identifier, NAME, "NULL")
DERIVED(user_defined_types, USER_DEFINED_TYPES,
    "FROM pg_catalog.pg_class c"
    " WHERE c.relkind = 'c' AND (" OWNS("c.relowner")
    " OR has_type_privilege(c.reltype, 'USAGE'))");

/* Each use of a type that the reader may see, with the names of that type. */
#define TYPE_USES \
    "(SELECT udt_schema, udt_name, 'USER-DEFINED TYPE', dtd_identifier, attribute_udt_schema," \
    "  attribute_udt_name, collation_schema, collation_name FROM information_schema.attributes" \
    " UNION ALL SELECT table_schema, table_name, 'TABLE', dtd_identifier," \
    "  coalesce(domain_schema, udt_schema), coalesce(domain_name, udt_name), collation_schema," \
    "  collation_name FROM information_schema.columns" \
    " UNION ALL SELECT domain_schema, domain_name, 'DOMAIN', dtd_identifier, udt_schema," \
    " udt_name," \
    "  collation_schema, collation_name FROM information_schema.domains" \
    " UNION ALL SELECT specific_schema, specific_name, 'ROUTINE', dtd_identifier, udt_schema," \
    "  udt_name, NULL, NULL FROM information_schema.parameters" \
    " UNION ALL SELECT specific_schema, specific_name, 'ROUTINE', dtd_identifier," \
    " type_udt_schema," \
    "  type_udt_name, NULL, NULL FROM information_schema.routines" \
    ") u (object_schema, object_name, object_type, id, type_schema, type_name, collation_schema," \
    " collation_name)"
#define TYPE_USER(C) IN_CATALOG(C, object, NULL, NULL) C(object_type, VARCHAR, NULL)

#define DATA_TYPE_PRIVILEGES(C) TYPE_USER(C) C(dtd_identifier, NAME, "u.id")
DERIVED(data_type_privileges, DATA_TYPE_PRIVILEGES, "FROM " TYPE_USES);

#define ELEMENT_COLLATION(C) \
    C(collation_catalog, NAME, "CASE WHEN u.collation_name IS NOT NULL" \
    " THEN current_database() END") \
    C(collation_schema, NAME, NULL) C(collation_name, NAME, NULL)
#define ELEMENT_TYPES(C) \
    TYPE_USER(C) C(collection_type_identifier, NAME, "u.id") \
    C(data_type, VARCHAR, \
      "CASE t.typnamespace WHEN 11 THEN format_type(t.oid, NULL) ELSE 'USER-DEFINED' END") \
    NO_MEASURES(C, ELEMENT_COLLATION(C)) C(domain_default, VARCHAR, "NULL") \
    IN_CATALOG(C, udt, "n.nspname", "t.typname") NO_NAMES(C, scope) \
    C(maximum_cardinality, INT4, "NULL") C(dtd_identifier, NAME, "'a' || u.id")
DERIVED(element_types, ELEMENT_TYPES,
    "FROM " TYPE_USES " JOIN pg_catalog.pg_namespace n ON n.nspname = u.type_schema"
    " JOIN pg_catalog.pg_type a ON a.typname = u.type_name AND a.typnamespace = n.oid"
    " JOIN pg_catalog.pg_type t ON t.oid = a.typelem");

#define COLUMNS_OF_TYPES \
    "FROM pg_catalog.pg_class c JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid" \
    " JOIN pg_catalog.pg_type t ON t.oid = a.atttypid" \
    " JOIN pg_catalog.pg_type b ON b.oid = coalesce(nullif(t.typbasetype, 0), t.oid)" \
    " WHERE c.relkind IN ('r', 'v', 'p') AND "

#define COLUMN_DOMAIN_USAGE(C) \
    IN_CATALOG(C, domain, SCHEMA("t.typnamespace"), "t.typname") RELATION(C, table) \
    C(column_name, NAME, "a.attname")
DERIVED(column_domain_usage, COLUMN_DOMAIN_USAGE,
    COLUMNS_OF_TYPES "t.typtype = 'd' AND " OWNS("t.typowner"));

#define COLUMN_UDT_USAGE(C) \
    IN_CATALOG(C, udt, SCHEMA("b.typnamespace"), "b.typname") RELATION(C, table) \
    C(column_name, NAME, "a.attname")
DERIVED(column_udt_usage, COLUMN_UDT_USAGE, COLUMNS_OF_TYPES OWNS("b.typowner"));

#define DOMAIN_UDT_USAGE(C) \
    IN_CATALOG(C, udt, SCHEMA("b.typnamespace"), "b.typname") \
    IN_CATALOG(C, domain, SCHEMA("t.typnamespace"), "t.typname")
DERIVED(domain_udt_usage, DOMAIN_UDT_USAGE,
    "FROM pg_catalog.pg_type t JOIN pg_catalog.pg_type b ON b.oid = t.typbasetype"
    " WHERE " OWNS("b.typowner"));

/* Character sets and collations */

#define CHARACTER_SET(C) \
    C(character_set_catalog, NAME, "NULL") C(character_set_schema, NAME, "NULL") \
    C(character_set_name, NAME, "getdatabaseencoding()")
#define CHARACTER_SETS(C) \
    CHARACTER_SET(C) \
    C(character_repertoire, NAME, \
      "CASE getdatabaseencoding() WHEN 'UTF8' THEN 'UCS' ELSE getdatabaseencoding() END") \
    C(form_of_use, NAME, "getdatabaseencoding()") \
    IN_CATALOG(C, default_collate, "'pg_catalog'", "'default'")
DERIVED(character_sets, CHARACTER_SETS, "");

#define A_COLLATION(C) IN_CATALOG(C, collation, SCHEMA("co.collnamespace"), "co.collname")
#define COLLATIONS(C)  A_COLLATION(C) C(pad_attribute, VARCHAR, "'NO PAD'")
DERIVED(collations, COLLATIONS, "FROM pg_catalog.pg_collation co");

#define APPLICABILITY(C) A_COLLATION(C) CHARACTER_SET(C)
DERIVED(collation_character_set_applicability, APPLICABILITY, "FROM pg_catalog.pg_collation co");

/* What objects use. The reader must own the object that is used. */

#define USES(class, oid, used_class) \
    " JOIN (SELECT DISTINCT objid, refobjid FROM pg_catalog.pg_depend WHERE classid = " class \
    " AND refclassid = " used_class " AND deptype = 'n') d ON d.objid = " oid
#define USES_ROUTINE(class, oid) \
    USES(class, oid, "1255") " JOIN pg_catalog.pg_proc f ON f.oid = d.refobjid AND " \
    OWNS("f.proowner")
#define USED_ROUTINE(C, prefix) IN_CATALOG(C, prefix, SCHEMA("f.pronamespace"), SPECIFIC("f"))
#define ROUTINE_USES_RELATION(kinds) \
    "FROM pg_catalog.pg_proc p" USES("1255", "p.oid", "1259") " JOIN pg_catalog.pg_class c" \
    " ON c.oid = d.refobjid WHERE c.relkind IN (" kinds ") AND " OWNS("c.relowner")

#define CHECK_ROUTINES(C) \
    IN_CATALOG(C, constraint, SCHEMA("k.connamespace"), "k.conname") USED_ROUTINE(C, specific)
DERIVED(check_constraint_routine_usage, CHECK_ROUTINES,
    "FROM pg_catalog.pg_constraint k" USES_ROUTINE("2606", "k.oid") " WHERE k.contype = 'c'");

#define VIEW_ROUTINES(C) RELATION(C, table) USED_ROUTINE(C, specific)
DERIVED(view_routine_usage, VIEW_ROUTINES,
    "FROM pg_catalog.pg_class c JOIN pg_catalog.pg_rewrite r ON r.ev_class = c.oid"
    USES_ROUTINE("2618", "r.oid") " WHERE c.relkind = 'v'");

#define ROUTINE_ROUTINES(C) \
    IN_CATALOG(C, specific, SCHEMA("p.pronamespace"), SPECIFIC("p")) USED_ROUTINE(C, routine)
DERIVED(routine_routine_usage, ROUTINE_ROUTINES,
    "FROM pg_catalog.pg_proc p" USES_ROUTINE("1255", "p.oid") " WHERE p.prokind IN ('f', 'p')");

#define ROUTINE_TABLES(C) ROUTINE(C) RELATION(C, table)
DERIVED(routine_table_usage, ROUTINE_TABLES, ROUTINE_USES_RELATION("'r', 'v', 'p'"));

#define ROUTINE_SEQUENCES(C) ROUTINE(C) RELATION(C, sequence)
DERIVED(routine_sequence_usage, ROUTINE_SEQUENCES, ROUTINE_USES_RELATION("'S'"));

#define JOIN_USED_COLUMN \
    " JOIN pg_catalog.pg_class c ON d.refclassid = 1259 AND c.oid = d.refobjid" \
    " JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND a.attnum = d.refobjsubid"

#define ROUTINE_COLUMNS(C) ROUTINE(C) RELATION(C, table) C(column_name, NAME, "a.attname")
DERIVED(routine_column_usage, ROUTINE_COLUMNS,
    "FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_depend d ON d.classid = 1255 AND d.objid = p.oid"
    JOIN_USED_COLUMN " WHERE c.relkind IN ('r', 'v', 'p') AND " OWNS("c.relowner"));

#define COLUMN_COLUMNS(C) \
    RELATION(C, table) C(column_name, NAME, "a.attname") C(dependent_column, NAME, "g.attname")
DERIVED(column_column_usage, COLUMN_COLUMNS,
    "FROM pg_catalog.pg_attrdef e JOIN pg_catalog.pg_depend d ON d.classid = 2604"
    " AND d.objid = e.oid"
    JOIN_USED_COLUMN " JOIN pg_catalog.pg_attribute g ON g.attrelid = e.adrelid"
    " AND g.attnum = e.adnum"
    " WHERE c.oid = e.adrelid AND a.attnum <> g.attnum AND g.attgenerated = 's' AND "
    OWNS("c.relowner"));

#define TRIGGERED_COLUMNS(C) \
    IN_CATALOG(C, trigger, SCHEMA("c.relnamespace"), "g.tgname") \
    C(event_object_catalog, NAME, "current_database()") \
    C(event_object_schema, NAME, SCHEMA("c.relnamespace")) \
    C(event_object_table, NAME, "c.relname") \
    C(event_object_column, NAME, "a.attname")
DERIVED(triggered_update_columns, TRIGGERED_COLUMNS,
    "FROM pg_catalog.pg_trigger g JOIN pg_catalog.pg_class c ON c.oid = g.tgrelid"
    " JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND a.attnum = ANY (g.tgattr::int2[])"
    " WHERE NOT g.tgisinternal AND (" OWNS("c.relowner")
    " OR has_column_privilege(c.oid, a.attnum, 'INSERT, UPDATE, REFERENCES'))");

/* Privileges */

#define GRANT_HEAD(C) C(grantor, NAME, NULL) C(grantee, NAME, NULL)
#define GRANT_TAIL(C) C(privilege_type, VARCHAR, NULL) C(is_grantable, VARCHAR, NULL)
/* The USAGE privileges on `objects`, which have a schema, a name, a kind, an owner and a list. */
#define USAGE_GRANTS(objects) \
    "FROM (SELECT pg_get_userbyid(x.grantor) AS grantor," \
    " CASE x.grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(x.grantee) END AS grantee," \
    " " SCHEMA("o.namespace") " AS object_schema, o.name AS object_name, o.kind AS object_type," \
    " x.privilege_type, CASE WHEN x.is_grantable OR (x.grantee <> 0 AND pg_has_role(x.grantee," \
    " o.owner, 'USAGE')) THEN 'YES' ELSE 'NO' END AS is_grantable" \
    " FROM (" objects ") o (namespace, name, kind, owner, acl), aclexplode(o.acl) x" \
    " WHERE x.privilege_type = 'USAGE' AND CASE x.grantee WHEN 0 THEN true" \
    " ELSE " OWNS("x.grantee") " OR " OWNS("x.grantor") " END) g"
#define TYPES_OF_KIND(name, letter) \
    "SELECT typnamespace, typname, '" name "', typowner, coalesce(typacl, acldefault('T'," \
    " typowner))" \
    " FROM pg_catalog.pg_type WHERE typtype = '" letter "'"
#define OF_ENABLED_ROLES(view) \
    "FROM information_schema." view \
    " WHERE grantor IN (SELECT role_name FROM information_schema.enabled_roles)" \
    " OR grantee IN (SELECT role_name FROM information_schema.enabled_roles)"

#define USAGE_PRIVILEGES(C) \
    GRANT_HEAD(C) IN_CATALOG(C, object, NULL, NULL) C(object_type, VARCHAR, NULL) GRANT_TAIL(C)
DERIVED(usage_privileges, USAGE_PRIVILEGES, USAGE_GRANTS(TYPES_OF_KIND("DOMAIN", "d")
    " UNION ALL SELECT relnamespace, relname, 'SEQUENCE', relowner,"
    "  coalesce(relacl, acldefault('s', relowner)) FROM pg_catalog.pg_class WHERE relkind = 'S'"
    " UNION ALL SELECT collnamespace, collname, 'COLLATION', collowner,"
    "  ARRAY[(acldefault('T', collowner))[1]] FROM pg_catalog.pg_collation"));
DERIVED(role_usage_grants, USAGE_PRIVILEGES, OF_ENABLED_ROLES("usage_privileges"));

#define UDT_PRIVILEGES(C) \
    GRANT_HEAD(C) IN_CATALOG(C, udt, "object_schema", "object_name") \
    C(privilege_type, VARCHAR, "'TYPE USAGE'") C(is_grantable, VARCHAR, NULL)
DERIVED(udt_privileges, UDT_PRIVILEGES, USAGE_GRANTS(TYPES_OF_KIND("TYPE", "c")));

#define ROLE_UDT_GRANTS(C) GRANT_HEAD(C) SAME_NAMES(C, udt) GRANT_TAIL(C)
DERIVED(role_udt_grants, ROLE_UDT_GRANTS, OF_ENABLED_ROLES("udt_privileges"));

#define ROLE_ROUTINE_GRANTS(C) \
    GRANT_HEAD(C) SAME_NAMES(C, specific) SAME_NAMES(C, routine) GRANT_TAIL(C)
DERIVED(role_routine_grants, ROLE_ROUTINE_GRANTS, OF_ENABLED_ROLES("routine_privileges"));

#define ADMINISTRABLE(C) \
    C(grantee, NAME, NULL) C(role_name, NAME, NULL) C(is_grantable, VARCHAR, NULL)
DERIVED(administrable_role_authorizations, ADMINISTRABLE,
    "FROM information_schema.applicable_roles WHERE is_grantable = 'YES'");

/* The implementation, by the numbers of the standard's call-level interface */

#define CATALOG_NAME(C) C(catalog_name, NAME, "current_database()")
DERIVED(information_schema_catalog_name, CATALOG_NAME, "");

#define IMPLEMENTATION(C) \
    C(implementation_info_id, VARCHAR, "id") C(implementation_info_name, VARCHAR, "name") \
    C(integer_value, INT4, "number") C(character_value, VARCHAR, "words") \
    C(comments, VARCHAR, "NULL")
DERIVED(sql_implementation_info, IMPLEMENTATION,
    "FROM (VALUES (17, 'DBMS NAME', NULL, 'PostgreSQL'), (18, 'DBMS VERSION', NULL, '15.00.0000'),"
    " (23, 'CURSOR COMMIT BEHAVIOR', 1, NULL), (26, 'DEFAULT TRANSACTION ISOLATION', 8, NULL),"
    " (28, 'IDENTIFIER CASE', 3, NULL), (46, 'TRANSACTION CAPABLE', 2, NULL),"
    " (85, 'NULL COLLATION', 0, NULL), (10003, 'CATALOG NAME', NULL, 'Y')) v"
    " (id, name, number, words)");

#define SIZING(C) \
    C(sizing_id, INT4, "id") C(sizing_name, VARCHAR, "'MAXIMUM ' || name") \
    C(supported_value, INT4, "number") C(comments, VARCHAR, "NULL")
DERIVED(sql_sizing, SIZING,
    "FROM (VALUES (30, 'COLUMN NAME LENGTH', 63), (31, 'CURSOR NAME LENGTH', 63),"
    " (32, 'SCHEMA NAME LENGTH', 63), (34, 'CATALOG NAME LENGTH', 63),"
    " (35, 'TABLE NAME LENGTH', 63),"
    " (100, 'COLUMNS IN SELECT', 1664), (101, 'COLUMNS IN TABLE', 1600),"
    " (107, 'USER NAME LENGTH', 63),"
    " (10005, 'IDENTIFIER LENGTH', 63)) v (id, name, number)");

/* clang-format on */

#define VIEW(number, name)  DERIVED_ENTRY(number, 'v', "information_schema", #name, name)
#define TABLE(number, name) DERIVED_ENTRY(number, 'r', "information_schema", #name, name)

static const struct pg_table tables[] = {
    VIEW(13030, administrable_role_authorizations),
    VIEW(13031, attributes),
    VIEW(13032, character_sets),
    VIEW(13033, check_constraint_routine_usage),
    VIEW(13034, collation_character_set_applicability),
    VIEW(13035, collations),
    VIEW(13036, column_column_usage),
    VIEW(13037, column_domain_usage),
    VIEW(13038, column_udt_usage),
    VIEW(13039, data_type_privileges),
    VIEW(13040, domain_udt_usage),
    VIEW(13041, element_types),
    VIEW(13042, information_schema_catalog_name),
    VIEW(13043, role_routine_grants),
    VIEW(13044, role_udt_grants),
    VIEW(13045, role_usage_grants),
    VIEW(13046, routine_column_usage),
    VIEW(13047, routine_routine_usage),
    VIEW(13048, routine_sequence_usage),
    VIEW(13049, routine_table_usage),
    TABLE(13050, sql_implementation_info),
    TABLE(13051, sql_sizing),
    VIEW(13052, triggered_update_columns),
    VIEW(13053, udt_privileges),
    VIEW(13054, usage_privileges),
    VIEW(13055, user_defined_types),
    VIEW(13056, view_routine_usage),
};
const struct pg_tables info_derived = {tables, sizeof tables / sizeof tables[0]};
