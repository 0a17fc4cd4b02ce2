# Tests of the test tools, which do not depend on the build.
if(NOT MRD_SANITIZE)
  add_test(NAME dev.tiers COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test_tiers.py)
  add_test(NAME dev.orphans COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/orphans.py)
  set_tests_properties(dev.tiers dev.orphans PROPERTIES TIMEOUT 600 LABELS dev)
endif()
