/* SHOW PLACEMENT: what has a policy of its own; FOR one thing: which one is in force, and from where. */
#include "sql/catalog/placement.h"
#include "sql/session/session_int.h"
#include "sql/sysviews/virtual.h"

enum status session_show_placement(struct session *s, const struct placed_name *of,
                                   const struct row_out *out, struct err *err)
{
    struct virtual_source from;
    struct arena mem;
    struct virtual_rows rows = {.mem = &mem, .n_columns = VIRTUAL_PLACEMENT_COLUMNS};
    struct place p;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    TRY(session_catalog(s, err));
    from = (struct virtual_source){.catalog = s->catalog, .env = &s->env};
    if (of == NULL) {
        TRY(virtual_fill_placement(&from, &rows, err));
    } else {
        TRY(place_find(s->catalog, s->env.path, of, &p, err));
        virtual_put_place(&from, &p, &rows);
    }
    for (size_t i = 0; i < rows.n; i++) {
        bool own = bytes_eq(rows.rows[i][VIRTUAL_PLACEMENT_SOURCE].s, bytes_str("own"));

        if ((of != NULL || own) && !out->row(out->arg, rows.rows[i], rows.n_columns))
            break;
    }
out:
    arena_fini(&mem);
    return st;
}
