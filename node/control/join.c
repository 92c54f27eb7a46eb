/* Nodes that join: what the controller answers. */
#include "control/internal.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalogue/access/joins.h"
#include "identity/join.h"

#include <sodium.h>
#include <stdio.h>

struct join {
    struct control *control;
    struct join_question question;
    struct link_token token;
    control_done done;
    void *arg;
};

static void finish(struct join *j, const struct err *err, struct slice text)
{
    if (err)
        log_event(LOG_WARN, "main", "a join was refused", LOG_T("why", err->msg),
                  LOG_T("peer", j->question.peer_address));
    j->done(j->arg, err, text);
    sodium_memzero(j, sizeof *j);
    mem_free(j);
}

static void all_peers(struct control *c, int32_t but, struct cluster_peers *out)
{
    const struct view *view = member_view(c->member);
    out->version = view->version;
    for (size_t i = 0; i < view->nodes_n && out->n < CLUSTER_PEERS_MAX; i++) {
        const struct view_node *n = &view->node[i];
        if (n->id == but || view_node_is_gone(n) || !n->peer_address.n)
            continue;
        struct cluster_peer *p = &out->peer[out->n++];
        *p = (struct cluster_peer){
            .node_id = n->id, .incarnation = n->incarnation, .raft_id = n->raft_id};
        snprintf(p->address, sizeof p->address, "%.*s", SLICE_FMT(n->peer_address));
        memcpy(p->link_public, n->link_key, sizeof p->link_public);
    }
}

static int copy_pem(const struct bytes *pem, char out[LINK_PEM_MAX], struct err *err)
{
    if (pem->n >= LINK_PEM_MAX)
        return err_set(err, ERR_LIMIT, "a certificate is too large");
    memcpy(out, pem->p, pem->n);
    out[pem->n] = 0;
    return 0;
}

/* A node of release 0.7.0 needs the admin token itself. */
static void put_admin_token(struct control *c, struct join_answer *a)
{
    const struct link_bundle *own = c->config.bundle;
    const struct view *v = member_view(c->member);
    a->has_secret = own->has_secret && !view_allows(v, FEATURE_NODE_KEYS);
    if (a->has_secret) {
        memcpy(a->secret, own->secret, sizeof a->secret);
        catalogue_admin_secret(member_catalogue(c->member), a->secret);
    } else {
        memcpy(a->admin_sha256, v->secrets.token_set ? v->secrets.token_sha256 : own->admin_sha256,
               sizeof a->admin_sha256);
    }
}

/* Certificate, peers and the admin token's digest for the node that is entered now. */
static int make_answer(struct join *j, int32_t node, struct bytes *out, struct err *err)
{
    struct control *c = j->control;
    const struct link_bundle *own = c->config.bundle;
    struct join_answer *a = MEM_NEW(struct join_answer);
    struct bytes ca = {0}, key = {0}, cert = {0};
    int rc = 0;
    if (!catalogue_authority(member_catalogue(c->member), &ca, &key))
        rc = err_set(err, ERR_UNSUPPORTED, "this cluster has no authority to sign certificates");
    if (!rc)
        rc = link_identity_sign(bytes_cstr(&ca), bytes_cstr(&key), own->identity.cluster_id, node,
                                slice_str(j->question.csr_pem), &cert, err);
    if (!rc)
        rc = copy_pem(&ca, a->ca_cert_pem, err);
    if (!rc)
        rc = copy_pem(&cert, a->cert_pem, err);
    if (!rc) {
        a->node_id = node;
        snprintf(a->cluster_id, sizeof a->cluster_id, "%.*s",
                 SLICE_FMT(member_view(c->member)->cluster_id));
        put_admin_token(c, a);
        memcpy(a->nonce, j->question.nonce, sizeof a->nonce);
        all_peers(c, node, &a->peers);
        join_answer_write(&j->token, a, out);
    }
    if (key.n)
        sodium_memzero(key.p, key.n);
    bytes_free(&ca);
    bytes_free(&key);
    bytes_free(&cert);
    sodium_memzero(a, sizeof *a);
    mem_free(a);
    return rc;
}

static void on_joined(void *arg, struct result *result)
{
    struct join *j = arg;
    struct control *c = j->control;
    struct bytes text = {0};
    struct err err;
    int32_t node = result->node.id;
    int rc = result->code ? err_set(&err, result->code, "%s", result->message) : 0;
    if (!rc && !c->stopping)
        rc = make_answer(j, node, &text, &err);
    else if (!rc)
        rc = err_set(&err, ERR_UNAVAILABLE, "the node is stopping");
    result_free(result);
    mem_free(result);
    if (!rc)
        log_event(LOG_INFO, "main", "a node joined", LOG_I("joined", node),
                  LOG_T("peer", j->question.peer_address));
    finish(j, rc ? &err : NULL, bytes_slice(&text));
    bytes_free(&text);
}

static struct request *join_request(struct join *j)
{
    struct request *r = request_new(REQUEST_NODE_JOIN);
    struct bytes token = {0};
    bytes_add_str(&token, j->token.id);
    bytes_add_u8(&token, '.');
    base64url_add(&token, slice_of(j->token.secret, sizeof j->token.secret));
    r->principal = SLICE_LIT("join");
    r->join.token = arena_copy(&r->arena, bytes_slice(&token));
    bytes_free(&token);
    r->join.node = (struct view_node){
        .id = j->question.node_id,
        .incarnation = j->question.incarnation,
        .raft_id = j->question.raft_id,
        .peer_address = arena_copy(&r->arena, slice_str(j->question.peer_address)),
    };
    memcpy(r->join.node.link_key, j->question.link_public, sizeof r->join.node.link_key);
    return r;
}

static int check(struct join *j, struct slice body, struct err *err)
{
    struct control *c = j->control;
    struct join_secret stored;
    if (!member_clockwork(c->member))
        return err_set(err, ERR_UNAVAILABLE,
                       "this node is not the controller: send the request to the controller");
    if (!c->link)
        return err_set(err, ERR_CONFLICT,
                       "no node can reach this one: start it with peer-listen, then others can "
                       "join");
    const struct view_node *own = view_node_by_id(member_view(c->member), control_self(c));
    if (!own || !own->peer_address.n)
        return err_set(err, ERR_UNAVAILABLE, "this node has not registered its address yet");
    int rc = join_question_token(body, j->token.id, err);
    if (rc)
        return rc;
    if (!catalogue_join_secret(member_catalogue(c->member), slice_str(j->token.id),
                               thread_time_ms(), &stored))
        return err_set(err, ERR_DENIED,
                       "the token is unknown, used up or has expired: create a new one");
    if (stored.is_digest)
        rc = join_question_secret(body, stored.bytes, j->token.secret, err);
    else
        memcpy(j->token.secret, stored.bytes, sizeof j->token.secret);
    sodium_memzero(&stored, sizeof stored);
    return rc ? rc : join_question_read(&j->token, body, &j->question, err);
}

void join_begin(struct control *c, struct slice body, control_done done, void *arg)
{
    struct join *j = MEM_NEW(struct join);
    *j = (struct join){.control = c, .done = done, .arg = arg};
    struct err err;
    if (check(j, body, &err)) {
        finish(j, &err, SLICE_NULL);
        return;
    }
    control_own(c, join_request(j), on_joined, j);
}
