#include "sql/session/statement_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "sql/parse/ast_explain.h"
#include "sql/parse/fingerprint.h"
#include "sql/parse/redact.h"
#include "sql/session/session_int.h"
#include "sql/types/utf8.h"

#define SESSION_FORMAT  "session=%d client=%s user=\"%s\" database=\"%s\" "
#define SESSION_ARGS(s) (int)(s)->env.pid, (s)->client, (s)->who.shown.session, (s)->env.database

char *statement_log_text(const struct stmt *stmt, const char *source)
{
    struct bytes text = bytes_of(source + stmt->begin, stmt->len);
    struct buf normalized = {0};
    struct arena mem;
    char *result;

    if (stmt_has(stmt->kind == STMT_EXPLAIN ? stmt->explain->stmt : stmt, STMT_HAS_SECRETS)) {
        fingerprint_normalize(text, STATEMENT_LOG_TEXT_MAX, &normalized);
        text = buf_bytes(&normalized);
    }
    arena_init(&mem, 0);
    text.len = utf8_clip(text, STATEMENT_LOG_TEXT_MAX);
    result =
        xstrdup(sql_redact_passwords(arena_strndup(&mem, (const char *)text.ptr, text.len), &mem));
    arena_fini(&mem);
    buf_fini(&normalized);
    return result;
}

/* Returns the lowest value of log_statement that covers the statement. */
static enum log_statements class_of(const struct stmt *stmt)
{
    if (stmt->kind == STMT_PREPARE)
        return class_of(stmt->prepare->stmt);
    if (stmt->kind == STMT_EXPLAIN)
        return stmt->explain->analyze ? class_of(stmt->explain->stmt) : LOG_STATEMENTS_ALL;
    if (stmt->kind == STMT_COPY)
        return stmt->copy->from || stmt_changes_data(stmt->copy->query) ? LOG_STATEMENTS_MOD
                                                                        : LOG_STATEMENTS_ALL;
    if (stmt->kind == STMT_TRUNCATE || stmt_changes_data(stmt))
        return LOG_STATEMENTS_MOD;
    return stmt_has(stmt, STMT_IS_SCHEMA_CHANGE | STMT_ADMINISTERS) ? LOG_STATEMENTS_DDL
                                                                    : LOG_STATEMENTS_ALL;
}

void statement_log_start(const struct session *s, const struct stmt *stmt, const char *source)
{
    char *text;

    if (class_of(stmt) > s->stats.log->statements)
        return;
    text = statement_log_text(stmt, source);
    log_audit(s->db->opts.log, LOG_INFO, "sql.statement", SESSION_FORMAT "statement=\"%s\"",
              SESSION_ARGS(s), text);
    free(text);
}

static double ms(int64_t ns)
{
    return (double)ns / NS_PER_MS;
}

void time_split_format(int64_t ns, const struct time_account *split,
                       char out[static TIME_SPLIT_TEXT_MAX])
{
    (void)snprintf(
        out, TIME_SPLIT_TEXT_MAX,
        "planning_ms=%.3f execution_ms=%.3f admission_ms=%.3f lock_ms=%.3f "
        "remote_ms=%.3f replication_ms=%.3f commit_wait_ms=%.3f",
        ms(split->ns[TIME_PLANNING]), ms(ns > split->total_ns ? ns - split->total_ns : 0),
        ms(split->ns[TIME_ADMISSION]), ms(split->ns[TIME_LOCK]), ms(split->ns[TIME_REMOTE]),
        ms(split->ns[TIME_REPLICATION]), ms(split->ns[TIME_COMMIT_WAIT])); /* it fits */
}

void statement_log_slow(const struct session *s, const char *text, int64_t ns,
                        const struct time_account *split, const struct err *err)
{
    const struct session_stats *t = &s->stats;
    char parts[TIME_SPLIT_TEXT_MAX];

    time_split_format(ns, split, parts);
    log_audit(s->db->opts.log, LOG_INFO, "sql.slow_statement",
              SESSION_FORMAT "duration_ms=%.3f %s rows=%" PRId64 " retries=%" PRId64
                             " sqlstate=\"%.5s\" fingerprint=\"%016" PRIx64 "\" statement=\"%s\"",
              SESSION_ARGS(s), ms(ns), parts, t->rows, t->retries,
              err == NULL ? SQLSTATE_OK : err->sqlstate, t->slot->key.fingerprint, text);
}
