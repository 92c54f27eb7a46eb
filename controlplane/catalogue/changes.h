/* Changes that wait for approval. Each is an admin API request that is kept until another person
 * approves or rejects it, or until it expires. */
#ifndef CATALOGUE_CHANGES_H
#define CATALOGUE_CHANGES_H

#include "base/slice.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes;
struct caller;
struct view;
struct view_token;

enum { CHANGE_DIGEST_CHARS = 32 };
#define CHANGE_ACCESS_REQUEST "access.request" /* the action of such a change */
#define CHANGE_ADMINISTRATOR  "administrator"  /* view_change.needs_administrator */

/* Since release 0.8.0, the needs include this in place of a digest. */
#define CHANGE_RULES_MARK "00000000000000000000000000000008"
_Static_assert(sizeof CHANGE_RULES_MARK == CHANGE_DIGEST_CHARS + 1, "it has the size of a digest");

struct view_change {
    int32_t id;
    struct slice principal; /* the requester */
    struct slice team;      /* must approve; empty: anyone else with permission */
    struct slice summary;   /* what it would do, one item per line */
    struct slice call;      /* as encoded by api_call_encode */
    int64_t created_ms, expires_ms;
    uint64_t rev;
    /* The terms, which are lines after the action in the cell CHANGE_KIND. Changes of release
     * 0.2.0 have none. */
    bool has_terms;
    bool requests_access;
    struct slice credential; /* the credential used to request it */
    struct slice teams;      /* after the action: all that must still approve, each after a space */
    /* Since release 0.7.0, these follow `teams`, each after a tab. */
    bool needs_administrator;
    struct slice approved_teams; /* like `teams` */
    struct slice own_team;       /* for which the requester has asked; may be empty */
    struct slice effects, needs; /* hex digests of its effects and needed approvals */
    struct slice changes;        /* JSON array, as in a plan */
    struct slice
        access; /* JSON object with a plan's members "access" and "access_omitted"; or empty */
};

/* Was it requested under the defaults and guards of a release before 0.8.0? */
static inline bool view_change_is_of_earlier_release(const struct view_change *c)
{
    for (size_t at = 0; at + CHANGE_DIGEST_CHARS <= c->needs.n; at += CHANGE_DIGEST_CHARS)
        if (memcmp(c->needs.p + at, CHANGE_RULES_MARK, CHANGE_DIGEST_CHARS) == 0)
            return false;
    return true;
}

size_t view_changes_n(const struct view *v);
const struct view_change *view_change_at(const struct view *v, size_t i); /* ordered by ID */
const struct view_change *view_change_by_id(const struct view *v, int32_t id);
size_t view_access_requests_n(const struct view *v);
/* Access requests have a limit of their own, so that they leave room for other changes. */
bool view_changes_are_full(const struct view *v, bool requests_access);
/* Is the principal a member of a team that must approve, or has approved? */
bool view_change_asks(const struct view *v, const struct view_change *c, struct slice principal);

/* What is remembered of a change that is no longer pending. */
struct ended_change {
    struct view_change was; /* only its ID, requester, credential, teams and first summary line */
    struct slice outcome;   /* such as "alice refused it" */
    struct slice reason;    /* of the refusal or the last approval; may be empty */
    int64_t ended_ms;
};
/* A change takes the place of an earlier one whose ID is the same modulo ENDED_CHANGES_MAX. */
enum { ENDED_CHANGES_MAX = 1000 };
/* The i-th, the latest first; NULL if there are no more. */
const struct ended_change *view_ended_change_at(const struct view *v, size_t i);
/* The content of its row of `meta`, whose number is the ID. */
void ended_change_write(const struct ended_change *e, struct bytes *out);

void change_write_credential(const struct view *v, const struct caller *c, struct bytes *out);
bool view_change_is_by_password(const struct view_change *c);
/* For a change requested with a token of this name: was it this same token? */
bool view_change_is_by_token(const struct view_change *c, const struct view_token *t);
/* For a change requested with the admin token: is that token still accepted? */
bool view_change_admin_token_is_good(const struct view *v, const struct view_change *c,
                                     int64_t now_ms);

/* The approval attached to the request that carries out an approved change. */
struct consent {
    int32_t change;         /* 0: the request is not from a pending change */
    struct slice principal; /* the approver */
    bool may_all;           /* the approver is an administrator */
    bool root;
    struct slice token;         /* the approver's named token; empty: none */
    struct slice issuer_groups; /* the approver's, as digests */
    struct slice reason;        /* the approver's; may be empty */
};

#endif
