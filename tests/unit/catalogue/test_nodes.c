/* Nodes register, are fenced and serve again, stop, drain, go, and join with a token. */
#include "cluster.h"

#include "catalogue/outage.h"

#include "base/codec.h"
#include "catalogue/access/tokens.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static struct view_node node_of(struct world *w, int32_t id)
{
    const struct view *v = catalogue_view(w->a);
    const struct view_node *n = view_node_by_id(v, id);
    if (!n)
        fail_msg("no node %d", id);
    struct view_node copy = *n; /* its slices live as long as the catalogue's own view */
    view_unref(v);
    return copy;
}

static void state_is(struct world *w, int32_t id, const char *state)
{
    struct view_node n = node_of(w, id);
    if (!slice_eq_str(n.state, state))
        fail_msg("node %d is %.*s, not %s", id, SLICE_FMT(n.state), state);
}

static void test_register(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 0);
    struct result out = world_do(&w, cluster_register(&w, 2, true));
    assert_int_equal(out.node.id, 2);
    assert_int_equal(out.node.broker_epoch, 1);
    result_free(&out);
    state_is(&w, 2, "fenced");
    struct view_node n = node_of(&w, 2);
    assert_true(n.fenced && n.incarnation == 102 && n.raft_id == 72 && n.replica_port == 9095);
    assert_true(slice_eq_str(n.peer_address, "host:9094") && slice_eq_str(n.replica_host, "host"));
    assert_true(slice_eq_str(n.rack, "r2") && slice_eq_str(n.role, "voter"));
    assert_int_equal(n.link_key[31], 2);
    cluster_unfence(&w, 2);
    state_is(&w, 2, "active");
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_UNFENCE, 2), false);
    /* Again: another life, which is fenced until it is ready. */
    cluster_do(&w, cluster_register(&w, 2, true), true);
    assert_int_equal(cluster_broker_epoch(&w, 2), 2);
    state_is(&w, 2, "fenced");

    struct request *r = cluster_register(&w, 2, true);
    r->registration.node.incarnation = 999;
    cluster_refused(&w, r, ERR_CONFLICT, "node.other-folder");
    r = cluster_register(&w, 2, true);
    r->registration.node.kafka_port = 70000;
    cluster_refused(&w, r, ERR_INVALID, "node.invalid");
    /* It asks to serve at once, but it is not alone any more. */
    r = cluster_register(&w, 3, true);
    r->registration.node.state = request_text(r, "active");
    cluster_do(&w, r, true);
    state_is(&w, 3, "fenced");
    world_close(&w);
}

static void test_sole(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 0);
    for (int i = 0; i < 2; i++) {
        struct request *r = cluster_register(&w, 1, true);
        r->registration.node.state = request_text(r, "active");
        cluster_do(&w, r, true);
        state_is(&w, 1, "active");
        if (i == 0)
            cluster_topic(&w, "t", 3, 1, 0);
        cluster_is(&w, "t", "leader 1 isr 1 replicas 1");
    }
    world_close(&w);
}

static void test_epochs_of_nodes(void **state)
{
    (void)state;
    static const enum request_kind kinds[] = {REQUEST_NODE_FENCE, REQUEST_NODE_UNFENCE,
                                              REQUEST_NODE_DEMOTE};
    struct world w;
    cluster_open(&w, 2);
    cluster_do(&w, cluster_register(&w, 2, true), true);
    for (size_t i = 0; i < 3; i++) {
        struct request *r = cluster_about(&w, kinds[i], 2);
        r->node.broker_epoch = 1;
        cluster_refused(&w, r, ERR_CONFLICT, "broker-epoch");
        cluster_refused(&w, cluster_about(&w, kinds[i], 9), ERR_NOT_FOUND, "node.unknown");
    }
    struct request *r = cluster_about(&w, REQUEST_NODE_UNFENCE, 2);
    r->node.broker_epoch = 2;
    cluster_do(&w, r, true);
    world_close(&w);
}

/* Who is fenced leaves every ISR in which somebody stays, and leads nothing. */
static void test_fence(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 1, 3, 1);
    cluster_place(&w, "t", "1,2,3");
    cluster_is(&w, "t", "leader 1 isr 1,2,3 replicas 1,2,3");
    struct view_partition before = *cluster_partition(&w, "t", 0);
    cluster_fence(&w, 1);
    state_is(&w, 1, "fenced");
    cluster_is(&w, "t", "leader 2 isr 2,3 replicas 1,2,3");
    struct view_partition after = *cluster_partition(&w, "t", 0);
    assert_int_equal(after.leader_epoch, before.leader_epoch + 1);
    assert_int_equal(after.partition_epoch, before.partition_epoch + 1);
    /* A follower goes: the leader and its epoch stay. */
    cluster_fence(&w, 3);
    cluster_is(&w, "t", "leader 2 isr 2 replicas 1,2,3");
    assert_int_equal(cluster_partition(&w, "t", 0)->leader_epoch, after.leader_epoch);
    assert_int_equal(cluster_partition(&w, "t", 0)->partition_epoch, after.partition_epoch + 1);
    /* The last one stays in the ISR: it has everything. */
    cluster_fence(&w, 2);
    cluster_is(&w, "t", "leader -1 isr 2 replicas 1,2,3");
    assert_int_equal(cluster_partition(&w, "t", 0)->last_leader, 2);
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_FENCE, 2), false);
    cluster_unfence(&w, 1);
    cluster_is(&w, "t", "leader -1 isr 2 replicas 1,2,3");
    cluster_unfence(&w, 2);
    cluster_is(&w, "t", "leader 2 isr 2 replicas 1,2,3");
    /* The end of an outage skips epochs. */
    assert_true(cluster_partition(&w, "t", 0)->leader_epoch >=
                after.leader_epoch + 1 + OUTAGE_SKIP_LEAST_EPOCHS);
    world_close(&w);
}

/* KIP-966: who leaves while the ISR is too small for the high watermark to move may still lead. */
static void test_eligible(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 1, 3, 2);
    cluster_place(&w, "t", "1,2,3");
    cluster_fence(&w, 3);
    cluster_is(&w, "t", "leader 1 isr 1,2 replicas 1,2,3");
    cluster_fence(&w, 2);
    cluster_is(&w, "t", "leader 1 isr 1 elr 2 replicas 1,2,3");
    cluster_fence(&w, 1);
    cluster_is(&w, "t", "leader -1 isr 1 elr 2 replicas 1,2,3");
    cluster_unfence(&w, 3); /* was outside when records were acknowledged: not eligible */
    cluster_is(&w, "t", "leader -1 isr 1 elr 2 replicas 1,2,3");
    cluster_unfence(&w, 2);
    cluster_is(&w, "t", "leader 2 isr 2 elr 1 replicas 1,2,3");
    cluster_outcome(&w, cluster_alter(&w, "t", "2,3"), ERR_OK, "");
    cluster_is(&w, "t", "leader 2 isr 2,3 replicas 1,2,3");
    world_close(&w);
}

/* A lower min.insync.replicas lets the high watermark move without those who were eligible. */
static void test_min_insync_lowered(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 1, 3, 3);
    cluster_place(&w, "t", "1,2,3");
    cluster_fence(&w, 2);
    cluster_fence(&w, 3);
    cluster_is(&w, "t", "leader 1 isr 1 elr 2,3 replicas 1,2,3");
    static const char *const values[] = {"2", NULL, "1"};
    static const char *const then[] = {"leader 1 isr 1 elr 2,3 replicas 1,2,3",
                                       "leader 1 isr 1 elr 2,3 replicas 1,2,3",
                                       "leader 1 isr 1 replicas 1,2,3"};
    for (size_t i = 0; i < 3; i++) {
        struct request *r = world_request(&w, REQUEST_CONFIG_SET);
        struct view_config *c = arena_zalloc(&r->arena, 1, sizeof *c);
        r->name = request_text(r, "t");
        c->name = request_text(r, "min.insync.replicas");
        if (values[i])
            c->value = request_text(r, values[i]);
        r->topic.config = c;
        r->topic.config_n = 1;
        cluster_do(&w, r, true);
        cluster_is(&w, "t", then[i]);
    }
    world_close(&w);
}

/* The same for a contract. */
static void test_min_insync_of_contract(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 2);
    world_must(&w,
               "[" TEAM("t") "," BYTES_TOPIC("c", ",\"replicas\":2,\"min_insync_replicas\":2") "]",
               true);
    cluster_place(&w, "c", "1,2");
    cluster_fence(&w, 2);
    cluster_is(&w, "c", "leader 1 isr 1 elr 2 replicas 1,2");
    world_must(&w, "[" BYTES_TOPIC("c", ",\"replicas\":2,\"min_insync_replicas\":1") "]", true);
    cluster_is(&w, "c", "leader 1 isr 1 replicas 1,2");
    world_close(&w);
}

/* A folder from a backup lacks what the node has acknowledged since it was made: it counts as lost,
 * also where the node is the last of the ISR. */
static void test_an_older_folder_is_a_lost_one(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 1, 2, 0);
    cluster_place(&w, "t", "3,2");
    cluster_fence(&w, 2);
    uint64_t backup = cluster_broker_epoch(&w, 3);
    for (int start = 0; start < 2; start++) { /* the first one ends before it has served */
        struct request *own = cluster_register(&w, 3, true);
        own->registration.node.broker_epoch = backup;
        cluster_do(&w, own, true);
        cluster_is(&w, "t", "leader -1 isr 3 replicas 3,2");
    }
    cluster_unfence(&w, 3);
    cluster_is(&w, "t", "leader 3 isr 3 replicas 3,2");
    /* It comes late, from the process before: what that one knew was true of its folder. */
    struct request *late = cluster_register(&w, 3, true);
    late->registration.node.broker_epoch = late->registration.node.served_epoch = backup;
    cluster_refused(&w, late, ERR_CONFLICT, "node.behind");
    cluster_is(&w, "t", "leader 3 isr 3 replicas 3,2");
    struct request *older = cluster_register(&w, 3, true);
    older->registration.node.broker_epoch = backup;
    older->registration.node.served_epoch = cluster_broker_epoch(&w, 3);
    cluster_do(&w, older, true);
    cluster_unfence(&w, 3);
    cluster_is(&w, "t", "leader -1 isr - replicas 3,2");
    world_close(&w);
}

/* Whichever other replica is down, and even if the third one starts later. */
static void test_an_older_directory_is_elected_last(void **state)
{
    (void)state;
    for (int32_t running = 2; running <= 3; running++) {
        struct world w;
        cluster_open(&w, 3);
        cluster_topic(&w, "t", 1, 3, 1);
        cluster_place(&w, "t", "1,2,3");
        cluster_fence(&w, 2);
        cluster_fence(&w, 3);
        uint64_t backup = cluster_broker_epoch(&w, 1);
        for (int start = 0; start < 2; start++) { /* the second one is from the backup */
            struct request *r = cluster_register(&w, 1, true);
            r->registration.node.broker_epoch = backup;
            r->registration.node.served_epoch = cluster_broker_epoch(&w, 1);
            cluster_do(&w, r, true);
            cluster_unfence(&w, 1);
        }
        cluster_unfence(&w, running);
        cluster_is(&w, "t", "leader -1 isr - replicas 1,2,3");
        struct request *elect = cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL);
        ((struct request_partition *)(uintptr_t)elect->partitions.item)->unclean = true;
        cluster_outcome(&w, elect, ERR_OK, "");
        assert_int_equal(cluster_partition(&w, "t", 0)->leader, running);
        world_close(&w);
    }
}

/* A node that lost its journal is in no ISR and no ELR, also as the last one. */
static void test_unclean(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 1, 3, 3);
    cluster_place(&w, "t", "1,2,3");
    cluster_do(&w, cluster_register(&w, 1, false), true);
    cluster_is(&w, "t", "leader 2 isr 2,3 replicas 1,2,3");
    cluster_do(&w, cluster_register(&w, 2, true), true);
    cluster_is(&w, "t", "leader 3 isr 3 elr 2 replicas 1,2,3");
    cluster_do(&w, cluster_register(&w, 2, false), true);
    cluster_is(&w, "t", "leader 3 isr 3 replicas 1,2,3");
    cluster_do(&w, cluster_register(&w, 3, false), true);
    cluster_is(&w, "t", "leader -1 isr - replicas 1,2,3");
    assert_int_equal(cluster_partition(&w, "t", 0)->last_leader, 3);
    for (int32_t id = 1; id <= 3; id++)
        cluster_unfence(&w, id);
    cluster_is(&w, "t", "leader -1 isr - replicas 1,2,3");
    world_close(&w);
}

static void test_demote(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 1, 2, 0);
    cluster_topic(&w, "alone", 1, 1, 0);
    cluster_place(&w, "t", "1,2");
    cluster_place(&w, "alone", "1");
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_DEMOTE, 1), true);
    cluster_is(&w, "t", "leader 2 isr 1,2 replicas 1,2");
    cluster_is(&w, "alone", "leader 1 isr 1 replicas 1");
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_DEMOTE, 1), false);
    world_close(&w);
}

static void test_drain_and_remove(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 1, 2, 0);
    cluster_place(&w, "t", "3,1");
    struct request *r = cluster_about(&w, REQUEST_NODE_DRAIN, 3);
    r->node.drain = true;
    cluster_do(&w, r, true);
    state_is(&w, 3, "draining");
    cluster_is(&w, "t", "leader 1 isr 3,1 replicas 3,1");
    cluster_outcome(&w, cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL), ERR_UNAVAILABLE, "draining");
    /* Nothing new comes to it. */
    for (int i = 0; i < 10; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%d", i);
        cluster_topic(&w, name, 1, 2, 0);
        const struct view_partition *p = cluster_partition(&w, name, 0);
        assert_true(p->replicas[0] != 3 && p->replicas[1] != 3);
    }
    cluster_refused(&w, cluster_about(&w, REQUEST_NODE_REMOVE, 3), ERR_CONFLICT,
                    "node.holds-replicas");
    r = cluster_about(&w, REQUEST_NODE_REMOVE, 3);
    r->node.drain = true;
    cluster_do(&w, r, true);
    assert_true(node_of(&w, 3).removing);
    cluster_place(&w, "t", "1,2");
    cluster_refused(&w, cluster_about(&w, REQUEST_NODE_REMOVE, 3), ERR_CONFLICT, "node.voter");
    r = cluster_about(&w, REQUEST_NODE_ROLE, 3);
    r->node.role = request_text(r, "observer");
    cluster_do(&w, r, true);
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_REMOVE, 3), true);
    state_is(&w, 3, "gone");
    cluster_refused(&w, cluster_register(&w, 3, true), ERR_DENIED, "node.gone");
    cluster_refused(&w, cluster_about(&w, REQUEST_NODE_UNFENCE, 3), ERR_CONFLICT, "node.gone");
    assert_non_null(strstr(w.audit_line, "node.gone"));
    world_close(&w);
}

static void refused_with(struct world *w, enum request_kind kind, int32_t node, const char *reason,
                         const char *text)
{
    struct request *r = cluster_about(w, kind, node);
    r->node.drain = true;
    struct result out = world_do(w, r);
    assert_string_equal(out.reason, reason);
    assert_int_equal(out.code, ERR_CONFLICT);
    if (!strstr(out.message, text))
        fail_msg("\"%s\" does not say \"%s\"", out.message, text);
    result_free(&out);
}

/* What could never end is not begun; what was begun can be taken back. */
static void test_drain_without_room(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    cluster_topic(&w, "small", 1, 2, 0);
    cluster_topic(&w, "wide", 2, 3, 0);
    refused_with(&w, REQUEST_NODE_DRAIN, 3, "node.nowhere", "topic wide has 3 replicas");
    refused_with(&w, REQUEST_NODE_REMOVE, 3, "node.nowhere", "only 2 other nodes can hold them");
    state_is(&w, 3, "active");
    cluster_do(&w, cluster_register(&w, 4, true), true); /* fenced: it may come back */
    for (int i = 0; i < 2; i++) {
        struct request *r = cluster_about(&w, REQUEST_NODE_REMOVE, 3);
        r->node.drain = true;
        cluster_do(&w, r, true);
        assert_non_null(strstr(w.audit_line, "node.remove"));
        assert_true(node_of(&w, 3).removing && node_of(&w, 3).draining);
        assert_true(slice_eq_str(node_of(&w, 3).role, "voter")); /* until it is empty */
        /* The one that is left over may not go, too. */
        refused_with(&w, REQUEST_NODE_DRAIN, 2, "node.nowhere", "wide");
        cluster_do(&w, cluster_about(&w, REQUEST_NODE_DRAIN, 3), true);
        state_is(&w, 3, "active");
        assert_false(node_of(&w, 3).removing);
        cluster_do(&w, cluster_about(&w, REQUEST_NODE_DRAIN, 3), false);
    }
    world_close(&w);
}

static void test_the_last_voter_stays(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    for (int32_t id = 2; id <= 3; id++) {
        struct request *r = cluster_about(&w, REQUEST_NODE_ROLE, id);
        r->node.role = request_text(r, "observer");
        cluster_do(&w, r, true);
    }
    refused_with(&w, REQUEST_NODE_REMOVE, 1, "node.last-voter", "writ node promote");
    state_is(&w, 1, "active");
    /* An observer that holds nothing goes at once. */
    struct request *r = cluster_about(&w, REQUEST_NODE_REMOVE, 3);
    r->node.drain = true;
    cluster_do(&w, r, true);
    state_is(&w, 3, "gone");
    assert_non_null(strstr(w.audit_line, "node.remove"));
    world_close(&w);
}

static void test_role(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 1);
    struct request *r = cluster_about(&w, REQUEST_NODE_ROLE, 1);
    r->node.role = request_text(r, "king");
    cluster_refused(&w, r, ERR_INVALID, "role.invalid");
    for (int i = 0; i < 2; i++) {
        r = cluster_about(&w, REQUEST_NODE_ROLE, 1);
        r->node.role = request_text(r, "observer");
        r->node.raft_id = 5;
        cluster_do(&w, r, i == 0);
    }
    assert_int_equal(node_of(&w, 1).raft_id, 5);
    /* A restart does not make it a voter again. */
    r = cluster_register(&w, 1, true);
    r->registration.node.role = request_text(r, "voter");
    cluster_do(&w, r, true);
    assert_true(slice_eq_str(node_of(&w, 1).role, "observer"));
    world_close(&w);
}

/* --- joining -------------------------------------------------------------------------------------
 */

static struct slice token(struct request *r, const char *id, uint8_t fill)
{
    uint8_t secret[32];
    struct bytes b = {0};
    memset(secret, fill, sizeof secret);
    bytes_printf(&b, "%s.", id);
    base64url_add(&b, slice_of(secret, sizeof secret));
    struct slice s = arena_copy(&r->arena, bytes_slice(&b));
    bytes_free(&b);
    return s;
}

static struct request *token_request(struct world *w, const char *id, int32_t node)
{
    struct request *r = cluster_about(w, REQUEST_JOIN_TOKEN, node);
    r->join_token.token = token(r, id, 7);
    r->join_token.lifetime_ms = 60000;
    return r;
}

static struct request *join_request(struct world *w, const char *id, int32_t node,
                                    uint64_t incarnation)
{
    struct request *r = cluster_about(w, REQUEST_NODE_JOIN, node);
    r->join.token = token(r, id, 7);
    r->join.node.incarnation = incarnation;
    r->join.node.raft_id = 9000 + incarnation;
    r->join.node.peer_address = request_text(r, "new:9094");
    memset(r->join.node.link_key, 0x55, sizeof r->join.node.link_key);
    return r;
}

/* The last one in sync lost its folder: an unclean election takes who has something. */
static void test_an_emptied_folder_does_not_lead(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 1, 3, 1);
    cluster_place(&w, "t", "3,1,2");
    for (int32_t id = 1; id <= 3; id++)
        cluster_fence(&w, id);
    cluster_is(&w, "t", "leader -1 isr 3 replicas 3,1,2");
    cluster_do(&w, token_request(&w, "again", 3), true);
    cluster_do(&w, join_request(&w, "again", 3, 555), true);
    struct request *r = cluster_register(&w, 3, true);
    r->registration.node.incarnation = 555;
    cluster_do(&w, r, true);
    for (int32_t id = 1; id <= 3; id++)
        cluster_unfence(&w, id);
    cluster_is(&w, "t", "leader -1 isr - replicas 3,1,2");
    r = cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL);
    ((struct request_partition *)(uintptr_t)r->partitions.item)->unclean = true;
    cluster_outcome(&w, r, ERR_OK, "");
    cluster_is(&w, "t", "leader 1 isr 1 replicas 3,1,2");
    world_close(&w);
}

static void test_tokens(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 2);
    struct result out = world_do(&w, token_request(&w, "aaa", 0));
    assert_int_equal(out.code, ERR_OK);
    assert_int_equal(out.node.id, 3);
    assert_non_null(strstr(bytes_cstr(&out.body), "\"node\":3"));
    result_free(&out);
    out = world_do(&w, token_request(&w, "bbb", 0)); /* the first number is spoken for */
    assert_int_equal(out.node.id, 4);
    result_free(&out);
    struct join_secret secret;
    assert_true(catalogue_join_secret(w.b, slice_str("aaa"), w.now_ms, &secret));
    assert_true(secret.is_digest);
    assert_false(catalogue_join_secret(w.b, slice_str("aaa"), w.now_ms + 120000, &secret));
    assert_false(catalogue_join_secret(w.b, slice_str("zzz"), w.now_ms, &secret));

    /* One that is revoked lets nobody in, and gives its number back. */
    struct request *r = token_request(&w, "ddd", 0);
    cluster_do(&w, r, true);
    struct bytes open = {0};
    catalogue_join_tokens(w.b, w.now_ms, &open);
    assert_non_null(strstr(bytes_cstr(&open), "{\"id\":\"ddd\",\"node\":5,"));
    r = token_request(&w, "ddd", 0);
    r->join_token.revoke = request_text(r, "ddd");
    cluster_do(&w, r, true);
    bytes_clear(&open);
    catalogue_join_tokens(w.b, w.now_ms, &open);
    assert_null(strstr(bytes_cstr(&open), "ddd"));
    bytes_free(&open);
    cluster_refused(&w, join_request(&w, "ddd", 0, 500), ERR_DENIED, "token.unknown");
    r = token_request(&w, "ddd", 0);
    r->join_token.revoke = request_text(r, "ddd");
    cluster_refused(&w, r, ERR_NOT_FOUND, "token.unknown");

    cluster_refused(&w, token_request(&w, "ccc", 2), ERR_CONFLICT, "node.in-use");
    r = token_request(&w, "ccc", 0);
    r->join_token.lifetime_ms = 8 * 24 * 3600 * 1000;
    cluster_refused(&w, r, ERR_INVALID, "token.invalid");
    r = token_request(&w, "ccc", 0);
    r->join_token.token = request_text(r, "ccc.AAAA");
    cluster_refused(&w, r, ERR_INVALID, "token.invalid");

    r = join_request(&w, "aaa", 0, 500);
    r->join.token = token(r, "aaa", 8);
    cluster_refused(&w, r, ERR_DENIED, "token.wrong");
    cluster_refused(&w, join_request(&w, "aaa", 2, 500), ERR_CONFLICT, "token.other-node");
    out = world_do(&w, join_request(&w, "aaa", 0, 500));
    assert_int_equal(out.code, ERR_OK);
    assert_int_equal(out.node.id, 3);
    result_free(&out);
    state_is(&w, 3, "joining");
    assert_true(node_of(&w, 3).fenced && slice_eq_str(node_of(&w, 3).role, "observer"));
    /* Its answer was lost and it asks again: the same. */
    out = world_do(&w, join_request(&w, "aaa", 0, 500));
    assert_true(out.code == ERR_OK && !out.changed && out.node.id == 3);
    result_free(&out);
    /* Or its process ended before it kept its key: the new one counts. */
    r = join_request(&w, "aaa", 0, 500);
    memset(r->join.node.link_key, 7, sizeof r->join.node.link_key);
    out = world_do(&w, r);
    assert_true(out.code == ERR_OK && out.changed && out.node.id == 3);
    result_free(&out);
    assert_int_equal(node_of(&w, 3).link_key[0], 7);
    /* That folder is lost, too, before the node has registered: the token is still good. */
    out = world_do(&w, join_request(&w, "aaa", 0, 501));
    assert_true(out.code == ERR_OK && out.changed && out.node.id == 3);
    result_free(&out);
    assert_int_equal(node_of(&w, 3).incarnation, 501);
    cluster_refused(&w, cluster_about(&w, REQUEST_NODE_UNFENCE, 3), ERR_CONFLICT, "node.joining");
    /* The other token is too old. */
    r = cluster_register(&w, 3, true);
    r->registration.node.incarnation = 501;
    cluster_do(&w, r, true);
    cluster_refused(&w, join_request(&w, "aaa", 0, 502), ERR_DENIED, "token.unknown");
    w.now_ms += 120000;
    cluster_refused(&w, join_request(&w, "bbb", 0, 600), ERR_DENIED, "token.unknown");
    cluster_unfence(&w, 3);
    state_is(&w, 3, "active");
    assert_int_equal(cluster_broker_epoch(&w, 3), 4);
    world_close(&w);
}

/* Two of three first voters have started. */
static void open_awaiting(struct world *w)
{
    world_open_empty(w);
    struct request *r = world_request(w, REQUEST_BOOTSTRAP);
    struct view_node *n = arena_zalloc(&r->arena, 3, sizeof *n);
    for (int32_t i = 0; i < 3; i++)
        n[i] = (struct view_node){.id = i + 1,
                                  .raft_id = 71 + (uint64_t)i,
                                  .peer_address = request_text(r, "host:9094"),
                                  .link_key = {1}};
    r->bootstrap.voter = n;
    r->bootstrap.voters_n = 3;
    cluster_do(w, r, true);
    for (int32_t id = 1; id <= 2; id++) {
        cluster_do(w, cluster_register(w, id, true), true);
        cluster_unfence(w, id);
        assert_int_equal(cluster_broker_epoch(w, id), 1);
    }
}

/* A first voter that has not started yet has its number, counts as a voter, and can be taken out.
 */
static void test_an_awaited_voter(void **state)
{
    (void)state;
    struct world w;
    open_awaiting(&w);
    struct view_node n = node_of(&w, 3);
    assert_true(slice_eq_str(n.role, "voter") && n.raft_id == 73 && view_node_is_awaited(&n));
    state_is(&w, 3, "joining");
    struct result out = world_do(&w, token_request(&w, "aaa", 0));
    assert_int_equal(out.node.id, 4);
    result_free(&out);
    struct request *r = cluster_about(&w, REQUEST_NODE_REMOVE, 3);
    r->node.drain = true;
    cluster_do(&w, r, true);
    assert_true(node_of(&w, 3).removing);
    r = cluster_about(&w, REQUEST_NODE_ROLE, 3); /* Raft has let it go */
    r->node.role = request_text(r, "observer");
    cluster_do(&w, r, true);
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_REMOVE, 3), true);
    cluster_refused(&w, cluster_register(&w, 3, true), ERR_DENIED, "node.gone");
    world_close(&w);

    open_awaiting(&w); /* it comes late */
    cluster_do(&w, cluster_register(&w, 3, true), true);
    cluster_unfence(&w, 3);
    state_is(&w, 3, "active");
    assert_true(slice_eq_str(node_of(&w, 3).role, "voter"));
    world_close(&w);

    open_awaiting(&w); /* its machine is lost: another one has its number, and votes */
    cluster_do(&w, token_request(&w, "aaa", 3), true);
    cluster_do(&w, join_request(&w, "aaa", 3, 500), true);
    n = node_of(&w, 3);
    assert_true(slice_eq_str(n.role, "voter") && n.raft_id == 9500 && !view_node_is_awaited(&n));
    cluster_refused(&w, cluster_register(&w, 3, true), ERR_CONFLICT, "node.other-folder");
    world_close(&w);
}

/* One that never came is taken out at once, and its token with it. */
static void test_remove_joining(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 2);
    cluster_do(&w, token_request(&w, "aaa", 0), true);
    cluster_do(&w, join_request(&w, "aaa", 0, 500), true);
    state_is(&w, 3, "joining");
    struct request *r = cluster_about(&w, REQUEST_NODE_REMOVE, 3);
    r->node.drain = true;
    cluster_do(&w, r, true);
    state_is(&w, 3, "gone");
    cluster_refused(&w, join_request(&w, "aaa", 0, 501), ERR_DENIED, "token.unknown");
    world_close(&w);
}

/* A voter whose folder was emptied comes back as an empty replica: what it held counts no more. */
static void test_replace(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 1, 3, 3);
    cluster_place(&w, "t", "1,2,3");
    cluster_fence(&w, 2);
    cluster_is(&w, "t", "leader 1 isr 1,3 elr 2 replicas 1,2,3");
    cluster_do(&w, token_request(&w, "aaa", 2), true);
    cluster_unfence(&w, 2); /* it is there after all */
    cluster_refused(&w, join_request(&w, "aaa", 2, 500), ERR_CONFLICT, "node.in-use");
    cluster_fence(&w, 2);
    struct request *r = join_request(&w, "aaa", 2, 500);
    r->join.node.raft_id = 73;
    cluster_refused(&w, r, ERR_CONFLICT, "raft-id.used");
    cluster_do(&w, join_request(&w, "aaa", 2, 500), true);
    cluster_is(&w, "t", "leader 1 isr 1,3 replicas 1,2,3");
    struct view_node n = node_of(&w, 2);
    assert_true(n.raft_id == 9500 && n.incarnation == 500 && n.link_key[0] == 0x55);
    assert_int_equal(n.broker_epoch, 2);
    assert_true(slice_eq_str(n.role, "voter")); /* again, when it has caught up */
    /* The process of the old folder, if it still is somewhere. */
    cluster_refused(&w, cluster_register(&w, 2, true), ERR_CONFLICT, "node.other-folder");
    world_close(&w);
}

static void test_automatic_replacement_keeps_the_last_copy(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 1, 2, 2);
    cluster_place(&w, "t", "2,3");
    cluster_fence(&w, 2);
    cluster_do(&w, token_request(&w, "auto--a", 2), true); /* node 3 has a copy */

    /* Either disk may be the one that returns, so neither node is replaced. */
    cluster_fence(&w, 3);
    cluster_refused(&w, join_request(&w, "auto--a", 2, 500), ERR_CONFLICT, "node.last-copy");
    cluster_refused(&w, token_request(&w, "auto--b", 2), ERR_CONFLICT, "node.last-copy");
    cluster_refused(&w, token_request(&w, "auto--c", 3), ERR_CONFLICT, "node.last-copy");

    cluster_do(&w, token_request(&w, "operator", 3), true);
    cluster_do(&w, join_request(&w, "operator", 3, 501), true);
    /* The old directory is rejected from now on, so there is nothing to wait for. */
    cluster_do(&w, token_request(&w, "auto--d", 3), true);
    cluster_do(&w, join_request(&w, "auto--d", 3, 502), true);
    state_is(&w, 3, "joining");
    world_close(&w);
}

static void test_authority(void **state)
{
    (void)state;
    struct world w;
    struct bytes cert = {0}, key = {0};
    world_open_empty(&w);
    assert_false(catalogue_authority(w.a, &cert, &key));
    struct request *r = world_request(&w, REQUEST_BOOTSTRAP);
    r->bootstrap.cluster_id = request_text(r, "short");
    cluster_refused(&w, r, ERR_INVALID, "bootstrap.invalid");
    r = world_request(&w, REQUEST_BOOTSTRAP);
    r->bootstrap.cluster_id = request_text(r, "ABCDEFGHIJKLMNOPQRSTUV");
    r->bootstrap.ca_cert_pem = request_text(r, "CERT");
    r->bootstrap.ca_key_pem = request_text(r, "KEY");
    cluster_do(&w, r, true);
    assert_true(catalogue_authority(w.b, &cert, &key));
    assert_string_equal(bytes_cstr(&cert), "CERT");
    assert_string_equal(bytes_cstr(&key), "KEY");
    const struct view *v = catalogue_view(w.a);
    assert_true(slice_eq_str(v->cluster_id, "ABCDEFGHIJKLMNOPQRSTUV"));
    view_unref(v);
    assert_null(strstr(w.audit_line, "KEY"));
    bytes_free(&cert);
    bytes_free(&key);
    world_close(&w);
}

/* Applies a Team as somebody who planned at that version; reason "": it is done. */
static void apply_since(struct world *w, uint64_t version, const char *document, const char *reason)
{
    struct request *r = world_documents(w, document);
    r->if_version = version;
    struct result out = world_do(w, r);
    if (strcmp(out.reason, reason) != 0)
        fail_msg("%s: %s, not %s", out.reason, out.message, reason);
    result_free(&out);
}

static uint64_t tag_of(struct world *w, enum document_kind kind, const char *name)
{
    const struct view *v = catalogue_view(w->a);
    uint64_t tag = kind == DOCUMENT_TOPIC
                       ? view_topic_by_name(v, slice_str(name))->version
                       : view_document_by_name(v, kind, slice_str(name))->version;
    view_unref(v);
    return tag;
}

/* What nodes do all the time: a rolling restart, replicas that fall behind, groups, tokens. */
static void all_node_events(struct world *w)
{
    uint64_t before = catalogue_version(w->a);
    cluster_do(w, token_request(w, "aaa", 4), true);
    cluster_fence(w, 3);
    cluster_do(w, cluster_register(w, 3, true), true);
    cluster_unfence(w, 3);
    cluster_do(w, cluster_alter(w, "m.a", "1,2,3"), true);
    cluster_do(w, cluster_alter(w, "m.a", "1,2"), true);
    int32_t leader = cluster_partition(w, "m.a", 0)->leader;
    cluster_do(w, cluster_about(w, REQUEST_NODE_DEMOTE, leader), true);
    struct request *r = world_request(w, REQUEST_PRODUCER_IDS);
    r->producer_ids.count = 1;
    cluster_do(w, r, true);
    r = world_request(w, REQUEST_GROUPS_TOPIC);
    r->topic.partitions = 1;
    cluster_do(w, r, true);
    assert_true(catalogue_version(w->a) > before + 6);
}

/* Who plans at a version and applies under it is held up by documents alone. */
static void test_if_version(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    world_must(&w, "[" TEAM("t") "," BYTES_TOPIC("m.a", ",\"replicas\":3") "]", true);
    uint64_t planned = catalogue_version(w.a), team = tag_of(&w, DOCUMENT_TEAM, "t");
    uint64_t topic = tag_of(&w, DOCUMENT_TOPIC, "m.a");
    all_node_events(&w);
    assert_int_equal(tag_of(&w, DOCUMENT_TEAM, "t"), team);
    assert_int_equal(tag_of(&w, DOCUMENT_TOPIC, "m.a"), topic);
    apply_since(&w, catalogue_version(w.a) + 1, "[" TEAM("u") "]", "if-version");
    apply_since(&w, planned - 1, "[" TEAM("u") "]", "if-version");
    apply_since(&w, planned, "[" TEAM("u") "]", "");
    apply_since(&w, planned, "[" TEAM("v") "]", "if-version");

    /* Deletions leave no row behind, and count. */
    planned = catalogue_version(w.a);
    struct result out = world_delete(&w, DOCUMENT_TEAM, "u", NULL);
    assert_true(out.changed);
    result_free(&out);
    apply_since(&w, planned, "[" TEAM("v") "]", "if-version");

    /* A snapshot carries it. */
    struct bytes image = {0};
    planned = catalogue_version(w.a);
    cluster_fence(&w, 3);
    catalogue_snapshot(w.a, &image);
    assert_int_equal(catalogue_restore(w.a, bytes_slice(&image), NULL), 0);
    apply_since(&w, planned - 1, "[" TEAM("v") "]", "if-version");
    apply_since(&w, planned, "[" TEAM("v") "]", "");
    bytes_free(&image);
    world_close(&w);
}

/* The turn to restart was given by a controller whose clock was three hours ahead. */
static void test_a_turn_of_a_wrong_clock(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    w.now_ms += 3 * 3600 * 1000;
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_TURN, 2), true);
    w.now_ms -= 30 * 1000;
    cluster_refused(&w, cluster_about(&w, REQUEST_NODE_TURN, 3), ERR_CONFLICT, "turn.taken");
    w.now_ms -= 3 * 3600 * 1000;
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_TURN, 3), true);
    world_close(&w);
}

static int32_t invited_id(struct world *w, const char *token_id)
{
    struct result out = world_do(w, token_request(w, token_id, 0));
    int32_t id = out.node.id;
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
    return id;
}

/* Two nodes at a time, so that one pair has the last new ID and the first reused one. */
static void test_ids_of_removed_nodes_are_reused_at_the_limit(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    for (int32_t n = 0; n < 110; n += 2) {
        int32_t a = invited_id(&w, "a"), b = invited_id(&w, "b");
        assert_int_equal(a, 4 + n % 97);
        assert_int_equal(b, 4 + (n + 1) % 97);
        cluster_do(&w, join_request(&w, "a", 0, 500 + (uint64_t)n), true);
        cluster_do(&w, join_request(&w, "b", 0, 501 + (uint64_t)n), true);
        cluster_do(&w, cluster_about(&w, REQUEST_NODE_REMOVE, a), true);
        cluster_do(&w, cluster_about(&w, REQUEST_NODE_REMOVE, b), true);
    }
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_register),
        cmocka_unit_test(test_sole),
        cmocka_unit_test(test_epochs_of_nodes),
        cmocka_unit_test(test_fence),
        cmocka_unit_test(test_eligible),
        cmocka_unit_test(test_min_insync_lowered),
        cmocka_unit_test(test_min_insync_of_contract),
        cmocka_unit_test(test_an_older_folder_is_a_lost_one),
        cmocka_unit_test(test_an_older_directory_is_elected_last),
        cmocka_unit_test(test_unclean),
        cmocka_unit_test(test_demote),
        cmocka_unit_test(test_drain_and_remove),
        cmocka_unit_test(test_drain_without_room),
        cmocka_unit_test(test_the_last_voter_stays),
        cmocka_unit_test(test_role),
        cmocka_unit_test(test_an_emptied_folder_does_not_lead),
        cmocka_unit_test(test_tokens),
        cmocka_unit_test(test_an_awaited_voter),
        cmocka_unit_test(test_remove_joining),
        cmocka_unit_test(test_replace),
        cmocka_unit_test(test_automatic_replacement_keeps_the_last_copy),
        cmocka_unit_test(test_authority),
        cmocka_unit_test(test_if_version),
        cmocka_unit_test(test_a_turn_of_a_wrong_clock),
        cmocka_unit_test(test_ids_of_removed_nodes_are_reused_at_the_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
