/*
 * Where rows are to be:
 *
 *     ALTER {DATABASE | TABLE | INDEX} name {SET PLACEMENT (policy) | RESET PLACEMENT}
 *     ALTER TABLE name {SET PLACEMENT (policy) | RESET PLACEMENT} WHERE column = value
 *     SHOW PLACEMENT FOR {DATABASE | TABLE | INDEX} name
 *
 * The policy's grammar is that of placement/core/policy.h.
 */
#include <string.h>

#include "lemon/parse.h"
#include "placement/core/policy.h"
#include "sql/parse/index_options.h"
#include "sql/parse/words.h"
#include "sql/types/utf8.h"

/* Of a byte of the policy, from 1 on, in the statement's characters. */
static int place_of(const struct token *policy, int position)
{
    return policy->pos + (int)utf8_count(bytes_of(policy->str, (size_t)position - 1));
}

static void place_list(const struct token *text, struct policy_list *l)
{
    for (size_t i = 0; i < l->n; i++)
        l->at[i].position = place_of(text, l->at[i].position);
}

static const struct policy *read_policy(struct parser *p, const struct token *text)
{
    struct policy *policy = arena_zalloc(p->mem, sizeof *policy);
    struct err why;

    if (policy_parse(bytes_str(text->str), policy, &why) != ST_OK) {
        parser_fail(p, why.sqlstate, place_of(text, why.position), "%s", why.msg);
        return policy;
    }
    place_list(text, &policy->voters);
    place_list(text, &policy->witnesses);
    place_list(text, &policy->replicas);
    place_list(text, &policy->leaders);
    place_list(text, &policy->residency);
    if (policy->n_survive > 0)
        policy->survive_position = place_of(text, policy->survive_position);
    if (policy->history_s > 0)
        policy->history_position = place_of(text, policy->history_position);
    return policy;
}

struct stmt *placement_new(struct parser *p, enum placed_kind kind, struct qual_name name,
                           bool if_exists, struct token how)
{
    struct placement_stmt *s = arena_zalloc(p->mem, sizeof *s);

    *s = (struct placement_stmt){.of = {kind, name}, .if_exists = if_exists};
    if (how.kind == TK_POLICY)
        s->policy = read_policy(p, &how);
    else if (strcmp(how.str, "placement") != 0)
        parser_syntax_error(p, &how);
    return stmt_new(p, STMT_PLACEMENT, s);
}

const struct token *placement_how(struct words *w)
{
    size_t how = w->at + 1;

    if (words_are(w, "set", "placement") && how + 1 < w->list.n &&
        w->list.items[how + 1].kind == TK_POLICY)
        how++;
    else if (!words_are(w, "reset", "placement"))
        return NULL;
    w->at = how + 1;
    words_end(w);
    return &w->list.items[how];
}

struct stmt *show_placement_new(struct parser *p, struct token topic, struct token word,
                                struct token kind, struct qual_name name)
{
    static const char *const kinds[] = {
        [PLACED_DATABASE] = "database", [PLACED_TABLE] = "table", [PLACED_INDEX] = "index"};
    struct placed_name *of = arena_zalloc(p->mem, sizeof *of);
    struct stmt *s = show_new(p, topic.str, NULL);

    if (strcmp(topic.str, "placement") != 0)
        parser_syntax_error(p, &word);
    while (of->kind < PLACED_INDEX && strcmp(kind.str, kinds[of->kind]) != 0)
        of->kind++;
    if (strcmp(kind.str, kinds[of->kind]) != 0)
        parser_syntax_error(p, &kind);
    of->name = name;
    s->show->placed = of;
    return s;
}

static bool is_index_option(const char *method, const char *name)
{
    static const char *const options[][2] = {
        {"btree", "fillfactor"},      {"btree", "deduplicate_items"},
        {"btree", OPTION_INTERLEAVE}, {"btree", "vacuum_cleanup_index_scale_factor"},
        {"hash", "fillfactor"},       {"gist", "fillfactor"},
        {"gist", "buffering"},        {"spgist", "fillfactor"},
        {"gin", "fastupdate"},        {"gin", "gin_pending_list_limit"},
        {"brin", "pages_per_range"},  {"brin", "autosummarize"}};

    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
        if (strcmp(method, options[i][0]) == 0 && strcmp(name, options[i][1]) == 0)
            return true;
    }
    return strcmp(name, OPTION_CREATED_WITH_TABLE) == 0 || strcmp(name, OPTION_TIME_ZONE) == 0;
}

void check_index_options(struct parser *p, const char *method, struct table_options options)
{
    for (size_t i = 0; i < options.n; i++) {
        const struct ident *name = &options.items[i].name;

        if (!is_index_option(method != NULL ? method : "btree", name->name))
            parser_fail(p, SQLSTATE_INVALID_PARAMETER_VALUE, name->pos,
                        "unrecognized parameter \"%s\"", name->name);
    }
}

bool is_created_with_table(struct table_options index_options)
{
    for (size_t i = 0; i < index_options.n; i++) {
        if (strcmp(index_options.items[i].name.name, OPTION_CREATED_WITH_TABLE) == 0)
            return true;
    }
    return false;
}
