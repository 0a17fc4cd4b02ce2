# Writes the definition of build_commit to OUTPUT, and leaves the file alone if it is current.
# COMMIT overrides what git says about SOURCE.
find_program(GIT git)
# A source archive may be unpacked inside another project's repository.
if(NOT COMMIT AND GIT AND EXISTS ${SOURCE}/.git)
  set(git ${GIT} --no-optional-locks -C ${SOURCE})
  execute_process(COMMAND ${git} rev-parse --short=12 HEAD
                  OUTPUT_VARIABLE COMMIT OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  execute_process(COMMAND ${git} status --porcelain --untracked-files=no
                  OUTPUT_VARIABLE changes ERROR_QUIET)
  if(COMMIT AND changes)
    string(APPEND COMMIT -dirty)
  endif()
endif()
if(NOT COMMIT)
  set(COMMIT unknown)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "const char build_commit[] = \"${COMMIT}\";\n")
