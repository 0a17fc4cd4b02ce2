/*
 * node_note.h - small values that a node keeps for itself, outside of any tablet.
 *
 * A note is a row of the table LOG, so it is encrypted with the store, and a rewrite copies it.
 * Earlier releases never look at its key. It is neither replicated nor backed up. Threads: any,
 * but one at a time for a note. The calls block.
 */
#ifndef MRD_STORAGE_LOG_NODE_NOTE_H
#define MRD_STORAGE_LOG_NODE_NOTE_H

#include "storage/engine/engine.h"

/* The numbers are stored. */
enum node_note { NOTE_OBJECTIVES = 1 };

/* Returns ST_NOTFOUND if the note was never written. */
enum status node_note_read(struct engine *e, enum node_note note, struct buf *out,
                           struct err *err) MRD_CHECKED;
/* Replaces the note, and syncs. */
enum status node_note_write(struct engine *e, enum node_note note, struct bytes value,
                            struct err *err) MRD_CHECKED;

#endif
