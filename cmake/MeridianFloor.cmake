# How every target of the house is compiled, and how a floor of it becomes a static library.

set(MRD_WARNINGS
  -Wall -Wextra -Wshadow -Wconversion -Wno-sign-conversion -Wstrict-prototypes
  -Wmissing-prototypes -Wcast-qual -Wwrite-strings -Wundef -Wvla -Wformat=2
  -Wimplicit-fallthrough -Wswitch-enum -Werror)

add_compile_options(-fno-common -fno-omit-frame-pointer)
# All code is position-independent, which by default forbids inlining a non-static function even
# within its file, and sends each call to a shared library through a stub.
add_compile_options(-fno-semantic-interposition -fno-plt)
add_compile_definitions(_GNU_SOURCE)
if(MRD_SANITIZE)
  # -Og compiles as quickly as -O0 and runs twice as fast; lines of a report are all that anybody reads of the rest of -g.
  # What a release build says of its texts' lengths is true; between the checks of a sanitizer the compiler cannot see them.
  add_compile_options(-Og -g1 -Wno-format-truncation -fsanitize=${MRD_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${MRD_SANITIZE})
  add_compile_definitions(MRD_SANITIZED=1)
  if(MRD_SANITIZE MATCHES address)
    add_compile_definitions(MRD_MUTANTS=1) # for tests/sim, which would compile two floors once more; a server never chooses one
  endif()
endif()

# mrd_floor(name [BELOW floor] [USES library...])
# Static library mrd_<name> of every .c file in the floor's directory and its rooms. A floor without sources
# is an interface library, so that the floors above can already stand on it.
function(mrd_floor name)
  cmake_parse_arguments(F "" "BELOW" "USES" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${name}/*.c)
  if(EXISTS ${CMAKE_SOURCE_DIR}/${name}/generate.cmake)
    include(${CMAKE_SOURCE_DIR}/${name}/generate.cmake) # may append to sources
  endif()
  if(sources)
    add_library(mrd_${name} STATIC ${sources})
    target_compile_options(mrd_${name} PRIVATE ${MRD_WARNINGS})
    if(generators) # targets of generate.cmake, which must not run beside this one
      add_dependencies(mrd_${name} ${generators})
    endif()
    set(scope PUBLIC)
  else()
    add_library(mrd_${name} INTERFACE)
    set(scope INTERFACE)
  endif()
  target_include_directories(mrd_${name} ${scope} ${CMAKE_SOURCE_DIR})
  if(F_BELOW)
    target_link_libraries(mrd_${name} ${scope} mrd_${F_BELOW})
  endif()
  target_link_libraries(mrd_${name} ${scope} ${F_USES})
endfunction()
