# libmeridian: the C driver. It stands on libpq alone and links nothing of the server.
find_library(PQ_LIB pq REQUIRED)
find_path(PQ_INCLUDE libpq-fe.h PATH_SUFFIXES postgresql REQUIRED)
include(GNUInstallDirs)

add_library(meridian_objects OBJECT
  compat.c connect.c copy.c nearest.c rows.c session_state.c stmt.c trace.c transaction.c value.c)
target_sources(meridian_objects PRIVATE
  host_order.c lost_answer.c notification.c watch.c watch_link.c watch_message.c watch_sql.c)
target_sources(meridian_objects PRIVATE
  answer_wait.c cache.c cache_conn.c cache_holders.c cache_listener.c cache_table.c stored_rows.c)
target_sources(meridian_objects PRIVATE
  backlog.c pipeline.c pool.c pool_batch.c pool_conn.c pool_node.c pool_queue.c route_map.c)
target_compile_options(meridian_objects PRIVATE ${MRD_WARNINGS} -Wno-cast-qual)
target_include_directories(meridian_objects PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_include_directories(meridian_objects PRIVATE ${CMAKE_SOURCE_DIR}) # the protocol headers
target_include_directories(meridian_objects SYSTEM PRIVATE ${PQ_INCLUDE})

add_library(meridian_static STATIC $<TARGET_OBJECTS:meridian_objects>)
set_target_properties(meridian_static PROPERTIES OUTPUT_NAME meridian)
add_library(meridian_shared SHARED $<TARGET_OBJECTS:meridian_objects>)
set_target_properties(meridian_shared PROPERTIES OUTPUT_NAME meridian VERSION ${PROJECT_VERSION} SOVERSION 0)
set(symbols ${CMAKE_CURRENT_SOURCE_DIR}/libmeridian.map)
target_link_options(meridian_shared PRIVATE
  LINKER:--version-script=${symbols} LINKER:--no-undefined-version)
set_target_properties(meridian_shared PROPERTIES LINK_DEPENDS ${symbols})
foreach(lib meridian_static meridian_shared)
  target_include_directories(${lib} PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(${lib} PUBLIC ${PQ_LIB} Threads::Threads)
endforeach()

# The example as a user would build it: the header and the library that pkg-config names.
add_executable(meridian_example example.c)
target_compile_options(meridian_example PRIVATE ${MRD_WARNINGS})
target_link_libraries(meridian_example PRIVATE meridian_shared)
add_executable(meridian_listing example_listing.c)
target_compile_options(meridian_listing PRIVATE ${MRD_WARNINGS})
target_link_libraries(meridian_listing PRIVATE meridian_shared)

# The file finds its prefix from its own place, because "cmake --install --prefix" can change it.
file(RELATIVE_PATH MRD_PC_TO_PREFIX ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_PREFIX})
file(RELATIVE_PATH MRD_PC_LIBDIR ${CMAKE_INSTALL_PREFIX} ${CMAKE_INSTALL_FULL_LIBDIR})
file(RELATIVE_PATH MRD_PC_INCLUDEDIR ${CMAKE_INSTALL_PREFIX} ${CMAKE_INSTALL_FULL_INCLUDEDIR})
string(REGEX REPLACE "/$" "" MRD_PC_TO_PREFIX ${MRD_PC_TO_PREFIX})
configure_file(meridian.pc.in ${CMAKE_CURRENT_BINARY_DIR}/meridian.pc @ONLY)
install(TARGETS meridian_static meridian_shared COMPONENT driver
        LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR})
install(FILES meridian.h COMPONENT driver DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/meridian.pc COMPONENT driver
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
