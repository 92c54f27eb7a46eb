/* What the catalogue knows about a webhook besides its document: its keys, whether its endpoint has
 * disabled it, which node delivers, and whether it may deliver. */
#ifndef CATALOGUE_WEBHOOKS_H
#define CATALOGUE_WEBHOOKS_H

#include "catalogue/view.h"
#include "policy/webhooks/webhook_group.h"

#define META_WEBHOOK "webhook/" /* followed by the name */
#define WEBHOOK_NO_SECRET                                                                          \
    "the webhook was restored and has no secret; run writ webhook secret with --set or --rotate"

enum {
    WEBHOOKS_MAX = 1000,
    WEBHOOK_SECRET_MIN_BYTES = 24, /* the bounds of Standard Webhooks */
    WEBHOOK_SECRET_MAX_BYTES = 64,
    WEBHOOK_SECRET_BYTES = 32, /* of a generated one */
    WEBHOOK_SEED_BYTES = 32,
    WEBHOOK_KEEP_MAX_DAYS = 30,
    WEBHOOK_OLDER_KEYS_MAX = 8,
    WEBHOOK_HEADERS_MAX_BYTES = 8192,
    WEBHOOK_START_OFFSETS_MAX = 65536, /* that one change stores */
};

struct webhook_keys {
    uint8_t secret[WEBHOOK_SECRET_MAX_BYTES]; /* for HMAC */
    uint8_t secret_n;
    uint8_t seed[WEBHOOK_SEED_BYTES]; /* for Ed25519; independent of the secret */
};

struct webhook_older_keys {
    struct webhook_keys keys;
    int64_t until_ms;
};

/* Where a webhook with `start: latest` begins. */
struct webhook_start {
    int64_t time_ms; /* applies where the offset is unknown; 0: no start is stored */
    struct topic_id topic;
    struct slice offsets; /* 8 bytes for each partition that existed; -1: unknown */
    bool is_topic_new;    /* it was created together with the webhook */
};

struct view_webhook {
    struct slice name;
    uint64_t rev;
    struct webhook_keys keys, old_keys;
    int64_t old_until_ms;      /* the old keys sign too until then */
    uint64_t disabled_version; /* the stamp of the document that got 410; 0: none */
    struct webhook_older_keys older[WEBHOOK_OLDER_KEYS_MAX]; /* of earlier rotations */
    size_t older_n;
    bool is_paused;
    struct slice paused_by, pause_reason; /* may be empty */
    int64_t resumed_ms;                   /* grows with each resume; 0: there was none */
    struct slice headers;                 /* secret lines for each request, which end with CRLF */
    struct webhook_start start;
    int64_t held_until_ms; /* the end of a long Retry-After; 0: there was none */
    uint64_t held_version; /* the stamp of the document that got it */
};

const struct view_webhook *view_webhook_by_name(const struct view *v, struct slice name);
bool view_webhook_is_disabled(const struct view *v, const struct view_document *d);
/* The time before which the endpoint has asked for no requests, or 0. */
int64_t view_webhook_held_until_ms(const struct view *v, const struct view_document *d);
/* The node that delivers; -1 if all are fenced. Only the webhooks of a node that leaves move. */
int32_t view_webhook_node(const struct view *v, struct slice name);
/* By the Grants to "team:NAME" and "*", or as the topic's owner. */
bool view_team_may_read(const struct view *v, struct slice team, struct slice topic);
/* The same under other rules, and if `owner` owned the topic. */
bool view_team_would_read(const struct view *v, const struct access_rules *rules,
                          struct slice owner, struct slice team, struct slice topic);
/* Does the filter test something that a mask hides? `mask` is that of the contract. */
struct view_mask;
bool webhook_filter_is_masked(const struct webhook *w, const struct contract *k,
                              const struct view_mask *mask);
/* 0 if the webhook may deliver; otherwise the error says why not. */
int view_webhook_check(const struct view *v, const struct webhook *w, struct err *err);

/* The offset may lie outside the log. -1: it is unknown. */
int64_t webhook_start_offset(const struct webhook_start *s, const struct view_topic *t,
                             int32_t partition);

/* A restored webhook has no state (NULL), or only a pause and headers, until it gets a secret. */
static inline bool webhook_has_secret(const struct view_webhook *w)
{
    return w != NULL && w->keys.secret_n > 0;
}

/* Its own delays apply only if the topic can have dead letters. Both may be NULL. */
static inline bool webhook_has_retry(const struct webhook *w, const struct contract *k)
{
    return w != NULL && w->retry.n > 0 && k != NULL && ladder_topic_ok(k->name);
}

/* Is it defined what becomes of a record that keeps failing? The contract may be NULL. */
static inline bool webhook_attempts_are_limited(const struct webhook *w, const struct contract *k)
{
    return k != NULL && (webhook_has_retry(w, k) || k->retry.n > 0 ||
                         k->queue.dead_letters != DEAD_LETTERS_UNSET);
}

/* ---- For the catalogue and its decisions ---- */

/* The content of the webhook's row. */
struct slice webhook_state_encode(const struct view_webhook *w, enum view_level level,
                                  struct arena *a);

#endif
