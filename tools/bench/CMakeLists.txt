# `meridian bench`: linked into the command in tools/meridian. Flags are read as the server reads its own.
add_library(mrd_bench STATIC bench.c flags.c kv_plan.c kv.c report.c zipf.c failover.c groups.c tablets.c
  cache.c source.c consumer.c changes.c catch_up.c watches.c readers.c
  mix.c metadata.c metadata_clients.c metadata_load.c
  tpcc.c tpcc_check.c tpcc_clients.c tpcc_load.c tpcc_random.c tpcc_schema.c ../client/slot_reader.c)
target_compile_options(mrd_bench PRIVATE ${MRD_WARNINGS})
find_path(PQ_INCLUDE libpq-fe.h PATH_SUFFIXES postgresql REQUIRED)
target_include_directories(mrd_bench SYSTEM PRIVATE ${PQ_INCLUDE}) # for slot_reader.c
target_link_libraries(mrd_bench PUBLIC mrd_local Threads::Threads m)

file(GLOB floor CONFIGURE_DEPENDS floor/*.c)
add_executable(meridian-floor ${floor})
target_compile_options(meridian-floor PRIVATE ${MRD_WARNINGS})
target_include_directories(meridian-floor PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(meridian-floor PRIVATE nng::nng Threads::Threads)
