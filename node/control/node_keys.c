/* Sends the requests that keep data directories from opening the cluster: this node's keys
 * (catalogue/access/node_keys.h) if its registration no longer covers them, and on the controller
 * the renewal of the secrets that a former node has. */
#include "control/internal.h"

#include "base/log.h"
#include "base/mem.h"
#include "identity/secret_file.h"

#include <sodium.h>

enum { AGAIN_MS = 500 }; /* after a request has failed */

void keys_make(const struct control *c, const uint8_t admin_sha256[32], struct node_keys *out)
{
    const struct link_identity *id = &c->config.bundle->identity;
    char token[LINK_TOKEN_TEXT_SIZE];
    *out = (struct node_keys){0};
    memcpy(out->link_key, id->link_public, sizeof out->link_key);
    link_identity_key_digest(id, out->tls_sha256);
    memcpy(out->token[0].admin_sha256, admin_sha256, sizeof out->token[0].admin_sha256);
    link_node_token(id, admin_sha256, token);
    crypto_hash_sha256(out->token[0].sha256, (const uint8_t *)token, strlen(token));
    sodium_memzero(token, sizeof token);
}

static bool has_current_token(const struct control *c)
{
    const struct view *v = member_view(c->member);
    const struct node_keys *keys = node_keys_of(view_node_by_id(v, control_self(c)));
    return v->secrets.has_node_keys && node_keys_token_for(keys, v->secrets.token_sha256) != NULL;
}

/* The response comes only when every node accepts the token. */
bool keys_are_recorded(const struct control *c)
{
    return !c->keys_request.is_pending && has_current_token(c);
}

static bool is_first_member(const struct view *v, int32_t node)
{
    for (size_t i = 0; i < v->nodes_n; i++)
        if (!view_node_is_gone(&v->node[i]) && !slice_eq_str(v->node[i].state, "joining"))
            return v->node[i].id == node;
    return false;
}

static bool is_in_setting(const struct control *c, const struct link_bundle *b)
{
    const char *path = c->config.admin_token_file;
    uint8_t secret[sizeof b->secret];
    struct err ignored;
    bool is_same = path && *path && secret_file_admin_token(path, secret, &ignored) == 0 &&
                   sodium_memcmp(secret, b->secret, sizeof secret) == 0;
    sodium_memzero(secret, sizeof secret);
    return is_same;
}

/* The data directories may hold the only copies of the admin token. One node therefore keeps it,
 * unless it has been replaced, or the setting admin-token-file names another copy. */
bool keys_must_keep_admin_token(const struct control *c, const struct link_bundle *b)
{
    const struct view *v = member_view(c->member);
    return b->has_secret &&
           memcmp(b->admin_sha256, v->secrets.token_sha256, sizeof b->admin_sha256) == 0 &&
           is_first_member(v, control_self(c)) && !is_in_setting(c, b);
}

static void on_result(void *arg, struct result *result)
{
    struct own_request *own = arg;
    own->is_pending = false;
    if (result->code != ERR_OK) {
        own->again_ms = thread_boot_ms() + AGAIN_MS;
        log_event(LOG_DEBUG, "main", "a change of keys was not recorded",
                  LOG_T("why", result->message));
    }
    result_free(result);
    mem_free(result);
}

static bool may_send(const struct own_request *own, int64_t now_ms)
{
    return !own->is_pending && now_ms >= own->again_ms;
}

static void send_keys(struct control *c)
{
    const struct view_secrets *s = &member_view(c->member)->secrets;
    struct request *r = request_new(REQUEST_NODE_KEYS);
    struct view_node *n = &r->registration.node;
    struct node_keys keys;
    keys_make(c, s->token_set ? s->token_sha256 : c->config.bundle->admin_sha256, &keys);
    r->principal = SLICE_LIT("node");
    n->id = control_self(c);
    n->keys = arena_copy(&r->arena, slice_of(&keys, sizeof keys));
    memcpy(n->link_key, keys.link_key, sizeof n->link_key);
    c->keys_request.is_pending = true;
    control_own(c, r, on_result, &c->keys_request);
}

static void renew_secrets(struct control *c)
{
    struct request *r = request_new(REQUEST_SECRETS_RENEW);
    r->principal = SLICE_LIT("controller");
    c->secrets_request.is_pending = true;
    control_own(c, r, on_result, &c->secrets_request);
}

void keys_tick(struct control *c, int64_t now_ms)
{
    if (c->stopping || !c->serving || member_controller(c->member) < 0)
        return;
    if (view_allows(member_view(c->member), FEATURE_NODE_KEYS) && !has_current_token(c) &&
        may_send(&c->keys_request, now_ms))
        send_keys(c);
    if (member_clockwork(c->member) && member_view(c->member)->secrets.is_exposed &&
        may_send(&c->secrets_request, now_ms))
        renew_secrets(c);
}
