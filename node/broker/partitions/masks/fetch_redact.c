/* Fetch: ranges that are masked or have erased records. One job rebuilds them all once they are
 * verified. Its results take the place of the ranges, and are sifted for gaps like any other. */
#include "broker/partitions/fetch_read.h"

#include "log/repair.h"

static bool has_range(const struct fetch_part *part)
{
    return part->partition && !part->error && part->range.size_bytes > 0;
}

static bool has_resolved(const struct fetch_part *part)
{
    return part->partition->topic->view->resolved && part->work->follower < 0 &&
           !part->work->copies_log &&
           redact_has_resolved(part->partition, part->range.first_offset, part->range.next_offset);
}

static bool needs_redaction(const struct fetch_part *part)
{
    return has_range(part) &&
           (part->is_masked || has_resolved(part) ||
            (part->partition->topic->view->erasures && part->work->follower < 0 &&
             redact_has_erased(part->partition, part->range.first_offset, part->range.next_offset,
                               part->tiered != NULL)));
}

/* The room that the parts which are sent as they are stored leave to the others. */
static uint64_t room_left(const struct fetch_work *work)
{
    uint64_t used = 0;
    for (uint32_t i = 0; i < work->parts_n; i++)
        if (!work->part[i].is_in_job && !needs_redaction(&work->part[i]))
            used += fetch_size_bytes(&work->part[i]);
    return work->room > used ? work->room - used : 0;
}

static void report_unreadable(const struct broker *b, struct fetch_part *part)
{
    plog_suspect(part->partition->log, part->range.first_offset, part->range.next_offset);
    fetch_unreadable(b, part);
}

static void add_part(struct broker *b, struct redact_job *job, struct fetch_part *part)
{
    struct redact_item *item = redact_job_add(job, part->partition, part->is_masked);
    struct send_part batches = {.buf = part->tiered, .range = part->range};
    if (!item) {
        part->range.size_bytes = 0;
        part->tiered = NULL;
        return;
    }
    item->part = (uint32_t)(part - part->work->part);
    item->keeps_resolved = part->work->copies_log;
    item->blanks = part->is_masked && part->work->audience == AUDIENCE_BACKUP;
    item->from = part->is_masked && !item->blanks ? part->from : 0;
    item->room = part->max_bytes > 0 ? (uint64_t)part->max_bytes : 0;
    if (part->tiered)
        batches.bytes = slice_of(part->tiered->data + part->range.position, part->range.size_bytes);
    part->is_in_job = true;
    if (redact_job_copy(b, job, &batches) == REDACT_UNREADABLE)
        report_unreadable(b, part);
}

bool fetch_redact_first(struct broker *b, struct fetch_work *work)
{
    uint32_t i = 0;
    while (i < work->parts_n && !needs_redaction(&work->part[i]))
        i++;
    if (i == work->parts_n)
        return false;
    fetch_expect_redaction(work);
    struct redact_job *job = redaction_begin(b, &work->redaction, room_left(work));
    if (!job)
        return true;
    for (; i < work->parts_n; i++)
        if (needs_redaction(&work->part[i]))
            add_part(b, job, &work->part[i]);
    redaction_start(b, &work->redaction, job);
    return true;
}

/* The emptied batches are then sent too, so that the reader can tell which were aborted. */
static void report_withheld(struct fetch_part *part, const struct redact_item *item)
{
    struct fetch_work *work = part->work;
    struct wire_fetch_response_withheld *range =
        arena_alloc(work->arena, item->omitted_n * sizeof *range);
    for (size_t i = 0; i < item->omitted_n; i++)
        range[i] = (struct wire_fetch_response_withheld){.first_offset = item->omitted[i].first,
                                                         .last_offset = item->omitted[i].last};
    if (!work->withheld)
        work->withheld = arena_zalloc(work->arena, work->parts_cap, sizeof *work->withheld);
    work->withheld[item->part] = (struct fetch_withheld){range, (int32_t)item->omitted_n};
    part->is_sifted = true;
}

static void use_result(struct broker *b, struct fetch_part *part, const struct redact_item *item)
{
    const struct fetch_work *work = part->work;
    bool is_usable = has_range(part) && item->result && item->masks == part->is_masked &&
                     redact_item_is_current(b, &work->redaction, item, part->partition);
    if (has_range(part) && item->is_damaged && !item->result && !part->tiered)
        report_unreadable(b, part);
    part->tiered = is_usable ? item->result : NULL;
    part->range.position = 0;
    part->range.size_bytes = is_usable ? item->result->n : 0;
    part->range.next_offset = item->next_offset;
    part->range.verified = true;
    part->is_sifted = false;
    part->sifted.pieces_n = 0;
    if (is_usable && work->reports_withheld && item->omitted_n > 0)
        report_withheld(part, item);
}

bool fetch_use_redacted(struct broker *b, struct fetch_work *work)
{
    for (uint32_t i = 0; i < work->parts_n; i++) /* the need has arisen since the job began */
        if (!work->part[i].is_in_job && needs_redaction(&work->part[i]))
            work->part[i].range.size_bytes = 0;
    uint64_t room = room_left(work);
    const struct redact_item *item = work->redaction.item;
    bool has_records = false;
    for (uint32_t i = 0; i < work->parts_n; i++) {
        struct fetch_part *part = &work->part[i];
        if (part->is_in_job) {
            ASSERT(item->part == i);
            part->is_in_job = false;
            part->room = item->room < room ? item->room : room;
            part->is_first = !has_records;
            use_result(b, part, item++);
            if (has_range(part))
                fetch_sift(b, part, fetch_limit(b, part));
            uint64_t size_bytes = fetch_size_bytes(part);
            room -= size_bytes < room ? size_bytes : room;
        }
        has_records |= has_range(part);
    }
    work->redaction.item = NULL;
    return has_records;
}
