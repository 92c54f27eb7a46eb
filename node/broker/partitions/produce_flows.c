#include "broker/partitions/produce_steps.h"

static struct flow_id producer_of(const struct produce_part *part, struct slice key_id)
{
    return (struct flow_id){.kind = FLOW_PRODUCER,
                            .topic_id = part->partition->topic->view->id.bytes,
                            .name = key_id,
                            .principal = part->append->principal,
                            .client_id = part->append->client_id,
                            .transactional_id = part->append->transactional_id};
}

static bool is_stored_with_signature(const struct admit_job *job, size_t i)
{
    return job->signature[i].present && !(job->repeats && job->repeats[i]) &&
           !(job->away && job->seen && job->seen[i]);
}

/* Counts each run of records with the same signer once, and takes them out of `left`. */
static void count_signed(struct broker *b, const struct produce_part *part,
                         struct flow_counts *left)
{
    const struct admit_job *job = part->job;
    for (size_t i = 0; i < job->signatures_n && left->records > 0;) {
        if (!is_stored_with_signature(job, i)) {
            i++;
            continue;
        }
        uint64_t hash = job->signature[i].kid_hash;
        struct flow_counts run = {0};
        for (; i < job->signatures_n && run.records < left->records &&
               is_stored_with_signature(job, i) && job->signature[i].kid_hash == hash;
             i++)
            run.records++;
        run.bytes = left->bytes * run.records / left->records;
        left->records -= run.records;
        left->bytes -= run.bytes;
        broker_flows_count(b, part->partition->topic->view,
                           producer_of(part, broker_flows_key_id(b, hash)), run);
    }
}

/* Returns 0 if the record has no verified signature. */
static uint64_t signer_of(const struct admit_job *job, size_t i)
{
    return i < job->signatures_n && job->signature[i].present ? job->signature[i].kid_hash : 0;
}

/* Counts each run of records with the same signer once. */
static void count_misplaced(struct broker *b, const struct produce_part *part)
{
    const struct admit_job *job = part->job;
    struct topic_row *t = part->partition->topic;
    for (size_t i = 0; i < job->misplaced_n;) {
        uint64_t signer = signer_of(job, i);
        struct flow_counts run = {.layout = key_layout_id(job->layout)};
        for (; i < job->misplaced_n && signer_of(job, i) == signer; i++)
            run.misplaced += job->misplaced[i];
        if (run.misplaced == 0)
            continue;
        t->counters.misplaced += run.misplaced;
        broker_flows_count(b, t->view,
                           producer_of(part, signer ? broker_flows_key_id(b, signer) : SLICE_NULL),
                           run);
    }
}

void produce_flow_stored(struct broker *b, const struct produce_part *part,
                         const struct wire_batch *stored)
{
    struct flow_counts left = {.records = (uint64_t)stored->records_count,
                               .bytes = stored->bytes.n};
    if (part->append->origin != APPEND_CLIENT)
        return;
    if (part->job && part->job->signed_n > 0)
        count_signed(b, part, &left);
    if (left.records > 0)
        broker_flows_count(b, part->partition->topic->view, producer_of(part, SLICE_NULL), left);
    if (part->job)
        count_misplaced(b, part);
}

static void count_unstored(struct broker *b, const struct produce_part *part, struct slice key_id,
                           struct flow_counts counts)
{
    struct flow_id id = producer_of(part, key_id);
    /* The signature may not have been verified, so the claim counts only if this principal has
     * written with that key before. */
    if (key_id.n && !flows_find(b->flows.table, &id))
        id.name = SLICE_NULL;
    broker_flows_count(b, part->partition->topic->view, id, counts);
}

void produce_flow_rejected(struct broker *b, const struct produce_part *part, struct slice key_id,
                           uint32_t records)
{
    if (part->append->origin == APPEND_CLIENT && records > 0)
        count_unstored(b, part, key_id, (struct flow_counts){.rejected = records});
}

void produce_flow_neighbours(struct broker *b, const struct produce_part *part, struct slice key_id,
                             uint32_t records)
{
    if (part->append->origin == APPEND_CLIENT && records > 0)
        count_unstored(b, part, key_id, (struct flow_counts){.neighbours = records});
}

void produce_flow_early(struct broker *b, const struct produce_part *part)
{
    if (part->append->origin == APPEND_CLIENT)
        count_unstored(b, part, SLICE_NULL, (struct flow_counts){0});
}

void produce_flow_repeated(struct broker *b, const struct produce_part *part)
{
    const struct admit_job *job = part->job;
    uint64_t previous = 0;
    for (size_t i = 0; part->append->origin == APPEND_CLIENT && i < job->signatures_n; i++) {
        uint64_t hash =
            job->signed_n > 0 && job->signature[i].present ? job->signature[i].kid_hash : 0;
        if (i > 0 && hash == previous)
            continue;
        previous = hash;
        struct flow_id id = producer_of(part, hash ? broker_flows_key_id(b, hash) : SLICE_NULL);
        id.kind = FLOW_WRITE_PERMISSION;
        broker_flows_count(b, part->partition->topic->view, id, (struct flow_counts){0});
    }
}
