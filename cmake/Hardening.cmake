# The flags of `DEB_BUILD_MAINT_OPTIONS=hardening=+all dpkg-buildflags` on Debian 12, for optimized
# builds. They are spelled out so that a build without dpkg has them too. The test package.hardening
# compares them with dpkg's. MRD_WARNINGS has the warnings about format strings.
option(MRD_HARDEN "use Debian's hardening flags in optimized builds" ON)

set(MRD_HARDENING "")
if(MRD_HARDEN AND CMAKE_BUILD_TYPE MATCHES "Rel" AND NOT MRD_SANITIZE)
  # Some compilers define _FORTIFY_SOURCE themselves, and would warn of a second definition.
  set(MRD_HARDENING -fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
  add_compile_options(${MRD_HARDENING})
  add_link_options(LINKER:-z,relro LINKER:-z,now)
  include(CheckPIESupported)
  check_pie_supported()
endif()

# Compiles later targets of this directory and its subdirectories without these flags. Tests define
# functions of the C library and switch stacks, which the fortified headers do not allow.
function(mrd_end_hardening)
  if(MRD_HARDENING)
    get_directory_property(options COMPILE_OPTIONS)
    list(REMOVE_ITEM options ${MRD_HARDENING})
    set_directory_properties(PROPERTIES COMPILE_OPTIONS "${options}")
  endif()
endfunction()
