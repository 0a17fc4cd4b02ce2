#include "tools/meridian/node_check.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/units.h"
#include "tools/meridian/password.h"
#include "tools/meridian/readiness.h"
#include "tools/meridian/shell.h"
#include "tools/meridian/where.h"

enum {
    POLL_MS = 200,
    REASONS_SHOWN = 5,
    /* A restarted node does not vote for a lease (2 s by default) and half a second. */
    START_MS = 3000
};

static const struct check {
    const char *command, *yes, *no;
    bool (*holds)(const struct cluster_status *s, int64_t node, struct buf *reasons);
    int timeout_s;
    bool outlasts_start; /* it waits for START_MS if the node cannot say whether it is starting */
} checks[] = {
    {"can-stop", "can be stopped", "cannot be stopped now", readiness_can_stop, 0, false},
    {"wait-ready", "is ready", "is not ready", readiness_is_ready, 300, true},
};

struct run {
    const struct check *check;
    int64_t node, timeout_ns;
    struct buf where;
    struct mrd_conn *conn;
    bool password_asked;
    int64_t up_since_ns; /* since when the node has answered; 0: it does not */
    struct buf reasons;
};

static const struct check *find_check(const char *command)
{
    for (size_t i = 0; i < sizeof checks / sizeof checks[0]; i++)
        if (strcmp(checks[i].command, command) == 0)
            return &checks[i];
    return NULL;
}

bool node_check_exists(const char *command)
{
    return find_check(command) != NULL;
}

static bool parse_flags(struct run *r, struct where *where, int argc, char **argv)
{
    static const struct option flags[] = {{"host", required_argument, NULL, 'h'},
                                          {"port", required_argument, NULL, 'p'},
                                          {"user", required_argument, NULL, 'U'},
                                          {"database", required_argument, NULL, 'd'},
                                          {"dbname", required_argument, NULL, 'd'},
                                          {"timeout", required_argument, NULL, 'T'},
                                          {NULL, 0, NULL, 0}};
    struct err err;
    int ch;

    while ((ch = getopt_long(argc, argv, "h:p:U:d:", flags, NULL)) != -1) {
        if (where_take_flag(where, ch, optarg))
            continue;
        if (ch != 'T' || units_duration(optarg, NS_PER_S, &r->timeout_ns, &err) != ST_OK)
            return false;
    }
    if (optind == argc ||
        units_number("node", argv[optind++], 1, UINT32_MAX, &r->node, &err) != ST_OK)
        return false;
    if (optind < argc) {
        const char *rest = argv[optind++];

        if (strstr(rest, "://") != NULL || strchr(rest, '=') != NULL)
            where->url = rest;
        else
            where->database = rest;
    }
    return optind == argc;
}

static bool connect_once(struct run *r)
{
    struct mrd_error err = {0};
    enum connect_failure failure =
        password_connect((const char *)r->where.ptr, &r->password_asked, &r->conn, &err);

    if (failure == CONNECT_NO_PASSWORD || failure == CONNECT_WRONG_PASSWORD)
        r->timeout_ns = 0;
    if (failure != CONNECT_OK) {
        r->conn = NULL;
        buf_printf(&r->reasons, "%s\n", err.message);
    }
    return failure == CONNECT_OK;
}

static bool may_be_starting(struct run *r, const struct node_status *n)
{
    if (n == NULL || !n->is_up)
        r->up_since_ns = 0;
    else if (r->up_since_ns == 0)
        r->up_since_ns = mono_now();
    return r->check->outlasts_start && r->up_since_ns != 0 && !n->reports_starts &&
           mono_now() - r->up_since_ns < START_MS * (int64_t)NS_PER_MS;
}

/* Returns the exit code, if this were the last look. */
static int look(struct run *r)
{
    struct cluster_status status = {0};
    int rc = SHELL_FAILED;

    buf_reset(&r->reasons);
    if (r->conn == NULL && !connect_once(r))
        return SHELL_NO_CONNECTION;
    if (cluster_status_read(r->conn, &status) != MRD_OK) {
        buf_printf(&r->reasons, "%s\n", mrd_error(r->conn)->message);
        rc = mrd_connected(r->conn) ? SHELL_FAILED : SHELL_NO_CONNECTION;
        mrd_close(r->conn);
        r->conn = NULL;
    } else if (may_be_starting(r, cluster_status_node(&status, r->node))) {
        buf_printf(&r->reasons, "it may have just started\n");
    } else if (r->check->holds(&status, r->node, &r->reasons)) {
        rc = SHELL_OK;
    }
    cluster_status_fini(&status);
    return rc;
}

static void print_reasons(const struct buf *reasons)
{
    const char *line = (const char *)reasons->ptr, *end = line + reasons->len;
    size_t n = 0;

    for (; line < end; n++) {
        const char *next = (const char *)memchr(line, '\n', (size_t)(end - line)) + 1;

        if (n < REASONS_SHOWN)
            (void)printf("  %.*s", (int)(next - line), line);
        line = next;
    }
    if (n > REASONS_SHOWN)
        (void)printf("  and %zu more\n", n - REASONS_SHOWN);
}

static void print_verdict(const struct run *r, int rc)
{
    if (rc == SHELL_NO_CONNECTION) {
        (void)fprintf(stderr, "meridian: %.*s", (int)r->reasons.len, (const char *)r->reasons.ptr);
    } else if (rc == SHELL_OK) {
        (void)printf("node %" PRId64 " %s\n", r->node, r->check->yes);
    } else {
        (void)printf("node %" PRId64 " %s:\n", r->node, r->check->no);
        print_reasons(&r->reasons);
    }
}

int node_check_run(int argc, char **argv)
{
    struct run r = {.check = find_check(argv[0])};
    struct where where = {0};
    int64_t began = mono_now();
    int rc;

    r.timeout_ns = r.check->timeout_s * (int64_t)NS_PER_S;
    if (!parse_flags(&r, &where, argc, argv))
        return NODE_USAGE;
    where_put(&where, &r.where);
    while ((rc = look(&r)) != SHELL_OK && mono_now() - began < r.timeout_ns)
        mono_sleep_until(mono_now() + POLL_MS * (int64_t)NS_PER_MS);
    print_verdict(&r, rc);
    mrd_close(r.conn);
    buf_fini(&r.where);
    buf_fini(&r.reasons);
    return rc;
}
