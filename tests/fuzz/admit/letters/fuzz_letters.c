/* The headers of records that are retried, dead or redriven. The first byte selects a row of
 * `ways`. Each following step gives the record a header, or ends it with its value. */
#include "../../steps.h"
#include "harness/client.h"

#include "admit/admit.h"
#include "base/check.h"
#include "base/mem.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"

enum { HEADERS_MAX = 32, ENDS_RECORD = 0x80, NAMES_HEADER = 0x40 };
#define NOW_MS INT64_C(1700000000000)

static const char documents[] =
    "[{\"kind\":\"Team\",\"name\":\"t\"},"
    "{\"kind\":\"Producer\",\"name\":\"p\",\"team\":\"t\",\"topics\":[\"t.*\"],"
    "\"principals\":[\"anonymous\"]},"
    "{\"kind\":\"Topic\",\"name\":\"t.a\",\"team\":\"t\",\"mode\":\"quarantine\","
    "\"retry\":[\"1s\"],\"once\":{\"header\":\"id\",\"window\":\"1h\"},\"value\":{\"format\":"
    "\"json\",\"schema\":{\"type\":\"object\",\"required\":[\"a\"]}}},"
    "{\"kind\":\"Topic\",\"name\":\"t.b\",\"team\":\"t\",\"value\":{\"format\":\"bytes\"}}]";

static const struct way {
    const char *topic;
    bool redrives, corrects;
} ways[] = {{"t.a.dead.g", false, false},   {"t.a.retry-1.g", false, false},
            {"t.a.retry-1.g", true, false}, {"t.a.retry-1.g", true, true},
            {"t.a", true, false},           {"t.a", true, true}};

static struct world *world; /* stays reachable, so that it is no leak */
static struct admit_scratch *scratch;

static void set_up(void)
{
    world = world_new(&(struct world_options){.seed = 1, .groups_partitions = 1});
    world_apply(world, documents);
    client_create_topic(world, world_connect(world), "t.a.dead.g", 1); /* and its retry topic */
    scratch = admit_scratch_new();
}

/* With NAMES_HEADER, the payload is the name, "=" and the value. */
static struct wire_record_header header_of(struct fuzz_step step)
{
    const uint8_t *equals = slice_find(step.payload, '=');
    size_t n = equals ? (size_t)(equals - step.payload.p) : 0;
    if (step.kind & NAMES_HEADER && equals)
        return (struct wire_record_header){slice_of(step.payload.p, n),
                                           slice_from(step.payload, n + 1)};
    size_t i = step.kind % (size_t)(QUARANTINE_HEADERS + LADDER_HEADERS);
    const char *name = i < QUARANTINE_HEADERS ? quarantine_header_name[i]
                                              : ladder_header_name[i - QUARANTINE_HEADERS];
    return (struct wire_record_header){slice_str(name), step.payload};
}

static bool build(struct slice rest, struct bytes *batch)
{
    struct wire_record_header header[HEADERS_MAX];
    struct wire_batch_builder bb;
    struct fuzz_step step;
    size_t n = 0;
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    while (fuzz_take_step(&rest, &step)) {
        if (step.kind & ENDS_RECORD) {
            wire_batch_builder_add(&bb, NOW_MS, step.kind & 1 ? SLICE_LIT("k") : SLICE_NULL,
                                   step.payload, header, n);
            n = 0;
        } else if (n < HEADERS_MAX) {
            header[n++] = header_of(step);
        }
    }
    bool is_built = bb.records_count > 0 && wire_batch_builder_finish(&bb, batch, NULL) == 0;
    wire_batch_builder_free(&bb);
    return is_built;
}

static void check_batch(struct buf *made)
{
    struct wire_batch batch;
    ASSERT(!made ||
           (wire_batch_parse(buf_bytes(made), &batch, NULL) == 0 && wire_batch_crc_ok(&batch)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes batch = {0};
    if (!world)
        set_up();
    if (size == 0 || !build(slice_of(data + 1, size - 1), &batch))
        return 0;
    const struct way *way = &ways[data[0] % (sizeof ways / sizeof *ways)];
    struct admit_job *job = admit_job_new();
    job->view = view_ref(world_view(world));
    job->topic = view_topic_by_name(job->view, slice_str(way->topic));
    ASSERT(job->topic);
    job->principal = SLICE_LIT("anonymous");
    job->writer = MEM_NEW(struct caller);
    job->redrives = way->redrives;
    job->corrects = way->corrects;
    job->away_max_bytes = 1 << 20;
    job->buf = buf_from(batch.p, batch.n);
    job->batch = buf_bytes(job->buf);
    job->now_ms = NOW_MS;
    admit_judge(job, scratch);
    check_batch(job->kept);
    check_batch(job->away);
    for (size_t i = 0; i < job->forwards_n; i++)
        check_batch(job->forward[i].batch);
    admit_job_free(job);
    bytes_free(&batch);
    return 0;
}
