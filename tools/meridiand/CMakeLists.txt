# The server. The frontend is a library of its own: its tests give it a backend without a house behind it.
add_library(mrd_frontend STATIC wire.c encode.c listen.c frontend.c frontend_seen.c conn.c auth.c extended.c copy.c reply.c transcode.c)
target_compile_options(mrd_frontend PRIVATE ${MRD_WARNINGS})
target_link_libraries(mrd_frontend PUBLIC mrd_sql)

add_library(mrd_node STATIC server.c sql_memory.c commit_file.c rounds.c net_fault.c peers.c drill.c drill_node.c cluster_change.c cluster_info.c clock_info.c group_info.c node_info.c node_report.c quorum_watch.c replica_digest.c inspect.c options.c options_file.c options_help.c config_file.c preflight.c cert_watch.c)
target_compile_options(mrd_node PRIVATE ${MRD_WARNINGS})
target_link_libraries(mrd_node PUBLIC mrd_frontend)

add_executable(meridiand main.c)
target_compile_options(meridiand PRIVATE ${MRD_WARNINGS})
target_link_libraries(meridiand PRIVATE mrd_node)
if(NOT MRD_SANITIZE) # which bring their own allocators
  find_library(JEMALLOC_LIB jemalloc REQUIRED)
  target_sources(meridiand PRIVATE memory.c)
  target_link_libraries(meridiand PRIVATE ${JEMALLOC_LIB})
endif()
install(TARGETS meridiand COMPONENT programs RUNTIME DESTINATION bin)
