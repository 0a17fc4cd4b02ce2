#include "sql/catalog/object_kinds.h"

#include "sql/catalog/oids.h"

enum {
    RIGHTS_OF_TABLE = RIGHT_INSERT | RIGHT_SELECT | RIGHT_UPDATE | RIGHT_DELETE | RIGHT_TRUNCATE |
                      RIGHT_REFERENCES | RIGHT_TRIGGER
};

const struct object_kind_info object_kinds[] = {
#define DUMP_CLAUSE(function) OBJECT_IS_DUMPED
#define DUMP_BY(function)     OBJECT_IS_DUMPED
#define DUMP_APART            0
#define OBJECT_KIND(kind, name, keyword, class, privileges, public, has, encode, decode, dump) \
    [kind] = {name, keyword, class, privileges, public, (has) | (dump)},
#include "sql/catalog/object_kinds.def"
};
