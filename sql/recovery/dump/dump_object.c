/* Schemas, extensions, sequences, types, functions and views. */
#include <inttypes.h>

#include "base/text.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/domain_base.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/function.h"
#include "sql/catalog/names.h"
#include "sql/catalog/sequence.h"
#include "sql/parse/deparse.h"
#include "sql/recovery/dump/dump_int.h"
#include "sql/sysviews/pg_function.h"

void dump_sequence_options(struct buf *out, const struct sequence *s, enum sql_type implied)
{
    int64_t type_max = s->type == TYPE_INT2   ? INT16_MAX
                       : s->type == TYPE_INT4 ? INT32_MAX
                                              : INT64_MAX;
    bool ascends = s->increment > 0;

    if (s->type != implied)
        buf_printf(out, " AS %s", type_info(s->type)->name);
    if (s->start != (ascends ? s->min : s->max))
        buf_printf(out, " START WITH %" PRId64, s->start);
    if (s->increment != 1)
        buf_printf(out, " INCREMENT BY %" PRId64, s->increment);
    if (s->min != (ascends ? 1 : -type_max - 1))
        buf_printf(out, " MINVALUE %" PRId64, s->min);
    if (s->max != (ascends ? type_max : -1))
        buf_printf(out, " MAXVALUE %" PRId64, s->max);
    if (s->cache != 1)
        buf_printf(out, " CACHE %" PRId64, s->cache);
    buf_printf(out, "%s%s", s->cycle ? " CYCLE" : "", s->reversed ? " BIT_REVERSED_POSITIVE" : "");
}

static void put_sequence(const struct dumper *d, struct buf *out, const struct object *o)
{
    (void)d;
    dump_sequence_options(out, o->sequence, TYPE_INT8);
}

static void put_extension(const struct dumper *d, struct buf *out, const struct object *o)
{
    buf_printf(out, " WITH SCHEMA %s", dump_ident(extension_schema_name(d->catalog, o), d->mem));
}

static void put_labels(const struct dumper *d, struct buf *out, const struct object *o)
{
    const struct enum_def *e = o->labels;

    buf_printf(out, " AS ENUM (");
    for (size_t i = 0; i < e->n_labels; i++)
        buf_printf(out, "%s%s", i > 0 ? ", " : "", dump_literal(e->labels[i].name, d->mem));
    buf_printf(out, ")");
}

static void put_attributes(const struct dumper *d, struct buf *out, const struct object *o)
{
    const struct composite *t = o->composite;

    buf_printf(out, " AS (");
    for (size_t i = 0; i < t->n_columns && !dump_awaits_type(d, o, i); i++)
        buf_printf(out, "%s%s %s", i > 0 ? ", " : "", dump_ident(t->columns[i].name, d->mem),
                   dump_type(d, &t->columns[i]));
    buf_printf(out, ")");
}

static const char *domain_check_text(const struct dumper *d, const struct domain *domain, size_t i)
{
    return arena_printf(d->mem, "CONSTRAINT %s %s", dump_ident(domain->checks[i].name, d->mem),
                        pg_domain_check_text(&d->text, domain, i));
}

/* Without its version: the indexes of a loaded dump are built by the new cluster's ICU. */
static void put_collation(const struct dumper *d, struct buf *out, const struct object *o)
{
    const struct collation *k = o->collation;

    (void)d;
    buf_printf(out, " (provider = %s, %slocale = ", k->by_icu ? "icu" : "libc",
               k->deterministic ? "" : "deterministic = false, ");
    deparse_literal(out, &(struct datum){.type = TYPE_UNKNOWN, .s = bytes_str(k->locale)});
    buf_put_u8(out, ')');
}

static void put_domain(const struct dumper *d, struct buf *out, const struct object *o)
{
    const struct domain *domain = o->domain;
    const struct column base = {.type = domain->base,
                                .typmod = domain->typmod,
                                .domain = domain->over,
                                .domain_items = domain_is_over_items(d->catalog, domain),
                                .collation = domain->collation};
    bool *postponed = arena_zalloc(d->mem, (domain->n_checks + 1) * sizeof *postponed);
    bool has_default = domain->default_sql != NULL && !dump_is_lost(d, o, PART_DEFAULT, 0);

    d->postponed[dump_index_of(d, o)] = postponed;
    buf_printf(out, " AS %s", dump_type(d, &base));
    postponed[0] =
        has_default && (d->o->postpones_domain_parts || !dump_is_ready(d, o, PART_DEFAULT, 0));
    if (has_default && !postponed[0])
        buf_printf(out, " DEFAULT %s", pg_domain_default_text(&d->text, domain));
    if (domain->not_null)
        buf_printf(out, " NOT NULL");
    for (size_t i = 0; i < domain->n_checks; i++) {
        if (dump_is_lost(d, o, PART_CONSTRAINT, i))
            continue;
        postponed[i + 1] = d->o->postpones_domain_parts || domain->checks[i].not_valid ||
                           !dump_is_ready(d, o, PART_CONSTRAINT, i);
        if (!postponed[i + 1])
            buf_printf(out, "\n    %s", domain_check_text(d, domain, i));
    }
}

static void put_view(const struct dumper *d, struct buf *out, const struct object *o)
{
    const struct view_def *v = o->view;
    const char *query = pg_view_text(&d->text, v), *options[3];
    size_t n = 0;

    if (v->barrier)
        options[n++] = "security_barrier = true";
    if (v->invoker)
        options[n++] = "security_invoker = true";
    if (v->check != VIEW_CHECK_NONE)
        options[n++] =
            v->check == VIEW_CHECK_LOCAL ? "check_option = 'local'" : "check_option = 'cascaded'";
    for (size_t i = 0; i < n; i++)
        buf_printf(out, "%s%s%s", i == 0 ? " WITH (" : ", ", options[i], i + 1 == n ? ")" : "");
    buf_printf(out, " AS\n%.*s", (int)(strlen(query) - strlen(";")), query);
}

static const char *without_replace(const char *definition, struct arena *mem)
{
    definition += strlen("CREATE OR REPLACE ");
    return arena_printf(mem, "CREATE %.*s", (int)(strlen(definition) - strlen("\n")), definition);
}

static void create_function(const struct dumper *d, const struct object *o)
{
    struct arena mem; /* a body may have megabytes, and a script is kept whole */
    struct pg_text_source text = d->text;

    arena_init(&mem, 0);
    text.mem = &mem;
    dump_emit(d, DUMP_DEFINITION, "%s",
              without_replace(pg_function_text(&text, FACT_FUNCTION, pg_oid(o->id)), &mem));
    arena_fini(&mem);
}

/* A string body may call its own function, and then has the right result type whatever that is. */
static const char *call_of_itself(const struct dumper *d, const struct object *o)
{
    const struct function_arg *a;
    struct buf call = {0};

    buf_printf(&call, "SELECT %s(", names_show_full(d->catalog, o, d->mem));
    for (size_t i = 0; (a = function_input(o->function, i)) != NULL; i++)
        buf_printf(&call, "%s%s$%zu", i > 0 ? ", " : "",
                   a->mode == MODE_VARIADIC ? "VARIADIC " : "", i + 1);
    buf_printf(&call, ")");
    return buf_finish(&call, d->mem);
}

static const char *function_stand_in(const struct dumper *d, const struct object *o,
                                     bool keeps_defaults)
{
    struct function_def f = *o->function;
    struct function_arg *args = arena_alloc(d->mem, (f.n_args + 1) * sizeof *args);
    struct object stand_in = *o;
    struct buf sql = {0};

    for (size_t i = 0; i < f.n_args; i++) {
        args[i] = f.args[i];
        if (args[i].default_sql != NULL && !keeps_defaults)
            args[i].default_sql = "NULL";
    }
    f.args = args;
    if (f.form != BODY_STRING)
        f.body.sql = call_of_itself(d, o);
    f.form = BODY_STRING;
    stand_in.function = &f;
    pg_put_definition(&d->text, &stand_in, &sql);
    return without_replace(buf_finish(&sql, d->mem), d->mem);
}

static const char *view_stand_in(const struct dumper *d, const struct object *o)
{
    const struct view_def *v = o->view;
    struct buf sql = {0};

    buf_printf(&sql, "CREATE VIEW %s AS SELECT", dump_name(d, o));
    for (size_t i = 0; i < v->n_columns; i++)
        buf_printf(&sql, "%s NULL::%s AS %s", i > 0 ? "," : "", dump_type(d, &v->columns[i]),
                   dump_ident(v->columns[i].name, d->mem));
    return buf_finish(&sql, d->mem);
}

void dump_create_stand_in(const struct dumper *d, const struct object *o, bool keeps_defaults)
{
    const char *sql =
        o->view != NULL ? view_stand_in(d, o) : function_stand_in(d, o, keeps_defaults);

    d->o->emit(d->o->arg, &(struct dump_statement){.sql = sql, .of = o, .is_stand_in = true});
}

void dump_replace_stand_in(const struct dumper *d, const struct object *o)
{
    struct buf sql = {0};

    if (o->view != NULL) {
        buf_printf(&sql, "CREATE OR REPLACE VIEW %s", dump_name(d, o));
        put_view(d, &sql, o);
    } else {
        const char *text = pg_function_text(&d->text, FACT_FUNCTION, pg_oid(o->id));

        buf_put(&sql, text, strlen(text) - strlen("\n"));
    }
    dump_emit_buf(d, &sql);
}

static void create_schema(const struct dumper *d, const struct object *o)
{
    if (!dump_is_public_schema(o))
        dump_emit(d, DUMP_DEFINITION, "CREATE SCHEMA %s", dump_name(d, o));
}

static void create_with_clause(const struct dumper *d, const struct object *o,
                               void (*put)(const struct dumper *, struct buf *,
                                           const struct object *))
{
    struct buf sql = {0};

    buf_printf(&sql, "CREATE %s %s", dump_keyword(o), dump_name(d, o));
    put(d, &sql, o);
    dump_emit_buf(d, &sql);
}

void dump_create_object(const struct dumper *d, const struct object *o)
{
    switch (o->kind) {
#define DUMP_CLAUSE(function) create_with_clause(d, o, function)
#define DUMP_BY(function)     function(d, o)
#define DUMP_APART            (void)0
#define OBJECT_KIND(kind, name, keyword, class, privileges, public, has, encode, decode, dump) \
    case kind:                                                                                 \
        (dump);                                                                                \
        break;
#include "sql/catalog/object_kinds.def"
    }
}

static void complete_sequence(const struct dumper *d, const struct object *o)
{
    const struct sequence *s = o->sequence;

    if (s->owner != 0 && !s->identity && dump_is_printed(d, s->owner)) {
        const struct object *owner = catalog_object_by_id(d->catalog, s->owner);
        const struct table *t = owner->table;

        /* Release 0.2.0 could drop a partition's column and leave its sequence. */
        for (const struct column *c = t->columns; c < t->columns + t->n_columns; c++) {
            if (c->id == s->owner_column)
                dump_emit(d, DUMP_DEFINITION, "ALTER SEQUENCE %s OWNED BY %s.%s", dump_name(d, o),
                          dump_name(d, owner), dump_ident(c->name, d->mem));
        }
    }
}

/* Part 0 is the default, and the checks follow. */
static void add_domain_part(const struct dumper *d, const struct object *o, size_t part)
{
    bool *postponed = &d->postponed[dump_index_of(d, o)][part];

    if (*postponed && part == 0)
        dump_emit_as(d, dump_about(d, o, refs_of_part(refs_of(d->catalog, o), PART_DEFAULT, 0)),
                     arena_printf(d->mem, "ALTER DOMAIN %s SET DEFAULT %s", dump_name(d, o),
                                  pg_domain_default_text(&d->text, o->domain)));
    else if (*postponed)
        dump_emit_as(
            d, dump_about(d, o, refs_of_part(refs_of(d->catalog, o), PART_CONSTRAINT, part - 1)),
            arena_printf(d->mem, "ALTER DOMAIN %s ADD %s", dump_name(d, o),
                         domain_check_text(d, o->domain, part - 1)));
    *postponed = false;
}

void dump_constraint_comment(const struct dumper *d, const struct object *o, uint32_t id,
                             const char *name, struct dump_statement statement)
{
    const char *text = dump_comment(d, o->id, arena_printf(d->mem, COMMENT_OF_CONSTRAINT, id));

    if (text == NULL)
        return;
    statement.sql = arena_printf(d->mem, "COMMENT ON CONSTRAINT %s ON %s IS %s",
                                 dump_ident(name, d->mem), dump_name(d, o), text);
    d->o->emit(d->o->arg, &statement);
}

void dump_add_constraint(const struct dumper *d, const struct object *o, const struct constraint *k,
                         struct dump_statement statement)
{
    statement.sql =
        arena_printf(d->mem, "ALTER TABLE %s ADD CONSTRAINT %s %s", dump_name(d, o),
                     dump_ident(k->name, d->mem), pg_constraint_text(&d->text, o->table, k));
    d->o->emit(d->o->arg, &statement);
}

void dump_ready_domain_parts(const struct dumper *d, const struct object *o)
{
    if (dump_is_ready(d, o, PART_DEFAULT, 0))
        add_domain_part(d, o, 0);
    for (size_t i = 0; i < o->domain->n_checks; i++) {
        if (dump_is_ready(d, o, PART_CONSTRAINT, i))
            add_domain_part(d, o, i + 1);
    }
}

static void complete_domain(const struct dumper *d, const struct object *o)
{
    if (o->domain->default_sql == NULL && domain_inherits_default(d->catalog, o->domain))
        dump_emit(d, DUMP_DEFINITION, "ALTER DOMAIN %s DROP DEFAULT", dump_name(d, o));
    for (size_t part = 0; part <= o->domain->n_checks; part++)
        add_domain_part(d, o, part);
}

static void complete_view(const struct dumper *d, const struct object *o)
{
    const struct view_def *v = o->view;
    const struct table row = {.name = o->name, .columns = v->columns, .n_columns = v->n_columns};

    for (const struct column *c = v->columns; c < v->columns + v->n_columns; c++) {
        if (c->default_sql != NULL)
            dump_emit(d, DUMP_DEFINITION, "ALTER VIEW %s ALTER COLUMN %s SET DEFAULT %s",
                      dump_name(d, o), dump_ident(c->name, d->mem),
                      pg_default_text(&d->text, &row, c));
    }
}

void dump_complete_object(const struct dumper *d, const struct object *o)
{
    if (o->sequence != NULL)
        complete_sequence(d, o);
    else if (o->domain != NULL)
        complete_domain(d, o);
    else if (o->view != NULL)
        complete_view(d, o);
}
