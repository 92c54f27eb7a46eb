/* The inside of the room: only its own files include it. None calls one that stands above it
 * here.
 *
 *   member.c     the step: who hears of an event, and what follows from it
 *   register.c   from a recovered log to a node that serves, and the orderly leave
 *   votes.c      who votes in Raft
 *   leader.c     heartbeats, who the controller is, its clockwork
 *   feed.c       entries besides Raft
 *   requests.c   requests to the catalogue, decided here
 *   forward.c    requests between nodes
 *   responses.c     answers that wait until what they say is in force
 *   large_decision.c       decisions in pieces, changes in parts
 *   quorum.c     what DescribeQuorum shows
 *   entries.c    the catalogue as this node has it: entries, images, views
 *   lease.c      what a lease is worth, and when a change is in force
 *   nodes.c        nodes and numbers, effects */
#ifndef MEMBER_INTERNAL_H
#define MEMBER_INTERNAL_H

#include "decide/decide.h"
#include "member/member.h"

enum { MEMBER_PIECE = 16 }; /* rows or documents in a piece of long work */

/* A request on its way through this node. */
struct ask {
    struct ask *next;
    struct request *request; /* owned */
    enum ask_owner {
        ASK_SHELL,
        ASK_REMOTE, /* another node: never sent on */
        ASK_REGISTER,
        ASK_CONTROLLER,
        ASK_VOTES,
        ASK_ADOPT,
        ASK_EXPIRE,
        ASK_LEVEL,
        ASK_BOOTSTRAP,
    } owner;
    void *to;        /* the shell's */
    uint64_t number; /* the owner's */
    struct result result;
    int tries;
    uint64_t call; /* under way to the controller; 0: not */
    int64_t until_ms, again_ms;
};

struct ask_list {
    struct ask *first, *last;
    size_t n;
};

struct feed;
struct leader;
struct registration;
struct slow;
struct votes;
struct waiting_entry;

struct member {
    struct member_config config;
    struct member_now now;
    struct member_effects *out; /* of the step at hand */
    uint64_t ids;               /* the last one of what comes back */
    uint8_t seed[32];
    bool running, stopping, ended;

    /* entries.c */
    struct catalogue *catalogue;
    const struct view *view;
    bool view_moved; /* in this step, and not everybody knows */
    struct waiting_entry *entry, **entry_end;
    struct bytes at_hand;  /* the one that is being applied */
    uint64_t reached;      /* the last one that came: applied, or it will be */
    struct result applied; /* of the last one, until its asker takes it */
    uint8_t digest[32];    /* of the catalogue at view->version */
    uint64_t digest_index; /* the last entry that it holds for */

    /* requests.c, forward.c, responses.c */
    enum member_raft_state raft_state; /* by which the lists below are sorted */
    struct ask_list queue;             /* to be decided here; busy: the first is worked on */
    struct ask_list away;              /* to be sent to the controller, or sent */
    struct ask_list unenforced;
    struct ask_list answered; /* in this step */
    bool busy, look_enforced;
    struct slow *slow;   /* the decision that takes long; NULL: none */
    uint64_t dropping;   /* the proposal that gives up a change in parts; 0: none */
    uint64_t proposal;   /* of the queue's first; 0: none */
    uint64_t done_index; /* of its entry, committed but not applied; 0: none */
    uint64_t report;     /* that it waits for; 0: none */
    int64_t again_ms;    /* then what nobody asked for, and Raft did not take, is tried again */
    struct bytes facts;
    uint64_t requests, forwarded;

    struct controller *controller; /* NULL: it is not here */
    int32_t hint; /* the controller as others tell it, for nodes without Raft's leader; -1 */
    uint64_t enforced, broker_epoch;
    bool data_runs, leaving;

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
const struct view_node *who_is(const struct member *m, int32_t node); /* not gone; or NULL */
void who_end(struct member *m, const char *why, const char *advice);
void who_end_former(struct member *m, bool removed);

/* lease.c */
int64_t lease_end_ms(int64_t sent_ms, int64_t lease_ms);
bool lease_may_be_granted(const struct member_raft *raft, int64_t liveness_ms);
uint64_t lease_enforced(const struct member *m);
bool ask_is_governance(const struct request *r);
bool ask_in_force(const struct member *m, const struct ask *a);

/* entries.c */
void entries_open(struct member *m);
void entries_free(struct member *m);
bool entries_take(struct member *m, uint64_t index, struct slice entry); /* false: it came before */
bool entries_piece(struct member *m); /* true: one is applied; its result is in m->applied */
void entries_publish(struct member *m);
int entries_judge(const struct member *m, struct slice image, bool *newer, struct err *err);
int entries_restore(struct member *m, struct slice image, struct err *err);

/* responses.c */
bool ask_list_put(struct ask_list *l, struct ask *a); /* false: full */
struct ask *ask_list_take(struct ask_list *l);        /* the first, or NULL */
void ask_list_remove(struct ask_list *l, struct ask *a);
struct ask *ask_new(struct request *request, enum ask_owner owner);
bool ask_is_repeatable(const struct request *r);
/* Each of these gives the ask its answer, or (settle) lets it wait until that is in force. */
void ask_give(struct member *m, struct ask *a);
void ask_refuse(struct member *m, struct ask *a, const char *reason, const char *message);
void ask_refuse_unknown(struct member *m, struct ask *a);
void ask_refuse_stopping(struct member *m, struct ask *a);
void ask_settle(struct member *m, struct ask *a);
void ask_settle_enforced(struct member *m);

/* large_decision.c */
enum large_decision_state {
    SLOW_NONE,
    SLOW_DECIDES, /* a piece is due */
    SLOW_SENDS,   /* Raft has a part */
    SLOW_WAITS,   /* its last entry can be proposed */
    SLOW_ENDED,   /* nothing is to be written: the ask has its result */
};
enum large_decision_state large_decision_state(const struct member *m);
/* false: decided; what is to be proposed is in *entry. Else the ask is taken. */
bool large_decision_begin(struct member *m, struct ask *a, struct decision *d, struct bytes *entry);
void large_decision_piece(struct member *m);
bool large_decision_proposed(struct member *m,
                             const struct member_event *ev); /* false: not of a part */
/* Stops it; the last entry, if it waits, is the caller's. NULL: there is none. */
struct ask *large_decision_take(struct member *m, struct bytes *entry);
void large_decision_drop_parts(struct member *m); /* of a change that nobody ends any more */

/* forward.c */
void forward_put(struct member *m, struct ask *a);
void forward_send(struct member *m);
bool forward_returned(struct member *m, const struct member_event *ev); /* false: not a request's */

/* quorum.c */
void quorum_tell(const struct member *m, struct result *out);

/* requests.c */
void requests_begin(struct member *m, struct ask *a);
void requests_own(struct member *m, struct request *r, enum ask_owner owner, uint64_t number);
void requests_received(struct member *m, const struct member_event *ev);
void requests_proposed(struct member *m, const struct member_event *ev);
void requests_applied(struct member *m); /* one more entry */
void requests_reported(struct member *m, const struct member_event *ev);
void requests_leadership(struct member *m); /* won or lost */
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
bool feed_returned(struct member *m, const struct member_event *ev); /* false: not the feed's */
void feed_pull(struct member *m); /* there may be something new */
void feed_tick(struct member *m);

/* leader.c */
struct leader *leader_new(void);
void leader_tick(struct member *m);
void leader_peer(struct member *m, int32_t node, bool connected);
void leader_heard(struct member *m, int32_t from, struct slice body);
void leader_answered(struct member *m, int32_t from, struct slice body);
void leader_beat(struct member *m); /* a heartbeat now */
void leader_view(struct member *m);
void leader_adopted(struct member *m, const struct result *r);
void leader_expired(struct member *m, const struct result *r);
void leader_raised(struct member *m);
void leader_change(struct member *m); /* the clockwork is there while this node is controller */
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
void votes_drop(struct member *m);
bool votes_under_way(const struct member *m); /* a change is */
void votes_free(struct member *m);
void votes_facts(const struct member *m, struct member_facts *out);

/* register.c */
struct registration *register_new(const struct member_config *config);
void register_tick(struct member *m);
void register_recovered(struct member *m, bool clean);
void register_answered(struct member *m, const struct result *r);
void register_view(struct member *m);
void register_leave(struct member *m, int64_t within_ms);
bool register_changed(struct member *m, const struct member_event *ev); /* false: not of a leave */
void register_facts(const struct member *m, struct member_facts *out);

#endif
