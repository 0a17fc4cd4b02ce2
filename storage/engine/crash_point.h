/*
 * crash_point.h - fault points at which the process ends as by kill -9.
 *
 * They mark the steps that change a store's layout, so that a test can crash a real node exactly
 * there. Their names begin with "crash.". Thread: any.
 */
#ifndef MRD_STORAGE_ENGINE_CRASH_POINT_H
#define MRD_STORAGE_ENGINE_CRASH_POINT_H

struct engine;

/* Kills the process if the point fires in the engine's fault set. */
void engine_crash_point(struct engine *e, const char *point);

#endif
