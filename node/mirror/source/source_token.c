#include "mirror/source/source_token.h"

#include "base/codec.h"
#include "mirror/source/bearer.h"

void source_token_open(struct source_token *t, struct gateway *g, struct slice link,
                       const struct link_source *settings, struct slice secret,
                       struct sasl_credential *credential, struct arena *a)
{
    struct bytes extensions = {0};
    for (size_t i = 0; i < settings->login.extension_names.n; i++)
        bytes_printf(&extensions, "%.*s=%.*s\1", SLICE_FMT(settings->login.extension_names.item[i]),
                     SLICE_FMT(settings->login.extension_values.item[i]));
    credential->extensions = arena_copy(a, bytes_slice(&extensions));
    bytes_free(&extensions);
    credential->password = SLICE_NULL;
    t->of_node = node_token_find(g, link, settings, &t->mismatch);
    if (t->of_node || secret.n == 0)
        return;
    struct bearer given = bearer_parse(secret, gateway_time_ms(g), a);
    credential->password = given.token;
    t->expires_ms = given.expires_ms;
    t->is_malformed = given.token.n == 0;
}

void source_token_close(struct source_token *t)
{
    bytes_free(&t->copy);
}

bool source_token_is_missing(const struct source_token *t, const struct sasl_credential *credential,
                             bool tries_without, struct mirror_problem *problem)
{
    if (t->of_node || credential->password.n > 0)
        return false;
    if (t->is_malformed)
        mirror_problem_set(problem, "link.login",
                           "the link's secret is neither a token nor JSON with an access_token");
    else if (t->mismatch)
        mirror_problem_set(problem, "link.login",
                           "the node's setting link-token does not allow its token to go to this "
                           "source: %s",
                           t->mismatch);
    else
        mirror_problem_set(problem, "link.no-secret",
                           "the link lacks a token; set it with `writ link secret`, or give every "
                           "node the setting link-token");
    return t->is_malformed || t->mismatch || !tries_without;
}

struct node_token_value source_token_take(struct source_token *t,
                                          struct sasl_credential *credential)
{
    if (!t->of_node)
        return (struct node_token_value){.state = NODE_TOKEN_READY};
    struct node_token_value v = node_token_get(t->of_node);
    t->pending = v.state == NODE_TOKEN_PENDING ? v.why : NULL;
    if (v.state == NODE_TOKEN_READY) {
        bytes_clear(&t->copy);
        bytes_add_slice(&t->copy, v.token);
        credential->password = bytes_slice(&t->copy);
    }
    return v;
}

void source_token_note_rejected(const struct source_token *t, uint64_t version, int64_t time_ms,
                                struct mirror_problem *problem)
{
    const struct mirror_problem failure = *problem;
    if (t->of_node) {
        node_token_note_rejected(t->of_node, version);
        mirror_problem_set(problem, failure.code, "%s; check the node's setting link-token",
                           failure.detail);
    } else if (t->expires_ms > 0 && t->expires_ms <= time_ms) {
        mirror_problem_set(problem, failure.code,
                           "%s; the token expired at %s: set a new one with `writ link secret`, or "
                           "let the nodes renew it with the setting link-token",
                           failure.detail, TIME_TEXT(t->expires_ms));
    } else {
        mirror_problem_set(problem, failure.code, "%s; check source.login and the link's secret",
                           failure.detail);
    }
}
