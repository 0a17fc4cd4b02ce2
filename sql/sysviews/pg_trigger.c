/* pg_trigger, information_schema.triggers and pg_get_triggerdef(). */
#include "base/text.h"
#include "sql/bind/citext_limits.h"
#include "sql/bind/citext_operators.h"
#include "sql/bind/kept.h"
#include "sql/bind/triggers.h"
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"
#include "sql/expr/expr_rule.h"
#include "sql/parse/deparse.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/pg_partition.h"
#include "sql/sysviews/virtual.h"

static const enum trigger_event all_events[] = {TRIGGER_INSERT, TRIGGER_DELETE, TRIGGER_UPDATE,
                                                TRIGGER_TRUNCATE};

static const char *row_name(void *arg, const struct bx *var)
{
    (void)arg;
    return var->var.table;
}

/* Changes the forms in which a dump could not name the operators of citext. */
static void respell_for_dump(struct bind_options opts, const struct object *on, struct trigger *io)
{
    struct bind_uses uses = {.citext = citext_notes_for_dump(&opts, opts.env->path)};
    const char *sql = NULL;
    struct bx *bound;

    opts.uses = &uses;
    if (uses.citext != NULL && bind_trigger_when(&opts, on, io, &bound, NULL) == ST_OK)
        sql = citext_respell_expr(uses.citext);
    if (sql != NULL && citext_expr_fits_nesting(sql, opts.mem))
        io->when_sql = sql;
}

/* Returns NULL for a trigger without a condition. */
static const char *condition_text(const struct pg_text_source *from, const struct object *o)
{
    const struct catalog *c = from->catalog;
    struct bind_options opts = {
        .catalog = c, .env = from->env, .mem = from->mem, .as_written = true};
    struct func_env env = *from->env;
    struct buf out = {0};
    const struct object *on = catalog_object_by_id(c, o->schema);
    struct trigger t = *o->trigger;
    struct bx *bound;
    const char *text;
    struct err why;

    if (t.when_sql == NULL)
        return NULL;
    respell_for_dump(opts, on, &t);
    if (bind_trigger_when(&opts, on, &t, &bound, &why) != ST_OK)
        return kept_unbound(o->trigger->when_sql, &why, from->mem);
    env.enums = NULL; /* labels get their names together with the types */
    rule_print(bound, &(struct rule_text){
                          .buf = &out, .env = &env, .pretty = from->pretty, .table = row_name});
    text = names_show_types(c, from->env->path, buf_finish(&out, from->mem), from->mem);
    if (!pg_text_is_unloadable(text, t.when_sql, false, from->mem))
        return text;
    return names_show_types(c, from->env->path, trigger_when_as_written(&opts, on, &t), from->mem);
}

static const char *call_text(const struct pg_text_source *from, const struct trigger *t)
{
    /* A temporary table's trigger may have lost its function. */
    const struct object *f = catalog_object_by_id(from->catalog, t->function);
    const char *name = t->function == 0
                           ? arena_printf(from->mem, "%s()", trigger_builtin_name(t->builtin))
                       : f == NULL ? arena_printf(from->mem, "\"%u\"()", pg_oid(t->function))
                                   : names_show(from->catalog, from->env->path, f, from->mem);
    struct buf out = {0};

    buf_printf(&out, "EXECUTE FUNCTION %.*s", (int)(strlen(name) - strlen(")")), name);
    for (size_t i = 0; i < t->n_args; i++) {
        buf_printf(&out, "%s", i > 0 ? ", " : "");
        deparse_literal(&out, &(struct datum){.type = TYPE_UNKNOWN, .s = bytes_str(t->args[i])});
    }
    buf_put_u8(&out, ')');
    return buf_finish(&out, from->mem);
}

static void put_events(struct buf *out, const struct trigger *t, const struct table *table)
{
    const char *separator = " ";

    for (size_t e = 0; e < sizeof all_events / sizeof all_events[0]; e++) {
        if ((t->events & all_events[e]) == 0)
            continue;
        buf_printf(out, "%s%s", separator, trigger_event_name(all_events[e]));
        separator = " OR ";
        for (size_t i = 0; all_events[e] == TRIGGER_UPDATE && i < t->columns.n; i++) {
            buf_printf(out, "%s", i == 0 ? " OF " : ", ");
            deparse_ident(out, table->columns[table_column_of_id(table, t->columns.items[i])].name);
        }
    }
}

static void put_transition(struct buf *out, const char *which, const char *name)
{
    if (name == NULL)
        return;
    buf_printf(out, " %s TABLE AS ", which);
    deparse_ident(out, name);
}

const char *pg_trigger_text(const struct pg_text_source *from, const struct object *o)
{
    const struct catalog *c = from->catalog;
    const struct object *relation = catalog_object_by_id(c, o->schema);
    const struct trigger *t = o->trigger;
    struct buf out = {0};
    struct table room;

    buf_printf(&out, "CREATE %sTRIGGER ", t->constraint ? "CONSTRAINT " : "");
    deparse_ident(&out, trigger_name(o));
    buf_printf(&out, " %s", trigger_timing_name(t->timing));
    put_events(&out, t, pg_as_table(relation, &room));
    buf_printf(&out, " ON %s",
               from->pretty ? names_show(c, from->env->path, relation, from->mem)
                            : names_show_full(c, relation, from->mem));
    if (t->referenced != 0)
        buf_printf(
            &out, " FROM %s",
            names_show(c, from->env->path, catalog_object_by_id(c, t->referenced), from->mem));
    if (t->constraint)
        buf_printf(&out, " %sDEFERRABLE INITIALLY %s", t->deferrable ? "" : "NOT ",
                   t->deferred ? "DEFERRED" : "IMMEDIATE");
    if (t->old_table != NULL || t->new_table != NULL)
        buf_printf(&out, " REFERENCING");
    put_transition(&out, "OLD", t->old_table);
    put_transition(&out, "NEW", t->new_table);
    buf_printf(&out, " FOR EACH %s", t->for_each_row ? "ROW" : "STATEMENT");
    if (t->when_sql != NULL)
        buf_printf(&out, " WHEN (%s)", condition_text(from, o));
    buf_printf(&out, " %s", call_text(from, t));
    return buf_finish(&out, from->mem);
}

/* pg_trigger */

PG_TABLE(trigger, PG_TRIGGER);

static void put_trigger(const struct pg_text_source *from, struct virtual_rows *out,
                        const struct object *o)
{
    const struct trigger *t = o->trigger;
    struct table room;
    const struct table *table = pg_as_table(catalog_object_by_id(from->catalog, o->schema), &room);
    int64_t *positions = arena_alloc(out->mem, (t->columns.n + 1) * sizeof *positions);
    struct datum *row = PG_ROW(out, trigger);
    struct buf args = {0};

    row[pg_trigger_oid].i = pg_oid(o->id);
    row[pg_trigger_tgrelid].i = pg_oid(o->schema);
    if (t->inherited)
        row[pg_trigger_tgparentid].i = pg_parent_trigger_oid(from->catalog, o);
    row[pg_trigger_tgname].s = bytes_str(trigger_name(o));
    row[pg_trigger_tgfoid].i =
        t->function != 0 ? pg_oid(t->function) : PG_OID_BUILTIN_TRIGGERS + t->builtin;
    row[pg_trigger_tgtype].i = (unsigned)t->for_each_row | t->timing | t->events;
    row[pg_trigger_tgenabled].s = pg_letter(out->mem, "ODRA"[t->state]);
    row[pg_trigger_tgconstrrelid].i = t->referenced != 0 ? pg_oid(t->referenced) : 0;
    row[pg_trigger_tgdeferrable].b = t->deferrable;
    row[pg_trigger_tginitdeferred].b = t->deferred;
    row[pg_trigger_tgnargs].i = (int64_t)t->n_args;
    for (size_t i = 0; i < t->columns.n; i++)
        positions[i] = pg_position(table, table_column_of_id(table, t->columns.items[i]));
    pg_put_numbers(&row[pg_trigger_tgattr], positions, t->columns.n, out->mem);
    for (size_t i = 0; i < t->n_args; i++)
        buf_put(&args, t->args[i], strlen(t->args[i]) + 1);
    row[pg_trigger_tgargs] =
        (struct datum){.type = TYPE_BYTEA, .s = arena_copy(out->mem, buf_bytes(&args))};
    buf_fini(&args);
    pg_put_text(&row[pg_trigger_tgqual], condition_text(from, o));
    pg_put_text(&row[pg_trigger_tgoldtable], t->old_table);
    pg_put_text(&row[pg_trigger_tgnewtable], t->new_table);
}

static enum status fill_trigger(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    struct pg_text_source source = {from->catalog, from->env, out->mem, false};

    (void)err;
    for (size_t i = 0; i < from->catalog->n_objects; i++) {
        const struct object *o = &from->catalog->objects[i];

        if (o->trigger != NULL && pg_wants(from, pg_oid(o->schema)))
            put_trigger(&source, out, o);
    }
    return ST_OK;
}

/* information_schema.triggers */

PG_TABLE(info_triggers, INFO_TRIGGERS);

static int64_t action_order(const struct catalog *c, const struct object *o,
                            enum trigger_event event)
{
    struct trigger_list all = triggers_of(c, o->schema);
    int64_t order = 1;

    for (size_t i = 0; all.items[i] != o; i++) {
        const struct trigger *t = all.items[i]->trigger;

        order += (t->events & event) != 0 && t->timing == o->trigger->timing &&
                 t->for_each_row == o->trigger->for_each_row;
    }
    return order;
}

static void put_event(const struct pg_text_source *from, struct virtual_rows *out,
                      const struct object *o, enum trigger_event event)
{
    const struct object *relation = catalog_object_by_id(from->catalog, o->schema);
    const char *schema = catalog_schema_name(from->catalog, relation->schema);
    const struct trigger *t = o->trigger;
    struct datum *row = virtual_row(out);

    for (size_t i = 0; i < out->n_columns; i++)
        row[i] = datum_null(info_triggers_columns[i].type);
    pg_put_text(&row[pg_info_triggers_trigger_catalog], from->env->database);
    pg_put_text(&row[pg_info_triggers_trigger_schema], schema);
    pg_put_text(&row[pg_info_triggers_trigger_name], trigger_name(o));
    pg_put_text(&row[pg_info_triggers_event_manipulation], trigger_event_name(event));
    pg_put_text(&row[pg_info_triggers_event_object_catalog], from->env->database);
    pg_put_text(&row[pg_info_triggers_event_object_schema], schema);
    pg_put_text(&row[pg_info_triggers_event_object_table], relation->name);
    row[pg_info_triggers_action_order] =
        (struct datum){.type = TYPE_INT4, .i = action_order(from->catalog, o, event)};
    pg_put_text(&row[pg_info_triggers_action_condition], condition_text(from, o));
    pg_put_text(&row[pg_info_triggers_action_statement], call_text(from, t));
    pg_put_text(&row[pg_info_triggers_action_orientation], t->for_each_row ? "ROW" : "STATEMENT");
    pg_put_text(&row[pg_info_triggers_action_timing], trigger_timing_name(t->timing));
    pg_put_text(&row[pg_info_triggers_action_reference_old_table], t->old_table);
    pg_put_text(&row[pg_info_triggers_action_reference_new_table], t->new_table);
}

/* The standard asks for a privilege other than SELECT. */
static bool is_visible(const struct virtual_source *from, const struct object *o)
{
    const struct func_user *user = from->env->user;
    const struct object *relation = catalog_object_by_id(from->catalog, o->schema);

    return user == NULL || user->superuser ||
           (rights_held(from->catalog, user->role, relation, false) & ~(unsigned)RIGHT_SELECT) != 0;
}

static enum status fill_info_triggers(const struct virtual_source *from, struct virtual_rows *out,
                                      struct err *err)
{
    struct pg_text_source source = {from->catalog, from->env, out->mem, false};

    (void)err;
    for (size_t i = 0; i < from->catalog->n_objects; i++) {
        const struct object *o = from->catalog->by_name[i];

        for (size_t e = 0; o->trigger != NULL && all_events[e] != TRIGGER_TRUNCATE; e++) {
            if ((o->trigger->events & all_events[e]) != 0 && is_visible(from, o))
                put_event(&source, out, o, all_events[e]);
        }
    }
    return ST_OK;
}

static const struct pg_table tables[] = {
    PG_ENTRY_ABOUT(PG_OID_TRIGGER, 'r', trigger, fill_trigger, 1 + pg_trigger_tgrelid),
    PG_ENTRY_IN(13020, 'v', "information_schema", "triggers", info_triggers_columns,
                fill_info_triggers, 0),
};
const struct pg_tables pg_triggers = {tables, sizeof tables / sizeof tables[0]};
