/* Expressions and definitions as pg_get_expr(), pg_get_constraintdef() and pg_get_indexdef() write them. */
#include "base/text.h"
#include "sql/bind/citext_operators.h"
#include "sql/bind/kept.h"
#include "sql/bind/stored_settings.h"
#include "sql/catalog/declared_options.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/exclusion.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/names.h"
#include "sql/catalog/term_class.h"
#include "sql/expr/expr_rule.h"
#include "sql/parse/deparse.h"
#include "sql/parse/index_options.h"
#include "sql/parse/internal_names.h"
#include "sql/parse/parse.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/pg_labels.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/type_name.h"
#include "sql/types/type_spelling.h"

/* It was bound before, in the same way. NULL: that fails all the same. */
static const char *print_tree(const struct pg_text_source *from, const struct table *t,
                              const struct expr *e, enum sql_type want, int32_t typmod,
                              bool *out_call)
{
    struct bind_options opts = {
        .catalog = from->catalog, .env = from->env, .mem = from->mem, .as_written = true};
    struct func_env env = *from->env;
    struct buf out = {0};
    bool failed = false;
    struct rule_text text = {.buf = &out,
                             .env = &env,
                             .failed = &failed,
                             .pretty = from->pretty,
                             .word = t->name[0] == 0 ? "VALUE" : NULL};
    const struct arena_mark unbound = arena_mark(from->mem);
    struct bx *bound;

    if (bind_over_row(&opts, t, e, want, typmod, &bound, NULL) != ST_OK)
        return NULL;
    env.enums = NULL; /* labels get their names together with the types */
    rule_print(bound, &text);
    *out_call = rule_is_call(bound) || bound->kind == BX_COALESCE || bound->kind == BX_NULLIF ||
                bound->kind == BX_MINMAX;
    arena_cut(from->mem, &unbound); /* binding takes memory for every column of the table */
    if (failed) {
        buf_fini(&out);
        return NULL;
    }
    return names_show_types(from->catalog, from->env->path, buf_finish(&out, from->mem), from->mem);
}

/* Changes the forms in which a dump could not name the operators of citext. */
static void respell_for_dump(const struct pg_text_source *from, const struct table *t,
                             struct expr *e, enum sql_type want)
{
    struct bind_uses uses = {0};
    const struct bind_options opts = {.catalog = from->catalog,
                                      .env = from->env,
                                      .mem = from->mem,
                                      .uses = &uses,
                                      .as_written = true};
    struct bx *bound;

    uses.citext = citext_notes_for_dump(&opts, from->env->path);
    if (uses.citext != NULL && bind_over_row(&opts, t, e, want, -1, &bound, NULL) == ST_OK)
        citext_respell(uses.citext, false);
}

/* An expression gains levels when it is stored, as a policy's does by the query around it. */
static bool is_too_deep(const char *text, bool is_query, struct arena *mem)
{
    struct stmt_list list;
    struct expr *e;
    struct err why;

    if ((is_query ? sql_parse(bytes_str(text), mem, &list, &why)
                  : sql_parse_expr(bytes_str(text), mem, &e, &why)) != ST_OK)
        return strcmp(why.sqlstate, SQLSTATE_STATEMENT_TOO_COMPLEX) == 0;
    return !is_query && e->depth > SQL_NESTING_MAX / 2;
}

bool pg_text_is_unloadable(const char *text, const char *kept, bool is_query, struct arena *mem)
{
    enum { GROWTH_MAX = 16, SLACK_BYTES = 64 * 1024 };
    const struct arena_mark mark = arena_mark(mem);
    bool is = strlen(text) >= 2 * SQL_NESTING_MAX && is_too_deep(text, is_query, mem);

    arena_cut(mem, &mark);
    return is || strlen(text) > GROWTH_MAX * strlen(kept) + SLACK_BYTES;
}

/* Gives back all that was allocated since the mark, except for the text. The trees of a definition
 * are hundreds of times its size, and a catalog view prints all definitions in one arena. */
static const char *keep_only(const char *text, struct arena *mem, const struct arena_mark *mark)
{
    struct buf copy = {0};

    buf_put(&copy, text, strlen(text));
    arena_cut(mem, mark);
    return buf_finish(&copy, mem);
}

/* The stored text has the numbers of the objects that its literals name, which mean others after a
 * restore. So the names replace them even if that makes the statement too large to be loaded, and
 * however little memory the reader has left: the definition has been bound within a budget. */
static const char *with_object_names(const struct pg_text_source *from, const struct table *t,
                                     const char *sql, enum sql_type want)
{
    struct arena mem;
    struct bind_uses uses = {0};
    const struct bind_options opts = {
        .catalog = from->catalog, .env = from->env, .mem = &mem, .uses = &uses, .as_written = true};
    const char *text = sql;
    struct expr *e;
    struct bx *bound;
    struct err why;

    arena_init(&mem, 0);
    if (sql_parse_kept_expr(sql, &mem, &e, &why) != ST_OK ||
        bind_over_row(&opts, t, e, want, -1, &bound, &why) != ST_OK) {
        text = kept_unbound(sql, &why, from->mem);
    } else if (uses.n > 0 || uses.literals != NULL) {
        kept_show_names(from->catalog, from->env, &uses, &mem);
        text = arena_strdup(from->mem, deparse_expr(e, &mem));
    }
    arena_fini(&mem);
    return text;
}

/* A kept text that cannot be read is shown as it is kept. If its function went with a column under
 * release 0.2.0, a dump gets NULL, which is no default and passes as a check. */
static const char *print_noting(const struct pg_text_source *from, const struct table *t,
                                const char *sql, enum sql_type want, int32_t typmod, bool *out_call)
{
    const struct arena_mark mark = arena_mark(from->mem);
    const char *text = NULL;
    struct expr *e;

    if (sql_parse_kept_expr(sql, from->mem, &e, NULL) == ST_OK) {
        respell_for_dump(from, t, e, want);
        text = print_tree(from, t, e, want, typmod, out_call);
    }
    if (text != NULL)
        text = keep_only(text, from->mem, &mark);
    if (text != NULL && !pg_text_is_unloadable(text, sql, false, from->mem))
        return text;
    text = names_show_types(from->catalog, from->env->path, with_object_names(from, t, sql, want),
                            from->mem);
    return dump_is_reading(from->env) && strstr(text, "\"" NAMES_FUNCTION) != NULL ? "NULL" : text;
}

static const char *print(const struct pg_text_source *from, const struct table *t, const char *sql,
                         enum sql_type want, int32_t typmod)
{
    return print_noting(from, t, sql, want, typmod, &(bool){false});
}

const char *pg_default_text(const struct pg_text_source *from, const struct table *t,
                            const struct column *c)
{
    return print(from, t, c->generated_sql != NULL ? c->generated_sql : c->default_sql, c->type,
                 c->typmod);
}

const char *pg_expr_text(const struct pg_text_source *from, const struct table *t, const char *sql)
{
    return print(from, t, sql, TYPE_UNKNOWN, -1);
}

struct bytes pg_expr_text_again(const struct pg_text_source *from, const struct table *t,
                                struct bytes shown)
{
    const char *text = NULL;
    struct expr *e;

    if (sql_parse_expr(shown, from->mem, &e, NULL) == ST_OK)
        text = print_tree(from, t, e, TYPE_UNKNOWN, -1, &(bool){false});
    return text != NULL ? bytes_str(text) : shown;
}

/* With its schema unless it is found without, and who reads it may do without. */
static const char *table_name(const struct pg_text_source *from, const struct table *t, bool pretty)
{
    const struct object *o = catalog_object_by_id(from->catalog, t->id);

    return pretty ? names_show(from->catalog, from->env->path, o, from->mem)
                  : names_show_full(from->catalog, o, from->mem);
}

static void put_columns(struct buf *out, const struct table *t, const uint32_t *ids, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        buf_put_str(out, i > 0 ? ", " : "(");
        deparse_ident(out, t->columns[table_column_of_id(t, ids[i])].name);
    }
    buf_put_str(out, ")");
}

static void put_deferrable(struct buf *out, bool deferrable, bool deferred)
{
    buf_put_str(out, deferrable ? " DEFERRABLE" : "");
    buf_put_str(out, deferred ? " INITIALLY DEFERRED" : "");
}

void pg_put_foreign_key(struct buf *out, const struct table *t, const struct foreign_key *f,
                        const struct table *parent, const char *parent_name)
{
    static const char *const actions[] = {[FK_NO_ACTION] = NULL,
                                          [FK_RESTRICT] = "RESTRICT",
                                          [FK_CASCADE] = "CASCADE",
                                          [FK_SET_NULL] = "SET NULL",
                                          [FK_SET_DEFAULT] = "SET DEFAULT"};

    buf_put_str(out, "FOREIGN KEY ");
    put_columns(out, t, f->columns, f->n);
    buf_put_str(out, " REFERENCES ");
    buf_put_str(out, parent_name);
    put_columns(out, parent, f->parent_columns, f->n);
    buf_put_str(out, f->match == MATCH_FULL ? " MATCH FULL" : "");
    if (actions[f->on_update] != NULL) {
        buf_put_str(out, " ON UPDATE ");
        buf_put_str(out, actions[f->on_update]);
    }
    if (actions[f->on_delete] != NULL) {
        buf_put_str(out, " ON DELETE ");
        buf_put_str(out, actions[f->on_delete]);
    }
    if (f->n_set > 0) {
        buf_put_str(out, " ");
        put_columns(out, t, f->set_columns, f->n_set);
    }
    put_deferrable(out, f->deferrable, f->deferred);
}

const char *pg_constraint_text(const struct pg_text_source *from, const struct table *t,
                               const struct constraint *k)
{
    struct buf out = {0};

    if (k->kind == CONSTRAINT_FOREIGN_KEY) {
        const struct table *parent = catalog_table_by_id(from->catalog, k->foreign->parent);

        pg_put_foreign_key(&out, t, k->foreign, parent, table_name(from, parent, true));
    } else {
        buf_put_str(&out, "CHECK (");
        buf_put_str(&out, print(from, t, k->check_sql, TYPE_BOOL, -1));
        buf_put_str(&out, ")");
    }
    buf_put_str(&out, k->not_valid ? " NOT VALID" : "");
    return buf_finish(&out, from->mem);
}

const char *pg_domain_check_text(const struct pg_text_source *from, const struct domain *d,
                                 size_t i)
{
    const struct column value = {.id = 1, .name = DOMAIN_VALUE, .type = d->base, .typmod = -1};
    const struct table row = {.name = "", .columns = &value, .n_columns = 1};

    return arena_printf(from->mem, "CHECK (%s)%s",
                        print(from, &row, d->checks[i].sql, TYPE_BOOL, -1),
                        d->checks[i].not_valid ? " NOT VALID" : "");
}

const char *pg_domain_default_text(const struct pg_text_source *from, const struct domain *d)
{
    static const struct table nothing = {.name = ""};

    return d->default_sql == NULL ? NULL
                                  : print(from, &nothing, d->default_sql, d->base, d->typmod);
}

static bool is_collate(const char *text, struct arena *mem)
{
    const struct arena_mark mark = arena_mark(mem);
    struct expr *e;
    struct err why;
    bool is = strstr(text, " COLLATE ") != NULL &&
              sql_parse_expr(bytes_str(text), mem, &e, &why) == ST_OK && e->kind == EXPR_COLLATE;

    arena_cut(mem, &mark);
    return is;
}

const char *pg_column_text(const struct pg_text_source *from, const struct table *t,
                           uint16_t column)
{
    const struct column *c = &t->columns[column];
    struct buf out = {0};
    const char *text;
    bool call = false;

    if (c->computed_sql == NULL) {
        deparse_ident(&out, c->name);
        return buf_finish(&out, from->mem);
    }
    text = print_noting(from, t, c->computed_sql, TYPE_UNKNOWN, -1, &call);
    /* A change of its type can leave only a column of a cast, and CREATE INDEX reads that so. */
    for (uint16_t i = 0; !call && i < t->n_columns; i++) {
        if (!t->columns[i].hidden && strcmp(text, pg_column_text(from, t, i)) == 0)
            return text;
    }
    /* CREATE INDEX would move an outermost COLLATE to the index, so the cast around it stays. */
    if (is_collate(text, from->mem))
        return arena_printf(from->mem, "((%s)::%s)", text,
                            names_show_types(from->catalog, from->env->path,
                                             type_spelling(c->type, c->typmod, from->mem),
                                             from->mem));
    return call ? text : arena_printf(from->mem, "(%s)", text);
}

static void put_parts(const struct pg_text_source *from, struct buf *out, const struct table *t,
                      const struct index *ix, bool directions)
{
    buf_put_str(out, "(");
    for (size_t i = 0; i < ix->n_parts; i++) {
        buf_put_str(out, i > 0 ? ", " : "");
        buf_put_str(out, pg_column_text(from, t, ix->parts[i].column));
        buf_put_str(out, index_collate_text(from->catalog, from->env->path, t, ix, i, from->mem));
        buf_put_str(out, index_class_text(from->catalog, from->env->path, ix, i, from->mem));
        buf_put_str(out, directions ? index_order_text(ix->parts[i].dir) : "");
    }
    buf_put_str(out, ")");
}

const char *pg_condition_text(const struct pg_text_source *from, const struct table *t,
                              const struct index *ix)
{
    return ix->partial ? print(from, t, t->columns[ix->where].computed_sql, TYPE_BOOL, -1) : NULL;
}

static const char *exclusion_operator_text(const struct pg_text_source *from, const struct table *t,
                                           const struct index *ix, size_t part)
{
    const enum sql_type type = t->columns[ix->parts[part].column].type;
    const struct extension *e = type_is_of_extension(type) && !type_is_array(type)
                                    ? extension_by_id(type_mark_id(type))
                                    : NULL;
    const struct object *installed = extension_installed(from->catalog, e);
    const char *sign = exclusion_operator(ix->exclusion, part);
    struct buf out = {0};

    if (installed == NULL || extension_is_visible(from->catalog, from->env->path, e, NULL))
        return sign;
    buf_put_str(&out, "OPERATOR(");
    deparse_ident(&out, extension_schema_name(from->catalog, installed));
    buf_printf(&out, ".%s)", sign);
    return buf_finish(&out, from->mem);
}

const char *pg_exclusion_text(const struct pg_text_source *from, const struct table *t,
                              const struct index *ix, const char *options)
{
    struct buf out = {0};

    buf_printf(&out, "EXCLUDE USING %s (", index_method_name(ix));
    for (size_t i = 0; i < ix->n_parts; i++) {
        const size_t part = ix->exclusion->declared[i];

        buf_printf(&out, "%s%s%s%s WITH %s", i > 0 ? ", " : "",
                   pg_column_text(from, t, ix->parts[part].column),
                   index_collate_text(from->catalog, from->env->path, t, ix, part, from->mem),
                   index_order_text(ix->parts[part].dir),
                   exclusion_operator_text(from, t, ix, part));
    }
    buf_put_str(&out, ")");
    pg_put_included(&out, t, ix);
    buf_put_str(&out, options);
    if (ix->partial)
        buf_printf(&out, " WHERE (%s)", pg_condition_text(from, t, ix));
    put_deferrable(&out, ix->deferrable, ix->deferred);
    return buf_finish(&out, from->mem);
}

static void put_index_options(const struct pg_text_source *from, struct buf *out,
                              const struct table *t, const struct index *ix, bool is_early);

static const char *key_text(const struct pg_text_source *from, const struct table *t,
                            const struct index *ix, const char *options)
{
    struct buf out = {0};

    if (ix->exclusion != NULL) { /* pg_dump copies this text, and adds no options of its own */
        put_index_options(from, &out, t, ix, pg_creates_index(from->catalog, from->env, t, ix));
        return pg_exclusion_text(from, t, ix, buf_finish(&out, from->mem));
    }
    buf_put_str(&out, ix == table_primary_key(t) ? "PRIMARY KEY " : "UNIQUE ");
    buf_put_str(&out, ix->nulls_same ? "NULLS NOT DISTINCT " : "");
    put_parts(from, &out, t, ix, false);
    pg_put_included(&out, t, ix);
    if (options != NULL)
        buf_printf(&out, " WITH (%s)", options);
    put_deferrable(&out, ix->deferrable, ix->deferred);
    return buf_finish(&out, from->mem);
}

const char *pg_key_text(const struct pg_text_source *from, const struct table *t,
                        const struct index *ix)
{
    return key_text(from, t, ix, NULL);
}

const char *pg_key_text_with_options(const struct pg_text_source *from, const struct table *t,
                                     const struct index *ix)
{
    return key_text(from, t, ix, declared_options_text(ix->declared, from->mem));
}

static const char *part_name(const struct column *c, struct arena *mem)
{
    struct target target = {0};
    const char *name;

    if (c->computed_sql == NULL)
        return c->name;
    if (sql_parse_kept_expr(c->computed_sql, mem, &target.expr, NULL) != ST_OK)
        return "expr";
    name = target_name(&target);
    return strcmp(name, "?column?") == 0 ? "expr" : name;
}

static bool is_among(const char *const *names, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++) {
        if (strcmp(names[i], name) == 0)
            return true;
    }
    return false;
}

const char **pg_index_columns(const struct table *t, const struct index *ix, struct arena *mem)
{
    size_t n = ix->n_parts + ix->n_included;
    const char **names = arena_alloc(mem, (n + 1) * sizeof *names);

    for (size_t i = 0; i < n; i++) {
        const char *own = part_name(&t->columns[index_column(ix, i)], mem);

        names[i] = own;
        for (int k = 1; is_among(names, i, names[i]); k++)
            names[i] = names_with_suffix(own, arena_printf(mem, "%d", k), mem);
    }
    return names;
}

/* Only a unique index enforces its zone, and the table's other indexes may share that. Without one
 * the dump has no option, so that PostgreSQL can load it. */
static const char *zone_in_dump(const struct pg_text_source *from, const struct table *t,
                                const struct index *ix)
{
    const struct bind_options opts = {.catalog = from->catalog, .env = from->env, .mem = from->mem};

    for (size_t i = 0; dump_is_reading(from->env) && i < t->n_indexes; i++)
        if ((index_is_unique(&t->indexes[i]) || t->indexes[i].exclusion != NULL) &&
            stored_zone_option(&opts, t, &t->indexes[i]) != NULL)
            return stored_zone_option(&opts, t, ix);
    return NULL;
}

static void put_index_options(const struct pg_text_source *from, struct buf *out,
                              const struct table *t, const struct index *ix, bool is_early)
{
    const char *zone = zone_in_dump(from, t, ix);
    const char *declared = declared_options_text(ix->declared, from->mem);

    if (zone == NULL && !is_early && declared == NULL)
        return;
    buf_printf(out, " WITH (%s", declared != NULL ? declared : "");
    if (is_early)
        buf_printf(out, "%s" OPTION_CREATED_WITH_TABLE "='true'", declared != NULL ? ", " : "");
    if (zone != NULL) {
        buf_printf(out, "%s" OPTION_TIME_ZONE "=", is_early || declared != NULL ? ", " : "");
        deparse_literal(out, &(struct datum){.type = TYPE_UNKNOWN, .s = bytes_str(zone)});
    }
    buf_put_u8(out, ')');
}

static const char *index_text(const struct pg_text_source *from, const struct table *t,
                              const struct index *ix, bool is_early)
{
    struct buf out = {0};

    buf_put_str(&out, index_is_unique(ix) ? "CREATE UNIQUE INDEX " : "CREATE INDEX ");
    deparse_ident(&out, ix->name);
    buf_put_str(&out, t->partitioning != NULL ? " ON ONLY " : " ON ");
    buf_put_str(&out, table_name(from, t, from->pretty));
    buf_printf(&out, " USING %s ", index_method_name(ix));
    put_parts(from, &out, t, ix, true);
    pg_put_included(&out, t, ix);
    buf_put_str(&out, ix->nulls_same ? " NULLS NOT DISTINCT" : "");
    put_index_options(from, &out, t, ix, is_early);
    if (ix->partial) {
        buf_put_str(&out, " WHERE ");
        buf_put_str(&out, pg_condition_text(from, t, ix));
    }
    return buf_finish(&out, from->mem);
}

const char *pg_index_text(const struct pg_text_source *from, const struct table *t,
                          const struct index *ix, size_t part)
{
    return part > 0 ? pg_column_text(from, t, index_column(ix, part - 1))
                    : index_text(from, t, ix, pg_creates_index(from->catalog, from->env, t, ix));
}

/* A block cannot run a statement with OPTION_CREATED_WITH_TABLE. */
const char *pg_index_statement(const struct pg_text_source *from, const struct table *t,
                               const struct index *ix)
{
    struct buf out = {0}, options = {0};

    if (ix->exclusion == NULL)
        return index_text(from, t, ix, false);
    put_index_options(from, &options, t, ix, false);
    buf_printf(&out, "ALTER TABLE %s ADD CONSTRAINT ", table_name(from, t, false));
    deparse_ident(&out, ix->name);
    buf_printf(&out, " %s", pg_exclusion_text(from, t, ix, buf_finish(&options, from->mem)));
    return buf_finish(&out, from->mem);
}

void pg_put_included(struct buf *out, const struct table *t, const struct index *ix)
{
    for (size_t i = 0; i < ix->n_included; i++) {
        buf_put_str(out, i > 0 ? ", " : " INCLUDE (");
        deparse_ident(out, t->columns[ix->included[i]].name);
    }
    buf_put_str(out, ix->n_included > 0 ? ")" : "");
}
