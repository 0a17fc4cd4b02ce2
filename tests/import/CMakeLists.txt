add_executable(unit_import_postgres test_postgres.c)
target_compile_options(unit_import_postgres PRIVATE ${MRD_WARNINGS})
target_link_libraries(unit_import_postgres PRIVATE mrd_import ${CMOCKA_LIB})
add_test(NAME unit.import.postgres COMMAND unit_import_postgres)
set_tests_properties(unit.import.postgres PROPERTIES TIMEOUT 300 LABELS unit
  ENVIRONMENT "${MRD_TEST_ENV}")

add_executable(unit_import_binlog test_binlog.c)
target_compile_options(unit_import_binlog PRIVATE ${MRD_WARNINGS})
target_link_libraries(unit_import_binlog PRIVATE mrd_import ${CMOCKA_LIB})
add_test(NAME unit.import.binlog COMMAND unit_import_binlog)
set_tests_properties(unit.import.binlog PROPERTIES TIMEOUT 300 LABELS unit
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  ENVIRONMENT "${MRD_TEST_ENV}")
