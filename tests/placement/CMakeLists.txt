# Planner and driver under faults: what decides, compiled once more with its mutants.
file(GLOB placement CONFIGURE_DEPENDS *.c ${CMAKE_SOURCE_DIR}/placement/core/*.c)
list(FILTER placement EXCLUDE REGEX "/(plan_bench|cluster_model).c$")
add_executable(placement-sim ${placement} ${CMAKE_SOURCE_DIR}/placement/driver_moves.c
  ${CMAKE_SOURCE_DIR}/storage/group/members.c ${CMAKE_SOURCE_DIR}/storage/paxos/config.c)
target_compile_options(placement-sim PRIVATE ${MRD_WARNINGS})
target_link_libraries(placement-sim PRIVATE mutant_choose mrd_base m)

if(MRD_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL "Debug")
  set(PLACEMENT_SEEDS 1..20)
else()
  set(PLACEMENT_SEEDS 1..300)
endif()
add_test(NAME placement.seeds COMMAND nice -n 19 $<TARGET_FILE:placement-sim> --seeds ${PLACEMENT_SEEDS})
set_tests_properties(placement.seeds PROPERTIES TIMEOUT 900 LABELS sim)

# How long the planner takes for a large cluster. No test runs it.
add_executable(placement-bench plan_bench.c)
target_compile_options(placement-bench PRIVATE ${MRD_WARNINGS})
target_link_libraries(placement-bench PRIVATE mrd_placement_core)
mrd_release_only(placement-bench)

# Peers of a node and the time of a repair in a large cluster. No test runs it.
add_executable(placement-model cluster_model.c)
target_compile_options(placement-model PRIVATE ${MRD_WARNINGS})
target_link_libraries(placement-model PRIVATE mrd_placement_core)
mrd_release_only(placement-model)
