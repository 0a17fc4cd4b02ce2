/*
 * A manifest as JSON. Keys and hashes are hexadecimal, and timestamps are nanoseconds. A reader
 * ignores fields that it does not know, unless "requires" lists a feature that it lacks.
 */
#include <jansson.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/hex.h"
#include "recovery/format/database_folder.h"
#include "recovery/format/manifest_int.h"

enum { MANIFEST_FORMAT = 1, DIGEST_BYTES = 16 };

/* In "requires". A release that lacks it would take the backup for that of an empty cluster. */
#define SINGLE_DATABASE "backups of a single database"

static void set(json_t *object, const char *name, json_t *value_take)
{
    int failed = json_object_set_new(object, name, value_take);

    ASSERT(!failed); /* out of memory */
}

static json_t *append(json_t *array, json_t *value_take)
{
    int failed = json_array_append_new(array, value_take);

    ASSERT(!failed); /* out of memory */
    return value_take;
}

static json_t *add_array(json_t *object, const char *name)
{
    json_t *array = json_array();

    set(object, name, array);
    return array;
}

/* JSON holds only UTF-8. A name in another encoding must not fail a backup. */
static json_t *text_value(const char *text)
{
    json_t *value = json_string(text != NULL ? text : "");
    char *ascii;

    if (value != NULL || text == NULL)
        return value;
    ascii = xstrdup(text);
    for (char *p = ascii; *p != '\0'; p++)
        if ((unsigned char)*p >= 0x80)
            *p = '?';
    value = json_string(ascii);
    free(ascii);
    return value;
}

static json_t *json_hex(struct bytes bytes)
{
    char *digits = xmalloc(2 * bytes.len + 1);
    json_t *value = json_string(hex_encode(bytes, digits));

    free(digits);
    return value;
}

static json_t *span_value(struct key_span span)
{
    json_t *object = json_object();

    set(object, "start", json_hex(span.start));
    set(object, "end", json_hex(span.end));
    return object;
}

static json_t *file_value(const struct backup_file *file)
{
    json_t *object = json_object(), *spans;

    set(object, "name", text_value(file->name));
    set(object, "region", text_value(file->region));
    set(object, "size", json_integer((json_int_t)file->size));
    set(object, "raw_bytes", json_integer((json_int_t)file->raw_bytes));
    set(object, "records", json_integer((json_int_t)file->n_records));
    set(object, "sha256", json_hex(bytes_of(file->sha256, sizeof file->sha256)));
    spans = add_array(object, "spans");
    for (size_t i = 0; i < file->n_spans; i++)
        append(spans, span_value(file->spans[i]));
    return object;
}

static json_t *digest_value(const struct backup_digest *d)
{
    json_t *object = span_value(d->span);
    uint8_t sum[DIGEST_BYTES];

    be64_put(sum, d->digest.hi);
    be64_put(sum + 8, d->digest.lo);
    set(object, "digest", json_hex(bytes_of(sum, sizeof sum)));
    set(object, "rows", json_integer((json_int_t)d->digest.n_rows));
    set(object, "region", text_value(d->region));
    set(object, "node", json_integer(d->node));
    return object;
}

static void set_lists(json_t *root, const struct backup_manifest *m)
{
    json_t *files = add_array(root, "files"), *dead = add_array(root, "dead");
    json_t *digests = add_array(root, "digests"), *objects = add_array(root, "objects");
    json_t *properties = json_object();

    for (size_t i = 0; i < m->n_files; i++)
        append(files, file_value(&m->files[i]));
    for (size_t i = 0; i < m->n_dead; i++)
        set(append(dead, span_value(m->dead[i].span)), "ts", json_integer(m->dead[i].ts));
    for (size_t i = 0; i < m->n_digests; i++)
        append(digests, digest_value(&m->digests[i]));
    for (size_t i = 0; i < m->n_objects; i++)
        set(append(objects, span_value(m->objects[i].span)), "name",
            text_value(m->objects[i].name));
    for (size_t i = 0; i < m->n_properties; i++)
        set(properties, m->properties[i].name, text_value(m->properties[i].value));
    set(root, "properties", properties);
}

static int put_text(const char *text, size_t len, void *out)
{
    buf_put(out, text, len);
    return 0;
}

void manifest_to_json(const struct backup_manifest *m, struct buf *out)
{
    json_t *root = json_object(), *required;
    int failed;

    set(root, "format", json_integer(MANIFEST_FORMAT));
    required = add_array(root, "requires");
    if (m->cluster_id != NULL && database_folder_id(m->cluster_id) != 0)
        append(required, text_value(SINGLE_DATABASE));
    set(root, "kind", text_value(backup_kind_name(m->kind)));
    set(root, "from", json_integer(m->from));
    set(root, "to", json_integer(m->to));
    set(root, "finished", json_integer(m->finished));
    set(root, "cluster_id", text_value(m->cluster_id));
    set(root, "cluster_name", text_value(m->cluster_name));
    set(root, "cluster_version", json_integer(m->cluster_version));
    set(root, "release", text_value(m->release));
    set_lists(root, m);
    set(root, "schema_sql", text_value(m->schema_sql));
    failed = json_dump_callback(root, put_text, out, JSON_INDENT(1));
    ASSERT(!failed); /* out of memory */
    json_decref(root);
}

/* Remembers the first field that is missing or invalid, so that it is checked once, at the end. */
struct parser {
    struct arena *mem;
    const char *invalid;
};

static void require(struct parser *p, bool condition, const char *field)
{
    if (!condition && p->invalid == NULL)
        p->invalid = field;
}

static int64_t get_number(struct parser *p, const json_t *object, const char *field)
{
    const json_t *value = json_object_get(object, field);

    require(p, json_is_integer(value) && json_integer_value(value) >= 0, field);
    return json_integer_value(value);
}

/* Valid as long as the document. */
static const char *peek_text(struct parser *p, const json_t *object, const char *field)
{
    const char *text = json_string_value(json_object_get(object, field));

    require(p, text != NULL, field);
    return text != NULL ? text : "";
}

static const char *get_text(struct parser *p, const json_t *object, const char *field)
{
    return arena_strdup(p->mem, peek_text(p, object, field));
}

static struct bytes get_key(struct parser *p, const json_t *object, const char *field)
{
    const char *digits = peek_text(p, object, field);
    size_t len = strlen(digits) / 2;
    uint8_t *key = arena_zalloc(p->mem, len);

    require(p, hex_decode(digits, key, len), field);
    return bytes_of(key, len);
}

static struct key_span get_span(struct parser *p, const json_t *object)
{
    struct key_span span = {get_key(p, object, "start"), get_key(p, object, "end")};

    require(p, span.end.len == 0 || bytes_cmp(span.start, span.end) <= 0, "end");
    return span;
}

typedef void (*element_fn)(struct parser *p, const json_t *value, void *out);

static void *get_array(struct parser *p, const json_t *object, const char *field, size_t size,
                       element_fn get_element, size_t *out_n)
{
    const json_t *array = json_object_get(object, field);
    char *elements = arena_zalloc(p->mem, json_array_size(array) * size);

    require(p, json_is_array(array), field);
    *out_n = json_array_size(array);
    for (size_t i = 0; i < *out_n; i++)
        get_element(p, json_array_get(array, i), elements + i * size);
    return elements;
}

static void get_file_span(struct parser *p, const json_t *value, void *out)
{
    *(struct key_span *)out = get_span(p, value);
}

static void get_file(struct parser *p, const json_t *value, void *out)
{
    struct backup_file *file = out;

    file->name = get_text(p, value, "name");
    require(p, file->name[0] == '\0' || backup_name_is_valid(file->name), "name");
    file->region = get_text(p, value, "region");
    file->size = (uint64_t)get_number(p, value, "size");
    file->raw_bytes = (uint64_t)get_number(p, value, "raw_bytes");
    file->n_records = (uint64_t)get_number(p, value, "records");
    require(p, hex_decode(peek_text(p, value, "sha256"), file->sha256, BACKUP_SHA256), "sha256");
    file->spans = get_array(p, value, "spans", sizeof *file->spans, get_file_span, &file->n_spans);
}

static void get_dead(struct parser *p, const json_t *value, void *out)
{
    struct backup_dead_span *dead = out;

    dead->span = get_span(p, value);
    dead->ts = get_number(p, value, "ts");
}

static void get_digest(struct parser *p, const json_t *value, void *out)
{
    struct backup_digest *d = out;
    uint8_t sum[DIGEST_BYTES] = {0};

    d->span = get_span(p, value);
    require(p, hex_decode(peek_text(p, value, "digest"), sum, sizeof sum), "digest");
    d->digest.hi = be64_get(sum);
    d->digest.lo = be64_get(sum + 8);
    d->digest.n_rows = (uint64_t)get_number(p, value, "rows");
    d->region = get_text(p, value, "region");
    d->node = (node_id)get_number(p, value, "node");
}

static void get_object(struct parser *p, const json_t *value, void *out)
{
    struct backup_object *object = out;

    object->span = get_span(p, value);
    object->name = get_text(p, value, "name");
}

static void get_properties(struct parser *p, json_t *object, struct backup_manifest *m)
{
    struct backup_property *all = arena_alloc(p->mem, json_object_size(object) * sizeof *all);

    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        const char *name = arena_strdup(p->mem, json_object_iter_key(at));

        all[m->n_properties++] = (struct backup_property){name, get_text(p, object, name)};
    }
    m->properties = all;
}

static void get_manifest(struct parser *p, const json_t *root, struct backup_manifest *m)
{
    const char *kind = peek_text(p, root, "kind");

    *m = (struct backup_manifest){.name = "", .kind = BACKUP_FULL};
    while (m->kind < BACKUP_LATEST && strcmp(kind, backup_kind_name(m->kind)) != 0)
        m->kind++;
    require(p, strcmp(kind, backup_kind_name(m->kind)) == 0, "kind");
    require(p, get_number(p, root, "format") == MANIFEST_FORMAT, "format");
    m->from = get_number(p, root, "from");
    m->to = get_number(p, root, "to");
    m->finished = get_number(p, root, "finished");
    m->cluster_id = get_text(p, root, "cluster_id");
    m->cluster_name = get_text(p, root, "cluster_name");
    m->cluster_version = (uint32_t)get_number(p, root, "cluster_version");
    m->release = get_text(p, root, "release");
    m->schema_sql = get_text(p, root, "schema_sql");
    m->files = get_array(p, root, "files", sizeof *m->files, get_file, &m->n_files);
    m->dead = get_array(p, root, "dead", sizeof *m->dead, get_dead, &m->n_dead);
    m->digests = get_array(p, root, "digests", sizeof *m->digests, get_digest, &m->n_digests);
    m->objects = get_array(p, root, "objects", sizeof *m->objects, get_object, &m->n_objects);
    get_properties(p, json_object_get(root, "properties"), m);
}

static enum status check_requirements(const struct stored_file *f, const json_t *root,
                                      struct err *err)
{
    const json_t *all = json_object_get(root, "requires");
    const char *feature = NULL;

    for (size_t i = 0; feature == NULL && i < json_array_size(all); i++) {
        feature = json_string_value(json_array_get(all, i));
        if (feature != NULL && strcmp(feature, SINGLE_DATABASE) == 0)
            feature = NULL;
    }
    if (json_integer_value(json_object_get(root, "format")) > MANIFEST_FORMAT)
        feature = "a later manifest format";
    if (feature == NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "backup \"%s\" requires %s, which this release does not support", f->name,
                  feature);
    return err_hint(err, "Use the release that wrote the backup, or a later one.");
}

enum status manifest_from_json(const struct stored_file *f, struct bytes json, struct arena *mem,
                               struct backup_manifest *out, struct err *err)
{
    json_t *root = json_loadb((const char *)json.ptr, json.len, JSON_REJECT_DUPLICATES, NULL);
    struct parser p = {.mem = mem};
    enum status st;

    if (!json_is_object(root))
        TRY(stored_file_damaged(f, err, "it holds no JSON object"));
    TRY(check_requirements(f, root, err));
    get_manifest(&p, root, out);
    if (p.invalid != NULL)
        TRY(stored_file_damaged(f, err, "field \"%s\" is missing or invalid", p.invalid));
out:
    json_decref(root);
    return st;
}
