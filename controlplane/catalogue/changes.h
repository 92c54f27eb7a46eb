/* Changes that wait for somebody's consent: a call of the admin API, kept until another person
 * agrees to it, refuses it, or its time is over. */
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

struct view_change {
    int32_t id;
    struct slice principal; /* who asked */
    struct slice team;      /* whose consent it needs; empty: of anybody else who may do it */
    struct slice summary;   /* what it would do, one thing a line */
    struct slice call;      /* as api_call_encode has it */
    int64_t created_ms, expires_ms;
    uint64_t rev;
    /* The terms, which are lines after the action in the cell CHANGE_KIND. Release 0.2.0 keeps that
     * cell without reading it, and its own changes have no terms. */
    bool has_terms;
    struct slice credential;     /* with which it was requested */
    struct slice effects, needs; /* digests in hex, of what it changes and what needs approval */
    struct slice changes;        /* JSON array, as in a plan */
};

size_t view_changes_n(const struct view *v);
const struct view_change *view_change_at(const struct view *v, size_t i); /* by id */
const struct view_change *view_change_by_id(const struct view *v, int32_t id);

void change_write_credential(const struct view *v, const struct caller *c, struct bytes *out);
bool view_change_is_by_password(const struct view_change *c);
/* Of a change that was requested with a token of this name: was it this very token? */
bool view_change_is_by_token(const struct view_change *c, const struct view_token *t);
/* Of one that was requested with the admin token: is that token still accepted? */
bool view_change_admin_token_is_good(const struct view *v, const struct view_change *c,
                                     int64_t now_ms);

/* Who agrees, in the request that an accepted change is. */
struct consent {
    int32_t change;         /* 0: the request is nobody's change yet */
    struct slice principal; /* who agrees */
    bool may_all;           /* an administrator */
    bool root;
    struct slice token; /* the name of its named token; empty: it uses none */
};

#endif
