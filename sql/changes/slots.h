/*
 * slots.h - replication slots as sessions use them: privileges, locks and lifetimes.
 *
 * A session holds a slot's lock while it uses the slot, and that of a temporary slot until it ends.
 * Only `consumed` is transactional. For sql/session only. Thread: the session's.
 */
#ifndef MRD_SQL_CHANGES_SLOTS_H
#define MRD_SQL_CHANGES_SLOTS_H

#include "sql/changes/replication/command.h"
#include "sql/changes/replication/decoder.h"
#include "sql/changes/replication/slot_rows.h"
#include "sql/func/func_replication.h"
#include "sql/services/locks/advisory.h"
#include "sql/session/session_int.h"
#include "txn/admin/history_holds.h"

struct held_slot {
    struct held_slot *next; /* in session.slots */
    struct slot_row row;    /* as it will be stored next; its names are in `mem` */
    struct arena mem;
    struct advisory_holder holder;
    bool in_use;     /* false while it is kept between uses */
    tstamp consumed; /* the open transaction has read it up to here (LR12); otherwise 0 */
};

/* 42501 unless the current role is a superuser or has REPLICATION. */
enum status session_check_replication(struct session *s, const char *to,
                                      struct err *err) MRD_CHECKED;
/* Returns the end of the last tick that is complete on this node's clock. */
enum status session_current_lsn(struct session *s, tstamp *out, struct err *err) MRD_CHECKED;

/* Returns the new slot's LSN, which has passed. Uses c->slot, plugin, temporary and two_phase. */
enum status slots_create(struct session *s, const struct command *c, tstamp *out,
                         struct err *err) MRD_CHECKED;
/* Uses c->slot and wait. 42704; 55006 if another session uses the slot. */
enum status slots_drop(struct session *s, const struct command *c, struct err *err) MRD_CHECKED;

/* Takes a slot of the session's database. 42704, 55006, 55000. */
enum status slots_acquire(struct session *s, const char *name, struct held_slot **out,
                          struct err *err) MRD_CHECKED;
enum status slots_store(struct session *s, const struct held_slot *h, struct txn_patience how,
                        struct err *err) MRD_CHECKED;
/* Stores the slot if it can within a moment, also after a cancellation. NULL is fine. */
void slots_release(struct session *s, struct held_slot *h);
/* Releases the slots that the transaction has consumed, and moves them if it has committed. */
void slots_end_txn(struct session *s, bool committed);
void slots_close(struct session *s); /* drops the session's temporary slots */

/* slots_status.c */
void replication_metrics_init(struct replication_metrics *m, struct metrics *registry);
void slots_update_metrics(struct sql_database *db, const struct txn_patience *how);
/* Implements func_replication.list_slots. */
enum status slots_list(void *session, struct arena *mem, struct func_slot **out, size_t *out_n,
                       struct err *err) MRD_CHECKED;
struct func_lock slot_lock(const char *name);
/* Sets *out if the row no longer counts: its session has ended, or its database was dropped. */
enum status slot_is_abandoned(struct sql_database *db, const struct catalog *all,
                              const struct slot_row *row, struct txn_patience how, bool *out,
                              struct err *err) MRD_CHECKED;
bool slot_has_database(const struct catalog *all, const struct slot_row *row);

/* slots_history.c */
/* Returns the source of the holds of all slots, which is valid as long as the database. */
struct hold_source slots_hold_source(struct sql_database *db);
/* Warns of each slot that may need rows which ALTER CLUSTER PURGE DROPPED would erase. */
enum status slots_warn_of_purge(struct session *s, struct err *err) MRD_CHECKED;

/* slots_decode.c */
/* Opens a decoder of the slot, at the later of its position and o.source.after. The caller sets
 * only that, keep_alive and arg. Records the publications in the slot. */
enum status slots_open_decoder(struct session *s, struct held_slot *h,
                               const struct output_options *output, struct decoder_options o,
                               struct decoder **out, struct err *err) MRD_CHECKED;
/* Fails if the role has lost its privilege, or one of the slot's publications does not exist. */
enum status slots_check_decoding(struct session *s, const struct held_slot *h,
                                 struct err *err) MRD_CHECKED;
/* Rewords a decoder's 72000 for the slot, and returns st. */
enum status slots_explain(const struct held_slot *h, enum status st, struct err *err);

#endif
