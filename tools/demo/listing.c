/* The scene in which tools/client/example_listing.c follows a namespace, in a child process. */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tools/demo/demo_int.h"

enum { OUTPUT_WAIT_MS = 60000, OUTPUT_MAX = 512 };

int example_listing_main(int argc, char **argv); /* its main(), renamed by the build */

static const char setup[] =
    "CREATE TABLE files (ns BIGINT, id BIGINT, name TEXT, PRIMARY KEY (ns, id))"
    " WITH (changes = on);"
    "CREATE TABLE members (ns BIGINT, member TEXT, PRIMARY KEY (ns, member))"
    " WITH (cache_lease = '1s');"
    "INSERT INTO files VALUES (7, 1, 'plan.txt'), (7, 2, 'draft.txt'), (8, 1, 'other.txt');"
    "INSERT INTO members VALUES (7, 'ann')";

static const struct step {
    const char *caption, *sql;
    const char *ending; /* of what the example must print then */
} steps[] = {
    {"The example program starts a watch on namespace 7, and reads a snapshot at its timestamp.",
     NULL, "\"draft.txt\"}\n--\n"},
    {"A client of another node commits a transaction. The watch delivers it whole.",
     "UPDATE files SET name = 'final.txt' WHERE ns = 7 AND id = 2;\n"
     "    INSERT INTO files VALUES (7, 3, 'photo.jpg')",
     "\"final.txt\"}\n{\"id\": 3, \"ns\": 7, \"name\": \"photo.jpg\"}\n--\n"},
    {"The program checks access for every event, in its cache. The cache is never stale, so it\n"
     "  does not show the file that is added when its user is removed.",
     "DELETE FROM members WHERE member = 'ann';\n"
     "    INSERT INTO files VALUES (7, 4, 'secret.txt')",
     "no access\n"},
};

static void sync_url(const struct local_cluster *lc, int node, char *out)
{
    (void)snprintf(out, DEMO_WHERE_MAX, "meridian://meridian@127.0.0.1:%d/sync?sslmode=disable",
                   local_cluster_port(lc, node));
}

static bool run_sql(const char *where, const char *sql)
{
    struct mrd_error err;
    struct mrd_conn *c;
    bool ok;

    if (mrd_connect(where, &c, &err) != MRD_OK) {
        (void)fprintf(stderr, "demo: %s\n", err.message);
        return false;
    }
    ok = mrd_run(c, sql, NULL) == MRD_OK || demo_failed(c, sql);
    mrd_close(c);
    return ok;
}

static _Noreturn void run_example(char *url, int output)
{
    char name[] = "meridian_listing", ns[] = "7", member[] = "ann";
    char *argv[] = {name, url, ns, member, NULL};
    int code = EXIT_FAILURE;

    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && dup2(output, STDOUT_FILENO) >= 0)
        code = example_listing_main(4, argv);
    _exit(fflush(stdout) == 0 ? code : EXIT_FAILURE);
}

static bool ends_with(const char *text, size_t len, const char *ending)
{
    size_t n = strlen(ending);

    return len >= n && memcmp(text + len - n, ending, n) == 0;
}

/* Shows the example's next listing, or its last words. */
static bool show_output(int input, const char *ending)
{
    struct pollfd ready = {.fd = input, .events = POLLIN};
    char text[OUTPUT_MAX];
    size_t len = 0;

    while (!ends_with(text, len, "--\n") && len < sizeof text &&
           poll(&ready, 1, OUTPUT_WAIT_MS) > 0 && read(input, &text[len], 1) == 1)
        len++;
    for (size_t i = 0; i < len; i++)
        (void)printf("%s%c", i == 0 || text[i - 1] == '\n' ? "    | " : "", text[i]);
    (void)putchar('\n');
    if (ends_with(text, len, ending))
        return true;
    (void)fprintf(stderr, "demo: the listing is out of step with the table\n");
    return false;
}

static bool play(const char *writer, int input)
{
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        demo_say("%s\n", steps[i].caption);
        if (steps[i].sql != NULL) {
            (void)printf("    %s;\n\n", steps[i].sql);
            if (!run_sql(writer, steps[i].sql))
                return false;
        }
        if (!show_output(input, steps[i].ending))
            return false;
    }
    demo_say("The listing stayed in step. Its source is tools/client/example_listing.c.");
    return true;
}

bool demo_listing(const struct local_cluster *lc)
{
    char where[DEMO_WHERE_MAX], writer[DEMO_WHERE_MAX], reader[DEMO_WHERE_MAX];
    int ends[2];
    pid_t child;
    bool ok;

    local_cluster_where(lc, 1, where, sizeof where);
    sync_url(lc, 1, writer);
    sync_url(lc, 2, reader);
    if (!run_sql(where, "CREATE DATABASE sync") || !run_sql(writer, setup))
        return false;
    if (fflush(stdout) != 0 || pipe(ends) != 0) {
        perror("demo");
        return false;
    }
    child = fork(); /* no other thread is running */
    if (child == 0)
        run_example(reader, ends[1]);
    if (child < 0)
        perror("demo: fork");
    (void)close(ends[1]);
    ok = child > 0 && play(writer, ends[0]);
    (void)close(ends[0]);
    if (child > 0) {
        (void)kill(child, SIGKILL); /* it has ended, unless the scene has failed */
        (void)waitpid(child, NULL, 0);
    }
    return ok;
}
