/*
 * rpc_types.h - the types of all messages between nodes, from rpc_types.def.
 */
#ifndef MRD_BASE_RPC_TYPES_H
#define MRD_BASE_RPC_TYPES_H

/* The second enumerator makes the compiler reject two types with one number. */
enum {
#define RPC_TYPE(constant, number, purpose) constant = (number), RPC_NUMBER_TAKEN_##number,
#include "base/rpc_types.def"
#undef RPC_TYPE
};

/* The blocks that storage and txn register as a whole. */
enum { STORE_RPC_LO = 0x0100, STORE_RPC_HI = 0x01ff, TXN_RPC_LO = 0x0200, TXN_RPC_HI = 0x02ff };

#endif
