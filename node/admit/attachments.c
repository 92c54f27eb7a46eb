/* Finds the stored objects that the records of a batch name. */
#include "admit/scratch.h"

#include "wire/error.h"

#include <stdlib.h>

void admit_record_objects(const struct wire_record *record, admit_object_seen seen, void *arg)
{
    struct wire_header_iter it;
    struct slice list;
    struct attachment a;
    wire_header_iter_init(&it, record);
    while (wire_header_next_named(&it, ATTACHMENT_HEADER, &list)) {
        while (list.p)
            if (attachment_parse(attachment_next(&list), &a) && !a.url.p)
                seen(arg, record->offset_delta, a.sha256);
    }
}

static int records_objects(const struct wire_batch *batch, struct slice records,
                           admit_object_seen seen, void *arg, struct err *err)
{
    struct wire_record_iter it;
    struct wire_record record;
    int more;
    wire_record_iter_init(&it, records, batch, false);
    while ((more = wire_record_next(&it, &record, err)) == 1)
        admit_record_objects(&record, seen, arg);
    return more;
}

int admit_objects(const struct wire_batch *batch, struct admit_scratch *scratch,
                  admit_object_seen seen, void *arg, size_t *size_bytes, struct err *err)
{
    struct slice records = SLICE_NULL;
    *size_bytes = batch->bytes.n;
    if (batch->records_count == 0 || (batch->attributes & WIRE_BATCH_CONTROL))
        return 0;
    /* The headers that the quarantine adds make a batch larger than it was when produced. */
    int code = wire_batch_stored_records(batch, 2 * (size_t)ADMIT_RECORDS_MAX_BYTES, scratch->codec,
                                         &scratch->records[0], &records, err);
    if (!code)
        code = records_objects(batch, records, seen, arg, err);
    *size_bytes = WIRE_BATCH_HEADER_BYTES + records.n;
    if (scratch->records[0].cap > ADMIT_SCRATCH_KEEP_BYTES)
        bytes_free(&scratch->records[0]);
    return code;
}

static void add_digest(void *arg, int32_t offset_delta, const uint8_t *sha256)
{
    (void)offset_delta;
    bytes_add(arg, sha256, ATTACHMENT_DIGEST_BYTES);
}

void admit_list_objects(struct admit_job *job, const struct wire_batch *batch, struct slice records)
{
    const size_t size = ATTACHMENT_DIGEST_BYTES;
    struct bytes *list = &job->objects;
    size_t n = 0;
    if (records_objects(batch, records, add_digest, list, NULL) != 0 || list->n == 0)
        return;
    qsort(list->p, list->n / size, size, attachment_compare);
    for (size_t at = 0; at < list->n; at += size) {
        if (n > 0 && attachment_compare(list->p + at, list->p + n - size) == 0)
            continue;
        memmove(list->p + n, list->p + at, size);
        n += size;
    }
    list->n = n;
    if (n / size > ATTACHMENTS_PER_BATCH_MAX)
        admit_fail(job, WIRE_E_MESSAGE_TOO_LARGE, "a batch may name at most 16384 objects");
}
