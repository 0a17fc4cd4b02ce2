#include "recovery/salvage/part.h"

#include <inttypes.h>
#include <stdio.h>

#include "recovery/format/container.h"

/* A part names keys, so it is stored in the same container as a manifest, as one block. */
enum { PART_FORMAT = 1, PART_NAME_BYTES = 32 };

static struct stored_file file_of(const struct recover_plan *plan,
                                  const struct backup_folder *folder, node_id node,
                                  char name[static PART_NAME_BYTES])
{
    (void)snprintf(name, PART_NAME_BYTES, "%s-%" PRIu32, plan->hash, node);
    return stored_file_of(folder, NULL, "recovery", name);
}

static void put_files(struct buf *out, const struct recover_files *files)
{
    buf_put_varint(out, files->n);
    for (size_t i = 0; i < files->n; i++)
        backup_file_encode(out, &files->items[i]);
}

enum status recover_part_store(const struct recover_plan *plan, const struct backup_folder *folder,
                               node_id node, const struct recover_part *part, struct err *err)
{
    char name[PART_NAME_BYTES];
    const struct stored_file f = file_of(plan, folder, node, name);
    struct container_writer w = {0};
    struct keyring ring = {0};
    struct buf block = {0};
    enum status st;

    buf_put_u8(&block, PART_FORMAT);
    put_files(&block, &part->files);
    put_files(&block, &part->later);
    TRY(stored_file_keys(&f, &ring, err));
    container_begin(&w, &ring);
    container_add(&w, buf_bytes(&block), bytes_str(""), bytes_str(""));
    TRY(destination_delete(f.at, f.path, err));
    st = destination_put(f.at, f.path, container_end(&w, name), err);
out:
    container_writer_fini(&w);
    keyring_fini(&ring);
    buf_fini(&block);
    return st;
}

static bool get_files(struct rd *in, struct arena *mem, struct recover_files *io)
{
    struct backup_file file;

    for (uint64_t n = rd_varint(in); n > 0; n--) {
        if (!backup_file_decode(in, mem, &file))
            return false;
        *ARRAY_PUSH(io) = file;
    }
    return !in->bad;
}

enum status recover_part_load(const struct recover_plan *plan, const struct backup_folder *folder,
                              node_id node, struct arena *mem, struct recover_part *io,
                              struct err *err)
{
    char name[PART_NAME_BYTES];
    const struct stored_file f = file_of(plan, folder, node, name);
    struct buf file = {0}, block = {0};
    struct container c = {0};
    struct rd in;
    enum status st;

    TRY(destination_get(f.at, f.path, 0, CONTAINER_BLOCK_MAX, &file, err));
    TRY(container_open(&f, buf_bytes(&file), buf_bytes(&file), file.len, &c, err));
    if (c.n_blocks != 1)
        TRY(stored_file_damaged(&f, err, "it has %zu blocks instead of one", c.n_blocks));
    TRY(container_read(&f, &c, 0, bytes_of(file.ptr + c.blocks[0].offset, c.blocks[0].size), &block,
                       err));
    in = rd_of(buf_bytes(&block));
    if (rd_u8(&in) != PART_FORMAT || !get_files(&in, mem, &io->files) ||
        !get_files(&in, mem, &io->later))
        st = stored_file_damaged(&f, err, "its list of files is malformed");
out:
    container_fini(&c);
    buf_fini(&file);
    buf_fini(&block);
    return st;
}

void recover_part_fini(struct recover_part *part)
{
    ARRAY_FINI(&part->files);
    ARRAY_FINI(&part->later);
}
