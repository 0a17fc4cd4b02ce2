/*
 * publication.h - which tables logical replication sends, and what identifies their rows.
 *
 * A publication lists tables and schemas by id. Ids are never reused, so dropping a member does not
 * touch the list, and readers skip it. Pure functions over a snapshot.
 */
#ifndef MRD_SQL_CATALOG_PUBLICATION_H
#define MRD_SQL_CATALOG_PUBLICATION_H

#include "sql/catalog/catalog.h"

enum {
    PUBLICATION_MEMBERS_MAX = 10000,
    CHANGES_HISTORY_S = 24 * 3600 /* what a table gets when its changes are turned on */
};

/* The id of the primary index that the last rewrite outside a transaction block has made is stored
 * as the comment of index 0, which no table has. It is not shown, and is dropped with the table. */
#define LONE_REWRITE_OBJECT "i0"

/* The numbers are stored. */
enum publish_action {
    PUBLISH_INSERT = 1,
    PUBLISH_UPDATE = 2,
    PUBLISH_DELETE = 4,
    PUBLISH_TRUNCATE = 8,
    PUBLISH_ALL = 15
};

struct publication {
    uint32_t database; /* id */
    unsigned actions;  /* enum publish_action */
    bool all_tables;
    bool via_root;           /* only shown: there are no partitioned tables */
    const uint32_t *members; /* ids of tables and schemas, ascending */
    size_t n_members;
};

/* Publications by name, as a consumer asks for them. */
struct publication_names {
    uint32_t database;
    const char *const *items;
    size_t n;
    const uint32_t *ids; /* what they are today, for catalogs from before a rename; or NULL */
};

/* Returns the name of the action with bit number i; NULL after the last. */
const char *publish_action_name(unsigned i);

/* Returns the publications of all databases that the catalog shows, in order of name. */
const struct object *const *catalog_publications(const struct catalog *c, size_t *out_n);
/* Returns NULL if the database has no publication of this name. */
const struct object *catalog_publication(const struct catalog *c, uint32_t database,
                                         const char *name);
enum status publication_missing(const char *name, struct err *err); /* raises 42704 */

/* False for temporary tables, and for those that a restore is still loading. */
bool table_is_publishable(const struct catalog *c, const struct table *t);
bool publication_lists(const struct publication *p, uint32_t id);
/* True if the member still exists, and is a table or a schema as `kind` says. */
bool publication_member_is(const struct catalog *c, uint32_t id, enum object_kind kind);
bool publication_includes(const struct catalog *c, const struct publication *p,
                          const struct table *t);
/* True if a publication of the database includes the table. 0 stands for the only database of a
 * session's catalog. */
bool table_is_published(const struct catalog *c, const struct table *t, uint32_t database);
/* Returns the union of the actions that these publications publish of the table. */
unsigned publications_actions(const struct catalog *c, const struct publication_names *names,
                              const struct table *t);
/* The same for a table that is known to be in their database. The catalog need not have it. */
unsigned publications_own_actions(const struct catalog *c, const struct publication_names *names,
                                  const struct table *t);

/* Returns the index of REPLICA IDENTITY USING INDEX, whether or not it can serve; or NULL. */
const struct index *table_declared_identity(const struct table *t);
/* Returns the index whose columns identify an old row; NULL if the whole row has to. */
const struct index *table_identity_index(const struct table *t);
/* 55000 if the table publishes one of these updates or deletes, and no subscriber could find the
 * row. */
enum status publication_check_identity(const struct catalog *c, const struct table *t,
                                       unsigned actions, struct err *err) MRD_CHECKED;
char replica_identity_letter(enum replica_identity kind); /* as in pg_class.relreplident */
/* True if the table's rows come from a rewrite whose transaction did nothing else. */
bool table_had_lone_rewrite(const struct catalog *c, const struct table *t);
/* False if the table has no history option, or only the one that a publication implies. */
bool table_declares_history(const struct table *t);

#endif
