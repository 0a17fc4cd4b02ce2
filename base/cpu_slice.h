/*
 * cpu_slice.h - the length of the calling thread's time slices in the kernel's scheduler.
 *
 * Linux 6.12 and later let a thread choose it. Unlike a lower priority, that needs no privilege to
 * undo, and leaves the thread's share of the CPU as it is. Older kernels ignore it. Thread: any.
 */
#ifndef MRD_BASE_CPU_SLICE_H
#define MRD_BASE_CPU_SLICE_H

#include <stdint.h>

/* Requests slices of this length; 0 restores the default. The request is only a hint. */
void cpu_slice_set(int64_t slice_ns);

#endif
