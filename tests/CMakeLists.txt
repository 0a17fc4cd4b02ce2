# Unit tests: tests/unit/<floor>/test_<module>.c becomes the test unit.<floor>.<module>, linked with
# that floor and nothing above it. What the tests of a floor share stands beside them in other .c files.
# Other kinds of test have a directory with a CMakeLists.txt.
find_library(CMOCKA_LIB cmocka REQUIRED)
find_program(TCLSH NAMES tclsh8.6 tclsh REQUIRED)

# There are 150 programs to link here, and lld takes a third of the time.
find_program(MRD_LLD ld.lld)
if(MRD_LLD)
  add_link_options(-fuse-ld=lld)
endif()

# Libraries that are not instrumented, and what they make TSan believe: tsan.supp says why for each.
set(MRD_TEST_ENV "TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/tsan.supp")

# Programs that no test of a sanitizer build runs: such a build makes them when they are asked for by name.
function(mrd_release_only)
  if(MRD_SANITIZE)
    set_target_properties(${ARGN} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
endfunction()

# Unit tests in which one thread of ours does everything (in those of sql, beside the clock's): there is nothing to find in them for TSan, and much
# to compile and to run. A test that makes threads itself runs there whatever stands here.
set(one_thread base/base base/keycodec base/lineage base/scram
  timesvc/tt_bound timesvc/tt_bound_world timesvc/tt_clockbound timesvc/tt_source timesvc/tt_suspect
  storage/ask storage/horizons storage/intents storage/lag storage/mvcc storage/mvcc_dead storage/mvcc_export storage/paxos storage/paxos_change storage/paxos_lend
  storage/apply_round storage/mvcc_week
  storage/paxos_notify storage/paxos_one storage/plog storage/record storage/sizing storage/snapshot storage/support storage/timers
  txn/keytree txn/load txn/lock txn/proof txn/readset txn/tsalloc txn/wants txn/wbuf
  recovery/backup_damage recovery/backup_folder recovery/backup_reader
  placement/drill placement/follow placement/gray placement/plan placement/policy
  placement/predict placement/survive placement/topology placement/view)
function(mrd_is_for_tsan out floor module source)
  file(STRINGS ${source} made REGEX "pthread_create")
  if(made OR NOT (floor STREQUAL "sql" OR "${floor}/${module}" IN_LIST one_thread))
    set(${out} ON PARENT_SCOPE)
  else()
    set(${out} OFF PARENT_SCOPE)
  endif()
endfunction()

# A test intercepts the calls of a function NAME by defining __wrap_NAME.
function(mrd_link_wrappers target source)
  file(STRINGS ${source} wrappers REGEX "^[a-z].* __wrap_[a-z_]+\\(")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source})
  foreach(wrapper ${wrappers})
    string(REGEX MATCH "__wrap_([a-z_]+)" unused "${wrapper}")
    target_link_options(${target} PRIVATE LINKER:--wrap=${CMAKE_MATCH_1})
  endforeach()
endfunction()

# Optimizing the unit tests' own code would take much longer than it saves when they run.
set(unit_options -Og -g1 -Wno-format-truncation)

foreach(floor base timesvc storage txn placement recovery sql)
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/${floor}/test_*.c)
  file(GLOB shared CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/${floor}/*.c)
  list(REMOVE_ITEM shared ${sources} "")
  set(support)
  if(shared)
    set(support unit_support_${floor})
    add_library(${support} STATIC ${shared})
    target_compile_options(${support} PRIVATE ${MRD_WARNINGS})
    target_link_libraries(${support} PUBLIC mrd_${floor})
    if(floor STREQUAL "sql")
      # memspace.c replaces txn/txn.h. Backup code that these tests never run links the real layer too.
      target_link_options(${support} INTERFACE LINKER:--allow-multiple-definition)
    endif()
  endif()
  foreach(source ${sources})
    get_filename_component(module ${source} NAME_WE)
    string(REPLACE "test_" "" module ${module})
    if(MRD_SANITIZE STREQUAL "thread")
      mrd_is_for_tsan(wanted ${floor} ${module} ${source})
      if(NOT wanted)
        continue()
      endif()
    endif()
    set(target unit_${floor}_${module})
    add_executable(${target} ${source})
    target_compile_options(${target} PRIVATE ${MRD_WARNINGS} -Wno-cast-qual -Wno-missing-prototypes)
    if(NOT MRD_SANITIZE)
      target_compile_options(${target} PRIVATE ${unit_options})
    endif()
    target_link_libraries(${target} PRIVATE ${support} mrd_${floor} ${CMOCKA_LIB})
    # Nodes in one process, on the memory engine and network, do not wait in real time.
    file(STRINGS ${source} has_world REGEX "#include .*txn_(world|fixture).h")
    if(has_world)
      target_link_libraries(${target} PRIVATE virtual_time)
    endif()
    mrd_link_wrappers(${target} ${source})
    add_test(NAME unit.${floor}.${module} COMMAND ${target})
    # A failure is told at once: cmocka would first run the teardown, which may crash on what the case has left open.
    set_tests_properties(unit.${floor}.${module} PROPERTIES TIMEOUT 300 LABELS unit
      ENVIRONMENT "${MRD_TEST_ENV};CMOCKA_TEST_ABORT=1")
  endforeach()
endforeach()

# Tests through the driver and the command line: cluster/*/NAME.test becomes the test tcl.NAME.
file(GLOB files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/cluster/*/*.test)
foreach(file ${files})
  get_filename_component(name ${file} NAME_WE)
  set(tcl_file_${name} ${file})
  # These measure, need programs of the release build, or package it.
  if(MRD_SANITIZE AND name MATCHES "^(bench|gray|package|random_sql)$")
    continue()
  endif()
  add_test(NAME tcl.${name} COMMAND ${TCLSH} ${CMAKE_CURRENT_SOURCE_DIR}/harness/run.tcl ${file})
  set(env "${MRD_TEST_ENV}")
  if(MRD_SANITIZE)
    list(APPEND env "MRD_SANITIZED=1")
  endif()
  set_tests_properties(tcl.${name} PROPERTIES TIMEOUT 600 LABELS "tcl"
    ENVIRONMENT "${env};BIN=${CMAKE_BINARY_DIR}/tools;TCLLIBPATH=${CMAKE_BINARY_DIR}/tools/tcl")
endforeach()
if(NOT MRD_SANITIZE)
  add_test(NAME tcl.residency_short COMMAND ${TCLSH} ${CMAKE_CURRENT_SOURCE_DIR}/harness/run.tcl
    ${tcl_file_residency} -match "residency-1.0* residency-1.1 residency-1.2 residency-1.3")
  set_tests_properties(tcl.residency_short PROPERTIES TIMEOUT 600 LABELS "tcl"
    ENVIRONMENT "BIN=${CMAKE_BINARY_DIR}/tools")
  set_tests_properties(tcl.gray tcl.random_sql tcl.bench PROPERTIES COST 100)
endif()
# With distant nodes and a pool of idle connections.
set(MRD_FAR_ENV "ROUND_TRIP_MS=300;IDLE_POOL=10;TCLLIBPATH=${CMAKE_BINARY_DIR}/tools/tcl")
if(NOT MRD_SANITIZE)
  foreach(name sql constraints objects bystanders)
    add_test(NAME tcl.${name}.far COMMAND ${TCLSH} ${CMAKE_CURRENT_SOURCE_DIR}/harness/run.tcl
      ${tcl_file_${name}})
    set_tests_properties(tcl.${name}.far PROPERTIES TIMEOUT 2400 LABELS "tcl" COST 100
      ENVIRONMENT "${MRD_FAR_ENV};BIN=${CMAKE_BINARY_DIR}/tools")
  endforeach()
endif()
# The comparison with PostgreSQL once more, with all that can be delegated sent to another node.
if(NOT MRD_SANITIZE)
  add_test(NAME tcl.lockstep.delegated COMMAND ${TCLSH} ${CMAKE_CURRENT_SOURCE_DIR}/harness/run.tcl
    ${tcl_file_lockstep})
  set(delegated "DELEGATION=forced;SPARE_GATEWAY=1;BIN=${CMAKE_BINARY_DIR}/tools")
  set_tests_properties(tcl.lockstep.delegated PROPERTIES TIMEOUT 600 LABELS "tcl"
    ENVIRONMENT "${delegated};TCLLIBPATH=${CMAKE_BINARY_DIR}/tools/tcl")
endif()
# The tests of flipped bits, full disks and spilling once more, on encrypted stores.
if(NOT MRD_SANITIZE)
  add_test(NAME encrypted.damage COMMAND unit_storage_engine_wt_damage)
  foreach(name disk free_disk memory)
    add_test(NAME encrypted.${name} COMMAND ${TCLSH} ${CMAKE_CURRENT_SOURCE_DIR}/harness/run.tcl
      ${tcl_file_${name}})
  endforeach()
  set_tests_properties(encrypted.damage encrypted.disk encrypted.free_disk encrypted.memory
    PROPERTIES TIMEOUT 600 LABELS encrypted
    ENVIRONMENT "ENCRYPTED=1;BIN=${CMAKE_BINARY_DIR}/tools;TCLLIBPATH=${CMAKE_BINARY_DIR}/tools/tcl")
endif()
set_tests_properties(tcl.jobs tcl.residency tcl.meridian tcl.clients tcl.large
  PROPERTIES COST 100) # the longest begin first
# Debian has no MySQL, so this test counts as skipped without one.
set_tests_properties(tcl.import_follow_mysql PROPERTIES SKIP_RETURN_CODE 77)
set_tests_properties(tcl.stopped_consumers tcl.incident PROPERTIES TIMEOUT 1800 COST 100)

file(GLOB test_dirs CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
list(PREPEND test_dirs ${CMAKE_CURRENT_SOURCE_DIR}/store/CMakeLists.txt) # mutants links it again
list(REMOVE_DUPLICATES test_dirs)
foreach(file ${test_dirs})
  get_filename_component(dir ${file} DIRECTORY)
  # The simulated worlds have one thread: there is nothing to find in them for TSan, and much to compile.
  if(MRD_SANITIZE STREQUAL "thread" AND dir MATCHES "/(sim|members|placement)$")
    continue()
  endif()
  add_subdirectory(${dir})
endforeach()
