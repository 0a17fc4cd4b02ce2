# The libraries mutated_LAYER, which turn the mutants of a layer on for a program that links them,
# and one test for each line of mutants.txt.
set(list ${CMAKE_CURRENT_SOURCE_DIR}/mutants.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${list})

add_library(mutant_choose OBJECT choose.c)
target_compile_options(mutant_choose PRIVATE ${MRD_WARNINGS})
target_compile_definitions(mutant_choose INTERFACE MRD_MUTANTS=1)
target_include_directories(mutant_choose PUBLIC ${CMAKE_SOURCE_DIR})

# Only the files that MRD_MUTANTS changes are compiled again. The linker takes their objects in
# place of those in the layer's archive. An ASan build has the mutants in the archive already.
foreach(layer storage txn placement recovery sql)
  if(MRD_SANITIZE)
    add_library(mutated_${layer} INTERFACE)
    target_link_libraries(mutated_${layer} INTERFACE mrd_${layer})
    continue()
  endif()
  execute_process(OUTPUT_VARIABLE sources COMMAND
    grep -rlE "MUTATED|MRD_MUTANTS|txn_preempt" --include=*.c ${CMAKE_SOURCE_DIR}/${layer})
  string(REGEX MATCHALL "[^\n]+" sources "${sources}")
  list(SORT sources)
  add_library(mutated_${layer} OBJECT ${sources})
  target_compile_options(mutated_${layer} PRIVATE ${MRD_WARNINGS} -g1)
  target_compile_definitions(mutated_${layer} PRIVATE MRD_MUTANTS=1)
  target_link_libraries(mutated_${layer} PUBLIC mrd_${layer})
endforeach()
if(MRD_SANITIZE) # whether a mutant is found does not depend on the build
  return()
endif()

add_test(NAME mutants.listed WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} COMMAND bash -c [[
  diff <(grep -rhoP --include=*.c 'MUTATED\(\K\w+' "$@" | sort -u) <(grep -oP '^\w+' "$0" | sort)]]
  ${list} storage txn placement recovery sql tools tests)

# Links the objects of `program` again, with the mutants of all layers up to `top`.
function(add_mutated program top)
  add_executable(mutated_${program} $<TARGET_OBJECTS:${program}> ${ARGN})
  set_target_properties(mutated_${program} PROPERTIES LINKER_LANGUAGE C)
  foreach(property LINK_LIBRARIES LINK_OPTIONS)
    get_property(value TARGET ${program} PROPERTY ${property})
    set_property(TARGET mutated_${program} PROPERTY ${property} ${value})
  endforeach()
  set(layers storage txn placement recovery sql)
  if(program MATCHES "^unit_sql_") # its memspace takes the place of the lower layers
    set(layers sql)
  endif()
  foreach(layer ${layers})
    target_link_libraries(mutated_${program} PRIVATE mutated_${layer})
    if(layer STREQUAL top)
      break()
    endif()
  endforeach()
  target_link_libraries(mutated_${program} PRIVATE mutant_choose)
endfunction()

add_mutated(meridiand sql)
add_library(unit_case OBJECT unit_case.c)
set(tools ${CMAKE_BINARY_DIR}/tools)

file(STRINGS ${list} lines REGEX "^[a-z]")
foreach(line ${lines})
  string(REGEX MATCH "^([a-z_]+) +\\| ([a-z]+) +([^ |]*) *([^ |]*) *\\|" unused "${line}")
  set(mutant ${CMAKE_MATCH_1})
  set(finder ${CMAKE_MATCH_2})
  set(where ${CMAKE_MATCH_3})
  set(case ${CMAKE_MATCH_4})
  set(prefix ${finder})
  set(environment)
  if(finder STREQUAL "sim")
    set(command search 1000 $<TARGET_FILE:meridian-sim> --world ${where})
  elseif(finder MATCHES "^(members|placement)$")
    set(command search 10000 $<TARGET_FILE:${finder}-sim>)
  elseif(finder STREQUAL "sqlsim")
    set(command search 1000 $<TARGET_FILE:sql-sim>)
  elseif(finder STREQUAL "unit")
    string(REPLACE "." "_" program unit_${where})
    string(REGEX MATCH "^[a-z]+" layer ${where})
    if(NOT TARGET mutated_${program})
      add_mutated(${program} ${layer} $<TARGET_OBJECTS:unit_case>)
    endif()
    set(prefix directed)
    set(command unit ${case} $<TARGET_FILE:mutated_${program}>)
  elseif(finder STREQUAL "cluster")
    set(prefix directed)
    set(command cluster ${case} ${TCLSH} ${CMAKE_SOURCE_DIR}/tests/harness/run.tcl
      ${CMAKE_SOURCE_DIR}/tests/cluster/${where}.test)
    set(environment BIN=${tools} TCLLIBPATH=${tools}/tcl MERIDIAND=$<TARGET_FILE:mutated_meridiand>)
  else()
    message(FATAL_ERROR "${list}: cannot read this line: ${line}")
  endif()
  add_test(NAME ${prefix}.${mutant}.mutants
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/find.sh ${mutant} ${command})
  set_tests_properties(${prefix}.${mutant}.mutants PROPERTIES TIMEOUT 900 LABELS mutants
    ENVIRONMENT "${environment}")
endforeach()
