#include "tools/meridiand/http/routes.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/version.h"
#include "sql/services/monitoring.h"
#include "tools/build_info/build_info.h"
#include "tools/meridiand/http/api.h"
#include "tools/meridiand/http/assets.h"
#include "tools/meridiand/http/readiness.h"
#include "tools/meridiand/monitor/objective_watch.h"

static const char api_prefix[] = "/api/v1/";

struct routes {
    struct http_node node;
    struct http_auth *auth;
    struct readiness *readiness;
};

struct routes *routes_new(const struct http_node *node, enum http_reach reach)
{
    struct routes *r = xcalloc(1, sizeof *r);

    r->node = *node;
    r->auth = http_auth_new(&r->node, reach);
    r->readiness = readiness_new(&r->node);
    return r;
}

enum status routes_start(struct routes *r, struct err *err)
{
    return readiness_start(r->readiness, err);
}

void routes_free(struct routes *r)
{
    readiness_free(r->readiness);
    http_auth_free(r->auth);
    free(r);
}

static void answer_probe(const char *obstacle, struct http_response *out)
{
    http_reply_text(out, obstacle == NULL ? HTTP_OK : HTTP_UNAVAILABLE,
                    obstacle == NULL ? "ok" : obstacle);
}

static void put_gauge(struct buf *out, const char *name, const char *labels, const char *help,
                      bool value)
{
    buf_printf(out, "# HELP %s %s\n# TYPE %s gauge\n%s%s %d\n", name, help, name, name, labels,
               value);
}

static void answer_metrics(struct routes *r, struct http_response *out)
{
    char labels[256];

    out->status = HTTP_OK;
    out->content_type = "text/plain; version=0.0.4; charset=utf-8";
    metrics_text(r->node.info->metrics, &out->body);
    objective_metrics_text(sql_objectives(r->node.db), &out->body);
    (void)snprintf(labels, sizeof labels, "{node=\"%" PRIu32 "\",release=\"%s\",commit=\"%s\"}",
                   r->node.info->options->node, version_release(), build_commit);
    put_gauge(&out->body, "meridian_build_info", labels, "Always 1; the labels identify the node.",
              true);
    put_gauge(&out->body, "meridian_healthy", "", "1 while /health answers 200.",
              monitor_stall(r->node.monitor) == NULL);
    put_gauge(&out->body, "meridian_ready", "", "1 while /ready answers 200.",
              readiness_obstacle(r->readiness) == NULL);
}

static const char *content_type_of(const char *name)
{
    static const char *const types[][2] = {{".html", "text/html; charset=utf-8"},
                                           {".css", "text/css; charset=utf-8"},
                                           {".js", "text/javascript; charset=utf-8"},
                                           {".svg", "image/svg+xml"}};
    const char *extension = strrchr(name, '.');

    for (size_t i = 0; extension != NULL && i < sizeof types / sizeof *types; i++)
        if (strcmp(extension, types[i][0]) == 0)
            return types[i][1];
    return "text/plain; charset=utf-8";
}

static void answer_asset(const char *path, struct http_response *out)
{
    if (strcmp(path, "/") == 0)
        path = "/index.html";
    for (const struct asset *a = console_assets; path[0] == '/' && a->name != NULL; a++) {
        if (strcmp(path + 1, a->name) == 0) {
            out->status = HTTP_OK;
            out->content_type = content_type_of(a->name);
            buf_assign(&out->body, a->content);
            return;
        }
    }
    http_reply_text(out, HTTP_NOT_FOUND, "not found");
}

void routes_answer(struct routes *r, const struct http_request *request, struct http_response *out)
{
    const char *path = request->path;
    struct http_caller caller;

    if (strcmp(path, "/health") == 0)
        answer_probe(monitor_stall(r->node.monitor), out);
    else if (strcmp(path, "/ready") == 0)
        answer_probe(readiness_obstacle(r->readiness), out);
    else if (!http_authenticate(r->auth, request, &caller, out))
        return;
    else if (strcmp(path, "/metrics") == 0)
        answer_metrics(r, out);
    else if (strncmp(path, api_prefix, strlen(api_prefix)) == 0)
        api_answer(&r->node, &caller, request, path + strlen(api_prefix), out);
    else
        answer_asset(path, out);
}
