#include "commands/records/redrive/chunk.h"

#include "base/compare.h"
#include "base/mem.h"
#include "policy/delivery/quarantine.h"
#include "wire/error.h"

#include <stdlib.h>

#define DOUBTFUL_REASON                                                                            \
    "the key may have been written or deleted since, longer ago than the topic remembers; to "     \
    "redrive it anyway, add --accept " DELETED_KEYS_GUARD

#define OTHER_VALUE_REASON                                                                         \
    "the key has another value in the topic, and writ-retry-origin has no offset that shows "      \
    "which "                                                                                       \
    "is newer; to deliver the letter, add --overwrite"

/* What has become of one attempt. With any other than the last two, the chunk is sent again. */
enum attempt { ATTEMPT_REJECTED, ATTEMPT_OVERTAKEN, ATTEMPT_VALID, ATTEMPT_OVER };

static bool is_for_queue(const struct chunk *c)
{
    return c->item[0].is_for_queue;
}

static struct superseded *keys_of(const struct chunk *c)
{
    return is_for_queue(c) ? &c->r->letters : &c->r->superseded;
}

static struct offset_set pending_offsets(const struct chunk *c)
{
    struct offset_set set = {0};
    int64_t *offset = mem_zalloc(c->n, sizeof *offset);
    size_t n = 0;
    for (size_t i = 0; i < c->n; i++)
        if (c->item[i].fate == SELECTED_PENDING)
            offset[n++] = c->item[i].offset;
    qsort(offset, n, sizeof *offset, compare_as_u64);
    for (size_t i = 0; i < n; i++)
        offset_set_add(&set, offset[i], offset[i] + 1);
    mem_free(offset);
    return set;
}

static void note_resolved(struct redrive *r, int64_t offset)
{
    struct offset_set one = {0};
    if (r->is_dry_run)
        return;
    offset_set_add(&one, offset, offset + 1);
    offset_set_add_all(&r->partition.resolves, &one);
    offset_set_free(&one);
}

/* ---- newer values ---- */

static int catch_up(struct chunk *c, struct err *err)
{
    struct redrive *r = c->r;
    if (is_for_queue(c))
        return redrive_read_later_writes(r, &c->waits, err);
    if (!superseded_applies(&r->superseded))
        return 0;
    int rc = redrive_scan_keys(r, err);
    if (r->superseded.of_consumers) { /* a letter's partition says nothing about its origin */
        for (int32_t i = 0; i < r->superseded.topic.partitions_n && rc == 0 && !c->waits; i++)
            rc = superseded_catch_up(&r->superseded, i, &c->waits, err);
        return rc;
    }
    int32_t last = -1;
    for (size_t i = 0; i < c->n && rc == 0 && !c->waits; i++) {
        int32_t origin = c->item[i].origin;
        if (origin != c->item[i].destination && origin != last)
            rc = superseded_catch_up(&r->superseded, origin, &c->waits, err);
        last = origin;
    }
    if (rc != 0 || c->waits)
        return rc;
    return superseded_catch_up(&r->superseded, c->item[0].destination, &c->waits, err);
}

static enum letter_status status_of(struct superseded *s, const struct selected *one)
{
    const struct wire_batch batch = {.producer_id =
                                         one->was_rejected_again ? QUARANTINE_PRODUCER_ID : -1};
    if (s->of_consumers)
        return superseded_compare_letter(s, &one->record, one->stored);
    return superseded_has(s, &batch, &one->record) ? LETTER_IS_SUPERSEDED : LETTER_IS_CURRENT;
}

static void compare_key(struct chunk *c, struct selected *one)
{
    struct redrive *r = c->r;
    struct superseded *s = keys_of(c);
    const enum letter_status status = status_of(s, one);
    if (status == LETTER_MAY_BE_SUPERSEDED) {
        redrive_refusals_add(&r->counts.refused, SLICE_LIT(OTHER_VALUE_REASON), 1);
        one->fate = SELECTED_STAYS;
    } else if (status == LETTER_IS_SUPERSEDED) {
        r->counts.left_out++;
        one->fate = s->keeps ? SELECTED_STAYS : SELECTED_RESOLVED;
        if (!s->keeps)
            note_resolved(r, one->offset);
    } else if (one->is_for_queue && superseded_is_forgotten(s, &one->record)) {
        redrive_refusals_add_forgotten(&r->counts.refused, 1);
        one->fate = SELECTED_STAYS;
    } else if (!one->is_for_queue && superseded_is_doubtful(s, &one->record, one->stored.time_ms) &&
               !redrive_accepts(r, DELETED_KEYS_GUARD)) {
        redrive_refusals_add(&r->counts.refused, SLICE_LIT(DOUBTFUL_REASON), 1);
        one->fate = SELECTED_STAYS;
    }
    r->counts.seen += one->fate != SELECTED_PENDING;
}

/* Returns the number of records that are still pending. */
static size_t leave_out(struct chunk *c)
{
    size_t pending_n = 0;
    for (struct selected *one = c->item; one < c->item + c->n; one++) {
        if (one->fate == SELECTED_PENDING &&
            offset_set_has(&c->r->partition.state.offsets, one->offset))
            one->fate = SELECTED_RESOLVED;
        if (one->fate == SELECTED_PENDING && superseded_applies(keys_of(c)))
            compare_key(c, one);
        pending_n += one->fate == SELECTED_PENDING;
    }
    return pending_n;
}

/* ---- the batch ---- */

static int build_batch(struct chunk *c, struct err *err)
{
    struct redrive *r = c->r;
    struct wire_batch_builder builder;
    bool tells_arrival = r->group == NULL && r->is_keyed;
    wire_batch_builder_init(&builder, is_for_queue(c) ? WIRE_CODEC_NONE : c->codec);
    builder.producer_id = QUARANTINE_PRODUCER_ID; /* a claim has its own */
    builder.producer_epoch = 0;
    builder.base_sequence = 0;
    for (const struct selected *one = c->item; one < c->item + c->n; one++) {
        const struct wire_batch from = {.base_timestamp = one->record.timestamp_delta};
        struct wire_record record = one->record;
        record.timestamp_delta = 0;
        if (one->fate == SELECTED_PENDING && tells_arrival)
            superseded_add_with_arrival(&builder, from.base_timestamp, &record);
        else if (one->fate == SELECTED_PENDING)
            wire_batch_builder_copy(&builder, &from, &record, NULL, 0);
    }
    bytes_clear(&r->batch);
    int rc = wire_batch_builder_finish(&builder, &r->batch, err);
    wire_batch_builder_free(&builder);
    return rc;
}

/* `index` refers to the pending records, as the batch has them. */
static enum attempt note_rejected(struct chunk *c, const int32_t *index, int32_t n)
{
    int32_t at = 0, next = 0;
    for (struct selected *one = c->item; one < c->item + c->n && next < n; one++) {
        if (one->fate != SELECTED_PENDING || at++ != index[next])
            continue;
        one->fate = SELECTED_STAYS;
        c->r->counts.seen++;
        next++;
    }
    c->expects_rejections = true;
    return ATTEMPT_REJECTED;
}

/* ---- responses ---- */

/* Returns 0 if the response has decided *out. */
static int take_response(struct chunk *c, int rc, const struct wire_append_response *response,
                         enum attempt *out)
{
    *out = ATTEMPT_VALID;
    if (response == NULL)
        return rc;
    if (response->rejected_n > 0 && (rc == 0 || response->error_code == WIRE_E_INVALID_RECORD)) {
        redrive_refusals_add_rejected(&c->r->counts.refused, response);
        *out = note_rejected(c, response->rejected, response->rejected_n);
    } else if (redrive_was_overtaken(response->error_code)) {
        *out = ATTEMPT_OVERTAKEN;
    } else if (response->error_code == WIRE_E_MESSAGE_TOO_LARGE && c->n > 1) {
        c->is_too_large = true;
        *out = ATTEMPT_OVER;
    } else {
        return rc;
    }
    return 0;
}

static int take_queue_response(struct chunk *c, int rc, enum attempt *out, struct err *err)
{
    const struct wire_queue_redrive_response *response = &c->r->queue.response;
    *out = ATTEMPT_VALID;
    if (rc == 0 && response->rejected_n > 0) {
        redrive_refusals_add_staying(&c->r->counts.refused, response);
        *out = note_rejected(c, response->rejected, response->rejected_n);
    } else if (rc != 0 && redrive_was_overtaken(response->error_code)) {
        *out = ATTEMPT_OVERTAKEN;
        rc = 0;
    }
    return c->item[0].is_by_queue ? rc : redrive_explain_missing_queue(c->r, rc, err);
}

/* ---- requests ---- */

static struct wire_append_request append_request(const struct chunk *c)
{
    struct wire_append_request req = redrive_append_request(c->r, c->item[0].destination);
    req.is_selection = true;
    req.corrects = c->r->corrects;
    return req;
}

static int send_to_queue(struct chunk *c, bool is_dry_run, enum attempt *out, struct err *err)
{
    struct redrive *r = c->r;
    const struct wire_append_response *copied;
    redrive_prepare_queue(r);
    r->queue.request.dry_run = is_dry_run;
    r->queue.request.is_selection = true;
    r->queue.request.records = bytes_slice(&r->batch);
    int rc = take_queue_response(c, redrive_send_to_queue(r, err), out, err);
    r->to_queue |= rc == 0;
    if (rc != 0 || *out != ATTEMPT_VALID || !r->queue.response.needs_copies)
        return rc;
    rc = redrive_send_copies(r, &copied, err);
    rc = take_response(c, rc, copied, out);
    if (rc != 0 || *out != ATTEMPT_VALID)
        return rc;
    return take_queue_response(c, redrive_send_copied_to_queue(r, err), out, err);
}

static int validate(struct chunk *c, enum attempt *out, struct err *err)
{
    struct redrive *r = c->r;
    const struct wire_append_response *response = NULL;
    if (is_for_queue(c)) {
        int rc = send_to_queue(c, true, out, err);
        if (rc != 0 || *out != ATTEMPT_VALID || !r->corrects)
            return rc;
    }
    struct wire_append_request req = append_request(c);
    req.purpose = WIRE_PURPOSE_REDRIVE_DRY_RUN;
    if (is_for_queue(c)) /* its retry topic may not exist yet */
        req.topic = slice_str(r->source);
    int rc = redrive_append(r, req, &response, err);
    return take_response(c, rc, response, out);
}

static void note_stored(struct chunk *c)
{
    for (struct selected *one = c->item; one < c->item + c->n; one++) {
        if (one->fate != SELECTED_PENDING)
            continue;
        one->fate = SELECTED_RESOLVED;
        c->r->counts.seen++;
    }
}

static int claim_and_store(struct chunk *c, enum attempt *out, struct err *err)
{
    struct redrive *r = c->r;
    struct redrive_partition *p = &r->partition;
    const struct wire_append_response *response = NULL;
    struct redrive_claim claim = redrive_new_claim(r, false);
    claim.destination = c->item[0].destination;
    claim.is_for_queue = is_for_queue(c);
    claim.offsets = pending_offsets(c);
    int rc = redrive_step(r, &claim, err);
    offset_set_free(&claim.offsets);
    if (rc != 0)
        return rc;

    wire_batch_set_producer(r->batch.p, r->batch.n, claim.producer_id, claim.epoch, 0);
    if (is_for_queue(c)) {
        rc = send_to_queue(c, false, out, err);
    } else {
        rc = redrive_append(r, append_request(c), &response, err);
        /* A stored batch is recognized first. If a request was repeated, and the contract has
         * changed in between, the response lists records that are stored all the same. */
        *out = ATTEMPT_VALID;
        if (rc != 0)
            rc = take_response(c, rc, response, out);
    }
    if (rc != 0)
        return rc;

    /* The leader has given its final response, and the next step fences any earlier request. */
    p->may_have_stored = false;
    if (*out != ATTEMPT_VALID)
        return 0;
    int32_t repeats = response != NULL ? response->repeats : 0;
    offset_set_add_all(&p->resolves, &p->state.claim.offsets);
    p->records = offset_set_size(&p->state.claim.offsets) - repeats;
    r->counts.repeats += (uint64_t)repeats;
    return 0;
}

static int attempt_once(struct chunk *c, enum attempt *out, struct err *err)
{
    *out = ATTEMPT_OVER;
    int rc = catch_up(c, err);
    if (rc != 0 || c->waits || leave_out(c) == 0)
        return rc;
    rc = build_batch(c, err);
    *out = ATTEMPT_VALID;
    if (rc == 0 && (c->r->is_dry_run || c->expects_rejections))
        rc = validate(c, out, err);
    if (rc == 0 && *out == ATTEMPT_VALID && !c->r->is_dry_run)
        rc = claim_and_store(c, out, err);
    if (rc == 0 && *out == ATTEMPT_VALID)
        note_stored(c);
    return rc;
}

int chunk_send(struct chunk *c, struct err *err)
{
    int fenced_n = 0, overtaken_n = 0;
    size_t rejections_n = 0;
    ASSERT(c->n > 0);
    c->waits = c->is_too_large = false;
    while (fenced_n < REDRIVE_FENCED_MAX && overtaken_n < REDRIVE_OVERTAKEN_MAX) {
        enum attempt attempt;
        int rc = attempt_once(c, &attempt, err);
        if (rc == ERR_CONFLICT && c->r->partition.is_fenced) {
            fenced_n++;
            rc = redrive_await_turn(c->r, err);
        } else if (rc == 0 && attempt == ATTEMPT_OVERTAKEN) {
            overtaken_n++;
        } else if (rc == 0 && attempt == ATTEMPT_REJECTED) {
            if (++rejections_n > c->n) /* each should have decided a record */
                rc = err_set(err, ERR_CORRUPT, "the node rejects records that it was not sent");
        } else {
            return rc;
        }
        if (rc != 0)
            return rc;
    }
    return err_set(err, ERR_CONFLICT, "%s: run the command again",
                   overtaken_n == REDRIVE_OVERTAKEN_MAX
                       ? "the keys of the records keep being written"
                       : "other redrives keep interfering");
}
