/* Why a link, or one of its topics, makes no progress. */
#ifndef MIRROR_PROBLEM_H
#define MIRROR_PROBLEM_H

#include "base/slice.h"

struct mirror_problem {
    const char *code; /* static, such as "link.unreachable"; NULL: there is none */
    char detail[400];
};

void mirror_problem_set(struct mirror_problem *p, const char *code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* For a Kafka error of the source, in a request that needs `operation` ("Read") on the resource of
 * this type ("topic") and name. A missing ACL is "link.denied"; all else is "link.source". */
void mirror_problem_of_error(struct mirror_problem *p, int16_t error, const char *operation,
                             const char *type, struct slice name);
/* For an error of a broker of this cluster. Without a message, the error's name is used. */
void mirror_problem_of_local(struct mirror_problem *p, int16_t error, struct slice message,
                             int32_t partition);

#endif
