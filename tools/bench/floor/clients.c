/*
 * Enough of PostgreSQL's protocol for pgbench -M prepared, with a thread for each connection. A
 * statement's first parameter is its key. A SELECT returns one row, in a column named seq.
 */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "tools/bench/floor/floor.h"

enum { STATEMENTS_MAX = 64, BUFFER_BYTES = 16384, BACKLOG = 512, KEY_BYTES = 48 };

enum verb { VERB_SELECT, VERB_BEGIN, VERB_COMMIT, VERB_WRITE };

struct session {
    int fd;
    bool is_spread, is_in_block, has_executed;
    uint32_t leader; /* of the transaction's first key */
    enum verb verb;  /* of the bound statement */
    size_t n_statements, n_out;
    struct {
        char name[32];
        enum verb verb;
    } statements[STATEMENTS_MAX];
    char in[BUFFER_BYTES + 1], out[BUFFER_BYTES];
};

static void put(struct session *s, char type, const void *body, size_t len)
{
    const uint32_t length = htonl((uint32_t)len + 4);

    require(s->n_out + 5 + len <= sizeof s->out, "reply");
    s->out[s->n_out] = type;
    memcpy(s->out + s->n_out + 1, &length, 4);
    memcpy(s->out + s->n_out + 5, body, len);
    s->n_out += 5 + len;
}

static void reply(struct session *s)
{
    const size_t len = s->n_out;

    s->n_out = 0;
    (void)send(s->fd, s->out, len, MSG_NOSIGNAL); /* the client may have gone */
}

void clients_reply(uint64_t session)
{
    reply((struct session *)(uintptr_t)session); /* NOLINT(performance-no-int-to-ptr) */
}

static uint32_t get_u32(const char *at)
{
    uint32_t value;

    memcpy(&value, at, sizeof value);
    return ntohl(value);
}

static const char *after(const char *text)
{
    return text + strlen(text) + 1;
}

static void parse(struct session *s, const char *name)
{
    static const char *const words[] = {"SELECT", "BEGIN", "COMMIT", ""};
    enum verb verb = VERB_SELECT;

    while (strncasecmp(after(name), words[verb], strlen(words[verb])) != 0)
        verb++;
    require(s->n_statements < STATEMENTS_MAX, "too many statements");
    (void)snprintf(s->statements[s->n_statements].name, sizeof s->statements[0].name, "%.31s",
                   name);
    s->statements[s->n_statements++].verb = verb;
    put(s, '1', "", 0);
}

/* pgbench sends text, and no format codes. */
static void bind_statement(struct session *s, const char *portal)
{
    const char *name = after(portal), *counts = after(name);

    for (size_t i = 0; i < s->n_statements; i++)
        if (strcmp(s->statements[i].name, name) == 0)
            s->verb = s->statements[i].verb;
    if (s->verb == VERB_BEGIN)
        s->leader = 0;
    else if (!s->is_in_block || s->leader == 0)
        s->leader =
            s->is_spread && counts[3] > 0 ? 1 + (uint32_t)strtoul(counts + 8, NULL, 10) % NODES : 1;
    put(s, '2', "", 0);
}

static void describe(struct session *s)
{
    static const char column[] = "\0\1seq\0\0\0\0\0\0\0\0\0\0\31\377\377\377\377\377\377\0";

    put(s, s->verb == VERB_SELECT ? 'T' : 'n', column, s->verb == VERB_SELECT ? sizeof column : 0);
}

static void execute(struct session *s)
{
    const char *tag = s->verb == VERB_SELECT ? "SELECT 1" : "UPDATE 1";
    char row[6 + ROW_BYTES] = {0, 1, 0, 0, 0, ROW_BYTES};

    memset(row + 6, '1', ROW_BYTES);
    if (s->verb == VERB_SELECT)
        put(s, 'D', row, sizeof row);
    put(s, 'C', tag, strlen(tag) + 1);
    s->is_in_block = s->verb == VERB_BEGIN || (s->is_in_block && s->verb != VERB_COMMIT);
    s->has_executed = true;
}

/* A statement in a block costs a call, like a read. */
static void finish(struct session *s)
{
    const bool commits = s->verb == VERB_COMMIT || (s->verb == VERB_WRITE && !s->is_in_block);
    const bool has_work = s->has_executed && s->verb != VERB_BEGIN;

    s->has_executed = false;
    put(s, 'Z', s->is_in_block ? "T" : "I", 1);
    if (!has_work || (s->leader == self && !commits)) {
        reply(s);
    } else if (s->leader != self) {
        links_call(s->leader, commits ? MESSAGE_WRITE : MESSAGE_READ, (uintptr_t)s,
                   commits ? ENTRY_BYTES : KEY_BYTES);
    } else {
        replication_step((struct message){MESSAGE_WRITE, self, 0, (uintptr_t)s});
        links_flush();
    }
}

static void handle(struct session *s, const char *message)
{
    if (message[0] == 'P')
        parse(s, message + 5);
    else if (message[0] == 'B')
        bind_statement(s, message + 5);
    else if (message[0] == 'D')
        describe(s);
    else if (message[0] == 'E')
        execute(s);
    else if (message[0] == 'S')
        finish(s);
}

static bool greet(struct session *s)
{
    static const char version[] = "server_version\00015.0";

    while (recv(s->fd, s->in, BUFFER_BYTES, 0) >= 8) {
        if (get_u32(s->in + 4) >> 16 != 3) {         /* it asks for encryption */
            (void)send(s->fd, "N", 1, MSG_NOSIGNAL); /* the next read notices a failure */
            continue;
        }
        put(s, 'R', zeros, 4);
        put(s, 'S', version, sizeof version);
        finish(s);
        return true;
    }
    return false;
}

/* The session is never freed, because an answer may still be on its way. */
static void *serve(void *session)
{
    struct session *s = session;
    const bool is_open = greet(s);
    size_t len = 0;

    for (ssize_t n; is_open && (n = recv(s->fd, s->in + len, BUFFER_BYTES - len, 0)) > 0;) {
        size_t at = 0;

        for (len += (size_t)n; len - at >= 5 && len - at > get_u32(s->in + at + 1);
             at += 1 + get_u32(s->in + at + 1))
            handle(s, s->in + at);
        len -= at;
        memmove(s->in, s->in + at, len);
    }
    (void)close(s->fd); /* all replies have been sent */
    return NULL;
}

void clients_serve(const char *port, bool is_spread)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)strtoul(port, NULL, 10)),
                                        .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;

    require(listener >= 0 && setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
                bind(listener, (const struct sockaddr *)&address, sizeof address) == 0 &&
                listen(listener, BACKLOG) == 0,
            "listen");
    for (;;) {
        struct session *s = calloc(1, sizeof *s);

        require(s != NULL && (s->fd = accept(listener, NULL, NULL)) >= 0 &&
                    setsockopt(s->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0,
                "accept");
        s->is_spread = is_spread;
        spawn(serve, s);
    }
}
