/*
 * chaos_workload KIND HOSTS CLIENTS SEED PAUSE_US - makes the tables of a kind, then lets clients work on them until standard input
 * ends; at the end all is read once more. The history (tests/check) goes to standard output, a line when its operation ends.
 *
 * Client I begins at node I mod the number of nodes, and goes on to another one when that is gone. PAUSE_US: between operations of a client,
 * on average. Environment: ISOLATION, as SQL has it; else serializable. CASCADES: see kind.copied. Exit 0: the history is whole. 2: it is not, since the tables could not be made or read for a minute.
 *
 *     chaos_workload now      the clock of histories, ns
 */
#include "tests/chaos/workload.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"

enum { CLIENTS_MAX = 64 };

enum mrd_status begin(struct client *c)
{
    const char *level = getenv("ISOLATION");
    char sql[64];
    enum mrd_status st;

    (void)snprintf(sql, sizeof sql, "BEGIN ISOLATION LEVEL %s",
                   level != NULL ? level : "SERIALIZABLE"); /* too long: no such level */
    st = mrd_run(c->link.conn, sql, NULL);

    c->in_transaction = st == MRD_OK;
    return st;
}

void say(struct client *c, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    c->len += (size_t)vsnprintf(c->steps + c->len, sizeof c->steps - c->len, fmt, ap);
    va_end(ap);
    ASSERT(c->len < sizeof c->steps);
}

int64_t fresh_value(struct client *c)
{
    c->writes = true;
    return ++c->load->next_value;
}

static void note(struct client *c, int64_t invoke, int64_t complete, const char *result,
                 int64_t timestamp)
{
    char text[32] = "-";

    if (timestamp != 0)
        (void)snprintf(text, sizeof text, "%" PRId64, timestamp); /* fits */
    /* One call, so that lines of several threads do not mix. */
    if (printf("%d %" PRId64 " %" PRId64 " %s %s%s\n", c->id, invoke, complete, result, text,
               c->steps) < 0 ||
        fflush(stdout) != 0) {
        (void)fprintf(stderr, "chaos_workload: cannot write: %s\n", strerror(errno));
        exit(2);
    }
}

/* Runs an operation, and commits it if it began a transaction. It may have been done in spite of an error if the last word of it was
 * on its way: the COMMIT, or a statement outside of a transaction. */
static enum mrd_status run(struct client *c, enum mrd_status (*operate)(struct client *c))
{
    int64_t invoke = mono_now(), complete, timestamp = 0;
    enum mrd_status st;
    bool last_word;

    c->len = 0;
    c->steps[0] = '\0';
    c->writes = c->in_transaction = false;
    st = operate(c);
    last_word = !c->in_transaction;
    if (st == MRD_OK && c->in_transaction) {
        st = mrd_run(c->link.conn, "COMMIT", NULL);
        last_word = true;
    }
    complete = mono_now();
    if (st == MRD_OK) {
        if (c->load->kind->timestamps && c->writes &&
            mrd_commit_timestamp(c->link.conn, &timestamp) != MRD_OK)
            timestamp = 0; /* then nobody knows it */
        note(c, invoke, complete, "ok", timestamp);
        return MRD_OK;
    }
    if (c->writes)
        note(c, invoke, complete,
             last_word && (st == MRD_UNKNOWN || st == MRD_LOST) ? "unknown" : "fail", 0);
    if (mrd_connected(c->link.conn) && mrd_txn_state(c->link.conn) != MRD_IDLE)
        (void)mrd_run(c->link.conn, "ROLLBACK", NULL); /* if it fails, the connection goes */
    return st;
}

static void *client_main(void *arg)
{
    struct client *c = arg;

    while (!c->load->stop) {
        if (!link_up(&c->link))
            continue;
        if (run(c, c->load->kind->operate) == MRD_ERROR) {
            (void)fprintf(stderr, "chaos_workload %s: %s %s\n", c->load->kind->name,
                          link_sqlstate(&c->link), mrd_error(c->link.conn)->message);
            link_down(&c->link); /* another node may do better */
            c->link.host = (c->link.host + 1) % c->load->hosts.n;
        }
        if (c->load->pause_ns > 0)
            mono_sleep_until(mono_now() + rng_between(&c->rng, 0, 2 * c->load->pause_ns));
    }
    link_down(&c->link);
    return NULL;
}

/* -------- before and after -------- */

static enum mrd_status make_tables(struct mrd_conn *conn, void *arg)
{
    const struct load *l = arg;
    const struct kind *k = l->kind;
    char sql[256];
    enum mrd_status st = MRD_OK;

    if (l->cascades) {
        (void)snprintf(sql, sizeof sql, "DROP TABLE IF EXISTS %s_copy", k->copied);
        st = mrd_run(conn, sql, NULL);
    }
    for (size_t i = 0; i < sizeof k->tables / sizeof k->tables[0] && st == MRD_OK; i++)
        if (k->tables[i] != NULL)
            st = mrd_run(conn, k->tables[i], NULL);
    if (st != MRD_OK || !l->cascades)
        return st;
    (void)snprintf(sql, sizeof sql,
                   "ALTER TABLE %s ADD UNIQUE (v, k); CREATE TABLE %s_copy (k BIGINT PRIMARY KEY, "
                   "v BIGINT, FOREIGN KEY (k, v) REFERENCES %s (k, v) ON UPDATE CASCADE)",
                   k->copied, k->copied, k->copied);
    return mrd_run(conn, sql, NULL);
}

/* Does one operation until it has succeeded. MRD_DONE: there was nothing to do. */
static enum mrd_status insist(struct client *c, enum mrd_status (*operate)(struct client *c))
{
    int64_t deadline = mono_now() + 60 * (int64_t)NS_PER_S;
    enum mrd_status st = MRD_LOST;

    while (st != MRD_OK && st != MRD_DONE && mono_now() < deadline)
        st = link_up(&c->link) ? run(c, operate) : MRD_LOST;
    return st;
}

static enum mrd_status look_next(struct client *c)
{
    return c->load->kind->look(c, c->load->looked_at);
}

static bool look_at_all(struct client *c)
{
    enum mrd_status st;

    while ((st = insist(c, look_next)) == MRD_OK)
        c->load->looked_at++;
    return st == MRD_DONE;
}

static bool work(struct load *l, int n, uint64_t seed)
{
    struct client *clients = xcalloc((size_t)n, sizeof *clients);
    struct client *first = &clients[0];
    char byte;
    bool ok;

    for (int i = 0; i < n; i++) {
        clients[i].load = l;
        clients[i].id = i;
        clients[i].link = (struct link){.hosts = &l->hosts, .host = i % l->hosts.n, .roam = true};
        rng_seed(&clients[i].rng, seed * CLIENTS_MAX + (uint64_t)i);
    }
    ok = link_persist(&first->link, "making tables", make_tables, l);
    l->begun_ns = mono_now();
    if (ok && l->kind->open != NULL)
        ok = insist(first, l->kind->open) == MRD_OK;
    if (!ok) {
        free(clients);
        return false;
    }
    for (int i = 0; i < n; i++) {
        if (pthread_create(&clients[i].thread, NULL, client_main, &clients[i]) != 0) {
            (void)fprintf(stderr, "chaos_workload: no thread\n");
            exit(2);
        }
    }
    while (read(STDIN_FILENO, &byte, 1) > 0 || errno == EINTR)
        errno = 0;
    l->stop = true;
    for (int i = 0; i < n; i++)
        (void)pthread_join(clients[i].thread, NULL);
    ok = look_at_all(first);
    link_down(&first->link);
    free(clients);
    return ok;
}

int main(int argc, char **argv)
{
    static struct load l;
    const struct kind *k = kinds;
    long n;
    bool ok;

    if (argc == 2 && strcmp(argv[1], "now") == 0) {
        printf("%" PRId64 "\n", mono_now());
        return 0;
    }
    while (argc == 6 && k->name != NULL && strcmp(k->name, argv[1]) != 0)
        k++;
    n = argc == 6 ? strtol(argv[3], NULL, 10) : 0;
    if (argc != 6 || k->name == NULL || n < 1 || n > CLIENTS_MAX ||
        !hosts_parse(&l.hosts, argv[2])) {
        (void)fprintf(stderr, "usage: chaos_workload KIND HOSTS CLIENTS SEED PAUSE_US\n");
        return 2;
    }
    l.kind = k;
    l.cascades = k->copied != NULL && getenv("CASCADES") != NULL;
    l.pause_ns = strtoll(argv[5], NULL, 10) * NS_PER_US;
    ok = work(&l, (int)n, strtoull(argv[4], NULL, 10));
    hosts_fini(&l.hosts);
    return ok ? 0 : 2;
}
