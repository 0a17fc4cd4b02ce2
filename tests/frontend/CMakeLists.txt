# The PostgreSQL frontend against a backend made for the test: protocol, errors, limits, broken clients.
find_library(PQ_LIB pq REQUIRED)
find_path(PQ_INCLUDE libpq-fe.h PATH_SUFFIXES postgresql REQUIRED)

foreach(module frontend reply park copy auth login options sql_memory cache_size)
  add_executable(unit_tools_${module} test_${module}.c)
  target_compile_options(unit_tools_${module} PRIVATE ${MRD_WARNINGS} -Wno-cast-qual -Wno-missing-prototypes)
  target_include_directories(unit_tools_${module} SYSTEM PRIVATE ${PQ_INCLUDE})
  target_link_libraries(unit_tools_${module} PRIVATE mrd_frontend ${PQ_LIB} ${CMOCKA_LIB})
  add_test(NAME unit.tools.${module} COMMAND unit_tools_${module})
  set_tests_properties(unit.tools.${module} PROPERTIES TIMEOUT 120 LABELS unit)
endforeach()
target_sources(unit_tools_frontend PRIVATE fake_backend.c)
target_sources(unit_tools_reply PRIVATE fake_backend.c ${CMAKE_SOURCE_DIR}/tools/meridian/cert.c)
target_sources(unit_tools_park PRIVATE fake_backend.c ${CMAKE_SOURCE_DIR}/tools/meridian/cert.c)
target_sources(unit_tools_copy PRIVATE fake_backend.c)
target_sources(unit_tools_auth PRIVATE fake_backend.c ${CMAKE_SOURCE_DIR}/tools/meridian/cert.c)
target_sources(unit_tools_options PRIVATE ${CMAKE_SOURCE_DIR}/tools/meridiand/options.c
  ${CMAKE_SOURCE_DIR}/tools/meridiand/options_check.c
  ${CMAKE_SOURCE_DIR}/tools/meridiand/options_embedded.c
  ${CMAKE_SOURCE_DIR}/tools/meridiand/options_file.c
  ${CMAKE_SOURCE_DIR}/tools/meridiand/config_file.c
  ${CMAKE_SOURCE_DIR}/tools/meridiand/net_fault.c)
target_sources(unit_tools_sql_memory PRIVATE ${CMAKE_SOURCE_DIR}/tools/meridiand/sql_memory.c)
target_sources(unit_tools_cache_size PRIVATE ${CMAKE_SOURCE_DIR}/tools/meridiand/cache_size.c
  ${CMAKE_SOURCE_DIR}/tools/meridiand/sql_memory.c)
