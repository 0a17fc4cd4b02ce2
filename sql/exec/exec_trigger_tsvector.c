/* The built-in trigger functions tsvector_update_trigger() and tsvector_update_trigger_column(). */
#include "base/memory_guard.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_trigger.h"
#include "sql/textsearch/words.h"
#include "sql/types/ts_config.h"

enum { ARG_TARGET, ARG_CONFIG, ARG_FIRST_TEXT };

struct update {
    const struct trigger_target *target;
    const struct trigger *trigger;
    bool inserts;
    struct datum *row;
    struct ts_context context;
};

/* Finds the column that an argument names. A text may also be a varchar or a citext. */
static enum status find_column(const struct update *u, size_t arg, enum sql_type type, int *out)
{
    const struct table *t = u->target->triggers->table;
    const char *name = u->trigger->args[arg];
    enum sql_type has;

    *out = table_column(t, name);
    if (*out < 0)
        return err_set(u->context.err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                       "column \"%s\" does not exist", name);
    has = t->columns[*out].type;
    if (has == type || (type == TYPE_TEXT && (has == TYPE_VARCHAR || has == TYPE_CITEXT)))
        return ST_OK;
    return err_set(u->context.err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                   "column \"%s\" is not of type %s", name, type_info(type)->name);
}

static enum status find_config(struct update *u)
{
    const char *name = u->trigger->args[ARG_CONFIG];
    struct err *err = u->context.err;
    int column;
    enum status st;

    if (u->trigger->builtin == TRIGGER_TSVECTOR && strchr(name, '.') == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "text search configuration name \"%s\" must be schema-qualified", name);
    if (u->trigger->builtin == TRIGGER_TSVECTOR)
        return ts_config_find(bytes_str(name), &u->context.config, err);
    TRY(find_column(u, ARG_CONFIG, TYPE_REGCONFIG, &column));
    if (u->row[column].null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "configuration column \"%s\" must not be null", name);
    u->context.config = (uint32_t)u->row[column].i;
out:
    return st;
}

/* An UPDATE that assigns none of the texts leaves the tsvector as it is. */
static enum status update_row(void *arg)
{
    struct update *u = arg;
    struct ts_document document = {0};
    bool needed = u->inserts;
    int target, column;
    enum status st;

    TRY(find_column(u, ARG_TARGET, TYPE_TSVECTOR, &target));
    TRY(find_config(u));
    for (size_t i = ARG_FIRST_TEXT; i < u->trigger->n_args; i++) {
        TRY(find_column(u, i, TYPE_TEXT, &column));
        needed = needed || u->target->assigned[column];
    }
    for (size_t i = ARG_FIRST_TEXT; needed && i < u->trigger->n_args; i++) {
        TRY(find_column(u, i, TYPE_TEXT, &column));
        if (!u->row[column].null)
            TRY(ts_document_add(&u->context, &document, u->row[column].s));
    }
    if (needed)
        st = ts_document_finish(&u->context, &document, &u->row[target]);
out:
    return st;
}

enum status trigger_update_tsvector(const struct trigger_target *t, const struct trigger *trigger,
                                    bool inserts, struct datum *fresh, struct err *err)
{
    struct update u = {
        t, trigger, inserts, fresh, {.env = t->run->o.env, .mem = t->mem, .err = err}};

    if (trigger->n_args <= ARG_FIRST_TEXT)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "%s needs a tsvector column, a configuration and text columns",
                       trigger_builtin_name(trigger->builtin));
    return memory_guard_run(t->mem, update_row, &u, err);
}
