# `meridian demo`: linked into the command in tools/meridian.
add_library(mrd_demo STATIC demo.c global.c global_clients.c global_map.c load.c outage.c restore.c
  tablets.c tree.c)
target_compile_options(mrd_demo PRIVATE ${MRD_WARNINGS})
target_link_libraries(mrd_demo PUBLIC mrd_local mrd_placement_tool mrd_shell Threads::Threads)
