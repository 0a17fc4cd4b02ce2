/* How the server's allocator is set; the variable MALLOC_CONF overrides it (jemalloc(3), "Tuning"). */
#include <jemalloc/jemalloc.h>

/* Freed memory goes back to the system within ten seconds, also when the thread that freed it has fallen idle. */
const char *malloc_conf = "background_thread:true,max_background_threads:1";
