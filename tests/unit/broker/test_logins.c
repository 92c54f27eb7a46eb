/* Logins through the broker: who gets in, what others hear, what stands open before, and how long
 * it lasts. The client's side of SCRAM is made here of its definition. */
#include "broker/sessions/conn.h"
#include "broker/sessions/login_guard.h"
#include "harness/client.h"
#include "sasl/sasl.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/codec.h"

#define NONCE "rOprNGfwEbeRWgbNEkqO"

static bool check_token(const void *arg, struct slice token, int64_t now_ms, char user[128],
                        int64_t *expires_ms, struct issuer_groups *groups)
{
    (void)groups;
    (void)arg;
    *expires_ms = now_ms + 60000;
    memcpy(user, "ann", 4);
    return slice_eq_str(token, "good");
}

static const struct broker_listener listeners[] = {
    {.name = SLICE_LIT("inside"),
     .logins = LOGIN_PLAIN | LOGIN_SCRAM_SHA_256 | LOGIN_SCRAM_SHA_512 | LOGIN_OAUTHBEARER},
    {.name = SLICE_LIT("scram"), .logins = LOGIN_SCRAM_SHA_512},
};

static struct world *open_world(int64_t session_ms)
{
    return world_new(&(struct world_options){.seed = 7,
                                             .governance_off = true,
                                             .listener = listeners,
                                             .listeners_n = 2,
                                             .login_session_ms = session_ms,
                                             .tokens = {.check = check_token}});
}

static uint64_t connect_to(struct world *w, uint32_t listener)
{
    return world_connect_as(w, (struct broker_visitor){.listener = listener, .login_needed = true});
}

/* Hi() of RFC 5802, written out. */
static void salt_password(enum scram_hash hash, const char *password, struct slice salt,
                          int iterations, uint8_t out[SCRAM_KEY_MAX])
{
    uint8_t first[SCRAM_SALT_MAX + 4], u[SCRAM_KEY_MAX], next[SCRAM_KEY_MAX];
    memcpy(first, salt.p, salt.n);
    be32_put(first + salt.n, 1);
    scram_hmac(hash, slice_str(password), slice_of(first, salt.n + 4), u);
    memcpy(out, u, sizeof u);
    for (int i = 1; i < iterations; i++) {
        scram_hmac(hash, slice_str(password), slice_of(u, scram_key_bytes(hash)), next);
        memcpy(u, next, sizeof u);
        for (size_t k = 0; k < sizeof u; k++)
            out[k] ^= u[k];
    }
}

/* As kafka-configs.sh does it. */
static void set_password(struct world *w, const char *user, const char *password, int8_t hash)
{
    uint64_t c = world_connect(w);
    uint8_t salted[SCRAM_KEY_MAX];
    struct wire_alter_user_scram_credentials_request_upsertion set = {
        .name = slice_str(user), .mechanism = hash, .iterations = 4096};
    set.salt = SLICE_LIT("0123456789abcdef");
    salt_password((enum scram_hash)hash, password, set.salt, 4096, salted);
    set.salted_password = slice_of(salted, scram_key_bytes((enum scram_hash)hash));
    struct wire_alter_user_scram_credentials_request req = {.upsertions = &set, .upsertions_n = 1};
    const struct wire_alter_user_scram_credentials_response *r =
        world_call(w, c, WIRE_ALTER_USER_SCRAM_CREDENTIALS, 0, &req);
    assert_int_equal(r->results_n, 1);
    if (r->results[0].error_code)
        fail_msg("%.*s", SLICE_FMT(r->results[0].error_message));
    world_disconnect(w, c);
}

static void remove_password(struct world *w, const char *user, int8_t hash, int16_t error)
{
    uint64_t c = world_connect(w);
    struct wire_alter_user_scram_credentials_request_deletion gone = {.name = slice_str(user),
                                                                      .mechanism = hash};
    struct wire_alter_user_scram_credentials_request req = {.deletions = &gone, .deletions_n = 1};
    const struct wire_alter_user_scram_credentials_response *r =
        world_call(w, c, WIRE_ALTER_USER_SCRAM_CREDENTIALS, 0, &req);
    assert_int_equal(r->results[0].error_code, error);
    world_disconnect(w, c);
}

static int16_t handshake(struct world *w, uint64_t c, const char *mechanism)
{
    struct wire_sasl_handshake_request req = {.mechanism = slice_str(mechanism)};
    const struct wire_sasl_handshake_response *r = world_call(w, c, WIRE_SASL_HANDSHAKE, 1, &req);
    return r ? r->error_code : -1;
}

static const struct wire_sasl_authenticate_response *say(struct world *w, uint64_t c,
                                                         struct slice message)
{
    struct wire_sasl_authenticate_request req = {.auth_bytes = message};
    return world_call(w, c, WIRE_SASL_AUTHENTICATE, 2, &req);
}

/* The client's last message, from the server's first one. */
static void finish_scram(enum scram_hash hash, const char *user, const char *password,
                         struct slice challenge, struct bytes *out)
{
    struct scram_keys keys = {.hash = hash};
    struct bytes salt = {0}, text = {0};
    uint8_t salted[SCRAM_KEY_MAX], key[SCRAM_KEY_MAX], signature[SCRAM_KEY_MAX];
    char first[512], nonce[256], salt64[128];
    size_t n = scram_key_bytes(hash);
    snprintf(first, sizeof first, "%.*s", SLICE_FMT(challenge));
    assert_int_equal(sscanf(first, "r=%255[^,],s=%127[^,],i=", nonce, salt64), 2);
    int iterations = (int)strtol(strstr(first, ",i=") + 3, NULL, 10);
    assert_true(base64_get(slice_str(salt64), &salt));
    salt_password(hash, password, bytes_slice(&salt), iterations, salted);
    assert_true(scram_keys_of_salted(&keys, slice_of(salted, n)));
    bytes_printf(&text, "n=%s,r=" NONCE ",%s,c=biws,r=%s", user, first, nonce);
    scram_hmac(hash, slice_of(salted, n), SLICE_LIT("Client Key"), key);
    scram_hmac(hash, slice_of(keys.stored_key, n), bytes_slice(&text), signature);
    for (size_t k = 0; k < n; k++)
        key[k] ^= signature[k];
    bytes_printf(out, "c=biws,r=%s,p=", nonce);
    base64_add(out, slice_of(key, n));
    bytes_free(&salt);
    bytes_free(&text);
}

static const struct wire_sasl_authenticate_response *login_scram(struct world *w, uint64_t c,
                                                                 enum scram_hash hash,
                                                                 const char *user,
                                                                 const char *password)
{
    char first[256];
    struct bytes last = {0};
    int16_t error = handshake(w, c, hash == SCRAM_SHA_512 ? "SCRAM-SHA-512" : "SCRAM-SHA-256");
    assert_int_equal(error, 0);
    snprintf(first, sizeof first, "n,,n=%s,r=" NONCE, user);
    const struct wire_sasl_authenticate_response *r = say(w, c, slice_str(first));
    assert_non_null(r);
    assert_int_equal(r->error_code, 0);
    finish_scram(hash, user, password, r->auth_bytes, &last);
    r = say(w, c, bytes_slice(&last));
    bytes_free(&last);
    return r;
}

static const struct wire_sasl_authenticate_response *
login_plain(struct world *w, uint64_t c, const char *user, const char *password)
{
    struct bytes text = {0};
    assert_int_equal(handshake(w, c, "PLAIN"), 0);
    bytes_add_u8(&text, 0);
    bytes_add(&text, user, strlen(user) + 1);
    bytes_add_str(&text, password);
    const struct wire_sasl_authenticate_response *r = say(w, c, bytes_slice(&text));
    bytes_free(&text);
    return r;
}

static bool is_served(struct world *w, uint64_t c)
{
    return world_call(w, c, WIRE_METADATA, 9, &wire_metadata_request_default) != NULL;
}

static const struct conn *conn_of(struct world *w, uint64_t c)
{
    return idmap_get(&world_broker(w)->sessions.conns, c);
}

static void test_scram(void **state)
{
    struct world *w = open_world(0);
    (void)state;
    set_password(w, "alice", "correct horse", 1);
    set_password(w, "alice", "correct horse", 2);
    for (int hash = 1; hash <= 2; hash++) {
        uint64_t c = connect_to(w, 1);
        const struct wire_sasl_authenticate_response *r =
            login_scram(w, c, (enum scram_hash)hash, "alice", "correct horse");
        assert_non_null(r);
        assert_int_equal(r->error_code, 0);
        assert_true(slice_starts(r->auth_bytes, SLICE_LIT("v=")));
        assert_int_equal(r->session_lifetime_ms, 0);
        assert_true(is_served(w, c));
        assert_string_equal(conn_of(w, c)->caller.principal, "alice");
    }
    world_free(w);
}

/* A wrong password and a user who does not exist sound the same, and the connection ends. */
static void test_wrong(void **state)
{
    static const char *const user[] = {"alice", "nobody"};
    struct world *w = open_world(0);
    (void)state;
    set_password(w, "alice", "correct horse", 2);
    for (int i = 0; i < 4; i++) {
        uint64_t c = connect_to(w, 1);
        int64_t began_ms = world_now_ms(w);
        const struct wire_sasl_authenticate_response *r =
            i < 2 ? login_scram(w, c, SCRAM_SHA_512, user[i % 2], "battery staple")
                  : login_plain(w, c, user[i % 2], "battery staple");
        assert_non_null(r);
        assert_int_equal(r->error_code, WIRE_E_SASL_AUTHENTICATION_FAILED);
        assert_true(slice_eq_str(r->error_message,
                                 i < 2 ? "login by SCRAM-SHA-512 failed: user or password is wrong"
                                       : "login by PLAIN failed: user or password is wrong"));
        assert_true(world_now_ms(w) - began_ms >= BROKER_LOGIN_FAILURE_MS);
        assert_true(world_closed(w, c));
    }
    assert_int_equal(world_broker(w)->metrics.logins_failed, 4);
    world_free(w);
}

/* A client that sends two passwords without waiting must not learn whether the second is right. */
static void test_pipelined(void **state)
{
    const struct wire_sasl_handshake_request again = {.mechanism = SLICE_LIT("PLAIN")};
    const struct wire_sasl_authenticate_request wrong = {.auth_bytes = SLICE_LIT("\0alice\0mule")},
                                                right = {.auth_bytes = SLICE_LIT("\0alice\0horse")};
    struct world *w = open_world(0);
    (void)state;
    set_password(w, "alice", "horse", 2);
    assert_int_equal(login_plain(w, connect_to(w, 1), "alice", "horse")->error_code, 0);
    uint64_t c = connect_to(w, 1);
    assert_int_equal(handshake(w, c, "PLAIN"), 0);
    world_send(w, c, WIRE_SASL_AUTHENTICATE, 2, &wrong);
    world_send(w, c, WIRE_SASL_HANDSHAKE, 1, &again);
    world_send(w, c, WIRE_SASL_AUTHENTICATE, 2, &right);
    const struct wire_sasl_authenticate_response *r = world_receive(w, c);
    assert_non_null(r);
    assert_int_equal(r->error_code, WIRE_E_SASL_AUTHENTICATION_FAILED);
    assert_null(world_receive(w, c));
    assert_int_equal(world_broker(w)->metrics.logins, 1);
    world_free(w);
}

/* Who has been here, who has not, and who does not exist: a wrong password of any takes as long. */
static void test_no_hint(void **state)
{
    static const char *const user[] = {"alice", "bob", "nobody"};
    struct world *w = open_world(0);
    (void)state;
    set_password(w, "alice", "correct horse", 2);
    set_password(w, "bob", "correct horse", 2);
    assert_int_equal(login_plain(w, connect_to(w, 1), "alice", "correct horse")->error_code, 0);
    for (int i = 0; i < 30; i++) {
        char wrong[32];
        uint64_t c = connect_to(w, 1);
        assert_int_equal(handshake(w, c, "PLAIN"), 0);
        int64_t began_ms = world_now_ms(w);
        snprintf(wrong, sizeof wrong, "horse %d", i);
        assert_int_equal(login_plain(w, c, user[i % 3], wrong)->error_code,
                         WIRE_E_SASL_AUTHENTICATION_FAILED);
        assert_in_range(world_now_ms(w) - began_ms, BROKER_LOGIN_FAILURE_MS,
                        BROKER_LOGIN_FAILURE_MS + 1);
    }
    assert_int_equal(login_plain(w, connect_to(w, 1), "alice", "correct horse")->error_code, 0);
    world_free(w);
}

static void test_plain(void **state)
{
    struct world *w = open_world(0);
    (void)state;
    set_password(w, "alice", "correct horse", 2);
    for (int i = 0; i < 2; i++) { /* the second time it is known */
        uint64_t c = connect_to(w, 1);
        const struct wire_sasl_authenticate_response *r =
            login_plain(w, c, "alice", "correct horse");
        assert_non_null(r);
        assert_int_equal(r->error_code, 0);
        assert_true(is_served(w, c));
    }
    set_password(w, "alice", "another horse", 2);
    uint64_t c = connect_to(w, 1);
    assert_int_equal(login_plain(w, c, "alice", "correct horse")->error_code,
                     WIRE_E_SASL_AUTHENTICATION_FAILED);
    world_free(w);
}

static void test_token(void **state)
{
    struct world *w = open_world(0);
    (void)state;
    uint64_t c = connect_to(w, 1);
    assert_int_equal(handshake(w, c, "OAUTHBEARER"), 0);
    const struct wire_sasl_authenticate_response *r =
        say(w, c, SLICE_LIT("n,,\001auth=Bearer good\001\001"));
    assert_int_equal(r->error_code, 0);
    assert_in_range(r->session_lifetime_ms, 59000, 60000);
    assert_string_equal(conn_of(w, c)->caller.principal, "ann");
    assert_true(is_served(w, c));
    world_sleep_ms(w, 61000); /* the token has ended */
    assert_false(is_served(w, c));
    c = connect_to(w, 1);
    assert_int_equal(handshake(w, c, "OAUTHBEARER"), 0);
    r = say(w, c, SLICE_LIT("n,,\001auth=Bearer bad\001\001"));
    assert_int_equal(r->error_code, 0);
    assert_true(slice_eq_str(r->auth_bytes, "{\"status\":\"invalid_token\"}"));
    assert_int_equal(say(w, c, SLICE_LIT("\001"))->error_code, WIRE_E_SASL_AUTHENTICATION_FAILED);
    world_free(w);
}

/* Mechanisms that the listener does not offer, and listeners that know no logins. */
static void test_offer(void **state)
{
    struct world *w = open_world(0);
    struct wire_sasl_handshake_request req = {.mechanism = SLICE_LIT("PLAIN")};
    (void)state;
    uint64_t c = connect_to(w, 2);
    const struct wire_sasl_handshake_response *r = world_call(w, c, WIRE_SASL_HANDSHAKE, 1, &req);
    assert_int_equal(r->error_code, WIRE_E_UNSUPPORTED_SASL_MECHANISM);
    assert_int_equal(r->mechanisms_n, 1);
    assert_true(slice_eq_str(r->mechanisms[0], "SCRAM-SHA-512"));
    assert_int_equal(say(w, c, SLICE_LIT("x"))->error_code, WIRE_E_ILLEGAL_SASL_STATE);
    c = world_connect(w);
    assert_int_equal(handshake(w, c, "PLAIN"), WIRE_E_ILLEGAL_SASL_STATE);
    world_free(w);
}

/* Old clients send the mechanism's messages without Kafka's header. */
static void test_bare(void **state)
{
    struct world *w = open_world(0);
    struct wire_sasl_handshake_request req = {.mechanism = SLICE_LIT("PLAIN")};
    (void)state;
    set_password(w, "al", "p4ssword", 1);
    uint64_t c = connect_to(w, 1);
    const struct wire_sasl_handshake_response *r = world_call(w, c, WIRE_SASL_HANDSHAKE, 0, &req);
    assert_int_equal(r->error_code, 0);
    world_expect_any(w, c);
    world_send_bytes(w, c, SLICE_LIT("\0al\0p4ssword"));
    world_run_ms(w, 100);
    assert_false(world_closed(w, c));
    assert_int_equal(world_last_frame(w, c).n, 0); /* PLAIN has nothing to say */
    assert_string_equal(conn_of(w, c)->caller.principal, "al");
    c = connect_to(w, 1);
    assert_int_equal(
        ((struct wire_sasl_handshake_response *)world_call(w, c, WIRE_SASL_HANDSHAKE, 0, &req))
            ->error_code,
        0);
    world_expect_any(w, c);
    world_send_bytes(w, c, SLICE_LIT("\0al\0wrong"));
    world_run_ms(w, 1000);
    assert_true(world_closed(w, c));
    world_free(w);
}

/* Before a login: time, size and number of requests are short. */
static void test_limits(void **state)
{
    struct world *w = open_world(0);
    (void)state;
    uint64_t c = connect_to(w, 1), late = connect_to(w, 1), open = world_connect(w);
    for (int i = 0; i < BROKER_LOGIN_REQUESTS_MAX; i++)
        assert_non_null(world_call(w, c, WIRE_API_VERSIONS, 3, &wire_api_versions_request_default));
    assert_null(world_call(w, c, WIRE_API_VERSIONS, 3, &wire_api_versions_request_default));
    c = connect_to(w, 1);
    struct slice large = slice_of(test_calloc(1, BROKER_LOGIN_FRAME_MAX), BROKER_LOGIN_FRAME_MAX);
    assert_int_equal(handshake(w, c, "PLAIN"), 0);
    assert_null(say(w, c, large));
    test_free((void *)(uintptr_t)large.p);
    world_run_ms(w, BROKER_LOGIN_MS + 100);
    assert_true(world_closed(w, late));
    assert_string_equal(world_close_reason(w, late), "the login timed out");
    assert_false(world_closed(w, open));
    world_free(w);
}

/* Another password, or none: connections that came by the old one end. */
static void test_changed(void **state)
{
    struct world *w = open_world(0);
    (void)state;
    set_password(w, "alice", "correct horse", 2);
    set_password(w, "bob", "correct horse", 2);
    uint64_t alice = connect_to(w, 1), bob = connect_to(w, 1), plain = connect_to(w, 1);
    assert_int_equal(login_scram(w, alice, SCRAM_SHA_512, "alice", "correct horse")->error_code, 0);
    assert_int_equal(login_scram(w, bob, SCRAM_SHA_512, "bob", "correct horse")->error_code, 0);
    assert_int_equal(login_plain(w, plain, "alice", "correct horse")->error_code, 0);
    set_password(w, "alice", "another horse", 2);
    assert_true(world_closed(w, alice) && world_closed(w, plain));
    assert_true(is_served(w, bob));
    remove_password(w, "bob", 2, 0);
    assert_true(world_closed(w, bob));
    remove_password(w, "bob", 2, WIRE_E_RESOURCE_NOT_FOUND);
    world_free(w);
}

/* KIP-368: who has logged in does it again in time, as the same user. */
static void test_again(void **state)
{
    struct world *w = open_world(5000);
    (void)state;
    set_password(w, "alice", "correct horse", 2);
    set_password(w, "bob", "correct horse", 2);
    uint64_t c = connect_to(w, 1), silent = connect_to(w, 1);
    assert_int_equal(
        login_scram(w, c, SCRAM_SHA_512, "alice", "correct horse")->session_lifetime_ms, 5000);
    assert_int_equal(login_plain(w, silent, "alice", "correct horse")->error_code, 0);
    world_sleep_ms(w, 4000);
    assert_int_equal(login_scram(w, c, SCRAM_SHA_512, "alice", "correct horse")->error_code, 0);
    world_sleep_ms(w, 4000);
    assert_true(is_served(w, c));
    assert_false(is_served(w, silent));
    assert_int_equal(login_scram(w, c, SCRAM_SHA_512, "bob", "correct horse")->error_code,
                     WIRE_E_SASL_AUTHENTICATION_FAILED);
    assert_true(world_closed(w, c));
    world_free(w);
}

/* Somebody tries many passwords of a user: that goes slowly, and the user gets in as before. */
static void test_guard(void **state)
{
    static struct login_guard g = {.seed = 3};
    struct slice home = SLICE_LIT("10.0.0.1"), away = SLICE_LIT("10.6.6.6");
    struct slice alice = SLICE_LIT("alice");
    int64_t now_ms = 1000;
    bool counted;
    int tried = 0;
    (void)state;
    assert_true(guard_begins(&g, home, alice, now_ms, &counted));
    guard_ended(&g, home, alice, now_ms, counted, true);
    for (; now_ms < 61000; now_ms++) {
        if (!guard_begins(&g, away, alice, now_ms, &counted))
            continue;
        guard_ended(&g, away, alice, now_ms, counted, false);
        tried++;
    }
    assert_in_range(tried, GUARD_FREE, GUARD_FREE + 60 * 1000 / GUARD_EVERY_MS + 60);
    assert_true(guard_begins(&g, home, alice, now_ms, &counted)); /* known there */
    guard_ended(&g, home, alice, now_ms, counted, true);
    assert_true(
        guard_begins(&g, SLICE_LIT("10.0.0.2"), alice, now_ms, &counted)); /* on a journey */
    guard_ended(&g, SLICE_LIT("10.0.0.2"), alice, now_ms, counted, true);
    assert_true(guard_begins(&g, home, SLICE_LIT("bob"), now_ms, &counted));
    now_ms += 2 * GUARD_MOST * 1000;
    for (int i = 0; i < GUARD_FREE; i++) /* forgotten */
        assert_true(guard_begins(&g, away, alice, now_ms, &counted));
    assert_true(guard_begins(&g, away, alice, now_ms, &counted));
    assert_false(guard_begins(&g, away, alice, now_ms, &counted));
}

/* A thousand clients start at once with the same user, from one address. */
static void test_crowd(void **state)
{
    static struct login_guard g = {.seed = 3};
    struct slice home = SLICE_LIT("10.0.0.1"), alice = SLICE_LIT("alice");
    bool counted[1000], in[1000] = {0};
    int64_t now_ms = 1000;
    int left = 1000;
    (void)state;
    for (; left && now_ms < 10000; now_ms += GUARD_EVERY_MS) {
        for (int i = 0; i < 1000; i++)
            in[i] = in[i] || guard_begins(&g, home, alice, now_ms, &counted[i]);
        left = 0;
        for (int i = 0; i < 1000; i++)
            if (in[i])
                guard_ended(&g, home, alice, now_ms, counted[i], true);
            else
                left++;
    }
    assert_true(now_ms < 1500);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_scram),     cmocka_unit_test(test_wrong),
        cmocka_unit_test(test_plain),     cmocka_unit_test(test_token),
        cmocka_unit_test(test_offer),     cmocka_unit_test(test_bare),
        cmocka_unit_test(test_limits),    cmocka_unit_test(test_changed),
        cmocka_unit_test(test_again),     cmocka_unit_test(test_no_hint),
        cmocka_unit_test(test_guard),     cmocka_unit_test(test_crowd),
        cmocka_unit_test(test_pipelined),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
