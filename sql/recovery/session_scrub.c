#include "sql/recovery/session_scrub.h"

#include "recovery/scrub/scrub.h"
#include "sql/sysviews/virtual.h"

const struct backup_column session_scrub_columns[] = {
    {"job", TYPE_INT8},   {"tablets", TYPE_INT8},           {"rows", TYPE_INT8},
    {"bytes", TYPE_INT8}, {"repaired_replicas", TYPE_INT8}, {.name = NULL}};

static void send_summary(const struct row_out *out, uint64_t job, const struct scrub_summary *sum)
{
    const struct datum row[] = {virtual_number(job), virtual_number(sum->n_tablets),
                                virtual_number(sum->n_rows), virtual_number(sum->n_bytes),
                                virtual_number(sum->n_repaired)};

    (void)out->row(out->arg, row, sizeof row / sizeof row[0]); /* there is no other row to stop */
}

enum status session_scrub(struct session *s, const struct backup_stmt *t, const struct row_out *out,
                          struct err *err)
{
    const struct txn_patience how = {session_deadline(s), &s->cancel};
    struct scrub_summary summary;
    uint64_t job;
    enum status st;

    (void)t;
    TRY(scrub_begin(s->db->opts.space, s->db->opts.jobs, &how, &job, err));
    TRY(backup_stmt_wait(s, job, err));
    TRY(scrub_result(s->db->opts.space, job, &summary, err));
    send_summary(out, job, &summary);
out:
    return st;
}
