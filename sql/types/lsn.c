#include "sql/types/lsn.h"

#include <stdlib.h>
#include <string.h>

#include "sql/types/type_ops.h"

enum { HALF_DIGITS = 8 };

bool lsn_parse(struct bytes text, uint64_t *out)
{
    static const char hex[] = "0123456789abcdefABCDEF";
    char copy[2 * HALF_DIGITS + 2] = "";
    size_t high, low;

    if (text.len > 0 && text.len < sizeof copy)
        memcpy(copy, text.ptr, text.len);
    high = strspn(copy, hex);
    low = copy[high] == '/' ? strspn(copy + high + 1, hex) : 0;
    if (high < 1 || high > HALF_DIGITS || low < 1 || low > HALF_DIGITS ||
        high + 1 + low != text.len)
        return false;
    *out = strtoull(copy, NULL, 16) << 32 | strtoull(copy + high + 1, NULL, 16);
    return true;
}

const char *lsn_text(uint64_t lsn, struct arena *mem)
{
    return arena_printf(mem, "%X/%X", (unsigned)(lsn >> 32), (unsigned)lsn);
}

static enum status lsn_in(const struct type_input *in, struct datum *out, struct err *err)
{
    uint64_t lsn;

    if (!lsn_parse(in->text, &lsn))
        return type_bad_text(TYPE_LSN, in->text, err);
    *out = datum_lsn(lsn);
    return ST_OK;
}

static struct bytes lsn_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    (void)env;
    return bytes_str(lsn_text(lsn_of(d), mem));
}

static void lsn_send(const struct datum *d, struct buf *out)
{
    put_be(out, lsn_of(d), sizeof d->i);
}

static enum status lsn_receive(struct bytes wire, struct arena *mem, struct datum *out,
                               struct err *err)
{
    (void)mem, (void)err;
    *out = datum_lsn(get_be(wire));
    return ST_OK;
}

const struct type_ops type_lsn = {
    .info = {TYPE_LSN, "pg_lsn", 3220, 8, 'U'},
    .form = FORM_INT,
    .input = lsn_in,
    .output = lsn_out,
    .send = lsn_send,
    .receive = lsn_receive,
    .cmp = int_cmp,
    .hash = int_hash,
    .key_class = TYPE_LSN,
    .put_key = int_put_key,
    .get_key = int_get_key,
};
