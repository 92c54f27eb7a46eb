/* Admission of any batch to a governed topic and to one without a contract, as a producer's bytes
 * reach it. Input: a byte (bits 0-2 the codec, bit 3 the topic, bits 4-7 which records are left out
 * afterwards, as if they were stored), the batch's header but for what is put right here (length,
 * magic, codec, CRC), and the records, which are packed here. What is accepted must be as many
 * records as the header says, and what is left of it a batch that is accepted too. */
#include "harness/client.h"

#include "admit/admit.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"

static const char contract[] =
    "[{\"kind\":\"Team\",\"name\":\"t\"},"
    "{\"kind\":\"Producer\",\"name\":\"p\",\"team\":\"t\",\"topics\":[\"t.*\"],"
    "\"principals\":[\"anonymous\"]},"
    "{\"kind\":\"Topic\",\"name\":\"t.json\",\"team\":\"t\",\"value\":{\"format\":\"json\","
    "\"schema\":{\"type\":\"object\",\"required\":[\"a\"]}},\"limits\":{\"record\":\"1KiB\"}}]";

static const char *const topics[] = {"t.json", "t.bytes"};
static struct world *world; /* stays reachable, so that it is no leak */
static const struct view *view;
static struct admit_scratch *scratch;

static void set_up(void)
{
    world = world_new(&(struct world_options){.seed = 1});
    world_apply(world, contract);
    world_apply(world, "[{\"kind\":\"Topic\",\"name\":\"t.bytes\",\"team\":\"t\",\"value\":{"
                       "\"format\":\"bytes\"}}]");
    view = world_view(world);
    scratch = admit_scratch_new();
}

static void leave_out(struct admit_job *job, unsigned pattern)
{
    size_t n = job->signatures_n, left = 0;
    job->stored = mem_zalloc(n, sizeof *job->stored);
    for (size_t i = 0; i < n; i++) {
        job->stored[i] = pattern >> i % 4 & 1;
        left += !job->stored[i];
    }
    if (left == 0 || left == n)
        return;
    admit_job_again(job);
    admit_judge(job, scratch);
    struct wire_batch rest;
    ASSERT(!job->error && job->signatures_n == left && job->place);
    ASSERT(wire_batch_parse(job->batch, &rest, NULL) == 0 && wire_batch_check(&rest, NULL) == 0);
    ASSERT(rest.max_timestamp == job->max_timestamp_ms || job->max_timestamp_ms == -1);
    for (size_t i = 0; i < left; i++)
        ASSERT(!(pattern >> job->place[i] % 4 & 1) &&
               (i == 0 || job->place[i] > job->place[i - 1]));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (!view)
        set_up();
    if (size < 1 + WIRE_BATCH_HEADER_BYTES)
        return 0;
    int codec = data[0] % 8 % WIRE_CODECS_N;
    struct bytes batch = {0};
    bytes_add(&batch, data + 1, WIRE_BATCH_HEADER_BYTES);
    struct slice records =
        slice_of(data + 1 + WIRE_BATCH_HEADER_BYTES, size - 1 - WIRE_BATCH_HEADER_BYTES);
    int rv = wire_compress(codec, records, &batch, NULL);
    ASSERT(rv == 0);
    be32_put(batch.p + 8, (uint32_t)(batch.n - WIRE_BATCH_PREFIX_BYTES));
    batch.p[16] = 2;
    batch.p[22] = (uint8_t)((batch.p[22] & ~7) | codec);
    wire_batch_set_crc(batch.p, batch.n);

    struct wire_batch parsed;
    struct err why = {0};
    if (admit_begin(bytes_slice(&batch), NULL, 9, 1 << 20, &parsed, &why) == 0) {
        struct admit_job *job = admit_job_new();
        job->view = view_ref(view);
        job->topic = view_topic_by_name(view, slice_str(topics[data[0] >> 3 & 1]));
        ASSERT(job->topic);
        job->principal = SLICE_LIT("anonymous");
        job->buf = buf_from(batch.p, batch.n);
        job->batch = buf_bytes(job->buf);
        job->now_ms = 1700000000000;
        admit_judge(job, scratch);
        ASSERT(job->error || job->signatures_n == (size_t)parsed.records_count);
        if (!job->error)
            leave_out(job, data[0] >> 4);
        admit_job_free(job);
    }
    bytes_free(&batch);
    return 0;
}
