# `meridian placement`: linked into the command in tools/meridian. The rules are the server's; nothing else of it is.
add_library(mrd_placement_tool STATIC placement.c world.c check.c predict.c show.c tablets.c plan.c steps.c carry.c saved.c json.c left.c watch.c drill.c)
target_compile_options(mrd_placement_tool PRIVATE ${MRD_WARNINGS})
target_link_libraries(mrd_placement_tool PUBLIC mrd_placement_core mrd_shell)
