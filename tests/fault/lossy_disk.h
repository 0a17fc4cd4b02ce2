/*
 * lossy_disk.h - the fixture of tests that run themselves under libpowerloss.so: a directory with a
 * journal beside it.
 */
#ifndef MRD_TESTS_FAULT_LOSSY_DISK_H
#define MRD_TESTS_FAULT_LOSSY_DISK_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <limits.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

struct place {
    char root[64], dir[80], journal[80];
};

static inline int remove_entry(const char *path, const struct stat *sb, int flag, struct FTW *ftw)
{
    (void)sb;
    (void)flag;
    (void)ftw;
    return remove(path);
}

/* The journal decides what a power loss keeps, so real syncs would only cost time. */
static inline const char *scratch_directory(void)
{
    struct statvfs memory;

    return access("/dev/shm", W_OK) == 0 && statvfs("/dev/shm", &memory) == 0 &&
                   (uint64_t)memory.f_bavail * memory.f_frsize >= 1U << 30
               ? "/dev/shm"
               : "/var/tmp";
}

static inline int setup(void **state)
{
    struct place *p = calloc(1, sizeof *p);

    assert_non_null(p);
    snprintf(p->root, sizeof p->root, "%s/mrd-power-XXXXXX", scratch_directory());
    assert_non_null(mkdtemp(p->root));
    snprintf(p->dir, sizeof p->dir, "%s/disk", p->root);
    snprintf(p->journal, sizeof p->journal, "%s/journal", p->root);
    assert_int_equal(mkdir(p->dir, 0700), 0);
    *state = p;
    return 0;
}

static inline int teardown(void **state)
{
    struct place *p = *state;

    nftw(p->root, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
    free(p);
    return 0;
}

/* Finds a file that is built here, also for a program in the directory of the mutants. */
static inline char *built_file(const char *name, char out[static PATH_MAX])
{
    char self[PATH_MAX];

    assert_non_null(realpath("/proc/self/exe", self));
    assert_true(snprintf(out, PATH_MAX, "%s/../fault/%s", dirname(self), name) < PATH_MAX);
    return out;
}

/* The programs that are started from now on get the library. */
static inline void preload_library(void)
{
    char path[PATH_MAX];

    setenv("LD_PRELOAD", built_file("libpowerloss.so", path), 1);
}

static inline pid_t spawn_on(const struct place *p, char *const argv[])
{
    pid_t pid;

    preload_library();
    setenv("POWERLOSS_DIR", p->dir, 1);
    setenv("POWERLOSS_JOURNAL", p->journal, 1);
    assert_int_equal(posix_spawn(&pid, "/proc/self/exe", NULL, NULL, argv, environ), 0);
    unsetenv("LD_PRELOAD");
    return pid;
}

static inline void rollback(const struct place *p, unsigned seed)
{
    char text[16], program[PATH_MAX];
    char *const argv[] = {built_file("powerloss-rollback", program),
                          (char *)(uintptr_t)p->dir,
                          (char *)(uintptr_t)p->journal,
                          seed == 0 ? NULL : (char[]){"--seed"},
                          text,
                          NULL};
    posix_spawn_file_actions_t quiet;
    int status;
    pid_t pid;

    snprintf(text, sizeof text, "%u", seed);
    posix_spawn_file_actions_init(&quiet);
    posix_spawn_file_actions_addopen(&quiet, 1, "/dev/null", O_WRONLY, 0);
    assert_int_equal(posix_spawn(&pid, program, &quiet, NULL, argv, environ), 0);
    posix_spawn_file_actions_destroy(&quiet);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

#endif
