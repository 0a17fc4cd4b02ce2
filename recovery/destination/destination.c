#include "recovery/destination/destination.h"

#include <stdlib.h>
#include <strings.h>

#include "base/check.h"
#include "base/keyring.h"
#include "recovery/destination/destination_int.h"
#include "recovery/destination/http.h"
#include "recovery/destination/s3_credentials.h"

struct destination {
    struct destination_entry *entries[DESTINATION_ENTRIES_MAX]; /* one without a region first */
    size_t n_entries;
};

struct destinations {
    struct arena mem; /* holds the destinations, their entries and their strings */
    struct destination *all[DESTINATION_ENTRIES_MAX];
    size_t n_destinations, n_entries;
};

struct destinations *destinations_new(void)
{
    struct destinations *set = xcalloc(1, sizeof *set);

    arena_init(&set->mem, 0);
    return set;
}

void destinations_free(struct destinations *set)
{
    if (set == NULL)
        return;
    for (size_t i = 0; i < set->n_destinations; i++)
        for (size_t j = 0; j < set->all[i]->n_entries; j++)
            http_client_free(set->all[i]->entries[j]->http);
    arena_fini(&set->mem);
    free(set);
}

static struct destination *lookup(const struct destinations *set, const char *name)
{
    for (size_t i = 0; i < destinations_count(set); i++)
        if (strcasecmp(destination_name(set->all[i]), name) == 0)
            return set->all[i];
    return NULL;
}

static const struct destination_entry *entry_of(const struct destination *d, const char *region)
{
    for (size_t i = 0; i < d->n_entries; i++)
        if (strcmp(d->entries[i]->region, region) == 0)
            return d->entries[i];
    return NULL;
}

enum status destinations_add(struct destinations *set, const char *line, struct err *err)
{
    struct destination_entry *entry = arena_zalloc(&set->mem, sizeof *entry);
    struct destination *d;
    enum status st;

    if (set->n_entries == DESTINATION_ENTRIES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                       "more than %d destination entries", DESTINATION_ENTRIES_MAX);
    TRY(destination_parse(line, &set->mem, entry, err));
    d = lookup(set, entry->name);
    if (d != NULL && entry_of(d, entry->region) != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "destination \"%s\" is given twice", entry->name);
        return err_hint(err, "Entries with the same name must differ in region=.");
    }
    if (entry->ops == &destination_s3_ops)
        TRY(http_client_new(&entry->http, err));
    if (d == NULL)
        d = set->all[set->n_destinations++] = arena_zalloc(&set->mem, sizeof *d);
    d->entries[d->n_entries++] = entry;
    if (entry->region[0] == '\0') {
        d->entries[d->n_entries - 1] = d->entries[0];
        d->entries[0] = entry;
    }
    set->n_entries++;
out:
    return st;
}

static enum status check_secrets(const struct destination_entry *entry, struct err *err)
{
    struct s3_credentials credentials;
    struct keyring ring;
    enum status st;

    TRY(keyring_load(entry->key_file, &ring, err));
    keyring_fini(&ring);
    if (entry->credentials_file != NULL) {
        TRY(s3_credentials_load(entry->credentials_file, &credentials, err));
        s3_credentials_fini(&credentials);
    }
out:
    return st;
}

enum status destinations_check(const struct destinations *set, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < destinations_count(set); i++) {
        const struct destination *d = set->all[i];

        if (d->n_entries > 1 && d->entries[0]->region[0] != '\0') {
            (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                          "destination \"%s\" has several entries, but none without a region",
                          destination_name(d));
            return err_hint(err, "Add one for the manifests and the data without a residency. It "
                                 "may have the same location as another entry.");
        }
        for (size_t j = 0; j < d->n_entries; j++)
            TRY(check_secrets(d->entries[j], err));
    }
out:
    return st;
}

size_t destinations_count(const struct destinations *set)
{
    return set == NULL ? 0 : set->n_destinations;
}

struct destination *destinations_at(const struct destinations *set, size_t i)
{
    ASSERT(i < destinations_count(set));
    return set->all[i];
}

enum status destinations_find(const struct destinations *set, const char *name,
                              struct destination **out, struct err *err)
{
    struct destination *d = lookup(set, name);
    struct buf names = {0};

    if (d != NULL) {
        *out = d;
        return ST_OK;
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                  "backup destination \"%s\" is not configured on this node", name);
    if (destinations_count(set) == 0)
        return err_hint(err, "Add \"destination = NAME LOCATION\" to the configuration of every "
                             "node.");
    for (size_t i = 0; i < set->n_destinations; i++)
        buf_printf(&names, "%s%s", i > 0 ? ", " : "", destination_name(set->all[i]));
    (void)err_hint(err, "The configured destinations are: %.*s.", (int)names.len, names.ptr);
    buf_fini(&names);
    return ST_REJECT;
}

const char *destination_name(const struct destination *d)
{
    return d->entries[0]->name;
}

bool destination_has_region(const struct destination *d, const char *region)
{
    return entry_of(d, region) != NULL;
}

size_t destination_n_entries(const struct destination *d)
{
    return d->n_entries;
}

const char *destination_region(const struct destination *d, size_t i)
{
    return d->entries[i]->region;
}

const char *destination_location(const struct destination *d, size_t i)
{
    return d->entries[i]->location;
}

enum status destination_select(struct destination_ref at, const struct destination_entry **out,
                               struct err *err)
{
    bool is_home = at.region == NULL || at.region[0] == '\0';

    *out = is_home ? at.destination->entries[0] : entry_of(at.destination, at.region);
    if (*out != NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                  "backup destination \"%s\" has no entry for region \"%s\"",
                  destination_name(at.destination), at.region);
    (void)err_hint(err, "Add \"destination = %s LOCATION region=%s\" to the configuration.",
                   destination_name(at.destination), at.region);
    return ST_REJECT;
}

enum status destination_check_cancel(const bool *cancel, struct err *err)
{
    if (cancel == NULL || !__atomic_load_n(cancel, __ATOMIC_RELAXED))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                   "canceling statement due to user request");
}

enum status destination_fail(const struct destination_call *c, enum status st, const char *verb,
                             const char *reason, struct err *err)
{
    const char *slash = strrchr(c->path, '/');

    if (c->path[0] == '\0')
        (void)err_set(err, st, SQLSTATE_IO_ERROR, "cannot %s backup destination \"%s\": %s", verb,
                      c->entry->name, reason);
    else
        (void)err_set(err, st, SQLSTATE_IO_ERROR,
                      "cannot %s \"%s\" in backup destination \"%s\": %s", verb,
                      slash == NULL ? c->path : slash + 1, c->entry->name, reason);
    (void)err_detail(err, "The location is %s/%s.", c->entry->location, c->path);
    return st;
}

static enum status begin_call(struct destination_ref at, const char *path,
                              struct destination_call *out, struct err *err)
{
    size_t len = strspn(path, "abcdefghijklmnopqrstuvwxyz0123456789/._-");
    enum status st;

    *out = (struct destination_call){.path = path, .cancel = at.cancel};
    TRY(destination_select(at, &out->entry, err));
    if (path[len] != '\0' || len > DESTINATION_PATH_MAX || path[0] == '/' ||
        strstr(path, "..") != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "\"%s\" is not a valid name in a backup destination", path);
    TRY(destination_check_cancel(at.cancel, err));
out:
    return st;
}

enum status destination_put(struct destination_ref at, const char *path, struct bytes data,
                            struct err *err)
{
    struct destination_call c;
    enum status st = begin_call(at, path, &c, err);

    return st != ST_OK ? st : c.entry->ops->put(&c, data, err);
}

enum status destination_get(struct destination_ref at, const char *path, uint64_t offset,
                            size_t len, struct buf *out, struct err *err)
{
    struct destination_call c;
    enum status st = begin_call(at, path, &c, err);

    ASSERT(len > 0);
    buf_reset(out);
    return st != ST_OK ? st : c.entry->ops->get(&c, offset, len, out, err);
}

enum status destination_size(struct destination_ref at, const char *path, uint64_t *out_size,
                             struct err *err)
{
    struct destination_call c;
    enum status st = begin_call(at, path, &c, err);

    return st != ST_OK ? st : c.entry->ops->size(&c, out_size, err);
}

enum status destination_delete(struct destination_ref at, const char *path, struct err *err)
{
    struct destination_call c;
    enum status st = begin_call(at, path, &c, err);

    return st != ST_OK ? st : c.entry->ops->remove(&c, err);
}

void destination_found_add(struct destination_found *found, struct destination_object object)
{
    object.name = arena_strdup(found->mem, object.name);
    *ARRAY_PUSH(found) = object;
}

static int by_name(const void *a, const void *b)
{
    const struct destination_object *x = a, *y = b;

    return strcmp(x->name, y->name);
}

enum status destination_list(struct destination_ref at, const char *folder, struct arena *mem,
                             struct destination_object **out, size_t *out_n, struct err *err)
{
    struct destination_found found = {.mem = mem};
    struct destination_call c;
    enum status st;

    TRY(begin_call(at, folder, &c, err));
    TRY(c.entry->ops->list(&c, &found, err));
    *out_n = found.n;
    *out = arena_alloc(mem, found.n * sizeof **out);
    for (size_t i = 0; i < found.n; i++)
        (*out)[i] = found.items[i];
    qsort(*out, *out_n, sizeof **out, by_name);
out:
    ARRAY_FINI(&found);
    return st;
}
