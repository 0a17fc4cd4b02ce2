# The SQL simulator. Sanitizers would have to be told about its fibers, so their builds lack it.
if(MRD_SANITIZE)
  return()
endif()

file(GLOB sources CONFIGURE_DEPENDS *.c)
add_executable(sql-sim ${sources} ${CMAKE_SOURCE_DIR}/tools/meridiand/sql_backend.c)
target_compile_options(sql-sim PRIVATE ${MRD_WARNINGS})
target_link_libraries(sql-sim PRIVATE mutant_choose mutated_sql mutated_frontend)
set_source_files_properties(fibers.c sockets.c PROPERTIES COMPILE_OPTIONS -Wno-missing-prototypes)
foreach(source cpu_load.c failed_reads.c fibers.c session_seed.c sockets.c)
  mrd_link_wrappers(sql-sim ${CMAKE_CURRENT_SOURCE_DIR}/${source})
endforeach()

add_test(NAME sqlsim.seeds COMMAND sql-sim --seeds 1..20)
# A seed is the same history in another process, after other seeds, and with a trace.
add_test(NAME sqlsim.replay COMMAND sh -c
  [[test "$("$0" --seeds 1..2 | tail -n 1)" = "$("$0" --seeds 2 --trace 2>/dev/null)"]]
  $<TARGET_FILE:sql-sim>)
add_test(NAME sqlsim.more_seeds COMMAND sql-sim --seeds 21..120)
add_test(NAME sqlsim.batches COMMAND sql-sim --world batches --seeds 1..60)
add_test(NAME sqlsim.batches.replay COMMAND sh -c
  [[test "$("$0" "$@" 1..2 | tail -n 1)" = "$("$0" "$@" 2 --trace 2>/dev/null)"]]
  $<TARGET_FILE:sql-sim> --world batches --seeds)
add_test(NAME sqlsim.batches.more_seeds COMMAND sql-sim --world batches --seeds 61..500)
# The program limits the CPU time of each run, so these limits need not be near.
set_tests_properties(sqlsim.seeds sqlsim.replay sqlsim.batches sqlsim.batches.replay
  PROPERTIES TIMEOUT 1800 LABELS sim)
set_tests_properties(sqlsim.more_seeds sqlsim.batches.more_seeds
  PROPERTIES TIMEOUT 10800 LABELS sim COST 800)
