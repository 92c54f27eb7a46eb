/* One-way messages between links on one loop, plain and with TLS. */
#include "ring.h"

#include <stdio.h>

static struct ring ring;

static void test_all_to_all(bool plain)
{
    ring_open(&ring, 3, plain);
    ring_all_peers(&ring);
    for (size_t i = 0; i < 3; i++)
        for (int32_t to = 1; to <= 3; to++)
            assert_int_equal(link_send(ring.node[i].link, to, LINK_FAST, LINK_HEARTBEAT,
                                       ring_number(i * 10 + (size_t)to, 100)),
                             to != (int32_t)i + 1);
    for (size_t i = 0; i < 3; i++) {
        struct ring_node *n = &ring.node[i];
        RING_UNTIL(&ring, 2000, ring_count(n, LINK_HEARTBEAT) == 2);
        for (size_t k = 0; k < n->notes; k++)
            if (n->note[k].kind == LINK_HEARTBEAT) {
                assert_int_equal(n->note[k].number, (uint64_t)(n->note[k].from - 1) * 10 + i + 1);
                assert_int_equal(n->note[k].bytes, 100);
            }
        assert_int_equal(ring_count(n, 101), 2);
        assert_int_equal(ring_count(n, 100), 0);
        struct link_stats s;
        link_stats(n->link, &s);
        assert_int_equal(s.peers, 2);
        assert_int_equal(s.connected, 2);
        assert_int_equal(s.sent[LINK_FAST], 2);
        assert_int_equal(s.dropped[LINK_FAST], 1);
        assert_int_equal(s.received, 2);
        assert_int_equal(s.received_bytes, 200);
        assert_int_equal(link_incarnation(n->link, i == 0 ? 2 : 1), i == 0 ? 1001 : 1000);
    }
    ring_close(&ring);
}

static void test_all_to_all_plain(void **state)
{
    (void)state;
    test_all_to_all(true);
}

static void test_all_to_all_tls(void **state)
{
    (void)state;
    test_all_to_all(false);
}

/* Whatever the sizes, and while the other lane is full: in order, each once. */
static void test_order(bool plain)
{
    const uint64_t N = plain ? 1500 : 300;
    uint64_t sent = 0;
    ring_open(&ring, 2, plain);
    ring_all_peers(&ring);
    RING_UNTIL(&ring, 2000,
               link_send(ring.node[0].link, 2, LINK_BULK, LINK_MOVED, ring_number(0, 8)));
    while (sent < N) {
        (void)link_send(ring.node[0].link, 2, LINK_BULK, LINK_RAFT_CHUNK, ring_number(0, 1 << 20));
        for (int burst = 0; burst < 100 && sent < N; burst++) {
            size_t size = 8 + (size_t)(sent * 7919 % 40000);
            if (!link_send(ring.node[0].link, 2, LINK_FAST, LINK_RAFT, ring_number(sent, size)))
                break;
            sent++;
        }
        ring_turn(&ring);
    }
    RING_UNTIL(&ring, 20000, ring_count(&ring.node[1], LINK_RAFT) == N);
    uint64_t expected = 0;
    for (size_t i = 0; i < ring.node[1].notes; i++) {
        const struct ring_note *note = &ring.node[1].note[i];
        if (note->kind != LINK_RAFT)
            continue;
        assert_int_equal(note->number, expected);
        assert_int_equal(note->bytes, 8 + (size_t)(expected * 7919 % 40000));
        expected++;
    }
    ring_close(&ring);
}

static void test_order_plain(void **state)
{
    (void)state;
    test_order(true);
}

static void test_order_tls(void **state)
{
    (void)state;
    test_order(false);
}

static void test_sizes(void **state)
{
    (void)state;
    ring_open(&ring, 2, true);
    ring_all_peers(&ring);
    struct link *l = ring.node[0].link;
    RING_UNTIL(&ring, 2000, link_send(l, 2, LINK_BULK, LINK_MOVED, ring_number(0, 8)));
    struct link_stats before, s;
    link_stats(l, &before);
    assert_false(link_send(l, 2, LINK_FAST, LINK_RAFT, ring_number(1, LINK_FAST_MESSAGE_MAX + 1)));
    assert_false(link_send(l, 2, LINK_BULK, LINK_RAFT, ring_number(1, LINK_MESSAGE_MAX + 1)));
    assert_true(link_send(l, 2, LINK_FAST, LINK_RAFT, ring_number(2, LINK_FAST_MESSAGE_MAX)));
    assert_true(link_send(l, 2, LINK_BULK, LINK_RAFT_CHUNK, ring_number(3, LINK_MESSAGE_MAX)));
    assert_true(link_send(l, 2, LINK_FAST, LINK_HEARTBEAT, SLICE_NULL));
    struct ring_node *n = &ring.node[1];
    RING_UNTIL(&ring, 5000,
               ring_count(n, LINK_RAFT) == 1 && ring_count(n, LINK_RAFT_CHUNK) == 1 &&
                   ring_count(n, LINK_HEARTBEAT) == 1);
    link_stats(l, &s);
    assert_int_equal(s.dropped[LINK_FAST] - before.dropped[LINK_FAST], 1);
    assert_int_equal(s.dropped[LINK_BULK] - before.dropped[LINK_BULK], 1);
    ring_close(&ring);
}

/* A lane takes so many bytes and then drops; the other lane is not touched by it. */
static void test_full_lane(void **state)
{
    (void)state;
    ring_open(&ring, 2, true);
    ring_all_peers(&ring);
    struct link *l = ring.node[0].link;
    RING_UNTIL(&ring, 2000, link_send(l, 2, LINK_BULK, LINK_MOVED, ring_number(0, 8)));
    struct link_stats before, s;
    link_stats(l, &before);
    unsigned taken = 0;
    while (link_send(l, 2, LINK_BULK, LINK_RAFT_CHUNK, ring_number(taken, 1 << 20))) {
        taken++;
        assert_true(taken < 40);
    }
    assert_true(taken >= 15);
    uint64_t start = ring_now();
    assert_true(link_send(l, 2, LINK_FAST, LINK_HEARTBEAT, ring_number(9, 8)));
    struct ring_node *n = &ring.node[1];
    RING_UNTIL(&ring, 2000, ring_count(n, LINK_HEARTBEAT) == 1);
    size_t chunks = ring_count(n, LINK_RAFT_CHUNK);
    print_message("a heartbeat beside %u MiB took %d ms; %zu chunks were there before it\n", taken,
                  (int)(ring_now() - start), chunks);
    assert_true(chunks < taken);
    RING_UNTIL(&ring, 5000, ring_count(n, LINK_RAFT_CHUNK) == taken);
    link_stats(l, &s);
    assert_int_equal(s.dropped[LINK_BULK] - before.dropped[LINK_BULK], 1);
    ring_close(&ring);
}

static void test_removed(void **state)
{
    (void)state;
    ring_open(&ring, 3, true);
    ring_all_peers(&ring);
    link_remove_peer(ring.node[0].link, 2);
    assert_false(link_connected(ring.node[0].link, 2));
    assert_false(link_send(ring.node[0].link, 2, LINK_FAST, LINK_RAFT, ring_number(1, 8)));
    RING_UNTIL(&ring, 2000, !link_connected(ring.node[1].link, 1));
    ring_rest(&ring, 600); /* it dials again and is not let in */
    assert_false(link_connected(ring.node[1].link, 1));
    assert_false(link_send(ring.node[1].link, 1, LINK_FAST, LINK_RAFT, ring_number(1, 8)));
    struct link_stats s;
    link_stats(ring.node[0].link, &s);
    assert_true(s.refused > 0);
    assert_int_equal(s.peers, 1);
    assert_true(link_connected(ring.node[2].link, 1));
    ring_introduce(&ring, 0, 1);
    RING_UNTIL(&ring, 3000,
               link_connected(ring.node[0].link, 2) && link_connected(ring.node[1].link, 1));
    ring_close(&ring);
}

/* A node that comes back at another address with the same data folder, and then with another. */
static void test_restart(void **state)
{
    (void)state;
    ring_open(&ring, 2, true);
    ring_all_peers(&ring);
    ring_node_close(&ring, 1);
    RING_UNTIL(&ring, 2000, ring_count(&ring.node[0], 100) == 1);
    ring_node_open(&ring, 1);
    ring_introduce(&ring, 1, 0);
    ring_introduce(&ring, 0, 1); /* the port changed */
    RING_UNTIL(&ring, 2000,
               link_connected(ring.node[0].link, 2) && link_connected(ring.node[1].link, 1));
    assert_int_equal(ring.node[0].stranger_node, 0);

    ring_node_close(&ring, 1);
    ring.node[1].identity->incarnation = 7777;
    ring_node_open(&ring, 1);
    ring_introduce(&ring, 1, 0);
    ring_introduce(&ring, 0, 1);
    RING_UNTIL(&ring, 2000, ring.node[0].stranger_node == 2);
    assert_int_equal(ring.node[0].stranger_incarnation, 7777);
    RING_UNTIL(&ring, 2000, ring.node[1].refused_by == 1); /* and it knows */
    assert_int_equal(ring.node[0].refused_by, 0);
    ring_rest(&ring, 300);
    assert_false(link_connected(ring.node[0].link, 2));
    assert_false(link_connected(ring.node[1].link, 1));
    struct link_stats s;
    link_stats(ring.node[0].link, &s);
    assert_true(s.strangers > 0);

    char address[64];
    struct link_peer p = ring_peer(&ring, 1, address);
    p.incarnation = 7777;
    assert_int_equal(link_set_peer(ring.node[0].link, &p, NULL), 0);
    RING_UNTIL(&ring, 3000,
               link_connected(ring.node[0].link, 2) && link_connected(ring.node[1].link, 1));
    assert_int_equal(link_incarnation(ring.node[0].link, 2), 7777);
    ring_close(&ring);
}

/* Only the node that moved knows its new address; the others' catalogue repeats the old one. */
static void test_moved(void **state)
{
    (void)state;
    char old[64], now[64];
    for (int plain = 0; plain < 2; plain++) {
        ring_open(&ring, 2, plain);
        ring_all_peers(&ring);
        struct link_peer p = ring_peer(&ring, 1, old);
        struct ring_node *stays = &ring.node[0];
        ring_node_close(&ring, 1);
        RING_UNTIL(&ring, 3000, ring_count(stays, 100) == 1);
        ring_node_open(&ring, 1);
        (void)ring_peer(&ring, 1, now);
        assert_string_not_equal(old, now);
        link_set_address(ring.node[1].link, now);
        ring_introduce(&ring, 1, 0);
        RING_UNTIL(&ring, 3000, link_connected(stays->link, 2));
        assert_int_equal(link_set_peer(stays->link, &p, NULL), 0);
        ring_introduce(&ring, 0, 1); /* and then it has the new one */
        ring_rest(&ring, 300);
        assert_true(link_connected(stays->link, 2) && link_hears(stays->link, 2));
        assert_int_equal(ring_count(stays, 100), 1);
        ring_close(&ring);
    }
}

/* A connection that works is kept, whatever address is told meanwhile. */
static void test_moved_while_connected(void **state)
{
    (void)state;
    static const char told[] = "\0\0\0\002127.0.0.1:1";
    const enum link_kind address = (enum link_kind)255; /* LINK_ADDRESS */
    for (int plain = 0; plain < 2; plain++) {
        ring_open(&ring, 2, plain);
        ring_all_peers(&ring);
        assert_true(link_send(ring.node[1].link, 1, LINK_FAST, address,
                              slice_of((const uint8_t *)told, sizeof told - 1)));
        ring_rest(&ring, 500);
        assert_true(link_send(ring.node[0].link, 2, LINK_FAST, LINK_RAFT, ring_number(1, 8)));
        RING_UNTIL(&ring, 1000, ring_count(&ring.node[1], LINK_RAFT) == 1);
        assert_int_equal(ring_count(&ring.node[0], 100), 0);
        ring_close(&ring);
    }
}

/* Two that moved at once know the third only. */
static void test_both_moved(void **state)
{
    (void)state;
    char address[64];
    ring_open(&ring, 3, true);
    ring_all_peers(&ring);
    struct link_peer old[3];
    char text[3][64];
    for (size_t i = 0; i < 3; i++)
        old[i] = ring_peer(&ring, i, text[i]);
    ring_node_close(&ring, 1);
    ring_node_close(&ring, 2);
    link_set_address(ring.node[0].link, text[0]);
    for (size_t i = 1; i < 3; i++) {
        ring_node_open(&ring, i);
        (void)ring_peer(&ring, i, address);
        link_set_address(ring.node[i].link, address);
        assert_int_equal(link_set_peer(ring.node[i].link, &old[0], NULL), 0);
        assert_int_equal(link_set_peer(ring.node[i].link, &old[3 - i], NULL), 0);
    }
    RING_UNTIL(&ring, 5000,
               link_connected(ring.node[1].link, 3) && link_connected(ring.node[2].link, 2));
    ring_close(&ring);
}

/* What a peer tells is dialled only if it is an address. */
static void test_moved_nowhere(void **state)
{
    (void)state;
    static const char *const bad[] = {"x", "127.0.0.1:0", "a b:1", "h/../x:1"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        ring_open(&ring, 2, true);
        link_set_address(ring.node[1].link, bad[i]);
        ring_all_peers(&ring);
        ring_rest(&ring, 100);
        link_remove_peer(ring.node[1].link, 1); /* cut: it is dialled again where it was */
        RING_UNTIL(&ring, 3000, !link_connected(ring.node[0].link, 2));
        ring_introduce(&ring, 1, 0);
        RING_UNTIL(&ring, 3000, link_connected(ring.node[0].link, 2));
        ring_close(&ring);
    }
}

/* `copy` runs on a loop of its own, so that it can be frozen. */
#define UNTIL_WITH_COPY(ms, condition) RING_UNTIL(&ring, ms, (ring_turn(&copy), condition))

/* Two processes with one data folder: who is connected keeps its place while it lives. */
static void test_copied_folder(void **state)
{
    static struct ring copy;
    char address[64];
    struct err err = {0};
    (void)state;
    ring_open(&ring, 2, true);
    ring_open(&copy, 1, true);
    ring_node_close(&copy, 0);
    copy.node[0].identity = ring.node[1].identity;
    ring_node_open(&copy, 0);
    ring_introduce(&ring, 0, 1);
    struct link_peer p = ring_peer(&ring, 0, address);
    assert_int_equal(link_set_peer(copy.node[0].link, &p, &err), 0);
    UNTIL_WITH_COPY(2000, link_connected(copy.node[0].link, 1));

    ring_introduce(&ring, 1, 0); /* and the copy is frozen: it counts as gone soon */
    RING_UNTIL(&ring, 4000, link_connected(ring.node[1].link, 1));
    assert_int_equal(ring.node[1].refused_by, 0);

    UNTIL_WITH_COPY(9000, copy.node[0].refused_by == 1); /* it goes on, too late */
    assert_int_equal(copy.node[0].refused_why, LINK_OTHER_PROCESS);
    assert_int_equal(ring_count(&ring.node[1], 100), 0);

    ring_node_close(&ring, 1); /* as after a kill: nobody has to wait for its silence */
    UNTIL_WITH_COPY(1500, link_connected(copy.node[0].link, 1));
    ring_close(&copy);
    ring_close(&ring);
}

/* Who comes with the key of a folder that is out hears it, and nobody else does. */
static void test_former(void **state)
{
    (void)state;
    static const enum link_refusal why[] = {LINK_REPLACED, LINK_REMOVED};
    for (size_t i = 0; i < 2; i++) {
        char address[64];
        ring_open(&ring, 3, true);
        struct ring_node *out = &ring.node[1];
        struct link_peer p = ring_peer(&ring, 1, address);
        link_set_former(ring.node[0].link, 3, p.key, why[i]); /* of another number */
        ring_introduce(&ring, 1, 0);
        ring_introduce(&ring, 2, 0);
        ring_rest(&ring, 300);
        assert_int_equal(out->refused_by,
                         0); /* not known is not out: it may have joined just now */
        link_set_former(ring.node[0].link, 2, p.key, why[i]);
        if (why[i] == LINK_REPLACED) {
            memcpy(p.key, ring.node[2].identity->link_public, sizeof p.key);
            assert_int_equal(link_set_peer(ring.node[0].link, &p, NULL), 0);
        }
        RING_UNTIL(&ring, 3000, out->refused_by == 1);
        assert_int_equal(out->refused_why, why[i]);
        assert_int_equal(ring.node[2].refused_by, 0);
        ring_close(&ring);
    }
}

static void test_wrong_key(void **state)
{
    (void)state;
    char address[64];
    ring_open(&ring, 2, true);
    ring_introduce(&ring, 1, 0);
    struct link_peer p = ring_peer(&ring, 1, address);
    p.key[5] ^= 1;
    assert_int_equal(link_set_peer(ring.node[0].link, &p, NULL), 0);
    ring_rest(&ring, 500);
    assert_false(link_connected(ring.node[0].link, 2));
    assert_false(link_connected(ring.node[1].link, 1));
    struct link_stats s;
    link_stats(ring.node[0].link, &s);
    assert_true(s.refused > 0);
    link_stats(ring.node[1].link, &s);
    assert_true(s.refused > 0);
    assert_int_equal(s.strangers, 0);
    ring_introduce(&ring, 0, 1); /* the right key */
    RING_UNTIL(&ring, 3000,
               link_connected(ring.node[0].link, 2) && link_connected(ring.node[1].link, 1));
    ring_close(&ring);
}

/* Dialling the address of another node: TLS sees the wrong name, and without TLS the hello does. */
static void test_wrong_node(void **state)
{
    for (int plain = 0; plain < 2; plain++) {
        char address[64];
        ring_open(&ring, 3, plain);
        struct link_peer p = ring_peer(&ring, 1, address);
        ring_introduce(&ring, 2, 0);
        snprintf(address, sizeof address, "127.0.0.1:%d", link_port(ring.node[2].link));
        assert_int_equal(link_set_peer(ring.node[0].link, &p, NULL), 0);
        ring_rest(&ring, 500);
        assert_false(link_connected(ring.node[0].link, 2));
        ring_close(&ring);
    }
    (void)state;
}

static void test_arguments(void **state)
{
    (void)state;
    struct err err = {0};
    struct link *l;
    ring_open(&ring, 2, true);
    struct link_config c = {
        .identity = ring.node[0].identity, .listen = "0.0.0.0:0", .plain = true};
    assert_int_equal(link_open(&l, &ring.loop, &c, &err), ERR_INVALID);
    char taken[64];
    snprintf(taken, sizeof taken, "127.0.0.1:%d", link_port(ring.node[1].link));
    c.listen = taken;
    assert_int_equal(link_open(&l, &ring.loop, &c, &err), ERR_UNAVAILABLE);
    assert_non_null(strstr(err.msg, taken));
    const char *const bad[] = {"", "x", ":1", "a b:1", "host:70000", "host:1x", "h/../x:1", "a:-1"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        c.listen = bad[i];
        assert_int_equal(link_open(&l, &ring.loop, &c, &err), ERR_INVALID);
        char address[64];
        struct link_peer p = ring_peer(&ring, 1, address);
        p.address = bad[i];
        assert_int_equal(link_set_peer(ring.node[0].link, &p, &err), ERR_INVALID);
    }
    char address[64];
    struct link_peer p = ring_peer(&ring, 1, address);
    memset(p.key, 0, sizeof p.key); /* a weak point: the shared secret would be zero for all */
    assert_int_equal(link_set_peer(ring.node[0].link, &p, &err), ERR_INVALID);
    p = ring_peer(&ring, 0, address);
    assert_int_equal(link_set_peer(ring.node[0].link, &p, &err), ERR_INVALID);
    for (int32_t i = 0; i < LINK_PEERS_MAX; i++) {
        p = ring_peer(&ring, 1, address);
        p.node_id = 10 + i;
        assert_int_equal(link_set_peer(ring.node[0].link, &p, &err), 0);
    }
    p.node_id = 999;
    assert_int_equal(link_set_peer(ring.node[0].link, &p, &err), ERR_LIMIT);
    ring_close(&ring);
}

static void note_closed(void *arg)
{
    ((struct ring_node *)arg)->link = NULL;
}

/* The receiver's loop has stalled, so its timer comes first and finds the socket closed. */
static void test_last_message_is_not_dropped(void **state)
{
    (void)state;
    ring_open(&ring, 2, false);
    ring_all_peers(&ring);
    ring_rest(&ring, 50);
    assert_true(link_send(ring.node[0].link, 2, LINK_FAST, LINK_MOVED, ring_number(1, 8)));
    link_flush(ring.node[0].link);
    uv_sleep(300);
    link_close(ring.node[0].link, note_closed, &ring.node[0]);
    uv_sleep(300);
    RING_UNTIL(&ring, 2000, ring_count(&ring.node[1], LINK_MOVED) == 1 && !ring.node[0].link);
    /* The hint follows it, or the message would count as a sign that the peer is running. */
    RING_UNTIL(&ring, 2000, ring.node[1].notes_at_close == ring.node[1].notes);
    ring_close(&ring);
}

static void test_ended_peer_is_reported_as_absent(void **state)
{
    (void)state;
    ring_open(&ring, 2, false);
    ring_all_peers(&ring);
    assert_int_equal(ring.node[1].absent_node, 0);
    ring_node_close(&ring, 0);
    RING_UNTIL(&ring, 10000, ring.node[1].absent_node == 1);
    ring_close(&ring);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_all_to_all_plain),
        cmocka_unit_test(test_all_to_all_tls),
        cmocka_unit_test(test_order_plain),
        cmocka_unit_test(test_order_tls),
        cmocka_unit_test(test_sizes),
        cmocka_unit_test(test_full_lane),
        cmocka_unit_test(test_removed),
        cmocka_unit_test(test_restart),
        cmocka_unit_test(test_last_message_is_not_dropped),
        cmocka_unit_test(test_ended_peer_is_reported_as_absent),
        cmocka_unit_test(test_moved),
        cmocka_unit_test(test_moved_while_connected),
        cmocka_unit_test(test_both_moved),
        cmocka_unit_test(test_moved_nowhere),
        cmocka_unit_test(test_copied_folder),
        cmocka_unit_test(test_former),
        cmocka_unit_test(test_wrong_key),
        cmocka_unit_test(test_wrong_node),
        cmocka_unit_test(test_arguments),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
