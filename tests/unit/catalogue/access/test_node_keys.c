/* What a node's data directory proves, and when that ends. */
#include "../cluster.h"

#include "base/codec.h"
#include "catalogue/access/node_keys.h"
#include "catalogue/access/ticket_key.h"
#include "catalogue/access/tokens.h"
#include "catalogue/internal.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* A digest in these tests is 32 equal bytes. */
enum { FIRST_ADMIN = 200, TLS = 100, TOKEN = 10, NEXT_TOKEN = 20, JOIN_SECRET = 7, NEW_LINK = 55 };

struct digest {
    uint8_t bytes[SECRETS_BYTES];
};

static struct digest digest(int byte)
{
    struct digest d;
    memset(d.bytes, byte, sizeof d.bytes);
    return d;
}

static const struct view *view(const struct world *w)
{
    return &w->b->view->v;
}

static struct request *with_keys(struct request *r, const uint8_t *admin_sha256, int token)
{
    struct view_node *n = &r->registration.node;
    struct node_keys keys = {0};
    memcpy(keys.link_key, n->link_key, sizeof keys.link_key);
    memset(keys.tls_sha256, TLS + n->link_key[0], sizeof keys.tls_sha256);
    memcpy(keys.token[0].admin_sha256, admin_sha256, SECRETS_BYTES);
    memset(keys.token[0].sha256, token, SECRETS_BYTES);
    n->keys = arena_copy(&r->arena, slice_of(&keys, sizeof keys));
    return r;
}

static struct request *keys_request(struct world *w, int32_t node, int token)
{
    struct request *r = cluster_register(w, node, true);
    r->kind = REQUEST_NODE_KEYS;
    return with_keys(r, view(w)->secrets.token_sha256, token);
}

/* Node 1 votes, and nodes 2 and 3 are observers. */
static void open_cluster(struct world *w)
{
    world_open_empty(w);
    struct request *r = world_request(w, REQUEST_BOOTSTRAP);
    r->bootstrap.ca_cert_pem = SLICE_LIT("certificate");
    r->bootstrap.ca_key_pem = SLICE_LIT("key");
    cluster_do(w, r, true);
    for (int32_t id = 1; id <= 3; id++) {
        r = with_keys(cluster_register(w, id, true), digest(FIRST_ADMIN).bytes, TOKEN + id);
        r->registration.node.role = slice_str(id == 1 ? "voter" : "observer");
        cluster_do(w, r, true);
    }
}

static bool accepts_token(const struct world *w, int token)
{
    uint64_t holder;
    return view_node_token(view(w), digest(token).bytes, &holder) != NULL;
}

static bool log_has(const struct world *w, struct digest secret)
{
    for (size_t i = 0; i < w->entries_n; i++)
        if (memmem(w->entry[i].p, w->entry[i].n, secret.bytes, sizeof secret.bytes))
            return true;
    return false;
}

/* The key changes in an entry of its own, which the former node does not receive. */
static void expect_new_ticket_key(struct world *w)
{
    struct digest key, proof;
    memcpy(key.bytes, view_ticket_key(view(w)), sizeof key.bytes);
    memcpy(proof.bytes, view_proof_secret(view(w)), sizeof proof.bytes);
    assert_true(view(w)->secrets.is_exposed);
    cluster_do(w, world_request(w, REQUEST_SECRETS_RENEW), true);
    assert_memory_not_equal(key.bytes, view_ticket_key(view(w)), sizeof key.bytes);
    assert_memory_equal(proof.bytes, view_proof_secret(view(w)), sizeof proof.bytes);
    cluster_do(w, world_request(w, REQUEST_SECRETS_RENEW), false);
}

static void test_a_removal_ends_the_keys(void **state)
{
    (void)state;
    struct world w;
    struct caller c = {.via = CALLER_TOKEN};
    open_cluster(&w);
    const struct node_token *t =
        view_node_token(view(&w), digest(TOKEN + 3).bytes, &c.credential.rev);
    assert_non_null(t);
    memcpy(c.credential.sha256, t->admin_sha256, SECRETS_BYTES);
    assert_null(view_caller_revoked(view(&w), &c));
    assert_true(view_accepts_node(view(&w), 3, digest(TLS + 3).bytes));
    assert_false(view_accepts_node(view(&w), 2, digest(TLS + 3).bytes));
    assert_false(view_accepts_node(view(&w), 9, digest(TLS + 3).bytes));
    assert_false(view(&w)->secrets.is_exposed);

    cluster_do(&w, cluster_about(&w, REQUEST_NODE_REMOVE, 3), true);
    assert_false(accepts_token(&w, TOKEN + 3));
    assert_true(accepts_token(&w, TOKEN + 2));
    assert_int_equal(view_former_token_holder(view(&w), digest(TOKEN + 3).bytes)->id, 3);
    assert_null(view_former_token_holder(view(&w), digest(TOKEN + 2).bytes));
    assert_non_null(view_caller_revoked(view(&w), &c));
    assert_false(view_accepts_node(view(&w), 3, digest(TLS + 3).bytes));
    cluster_refused(&w, keys_request(&w, 3, NEXT_TOKEN), ERR_CONFLICT, "node.gone");
    expect_new_ticket_key(&w);
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_REMOVE, 2), true);
    expect_new_ticket_key(&w);
    world_close(&w);
}

static struct slice join_token(struct request *r, const uint8_t secret[SECRETS_BYTES])
{
    struct bytes text = {0};
    bytes_add_str(&text, "id.");
    base64url_add(&text, slice_of(secret, SECRETS_BYTES));
    struct slice token = arena_copy(&r->arena, bytes_slice(&text));
    bytes_free(&text);
    return token;
}

static struct request *join(struct world *w, const uint8_t secret[SECRETS_BYTES])
{
    struct request *r = cluster_about(w, REQUEST_NODE_JOIN, 3);
    r->join.token = join_token(r, secret);
    r->join.node.incarnation = r->join.node.raft_id = 555;
    memset(r->join.node.link_key, NEW_LINK, sizeof r->join.node.link_key);
    return r;
}

static void test_a_replacement_ends_the_keys(void **state)
{
    (void)state;
    struct world w;
    struct join_secret stored;
    open_cluster(&w);
    struct request *r = cluster_about(&w, REQUEST_JOIN_TOKEN, 3);
    r->join_token.token = join_token(r, digest(JOIN_SECRET).bytes);
    cluster_do(&w, r, true);
    assert_false(log_has(&w, digest(JOIN_SECRET)));
    assert_true(catalogue_join_secret(w.b, SLICE_LIT("id"), w.now_ms, &stored));
    cluster_refused(&w, join(&w, stored.bytes), ERR_DENIED, "token.wrong");
    assert_true(accepts_token(&w, TOKEN + 3));

    cluster_do(&w, join(&w, digest(JOIN_SECRET).bytes), true);
    assert_false(accepts_token(&w, TOKEN + 3));
    assert_false(view_accepts_node(view(&w), 3, digest(TLS + 3).bytes));
    expect_new_ticket_key(&w);
    assert_true(catalogue_join_secret(w.b, SLICE_LIT("id"), w.now_ms, &stored));

    r = cluster_register(&w, 3, true);
    r->registration.node.incarnation = 555;
    memset(r->registration.node.link_key, NEW_LINK, SECRETS_BYTES);
    cluster_do(&w, with_keys(r, digest(FIRST_ADMIN).bytes, NEXT_TOKEN), true);
    cluster_refused(&w, keys_request(&w, 3, TOKEN + 3), ERR_CONFLICT, "node.gone");
    assert_true(accepts_token(&w, NEXT_TOKEN) && !accepts_token(&w, TOKEN + 3));
    assert_true(view_accepts_node(view(&w), 3, digest(TLS + NEW_LINK).bytes));
    assert_false(view_accepts_node(view(&w), 3, digest(TLS + 3).bytes));
    world_close(&w);
}

static void rotate(struct world *w, int secret)
{
    struct digest both[2] = {digest(secret)};
    struct request *r = world_request(w, REQUEST_ADMIN_TOKEN);
    memcpy(both[1].bytes, view(w)->secrets.token_sha256, SECRETS_BYTES);
    r->admin_token.secrets = arena_copy(&r->arena, slice_of(both, sizeof both));
    r->admin_token.keep_ms = 60000;
    cluster_do(w, r, true);
    assert_false(log_has(w, digest(secret)));
}

static void test_tokens_follow_the_admin_token(void **state)
{
    (void)state;
    struct world w;
    open_cluster(&w);
    assert_memory_equal(view(&w)->secrets.token_sha256, digest(FIRST_ADMIN).bytes, SECRETS_BYTES);
    cluster_do(&w, keys_request(&w, 2, TOKEN + 2), false);
    rotate(&w, FIRST_ADMIN + 1);
    cluster_do(&w, keys_request(&w, 2, NEXT_TOKEN), true);
    assert_true(accepts_token(&w, NEXT_TOKEN) && accepts_token(&w, TOKEN + 2));

    /* A restart with files from before the rotation loses neither token. */
    struct request *r = cluster_register(&w, 2, true);
    cluster_do(&w, with_keys(r, digest(FIRST_ADMIN).bytes, TOKEN + 2), true);
    assert_true(accepts_token(&w, NEXT_TOKEN) && accepts_token(&w, TOKEN + 2));

    rotate(&w, FIRST_ADMIN + 2);
    cluster_do(&w, keys_request(&w, 2, NEXT_TOKEN + 1), true);
    assert_true(accepts_token(&w, NEXT_TOKEN + 1) && accepts_token(&w, NEXT_TOKEN));
    assert_false(accepts_token(&w, TOKEN + 2));
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_removal_ends_the_keys),
        cmocka_unit_test(test_a_replacement_ends_the_keys),
        cmocka_unit_test(test_tokens_follow_the_admin_token),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
