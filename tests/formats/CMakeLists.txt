# Each directory with fixtures becomes the test formats.RELEASE.
file(GLOB fixtures CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */killed.tar.xz)
foreach(fixture ${fixtures})
  get_filename_component(release ${fixture} DIRECTORY)
  add_test(NAME formats.${release} COMMAND ${TCLSH} ${PROJECT_SOURCE_DIR}/tests/harness/run.tcl
    ${CMAKE_CURRENT_SOURCE_DIR}/open.test)
  set_tests_properties(formats.${release} PROPERTIES TIMEOUT 300 LABELS "tcl;compat"
    ENVIRONMENT "${MRD_TEST_ENV};BIN=${CMAKE_BINARY_DIR}/tools;RELEASE=${release}")
endforeach()

if(NOT MRD_SANITIZE)
  find_program(FORMATS_PYTHON NAMES python3 REQUIRED)
  add_test(NAME formats.gates COMMAND ${FORMATS_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/gates.py)
  set_tests_properties(formats.gates PROPERTIES TIMEOUT 60 LABELS compat)
endif()
