#include "recovery/destination/s3_credentials.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/secret_file.h"

static char *unquote(char *value)
{
    size_t len = strlen(value);

    if (len < 2 || (value[0] != '"' && value[0] != '\'') || value[len - 1] != value[0])
        return value;
    value[len - 1] = '\0';
    return value + 1;
}

/* The values go into HTTP headers. */
static bool is_token(const char *value)
{
    for (const unsigned char *p = (const unsigned char *)value; *p != '\0'; p++)
        if (*p <= ' ' || *p > '~')
            return false;
    return true;
}

static const char *set_line(void *arg, char *line)
{
    struct s3_credentials *c = arg;
    char *value = line, **field;
    const char *name;

    if (line[0] == '[')
        return NULL;
    if (strncmp(value, "export ", 7) == 0)
        value += 7;
    name = secret_trim(strsep(&value, "=:"));
    if (strcasecmp(name, "region") == 0 || strcasecmp(name, "output") == 0)
        return NULL; /* settings of AWS's own tools */
    field = strcasecmp(name, "aws_access_key_id") == 0       ? &c->access_key
            : strcasecmp(name, "aws_secret_access_key") == 0 ? &c->secret_key
            : strcasecmp(name, "aws_session_token") == 0     ? &c->session_token
                                                             : NULL;
    if (field == NULL || value == NULL)
        return "expected aws_access_key_id, aws_secret_access_key or aws_session_token = VALUE";
    if (*field != NULL)
        return "the setting is given twice; the file must hold only one profile";
    value = unquote(secret_trim(value));
    if (*value == '\0' || !is_token(value))
        return "the value is empty, or contains a blank or a character that is not ASCII";
    *field = xstrdup(value);
    return NULL;
}

enum status s3_credentials_load(const char *path, struct s3_credentials *out, struct err *err)
{
    enum status st;

    *out = (struct s3_credentials){0};
    st = secret_file_read("credentials file", path, set_line, out, err);
    if (st == ST_OK && (out->access_key == NULL || out->secret_key == NULL))
        st = err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                     "credentials file \"%s\" does not set %s", path,
                     out->access_key == NULL ? "aws_access_key_id" : "aws_secret_access_key");
    if (st != ST_OK)
        s3_credentials_fini(out);
    return st;
}

static bool differs(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a != b : strcmp(a, b) != 0;
}

bool s3_credentials_replaced(const char *path, const struct s3_credentials *used)
{
    struct s3_credentials now;
    struct err ignored;
    bool replaced =
        s3_credentials_load(path, &now, &ignored) == ST_OK &&
        (differs(now.access_key, used->access_key) || differs(now.secret_key, used->secret_key) ||
         differs(now.session_token, used->session_token));

    s3_credentials_fini(&now);
    return replaced;
}

static void erase(char *secret)
{
    if (secret != NULL)
        explicit_bzero(secret, strlen(secret));
    free(secret);
}

void s3_credentials_fini(struct s3_credentials *c)
{
    erase(c->access_key);
    erase(c->secret_key);
    erase(c->session_token);
    *c = (struct s3_credentials){0};
}
