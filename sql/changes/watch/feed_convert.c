/*
 * Turns a change into JSON. WA11: the hub's thread spends only a few milliseconds on that. A change
 * that needs longer goes to a thread of its own, and only its feed waits. There is one such thread
 * at a time, because the memory of a conversion is not charged to the pool.
 */
#include "base/check.h"
#include "base/clock.h"
#include "base/memory_guard.h"
#include "base/text.h"
#include "sql/catalog/names.h"
#include "sql/changes/stream/stream_json.h"
#include "sql/changes/watch/watch_int.h"
#include "sql/limits_change.h"
#include "sql/types/json.h"

enum { INLINE_MS = 5 };

struct encoder {
    const struct stream_event *event;
    struct func_env env;
    struct arena *mem;
    struct change_text *out;
};

/* Until is_done, the thread owns mem, text and cpu_ns, and reads the feed's held event. */
struct conversion {
    struct feed *feed;
    struct payer payer;
    pthread_t thread;
    bool cancel, is_done; /* by __atomic */
    struct arena mem;
    struct change_text text;
    int64_t cpu_ns;
};

static void put_member(struct buf *text, const char *before, const struct datum *jsonb)
{
    struct bytes value = jsonb->null ? bytes_str("null") : jsonb->s;

    buf_put_str(text, before);
    buf_put(text, value.ptr, value.len);
}

static enum status encode_guarded(void *arg)
{
    struct encoder *x = arg;
    const struct stream_event *e = x->event;
    const char *table =
        names_show_full(e->catalog, catalog_object_by_id(e->catalog, e->table->id), x->mem);
    struct stream_json json;
    struct buf text = {0};
    enum status st;

    TRY(stream_event_json(e, &x->env, x->mem, &json, &x->out->err));
    buf_put_str(&text, "{\"op\":\"");
    buf_put_str(&text, stream_op_name(e->op));
    buf_put_str(&text, "\",\"table_name\":");
    json_put_string(&text, bytes_str(table));
    put_member(&text, ",\"key\":", &json.key);
    put_member(&text, ",\"old\":", &json.old);
    put_member(&text, ",\"new\":", &json.new);
    buf_put_u8(&text, '}');
    x->out->json = arena_copy(x->mem, buf_bytes(&text));
out:
    buf_fini(&text);
    return st;
}

static void encode(struct encoder *x)
{
    x->out->st = memory_guard_run(x->mem, encode_guarded, x, &x->out->err);
}

/* Returns false if the time was too short. */
static bool convert_inline(struct feed *f, struct change_text *out)
{
    struct encoder x = {&f->held.change, f->hub->env, &f->hub->event_mem, out};

    x.env.deadline_mono_ns = mono_now() + INLINE_MS * (int64_t)NS_PER_MS;
    encode(&x);
    return out->st == ST_OK || strcmp(out->err.sqlstate, SQLSTATE_QUERY_CANCELED) != 0;
}

static void *run_conversion(void *conversion)
{
    struct conversion *c = conversion;
    struct watch_hub *h = c->feed->hub;
    struct encoder x = {&c->feed->held.change, h->env, &c->mem, &c->text};

    (void)pthread_setname_np(pthread_self(), "mrd-convert");
    x.env.cancel = &c->cancel;
    encode(&x);
    c->cpu_ns = thread_cpu_ns();
    __atomic_store_n(&c->is_done, true, __ATOMIC_RELEASE);
    change_waiter_wake(h->waiter);
    return NULL;
}

/* A thread that cannot be started is tried again in the feed's next step. */
static void start_conversion(struct feed *f, const struct payer *payer)
{
    struct conversion *c = xcalloc(1, sizeof *c);

    c->feed = f;
    c->payer = *payer;
    arena_init(&c->mem, LIMIT_CHANGE_COPIES * LIMIT_CHANGE_BYTES);
    if (pthread_create(&c->thread, NULL, run_conversion, c) == 0)
        f->hub->conversion = c;
    else
        free(c);
}

bool feed_convert(struct feed *f, const struct payer *payer, struct change_text *out)
{
    const struct conversion *c = f->hub->conversion;

    if (!f->held.is_large && convert_inline(f, out))
        return true;
    f->held.is_large = true;
    if (c == NULL)
        start_conversion(f, payer);
    if (c == NULL || c->feed != f || !__atomic_load_n(&c->is_done, __ATOMIC_ACQUIRE))
        return false;
    *out = c->text;
    return true;
}

void feed_end_conversion(struct feed *f)
{
    struct conversion *c = f->hub->conversion;
    int rc;

    if (c == NULL || c->feed != f)
        return;
    __atomic_store_n(&c->cancel, true, __ATOMIC_RELAXED);
    rc = pthread_join(c->thread, NULL);
    ASSERT(rc == 0);
    (void)payer_charge_cpu(&c->payer, c->cpu_ns); /* the end of the step asks again */
    arena_fini(&c->mem);
    free(c);
    f->hub->conversion = NULL;
}
