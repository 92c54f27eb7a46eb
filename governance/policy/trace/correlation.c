#include "policy/trace/correlation.h"

#include "base/codec.h"
#include "base/map.h"

#include <stdio.h>

bool correlation_is_header(struct slice name)
{
    return slice_eq_nocase(name, SLICE_LIT("correlation-id")) ||
           slice_eq_nocase(name, SLICE_LIT("correlation_id")) ||
           slice_eq_nocase(name, SLICE_LIT("x-correlation-id"));
}

void correlation_text(struct slice id, char out[CORRELATION_ID_BYTES])
{
    enum { HASH_BYTES = 17, KEPT = CORRELATION_ID_BYTES - 1 - HASH_BYTES };
    bool exact = id.n < CORRELATION_ID_BYTES;
    size_t n = exact ? id.n : KEPT;
    for (size_t i = 0; i < n; i++) {
        bool printable = id.p[i] >= 0x20 && id.p[i] < 0x7f;
        out[i] = (char)(printable ? id.p[i] : '?');
        exact &= printable;
    }
    out[n] = 0;
    if (!exact)
        (void)snprintf(out + (n < KEPT ? n : KEPT), HASH_BYTES + 1, "~%016llx",
                       (unsigned long long)hash_bytes(id, 0));
}

/* "00-<32 hex>-<16 hex>-<2 hex>"; later versions may append fields. */
struct slice correlation_trace_id(struct slice traceparent)
{
    enum { TRACE_AT = 3, PARENT_AT = 36, FLAGS_AT = 53, BYTES = 55 };
    const uint8_t *p = traceparent.p;
    bool is_one = traceparent.n >= BYTES && p[TRACE_AT - 1] == '-' && p[PARENT_AT - 1] == '-' &&
                  p[FLAGS_AT - 1] == '-' && (traceparent.n == BYTES || p[BYTES] == '-');
    return is_one ? slice_of(p + TRACE_AT, CORRELATION_TRACE_BYTES) : SLICE_NULL;
}

struct slice correlation_canonical(struct slice id)
{
    struct slice trace = correlation_trace_id(id);
    for (size_t i = 0; i < trace.n; i++)
        if (hex_digit(trace.p[i]) < 0)
            return id;
    return trace.p ? trace : id;
}

uint64_t correlation_key(struct slice canonical, bool is_content)
{
    return hash_bytes(canonical, is_content ? 2 : 1);
}
