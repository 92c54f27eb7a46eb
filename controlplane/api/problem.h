/* Problem documents with further members. Internal to the module. */
#ifndef API_PROBLEM_H
#define API_PROBLEM_H

#include "api/internal.h"

/* Leaves the object open: the caller adds its members, and ends it. */
void api_begin_problem(struct api_ctx *x, int status, const char *code, struct slice detail,
                       struct json_writer *w);

#endif
