/* Declarations private to this module. A file never calls one that is listed above it.
 *
 *   member.c          the step: dispatches events and handles their consequences
 *   register.c        node registration and graceful shutdown
 *   votes.c           Raft membership
 *   leader.c          heartbeats, finding the controller, its periodic work
 *   contact.c         what a node without a lease learns from the other voters
 *   feed.c            delivery of entries outside Raft
 *   requests.c        catalogue requests that are decided on this node
 *   forward.c         forwarding of requests to the controller
 *   responses.c       responses that wait until their change is enforced
 *   large_decision.c  decisions made in slices, changes committed in parts
 *   quorum.c          the data for DescribeQuorum
 *   entries.c         this node's catalogue: entries, images, views
 *   lease.c           lease rules, and when a change counts as enforced
 *   nodes.c           node lookup, IDs, effects */
#ifndef MEMBER_INTERNAL_H
#define MEMBER_INTERNAL_H

#include "decide/decide.h"
#include "member/member.h"
#include "member/standby_leases.h"

enum { MEMBER_PIECE = 16 }; /* rows or small documents per slice of long work */

/* A request that this node is processing. */
struct ask {
    struct ask *next;
    struct request *request; /* owned */
    enum ask_owner {
        ASK_SHELL,
        ASK_REMOTE, /* from another node; never forwarded */
        ASK_REGISTER,
        ASK_CONTROLLER,
        ASK_VOTES,
        ASK_ADOPT,
        ASK_EXPIRE,
        ASK_LEVEL,
        ASK_MIGRATION,
        ASK_BOOTSTRAP,
    } owner;
    void *to;        /* opaque handle from the shell */
    uint64_t number; /* tag chosen by the owner */
    struct result result;
    int tries;
    uint64_t call; /* pending call to the controller; 0: none */
    int64_t until_ms, again_ms;
    bool concerned_standby;   /* before its change, which may remove the standby */
    int64_t standby_until_ms; /* the standby's earlier leases end then; 0: they do not matter */
};

struct ask_list {
    struct ask *first, *last;
    size_t n;
};

struct contact;
struct feed;
struct leader;
struct registration;
struct slow;
struct votes;
struct waiting_entry;

struct member {
    struct member_config config;
    struct member_now now;
    struct member_effects *out; /* effects of the current step */
    uint64_t ids;               /* last ID issued by who_next_id */
    uint8_t seed[32];
    bool running, stopping, ended;

    /* entries.c */
    struct catalogue *catalogue;
    const struct view *view;
    bool view_moved; /* changed in this step; not yet propagated */
    struct waiting_entry *entry, **entry_end;
    struct bytes at_hand;  /* the entry being applied */
    uint64_t reached;      /* index of the last entry received */
    struct result applied; /* last entry's result, until its request takes it */
    uint8_t digest[32];    /* catalogue digest at view->version */
    uint64_t digest_index; /* last entry for which the digest is valid */

    /* requests.c, forward.c, responses.c */
    enum member_raft_state raft_state; /* the state that the lists below reflect */
    struct ask_list queue;             /* to decide here; if busy, the first is in progress */
    struct ask_list away;              /* forwarded, or waiting to be forwarded */
    struct ask_list unenforced;
    struct ask_list answered; /* completed in this step */
    bool busy, look_enforced;
    struct slow *slow;   /* the large decision in progress; NULL: none */
    uint64_t dropping;   /* proposal that discards staged parts; 0: none */
    uint64_t proposal;   /* proposal of the queue's head; 0: none */
    uint64_t done_index; /* head's entry if committed but unapplied; 0: none */
    uint64_t report;     /* report that the head waits for; 0: none */
    int64_t again_ms;    /* when to retry internal proposals that Raft rejected */
    struct bytes facts;
    uint64_t requests, forwarded;

    struct controller *controller; /* NULL unless this node is the controller */
    int32_t hint; /* controller per heartbeats, if Raft knows no leader; -1: none */
    uint64_t enforced, broker_epoch;
    bool data_runs, leaving;

    struct standby_leases standby;
    struct contact *contact;
    struct feed *feed;
    struct leader *leader;
    struct registration *registration;
    struct votes *votes;
};

/* nodes.c */
struct member_effect *do_put(struct member *m, enum member_effect_kind kind);
uint64_t who_next_id(struct member *m);
void who_random(struct member *m, void *out, size_t n); /* at most 64 bytes */
static inline int32_t who_self(const struct member *m)
{
    return m->config.self.id;
}
const struct view_node *who_is(const struct member *m, int32_t node); /* NULL if unknown or gone */
void who_end(struct member *m, const char *why, const char *advice);
void who_end_former(struct member *m, bool removed);

/* lease.c */
int64_t lease_end_ms(int64_t sent_ms, int64_t lease_ms);
bool lease_may_be_granted(const struct member_raft *raft, int64_t liveness_ms);
uint64_t lease_enforced(const struct member *m);
bool ask_is_governance(const struct request *r);
bool save_is_awaited(const struct member *m, const struct ask *a);
bool ask_in_force(const struct member *m, const struct ask *a);

/* entries.c */
void entries_open(struct member *m);
void entries_free(struct member *m);
bool entries_take(struct member *m, uint64_t index, struct slice entry); /* false: a duplicate */
bool entries_piece(struct member *m); /* true: an entry finished; result in m->applied */
void entries_publish(struct member *m);
int entries_judge(const struct member *m, struct slice image, bool *newer, struct err *err);
int entries_restore(struct member *m, struct slice image, struct err *err);

/* responses.c */
bool ask_list_put(struct ask_list *l, struct ask *a); /* false: full */
struct ask *ask_list_take(struct ask_list *l);        /* the first, or NULL */
void ask_list_remove(struct ask_list *l, struct ask *a);
struct ask *ask_new(struct request *request, enum ask_owner owner);
bool ask_is_repeatable(const struct request *r);
/* These complete the request. ask_settle first holds it until its change is enforced. */
void ask_give(struct member *m, struct ask *a);
void ask_refuse(struct member *m, struct ask *a, const char *reason, const char *message);
void ask_refuse_unknown(struct member *m, struct ask *a);
void ask_refuse_stopping(struct member *m, struct ask *a);
void ask_settle(struct member *m, struct ask *a);
void ask_settle_enforced(struct member *m);

/* large_decision.c */
enum large_decision_state {
    SLOW_NONE,
    SLOW_DECIDES, /* the next slice is due */
    SLOW_SENDS,   /* a part has been proposed to Raft */
    SLOW_WAITS,   /* the final entry is ready to be proposed */
    SLOW_ENDED,   /* nothing to write; the request has its result */
};
enum large_decision_state large_decision_state(const struct member *m);
/* False: the decision is complete, and *entry is what to propose. True: takes ownership of a. */
bool large_decision_begin(struct member *m, struct ask *a, struct decision *d, struct bytes *entry);
void large_decision_piece(struct member *m);
bool large_decision_proposed(struct member *m,
                             const struct member_event *ev); /* false: not a part's proposal */
/* Ends the large decision and returns its request, or NULL if there is none. A pending final
 * entry is moved to *entry. */
struct ask *large_decision_take(struct member *m, struct bytes *entry);
void large_decision_drop_parts(struct member *m); /* discards the parts of an abandoned change */

/* forward.c */
void forward_put(struct member *m, struct ask *a);
void forward_send(struct member *m);
bool forward_returned(struct member *m, const struct member_event *ev); /* false: not our call */

/* quorum.c */
void quorum_tell(const struct member *m, struct result *out);

/* requests.c */
void requests_begin(struct member *m, struct ask *a);
void requests_own(struct member *m, struct request *r, enum ask_owner owner, uint64_t number);
void requests_received(struct member *m, const struct member_event *ev);
void requests_proposed(struct member *m, const struct member_event *ev);
void requests_applied(struct member *m); /* call after each applied entry */
void requests_reported(struct member *m, const struct member_event *ev);
void requests_leadership(struct member *m); /* leadership was won or lost */
void requests_work(struct member *m);
int requests_restore(struct member *m, struct slice image, bool *newer, struct err *err);
void requests_drop(struct member *m);

/* feed.c */
struct feed *feed_new(void);
void feed_free(struct feed *f);
void feed_take(struct member *m, uint64_t index, uint64_t term, struct slice entry);
void feed_restored(struct member *m);
void feed_asked(struct member *m, const struct member_event *ev);
void feed_pushed(struct member *m, struct slice body);
bool feed_returned(struct member *m, const struct member_event *ev); /* false: not our call */
void feed_pull(struct member *m);                                    /* requests any new entries */
void feed_pull_from(struct member *m, int32_t node); /* the same, from a node that has them */
void feed_tick(struct member *m);

/* contact.c */
struct contact *contact_new(void);
void contact_confirmed(struct member *m); /* the lease was extended */
void contact_beat(struct member *m, const struct heartbeat *h);
void contact_answered(struct member *m, int32_t from, const struct heartbeat_answer *a);
void contact_tick(struct member *m, int64_t lease_until_ms);
void contact_facts(const struct member *m, struct member_facts *out);

/* leader.c */
struct leader *leader_new(void);
void leader_tick(struct member *m);
void leader_peer(struct member *m, int32_t node, bool connected);
void leader_heard(struct member *m, int32_t from, struct slice body);
void leader_answered(struct member *m, int32_t from, struct slice body);
void leader_beat(struct member *m); /* sends a heartbeat now */
/* Sends one to a node that acts as the controller, although this node knows of another or none. A
 * replaced controller with a hung disk goes on responding, so its nodes would not look further. */
void leader_probe(struct member *m, int32_t node);
void leader_view(struct member *m);
void leader_adopted(struct member *m, const struct result *r);
void leader_expired(struct member *m, const struct result *r);
void leader_raised(struct member *m);
void leader_change(struct member *m); /* creates or frees m->controller as the role changes */
void leader_drive(struct member *m);
void leader_asked(struct member *m, uint64_t number, const struct result *r);
void leader_facts(const struct member *m, struct member_facts *out);

/* votes.c */
struct votes *votes_new(void);
void votes_promote(struct member *m, const struct member_event *ev);
void votes_forget(struct member *m, const struct member_event *ev);
void votes_changed(struct member *m, const struct member_event *ev);
void votes_answered(struct member *m, uint64_t number, const struct result *r);
void votes_tick(struct member *m);
/* Tells all nodes that this one is stopping in order, because any may be the next controller. */
void votes_announce_stop(struct member *m);
void votes_heard_stop(struct member *m, int32_t from, struct slice body);
void votes_drop(struct member *m);
bool votes_under_way(const struct member *m); /* true during a membership change */
void votes_free(struct member *m);
void votes_facts(const struct member *m, struct member_facts *out);

/* register.c */
struct registration *register_new(const struct member_config *config);
void register_tick(struct member *m);
void register_recovered(struct member *m, bool clean);
void register_answered(struct member *m, const struct result *r);
void register_view(struct member *m);
void register_leave(struct member *m, int64_t within_ms);
bool register_changed(struct member *m,
                      const struct member_event *ev); /* false: not our transfer */
void register_facts(const struct member *m, struct member_facts *out);

#endif
