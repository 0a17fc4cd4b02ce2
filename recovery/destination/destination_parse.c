/*
 * Parses the line that configures an entry of a destination. A mistyped line may hold a secret, so
 * messages quote only names that have been validated.
 */
#include <ctype.h>
#include <stddef.h>
#include <strings.h>

#include "base/clock.h"
#include "base/units.h"
#include "placement/core/locality.h"
#include "recovery/destination/destination_int.h"

#define LOWER  "abcdefghijklmnopqrstuvwxyz"
#define UPPER  "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"

enum { LOCATION_MAX = 1024, OPTION_NAME_MAX = 16, ATTEMPTS_MAX = 100 };

enum option {
    OPTION_KEY,
    OPTION_REGION,
    OPTION_ENDPOINT, /* this one and those below apply only to S3 */
    OPTION_CREDENTIALS,
    OPTION_S3_REGION,
    OPTION_CA,
    OPTION_TIMEOUT,
    OPTION_ATTEMPTS,
    OPTION_ADDRESSING,
    N_OPTIONS
};

static const char *const option_names[N_OPTIONS] = {"key",         "region",    "endpoint",
                                                    "credentials", "s3-region", "ca",
                                                    "timeout",     "attempts",  "addressing"};

static bool consists_of(const char *text, const char *allowed)
{
    return text[strspn(text, allowed)] == '\0';
}

static enum status refuse(const struct destination_entry *e, const char *problem, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "destination \"%s\": %s",
                   e->name, problem);
}

/* Cuts the next word off *rest and removes its quotes. Returns "" at the end of the line, and NULL
 * if a quote is not closed. */
static char *next_word(char **rest)
{
    char *from = *rest + strspn(*rest, " \t"), *word = from, *to = from;
    char quote = '\0';

    for (; *from != '\0' && (quote != '\0' || !isblank((unsigned char)*from)); from++) {
        if (quote == '\0' && (*from == '"' || *from == '\''))
            quote = *from;
        else if (*from == quote)
            quote = '\0';
        else
            *to++ = *from;
    }
    *rest = from + (*from != '\0');
    *to = '\0';
    return quote == '\0' ? word : NULL;
}

static void cut_trailing_slashes(char *text)
{
    for (size_t len = strlen(text); len > 1 && text[len - 1] == '/'; len--)
        text[len - 1] = '\0';
}

static enum status parse_name(char *word, struct destination_entry *e, struct err *err)
{
    if (word == NULL || !isalpha((unsigned char)word[0]) || strlen(word) > DESTINATION_NAME_MAX ||
        !consists_of(word, LOWER UPPER DIGITS "_")) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "a destination must begin with a name of up to %d letters, digits and "
                      "underscores",
                      DESTINATION_NAME_MAX);
        return err_hint(err, "Write it as NAME LOCATION [OPTION=VALUE ...], for example "
                             "\"main /mnt/backups\".");
    }
    for (char *p = word; *p != '\0'; p++)
        *p = (char)tolower((unsigned char)*p);
    e->name = word;
    return ST_OK;
}

static enum status parse_bucket(char *path, struct arena *mem, struct destination_entry *e,
                                struct err *err)
{
    e->location = arena_printf(mem, "s3://%s", path);
    e->bucket = strsep(&path, "/");
    e->prefix = path == NULL ? "" : arena_printf(mem, "%s/", path);
    e->ops = &destination_s3_ops;
    if (!isalnum((unsigned char)e->bucket[0]) || !consists_of(e->bucket, LOWER UPPER DIGITS "._-"))
        return refuse(e, "the bucket's name must consist of letters, digits and . _ -", err);
    if (!consists_of(e->prefix, LOWER UPPER DIGITS "/._-") || strstr(e->location, "/.") != NULL ||
        e->prefix[0] == '/' || strstr(e->prefix, "//") != NULL)
        return refuse(e,
                      "the parts of the path in the bucket must consist of letters, digits and "
                      ". _ - and must not begin with a period",
                      err);
    return ST_OK;
}

static enum status parse_location(char *word, struct arena *mem, struct destination_entry *e,
                                  struct err *err)
{
    if (word == NULL)
        return refuse(e, "a quote is not closed", err);
    if (strlen(word) > LOCATION_MAX)
        return refuse(e, "the location is longer than 1024 bytes", err);
    if (strncasecmp(word, "s3://", 5) == 0) {
        cut_trailing_slashes(word + 5);
        return parse_bucket(word + 5, mem, e, err);
    }
    if (strncasecmp(word, "file:///", 8) == 0)
        word += 7;
    if (word[0] != '/')
        return refuse(e, "the location must be an absolute path, file:///PATH or s3://BUCKET/PATH",
                      err);
    cut_trailing_slashes(word);
    e->directory = word;
    e->location = arena_printf(mem, "file://%s", word);
    e->ops = &destination_directory_ops;
    return ST_OK;
}

static enum status parse_option(char *value, struct arena *mem, const struct destination_entry *e,
                                char **values, struct err *err)
{
    const char *name = strsep(&value, "=");
    int i = 0;

    while (i < N_OPTIONS && strcasecmp(name, option_names[i]) != 0)
        i++;
    if (value == NULL || name[0] == '\0') {
        (void)refuse(e, "each word after the location must have the form OPTION=VALUE", err);
        return err_hint(err, "Write no blanks around \"=\", and put a path with blanks in quotes.");
    }
    if (i == N_OPTIONS) {
        bool can_quote = strlen(name) <= OPTION_NAME_MAX && consists_of(name, LOWER "3_-");

        (void)refuse(
            e, can_quote ? arena_printf(mem, "unknown option \"%s\"", name) : "unknown option",
            err);
        return err_hint(err, "The options are key and region, and for S3 also endpoint, "
                             "credentials, s3-region, addressing, ca, timeout and attempts.");
    }
    if (values[i] != NULL)
        return refuse(e, arena_printf(mem, "%s= is given twice", option_names[i]), err);
    if (value[0] == '\0')
        return refuse(e, arena_printf(mem, "%s= requires a value", option_names[i]), err);
    if (i >= OPTION_ENDPOINT && e->directory != NULL)
        return refuse(e, arena_printf(mem, "%s= applies only to S3", option_names[i]), err);
    values[i] = value;
    return ST_OK;
}

static bool is_endpoint(const char *url)
{
    size_t scheme = strncasecmp(url, "https://", 8) == 0  ? 8
                    : strncasecmp(url, "http://", 7) == 0 ? 7
                                                          : 0;

    return scheme > 0 && url[scheme] != '\0' && strlen(url) <= LOCATION_MAX &&
           consists_of(url + scheme, LOWER UPPER DIGITS ".:[]_-");
}

/* Returns false for an IP address. The port may follow. */
static bool is_host_name(const char *host, struct arena *mem)
{
    const char *name = arena_printf(mem, "%.*s", (int)strcspn(host, ":"), host);
    const char *last = strrchr(name, '.');

    return name[0] != '[' && !consists_of(last != NULL ? last + 1 : name, DIGITS);
}

static enum status apply_addressing(const char *style, struct arena *mem,
                                    struct destination_entry *e, struct err *err)
{
    const char *host = strstr(e->endpoint, "://") + 3;

    if (style == NULL || strcasecmp(style, "path") == 0) {
        e->bucket_url = arena_printf(mem, "%s/%s", e->endpoint, e->bucket);
        return ST_OK;
    }
    if (strcasecmp(style, "virtual-host") != 0)
        return refuse(e, "addressing= must be path or virtual-host", err);
    if (!is_host_name(host, mem))
        return refuse(e, "addressing=virtual-host requires an endpoint with a host name", err);
    if (!consists_of(e->bucket, LOWER DIGITS ".-"))
        return refuse(e,
                      "addressing=virtual-host requires a bucket's name of lower-case letters, "
                      "digits and . -",
                      err);
    e->endpoint = e->bucket_url =
        arena_printf(mem, "%.*s%s.%s", (int)(host - e->endpoint), e->endpoint, e->bucket, host);
    e->is_virtual_host = true;
    return ST_OK;
}

static enum status apply_s3_options(char **values, struct arena *mem, struct destination_entry *e,
                                    struct err *err)
{
    if (values[OPTION_ENDPOINT] == NULL || values[OPTION_CREDENTIALS] == NULL)
        return refuse(e, "S3 requires endpoint=URL and credentials=FILE", err);
    cut_trailing_slashes(values[OPTION_ENDPOINT]);
    e->endpoint = values[OPTION_ENDPOINT];
    e->credentials_file = values[OPTION_CREDENTIALS];
    e->ca_file = values[OPTION_CA];
    e->s3_region = values[OPTION_S3_REGION] != NULL ? values[OPTION_S3_REGION] : "us-east-1";
    e->timeout_ns = DESTINATION_TIMEOUT_S * (int64_t)NS_PER_S;
    e->attempts = DESTINATION_ATTEMPTS;
    if (!is_endpoint(e->endpoint))
        return refuse(e, "endpoint= must be https://HOST[:PORT] or http://HOST[:PORT]", err);
    if (strlen(e->s3_region) > LOCALITY_NAME_MAX ||
        !consists_of(e->s3_region, LOWER UPPER DIGITS "_-"))
        return refuse(e, "s3-region= must be a name such as us-east-1", err);
    if (values[OPTION_TIMEOUT] != NULL &&
        (units_duration(values[OPTION_TIMEOUT], 0, &e->timeout_ns, NULL) != ST_OK ||
         e->timeout_ns < NS_PER_S || e->timeout_ns > 3600 * (int64_t)NS_PER_S))
        return refuse(e, "timeout= must be a duration between 1s and 1h", err);
    if (values[OPTION_ATTEMPTS] != NULL && units_number("attempts", values[OPTION_ATTEMPTS], 1,
                                                        ATTEMPTS_MAX, &e->attempts, NULL) != ST_OK)
        return refuse(e, "attempts= must be a number between 1 and 100", err);
    return apply_addressing(values[OPTION_ADDRESSING], mem, e, err);
}

enum status destination_parse(const char *line, struct arena *mem, struct destination_entry *out,
                              struct err *err)
{
    char *rest = arena_strdup(mem, line), *values[N_OPTIONS] = {0}, *word;
    enum status st;

    TRY(parse_name(next_word(&rest), out, err));
    TRY(parse_location(next_word(&rest), mem, out, err));
    while (rest[strspn(rest, " \t")] != '\0') {
        word = next_word(&rest);
        if (word == NULL)
            return refuse(out, "a quote is not closed", err);
        TRY(parse_option(word, mem, out, values, err));
    }
    out->key_file = values[OPTION_KEY];
    out->region = values[OPTION_REGION] != NULL ? values[OPTION_REGION] : "";
    if (locality_name_len(bytes_str(out->region)) != strlen(out->region))
        return refuse(out, "region= must be the name of one region, as in --locality", err);
    if (out->directory == NULL)
        TRY(apply_s3_options(values, mem, out, err));
out:
    return st;
}
