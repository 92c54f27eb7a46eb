#include "admit/scratch.h"
#include "admit/within.h"

#include "base/mem.h"

#include <stdio.h>

struct admit_job *admit_job_new(void)
{
    return MEM_NEW(struct admit_job);
}

void admit_job_again(struct admit_job *job)
{
    mem_free(job->refusal);
    mem_free(job->is_dropped);
    mem_free(job->dropped);
    job->is_dropped = NULL;
    job->dropped = NULL;
    job->dropped_n = 0;
    mem_free(job->signature);
    mem_free(job->id_of);
    mem_free(job->spared);
    mem_free(job->spared_index);
    job->spared_index = NULL;
    job->spared_indexes_n = job->spared_indexes_cap = 0;
    mem_free(job->misplaced);
    job->misplaced = NULL;
    job->misplaced_n = 0;
    mem_free(job->traced);
    job->traced = NULL;
    job->traced_n = 0;
    mem_free(job->violation);
    job->violation = NULL;
    job->violations_n = 0;
    mem_free(job->by_rule);
    job->by_rule = NULL;
    job->by_rule_n = 0;
    job->spared_by_clock = false;
    bytes_free(&job->objects);
    buf_unref(job->away);
    buf_unref(job->kept);
    job->away = job->kept = NULL;
    job->away_set = 0;
    for (size_t i = 0; i < job->forwards_n; i++)
        buf_unref(job->forward[i].batch);
    mem_free(job->forward);
    job->forward = NULL;
    job->forwards_n = 0;
    job->refusal = NULL;
    job->signature = NULL;
    job->id_of = NULL;
    job->spared = NULL;
    job->spared_n = 0;
    memset(job->spared_code, 0, sizeof job->spared_code);
    job->spared_twice = job->valid_n = 0;
    job->has_valid_headers = false;
    job->refusals_n = job->signatures_n = job->signed_n = 0;
    job->error = 0;
    job->max_timestamp_ms = -1;
    job->message[0] = 0;
}

void admit_job_free(struct admit_job *job)
{
    if (!job)
        return;
    admit_job_again(job);
    if (job->view)
        view_unref(job->view);
    buf_unref(job->buf);
    mem_free(job->writer);
    mem_free(job->stored);
    mem_free(job->seen);
    mem_free(job->repeats);
    mem_free(job->place);
    bytes_free(&job->missing);
    mem_free(job);
}

void admit_fail(struct admit_job *job, int16_t error, const char *message)
{
    job->error = error;
    snprintf(job->message, sizeof job->message, "%.*s", (int)sizeof job->message - 1, message);
}

struct admit_scratch *admit_scratch_new(void)
{
    struct admit_scratch *s = MEM_NEW(struct admit_scratch);
    s->judge = judge_scratch_new();
    s->codec = wire_codec_scratch_new();
    return s;
}

void admit_scratch_share(struct admit_scratch *s, struct sign_roots *roots)
{
    judge_scratch_share(s->judge, roots);
}

void admit_scratch_on_progress(struct admit_scratch *s, void (*progress)(void *arg), void *arg)
{
    s->progress = progress;
    s->progress_arg = arg;
}

void admit_scratch_free(struct admit_scratch *s)
{
    if (!s)
        return;
    judge_scratch_free(s->judge);
    schema_scratch_free(s->masking);
    wire_codec_scratch_free(s->codec);
    bytes_free(&s->records[0]);
    bytes_free(&s->records[1]);
    mem_free(s->header);
    mem_free(s);
}
