/* Decides a change to many documents in slices. Heartbeats, votes and leases are processed
 * between slices, and so are other requests, except those about documents. A result that is too
 * large for one entry is committed in parts (catalogue/facts.h) and takes effect with the last
 * one. */
#include "decide/decide.h"
#include "member/internal.h"

#include "base/mem.h"

/* The large decision in progress. There is at most one. */
struct slow {
    struct ask *ask; /* owned */
    struct decision *decision;
    enum large_decision_state state;
    struct bytes entry;
    uint64_t proposal; /* valid in SLOW_SENDS */
};

enum large_decision_state large_decision_state(const struct member *m)
{
    return m->slow ? m->slow->state : SLOW_NONE;
}

static void end_decision(struct slow *s)
{
    decision_end(s->decision);
    s->decision = NULL;
}

struct ask *large_decision_take(struct member *m, struct bytes *entry)
{
    struct slow *s = m->slow;
    if (!s)
        return NULL;
    struct ask *a = s->ask;
    end_decision(s);
    if (entry) {
        bytes_free(entry);
        *entry = s->entry;
    } else {
        bytes_free(&s->entry);
    }
    mem_free(s);
    m->slow = NULL;
    return a;
}

/* Proposes the next part. The final entry waits until no other request is in progress. */
static void send_next(struct member *m)
{
    struct slow *s = m->slow;
    if (!decision_entry(s->decision, &s->entry)) {
        end_decision(s);
        s->state = s->entry.n ? SLOW_WAITS : SLOW_ENDED;
        return;
    }
    struct member_effect *e = do_put(m, MEMBER_DO_PROPOSE);
    s->state = SLOW_SENDS;
    s->proposal = e->id = who_next_id(m);
    bytes_add_slice(&e->body, bytes_slice(&s->entry));
}

void large_decision_piece(struct member *m)
{
    if (!decision_more(m->slow->decision, MEMBER_PIECE))
        send_next(m);
}

bool large_decision_proposed(struct member *m, const struct member_event *ev)
{
    if (ev->id == m->dropping) {
        m->dropping = 0; /* any remaining parts are found by the next check */
        return true;
    }
    if (large_decision_state(m) != SLOW_SENDS || ev->id != m->slow->proposal)
        return false;
    if (ev->outcome == MEMBER_APPLIED)
        m->slow->state = SLOW_DECIDES;
    else if (ev->outcome == MEMBER_REFUSED)
        ask_refuse(m, large_decision_take(m, NULL), "controller.unavailable", ev->why);
    else
        ask_refuse(m, large_decision_take(m, NULL), "controller.moved",
                   "this node is no longer the controller: nothing was changed, try again");
    return true;
}

bool large_decision_begin(struct member *m, struct ask *a, struct decision *d, struct bytes *entry)
{
    if (!decision_more(d, MEMBER_PIECE) && !decision_staged(d)) {
        decision_entry(d, entry);
        decision_end(d);
        return false;
    }
    m->slow = MEM_NEW(struct slow);
    *m->slow = (struct slow){.ask = a, .decision = d, .state = SLOW_DECIDES};
    return true;
}

void large_decision_drop_parts(struct member *m)
{
    uint64_t staged = catalogue_staged(m->catalogue);
    if (!staged || m->slow || m->dropping)
        return;
    struct member_effect *e = do_put(m, MEMBER_DO_PROPOSE);
    m->dropping = e->id = who_next_id(m);
    decide_drop_staged(staged, &e->body);
}
