#include "api/access/subject_reading.h"

#include "access/rules.h"
#include "api/access/internal.h"
#include "api/access/self_service.h"

bool api_sees_subject(void *arg, struct slice subject)
{
    return api_sees(arg, (struct access_need){ACCESS_DESCRIBE, ACCESS_SUBJECT}, subject) ||
           api_discovers_subject(arg, subject);
}

/* A deny to read counts too, although it does not withdraw a permission to describe. */
enum registry_reading api_reading_of_subject(void *arg, struct slice subject)
{
    struct access_question q =
        api_access_question(arg, (struct access_need){ACCESS_DESCRIBE, ACCESS_SUBJECT}, subject);
    if (api_sees_subject(arg, subject) || api_type_allows(arg, &q))
        return REGISTRY_READS;
    bool is_denied = access_denies(&q);
    q.need.operation = ACCESS_READ;
    return is_denied || access_denies(&q) ? REGISTRY_READS_NONE : REGISTRY_READS_SHARED;
}

bool api_may_refer(struct api_ctx *x, const struct view_reference *reference)
{
    const struct registry_call call = {.sees_arg = x, .reading = api_reading_of_subject};
    return registry_may_refer(x->view, &call, x->arena, SLICE_LIT(""), reference);
}
