/* The segment log against a model, on a memory disk that tears sectors (L1 to L5, L7). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>
#include <pthread.h>

#include "base/rng.h"
#include "storage/engine/engine_mem.h"
#include "storage/log/plog.h"
#include "storage/log/seglog_int.h"

enum { GROUPS = 3, SLOTS_MAX = 1024, SEGMENT_BYTES = 16 * LOG_SECTOR, PAYLOAD_MAX = 12000 };

struct model_group {
    slot_no first, last;
    uint64_t promised;
    uint64_t round[SLOTS_MAX];
    uint32_t len[SLOTS_MAX];
};

struct model {
    struct model_group groups[GROUPS + 1];
};

struct world {
    struct memdisk *disk;
    struct faults *faults;
    struct engine *e;
    struct seglog *log;
    struct rng rng;
    struct buf rows;
    struct model durable, next; /* without and with `rows` */
    struct err err;
};

static enum status open_log(struct world *w)
{
    w->log = NULL;
    return seglog_open(&(struct seglog_options){.engine = w->e, .segment_bytes = SEGMENT_BYTES},
                       &w->log, &w->err);
}

static void add_group(struct world *w, group_id id)
{
    node_id voters[PAXOS_VOTERS_MAX];
    size_t n;

    assert_int_equal(plog_voters(w->e, id, &(struct plog_origin){0}, voters, &n, NULL), ST_OK);
}

static struct world *world_new(uint64_t seed)
{
    struct world *w = calloc(1, sizeof *w);

    w->disk = memdisk_new(seed);
    w->faults = faults_new();
    w->e = engine_mem_open(w->disk, w->faults);
    rng_seed(&w->rng, seed);
    assert_int_equal(open_log(w), ST_OK);
    for (group_id id = 1; id <= GROUPS; id++) {
        add_group(w, id);
        w->next.groups[id].first = 1;
    }
    w->durable = w->next;
    return w;
}

static void world_free(struct world *w)
{
    seglog_close(w->log);
    engine_close(w->e);
    memdisk_free(w->disk);
    faults_free(w->faults);
    buf_fini(&w->rows);
    free(w);
}

/* As after kill -9: what was written stays, synced or not. */
static enum status reopen(struct world *w)
{
    faults_clear(w->faults);
    seglog_close(w->log);
    engine_close(w->e);
    w->e = engine_mem_open(w->disk, w->faults);
    return open_log(w);
}

static enum status lose_power(struct world *w)
{
    memdisk_crash(w->disk);
    return reopen(w);
}

static void arm(struct world *w, const char *point, uint64_t hit)
{
    char spec[64];

    snprintf(spec, sizeof spec, "%s=%llu", point, (unsigned long long)hit);
    assert_int_equal(faults_arm(w->faults, spec, NULL), ST_OK);
}

/* Some payloads are all zeros, as a lost sector would be. */
static struct bytes payload_of(const struct model_group *g, slot_no slot, uint8_t *out)
{
    memset(out, (int)((slot + g->round[slot]) % 5), g->len[slot]);
    return bytes_of(out, g->len[slot]);
}

static void promise(struct world *w, group_id id)
{
    plog_add_hard(&w->rows, id,
                  &(struct paxos_hard){.promised = {++w->next.groups[id].promised, 1}});
}

static void append(struct world *w, group_id id, uint32_t len)
{
    struct model_group *g = &w->next.groups[id];
    uint8_t payload[PAYLOAD_MAX];
    slot_no slot = ++g->last;

    assert_true(slot < SLOTS_MAX);
    g->round[slot] = g->promised;
    g->len[slot] = len;
    plog_add_entry(&w->rows, id,
                   &(struct paxos_entry){.slot = slot,
                                         .ballot = {g->promised, 1},
                                         .payload = payload_of(g, slot, payload)});
}

static void cut(struct world *w, group_id id, slot_no from)
{
    promise(w, id);
    plog_add_cut(&w->rows, id, from, w->next.groups[id].last);
    w->next.groups[id].last = from - 1;
}

static enum status write_rows(struct world *w)
{
    enum status st = seglog_write(w->log, buf_bytes(&w->rows), &w->err);

    if (st == ST_OK) {
        w->durable = w->next;
        buf_reset(&w->rows);
    }
    return st;
}

static void write_entry(struct world *w, uint32_t len)
{
    append(w, 1, len);
    assert_int_equal(write_rows(w), ST_OK);
}

static bool group_equals(struct world *w, group_id id, const struct model_group *g)
{
    uint8_t payload[PAYLOAD_MAX];
    struct paxos_entry *entries;
    struct plog_state s;
    bool equals;
    size_t n;

    assert_int_equal(plog_load(w->log, id, &s, NULL), ST_OK);
    assert_int_equal(
        plog_read(w->log, id, s.first, SLOTS_MAX, SIZE_MAX, &s.mem, &entries, &n, NULL), ST_OK);
    assert_int_equal(n, s.last + 1 - s.first);
    equals = s.first == g->first && s.last == g->last && s.hard.promised.round == g->promised;
    for (size_t i = 0; equals && i < n; i++)
        equals = entries[i].ballot.round == g->round[s.first + i] &&
                 bytes_eq(entries[i].payload, payload_of(g, s.first + i, payload));
    plog_state_fini(&s);
    return equals;
}

static bool log_equals(struct world *w, const struct model *m)
{
    for (group_id id = 1; id <= GROUPS; id++)
        if (!group_equals(w, id, &m->groups[id]))
            return false;
    return true;
}

/* The batch that was being written is there whole, or not at all. */
static void check_recovered(struct world *w)
{
    if (log_equals(w, &w->next))
        w->durable = w->next;
    else
        assert_true(log_equals(w, &w->durable));
    w->next = w->durable;
    buf_reset(&w->rows);
}

static void add_random_write(struct world *w)
{
    group_id id = 1 + rng_below(&w->rng, GROUPS);
    struct model_group *g = &w->next.groups[id];
    uint64_t choice = rng_below(&w->rng, 20), n = g->last + 1 - g->first;

    if (choice < 2 && n > 0) {
        cut(w, id, g->first + rng_below(&w->rng, n));
    } else if (choice < 3) {
        g->first += rng_below(&w->rng, n + 3); /* a snapshot moves it beyond the end */
        g->last = g->last < g->first ? g->first - 1 : g->last;
        plog_add_head(&w->rows, id, &(struct paxos_head){.first = g->first});
    } else if (choice < 5) {
        promise(w, id);
    } else {
        append(w, id, (uint32_t)rng_below(&w->rng, choice == 5 ? PAYLOAD_MAX : 700));
    }
}

static enum status retire_oldest(struct world *w)
{
    struct seglog_usage u = seglog_usage(w->log);
    uint64_t copied;

    return u.first < u.current ? seglog_retire(w->log, &copied, &w->err) : ST_OK;
}

static void retire_all(struct world *w)
{
    assert_int_equal(seglog_finish_segments(w->log, NULL), ST_OK);
    while (seglog_usage(w->log).first < seglog_usage(w->log).current)
        assert_int_equal(retire_oldest(w), ST_OK);
}

static enum status random_step(struct world *w)
{
    uint64_t choice = rng_below(&w->rng, 40);

    if (choice < 1)
        return seglog_finish_segments(w->log, &w->err);
    if (choice < 7)
        return seglog_prepare(w->log, &w->err);
    if (choice < 18)
        return retire_oldest(w);
    if (w->rows.len == 0) /* otherwise a full disk has refused them */
        for (uint64_t n = 1 + rng_below(&w->rng, 5); n > 0; n--)
            add_random_write(w);
    return write_rows(w);
}

/* The first steps write to LOG, as before the gate. Then any sync may be the last before a crash,
 * from the creation of the first segment on. */
static void run_seed(uint64_t seed)
{
    struct world *w = world_new(seed);

    assert_int_equal(engine_sync_earlier_commits(w->e, NULL), ST_OK);
    for (int step = 0; step < 150; step++) {
        enum status st;

        if (step >= 10)
            seglog_enable(w->log);
        if (step == 10 || rng_chance(&w->rng, 0.1))
            arm(w, rng_chance(&w->rng, 0.7) ? "engine.sync" : "engine.commit",
                1 + rng_below(&w->rng, 5));
        st = random_step(w);
        if (st == ST_FATAL) {
            assert_string_equal(w->err.sqlstate, SQLSTATE_IO_ERROR);
            assert_int_equal(lose_power(w), ST_OK);
            check_recovered(w);
        } else if (st != ST_OK) {
            assert_string_equal(w->err.sqlstate, SQLSTATE_DISK_FULL);
        } else if (step % 8 == 0) {
            assert_true(log_equals(w, &w->durable));
        }
    }
    assert_int_equal(lose_power(w), ST_OK);
    check_recovered(w);
    world_free(w);
}

static void log_survives_crashes_and_full_disks_at_every_step(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 150; seed++)
        run_seed(seed);
}

/* Returns a world whose log has three segments with frames. Each of the last two has two frames of
 * three sectors, and unused sectors. */
static struct world *world_with_frames(void)
{
    struct world *w = world_new(1);

    seglog_enable(w->log);
    write_entry(w, 15 * 500);
    for (int i = 0; i < 2; i++) {
        write_entry(w, 1200);
        write_entry(w, 1200);
        w->log->next = (struct frame_end){w->log->next.segment + 1, 0};
    }
    assert_int_equal(w->log->named.n, 3);
    return w;
}

/* Exchanges a sector of a segment with `bytes`. */
static void swap_sector(struct world *w, uint32_t number, uint32_t sector, uint8_t *bytes)
{
    uint8_t old[LOG_SECTOR];
    struct segment_file *f;
    uint64_t size;

    assert_int_equal(log_file_open(engine_log_files(w->e), number, &f, &size, NULL), ST_OK);
    assert_int_equal(log_file_read(f, sector * LOG_SECTOR, old, sizeof old, NULL), ST_OK);
    assert_int_equal(log_file_overwrite(f, sector * LOG_SECTOR, bytes_of(bytes, sizeof old), NULL),
                     ST_OK);
    log_file_close(f);
    memcpy(bytes, old, sizeof old);
}

/* Makes sectors unused again, as if the disk had dropped their writes. */
static void unwrite(struct world *w, uint32_t number, uint32_t from, uint32_t n)
{
    struct segment fresh = {.engine = w->e, .number = 99, .n_sectors = SEGMENT_BYTES / LOG_SECTOR};
    uint8_t bytes[LOG_SECTOR];

    assert_int_equal(segment_create(&fresh, NULL), ST_OK);
    for (uint32_t i = from; i < from + n; i++) {
        assert_int_equal(log_file_read(fresh.file, i * LOG_SECTOR, bytes, sizeof bytes, NULL),
                         ST_OK);
        swap_sector(w, number, i, bytes);
    }
    log_file_close(fresh.file);
    assert_int_equal(log_files_remove(engine_log_files(w->e), fresh.number, NULL), ST_OK);
}

static void assert_refused(struct world *w, uint32_t number, const char *reason)
{
    char name[32];

    snprintf(name, sizeof name, "log/%010u.seg", number);
    assert_int_equal(reopen(w), ST_FATAL);
    assert_string_equal(w->err.sqlstate, SQLSTATE_DATA_CORRUPTED);
    assert_non_null(strstr(w->err.msg, name));
    assert_non_null(strstr(w->err.msg, reason));
}

static void flipped_bit_or_zeroed_sector_is_damage_anywhere(void **state)
{
    struct world *w = world_with_frames();

    (void)state;
    for (uint32_t number = 1; number <= 3; number++) {
        for (uint32_t sector = 0; sector < SEGMENT_BYTES / LOG_SECTOR; sector++) {
            uint8_t good[LOG_SECTOR] = {0}, bad[LOG_SECTOR];

            swap_sector(w, number, sector, good);
            assert_refused(w, number, "checksum");
            for (int i = 0; i < 8; i++) {
                uint64_t bit = rng_below(&w->rng, i < 4 ? 12 * 8 : LOG_SECTOR * 8);

                memcpy(bad, good, sizeof bad);
                bad[bit / 8] ^= (uint8_t)(1 << bit % 8);
                swap_sector(w, number, sector, bad);
                assert_refused(w, number, "checksum");
            }
            swap_sector(w, number, sector, good);
        }
    }
    assert_int_equal(reopen(w), ST_OK);
    assert_true(log_equals(w, &w->durable));
    world_free(w);
}

static void incomplete_frame_is_torn_only_if_it_is_the_last(void **state)
{
    (void)state;
    for (uint32_t sector = 0; sector < 6; sector++) {
        struct world *w = world_with_frames();

        unwrite(w, 3, sector, 1);
        if (sector < 3) {
            assert_refused(w, 3, "a later one was written");
        } else {
            w->durable.groups[1].last--;
            assert_int_equal(reopen(w), ST_OK);
            assert_true(log_equals(w, &w->durable));
        }
        world_free(w);
    }
}

static void lost_end_of_an_earlier_segment_is_damage(void **state)
{
    static const uint32_t first_lost[] = {0, 3, 5};

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        struct world *w = world_with_frames();

        unwrite(w, 2, first_lost[i], 6 - first_lost[i]);
        assert_refused(w, 2, "do not end where");
        world_free(w);
    }
}

static void missing_or_resized_file_is_damage(void **state)
{
    uint8_t zeros[LOG_SECTOR] = {0};

    (void)state;
    for (uint32_t number = 1; number <= 3; number++) {
        struct world *w = world_with_frames();

        swap_sector(w, number, SEGMENT_BYTES / LOG_SECTOR, zeros);
        assert_refused(w, number, "size has changed");
        assert_int_equal(log_files_remove(engine_log_files(w->e), number, NULL), ST_OK);
        assert_refused(w, number, "missing");
        world_free(w);
    }
}

static void segment_that_the_table_has_forgotten_is_damage(void **state)
{
    struct world *w = world_with_frames();

    (void)state;
    seglog_add_name(&w->rows, ROW_LAST_SEGMENT, 2);
    assert_int_equal(log_table_write(w->e, buf_bytes(&w->rows), NULL), ST_OK);
    assert_refused(w, 3, "newer than");
    world_free(w);
}

static void reader_notices_a_sector_that_changed_after_the_start(void **state)
{
    struct world *w = world_with_frames();
    struct plog_state s;

    (void)state;
    unwrite(w, 3, 4, 1);
    assert_int_equal(plog_load(w->log, 1, &s, &w->err), ST_FATAL);
    assert_non_null(strstr(w->err.msg, "log/0000000003.seg"));
    world_free(w);
}

/* Otherwise a shorter frame would take the torn one's place, with its sectors behind it. */
static void start_after_a_torn_write_begins_a_segment(void **state)
{
    struct world *w = world_with_frames();

    (void)state;
    unwrite(w, 3, 3, 1);
    w->next.groups[1].last--;
    assert_int_equal(reopen(w), ST_OK);
    write_entry(w, 10);
    assert_int_equal(reopen(w), ST_OK);
    assert_true(log_equals(w, &w->durable));
    world_free(w);
}

static void frame_that_a_start_has_found_survives_a_power_loss(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct world *w = world_new(seed);

        seglog_enable(w->log);
        write_entry(w, 4000);
        write_entry(w, 10);
        arm(w, "engine.nosync", 1); /* the process is killed before the sync */
        write_entry(w, 1200);
        assert_int_equal(reopen(w), ST_OK);
        assert_int_equal(lose_power(w), ST_OK);
        assert_true(log_equals(w, &w->durable));
        world_free(w);
    }
}

static void new_group_is_known_before_its_first_frame(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct world *w = world_new(seed);
        struct plog_state s;

        seglog_enable(w->log);
        write_entry(w, 4000);
        write_entry(w, 10);
        add_group(w, 7);
        plog_add_hard(&w->rows, 7, &(struct paxos_hard){.promised = {5, 1}});
        assert_int_equal(write_rows(w), ST_OK);
        assert_int_equal(lose_power(w), ST_OK);
        assert_int_equal(plog_load(w->log, 7, &s, NULL), ST_OK);
        assert_int_equal(s.hard.promised.round, 5);
        plog_state_fini(&s);
        world_free(w);
    }
}

static void replay_does_not_revive_a_forgotten_group(void **state)
{
    struct world *w = world_with_frames();

    (void)state;
    promise(w, 1);
    assert_int_equal(write_rows(w), ST_OK);
    assert_int_equal(plog_forget(w->log, 1, NULL), ST_OK);
    w->durable.groups[1] = (struct model_group){.first = 1};
    assert_true(log_equals(w, &w->durable));
    assert_int_equal(reopen(w), ST_OK);
    retire_all(w);
    assert_true(log_equals(w, &w->durable));
    world_free(w);
}

static size_t count_files(struct world *w)
{
    struct log_file_numbers all = {0};
    size_t n;

    assert_int_equal(log_files_list(engine_log_files(w->e), &all, NULL), ST_OK);
    n = all.n;
    ARRAY_FINI(&all);
    return n;
}

static void retired_file_is_reused_unless_the_segments_were_finished(void **state)
{
    struct world *w = world_with_frames();

    (void)state;
    assert_int_equal(retire_oldest(w), ST_OK);
    write_entry(w, 10);
    assert_int_equal(seglog_usage(w->log).current, 4);
    assert_int_equal(count_files(w), 3);
    assert_int_equal(reopen(w), ST_OK);
    assert_true(log_equals(w, &w->durable));
    assert_int_equal(retire_oldest(w), ST_OK);
    retire_all(w);
    assert_int_equal(count_files(w), 0);
    assert_true(log_equals(w, &w->durable));
    world_free(w);
}

static void deleted_spare_file_is_not_reused(void **state)
{
    struct world *w = world_with_frames();
    uint32_t oldest = seglog_usage(w->log).first;

    (void)state;
    assert_int_equal(retire_oldest(w), ST_OK);
    assert_int_equal(log_files_remove(engine_log_files(w->e), oldest, NULL), ST_OK);
    write_entry(w, 10);
    assert_int_equal(seglog_usage(w->log).current, 4);
    assert_int_equal(reopen(w), ST_OK);
    assert_true(log_equals(w, &w->durable));
    world_free(w);
}

static void absorbed_log_needs_no_files(void **state)
{
    struct world *w = world_with_frames();

    (void)state;
    assert_int_equal(seglog_absorb(w->e, NULL), ST_OK);
    assert_int_equal(count_files(w), 0);
    assert_int_equal(lose_power(w), ST_OK);
    write_entry(w, 10);
    assert_true(log_equals(w, &w->durable));
    world_free(w);
}

static void no_file_is_made_before_the_gate_opens(void **state)
{
    struct world *w = world_new(1);

    (void)state;
    write_entry(w, 10);
    assert_int_equal(seglog_prepare(w->log, NULL), ST_OK);
    assert_int_equal(reopen(w), ST_OK);
    assert_false(seglog_is_enabled(w->log));
    assert_int_equal(count_files(w), 0);
    world_free(w);
}

static void oversized_segments_are_refused(void **state)
{
    struct world *w = world_new(1);
    const struct seglog_options opts = {.engine = w->e, .segment_bytes = (256 << 20) + 1};
    struct seglog *other;

    (void)state;
    assert_int_equal(seglog_open(&opts, &other, &w->err), ST_REJECT);
    assert_string_equal(w->err.msg, "log-segment must be at most 256MB");
    world_free(w);
}

static void failed_sync_fails_every_later_write(void **state)
{
    struct world *w = world_with_frames();

    (void)state;
    write_entry(w, 10);
    arm(w, "engine.sync", 1);
    append(w, 1, 10);
    assert_int_equal(write_rows(w), ST_FATAL);
    assert_int_equal(write_rows(w), ST_FATAL);
    assert_int_equal(engine_checkpoint(w->e, NULL), ST_FATAL);
    world_free(w);
}

struct race {
    struct world *w;
    atomic_bool is_over;
    bool has_failed;
};

static void *retire_and_prepare(void *arg)
{
    struct race *r = arg;

    while (!atomic_load(&r->is_over)) {
        struct seglog_usage u = seglog_usage(r->w->log);
        uint64_t copied;

        r->has_failed |= seglog_prepare(r->w->log, NULL) != ST_OK;
        if (u.first + 1 < u.current)
            r->has_failed |= seglog_retire(r->w->log, &copied, NULL) != ST_OK;
        else
            sched_yield();
    }
    return NULL;
}

static void reader_finds_every_entry_while_segments_are_reused(void **state)
{
    enum { ENTRIES = 600, RECENT = 30 };
    struct race r = {.w = world_with_frames()};
    struct arena mem;
    pthread_t thread;

    (void)state;
    arena_init(&mem, 0);
    assert_int_equal(pthread_create(&thread, NULL, retire_and_prepare, &r), 0);
    for (int i = 0; i < ENTRIES; i++) {
        slot_no last = r.w->next.groups[1].last + 1, from = last > RECENT ? last - RECENT : 1;
        struct paxos_entry *entries;
        size_t n;

        write_entry(r.w, 1200);
        arena_reset(&mem);
        assert_int_equal(plog_read(r.w->log, 1, from, last, SIZE_MAX, &mem, &entries, &n, NULL),
                         ST_OK);
        assert_int_equal(n, last + 1 - from);
    }
    atomic_store(&r.is_over, true);
    pthread_join(thread, NULL);
    assert_false(r.has_failed);
    assert_true(log_equals(r.w, &r.w->durable));
    arena_fini(&mem);
    world_free(r.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(log_survives_crashes_and_full_disks_at_every_step),
        cmocka_unit_test(flipped_bit_or_zeroed_sector_is_damage_anywhere),
        cmocka_unit_test(incomplete_frame_is_torn_only_if_it_is_the_last),
        cmocka_unit_test(lost_end_of_an_earlier_segment_is_damage),
        cmocka_unit_test(missing_or_resized_file_is_damage),
        cmocka_unit_test(segment_that_the_table_has_forgotten_is_damage),
        cmocka_unit_test(reader_notices_a_sector_that_changed_after_the_start),
        cmocka_unit_test(start_after_a_torn_write_begins_a_segment),
        cmocka_unit_test(frame_that_a_start_has_found_survives_a_power_loss),
        cmocka_unit_test(new_group_is_known_before_its_first_frame),
        cmocka_unit_test(replay_does_not_revive_a_forgotten_group),
        cmocka_unit_test(retired_file_is_reused_unless_the_segments_were_finished),
        cmocka_unit_test(deleted_spare_file_is_not_reused),
        cmocka_unit_test(absorbed_log_needs_no_files),
        cmocka_unit_test(no_file_is_made_before_the_gate_opens),
        cmocka_unit_test(oversized_segments_are_refused),
        cmocka_unit_test(failed_sync_fails_every_later_write),
        cmocka_unit_test(reader_finds_every_entry_while_segments_are_reused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
