# Campaigns against real clusters: kills, power loss, paused leaders, contended rows.
find_path(LIBPQ_INCLUDE libpq-fe.h PATHS /usr/include/postgresql REQUIRED)
find_library(LIBPQ_LIB pq REQUIRED)

add_executable(chaos_load load.c)
target_compile_options(chaos_load PRIVATE ${MRD_WARNINGS})
target_include_directories(chaos_load SYSTEM PRIVATE ${LIBPQ_INCLUDE})
target_link_libraries(chaos_load PRIVATE mrd_base ${LIBPQ_LIB} Threads::Threads)

add_executable(chaos_restart restart.c)
target_compile_options(chaos_restart PRIVATE ${MRD_WARNINGS})
target_link_libraries(chaos_restart PRIVATE mrd_base meridian_static Threads::Threads)

add_executable(chaos_index index.c)
target_compile_options(chaos_index PRIVATE ${MRD_WARNINGS})
target_link_libraries(chaos_index PRIVATE harness_link Threads::Threads)

add_executable(chaos_schema schema.c)
target_compile_options(chaos_schema PRIVATE ${MRD_WARNINGS})
target_link_libraries(chaos_schema PRIVATE harness_link Threads::Threads)

add_executable(chaos_workload workload.c workload_kinds.c)
target_compile_options(chaos_workload PRIVATE ${MRD_WARNINGS} -Wno-cast-qual)
target_link_libraries(chaos_workload PRIVATE harness_link Threads::Threads)
mrd_release_only(chaos_load chaos_restart chaos_index chaos_schema chaos_workload)

# A few rounds of each campaign; README.md has the long runs.
function(chaos_test name)
  add_test(NAME chaos.${name} COMMAND tclsh ${ARGN} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(chaos.${name} PROPERTIES TIMEOUT 300 LABELS chaos
    RESOURCE_LOCK campaign DEPENDS "${MRD_TESTS_BEFORE}" COST 1000
    ENVIRONMENT "BIN=${CMAKE_BINARY_DIR}/tools;CHAOS_BIN=${CMAKE_CURRENT_BINARY_DIR};FAULT_BIN=${CMAKE_BINARY_DIR}/tests/fault")
endfunction()

if(NOT MRD_SANITIZE)
  chaos_test(kill kill.tcl 4 8 1)
  chaos_test(restart restart.tcl 5 8)
  chaos_test(restart_kill restart.tcl 2 8 kill)
  chaos_test(workloads workloads.tcl 4 1 3 "kill stop" all 2)
  chaos_test(repeatable_read workloads.tcl 4 2 3 kill "append bank set fork skew register" 2)
  chaos_test(read_committed workloads.tcl 4 3 3 kill "append set fork skew" 2)
  set_property(TEST chaos.repeatable_read APPEND PROPERTY ENVIRONMENT "ISOLATION=repeatable read")
  set_property(TEST chaos.read_committed APPEND PROPERTY ENVIRONMENT "ISOLATION=read committed")
  chaos_test(cascades workloads.tcl 2 4 3 lead "bank register")
  set_property(TEST chaos.cascades APPEND PROPERTY ENVIRONMENT "CASCADES=1")
  chaos_test(workloads.far workloads.tcl 30 5 3 calm)
  set_property(TEST chaos.workloads.far APPEND PROPERTY ENVIRONMENT "${MRD_FAR_ENV}")
  chaos_test(index index.tcl 15)
  chaos_test(index_upset index.tcl 20 upset)
  chaos_test(schema schema.tcl 12000 "calm:column calm:index calm:foreign kill:type")
  chaos_test(faults faults.tcl 1 8 1 cut_out loss kernel bad_disk full_disk)
  chaos_test(members members.tcl 1 8 1 3000)
  chaos_test(reshape reshape.tcl 5 1)
  chaos_test(power power.tcl 3 8 1)
  chaos_test(power_nosync power.tcl 5 8 1 nosync)
endif()
