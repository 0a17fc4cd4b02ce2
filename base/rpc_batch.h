/*
 * rpc_batch.h - lets one thread's messages and replies to the same node share a system call.
 *
 * Within a batch, rpc_send() and rpc_reply() of this thread only queue. Their messages leave at the
 * next flush, or earlier with those of another thread. Calls are not held back.
 * The thread must not wait for another node within a batch, and must end it before rpc_close().
 */
#ifndef MRD_BASE_RPC_BATCH_H
#define MRD_BASE_RPC_BATCH_H

void rpc_batch_begin(void);
void rpc_batch_flush(void); /* does nothing outside a batch */
void rpc_batch_end(void);   /* flushes */

#endif
