/*
 * json.h - JSON to standard output, as it is said: the commas and the quotes are seen to.
 */
#ifndef MRD_TOOLS_PLACEMENT_JSON_H
#define MRD_TOOLS_PLACEMENT_JSON_H

#include <stdbool.h>
#include <stdint.h>

struct json {  /* zeroed: nothing was said */
    bool more; /* something stands before what comes next */
    int depth;
};

/* name: NULL in an array. open: '{' or '['; json_close takes its counterpart, and ends the
 * line after the outermost one. */
void json_open(struct json *j, const char *name, char open);
void json_close(struct json *j, char close);
void json_text(struct json *j, const char *name, const char *value); /* NULL: null */
void json_number(struct json *j, const char *name, int64_t value);
void json_ms(struct json *j, const char *name, int64_t ns); /* with three digits behind the point */
void json_bool(struct json *j, const char *name, bool value);

#endif
