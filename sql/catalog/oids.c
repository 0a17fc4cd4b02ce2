#include "sql/catalog/oids.h"

#include "sql/catalog/catalog.h"
#include "sql/catalog/roles.h"

/* Numbers: objects come first, then what is a part of a table. Drivers read them as signed. */
enum { FIRST_OBJECT = PG_OID_FIRST_OBJECT - CATALOG_FIRST_ID };

uint32_t pg_oid(uint32_t id)
{
    return id == 0 ? 0 : id == CATALOG_PUBLIC ? PG_OID_PUBLIC : id + FIRST_OBJECT;
}

uint32_t pg_id(int64_t oid)
{
    return oid == PG_OID_PUBLIC                              ? CATALOG_PUBLIC
           : oid <= FIRST_OBJECT || oid >= PG_OID_FIRST_PART ? 0
                                                             : (uint32_t)oid - FIRST_OBJECT;
}

/* PostgreSQL has no such roles, and gives these numbers to no released object. */
enum {
    OID_BACKUP_CLUSTER = 9901,
    OID_BACKUP_OWN_DATA = 9902,
    OID_RESTORE_OWN_DATA = 9903,
    OID_UNOWNED = 9904
};

static const uint32_t role_oids[] = {[CATALOG_SUPERUSER] = PG_OID_OWNER,
                                     [ROLES_DATABASE_OWNER_ID] = PG_OID_PUBLIC_OWNER,
                                     [ROLES_MONITOR_ID] = PG_OID_MONITOR,
                                     [ROLES_READ_ALL_STATS_ID] = PG_OID_READ_ALL_STATS,
                                     [ROLES_SIGNAL_BACKEND_ID] = PG_OID_SIGNAL_BACKEND,
                                     [ROLES_READ_ALL_DATA_ID] = PG_OID_READ_ALL_DATA,
                                     [ROLES_WRITE_ALL_DATA_ID] = PG_OID_WRITE_ALL_DATA,
                                     [ROLES_BACKUP_CLUSTER_ID] = OID_BACKUP_CLUSTER,
                                     [ROLES_BACKUP_OWN_DATA_ID] = OID_BACKUP_OWN_DATA,
                                     [ROLES_RESTORE_OWN_DATA_ID] = OID_RESTORE_OWN_DATA,
                                     [ROLES_UNOWNED_ID] = OID_UNOWNED};
enum { N_ROLE_OIDS = sizeof role_oids / sizeof role_oids[0] };

uint32_t pg_role_oid(uint32_t id)
{
    return id < N_ROLE_OIDS ? role_oids[id] : pg_oid(id);
}

uint32_t pg_role_id(int64_t oid)
{
    for (uint32_t id = 1; id < N_ROLE_OIDS; id++)
        if (role_oids[id] == oid)
            return id;
    return pg_id(oid);
}
