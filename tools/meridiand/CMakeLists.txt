# The server. The frontend is a library of its own: its tests give it a backend without a house behind it.
file(GLOB pgwire CONFIGURE_DEPENDS pgwire/*.c login/*.c)
add_library(mrd_frontend STATIC ${pgwire})
target_compile_options(mrd_frontend PRIVATE ${MRD_WARNINGS})
target_link_libraries(mrd_frontend PUBLIC mrd_sql)

file(GLOB_RECURSE node CONFIGURE_DEPENDS *.c)
list(FILTER node EXCLUDE REGEX "/meridiand/((pgwire|login)/[^/]*|main\\.c|memory\\.c)$")

# The console is compiled in, with its chart library and the runbooks.
find_file(DYGRAPHS_JS dygraph.min.js PATHS /usr/share/javascript/dygraphs REQUIRED)
file(GLOB console CONFIGURE_DEPENDS console/*.html console/*.css console/*.js console/*.svg)
list(APPEND console ${DYGRAPHS_JS} ${CMAKE_SOURCE_DIR}/docs/operations/alerts.md)
set(embed ${CMAKE_SOURCE_DIR}/cmake/EmbedFiles.cmake)
add_custom_command(OUTPUT console_assets.c DEPENDS ${console} ${embed} VERBATIM
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=console_assets.c "-DFILES=${console}" -P ${embed})

add_library(mrd_node STATIC ${node} console_assets.c)
target_compile_options(mrd_node PRIVATE ${MRD_WARNINGS})
find_library(MICROHTTPD_LIB microhttpd REQUIRED)
find_library(GNUTLS_LIB gnutls REQUIRED)
target_link_libraries(mrd_node PUBLIC mrd_build_info mrd_embedded mrd_frontend
  ${MICROHTTPD_LIB} ${GNUTLS_LIB})

add_executable(meridiand main.c)
target_compile_options(meridiand PRIVATE ${MRD_WARNINGS})
target_link_libraries(meridiand PRIVATE mrd_node)
if(NOT MRD_SANITIZE) # which bring their own allocators
  find_library(JEMALLOC_LIB jemalloc REQUIRED)
  target_sources(meridiand PRIVATE memory.c)
  target_link_libraries(meridiand PRIVATE ${JEMALLOC_LIB})
endif()
install(TARGETS meridiand COMPONENT programs RUNTIME DESTINATION bin)
