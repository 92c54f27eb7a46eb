/* How long the credential with which a caller has authenticated remains valid. */
#include "catalogue/access/node_keys.h"
#include "catalogue/access/sessions.h"
#include "catalogue/access/tokens.h"
#include "catalogue/access/users.h"
#include "catalogue/development.h"
#include "catalogue/view.h"
#include "policy/access/caller.h"

static bool has_digest(const struct caller *c, const uint8_t sha256[VIEW_TOKEN_DIGEST_BYTES])
{
    return memcmp(c->credential.sha256, sha256, VIEW_TOKEN_DIGEST_BYTES) == 0;
}

static bool admin_token_is_current(const struct view *v, const struct caller *c)
{
    return !v->secrets.token_set || has_digest(c, v->secrets.token_sha256);
}

/* A new token with the same name is a different credential. */
static const struct view_token *named_token(const struct view *v, const struct caller *c)
{
    const struct view_token *t = view_token_by_name(v, slice_str(c->token));
    return t && !view_token_is_revoked(t) && has_digest(c, t->sha256) ? t : NULL;
}

static bool password_is_current(const struct view *v, const struct caller *c)
{
    const struct view_credential *k =
        view_login_credential(v, caller_principal(c), (enum scram_hash)c->credential.hash);
    return k && k->rev == c->credential.rev;
}

const char *view_caller_revoked(const struct view *v, const struct caller *c)
{
    if (c->credential.session && view_session_has_ended(v, c->credential.session))
        return "the session has ended";
    switch (c->via) {
    case CALLER_TOKEN:
        if (c->credential.rev != 0 && !view_has_token_holder(v, c->credential.rev))
            return "the token's node was removed or replaced";
        return admin_token_is_current(v, c) || has_digest(c, v->secrets.token_before_sha256)
                   ? NULL
                   : "the admin token was replaced";
    case CALLER_NAMED_TOKEN:
        return named_token(v, c) ? NULL : "the token was revoked";
    case CALLER_SCRAM_SHA_256:
    case CALLER_SCRAM_SHA_512:
    case CALLER_PLAIN:
        return password_is_current(v, c)
                   ? NULL
                   : "the user's password has changed, or the user was removed";
    case CALLER_LISTENER:
    case CALLER_SOCKET:
    case CALLER_OAUTH:
    case CALLER_CERTIFICATE:
    case CALLER_NODE:
        break;
    }
    return NULL;
}

static int64_t token_expires_ms(const struct view *v, const struct caller *c)
{
    if (c->via == CALLER_TOKEN && !admin_token_is_current(v, c))
        return v->secrets.token_before_until_ms > 0 ? v->secrets.token_before_until_ms : 1;
    const struct view_token *t = c->via == CALLER_NAMED_TOKEN ? named_token(v, c) : NULL;
    return t ? t->expires_ms : 0;
}

int64_t view_caller_expires_ms(const struct view *v, const struct caller *c)
{
    int64_t token_ms = token_expires_ms(v, c), own_ms = c->credential.expires_ms;
    return token_ms && (!own_ms || token_ms < own_ms) ? token_ms : own_ms;
}
