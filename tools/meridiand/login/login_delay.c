#include "tools/meridiand/login/login_delay.h"

#include <ctype.h>
#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/sha2.h"

/* One IPv6 host usually has a whole /64 network. */
enum { ADDRESS_PREFIX_BYTES = 8 };

struct penalty {
    uint64_t key;
    int64_t until_mono_ns;
};

struct login_delay {
    int64_t delay_ns;
    pthread_mutex_t mu; /* guards the penalties */
    struct penalty penalties[LOGIN_PENALTIES_MAX];
};

struct login_delay *login_delay_new(int64_t delay_ns)
{
    struct login_delay *d = xcalloc(1, sizeof *d);

    d->delay_ns = delay_ns;
    pthread_mutex_init(&d->mu, NULL);
    return d;
}

void login_delay_free(struct login_delay *d)
{
    if (d == NULL)
        return;
    pthread_mutex_destroy(&d->mu);
    free(d);
}

/* A directory ignores case and repeated blanks in names, so the key does too. */
static uint64_t key_of(const struct login_verdict *verdict)
{
    uint8_t digest[SHA2_256];
    struct buf text = {0};

    buf_put(&text, verdict->address.bytes, ADDRESS_PREFIX_BYTES);
    for (const char *p = verdict->user; *p != '\0'; p++)
        if (*p != ' ')
            buf_put_u8(&text, (uint8_t)tolower((unsigned char)*p));
    sha2(SHA2_256, buf_bytes(&text), digest);
    buf_fini(&text);
    return be64_get(digest);
}

/* Returns the key's penalty, or else the one that ends first. */
static struct penalty *find_locked(struct login_delay *d, uint64_t key)
{
    struct penalty *first = d->penalties;

    for (struct penalty *p = d->penalties; p < d->penalties + LOGIN_PENALTIES_MAX; p++) {
        if (p->key == key)
            return p;
        if (p->until_mono_ns < first->until_mono_ns)
            first = p;
    }
    return first;
}

bool login_delay_admit(struct login_delay *d, const struct login_verdict *verdict,
                       int64_t *out_mono_ns)
{
    uint64_t key = key_of(verdict);
    int64_t turn = verdict->now_mono_ns;
    struct penalty *p;
    bool is_admitted;

    pthread_mutex_lock(&d->mu);
    p = find_locked(d, key);
    if (p->key == key && p->until_mono_ns > turn)
        turn = p->until_mono_ns;
    is_admitted = turn - verdict->now_mono_ns <= verdict->max_wait_ns;
    if (is_admitted && verdict->has_failed) {
        turn += d->delay_ns;
        *p = (struct penalty){key, turn};
    }
    pthread_mutex_unlock(&d->mu);
    *out_mono_ns = turn;
    return is_admitted;
}
