/*
 * literal_pin.h - the settings and the time under which a prepared statement has read its literals.
 *
 * PostgreSQL reads '01/02/2020' or 'now' when it prepares a statement, and again only after
 * search_path or one of the statement's relations has changed. Here every plan binds the statement
 * anew, so the later ones are given the environment of the first. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_LITERAL_PIN_H
#define MRD_SQL_SESSION_LITERAL_PIN_H

#include "sql/session/session_int.h"

/* Pins the session's current settings and time. */
struct literal_pin *literal_pin_new(const struct session *s);
void literal_pin_free(struct literal_pin *pin); /* NULL is fine */

/* Call it before p, which has a pin, loses its plan for one with this catalog. Returns false, and
 * drops the pin, if the literals are to be read again. Otherwise *out is what reads them. */
bool literal_pin_use(const struct session *s, struct prepared *p, const struct catalog *catalog,
                     struct func_env *out);
/* Gives the pin of a statement to its private copy, which has no plan yet. */
void literal_pin_share(const struct prepared *from, struct prepared *copy);

#endif
