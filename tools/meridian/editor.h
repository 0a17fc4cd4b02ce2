/*
 * editor.h - a text through the user's editor: $VISUAL, $EDITOR or vi. Thread: the shell's.
 */
#ifndef MRD_TOOLS_MERIDIAN_EDITOR_H
#define MRD_TOOLS_MERIDIAN_EDITOR_H

#include "base/bytes.h"

/* Lets the file be edited, or `text` if the path is "", and leaves what came of it in `text`.
 * False: it has been said why not. */
bool editor_run(const char *path, struct buf *text);

#endif
