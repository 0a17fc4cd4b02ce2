# The manual: its form, its generated reference and its examples.
find_program(DOCS_PYTHON NAMES python3 REQUIRED)
set(docs_python ${DOCS_PYTHON} -B)

# These tests check text, so the sanitizer builds would add nothing.
if(NOT MRD_SANITIZE)
  add_test(NAME docs.links COMMAND ${docs_python} ${CMAKE_CURRENT_SOURCE_DIR}/check_pages.py)
  add_test(NAME docs.checkers COMMAND ${docs_python} ${CMAKE_CURRENT_SOURCE_DIR}/test_checkers.py)
  add_test(NAME docs.reference COMMAND ${docs_python} ${CMAKE_SOURCE_DIR}/tools/dev/gen-reference
    --check ${CMAKE_BINARY_DIR})
  foreach(suite quickstart embedded sql operations backup disaster lost-majority)
    add_test(NAME docs.${suite} COMMAND ${docs_python} ${CMAKE_CURRENT_SOURCE_DIR}/run_examples.py
      ${CMAKE_BINARY_DIR} ${suite})
  endforeach()
  get_property(docs_tests DIRECTORY PROPERTY TESTS)
  set_tests_properties(${docs_tests} PROPERTIES TIMEOUT 600 LABELS docs)
endif()
