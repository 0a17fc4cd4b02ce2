/* Compiles a routine: declares its parameters, and feeds its body to the grammar. */
#include "sql/catalog/function.h"
#include "sql/limits.h"
#include "sql/parse/parse.h"
#include "sql/plpgsql/compiler.h"
#include "sql/plpgsql/plpgsql.h"

static bool is_word(const struct compiler *c, int token, const char *word)
{
    return span_accept(c, &(struct span){token, token + 1}, word);
}

void compile_option(struct compiler *c, int name, int value)
{
    static const char *const conflicts[] = {[NAME_CONFLICT_ERROR] = "error",
                                            [NAME_CONFLICT_USE_VARIABLE] = "use_variable",
                                            [NAME_CONFLICT_USE_COLUMN] = "use_column"};

    for (size_t i = 0; i < sizeof conflicts / sizeof conflicts[0]; i++) {
        if (is_word(c, name, "variable_conflict") && is_word(c, value, conflicts[i])) {
            c->program->on_conflict = (enum name_conflict)i;
            return;
        }
    }
    /* It only adds detail to an error, and row values stay out of errors. */
    if (!is_word(c, name, "print_strict_params") ||
        !(is_word(c, value, "on") || is_word(c, value, "off")))
        pl_syntax_error(c, value);
}

/* In an SQL-language body only the input parameters have names and numbers. */
static void declare_parameters(struct compiler *c)
{
    const struct function_def *f = c->def;
    unsigned number = 0;

    for (const struct function_arg *a = f->args; a < f->args + f->n_args; a++) {
        bool visible = f->language == LANGUAGE_PLPGSQL || function_arg_comes_in(a);
        const char *by_number = visible ? arena_printf(c->mem, "$%u", ++number) : NULL;
        struct pl_variable *v = declare_fixed(c, by_number, TYPE_UNKNOWN);

        v->source = TYPE_OF_PARAMETER;
        if (!visible || a->name == NULL)
            continue;
        if (pl_find(c->scope, a->name) != NULL)
            pl_fail(c, SQLSTATE_INVALID_FUNCTION_DEFINITION,
                    "parameter name \"%s\" used more than once", a->name);
        v->name = arena_strdup(c->mem, a->name);
        scope_declare(c, v->name, v->slot);
    }
}

static void declare_trigger_variables(struct compiler *c)
{
    static const struct {
        const char *name;
        enum sql_type type;
    } all[] = {
        {"new", TYPE_RECORD},           {"old", TYPE_RECORD},      {"tg_name", TYPE_NAME},
        {"tg_when", TYPE_TEXT},         {"tg_level", TYPE_TEXT},   {"tg_op", TYPE_TEXT},
        {"tg_relid", TYPE_OID},         {"tg_relname", TYPE_NAME}, {"tg_table_name", TYPE_NAME},
        {"tg_table_schema", TYPE_NAME}, {"tg_nargs", TYPE_INT4}};

    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        (void)declare_fixed(c, all[i].name, all[i].type);
    (void)declare_fixed(c, "tg_argv", type_array_of(TYPE_TEXT));
}

static void declare_implicit(struct compiler *c)
{
    const struct function_def *f = c->def;
    bool procedural = f->language == LANGUAGE_PLPGSQL;
    struct pl_variable *result;

    scope_open(c, c->program->name, NULL);
    declare_parameters(c);
    result = declare_fixed(
        c, procedural && function_type_is_polymorphic(f->result.type) ? "$0" : NULL, TYPE_UNKNOWN);
    result->source = TYPE_OF_PARAMETER;
    c->program->result = result->slot;
    if (f->returns_trigger)
        declare_trigger_variables(c);
    c->program->found = declare_fixed(c, procedural ? "found" : NULL, TYPE_BOOL)->slot;
}

static void compile_plpgsql(struct compiler *c, const struct func_env *env)
{
    void *machine;

    c->st = pl_tokenize(c);
    if (c->st != ST_OK)
        return;
    machine = pl_grammarAlloc(malloc, c);
    for (int i = 0; c->st == ST_OK && (size_t)i < c->tokens.n; i++) {
        c->at = i;
        pl_grammar(machine, token_at(c, i)->kind, i);
        if (c->st == ST_OK)
            c->st = limit_memory(c->mem, c->err);
        if (c->st == ST_OK) /* a name is compared with all variables */
            c->st = limit_count(env, 16 * c->program->n_variables, c->err);
    }
    pl_grammarFree(machine, free);
}

/* Each statement runs like PERFORM, and the last one gives the result. */
static void compile_sql(struct compiler *c)
{
    struct pl_program *p = c->program;
    struct stmt_list list = {NULL, 0};

    p->on_conflict = NAME_CONFLICT_USE_COLUMN;
    c->st = sql_parse(bytes_str(c->source), c->mem, &list, c->err);
    for (size_t i = 0; c->st == ST_OK && i < list.n; i++) {
        const char *text =
            arena_strndup(c->mem, c->source + list.items[i]->begin, list.items[i]->len);
        struct pl_stmt *s = arena_zalloc(c->mem, sizeof *s);

        s->kind = i + 1 == list.n && !c->def->returns_void ? PL_SQL_RESULT : PL_PERFORM;
        s->line = (int)i + 1;
        s->query.sql = sql_of_text(c, text, text);
        p->body = list_append(p->body, s);
    }
}

static enum status locate_failure(const char *name, int line, struct err *err)
{
    (void)err_position(err, 0); /* it is not a position in the client's statement */
    if (line == 0)
        return err_context(err, "compilation of function \"%s\"", name);
    return err_context(err, "compilation of PL/pgSQL function \"%s\" near line %d", name, line);
}

enum status pl_compile(const char *name, const struct function_def *f, const struct func_env *env,
                       struct arena *mem, struct pl_program **out, struct err *err)
{
    struct err unwanted;
    struct compiler c = {.mem = mem,
                         .err = err != NULL ? err : &unwanted,
                         .source = f->body.sql,
                         .def = f,
                         .program = arena_zalloc(mem, sizeof *c.program)};

    c.program->name = arena_strdup(mem, name);
    c.program->language = f->language;
    declare_implicit(&c);
    if (c.st == ST_OK && f->language == LANGUAGE_PLPGSQL)
        compile_plpgsql(&c, env);
    else if (c.st == ST_OK)
        compile_sql(&c);
    if (c.st != ST_OK)
        (void)locate_failure(name, c.tokens.n == 0 ? 0 : token_at(&c, c.at)->line, c.err);
    else
        *out = c.program;
    ARRAY_FINI(&c.tokens);
    return c.st;
}

bool pl_extra_error_is_on(const struct func_env *env, const char *check)
{
    const struct func_catalog *session = env->catalog;
    const char *list =
        session != NULL ? session->setting(session->arg, "plpgsql.extra_errors") : NULL;

    return list != NULL && (strcasecmp(list, "all") == 0 || strcasestr(list, check) != NULL);
}

enum status pl_check(const struct catalog *c, const struct func_env *env,
                     const struct object *routine, struct arena *mem, struct err *err)
{
    struct pl_program *p;
    struct pl_type type;
    enum status st = ST_OK;

    TRY(pl_compile(routine->name, routine->function, env, mem, &p, err));
    if (p->shadowing != NULL && pl_extra_error_is_on(env, "shadowed_variables"))
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_ALIAS,
                       "variable \"%s\" shadows a previously defined variable", p->shadowing);
    for (size_t i = 0; i < routine->function->n_settings; i++) {
        if (strcmp(routine->function->settings[i].name, "search_path") == 0)
            return ST_OK; /* its types are looked up on another path */
    }
    for (size_t i = 0; i < p->n_variables; i++) {
        const struct pl_variable *v = p->variables[i];

        if (pl_type_needs_catalog(v) && pl_resolve_type(c, env->path, v, &type, err) != ST_OK)
            return locate_failure(routine->name, v->line, err);
    }
out:
    return st;
}
