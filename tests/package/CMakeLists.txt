if(MRD_HARDENING)
  add_test(NAME package.hardening COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/hardening.py
    ${CMAKE_BINARY_DIR}/compile_commands.json
    $<TARGET_FILE:meridiand> $<TARGET_FILE:meridian> $<TARGET_FILE:meridian_shared>)
  set_tests_properties(package.hardening PROPERTIES TIMEOUT 120 LABELS package)
endif()
