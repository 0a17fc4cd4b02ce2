/*
 * error_bounds GOOD BAD: connects to both addresses, and checks that the library reports each
 * outcome without writing past the caller's struct mrd_error. It is compiled with the header of
 * each release.
 */
#include <meridian.h>
#include <stdio.h>
#include <string.h>

static bool connects_within_bounds(const char *where, enum mrd_status expected)
{
    struct {
        struct mrd_error err;
        char after[4096];
    } frame;
    struct mrd_conn *conn = NULL;
    enum mrd_status st;

    memset(&frame, 'x', sizeof frame);
    frame.after[sizeof frame.after - 1] = '\0';
    st = mrd_connect(where, &conn, &frame.err);
    mrd_close(conn);
    if (strspn(frame.after, "x") != sizeof frame.after - 1) {
        (void)printf("%s: mrd_connect wrote past struct mrd_error\n", where);
        return false;
    }
    if (st != expected || frame.err.status != expected || frame.err.hint[0] != '\0' ||
        (frame.err.message[0] == '\0') != (expected == MRD_OK)) {
        (void)printf("%s: status %d, message \"%.80s\"\n", where, st, frame.err.message);
        return false;
    }
    return true;
}

int main(int argc, char **argv)
{
    return !(argc == 3 && connects_within_bounds(argv[1], MRD_OK) &&
             connects_within_bounds(argv[2], MRD_LOST));
}
