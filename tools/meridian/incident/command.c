#include "tools/meridian/incident/command.h"

#include <errno.h>
#include <stdio.h>
#include <time.h>

#include "base/clock.h"
#include "base/durable_file.h"
#include "base/units.h"
#include "tools/meridian/incident/sections.h"
#include "tools/meridian/password.h"

enum { EXIT_NO_NODE = 2, EXIT_USAGE = 64 };

/* Reads "HH:MM", "HH:MM:SS" or both with a zone into *io_parts. */
static bool parse_time_of_day(const char *text, struct tm *io_parts)
{
    const char *rest = strptime(text, "%H:%M", io_parts);

    if (rest != NULL && *rest == ':')
        rest = strptime(rest, ":%S", io_parts);
    if (rest != NULL && *rest == '.') /* as in the log */
        rest += 1 + strspn(rest + 1, "0123456789");
    if (rest != NULL && *rest != '\0')
        rest = strptime(rest, "%z", io_parts);
    return rest != NULL && *rest == '\0';
}

static bool parse_time(const char *text, int64_t now_us, int64_t *out_us)
{
    time_t now = now_us / SECONDS(1);
    struct tm today, parts = {0};
    const char *rest = strptime(text, "%Y-%m-%d", &parts);
    int64_t ago_ns = 0, offset_s;
    struct err err;

    if (strcmp(text, "now") == 0 || units_duration(text, 0, &ago_ns, &err) == ST_OK) {
        *out_us = now_us - ago_ns / NS_PER_US;
        return *out_us >= 0;
    }
    if (rest == NULL) {
        (void)gmtime_r(&now, &today); /* it cannot fail for the present */
        parts =
            (struct tm){.tm_year = today.tm_year, .tm_mon = today.tm_mon, .tm_mday = today.tm_mday};
    }
    if (rest != NULL && *rest != '\0' && *rest != 'T' && *rest != ' ')
        return false;
    if ((rest == NULL || *rest != '\0') &&
        !parse_time_of_day(rest != NULL ? rest + 1 : text, &parts))
        return false;
    offset_s = parts.tm_gmtoff;
    *out_us = SECONDS(timegm(&parts) - offset_s);
    return *out_us >= 0;
}

static bool parse_range(const struct incident_request *request, struct facts *f)
{
    const char *wrong = NULL;
    struct timespec now;
    int64_t now_us;

    (void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail for this clock */
    now_us = SECONDS(now.tv_sec) + now.tv_nsec / NS_PER_US;
    if (!parse_time(request->from, now_us, &f->from_us))
        wrong = request->from;
    else if (!parse_time(request->to, now_us, &f->to_us))
        wrong = request->to;
    if (wrong != NULL)
        (void)fprintf(stderr,
                      "meridian debug: invalid time \"%s\"; use 2026-03-01T14:05, 14:05, 30m or "
                      "now\n",
                      wrong);
    else if (f->from_us >= f->to_us)
        (void)fputs("meridian debug: FROM must be before TO\n", stderr);
    return wrong == NULL && f->from_us < f->to_us;
}

static int load(const struct where *where, struct facts *f)
{
    struct mrd_conn *conn = NULL;
    struct mrd_error err = {0};
    bool password_asked = false;
    struct buf target = {0};
    int rc = 0;

    where_put(where, &target);
    if (password_connect((const char *)target.ptr, &password_asked, &conn, &err) != CONNECT_OK) {
        (void)fprintf(stderr, "meridian debug: %s\n", err.message);
        rc = EXIT_NO_NODE;
    } else if (!facts_load(f, conn)) {
        (void)fprintf(stderr, "meridian debug: cannot read the history: %s\n",
                      strcmp(mrd_error(conn)->sqlstate, SQLSTATE_SYNTAX_ERROR) == 0
                          ? "the node's release keeps none; ask an upgraded node"
                          : mrd_error(conn)->message);
        rc = EXIT_FAILURE;
    }
    for (size_t i = 0; i < f->n_warnings; i++)
        (void)fprintf(stderr, "meridian debug: %s\n", f->warnings[i]);
    mrd_close(conn);
    buf_fini(&target);
    return rc;
}

static int write_page(struct facts *f, const char *path)
{
    struct causes causes = {0};
    struct buf page = {0};
    int error;

    causes_find(f, &causes);
    incident_put_page(f, &causes, &page);
    error = durable_file_create(path, 0600, buf_bytes(&page));
    if (error == 0)
        (void)puts(path);
    else
        (void)fprintf(stderr, "meridian debug: cannot write \"%s\": %s\n", path, strerror(error));
    ARRAY_FINI(&causes);
    buf_fini(&page);
    return error == 0 ? 0 : EXIT_FAILURE;
}

int incident_write(const struct incident_request *request)
{
    struct facts f = {0};
    int rc;

    arena_init(&f.mem, 0);
    rc = parse_range(request, &f) ? load(request->where, &f) : EXIT_USAGE;
    if (rc == 0)
        rc = write_page(
            &f, request->output != NULL
                    ? request->output
                    : format_time(f.from_us, "meridian-incident-%Y%m%dT%H%M%SZ.html", &f.mem));
    arena_fini(&f.mem);
    return rc;
}
