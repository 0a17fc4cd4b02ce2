# The models of the design: small worlds, searched whole. README.md has the commands of the full searches.
add_library(model_search STATIC search.c)
target_compile_options(model_search PRIVATE ${MRD_WARNINGS})
target_link_libraries(model_search PUBLIC mrd_base)

function(model_test name)
  if(NOT MRD_SANITIZE) # there is one thread and hardly any memory to get wrong, and much to compute
    add_test(NAME models.${name} COMMAND nice -n 19 ${ARGN} short)
    set_tests_properties(models.${name} PROPERTIES TIMEOUT 300 LABELS sim)
  endif()
endfunction()

foreach(model commit split schema cache streams)
  add_executable(${model}_model ${model}_model.c)
  # They count in bytes and bits, where every sum is an int.
  target_compile_options(${model}_model PRIVATE ${MRD_WARNINGS} -Wno-conversion)
  target_link_libraries(${model}_model PRIVATE model_search)
  mrd_release_only(${model}_model)
  model_test(${model} $<TARGET_FILE:${model}_model>)
endforeach()
target_sources(streams_model PRIVATE streams_world.c)

find_program(PYTHON3 python3 REQUIRED)
model_test(large ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/large_sim.py)
