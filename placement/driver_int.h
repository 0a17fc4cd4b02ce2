/*
 * driver_int.h - what the files of the driver share. For placement/ only.
 */
#ifndef MRD_PLACEMENT_DRIVER_INT_H
#define MRD_PLACEMENT_DRIVER_INT_H

#include <pthread.h>

#include "placement/core/absence.h"
#include "placement/core/course.h"
#include "placement/driver.h"
#include "storage/group/members.h"
#include "storage/group_scan.h"

#define DRIVER_DRAIN          "node drain"
#define DRIVER_PLACEMENT      "placement"
#define DRIVER_PLACEMENT_WHAT "place replicas and leaders according to policies"

/* driver_view.c: the cluster, as one job sees it. drains: the node that the job empties; 0: it keeps the policies. Also after an error view_fini. */

/* Nodes, tablets and policies. */
enum status driver_look(struct driver *d, node_id drains, struct view *out,
                        struct err *err) MRD_CHECKED;
/* And the plan. */
enum status driver_plan(struct driver *d, node_id drains, struct view *out,
                        struct err *err) MRD_CHECKED;

/* driver_moves.c */

/* Advances the move if it can, without a long wait, and notes its tablet's leader. Moves of
 * different tablets may be pushed by several threads at once. */
enum status driver_push(struct driver *d, struct move *m, struct members_guard guard,
                        struct err *err) MRD_CHECKED;

/* driver_client.c */

/* A change of members that people ask for. */
struct driver_manual {
    group_id group;                     /* 0: all of them */
    const struct members_place *coming; /* these get replicas */
    size_t n_coming;
    node_id going; /* this one loses its replicas, and none comes in their place; 0: nobody */
    bool pins;     /* it says where replicas are to be: without a policy they stay there (pins.h) */
    tstamp schema; /* the version under which residencies were last checked; 0: none */
};
/* Before it. 55000: a residency, or what a policy promises to survive, forbids it. After ST_OK, and when the change is over however it went, driver_manual_end. */
enum status driver_manual_begin(struct driver *d, const struct driver_manual *m,
                                struct err *err) MRD_CHECKED;
/* J8, before a replica is added: checks the residencies again if the schema has changed, and then
 * acts as driver_permit(). */
enum status driver_manual_permit(struct driver *d, struct driver_manual *m,
                                 const struct members_wait *wait, tstamp *out_deadline,
                                 struct err *err) MRD_CHECKED;
/* After it has succeeded. */
enum status driver_manual_pin(struct driver *d, const struct driver_manual *m,
                              struct err *err) MRD_CHECKED;
void driver_manual_end(struct driver *d);

/* driver.c */

/* Returns the current version of the schema, and so of the policies. */
enum status driver_schema(struct driver *d, tstamp *out, struct err *err) MRD_CHECKED;

/* driver_permit.c */

/* J8: permits a step that was checked under this version of the schema, and returns the deadline
 * for struct members_guard. ST_RETRY if the version is no longer current. */
enum status driver_permit(struct driver *d, tstamp schema, tstamp *out_deadline,
                          struct err *err) MRD_CHECKED;

struct driver {
    struct driver_options o;
    bool stop; /* any thread sets it, by __atomic: also the `cancel` of what blocks */
    struct metric *m_moves, *m_open;
    int64_t look_mono; /* of the driver's thread: then it looks at the policies again */
    int64_t calm_mono; /* likewise: until then only a new fingerprint calls for a look */
    uint32_t calm_fingerprint;
    struct group_scan way_scan; /* of the same thread */

    pthread_mutex_t mu; /* a leaf; guards what follows */
    struct drive *drives;
    bool wanted; /* the policies are not kept */
    struct absences absences;
    size_t n_manual;      /* changes by hand that are under way */
    int64_t settled_mono; /* see driver_is_unsettled */
};

/* driver_calm.c, on the driver's thread */
/* A checksum of the policies and the reachable nodes; 0 if they are not known. */
uint32_t driver_fingerprint(struct driver *d);
/* Whether a look can be left out. */
bool driver_is_calm(const struct driver *d, uint32_t fingerprint);
/* Puts off the next look. A long pause ends early when the fingerprint changes. */
void driver_pause_looks(struct driver *d, uint32_t fingerprint, int64_t pause_ns);
/* The view has found nothing to do. The fingerprint was taken before it. */
void driver_note_calm(struct driver *d, const struct view *v, uint32_t fingerprint);

#endif
