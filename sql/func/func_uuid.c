/* Functions of uuid. */
#include <string.h>
#include <sys/random.h>

#include "sql/func/func_int.h"

/* Version 4: 122 bits from the kernel. */
enum status func_random_uuid(FUNC_ARGS)
{
    struct datum d = {.type = TYPE_UUID};

    FUNC_UNUSED;
    if (getrandom(d.uuid, sizeof d.uuid, 0) != (ssize_t)sizeof d.uuid)
        return err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR, "could not generate random values");
    d.uuid[6] = (uint8_t)((d.uuid[6] & 0x0f) | 0x40);
    d.uuid[8] = (uint8_t)((d.uuid[8] & 0x3f) | 0x80);
    *out = d;
    return ST_OK;
}

static const struct func table[] = {
    {.name = "uuid_generate_v4", /* as the extension uuid-ossp calls it */
     .n_args = 0,
     .result = TYPE_UUID,
     .volatility = FUNC_VOLATILE,
     .call = func_random_uuid},
    {.name = "gen_random_uuid",
     .n_args = 0,
     .result = TYPE_UUID,
     .volatility = FUNC_VOLATILE,
     .call = func_random_uuid},
};

const struct func_table func_uuid_table = {table, sizeof table / sizeof table[0]};
