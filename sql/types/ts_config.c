#include "sql/types/ts_config.h"

#include <strings.h>

#include "sql/types/type_ops.h"

/* Their oids count up from TS_CONFIG_ENGLISH, so a new one goes at the end. */
static const char *const languages[] = {
    "english", "arabic",  "armenian",   "basque",  "catalan",   "danish",     "dutch",
    "finnish", "french",  "german",     "greek",   "hindi",     "hungarian",  "indonesian",
    "irish",   "italian", "lithuanian", "nepali",  "norwegian", "portuguese", "romanian",
    "russian", "serbian", "spanish",    "swedish", "tamil",     "turkish",    "yiddish"};
enum { N_LANGUAGES = sizeof languages / sizeof languages[0] };

uint32_t ts_config_at(size_t i)
{
    return i < N_LANGUAGES    ? TS_CONFIG_ENGLISH + (uint32_t)i
           : i == N_LANGUAGES ? TS_CONFIG_SIMPLE
                              : 0;
}

const char *ts_config_name(uint32_t oid)
{
    if (oid == TS_CONFIG_SIMPLE)
        return "simple";
    return oid - TS_CONFIG_ENGLISH < N_LANGUAGES ? languages[oid - TS_CONFIG_ENGLISH] : NULL;
}

static bool spells(struct bytes identifier, const char *name)
{
    size_t len = strlen(name);

    identifier = text_trim(identifier);
    if (identifier.len == len + 2 && identifier.ptr[0] == '"' && identifier.ptr[len + 1] == '"')
        return memcmp(identifier.ptr + 1, name, len) == 0;
    return identifier.len == len && strncasecmp((const char *)identifier.ptr, name, len) == 0;
}

uint32_t ts_config_named(struct bytes name)
{
    const uint8_t *dot = name.len == 0 ? NULL : memchr(name.ptr, '.', name.len);
    uint32_t oid;

    if (dot != NULL) {
        size_t len = (size_t)(dot - name.ptr);

        if (!spells(bytes_of(name.ptr, len), "pg_catalog"))
            return 0;
        name = bytes_of(dot + 1, name.len - len - 1);
    }
    for (size_t i = 0; (oid = ts_config_at(i)) != 0 && !spells(name, ts_config_name(oid));)
        i++;
    return oid;
}

enum status ts_config_find(struct bytes name, uint32_t *out, struct err *err)
{
    *out = ts_config_named(name);
    if (*out != 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                   "text search configuration \"%.*s\" does not exist", (int)name.len,
                   (const char *)name.ptr);
}
