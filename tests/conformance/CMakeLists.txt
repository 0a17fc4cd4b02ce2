# SQL that others wrote. The suites and their runner are not part of this repository: they are looked for in
# MRD_CONFORMANCE (default: shared/conformance beside the checkout); without them these tests are skipped.
set(MRD_CONFORMANCE ${CMAKE_SOURCE_DIR}/../shared/conformance CACHE PATH "folder with slt.c and given/")

if(EXISTS ${MRD_CONFORMANCE}/slt.c AND NOT MRD_SANITIZE)
  find_path(LIBPQ_INCLUDE libpq-fe.h PATHS /usr/include/postgresql REQUIRED)
  find_library(LIBPQ_LIB pq REQUIRED)
  add_executable(slt ${MRD_CONFORMANCE}/slt.c)
  target_compile_options(slt PRIVATE -w)
  target_include_directories(slt SYSTEM PRIVATE ${LIBPQ_INCLUDE})
  target_link_libraries(slt PRIVATE ${LIBPQ_LIB} m Threads::Threads)
  foreach(name select1 select1_tablets)
    add_test(NAME conformance.${name}
      COMMAND tclsh ${CMAKE_CURRENT_SOURCE_DIR}/slt.tcl $<TARGET_FILE:slt> ${MRD_CONFORMANCE}/given/sqllogictest
              select1.test)
    set_tests_properties(conformance.${name} PROPERTIES TIMEOUT 300
      ENVIRONMENT "BIN=${CMAKE_BINARY_DIR}/tools")
  endforeach()
  set_property(TEST conformance.select1_tablets APPEND PROPERTY ENVIRONMENT "TABLETS=8")
  add_test(NAME conformance.regress COMMAND ${TCLSH} ${PROJECT_SOURCE_DIR}/tests/harness/run.tcl
    ${CMAKE_CURRENT_SOURCE_DIR}/regress.test)
  set_tests_properties(conformance.regress PROPERTIES TIMEOUT 900 COST 100
    ENVIRONMENT "BIN=${CMAKE_BINARY_DIR}/tools;RECORDS=${MRD_CONFORMANCE}/given/pgregress")
elseif(NOT MRD_SANITIZE)
  foreach(name select1 regress)
    add_test(NAME conformance.${name} COMMAND echo "++++ all SKIPPED: the suites in ${MRD_CONFORMANCE}")
    set_tests_properties(conformance.${name} PROPERTIES SKIP_REGULAR_EXPRESSION SKIPPED)
  endforeach()
endif()
