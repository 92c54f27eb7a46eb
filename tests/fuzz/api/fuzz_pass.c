/* Calls and answers between nodes: what decodes is encoded again to something that decodes to the
 * same. The first byte chooses. */
#include "api/api.h"
#include "base/check.h"

static bool same_field(const struct api_call *a, const struct api_call *b, size_t i)
{
    return slice_eq(a->field[i].name, b->field[i].name) &&
           slice_eq(a->field[i].value, b->field[i].value);
}

static struct slice field_of(const struct api_call *c, struct slice name)
{
    for (size_t i = 0; i < c->fields_n; i++)
        if (slice_eq(c->field[i].name, name))
            return c->field[i].value;
    return SLICE_NULL;
}

static void check_call(struct slice in)
{
    struct api_field field[API_PASSED_FIELDS], again[API_PASSED_FIELDS];
    struct api_call a, b, c;
    struct bytes once = {0}, twice = {0};
    if (!api_call_decode(in, &a, field))
        return;
    api_call_encode(&a, &a.caller, SLICE_NULL, &once);
    ASSERT(api_call_decode(bytes_slice(&once), &b, again));
    ASSERT(slice_eq(a.method, b.method) && slice_eq(a.path, b.path) && slice_eq(a.query, b.query));
    ASSERT(slice_eq(a.body, b.body) && slice_eq(a.correlation_id, b.correlation_id));
    ASSERT(b.passed_on && a.caller.via == b.caller.via);
    ASSERT(slice_eq(caller_principal(&a.caller), caller_principal(&b.caller)));
    for (size_t i = 0; i < b.fields_n; i++) /* those that are passed on, the first of each */
        ASSERT(slice_eq(b.field[i].value, field_of(&a, b.field[i].name)));
    struct api_field third[API_PASSED_FIELDS];
    api_call_encode(&b, &b.caller, SLICE_NULL, &twice);
    ASSERT(api_call_decode(bytes_slice(&twice), &c, third));
    ASSERT(slice_eq(bytes_slice(&once), bytes_slice(&twice)) && b.fields_n == c.fields_n);
    for (size_t i = 0; i < b.fields_n; i++)
        ASSERT(same_field(&b, &c, i));
    bytes_free(&once);
    bytes_free(&twice);
}

static void check_answer(struct slice in)
{
    struct api_response a, b;
    struct bytes once = {0};
    if (!api_response_decode(in, &a))
        return;
    api_response_encode(&a, &once);
    ASSERT(api_response_decode(bytes_slice(&once), &b));
    ASSERT(a.status == b.status && a.content_type == b.content_type && a.fields_n == b.fields_n);
    ASSERT(slice_eq(bytes_slice(&a.body), bytes_slice(&b.body)));
    api_response_free(&a);
    api_response_free(&b);
    bytes_free(&once);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    if (n == 0)
        return 0;
    if (data[0] & 1)
        check_call(slice_of(data + 1, n - 1));
    else
        check_answer(slice_of(data + 1, n - 1));
    return 0;
}
