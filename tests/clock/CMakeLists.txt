# Clocks that lie, and real chronyd processes, under real clusters.
add_library(clock_history_lib STATIC history.c check.c record.c)
target_compile_options(clock_history_lib PRIVATE ${MRD_WARNINGS})
target_link_libraries(clock_history_lib PUBLIC mrd_timesvc harness_link Threads::Threads)

foreach(program clock_history clock_lie)
  add_executable(${program} ${program}.c)
  target_compile_options(${program} PRIVATE ${MRD_WARNINGS})
  target_link_libraries(${program} PRIVATE clock_history_lib)
endforeach()

add_executable(chrony_same chrony_same.c)
target_compile_options(chrony_same PRIVATE ${MRD_WARNINGS} -Wno-cast-qual)
target_link_libraries(chrony_same PRIVATE mrd_timesvc)
mrd_release_only(clock_history chrony_same)

add_executable(test_clock_history test_history.c)
target_compile_options(test_clock_history PRIVATE ${MRD_WARNINGS} -Wno-cast-qual -Wno-missing-prototypes)
target_link_libraries(test_clock_history PRIVATE clock_history_lib ${CMOCKA_LIB})
add_test(NAME clock.history COMMAND test_clock_history)
set_tests_properties(clock.history PROPERTIES TIMEOUT 60 LABELS unit)

# On real processes. Those that watch how quickly something is noticed run alone; the others mostly wait for time to be
# void, and run beside whatever does not want the machine for itself.
function(clock_test name alone)
  add_test(NAME clock.${name} COMMAND ${TCLSH} ${PROJECT_SOURCE_DIR}/tests/harness/run.tcl
           ${CMAKE_CURRENT_SOURCE_DIR}/${name}.test)
  set_tests_properties(clock.${name} PROPERTIES TIMEOUT 300 RUN_SERIAL ${alone} LABELS "tcl;chaos"
    ENVIRONMENT "BIN=${CMAKE_BINARY_DIR}/tools;CLOCK_BIN=${CMAKE_CURRENT_BINARY_DIR};TCLLIBPATH=${CMAKE_BINARY_DIR}/tools/tcl")
endfunction()

if(NOT MRD_SANITIZE)
  clock_test(chrony OFF)
  clock_test(commit_wait ON)
  clock_test(faketime OFF)
  clock_test(faults ON)
  clock_test(timed OFF)
  set_tests_properties(clock.chrony clock.faketime clock.timed PROPERTIES COST 100) # the longest begin first
  add_test(NAME clock.campaign COMMAND ${TCLSH} ${CMAKE_CURRENT_SOURCE_DIR}/campaign.tcl 4 7)
  set_tests_properties(clock.campaign PROPERTIES TIMEOUT 300 RUN_SERIAL ON LABELS chaos
    ENVIRONMENT "BIN=${CMAKE_BINARY_DIR}/tools;CLOCK_BIN=${CMAKE_CURRENT_BINARY_DIR}")
endif()
