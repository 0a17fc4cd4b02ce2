# The Tcl package `mrd` over the driver; TCLLIBPATH=<this build directory> makes `package require mrd` find it.
find_package(TclStub REQUIRED)

# A plain tclsh loads it, so it never has a sanitizer in it: the driver's sources are compiled for it again.
find_library(PQ_LIB pq REQUIRED)
find_path(PQ_INCLUDE libpq-fe.h PATH_SUFFIXES postgresql REQUIRED)
set(client ${CMAKE_SOURCE_DIR}/tools/client)
add_library(mrd_tcl MODULE mrd_tcl.c ${client}/connect.c ${client}/nearest.c ${client}/rows.c ${client}/stmt.c
  ${client}/session_state.c
            ${client}/transaction.c ${client}/value.c)
foreach(source backlog cache cache_conn cache_holders cache_listener cache_table host_order pipeline
    answer_wait lost_answer stored_rows trace)
  target_sources(mrd_tcl PRIVATE ${client}/${source}.c)
endforeach()
set_target_properties(mrd_tcl PROPERTIES PREFIX "" OUTPUT_NAME mrd)
target_compile_options(mrd_tcl PRIVATE ${MRD_WARNINGS} -Wno-cast-qual)
if(MRD_SANITIZE)
  target_compile_options(mrd_tcl PRIVATE -fno-sanitize=all)
  target_link_options(mrd_tcl PRIVATE -fno-sanitize=all)
endif()
target_compile_definitions(mrd_tcl PRIVATE USE_TCL_STUBS)
target_include_directories(mrd_tcl PRIVATE ${client} ${CMAKE_SOURCE_DIR})
target_include_directories(mrd_tcl SYSTEM PRIVATE ${TCL_INCLUDE_PATH} ${PQ_INCLUDE})
target_link_libraries(mrd_tcl PRIVATE ${PQ_LIB} ${TCL_STUB_LIBRARY} Threads::Threads)

configure_file(pkgIndex.tcl.in ${CMAKE_CURRENT_BINARY_DIR}/pkgIndex.tcl.gen @ONLY)
file(GENERATE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/pkgIndex.tcl INPUT ${CMAKE_CURRENT_BINARY_DIR}/pkgIndex.tcl.gen)
