# The Helm chart. Debian has no helm and no Kubernetes, so these count as skipped without them.
if(NOT MRD_SANITIZE)
  add_test(NAME container.values COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test_values.py)
  add_test(NAME container.cluster COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test_cluster.py
    ${CMAKE_BINARY_DIR}/tools)
  set_tests_properties(container.values container.cluster
    PROPERTIES TIMEOUT 1200 LABELS container SKIP_RETURN_CODE 77)
endif()
