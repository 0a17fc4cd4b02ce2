#include "sql/services/activity/statement_counts.h"

#include <math.h>
#include <string.h>

void statement_counts_merge(struct statement_counts *into, const struct statement_counts *from)
{
    if (from->calls > 0 && (into->calls == 0 || from->min_ns < into->min_ns))
        into->min_ns = from->min_ns;
    if (from->max_ns > into->max_ns)
        into->max_ns = from->max_ns;
    into->calls += from->calls;
    into->rows += from->rows;
    into->errors += from->errors;
    into->retries += from->retries;
    into->total_ns += from->total_ns;
    into->square_ns += from->square_ns;
    for (int i = 0; i < TIME_KINDS; i++)
        into->split_ns[i] += from->split_ns[i];
    for (int i = 0; i < STATEMENT_BUCKETS; i++)
        into->buckets[i] += from->buckets[i];
}

void statement_counts_subtract(struct statement_counts *c, const struct statement_counts *earlier)
{
    c->calls -= earlier->calls;
    c->rows -= earlier->rows;
    c->errors -= earlier->errors;
    c->retries -= earlier->retries;
    c->total_ns -= earlier->total_ns;
    c->square_ns -= earlier->square_ns;
    for (int i = 0; i < TIME_KINDS; i++)
        c->split_ns[i] -= earlier->split_ns[i];
    for (int i = 0; i < STATEMENT_BUCKETS; i++)
        c->buckets[i] -= earlier->buckets[i];
}

static double bucket_start_ns(int bucket)
{
    return ldexp(bucket < 2 ? bucket : ldexp(2 + bucket % 2, bucket / 2 - 1),
                 STATEMENT_BUCKET_SHIFT);
}

double statement_counts_quantile(const struct statement_counts *c, double q)
{
    double rank = q * (double)c->calls;

    for (int i = 0; i < STATEMENT_BUCKETS; i++) {
        double n = (double)c->buckets[i];

        if (n > 0 && rank <= n) {
            double low = fmax(bucket_start_ns(i), (double)c->min_ns);
            double high = fmin(bucket_start_ns(i + 1), (double)c->max_ns);

            return low + (high - low) * rank / n;
        }
        rank -= n;
    }
    return (double)c->max_ns;
}

double statement_counts_stddev(const struct statement_counts *c)
{
    double mean;

    if (c->calls < 2)
        return 0;
    mean = (double)c->total_ns / (double)c->calls;
    return sqrt(fmax(0, c->square_ns / (double)c->calls - mean * mean));
}

int64_t statement_counts_execution_ns(const struct statement_counts *c)
{
    int64_t ns = c->total_ns;

    for (int i = 0; i < TIME_KINDS; i++)
        ns -= c->split_ns[i];
    return ns > 0 ? ns : 0;
}

static void put_numbers(struct buf *out, const int64_t *numbers, size_t n)
{
    for (size_t i = 0; i < n; i++)
        buf_put_varint(out, (uint64_t)numbers[i]);
}

void statement_counts_encode(const struct statement_counts *c, struct buf *out)
{
    const int64_t sums[] = {c->calls,    c->rows,   c->errors, c->retries,
                            c->total_ns, c->min_ns, c->max_ns};
    uint64_t square;

    memcpy(&square, &c->square_ns, sizeof square);
    put_numbers(out, sums, sizeof sums / sizeof sums[0]);
    buf_put_u64(out, square);
    put_numbers(out, c->split_ns, TIME_KINDS);
    put_numbers(out, c->buckets, STATEMENT_BUCKETS);
}

void statement_counts_decode(struct rd *rd, struct statement_counts *out)
{
    int64_t *sums[] = {&out->calls,    &out->rows,   &out->errors, &out->retries,
                       &out->total_ns, &out->min_ns, &out->max_ns};
    uint64_t square;

    for (size_t i = 0; i < sizeof sums / sizeof sums[0]; i++)
        *sums[i] = (int64_t)rd_varint(rd);
    square = rd_u64(rd);
    memcpy(&out->square_ns, &square, sizeof square);
    for (int i = 0; i < TIME_KINDS; i++)
        out->split_ns[i] = (int64_t)rd_varint(rd);
    for (int i = 0; i < STATEMENT_BUCKETS; i++)
        out->buckets[i] = (int64_t)rd_varint(rd);
}
