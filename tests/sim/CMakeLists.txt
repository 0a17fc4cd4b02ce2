# The deterministic simulator and its seeds. tests/mutants has the searches for mutants.
file(GLOB sim CONFIGURE_DEPENDS *.c)
add_executable(meridian-sim ${sim}
  ${CMAKE_SOURCE_DIR}/tools/client/cache_table.c ${CMAKE_SOURCE_DIR}/tools/client/cache_holders.c)
target_compile_options(meridian-sim PRIVATE ${MRD_WARNINGS})
target_link_libraries(meridian-sim PRIVATE mutant_choose mutated_storage mutated_txn
  mutated_placement check_lib)
mrd_link_wrappers(meridian-sim ${CMAKE_CURRENT_SOURCE_DIR}/sim_upgrade.c)

# A plain debug build and the sanitizers take several times as long per seed.
if(MRD_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL "Debug")
  set(SIM_SEEDS 1..20)
  set(SIM_MORE_SEEDS 21..50)
  set(SIM_CUT 6)
else()
  set(SIM_SEEDS 1..100)
  set(SIM_MORE_SEEDS 101..600)
  set(SIM_CUT 4)
endif()
add_test(NAME sim.seeds COMMAND nice -n 19 $<TARGET_FILE:meridian-sim> --seeds ${SIM_SEEDS})
add_test(NAME sim.more_seeds COMMAND nice -n 19 $<TARGET_FILE:meridian-sim> --seeds ${SIM_MORE_SEEDS})
add_test(NAME sim.replay COMMAND nice -n 19 $<TARGET_FILE:meridian-sim> --seed 1) # runs it twice
add_test(NAME sim.exhaust COMMAND nice -n 19 $<TARGET_FILE:meridian-sim> --exhaust --cut ${SIM_CUT})
add_test(NAME sim.exhaust.mutant COMMAND nice -n 19 $<TARGET_FILE:meridian-sim> --exhaust --cut 3
  --mutant accept_without_promise_check) # found, or it fails
# Their records alone show what is wrong with these commits.
function(sim_commits_test mutant rule)
  add_test(NAME sim.commits.${mutant} COMMAND nice -n 19 $<TARGET_FILE:meridian-sim> --only-commits --mutant ${mutant}
    --world nodes=3,cuts=2,bound_ms=40 --seeds 1..300)
  set_tests_properties(sim.commits.${mutant} PROPERTIES TIMEOUT 300 LABELS sim
    PASS_REGULAR_EXPRESSION "FAILED: record of commits: anomaly: ${rule}")
endfunction()
sim_commits_test(done_before_agreed "C3 commit wait")
sim_commits_test(timestamp_below_latest "C2 start")
sim_commits_test(timestamp_above_lease_end "C4 lease")
sim_commits_test(bounds_not_compared "C5 agreement")
set_tests_properties(sim.seeds sim.more_seeds sim.replay sim.exhaust sim.exhaust.mutant
  PROPERTIES TIMEOUT 900 LABELS sim)
