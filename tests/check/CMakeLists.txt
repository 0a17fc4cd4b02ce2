# Checkers of recorded histories: a program, and the library that its tests use.
file(GLOB check CONFIGURE_DEPENDS *.c)
list(FILTER check EXCLUDE REGEX "/(main|example|test_.*)\\.c$")
add_library(check_lib STATIC ${check})
target_compile_options(check_lib PRIVATE ${MRD_WARNINGS})
target_link_libraries(check_lib PUBLIC mrd_base)
if(MRD_SANITIZE STREQUAL "thread") # they have one
  return()
endif()

add_executable(meridian-check main.c)
target_compile_options(meridian-check PRIVATE ${MRD_WARNINGS})
target_link_libraries(meridian-check PRIVATE check_lib)

add_executable(test_check test_check.c example.c)
target_compile_options(test_check PRIVATE ${MRD_WARNINGS} -Wno-cast-qual -Wno-missing-prototypes)
target_link_libraries(test_check PRIVATE check_lib ${CMOCKA_LIB})
add_test(NAME check.histories COMMAND test_check)
set_tests_properties(check.histories PROPERTIES TIMEOUT 120 LABELS unit)

add_executable(test_orders test_orders.c)
target_compile_options(test_orders PRIVATE ${MRD_WARNINGS})
target_link_libraries(test_orders PRIVATE check_lib)
add_test(NAME check.orders COMMAND test_orders)
set_tests_properties(check.orders PROPERTIES TIMEOUT 120 LABELS unit)

add_executable(test_commits test_commits.c)
target_compile_options(test_commits PRIVATE ${MRD_WARNINGS} -Wno-cast-qual -Wno-missing-prototypes)
target_link_libraries(test_commits PRIVATE check_lib ${CMOCKA_LIB})
add_test(NAME check.commits COMMAND test_commits)
set_tests_properties(check.commits PROPERTIES TIMEOUT 120 LABELS unit)

if(NOT MRD_SANITIZE)
  add_test(NAME check.symbols COMMAND ${CMAKE_SOURCE_DIR}/tools/dev/check-symbols ${CMAKE_BINARY_DIR})
  set_tests_properties(check.symbols PROPERTIES TIMEOUT 120 LABELS unit)
endif()
