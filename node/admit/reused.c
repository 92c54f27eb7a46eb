#include "admit/reused.h"
#include "admit/scratch.h"

#include "base/check.h"

enum { REASONS_MAX_BYTES = 2048 }; /* what the quarantine's headers add to a record */

/* The job has been validated, so its records can be read. */
static void record_at(const struct admit_job *job, struct admit_cursor *c, int32_t index,
                      struct admit_returned *out)
{
    bool is_read = admit_cursor_at(c, index);
    out->record = c->record;
    ASSERT(is_read);
    if (job->redrives)
        (void)admit_returned(out, NULL);
}

static void cursor_open(const struct admit_job *job, struct admit_scratch *scratch,
                        struct admit_cursor *c)
{
    bool is_open = admit_cursor_open(c, scratch, 0, job->batch);
    ASSERT(is_open);
}

void admit_describe_reused(struct admit_job *job, struct admit_scratch *scratch,
                           const int32_t *index, size_t n, struct admit_refusal *out)
{
    struct admit_cursor c;
    struct admit_returned was = {0};
    struct verdict verdict;
    admit_reused_verdict(job->topic->contract, &verdict);
    cursor_open(job, scratch, &c);
    for (size_t i = 0; i < n; i++) {
        record_at(job, &c, index[i], &was);
        admit_describe_refusal(job, &out[i], &was.record, &verdict);
    }
    record_ids_free(job->ids);
    job->ids = NULL;
}

/* Half of the limit leaves room for records that compression makes larger. */
static bool has_room(const struct admit_split *s, const struct wire_record *record)
{
    size_t size_bytes = s->away.records.n + record->bytes.n + REASONS_MAX_BYTES;
    return size_bytes <= s->job->away_max_bytes / 2 && size_bytes <= ADMIT_RECORDS_MAX_BYTES &&
           record->headers_count < WIRE_RECORD_HEADERS_MAX - QUARANTINE_HEADERS;
}

struct buf *admit_split_reused(const struct admit_job *job, struct admit_scratch *scratch,
                               const int32_t *index, size_t n, int64_t end_offset, size_t *taken_n)
{
    ASSERT(n > 0);
    struct admit_job now = *job; /* borrows everything */
    struct admit_cursor c;
    struct admit_split s;
    struct admit_returned was = {0};
    struct verdict verdict;
    now.base_offset = end_offset;
    admit_reused_verdict(job->topic->contract, &verdict);
    cursor_open(job, scratch, &c);
    admit_split_begin(&s, &now, &c.batch);
    for (*taken_n = 0; *taken_n < n && !s.too_large; ++*taken_n) {
        record_at(job, &c, index[*taken_n], &was);
        if (*taken_n > 0 && !has_room(&s, &was.record))
            break;
        admit_split_off(&s, &was.record, &verdict, job->redrives ? &was : NULL);
    }
    struct bytes out = {0};
    bool fits = !s.too_large && admit_split_finish_away(&s, &out, NULL) == 0 && !s.too_large;
    struct buf *batch = fits ? buf_from(out.p, out.n) : NULL;
    bytes_free(&out);
    admit_split_end(&s, SLICE_NULL);
    return batch;
}

bool admit_has_only_reused(struct slice batch, struct admit_scratch *scratch)
{
    struct admit_cursor c;
    int more = admit_cursor_open(&c, scratch, 0, batch) ? 1 : ERR_CORRUPT;
    while (more == 1 && (more = wire_record_next(&c.it, &c.record, NULL)) == 1) {
        struct slice code;
        if (!wire_record_header_find(&c.record, quarantine_header_name[QUARANTINE_CODE], &code) ||
            !slice_eq_str(code, verdict_code_name(VERDICT_ONCE_ID_REUSED)))
            return false;
    }
    return more == 0;
}
