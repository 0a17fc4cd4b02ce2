/*
 * sim_fan_out.h - steps of a session that ask many tablets at once (T44), or one for all (T46).
 */
#ifndef MRD_TESTS_SIM_SIM_FAN_OUT_H
#define MRD_TESTS_SIM_SIM_FAN_OUT_H

#include "sim_session.h"

/* Checks that the tablets' counts add up to the rows that a read-only transaction reads, and that a
 * list of the tablets tiles the keys. */
enum status fan_out_check(struct session *s, struct txn *t, struct err *err) MRD_CHECKED;
/* Checks that the home of a transaction that has committed at `ts` says so. */
void fan_out_check_home(struct session *s, tstamp ts);

#endif
