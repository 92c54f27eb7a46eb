#include "mirror/problem.h"

#include "wire/error.h"

#include <stdarg.h>
#include <stdio.h>

void mirror_problem_set(struct mirror_problem *p, const char *code, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    p->code = code;
    (void)vsnprintf(p->detail, sizeof p->detail, format, arguments);
    va_end(arguments);
}

void mirror_problem_of_error(struct mirror_problem *p, int16_t error, const char *operation,
                             const char *type, struct slice name)
{
    const char *space = name.n > 0 ? " " : "";
    if (error == WIRE_E_TOPIC_AUTHORIZATION_FAILED || error == WIRE_E_GROUP_AUTHORIZATION_FAILED ||
        error == WIRE_E_CLUSTER_AUTHORIZATION_FAILED)
        mirror_problem_set(p, "link.denied",
                           "the link's user needs the ACL %s on the %s%s%.*s at the source",
                           operation, type, space, SLICE_FMT(name));
    else
        mirror_problem_set(p, "link.source", "the source reports %s for the %s%s%.*s",
                           wire_error_name(error), type, space, SLICE_FMT(name));
}

void mirror_problem_of_local(struct mirror_problem *p, int16_t error, struct slice message,
                             int32_t partition)
{
    struct slice why = message.n > 0 ? message : slice_str(wire_error_name(error));
    mirror_problem_set(p, "link.local", "partition %d in this cluster: %.*s", partition,
                       SLICE_FMT(why));
}
