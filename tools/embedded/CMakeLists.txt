# The directory of an embedded database, which both programs use.
add_library(mrd_embedded STATIC directory.c)
target_compile_options(mrd_embedded PRIVATE ${MRD_WARNINGS})
target_link_libraries(mrd_embedded PUBLIC mrd_base)
