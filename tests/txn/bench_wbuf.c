/*
 * bench_wbuf [ROWS [small]] - what a transaction's own writes cost at its gateway, in memory and with all but 4 MiB in the engine.
 *
 * Rows of 100 bytes, written in order of key and then in no order; then all are read, as a scan and for sending them away.
 * small: transactions of ROWS writes instead, again and again.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <dirent.h>
#include <ftw.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/clock.h"
#include "txn/gateway/wbuf.h"

enum { KEY = 20, VALUE = 80, MEMORY = 4 << 20, CACHE = 256 << 20, SMALL = 1000000 };

static const size_t no_limit = SIZE_MAX / 8;

struct bench {
    char dir[64];
    struct wspill_room room;
    int64_t began, cpu;
};

static void must(enum status st, const struct err *err)
{
    if (st == ST_OK)
        return;
    (void)fprintf(stderr, "bench_wbuf: %s\n", err->msg);
    exit(1);
}

static int64_t cpu_ns(void)
{
    struct rusage ru;

    (void)getrusage(RUSAGE_SELF, &ru); /* cannot fail for ourselves */
    return (ru.ru_utime.tv_sec + ru.ru_stime.tv_sec) * (int64_t)NS_PER_S +
           (ru.ru_utime.tv_usec + ru.ru_stime.tv_usec) * (int64_t)NS_PER_US;
}

/* Pages in memory, in MiB. */
static double resident(void)
{
    unsigned long size = 0, pages = 0;
    FILE *f = fopen("/proc/self/statm", "r");

    if (f != NULL && fscanf(f, "%lu %lu", &size, &pages) != 2)
        pages = 0;
    if (f != NULL)
        (void)fclose(f); /* it was only read */
    return (double)pages * (double)sysconf(_SC_PAGESIZE) / (1 << 20);
}

static double disk(const char *dir)
{
    DIR *d = opendir(dir);
    struct dirent *f;
    struct stat sb;
    double sum = 0;

    while (d != NULL && (f = readdir(d)) != NULL)
        if (fstatat(dirfd(d), f->d_name, &sb, 0) == 0 && S_ISREG(sb.st_mode))
            sum += (double)sb.st_blocks * 512 / (1 << 20);
    if (d != NULL)
        (void)closedir(d); /* it was only read */
    return sum;
}

static void begin(struct bench *b)
{
    b->began = mono_now();
    b->cpu = cpu_ns();
}

static void end(struct bench *b, const char *what)
{
    printf("  %-28s %7.2f s  %7.2f s CPU  %7.1f MiB resident  %7.1f MiB on disk\n", what,
           (double)(mono_now() - b->began) / NS_PER_S, (double)(cpu_ns() - b->cpu) / NS_PER_S,
           resident(), b->room.engine == NULL ? 0 : disk(b->dir));
}

static void put(struct wbuf *w, uint64_t i, uint64_t n, bool ordered)
{
    uint64_t k = ordered ? i : i * 7919 % n; /* which has no factor in common with a power of ten */
    char key[KEY + 2], value[VALUE] = "a row";
    struct err err;

    (void)snprintf(key, sizeof key, "t%019llu", (unsigned long long)k);
    must(wbuf_put(w, bytes_of(key, KEY), bytes_of(value, VALUE), false, no_limit, &err), &err);
}

static void scan(struct wbuf *w, uint64_t n)
{
    struct wbuf_reader r = {0};
    uint64_t found = 0, seq = wbuf_scan_begin(w);
    struct err err;
    enum status st;

    for (st = wbuf_read_from(w, &r, bytes_of("", 0), false, seq, &err); st == ST_OK;
         st = wbuf_read_next(w, &r, &err))
        found++;
    ASSERT(st == ST_NOTFOUND && found == n);
    wbuf_reader_fini(&r);
    wbuf_scan_end(w, seq);
}

static void slice(struct wbuf *w, uint64_t n)
{
    struct record_write *rows;
    struct buf from = {0};
    struct arena mem;
    uint64_t found = 0;
    size_t got = 1;
    struct err err;

    arena_init(&mem, 0);
    while (got > 0) {
        must(wbuf_slice(w, buf_bytes(&from), 64 * 1024, 4000, &mem, &rows, &got, &err), &err);
        found += got;
        buf_reset(&from);
        if (got > 0)
            buf_put(&from, rows[got - 1].key.ptr, rows[got - 1].key.len);
        buf_put_u8(&from, 0x00);
        arena_reset(&mem);
    }
    ASSERT(found == n);
    arena_fini(&mem);
    buf_fini(&from);
}

static void run(struct bench *b, uint64_t n, bool ordered)
{
    struct wbuf w;

    printf("%llu writes %s, %s\n", (unsigned long long)n, ordered ? "by key" : "in no order",
           b->room.engine == NULL ? "in memory" : "4 MiB in memory");
    wbuf_init(&w);
    wbuf_use_room(&w, &b->room);
    begin(b);
    for (uint64_t i = 0; i < n; i++)
        put(&w, i, n, ordered);
    end(b, "written");
    begin(b);
    for (uint64_t i = 0; i < n; i++)
        put(&w, i, n, ordered);
    end(b, "written again");
    begin(b);
    scan(&w, n);
    end(b, "scanned");
    begin(b);
    slice(&w, n);
    end(b, "sliced");
    begin(b);
    wbuf_fini(&w);
    end(b, "freed");
}

static void run_small(struct bench *b, uint64_t n)
{
    struct wbuf w;

    begin(b);
    for (int i = 0; i < SMALL; i++) {
        wbuf_init(&w);
        wbuf_use_room(&w, &b->room);
        for (uint64_t k = 0; k < n; k++)
            put(&w, k, n, true);
        wbuf_fini(&w);
    }
    end(b, "small transactions");
}

static int remove_entry(const char *path, const struct stat *sb, int flag, struct FTW *ftw)
{
    (void)sb;
    (void)flag;
    (void)ftw;
    return remove(path);
}

int main(int argc, char **argv)
{
    uint64_t n = argc > 1 ? strtoull(argv[1], NULL, 10) : 1000000;
    struct bench b = {.dir = "/var/tmp/meridian-wbuf-XXXXXX"};
    struct engine_options opts = {.dir = b.dir, .cache_bytes = CACHE}; /* as meridiand */
    struct err err;

    if (argc > 2) {
        run_small(&b, n);
        return 0;
    }
    run(&b, n, true);
    run(&b, n, false);
    if (mkdtemp(b.dir) == NULL)
        return 1;
    must(engine_wt_open(&opts, &b.room.engine, &err), &err);
    b.room.memory_max = MEMORY;
    run(&b, n, true);
    run(&b, n, false);
    engine_close(b.room.engine);
    return nftw(b.dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0 ? 0 : 1;
}
