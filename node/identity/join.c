/* The joining side. */
#include "identity/join.h"

#include "apiclient/client.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    ANSWER_TIMEOUT_MS = 5000, /* a frozen node takes connections and never answers */
    PAUSE_MS = 500,
};

int join_rejected(int status, struct slice answer, struct err *err)
{
    enum err_code code = status >= 500   ? ERR_UNAVAILABLE
                         : status == 409 ? ERR_CONFLICT
                                         : ERR_DENIED;
    struct json_doc doc = {0};
    struct arena arena;
    arena_init(&arena, 0);
    bool problem = !json_parse(&doc, answer, NULL, NULL) && json_type(&doc, 0) == JSON_OBJECT;
    uint32_t detail = problem ? json_get(&doc, 0, "detail") : JSON_NONE;
    if (detail != JSON_NONE && json_type(&doc, detail) == JSON_STRING)
        err_set(err, code, "%.*s", SLICE_FMT(json_string(&doc, detail, &arena)));
    else
        err_set(err, code, "the cluster responded with %d: %.*s", status,
                (int)(answer.n < 400 ? answer.n : 400), (const char *)answer.p);
    json_free(&doc);
    arena_free(&arena);
    return code;
}

static int fill(const struct link_token *t, struct slice text, const struct join_question *q,
                struct link_bundle *bundle, struct cluster_peers *peers, struct err *err)
{
    struct join_answer *a = MEM_NEW(struct join_answer);
    int rc = join_answer_read(t, text, a, err);
    if (!rc && memcmp(a->nonce, q->nonce, sizeof a->nonce) != 0)
        rc = err_set(err, ERR_DENIED, "the response belongs to another join request");
    if (!rc) {
        struct link_identity *id = &bundle->identity;
        id->node_id = a->node_id;
        memcpy(id->cluster_id, a->cluster_id, sizeof id->cluster_id);
        memcpy(id->ca_cert_pem, a->ca_cert_pem, sizeof id->ca_cert_pem);
        memcpy(id->cert_pem, a->cert_pem, sizeof id->cert_pem);
        memcpy(bundle->admin_sha256, a->admin_sha256, sizeof bundle->admin_sha256);
        if (a->has_secret)
            link_bundle_set_secret(bundle, a->secret);
        *peers = a->peers;
        rc = link_identity_check(id, err);
    }
    sodium_memzero(a, sizeof *a);
    mem_free(a);
    return rc;
}

static int ask(const struct join_target *to, struct client_target *target,
               const struct link_token *t, const struct join_question *q,
               struct link_bundle *bundle, struct cluster_peers *peers, struct err *err)
{
    struct bytes body = {0}, answer = {0};
    int status = 0;
    join_question_write(t, q, &body);
    int rc = to->relay ? to->relay(to->arg, &body, &status, &answer, err)
                       : client_call(target, "POST", "/v1/join", &body, &status, &answer, err);
    if (!rc && status != 200)
        rc = join_rejected(status, bytes_slice(&answer), err);
    if (!rc)
        rc = fill(t, bytes_slice(&answer), q, bundle, peers, err);
    bytes_free(&body);
    bytes_free(&answer);
    return rc;
}

/* One node after the other, until one answers. */
static int ask_any(const struct join_target *to, struct client_target *target, bool quiet,
                   const struct link_token *t, const struct join_question *q,
                   struct link_bundle *bundle, struct cluster_peers *peers, struct err *err)
{
    target->answer_timeout_ms = ANSWER_TIMEOUT_MS;
    target->stopped = to->stopped;
    target->arg = to->arg;
    for (size_t left = client_target_count(target);; left--) {
        struct client_target one = *target;
        *one.others = 0;
        int rc = ask(to, &one, t, q, bundle, peers, err);
        if (rc != ERR_UNAVAILABLE || to->stopped(to->arg))
            return rc;
        if (!quiet)
            log_event(LOG_WARN, "main", "cannot join yet", LOG_T("why", err->msg));
        if (left == 1 || !client_target_next(target))
            return rc;
    }
}

int join_cluster(const struct join_target *to, uint64_t incarnation, struct link_bundle *bundle,
                 struct cluster_peers *peers, struct err *err)
{
    struct link_token t;
    struct client_target target = {0};
    struct bytes csr = {0};
    int rc = link_token_read(to->token, &t, err);
    if (!rc && !to->relay)
        rc = client_target_parse(&target, to->urls, err);
    /* The answer proves by the token whose it is; TLS is checked nevertheless. */
    const char *ca_file = to->ca_file && *to->ca_file ? to->ca_file : getenv("WRIT_CA");
    if (!rc && ca_file)
        (void)snprintf(target.authorities, sizeof target.authorities, "%s", ca_file);
    if (!rc)
        rc = link_identity_request(&bundle->identity, &csr, err);
    if (rc || csr.n >= LINK_PEM_MAX) {
        bytes_free(&csr);
        return rc ? rc : err_set(err, ERR_LIMIT, "the certificate request is too large");
    }
    struct join_question *q = MEM_NEW(struct join_question);
    memcpy(q->csr_pem, csr.p, csr.n);
    memcpy(q->link_public, bundle->identity.link_public, sizeof q->link_public);
    q->incarnation = q->raft_id = incarnation;
    q->node_id = to->node_id;
    snprintf(q->peer_address, sizeof q->peer_address, "%s", to->peer_address);
    randombytes_buf(q->nonce, sizeof q->nonce);
    bundle->raft_id = incarnation;
    if (to->relay)
        rc = ask(to, NULL, &t, q, bundle, peers, err);
    /* Always the same question: the cluster may have said yes to it, and its answer be lost. */
    for (bool quiet = false; !to->relay; quiet = true) {
        rc = ask_any(to, &target, quiet, &t, q, bundle, peers, err);
        if (rc != ERR_UNAVAILABLE || to->stopped(to->arg))
            break;
        usleep(PAUSE_MS * 1000);
    }
    bytes_free(&csr);
    mem_free(q);
    sodium_memzero(&t, sizeof t);
    return rc;
}
