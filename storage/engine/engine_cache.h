/*
 * engine_cache.h - the smallest page cache, for those who check a configuration before a store is
 * opened.
 */
#ifndef MRD_STORAGE_ENGINE_CACHE_H
#define MRD_STORAGE_ENGINE_CACHE_H

enum { ENGINE_CACHE_MIB_MIN = 32 };

#endif
