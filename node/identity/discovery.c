/* The rounds of a node with an empty data directory. */
#include "identity/discovery_state.h"

#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "identity/join.h"
#include "identity/secret_file.h"
#include "os/clock.h"

#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#define PREPARED_FILE "prepared.json"

_Static_assert((int)FORMATION_VOTERS_MAX == (int)LINK_VOTERS_MAX, "each voter needs a bundle");

enum {
    PAUSE_MS = 200,
    REJECTED_PAUSES = 5, /* after a failed join */
    REMIND_MS = 60000,
};

/* What a named node has sent in this round, besides its report. */
struct contact {
    char peer_address[256];
    struct err silence; /* why there is no report */
};

struct rounds {
    struct discovery *discovery;
    const struct discovery_search *search;
    struct link_bundle *bundle; /* the prepared one, if any, and finally the result */
    struct cluster_peers *peers;
    struct formation_report report[FORMATION_NODES_MAX];
    struct contact contact[FORMATION_NODES_MAX];
    struct formation_message offer; /* the founder's response */
    size_t member;                  /* position of the member that is asked for admission */
    struct err formed; /* if its code is set, why the formation record forbids a new cluster */
    struct err why, logged;
    int64_t logged_ms;
};

static bool is_stopped(const struct rounds *r)
{
    return r->search->stopped(r->search->arg);
}

/* Sends the request to the node at position i. The caller frees *response in any case. */
static int call(struct rounds *r, size_t i, struct formation_message *request,
                struct formation_message *response, struct err *err)
{
    const struct discovery_callee callee = {&r->discovery->config.named[i], r->search->stopped,
                                            r->search->arg};
    return discovery_call(r->discovery, &callee, request, response, err);
}

static void collect_reports(struct rounds *r)
{
    const struct discovery_config *c = &r->discovery->config;
    memset(r->report, 0, sizeof r->report);
    for (size_t i = 0; i < c->named_n && !is_stopped(r); i++) {
        struct formation_message request = {.request = FORMATION_ASK_REPORT}, response;
        struct contact *contact = &r->contact[i];
        if (i + 1 == (size_t)c->node) {
            (void)snprintf(contact->peer_address, sizeof contact->peer_address, "%s",
                           c->peer_address);
            continue;
        }
        if (call(r, i, &request, &response, &contact->silence) == 0) {
            r->report[i] = response.sender;
            memcpy(contact->peer_address, response.peer_address, sizeof contact->peer_address);
        }
        formation_message_free(i == 0 ? &r->offer : &response);
        if (i == 0)
            r->offer = response;
    }
}

/* ---- Forming ---- */

/* Done in each round, so that deleting the record needs no restart. A cluster that awaits a restore
 * keeps clients out, and is how a lost one is replaced, so it needs no such step. */
static void check_record(struct rounds *r)
{
    struct discovery *d = r->discovery;
    const struct discovery_config *c = &d->config;
    r->formed = (struct err){0};
    bool may_form =
        c->may_form && (c->await_restore || (formed_check_absent(c->formed, "", &r->formed) == 0 &&
                                             formed_check_writable(c->formed, &r->formed) == 0));
    pthread_mutex_lock(&d->lock);
    d->formation.self.may_form = may_form;
    pthread_mutex_unlock(&d->lock);
}

static int plan(struct rounds *r, struct err *err)
{
    struct discovery *d = r->discovery;
    struct link_voter voter[LINK_VOTERS_MAX] = {0};
    size_t n = d->config.voters_n;
    struct link_bundle *bundles = mem_zalloc(n, sizeof *bundles);
    for (size_t i = 0; i < n; i++) {
        voter[i].node_id = (int32_t)i + 1;
        memcpy(voter[i].address, r->contact[i].peer_address, sizeof voter[i].address);
    }
    int rc = link_bundles_make(voter, n, bundles, err);
    for (size_t i = 0; i < n && rc == 0; i++) {
        bundles[i].await_restore = d->config.await_restore;
        bundles[i].is_standby = d->config.is_standby;
        bundles[i].production = d->config.production;
        if (*r->search->admin_token_file != '\0')
            rc = secret_file_admin_digest(r->search->admin_token_file, &bundles[i], err);
    }
    if (rc != 0) {
        sodium_memzero(bundles, n * sizeof *bundles);
        mem_free(bundles);
        return rc;
    }
    *r->bundle = bundles[0];
    pthread_mutex_lock(&d->lock);
    discovery_set_plan(d, bundles);
    formation_planned(&d->formation, r->report, bundles[0].identity.cluster_id);
    pthread_mutex_unlock(&d->lock);
    return 0;
}

static void set_prepared(struct rounds *r)
{
    pthread_mutex_lock(&r->discovery->lock);
    formation_prepared(&r->discovery->formation, r->bundle->identity.cluster_id);
    pthread_mutex_unlock(&r->discovery->lock);
}

static int prepare(struct rounds *r, struct err *err)
{
    struct slice text = bytes_slice(&r->offer.text);
    int rc = link_bundle_read(text, r->bundle, err);
    if (rc == 0)
        rc = link_identity_check(&r->bundle->identity, err);
    if (rc == 0)
        rc = small_file_store(r->search->dir_fd, PREPARED_FILE, 0600, text, err);
    if (rc == 0)
        set_prepared(r);
    return rc;
}

/* Resumes with the bundle that an earlier process has prepared, if there is one. */
static int resume(struct rounds *r, struct err *err)
{
    struct formation_message stored = {0};
    bool found = false;
    int rc = small_file_load(r->search->dir_fd, PREPARED_FILE, &stored.text, &found, err);
    if (rc == 0 && found && (rc = link_bundle_read(bytes_slice(&stored.text), r->bundle, err)) != 0)
        (void)err_wrap(err, PREPARED_FILE);
    formation_message_free(&stored);
    if (rc == 0 && found) {
        set_prepared(r);
    } else if (rc == 0) {
        pthread_mutex_lock(&r->discovery->lock);
        r->discovery->formation.self.state = FORMATION_EMPTY;
        pthread_mutex_unlock(&r->discovery->lock);
    }
    return rc;
}

/* ---- Joining ---- */

static int relay_join(void *arg, const struct bytes *body, int *status, struct bytes *answer,
                      struct err *err)
{
    struct rounds *r = arg;
    struct formation_message request = {.request = FORMATION_ASK_JOIN, .text = *body}, response;
    int rc = call(r, r->member, &request, &response, err);
    *status = response.status;
    *answer = response.text;
    return rc;
}

static int read_token(const struct formation_message *response, char *out, size_t size,
                      struct err *err)
{
    struct json_doc doc = {0};
    if (response->status / 100 != 2)
        return join_rejected(response->status, bytes_slice(&response->text), err);
    bool parsed = json_parse(&doc, bytes_slice(&response->text), NULL, NULL) == 0 &&
                  json_type(&doc, 0) == JSON_OBJECT;
    uint32_t token = parsed ? json_get(&doc, 0, "token") : JSON_NONE;
    if (token != JSON_NONE) /* base64url is never escaped */
        (void)snprintf(out, size, "%.*s", SLICE_FMT(json_raw(&doc, token)));
    json_free(&doc);
    return token != JSON_NONE ? 0 : err_set(err, ERR_INVALID, "the response has no join token");
}

/* The report is requested again for a current challenge, because the round may have been long. */
static int request_token(struct rounds *r, const char *cluster_id, char *token, size_t size,
                         struct err *err)
{
    struct formation_message request = {.request = FORMATION_ASK_REPORT}, response;
    int rc = call(r, r->member, &request, &response, err);
    formation_message_free(&response);
    if (rc == 0 && strcmp(response.sender.cluster_id, cluster_id) != 0)
        rc = err_set(err, ERR_UNAVAILABLE, "the node has left that cluster");
    request =
        (struct formation_message){.request = FORMATION_ASK_TOKEN, .challenge = response.challenge};
    if (rc == 0)
        rc = call(r, r->member, &request, &response, err);
    if (rc == 0)
        rc = read_token(&response, token, size, err);
    formation_message_free(&response);
    return rc;
}

/* Asks one member, and another one each time. A failure is only a reason to wait. */
static bool join(struct rounds *r, const char *cluster_id)
{
    const struct discovery_config *c = &r->discovery->config;
    struct link_bundle *joined = MEM_NEW(struct link_bundle);
    char token[256] = "";
    size_t members_n = 0;
    for (size_t i = 0; i < c->named_n; i++)
        members_n += r->report[i].state == FORMATION_MEMBER;
    do
        r->member = (r->member + 1) % c->named_n;
    while (r->report[r->member].state != FORMATION_MEMBER ||
           strcmp(r->report[r->member].cluster_id, cluster_id) != 0);
    struct join_target to = {.token = token,
                             .node_id = c->node,
                             .peer_address = c->peer_address,
                             .relay = relay_join,
                             .arg = r};
    bool ok = request_token(r, cluster_id, token, sizeof token, &r->why) == 0 &&
              join_cluster(&to, r->search->incarnation, joined, r->peers, &r->why) == 0;
    if (ok)
        *r->bundle = *joined;
    else
        (void)err_wrap(&r->why, "cluster %s has not admitted this node%s", cluster_id,
                       2 * members_n > c->voters_n
                           ? ""
                           : " (it needs a majority of its voters; if their data is lost, run writ "
                             "recover on a remaining node)");
    sodium_memzero(token, sizeof token);
    sodium_memzero(joined, sizeof *joined);
    mem_free(joined);
    return ok;
}

/* ---- Waiting ---- */

/* The ID of the first other node that has not responded; 0: all have. */
static int32_t first_silent(const struct rounds *r)
{
    const struct discovery_config *c = &r->discovery->config;
    for (size_t i = 0; i < c->named_n; i++)
        if (i + 1 != (size_t)c->node && r->report[i].state == FORMATION_SILENT)
            return (int32_t)i + 1;
    return 0;
}

static void explain(struct rounds *r, const struct formation_decision *d)
{
    size_t i = (size_t)d->node - 1;
    switch (d->obstacle) {
    case FORMATION_NO_RESPONSE:
        (void)err_set(&r->why, ERR_UNAVAILABLE,
                      "a cluster is formed only when all named nodes respond, and node %d does "
                      "not: %s",
                      d->node, r->contact[i].silence.msg);
        break;
    case FORMATION_MISNUMBERED:
        (void)err_set(&r->why, ERR_UNAVAILABLE,
                      "%s is at position %d of cluster-nodes, but runs as node %d",
                      r->discovery->config.named[i].host, d->node, r->report[i].node);
        break;
    case FORMATION_FORBIDDEN:
        if (r->formed.code != 0 && first_silent(r) != 0)
            (void)err_set(&r->why, ERR_UNAVAILABLE, "node %d does not respond, and %s",
                          first_silent(r), r->formed.msg);
        else if (r->formed.code != 0)
            (void)err_set(&r->why, ERR_UNAVAILABLE, "no member of a cluster responds, and %s",
                          r->formed.msg);
        else if (r->discovery->config.refusal.code != 0)
            (void)err_set(&r->why, ERR_UNAVAILABLE, "no member of a cluster responds, and %s",
                          r->discovery->config.refusal.msg);
        else
            (void)err_set(
                &r->why, ERR_UNAVAILABLE,
                "no member of a cluster responds, and the record of an earlier cluster, cluster-id "
                "or form-cluster on node %d forbids a new cluster, or its listeners need no login; "
                "see its log",
                d->node);
        break;
    case FORMATION_OTHER_CLUSTER:
        (void)err_set(&r->why, ERR_UNAVAILABLE,
                      "node %d belongs to cluster %s, but cluster-id is %s", d->node,
                      r->report[i].cluster_id, r->discovery->config.cluster_id);
        break;
    case FORMATION_TWO_CLUSTERS:
        (void)err_set(&r->why, ERR_UNAVAILABLE,
                      "the named nodes belong to different clusters: set cluster-id to choose one");
        break;
    case FORMATION_UNDER_WAY:
    case FORMATION_NO_OBSTACLE:
        (void)err_set(&r->why, ERR_UNAVAILABLE,
                      "all named nodes are empty; waiting for node %d to form the cluster",
                      d->node);
        break;
    }
}

/* A node that refuses to form a cluster waits only while a silent node may be a member of one. */
static bool is_refusal_final(const struct rounds *r, const struct formation_decision *d)
{
    return first_silent(r) == 0 && d->obstacle == FORMATION_FORBIDDEN &&
           r->discovery->config.refusal.code != 0;
}

static void wait_and_log(struct rounds *r, int pauses)
{
    int64_t now_ms = clock_monotonic_ms();
    if (strcmp(r->why.msg, r->logged.msg) != 0 || now_ms - r->logged_ms >= REMIND_MS) {
        log_event(LOG_INFO, "main", "waiting for the cluster", LOG_T("why", r->why.msg));
        r->logged = r->why;
        r->logged_ms = now_ms;
    }
    for (int i = 0; i < pauses && !is_stopped(r); i++)
        clock_pause_ms(PAUSE_MS);
}

static int run_rounds(struct rounds *r, struct err *err)
{
    check_record(r); /* before the node's first report */
    int rc = resume(r, err);
    while (rc == 0) {
        check_record(r);
        collect_reports(r);
        if (is_stopped(r))
            return err_set(err, ERR_UNAVAILABLE, "stopped while waiting for the cluster");
        struct formation_decision d = formation_decide(&r->discovery->formation, r->report);
        switch (d.action) {
        case FORMATION_PLAN:
            rc = plan(r, err);
            break;
        case FORMATION_PREPARE:
            rc = prepare(r, err);
            break;
        case FORMATION_COMMIT:
            log_event(LOG_WARN, "main", "the named nodes have formed a new cluster",
                      LOG_T("cluster_id", r->bundle->identity.cluster_id));
            return 0;
        case FORMATION_JOIN:
            if (join(r, d.cluster_id)) {
                log_event(LOG_INFO, "main", "joined the cluster with the cluster secret",
                          LOG_T("cluster_id", d.cluster_id));
                return 0;
            }
            wait_and_log(r, REJECTED_PAUSES);
            break;
        case FORMATION_WAIT:
            if (is_refusal_final(r, &d))
                return err_set(err, ERR_CONFLICT, "%s", r->discovery->config.refusal.msg);
            explain(r, &d);
            wait_and_log(r, 1);
            break;
        }
    }
    return rc;
}

int discovery_find(struct discovery *d, const struct discovery_search *search,
                   struct link_bundle *bundle, struct cluster_peers *peers, struct err *err)
{
    struct rounds *r = MEM_NEW(struct rounds);
    r->discovery = d;
    r->search = search;
    r->bundle = bundle;
    r->peers = peers;
    memset(peers, 0, sizeof *peers); /* an interrupted join may have left some */
    int rc = run_rounds(r, err);
    formation_message_free(&r->offer);
    mem_free(r);
    return rc;
}

void discovery_entered(struct discovery *d, int dir_fd, const char *cluster_id)
{
    (void)unlinkat(dir_fd, PREPARED_FILE, 0);
    pthread_mutex_lock(&d->lock);
    formation_entered(&d->formation, cluster_id);
    discovery_set_plan(d, NULL);
    pthread_mutex_unlock(&d->lock);
}
