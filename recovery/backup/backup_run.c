#include "recovery/backup/backup_run.h"

#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err_text.h"
#include "base/version.h"
#include "recovery/backup/backup_assign.h"
#include "recovery/backup/backup_export.h"
#include "recovery/backup/backup_gaps.h"
#include "recovery/backup/backup_pieces.h"
#include "recovery/backup/backup_scope.h"
#include "recovery/format/database_folder.h"
#include "recovery/format/stored_file.h"

enum {
    REQUEST_SPANS_MAX = 1024,
    REQUEST_KEY_BYTES_MAX = 1 << 20,
    REQUEST_TIMEOUT_S = 900, /* an upload may be retried for minutes; a dead node is found sooner */
    NODE_FAILURES_MAX = 3,   /* in one round; then the rest of the node's share is assigned anew */
    STALLED_ROUNDS_MAX = 12, /* without progress; then the run gives up */
    STALLED_ROUNDS_OWN_DIGEST = 8, /* then an exporter may digest its own spans */
    STALL_PAUSE_MS = 150           /* times the number of stalled rounds */
};

struct backup_run {
    struct backups *b;
    struct backup_run_options o;
    struct arena mem;
    struct backup_scope scope;
    struct {
        ARRAY_OF(struct backup_file)
    } files;
    struct {
        ARRAY_OF(struct backup_digest)
    } digests;
    struct {
        ARRAY_OF(struct exported_span)
    } exporters;
    struct key_spans exported, digested;
    uint64_t n_records;
    struct export_failures failures;
    bool published;
};

/* The state of one node in a round. Its queue holds the spans from `next` on. */
struct share {
    size_t next, n_sent;
    int n_failures;
};

struct round {
    struct backup_run *run;
    enum backup_request kind;
    struct arena mem;
    struct backup_survey survey;
    struct work_spans *queues; /* one for each node of the survey, as are the shares */
    struct share *shares;
    struct job_calls *calls;
    bool advanced;
    struct err *problem; /* why the round left something undone */
};

/* Whether a manifest has failed to load because of its own bytes or key, rather than because the
 * destination or the key file is unavailable. */
static bool is_unreadable(const struct backup_folder *folder, const char *name,
                          const struct err *why)
{
    const struct stored_file f = stored_file_of(folder, NULL, BACKUP_MANIFESTS, name);
    struct keyring ring;
    struct err ignored;

    if (strcmp(why->sqlstate, SQLSTATE_CONFIG_FILE_ERROR) != 0)
        return strcmp(why->sqlstate, SQLSTATE_DATA_CORRUPTED) == 0 ||
               strcmp(why->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0;
    if (stored_file_keys(&f, &ring, &ignored) != ST_OK)
        return false;
    keyring_fini(&ring);
    return true;
}

/* Sets *io_from to 0 if a backup that its state needs has failed its last verification, or ends at
 * or after `read_from` and has a manifest that cannot be read. */
static enum status check_chain(struct backups *b, const struct backup_folder *folder,
                               const struct backup_listing *listing, struct backup_base base,
                               tstamp *io_from, struct err *err)
{
    struct backup_chain chain = {0};
    struct backup_manifest m;
    struct arena mem, manifest_mem;
    enum status st = ST_OK;
    bool usable;

    arena_init(&mem, 0);
    arena_init(&manifest_mem, 0);
    usable = (base.avoids_damage ? backup_chain_to_restore
                                 : backup_chain_at)(listing, *io_from, &mem, &chain, err) == ST_OK;
    for (size_t i = 0; usable && i < chain.n_entries; i++) {
        const struct backup_entry *e = chain.entries[i];

        usable = e->failed == 0;
        if (!usable || e->to < base.read_from)
            continue;
        arena_reset(&manifest_mem);
        st = backup_manifest_load(folder, e->name, &manifest_mem, &m, err);
        if (st == ST_REJECT && is_unreadable(folder, e->name, err)) {
            log_event(b->o.log, LOG_WARN, "backup.unreadable", "destination=\"%s\" error=\"%s\"",
                      listing->destination, err->msg);
            usable = false;
        } else if (st != ST_NOTFOUND) { /* retention may have merged it since the listing */
            TRY(st);
        }
        st = ST_OK;
    }
    if (!usable)
        *io_from = 0;
out:
    arena_fini(&manifest_mem);
    arena_fini(&mem);
    return st;
}

enum status backup_run_plan(struct backups *b, const struct backup_folder *folder,
                            struct backup_base base, struct arena *mem,
                            struct backup_listing *out_listing, tstamp *out_from, struct err *err)
{
    tstamp oldest_base = 0;
    enum status st;

    if (b->catalog.admit != NULL)
        TRY(b->catalog.admit(b->catalog.arg, folder, &oldest_base, err));
    TRY(backup_list(folder, mem, out_listing, err));
    *out_from = 0;
    for (size_t i = 0; i < out_listing->n_intervals; i++) {
        const struct backup_interval *interval = &out_listing->intervals[i];

        if (interval->to < oldest_base)
            continue;
        if (interval->from <= base.preferred && base.preferred <= interval->to) {
            *out_from = base.preferred;
            break;
        }
        *out_from = interval->to;
    }
    if (*out_from != 0)
        st = check_chain(b, folder, out_listing, base, out_from, err);
out:
    return st;
}

struct backup_run *backup_run_new(struct backups *b, const struct backup_run_options *options)
{
    struct backup_run *run = xcalloc(1, sizeof *run);

    ASSERT(options->from < options->to);
    run->b = b;
    run->o = *options;
    arena_init(&run->mem, 0);
    return run;
}

void backup_run_free(struct backup_run *run)
{
    if (run == NULL)
        return;
    backup_scope_fini(&run->scope);
    ARRAY_FINI(&run->files);
    ARRAY_FINI(&run->digests);
    ARRAY_FINI(&run->exporters);
    ARRAY_FINI(&run->exported);
    ARRAY_FINI(&run->digested);
    ARRAY_FINI(&run->failures);
    arena_fini(&run->mem);
    free(run);
}

enum status backup_run_adopt(void *arg, struct bytes encoded, struct err *err)
{
    struct backup_run *run = arg;
    struct backup_piece piece;
    enum status st;

    TRY(backup_piece_decode(encoded, &run->mem, &piece, err));
    for (size_t i = 0; i < piece.n_digests; i++) {
        *ARRAY_PUSH(&run->digests) = piece.digests[i];
        *ARRAY_PUSH(&run->digested) = piece.digests[i].span;
    }
    if (!piece.is_file)
        return ST_OK;
    *ARRAY_PUSH(&run->files) = piece.file;
    run->n_records += piece.file.n_records;
    for (size_t i = 0; i < piece.file.n_spans; i++) {
        *ARRAY_PUSH(&run->exported) = piece.file.spans[i];
        *ARRAY_PUSH(&run->exporters) = (struct exported_span){piece.file.spans[i], piece.node};
    }
out:
    return st;
}

/* One round */

static void report_progress(const struct round *r)
{
    size_t n_left = 0;
    char status[80];

    if (!r->run->o.reports_progress)
        return;
    for (size_t i = 0; i < r->survey.n_nodes; i++)
        n_left += r->queues[i].n - r->shares[i].next;
    (void)snprintf(status, sizeof status, "the %s of %zu more key range%s",
                   r->kind == BACKUP_REQUEST_EXPORT ? "export" : "digests", n_left,
                   n_left == 1 ? "" : "s");
    job_task_progress(r->run->o.task, r->run->n_records, status);
}

/* Sends node i the next spans of its queue that go to one entry of the destination. */
static void send_next(struct round *r, size_t i)
{
    const struct backup_run_options *o = &r->run->o;
    const struct work_spans *queue = &r->queues[i];
    struct share *share = &r->shares[i];
    struct backup_export_request request = {.kind = r->kind,
                                            .destination = destination_name(o->folder->destination),
                                            .cluster_id = o->folder->cluster_id,
                                            .from = r->kind == BACKUP_REQUEST_EXPORT ? o->from : 0,
                                            .to = o->to,
                                            .urgent = o->urgent};
    struct key_spans spans = {0};
    struct buf message = {0};
    size_t key_bytes = 0;

    if (share->next == queue->n)
        return;
    request.region = queue->items[share->next].region;
    for (size_t k = share->next;
         k < queue->n && spans.n < REQUEST_SPANS_MAX && key_bytes < REQUEST_KEY_BYTES_MAX &&
         strcmp(queue->items[k].region, request.region) == 0;
         k++) {
        *ARRAY_PUSH(&spans) = queue->items[k].span;
        key_bytes += queue->items[k].span.start.len + queue->items[k].span.end.len;
    }
    request.spans = spans.items;
    request.n_spans = share->n_sent = spans.n;
    backup_export_encode(&message, &request);
    job_calls_send(r->calls, r->survey.nodes[i].node, buf_bytes(&message),
                   REQUEST_TIMEOUT_S * (int64_t)NS_PER_S);
    buf_fini(&message);
    ARRAY_FINI(&spans);
}

static void note_failure(struct round *r, node_id node, struct key_span span, const struct err *why)
{
    struct backup_run *run = r->run;
    struct err *copy = arena_alloc(&run->mem, sizeof *copy);

    *r->problem = *copy = *why;
    *ARRAY_PUSH(&run->failures) = (struct export_failure){
        .node = node,
        .span = key_span_copy(&run->mem, span),
        .permanent = backups_fail_if_unreachable(why->st, copy) == ST_REJECT,
        .err = copy};
    log_event(run->b->o.log, LOG_DEBUG, "backup.export_failed", "error=\"%s\"", why->msg);
}

/* Records what node i has done, and removes it from its queue. */
static enum status take_reply(struct round *r, size_t i, const struct job_reply *reply,
                              struct err *err)
{
    struct backup_run *run = r->run;
    struct work_spans *queue = &r->queues[i];
    struct share *share = &r->shares[i];
    struct backup_export_reply done;
    enum status st = ST_OK;

    if (reply->st != ST_OK) {
        note_failure(r, reply->node, (struct key_span){0}, &reply->err);
        share->next = queue->n;
        return ST_OK;
    }
    if (!backup_export_decode_reply(reply->payload, reply->node, &done) ||
        done.n_complete > share->n_sent)
        return backups_malformed("reply to an export request", err);
    if (done.piece.len > 0) {
        if (run->o.on_piece != NULL)
            TRY(run->o.on_piece(run->o.arg, done.piece, err));
        TRY(backup_run_adopt(run, done.piece, err));
        r->advanced = true;
    }
    share->next += done.n_complete;
    if (done.n_complete == share->n_sent)
        return ST_OK;
    if (!key_span_contains(queue->items[share->next].span, done.reached))
        return backups_malformed("reply to an export request", err);
    queue->items[share->next].span.start = done.reached;
    if (done.st == ST_REJECT && queue->items[share->next].missing_region != NULL &&
        strcmp(done.err.sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE) == 0)
        return backup_scope_refuse(&run->scope, run->o.folder->destination,
                                   &queue->items[share->next], err);
    if (done.st != ST_OK) {
        note_failure(r, reply->node, queue->items[share->next].span, &done.err);
        share->next = ++share->n_failures == NODE_FAILURES_MAX ? queue->n : share->next + 1;
    }
out:
    return st;
}

static int by_entry_and_start(const void *a, const void *b)
{
    const struct work_span *x = a, *y = b;
    int order = strcmp(x->region, y->region);

    return order != 0 ? order : bytes_cmp(x->span.start, y->span.start);
}

static enum status work_off_queues(struct round *r, struct err *err)
{
    struct job_reply reply;
    enum status st;

    for (size_t i = 0; i < r->survey.n_nodes; i++) {
        if (r->queues[i].n > 0)
            qsort(r->queues[i].items, r->queues[i].n, sizeof(struct work_span), by_entry_and_start);
        send_next(r, i);
    }
    report_progress(r);
    while ((st = job_calls_next(r->calls, r->run->o.folder->cancel, &r->mem, &reply, err)) ==
           ST_OK) {
        size_t i = 0;

        while (r->survey.nodes[i].node != reply.node)
            i++;
        TRY(take_reply(r, i, &reply, err));
        send_next(r, i);
        report_progress(r);
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    return st;
}

/* BK10 */
static enum status check_keys(const struct backup_survey *survey, struct err *err)
{
    for (const struct surveyed_node *n = survey->nodes; n < survey->nodes + survey->n_nodes; n++) {
        if (n->st == ST_REJECT && strcmp(n->err.sqlstate, SQLSTATE_CONFIG_FILE_ERROR) == 0) {
            *err = n->err;
            return ST_REJECT;
        }
    }
    return ST_OK;
}

static enum status run_round(struct round *r, const struct work_spans *work, int n_stalled,
                             struct err *err)
{
    struct backup_run *run = r->run;
    const struct backup_survey_options survey = {destination_name(run->o.folder->destination),
                                                 run->o.track_ns, run->o.from,
                                                 run->o.folder->cancel};
    bool digests = r->kind == BACKUP_REQUEST_DIGEST;
    const struct backup_assignment assignment = {.survey = &r->survey,
                                                 .failures = &run->failures,
                                                 .prefer_leaders = !digests && run->o.from != 0,
                                                 .exported = run->exporters.items,
                                                 .n_exported = digests ? run->exporters.n : 0,
                                                 .allow_exporter =
                                                     n_stalled >= STALLED_ROUNDS_OWN_DIGEST};
    enum status st;

    arena_init(&r->mem, 0);
    r->calls = job_calls_new(run->b->rpc);
    TRY(backup_survey(run->b, &survey, &r->mem, &r->survey, err));
    r->queues = arena_zalloc(&r->mem, r->survey.n_nodes * sizeof *r->queues);
    r->shares = arena_zalloc(&r->mem, r->survey.n_nodes * sizeof *r->shares);
    TRY(check_keys(&r->survey, err));
    if (backup_assign(&assignment, work, r->queues, r->problem) == ST_REJECT) {
        *err = *r->problem;
        TRY(ST_REJECT);
    }
    st = work_off_queues(r, err);
out:
    for (size_t i = 0; i < r->survey.n_nodes; i++)
        ARRAY_FINI(&r->queues[i]);
    job_calls_free(r->calls);
    arena_fini(&r->mem);
    return st;
}

/* All rounds */

/* Runs rounds until `done` covers the keys that were not dropped at or before live_at. */
static enum status run_rounds(struct backup_run *run, enum backup_request kind, tstamp live_at,
                              const struct key_spans *done, struct err *err)
{
    struct work_spans work = {0};
    struct err problem;
    enum status st = ST_OK;

    err_clear(&problem);
    run->failures.n = 0;
    for (int n_stalled = 0;;) {
        struct round r = {.run = run, .kind = kind, .problem = &problem};

        ARRAY_FINI(&work);
        work = backup_scope_remaining(&run->scope, live_at, done);
        if (work.n == 0)
            break;
        TRY(run_round(&r, &work, n_stalled, err));
        n_stalled = r.advanced ? 0 : n_stalled + 1;
        if (n_stalled == STALLED_ROUNDS_MAX)
            TRY(err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "%s",
                        err_text(&problem, ERR_MESSAGE)));
        if (n_stalled > 0 && run->o.reports_progress)
            job_task_progress(run->o.task, run->n_records, problem.msg);
        TRY(job_task_sleep(run->o.task, (int64_t)n_stalled * STALL_PAUSE_MS * NS_PER_MS, err));
    }
out:
    ARRAY_FINI(&work);
    return st;
}

static int by_exported_start(const void *a, const void *b)
{
    const struct exported_span *x = a, *y = b;

    return bytes_cmp(x->span.start, y->span.start);
}

enum status backup_run_collect(struct backup_run *run, struct err *err)
{
    const struct backup_run_options *o = &run->o;
    enum status st;

    TRY(backup_scope_read(run->b, o->folder, o->from, o->to, &run->mem, &run->scope, err));
    if (run->scope.outside.n > 0) /* BF2: a file without versions covers them */
        *ARRAY_PUSH(&run->files) = (struct backup_file){.name = "",
                                                        .region = "",
                                                        .spans = run->scope.outside.items,
                                                        .n_spans = run->scope.outside.n};
    TRY(run_rounds(run, BACKUP_REQUEST_EXPORT, o->from != 0 ? o->from : o->to, &run->exported,
                   err));
    if (!o->digests)
        return ST_OK;
    for (size_t i = 0; i < run->scope.all.n; i++) { /* no node could verify their digests */
        if (run->scope.all.items[i].missing_region != NULL)
            *ARRAY_PUSH(&run->digested) = run->scope.all.items[i].span;
    }
    if (run->exporters.n > 0)
        qsort(run->exporters.items, run->exporters.n, sizeof *run->exporters.items,
              by_exported_start);
    st = run_rounds(run, BACKUP_REQUEST_DIGEST, o->to, &run->digested, err);
out:
    return st;
}

enum status backup_run_publish(struct backup_run *run, struct backup_result *out, struct err *err)
{
    const struct backup_scope *scope = &run->scope;
    struct backup_manifest m = {.kind = run->o.from == 0 ? BACKUP_FULL : BACKUP_INCREMENTAL,
                                .from = run->o.from,
                                .to = run->o.to,
                                .cluster_name = run->b->o.cluster,
                                .cluster_version = scope->cluster_version,
                                .release = version_release(),
                                .files = run->files.items,
                                .n_files = run->files.n,
                                .dead = scope->dead.items,
                                .n_dead = scope->dead.n,
                                .digests = run->digests.items,
                                .n_digests = run->digests.n,
                                .objects = scope->catalog.objects,
                                .n_objects = scope->catalog.n_objects,
                                .properties = scope->catalog.properties,
                                .n_properties = scope->catalog.n_properties,
                                .schema_sql = scope->catalog.schema_sql};
    enum status st;

    if (m.kind == BACKUP_INCREMENTAL)
        backup_close_gaps(&m, &run->mem);
    TRY(backups_now(run->b, &m.finished, err));
    run->published = true;
    TRY(backup_manifest_write(run->o.folder, &m, &run->mem, err));
    metric_add(run->b->m.completed, 1);
    *out = (struct backup_result){m.kind, m.from, m.to, backup_manifest_totals(&m)};
out:
    return st;
}

void backup_run_discard(struct backup_run *run)
{
    struct err ignored;

    for (size_t i = 0; !run->published && i < run->files.n; i++) {
        if (backup_file_discard(run->o.folder, &run->files.items[i], &ignored) != ST_OK)
            break;
    }
}

bool backup_is_too_long(enum status st, const struct err *err)
{
    return st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_PROGRAM_LIMIT_EXCEEDED) == 0;
}

enum status backup_run_once(struct backups *b, const struct backup_run_options *o, struct err *err)
{
    struct backup_run *run = backup_run_new(b, o);
    struct backup_result result;
    enum status st;

    TRY(backup_run_collect(run, err));
    TRY(backup_run_publish(run, &result, err));
    ASSERT(result.to == o->to); /* BK2: the end is what gets protected */
out:
    if (st != ST_OK)
        backup_run_discard(run);
    backup_run_free(run);
    return st;
}

static enum status take_part(struct backups *b, const struct backup_run_options *o, struct err *err)
{
    tstamp base = o->from;
    enum status st;

    if (database_folder_id(o->folder->cluster_id) != 0)
        TRY(backup_scope_check_base(b, o->folder, o->to, &base, err));
    st = base != 0 ? backup_run_once(b, o, err)
                   : err_set(err, ST_REJECT, SQLSTATE_SNAPSHOT_TOO_OLD,
                             "the database has tables that its earlier backups lack");
out:
    return st;
}

/* A part that is too long is halved. The next is twice as long, to pass quiet times quickly. */
enum status backup_run_in_parts(struct backups *b, const struct backup_run_options *whole,
                                struct err *err)
{
    struct backup_run_options part = *whole;
    int64_t length = (whole->to - whole->from + 1) / 2;

    ASSERT(whole->from != 0 && whole->on_piece == NULL);
    while (part.from < whole->to) {
        enum status st;

        if (length > whole->to - part.from)
            length = whole->to - part.from;
        part.to = part.from + length;
        st = take_part(b, &part, err);
        if (st == ST_OK) {
            part.from = part.to;
            length *= 2;
        } else if (backup_is_too_long(st, err) && length > 1) {
            length /= 2;
        } else {
            return st;
        }
    }
    return ST_OK;
}
