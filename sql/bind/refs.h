/*
 * refs.h - the references of each object: what it needs, and what needs it.
 *
 * DROP, pg_depend, dumps and restores all read these lists. They are not stored. A list is derived
 * from a descriptor on first use, by binding its stored expressions, and stays with that descriptor
 * in all snapshots. Deriving runs no function, needs no session, and adds nothing to a use set.
 * See docs/internals/catalog.md.
 *
 * Threads: any. Results live as long as the snapshot.
 */
#ifndef MRD_SQL_BIND_REFS_H
#define MRD_SQL_BIND_REFS_H

#include "sql/catalog/catalog.h"

/* The part of an object that has a reference. `ref.at` is its position in the descriptor. */
enum ref_part {
    PART_OBJECT,     /* the object itself, such as a function's signature or a trigger */
    PART_QUERY,      /* of a view, a function or a policy */
    PART_COLUMN,     /* the type of a column or an attribute */
    PART_DEFAULT,    /* of a column or a domain */
    PART_GENERATED,  /* the expression of a generated column */
    PART_CONSTRAINT, /* a check or foreign key of a table, or a check of a domain */
    PART_INDEX,
    PART_KEY,       /* the partition key */
    PART_CONVERSION /* the USING clause of a table rewrite that is in progress */
};

/* How the target is named. */
enum ref_form {
    REF_OBJECT,     /* as a relation, a column, a schema, an extension, or a function to run */
    REF_TYPE,       /* as a declared type, or as the row type in NULL::relation */
    REF_FIELD,      /* as a column of that row type */
    REF_CAST,       /* as a type in an expression */
    REF_CALL,       /* as a function in an expression */
    REF_OID,        /* by a literal such as 't'::regclass */
    REF_TYPE_OID,   /* by a regtype literal */
    REF_INDEX_NAME, /* by a regclass literal that is stored as a name: see ref_index() */
};

enum ref_strength {
    REF_NORMAL, /* the target can be dropped only with CASCADE */
    REF_OWNER,  /* the part belongs to the target, and is silently dropped with it */
    REF_WEAK    /* an item of an array literal: it orders dumps, and DROP ignores it */
};

struct ref {
    enum ref_part part;
    uint32_t at;
    enum ref_form form;
    enum ref_strength strength;
    uint32_t id;      /* of the target, which may be gone; of an extension, its fixed id */
    uint32_t column;  /* its id, VIEW_NEEDS_KEY or VIEW_NEEDS_NAMES; 0: the whole target */
    bool array;       /* the array of the type is named */
    const char *name; /* REF_INDEX_NAME has this instead of `id` */
};

/* The references of one part are adjacent. */
struct refs {
    const struct ref *items;
    size_t n;
};

/* `o` is one of the snapshot's objects, not a copy. */
struct refs refs_of(const struct catalog *c, const struct object *o);
/* The same for a descriptor that is being changed. The result is in mem, and is not cached. */
struct refs refs_derive(const struct catalog *c, const struct object *o, struct arena *mem);
/* Calls `fn` for each stored text of `o` that can be bound, with what the binder noted in it. */
struct bind_uses;
typedef void (*refs_text_fn)(void *arg, const char *sql, const struct bind_uses *uses);
void refs_each_text(const struct catalog *c, const struct object *o, refs_text_fn fn, void *arg);
/* Returns how many stored texts of `o` cannot be bound. */
size_t refs_count_invalid(const struct catalog *c, const struct object *o);
struct refs refs_of_part(struct refs all, enum ref_part part, size_t at);
bool refs_include(struct refs all, uint32_t id, uint32_t column);
/* Do the expressions call a user's function, or cast to a domain, which runs its checks? */
bool refs_run_code(const struct catalog *c, struct refs all);

/* Returns the user's object that a value of regclass or a similar type names, or NULL. */
const struct object *ref_named_object(const struct catalog *c, const struct datum *v);
/* Returns the target; for an index, its table. NULL: it is gone, or is "public" without a row. */
const struct object *ref_target(const struct catalog *c, const struct object *from,
                                const struct ref *r);
/* Returns the index that the reference names, or NULL. */
const struct index *ref_index(const struct catalog *c, const struct object *from,
                              const struct ref *r);

struct ref_link {
    const struct object *from;
    const struct ref *ref;
    const struct ref_link *next;
};
/* Returns the references to an object, its columns and its indexes, those of the newest object
 * first. The first call for a snapshot takes a pass over its objects. */
const struct ref_link *refs_to(const struct catalog *c, uint32_t id);

#endif
