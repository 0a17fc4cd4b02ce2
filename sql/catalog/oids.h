/*
 * oids.h - the OIDs by which PostgreSQL clients know built-in objects, roles and user objects.
 */
#ifndef MRD_SQL_CATALOG_OIDS_H
#define MRD_SQL_CATALOG_OIDS_H

#include <stddef.h>
#include <stdint.h>

struct catalog;
struct index;
struct object;
struct table;

/* What PostgreSQL gives these numbers. */
enum {
    PG_OID_OWNER = 10, /* the first superuser */
    PG_OID_CATALOG = 11,
    PG_OID_INFO = 13000, /* information_schema; then its tables */
    PG_OID_PUBLIC = 2200,
    PG_OID_PUBLIC_OWNER = 6171, /* pg_database_owner */
    PG_OID_MONITOR = 3373,
    PG_OID_READ_ALL_STATS = 3375,
    PG_OID_SIGNAL_BACKEND = 4200,
    PG_OID_READ_ALL_DATA = 6181,
    PG_OID_WRITE_ALL_DATA = 6182,
    PG_OID_HEAP = 2,
    PG_OID_BTREE = 403,
    PG_OID_HASH = 405,
    PG_OID_GIN = 2742,
    PG_OID_GIST = 783,
    PG_OID_BRIN = 3580,
    PG_OID_INTERNAL = 12, /* languages */
    PG_OID_SQL = 14,
    PG_OID_PLPGSQL = 15,
    PG_OID_BUILTIN_TRIGGERS = 3751, /* plus an enum trigger_builtin */
    PG_OID_COLLATION_DEFAULT = 100,
    PG_OID_COLLATION_C = 950,
    PG_OID_TABLESPACE = 1663,
    PG_OID_CLASS = 1259, /* the tables of pg_catalog that others refer to */
    PG_OID_TYPE = 1247,
    PG_OID_PROC = 1255,
    PG_OID_NAMESPACE = 2615,
    PG_OID_CONSTRAINT = 2606,
    PG_OID_ATTRDEF = 2604,
    PG_OID_REWRITE = 2618,
    PG_OID_TRIGGER = 2620,
    PG_OID_POLICY = 3256,
    PG_OID_EXTENSION = 3079,
    PG_OID_PUBLICATION = 6104,
    PG_OID_ATTRIBUTE = 1249,
    PG_OID_AUTHID = 1260,
    PG_OID_DATABASES = 1262,
    PG_OID_TABLESPACES = 1213,
    PG_OID_AM = 2601,
    PG_OID_LANGUAGE = 2612,
    PG_OID_OPERATOR = 2617,
    PG_OID_COLLATION = 3456,
    PG_OID_FIRST_OBJECT = 16384, /* of a user; everything built in is below */
    PG_OID_FIRST_PART = 1 << 30  /* see pg_part_oid.c */
};

/* Roles: those that are there from the start have PostgreSQL's numbers. */
uint32_t pg_role_oid(uint32_t id);
uint32_t pg_role_id(int64_t oid); /* 0: it is none of a role */

/* Objects of users are known by their ids, above all that PostgreSQL has itself. */
uint32_t pg_oid(uint32_t id);
/* 0: it is none of a user's object. */
uint32_t pg_id(int64_t oid);

/* pg_part_oid.c: the oids of an object's parts. */
/* An index or a constraint, by its id in the table. */
uint32_t pg_part_oid(const struct catalog *c, const struct table *t, uint32_t id);
/* The default of t->columns[column]. */
uint32_t pg_default_oid(const struct catalog *c, const struct table *t, size_t column);
uint32_t pg_domain_check_oid(const struct catalog *c, const struct object *domain, size_t i);
/* Labels with large ids are numbered in the order of the calls; *io_n_large starts at 0. */
uint32_t pg_label_oid(const struct catalog *c, uint32_t type, uint32_t label, uint32_t *io_n_large);
/* The object in which to look for the part with this oid. Returns 0 or NULL if there is none. */
uint32_t pg_part_owner(const struct catalog *c, int64_t oid);
const struct table *pg_part_table(const struct catalog *c, int64_t oid);
const struct index *pg_index(const struct catalog *c, int64_t oid, const struct table **out_table);

#endif
