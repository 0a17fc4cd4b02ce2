/*
 * fake_backend.h - a backend for the frontend's tests: the calls of sql/session/session.h over a language of few words.
 *
 *   echo $1 $2 ...   one row of its parameters (types as declared; bigint if not)
 *   rows N           N rows of (n bigint, t text)
 *   begin | commit   transaction state
 *   fail CODE        an error with that SQLSTATE, position 6
 *   failsync         succeeds; the Sync after it fails with 40001
 *   wound            fails with 40001 the first two times; may run again then
 *   hang             waits until it is cancelled: 57014
 *   notice           a notice, then "NOTICE"
 *   next             its tag says what the frontend knows to follow: SYNC, MORE or WAITS
 *   later MS WHAT N  a commit that ends after MS ms on another thread, then N rows. WHAT: ok, 40001 twice and then ok (again), or
 *                    an SQLSTATE. Its tag is LEFT, or WAITED if the frontend does not let its end come later
 *   copyin           takes the client's data; its tag is "COPY N", N bytes. Data that begin with '!' are bad: 22P04
 *   copyout N        N rows of 100 bytes, 'a' to 'z'; N 0: none
 *   (nothing)        an empty statement
 *
 * Statements of a simple query are separated by semicolons.
 */
#ifndef MRD_TESTS_FRONTEND_FAKE_BACKEND_H
#define MRD_TESTS_FRONTEND_FAKE_BACKEND_H

#include "tools/meridiand/pgwire/frontend.h"

extern const struct frontend_backend fake_backend;

/* Sessions that are open now, in the whole process. */
int fake_sessions(void);

#endif
