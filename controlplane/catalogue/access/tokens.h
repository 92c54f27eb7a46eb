/* Named tokens of the admin API, as views hold them. An extension of view.h for the code that
 * needs it. Only digests are stored, never the tokens themselves. */
#ifndef CATALOGUE_TOKENS_H
#define CATALOGUE_TOKENS_H

#include "policy/access/access.h"

enum { VIEW_TOKEN_DIGEST_BYTES = 32 };

struct view;

struct view_token {
    struct slice name;
    uint8_t sha256[VIEW_TOKEN_DIGEST_BYTES];
    struct slice principal;         /* the principal that it acts as */
    struct access_bounds bounds;    /* no role: revoked at expires_ms */
    int64_t created_ms, expires_ms; /* expires_ms 0: never */
    struct slice created_by;
    uint64_t rev;
};

/* Splits the stored form of a token's topics, one on each line, and returns their number. `out`
 * must have room for all of them, and borrows from the text. */
size_t token_topics_split(struct slice text, struct slice *out);

const struct view_token *view_token_by_name(const struct view *v, struct slice name);
/* Finds the token whose secret has this digest. Expired and revoked tokens are found too: they
 * are kept until their name or their slot is needed. */
const struct view_token *view_token_by_digest(const struct view *v,
                                              const uint8_t sha256[VIEW_TOKEN_DIGEST_BYTES]);
bool view_token_is_good(const struct view_token *t, int64_t now_ms); /* not revoked or expired */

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

/* Is the token read-only, like that of a pull request's job? Another caller applies what it
 * plans, so the ownership of the documents does not matter. */
static inline bool view_token_only_looks(const struct view_token *t)
{
    return t->bounds.role == ACCESS_ROLE_VIEWER || t->bounds.role == ACCESS_ROLE_AUDITOR;
}

/* Writes the currently valid join tokens as a JSON array. */
struct bytes;
struct catalogue;
void catalogue_join_tokens(struct catalogue *c, int64_t now_ms, struct bytes *out);

/* The keys of request_token.config: */
#define TOKEN_SET_PRINCIPAL "principal"
#define TOKEN_SET_ROLE      "role"
#define TOKEN_SET_TOPICS    "topics" /* access_pattern_fits patterns, one per line; "": all */

#endif
