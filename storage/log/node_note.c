#include "storage/log/node_note.h"

#include "storage/log/log_rows.h"

/* The first byte of a note's key, which is above every enum row_kind. */
enum { NOTE_KEY_FORMAT = 0xf0 };

static struct row_key key_of(enum node_note note)
{
    return (struct row_key){.b = {NOTE_KEY_FORMAT, (uint8_t)note}, .len = 2};
}

enum status node_note_read(struct engine *e, enum node_note note, struct buf *out, struct err *err)
{
    struct row_key key = key_of(note);

    return log_table_get(e, &key, out, err);
}

enum status node_note_write(struct engine *e, enum node_note note, struct bytes value,
                            struct err *err)
{
    struct row_key key = key_of(note);

    return log_table_put(e, &key, value, ENGINE_SYNC, err);
}
