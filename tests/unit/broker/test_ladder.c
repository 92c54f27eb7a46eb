/* The retry ladder on one broker: names, how its topics come and go, what they take, when they show
 * it, who may, and dead letters that are put back. */
#include "governed.h"

#include "policy/delivery/quarantine.h"
#include "wire/append.h"

#define T      "shop.paid"
#define RUNG_1 T ".retry-1.billing"
#define RUNG_2 T ".retry-2.billing"
#define RUNG_3 T ".retry-3.billing"
#define DEAD   T ".dead.billing"
#define GOOD   "{\"total\":1}"
#define LARGE  "{\"total\":50}"

#define CONTRACT(most, more)                                                                       \
    "{\"kind\":\"Topic\",\"name\":\"" T "\",\"team\":\"orders\",\"value\":{\"format\":\"json\","   \
    "\"schema\":{\"properties\":{\"total\":{\"maximum\":" #most "}}},\"compatibility\":\"NONE\"}," \
    "\"signing\":{\"required\":true,\"window\":\"2s\"}" more "}"
#define TWO ",\"retry\":[\"10s\",\"1s\"]"

static int16_t ask_for(struct shop *s, const char *topic)
{
    struct wire_metadata_request req = wire_metadata_request_default;
    struct wire_metadata_request_topic t = wire_metadata_request_topic_default;
    t.name = slice_str(topic);
    req.topics = &t;
    req.topics_n = 1;
    req.allow_auto_topic_creation = false; /* as consumers do */
    const struct wire_metadata_response *r = world_call(s->w, s->conn, WIRE_METADATA, 12, &req);
    return r->topics[0].error_code;
}

static const struct view_topic *topic_of(struct shop *s, const char *name)
{
    const struct view *v = world_view(s->w);
    const struct view_topic *t = view_topic_by_name(v, slice_str(name));
    view_unref(v); /* the catalogue keeps it until its next change */
    return t && !t->deleted ? t : NULL;
}

static struct shop open_ladder(void)
{
    struct shop s = shop_open_seed(1);
    shop_apply(&s, "," CONTRACT(100, TWO));
    assert_int_equal(ask_for(&s, RUNG_2), 0);
    return s;
}

/* A record of the topic as its consumer has it. */
static struct client_record signed_record(struct shop *s, const char *value)
{
    struct client_record r = {.value = slice_str(value)};
    struct wire_record_header *h = arena_zalloc(world_arena(s->w), 1, sizeof *h);
    client_sign(s->w, T, "shop/main", s->secret_key, &r, h);
    return r;
}

static struct client_record as_read(struct shop *s, const struct client_fetched *got)
{
    struct wire_record_header *h = arena_zalloc(world_arena(s->w), 16, sizeof *h);
    struct client_record r = {.value = got->value, .header = h};
    struct wire_header_iter it;
    wire_header_iter_init(&it, &got->record);
    while (wire_header_next(&it, &h[r.headers_n]))
        r.headers_n++;
    return r;
}

static struct client_record with(struct shop *s, struct client_record r, const char *name,
                                 const char *value)
{
    struct wire_record_header *h = arena_zalloc(world_arena(s->w), r.headers_n + 1, sizeof *h);
    for (size_t i = 0; i < r.headers_n; i++)
        h[i] = r.header[i];
    h[r.headers_n++] = (struct wire_record_header){slice_str(name), slice_str(value)};
    r.header = h;
    return r;
}

static int16_t hand_back(struct shop *s, const char *to, struct client_record r)
{
    struct client_producer none = CLIENT_PRODUCER_NONE;
    r = with(s, r, "writ-retry-reason", to);
    return client_produce(s->w, s->conn, to, 0, &none, &r, 1).error;
}

static void says(const struct client_fetched *got, const char *name, const char *value)
{
    struct slice found = SLICE_LIT("(none)");
    char text[2048];
    (void)wire_record_header_find(&got->record, name, &found);
    (void)snprintf(text, sizeof text, "%.*s", SLICE_FMT(found));
    assert_string_equal(text, value);
}

static int64_t shown(struct shop *s, const char *topic)
{
    struct client_fetch f = {.max_wait_ms = 1, .leader_epoch = -1};
    const struct wire_fetch_response_partition *p =
        &client_fetch(s->w, s->conn, topic, 0, &f)->responses[0].partitions[0];
    assert_int_equal(p->error_code, 0);
    assert_int_equal(p->records.n > 0, p->high_watermark > 0);
    assert_int_equal(client_list_offset(s->w, s->conn, topic, 0, -1), p->high_watermark);
    return p->high_watermark;
}

/* The first violation's code, or the reason; "" when it is done. */
static const char *outcome(struct shop *s, struct request *r)
{
    struct result *got = world_request(s->w, r);
    const char *code = got->violations.n ? got->violations.item[0].code : got->reason;
    code = arena_strdup(world_arena(s->w), slice_str(got->code ? code : ""));
    result_free(got);
    mem_free(got);
    return code;
}

static const char *try_apply(struct shop *s, const char *document)
{
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    assert_int_equal(json_parse(&doc, slice_str(document), NULL, NULL), 0);
    struct document *d = document_parse(&doc, 0, &errors);
    const char *at = d ? "" : arena_strdup(world_arena(s->w), slice_str(errors.item[0].pointer));
    json_free(&doc);
    document_errors_free(&errors);
    if (!d)
        return at;
    struct request *r = request_new(REQUEST_APPLY);
    r->apply.documents = mem_zalloc(r->apply.documents_n = 1, sizeof *r->apply.documents);
    r->apply.documents->document = d;
    assert_int_equal(document_compile(d, &r->apply.documents->schema, &errors), 0);
    return outcome(s, r);
}

static const char *about_topic(struct shop *s, enum request_kind kind, const char *name)
{
    static struct slice accepted;
    struct request *r = request_new(kind);
    accepted = SLICE_LIT("loses-records");
    r->name = slice_str(name);
    r->accept = (struct name_list){&accepted, 1};
    if (kind == REQUEST_DELETE)
        r->deletion.kind = DOCUMENT_TOPIC;
    else if (kind == REQUEST_TOPIC_CREATE || kind == REQUEST_PARTITIONS_ADD)
        r->topic = (struct request_topic){.partitions = 7, .replicas = 1};
    return outcome(s, r);
}

static void test_names(void **state)
{
    (void)state;
    static const uint8_t alphabet[] = {'-', '-', '2', 'D', '0', 'a', '.', ' ', 0, 0xC3};
    char spelled[LADDER_NAME_SIZE], name[LADDER_NAME_SIZE], back[LADDER_NAME_SIZE];
    struct ladder_name l = {.topic = SLICE_LIT("a.b")}, got;
    for (int n = 0; n < 100000; n++) { /* every group of five such bytes */
        uint8_t group[5];
        for (int i = 0, rest = n; i < 5; i++, rest /= 10)
            group[i] = alphabet[rest % 10];
        l.group = ladder_group_spell(slice_of(group, 5), spelled);
        assert_true(ladder_name_parse(ladder_name_of(&l, n % 10, name), &got));
        assert_true(slice_eq(got.topic, l.topic) && got.rung == n % 10);
        assert_true(slice_eq(ladder_group(&got, back), slice_of(group, 5)));
    }
    assert_true(slice_eq_str(ladder_group_spell(SLICE_LIT("my group"), spelled), "my--20group"));
    assert_true(ladder_name_parse(SLICE_LIT("a.dead.b.retry-1.c"), &got) && got.group.n == 11);
    static const char *const none[] = {"a.dead.",   ".dead.g",     "a.retry-0.g", "a.retry-10.g",
                                       "a.retry-1", "a.dead.--61", "a.deadly.g"};
    for (size_t i = 0; i < sizeof none / sizeof *none; i++)
        assert_false(ladder_name_parse(slice_str(none[i]), &got));
    assert_false(ladder_topic_ok(SLICE_LIT("a.dead")));
    assert_false(ladder_topic_ok(SLICE_LIT("a.retry-2.b")));
}

static void test_a_record_climbs(void **state)
{
    (void)state;
    struct shop s = open_ladder();
    struct client_fetched got[2];
    struct client_record r = with(&s, signed_record(&s, GOOD), "writ-retry-origin", "0/7");
    world_sleep_ms(s.w, 60000); /* its signature's window is long over */
    assert_int_equal(hand_back(&s, RUNG_1, with(&s, r, "writ-retry-by", "somebody")), 0);
    world_sleep_ms(s.w, 9800);
    assert_int_equal(shown(&s, RUNG_1), 0);
    world_sleep_ms(s.w, 200);
    assert_int_equal(client_read_all(s.w, s.conn, RUNG_1, 0, 0, got, 2), 1);
    says(got, "writ-retry-attempts", "1");
    says(got, "writ-retry-by", "anonymous");
    says(got, "writ-retry-next", RUNG_2);
    r = with(&s, as_read(&s, got), "writ-retry-origin", "later");
    assert_int_equal(hand_back(&s, RUNG_2, r), 0);
    world_sleep_ms(s.w, 1000);
    assert_int_equal(client_read_all(s.w, s.conn, RUNG_2, 0, 0, got, 2), 1);
    says(got, "writ-retry-next", DEAD);
    assert_int_equal(hand_back(&s, DEAD, as_read(&s, got)), 0);
    assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 0, got, 2), 1);
    assert_true(slice_eq_str(got->value, GOOD));
    assert_int_equal(got->record.headers_count, 5); /* with its signature, and none twice */
    says(got, "writ-retry-attempts", "3");
    says(got, "writ-retry-reason", DEAD);
    says(got, "writ-retry-origin", "0/7");
    assert_int_equal(shown(&s, T), 0);
    world_free(s.w);
}

/* Each record by its own time, also after a power cut; a fetch that waits is answered on time. */
static void test_delays(void **state)
{
    (void)state;
    struct shop s = open_ladder();
    struct client_fetch waits = {.max_wait_ms = 20000, .leader_epoch = -1};
    int64_t began_ms = world_now_ms(s.w);
    assert_int_equal(hand_back(&s, RUNG_1, signed_record(&s, GOOD)), 0);
    world_sleep_ms(s.w, 3000);
    assert_int_equal(hand_back(&s, RUNG_1, signed_record(&s, GOOD)), 0);
    world_crash(s.w);
    world_start(s.w, NULL);
    s.conn = world_connect(s.w);
    assert_int_equal(shown(&s, RUNG_1), 0);
    struct slice records =
        client_fetch(s.w, s.conn, RUNG_1, 0, &waits)->responses->partitions->records;
    struct wire_batch batch;
    assert_in_range(world_now_ms(s.w) - began_ms, 10000, 10050);
    assert_int_equal(wire_batch_parse(records, &batch, NULL), 0);
    assert_int_equal(batch.bytes.n, records.n); /* and not the second */
    uint64_t consumer = s.conn;
    s.conn = world_connect_as(
        s.w, (struct broker_visitor){.caller = &(struct caller){.principal = "op"}});
    assert_int_equal(shown(&s, RUNG_1), 2);
    s.conn = consumer;
    world_doubt_time(s.w, 3600000, 0); /* a clock that has jumped makes nothing due */
    assert_int_equal(shown(&s, RUNG_1), 1);
    world_doubt_time(s.w, 0, -86400000); /* a long stop holds nothing back */
    assert_int_equal(shown(&s, RUNG_1), 1);
    world_set_time(s.w, 0);
    shop_apply(&s, "," CONTRACT(100, ",\"retry\":[\"1m\",\"1s\"]"));
    assert_int_equal(shown(&s, RUNG_1), 0);
    shop_apply(&s, "," CONTRACT(100, ",\"retry\":[\"1s\",\"1s\"]"));
    assert_int_equal(shown(&s, RUNG_1), 2);
    world_free(s.w);
}

static void test_what_is_taken(void **state)
{
    (void)state;
    struct shop s = open_ladder();
    struct client_producer p = client_init_producer(s.w, s.conn);
    struct client_record r = signed_record(&s, GOOD), altered = r, bare = {.value = r.value};
    struct client_fetched got[2];
    struct bytes batch = {0};
    altered.value = SLICE_LIT(LARGE);
    assert_int_equal(hand_back(&s, RUNG_1, altered), WIRE_E_INVALID_RECORD);
    assert_int_equal(shop_last_code(&s), VERDICT_SIGNATURE_INVALID);
    assert_int_equal(hand_back(&s, RUNG_1, bare), WIRE_E_INVALID_RECORD);
    assert_int_equal(shop_last_code(&s), VERDICT_SIGNATURE_MISSING);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    assert_int_equal(client_produce(s.w, s.conn, RUNG_1, 0, &none, &r, 1).error,
                     WIRE_E_INVALID_RECORD);
    assert_int_equal(shop_last_code(&s), VERDICT_HEADER_MISSING);
    assert_int_equal(hand_back(&s, DEAD, altered), 0);
    assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 0, got, 2), 1);
    assert_non_null(memmem(got->record.headers.p, got->record.headers.n, "signature.invalid", 17));
    /* A reason of any length; sent twice and stored once. */
    char reason[3000] = "x";
    for (size_t i = 1; i + 2 < sizeof reason; i += 2)
        memcpy(reason + i, "\xC3\xA4", 2);
    r = with(&s, r, "writ-retry-reason", reason);
    p.codec = WIRE_CODEC_GZIP;
    client_batch(s.w, &p, &r, 1, &batch);
    for (int i = 0; i < 2; i++)
        assert_int_equal(
            client_produce_batch(s.w, s.conn, RUNG_2, 0, bytes_slice(&batch)).base_offset, 0);
    world_sleep_ms(s.w, 1000);
    assert_int_equal(client_read_all(s.w, s.conn, RUNG_2, 0, 0, got, 2), 1);
    reason[LADDER_REASON_MAX_BYTES - 1] = 0;
    says(got, "writ-retry-reason", reason);
    says(got, "writ-retry-attempts", "2");
    bytes_free(&batch);
    world_free(s.w);
}

static void test_topics_follow_their_contract(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(2);
    struct client_fetched got[2];
    shop_apply(&s, "," CONTRACT(100, ""));
    assert_int_equal(ask_for(&s, RUNG_1), WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_string_equal(try_apply(&s, CONTRACT(100, ",\"retry\":[\"1s\",\"1y\"]")), "/retry/1");
    assert_string_equal(try_apply(&s, "{\"kind\":\"Topic\",\"name\":\"shop.dead.jobs\",\"team\":"
                                      "\"orders\",\"value\":{\"format\":\"bytes\"},"
                                      "\"queue\":{\"dead_letters\":\"keep\"}}"),
                        "/queue/dead_letters");
    shop_apply(&s, "," CONTRACT(100, TWO));
    assert_int_equal(ask_for(&s, RUNG_3), WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(ask_for(&s, RUNG_1), 0);
    assert_true(topic_of(&s, RUNG_2) && topic_of(&s, DEAD));
    assert_string_equal(about_topic(&s, REQUEST_PARTITIONS_ADD, RUNG_1), "topic.governed");
    assert_string_equal(try_apply(&s, "{\"kind\":\"Topic\",\"name\":\"" T ".dead.x\",\"team\":"
                                      "\"orders\",\"value\":{\"format\":\"bytes\"}}"),
                        "retry.taken");
    /* A further rung is used when the group has named it. */
    shop_apply(&s, "," CONTRACT(100, ",\"retry\":[\"1s\",\"1s\",\"1h\"],\"partitions\":3"));
    assert_int_equal(topic_of(&s, DEAD)->partitions_n, 3);
    assert_int_equal(hand_back(&s, RUNG_2, signed_record(&s, GOOD)), 0);
    assert_int_equal(ask_for(&s, RUNG_3), 0);
    assert_int_equal(topic_of(&s, RUNG_3)->retention_ms, (7 * 24 + 1) * INT64_C(3600000));
    assert_int_equal(hand_back(&s, RUNG_2, signed_record(&s, GOOD)), 0);
    world_sleep_ms(s.w, 1000);
    assert_int_equal(client_read_all(s.w, s.conn, RUNG_2, 0, 0, got, 2), 2);
    says(&got[0], "writ-retry-next", DEAD);
    says(&got[1], "writ-retry-next", RUNG_3);
    /* What is on its way to a rung that the contract has lost still gets there, and waits. */
    shop_apply(&s, "," CONTRACT(100, ",\"partitions\":3"));
    assert_int_equal(hand_back(&s, RUNG_3, as_read(&s, &got[1])), 0);
    assert_int_equal(shown(&s, RUNG_3), 0);
    world_apply(s.w, "[{\"kind\":\"Policy\",\"name\":\"keep\",\"deletion\":{\"grace\":\"1d\"}}]");
    assert_string_equal(about_topic(&s, REQUEST_DELETE, T), "");
    assert_true(!topic_of(&s, RUNG_1) && !topic_of(&s, RUNG_3) && !topic_of(&s, DEAD));
    assert_string_equal(about_topic(&s, REQUEST_UNDELETE, T), "");
    assert_int_equal(shown(&s, RUNG_2), 2);
    world_free(s.w);
}

static int64_t committed(struct shop *s, const char *group, const char *topic)
{
    struct wire_find_coordinator_request find = wire_find_coordinator_request_default;
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    struct wire_offset_fetch_request_topic t = wire_offset_fetch_request_topic_default;
    int32_t partition = 0;
    find.key = req.group_id = slice_str(group);
    world_call(s->w, s->conn, WIRE_FIND_COORDINATOR, 3, &find);
    world_run_ms(s->w, 200);
    t.name = slice_str(topic);
    t.partition_indexes = &partition;
    t.partition_indexes_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_offset_fetch_response *r =
        world_call(s->w, s->conn, WIRE_OFFSET_FETCH, 7, &req);
    assert_int_equal(r->error_code, 0);
    return r->topics[0].partitions[0].committed_offset;
}

static void test_a_group_begins_at_the_start_of_its_rungs(void **state)
{
    (void)state;
    struct shop s = open_ladder();
    assert_int_equal(committed(&s, "billing", RUNG_1), 0);
    assert_int_equal(committed(&s, "billing", T), -1);
    assert_int_equal(committed(&s, "other", RUNG_1), -1);
    world_free(s.w);
}

/* "member" reads the topic as billing; "writer" writes everything; "outsider" reads all but the
 * topic; "op" reads and alters the topic, and nothing else. */
static bool rights(const struct access_question *q)
{
    bool reads = q->need.operation == ACCESS_READ || q->need.operation == ACCESS_DESCRIBE;
    if (slice_eq_str(q->principal, "member"))
        return reads && slice_eq_str(q->name, q->need.resource == ACCESS_GROUP ? "billing" : T);
    if (slice_eq_str(q->principal, "op"))
        return (reads || q->need.operation == ACCESS_ALTER) && slice_eq_str(q->name, T);
    if (slice_eq_str(q->principal, "writer"))
        return q->need.operation != ACCESS_READ;
    return !slice_eq_str(q->principal, "outsider") || (reads && !slice_eq_str(q->name, T));
}

static void test_who_may(void **state)
{
    (void)state;
    struct shop s = shop_open(&(struct world_options){.seed = 3, .access = rights});
    struct client_fetch f = {.max_wait_ms = 1, .leader_epoch = -1};
    static const char *const others[] = {"writer", "outsider"};
    shop_apply(&s, "," CONTRACT(100, TWO));
    assert_int_equal(ask_for(&s, T ".retry-1.other"), 0);
    s.conn = world_connect_as(s.w, (struct broker_visitor){.principal = SLICE_LIT("member")});
    assert_int_equal(ask_for(&s, RUNG_1), 0);
    assert_int_equal(hand_back(&s, RUNG_1, signed_record(&s, GOOD)), 0);
    assert_int_equal(shown(&s, RUNG_1), 0);
    assert_int_equal(ask_for(&s, T ".retry-1.third"), WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    assert_int_equal(hand_back(&s, T ".retry-1.other", signed_record(&s, GOOD)),
                     WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    assert_int_equal(hand_back(&s, T, signed_record(&s, GOOD)), WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    for (size_t i = 0; i < 2; i++) {
        s.conn = world_connect_as(s.w, (struct broker_visitor){.principal = slice_str(others[i])});
        assert_int_equal(ask_for(&s, T ".retry-1.third"), WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
        assert_int_equal(hand_back(&s, DEAD, signed_record(&s, GOOD)),
                         WIRE_E_TOPIC_AUTHORIZATION_FAILED);
        assert_int_equal(client_fetch(s.w, s.conn, DEAD, 0, &f)->responses->partitions->error_code,
                         WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    }
    world_free(s.w);
}

/* The first batch of the dead letters, as writ redrive hands it over. */
static int16_t redrive(struct shop *s)
{
    struct client_fetch f = {.partition_max_bytes = 1, .leader_epoch = -1};
    struct wire_append_request req = {
        .purpose = WIRE_PURPOSE_REDRIVE, .timeout_ms = 5000, .topic = SLICE_LIT(RUNG_1)};
    uint64_t conn = world_connect_as(
        s->w, (struct broker_visitor){.caller = &(struct caller){.principal = "op"}});
    req.records = arena_copy(world_arena(s->w),
                             client_fetch(s->w, conn, DEAD, 0, &f)->responses->partitions->records);
    wire_batch_clear_attributes((uint8_t *)req.records.p, WIRE_BATCH_LOG_APPEND_TIME);
    wire_batch_set_producer((uint8_t *)req.records.p, req.records.n, QUARANTINE_PRODUCER_ID, 0, 0);
    const struct wire_append_response *r =
        world_call(s->w, conn, WIRE_APPEND, WIRE_APPEND_VERSION, &req);
    return r->error_code;
}

static void test_redrive(void **state)
{
    (void)state;
    struct shop s = open_ladder();
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct client_fetched got[4];
    struct client_record r[] = {
        with(&s, signed_record(&s, "{\"total\":101}"), "writ-retry-reason", "a"),
        with(&s, signed_record(&s, LARGE), "writ-retry-reason", "b")};
    assert_int_equal(client_produce(s.w, s.conn, DEAD, 0, &none, r, 2).error, 0);
    shop_apply(&s, "," CONTRACT(10, TWO)); /* the version before accepts the second */
    world_crash(s.w);
    world_start(s.w, NULL);
    s.conn = world_connect(s.w);
    assert_int_equal(redrive(&s), 0);
    assert_int_equal(redrive(&s), 0); /* its answer was lost */
    assert_int_equal(shown(&s, RUNG_1), 0);
    world_sleep_ms(s.w, 10000);
    assert_int_equal(client_read_gaps(s.w, s.conn, RUNG_1, 0, 0, got, 4), 1);
    says(got, "writ-retry-reason", "b");
    says(got, "writ-retry-attempts", "1");
    says(got, "writ-retry-redrives", "1");
    says(got, "writ-retry-by", "anonymous");
    assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 2, got, 4), 1);
    says(got, "writ-retry-reason", "a");
    says(got, "writ-retry-next", "(none)");
    assert_non_null(memmem(got->record.headers.p, got->record.headers.n, "payload.invalid", 15));
    assert_int_equal(shown(&s, T), 0);
    world_free(s.w);
}

static void test_no_version_accepts_a_revoked_key(void **state)
{
    (void)state;
    struct shop s = open_ladder();
    struct client_record r = signed_record(&s, LARGE);
    struct request *revoke = request_new(REQUEST_KEY_REVOKE);
    shop_apply(&s, "," CONTRACT(10, TWO ",\"headers\":{\"required\":[\"new\"]}"));
    assert_int_equal(hand_back(&s, RUNG_1, r), 0);
    revoke->name = SLICE_LIT("shop");
    revoke->key.id = SLICE_LIT("main");
    revoke->key.reason = SLICE_LIT("stolen");
    assert_string_equal(outcome(&s, revoke), "");
    assert_int_equal(hand_back(&s, RUNG_1, r), WIRE_E_INVALID_RECORD);
    world_free(s.w);
}

static void test_who_redrives_may_no_more(void **state)
{
    (void)state;
    struct shop s = shop_open(&(struct world_options){.seed = 3, .access = rights});
    struct wire_delete_topics_request req = wire_delete_topics_request_default;
    struct slice dead = SLICE_LIT(DEAD);
    shop_apply(&s, "," CONTRACT(100, TWO));
    assert_int_equal(ask_for(&s, RUNG_1), 0);
    assert_int_equal(hand_back(&s, DEAD, signed_record(&s, GOOD)), 0);
    assert_int_equal(redrive(&s), 0);
    s.conn = world_connect_as(
        s.w, (struct broker_visitor){.caller = &(struct caller){.principal = "op"}});
    req.topic_names = &dead;
    req.topic_names_n = 1;
    req.timeout_ms = 5000;
    const struct wire_delete_topics_response *r =
        world_call(s.w, s.conn, WIRE_DELETE_TOPICS, 4, &req);
    assert_int_equal(r->responses[0].error_code, WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    assert_int_equal(hand_back(&s, RUNG_2, signed_record(&s, GOOD)),
                     WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    assert_int_equal(hand_back(&s, DEAD, signed_record(&s, GOOD)),
                     WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    assert_int_equal(ask_for(&s, T ".retry-1.third"), WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    world_free(s.w);
}

static struct broker_lag lag_at(struct shop *s, int64_t committed)
{
    struct broker_lag at;
    broker_lag_look(world_broker(s->w), topic_of(s, RUNG_1)->id.bytes, 0, committed, -1, true, &at);
    return at;
}

static void test_a_retry_is_lag_only_when_it_is_due(void **state)
{
    (void)state;
    struct shop s = open_ladder();
    int64_t began_ms = world_now_ms(s.w);
    assert_int_equal(hand_back(&s, RUNG_1, signed_record(&s, GOOD)), 0);
    world_sleep_ms(s.w, 8000);
    assert_int_equal(hand_back(&s, RUNG_1, signed_record(&s, GOOD)), 0);
    assert_int_equal(lag_at(&s, 0).end, 0);
    assert_int_equal(lag_at(&s, -1).end, 0);
    world_sleep_ms(s.w, 4000);
    assert_int_equal(lag_at(&s, 0).end, 1);
    assert_in_range(lag_at(&s, 0).time_ms - began_ms, 10000, 10050);
    assert_int_equal(lag_at(&s, 1).end, 1);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_a_record_climbs),
        cmocka_unit_test(test_delays),
        cmocka_unit_test(test_what_is_taken),
        cmocka_unit_test(test_topics_follow_their_contract),
        cmocka_unit_test(test_a_group_begins_at_the_start_of_its_rungs),
        cmocka_unit_test(test_who_may),
        cmocka_unit_test(test_redrive),
        cmocka_unit_test(test_no_version_accepts_a_revoked_key),
        cmocka_unit_test(test_a_retry_is_lag_only_when_it_is_due),
        cmocka_unit_test(test_who_redrives_may_no_more),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
