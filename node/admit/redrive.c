/* Parses records that are redriven from the quarantine. They arrive as stored there, with the
 * added headers that give their first arrival time and sender. Removing these restores the
 * original record. */
#include "admit/scratch.h"

#include "base/codec.h"

/* Removes the record's last header if it has this name. */
static bool drop_last_header(struct wire_record *record, const char *name)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    wire_header_iter_init(&it, record);
    for (int32_t i = 1; i < record->headers_count; i++)
        wire_header_next(&it, &h);
    const uint8_t *last = it.p;
    if (!wire_header_next(&it, &h) || !slice_eq_str(h.key, name))
        return false;
    record->headers.n = (size_t)(last - record->headers.p);
    record->headers_count--;
    return true;
}

bool admit_returned(struct admit_returned *r, struct err *err)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    struct wire_record *record = &r->record;
    r->stays = drop_last_header(record, QUARANTINE_KEEP_HEADER);
    r->quarantined = *record;
    (void)drop_last_header(record, QUARANTINE_OFFSET_HEADER);
    int32_t own = record->headers_count - QUARANTINE_HEADERS;
    int known = 0;
    wire_header_iter_init(&it, record);
    for (int32_t i = 0; i < own; i++)
        wire_header_next(&it, &h);
    struct slice headers = slice_of(record->headers.p, (size_t)(it.p - record->headers.p));
    while (own >= 0 && known < QUARANTINE_HEADERS && wire_header_next(&it, &h) &&
           slice_eq_str(h.key, quarantine_header_name[known]))
        r->said[known++] = h.value;
    if (known < QUARANTINE_HEADERS || !time_parse(r->said[QUARANTINE_TIME], &r->came_ms)) {
        err_set(err, ERR_INVALID, "record %d does not come from a quarantine", (int)record->index);
        return false;
    }
    record->headers_count = own;
    record->headers = headers;
    return true;
}

bool admit_names_corrector(const struct admit_job *job, const struct wire_batch *batch,
                           struct slice records)
{
    struct wire_record_iter it;
    struct wire_record record;
    struct slice original, by;
    wire_record_iter_init(&it, records, batch, true);
    while (wire_record_next(&it, &record, NULL) == 1)
        if (!wire_record_header_find(&record, REDRIVE_ORIGINAL_HEADER, &original) ||
            !wire_record_header_find(&record, REDRIVE_CORRECTED_BY_HEADER, &by) ||
            !slice_eq(by, job->principal))
            return false;
    return true;
}
