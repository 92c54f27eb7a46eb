/* Masked and erased records in Fetch and in queues (docs/internals/broker.md). */
#include "../transactional.h"

#include "broker/partitions/cut.h"
#include "broker/partitions/masks/redact.h"
#include "broker/partitions/role.h"
#include "broker/queues/led_queue.h"
#include "catalogue/erasure/erasures.h"
#include "harness/first_alarm.h"
#include "harness/sim_store.h"
#include "wire/aborted.h"

#define SECRET       "secret"
#define GOOD         "{\"email\":\"" SECRET "\",\"phone\":\"private\"}"
#define MASK(fields) ",\"personal\":{\"mode\":\"mask\",\"fields\":[" fields "]}"
#define EMAIL        MASK("\"/email\"")
#define DEAD_LETTERS ",\"queue\":{\"dead_letters\":\"keep\"}"

enum { WAIT_MS = 400, ACCEPT = 1, RELEASE = 2, REJECT = 3, SEEDS = 12 };

static void succeed(struct world *w, struct request *r)
{
    struct result *result = world_request(w, r);
    if (result->code != ERR_OK)
        fail_msg("%s: %s", result->reason, result->message);
    result_free(result);
    mem_free(result);
}

/* The mode shadow also stores records that cannot be masked. */
static void declare(struct world *w, const char *more)
{
    world_apply(w, arena_printf(world_arena(w),
                                "[{\"kind\":\"Topic\",\"name\":\"t\",\"team\":\"a\",\"partitions\":"
                                "2,\"mode\":\"shadow\",\"value\":{\"format\":\"json\",\"schema\":{"
                                "\"type\":\"object\",\"properties\":{\"email\":{\"type\":"
                                "\"string\"},\"phone\":{\"type\":\"string\"}}}}%s}]",
                                more));
}

static void clear(struct world *w, const char *principal)
{
    world_apply(w, arena_printf(world_arena(w),
                                "[{\"kind\":\"Grant\",\"name\":\"sees\",\"principals\":[\"%s\"],"
                                "\"topics\":[\"t\"],\"personal\":true}]",
                                principal));
}

/* Anonymous clients may do everything, but have no clearance. */
static struct world *open_with(struct world_options options, const char *more)
{
    options.groups_partitions = 1;
    struct world *w = world_new(&options);
    struct request *r = request_new(REQUEST_ACCESS);
    world_apply(w, "[{\"kind\":\"Team\",\"name\":\"a\"},{\"kind\":\"Producer\",\"name\":\"p\","
                   "\"team\":\"a\",\"topics\":[\"t\"],\"principals\":[\"anonymous\"]},"
                   "{\"kind\":\"Grant\",\"name\":\"all\",\"principals\":[\"anonymous\",\"ada\"],"
                   "\"role\":\"administrator\"}]");
    r->access.enforce = true;
    succeed(w, r);
    declare(w, more);
    return w;
}

static struct world *open_seed(uint64_t seed, const char *more)
{
    return open_with((struct world_options){.seed = seed}, more);
}

/* Batches are separated by spaces. An x is a valid record, and a dot one that cannot be masked. */
static void append(struct world *w, int32_t partition, int codec, const char *batches)
{
    uint64_t c = world_connect(w);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    none.codec = codec;
    while (*batches) {
        struct client_record record[16] = {0};
        size_t n = strcspn(batches, " ");
        for (size_t i = 0; i < n; i++)
            record[i] = (struct client_record){
                .key = "k", .value = slice_str(batches[i] == 'x' ? GOOD : SECRET)};
        assert_int_equal(client_produce(w, c, "t", partition, &none, record, n).error, 0);
        batches += n + (batches[n] == ' ');
    }
}

static void erase(struct world *w, int64_t first, int64_t last)
{
    struct slice accepted = SLICE_LIT("loses-records");
    const struct view *v = world_view(w);
    const struct view_topic *t = view_topic_by_name(v, SLICE_LIT("t"));
    struct erased_range range = {.first = first,
                                 .last = last,
                                 .leader_epoch = t->partition[0].leader_epoch,
                                 .max_timestamp = INT64_MAX / 2};
    struct erasure_partition p = {
        .end = last + 1, .records = last - first + 1, .range = &range, .range_n = 1};
    struct erasure_topic topic = {.id = t->id, .partition = &p, .partitions_n = 1};
    struct request *r = request_new(REQUEST_ERASE);
    r->accept = (struct name_list){&accepted, 1};
    r->erasure = (struct request_erasure){.topic = &topic, .topics_n = 1};
    be64_put(r->random, world_random(w, UINT64_MAX));
    view_unref(v);
    succeed(w, r);
}

/* ---- what a client sees ---- */

struct seen {
    char offsets[256]; /* such as "0 2" */
    size_t records, real, with_phone, empty_batches;
    int64_t next;
};

static struct seen see(struct slice records, int64_t from)
{
    struct seen seen = {.next = from};
    struct bytes plain = {0};
    struct wire_batch batch;
    struct wire_record_iter it;
    struct wire_record r;
    struct slice header;
    for (; records.n > 0; records = slice_from(records, batch.bytes.n)) {
        assert_int_equal(wire_batch_parse(records, &batch, NULL), 0);
        assert_int_equal(wire_batch_check(&batch, NULL), 0);
        assert_int_equal(wire_record_iter_open(&it, &batch, 64 << 20, NULL, &plain, NULL), 0);
        seen.empty_batches += batch.records_count == 0;
        seen.next = wire_batch_last_offset(&batch) + 1;
        while (!(batch.attributes & WIRE_BATCH_CONTROL) && wire_record_next(&it, &r, NULL) == 1) {
            bool is_real = memmem(r.value.p, r.value.n, SECRET, strlen(SECRET)) != NULL;
            size_t at = strlen(seen.offsets);
            assert_int_not_equal(is_real, wire_record_header_find(&r, "writ-masked", &header));
            seen.records++;
            seen.real += is_real;
            seen.with_phone += memmem(r.value.p, r.value.n, "private", 7) != NULL;
            (void)snprintf(seen.offsets + at, sizeof seen.offsets - at, "%s%d", at ? " " : "",
                           (int)wire_record_offset(&batch, &r));
        }
    }
    bytes_free(&plain);
    return seen;
}

/* A consumer of the first partitions of "t", with a request that a test may change. */
struct consumer {
    struct world *w;
    uint64_t c;
    int16_t version;
    struct wire_fetch_request req;
    struct wire_fetch_request_topic topic;
    struct wire_fetch_request_partition partition[2];
};

static struct consumer *consumer_new(struct world *w, uint64_t c)
{
    struct consumer *k = arena_zalloc(world_arena(w), 1, sizeof *k);
    const struct view *v = world_view(w);
    *k = (struct consumer){.w = w,
                           .c = c,
                           .version = 12,
                           .req = wire_fetch_request_default,
                           .topic = wire_fetch_request_topic_default};
    k->req.max_wait_ms = WAIT_MS;
    k->req.min_bytes = k->req.topics_n = k->topic.partitions_n = 1;
    k->req.topics = &k->topic;
    k->topic.topic = SLICE_LIT("t");
    k->topic.partitions = k->partition;
    memcpy(k->topic.topic_id, view_topic_by_name(v, k->topic.topic)->id.bytes, 16);
    for (int32_t i = 0; i < 2; i++) {
        k->partition[i] = wire_fetch_request_partition_default;
        k->partition[i].partition = i;
        k->partition[i].partition_max_bytes = 32 << 20;
    }
    view_unref(v);
    return k;
}

static void send_fetch(struct consumer *k)
{
    world_send(k->w, k->c, WIRE_FETCH, k->version, &k->req);
}

static const struct wire_fetch_response_partition *receive(struct consumer *k)
{
    const struct wire_fetch_response *r = world_receive(k->w, k->c);
    assert_int_equal(r->error_code, 0);
    return r->responses[0].partitions;
}

/* Advances the consumer. */
static struct seen received(struct consumer *k)
{
    const struct wire_fetch_response_partition *p = receive(k);
    assert_int_equal(p->error_code, 0);
    struct seen seen = see(p->records, k->partition->fetch_offset);
    k->partition->fetch_offset = seen.next;
    return seen;
}

static struct seen fetch_from(struct consumer *k, int64_t offset)
{
    k->partition->fetch_offset = offset;
    send_fetch(k);
    return received(k);
}

static const struct partition *first_partition(struct world *w)
{
    return topic_by_name(world_broker(w), SLICE_LIT("t"))->partition[0];
}

static uint64_t withheld(struct world *w)
{
    return first_partition(w)->topic->counters.withheld;
}

/* ---- Fetch ---- */

static void test_every_version_and_codec_is_masked(void **state)
{
    (void)state;
    struct world *w = open_seed(1, EMAIL);
    for (int codec = 0; codec < WIRE_CODECS_N; codec++)
        append(w, 0, codec, "xx");
    for (int is_cold = 0; is_cold < 2; is_cold++) {
        struct consumer *k = consumer_new(w, world_connect(w));
        for (k->version = 4; k->version <= 17; k->version++) {
            struct seen seen = fetch_from(k, 1);
            assert_string_equal(seen.offsets, "1 2 3 4 5 6 7 8 9");
            assert_int_equal(seen.real, 0);
        }
        world_crash(w);
        world_start(w, NULL);
        world_run_ms(w, 10000);
    }
    world_free(w);
}

static void test_cleared_readers_get_file_ranges(void **state)
{
    (void)state;
    struct world *w = open_seed(1, EMAIL);
    clear(w, "ada");
    append(w, 0, 0, "x.");
    struct consumer *k = consumer_new(
        w, world_connect_as(w, (struct broker_visitor){.principal = SLICE_LIT("ada")}));
    k->partition->as_uncleared = true;
    assert_int_equal(fetch_from(k, 0).real, 0);
    assert_int_equal(world_last_range(w)->size_bytes, 0);
    k->partition->as_uncleared = false;
    assert_int_equal(fetch_from(k, 0).real, 2);
    assert_int_not_equal(world_last_range(w)->size_bytes, 0);
    world_free(w);
}

static void expect_blank_record(struct slice records)
{
    struct wire_batch b;
    struct wire_record_iter it;
    struct wire_record r;
    struct bytes scratch = {0};
    struct err err;
    assert_int_equal(wire_batch_parse(records, &b, NULL), 0);
    assert_int_equal(b.records_count, 1);
    assert_int_equal(wire_record_iter_open(&it, &b, 1 << 20, NULL, &scratch, NULL), 0);
    assert_int_equal(wire_record_next(&it, &r, &err), 1);
    assert_true(r.key.p == NULL && r.value.p == NULL && r.headers_count == 0);
    bytes_free(&scratch);
}

static void test_copies_fail_without_clearance(void **state)
{
    (void)state;
    struct world *w = open_seed(1, EMAIL);
    struct caller ada = {0};
    assert_true(caller_enter(&ada, CALLER_OAUTH, SLICE_LIT("ada")));
    append(w, 0, 0, "x");
    struct consumer *copy[] = {
        consumer_new(
            w, world_connect_as(w, (struct broker_visitor){.caller = &ada, .backs_up = true})),
        consumer_new(w,
                     world_connect_as(w, (struct broker_visitor){.principal = SLICE_LIT("ada")}))};
    copy[1]->req.needs_real = true;
    for (int i = 0; i < 2; i++) {
        send_fetch(copy[i]);
        const struct wire_fetch_response_partition *p = receive(copy[i]);
        assert_int_equal(p->error_code, WIRE_E_TOPIC_AUTHORIZATION_FAILED);
        assert_true(p->lacks_clearance && p->records.n == 0);
    }
    copy[0]->partition->as_uncleared = true;
    send_fetch(copy[0]);
    expect_blank_record(receive(copy[0])->records);
    copy[0]->partition->as_uncleared = false;
    clear(w, "ada");
    for (int i = 0; i < 2; i++)
        assert_int_equal(fetch_from(copy[i], 0).real, 1);
    copy[0]->partition->fetch_offset = 1; /* it waits while its Grant is revoked */
    send_fetch(copy[0]);
    clear(w, "bob");
    append(w, 0, 0, "x");
    assert_true(receive(copy[0])->lacks_clearance);

    struct consumer *k = consumer_new(w, world_connect(w));
    k->req.replica_id = k->req.replica_state.replica_id = 1;
    for (k->version = 12; k->version <= 15; k->version += 3) {
        const struct wire_fetch_response *r = world_call(w, k->c, WIRE_FETCH, k->version, &k->req);
        assert_true(r->error_code == WIRE_E_CLUSTER_AUTHORIZATION_FAILED && r->responses_n == 0);
    }
    world_free(w);
}

static void test_withheld_records_are_gaps(void **state)
{
    (void)state;
    struct world *w = open_seed(1, EMAIL);
    struct consumer *k = consumer_new(w, world_connect(w));
    char alarm[800];
    assert_false(first_alarm(redact_alarm, world_broker(w), alarm, sizeof alarm));
    append(w, 0, WIRE_CODEC_LZ4, ". .. x. . . x . .");
    struct seen seen = fetch_from(k, 0);
    assert_string_equal(seen.offsets, "3 7");
    assert_true(seen.empty_batches == 1 && seen.next == 10); /* only the filler */
    assert_int_equal(withheld(w), 8);
    assert_true(first_alarm(redact_alarm, world_broker(w), alarm, sizeof alarm));
    assert_non_null(strstr(alarm, "offset 0 of partition 0 of t"));

    k->partition->partition_max_bytes = 1; /* the search goes on until it finds a record */
    int64_t began_ms = world_now_ms(w);
    assert_string_equal(fetch_from(k, 4).offsets, "7");
    assert_true(world_now_ms(w) - began_ms < WAIT_MS);

    began_ms = world_now_ms(w); /* a filler alone is never early, and not much late */
    k->partition->fetch_offset = 8;
    send_fetch(k);
    world_run_ms(w, WAIT_MS / 2);
    append(w, 0, 0, ".");
    seen = received(k);
    assert_true(seen.records == 0 && seen.empty_batches == 1 && seen.next == 11);
    assert_in_range(world_now_ms(w) - began_ms, WAIT_MS, WAIT_MS + 50);
    world_run_ms(w, REDACT_ALARM_MS);
    append(w, 0, 0, "x");
    assert_false(first_alarm(redact_alarm, world_broker(w), alarm, sizeof alarm));
    world_free(w);
}

static void test_batches_that_grow_respect_the_limits(void **state)
{
    (void)state;
    struct world *w = open_seed(1, EMAIL);
    uint64_t c = world_connect(w);
    for (int i = 0; i < 40; i++)
        assert_int_equal(client_produce_text(w, c, "t", i % 2, "{}").error, 0);
    struct consumer *k = consumer_new(w, c);
    k->topic.partitions_n = 2;
    for (k->req.max_bytes = 1; k->req.max_bytes < 3000; k->req.max_bytes += 37) {
        k->partition[0].partition_max_bytes = k->req.max_bytes / 2;
        send_fetch(k);
        const struct wire_fetch_response_partition *p = receive(k);
        size_t first = see(p[0].records, 0).records, all = first + see(p[1].records, 0).records;
        assert_true(first == 1 || (first > 1 && p[0].records.n <= (size_t)k->req.max_bytes / 2));
        assert_true(all == 1 || p[0].records.n + p[1].records.n <= (size_t)k->req.max_bytes);
    }
    world_free(w);
}

static void test_the_work_of_a_response_is_bounded(void **state)
{
    (void)state;
    enum { VALUE_BYTES = 500000, RECORDS = 20 };
    struct world *w = open_with((struct world_options){.seed = 1, .large_journal = true}, EMAIL);
    struct consumer *k = consumer_new(w, world_connect(w));
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct client_record record = {
        .value = slice_str(arena_printf(world_arena(w), "{\"phone\":\"%*s\"}", VALUE_BYTES, ""))};
    none.codec = WIRE_CODEC_ZSTD;
    for (int i = 0; i < RECORDS; i++)
        assert_int_equal(client_produce(w, k->c, "t", 0, &none, &record, 1).error, 0);
    struct seen seen = fetch_from(k, 0);
    assert_in_range(seen.records, 2, REDACT_PLAIN_BYTES / VALUE_BYTES + 1);
    assert_int_equal(fetch_from(k, seen.next).next, RECORDS);
    world_free(w);
}

/* The stored batch is just within the limit, and the header of masked records exceeds it. */
static void test_a_batch_that_outgrows_the_limit_is_sent_in_parts(void **state)
{
    (void)state;
    enum { RECORDS = 16000, KEY_BYTES = ADMIT_RECORDS_MAX_BYTES / RECORDS - 16 };
    struct world *w = open_with((struct world_options){.seed = 1, .large_journal = true}, EMAIL);
    struct consumer *k = consumer_new(w, world_connect(w));
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct client_record *record = arena_zalloc(world_arena(w), RECORDS, sizeof *record);
    const char *key = arena_printf(world_arena(w), "%*s", KEY_BYTES, "");
    for (int i = 0; i < RECORDS; i++)
        record[i] = (struct client_record){.key = key, .value = SLICE_LIT("{}")};
    none.codec = WIRE_CODEC_LZ4;
    assert_int_equal(client_produce(w, k->c, "t", 0, &none, record, RECORDS).error, 0);
    append(w, 0, 0, "x");
    struct seen first = fetch_from(k, 0);
    assert_in_range(first.next, RECORDS / 2, RECORDS - 1);
    assert_int_equal(first.records, first.next);
    struct seen second = fetch_from(k, first.next);
    assert_int_equal(second.next, RECORDS);
    assert_int_equal(second.records, RECORDS - first.records);
    assert_string_equal(fetch_from(k, second.next).offsets, "16000");
    assert_int_equal(withheld(w), 0);
    world_free(w);
}

static void test_many_readers_take_turns(void **state)
{
    (void)state;
    enum { READERS = 5 * REDACT_JOBS_MAX };
    struct world *w = open_seed(1, EMAIL);
    struct consumer *k[READERS];
    for (int i = 0; i < READERS; i++)
        send_fetch(k[i] = consumer_new(w, world_connect(w)));
    world_run_ms(w, 10);
    append(w, 0, 0, "x");
    for (int i = 0; i < READERS; i += 3)
        world_disconnect(w, k[i]->c);
    for (int i = 0; i < READERS; i++)
        if (i % 3)
            assert_string_equal(received(k[i]).offsets, "0");
    for (int i = 1; i < READERS; i += 3) { /* the topic goes while some have no turn yet */
        k[i]->partition->fetch_offset = 0;
        send_fetch(k[i]);
    }
    world_run_ms(w, 1);
    struct slice accepted = SLICE_LIT("loses-records");
    struct request *r = request_new(REQUEST_DELETE);
    r->name = SLICE_LIT("t");
    r->deletion.kind = DOCUMENT_TOPIC;
    r->accept = (struct name_list){&accepted, 1};
    succeed(w, r);
    for (int i = 1; i < READERS; i += 3)
        assert_int_equal(see(receive(k[i])->records, 0).real, 0);
    world_free(w);
}

static void test_a_waiting_fetch_follows_the_view(void **state)
{
    (void)state;
    struct world *w = open_seed(1, "");
    struct consumer *k = consumer_new(w, world_connect(w));
    k->req.session_epoch = 0;
    for (int step = 0; step < 3; step++) {
        send_fetch(k);
        world_run_ms(w, 10);
        if (step == 0)
            declare(w, EMAIL);
        else
            clear(w, step == 1 ? "anonymous" : "bob");
        append(w, 0, 0, "x");
        const struct wire_fetch_response *r = world_receive(w, k->c);
        struct seen seen = see(r->responses[0].partitions[0].records, 0);
        assert_true(seen.records == 1 && seen.real == (step == 1));
        k->partition->fetch_offset = seen.next;
        k->req.session_id = r->session_id;
        k->req.session_epoch++;
    }
    world_free(w);
}

static void test_a_job_of_an_older_view_is_not_sent(void **state)
{
    (void)state;
    enum { READERS = 4 * REDACT_JOBS_MAX };
    int overtaken = 0;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct world *w = open_seed(seed, EMAIL);
        struct consumer *k[READERS];
        bool is_pending[READERS];
        append(w, 0, 0, "xx");
        for (int i = 0; i < READERS; i++)
            send_fetch(k[i] = consumer_new(w, world_connect(w)));
        if (seed % 2)
            declare(w, MASK("\"/email\",\"/phone\""));
        else
            erase(w, 0, 0);
        for (int i = 0; i < READERS; i++)
            overtaken += is_pending[i] = broker_conn_pending(world_broker(w), k[i]->c) > 0;
        for (int i = 0; i < READERS; i++) {
            struct seen seen = received(k[i]);
            assert_true(!is_pending[i] || (seed % 2 ? seen.records == 2 && seen.with_phone == 0
                                                    : strcmp(seen.offsets, "1") == 0));
        }
        world_free(w);
    }
    assert_true(overtaken > SEEDS);
}

/* Removing "t2" fails the write, and so gives the Fetch its turn while "t" has its old state. The
 * seed decides which topic is removed first. */
static void test_a_fetch_does_not_begin_between_two_views(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct world *w = open_with((struct world_options){.seed = seed, .sync_us = 200000}, EMAIL);
        struct consumer *k = consumer_new(w, world_connect(w));
        struct client_producer none = CLIENT_PRODUCER_NONE;
        struct bytes batch = {0};
        world_apply(w, "[{\"kind\":\"Topic\",\"name\":\"t2\",\"team\":\"a\",\"value\":"
                       "{\"format\":\"bytes\"}},{\"kind\":\"Producer\",\"name\":\"p2\",\"team\":"
                       "\"a\",\"topics\":[\"t2\"],\"principals\":[\"anonymous\"]}]");
        append(w, 0, 0, "xx");
        assert_int_equal(fetch_from(k, 0).records, 2);
        client_batch(w, &none, &(struct client_record){.value = SLICE_LIT("x")}, 1, &batch);
        client_send_batch(w, k->c, "t2", 0, bytes_slice(&batch), -1, 9);
        k->partition->fetch_offset = 0;
        send_fetch(k);
        world_run_ms(w, 10);
        assert_int_equal(broker_conn_pending(world_broker(w), k->c), 2);

        struct slice accepted[] = {SLICE_LIT("loses-records"), SLICE_LIT("no-grace")};
        struct request *r = request_new(REQUEST_APPLY);
        r->apply = (struct request_apply){.prune = true, .prune_scope = SLICE_LIT("t")};
        r->accept = (struct name_list){accepted, 2};
        succeed(w, r);
        assert_int_not_equal(client_outcome(world_receive(w, k->c)).error, 0);
        assert_int_equal(receive(k)->error_code, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
        bytes_free(&batch);
        world_free(w);
    }
}

/* The log is not rewritten while the transaction is open. */
static void test_erased_records_go_before_the_rewrite(void **state)
{
    (void)state;
    struct world *w = open_seed(1, "");
    struct app p = producer(w, "tx");
    struct consumer *k = consumer_new(w, world_connect(w));
    write_to(&p, 0, GOOD);
    append(w, 0, WIRE_CODEC_GZIP, "xxx x x");
    erase(w, 0, 0);
    erase(w, 2, 2);
    erase(w, 4, 4);
    world_run_ms(w, 100);
    struct seen seen = fetch_from(k, 0);
    assert_string_equal(seen.offsets, "1 3 5");
    assert_true(seen.real == 3 && withheld(w) == 0);
    k->partition->partition_max_bytes = 1; /* the batch begins before the offset */
    assert_string_equal(fetch_from(k, 3).offsets, "1 3");
    k->partition->partition_max_bytes = 1 << 20;
    assert_int_equal(end(&p, true), 0);
    for (int i = 0; i < 20; i++, world_run_ms(w, 50))
        assert_string_equal(fetch_from(k, 0).offsets, "1 3 5");
    world_run_ms(w, 30000);
    assert_string_equal(fetch_from(k, 0).offsets, "1 3 5");
    assert_int_not_equal(world_last_range(w)->size_bytes, 0); /* sendfile is back */
    world_free(w);
}

static void test_aborted_records_stay_aborted(void **state)
{
    (void)state;
    struct world *w = open_seed(1, EMAIL);
    struct app p = producer(w, "tx");
    struct consumer *k = consumer_new(w, world_connect(w));
    write_to(&p, 0, SECRET);
    write_to(&p, 0, GOOD);
    assert_int_equal(end(&p, false), 0);
    world_run_ms(w, 100);
    append(w, 0, 0, "x");
    k->req.isolation_level = 1;
    send_fetch(k);
    const struct wire_fetch_response_partition *got = receive(k);
    struct records_aborted aborted = {0};
    struct wire_batch batch;
    records_aborted_take(&aborted, got);
    for (struct slice rest = got->records; rest.n > 0; rest = slice_from(rest, batch.bytes.n)) {
        assert_int_equal(wire_batch_parse(rest, &batch, NULL), 0);
        assert_int_equal(records_are_void(&aborted, &batch), batch.base_offset < 3);
    }
    assert_string_equal(see(got->records, 0).offsets, "1 3");
    records_aborted_free(&aborted);
    world_free(w);
}

/* ---- queues ---- */

/* Returns the connection. */
static uint64_t send_take(struct world *w, int32_t most)
{
    int32_t partition = 0;
    struct wire_queue_take_request req = wire_queue_take_request_default;
    uint64_t c = world_connect_as(w, (struct broker_visitor){.by_gateway = true});
    req.group_id = req.holder_id = SLICE_LIT("g");
    memcpy(req.topic_id, consumer_new(w, 0)->topic.topic_id, sizeof req.topic_id);
    req.partitions = &partition;
    req.partitions_n = 1;
    req.max_records = most;
    req.max_wait_ms = WAIT_MS;
    req.start = -2;
    world_send(w, c, WIRE_QUEUE_TAKE, 0, &req);
    return c;
}

static struct seen take(struct world *w, int32_t most, const char *ranges)
{
    const struct wire_queue_take_response *r = world_receive(w, send_take(w, most));
    const char *got = "";
    assert_int_equal(r->error_code, 0);
    const struct wire_share_fetch_response_partition *p = r->partitions;
    for (int32_t i = 0; r->partitions_n > 0 && i < p->acquired_records_n; i++)
        got = arena_printf(world_arena(w), "%s%s%d-%dx%d", got, i ? " " : "",
                           (int)p->acquired_records[i].first_offset,
                           (int)p->acquired_records[i].last_offset,
                           p->acquired_records[i].delivery_count);
    assert_true(r->partitions_n == 0 || p->error_code == 0);
    assert_string_equal(got, ranges);
    return see(r->partitions_n > 0 ? p->records : SLICE_NULL, 0);
}

static void acknowledge(struct world *w, int64_t first, int64_t last, int8_t type)
{
    struct wire_queue_acknowledge_request_item item = {
        .holder_id = SLICE_LIT("g"), .first_offset = first, .last_offset = last, .type = type};
    struct wire_queue_acknowledge_request req = {
        .group_id = SLICE_LIT("g"), .items = &item, .items_n = 1};
    memcpy(req.topic_id, consumer_new(w, 0)->topic.topic_id, sizeof req.topic_id);
    const struct wire_queue_acknowledge_response *r =
        world_call(w, world_connect_as(w, (struct broker_visitor){.by_gateway = true}),
                   WIRE_QUEUE_ACKNOWLEDGE, 0, &req);
    assert_true(r->error_code == 0 && r->item_errors[0] == 0);
}

static struct world *with_coordinator(struct world *w)
{
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    req.key = SLICE_LIT("g");
    world_call(w, world_connect(w), WIRE_FIND_COORDINATOR, 3, &req);
    world_run_ms(w, 100);
    return w;
}

static struct seen dead_letters(struct world *w)
{
    struct consumer *k = consumer_new(w, world_connect(w));
    world_run_ms(w, 10000);
    k->topic.topic = SLICE_LIT("t.dead.g");
    return fetch_from(k, 0);
}

static void test_a_queue_gives_up_withheld_records(void **state)
{
    (void)state;
    struct world *w = with_coordinator(open_seed(1, EMAIL DEAD_LETTERS));
    append(w, 0, WIRE_CODEC_SNAPPY, "x.xx .. .x");
    struct seen seen = take(w, 3, "0-0x1 2-2x1");
    assert_string_equal(seen.offsets, "0 2");
    assert_int_equal(seen.real, 0);
    seen = take(w, 10, "3-3x1 7-7x1");
    assert_true(seen.records == 2 && seen.empty_batches == 0 && withheld(w) == 4);
    acknowledge(w, 7, 7, REJECT);
    seen = dead_letters(w);
    assert_true(seen.records == 1 && seen.real == 0);
    clear(w, "anonymous");
    assert_int_equal(dead_letters(w).real, 5);
    world_free(w);
}

static void test_without_dead_letters_they_stay_in_the_queue(void **state)
{
    (void)state;
    struct world *w =
        with_coordinator(open_seed(1, EMAIL ",\"queue\":{\"dead_letters\":\"drop\"}"));
    append(w, 0, 0, ".x");
    take(w, 10, "1-1x1");
    acknowledge(w, 1, 1, ACCEPT);
    for (int i = 0; i < 10; i++, world_run_ms(w, 60000))
        take(w, 10, "");
    clear(w, "anonymous");
    assert_int_equal(take(w, 10, "0-0x1").real, 2);
    world_free(w);
}

/* What a job has acquired returns if its client leaves or the mask changes. */
static void test_an_interrupted_take_uses_no_attempt(void **state)
{
    (void)state;
    struct world *w = with_coordinator(open_seed(1, EMAIL));
    take(w, 10, "");
    append(w, 0, 0, "xx");
    const struct led_queue *q = first_partition(w)->queues;
    uint64_t c = send_take(w, 10);
    while (queue_stats(q->core).held == 0)
        assert_true(world_step(w));
    world_disconnect(w, c);
    world_run_ms(w, 100);
    assert_int_equal(queue_stats(q->core).ready, 2);

    for (int i = 0; i < 20 * REDACT_JOBS_MAX; i++) /* it must wait for its turn */
        send_fetch(consumer_new(w, world_connect(w)));
    world_run_ms(w, 2);
    c = send_take(w, 10);
    while (queue_stats(q->core).held == 0)
        assert_true(world_step(w));
    erase(w, 0, 0);
    assert_int_not_equal(broker_conn_pending(world_broker(w), c), 0);
    const struct wire_queue_take_response *r = world_receive(w, c);
    if (r->partitions_n == 0)
        assert_string_equal(take(w, 10, "1-1x1").offsets, "1");
    else
        assert_string_equal(see(r->partitions->records, 0).offsets, "1");
    world_free(w);
}

/* The job has its own copy of the records, and the leader epoch stays the same. */
static void test_a_take_does_not_outlive_a_cut(void **state)
{
    (void)state;
    struct world *w = with_coordinator(open_seed(1, EMAIL));
    struct broker *b = world_broker(w);
    struct partition *p = topic_by_name(b, SLICE_LIT("t"))->partition[0];
    take(w, 10, "");
    append(w, 0, 0, "xx");
    uint64_t c = send_take(w, 10);
    while (queue_stats(p->queues->core).held == 0)
        assert_true(world_step(w));
    assert_int_not_equal(broker_conn_pending(b, c), 0);
    role_resign(b, p);
    assert_int_equal(cut_truncate(b, p, 0, NULL), 0);
    role_apply(b, p);
    const struct wire_queue_take_response *r = world_receive(w, c);
    assert_true(r->partitions_n == 0 || r->partitions->acquired_records_n == 0);
    world_free(w);
}

static void let_queue_read_uncommitted(struct world *w)
{
    struct wire_incremental_alter_configs_request_config config = {
        .name = SLICE_LIT("share.isolation.level"), .value = SLICE_LIT("read_uncommitted")};
    struct wire_incremental_alter_configs_request_resource group = {
        .resource_type = 32, .resource_name = SLICE_LIT("g"), .configs = &config, .configs_n = 1};
    struct wire_incremental_alter_configs_request req = {.resources = &group, .resources_n = 1};
    const struct wire_incremental_alter_configs_response *r =
        world_call(w, world_connect(w), WIRE_INCREMENTAL_ALTER_CONFIGS, 1, &req);
    assert_int_equal(r->responses[0].error_code, 0);
}

static void test_erased_records_leave_a_queue(void **state)
{
    (void)state;
    struct world *w = with_coordinator(open_seed(1, ",\"retry\":[\"1h\"]"));
    let_queue_read_uncommitted(w);
    struct app p = producer(w, "tx"); /* delays the rewrite */
    write_to(&p, 0, GOOD);
    append(w, 0, 0, "xxxxx");
    take(w, 4, "0-3x1");
    acknowledge(w, 0, 0, RELEASE);
    erase(w, 0, 2); /* one waits and two are held */
    erase(w, 4, 4); /* not reached yet */
    acknowledge(w, 1, 1, RELEASE);
    acknowledge(w, 2, 3, REJECT);
    assert_string_equal(take(w, 10, "5-5x1").offsets, "5");
    acknowledge(w, 5, 5, ACCEPT);
    assert_int_equal(dead_letters(w).records, 1);
    const struct partition *led = first_partition(w);
    assert_int_equal(queue_stats(led->queues->core).unfinished, 0);
    world_free(w);
}

static void test_a_dead_letter_that_waits_is_built_again(void **state)
{
    (void)state;
    struct world *w = with_coordinator(open_seed(1, DEAD_LETTERS));
    append(w, 0, 0, "xx");
    take(w, 2, "0-1x1");
    acknowledge(w, 0, 1, REJECT); /* the topic for the letters does not exist yet */
    const struct partition *led = first_partition(w);
    world_set_space(w, 0, 1 << 20);
    erase(w, 0, 0);
    assert_int_not_equal(queue_stats(led->queues->core).given_up, 0);
    world_run_ms(w, 6000);
    world_set_space(w, 1 << 30, 1 << 20);
    assert_int_equal(dead_letters(w).records, 1);
    world_free(w);
}

static void test_tiered_records(void **state)
{
    (void)state;
    struct sim_store store = {0};
    struct world *w = with_coordinator(open_with(
        (struct world_options){
            .seed = 1,
            .segment_bytes = 1024,
            .tier_store = &store,
            .tier = {.piece_bytes = 500, .upload_after_ms = 1000, .commit_ms = 1000}},
        EMAIL ",\"retention\":{\"local\":\"1s\"}"));
    for (int i = 0; i < 10; i++)
        append(w, 0, 0, "x.x");
    world_run_ms(w, 30000);
    assert_true(plog_start_offset(first_partition(w)->log) > 9);
    struct consumer *k = consumer_new(w, world_connect(w));
    k->partition->partition_max_bytes = 1;
    struct seen seen = fetch_from(k, 0);
    assert_true(strcmp(seen.offsets, "0 2") == 0 && seen.real == 0);
    assert_int_equal(take(w, 1, "0-0x1").real, 0);
    clear(w, "anonymous");
    erase(w, 1, 1);
    assert_string_equal(fetch_from(k, 0).offsets, "0 2");
    assert_string_equal(take(w, 1, "2-2x1").offsets, "2");
    world_free(w);
    sim_store_free(&store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_version_and_codec_is_masked),
        cmocka_unit_test(test_cleared_readers_get_file_ranges),
        cmocka_unit_test(test_copies_fail_without_clearance),
        cmocka_unit_test(test_withheld_records_are_gaps),
        cmocka_unit_test(test_batches_that_grow_respect_the_limits),
        cmocka_unit_test(test_the_work_of_a_response_is_bounded),
        cmocka_unit_test(test_a_batch_that_outgrows_the_limit_is_sent_in_parts),
        cmocka_unit_test(test_many_readers_take_turns),
        cmocka_unit_test(test_a_waiting_fetch_follows_the_view),
        cmocka_unit_test(test_a_job_of_an_older_view_is_not_sent),
        cmocka_unit_test(test_a_fetch_does_not_begin_between_two_views),
        cmocka_unit_test(test_erased_records_go_before_the_rewrite),
        cmocka_unit_test(test_aborted_records_stay_aborted),
        cmocka_unit_test(test_a_queue_gives_up_withheld_records),
        cmocka_unit_test(test_without_dead_letters_they_stay_in_the_queue),
        cmocka_unit_test(test_an_interrupted_take_uses_no_attempt),
        cmocka_unit_test(test_a_take_does_not_outlive_a_cut),
        cmocka_unit_test(test_erased_records_leave_a_queue),
        cmocka_unit_test(test_a_dead_letter_that_waits_is_built_again),
        cmocka_unit_test(test_tiered_records),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
