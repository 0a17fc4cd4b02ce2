/*
 * database_folder.h - the folders that hold the backups of single databases.
 *
 * Such a folder is named tenant-CLUSTER_ID-DATABASE_ID, which takes the place of a cluster's id.
 * Its files hold only the keys of the database's tables and sequences. Each manifest has the
 * database's catalog, so only the ends of its backups can be restored (BF11).
 *
 * Thread: any; the functions that take a struct err block.
 */
#ifndef MRD_RECOVERY_FORMAT_DATABASE_FOLDER_H
#define MRD_RECOVERY_FORMAT_DATABASE_FOLDER_H

#include "recovery/format/listing.h"

/* Properties of the manifests. */
#define BACKUP_PROPERTY_DATABASE "database"
#define BACKUP_PROPERTY_CATALOG  "catalog"

/* Returns the name of the folder, in mem. For the database 0, that is the cluster's id. */
const char *database_folder_name(const char *cluster_id, uint32_t database, struct arena *mem);
/* Returns the id of the folder's database; 0 if it is a cluster's folder. */
uint32_t database_folder_id(const char *folder);
/* Returns the id of the cluster that has written a folder of either kind, in mem. */
const char *database_folder_cluster(const char *folder, struct arena *mem);
/* Raises 0A000 for a statement that needs the backups of a whole cluster. */
enum status database_folder_refuse(const struct destination *d, struct err *err);

/* The newest folder that might have been chosen if it could be read. */
struct folder_doubt {
    const char *text; /* or NULL */
    tstamp reach;
};

struct database_search {
    const char *name;    /* of the database, at the time that is restored */
    const uint32_t *ids; /* that it has or had in this cluster; they go before the name */
    const tstamp *until; /* for each id, the last time at which it counts */
    size_t n_ids;
    bool only_by_id;     /* no other folder is looked at */
    const char *cluster; /* a prefix of the source's id, or the name of a folder; or NULL */
    tstamp t;            /* or BACKUP_NEWEST */
    bool or_cluster;     /* the backups of a whole cluster will do as well */
    struct folder_doubt *out_doubt; /* may be NULL */
    /* May be NULL. If no folder covers `t`, it gets the intervals of all that were candidates, of
     * the chosen one's cluster. It is left alone otherwise. */
    struct backup_listing *out_offered;
};

/* Changes this cluster's folder to the one with the newest backup of the database, or with one that
 * covers search->t. Other clusters count only as in backup_choose_source(). 42704: there is
 * none. */
enum status database_folder_choose(struct backup_folder *io_own,
                                   const struct database_search *search, struct arena *mem,
                                   struct err *err) MRD_CHECKED;
/* Tells whether the database of such a folder had this name at its newest backup. */
enum status database_folder_has_name(const struct backup_folder *folder, const char *name,
                                     struct arena *mem, bool *out, struct err *err) MRD_CHECKED;
/* Finds the newest time that a folder of own->cluster_id has for any of the ids that no longer
 * count, and at which that id did. *out is BACKUP_NEWEST if there is none. */
enum status database_folder_inherited_time(const struct backup_folder *own,
                                           const struct database_search *search, struct arena *mem,
                                           tstamp *out, struct err *err) MRD_CHECKED;

#endif
