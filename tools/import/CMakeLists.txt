# `meridian import`: linked into the command in tools/meridian. MariaDB's client library is loaded
# at run time, so only its header is needed here.
find_package(ZLIB REQUIRED)
find_file(MARIADB_HEADER mariadb/mysql.h REQUIRED)

file(GLOB sources CONFIGURE_DEPENDS *.c follow/*.c postgres/*.c)
add_library(mrd_import STATIC ${sources})
target_compile_options(mrd_import PRIVATE ${MRD_WARNINGS})
target_include_directories(mrd_import SYSTEM PRIVATE ${PQ_INCLUDE})
target_link_libraries(mrd_import PUBLIC mrd_shell PRIVATE ZLIB::ZLIB ${CMAKE_DL_LIBS})
