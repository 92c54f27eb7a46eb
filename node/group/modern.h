/* Groups of the new protocol (KIP-848), "modern" in Kafka's code: the coordinator computes a target
 * for each member, and each member gets there by its own heartbeats while the others go on reading.
 *
 * Such a group is a struct group like any other, with the same rows of members, sessions and
 * offsets; group.modern and member.modern hold the rest. Its generation is the group epoch, its
 * state Stable or Empty. The files are layers, as in internal.h. */
#ifndef GROUP_MODERN_H
#define GROUP_MODERN_H

#include "group/internal.h"
#include "group/pattern.h"

/* Stands as the protocol in the group's own record, which then has no members: each has its own. */
#define MODERN_PROTOCOL "kip-848"

enum assignor { ASSIGNOR_ANY, ASSIGNOR_UNIFORM, ASSIGNOR_RANGE, ASSIGNORS };

/* One partition. It has one owner because there is one field for it. */
struct slot {
    struct member *owner;  /* from the moment it is given until it is given back */
    struct member *target; /* who is to have it */
    int32_t since;         /* the owner's epoch when it was given */
    bool revoking;         /* the owner is to give it back */
    bool claimed;          /* the owner's client has named it the last time that it told */
};

/* A topic that a member wants, or still has a part of. One that was deleted and made again is
 * another one. */
struct modern_topic {
    uint8_t id[16];
    struct slice name; /* owned */
    int32_t partitions_n;
    struct slot *slot; /* owned */
    int32_t slots_n;
    size_t wanted_n, held_n; /* subscriptions; slots with an owner */
    struct wanting *wanting; /* scratch of the assignor */
    struct modern_topic *next;
};

struct part {
    struct modern_topic *topic;
    int32_t partition;
};
struct parts {
    struct part *at; /* owned; those of one topic stand together, in order */
    size_t n, cap;
};

/* What a member wants. Slices are borrowed. */
struct wish {
    struct slice *name;
    size_t names_n;
    struct slice regex;     /* empty: none */
    struct slice principal; /* with whose rights it is matched */
};

/* One for all members of a group that have the same wish. */
struct subscription {
    struct slice key; /* owned */
    struct wish wish; /* owns its array; the texts are in the key */
    size_t members_n;
    struct modern_topic **topic; /* owned; those that exist, by id */
    size_t topics_n;
    uint64_t bytes;
    /* With a pattern. Lists of names have a byte of length before each. */
    struct pattern *pattern; /* owned */
    struct bytes matched;
    bool scanned;          /* matched is what a whole scan has found */
    bool scans;            /* one is under way */
    struct bytes found;    /* by that one */
    struct bytes passed;   /* the last name that it has looked at */
    uint64_t scan_version; /* of the topics when the last one began */
    int64_t scan_ms;
    /* Scratch of the assignor. */
    struct deadlines lightest;
    const struct modern_topic *wants;
};

struct modern_member {
    struct member *member;
    struct subscription *subscription;
    struct slice rack; /* owned */
    enum assignor assignor;
    int32_t epoch;
    int32_t known_epoch; /* the last that its client has named: answers since may be lost */
    bool away;           /* static, and its client has closed */
    struct parts held, target;
    size_t revoking_n, unclaimed_n; /* of held */
    bool fits;                      /* it has its target and nothing else */
    bool untold;                    /* its client may believe something else than what it holds */
    bool syncs;                     /* classic: it has joined and not asked for its part yet */
    bool heir;                      /* next to get what another one leaves: it comes often */
    int64_t due_ms;                 /* when its next heartbeat is expected */
    struct deadline overdue; /* in shard.overdue: to give back; classic: to join, or to sync */
    uint64_t seq;            /* of its last record; 0: that was read from the log */
    uint32_t record_bytes;
    struct modern_member *older, *newer; /* by seq */
    struct share *share;                 /* scratch of the assignor */
};

struct modern {
    int32_t assigned_epoch; /* the group epoch for which the targets were computed */
    int64_t changed_ms;     /* when the group epoch rose */
    int64_t assign_from_ms; /* a large group's targets are not computed anew for each who comes */
    uint64_t topics_version;
    int64_t topics_from_ms; /* nor are many names looked up anew for each change of the cluster */
    bool topics_known;      /* all subscriptions have their topics as of that version */
    struct modern_topic *first; /* owned */
    struct map by_id, by_name;
    struct map subscriptions; /* by key */
    size_t votes[ASSIGNORS];
    size_t classic_n;   /* members that speak the classic protocol */
    size_t unscanned_n; /* subscriptions whose pattern was never matched with all topics */
    struct modern_member *oldest, *newest;
    uint64_t record_bytes; /* of its members */
};

static inline struct slot *slot_of(struct part p)
{
    return &p.topic->slot[p.partition];
}

static inline bool member_is_classic(const struct member *m)
{
    return m->protocols_n > 0;
}

/* Is it an epoch that the member's client can be in? */
static inline bool modern_knows_epoch(const struct modern_member *mm, int32_t epoch)
{
    return !mm->away && (epoch == mm->epoch || (epoch >= mm->known_epoch && epoch < mm->epoch));
}

/* ---- subscription.c: what members want, and the topics that this comes to ---- */
/* The group's row of a topic, with slots for so many partitions; NULL: no memory. What somebody
 * holds already (`held`) may take more than the limit. */
struct modern_topic *modern_topic_of(struct group *g, const struct group_topic *t, bool held);
void modern_topics_sweep(struct group *g); /* rows that nobody wants or holds */
/* The subscription with one member more; the wish's names get sorted. Else Kafka's error, with a
 * text in the shard's arena. `held`: as above. */
int16_t subscription_take(struct group *g, struct wish *wish, bool held, struct subscription **out,
                          const char **why);
void subscription_drop(struct group *g, struct subscription *sub);
/* Until its first scan has ended, the topics of these parts count as matched. */
void subscription_presume(struct group *g, struct subscription *sub, const struct parts *held);
/* Looks whether topics have come, gone or grown; for the pattern of `sub` (may be NULL) a bounded
 * step, with the rights of who calls. True: somebody wants other partitions than before. */
bool subscriptions_refresh(struct group *g, struct subscription *sub,
                           const struct group_call *call);

/* ---- ownership.c: the rows of such a group and its members; who holds what ---- */
void modern_begin(struct group *g); /* its members, if any, get their rows by modern_member_begin */
void modern_end(struct group *g);   /* the group is classic again; nothing is written */
struct modern_member *modern_member_begin(struct member *m, struct subscription *sub);
void modern_member_end(struct member *m); /* what it held is free */
/* A client has joined in its place: with these protocols a classic one, with none one of the new.
 */
void modern_member_renew(struct member *m, const struct member_about *about,
                         const struct wire_join_group_request_protocol *p, int32_t n);
void modern_member_prefer(struct member *m, enum assignor assignor);
bool modern_member_rack(struct member *m, struct slice rack); /* true: it is another one */
/* Its last record has this number and size now. */
void modern_member_written(struct modern_member *mm, uint64_t seq, size_t record_bytes);
void parts_add(struct parts *parts, struct part p);
void parts_trim(struct parts *parts);
/* A free partition becomes the member's. Then, once for all, ownership_sort. */
void ownership_give(struct member *m, struct part p, int32_t since, bool revoking);
void ownership_sort(struct member *m);
/* In its place for a member that is taken over, from the log or from a classic group: its client is
 * taken to own all that it was given, and what it is not to give back is its target. */
void ownership_keep(struct member *m);
/* What its client says that it owns: begin, then each topic, then end. */
void ownership_claim_begin(struct member *m);
void ownership_claim(struct member *m, struct modern_topic *t, const int32_t *partition, int32_t n);
void ownership_claim_end(struct member *m);
/* What it holds beside its target is to be given back. True: there is such. */
bool ownership_revoke(struct member *m);
/* What it was to give back, and does not claim, is free. True: there was such. */
bool ownership_release(struct member *m);
bool ownership_fits(const struct member *m);

enum which_parts { PARTS_ASSIGNED, PARTS_REVOKING, PARTS_TARGET };
struct topic_parts {
    const struct modern_topic *topic;
    int32_t *partition, *since;
    int32_t n;
};
/* By topic, in `a`; returns how many topics. */
int32_t ownership_list(const struct member *m, enum which_parts which, struct arena *a,
                       struct topic_parts **out);
/* What it is assigned as the classic protocol says it, in `a`. */
struct slice ownership_as_classic(const struct member *m, struct arena *a);
void modern_check_invariants(const struct group *g);

/* ---- assignor.c ---- */
enum assignor assignor_of(const struct group *g); /* which most members prefer */
const char *assignor_name(enum assignor assignor);
/* New targets for all. Returns what it has cost, in partitions and members looked at. */
uint64_t assignor_run(struct group *g);

/* ---- modern_record.c: members in the log ---- */
void modern_write_member(struct member *m);
void modern_write_member_gone(const struct member *m);

/* ---- reconcile.c: epochs; members on their way to their targets ---- */
struct group_timing modern_timing(const struct group *g);
void modern_changed(struct group *g); /* members or what they want: the next group epoch */
/* Topics are looked at, and targets computed, if that is due. m, call: who asks; may be NULL. */
void modern_refresh(struct group *g, const struct member *m, const struct group_call *call);
/* The member wants this from now on, or Kafka's error. *changed is set if it is something else. */
int16_t modern_subscribe(struct member *m, struct wish *wish, bool *changed, const char **why);
/* A new member, or Kafka's error. The group hears of it by modern_changed. */
int16_t modern_admit(struct group *g, const struct member_about *about, struct wish *wish,
                     struct member **out, const char **why);
void modern_take_out(struct member *m);
enum claims {
    CLAIMS_OLD,   /* the client has not said what it owns */
    CLAIMS_NEW,   /* it has, and may be busy taking what it was told before */
    CLAIMS_FINAL, /* it has, and begins anew from the answer */
};
/* As far towards its target as it can get now. True: its record must be written. */
bool reconcile(struct member *m, enum claims claims);
bool reconcile_away(struct member *m); /* its client owns nothing; true as above */
bool reconcile_would_move(const struct member *m);
void reconcile_await(struct member *m); /* it has its rebalance time-out from now, if none runs */
bool modern_has_room(const struct group_shard *s); /* for the records of one request */
int16_t modern_may_commit(struct member *m, const struct group_commit *c);
void modern_tick(struct group_shard *s);

/* ---- mixed.c: classic members in such a group, and a group's way from one kind to the other ----
 */
/* 0, or Kafka's error and why. Classic requests that wait are answered. */
int16_t mixed_upgrade(struct group *g, struct group_out *out, const char **why);
/* True: only classic members were left, at rest, and it is a stable classic group now. */
bool mixed_downgrade(struct group *g);
void mixed_join(struct group *g, const struct group_call *call, const struct member_about *about,
                const struct wire_join_group_request *req, struct group_out *out);
void mixed_sync(struct group *g, const struct group_call *call,
                const struct wire_sync_group_request *req, struct group_out *out);
int16_t mixed_heartbeat(struct group *g, const struct wire_heartbeat_request *req);

/* ---- modern_describe.c ---- */
enum modern_state { MODERN_EMPTY, MODERN_ASSIGNING, MODERN_RECONCILING, MODERN_STABLE };
enum modern_state modern_state_of(const struct group *g);
const char *modern_state_name(const struct group *g);
/* What it names as the classic protocol says it; in `a`, or the member's own. */
struct slice modern_subscription_as_classic(const struct member *m, struct arena *a);

/* ---- modern_load.c ---- */
/* Records of members are put aside until all is read: only then is it known whether their groups
 * are of the new protocol. */
int modern_load_record(struct group_shard *s, const struct wire_record *r, struct err *err);
void modern_loaded(struct group_shard *s);
void modern_load_free(struct store *st);

#endif
