/*
 * log_statement.h - the statements of a binary log: what each means for the followed tables, and
 * applying the schema changes among them.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_LOG_STATEMENT_H
#define MRD_TOOLS_IMPORT_FOLLOW_LOG_STATEMENT_H

#include "tools/import/follow/binlog.h"
#include "tools/import/follow/shard.h"

enum statement_effect {
    EFFECT_NONE,
    EFFECT_BEGIN,
    EFFECT_COMMIT,
    EFFECT_ROLLBACK, /* of the transaction */
    EFFECT_SAVEPOINT,
    EFFECT_UNDO,      /* to a savepoint */
    EFFECT_XA_END,    /* of a transaction that is then prepared */
    EFFECT_XA_COMMIT, /* of one that was prepared under an earlier GTID */
    EFFECT_XA_ROLLBACK,
    EFFECT_NEW_TABLE,   /* the database may have a table that is not followed yet */
    EFFECT_TRUNCATE,    /* of a followed table */
    EFFECT_ALTER,       /* of a followed table, which may be an addition */
    EFFECT_UNSUPPORTED, /* another schema change of a followed table */
    EFFECT_WRITE        /* in the statement format, so its rows are unknown */
};

struct log_statement {
    enum statement_effect effect;
    uint64_t name;         /* the hash of that of an XA transaction or a savepoint */
    const char *obstacle;  /* the setting for which an ALTER is not applied, or NULL */
    struct strings tables; /* the followed ones that it changes; valid until those are redefined */
};

/* The caller frees out->tables. */
void log_statement_classify(const struct shard *s, const struct binlog_event *event,
                            struct log_statement *out);
/* Returns whether --skip names the transaction. */
bool log_statement_is_skipped(struct shard *s, const struct gtid *id);
/* Applies a statement from EFFECT_TRUNCATE on, and commits it with the shard's position, which must
 * include it. Fails with instructions if that is not possible. */
enum status log_statement_apply(struct shard *s, const struct log_statement *statement,
                                struct bytes sql, const struct gtid *id, struct err *err);

#endif
