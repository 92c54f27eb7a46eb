#include "admit/survey.h"
#include "admit/scratch.h"

static void survey_record(struct admit_survey *s, const struct wire_batch *batch,
                          const struct wire_record *record)
{
    const struct record_id *id;
    bool undecodable;
    admit_record_objects(record, s->object_seen, s->arg);
    size_t n = record_ids_read_stored(s->ids, s->partition, batch, record, &id, &undecodable);
    for (size_t i = 0; i < n; i++)
        s->id_seen(s->arg, record_ids_hash(id[i].text, s->key));
    if (record_ids_lacks_any(s->ids))
        s->id_seen(s->arg, record_ids_rehash(RECORD_IDS_LACKING, s->key));
    s->has_undecodable |= undecodable;
}

bool admit_survey_batch(struct admit_survey *s, const struct wire_batch *batch)
{
    struct wire_record_iter it;
    struct wire_record record;
    int more;
    if (batch->records_count == 0 || (batch->attributes & WIRE_BATCH_CONTROL))
        return true;
    if (!s->ids) {
        s->ids = record_ids_new();
        record_ids_select(s->ids, s->view, s->topic);
    }
    if (!s->codec && wire_batch_codec(batch))
        s->codec = wire_codec_scratch_new();
    if (wire_record_iter_open(&it, batch, 2 * (size_t)ADMIT_RECORDS_MAX_BYTES, s->codec,
                              &s->records, NULL))
        return false;
    bool reads_content = record_ids_reads_content(s->ids);
    while ((more = wire_record_next(&it, &record, NULL)) == 1) {
        int64_t time_ms = batch->attributes & WIRE_BATCH_LOG_APPEND_TIME
                              ? batch->max_timestamp
                              : wire_record_timestamp(batch, &record);
        if (!s->has_records || time_ms < s->oldest_ms)
            s->oldest_ms = time_ms;
        s->has_records = true;
        if (reads_content || record.headers_count > 0)
            survey_record(s, batch, &record);
    }
    return more == 0;
}

uint64_t admit_survey_rules(const struct admit_survey *s)
{
    return record_ids_digest(s->view, s->topic);
}

void admit_survey_free(struct admit_survey *s)
{
    record_ids_free(s->ids);
    wire_codec_scratch_free(s->codec);
    bytes_free(&s->records);
}
