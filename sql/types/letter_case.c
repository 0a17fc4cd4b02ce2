/* The case of letters: the functions at the end of utf8.h. */
#include <unicase.h>
#include <unictype.h>

#include "sql/types/collator.h"
#include "sql/types/text_rules.h"
#include "sql/types/type_decl.h"
#include "sql/types/utf8.h"

/* TEXT_RULES_ORIGINAL knows only these pairs. Stored keys depend on the list: never change it. */
static uint32_t original_case(uint32_t c, bool upper)
{
    if (upper) {
        if ((c >= 0xe0 && c <= 0xfe && c != 0xf7) || (c >= 0x3b1 && c <= 0x3cb && c != 0x3c2) ||
            (c >= 0x430 && c <= 0x44f))
            return c - 32;
        if (c >= 0x450 && c <= 0x45f)
            return c - 80;
        if (c >= 0x561 && c <= 0x586)
            return c - 48;
        if (c == 0xff)
            return 0x178;
        if (c == 0x3c2)
            return 0x3a3;
    } else {
        if ((c >= 0xc0 && c <= 0xde && c != 0xd7) || (c >= 0x391 && c <= 0x3ab && c != 0x3a2) ||
            (c >= 0x410 && c <= 0x42f))
            return c + 32;
        if (c >= 0x400 && c <= 0x40f)
            return c + 80;
        if (c >= 0x531 && c <= 0x556)
            return c + 48;
        if (c == 0x178)
            return 0xff;
    }
    /* Neighbouring pairs: even is upper, odd is lower. */
    if ((c >= 0x100 && c <= 0x12f) || (c >= 0x132 && c <= 0x137) || (c >= 0x14a && c <= 0x177) ||
        (c >= 0x1de && c <= 0x1ef) || (c >= 0x1f8 && c <= 0x21f) || (c >= 0x222 && c <= 0x233) ||
        (c >= 0x460 && c <= 0x481) || (c >= 0x48a && c <= 0x4bf) || (c >= 0x4d0 && c <= 0x52f) ||
        (c >= 0x1e00 && c <= 0x1e95) || (c >= 0x1ea0 && c <= 0x1eff))
        return upper ? c & ~1U : c | 1U;
    /* And where odd is upper, even is lower. */
    if ((c >= 0x139 && c <= 0x148) || (c >= 0x179 && c <= 0x17e) || (c >= 0x1cd && c <= 0x1dc) ||
        (c >= 0x4c1 && c <= 0x4ce))
        return upper ? c - ((c & 1) == 0) : c + (c & 1);
    return c;
}

uint32_t utf8_char_in_case(uint32_t c, bool upper)
{
    if (c < 0x80 && upper)
        return c >= 'a' && c <= 'z' ? c - 32 : c;
    if (c < 0x80)
        return c >= 'A' && c <= 'Z' ? c + 32 : c;
    if (!text_rules_are_corrected())
        return original_case(c, upper);
    return upper ? uc_toupper(c) : uc_tolower(c);
}

static struct bytes convert(struct bytes text, bool upper, struct arena *mem)
{
    uint8_t *out = arena_alloc(mem, text.len * 2 + 4);
    size_t n = 0;

    for (size_t at = 0; at < text.len; at += utf8_step(text, at))
        n += utf8_put(utf8_char_in_case(utf8_get(text, at), upper), out + n);
    return bytes_of(out, n);
}

struct bytes utf8_upper(struct bytes text, struct arena *mem)
{
    return convert(text, true, mem);
}

struct bytes utf8_lower(struct bytes text, struct arena *mem)
{
    return convert(text, false, mem);
}

static bool is_in_word(uint32_t c)
{
    if (c < 0x80)
        return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || (c >= '0' && c <= '9');
    return !text_rules_are_corrected() || uc_is_property_alphabetic(c) ||
           uc_is_general_category_withtable(c, UC_CATEGORY_MASK_Nd);
}

struct bytes utf8_initcap(struct bytes text, struct arena *mem)
{
    uint8_t *out = arena_alloc(mem, text.len * 2 + 4);
    bool in_word = false;
    size_t n = 0;

    for (size_t at = 0; at < text.len; at += utf8_step(text, at)) {
        uint32_t c = utf8_get(text, at);

        if (!text_rules_are_corrected())
            c = utf8_char_in_case(c, false);
        n += utf8_put(utf8_char_in_case(c, !in_word), out + n);
        in_word = is_in_word(c);
    }
    return bytes_of(out, n);
}

static struct bytes ascii_in_case(struct bytes text, enum text_case to, struct arena *mem)
{
    uint8_t *out = arena_alloc(mem, text.len + 1);
    bool in_word = false;

    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.ptr[i];
        bool upper = to == TEXT_UPPER || (to == TEXT_INITCAP && !in_word);

        out[i] = c < 0x80 ? (uint8_t)utf8_char_in_case(c, upper) : c;
        in_word = c < 0x80 && is_in_word(c);
    }
    return bytes_of(out, text.len);
}

struct bytes utf8_in_case(struct bytes text, enum text_case to, uint32_t collation,
                          struct arena *mem)
{
    if (collation > COLLATION_BY_ICU)
        return collator_in_case(collation - COLLATION_BY_ICU, text, to, mem);
    if (collation_is_ascii(collation))
        return ascii_in_case(text, to, mem);
    return to == TEXT_INITCAP ? utf8_initcap(text, mem) : convert(text, to == TEXT_UPPER, mem);
}
