# What released programs depend on. The old programs and builds have no sanitizers.
if(MRD_SANITIZE)
  return()
endif()

find_program(COMPAT_PYTHON NAMES python3 REQUIRED)
target_compile_options(meridian_objects PRIVATE -g2) # abidw reads the types
foreach(name driver interface)
  add_test(NAME compat.${name} COMMAND ${COMPAT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py
    ${CMAKE_BINARY_DIR}/tools)
  set_tests_properties(compat.${name} PROPERTIES TIMEOUT 300 LABELS compat)
endforeach()

foreach(name old_clients old_server rolling rolling_short)
  add_test(NAME compat.${name} COMMAND ${TCLSH} ${PROJECT_SOURCE_DIR}/tests/harness/run.tcl
    ${CMAKE_CURRENT_SOURCE_DIR}/${name}.test)
  set_tests_properties(compat.${name} PROPERTIES TIMEOUT 300 LABELS "tcl;compat"
    ENVIRONMENT "BIN=${CMAKE_BINARY_DIR}/tools;TCLLIBPATH=${CMAKE_BINARY_DIR}/tools/tcl")
endforeach()
# These may have to build a release first.
set_tests_properties(compat.old_server compat.rolling compat.rolling_short PROPERTIES TIMEOUT 1800)
set_tests_properties(compat.rolling PROPERTIES RUN_SERIAL ON)
