# Groups that change their members while everything goes wrong: the core alone, with the deliberate bugs compiled in.
file(GLOB members CONFIGURE_DEPENDS *.c)
add_executable(members-sim ${members})
target_compile_options(members-sim PRIVATE ${MRD_WARNINGS})
target_link_libraries(members-sim PRIVATE mrd_mutable)

if(MRD_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL "Debug")
  set(MEMBERS_SEEDS 1..100)
else()
  set(MEMBERS_SEEDS 1..1000)
endif()
add_test(NAME members.seeds COMMAND nice -n 19 $<TARGET_FILE:members-sim> --seeds ${MEMBERS_SEEDS})
if(NOT MRD_SANITIZE) # a deliberate bug is found or not, whatever watches
  add_test(NAME members.mutants COMMAND nice -n 19 $<TARGET_FILE:members-sim> --mutants --seeds 1..2000)
  set_tests_properties(members.mutants PROPERTIES TIMEOUT 900 LABELS sim)
endif()
set_tests_properties(members.seeds PROPERTIES TIMEOUT 900 LABELS sim)
