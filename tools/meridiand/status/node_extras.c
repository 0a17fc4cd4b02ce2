#include "tools/meridiand/status/node_extras.h"

static void put_cert_problem(struct cert_problem problem, struct buf *out)
{
    if (problem.state == CERT_VALID)
        return;
    buf_put_u8(out, WITH_CERTS);
    buf_put_u8(out, (uint8_t)problem.state);
    buf_put_bytes(out, bytes_str(problem.text));
}

/* Returns the rest of the answer, which is empty if it is malformed. */
static struct bytes take_cert_problem(struct bytes answer, struct cert_problem *out)
{
    struct rd r = rd_of(answer);
    struct bytes text;
    uint8_t state;

    if (rd_u8(&r) != WITH_CERTS)
        return answer;
    state = rd_u8(&r);
    text = rd_bytes(&r);
    if (r.bad || state > CERT_INVALID || text.len >= sizeof out->text)
        return bytes_of(answer.ptr, 0);
    *out = (struct cert_problem){.state = (enum cert_state)state};
    memcpy(out->text, text.ptr, text.len);
    return rd_raw(&r, rd_left(&r));
}

/* A node can answer before the store has heard where it stands, and must not be up in no region.
 * Returns the rest of the answer. */
static struct bytes take_locality(struct bytes answer, struct arena *mem, struct locality *io)
{
    struct rd r = rd_of(answer);
    struct locality said;
    struct bytes text;

    if (rd_u8(&r) != WITH_LOCALITY)
        return answer;
    text = rd_bytes(&r);
    if (r.bad)
        return bytes_of(answer.ptr, 0);
    if (locality_parse(arena_strndup(mem, (const char *)text.ptr, text.len), &said, NULL) == ST_OK)
        *io = said;
    return rd_raw(&r, rd_left(&r));
}

static void put_store_key(const char *id, struct buf *out)
{
    if (id[0] == '\0')
        return;
    buf_put_u8(out, WITH_STORE_KEY);
    buf_put_bytes(out, bytes_str(id));
}

/* Returns the rest of the answer, which is empty if it is malformed. */
static struct bytes take_store_key(struct bytes answer, struct arena *mem, const char **out)
{
    struct rd r = rd_of(answer);
    struct bytes id;

    *out = "";
    if (rd_u8(&r) != WITH_STORE_KEY)
        return answer;
    id = rd_bytes(&r);
    if (r.bad)
        return bytes_of(answer.ptr, 0);
    *out = arena_strndup(mem, (const char *)id.ptr, id.len);
    return rd_raw(&r, rd_left(&r));
}

void node_extras_put(struct bytes question, const char *store_key, const char *locality,
                     struct cert_problem certs, struct buf *out)
{
    if (question.len > 3 && question.ptr[3] == WITH_STORE_KEY)
        put_store_key(store_key, out);
    if (question.len > 2 && question.ptr[2] == WITH_LOCALITY && locality != NULL) {
        buf_put_u8(out, WITH_LOCALITY);
        buf_put_bytes(out, bytes_str(locality));
    }
    if (question.len > 1 && question.ptr[1] == WITH_CERTS)
        put_cert_problem(certs, out);
}

struct bytes node_extras_take(struct bytes answer, struct arena *mem, struct node_extras *io)
{
    answer = take_store_key(answer, mem, &io->store_key);
    answer = take_locality(answer, mem, &io->at);
    return take_cert_problem(answer, &io->certs);
}
