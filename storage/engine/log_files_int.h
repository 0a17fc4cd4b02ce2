/*
 * log_files_int.h - the calls behind log_files.h, and their two implementations. For storage/engine
 * only.
 */
#ifndef MRD_STORAGE_LOG_FILES_INT_H
#define MRD_STORAGE_LOG_FILES_INT_H

#include <stdatomic.h>

#include "storage/engine/log_files.h"

struct damage;
struct rng;

#define LOG_FILES_DIR "log"
enum { LOG_FILE_NAME_MAX = 16 };

/* Each returns 0 or an errno. */
struct log_files_ops {
    void (*free)(struct log_files *d);
    int (*list)(struct log_files *d, struct log_file_numbers *out);
    int (*rename)(struct log_files *d, uint32_t from, uint32_t to);
    int (*remove)(struct log_files *d, uint32_t number);
    int (*sync_names)(struct log_files *d);
    int (*open)(struct log_files *d, uint32_t number, struct segment_file **out,
                uint64_t *out_size);
    int (*create)(struct log_files *d, uint32_t number, struct segment_file **out);
    void (*close)(struct segment_file *f);
    int (*read)(struct segment_file *f, uint64_t offset, uint8_t *out, size_t len);
    int (*write)(struct segment_file *f, uint64_t offset, struct bytes data);
    int (*sync)(struct segment_file *f);
    bool (*is_deleted)(struct segment_file *f); /* NULL if no other program can delete a file */
};

struct log_files {
    const struct log_files_ops *ops;
    struct engine *engine;       /* the owner */
    const struct damage *damage; /* borrowed */
    bool never_syncs;            /* engine_options.fault_nosync */
    _Atomic uint64_t bytes, syncs;
};

struct segment_file {
    struct log_files *files;
};

void log_file_name(uint32_t number, char out[static LOG_FILE_NAME_MAX]);

/* The files under the store's directory. The arguments are borrowed. */
struct log_files *log_files_on_disk(struct engine *e, int dir_fd, const struct damage *damage,
                                    bool never_syncs);

/* The files of a memory disk. They outlive the engines that use them. */
struct memory_files;
struct memory_files *memory_files_new(void);
void memory_files_free(struct memory_files *m);
/* Returns a copy of what is synced. */
struct memory_files *memory_files_copy(struct memory_files *m);
/* Undoes a random part of what is not synced. The calls of earlier users fail from then on. */
void memory_files_crash(struct memory_files *m, struct rng *rng);
bool memory_files_are_synced(struct memory_files *m);
struct log_files *log_files_in_memory(struct engine *e, struct memory_files *m);

#endif
