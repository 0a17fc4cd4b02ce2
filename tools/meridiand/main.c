/*
 * meridiand - one node of a Meridian cluster. Everything is in its parts; here are the process's own matters:
 * flags, signals, exit codes.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/audit_file.h"
#include "base/clock.h"
#include "base/descriptors.h"
#include "base/log.h"
#include "base/log_json.h"
#include "base/long_lived.h"
#include "base/standard_streams.h"
#include "tools/build_info/build_info.h"
#include "tools/meridiand/backup_command.h"
#include "tools/meridiand/embedded.h"
#include "tools/meridiand/notify.h"
#include "tools/meridiand/options.h"
#include "tools/meridiand/preflight.h"
#include "tools/meridiand/recover/command.h"
#include "tools/meridiand/reload.h"
#include "tools/meridiand/server.h"
#include "tools/meridiand/status/inspect.h"
#include "tools/meridiand/store_command.h"

enum { EXIT_BAD_FLAGS = 64, EXIT_CANNOT_GO_ON = 70 };
enum { UNUSED_POLL_MS = 500 }; /* for shells that are killed; the others send SIGUSR1 */

/* Before any thread is there, so that all inherit it: signals then come to sigwait alone. */
static void block_signals(sigset_t *out_wait_for)
{
    sigset_t blocked;

    sigemptyset(out_wait_for);
    sigaddset(out_wait_for, SIGTERM);
    sigaddset(out_wait_for, SIGINT);
    sigaddset(out_wait_for, SIGHUP);
    sigaddset(out_wait_for, SIGUSR1);
    blocked = *out_wait_for;
    sigaddset(&blocked, SIGPIPE);
    sigaddset(&blocked, SIGUSR2);
    (void)pthread_sigmask(SIG_BLOCK, &blocked, NULL); /* cannot fail for these arguments */
}

/* The store cannot vouch for its data any more: no destructor may run, no byte may still be written. */
static void die(void *arg, const struct err *err)
{
    log_err(arg, LOG_ERROR, "node.fatal", err);
    _exit(EXIT_CANNOT_GO_ON);
}

/* What the process was started with, and what it runs. */
struct process {
    int argc;
    char **argv;
    struct options *opts;
    sigset_t wait_for;
    struct logger *log;
    struct embedded_dir *embedded; /* NULL for an ordinary node */
    struct server *server;
};

/* Handles signals. Returns the one that stops the node, or 0 if it is embedded and unused. */
static int wait_for_stop(const struct process *p)
{
    const struct timespec unused_poll = {.tv_nsec = UNUSED_POLL_MS * (long)NS_PER_MS};
    bool stops_unused = p->opts->stop_when_unused;

    while (!stops_unused || !embedded_is_unused(p->embedded)) {
        int sig = sigtimedwait(&p->wait_for, NULL, stops_unused ? &unused_poll : NULL);

        if (sig == SIGTERM || sig == SIGINT)
            return sig;
        if (sig == SIGHUP || sig == SIGUSR1)
            audit_file_reopen(log_audit_file(p->log));
        if (sig == SIGHUP) {
            notify_supervisor(p->log, "RELOADING=1");
            reload_configuration(p->server, p->opts, p->argc, p->argv, p->log);
            notify_supervisor(p->log, "READY=1");
        }
    }
    return 0;
}

static enum status announce(const struct process *p, struct err *err)
{
    const struct options *o = p->opts;
    const char *addr = server_pg_addr(p->server), *http = server_http_addr(p->server);
    enum status st = ST_OK;

    if (p->embedded != NULL)
        TRY(embedded_announce(p->embedded, o->listen_pg_given ? addr : NULL, err));
    else
        (void)printf("meridiand ready node=%u pg=%s rpc=%s pid=%d%s%s\n", o->node, addr,
                     o->listen_rpc, (int)getpid(), http != NULL ? " http=" : "",
                     http != NULL ? http : "");
    (void)fflush(stdout);
    log_event(p->log, LOG_INFO, "node.ready", "pg=%s rpc=%s", addr, o->listen_rpc);
    notify_supervisor(p->log, "READY=1");
out:
    return st;
}

static enum status run_node(struct process *p, struct err *err)
{
    enum status st;

    if (p->opts->embedded)
        TRY(embedded_begin(p->opts, &p->embedded, err));
    else
        TRY(embedded_leave(p->opts->data, err));
    TRY(server_open(p->opts, p->log, die, p->log, &p->server, err));
    if (p->embedded != NULL)
        TRY(embedded_keep_name(p->embedded, p->opts, err));
    TRY(announce(p, err));
    log_event(p->log, LOG_INFO, "node.stop", "signal=%d", wait_for_stop(p));
    notify_supervisor(p->log, "STOPPING=1");
    if (p->embedded != NULL)
        embedded_unlock(p->embedded, EMBEDDED_READY);
    server_drain(p->server);
out:
    server_close(p->server);
    if (st == ST_OK && p->embedded != NULL)
        embedded_note_clean_stop(p->embedded);
    if (st == ST_OK)
        log_event(p->log, LOG_INFO, "node.stopped", "pid=%d", (int)getpid());
    embedded_dir_close(p->embedded);
    return st;
}

static enum status open_audit_file(const struct process *p, struct err *err)
{
    struct audit_file *f = NULL;
    enum status st = ST_OK;

    if (p->opts->audit_file != NULL)
        st = audit_file_open(p->opts->audit_file, p->opts->node, p->log, &f, err);
    log_set_audit_file(p->log, f);
    return st;
}

static int serve(struct process *p)
{
    const struct options *opts = p->opts;
    char name[16];
    struct err err;
    int rc = EXIT_SUCCESS;

    (void)snprintf(name, sizeof name, "%u", opts->node);
    p->log = log_new(STDERR_FILENO, opts->log_level, name);
    if (opts->log_json)
        log_use_json(p->log);
    if (preflight_check(opts, p->log, &err) != ST_OK || open_audit_file(p, &err) != ST_OK) {
        rc = EXIT_BAD_FLAGS;
    } else if (run_node(p, &err) != ST_OK) {
        log_err(p->log, LOG_ERROR, "node.open", &err);
        rc = EXIT_CANNOT_GO_ON;
    }
    if (rc != EXIT_SUCCESS)
        print_failure("meridiand", &err);
    audit_file_close(log_audit_file(p->log));
    log_free(p->log);
    return rc;
}

static int inspect(const struct options *opts)
{
    struct err err;

    if (inspect_directory(opts->data, options_store_key(opts), opts->inspect, &err) == ST_OK)
        return EXIT_SUCCESS;
    print_failure("meridiand", &err);
    return EXIT_CANNOT_GO_ON;
}

int main(int argc, char **argv)
{
    struct options opts;
    struct err err;
    struct process process = {.argc = argc, .argv = argv, .opts = &opts};
    int rc = EXIT_SUCCESS;

    if (!standard_streams_reserve())
        return EXIT_CANNOT_GO_ON;
    if (argc > 1 && strcmp(argv[1], "backup") == 0)
        return backup_command(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "recover") == 0)
        return recover_command(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "store") == 0)
        return store_command(argc - 1, argv + 1);
    long_lived_init();
    block_signals(&process.wait_for);
    descriptors_raise_limit();
    options_init(&opts);
    switch (options_parse(&opts, argc, argv, &err)) {
    case OPTIONS_RUN:
        rc = opts.inspect != NULL ? inspect(&opts) : serve(&process);
        break;
    case OPTIONS_HELP:
        options_help(stdout);
        break;
    case OPTIONS_HELP_TESTING:
        options_help_testing(stdout);
        break;
    case OPTIONS_VERSION:
        build_info_print("meridiand");
        break;
    case OPTIONS_BAD:
        print_failure("meridiand", &err);
        if (err.hint[0] == '\0')
            (void)fprintf(stderr, "hint: meridiand --help lists the flags\n");
        rc = EXIT_BAD_FLAGS;
        break;
    }
    options_fini(&opts);
    return rc;
}
