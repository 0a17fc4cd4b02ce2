/* Clients of the PostgreSQL port that send single transactions and pipelines, delegated or not. */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/sqlsim/world.h"
#include "tools/meridiand/pgwire/frontend_int.h"

enum {
    PIPELINE_MAX = 8,
    LONG_PIPELINE = 80, /* more commits than can overlap */
    TIMEOUT_MS = 300,
    OVERDUE_MS = 450, /* by which a read may exceed its timeout, with its round trips */
    RECOVERY_MS = 40000,
    STATEMENT_BYTES = 160
};

enum patience { WAITS, TIMES_OUT, CANCELS };

struct link {
    struct world *world;
    int client;
    enum patience patience;
    struct node *node;
    unsigned n_kills; /* of the node, when this was opened */
    struct wire wire;
    uint32_t pid, secret;
};

struct reply {
    char sqlstate[6]; /* empty without an error */
    int64_t value;
};

static void take_error(struct link *l, struct wire_rd *in, struct reply *out)
{
    for (uint8_t field; (field = wire_get_u8(in)) != 0;) {
        const char *text = wire_get_str(in);

        if (field == 'C')
            (void)snprintf(out->sqlstate, sizeof out->sqlstate, "%s", text);
        if (field == 'M')
            world_trace(l->world, "%x: %s", l->pid, text);
    }
}

/* Reads up to a ReadyForQuery. Returns false if the connection has broken. */
static bool receive(struct link *l, struct reply *out)
{
    struct wire_msg msg = {0};

    *out = (struct reply){.value = VALUE_NULL};
    while (msg.type != 'Z') {
        struct wire_rd in;

        if (wire_read(&l->wire, &msg) != WIRE_OK || l->node->n_kills != l->n_kills)
            return false;
        in = wire_rd_of(msg.body);
        if (msg.type == 'E') {
            take_error(l, &in, out);
        } else if (msg.type == 'K') {
            l->pid = wire_get_u32(&in);
            l->secret = wire_get_u32(&in);
        } else if (msg.type == 'D') {
            const struct bytes text = (wire_get_u16(&in), wire_get_raw(&in, wire_get_u32(&in)));

            ASSERT(out->value == VALUE_NULL);
            out->value =
                strtoll(arena_strndup(&l->world->mem, (const char *)text.ptr, text.len), NULL, 10);
        }
    }
    return true;
}

static void close_link(struct link *l)
{
    (void)close(l->wire.fd); /* the server has all that it needs */
    wire_fini(&l->wire);
}

static void put_startup(struct link *l, const char *delegation)
{
    const char *const options[][2] = {
        {"user", "sim"},
        {"database", "meridian"},
        {"delegation", delegation},
        {"default_transaction_isolation",
         world_pick(l->world, 3) == 0 ? "read committed" : "serializable"},
        {"statement_timeout",
         arena_printf(&l->world->mem, "%d", l->patience == TIMES_OUT ? TIMEOUT_MS : 0)}};

    wire_put_u32(&l->wire, 0); /* the length */
    wire_put_u32(&l->wire, 3 << 16);
    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        wire_put_str(&l->wire, options[i][0]);
        wire_put_str(&l->wire, options[i][1]);
    }
    wire_put_u8(&l->wire, 0);
    wire_end(&l->wire, 0);
}

static void open_link(struct link *l, const char *delegation)
{
    struct reply reply;

    for (;; world_pause(l->world, MS(50))) {
        l->node = nodes_pick_running(l->world);
        l->n_kills = l->node->n_kills;
        wire_init(&l->wire, frontends_connect(l->node));
        put_startup(l, delegation);
        if (wire_flush(&l->wire) && receive(l, &reply))
            return;
        close_link(l);
    }
}

/* Transactions */

static void put_message(struct wire *w, char type, struct bytes body)
{
    const size_t handle = wire_begin(w, type);

    buf_put(&w->out, body.ptr, body.len);
    wire_end(w, handle);
}

static void put_statement(struct link *l, const char *text)
{
    static const uint8_t zeros[8];
    const size_t handle = wire_begin(&l->wire, 'P');

    world_trace(l->world, "%x: sends %s", l->pid, text);
    wire_put_str(&l->wire, "");
    wire_put_str(&l->wire, text);
    wire_put_u16(&l->wire, 0);
    wire_end(&l->wire, handle);
    put_message(&l->wire, 'B', bytes_of(zeros, 8));
    put_message(&l->wire, 'E', bytes_of(zeros, 5));
}

/* Some clients call a function whose handler must never run, not even when a probe ends. */
static void put_step(struct link *l, const struct step *s, size_t number)
{
    const char *append = l->patience == WAITS ? "append_or_catch" : "append";
    char text[STATEMENT_BYTES];

    if (s->kind == STEP_MARK)
        (void)snprintf(text, sizeof text,
                       "INSERT INTO chains VALUES (%1$d, -%2$zu, %2$zu) "
                       "ON CONFLICT (chain, position) DO UPDATE SET step = EXCLUDED.step",
                       s->chain, number);
    else if (s->kind == STEP_READ)
        (void)snprintf(text, sizeof text,
                       "SELECT step FROM chains WHERE chain = %d AND position = 0", s->chain);
    else
        (void)snprintf(text, sizeof text, "SELECT %s(%d, %zu)", append, s->chain, number);
    put_statement(l, text);
    if (s->kind == STEP_TWICE || s->kind == STEP_FAIL) {
        (void)snprintf(text, sizeof text,
                       s->kind == STEP_FAIL ? "INSERT INTO chains VALUES (%d, 0, %zu)"
                                            : "CALL append_quietly(%d, %zu)",
                       (s->chain + 1) % CHAINS, number);
        put_statement(l, text);
    }
    put_message(&l->wire, 'S', (struct bytes){0});
}

static struct step *choose_step(struct link *l, int usual_chain)
{
    struct world *w = l->world;
    struct step *s = xcalloc(1, sizeof *s);

    s->client = l->client;
    s->kind = world_pick(w, 2) == 0 ? STEP_APPEND : (enum step_kind)world_pick(w, STEP_KINDS);
    if (l->patience == TIMES_OUT && world_pick(w, 2) == 0)
        s->kind = STEP_READ;
    if (s->kind == STEP_FAIL && world_pick(w, 2) == 0)
        s->kind = STEP_MARK;
    s->chain = world_pick(w, 5) == 0 ? world_pick(w, CHAINS) : usual_chain;
    s->value = VALUE_NULL;
    s->sent = fibers_now();
    *ARRAY_PUSH(&w->steps) = s;
    return s;
}

static void take_reply(struct link *l, struct step *s, const struct reply *r)
{
    const char *state = r->sqlstate;

    world_trace(l->world, "%x: gets %s %" PRId64, l->pid, state, r->value);
    s->answered = fibers_now();
    if (state[0] == '\0') {
        s->outcome = OUTCOME_COMMITTED;
        s->value = r->value;
    } else if (strcmp(state, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN) == 0 ||
               strncmp(state, "08", 2) == 0) {
        s->outcome = OUTCOME_UNKNOWN;
    } else if (strncmp(state, "40", 2) == 0 || strncmp(state, "57P", 3) == 0 ||
               (s->kind == STEP_FAIL && strcmp(state, SQLSTATE_UNIQUE_VIOLATION) == 0) ||
               (l->patience != WAITS && strcmp(state, SQLSTATE_QUERY_CANCELED) == 0)) {
        s->outcome = OUTCOME_ROLLED_BACK;
    } else {
        world_fail("client %d gets the error %s", l->client, state);
    }
}

static void cancel_soon(struct link *l)
{
    world_pause(l->world, MS(world_pick(l->world, 4) == 0 ? 1000 : 40));
    if (l->node->n_kills == l->n_kills && !l->node->frozen)
        frontend_cancel(l->node->frontend, l->pid, l->secret);
}

/* Returns the number of transactions that succeeded, or -1 if the connection has broken. */
static int run_batch(struct link *l, int n)
{
    struct world *w = l->world;
    const unsigned n_freezes = l->node->n_freezes - l->node->frozen;
    const int chain = world_pick(w, CHAINS);
    struct step *steps[LONG_PIPELINE];
    struct reply reply;
    int n_succeeded = 0;

    for (int i = 0; i < n; i++) {
        steps[i] = choose_step(l, chain);
        put_step(l, steps[i], w->steps.n);
    }
    if (!wire_flush(&l->wire))
        return -1;
    if (l->patience == CANCELS && world_pick(w, 3) == 0)
        cancel_soon(l);
    for (int i = 0; i < n; i++) {
        if (!receive(l, &reply))
            return -1;
        take_reply(l, steps[i], &reply);
        n_succeeded += steps[i]->outcome == OUTCOME_COMMITTED;
    }
    /* A write may have to wait for the outcome of its commit. */
    if (l->patience == TIMES_OUT && n == 1 && steps[0]->kind == STEP_READ &&
        n_freezes == l->node->n_freezes &&
        steps[0]->answered - steps[0]->sent > MS(TIMEOUT_MS + OVERDUE_MS))
        world_fail("session %x is answered %" PRId64 " ms after its timeout", l->pid,
                   (steps[0]->answered - steps[0]->sent) / NS_PER_MS - TIMEOUT_MS);
    return n_succeeded;
}

static int choose_length(const struct link *l)
{
    if (world_pick(l->world, l->patience == TIMES_OUT ? 6 : 2) != 0 && l->client != 0)
        return 1;
    return world_pick(l->world, 40) == 0 ? LONG_PIPELINE : 1 + world_pick(l->world, PIPELINE_MAX);
}

/* The last batch begins after the faults, and something in it succeeds. */
void *batches_send(void *client)
{
    static const char *const modes[] = {"forced", "forced", "automatic", "automatic", "off"};
    const struct client *c = client;
    struct world *w = c->world;
    struct link l = {.world = w, .client = c->number};
    int64_t until = 0;
    int n_succeeded = 0;

    l.patience = c->number == 1 ? TIMES_OUT : c->number == 2 ? CANCELS : WAITS;
    while (until == 0 || n_succeeded <= 0) {
        open_link(&l, c->number == 0 ? "forced" : modes[world_pick(w, 5)]);
        do {
            if (w->writers_end && until == 0)
                until = fibers_now() + MS(RECOVERY_MS);
            if (until != 0 && fibers_now() > until)
                world_fail("client %d does not recover", c->number);
            n_succeeded = run_batch(&l, choose_length(&l));
            world_pause(w, w->profile.think_ns);
        } while (n_succeeded >= 0 && until == 0 && world_pick(w, 20) != 0);
        close_link(&l);
    }
    return NULL;
}
