/* The headers that Spring or Connect adds to a failed record. The steps of the input (steps.h) are
 * names and values in turn. A value is its step's payload, repeated `kind` times. */
#include "../steps.h"

#include "base/check.h"
#include "base/mem.h"
#include "policy/delivery/failure_headers.h"

enum { HEADERS_MAX = 64 };

/* Each text has an allocation of its own, so that a read beyond it is noticed. */
static struct slice repeat(struct slice text, size_t times)
{
    if (text.n * times == 0)
        return SLICE_NULL;
    uint8_t *copy = mem_alloc(text.n * times);
    for (size_t i = 0; i < times; i++)
        memcpy(copy + i * text.n, text.p, text.n);
    return slice_of(copy, text.n * times);
}

static void check_reason(struct failure *f)
{
    char room[FAILURE_REASON_SIZE];
    struct slice reason = failure_reason(f, room), type = f->cause.n > 0 ? f->cause : f->type;
    ASSERT((reason.n > 0) == (type.n + f->message.n > 0));
    ASSERT(slice_starts(reason, type) || (reason.n == sizeof room && slice_starts(type, reason)));
    failure_forget_exception(f);
    ASSERT(!failure_reason(f, room).p);
}

static void check_origin(const struct failure *f)
{
    char room[LADDER_ORIGIN_MAX_BYTES];
    struct slice origin = failure_origin(f, room);
    if (!origin.p)
        return;
    const char *last = strrchr(room, '/');
    ASSERT(f->origin.partition >= 0 && f->origin.partition <= INT32_MAX);
    ASSERT(last && slice_to_int(slice_str(last + 1), INT64_MAX) == f->origin.offset);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice in = slice_of(data, size), values[HEADERS_MAX];
    struct failure f = {.topic = SLICE_LIT("orders")};
    struct fuzz_step name, value;
    size_t n = 0;
    for (; n < HEADERS_MAX && fuzz_take_step(&in, &name) && fuzz_take_step(&in, &value); n++) {
        struct slice own_name = repeat(name.payload, 1);
        values[n] = repeat(value.payload, value.kind);
        ASSERT(failure_header_is_known(own_name) ||
               !failure_header_is_progress(own_name, values[n]));
        failure_read_header(&f, own_name, values[n]);
        mem_free((void *)own_name.p);
    }
    check_reason(&f);
    check_origin(&f);
    while (n > 0)
        mem_free((void *)values[--n].p);
    return 0;
}
