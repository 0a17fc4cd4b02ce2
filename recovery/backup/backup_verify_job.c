/* The job behind VERIFY BACKUP. The files of a regional entry are read by a node of that region. */
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "recovery/backup/backup_survey.h"
#include "recovery/backup/backups_int.h"
#include "recovery/format/database_folder.h"
#include "recovery/format/reader.h"
#include "txn/admin/version.h"

enum { ARGS_FORMAT = 1, REGION_TIMEOUT_S = 7 * 24 * 3600 };

static const char verify_kind[] = "verify backup";

/* Encodings */

/* The arguments of the job, and the start of a request. */
static void encode_chain(struct buf *out, const struct backup_folder *folder, tstamp t)
{
    buf_put_u8(out, ARGS_FORMAT);
    buf_put_bytes(out, bytes_str(destination_name(folder->destination)));
    buf_put_bytes(out, bytes_str(folder->cluster_id));
    buf_put_u64(out, (uint64_t)t);
}

static enum status decode_chain(struct backups *b, struct rd *in, struct arena *mem,
                                struct backup_folder *io_folder, tstamp *out_t, struct err *err)
{
    uint8_t format = rd_u8(in);
    const char *destination = rd_text(in, mem);

    io_folder->cluster_id = rd_text(in, mem);
    *out_t = (tstamp)rd_u64(in);
    if (format != ARGS_FORMAT || in->bad)
        return backups_malformed("arguments of a verification", err);
    return destinations_find(b->o.destinations, destination, &io_folder->destination, err);
}

static void encode_result(struct buf *out, const struct backup_verification *v)
{
    buf_put_u64(out, (uint64_t)v->t);
    buf_put_varint(out, v->n_backups);
    buf_put_varint(out, v->n_files);
    buf_put_varint(out, v->size);
    buf_put_varint(out, v->n_digests);
    buf_put_varint(out, v->n_rows);
    buf_put_bytes(out, bytes_str(v->damaged));
}

static struct backup_verification decode_result(struct rd *in)
{
    struct backup_verification v = {.t = (tstamp)rd_u64(in)};
    struct bytes damaged;

    v.n_backups = rd_varint(in);
    v.n_files = rd_varint(in);
    v.size = rd_varint(in);
    v.n_digests = rd_varint(in);
    v.n_rows = rd_varint(in);
    damaged = rd_bytes(in);
    if (damaged.len > 0 && damaged.len < sizeof v.damaged)
        memcpy(v.damaged, damaged.ptr, damaged.len);
    return v;
}

struct backup_verification backup_verification_of(const struct job *job)
{
    struct rd in = rd_of(job->at);

    return decode_result(&in);
}

/* Regions */

enum status backup_serve_verify(struct backups *b, struct rd *in, const bool *cancel,
                                struct buf *out, struct err *err)
{
    struct backup_verify_options options = {.region = b->region};
    struct backup_folder folder = {.cancel = cancel};
    struct backup_verification result = {0};
    enum status st, verdict;
    struct arena mem;

    arena_init(&mem, 0);
    TRY(decode_chain(b, in, &mem, &folder, &options.t, err));
    backups_yield_cpu();
    verdict = backup_verify(&folder, &options, &result, err);
    if (__atomic_load_n(cancel, __ATOMIC_RELAXED))
        TRY(verdict);
    encode_result(out, &result);
    job_rpc_error_encode(out, txn_cluster_version(b->o.space), verdict, err);
out:
    arena_fini(&mem);
    return st;
}

static enum status find_node_in(struct backups *b, const struct backup_folder *folder,
                                const char *region, struct arena *mem, node_id *out,
                                struct err *err)
{
    const struct backup_survey_options options = {
        .destination = destination_name(folder->destination), .cancel = folder->cancel};
    struct backup_survey survey;
    enum status st;

    TRY(backup_survey(b, &options, mem, &survey, err));
    for (size_t i = 0; i < survey.n_nodes; i++) {
        *out = survey.nodes[i].node;
        if (survey.nodes[i].st == ST_OK && strcmp(survey.nodes[i].region, region) == 0)
            return ST_OK;
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "no node in region \"%s\" is available to verify the files that must stay there",
                  region);
    st = err_hint(err, "Run \"meridian backup verify\" on a machine in that region.");
out:
    return st;
}

/* Has a node of the region verify that region's files, and adds its counts to *io. */
static enum status verify_region(struct backups *b, const struct backup_folder *folder,
                                 const char *region, struct backup_verification *io,
                                 struct err *err)
{
    struct job_calls *calls = job_calls_new(b->rpc);
    struct backup_verification part;
    struct job_reply reply;
    struct buf request = {0};
    struct arena mem;
    struct rd in;
    node_id node = 0;
    enum status st;

    arena_init(&mem, 0);
    ASSERT(region[0] != '\0'); /* BK8: any node may read the home entry */
    TRY(find_node_in(b, folder, region, &mem, &node, err));
    buf_put_u8(&request, BACKUP_REQUEST_VERIFY);
    encode_chain(&request, folder, io->t);
    job_calls_send(calls, node, buf_bytes(&request), REGION_TIMEOUT_S * (int64_t)NS_PER_S);
    TRY(job_calls_next(calls, folder->cancel, &mem, &reply, err));
    *err = reply.err;
    TRY(reply.st);
    in = rd_of(reply.payload);
    part = decode_result(&in);
    io->n_files += part.n_files;
    io->size += part.size;
    io->n_digests += part.n_digests;
    io->n_rows += part.n_rows;
    memcpy(io->damaged, part.damaged, sizeof io->damaged);
    st = job_rpc_error_decode(&in, node, err);
out:
    job_calls_free(calls);
    buf_fini(&request);
    arena_fini(&mem);
    return st;
}

static bool uses_region(const struct backup_reader *reader, const char *region)
{
    size_t n;
    const struct backup_manifest *m = backup_reader_manifests(reader, &n);

    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < m[i].n_files; k++) {
            if (strcmp(m[i].files[k].region, region) == 0)
                return true;
        }
    }
    return false;
}

static enum status verify_regions(struct backups *b, const struct backup_folder *folder,
                                  struct backup_verification *io, struct err *err)
{
    const struct destination *d = folder->destination;
    struct backup_reader *reader = NULL;
    enum status st = ST_OK;

    for (size_t i = 0; i < destination_n_entries(d); i++) {
        const char *region = destination_region(d, i);

        if (region[0] == '\0')
            continue;
        if (reader == NULL)
            TRY(backup_reader_open(folder, io->t, &reader, err));
        if (uses_region(reader, region))
            TRY(verify_region(b, folder, region, io, err));
    }
out:
    backup_reader_close(reader);
    return st;
}

/* The job */

static void report_progress(void *task, const struct backup_verification *so_far)
{
    char status[80];

    (void)snprintf(status, sizeof status, "reading the backup; %llu files and %llu digests checked",
                   (unsigned long long)so_far->n_files, (unsigned long long)so_far->n_digests);
    job_task_progress(task, so_far->n_rows, status);
}

enum status backup_verify_chain(struct backups *b, struct job_task *task,
                                const struct backup_folder *folder, tstamp t,
                                struct backup_verification *out, struct err *err)
{
    const char *destination = destination_name(folder->destination);
    const struct backup_verify_options options = {
        .t = t, .region = "", .progress = report_progress, .arg = task};
    struct err unrecorded;
    tstamp now;
    enum status st;

    *out = (struct backup_verification){0};
    st = backup_verify(folder, &options, out, err);
    if (st == ST_OK)
        st = verify_regions(b, folder, out, err);
    if (st == ST_OK) {
        TRY(backups_now(b, &now, err));
        TRY(backup_record_verification(folder, out, now, err));
        log_event(b->o.log, LOG_INFO, "backup.verified", "destination=\"%s\" to=%lld rows=%llu",
                  destination, (long long)out->t, (unsigned long long)out->n_rows);
    } else if (out->damaged[0] != '\0') {
        metric_add(b->m.verify_failures, 1);
        log_event(b->o.log, LOG_ERROR, "backup.damaged",
                  "destination=\"%s\" backup=%s error=\"%s\"", destination, out->damaged, err->msg);
        if (backups_now(b, &now, &unrecorded) != ST_OK ||
            backup_record_verification(folder, out, now, &unrecorded) != ST_OK)
            log_err(b->o.log, LOG_WARN, "backup.damage_unrecorded", &unrecorded);
    } else if (job_task_check(task, NULL) == ST_OK &&
               strcmp(err->sqlstate, SQLSTATE_INVALID_PARAMETER_VALUE) != 0) { /* not a bad time */
        metric_add(b->m.verify_failures, 1);
        log_event(b->o.log, LOG_ERROR, "backup.verify_failed", "destination=\"%s\" error=\"%s\"",
                  destination, err->msg);
    }
out:
    return st;
}

static enum status run(void *arg, struct job_task *task, struct err *err)
{
    struct backup_folder folder = {.cancel = job_task_stop_flag(task)};
    struct rd args = rd_of(job_task_job(task)->args);
    struct backup_verification result;
    struct buf encoded = {0};
    struct arena mem;
    tstamp t;
    enum status st;

    arena_init(&mem, 0);
    backups_yield_cpu();
    TRY(decode_chain(arg, &args, &mem, &folder, &t, err));
    TRY(backup_verify_chain(arg, task, &folder, t, &result, err));
    encode_result(&encoded, &result);
    job_task_set_result(task, buf_bytes(&encoded));
    job_task_progress(task, result.n_rows, "");
out:
    buf_fini(&encoded);
    arena_fini(&mem);
    return backups_fail_if_unreachable(st, err);
}

/* Returns 0 unless the job verifies the backups of one database. */
static uint32_t verified_database(const char *kind, struct bytes args)
{
    struct rd in = rd_of(args);
    struct arena mem;
    uint32_t database;

    if (strcmp(kind, verify_kind) != 0 || rd_u8(&in) != ARGS_FORMAT)
        return 0;
    (void)rd_bytes(&in); /* the destination */
    arena_init(&mem, 0);
    database = database_folder_id(rd_text(&in, &mem));
    arena_fini(&mem);
    return database;
}

/* The owners of databases must not keep the cluster's verification waiting for a thread. */
static bool is_of_cluster(const struct job *job)
{
    return verified_database(job->kind, job->args) == 0;
}

void backup_verify_register(struct backups *b)
{
    jobs_register(b->o.jobs,
                  &(struct job_kind){
                      .name = verify_kind, .arg = b, .run = run, .uses_reserve = is_of_cluster});
}

enum status backup_verify_create(struct backups *b, struct txn *txn,
                                 const struct backup_folder *folder, tstamp t, uint64_t *out_job,
                                 struct err *err)
{
    char what[DESTINATION_NAME_MAX + 32];
    struct buf args = {0};
    enum status st;

    (void)snprintf(what, sizeof what, "%sbackups in %s",
                   database_folder_id(folder->cluster_id) != 0 ? "database " : "",
                   destination_name(folder->destination));
    encode_chain(&args, folder, t);
    txn_frees_room(txn);
    st =
        job_create(b->o.jobs, txn,
                   &(struct job_order){.kind = verify_kind, .what = what, .args = buf_bytes(&args)},
                   out_job, err);
    buf_fini(&args);
    return st;
}

const char *backup_verify_error(const struct job *jobs, size_t n, const struct job *schedule,
                                const char *destination, struct arena *mem)
{
    const char *what = arena_printf(mem, "backups in %s", destination);

    for (size_t i = n; i-- > 0 && jobs[i].id > schedule->id;) {
        const struct job *j = &jobs[i];

        if (strcmp(j->what, what) != 0 ||
            (strcmp(j->kind, verify_kind) != 0 && !backup_retention_has_verified(j)))
            continue;
        if (j->state == JOB_DONE)
            break;
        if (j->state == JOB_FAILED &&
            strcmp(j->error.sqlstate, SQLSTATE_INVALID_PARAMETER_VALUE) != 0)
            return arena_printf(mem, "verification failed: %s", j->error.msg);
    }
    return "";
}

struct creation {
    struct backups *b;
    const struct backup_folder *folder;
    tstamp t;
    bool is_superuser;
    uint64_t job;
};

static enum status create(struct txn *txn, void *arg, struct err *err)
{
    struct creation *c = arg;
    uint32_t database = database_folder_id(c->folder->cluster_id);
    enum status st;

    if (database != 0 && !c->is_superuser)
        TRY(backups_check_share(txn, database, "verifications", verified_database, err));
    st = backup_verify_create(c->b, txn, c->folder, c->t, &c->job, err);
out:
    return st;
}

enum status backup_verify_start(struct backups *b, const struct backup_folder *folder, tstamp t,
                                bool is_superuser, uint64_t *out_job, struct err *err)
{
    struct creation c = {b, folder, t, is_superuser, 0};
    enum status st =
        backups_transact(b, &(struct txn_patience){.cancel = folder->cancel}, create, &c, err);

    *out_job = c.job;
    return st;
}
