#include "sql/recovery/schema_script.h"

#include "base/text.h"
#include "sql/types/charset.h"
#include "sql/types/utf8.h"

#define OF_BYTES "-- Each character below stands for one byte.\n"

const char *schema_script_to_text(const char *script, struct arena *mem)
{
    struct buf out = {0};
    struct bytes text;
    struct err why;

    if (utf8_check(bytes_str(script), &why) == ST_OK)
        return script;
    text = charset_text_of_bytes(bytes_str(script), mem);
    buf_put_str(&out, OF_BYTES);
    buf_put(&out, text.ptr, text.len);
    return buf_finish(&out, mem);
}

const char *schema_script_from_text(const char *text, struct arena *mem)
{
    struct bytes script;

    if (strncmp(text, OF_BYTES, strlen(OF_BYTES)) != 0)
        return text;
    script = charset_bytes_of_text(bytes_str(text + strlen(OF_BYTES)), mem);
    return arena_strndup(mem, (const char *)script.ptr, script.len);
}
