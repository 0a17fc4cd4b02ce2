/*
 * ddl_ask.h - do rows that are there obey the constraints of their table?
 *
 * One asks row by row; foreign keys are looked up for many at once, at the latest by ask_end(). Under locks, or in a snapshot.
 * Thread: the caller's.
 */
#ifndef MRD_SQL_DDL_ASK_H
#define MRD_SQL_DDL_ASK_H

#include "sql/exec/exec_foreign.h"
#include "sql/exec/exec_rules.h"
#include "sql/expr/author.h"

/* The name under which a row outside its partition's bounds is reported. */
#define ASK_PARTITION_CONSTRAINT "partition constraint"

struct change;

struct ask_options {
    const struct catalog *catalog;
    const struct func_env *env;
    const struct guest_factory *guests; /* NULL: functions must be single expressions */
    struct txn *txn;
    enum txn_lock lock;
    size_t memory; /* budget */
    /* NOT VALID constraints are left out. */
    const struct table *table;
    bool partition_too;          /* rows must fit the table's partition bounds; it needs `broken` */
    const struct table *altered; /* as in foreign_env */
    const struct change *change; /* parents are as it has left them; or NULL */
    /* What is done with a row that breaks one; NULL: it is an error, as ALTER TABLE has it. row_key: of its primary key. */
    enum status (*broken)(void *arg, const struct constraint *k, struct bytes row_key,
                          struct err *err);
    void *arg;
};

/* The environment in which stored rows are checked against the expressions of a table. */
struct owner_env {
    struct func_env env; /* the caller's, perhaps with `owner` as its user */
    struct func_user owner;
};
/* The expressions are the code of the table's owner, and must not get the privileges of an operator
 * who validates them. A caller without the owner's privileges, such as a domain's owner, gains none. */
void owner_env_init(struct owner_env *o, const struct catalog *c, const struct table *t,
                    const struct func_env *caller);
/* Expressions are bound and evaluated between this and acting_end(). */
struct acting owner_env_enter(const struct owner_env *o) MRD_CHECKED;

struct ask {
    struct ask_options o;
    struct table table; /* with those constraints alone that are asked for */
    struct table_rules rules;
    struct owner_env as_owner;
    struct guest *guest;     /* NULL if the rules need none */
    struct run_pool pool;    /* its buffers alone */
    struct foreign *foreign; /* NULL: there are none */
    struct arena mem, note_mem, row_mem;
    size_t n_noted;
};

enum status ask_init(struct ask *a, const struct ask_options *o, struct err *err) MRD_CHECKED;
/* Returns what rules_apply_alone() needs for a->rules. */
struct rules_source ask_source(const struct ask *a);
enum status ask_row(struct ask *a, const struct datum *row, struct err *err) MRD_CHECKED;
enum status ask_end(struct ask *a, struct err *err) MRD_CHECKED;
void ask_fini(struct ask *a); /* after ask_init(), whatever it said */

/* Opens a guest for the role of `env` in the change's transaction, if the rules of `t` need one. */
enum status ddl_open_guest(const struct change *c, const struct table *t,
                           const struct table_rules *rules, const struct func_env *env,
                           struct guest **io, struct err *err) MRD_CHECKED;

/* ddl_rows.c: checks that each row of `child` has a parent by the foreign key `k`. Of `how`, only
 * `altered`, `change`, `broken` and `arg` are used. */
enum status ddl_ask_children(struct change *c, const struct table *child,
                             const struct constraint *k, struct ask_options how,
                             struct err *err) MRD_CHECKED;

#endif
