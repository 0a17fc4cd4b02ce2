#include "tools/client/slot_reader.h"

#include <libpq-fe.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"

enum {
    XLOG_HEAD = 25,     /* 'w', two positions and a time */
    KEEPALIVE = 18,     /* 'k', a position, a time, and whether a reply is due */
    STATUS_UPDATE = 34, /* 'r', three positions, a time and a flag */
    COMMAND_MAX = 256
};

struct slot_reader {
    PGconn *pg;
    char *message; /* libpq's; NULL if there is none */
};

struct slot_reader *slot_reader_open(const struct mrd_conn *like, const char *url)
{
    static const char *const names[] = {"dbname", "host", "port", "user", "replication", NULL};
    const char *values[] = {url != NULL ? url : mrd_database(like), mrd_host(like), mrd_port(like),
                            mrd_user(like), "database"};
    struct slot_reader *r = xcalloc(1, sizeof *r);

    r->pg = PQconnectdbParams(names, values, 1);
    return r;
}

void slot_reader_close(struct slot_reader *r)
{
    if (r == NULL)
        return;
    PQfreemem(r->message);
    PQfinish(r->pg);
    free(r);
}

const char *slot_reader_error(const struct slot_reader *r)
{
    return PQerrorMessage(r->pg);
}

static bool run_command(struct slot_reader *r, const char *command, ExecStatusType expected)
{
    PGresult *res = PQexec(r->pg, command);
    bool ok = PQresultStatus(res) == expected;

    PQclear(res);
    return ok;
}

bool slot_reader_create(struct slot_reader *r, const char *slot)
{
    char command[COMMAND_MAX];

    (void)snprintf(command, sizeof command,
                   "CREATE_REPLICATION_SLOT %s TEMPORARY LOGICAL pgoutput NOEXPORT_SNAPSHOT", slot);
    return PQstatus(r->pg) == CONNECTION_OK && run_command(r, command, PGRES_TUPLES_OK);
}

bool slot_reader_start(struct slot_reader *r, const char *slot, const char *publication)
{
    char command[COMMAND_MAX];

    (void)snprintf(command, sizeof command,
                   "START_REPLICATION SLOT %s LOGICAL 0/0 (proto_version '1', "
                   "publication_names '%s')",
                   slot, publication);
    return run_command(r, command, PGRES_COPY_BOTH);
}

static bool answer_keepalive(struct slot_reader *r)
{
    char status[STATUS_UPDATE] = {'r'};

    for (size_t i = 0; i < 3; i++) /* written, flushed and applied */
        memcpy(status + 1 + i * sizeof(uint64_t), r->message + 1, sizeof(uint64_t));
    return PQputCopyData(r->pg, status, sizeof status) == 1 && PQflush(r->pg) == 0;
}

bool slot_reader_next(struct slot_reader *r, int timeout_ms, struct bytes *out)
{
    struct pollfd input = {.fd = PQsocket(r->pg), .events = POLLIN};
    int len;

    *out = (struct bytes){0};
    PQfreemem(r->message);
    r->message = NULL;
    len = PQgetCopyData(r->pg, &r->message, 1);
    if (len == 0)
        return poll(&input, 1, timeout_ms) <= 0 || PQconsumeInput(r->pg) == 1;
    if (len == -1) /* the result has the error */
        PQclear(PQgetResult(r->pg));
    if (len == KEEPALIVE && r->message[0] == 'k' && r->message[KEEPALIVE - 1] != 0)
        return answer_keepalive(r);
    if (len > XLOG_HEAD && r->message[0] == 'w')
        *out = bytes_of(r->message + XLOG_HEAD, (size_t)len - XLOG_HEAD);
    return len > 0;
}
