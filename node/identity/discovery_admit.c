/* Admits an empty node on a member, by way of the local admin API. All calls block. */
#include "identity/discovery_state.h"

#include "address/address.h"
#include "apiclient/client.h"
#include "base/mem.h"
#include "formation/admission.h"
#include "identity/join.h"
#include "identity/secret_file.h"

#include <sodium.h>
#include <stdio.h>

enum { API_TIMEOUT_MS = 15000, TOPIC_LOOKUPS_MAX = 8 };

/* A response of the admin API. */
struct listing {
    struct bytes text;
    struct json_doc doc;
};

struct admission {
    struct discovery *discovery;
    const struct formation_message *request;
    struct formation_message *response;
    struct client_target local;
    struct listing nodes, damage, partitions;
    struct slice topic; /* of `partitions`; borrowed from `damage` */
    unsigned lookups;
};

static bool is_stopping(void *arg)
{
    struct discovery *d = arg;
    return atomic_load(&d->stopping);
}

static void reject(struct admission *a, int status, const char *why)
{
    struct json_writer w;
    a->response->status = status;
    bytes_clear(&a->response->text);
    json_writer_init(&w, &a->response->text);
    json_begin_object(&w);
    json_member_cstr(&w, "detail", why);
    json_end_object(&w);
}

static void post(struct admission *a, const char *path, const struct bytes *body)
{
    struct formation_message *response = a->response;
    struct err err;
    if (client_call(&a->local, "POST", path, body, &response->status, &response->text, &err) != 0)
        reject(a, 503, err.msg);
}

static void listing_free(struct listing *l)
{
    json_free(&l->doc);
    bytes_free(&l->text);
    *l = (struct listing){0};
}

/* On failure, *out is empty. */
static int get(struct admission *a, const char *path, struct listing *out, struct err *err)
{
    int status = 0;
    listing_free(out);
    int rc = client_call(&a->local, "GET", path, NULL, &status, &out->text, err);
    if (rc == 0 && status != 200)
        rc = join_rejected(status, bytes_slice(&out->text), err);
    if (rc == 0)
        rc = json_parse(&out->doc, bytes_slice(&out->text), NULL, err);
    if (rc != 0)
        listing_free(out);
    return rc;
}

/* ---- Is the sender the named process? ---- */

/* A member's list lacks the nodes that were appended after its start. Such a node is expected on
 * the host that the cluster knows for it. Returns false for a new one, which takes nobody's ID. */
static bool find_name(const struct admission *a, struct discovery_address *out)
{
    const struct discovery_config *c = &a->discovery->config;
    const struct json_doc *nodes = &a->nodes.doc;
    int32_t node = a->request->sender.node;
    char address[sizeof a->request->peer_address];
    if ((size_t)node <= c->named_n) {
        *out = c->named[node - 1];
        return true;
    }
    uint32_t peer = json_get(nodes, admission_find_node(nodes, node), "peer");
    if (json_type(nodes, peer) != JSON_STRING)
        return false;
    (void)snprintf(address, sizeof address, "%.*s", SLICE_FMT(json_raw(nodes, peer)));
    bool found = address_split(address, out->host, &out->port);
    out->port = a->request->port != 0 ? a->request->port : discovery_own_port(a->discovery);
    return found;
}

static int check_name(struct admission *a, struct err *err)
{
    struct discovery_address name;
    struct formation_message request = {.request = FORMATION_ASK_REPORT}, named;
    if (!find_name(a, &name))
        return 0;
    const struct discovery_callee callee = {&name, is_stopping, a->discovery};
    int rc = discovery_call(a->discovery, &callee, &request, &named, err);
    if (rc == 0 && !admission_is_named(&a->request->sender, &named.sender))
        rc = err_set(err, ERR_CONFLICT, "another process responds there");
    formation_message_free(&named);
    return rc == 0 ? 0
                   : err_wrap(err, "only the process that responds at %s:%d may become node %d",
                              name.host, name.port, a->request->sender.node);
}

/* ---- Does a damaged replica need the old data directory? ---- */

static bool has_replica(void *arg, struct slice topic, int64_t partition, int32_t node)
{
    struct admission *a = arg;
    const struct json_doc *doc = &a->partitions.doc;
    char path[400];
    struct err err;
    if (!slice_eq(topic, a->topic)) {
        (void)snprintf(path, sizeof path, "/v1/topics/%.*s/partitions", SLICE_FMT(topic));
        if (a->lookups++ == TOPIC_LOOKUPS_MAX || get(a, path, &a->partitions, &err) != 0)
            return true;
        a->topic = topic;
    }
    (void)snprintf(path, sizeof path, "/items/%lld/replicas", (long long)partition);
    uint32_t list = json_at(doc, 0, slice_str(path));
    if (json_type(doc, list) != JSON_ARRAY)
        return true;
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        int64_t id = 0;
        if (json_int64(doc, i, &id) && id == node)
            return true;
    }
    return false;
}

static int check_damage(struct admission *a, struct err *err)
{
    const struct json_doc *nodes = &a->nodes.doc;
    const struct admission_facts facts = {nodes, &a->damage.doc, has_replica, a};
    int32_t node = a->request->sender.node;
    uint32_t state = json_get(nodes, admission_find_node(nodes, node), "state");
    if (state == JSON_NONE || json_string_is(nodes, state, SLICE_LIT("joining")))
        return 0; /* no data directory with records can return */
    int rc = get(a, "/v1/damage", &a->damage, err);
    return rc != 0 ? rc : admission_check_damage(&facts, node, err);
}

/* ---- The token ---- */

/* Whether an operator has created a token for the node, and so declared its data lost. The token
 * that supersedes it is not automatic either, so an interrupted join can be repeated. */
static bool has_operator_token(struct admission *a)
{
    struct listing tokens = {0};
    const struct json_doc *doc = &tokens.doc;
    struct err err;
    bool found = false;
    uint32_t items =
        get(a, "/v1/join-tokens", &tokens, &err) == 0 ? json_get(doc, 0, "items") : JSON_NONE;
    uint32_t i = items != JSON_NONE ? json_first(doc, items) : JSON_NONE;
    for (; i != JSON_NONE && !found; i = json_sibling(doc, items, i)) {
        int64_t id = 0;
        found = json_int64(doc, json_get(doc, i, "node"), &id) && id == a->request->sender.node &&
                json_type(doc, json_get(doc, i, "automatic")) != JSON_TRUE;
    }
    listing_free(&tokens);
    return found;
}

/* Does what an operator would: replaces the node, or adds it if the cluster does not know it. The
 * controller rejects both while a node with that ID is running or holds a last copy. */
static void request_token(struct admission *a, bool is_automatic)
{
    struct bytes body = {0};
    char path[64];
    int32_t node = a->request->sender.node;
    (void)snprintf(a->local.reason, sizeof a->local.reason,
                   "node %d has an empty data directory and the cluster secret", node);
    (void)snprintf(path, sizeof path, "/v1/nodes/%d/replace", node);
    bytes_add_str(&body, is_automatic ? "{\"automatic\":true}" : "{}");
    post(a, path, &body);
    if (a->response->status == 404) {
        bytes_clear(&body);
        bytes_printf(&body, "{%s\"node\":%d}", is_automatic ? "\"automatic\":true," : "", node);
        post(a, "/v1/join-tokens", &body);
    }
    bytes_free(&body);
}

static void create_token(struct admission *a)
{
    struct err err;
    char path[4200];
    (void)snprintf(path, sizeof path, "%s/token", a->discovery->config.data);
    int rc = secret_file_line(path, a->local.token, sizeof a->local.token, &err);
    if (rc == 0)
        rc = get(a, "/v1/nodes", &a->nodes, &err);
    if (rc == 0)
        rc = check_name(a, &err);
    bool is_automatic = rc == 0 && !has_operator_token(a);
    if (is_automatic)
        rc = check_damage(a, &err);
    if (rc == 0)
        request_token(a, is_automatic);
    else
        reject(a, rc == ERR_CONFLICT ? 409 : 503, err.msg);
}

void discovery_admit(struct discovery *d, const struct formation_message *request,
                     struct formation_message *response)
{
    struct admission *a = MEM_NEW(struct admission);
    *a = (struct admission){.discovery = d,
                            .request = request,
                            .response = response,
                            .local = {.host = "localhost",
                                      .port = "0",
                                      .answer_timeout_ms = API_TIMEOUT_MS,
                                      .stopped = is_stopping,
                                      .arg = d}};
    if (!client_target_use_socket(&a->local, d->config.data))
        reject(a, 503, "the member is starting or stopping");
    else if (request->request == FORMATION_ASK_TOKEN)
        create_token(a);
    else
        post(a, "/v1/join", &request->text);
    listing_free(&a->nodes);
    listing_free(&a->damage);
    listing_free(&a->partitions);
    sodium_memzero(a, sizeof *a);
    mem_free(a);
}
