/* The encoding of requests and results. encoded_0_2_0.txt holds what the codec of release 0.2.0
 * produces for the examples below: "request KIND BYTES DIGEST" or "result KIND BYTES", in hex. */
#include "cluster.h"

#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/outcome.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

/* clang-format off */
#define TEXT(s) {(const uint8_t *)(s), sizeof(s) - 1}
/* clang-format on */

static const struct view_config settings[] = {{TEXT("a"), TEXT("1")}, {TEXT("b"), {0}}};
static const int32_t replicas[] = {3, 1};
static const uint64_t epochs[] = {5, 6};
static const struct request_partition partition = {
    {{1, 2, 3}}, 4, 5, 6, .replica = replicas, .replicas_n = 2, epochs, .unclean = true};
static const struct view_node node = {.id = 7,
                                      .kafka_host = TEXT("host"),
                                      .kafka_port = 9092,
                                      .role = TEXT("voter"),
                                      .broker_epoch = 8,
                                      .served_epoch = 9,
                                      .raft_id = 10,
                                      .incarnation = 11,
                                      .link_key = {12}};
static const struct request_credential credential = {
    .user = TEXT("ann"),
    .keys = {.hash = SCRAM_SHA_512, .iterations = 4096, .salt = {1, 2}, .salt_n = 2}};

static void fill_node(struct request *r)
{
    switch (r->kind) {
    case REQUEST_BOOTSTRAP:
        r->bootstrap.cluster_id = SLICE_LIT("cluster");
        r->bootstrap.governance_off = r->bootstrap.await_restore = true;
        r->bootstrap.ca_cert_pem = SLICE_LIT("cert");
        r->bootstrap.ca_key_pem = SLICE_LIT("key");
        r->bootstrap.voter = &node;
        r->bootstrap.voters_n = 1;
        break;
    case REQUEST_NODE_REGISTER:
        r->registration.node = node;
        r->registration.node.listeners = SLICE_LIT("listeners");
        r->registration.clean = true;
        break;
    case REQUEST_NODE_FENCE:
    case REQUEST_NODE_UNFENCE:
    case REQUEST_NODE_DEMOTE:
    case REQUEST_NODE_TURN:
        r->node.id = 7;
        r->node.broker_epoch = 8;
        break;
    case REQUEST_NODE_DRAIN:
    case REQUEST_NODE_REMOVE:
        r->node.id = 7;
        r->node.drain = true;
        break;
    case REQUEST_NODE_ROLE:
        r->node.id = 7;
        r->node.role = SLICE_LIT("observer");
        r->node.raft_id = 10;
        break;
    case REQUEST_JOIN_TOKEN:
        r->join_token.node_id = 7;
        r->join_token.token = SLICE_LIT("token");
        r->join_token.lifetime_ms = 60000;
        r->join_token.revoke = SLICE_LIT("revoked");
        break;
    case REQUEST_NODE_JOIN:
        r->join.node = node;
        r->join.token = SLICE_LIT("token");
        break;
    default:
        break;
    }
}

static void fill_topic(struct request *r)
{
    switch (r->kind) {
    case REQUEST_TOPIC_CREATE:
    case REQUEST_PARTITIONS_ADD:
    case REQUEST_CONFIG_SET:
    case REQUEST_GROUPS_TOPIC:
        r->name = SLICE_LIT("topic");
        r->topic.partitions = 12;
        r->topic.replicas = 3;
        r->topic.config = settings;
        r->topic.config_n = 2;
        r->topic.replace_configs = true;
        r->topic.assignment = &partition;
        r->topic.assignments_n = 1;
        break;
    case REQUEST_PARTITION_ALTER:
    case REQUEST_ELECT:
    case REQUEST_REASSIGN:
        r->partitions.item = &partition;
        r->partitions.n = 1;
        r->partitions.sender_id = 7;
        r->partitions.sender_epoch = 8;
        break;
    case REQUEST_DAMAGE:
        r->name = SLICE_LIT("topic");
        r->damage.event = DAMAGE_EVENT_LOST;
        r->damage.node_id = 7;
        r->damage.partition = &partition;
        r->damage.partitions_n = 1;
        r->damage.value = settings;
        r->damage.values_n = 2;
        break;
    case REQUEST_GROUP_SETTINGS:
        r->name = SLICE_LIT("group");
        r->group.config = settings;
        r->group.config_n = 2;
        r->group.replace_configs = true;
        break;
    case REQUEST_GROUPS_DELETED:
    case REQUEST_GROUP_RESET:
    case REQUEST_REDRIVE_EDIT:
    case REQUEST_GROUP_RENAMED:
    case REQUEST_PERSONAL_READ:
    case REQUEST_TRANSACTION_ABORTED:
    case REQUEST_UNUSED_DELETED:
        r->name = SLICE_LIT("Group/g");
        r->audit.value = settings;
        r->audit.values_n = 2;
        break;
    case REQUEST_PRODUCER_IDS:
        r->producer_ids.count = 1000;
        break;
    case REQUEST_RESTORE:
        r->restore.step = RESTORE_STEP_BEGIN;
        r->restore.backup_id = SLICE_LIT("backup");
        r->restore.exclusive = true;
        break;
    default:
        break;
    }
}

static void fill_access(struct request *r)
{
    switch (r->kind) {
    case REQUEST_DELETE:
        r->name = SLICE_LIT("team");
        r->deletion.kind = DOCUMENT_TEAM;
        break;
    case REQUEST_KEY_ADD:
    case REQUEST_KEY_REVOKE:
        r->name = SLICE_LIT("producer");
        r->key = (struct producer_key){.id = SLICE_LIT("k"),
                                       .public_key = {9},
                                       .not_after_ms = 5,
                                       .reason = SLICE_LIT("lost")};
        break;
    case REQUEST_ACCESS:
        r->access.enforce = true;
        break;
    case REQUEST_GRANTS:
        r->grants.kind = DOCUMENT_QUOTA;
        r->grants.item = settings;
        r->grants.n = 2;
        break;
    case REQUEST_CHANGE_REFUSE:
        r->change.id = 42;
        break;
    case REQUEST_CREDENTIALS:
        r->credentials.item = &credential;
        r->credentials.n = 1;
        break;
    case REQUEST_TOKEN_ADD:
        r->name = SLICE_LIT("ci");
        r->token.digest = SLICE_LIT("digest");
        r->token.lifetime_ms = 60000;
        r->token.config = settings;
        r->token.config_n = 2;
        break;
    case REQUEST_ADMIN_TOKEN:
    case REQUEST_PSEUDONYM_SECRET:
        r->admin_token.secrets = SLICE_LIT("secrets");
        r->admin_token.keep_ms = 60000;
        break;
    case REQUEST_AUTHORITY:
        r->authority.step = AUTHORITY_TRUSTED;
        r->authority.cert_pem = SLICE_LIT("cert");
        r->authority.key_pem = SLICE_LIT("key");
        r->authority.digest = SLICE_LIT("digest");
        break;
    case REQUEST_TOPIC_DELETE:
    case REQUEST_REDRIVE:
    case REQUEST_UNDELETE:
    case REQUEST_SESSION_END:
    case REQUEST_LINK_USE:
    case REQUEST_RECORDS_READ:
    case REQUEST_TOKEN_REVOKE:
        r->name = SLICE_LIT("name");
        break;
    default:
        break;
    }
}

/* A request in which every field that its kind sends has a distinct value. */
static struct request *example(enum request_kind kind)
{
    struct request *r = request_new(kind);
    r->id = 300;
    r->principal = SLICE_LIT("admin");
    r->reason = SLICE_LIT("why");
    r->correlation_id = SLICE_LIT("c-1");
    r->idempotency_key = SLICE_LIT("i-1");
    r->now_ms = 1700000000000;
    r->random[0] = 77;
    r->if_version = 13;
    r->if_resource_version = 14;
    r->owner_checked = true;
    r->accept.item = arena_zalloc(&r->arena, 1, sizeof *r->accept.item);
    r->accept.item[r->accept.n++] = SLICE_LIT("loses-records");
    fill_node(r);
    fill_topic(r);
    fill_access(r);
    return r;
}

/* Appends the fields that follow "WHAT KIND" in the file, as bytes. False: there is no such line.
 */
static bool released(const char *what, enum request_kind kind, struct bytes *out)
{
    char line[2048], prefix[32];
    uint8_t raw[1024];
    size_t n = 0;
    FILE *f = fopen(ENCODED_0_2_0, "r");
    assert_non_null(f);
    (void)snprintf(prefix, sizeof prefix, "%s %d ", what, (int)kind);
    while (!n && fgets(line, sizeof line, f)) {
        if (!slice_starts(slice_str(line), slice_str(prefix)))
            continue;
        for (char *at = line + strlen(prefix); *at; at += 2 * n + 1) {
            assert_true(hex_get(slice_of(at, strcspn(at, " \n")), raw, sizeof raw, &n));
            bytes_add(out, raw, n);
        }
    }
    (void)fclose(f);
    return n > 0;
}

static void expect_released(const struct request *r, const struct bytes *old)
{
    struct bytes now = {0};
    uint8_t digest[DIGEST_BYTES];
    request_encode(r, &now);
    outcome_request_digest(r, digest);
    bytes_add(&now, digest, sizeof digest);
    if (!slice_eq(bytes_slice(&now), bytes_slice(old)))
        fail_msg("the encoding or the digest of kind %d has changed", (int)r->kind);
    bytes_free(&now);
}

static void test_requests_are_encoded_as_in_0_2_0(void **state)
{
    (void)state;
    int compared = 0;
    for (enum request_kind kind = 0; kind < REQUEST_KINDS; kind++) {
        struct bytes old = {0};
        /* Only the controller creates and handles it, and its digest is never stored. */
        if (kind == REQUEST_JOIN_TOKEN || !released("request", kind, &old))
            continue;
        struct request *r = example(kind), *back;
        expect_released(r, &old);
        assert_int_equal(request_decode(slice_of(old.p, old.n - DIGEST_BYTES), &back, NULL), 0);
        expect_released(back, &old);
        request_free(back);
        request_free(r);
        bytes_free(&old);
        compared++;
    }
    assert_int_equal(compared, 42);
}

/* The caller frees the result. */
static struct result released_result(enum request_kind kind)
{
    struct bytes old = {0}, now = {0};
    struct result *decoded;
    assert_true(released("result", kind, &old));
    assert_int_equal(result_decode(kind, bytes_slice(&old), &decoded, NULL), 0);
    result_encode(decoded, &now);
    assert_true(slice_eq(bytes_slice(&now), bytes_slice(&old)));
    struct result r = *decoded;
    mem_free(decoded);
    bytes_free(&old);
    bytes_free(&now);
    return r;
}

static void test_results_are_encoded_as_in_0_2_0(void **state)
{
    (void)state;
    struct result r = released_result(REQUEST_PRODUCER_IDS);
    assert_true(r.first_producer_id == 5000 && r.waiting_change == 0);
    result_free(&r);
    r = released_result(REQUEST_DELETE);
    assert_true(r.waiting_change == 42 && r.topic_id.bytes[2] == 3);
    result_free(&r);
    r = released_result(REQUEST_NODE_REGISTER);
    assert_true(r.node.id == 7 && r.node.broker_epoch == 8);
    result_free(&r);
    r = released_result(REQUEST_ELECT);
    assert_true(r.partitions.n == 1 && r.partitions.item->partition_epoch == 3);
    result_free(&r);
}

/* Any bytes are either rejected or decode to a request that can be encoded. */
static void corrupt(struct world *w, struct bytes *b)
{
    for (int k = 0; k < 300; k++) {
        struct request *back;
        size_t at = world_random(w) % b->n;
        uint8_t was = b->p[at];
        b->p[at] = (uint8_t)world_random(w);
        if (request_decode(bytes_slice(b), &back, NULL) == 0) {
            struct bytes again = {0};
            request_encode(back, &again);
            bytes_free(&again);
            request_free(back);
        }
        b->p[at] = was;
    }
}

static void test_damaged_requests(void **state)
{
    (void)state;
    struct world w;
    world_open_empty(&w);
    for (enum request_kind kind = 0; kind < REQUEST_KINDS; kind++) {
        struct request *r = example(kind), *back;
        struct bytes b = {0};
        if (request_can_be_forwarded(r)) {
            request_encode(r, &b);
            corrupt(&w, &b);
            for (size_t n = 0; n < b.n; n++)
                assert_int_equal(request_decode(slice_of(b.p, n), &back, NULL), ERR_INVALID);
            bytes_add_u8(&b, 0);
            assert_int_equal(request_decode(bytes_slice(&b), &back, NULL), ERR_INVALID);
        }
        bytes_free(&b);
        request_free(r);
    }
    world_close(&w);
}

/* Their payloads are not encoded, so the controller must not decide them. */
static void test_local_kinds_are_not_decoded(void **state)
{
    static const enum request_kind kinds[] = {REQUEST_SUBJECT,     REQUEST_RECOVER,
                                              REQUEST_CUT,         REQUEST_REDRIVE_STEP,
                                              REQUEST_REDRIVE_END, REQUEST_DISCARD};
    struct request *r = example(REQUEST_LEVEL), *back;
    struct bytes b = {0};
    (void)state;
    request_encode(r, &b);
    assert_int_equal(b.p[1], REQUEST_LEVEL);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        b.p[1] = (uint8_t)kinds[i];
        assert_int_equal(request_decode(bytes_slice(&b), &back, NULL), ERR_INVALID);
    }
    bytes_free(&b);
    request_free(r);
}

static void check_result(enum request_kind kind, const struct result *r)
{
    struct bytes b = {0}, again = {0};
    struct result *back;
    struct err err = {0};
    result_encode(r, &b);
    assert_int_equal(result_decode(kind, bytes_slice(&b), &back, &err), 0);
    assert_true(back->request_id == r->request_id && back->code == r->code);
    assert_string_equal(back->reason, r->reason);
    assert_string_equal(back->message, r->message);
    assert_true(back->version == r->version && back->changed == r->changed);
    assert_true(slice_eq(bytes_slice(&back->body), bytes_slice(&r->body)));
    assert_int_equal(back->type, r->type);
    assert_int_equal(back->violations.n, r->violations.n);
    for (size_t i = 0; i < r->violations.n; i++) {
        assert_string_equal(back->violations.item[i].code, r->violations.item[i].code);
        assert_string_equal(back->violations.item[i].pointer, r->violations.item[i].pointer);
        assert_string_equal(back->violations.item[i].detail, r->violations.item[i].detail);
    }
    if (r->type == RESULT_PARTITIONS) {
        assert_int_equal(back->partitions.n, r->partitions.n);
        assert_memory_equal(back->partitions.item, r->partitions.item,
                            r->partitions.n * sizeof *r->partitions.item);
    }
    result_encode(back, &again);
    assert_true(slice_eq(bytes_slice(&b), bytes_slice(&again)));
    result_free(back);
    mem_free(back);
    for (size_t n = 0; n < b.n; n++)
        assert_int_equal(result_decode(kind, slice_of(b.p, n), &back, &err), ERR_INVALID);
    bytes_free(&b);
    bytes_free(&again);
}

static void test_results(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 3, 3, 2);
    struct result out = world_do(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 1, "1,2"));
    check_result(REQUEST_REASSIGN, &out);
    result_free(&out);
    out = world_do(&w, cluster_alter(&w, "t", "1,2"));
    check_result(REQUEST_PARTITION_ALTER, &out);
    result_free(&out);
    out = world_apply(&w, "[" BYTES_TOPIC("c", ",\"replicas\":9") "]");
    assert_true(out.violations.n >= 2);
    check_result(REQUEST_APPLY, &out);
    result_free(&out);
    out = world_do(&w, cluster_register(&w, 2, true));
    check_result(REQUEST_NODE_REGISTER, &out);
    result_free(&out);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_requests_are_encoded_as_in_0_2_0),
        cmocka_unit_test(test_results_are_encoded_as_in_0_2_0),
        cmocka_unit_test(test_damaged_requests),
        cmocka_unit_test(test_local_kinds_are_not_decoded),
        cmocka_unit_test(test_results),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
