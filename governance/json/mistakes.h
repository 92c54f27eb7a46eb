/* The parts of a JSON Schema that were almost certainly meant to check something, and do not: a
 * misspelled keyword, and a missing root schema. They are found when the schema is compiled. */
#ifndef JSON_MISTAKES_H
#define JSON_MISTAKES_H

#include "json/program.h"

struct json_mistakes {
    struct json_warning *item; /* the first JSON_MISTAKES_MAX; they belong to the program */
    uint32_t n, omitted;
};

const struct json_mistakes *json_program_mistakes(const struct json_program *program);

#endif
