/* Named tokens of the admin API: what views have of them. Part of view.h for whoever needs it. The
 * tokens themselves are kept nowhere, only their digests. */
#ifndef CATALOGUE_TOKENS_H
#define CATALOGUE_TOKENS_H

#include "policy/access.h"

enum { VIEW_TOKEN_DIGEST_BYTES = 32 };

struct view;

struct view_token {
    struct slice name;
    uint8_t sha256[VIEW_TOKEN_DIGEST_BYTES];
    struct slice principal;         /* for whom it stands */
    struct access_bounds bounds;    /* no role: it was revoked, at expires_ms */
    int64_t created_ms, expires_ms; /* expires_ms 0: never */
    struct slice created_by;
};

const struct view_token *view_token_by_name(const struct view *v, struct slice name);
/* Whose secret has this digest. Also one that has expired, or was revoked: these are known until
 * their name or their place is needed. */
const struct view_token *view_token_by_digest(const struct view *v,
                                              const uint8_t sha256[VIEW_TOKEN_DIGEST_BYTES]);
bool view_token_is_good(const struct view_token *t, int64_t now_ms); /* it opens something */

static inline bool view_token_is_revoked(const struct view_token *t)
{
    return t->bounds.role == ACCESS_ROLE_NONE;
}

/* For connections and streams, which authenticate once: the reason why the caller's credential is
 * no longer valid in this view, as static text, or NULL if it is valid. Ask for each new view.
 * Certificates are revoked where TLS ends (tlsproxy/trust.h). */
struct caller;
const char *view_caller_revoked(const struct view *v, const struct caller *c);
/* The Unix time from which a credential that is not revoked has expired; 0: never. */
int64_t view_caller_expires_ms(const struct view *v, const struct caller *c);

/* A pull request's job, say: somebody else applies what it plans, so whose documents they are is no
 * matter. */
static inline bool view_token_only_looks(const struct view_token *t)
{
    return t->bounds.role == ACCESS_ROLE_VIEWER || t->bounds.role == ACCESS_ROLE_AUDITOR;
}

/* Tokens with which nodes may join now, as JSON: an array. */
struct bytes;
struct catalogue;
void catalogue_join_tokens(struct catalogue *c, int64_t now_ms, struct bytes *out);

/* What REQUEST_TOKEN_ADD has in request.config: */
#define TOKEN_SET_PRINCIPAL "principal"
#define TOKEN_SET_ROLE      "role"
#define TOKEN_SET_TOPICS    "topics" /* patterns (access_pattern_fits), one a line; "": all */

#endif
