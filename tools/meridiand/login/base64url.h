/*
 * base64url.h - decodes the URL-safe base64 of tokens and keys (RFC 7515, section 2). Pure.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_BASE64URL_H
#define MRD_TOOLS_MERIDIAND_LOGIN_BASE64URL_H

#include "base/arena.h"

/* Returns false if the text is empty or not base64url. Padding is not allowed. */
static inline bool base64url_decode(struct bytes text, struct arena *mem, struct bytes *out)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    uint8_t *decoded = arena_alloc(mem, text.len + 1);
    uint32_t pending = 0, n_bits = 0;
    size_t len = 0;

    for (size_t i = 0; i < text.len; i++) {
        const char *digit = memchr(digits, text.ptr[i], sizeof digits - 1);

        if (digit == NULL)
            return false;
        pending = pending << 6 | (uint32_t)(digit - digits);
        n_bits += 6;
        if (n_bits >= 8) {
            n_bits -= 8;
            decoded[len++] = (uint8_t)(pending >> n_bits);
            pending &= (1U << n_bits) - 1;
        }
    }
    *out = bytes_of(decoded, len);
    return len > 0 && n_bits < 6 && pending == 0;
}

#endif
