# A disk that forgets what was not synced. The shim interposes the very calls that sanitizers do.
if(MRD_SANITIZE)
  return()
endif()

add_library(powerloss SHARED powerloss.c)
target_compile_options(powerloss PRIVATE ${MRD_WARNINGS} -U_FORTIFY_SOURCE)
target_link_libraries(powerloss PRIVATE Threads::Threads)

add_executable(powerloss-rollback rollback.c)
target_compile_options(powerloss-rollback PRIVATE ${MRD_WARNINGS})
target_link_libraries(powerloss-rollback PRIVATE mrd_base)

add_executable(test_powerloss test_powerloss.c)
target_compile_options(test_powerloss PRIVATE ${MRD_WARNINGS} -Wno-missing-prototypes)
target_compile_definitions(test_powerloss PRIVATE
  SHIM="$<TARGET_FILE:powerloss>" ROLLBACK="$<TARGET_FILE:powerloss-rollback>")
target_link_libraries(test_powerloss PRIVATE mrd_storage ${CMOCKA_LIB})
add_dependencies(test_powerloss powerloss powerloss-rollback)
add_test(NAME fault.powerloss COMMAND test_powerloss)
set_tests_properties(fault.powerloss PROPERTIES TIMEOUT 120 LABELS fault)
add_test(NAME encrypted.powerloss COMMAND test_powerloss)
set_tests_properties(encrypted.powerloss PROPERTIES TIMEOUT 120 LABELS encrypted
  ENVIRONMENT ENCRYPTED=1)

add_library(slowdisk SHARED slowdisk.c)
target_compile_options(slowdisk PRIVATE ${MRD_WARNINGS} -U_FORTIFY_SOURCE -Wno-missing-prototypes)
