/*
 * field_domains.h - checks the fields of a record against the domains they are declared with.
 *
 * A record knows only the base types of its fields. These calls wrap *io in a BX_TYPMOD if a field
 * has a domain, and otherwise leave it as it is. Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_FIELD_DOMAINS_H
#define MRD_SQL_BIND_FIELD_DOMAINS_H

#include "sql/bind/bind_int.h"

/* bind_record.c: returns the record's field at position i. */
struct bx *bind_field_at(struct binder *b, struct bx *record, size_t i, int pos);
/* `types` has an entry for each field of the record's shape. */
enum status bind_field_domains(struct binder *b, const struct named_type *types, struct bx **io,
                               struct err *err) MRD_CHECKED;
/* The same for a row of `relation`, which may be NULL. */
enum status bind_row_domains(struct binder *b, const struct object *relation, struct bx **io,
                             struct err *err) MRD_CHECKED;
/* The same for a cast of `source`, whose fields are not checked again for their own domains. */
enum status bind_cast_domains(struct binder *b, const struct object *relation,
                              const struct bx *source, struct bx **io, struct err *err) MRD_CHECKED;
/* The same for a record whose shape declares the domains, as that of a temporary table does. */
enum status bind_shape_domains(struct binder *b, struct bx **io, struct err *err) MRD_CHECKED;
/* The same for a value of a named row type, or an array of one. */
enum status bind_inner_domains(struct binder *b, struct bx **io, struct err *err) MRD_CHECKED;
/* bind_rules.c: those checks as rules, for a type of which row_type_has_domain() is true. */
enum status bind_rules_of_fields(const struct bind_options *opts, enum sql_type type,
                                 const struct domain_rules **out, struct err *err) MRD_CHECKED;

/* Removes the checks that are NOT VALID, also from the domains of fields at any depth. The rules
 * must have been bound for the caller alone. */
void bind_omit_not_valid(const struct domain_rules *rules);

#endif
