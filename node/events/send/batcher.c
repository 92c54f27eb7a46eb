#include "events/send/batcher.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/problem.h"
#include "policy/verdict.h"
#include "wire/error.h"
#include "wire/once_checksum.h"

void batcher_add(struct batcher *q, struct send_record *r)
{
    r->next = NULL;
    *(q->first ? &q->last->next : &q->first) = r;
    q->last = r;
}

void batcher_free(struct batcher *q)
{
    mem_free((void *)q->flight);
}

static void complete(struct send_record *r, enum send_state state, struct send_request **done)
{
    struct send_request *request = r->request;
    r->state = state;
    if (--request->open_n > 0)
        return;
    request->next_done = *done;
    *done = request;
}

static const struct send_problem *problem_copy(struct send_request *request,
                                               const struct send_problem *from)
{
    struct arena *a = &request->arena;
    struct send_problem *copy = arena_alloc(a, sizeof *copy);
    *copy = (struct send_problem){.status = from->status,
                                  .code = arena_copy(a, from->code),
                                  .detail = arena_copy(a, from->detail),
                                  .path = arena_copy(a, from->path),
                                  .rule = arena_copy(a, from->rule)};
    return copy;
}

static void fail_as_reused(struct send_record *r, struct send_request **done)
{
    struct send_request *request = r->request;
    struct send_problem problem = send_key_reused();
    if (!request->key_reused)
        request->key_reused = problem_copy(request, &problem);
    r->problem = request->key_reused;
    complete(r, SEND_FAILED, done);
}

/* ---- Building a batch ---- */

/* The broker compares idempotency keys only with those of earlier batches. */
static bool repeats_request_in_flight(const struct batcher *q, const struct send_request *request)
{
    if (!request->has_idempotency_key || q->flight[q->flight_n - 1]->request == request)
        return false;
    for (size_t i = 0; i < q->flight_n; i++) {
        const struct send_request *other = q->flight[i]->request;
        if (other != request && other->has_idempotency_key &&
            memcmp(other->idempotency, request->idempotency, WIRE_IDEMPOTENCY_ID_BYTES) == 0)
            return true;
    }
    return false;
}

static bool fits(const struct batcher *q, const struct send_record *r, size_t max_bytes)
{
    return q->flight_n == 0 || (q->flight_n < WIRE_OUTCOME_RECORDS_MAX &&
                                q->flight_bytes + r->size_bytes <= max_bytes &&
                                !repeats_request_in_flight(q, r->request));
}

static void flight_add(struct batcher *q, struct send_record *r)
{
    if (q->flight_n == q->flight_cap) {
        q->flight_cap = q->flight_cap ? 4 * q->flight_cap : 16;
        q->flight =
            (struct send_record **)mem_realloc((void *)q->flight, q->flight_cap * sizeof(void *));
    }
    q->flight[q->flight_n++] = r;
    q->flight_bytes += r->size_bytes;
}

/* Moves records from the queue into the flight. A deferred record is passed over once, unless it is
 * at the front. */
static void flight_fill(struct batcher *q, size_t max_bytes, struct send_request **done)
{
    struct send_record **at = &q->first, *passed = NULL;
    size_t most = q->resend_n ? q->resend_n : SIZE_MAX;
    q->resend_n = 0;
    q->flight_bytes = WIRE_BATCH_HEADER_BYTES;
    for (size_t i = 0; i < most && *at && fits(q, *at, max_bytes); i++) {
        struct send_record *r = *at;
        bool waits = r->deferred && q->flight_n > 0;
        r->deferred = false;
        if (waits) {
            passed = r;
            at = &r->next;
            continue;
        }
        *at = r->next;
        if (r->request->key_reused)
            fail_as_reused(r, done);
        else
            flight_add(q, r);
    }
    if (!*at)
        q->last = passed;
}

bool batcher_next(struct batcher *q, size_t max_bytes, struct bytes *out,
                  struct send_request **done)
{
    struct wire_batch_builder bb;
    ASSERT(q->flight_n == 0);
    if (max_bytes > SEND_BATCH_MAX_BYTES)
        max_bytes = SEND_BATCH_MAX_BYTES;
    flight_fill(q, q->split_bytes && q->split_bytes < max_bytes ? q->split_bytes : max_bytes, done);
    if (q->flight_n == 0)
        return false;
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    bytes_reserve(&bb.records, q->flight_bytes);
    for (size_t i = 0; i < q->flight_n; i++) {
        const struct send_record *r = q->flight[i];
        wire_batch_builder_add(&bb, r->time_ms, r->key.bytes, r->value.bytes, r->header,
                               r->headers_n);
    }
    int code = wire_batch_builder_finish(&bb, out, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&bb);
    return true;
}

/* ---- Outcomes ---- */

/* Puts the records in flight that have no outcome back at the front of the queue. No other
 * record may take the place of a deferred one: it could be deferred in turn, without end. */
static void flight_return(struct batcher *q)
{
    size_t returned_n = 0;
    bool defers = false;
    while (q->flight_n > 0) {
        struct send_record *r = q->flight[--q->flight_n];
        if (r->state != SEND_WAITING)
            continue;
        r->next = q->first;
        q->last = q->first ? q->last : r;
        q->first = r;
        returned_n++;
        defers |= r->deferred;
    }
    q->resend_n = defers ? returned_n : 0;
}

static void fail_flight(struct batcher *q, const struct send_problem *problem,
                        enum send_state state, struct send_request **done)
{
    for (size_t i = 0; i < q->flight_n; i++) {
        struct send_record *r = q->flight[i];
        bool shares = i > 0 && q->flight[i - 1]->request == r->request;
        r->problem = shares ? q->flight[i - 1]->problem : problem_copy(r->request, problem);
        complete(r, state, done);
    }
    q->flight_n = 0;
}

void batcher_fail(struct batcher *q, const struct send_problem *problem, bool in_doubt,
                  struct send_request **done)
{
    fail_flight(q, problem, in_doubt ? SEND_IN_DOUBT : SEND_FAILED, done);
    for (; q->first; q->first = q->first->next)
        flight_add(q, q->first);
    fail_flight(q, problem, SEND_FAILED, done);
}

/* The path of a rule's verdict is a JSON Pointer or the name of a header. */
static bool rule_lacks_header(const struct send_record *r, const struct wire_produce_outcome *o)
{
    if (!slice_starts(o->rule, SLICE_LIT("rules#")) && !slice_starts(o->rule, SLICE_LIT("policy.")))
        return false;
    bool lacks = o->path.n > 0 && o->path.p[0] != '/' && slice_starts(o->code, SLICE_LIT("rule."));
    for (size_t i = 0; lacks && i < r->headers_n; i++)
        lacks = !slice_eq(r->header[i].key, o->path);
    return lacks || phrase_in_slice(PHRASE_NO_SUCH_HEADER, o->detail);
}

/* Returns the part of the record that the node has rewritten, if that can explain the verdict. */
static const char *rewritten_signed_part(const struct send_record *r,
                                         const struct wire_produce_outcome *o)
{
    bool is_key = slice_eq_str(o->code, verdict_code_name(VERDICT_SIGNATURE_CONTEXT)) &&
                  !slice_eq_str(o->rule, "signing.headers");
    if (!is_key && !slice_eq_str(o->code, verdict_code_name(VERDICT_SIGNATURE_INVALID)))
        return NULL;
    const struct send_data *d = is_key ? &r->key : &r->value;
    if (!d->source.p || slice_eq(d->source, d->bytes))
        return NULL;
    return is_key ? "key" : "value";
}

static const struct send_problem *verdict_problem(struct send_record *r,
                                                  const struct wire_produce_outcome *o)
{
    struct send_problem problem = {
        .status = 422, .code = o->code, .detail = o->detail, .path = o->path, .rule = o->rule};
    if (rule_lacks_header(r, o))
        problem.detail = slice_str(
            arena_printf(&r->request->arena,
                         "%.*s; pass a header as ?header=NAME:VALUE, or list it in the contract's "
                         "headers.required to take it from the HTTP request",
                         SLICE_FMT(o->detail)));
    const char *part = rewritten_signed_part(r, o);
    if (part)
        problem.detail = slice_str(arena_printf(
            &r->request->arena,
            "%.*s; the node has converted the %s, so if you signed its JSON, sign the stored form "
            "and send that as bytes",
            SLICE_FMT(o->detail), part));
    return problem_copy(r->request, &problem);
}

/* Returns NULL unless the outcome is for a record in flight that has none yet. */
static struct send_record *listed_record(const struct batcher *q,
                                         const struct wire_produce_outcome *o)
{
    bool exists = o->index >= 0 && (size_t)o->index < q->flight_n;
    return exists && q->flight[o->index]->state == SEND_WAITING ? q->flight[o->index] : NULL;
}

static void batch_stored(struct batcher *q, const struct wire_produce_response_partition *response,
                         struct send_request **done)
{
    for (int32_t i = 0; i < response->outcomes_n; i++) {
        const struct wire_produce_outcome *o = &response->outcomes[i];
        struct send_record *r = listed_record(q, o);
        if (r)
            r->problem = verdict_problem(r, o);
        if (r && o->kind == WIRE_OUTCOME_QUARANTINED)
            complete(r, SEND_QUARANTINED, done);
    }
    for (size_t i = 0; i < q->flight_n; i++) {
        struct send_record *r = q->flight[i];
        if (r->state != SEND_WAITING)
            continue;
        r->offset = response->base_offset + (int64_t)i;
        if (response->log_append_time_ms >= 0)
            r->time_ms = response->log_append_time_ms;
        complete(r, SEND_STORED, done);
    }
    q->flight_n = 0;
}

/* A leader of release 0.7.0 leaves the comparison to the gateway. The first copy has the checksum
 * of its JSON or of its stored bytes. */
static bool differs_from_first(const struct send_record *r, const struct wire_produce_outcome *o)
{
    int64_t first = slice_to_int(o->detail, UINT32_MAX);
    return r->once_checksum && first > 0 && first != r->once_checksum &&
           first != wire_once_checksum(r->key.bytes, r->value.bytes);
}

static void fail_as_other_record(struct send_record *r, struct send_request **done)
{
    const struct send_problem problem = {
        .status = 422,
        .code = SLICE_LIT("once.id-reused"),
        .rule = SLICE_LIT("once.header"),
        .detail = SLICE_LIT("an earlier request with this ID stored a different record at this "
                            "position; send corrected records with a new ID")};
    r->problem = problem_copy(r->request, &problem);
    complete(r, SEND_FAILED, done);
}

/* Returns false if the outcome changes nothing. */
static bool apply_outcome(struct send_record *r, const struct wire_produce_outcome *o,
                          struct send_request **done)
{
    switch (o->kind) {
    case WIRE_OUTCOME_REJECTED:
        r->problem = verdict_problem(r, o);
        complete(r, SEND_FAILED, done);
        return true;
    case WIRE_OUTCOME_DUPLICATE:
        if (differs_from_first(r, o)) {
            fail_as_other_record(r, done);
            return true;
        }
        r->offset = o->offset;
        r->partition = o->offset < 0 ? -1 : r->partition;
        complete(r, SEND_DUPLICATE, done);
        return true;
    case WIRE_OUTCOME_REPEATED:
        r->offset = o->offset;
        r->problem = o->code.n > 0 ? verdict_problem(r, o) : NULL;
        r->request->replayed = true;
        complete(r, o->offset < 0 ? SEND_QUARANTINED : SEND_STORED, done);
        return true;
    case WIRE_OUTCOME_KEY_REUSED:
        fail_as_reused(r, done);
        return true;
    case WIRE_OUTCOME_LATER:
        r->deferred = o->index > 0;
        return r->deferred;
    default:
        return false;
    }
}

/* A message that begins with a verdict's code, as in "topic.deleted: ...", gives the code. */
static struct slice code_in_message(struct slice message, const char *otherwise)
{
    for (int code = 1; code < VERDICT_CODE_COUNT; code++) {
        struct slice name = slice_str(verdict_code_name((enum verdict_code)code));
        if (send_detail_has_code(message, name))
            return name;
    }
    return slice_str(otherwise);
}

static struct send_problem problem_of_error(const struct wire_produce_response_partition *response)
{
    static const struct {
        int16_t error;
        int status;
        const char *code, *detail;
    } known[] = {
        {WIRE_E_MESSAGE_TOO_LARGE, 422, "record.too-large", "the record is too large"},
        {WIRE_E_INVALID_RECORD, 422, "record.invalid", "the record is invalid"},
        {WIRE_E_INVALID_TIMESTAMP, 422, "timestamp.future", "the record's time is not allowed"},
        {WIRE_E_POLICY_VIOLATION, 422, "policy.violation", "the topic accepts no records"},
        {WIRE_E_INVALID_TOPIC_EXCEPTION, 403, "topic.read-only",
         "clients cannot write to this topic"},
        {WIRE_E_TOPIC_AUTHORIZATION_FAILED, 403, "access.denied",
         "the caller may not write to this topic"},
        {WIRE_E_UNKNOWN_SERVER_ERROR, 500, "broker.error",
         "the broker has failed to validate the record"},
        {0, 503, "unavailable", "the partition cannot store records now; try again"},
    };
    size_t i = 0;
    while (known[i].error && known[i].error != response->error_code)
        i++;
    struct slice message = response->error_message;
    return (struct send_problem){.status = known[i].status,
                                 .code = code_in_message(message, known[i].code),
                                 .detail = message.n > 0 ? message : slice_str(known[i].detail)};
}

void batcher_response(struct batcher *q, const struct wire_produce_response_partition *response,
                      bool in_doubt, struct send_request **done)
{
    if (response->error_code == 0) {
        batch_stored(q, response, done);
        return;
    }
    struct send_problem problem = problem_of_error(response);
    bool advanced = false;
    for (int32_t i = 0; problem.status != 503 && i < response->outcomes_n; i++) {
        struct send_record *r = listed_record(q, &response->outcomes[i]);
        advanced |= r && apply_outcome(r, &response->outcomes[i], done);
    }
    if (!advanced && response->error_code == WIRE_E_MESSAGE_TOO_LARGE && q->flight_n > 1) {
        q->split_bytes = q->flight_bytes / 2;
        advanced = true;
    }
    if (advanced)
        flight_return(q);
    else if (problem.status == 503)
        batcher_fail(q, &problem, in_doubt, done);
    else
        fail_flight(q, &problem, in_doubt ? SEND_IN_DOUBT : SEND_FAILED, done);
}

void batcher_verdicts(const struct batcher *q, struct wire_produce_outcome *out)
{
    for (size_t i = 0; i < q->flight_n; i++) {
        const struct send_problem *problem = q->flight[i]->problem;
        out[i] =
            (struct wire_produce_outcome){.index = (int32_t)i,
                                          .offset = -1,
                                          .code = problem->code,
                                          .rule = problem->rule,
                                          .path = problem->path.p ? problem->path : SLICE_LIT(""),
                                          .detail = problem->detail};
    }
}

void batcher_reported(struct batcher *q, struct send_request **done)
{
    for (size_t i = 0; i < q->flight_n; i++)
        complete(q->flight[i], SEND_FAILED, done);
    q->flight_n = 0;
}
