#include "tools/meridian/password.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>

enum { PASSWORD_MAX = 1024 };

static bool read_hidden(FILE *tty, const char *prompt, char *out, size_t size)
{
    struct termios shown, hidden;
    bool got;

    if (tcgetattr(fileno(tty), &shown) != 0)
        return false;
    hidden = shown;
    hidden.c_lflag &= ~(tcflag_t)ECHO;
    /* What was typed before is dropped here: the answer comes after the question. */
    if (tcsetattr(fileno(tty), TCSAFLUSH, &hidden) != 0)
        return false;
    (void)fputs(prompt, tty);
    (void)fflush(tty);
    got = fgets(out, (int)size, tty) != NULL;
    (void)tcsetattr(fileno(tty), TCSAFLUSH, &shown); /* it could be set a moment ago */
    (void)fputc('\n', tty);
    return got;
}

static bool ask(const char *prompt, char out[PASSWORD_MAX])
{
    FILE *tty = fopen("/dev/tty", "r+e");
    bool got = tty != NULL && read_hidden(tty, prompt, out, PASSWORD_MAX);

    if (got)
        out[strcspn(out, "\r\n")] = '\0';
    if (tty != NULL)
        (void)fclose(tty);
    return got && out[0] != '\0';
}

bool password_ask(void)
{
    char text[PASSWORD_MAX];
    bool got = ask("Password: ", text) && setenv("PGPASSWORD", text, 1) == 0;

    explicit_bzero(text, sizeof text);
    return got;
}

enum connect_failure password_connect(const char *where, bool *io_asked, struct mrd_conn **out,
                                      struct mrd_error *err)
{
    enum connect_failure failure = conn_try(where, out, err);

    if (failure != CONNECT_NO_PASSWORD || *io_asked)
        return failure;
    *io_asked = true;
    return password_ask() ? conn_try(where, out, err) : failure;
}

const char *password_ask_new(char out_verifier[SCRAM_VERIFIER_MAX])
{
    char first[PASSWORD_MAX], second[PASSWORD_MAX];
    struct scram_verifier verifier;
    const char *failure = NULL;

    if (!ask("Enter new password: ", first) || !ask("Enter it again: ", second))
        failure = "no password was entered on the terminal";
    else if (strcmp(first, second) != 0)
        failure = "the passwords do not match";
    else if (!scram_verifier_make(bytes_str(first), &verifier))
        failure = "the system provides no random bytes";
    else
        scram_verifier_print(&verifier, out_verifier);
    explicit_bzero(first, sizeof first);
    explicit_bzero(second, sizeof second);
    return failure;
}
