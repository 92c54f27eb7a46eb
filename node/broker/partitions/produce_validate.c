/* Validation of produced batches. They are sent to the pool, where their holders take turns, and
 * return in any order. Their number is bounded by the memory for requests. */
#include "broker/partitions/outcomes.h"
#include "broker/partitions/produce_steps.h"

#include <stdio.h>

static void part_send_to_pool(struct broker *b, struct produce_part *part)
{
    ASSERT(part->job);
    struct admit_job *job = part->job;
    part->job = NULL;
    part->state = PART_JUDGING;
    part->job_id = job->id = ++b->partitions.next_job_id;
    /* While the clock is uncertain, try one of the two candidate times and then the other. */
    job->now_ms = part->other_time ? b->early_ms + b->late_ms - b->time_ms : b->time_ms;
    idmap_put(&b->partitions.judging, job->id, part);
    b->metrics.judged_batches++;
    broker_effect(b, EFFECT_JUDGE)->job = job;
}

/* Copies keep the partitions of their originals. A Link writes as a client when it reverts a
 * migration. Only the gateway states a catalogue version. */
static void part_set_layout(const struct broker *b, struct produce_part *part)
{
    const struct append *a = part->append;
    const struct topic_row *t = part->partition->topic;
    part->job->is_copy = part->is_copy;
    bool is_counted = t->layout.partitioner != PARTITIONER_UNSET && a->origin == APPEND_CLIENT &&
                      a->catalogue_version <= b->view->version && !part->job->is_copy;
    part->job->rejects_misplaced = is_counted && contract_rejects_misplaced(t->view->contract) &&
                                   !layout_history_is_recent(&t->earlier_layouts, b->time_ms);
    part->job->layout = is_counted ? t->layout : (struct key_layout){0};
    if (is_counted)
        part->job->earlier_layouts =
            layout_history_at(&t->earlier_layouts, a->catalogue_version > 0, b->time_ms);
}

void produce_judge(struct broker *b, struct produce_part *part)
{
    const struct partition *p = part->partition;
    if (!part->job) {
        part->job = admit_job_new();
        part->job->buf = buf_ref(part->append->buf);
        part->job->batch = part->batch.bytes;
        part->job->conn_id = part->append->payer;
        part->job->turn_owner = (uintptr_t)part->append->holder;
        snprintf(part->job->principal_text, sizeof part->job->principal_text, "%.*s",
                 SLICE_FMT(part->append->principal));
        part->job->principal = slice_str(part->job->principal_text);
        snprintf(part->job->client_text, sizeof part->job->client_text, "%.*s",
                 SLICE_FMT(part->append->client_id));
        if (part->writer) {
            part->job->writer = MEM_NEW(struct caller);
            *part->job->writer = *part->writer;
        }
        part->job->partition = p->index;
        part->job->redrives = part_is_redrive(part);
        part->job->moves = part->append->moves;
        part->job->corrects = part->append->redrive.corrects;
        part->job->lists_spared = part->append->redrive.is_selection;
        part->job->lists_violations =
            outcomes_are_wanted(part) || outcomes_go_in_message(part) || part->span;
        part->job->away_max_bytes = quarantine_max_bytes(b);
        part->job->drops_invalid = part->acks == 0; /* no response can tell what to send again */
    } else {
        admit_job_again(part->job);
        view_unref(part->job->view);
        b->metrics.judged_again++;
    }
    part->job->view = view_ref(b->view);
    part->job->topic = p->topic->view;
    part->job->quarantine_is_full = quarantine_is_full(b, part);
    part_set_layout(b, part);
    const struct contract *k = p->topic->view->contract;
    part->job->tells_offsets =
        k && (k->retention.cleanup != CLEANUP_DELETE || k->event == CONTRACT_CHANGE);
    part->job->base_offset = part->job->tells_offsets ? plog_end_offset(p->log) : 0;
    part_send_to_pool(b, part);
}

static bool is_by_time(enum verdict_code code)
{
    return code == VERDICT_TIMESTAMP_FUTURE || code == VERDICT_TIMESTAMP_PAST ||
           code == VERDICT_SIGNATURE_FUTURE || code == VERDICT_SIGNATURE_EXPIRED ||
           code == VERDICT_SIGNATURE_KEY_INACTIVE;
}

/* Was the batch rejected, or a record marked for quarantine, only because of the clock, while
 * the clock is uncertain or has been set since the validation? */
bool produce_may_be_in_time(const struct broker *b, const struct admit_job *job)
{
    int64_t set_ms = b->time_ms - job->now_ms;
    bool was_set = set_ms > GROUP_TIME_SET_MS || set_ms < -GROUP_TIME_SET_MS;
    if (!b->group_time.doubted && !was_set)
        return false;
    for (int i = 0; job->away && i < VERDICT_CODE_COUNT; i++)
        if (job->spared_code[i] > 0 && is_by_time((enum verdict_code)i))
            return true;
    if (job->away && job->spared_by_clock)
        return true;
    bool doubted = job->refusals_n > 0;
    for (size_t i = 0; i < job->refusals_n && doubted; i++) {
        const struct verdict *v = &job->refusal[i].verdict;
        doubted = verdict_is_of_rule(v->code) ? v->by_clock : is_by_time(v->code);
    }
    return doubted;
}

struct produce_part *produce_take_judged(struct broker *b, struct admit_job *job)
{
    struct produce_part *part = idmap_remove(&b->partitions.judging, job->id);
    if (!part) { /* its partition was removed meanwhile */
        admit_job_free(job);
        return NULL;
    }
    if (part->append->holder)
        holder_count(part->append->holder, USAGE_VALIDATION_NS, (int64_t)job->took_ns);
    part->job = job;
    part->job_id = 0;
    part->judged_version = job->view->version;
    part->judged_governed = job->topic->governed || view_is_ladder(job->topic);
    part->batch.max_timestamp = job->max_timestamp_ms;
    part->state = PART_JUDGED;
    span_validated(b, part);
    if (part->other_time || !produce_may_be_in_time(b, job))
        return part;
    part->other_time = true;
    produce_judge(b, part);
    return NULL;
}
