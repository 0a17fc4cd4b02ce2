#include "storage/cluster/store_version.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "base/rpc.h"
#include "storage/engine/crash_point.h"
#include "storage/engine/data_keys.h"
#include "storage/engine/engine.h"
#include "storage/engine/engine_compress.h"
#include "storage/mvcc/mvcc_layout.h"

/* The row: u8 format, u32 version in force, u32 minimum, u32 bootstrap version, u64 incarnation
 * that wrote it, u64 attempt, u8 whether that was reset, the cluster's id. Later releases may
 * append fields. */
enum { VERSION_ROW_FORMAT = 1 };

struct store_version {
    struct store_version_options o;
    struct cluster_version current;
    uint32_t found_format; /* of the store when it was opened */
    uint64_t found_incarnation;
    uint64_t incarnation;
    pthread_mutex_t write_mu; /* serializes changes, and is held during their sync */
    atomic_bool peers_have_news;
    atomic_bool awaits_version; /* see store_version_admits_replicas() */

    pthread_mutex_t mu; /* a leaf; guards what follows */
    struct version_state state;
    uint32_t peers_in_force; /* the highest that a peer has announced */
    bool peers_end_bootstrap;
};

/* Release 0.2.0 opens DATA before it reads the minimum version, and would take an lz4 page for
 * damage. It checks the format first. */
static uint32_t store_format(const struct version_state *state)
{
    if (state->in_force >= feature_version(FEATURE_LZ4_PAGES))
        return ENGINE_FORMAT_HEADS;
    return state->minimum >= feature_version(FEATURE_VERSIONED_STORE) ? ENGINE_FORMAT_VERSIONED
                                                                      : ENGINE_FORMAT_BASE;
}

static void encode(const struct version_state *state, uint64_t incarnation, struct buf *out)
{
    buf_put_u8(out, VERSION_ROW_FORMAT);
    buf_put_u32(out, state->in_force);
    buf_put_u32(out, state->minimum);
    buf_put_u32(out, state->bootstrap);
    buf_put_u64(out, incarnation);
    buf_put_u64(out, state->attempt);
    buf_put_u8(out, state->attempt_was_reset);
    buf_put(out, state->id.bytes, sizeof state->id.bytes);
}

static enum status decode(struct store_version *v, struct bytes row, struct err *err)
{
    struct version_state *state = &v->state;
    struct rd r = rd_of(row);
    uint8_t format = rd_u8(&r);
    struct bytes id;

    state->in_force = rd_u32(&r);
    state->minimum = rd_u32(&r);
    state->bootstrap = rd_u32(&r);
    v->found_incarnation = rd_u64(&r);
    state->attempt = rd_u64(&r);
    state->attempt_was_reset = rd_u8(&r) != 0;
    id = rd_raw(&r, sizeof state->id.bytes);
    if (r.bad || format != VERSION_ROW_FORMAT || state->in_force == 0 ||
        state->in_force > state->minimum)
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                       "the store's record of the cluster version is damaged");
    memcpy(state->id.bytes, id.ptr, id.len);
    return ST_OK;
}

static enum status check_supported(uint32_t version, const char *what, struct err *err)
{
    if (version <= VERSION_LATEST)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "%s requires cluster version %u, but release %s supports versions %d to %d", what,
                  version, version_release(), VERSION_OLDEST, VERSION_LATEST);
    return err_hint(err, "Start the node with a later release.");
}

static bool is_encrypted(const struct store_version *v)
{
    return engine_data_keys(v->o.engine) != NULL;
}

bool version_state_admits_encryption(struct version_state state)
{
    uint32_t needed = feature_version(FEATURE_ENCRYPTED_STORE);

    return state.in_force >= needed || state.bootstrap >= needed;
}

static bool is_encrypted_too_early(const struct store_version *v, const struct version_state *state)
{
    return is_encrypted(v) && !version_state_admits_encryption(*state);
}

static void publish(struct store_version *v, const struct version_state *state)
{
    ASSERT(state->in_force <= state->minimum);
    ASSERT(state->in_force >= atomic_load(&v->current.in_force));
    pthread_mutex_lock(&v->mu);
    v->state = *state;
    pthread_mutex_unlock(&v->mu);
    atomic_store(&v->awaits_version, is_encrypted_too_early(v, state));
    atomic_store(&v->current.minimum, state->minimum);
    atomic_store(&v->current.in_force, state->in_force);
}

enum status store_version_open(const struct store_version_options *opts, struct store_version **out,
                               struct err *err)
{
    struct store_version *v = xcalloc(1, sizeof *v);
    uint32_t version = opts->bootstrap == 0 ? VERSION_LATEST : VERSION_OLDEST;
    struct version_state found;
    struct buf row = {0};
    enum status st;

    ASSERT(opts->bootstrap <= VERSION_LATEST);
    v->o = *opts;
    v->state = (struct version_state){.in_force = version, .minimum = version};
    pthread_mutex_init(&v->write_mu, NULL);
    pthread_mutex_init(&v->mu, NULL);
    TRY(engine_meta_read(opts->engine, &v->found_format, &row, err));
    if (row.len > 0)
        TRY(decode(v, buf_bytes(&row), err));
    TRY(check_supported(v->state.minimum, "the store", err));
    found = v->state;
    publish(v, &found);
    *out = v;
    v = NULL;
out:
    store_version_close(v);
    buf_fini(&row);
    return st;
}

void store_version_close(struct store_version *v)
{
    if (v == NULL)
        return;
    pthread_mutex_destroy(&v->write_mu);
    pthread_mutex_destroy(&v->mu);
    free(v);
}

const struct cluster_version *store_version_current(const struct store_version *v)
{
    return &v->current;
}

struct version_state store_version_state(struct store_version *v)
{
    struct version_state state;

    pthread_mutex_lock(&v->mu);
    state = v->state;
    pthread_mutex_unlock(&v->mu);
    return state;
}

static bool same_state(const struct version_state *a, const struct version_state *b)
{
    return a->in_force == b->in_force && a->minimum == b->minimum && a->bootstrap == b->bootstrap &&
           a->attempt == b->attempt && a->attempt_was_reset == b->attempt_was_reset &&
           cluster_id_equal(&a->id, &b->id);
}

static enum status write_state(struct store_version *v, const struct version_state *state,
                               struct err *err)
{
    bool opens_gates = state->in_force > atomic_load(&v->current.in_force);
    struct buf row = {0};
    enum status st = ST_OK;

    encode(state, v->incarnation, &row);
    if (opens_gates)
        engine_crash_point(v->o.engine, "crash.version_unrecorded");
    if (v->o.bootstrap != 0)
        TRY(engine_meta_write(v->o.engine, store_format(state), buf_bytes(&row), err));
    if (opens_gates)
        engine_crash_point(v->o.engine, "crash.version_recorded");
    publish(v, state);
out:
    buf_fini(&row);
    return st;
}

/* A store that cannot switch now does so at its next start. Without a bootstrap version the state
 * is not recorded, so nothing would keep older binaries out. */
static enum status compress_if_allowed(struct store_version *v, struct err *err)
{
    bool may_choose = version_allows(&v->current, FEATURE_LZ4_PAGES);
    struct err cause;
    enum status st;

    if (v->o.bootstrap == 0 || !version_allows(&v->current, FEATURE_COMPRESSED_PAGES))
        return ST_OK;
    st = engine_start_compressing(v->o.engine, may_choose ? v->o.compression : PAGE_CODEC_ZSTD,
                                  &cause);
    if (st == ST_FATAL) {
        if (err != NULL)
            *err = cause;
        return st;
    }
    if (st != ST_OK)
        log_event(v->o.log, LOG_WARN, "store.compression_deferred",
                  "reason=\"%s\" message=\"restart the node to compress its data\"", cause.msg);
    return ST_OK;
}

/* A running store that cannot switch now keeps the old form until its next start. */
static enum status switch_to_heads(struct store_version *v, struct err *err)
{
    struct err cause;
    enum status st = mvcc_enable_heads(v->o.engine, &cause);

    engine_crash_point(v->o.engine, "crash.heads_enabled");
    if (st == ST_FATAL && err != NULL)
        *err = cause;
    if (st != ST_OK && st != ST_FATAL)
        log_event(v->o.log, LOG_WARN, "store.heads_deferred",
                  "reason=\"%s\" message=\"restart the node to separate rows from their history\"",
                  cause.msg);
    return st == ST_FATAL ? st : ST_OK;
}

/* Returns the state to be changed, with write_mu held until end_change(). */
static struct version_state begin_change(struct store_version *v)
{
    pthread_mutex_lock(&v->write_mu);
    return store_version_state(v);
}

static enum status end_change(struct store_version *v, const struct version_state *next,
                              struct err *err)
{
    struct version_state was = store_version_state(v);
    enum status st = same_state(&was, next) ? ST_OK : write_state(v, next, err);

    if (st == ST_OK && (was.in_force != next->in_force || was.minimum != next->minimum))
        log_event(v->o.log, LOG_INFO, "version.changed", "in_force=%u minimum=%u job=%llu",
                  next->in_force, next->minimum, (unsigned long long)next->attempt);
    if (st == ST_OK && is_encrypted_too_early(v, next) && !is_encrypted_too_early(v, &was))
        log_event(v->o.log, LOG_ERROR, "store.awaits_version",
                  "version=%u message=\"an encrypted store takes no replicas before this cluster "
                  "version\" hint=\"Finalize the upgrade with ALTER CLUSTER SET VERSION.\"",
                  feature_version(FEATURE_ENCRYPTED_STORE));
    if (st == ST_OK && was.in_force != next->in_force)
        st = compress_if_allowed(v, err);
    if (st == ST_OK && was.in_force != next->in_force && version_allows(&v->current, FEATURE_HEADS))
        st = switch_to_heads(v, err);
    pthread_mutex_unlock(&v->write_mu);
    return st;
}

/* Format 1 is older than cluster version 1, and no binary since can keep to it. */
static enum status convert_oldest_format(struct store_version *v, struct err *err)
{
    enum status st = engine_meta_write(v->o.engine, ENGINE_FORMAT_BASE, bytes_of(NULL, 0), err);

    if (st == ST_OK)
        log_event(v->o.log, LOG_WARN, "store.converted",
                  "from_format=%u to_format=%d message=\"builds older than release 0.1.0 can no "
                  "longer open this store\"",
                  v->found_format, ENGINE_FORMAT_BASE);
    return st;
}

enum status store_version_start(struct store_version *v, uint64_t incarnation, bool is_new,
                                struct err *err)
{
    struct version_state state = store_version_state(v);
    bool was_bootstrapping = state.bootstrap != 0;
    enum status st;

    v->incarnation = incarnation;
    if (v->found_format < ENGINE_FORMAT_BASE)
        return convert_oldest_format(v, err);
    /* A start that left no trace in the row may have been one of an older binary, which may have
     * bootstrapped the cluster. No older binary can open an encrypted store. */
    if (is_new || is_encrypted(v) || (was_bootstrapping && v->found_incarnation + 1 == incarnation))
        state.bootstrap = v->o.bootstrap > state.in_force ? v->o.bootstrap : 0;
    else
        state.bootstrap = 0;
    if (MUTATED(start_raises_minimum))
        state.minimum = VERSION_LATEST;
    if (was_bootstrapping || state.bootstrap != 0)
        TRY(write_state(v, &state, err));
    TRY(compress_if_allowed(v, err));
    if (version_allows(&v->current, FEATURE_HEADS))
        TRY(mvcc_enable_heads(v->o.engine, err));
out:
    return st;
}

static bool is_outdated(const struct version_state *state, uint64_t attempt)
{
    if (attempt == 0 && state->bootstrap == 0)
        return true;
    return attempt < state->attempt ||
           (attempt == state->attempt && state->attempt_was_reset && !MUTATED(late_raise_obeyed));
}

enum status store_version_raise(struct store_version *v, uint64_t attempt, uint32_t minimum,
                                struct err *err)
{
    struct version_state state;
    bool refused;
    enum status st;

    TRY(check_supported(minimum, "the finalization", err));
    TRY(store_version_catch_up(v, err));
    state = begin_change(v);
    refused = minimum > state.in_force && is_outdated(&state, attempt);
    if (minimum > state.in_force && !refused) {
        state.minimum = minimum;
        state.attempt = attempt;
        state.attempt_was_reset = false;
    }
    TRY(end_change(v, &state, err));
    if (refused)
        st = err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                     "the finalization was reset or superseded");
out:
    return st;
}

enum status store_version_lower(struct store_version *v, uint64_t attempt, struct err *err)
{
    struct version_state state = begin_change(v);

    if (attempt >= state.attempt || MUTATED(late_lower_obeyed)) {
        state.minimum = state.in_force;
        state.bootstrap = 0;
        state.attempt = attempt;
        state.attempt_was_reset = true;
    }
    return end_change(v, &state, err);
}

static void activate(struct version_state *state, uint32_t version)
{
    if (version <= state->in_force)
        return;
    state->in_force = version;
    state->minimum = version > state->minimum ? version : state->minimum;
    state->bootstrap = 0;
}

enum status store_version_activate(struct store_version *v, uint32_t version, struct err *err)
{
    struct version_state state;
    enum status st;

    TRY(check_supported(version, "the cluster", err));
    state = begin_change(v);
    activate(&state, version);
    st = end_change(v, &state, err);
out:
    return st;
}

enum status store_version_set_id(struct store_version *v, const struct cluster_id *id,
                                 struct err *err)
{
    struct version_state state = begin_change(v);

    state.id = *id;
    return end_change(v, &state, err);
}

bool store_version_admits_replicas(const struct store_version *v)
{
    return !atomic_load_explicit(&v->awaits_version, memory_order_relaxed);
}

void store_version_note_peer(struct store_version *v, const struct rpc_versions *peer)
{
    ASSERT(peer->in_force <= VERSION_LATEST); /* the handshake refuses any other peer */
    pthread_mutex_lock(&v->mu);
    if (peer->in_force > v->peers_in_force)
        v->peers_in_force = peer->in_force;
    v->peers_end_bootstrap |= peer->bootstrap < v->state.bootstrap;
    if (v->peers_in_force > v->state.in_force ||
        (v->peers_end_bootstrap && v->state.bootstrap != 0))
        atomic_store(&v->peers_have_news, true);
    pthread_mutex_unlock(&v->mu);
}

enum status store_version_catch_up(struct store_version *v, struct err *err)
{
    struct version_state state;
    enum status st = ST_OK;

    while (st == ST_OK && atomic_load(&v->peers_have_news)) {
        state = begin_change(v);
        pthread_mutex_lock(&v->mu);
        activate(&state, v->peers_in_force);
        if (v->peers_end_bootstrap)
            state.bootstrap = 0;
        /* The flag stays set until the change is durable, so that no other caller gets ahead. */
        atomic_store(&v->peers_have_news, !same_state(&state, &v->state));
        pthread_mutex_unlock(&v->mu);
        st = end_change(v, &state, err);
    }
    return st;
}
