#include "sql/bind/bind_hstore.h"

#include "sql/bind/field_domains.h"
#include "sql/catalog/names.h"

/* The result of `row #= hstore` has the fields of the row, and must satisfy their domains. */
static enum status check_populated(struct binder *b, const struct bx *row, struct bx **io,
                                   struct err *err)
{
    (*io)->typmod = row->typmod;
    if (row->decl.domain != 0)
        return bind_to_domain(b, *io, &(struct named_type){.domain = row->decl.domain}, io, err);
    return type_is_composite(row->type) ? bind_inner_domains(b, io, err)
                                        : bind_shape_domains(b, io, err);
}

enum status bind_hstore_operator(struct binder *b, const char *op, struct bx *left,
                                 struct bx *right, int pos, struct bx **out, struct err *err)
{
    const struct func *f;
    enum status st;

    if (left == NULL) {
        TRY(oper_prefix_resolve(NULL, op, right->type, pos, &f, err));
        return bind_func_call(b, f, &right, 1, pos, out, err);
    }
    TRY(oper_resolve(NULL, op, left->type, right->type, pos, &f, err));
    TRY(bind_func_call(b, f, (struct bx *[]){left, right}, 2, pos, out, err));
    if (f->result == FUNC_ELEMENT && type_is_row(left->type))
        TRY(check_populated(b, left, out, err));
out:
    return st;
}
