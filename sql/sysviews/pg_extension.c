/* pg_extension, pg_available_extensions and pg_available_extension_versions. */
#include "sql/catalog/dump_options.h"
#include "sql/catalog/extension.h"
#include "sql/sysviews/pg_int.h"

PG_TABLE(extension, PG_EXTENSION);
PG_TABLE(available_extensions, PG_AVAILABLE_EXTENSIONS);
PG_TABLE(available_extension_versions, PG_AVAILABLE_EXTENSION_VERSIONS);

uint32_t pg_extension_schema(const struct object *installed)
{
    return installed->extension->schema == 0 ? PG_OID_CATALOG
                                             : pg_oid(installed->extension->schema);
}

static enum status fill_extension(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    const struct extension *e;

    (void)err;
    for (size_t i = 0; (e = extension_at(i)) != NULL; i++) {
        const struct object *o = extension_installed(from->catalog, e);
        struct datum *row;

        if (o == NULL ? !extension_is_built_in(e) : extension_is_staged(from->catalog, o))
            continue;
        row = PG_ROW(out, extension);
        row[pg_extension_oid].i = o == NULL ? e->id : pg_oid(o->id);
        row[pg_extension_extname].s = bytes_str(e->name);
        row[pg_extension_extowner].i = o == NULL ? PG_OID_OWNER : pg_role_oid(o->owner);
        row[pg_extension_extnamespace].i = o == NULL ? PG_OID_CATALOG : pg_extension_schema(o);
        pg_put_text(&row[pg_extension_extversion], e->version);
    }
    return ST_OK;
}

static enum status fill_available_extensions(const struct virtual_source *from,
                                             struct virtual_rows *out, struct err *err)
{
    const struct extension *e;

    (void)err;
    for (size_t i = 0; (e = extension_at(i)) != NULL; i++) {
        bool installed = extension_is_built_in(e) || extension_installed(from->catalog, e) != NULL;
        struct datum *row = PG_ROW(out, available_extensions);

        row[pg_available_name].s = bytes_str(e->name);
        pg_put_text(&row[pg_available_default_version], e->version);
        pg_put_text(&row[pg_available_installed_version], installed ? e->version : NULL);
        pg_put_text(&row[pg_available_comment], e->comment);
    }
    return ST_OK;
}

static enum status fill_versions(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    const struct extension *e;

    (void)err;
    for (size_t i = 0; (e = extension_at(i)) != NULL; i++) {
        struct datum *row = PG_ROW(out, available_extension_versions);
        bool built_in = extension_is_built_in(e);

        row[pg_versions_name].s = bytes_str(e->name);
        pg_put_text(&row[pg_versions_version], e->version);
        row[pg_versions_installed].b = built_in || extension_installed(from->catalog, e) != NULL;
        row[pg_versions_superuser].b = row[pg_versions_trusted].b = true;
        row[pg_versions_schema].s = bytes_str("pg_catalog");
        row[pg_versions_schema].null = !built_in;
        pg_put_text(&row[pg_versions_comment], e->comment);
    }
    return ST_OK;
}

static const struct pg_table tables[] = {
    PG_ENTRY(PG_OID_EXTENSION, 'r', extension, fill_extension),
    PG_ENTRY(12081, 'v', available_extensions, fill_available_extensions),
    PG_ENTRY(12085, 'v', available_extension_versions, fill_versions),
};
const struct pg_tables pg_extensions = {tables, sizeof tables / sizeof tables[0]};
