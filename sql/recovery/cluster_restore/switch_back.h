/*
 * switch_back.h - finds out that a cluster has followed its successor, and taken over again (R13).
 *
 * That deletes the cluster's fence, although its earlier backups still lack what the successor
 * committed. The successor's folder tells what the fence said.
 *
 * Thread: any; calls block.
 */
#ifndef MRD_SQL_RECOVERY_CLUSTER_RESTORE_SWITCH_BACK_H
#define MRD_SQL_RECOVERY_CLUSTER_RESTORE_SWITCH_BACK_H

#include "recovery/format/folder.h"

struct switch_back {
    tstamp at;             /* when the cluster took over again, by its own clock */
    const char *successor; /* the name of the cluster that it had followed */
    const char *successor_id;
    tstamp restored_to; /* its last timestamp that the successor had received */
};

/* Has the folder's cluster switched back after its timestamp `after`? Then *out is the last time
 * that it did, in mem. Folders that cannot be read, as without the key, are passed over. */
bool switch_back_find(const struct backup_folder *folder, tstamp after, struct arena *mem,
                      struct switch_back *out);
/* The same, after the last time that the folder can restore: all its backups are outdated. */
bool switch_back_lacks_backup(const struct backup_folder *folder, struct arena *mem,
                              struct switch_back *out);
/* Did a switch back discard the state that the folder's cluster had at ts? Then *out is that one,
 * however many have followed it. */
bool switch_back_abandons(const struct backup_folder *folder, tstamp ts, struct arena *mem,
                          struct switch_back *out);

#endif
