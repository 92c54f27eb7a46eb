/* Checks JSON text without building a tape. Defined in json.c. */
#ifndef BASE_JSON_CHECK_H
#define BASE_JSON_CHECK_H

#include "base/slice.h"

enum { JSON_CHECK_DEPTH = 64 };

enum json_form {
    JSON_FORM_UNKNOWN, /* malformed, or deeper than JSON_CHECK_DEPTH */
    JSON_FORM_SPACED,  /* valid, with white space outside strings */
    JSON_FORM_COMPACT, /* valid, without it */
};

/* The grammar is that of json_parse with allow_duplicates. */
enum json_form json_check(struct slice text);

#endif
