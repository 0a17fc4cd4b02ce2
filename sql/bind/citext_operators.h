/*
 * citext_operators.h - names the schema of the operators of citext in a query that is printed.
 *
 * PostgreSQL silently takes those of text where that schema is not on the search path, as while it
 * loads a dump. It refuses the same forms on hstore, and the operators of pg_trgm, so they are
 * changed too.
 * Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_CITEXT_OPERATORS_H
#define MRD_SQL_BIND_CITEXT_OPERATORS_H

#include "sql/bind/bind.h"

/* Changes the tree of the query. Returns false if the schema is on the path, or the query has no
 * such operator. */
bool citext_qualify(const struct catalog *c, const struct func_env *env, struct stmt *query,
                    struct arena *mem);

/*
 * Some forms compare without an operator that could be given a schema: USING, CASE x WHEN, NULLIF,
 * IS DISTINCT FROM and rows. A dump gets equivalent ones, which evaluate their operands as often.
 */

/* Returns the value for bind_uses.citext, or NULL unless the session makes a dump that needs it. */
struct citext_notes *citext_notes_for_dump(const struct bind_options *opts,
                                           const struct search_path *path);
/* Changes those forms in the tree that has been bound with the notes, which may be NULL. With
 * `operators`, it also does the work of citext_qualify(). */
void citext_respell(struct citext_notes *q, bool operators);
/* The same for a tree that is one expression. Returns its new text, or NULL if it stays. */
const char *citext_respell_expr(struct citext_notes *q);

/* For the binder. `bound` is what `e` has just become, and `j` what the join has. */
void citext_note(struct citext_notes *q, const struct expr *e, const struct bx *bound);
void citext_note_join(struct citext_notes *q, const struct from_item *item, const struct jtree *j);
/* The join's alias, or with `of_using` that of its USING, shows `value` under `name`. `shown` is
 * the copy that this name is bound to. */
void citext_note_alias(struct citext_notes *q, const struct from_item *join, bool of_using,
                       const char *name, const struct bx *value, struct bx *shown);
void citext_note_targets(struct citext_notes *q, const struct target_list *targets);

#endif
