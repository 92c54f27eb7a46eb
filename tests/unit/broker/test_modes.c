/* Contracts in mode shadow: everything is stored, and what would be refused is told. In mode
 * quarantine that goes to another topic, and the rest is stored where its producer expects it. */
#include "governed.h"

#include "base/codec.h"
#include "broker/limits.h"
#include "broker/partitions/partition.h"
#include "broker/quarantine_report.h"
#include "broker/sessions/conn.h"
#include "policy/delivery/quarantine.h"
#include "wire/append.h"

#include <stdlib.h>

#define GOOD "{\"id\":\"a\",\"total\":1}"
#define BAD  "{\"id\":\"a\",\"total\":-1}"

/* shop.tried, unsigned JSON that "anonymous" may write, in this mode. */
static void apply_mode(struct shop *s, const char *mode)
{
    struct bytes doc = {0};
    bytes_printf(&doc,
                 ",{\"kind\":\"Topic\",\"name\":\"shop.tried\",\"team\":\"orders\",\"value\":{"
                 "\"format\":\"json\",\"schema\":{\"type\":\"object\",\"properties\":{\"total\":{"
                 "\"type\":\"number\",\"minimum\":0}}},\"compatibility\":\"NONE\"},\"timestamp\":{"
                 "\"past\":\"forever\"},\"mode\":\"%s\"}",
                 mode);
    shop_apply(s, bytes_cstr(&doc));
    bytes_free(&doc);
}

static struct client_outcome send_texts(struct shop *s, const char *const *text, size_t n)
{
    struct client_producer p = CLIENT_PRODUCER_NONE;
    struct client_record r[16] = {0};
    for (size_t i = 0; i < n; i++)
        r[i].value = slice_str(text[i]);
    return client_produce(s->w, s->conn, "shop.tried", 0, &p, r, n);
}

static uint64_t metric(struct shop *s, const char *name, const char *labels)
{
    struct bytes out = {0};
    char line[256];
    struct metric_set set = {0};
    broker_metrics(world_broker(s->w), &set);
    metric_set_write_text(&set, &out);
    snprintf(line, sizeof line, "%s{topic=\"shop.tried\",%s} ", name, labels);
    const char *at = strstr(bytes_cstr(&out), line);
    uint64_t n = at ? strtoull(at + strlen(line), NULL, 10) : 0;
    bytes_free(&out);
    return n;
}

static void test_shadow_stores_and_tells(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(1);
    apply_mode(&s, "shadow");
    static const char *const text[] = {GOOD, BAD, GOOD, BAD, "{"};
    assert_int_equal(send_texts(&s, text, 5).error, 0);
    struct client_fetched got[8];
    assert_int_equal(client_read_all(s.w, s.conn, "shop.tried", 0, 0, got, 8), 5);
    assert_true(slice_eq_str(got[3].value, BAD));
    const struct world_rejection *r;
    assert_int_equal(world_rejections(s.w, &r), 2); /* one for each kind */
    assert_int_equal(r[0].outcome, REJECTION_SHADOW);
    assert_int_equal(r[0].code, VERDICT_PAYLOAD_INVALID);
    assert_string_equal(r[0].path, "/total");
    assert_int_equal(r[0].batch_index, 1);
    assert_int_equal(r[0].count, 2);
    assert_int_equal(r[1].code, VERDICT_PAYLOAD_MALFORMED);
    assert_int_equal(metric(&s, "writ_verdicts_total", "code=\"accepted\""), 2);
    assert_int_equal(metric(&s, "writ_verdicts_total", "code=\"payload.invalid\""), 0);
    assert_int_equal(metric(&s, "writ_shadow_verdicts_total", "code=\"payload.invalid\""), 2);
    /* Enforced from the next moment on, and back. */
    apply_mode(&s, "enforce");
    assert_int_equal(send_texts(&s, text, 2).error, WIRE_E_INVALID_RECORD);
    apply_mode(&s, "shadow");
    assert_int_equal(send_texts(&s, text, 2).base_offset, 5);
    world_free(s.w);
}

static void test_each_missing_member_is_a_kind(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(1);
    shop_apply(&s, ",{\"kind\":\"Topic\",\"name\":\"shop.tried\",\"team\":\"orders\",\"value\":{"
                   "\"format\":\"json\",\"schema\":{\"required\":[\"a\",\"b\"]}},"
                   "\"mode\":\"shadow\"}");
    static const char *const text[] = {"{\"a\":1}", "{\"b\":1}", "{\"a\":2}"};
    assert_int_equal(send_texts(&s, text, 3).error, 0);
    const struct world_rejection *r;
    assert_int_equal(world_rejections(s.w, &r), 2);
    assert_int_equal(r[0].count, 2);
    world_free(s.w);
}

/* When each record is bad the ledger still has room for others. */
static void test_shadow_is_bounded(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(2);
    apply_mode(&s, "shadow");
    static const char *const text[] = {BAD, BAD};
    for (int i = 0; i < 2 * BROKER_SPARED_A_MINUTE; i++)
        assert_int_equal(send_texts(&s, text, 2).error, 0);
    const struct world_rejection *r;
    assert_int_equal(world_rejections(s.w, &r), BROKER_SPARED_A_MINUTE);
    assert_int_equal(metric(&s, "writ_shadow_verdicts_total", "code=\"payload.invalid\""),
                     4 * BROKER_SPARED_A_MINUTE);
    world_sleep_ms(s.w, 60000);
    assert_int_equal(send_texts(&s, text, 2).error, 0);
    assert_int_equal(world_rejections(s.w, &r), BROKER_SPARED_A_MINUTE + 1);
    world_free(s.w);
}

/* Both are told: who may not write, and what is wrong with the record. */
static void test_shadow_hides_nothing(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(5);
    static const char *const text[] = {GOOD, BAD};
    apply_mode(&s, "shadow");
    world_apply(s.w, "[{\"kind\":\"Producer\",\"name\":\"shop\",\"team\":\"orders\"}]");
    assert_int_equal(send_texts(&s, text, 2).error, 0);
    const struct world_rejection *r;
    assert_int_equal(world_rejections(s.w, &r), 2);
    assert_int_equal(r[0].code, VERDICT_WRITE_NOT_GRANTED);
    assert_int_equal(r[0].count, 2);
    assert_int_equal(r[1].code, VERDICT_PAYLOAD_INVALID);
    assert_int_equal(r[1].count, 1);
    assert_int_equal(metric(&s, "writ_verdicts_total", "code=\"accepted\""), 0);
    world_free(s.w);
}

static void test_shadow_takes_acks_0(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(3);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct client_record r = {.value = SLICE_LIT(GOOD)};
    struct bytes batch = {0};
    apply_mode(&s, "shadow");
    client_batch(s.w, &none, &r, 1, &batch);
    client_send_batch(s.w, s.conn, "shop.tried", 0, bytes_slice(&batch), 0, 7);
    world_run_ms(s.w, 100);
    assert_false(world_closed(s.w, s.conn));
    assert_int_equal(client_list_offset(s.w, s.conn, "shop.tried", 0, -1), 1);
    assert_int_equal(shop_last_code(&s), VERDICT_ACCEPTED);
    bytes_free(&batch);
    world_free(s.w);
}

/* A signature that was stored before is stored again, and told. */
static void test_shadow_tells_replays(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(4);
    shop_apply(&s, ",{\"kind\":\"Topic\",\"name\":\"shop.tried\",\"team\":\"orders\",\"value\":{"
                   "\"format\":\"bytes\"},\"signing\":{\"required\":true},\"mode\":\"shadow\"}");
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct wire_record_header header[2];
    struct client_record r = {.value = SLICE_LIT("a")};
    client_sign(s.w, "shop.tried", "shop/main", s.secret_key, &r, header);
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &none, &r, 1).base_offset, 0);
    header[1] = (struct wire_record_header){SLICE_LIT("more"), SLICE_LIT("x")};
    r.headers_n = 2;
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &none, &r, 1).base_offset, 1);
    assert_int_equal(shop_last_code(&s), VERDICT_SIGNATURE_REPLAYED);
    assert_int_equal(metric(&s, "writ_shadow_verdicts_total", "code=\"signature.replayed\""), 1);
    world_free(s.w);
}

#define REFUSED "shop.tried.quarantine"

static const char *header(const struct client_fetched *f, const char *name)
{
    static char text[300];
    struct slice value;
    if (!wire_record_header_find(&f->record, name, &value))
        return "(none)";
    snprintf(text, sizeof text, "%.*s", SLICE_FMT(value));
    return text;
}

static void test_quarantine_splits_a_batch(void **state)
{
    (void)state;
    static const char *const text[] = {GOOD, BAD, "{\"id\":\"b\"}", "{"};
    for (int codec = 0; codec < WIRE_CODECS_N; codec++) {
        struct shop s = shop_open_seed(10 + (uint64_t)codec);
        struct client_producer p = CLIENT_PRODUCER_NONE;
        struct wire_record_header own = {SLICE_LIT("a"), SLICE_LIT("1")};
        struct client_record r[4] = {0};
        struct client_fetched got[8];
        p.codec = codec;
        apply_mode(&s, "quarantine");
        for (int i = 0; i < 4; i++)
            r[i] = (struct client_record){.key = "k",
                                          .value = slice_str(text[i]),
                                          .header = &own,
                                          .headers_n = 1,
                                          .timestamp_ms = 1000 + i};
        struct client_outcome o = client_produce(s.w, s.conn, "shop.tried", 0, &p, r, 4);
        assert_int_equal(o.error, 0);
        assert_int_equal(o.base_offset, 0);
        assert_int_equal(client_read_gaps(s.w, s.conn, "shop.tried", 0, 0, got, 8), 2);
        assert_int_equal(got[0].offset, 0);
        assert_int_equal(got[1].offset, 2); /* as its producer counts */
        assert_true(slice_eq_str(got[1].value, text[2]));
        assert_int_equal(client_list_offset(s.w, s.conn, "shop.tried", 0, -1), 4);

        assert_int_equal(client_read_all(s.w, s.conn, REFUSED, 0, 0, got, 8), 2);
        assert_true(slice_eq_str(got[0].value, BAD));
        assert_true(slice_eq_str(got[0].key, "k"));
        assert_int_equal(got[0].timestamp_ms, 1001);
        assert_string_equal(header(&got[0], "a"), "1");
        assert_string_equal(header(&got[0], "writ-code"), "payload.invalid");
        assert_string_equal(header(&got[0], "writ-path"), "/total");
        assert_string_equal(header(&got[0], "writ-topic"), "shop.tried");
        assert_string_equal(header(&got[0], "writ-partition"), "0");
        assert_string_equal(header(&got[0], "writ-client"), "harness");
        assert_string_equal(header(&got[0], "writ-principal"), "anonymous");
        assert_string_equal(header(&got[1], "writ-code"), "payload.malformed");
        assert_int_equal(metric(&s, "writ_verdicts_total", "code=\"accepted\""), 2);
        assert_int_equal(metric(&s, "writ_quarantined_total", "code=\"payload.invalid\""), 1);
        const struct world_rejection *told;
        assert_int_equal(world_rejections(s.w, &told), 2);
        assert_int_equal(told[0].outcome, REJECTION_QUARANTINED);
        world_free(s.w);
    }
}

/* All of a batch refused, and one sent again: its producer goes on as if it were stored. */
static void test_quarantine_keeps_sequences(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(20);
    struct client_fetched got[8];
    apply_mode(&s, "quarantine");
    struct client_producer p = client_init_producer(s.w, s.conn);
    struct client_record bad[2] = {{.value = SLICE_LIT(BAD)}, {.value = SLICE_LIT(BAD)}};
    struct client_record good = {.value = SLICE_LIT(GOOD)};
    struct client_producer again = p;
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &p, bad, 2).base_offset, 0);
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &again, bad, 2).base_offset, 0);
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &p, &good, 1).base_offset, 2);
    world_crash(s.w);
    world_start(s.w, NULL);
    s.conn = world_connect(s.w);
    again = (struct client_producer){.id = p.id, .epoch = p.epoch, .sequence = 0};
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &again, bad, 2).base_offset, 0);
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &p, &good, 1).base_offset, 3);
    assert_int_equal(client_read_gaps(s.w, s.conn, "shop.tried", 0, 0, got, 8), 2);
    assert_int_equal(client_read_all(s.w, s.conn, REFUSED, 0, 0, got, 8), 2);
    world_free(s.w);
}

static int64_t lag_end(struct shop *s, int64_t committed)
{
    struct broker_lag at;
    const struct topic_row *t = topic_by_name(world_broker(s->w), SLICE_LIT("shop.tried"));
    broker_lag_look(world_broker(s->w), t->id.bytes, 0, committed, -1, true, &at);
    assert_true(at.known);
    return at.end;
}

/* Who has read all that is there is not behind, though the log goes on without records. */
static void test_quarantine_and_lag(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(24);
    static const char *const text[] = {GOOD, GOOD, BAD}, *const bad[] = {BAD, BAD};
    apply_mode(&s, "quarantine");
    assert_int_equal(send_texts(&s, text, 3).base_offset, 0);
    assert_int_equal(lag_end(&s, 2), 2);
    assert_int_equal(lag_end(&s, 1), 3);
    for (int i = 0; i < 20; i++)
        assert_int_equal(send_texts(&s, bad, 2).base_offset, 3 + 2 * i);
    assert_int_equal(lag_end(&s, 2), 2);
    assert_int_equal(lag_end(&s, 1), 43);
    assert_int_equal(send_texts(&s, text, 1).base_offset, 43);
    assert_int_equal(lag_end(&s, 2), 44);
    assert_int_equal(lag_end(&s, 44), 44);
    world_free(s.w);
}

static void test_clients_do_not_write_there(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(21);
    apply_mode(&s, "quarantine");
    struct client_outcome o = client_produce_text(s.w, s.conn, REFUSED, 0, "x");
    assert_int_equal(o.error, WIRE_E_INVALID_TOPIC_EXCEPTION);
    assert_non_null(strstr(o.message, "only records that its topic rejected"));
    world_free(s.w);
}

/* What another node sends there as the leader of the topic's partition in this epoch. */
static int16_t send_refused(struct shop *s, uint64_t node, int32_t epoch, const char *text)
{
    struct broker *b = world_broker(s->w);
    struct wire_peer_quarantine q = wire_peer_quarantine_default;
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct bytes batch = {0}, payload = {0}, frame = {0};
    client_batch(s->w, &none, &(struct client_record){.value = slice_str(text)}, 1, &batch);
    q.topic = SLICE_LIT(REFUSED);
    q.leader_epoch = topic_by_name(b, q.topic)->view->partition[0].leader_epoch;
    q.from_partition = 0;
    q.from_epoch = epoch;
    q.records = bytes_slice(&batch);
    assert_int_equal(wire_encode_data(WIRE_DATA_peer_quarantine, 0, &q, &payload), 0);
    wire_begin_request(&frame, &(struct wire_request_header){.api_key = WIRE_PEER_CALL,
                                                             .api_version = PEER_CALL_VERSION,
                                                             .correlation_id = -1});
    bytes_add_be16(&frame, PEER_CALL_QUARANTINE);
    bytes_add_be32(&frame, 1000);
    bytes_add_slice(&frame, bytes_slice(&payload));
    world_expect_any(s->w, node);
    world_send_bytes(s->w, node, slice_from(bytes_slice(&frame), sizeof(uint32_t)));
    world_run_ms(s->w, 100);
    bytes_free(&frame);
    bytes_free(&payload);
    bytes_free(&batch);
    return (int16_t)be16_get(world_last_frame(s->w, node).p + 4);
}

/* What was sent in another epoch may come after its successor has sent the same. */
static void test_a_former_leader_quarantines_nothing(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(25);
    struct client_fetched got[4];
    apply_mode(&s, "quarantine");
    struct broker *b = world_broker(s.w);
    int32_t epoch = topic_by_name(b, SLICE_LIT("shop.tried"))->view->partition[0].leader_epoch;
    uint64_t node = world_connect(s.w);
    ((struct conn *)idmap_get(&b->sessions.conns, node))->node = 2;
    assert_int_equal(send_refused(&s, node, epoch, "now"), 0);
    assert_int_equal(send_refused(&s, node, epoch + 1, "other"), WIRE_E_NOT_LEADER_OR_FOLLOWER);
    assert_int_equal(client_read_all(s.w, s.conn, REFUSED, 0, 0, got, 4), 1);
    world_free(s.w);
}

/* Another node, which answers nothing; new partitions go to it. */
static void add_silent_node(struct shop *s)
{
    static const enum request_kind kinds[] = {REQUEST_NODE_REGISTER, REQUEST_NODE_UNFENCE,
                                              REQUEST_NODE_DRAIN};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct request *r = request_new(kinds[i]);
        r->principal = SLICE_LIT("test");
        r->now_ms = world_now_ms(s->w);
        struct view_node node =
            (struct view_node){.id = kinds[i] == REQUEST_NODE_DRAIN ? 1 : 2,
                               .kafka_host = SLICE_LIT("node2.example"),
                               .kafka_port = 9092,
                               .replica_host = SLICE_LIT("node2.example"),
                               .replica_port = 9392,
                               .admin_url = SLICE_LIT("http://node2.example:9192"),
                               .rack = SLICE_LIT(""),
                               .role = SLICE_LIT("voter"),
                               .state = SLICE_LIT("active"),
                               .raft_id = 2};
        const struct view *view = world_view(s->w);
        const struct view_node *known = view_node_by_id(view, node.id);
        node.broker_epoch = known ? known->broker_epoch : 0;
        if (kinds[i] == REQUEST_NODE_REGISTER)
            r->registration.node = node;
        else
            r->node = (struct request_node){node.id, node.broker_epoch, .drain = true};
        view_unref(view);
        struct result *out = world_request(s->w, r);
        assert_string_equal(out->message, "");
        result_free(out);
        mem_free(out);
    }
}

/* Each partition of a request has its own time for its refused records, from when they are sent. */
static void test_each_partition_has_its_time(void **state)
{
    static const char topic[] =
        ",{\"kind\":\"Topic\",\"name\":\"shop.tried\",\"team\":\"orders\",\"partitions\":2,"
        "\"value\":{"
        "\"format\":\"json\",\"schema\":{\"properties\":{\"total\":{\"minimum\":0}}}}";
    (void)state;
    struct shop s = shop_open_seed(26);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct client_record bad = {.value = SLICE_LIT(BAD)};
    struct wire_produce_request req = wire_produce_request_default;
    struct wire_produce_request_topic t = wire_produce_request_topic_default;
    struct wire_produce_request_partition p[2] = {wire_produce_request_partition_default,
                                                  wire_produce_request_partition_default};
    struct bytes text = {0}, batch = {0};
    bytes_printf(&text, "%s}", topic);
    shop_apply(&s, bytes_cstr(&text));
    add_silent_node(&s);
    bytes_clear(&text);
    bytes_printf(&text, "%s,\"mode\":\"quarantine\"}", topic);
    shop_apply(&s, bytes_cstr(&text));
    client_batch(s.w, &none, &bad, 1, &batch);
    client_send_batch(s.w, s.conn, "shop.tried", 1, bytes_slice(&batch), -1, 9);
    world_run_ms(s.w, 3000);
    uint64_t other = world_connect(s.w);
    p[0].records = p[1].records = bytes_slice(&batch);
    p[1].index = 1; /* behind the first one's, for two seconds more */
    t = (struct wire_produce_request_topic){
        .name = SLICE_LIT("shop.tried"), .partition_data = p, .partition_data_n = 2};
    req.acks = -1;
    req.topic_data = &t;
    req.topic_data_n = 1;
    world_send(s.w, other, WIRE_PRODUCE, 9, &req);
    world_run_ms(s.w, 6500);
    assert_int_equal(world_answers_waiting(s.w, s.conn), 1);
    assert_int_equal(world_answers_waiting(s.w, other), 0);
    world_run_ms(s.w, 1000);
    assert_int_equal(world_answers_waiting(s.w, other), 1);
    bytes_free(&text);
    bytes_free(&batch);
    world_free(s.w);
}

/* An operator puts the batch at this offset back. How many kinds of records are still refused. */
static int32_t put_back(struct shop *s, int64_t offset, int32_t sequence)
{
    struct client_fetch from = {.offset = offset, .leader_epoch = -1};
    struct wire_batch first;
    struct bytes batch = {0};
    const struct wire_fetch_response *r = client_fetch(s->w, s->conn, REFUSED, 0, &from);
    assert_int_equal(wire_batch_parse(r->responses[0].partitions[0].records, &first, NULL), 0);
    bytes_add_slice(&batch, first.bytes);
    wire_batch_set_producer(batch.p, batch.n, QUARANTINE_PRODUCER_ID, 0, sequence);
    const struct caller socket = {.via = CALLER_SOCKET, .principal = "admin"};
    uint64_t root = world_connect_as(s->w, (struct broker_visitor){.caller = &socket});
    struct wire_append_request req = {.purpose = WIRE_PURPOSE_REDRIVE,
                                      .timeout_ms = 5000,
                                      .topic = SLICE_LIT("shop.tried"),
                                      .records = bytes_slice(&batch)};
    const struct wire_append_response *answer =
        world_call(s->w, root, WIRE_APPEND, WIRE_APPEND_VERSION, &req);
    bytes_free(&batch);
    assert_int_equal(answer->error_code, 0);
    return answer->record_errors_n;
}

/* Where the answer was lost, the second one says the same. */
static void test_a_lost_answer_to_a_redrive(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(27);
    static const char *const text[] = {BAD, "{"};
    struct client_fetched got[8];
    apply_mode(&s, "quarantine");
    assert_int_equal(send_texts(&s, text, 2).error, 0);
    assert_int_equal(put_back(&s, 0, 0), 2);
    assert_int_equal(put_back(&s, 0, 0), 2);
    assert_int_equal(client_read_all(s.w, s.conn, REFUSED, 0, 0, got, 8), 4); /* once more */
    world_free(s.w);
}

/* It lies in the quarantine twice, and another leader, or this one after its restart, has only the
 * log to know that one of them came back. */
static void test_a_signed_record_comes_back_once(void **state)
{
#define SIGNED(key)                                                                                \
    ",{\"kind\":\"Topic\",\"name\":\"shop.tried\",\"team\":\"orders\",\"value\":{\"format\":"      \
    "\"bytes\"},\"key\":{\"required\":" key "},\"signing\":{\"required\":true,\"window\":\"2m\"}," \
    "\"mode\":\"quarantine\"}"
    (void)state;
    struct shop s = shop_open_seed(28);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct wire_record_header header[1];
    struct client_record r = {.value = SLICE_LIT("a")};
    struct client_fetched got[8];
    shop_apply(&s, SIGNED("true"));
    client_sign(s.w, "shop.tried", "shop/main", s.secret_key, &r, header);
    for (int i = 0; i < 2; i++)
        assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &none, &r, 1).error, 0);
    assert_int_equal(client_read_all(s.w, s.conn, REFUSED, 0, 0, got, 8), 2);
    shop_apply(&s, SIGNED("false"));
    world_sleep_ms(s.w, 150000);
    assert_int_equal(put_back(&s, 0, 0), 0);
    world_crash(s.w);
    world_start(s.w, NULL);
    s.conn = world_connect(s.w);
    assert_int_equal(put_back(&s, 1, 1), 1); /* signature.replayed */
    assert_int_equal(client_read_gaps(s.w, s.conn, "shop.tried", 0, 0, got, 8), 1);
    world_free(s.w);
#undef SIGNED
}

/* A signature that was stored before goes there; the record that it stood beside is stored. */
static void test_quarantine_takes_replays(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(22);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct wire_record_header first[2], other[1];
    struct client_fetched got[8];
    shop_apply(&s, ",{\"kind\":\"Topic\",\"name\":\"shop.tried\",\"team\":\"orders\",\"value\":{"
                   "\"format\":\"bytes\"},\"signing\":{\"required\":true},"
                   "\"mode\":\"quarantine\"}");
    struct client_record r[2] = {{.value = SLICE_LIT("a")}, {.value = SLICE_LIT("b")}};
    client_sign(s.w, "shop.tried", "shop/main", s.secret_key, &r[0], first);
    client_sign(s.w, "shop.tried", "shop/main", s.secret_key, &r[1], other);
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &none, r, 1).base_offset, 0);
    first[1] = (struct wire_record_header){SLICE_LIT("more"), SLICE_LIT("x")};
    r[0].headers_n = 2;
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &none, r, 2).base_offset, 1);
    assert_int_equal(client_read_gaps(s.w, s.conn, "shop.tried", 0, 0, got, 8), 2);
    assert_int_equal(got[1].offset, 2);
    assert_true(slice_eq_str(got[1].value, "b"));
    assert_int_equal(client_read_all(s.w, s.conn, REFUSED, 0, 0, got, 8), 1);
    assert_string_equal(header(&got[0], "writ-code"), "signature.replayed");
    /* The same batch once more, without idempotence: all its good records are stored already. */
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &none, &r[1], 1).base_offset, 2);
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &none, r, 2).error, 0);
    assert_int_equal(client_read_gaps(s.w, s.conn, "shop.tried", 0, 0, got, 8), 2);
    assert_int_equal(client_read_all(s.w, s.conn, REFUSED, 0, 0, got, 8), 2);
    world_free(s.w);
}

/* Another contract is in force before the batch is stored, and it refuses as many records, but
 * others: these are not taken for those that the quarantine has already. */
static void test_quarantine_under_a_new_contract(void **state)
{
    (void)state;
    struct shop s = shop_open(&(struct world_options){.seed = 23, .sync_us = 100000});
    struct client_fetched got[8];
    struct bytes batch = {0};
    apply_mode(&s, "quarantine");
    struct client_producer p = client_init_producer(s.w, s.conn);
    struct client_record r[2] = {{.value = SLICE_LIT(GOOD)}, {.value = SLICE_LIT(BAD)}};
    client_batch(s.w, &p, r, 2, &batch);
    client_send_batch(s.w, s.conn, "shop.tried", 0, bytes_slice(&batch), -1, 9);
    world_run_ms(s.w, 20);
    shop_apply(&s, ",{\"kind\":\"Topic\",\"name\":\"shop.tried\",\"team\":\"orders\",\"value\":{"
                   "\"format\":\"json\",\"schema\":{\"properties\":{\"total\":{\"maximum\":0}}},"
                   "\"compatibility\":\"NONE\"},\"timestamp\":{\"past\":\"forever\"},"
                   "\"mode\":\"quarantine\"}");
    assert_int_equal(client_outcome(world_receive(s.w, s.conn)).error, 0);
    assert_int_equal(client_read_gaps(s.w, s.conn, "shop.tried", 0, 0, got, 8), 1);
    assert_true(slice_eq_str(got[0].value, BAD)); /* which is good now */
    assert_int_equal(client_read_all(s.w, s.conn, REFUSED, 0, 0, got, 8), 2);
    assert_true(slice_eq_str(got[0].value, BAD));
    assert_true(slice_eq_str(got[1].value, GOOD));
    bytes_free(&batch);
    world_free(s.w);
}

/* By a clock that may be wrong nothing is put aside: the batch comes again. */
static void test_a_doubted_clock_quarantines_nothing(void **state)
{
    (void)state;
    enum { HOUR = 3600000 };
    struct shop s = shop_open_seed(23);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct client_fetched got[4];
    apply_mode(&s, "quarantine");
    struct client_record r = {.value = SLICE_LIT(GOOD),
                              .timestamp_ms = world_now_ms(s.w) + 10 * HOUR};
    world_doubt_time(s.w, 0, 3 * HOUR);
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &none, &r, 1).error,
                     WIRE_E_NOT_ENOUGH_REPLICAS);
    assert_int_equal(client_read_all(s.w, s.conn, REFUSED, 0, 0, got, 4), 0);
    world_doubt_time(s.w, 0, 10 * HOUR); /* by one of the two it is in time */
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &none, &r, 1).base_offset, 0);
    world_set_time(s.w, 0);
    assert_int_equal(client_produce(s.w, s.conn, "shop.tried", 0, &none, &r, 1).error, 0);
    assert_int_equal(client_read_all(s.w, s.conn, REFUSED, 0, 0, got, 4), 1);
    assert_string_equal(header(&got[0], "writ-code"), "timestamp.future");
    world_free(s.w);
}

static void test_quarantine_is_reported(void **state)
{
    (void)state;
    enum { DAY_MS = 86400000 };
    static const char *const text[] = {BAD, GOOD, BAD};
    struct quarantine_report q[QUARANTINE_REPORTS_MAX];
    struct shop s = shop_open_seed(6);
    struct broker *b = world_broker(s.w);
    apply_mode(&s, "quarantine");
    assert_int_equal(quarantine_report_list(b, q), 0);
    assert_int_equal(send_texts(&s, text, 3).error, 0);
    b->time_ms += 6 * (int64_t)DAY_MS;
    assert_int_equal(quarantine_report_list(b, q), 1);
    assert_int_equal(q->records, 2);
    assert_true(q->at_risk == 0 && q->expires_ms == INT64_MAX);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_shadow_stores_and_tells),
        cmocka_unit_test(test_each_missing_member_is_a_kind),
        cmocka_unit_test(test_shadow_is_bounded),
        cmocka_unit_test(test_shadow_hides_nothing),
        cmocka_unit_test(test_shadow_takes_acks_0),
        cmocka_unit_test(test_shadow_tells_replays),
        cmocka_unit_test(test_quarantine_splits_a_batch),
        cmocka_unit_test(test_quarantine_keeps_sequences),
        cmocka_unit_test(test_quarantine_and_lag),
        cmocka_unit_test(test_quarantine_is_reported),
        cmocka_unit_test(test_clients_do_not_write_there),
        cmocka_unit_test(test_a_former_leader_quarantines_nothing),
        cmocka_unit_test(test_each_partition_has_its_time),
        cmocka_unit_test(test_a_lost_answer_to_a_redrive),
        cmocka_unit_test(test_a_signed_record_comes_back_once),
        cmocka_unit_test(test_quarantine_takes_replays),
        cmocka_unit_test(test_quarantine_under_a_new_contract),
        cmocka_unit_test(test_a_doubted_clock_quarantines_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
