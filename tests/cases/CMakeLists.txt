# Small statements with PostgreSQL's answers, over a real cluster.
function(cases_test name)
  add_test(NAME cases.${name} COMMAND ${TCLSH} ${CMAKE_CURRENT_SOURCE_DIR}/cases.tcl ${CMAKE_CURRENT_SOURCE_DIR}/sql ${ARGN})
  set_tests_properties(cases.${name} PROPERTIES TIMEOUT 600 LABELS "tcl"
    ENVIRONMENT "${MRD_TEST_ENV};BIN=${CMAKE_BINARY_DIR}/tools")
endfunction()

foreach(shard 1 2 3 4)
  cases_test(sql.${shard})
  set_property(TEST cases.sql.${shard} APPEND PROPERTY ENVIRONMENT "SHARD=${shard}/4")
endforeach()
# Those to which borders of tablets matter most; ../README.md has the command for all.
if(NOT MRD_SANITIZE)
  cases_test(tablets *join* *keys index* foreign* upsert* alter_t* ddl_in_block keyset_page merge cursor current_of with_writes)
  set_property(TEST cases.tablets APPEND PROPERTY ENVIRONMENT "TABLETS=8")
endif()
# From a gateway that leads nothing, and delegates all that it can.
cases_test(delegated upsert* foreign* trigger* merge with_writes)
cases_test(delegated_all)
set_property(TEST cases.delegated cases.delegated_all APPEND PROPERTY ENVIRONMENT
  "DELEGATION=forced;SPARE_GATEWAY=1")
