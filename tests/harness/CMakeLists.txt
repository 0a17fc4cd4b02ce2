# What the harness runs beside the nodes.
add_executable(steady_page steady_page.c)
target_compile_options(steady_page PRIVATE ${MRD_WARNINGS})
target_link_libraries(steady_page PRIVATE mrd_timesvc)

# What clients in C share.
add_library(harness_link STATIC link.c)
target_compile_options(harness_link PRIVATE ${MRD_WARNINGS})
target_link_libraries(harness_link PUBLIC mrd_base meridian_static)

# Linking this replaces the clock of a test program: see the head of the file.
add_library(virtual_time OBJECT virtual_time.c)
target_compile_options(virtual_time PRIVATE ${MRD_WARNINGS} -Wno-missing-prototypes -fno-sanitize=all)
foreach(call clock_gettime clock_nanosleep nanosleep syscall pthread_create pthread_join
    pthread_cond_wait pthread_cond_timedwait pthread_cond_signal pthread_cond_broadcast)
  target_link_options(virtual_time INTERFACE LINKER:--wrap=${call})
endforeach()

# Damages a stopped node's rows in a way that no checksum notices.
add_executable(alter_rows alter_rows.c)
target_compile_options(alter_rows PRIVATE ${MRD_WARNINGS})
target_link_libraries(alter_rows PRIVATE mrd_storage)

# Searches the files of a store, compressed pages included.
add_executable(find_text find_text.c)
target_compile_options(find_text PRIVATE ${MRD_WARNINGS})
target_link_libraries(find_text PRIVATE ${ZSTD_LIB} ${LZ4_LIB})

# Reads through a client cache, or writes, and records a history.
add_executable(cache_client cache_client.c)
target_compile_options(cache_client PRIVATE ${MRD_WARNINGS})
target_link_libraries(cache_client PRIVATE mrd_base meridian_static)

# Cancels the misses of a client cache.
add_executable(cache_cancel cache_cancel.c)
target_compile_options(cache_cancel PRIVATE ${MRD_WARNINGS})
target_link_libraries(cache_cancel PRIVATE mrd_base meridian_static)

# Freezes the node of a client cache or a watch.
add_executable(frozen_node frozen_node.c)
target_compile_options(frozen_node PRIVATE ${MRD_WARNINGS})
target_link_libraries(frozen_node PRIVATE mrd_base meridian_static)

# Sends statements with a trace context.
add_executable(trace_client trace_client.c)
target_compile_options(trace_client PRIVATE ${MRD_WARNINGS})
target_link_libraries(trace_client PRIVATE meridian_static)

# Calls the driver's pool for tests/cluster/clients/pool.test.
add_executable(pool_client pool_client.c)
target_compile_options(pool_client PRIVATE ${MRD_WARNINGS})
target_link_libraries(pool_client PRIVATE meridian_static)
