cmake_minimum_required(VERSION 4.4)

# The release is defined once, in the driver's public header, which must stand alone.
set(release_header ${CMAKE_CURRENT_SOURCE_DIR}/tools/client/meridian.h)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${release_header})
file(STRINGS ${release_header} release REGEX "^#define MRD_VERSION ")
string(REGEX MATCH "[0-9]+\\.[0-9]+\\.[0-9]+" release "${release}")
project(meridian VERSION ${release} LANGUAGES C)

if(CMAKE_C_COMPILER_ID STREQUAL GNU AND CMAKE_C_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Meridian needs GCC 16 or later, but ${CMAKE_C_COMPILER} is "
    "${CMAKE_C_COMPILER_VERSION}. Set CC, and remove the build directory.")
endif()

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(MRD_SANITIZE "" CACHE STRING "sanitizers to build with, e.g. address,undefined")
option(MRD_TESTS "build the tests, and the Tcl package that they use" ON)

find_program(MRD_CCACHE ccache)
if(MRD_CCACHE)
  set(CMAKE_C_COMPILER_LAUNCHER ${MRD_CCACHE})
endif()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(MeridianFloor)
include(Hardening)

find_package(Threads REQUIRED)
find_package(nng REQUIRED)
find_library(WIREDTIGER_LIB wiredtiger REQUIRED)
find_library(XXHASH_LIB xxhash REQUIRED)
find_library(GMP_LIB gmp REQUIRED)
find_package(OpenSSL REQUIRED)
find_library(PCRE2_LIB pcre2-8 REQUIRED)
find_library(UNISTRING_LIB unistring REQUIRED)
find_library(ICU_I18N_LIB icui18n REQUIRED)
find_library(ICU_UC_LIB icuuc REQUIRED)
find_library(STEMMER_LIB stemmer REQUIRED)
find_library(CRYPT_LIB crypt REQUIRED)
find_library(ZSTD_LIB zstd REQUIRED)
find_library(LZ4_LIB lz4 REQUIRED)
find_library(JANSSON_LIB jansson REQUIRED)
find_package(CURL REQUIRED) # only its header: recovery/destination/http.c loads it on demand
find_path(LDAP_INCLUDE openldap.h REQUIRED) # likewise, by tools/meridiand/login/directory.c

# The floors, lowest first. A floor links only what stands below it.
mrd_floor(base USES Threads::Threads nng::nng ${XXHASH_LIB} OpenSSL::Crypto OpenSSL::SSL)
set_source_files_properties(base/version.c PROPERTIES
  COMPILE_DEFINITIONS MRD_RELEASE="${PROJECT_VERSION}")
mrd_floor(timesvc BELOW base)
mrd_floor(storage BELOW timesvc USES ${WIREDTIGER_LIB} ${ZSTD_LIB} ${LZ4_LIB})
# The engine's library looks for its files by name in the program (storage/engine/engine_wt_files.c).
target_link_options(mrd_storage PUBLIC LINKER:--undefined=engine_wt_files_init
  LINKER:--export-dynamic-symbol=engine_wt_files_init)
mrd_floor(txn BELOW storage)
mrd_floor(placement BELOW txn USES m)
# Its rules need no server: programs that link nothing of one can have them.
file(GLOB placement_core CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/placement/core/*.c)
add_library(mrd_placement_core STATIC ${placement_core})
target_compile_options(mrd_placement_core PRIVATE ${MRD_WARNINGS})
target_link_libraries(mrd_placement_core PUBLIC mrd_base m)
mrd_floor(recovery BELOW placement USES ${ZSTD_LIB} ${JANSSON_LIB} ${CMAKE_DL_LIBS})
mrd_floor(sql BELOW recovery USES ${GMP_LIB} ${PCRE2_LIB} ${UNISTRING_LIB} ${STEMMER_LIB}
  ${ICU_I18N_LIB} ${ICU_UC_LIB} ${CRYPT_LIB} m)

add_subdirectory(tools)
if(MRD_TESTS)
  mrd_end_hardening()
  enable_testing()
  add_subdirectory(tests)
endif()
