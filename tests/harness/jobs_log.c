/* Reads the jobs and their dead letters from the logs, as soon as any replica has committed them.
 */
#include "harness/damage.h"
#include "harness/jobs.h"
#include "harness/tiered.h"

#include "base/minmax.h"
#include "broker/partitions/tier/space.h"
#include "broker/queue_calls.h"
#include "log/clean.h"

struct jobs_scan {
    struct cluster *c;
    struct jobs *jobs;
    int32_t partition;
    int64_t *next, below;
    void (*read)(const struct jobs_scan *s, const struct wire_batch *b,
                 const struct wire_record *r);
};

int32_t job_number(struct slice value)
{
    return slice_take(&value, "{\"n\":") ? (int32_t)slice_take_int(&value, INT32_MAX) : -1;
}

int32_t job_number_of_item(struct cluster *c, const struct json_doc *doc, uint32_t item)
{
    uint32_t raw = json_get(doc, item, "value_base64"), value = json_get(doc, item, "value");
    struct bytes stored = {0};
    value = value != JSON_NONE ? value : json_get(doc, item, "data");
    if (raw == JSON_NONE)
        return job_number(json_raw(doc, value != JSON_NONE ? value : item));
    (void)base64_get(json_string(doc, raw, &c->arena), &stored);
    int32_t number = job_number(bytes_slice(&stored));
    bytes_free(&stored);
    return number;
}

int64_t job_letter_offset(const struct wire_record *letter)
{
    struct slice text = SLICE_LIT("");
    (void)wire_record_header_find(letter, DEAD_LETTER_OFFSET, &text);
    return slice_to_int(text, INT64_MAX);
}

/* The topic has one transactional producer. */
static void read_marker(const struct jobs_scan *s, const struct wire_batch *b)
{
    struct jobs_partition *p = &s->jobs->partition[s->partition];
    for (struct job *job = p->job; job < p->job + b->base_offset; job++) {
        if (job->kind != JOB_OPEN)
            continue;
        job->kind = exact_marker_commits(b) ? JOB_COMMITTED : JOB_ABORTED;
        job->is_excused |=
            job->kind == JOB_ABORTED && (!s->jobs->reads_aborted || s->jobs->is_compacted);
    }
    p->has_open_transaction = false;
}

static void read_job(const struct jobs_scan *s, const struct wire_batch *b,
                     const struct wire_record *r)
{
    struct jobs_partition *p = &s->jobs->partition[s->partition];
    struct job *job = job_at(s->jobs, s->partition, wire_record_offset(b, r));
    if (b->attributes & WIRE_BATCH_CONTROL) {
        job->kind = JOB_NONE;
        read_marker(s, b);
        return;
    }
    job->kind = b->attributes & WIRE_BATCH_TRANSACTIONAL ? JOB_OPEN : JOB_COMMITTED;
    job->number = job_number(r->value);
    job->key = r->key.p ? (int32_t)slice_to_int(r->key, JOBS_KEYS) : 0;
    ASSERT(job->number > 0 && job->key >= 0);
    p->has_open_transaction |= job->kind == JOB_OPEN;
    job->earlier = job->key ? p->last_of[job->key] : NULL;
    if (job->earlier && s->jobs->is_compacted)
        p->last_of[job->key]->is_excused = p->last_of[job->key]->is_superseded = true;
    p->last_of[job->key] = job;
}

/* 64 */
static void read_letter(const struct jobs_scan *s, const struct wire_batch *b,
                        const struct wire_record *r)
{
    struct jobs *j = s->jobs;
    struct job *job = job_at(j, s->partition, job_letter_offset(r));
    struct slice why;
    if (wire_record_header_find(r, ladder_header_name[LADDER_REFUSED], &why)) {
        if (!job->is_excused)
            job_violation(s->c, j, job, "is not redriven, although the log has it");
        return;
    }
    cluster_trace(s->c, "%s/%d: %lld has a dead letter, sequence %d", j->topic, s->partition,
                  (long long)job_letter_offset(r), b->base_sequence);
    if (job->kind != JOB_UNREAD && job_number(r->value) != job->number)
        job_violation(s->c, j, job, "has a dead letter with another value");
    if (!job->was_given_up)
        job_violation(s->c, j, job, "is a dead letter before its last attempt");
    if (job->letters++ > job->extra_letters)
        job_violation(s->c, j, job, "is a dead letter twice");
    job->has_letter = true;
    j->letters++;
    bytes_clear(&j->partition[s->partition].letters);
    bytes_add_slice(&j->partition[s->partition].letters, b->bytes);
}

static bool scan_jobs_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    const struct jobs_scan *s = arg;
    struct wire_batch b;
    struct wire_record_iter it;
    struct wire_record r;
    struct bytes scratch = {0};
    struct slice plain = SLICE_NULL;
    int code = wire_batch_parse(bytes, &b, NULL);
    ASSERT(code == 0 && b.base_offset == base_offset);
    if (wire_batch_last_offset(&b) >= s->below)
        return false;
    struct wire_codec_scratch *codec = wire_batch_codec(&b) ? wire_codec_scratch_new() : NULL;
    code = wire_batch_records(&b, 1 << 20, codec, &scratch, &plain, NULL);
    ASSERT(code == 0);
    wire_record_iter_init(&it, plain, &b, false);
    while (wire_record_next(&it, &r, NULL) == 1)
        if (wire_record_offset(&b, &r) >= *s->next)
            s->read(s, &b, &r);
    *s->next = wire_batch_last_offset(&b) + 1;
    bytes_free(&scratch);
    if (codec)
        wire_codec_scratch_free(codec);
    return true;
}

static void scan_jobs(struct jobs_scan s, struct sim_node *n, const struct partition *p)
{
    s.below = p->high_watermark;
    if (s.below > *s.next && tiered_scan(s.c, n, p->log, *s.next, scan_jobs_batch, &s) &&
        !damage_is_in(s.c, n, p->log))
        cluster_violation(s.c, "node %d cannot read its log", n->at + 1);
}

/* A queue skips the records that retention is about to remove, unless it has begun them. */
static void follow_removals(struct jobs *j, const struct partition *replica)
{
    struct jobs_partition *p = &j->partition[replica->index];
    while (p->expiring_end < replica->unfinished.expiring_end) {
        struct job *job = job_at(j, replica->index, p->expiring_end++);
        job->is_excused = job->is_expiring = true;
    }
    p->cleaned = max_i64(p->cleaned, plog_cleaned_offset(replica->log));
}

void jobs_follow(struct cluster *c, struct jobs *j, struct sim_node *n)
{
    const struct topic_row *t = topic_by_name(n->broker, slice_str(j->topic));
    const struct topic_row *dead = topic_by_name(n->broker, slice_str(j->letters_topic));
    j->was_short_of_space |= tier_space_is_short(n->broker);
    for (int32_t i = 0; t && i < JOBS_PARTITIONS; i++) {
        struct jobs_partition *p = &j->partition[i];
        if (t->partition[i])
            scan_jobs((struct jobs_scan){c, j, i, &p->end, .read = read_job}, n, t->partition[i]);
        if (t->partition[i])
            follow_removals(j, t->partition[i]);
        while (t->partition[i] && p->start < tiered_log_start(c, t->partition[i]->log))
            job_at(j, i, p->start++)->is_excused = true;
        if (dead && dead->partition[i])
            scan_jobs((struct jobs_scan){c, j, i, &p->letters_end, .read = read_letter}, n,
                      dead->partition[i]);
    }
}
