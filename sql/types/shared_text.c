#include "sql/types/shared_text.h"

#include "sql/types/charset.h"
#include "sql/types/utf8.h"

/* Both conversions change the length of any text that they change. */
static const char *terminated(const char *text, struct bytes converted, struct arena *mem)
{
    return converted.len == strlen(text)
               ? text
               : arena_strndup(mem, (const char *)converted.ptr, converted.len);
}

const char *shared_text_to_bytes(const char *text, struct arena *mem)
{
    return text == NULL ? NULL : terminated(text, charset_text_of_bytes(bytes_str(text), mem), mem);
}

const char *shared_text_from_bytes(const char *text, struct arena *mem)
{
    struct bytes raw;
    struct err why;

    if (text == NULL)
        return NULL;
    raw = charset_bytes_of_text(bytes_str(text), mem);
    return utf8_check(raw, &why) == ST_OK ? terminated(text, raw, mem) : text;
}

const char *shared_name_to_bytes(const char *name, struct arena *mem)
{
    return name != NULL && strpbrk(name, "\xc2\xc3") != NULL ? shared_text_to_bytes(name, mem)
                                                             : name;
}
