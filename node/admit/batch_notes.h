/* Checks of the batches in a frame, made by the thread that received it, so that the broker need
 * not read their bytes. Only a batch that passes gets a note. The broker checks every other batch
 * itself, so notes never change a response. */
#ifndef ADMIT_BATCH_NOTES_H
#define ADMIT_BATCH_NOTES_H

#include "wire/batch.h"

/* For a smaller frame, decoding it twice costs more than the broker saves. */
enum { BATCH_NOTES_FRAME_MIN_BYTES = 2048 };

/* A produced batch has passed wire_batch_check_client, and a fetched one wire_batch_check. */
struct batch_note {
    struct slice bytes; /* the whole batch, within the frame */
    bool walked; /* its records are well formed, and max_timestamp is the largest of theirs */
    int64_t max_timestamp;
};

/* Walks the records of an uncompressed batch. False if one is malformed. */
bool batch_walk(const struct wire_batch *batch, int64_t *max_timestamp, struct err *why);

struct batch_notes;

/* These take any bytes. The result refers to the frame, is freed with mem_free, and is NULL if
 * there is no note. A response is read as a leader's response to a Fetch of the given version. */
struct batch_notes *batch_notes_of_request(struct slice frame);
struct batch_notes *batch_notes_of_response(struct slice frame, int16_t fetch_version);

/* The note for the batch at exactly this address, or NULL. `notes` may be NULL. */
const struct batch_note *batch_notes_find(const struct batch_notes *notes, struct slice batch);

#endif
