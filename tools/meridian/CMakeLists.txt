# `meridian`: one command for people, on the driver. It links nothing of the server but base and timesvc.
find_library(EDIT_LIB edit REQUIRED)

add_library(mrd_shell STATIC sql.c group.c node.c node_check.c readiness.c time.c time_plot.c where.c shell.c meta.c input.c complete.c pager.c password.c pset.c split.c branch.c table.c transfer.c editor.c vars.c connect_target.c escape.c home.c arguments.c output.c)
target_sources(mrd_shell PRIVATE embedded.c)
target_sources(mrd_shell PRIVATE ../client/conninfo.c)
target_compile_options(mrd_shell PRIVATE ${MRD_WARNINGS})
target_include_directories(mrd_shell SYSTEM PRIVATE ${PQ_INCLUDE})
target_link_libraries(mrd_shell PUBLIC meridian_static mrd_base mrd_embedded mrd_local ${EDIT_LIB})

add_executable(meridian main.c backup.c backup_drill.c offline.c timed.c cert.c
  debug.c archive.c ../meridiand/config_file.c)
target_sources(meridian PRIVATE watch.c)
file(GLOB incident CONFIGURE_DEPENDS incident/*.c)
target_sources(meridian PRIVATE ${incident})
target_compile_options(meridian PRIVATE ${MRD_WARNINGS})
target_link_libraries(meridian PRIVATE mrd_shell mrd_build_info mrd_bench mrd_demo mrd_import mrd_placement_tool mrd_timesvc)
install(TARGETS meridian COMPONENT programs RUNTIME DESTINATION bin)
