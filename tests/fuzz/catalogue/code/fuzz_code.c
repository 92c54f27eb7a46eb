/* What comes over the link: requests, results and heartbeats of any bytes are refused, or are
 * something that is written again as it was read. */
#include "catalogue/request.h"

#include "base/check.h"
#include "base/mem.h"
#include "placement/heartbeat.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_request(struct slice in)
{
    struct request *r, *again;
    struct bytes b = {0}, c = {0};
    if (request_decode(in, &r, NULL) != 0)
        return;
    request_encode(r, &b);
    int rc = request_decode(bytes_slice(&b), &again, NULL);
    ASSERT(rc == 0);
    request_encode(again, &c);
    ASSERT(slice_eq(bytes_slice(&b), bytes_slice(&c)));
    request_free(r);
    request_free(again);
    bytes_free(&b);
    bytes_free(&c);
}

static void read_result(enum request_kind kind, struct slice in)
{
    struct result *r, *again;
    struct bytes b = {0}, c = {0};
    if (result_decode(kind, in, &r, NULL) != 0)
        return;
    result_encode(r, &b);
    int rc = result_decode(kind, bytes_slice(&b), &again, NULL);
    ASSERT(rc == 0);
    result_encode(again, &c);
    ASSERT(slice_eq(bytes_slice(&b), bytes_slice(&c)));
    result_free(r);
    result_free(again);
    mem_free(r);
    mem_free(again);
    bytes_free(&b);
    bytes_free(&c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice in = slice_of(data, size);
    struct heartbeat h;
    struct heartbeat_answer a;
    read_request(in);
    read_result(REQUEST_APPLY, in);
    read_result(REQUEST_PRODUCER_IDS, in);
    read_result(REQUEST_NODE_JOIN, in);
    read_result(REQUEST_ELECT, in);
    heartbeat_decode(in, &h);
    heartbeat_answer_decode(in, &a);
    return 0;
}
