#include "sql/session/session_outbox.h"

#include "sql/session/session_int.h"

enum status session_outbox(struct session *s, struct outbox **out, struct err *err)
{
    struct outbox *o;

    if (s->open_outbox == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "this session cannot receive notifications");
        return err_hint(err, "Use a connection to the SQL port.");
    }
    o = s->open_outbox(s->outbox_arg);
    if (o == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_RESOURCES,
                      "too few file descriptors are left to deliver notifications");
        return err_hint(err, "Connect to another node, or raise the node's ulimit -n.");
    }
    *out = o;
    return ST_OK;
}
