#include "events/keys/search.h"

#include "catalogue/proofs/retired_keys.h"
#include "events/signer.h"

enum {
    SEARCH_PAGE_MS = 1000, /* no further request is sent after this */
    SEARCH_CALL_MS = 5000,
    SEARCH_FETCH_BYTES = 512 << 10,
    SEARCH_CHUNK_BYTES = 4 << 20,
    SEARCH_FETCH_VERSION = 13,
    SEARCH_LIST_VERSION = 6,
    /* With the largest signing.window, a record's time is within an hour of its signature's. */
    SEARCH_MARGIN_MS = 3600 * 1000,
};

static void search_on(struct key_search *s);

static const struct view_topic *searched_topic(const struct key_search *s)
{
    return view_topic_at(s->view, s->topic);
}

static void leave_partition(struct key_search *s)
{
    key_search_note_losses(s, searched_topic(s));
    s->at = (struct key_place){.partition = s->at.partition + 1};
}

/* ---- records ---- */

static bool is_in_span(const struct key_search *s, int64_t time_ms)
{
    return time_ms >= s->since_ms && (time_ms < s->until_ms || s->until_ms == INT64_MAX);
}

/* The public key of a retired key may have been added again under another ID. */
static const struct producer_key *wanted_key(void *arg, const char *kid)
{
    const struct key_search *s = arg;
    const struct view_key *k = view_key_ever(s->view, slice_str(kid));
    return k != NULL &&
                   memcmp(k->key->public_key, s->key->public_key, sizeof s->key->public_key) == 0
               ? k->key
               : NULL;
}

static void examine_record(struct key_search *s, const struct view_topic *t,
                           const struct chunk_record *r)
{
    struct sign_record record =
        values_record(&s->values, view_is_derived(t) ? t->parent.topic : t->name, &r->wire);
    struct signer signer;
    struct json_writer w;
    struct signer_place at = {t->name, NULL, r->stamped ? r->time_ms : 0};
    s->scanned++;
    signer_check(&record, at, NULL, NULL, &signer);
    if (signer.kid[0] == '\0' || wanted_key(s, signer.kid) == NULL)
        return;
    if (!is_in_span(s, r->time_ms) && !is_in_span(s, signer.signed_ms) &&
        (signer.arrived_ms == 0 || !is_in_span(s, signer.arrived_ms)))
        return;
    const struct view_topic *origin = view_topic_by_name(s->view, record.topic);
    at.contract = origin != NULL ? origin->contract : NULL;
    signer_check(&record, at, wanted_key, s, &signer);
    if (signer.state == SIGNER_NONE) /* a foreign signature, which the contract ignores */
        return;
    bytes_add_str(&s->items, s->found++ > 0 ? "," : "");
    json_writer_init(&w, &s->items);
    json_begin_object(&w);
    json_member_text(&w, "topic", t->name);
    json_member_int(&w, "partition", s->at.partition);
    json_member_int(&w, "offset", r->offset);
    json_member_time(&w, "time", r->time_ms);
    json_member_time(&w, "signed_at", signer.signed_ms);
    if (signer.arrived_ms != 0)
        json_member_time(&w, "arrived_at", signer.arrived_ms);
    signer_put(&w, signer.state, signer.kid);
    if (signer.may_be_backdated)
        json_member_bool(&w, "may_be_backdated", true);
    json_end_object(&w);
}

/* Returns NULL, or why the rest of the partition cannot be searched. */
static const char *examine_fetched(struct key_search *s,
                                   const struct wire_fetch_response_partition *got)
{
    const struct view_topic *t = searched_topic(s);
    if (got->error_code != 0 && got->error_code != WIRE_E_OFFSET_OUT_OF_RANGE)
        return wire_error_name(got->error_code);
    bool is_first = s->at.end == 0;
    int64_t start = got->log_start_offset;
    if (is_first)
        s->at.end =
            got->high_watermark > got->unconfirmed_end ? got->high_watermark : got->unconfirmed_end;
    if (s->at.offset < start || (is_first && start > 0 && s->at.offset == start))
        key_search_gap(s, t->name, s->at.partition, "retention",
                       "the records before offset %lld were deleted", (long long)start);
    if (s->at.offset < start && got->high_watermark >= 0) {
        s->at.offset = start;
        return NULL;
    }
    if (got->error_code != 0)
        return "the log was truncated during the search";
    if (s->at.offset >= s->at.end)
        return NULL;
    struct chunk *c =
        chunk_new(got, (struct position){s->at.offset, -1}, SEARCH_CHUNK_BYTES, &s->scratch);
    if (c == NULL)
        return s->at.offset < view_tier(t, (int32_t)s->at.partition).end
                   ? "the leader does not get them from the tier store"
                   : "the leader does not serve them now";
    if (c->unreadable)
        key_search_gap(s, t->name, s->at.partition, "unreadable",
                       "the records at offsets %lld to %lld cannot be decoded",
                       (long long)s->at.offset, (long long)c->next.offset - 1);
    size_t i = 0;
    for (; i < c->n && s->found < s->limit; i++)
        examine_record(s, t, &c->record[i]);
    s->at.offset = i < c->n ? c->record[i].offset : c->next.offset;
    chunk_free(c);
    return NULL;
}

/* ---- requests to the partition's leader ---- */

static const struct wire_fetch_response_partition *fetched_partition(const void *response)
{
    const struct wire_fetch_response *r = response;
    return r->responses_n == 1 && r->responses[0].partitions_n == 1 ? r->responses[0].partitions
                                                                    : NULL;
}

static bool should_fetch_again(void *arg, const void *response)
{
    const struct key_search *s = arg;
    const struct wire_fetch_response_partition *got = fetched_partition(response);
    if (got == NULL || got->error_code != 0)
        return got != NULL && call_error_is_temporary(got->error_code);
    return got->records.n == 0 &&
           (s->at.offset < got->high_watermark || s->at.offset < got->unconfirmed_end);
}

static void give_up_partition(struct key_search *s, const char *why)
{
    key_search_gap(s, searched_topic(s)->name, s->at.partition, "unavailable",
                   "the records from offset %lld on: %s", (long long)s->at.offset, why);
    leave_partition(s);
}

static void on_search_fetched(void *arg, const struct call_result *result)
{
    struct key_search *s = arg;
    const char *why = result->why;
    s->call = NULL;
    if (result->status == CALL_OK) {
        const struct wire_fetch_response_partition *got = fetched_partition(result->response);
        why = got != NULL ? examine_fetched(s, got) : "the leader rejected the request";
    }
    if (why != NULL)
        give_up_partition(s, why);
    else if (s->at.offset >= s->at.end)
        leave_partition(s);
    search_on(s);
}

static void call_leader(struct key_search *s, struct call_request call, call_done *done)
{
    call.caller = gateway_own_caller(s->exchange->gateway);
    call.topic = &searched_topic(s)->id;
    call.partition = (int32_t)s->at.partition;
    call.timeout_ms = SEARCH_CALL_MS;
    s->call = gateway_call(s->exchange->gateway, &call, done, s);
}

/* Without isolation, the gateway also gets open and aborted transactions and waiting retries. */
static void search_fetch(struct key_search *s)
{
    struct wire_fetch_request request = wire_fetch_request_default;
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    p.partition = (int32_t)s->at.partition;
    p.fetch_offset = s->at.offset;
    p.partition_max_bytes = request.max_bytes = SEARCH_FETCH_BYTES;
    memcpy(t.topic_id, searched_topic(s)->id.bytes, sizeof t.topic_id);
    t.partitions = &p;
    request.topics = &t;
    request.topics_n = t.partitions_n = 1;
    request.reports_state = true;
    call_leader(s,
                (struct call_request){.api_key = WIRE_FETCH,
                                      .version = SEARCH_FETCH_VERSION,
                                      .body = &request,
                                      .should_retry = should_fetch_again},
                on_search_fetched);
}

static int64_t listed_offset(const struct wire_list_offsets_response_topic *t)
{
    return t->partitions_n == 1 && t->partitions[0].error_code == 0 ? t->partitions[0].offset : 0;
}

/* After a failure, the whole partition is read. */
static void on_search_start(void *arg, const struct call_result *result)
{
    struct key_search *s = arg;
    const struct wire_list_offsets_response *r = result->response;
    if (result->status == CALL_OK && r->topics_n == 2) {
        int64_t end = listed_offset(&r->topics[0]), first = listed_offset(&r->topics[1]);
        s->at.offset = first >= 0 ? first : end > 0 ? end : 0;
    }
    search_fetch(s);
}

static void search_seek(struct key_search *s)
{
    struct wire_list_offsets_request request = wire_list_offsets_request_default;
    struct wire_list_offsets_request_partition p[2];
    struct wire_list_offsets_request_topic t[2];
    for (size_t i = 0; i < 2; i++) { /* the end, and the first record that is recent enough */
        p[i] = (struct wire_list_offsets_request_partition){
            .partition_index = (int32_t)s->at.partition,
            .current_leader_epoch = -1,
            .timestamp = i == 0 ? -1 : s->since_ms - SEARCH_MARGIN_MS};
        t[i] = (struct wire_list_offsets_request_topic){
            .name = searched_topic(s)->name, .partitions = &p[i], .partitions_n = 1};
    }
    request.topics = t;
    request.topics_n = 2;
    call_leader(s,
                (struct call_request){.api_key = WIRE_LIST_OFFSETS,
                                      .version = SEARCH_LIST_VERSION,
                                      .body = &request,
                                      .waits = searched_topic(s)->tier != NULL},
                on_search_start);
}

/* ---- the walk over the partitions ---- */

/* Older records can be skipped only if signing.window was enforced throughout the span. */
static bool may_seek(const struct key_search *s, const struct view_topic *t)
{
    return s->at.end == 0 && t->kind == TOPIC_PLAIN && t->governed &&
           t->contract->mode != MODE_SHADOW && s->since_ms > SEARCH_MARGIN_MS &&
           t->updated_ms <= s->since_ms;
}

static void search_on(struct key_search *s)
{
    while (s->topic < s->view->topics_n) {
        const struct view_topic *t = searched_topic(s);
        if (s->at.partition >= t->partitions_n || !key_search_includes(s, t)) {
            s->topic++;
            s->at = (struct key_place){0};
        } else if (s->found >= s->limit ||
                   gateway_now_ms(s->exchange->gateway) - s->started_ms >= SEARCH_PAGE_MS) {
            break;
        } else if (s->view->restore == RESTORE_ALONE || view_topic_is_closed(s->view, t)) {
            give_up_partition(s, "the topic is being restored");
        } else if (t->partition[s->at.partition].leader < 0) {
            give_up_partition(s, "the partition has no leader");
        } else {
            (may_seek(s, t) ? search_seek : search_fetch)(s);
            return;
        }
    }
    s->done(s);
}

void key_search_start(struct key_search *s)
{
    values_init(&s->values, NULL, NULL);
    s->started_ms = gateway_now_ms(s->exchange->gateway);
    search_on(s);
}

void key_search_free(struct key_search *s)
{
    if (s->call != NULL)
        gateway_call_cancel(s->call);
    values_free(&s->values);
    chunk_scratch_free(&s->scratch);
    bytes_free(&s->items);
    bytes_free(&s->gaps);
    view_unref(s->view);
}
