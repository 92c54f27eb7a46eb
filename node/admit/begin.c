#include "admit/admit.h"

#include "wire/error.h"

static int16_t admit_error_of(int code)
{
    switch (code) {
    case ERR_CORRUPT:
        return WIRE_E_CORRUPT_MESSAGE;
    case ERR_UNSUPPORTED:
        return WIRE_E_UNSUPPORTED_COMPRESSION_TYPE;
    default:
        return WIRE_E_INVALID_RECORD;
    }
}

int16_t admit_begin(struct slice records, const struct batch_note *note, int16_t produce_version,
                    int64_t max_bytes, struct wire_batch *out, struct err *why)
{
    if (records.n == 0) {
        err_set(why, ERR_INVALID, "the request contains no record batch for this partition");
        return WIRE_E_INVALID_RECORD;
    }
    /* A batch that is cut short or of another format will not get better by sending it again, so it
     * is 87, never the retriable 2. */
    if (wire_batch_parse(records, out, why))
        return WIRE_E_INVALID_RECORD;
    if (out->bytes.n != records.n) {
        err_set(why, ERR_INVALID,
                "a Produce request must contain exactly one batch for each partition");
        return WIRE_E_INVALID_RECORD;
    }
    if ((int64_t)records.n > max_bytes) {
        err_set(why, ERR_LIMIT, "the batch has %zu bytes, the topic allows %lld", records.n,
                (long long)max_bytes);
        return WIRE_E_MESSAGE_TOO_LARGE;
    }
    int code = note ? 0 : wire_batch_check_client(out, why);
    if (code)
        return admit_error_of(code);
    if (out->attributes & WIRE_BATCH_CONTROL) {
        err_set(why, ERR_INVALID, "clients may not write control batches");
        return WIRE_E_INVALID_RECORD;
    }
    if (wire_batch_codec(out) == WIRE_CODEC_ZSTD && produce_version < 7) {
        err_set(why, ERR_UNSUPPORTED, "zstd needs Produce version 7 (KIP-110)");
        return WIRE_E_UNSUPPORTED_COMPRESSION_TYPE;
    }
    return 0;
}

bool admit_is_ahead(const struct view_topic *topic, int64_t timestamp_ms, int64_t now_ms)
{
    return timestamp_ms > now_ms && timestamp_ms - now_ms > topic->timestamp_after_max_ms &&
           !topic->log_append_time;
}

int16_t admit_walk(struct wire_batch *batch, const struct batch_note *note,
                   const struct view_topic *topic, int64_t now_ms, struct err *why)
{
    if (note && note->walked)
        batch->max_timestamp = note->max_timestamp;
    else if (!batch_walk(batch, &batch->max_timestamp, why))
        return WIRE_E_INVALID_RECORD;
    return admit_is_ahead(topic, batch->max_timestamp, now_ms) ? WIRE_E_INVALID_TIMESTAMP : 0;
}
