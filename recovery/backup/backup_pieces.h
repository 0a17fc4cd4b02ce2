/*
 * backup_pieces.h - the finished pieces of a running backup, as messages and as system rows.
 *
 * A piece is what one request produced: a file, or the digests of some spans. A backup job stores
 * each one, so that a later attempt repeats only the requests that were in flight. When the job
 * ends, the rows are deleted, and so are the files that no manifest can name. Thread: any.
 */
#ifndef MRD_RECOVERY_BACKUP_BACKUP_PIECES_H
#define MRD_RECOVERY_BACKUP_BACKUP_PIECES_H

#include "recovery/backup/backups_int.h"

struct backup_piece {
    node_id node; /* that read the replicas */
    bool is_file;
    struct backup_file file;
    struct backup_digest *digests;
    size_t n_digests;
};

void backup_piece_of_file(struct buf *out, node_id node, const struct backup_file *file);
void backup_piece_of_digests(struct buf *out, node_id node, const struct backup_digest *digests,
                             size_t n);
/* Copies into mem. */
enum status backup_piece_decode(struct bytes piece, struct arena *mem, struct backup_piece *out,
                                struct err *err) MRD_CHECKED;

/* Identifies a stored piece. A job that falls back to a full backup begins a new plan. */
struct backup_piece_id {
    uint64_t job, plan, attempt, number;
};

enum status backup_piece_store(struct txn *t, const struct backup_piece_id *id, struct bytes piece,
                               struct err *err) MRD_CHECKED;
/* Calls `take` for each stored piece of the task's job and the plan. */
enum status backup_pieces_load(struct backups *b, struct job_task *task, uint64_t plan,
                               enum status (*take)(void *arg, struct bytes piece, struct err *err),
                               void *arg, struct err *err) MRD_CHECKED;

struct backup_cleanup {
    const char *destination;
    uint64_t job;
    uint64_t kept_plan; /* whose files a manifest may name; 0 if there is none */
    uint32_t database;  /* as in struct backup_order */
};

/* In the transaction that ends a backup job: deletes its pieces if they are few and their files
 * stay, and otherwise creates a job that cleans up. */
enum status backup_pieces_end(struct backups *b, struct txn *t, const struct backup_cleanup *what,
                              struct err *err) MRD_CHECKED;
void backup_cleanup_register(struct backups *b);

/* Deletes a file that no manifest names. Retention deletes it later if this fails. */
enum status backup_file_discard(const struct backup_folder *folder, const struct backup_file *file,
                                struct err *err) MRD_CHECKED;

#endif
