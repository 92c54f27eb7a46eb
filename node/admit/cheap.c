#include "admit/cheap.h"

#include "admit/scratch.h"
#include "base/minmax.h"
#include "base/random.h"
#include "policy/conversion.h"
#include "schema/linear.h"

static size_t cheap_slot(const struct admit_job *job)
{
    return random_mix((uintptr_t)job->topic) % CHEAP_TOPICS_MAX;
}

static bool cheap_is_known(const struct cheap_topic *t, const struct admit_job *job)
{
    return t->address == (uintptr_t)job->topic && t->view_version == job->view->version;
}

/* A frame or a fallback leads to other schemas, which may have to be compiled. */
static bool is_cheap_part(const struct view_topic *t, bool is_key)
{
    const struct contract *c = t->contract;
    struct schema *schema = NULL;
    if (!(is_key ? view_topic_key_schema(t, &schema) : view_topic_schema(t, &schema)))
        return false;
    return !schema || ((is_key ? c->key.framing : c->value.framing) == FRAMING_NONE &&
                       !contract_falls_back(c, is_key) && schema_is_linear(schema));
}

/* The indexed fields of a rejected record are decoded, by whichever schema it names. */
static bool is_cheap_topic(const struct view_topic *t)
{
    if (t->kind != TOPIC_PLAIN || (t->contract && t->contract->index.n))
        return false;
    return !t->governed ||
           (t->contract && !t->rules && is_cheap_part(t, false) && is_cheap_part(t, true));
}

void cheap_note(struct cheap_batches *c, const struct admit_job *job)
{
    struct cheap_topic *t = &c->topic[cheap_slot(job)];
    if (job->error || job->signed_n) /* the next batch is probably like this one */
        *t = (struct cheap_topic){0};
    else if (job->batch.n <= CHEAP_BYTES && !cheap_is_known(t, job))
        *t = (struct cheap_topic){(uintptr_t)job->topic, job->view->version,
                                  is_cheap_topic(job->topic)};
}

bool cheap_is_candidate(const struct cheap_batches *c, const struct admit_job *job, uint64_t now_ns)
{
    const struct cheap_topic *t = &c->topic[cheap_slot(job)];
    return job->batch.n <= CHEAP_BYTES && !job->redrives && !job->stored &&
           cheap_is_known(t, job) && t->is_cheap &&
           c->paid_ns <= now_ns + (uint64_t)CHEAP_BURST_NS * CHEAP_TIME_PART;
}

/* A limit on the output does not bound the work of gzip and zstd, which build tables for each
 * block. lz4 decodes a whole block at a time, so its frame must declare the smallest size. */
static bool is_cheap_codec(const struct wire_batch *batch)
{
    enum { LZ4_BLOCK_SIZE_AT = WIRE_BATCH_HEADER_BYTES + 5, LZ4_BLOCKS_OF_64_KIB = 0x40 };
    int codec = wire_batch_codec(batch);
    if (codec == WIRE_CODEC_LZ4)
        return batch->bytes.n > LZ4_BLOCK_SIZE_AT &&
               batch->bytes.p[LZ4_BLOCK_SIZE_AT] == LZ4_BLOCKS_OF_64_KIB;
    return codec == WIRE_CODEC_NONE || codec == WIRE_CODEC_SNAPPY;
}

bool cheap_records_qualify(const struct admit_job *job, struct admit_scratch *scratch)
{
    struct wire_batch batch;
    struct slice records, signature;
    struct err err;
    if (wire_batch_parse(job->batch, &batch, &err) || batch.records_count > CHEAP_RECORDS_MAX ||
        !is_cheap_codec(&batch) ||
        wire_batch_records(&batch, CHEAP_BYTES, scratch->codec, &scratch->records[0], &records,
                           &err))
        return false;
    struct wire_record_iter it;
    struct wire_record record;
    int more;
    wire_record_iter_init(&it, records, &batch, true);
    while ((more = wire_record_next(&it, &record, &err)) == 1)
        if (wire_record_header_find(&record, SIGN_HEADER_NAME, &signature))
            return false;
    return more == 0;
}

void cheap_charge(struct cheap_batches *c, uint64_t took_ns, uint64_t now_ns)
{
    c->paid_ns = max_u64(c->paid_ns, now_ns) + took_ns * CHEAP_TIME_PART;
}
