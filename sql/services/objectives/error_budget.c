#include "sql/services/objectives/error_budget.h"

enum tier_kind { MINUTES, HOURS, DAYS, TIERS };
enum {
    N_BUCKETS = SERIES_MINUTES + SERIES_HOURS + SERIES_DAYS,
    MINUTE_MS = 60 * 1000,
    /* With little traffic a single failure is a high rate, and must not raise an alert. */
    ALERT_BAD_MIN = 10
};

/* Each tier is a ring of buckets, in which a period has a fixed place. */
static const struct tier {
    int64_t period_ms;
    size_t first, n;
} tiers[TIERS] = {[MINUTES] = {MINUTE_MS, 0, SERIES_MINUTES},
                  [HOURS] = {60 * MINUTE_MS, SERIES_MINUTES, SERIES_HOURS},
                  [DAYS] = {24 * 60 * MINUTE_MS, SERIES_MINUTES + SERIES_HOURS, SERIES_DAYS}};

static const struct window {
    const char *name;
    enum tier_kind tier;
    int64_t n_periods; /* before the current one */
} windows_of[WINDOWS] = {[WINDOW_5M] = {"5m", MINUTES, 5},  [WINDOW_30M] = {"30m", MINUTES, 30},
                         [WINDOW_1H] = {"1h", MINUTES, 60}, [WINDOW_6H] = {"6h", HOURS, 6},
                         [WINDOW_3D] = {"3d", HOURS, 72},   [WINDOW_30D] = {"30d", DAYS, 30}};

void series_add(struct series *s, int64_t now_ms, struct tally more)
{
    s->version = (uint64_t)now_ms > s->version ? (uint64_t)now_ms : s->version + 1;
    for (const struct tier *t = tiers; t < tiers + TIERS; t++) {
        uint32_t period = (uint32_t)(now_ms / t->period_ms);
        struct series_bucket *b = &s->buckets[t->first + period % t->n];

        if (b->period != period)
            *b = (struct series_bucket){.period = period};
        b->version = s->version;
        b->tally.good += more.good;
        b->tally.bad += more.bad;
    }
}

/* The next period counts too, because the clock of the series' node may be slightly ahead. */
void series_sum(const struct series *s, int64_t now_ms, struct tally io[static WINDOWS])
{
    for (int w = 0; w < WINDOWS; w++) {
        const struct tier *t = &tiers[windows_of[w].tier];
        int64_t current = now_ms / t->period_ms;

        for (size_t i = t->first; i < t->first + t->n; i++) {
            const struct series_bucket *b = &s->buckets[i];

            if (b->period >= current - windows_of[w].n_periods && b->period <= current + 1) {
                io[w].good += b->tally.good;
                io[w].bad += b->tally.bad;
            }
        }
    }
}

bool series_has_expired(const struct series *s, int64_t now_ms)
{
    const struct tier *t = &tiers[DAYS];

    for (size_t i = t->first; i < t->first + t->n; i++)
        if (s->buckets[i].period + (int64_t)t->n > now_ms / t->period_ms)
            return false;
    return true;
}

/* Each bucket is its place plus 1, period, version and counts. A place of 0 ends the list. */
void series_encode(const struct series *s, uint64_t known, struct buf *out)
{
    for (size_t i = 0; i < N_BUCKETS; i++) {
        const struct series_bucket *b = &s->buckets[i];

        if (b->version <= known)
            continue;
        buf_put_u8(out, (uint8_t)(i + 1));
        buf_put_u32(out, b->period);
        buf_put_varint(out, b->version);
        buf_put_varint(out, b->tally.good);
        buf_put_varint(out, b->tally.bad);
    }
    buf_put_u8(out, 0);
}

void series_decode(struct rd *rd, struct series *out)
{
    *out = (struct series){0};
    for (size_t place = rd_u8(rd); place != 0; place = rd_u8(rd)) {
        struct series_bucket *b;

        if (place > N_BUCKETS) {
            rd->bad = true;
            return;
        }
        b = &out->buckets[place - 1];
        b->period = rd_u32(rd);
        b->version = rd_varint(rd);
        b->tally.good = rd_varint(rd);
        b->tally.bad = rd_varint(rd);
    }
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

void series_merge(struct series *into, const struct series *from)
{
    for (size_t i = 0; i < N_BUCKETS; i++) {
        const struct series_bucket *other = &from->buckets[i];
        struct series_bucket *b = &into->buckets[i];

        if (b->period == other->period) {
            b->version = larger(b->version, other->version);
            b->tally.good = larger(b->tally.good, other->tally.good);
            b->tally.bad = larger(b->tally.bad, other->tally.bad);
        } else if (other->version > b->version) {
            *b = *other;
        }
        into->version = larger(into->version, b->version);
    }
}

const char *budget_window_name(enum budget_window window)
{
    return windows_of[window].name;
}

const char *budget_state_name(enum budget_state state)
{
    static const char *const names[BUDGET_STATES] = {"ok", "slow burn", "missed", "fast burn"};

    return names[state];
}

double budget_burn_rate(struct tally tally, uint32_t allowed_ppm)
{
    if (tally.bad == 0)
        return 0;
    return (double)tally.bad * 1e6 / (((double)tally.good + (double)tally.bad) * allowed_ppm);
}

double budget_remaining(const struct tally windows[static WINDOWS], uint32_t allowed_ppm)
{
    return 1 - budget_burn_rate(windows[WINDOW_30D], allowed_ppm);
}

/* The multiwindow, multi-burn-rate alerts of the Site Reliability Workbook, chapter 5. The long
 * window shows that the loss is significant, and the short one that it goes on. */
enum budget_state budget_judge(const struct tally windows[static WINDOWS], uint32_t allowed_ppm)
{
    static const struct rule {
        enum budget_state state;
        enum budget_window over, recent;
        double rate;
    } rules[] = {{BUDGET_FAST_BURN, WINDOW_1H, WINDOW_5M, 14.4},
                 {BUDGET_FAST_BURN, WINDOW_6H, WINDOW_30M, 6},
                 {BUDGET_MISSED, WINDOW_30D, WINDOW_30D, 1},
                 {BUDGET_SLOW_BURN, WINDOW_3D, WINDOW_6H, 1}};

    for (const struct rule *r = rules; r < rules + sizeof rules / sizeof *rules; r++)
        if (windows[r->over].bad >= ALERT_BAD_MIN &&
            budget_burn_rate(windows[r->over], allowed_ppm) > r->rate &&
            budget_burn_rate(windows[r->recent], allowed_ppm) > r->rate)
            return r->state;
    return BUDGET_OK;
}
