/* Which clients find unlisted derived topics in the list of all topics.
 * tests/system/consumers/derived_topics.py has real consumers, permissions and Links. */
#include "governed.h"

#include "kafka/metadata/metadata.h"

#define PARENT     "shop.paid"
#define QUARANTINE PARENT ".quarantine"
#define RETRY      PARENT ".retry-1.billing"
#define DEAD       PARENT ".dead.billing"
#define CONTRACT(listing)                                                                          \
    ",{\"kind\":\"Topic\",\"name\":\"" PARENT "\",\"team\":\"orders\",\"value\":{\"format\":"      \
    "\"bytes\"},\"mode\":\"quarantine\",\"retry\":[\"1s\"],\"derived_topics\":\"" listing "\"}"

static const char *const derived[] = {QUARANTINE, RETRY, DEAD};

struct lister {
    const char *software; /* NULL: it gives none */
    int16_t version;
    bool allows_creation, asks_operations;
};

static const struct wire_metadata_response_topic *describe(struct shop *s,
                                                           struct wire_metadata_request_topic t)
{
    struct wire_metadata_request req = wire_metadata_request_default;
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_metadata_response *r = world_call(s->w, s->conn, WIRE_METADATA, 12, &req);
    return r->topics;
}

static struct shop open_unlisted(void)
{
    struct shop s = shop_open_seed(1);
    shop_apply(&s, CONTRACT("unlisted"));
    describe(&s, (struct wire_metadata_request_topic){.name = SLICE_LIT(RETRY)}); /* creates it */
    return s;
}

static enum listing find_listed(const struct wire_metadata_response *r, const char *name)
{
    for (int32_t i = 0; i < r->topics_n; i++)
        if (slice_eq_str(r->topics[i].name, name))
            return r->topics[i].is_internal ? LISTING_AS_INTERNAL : LISTING_SHOWN;
    return LISTING_OMITTED;
}

static void check_list(struct shop *s, struct lister who, enum listing wanted)
{
    uint64_t conn = world_connect(s->w);
    if (who.software) {
        struct wire_api_versions_request hello = wire_api_versions_request_default;
        hello.client_software_name = slice_str(who.software);
        hello.client_software_version = SLICE_LIT("1");
        world_call(s->w, conn, WIRE_API_VERSIONS, 3, &hello);
    }
    struct wire_metadata_request req = wire_metadata_request_default;
    req.topics_n = who.version == 0 ? 0 : -1;
    req.allow_auto_topic_creation = who.allows_creation;
    req.include_topic_authorized_operations = who.asks_operations;
    const struct wire_metadata_response *r =
        world_call(s->w, conn, WIRE_METADATA, who.version, &req);
    assert_int_equal(find_listed(r, PARENT), LISTING_SHOWN);
    for (size_t i = 0; i < sizeof derived / sizeof *derived; i++)
        assert_int_equal(find_listed(r, derived[i]), wanted);
}

static void test_each_client_gets_its_own_list(void **state)
{
    (void)state;
    static const struct {
        struct lister who;
        enum listing unlisted;
    } cases[] = {
        {{"librdkafka", 12, false, false}, LISTING_OMITTED},
        {{"kgo", 12, false, false}, LISTING_AS_INTERNAL},
        {{"apache-kafka-java", 12, true, false}, LISTING_OMITTED},
        {{"kafka-python", 12, true, false}, LISTING_AS_INTERNAL},
        {{"kafka-python", 12, false, true}, LISTING_OMITTED}, /* its admin client */
        {{"kafka-python", 0, true, false}, LISTING_OMITTED},  /* no topic can be marked */
        {{NULL, 8, false, false}, LISTING_SHOWN},             /* kafka-go */
        {{NULL, 8, true, false}, LISTING_OMITTED},            /* Java 2.3 */
        {{NULL, 6, false, false}, LISTING_OMITTED},           /* kafkajs */
    };
    struct shop s = open_unlisted();
    for (int round = 0; round < 3; round++) {
        bool is_listed = round == 1;
        shop_apply(&s, is_listed ? CONTRACT("listed") : CONTRACT("unlisted"));
        for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
            check_list(&s, cases[i].who, is_listed ? LISTING_SHOWN : cases[i].unlisted);
    }
    world_free(s.w);
}

/* franz-go begins with a version of ApiVersions that is not served, and does not repeat it. */
static void test_a_name_in_a_newer_handshake_counts(void **state)
{
    (void)state;
    static const uint8_t hello[] = {0,   WIRE_API_VERSIONS,
                                    0,   5,
                                    0,   0,
                                    0,   7,
                                    0,   0, /* the header */
                                    0,   4,
                                    'k', 'g',
                                    'o', 2,
                                    '1'};
    struct shop s = open_unlisted();
    struct wire_metadata_request req = wire_metadata_request_default;
    req.topics_n = -1;
    for (size_t n = WIRE_REQUEST_MIN_BYTES; n <= sizeof hello; n++) {
        uint64_t conn = world_connect(s.w);
        assert_non_null(world_call_bytes(s.w, conn, WIRE_API_VERSIONS, 0, 7, slice_of(hello, n)));
        assert_int_equal(find_listed(world_call(s.w, conn, WIRE_METADATA, 12, &req), RETRY),
                         n == sizeof hello ? LISTING_AS_INTERNAL : LISTING_OMITTED);
    }
    world_free(s.w);
}

static void test_names_and_ids_reach_unlisted_topics(void **state)
{
    (void)state;
    struct shop s = open_unlisted();
    for (size_t i = 0; i < sizeof derived / sizeof *derived; i++) {
        struct wire_metadata_request_topic by_id = {.name = SLICE_NULL};
        const struct wire_metadata_response_topic *t =
            describe(&s, (struct wire_metadata_request_topic){.name = slice_str(derived[i])});
        assert_true(t->error_code == 0 && !t->is_internal && t->partitions_n == 1);
        memcpy(by_id.topic_id, t->topic_id, sizeof by_id.topic_id);
        t = describe(&s, by_id);
        assert_true(t->error_code == 0 && slice_eq_str(t->name, derived[i]));
    }
    world_free(s.w);
}

static void test_pages_of_all_topics_omit_them(void **state)
{
    (void)state;
    struct shop s = open_unlisted();
    const struct wire_describe_topic_partitions_response *r =
        world_call(s.w, s.conn, WIRE_DESCRIBE_TOPIC_PARTITIONS, 0,
                   &wire_describe_topic_partitions_request_default);
    size_t found = 0;
    for (int32_t i = 0; i < r->topics_n; i++)
        found += slice_starts(r->topics[i].name, SLICE_LIT(PARENT));
    assert_int_equal(found, 1);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_client_gets_its_own_list),
        cmocka_unit_test(test_a_name_in_a_newer_handshake_counts),
        cmocka_unit_test(test_names_and_ids_reach_unlisted_topics),
        cmocka_unit_test(test_pages_of_all_topics_omit_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
