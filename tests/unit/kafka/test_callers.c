/* Connections from the admin listener have the checks and the revocation of all others. */
#include "guarded.h"

static void send_waiting_fetch(struct world *w, uint64_t c)
{
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request req = wire_fetch_request_default;
    p.fetch_offset = 1;
    p.partition_max_bytes = 1 << 20;
    t.topic = SLICE_LIT("pay.cards");
    t.partitions = &p;
    t.partitions_n = 1;
    req.max_wait_ms = 20000;
    req.min_bytes = 1;
    req.topics = &t;
    req.topics_n = 1;
    world_send(w, c, WIRE_FETCH, 12, &req);
    world_run_ms(w, 10);
}

static void revoke(struct world *w, const char *name)
{
    struct request *r = request_new(REQUEST_TOKEN_REVOKE);
    r->name = slice_str(name);
    change(w, r);
}

static void test_named_tokens(void **state)
{
    (void)state;
    static const char *const roles[] = {"administrator", "consumer"};
    for (int i = 0; i < 4; i++) {
        struct world *w = open_guarded();
        switch_access(w, i < 2);
        struct caller first = add_token(w, "job", roles[i % 2], "", 1);
        uint64_t c = command_of(w, first, false);
        uint64_t other = command_of(w, add_token(w, "other", roles[i % 2], "", 2), false);
        assert_int_equal(fetch_error(w, c, "pay.cards"), 0);
        send_waiting_fetch(w, c);
        revoke(w, "job");
        assert_string_equal(world_close_reason(w, c), "the token was revoked");
        assert_int_equal(fetch_error(w, other, "pay.cards"), 0);
        /* A token of the same name does not revive the first, which was on its way here. */
        assert_false(world_closed(w, command_of(w, add_token(w, "job", "viewer", "", 3), false)));
        assert_true(world_closed(w, command_of(w, first, false)));
        world_free(w);
    }
}

static void test_expiry(void **state)
{
    (void)state;
    struct world *w = open_guarded();
    struct caller ada = {0};
    assert_true(caller_enter(&ada, CALLER_OAUTH, SLICE_LIT("ada")));
    ada.credential.expires_ms = world_now_ms(w) + 5000;
    uint64_t c = command_of(w, ada, false);
    assert_int_equal(fetch_error(w, c, "pay.cards"), 0);
    send_waiting_fetch(w, c);
    world_run_ms(w, 6000);
    assert_int_equal(client_produce_text(w, client_named(w, "web"), "pay.cards", 0, "y").error, 0);
    const struct wire_fetch_response *r = world_receive(w, c);
    assert_int_equal(r->responses->partitions->records.n, 0);
    assert_int_equal(r->responses->partitions->error_code, WIRE_E_NOT_LEADER_OR_FOLLOWER);
    send_waiting_fetch(w, c);
    assert_true(world_closed(w, c));
    world_free(w);
}

static void test_deny_applies_to_administrators(void **state)
{
    (void)state;
    struct world *w = open_guarded();
    struct caller token = add_token(w, "job", "administrator", "", 1);
    uint64_t c[] = {command_of(w, certified("ada"), false), command_of(w, token, false)};
    uint64_t backup[] = {command_of(w, certified("ada"), true), command_of(w, token, true)};
    uint64_t root = command_of(w, (struct caller){.via = CALLER_TOKEN}, false);
    apply(w, "[{'kind':'Grant','name':'no','principals':['*'],'effect':'deny',"
             "'operations':['read','write'],'topics':['pay.cards']}]");
    for (int i = 0; i < 2; i++) {
        assert_int_equal(fetch_error(w, c[i], "shop.orders"), 0);
        assert_int_equal(fetch_error(w, c[i], "pay.cards"), DENIED);
        assert_int_equal(fetch_error(w, backup[i], "pay.cards"), 0);
        assert_int_equal(client_produce_text(w, backup[i], "pay.cards", 0, "y").error, DENIED);
    }
    assert_int_equal(fetch_error(w, root, "pay.cards"), 0);
    world_free(w);
}

static void test_permission_is_withdrawn(void **state)
{
    (void)state;
    struct world *w = open_guarded();
    uint64_t c = command_of(w, certified("ada"), false);
    uint64_t backup = command_of(w, certified("ada"), true);
    uint64_t boss = command_of(w, certified("boss"), false);
    assert_int_equal(fetch_error(w, c, "pay.cards"), 0);
    assert_int_equal(fetch_error(w, backup, "pay.cards"), 0);
    apply(w, "[{'kind':'Grant','name':'admins','principals':['boss'],'role':'administrator'}]");
    assert_int_equal(fetch_error(w, c, "pay.cards"), DENIED);
    assert_int_equal(fetch_error(w, backup, "pay.cards"), DENIED);
    assert_int_equal(fetch_error(w, boss, "pay.cards"), 0);
    switch_access(w, false); /* then a name has no permissions on the admin listener */
    assert_true(world_closed(w, c) && world_closed(w, boss));
    world_free(w);
}

static void test_token_changes_no_acl_while_access_is_off(void **state)
{
    (void)state;
    struct world *w = open_guarded();
    struct wire_create_acls_request_creation acl = {.resource_type = ACCESS_TOPIC,
                                                    .resource_name = SLICE_LIT("shop.orders"),
                                                    .resource_pattern_type = 3,
                                                    .principal = SLICE_LIT("User:eve"),
                                                    .host = SLICE_LIT("*"),
                                                    .operation = ACCESS_READ,
                                                    .permission_type = 3};
    struct wire_create_acls_request req = {.creations = &acl, .creations_n = 1};
    switch_access(w, false);
    uint64_t owner = command_of(w, add_token(w, "sam", "owner", "", 1), false);
    uint64_t admin = command_of(w, add_token(w, "job", "administrator", "", 2), false);
    const struct wire_create_acls_response *r = world_call(w, owner, WIRE_CREATE_ACLS, 3, &req);
    assert_int_equal(r->results->error_code, WIRE_E_CLUSTER_AUTHORIZATION_FAILED);
    r = world_call(w, admin, WIRE_CREATE_ACLS, 3, &req);
    assert_int_equal(r->results->error_code, 0);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_named_tokens),
        cmocka_unit_test(test_expiry),
        cmocka_unit_test(test_deny_applies_to_administrators),
        cmocka_unit_test(test_permission_is_withdrawn),
        cmocka_unit_test(test_token_changes_no_acl_while_access_is_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
