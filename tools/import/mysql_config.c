#include "tools/import/mysql_config.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/units.h"
#include "tools/import/error.h"
#include "tools/import/text.h"

enum { INCLUDE_DEPTH_MAX = 10 };

enum section { SECTION_NONE, SECTION_CLIENT, SECTION_SERVER, SECTION_OTHER };

/* The last value of each option counts, and then the strongest of the options. */
struct tls_options {
    enum mysql_tls mode, ssl, verify, implied;
};

struct reading {
    struct mysql_config *config;
    struct tls_options client, other; /* other: in the sections of other client programs */
    struct arena *mem;
    int depth;
};

static const struct {
    const char *names;
    enum mysql_setting setting;
    enum mysql_tls implies;
} string_options[] = {
    {"ssl-ca", SETTING_SSL_CA, TLS_REQUIRED},
    {"ssl-capath", SETTING_SSL_CAPATH, TLS_REQUIRED},
    {"ssl-cert", SETTING_SSL_CERT, TLS_REQUIRED},
    {"ssl-key", SETTING_SSL_KEY, TLS_REQUIRED},
    {"ssl-cipher", SETTING_SSL_CIPHER, TLS_REQUIRED},
    {"ssl-crl", SETTING_SSL_CRL, TLS_REQUIRED},
    {"ssl-crlpath", SETTING_SSL_CRLPATH, TLS_REQUIRED},
    {"ssl-fp tls-fp tls-peer-fp", SETTING_TLS_PEER_FP, TLS_REQUIRED},
    {"ssl-fplist ssl-fp-list tls-fplist tls-fp-list", SETTING_TLS_PEER_FP_LIST, TLS_REQUIRED},
    {"ssl-passphrase tls-passphrase", SETTING_TLS_PASSPHRASE, TLS_REQUIRED},
    {"tls-version", SETTING_TLS_VERSION, TLS_REQUIRED},
    {"bind-address", SETTING_BIND, TLS_OFF},
    {"default-auth", SETTING_DEFAULT_AUTH, TLS_OFF},
    {"plugin-dir", SETTING_PLUGIN_DIR, TLS_OFF},
    {"server-public-key server-public-key-path", SETTING_SERVER_PUBLIC_KEY, TLS_OFF},
};

static enum status read_file(struct reading *r, const char *path, struct err *err);

static bool is_one_of(const char *word, const char *list)
{
    return text_in_list(bytes_str(word), list);
}

static bool skip_prefix(const char **io_text, const char *prefix)
{
    bool found = strncasecmp(*io_text, prefix, strlen(prefix)) == 0;

    *io_text += found ? strlen(prefix) : 0;
    return found;
}

static char *trim(char *text)
{
    size_t len = strlen(text);

    while (len > 0 && isspace((unsigned char)text[len - 1]))
        text[--len] = '\0';
    return text + strspn(text, " \t");
}

static enum mysql_tls stronger(enum mysql_tls a, enum mysql_tls b)
{
    return a > b ? a : b;
}

static enum mysql_tls strongest(const struct tls_options *o)
{
    return stronger(stronger(o->mode, o->ssl), stronger(o->verify, o->implied));
}

/* Only a value that surely means "off" turns a switch off. */
static bool is_on(const char *value)
{
    return value == NULL || !is_one_of(value, "0 off false no");
}

/* Removes the quotes or a comment, and resolves escapes. A bare password may contain "#". */
static const char *decode_value(char *text, bool is_password)
{
    static const char escapes[] = "ntrbs\"'\\", meanings[] = "\n\t\r\b \"'\\";
    char *close = *text == '"' || *text == '\'' ? strrchr(text + 1, *text) : NULL, *to;

    if (close != NULL) {
        *close = '\0';
        text++;
    } else if (!is_password) {
        text[strcspn(text, "#")] = '\0';
        text = trim(text);
    }
    to = text;
    for (const char *p = text; *p != '\0'; p++) {
        const char *escape = *p == '\\' && p[1] != '\0' ? strchr(escapes, p[1]) : NULL;

        if (escape != NULL)
            p++;
        *to++ = *(escape != NULL ? &meanings[escape - escapes] : p);
    }
    *to = '\0';
    return text;
}

/* The library cannot check a certificate without its host name, so VERIFY_CA checks both. */
static const char *set_mode(struct tls_options *tls, const char *value)
{
    static const char *const modes[] = {"disabled", "preferred", "required",
                                        "verify_ca verify_identity"};

    for (enum mysql_tls mode = TLS_OFF; value != NULL && mode <= TLS_VERIFIED; mode++) {
        if (is_one_of(value, modes[mode])) {
            tls->mode = mode;
            return NULL;
        }
    }
    return "ssl-mode must be DISABLED, PREFERRED, REQUIRED, VERIFY_CA or VERIFY_IDENTITY";
}

static const char *set_login(struct mysql_config *c, const char *name, const char *value)
{
    int64_t port;

    if (is_one_of(name, "user")) {
        c->user = value;
    } else if (is_one_of(name, "password")) {
        c->password = value;
    } else if (is_one_of(name, "socket")) {
        c->socket = value;
    } else if (is_one_of(name, "compress")) {
        c->compress = is_on(value);
    } else if (is_one_of(name, "protocol") && value != NULL) {
        c->tcp = is_one_of(value, "tcp");
    } else if (is_one_of(name, "port") && value != NULL) {
        struct err ignored;

        if (units_number("port", value, 0, UINT16_MAX, &port, &ignored) != ST_OK)
            return "the port is invalid";
        c->port = (unsigned)port;
    }
    return NULL;
}

/* Returns NULL, or what is wrong. `value` is NULL if the line has no "=". */
static const char *set_option(struct reading *r, enum section in, const char *name,
                              const char *value)
{
    struct tls_options *tls = in == SECTION_CLIENT ? &r->client : &r->other;
    bool on = is_on(value);

    (void)skip_prefix(&name, "loose-");
    if (skip_prefix(&name, "skip-") || skip_prefix(&name, "disable-"))
        on = !on;
    else
        (void)skip_prefix(&name, "enable-");
    if (is_one_of(name, "ssl-mode"))
        return set_mode(tls, value);
    if (is_one_of(name, "ssl ssl-enforce tls-enforce")) {
        tls->ssl = on ? TLS_REQUIRED : TLS_OFF;
        return NULL;
    }
    if (is_one_of(name, "ssl-verify-server-cert tls-verify-peer")) {
        tls->verify = on ? TLS_VERIFIED : TLS_OFF;
        return NULL;
    }
    for (size_t i = 0; i < sizeof string_options / sizeof string_options[0]; i++) {
        if (!is_one_of(name, string_options[i].names))
            continue;
        tls->implied = stronger(tls->implied, string_options[i].implies);
        if (in == SECTION_CLIENT && value != NULL && *value != '\0')
            r->config->settings[string_options[i].setting] = value;
        return NULL;
    }
    if (in != SECTION_CLIENT)
        return NULL;
    if (skip_prefix(&name, "ssl") || skip_prefix(&name, "tls"))
        return "this TLS option is not supported";
    return set_login(r->config, name, value);
}

static enum section section_named(const char *name)
{
    if (is_one_of(name, "client client-server client-mariadb"))
        return SECTION_CLIENT;
    if (is_one_of(name, "mysqld mysqld_safe server mariadb mariadbd galera sst embedded") ||
        ((skip_prefix(&name, "mysqld-") || skip_prefix(&name, "mariadb-")) && text_is_digit(*name)))
        return SECTION_SERVER;
    return SECTION_OTHER;
}

/* Returns NULL, or what is wrong. The text quotes nothing of the line, which may be a password. */
static const char *read_line(struct reading *r, char *line, enum section *io_section)
{
    char *end = line + strcspn(line, *line == '[' ? "]" : "=#");
    const char *value = NULL;
    bool has_value = *end == '=';

    if (*line == '\0' || *line == '#' || *line == ';')
        return NULL;
    if (*line == '[' && *end != ']')
        return "the name of the section lacks its \"]\"";
    *end = '\0';
    if (*line == '[') {
        *io_section = section_named(trim(line + 1));
        return NULL;
    }
    if (*io_section == SECTION_NONE)
        return "an option comes before [client]";
    line = trim(line);
    for (char *p = line; (p = strchr(p, '_')) != NULL;)
        *p = '-';
    if (has_value)
        value = decode_value(arena_strdup(r->mem, trim(end + 1)), is_one_of(line, "password"));
    return *io_section == SECTION_SERVER ? NULL : set_option(r, *io_section, line, value);
}

static int is_option_file(const struct dirent *entry)
{
    const char *dot = strrchr(entry->d_name, '.');

    return dot != NULL && strcmp(dot, ".cnf") == 0;
}

static enum status read_directory(struct reading *r, const char *path, struct err *err)
{
    struct dirent **entries = NULL;
    int n = scandir(path, &entries, is_option_file, alphasort);
    enum status st = ST_OK;

    if (n < 0)
        return import_error(err, "could not read %s: %s", path, strerror(errno));
    for (int i = 0; i < n; i++) {
        if (st == ST_OK)
            st = read_file(r, arena_printf(r->mem, "%s/%s", path, entries[i]->d_name), err);
        free(entries[i]);
    }
    free(entries);
    return st;
}

static enum status read_file(struct reading *r, const char *path, struct err *err)
{
    enum section section = SECTION_NONE;
    enum status st = ST_OK;
    char *text = NULL;
    size_t cap = 0;
    ssize_t len;
    FILE *file;

    if (r->depth == INCLUDE_DEPTH_MAX)
        return import_error(err, "%s: option files are nested too deeply", path);
    file = fopen(path, "re");
    if (file == NULL)
        return import_error(err, "could not read %s: %s", path, strerror(errno));
    r->depth++;
    for (int n = 1; st == ST_OK && (len = getline(&text, &cap, file)) >= 0; n++) {
        bool has_zero = strlen(text) != (size_t)len;
        char *line = trim(strncmp(text, "\xef\xbb\xbf", 3) == 0 ? text + 3 : text);
        const char *rest = line, *problem = NULL;

        if (has_zero)
            problem = "the file is not in UTF-8";
        else if (skip_prefix(&rest, "!includedir"))
            st = read_directory(r, rest + strspn(rest, " \t"), err);
        else if (skip_prefix(&rest, "!include"))
            st = read_file(r, rest + strspn(rest, " \t"), err);
        else
            problem = *line == '!' ? "the directive is unknown" : read_line(r, line, &section);
        if (problem != NULL)
            st = import_error(err, "%s, line %d: %s", path, n, problem);
    }
    if (st == ST_OK && ferror(file) != 0)
        st = import_error(err, "could not read %s: %s", path, strerror(errno));
    r->depth--;
    free(text);
    (void)fclose(file); /* it was only read */
    return st;
}

enum status mysql_config_read(struct mysql_config *out, const char *path, struct arena *mem,
                              struct err *err)
{
    struct reading r = {.config = out, .mem = mem};

    *out = (struct mysql_config){0};
    if (read_file(&r, path, err) != ST_OK)
        return ST_REJECT;
    out->tls = strongest(&r.client);
    if (strongest(&r.other) <= out->tls)
        return ST_OK;
    (void)import_error(err, "%s asks for TLS in a section that is not read", path);
    return err_hint(err, "Move the TLS options to [client].");
}
