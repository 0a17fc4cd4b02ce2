/*
 * notify.h - reports the server's state to systemd, by the protocol of sd_notify(3). Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_NOTIFY_H
#define MRD_TOOLS_MERIDIAND_NOTIFY_H

#include "base/log.h"

/* Sends a state such as "READY=1". Does nothing unless $NOTIFY_SOCKET is set; logs a failure. */
void notify_supervisor(struct logger *log, const char *state);

#endif
