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

foreach(name powerloss rewrite)
  add_executable(test_${name} test_${name}.c)
  target_compile_options(test_${name} PRIVATE ${MRD_WARNINGS} -Wno-missing-prototypes)
  target_link_libraries(test_${name} PRIVATE mrd_storage ${CMOCKA_LIB})
  add_dependencies(test_${name} powerloss powerloss-rollback)
endforeach()
add_test(NAME fault.rewrite COMMAND test_rewrite)
set_tests_properties(fault.rewrite PROPERTIES TIMEOUT 600 LABELS fault)
add_test(NAME fault.powerloss COMMAND test_powerloss)
set_tests_properties(fault.powerloss PROPERTIES TIMEOUT 120 LABELS fault)
add_test(NAME encrypted.powerloss COMMAND test_powerloss)
set_tests_properties(encrypted.powerloss PROPERTIES TIMEOUT 120 LABELS encrypted
  ENVIRONMENT ENCRYPTED=1)

add_library(slowdisk SHARED slowdisk.c)
target_compile_options(slowdisk PRIVATE ${MRD_WARNINGS} -U_FORTIFY_SOURCE -Wno-missing-prototypes)
