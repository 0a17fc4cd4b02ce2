# The commit is in a generated file of one line, so a new commit recompiles nothing else.
set(MRD_COMMIT "" CACHE STRING "commit that --version prints; empty: ask git")
set(commit_c ${CMAKE_CURRENT_BINARY_DIR}/commit.c)
add_custom_target(mrd_commit
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DCOMMIT=${MRD_COMMIT} -DOUTPUT=${commit_c}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/write_commit.cmake
  BYPRODUCTS ${commit_c} VERBATIM)

add_library(mrd_build_info STATIC build_info.c ${commit_c})
add_dependencies(mrd_build_info mrd_commit)
target_compile_options(mrd_build_info PRIVATE ${MRD_WARNINGS})
target_link_libraries(mrd_build_info PUBLIC mrd_base)
