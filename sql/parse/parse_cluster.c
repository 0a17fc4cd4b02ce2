/*
 * ALTER CLUSTER, word by word: its words are names, not keywords, so that none is taken from anybody's columns.
 *
 *     ALTER CLUSTER [GROUP g] ADD NODE n [AS VOTER | LEARNER | WITNESS]
 *                             REMOVE NODE n
 *                             REPLACE NODE n WITH [NODE] n
 *                             MOVE TO {NODE | NODES} n [AS ...], ...
 *                             PREFER NODE {n | NONE}
 *                             SET LEADER [TO] [NODE] n
 *     ALTER CLUSTER DRAIN NODE n
 *                   {PAUSE | RESUME | RESET} PLACEMENT
 *                   PURGE DROPPED
 *                   SET VERSION [TO | =] n
 *                   RESET VERSION
 *                   DRILL KILL 'nodes' FOR 'time' [ABORT IF 'rule']
 *
 * and {CANCEL | PAUSE | RESUME} JOB n; and ALTER {TABLE | INDEX} name SPLIT AT VALUES (...), ...
 */
#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#include "lemon/parse.h"
#include "sql/parse/words.h"

static uint64_t number(struct words *w, uint64_t max)
{
    const struct token *t = &w->list.items[w->at];
    unsigned long long v;

    if (w->at == w->list.n || t->kind != TK_ICONST) {
        words_refuse(w);
        return 0;
    }
    errno = 0;
    v = strtoull(t->str, NULL, 10);
    if (errno != 0 || v == 0 || v > max)
        parser_fail(w->p, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, t->pos,
                    "%s is not a valid node, group or job id", t->str);
    w->at++;
    return v;
}

static void node(struct words *w, struct alter_cluster_stmt *s)
{
    int pos = w->at < w->list.n ? w->list.items[w->at].pos : 0;
    uint32_t n = (uint32_t)number(w, UINT32_MAX);

    if (s->n_nodes == CLUSTER_NODES_MAX)
        parser_fail(w->p, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, pos, "more than %d nodes",
                    CLUSTER_NODES_MAX);
    else
        s->nodes[s->n_nodes++] = n;
}

/* n [AS VOTER | LEARNER | WITNESS] */
static void member(struct words *w, struct alter_cluster_stmt *s)
{
    size_t i = s->n_nodes;

    node(w, s);
    if (i == CLUSTER_NODES_MAX || !words_accept(w, "as") || words_accept(w, "voter"))
        return;
    s->parts[i] = words_accept(w, "learner") ? CLUSTER_LEARNER : CLUSTER_WITNESS;
    if (s->parts[i] == CLUSTER_WITNESS)
        words_expect(w, "witness");
}

static const char *string(struct words *w)
{
    if (w->at < w->list.n && w->list.items[w->at].kind == TK_SCONST)
        return w->list.items[w->at++].str;
    words_refuse(w);
    return "";
}

static void drill(struct words *w, struct alter_cluster_stmt *s)
{
    s->change = CLUSTER_DRILL;
    words_expect(w, "kill");
    s->drill.kill = string(w);
    words_expect(w, "for");
    s->drill.length = string(w);
    if (!words_accept(w, "abort"))
        return;
    words_expect(w, "if");
    s->drill.abort_if = string(w);
}

static void set_version(struct words *w, struct alter_cluster_stmt *s)
{
    const struct token *t;

    s->change = CLUSTER_SET_VERSION;
    words_expect(w, "set");
    words_expect(w, "version");
    if (!words_accept(w, "to"))
        (void)words_accept(w, "=");
    t = &w->list.items[w->at];
    if (w->at < w->list.n && t->kind == TK_ICONST && (strtoull(t->str, NULL, 10) - 1 >= UINT32_MAX))
        parser_fail(w->p, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, t->pos,
                    "%s is not a valid cluster version", t->str);
    s->version = (uint32_t)number(w, UINT32_MAX);
}

/* What concerns all groups, or none. False: it is something else. */
static bool general_action(struct words *w, struct alter_cluster_stmt *s)
{
    if (words_accept(w, "drain")) {
        s->change = CLUSTER_DRAIN;
        words_expect(w, "node");
        node(w, s);
        return true;
    }
    if (words_accept(w, "drill")) {
        drill(w, s);
        return true;
    }
    if (words_are(w, "set", "version")) {
        set_version(w, s);
        return true;
    }
    if (words_are(w, "reset", "version")) {
        s->change = CLUSTER_RESET_VERSION;
        w->at += 2;
        return true;
    }
    if (words_accept(w, "purge")) {
        s->change = CLUSTER_PURGE;
        words_expect(w, "dropped");
        return true;
    }
    if (words_accept(w, "pause"))
        s->change = CLUSTER_PAUSE;
    else if (words_accept(w, "resume"))
        s->change = CLUSTER_RESUME;
    else if (words_accept(w, "reset"))
        s->change = CLUSTER_RESET;
    else
        return false;
    words_expect(w, "placement");
    return true;
}

static void action(struct words *w, struct alter_cluster_stmt *s)
{
    if (words_accept(w, "add")) {
        s->change = CLUSTER_ADD;
        words_expect(w, "node");
        member(w, s);
    } else if (words_accept(w, "remove")) {
        s->change = CLUSTER_REMOVE;
        words_expect(w, "node");
        node(w, s);
    } else if (words_accept(w, "replace")) {
        s->change = CLUSTER_REPLACE;
        words_expect(w, "node");
        node(w, s);
        words_expect(w, "with");
        (void)words_accept(w, "node");
        node(w, s);
    } else if (words_accept(w, "move")) {
        s->change = CLUSTER_MOVE;
        words_expect(w, "to");
        if (!words_accept(w, "nodes"))
            words_expect(w, "node");
        do
            member(w, s);
        while (words_accept(w, ","));
    } else if (words_accept(w, "prefer")) {
        s->change = CLUSTER_PREFER;
        words_expect(w, "node");
        if (!words_accept(w, "none"))
            node(w, s);
    } else {
        s->change = CLUSTER_LEADER;
        words_expect(w, "set");
        words_expect(w, "leader");
        (void)words_accept(w, "to");
        (void)words_accept(w, "node");
        node(w, s);
    }
}

static const char *const job_verbs[] = {
    [JOB_STMT_CANCEL] = "cancel", [JOB_STMT_PAUSE] = "pause", [JOB_STMT_RESUME] = "resume"};

bool is_job_verb(const struct token *t)
{
    for (size_t i = 0; t->kind == TK_ID && i < sizeof job_verbs / sizeof job_verbs[0]; i++) {
        if (strcmp(t->str, job_verbs[i]) == 0)
            return true;
    }
    return false;
}

struct stmt *job_stmt_new(struct parser *p, struct token verb, struct token what, struct token id)
{
    struct job_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p, .list = {&id, 1}};

    while (strcmp(verb.str, job_verbs[s->verb]) != 0)
        s->verb++;
    if (s->verb == JOB_STMT_CANCEL && strcmp(what.str, "session") == 0)
        s->of = JOB_STMT_OF_SESSION;
    else if (s->verb == JOB_STMT_CANCEL && strcmp(what.str, "query") == 0)
        s->of = JOB_STMT_OF_QUERY;
    else if (strcmp(what.str, "job") != 0)
        parser_syntax_error(p, &what);
    s->id = number(&w, INT64_MAX);
    return stmt_new(p, STMT_JOB, s);
}

struct stmt *split_stmt_new(struct parser *p, struct qual_name of, struct token word,
                            const struct select_stmt *at)
{
    struct split_stmt *s = arena_zalloc(p->mem, sizeof *s);

    *s = (struct split_stmt){.of = of, .at = at, .unsplit = strcasecmp(word.str, "split") != 0};
    if (strcasecmp(word.str, at == NULL ? "merge" : "unsplit") != 0 && (s->unsplit || at == NULL))
        parser_syntax_error(p, &word);
    return stmt_new(p, STMT_SPLIT, s);
}

struct stmt *alter_cluster_new(struct parser *p, struct token what, struct token_list words)
{
    struct alter_cluster_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p, .list = words};

    if (strcasecmp(what.str, "database") == 0)
        return alter_database_new(p, words);
    if (strcasecmp(what.str, "cluster") != 0)
        parser_syntax_error(p, &what);
    if (words_accept(&w, "group"))
        s->group = number(&w, UINT64_MAX);
    if (s->group != 0 || !general_action(&w, s))
        action(&w, s);
    words_end(&w);
    return stmt_new(p, STMT_ALTER_CLUSTER, s);
}
