# `meridian demo`: linked into the command in tools/meridian.
add_library(mrd_demo STATIC demo.c global.c global_clients.c global_map.c load.c outage.c restore.c
  tablets.c tree.c listing.c ../client/example_listing.c)
set_source_files_properties(../client/example_listing.c PROPERTIES
  COMPILE_DEFINITIONS main=example_listing_main COMPILE_OPTIONS -Wno-missing-prototypes)
target_compile_options(mrd_demo PRIVATE ${MRD_WARNINGS})
target_link_libraries(mrd_demo PUBLIC mrd_local mrd_placement_tool mrd_shell Threads::Threads)
