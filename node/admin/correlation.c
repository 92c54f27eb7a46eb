/* The correlation ID of a call. */
#include "admin/internal.h"

#include "base/check.h"
#include "base/codec.h"

#include <sys/random.h>

static bool good_id(struct slice id)
{
    if (!id.n || id.n >= sizeof((struct flight *)0)->correlation_id)
        return false;
    for (size_t i = 0; i < id.n; i++)
        if (id.p[i] <= ' ' || id.p[i] >= 127 || id.p[i] == '"' || id.p[i] == '\\')
            return false;
    return true;
}

void flight_correlate(struct flight *f, struct slice id)
{
    uint8_t random[16];
    if (good_id(id)) {
        memcpy(f->correlation_id, id.p, id.n);
        return;
    }
    struct bytes hex = {0};
    ssize_t got = getrandom(random, sizeof random, 0);
    ASSERT(got == sizeof random);
    hex_add(&hex, slice_of(random, sizeof random));
    memcpy(f->correlation_id, hex.p, hex.n);
    bytes_free(&hex);
}

void flight_correlate_request(struct flight *f, const struct http_request *req)
{
    struct slice id = http_field_get(req, "x-request-id");
    struct slice trace = http_field_get(req, "traceparent");
    if (!good_id(id) && trace.n == 55) /* 00-<32 hex>-<16 hex>-<2 hex>, W3C Trace Context */
        id = slice_of(trace.p + 3, 32);
    flight_correlate(f, id);
}
