/* Single decisions, and the messages. */
#include "formation/message.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct formation_report report[FORMATION_NODES_MAX];

/* One letter for each named node: '-' silent, 'e' empty, 'n' empty and may not form a cluster,
 * 'x' or 'y' prepared for that cluster, 'X' or 'Y' a member of it. */
static struct formation observe(const char *nodes, int32_t self)
{
    struct formation f = {.self = {.state = FORMATION_EMPTY, .node = self, .may_form = true},
                          .nodes_n = strlen(nodes),
                          .voters_n = formation_voters(strlen(nodes), 3)};
    for (size_t i = 0; i < f.nodes_n; i++) {
        char c = nodes[i];
        report[i] = (struct formation_report){.node = (int32_t)i + 1, .may_form = c != 'n'};
        report[i].state = c == '-'               ? FORMATION_SILENT
                          : c == 'e' || c == 'n' ? FORMATION_EMPTY
                          : c == 'x' || c == 'y' ? FORMATION_PREPARED
                                                 : FORMATION_MEMBER;
        if (report[i].state >= FORMATION_PREPARED)
            report[i].cluster_id[0] = c == 'x' || c == 'X' ? 'x' : 'y';
        if (report[i].node == self)
            f.self = report[i];
    }
    return f;
}

static void expect(const char *nodes, int32_t self, enum formation_action action,
                   enum formation_obstacle obstacle)
{
    struct formation f = observe(nodes, self);
    struct formation_decision d = formation_decide(&f, report);
    if (d.action != action || d.obstacle != obstacle)
        fail_msg("node %d of %s: action %d, obstacle %d", self, nodes, d.action, d.obstacle);
}

/* Every combination of up to five named nodes, as seen by each empty one and by an unnamed one. */
static void test_a_cluster_is_planned_only_if_all_are_empty(void **state)
{
    (void)state;
    for (size_t n = 1, combinations = 4; n <= 5; n++, combinations *= 4) {
        for (size_t k = 0; k < combinations; k++) {
            char nodes[6] = "";
            for (size_t i = 0; i < n; i++)
                nodes[i] = "e-nX"[(k >> (2 * i)) & 3];
            for (size_t i = 0; i <= n; i++) {
                if (nodes[i] == '-' || nodes[i] == 'X')
                    continue;
                struct formation f = observe(nodes, (int32_t)i + 1);
                assert_int_equal(formation_decide(&f, report).action,
                                 strchr(nodes, 'X') != NULL ? FORMATION_JOIN
                                 : k == 0 && i == 0         ? FORMATION_PLAN
                                                            : FORMATION_WAIT);
            }
        }
    }
}

static void test_reasons_to_wait(void **state)
{
    (void)state;
    expect("ee-", 1, FORMATION_WAIT, FORMATION_NO_RESPONSE);
    expect("xxx-", 1, FORMATION_WAIT, FORMATION_NO_RESPONSE);
    expect("ene", 1, FORMATION_WAIT, FORMATION_FORBIDDEN);
    expect("xxe", 1, FORMATION_WAIT, FORMATION_UNDER_WAY);
    expect("xxx", 2, FORMATION_WAIT, FORMATION_UNDER_WAY);
    expect("eXY", 1, FORMATION_WAIT, FORMATION_TWO_CLUSTERS);
    struct formation f = observe("eee", 1);
    report[2].node = 2;
    assert_int_equal(formation_decide(&f, report).obstacle, FORMATION_MISNUMBERED);
}

static void test_which_cluster_is_entered(void **state)
{
    (void)state;
    expect("xxxe", 1, FORMATION_COMMIT, FORMATION_NO_OBSTACLE);
    expect("-xX", 2, FORMATION_COMMIT, FORMATION_NO_OBSTACLE);
    expect("YxY", 2, FORMATION_JOIN, FORMATION_NO_OBSTACLE);
    struct formation f = observe("XeYY", 2);
    assert_string_equal(formation_decide(&f, report).cluster_id, "y");
    f.required_id[0] = 'x';
    assert_string_equal(formation_decide(&f, report).cluster_id, "x");
    f.required_id[0] = 'z';
    assert_int_equal(formation_decide(&f, report).obstacle, FORMATION_OTHER_CLUSTER);
}

static void test_a_bundle_goes_to_one_process_until_the_commit(void **state)
{
    struct formation f = observe("eeee", 1);
    (void)state;
    report[1].run = 7;
    assert_false(formation_respond(&f, 2, 0).offers);
    formation_planned(&f, report, "x");
    assert_true(formation_respond(&f, 2, 7).offers);
    assert_false(formation_respond(&f, 2, 8).offers);
    assert_false(formation_respond(&f, 1, 0).offers);
    assert_false(formation_respond(&f, 4, 0).offers);
    assert_false(formation_respond(&f, INT32_MAX, 0).offers);
    formation_entered(&f, "x");
    assert_false(formation_respond(&f, 2, 7).offers);
}

static bool opens(const uint8_t *key, struct slice request, struct slice sealed)
{
    struct formation_message m;
    bool ok = formation_unseal(key, request, sealed, &m);
    formation_message_free(&m);
    return ok;
}

static void test_messages(void **state)
{
    uint8_t key[FORMATION_KEY_BYTES], same[FORMATION_KEY_BYTES], other[FORMATION_KEY_BYTES];
    const uint8_t nonce[3][FORMATION_NONCE_BYTES] = {{1}, {2}, {3}};
    struct formation_message m = {.request = FORMATION_ASK_JOIN, .challenge = UINT64_MAX}, got;
    struct bytes request = {0}, later = {0}, response = {0};
    struct err err;
    (void)state;
    assert_int_equal(formation_key(SLICE_LIT("too short                       \n"), key, &err),
                     ERR_INVALID);
    assert_int_equal(formation_key(SLICE_LIT("0123456789abcdef0123456789abcdef"), key, &err), 0);
    assert_int_equal(formation_key(SLICE_LIT("0123456789abcdef0123456789abcdef\r\n"), same, &err),
                     0);
    assert_int_equal(formation_key(SLICE_LIT("0123456789abcdef0123456789abcdeF"), other, &err), 0);
    m.sender = (struct formation_report){
        .state = FORMATION_PREPARED, .node = 3, .run = UINT64_C(1) << 63, .cluster_id = "x"};
    bytes_add_str(&m.text, "{\"key\":\"private\"}\n");
    formation_seal(key, nonce[0], SLICE_NULL, &m, &request);
    formation_seal(key, nonce[1], SLICE_NULL, &m, &later);
    formation_seal(key, nonce[2], bytes_slice(&request), &m, &response);
    assert_null(memmem(response.p, response.n, "private", 7));
    assert_true(formation_unseal(same, bytes_slice(&request), bytes_slice(&response), &got));
    assert_true(got.request == m.request && got.challenge == m.challenge);
    assert_true(got.sender.run == m.sender.run && got.sender.node == 3);
    assert_string_equal(got.sender.cluster_id, "x");
    assert_string_equal(bytes_cstr(&got.text), bytes_cstr(&m.text));

    assert_false(opens(other, SLICE_NULL, bytes_slice(&request)));
    assert_false(opens(key, bytes_slice(&later), bytes_slice(&response)));  /* replayed */
    assert_false(opens(key, bytes_slice(&request), bytes_slice(&request))); /* reflected */
    assert_false(opens(key, SLICE_NULL, bytes_slice(&response)));
    for (size_t i = 0; i < request.n; i++) {
        assert_false(opens(key, SLICE_NULL, slice_of(request.p, i)));
        request.p[i] ^= 1;
        assert_false(opens(key, SLICE_NULL, bytes_slice(&request)));
        request.p[i] ^= 1;
    }
    formation_message_free(&m);
    formation_message_free(&got);
    bytes_free(&request);
    bytes_free(&later);
    bytes_free(&response);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_cluster_is_planned_only_if_all_are_empty),
        cmocka_unit_test(test_reasons_to_wait),
        cmocka_unit_test(test_which_cluster_is_entered),
        cmocka_unit_test(test_a_bundle_goes_to_one_process_until_the_commit),
        cmocka_unit_test(test_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
