#include "admit/batch_notes.h"

#include "base/mem.h"
#include "wire/api.h"
#include "wire/header.h"
#include "wire/message.h"

enum { DECODE_MAX_BYTES = 1 << 20, NOTES_MAX = 4096 }; /* the broker checks what exceeds these */

struct batch_notes {
    size_t n, cap;
    struct batch_note note[]; /* by address */
};

static bool add(struct batch_notes **notes, struct batch_note note)
{
    size_t n = *notes ? (*notes)->n : 0, cap = *notes ? (*notes)->cap : 0;
    if (n == NOTES_MAX)
        return false;
    if (n == cap) {
        cap = cap ? 2 * cap : 4;
        *notes = mem_realloc(*notes, sizeof **notes + cap * sizeof note);
        (*notes)->cap = cap;
    }
    (*notes)->note[n] = note;
    (*notes)->n = n + 1;
    return true;
}

static void note_produced(struct batch_notes **notes, struct slice records)
{
    struct wire_batch batch;
    if (wire_batch_parse(records, &batch, NULL) || wire_batch_check_client(&batch, NULL))
        return;
    struct batch_note note = {.bytes = batch.bytes};
    note.walked = wire_batch_codec(&batch) == WIRE_CODEC_NONE &&
                  batch_walk(&batch, &note.max_timestamp, NULL);
    (void)add(notes, note);
}

static void note_fetched(struct batch_notes **notes, struct slice records)
{
    struct wire_batch batch;
    while (records.n > 0 && wire_batch_parse(records, &batch, NULL) == 0 &&
           wire_batch_check(&batch, NULL) == 0 &&
           add(notes, (struct batch_note){.bytes = batch.bytes}))
        records = slice_of(records.p + batch.bytes.n, records.n - batch.bytes.n);
}

bool batch_walk(const struct wire_batch *batch, int64_t *max_timestamp, struct err *why)
{
    struct wire_record_iter it;
    struct wire_record record;
    int64_t max_ms = -1;
    wire_record_iter_init(&it, batch->records, batch, true);
    int more;
    while ((more = wire_record_next(&it, &record, why)) == 1) {
        int64_t time_ms = wire_record_timestamp(batch, &record);
        max_ms = time_ms > max_ms ? time_ms : max_ms;
    }
    if (more == 0)
        *max_timestamp = max_ms;
    return more == 0;
}

struct batch_notes *batch_notes_of_request(struct slice frame)
{
    struct wire_request_header header;
    struct slice body;
    if (wire_decode_request_header(frame, &header, &body, NULL) || header.api_key != WIRE_PRODUCE)
        return NULL;
    struct batch_notes *notes = NULL;
    struct arena arena;
    void *decoded;
    arena_init(&arena, DECODE_MAX_BYTES);
    if (wire_decode_request(WIRE_PRODUCE, header.api_version, body, &arena, &decoded, NULL) == 0) {
        const struct wire_produce_request *request = decoded;
        for (int32_t i = 0; i < request->topic_data_n; i++)
            for (int32_t j = 0; j < request->topic_data[i].partition_data_n; j++)
                note_produced(&notes, request->topic_data[i].partition_data[j].records);
    }
    arena_free(&arena);
    return notes;
}

struct batch_notes *batch_notes_of_response(struct slice frame, int16_t fetch_version)
{
    int32_t correlation_id;
    struct slice body;
    if (wire_decode_response_header(frame, WIRE_FETCH, fetch_version, &correlation_id, &body, NULL))
        return NULL;
    struct batch_notes *notes = NULL;
    struct arena arena;
    void *decoded;
    arena_init(&arena, DECODE_MAX_BYTES);
    if (wire_decode_response(WIRE_FETCH, fetch_version, body, &arena, &decoded, NULL) == 0) {
        const struct wire_fetch_response *response = decoded;
        for (int32_t i = 0; i < response->responses_n; i++)
            for (int32_t j = 0; j < response->responses[i].partitions_n; j++)
                note_fetched(&notes, response->responses[i].partitions[j].records);
    }
    arena_free(&arena);
    return notes;
}

const struct batch_note *batch_notes_find(const struct batch_notes *notes, struct slice batch)
{
    size_t lo = 0, hi = notes ? notes->n : 0;
    while (lo < hi) {
        size_t middle = lo + (hi - lo) / 2;
        const struct batch_note *note = &notes->note[middle];
        if (note->bytes.p == batch.p)
            return note->bytes.n == batch.n ? note : NULL;
        if ((uintptr_t)note->bytes.p < (uintptr_t)batch.p)
            lo = middle + 1;
        else
            hi = middle;
    }
    return NULL;
}
