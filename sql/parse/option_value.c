#include "sql/parse/option_value.h"

#include "sql/reject.h"

enum status option_truth(const struct table_option *o, struct arena *mem, bool *out,
                         struct err *err)
{
    const struct expr *e = o->value;
    struct bytes text = bytes_str(e == NULL ? "on" : "");
    struct datum v;

    if (e != NULL && e->kind == EXPR_COLUMN && e->column.n_names == 1)
        text = bytes_str(e->column.names[0]);
    else if (e != NULL && e->kind == EXPR_CONST && !e->konst.value.null)
        text = datum_text(&e->konst.value, mem);
    if (datum_from_text(TYPE_BOOL, text, mem, &v, NULL) != ST_OK)
        return reject_at(err, o->name.pos, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "invalid value for boolean option \"%s\"", o->name.name);
    *out = v.b;
    return ST_OK;
}

enum status setting_truth(const struct set_stmt *set, struct arena *mem, bool *out, struct err *err)
{
    if (set->set != SET_VALUE) {
        *out = false;
        return ST_OK;
    }
    if (set->values.n != 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "SET %s takes only one argument", set->name);
    return option_truth(&(struct table_option){{.name = set->name}, set->values.items[0]}, mem, out,
                        err);
}
