/* Request lists and responses. A response is held until its change is enforced. */
#include "member/internal.h"

#include "base/mem.h"

#include <stdio.h>

enum { APPLY_WAIT_MS = 2000 }; /* wait for this node to enforce a forwarded change */

/* ---- Lists ---- */

static void append(struct ask_list *l, struct ask *a)
{
    a->next = NULL;
    if (l->last)
        l->last->next = a;
    else
        l->first = a;
    l->last = a;
    l->n++;
}

bool ask_list_put(struct ask_list *l, struct ask *a)
{
    if (l->n >= MEMBER_REQUESTS_MAX)
        return false;
    append(l, a);
    return true;
}

struct ask *ask_list_take(struct ask_list *l)
{
    struct ask *a = l->first;
    if (!a)
        return NULL;
    l->first = a->next;
    if (!l->first)
        l->last = NULL;
    l->n--;
    a->next = NULL;
    return a;
}

void ask_list_remove(struct ask_list *l, struct ask *a)
{
    struct ask *before = NULL;
    for (struct ask *at = l->first; at != a; at = at->next)
        before = at;
    if (before)
        before->next = a->next;
    else
        l->first = a->next;
    if (l->last == a)
        l->last = before;
    l->n--;
    a->next = NULL;
}

struct ask *ask_new(struct request *request, enum ask_owner owner)
{
    struct ask *a = MEM_NEW(struct ask);
    a->request = request;
    a->owner = owner;
    return a;
}

/* ---- Kinds ---- */

/* A request is safe to repeat if it is so by nature (compare-and-set, setting a state,
 * allocating fresh IDs) or if the catalogue remembers its result. */
bool ask_is_repeatable(const struct request *r)
{
    return !ask_is_governance(r) || r->idempotency_key.n || r->dry_run ||
           (r->kind == REQUEST_SUBJECT && r->subject->change != SUBJECT_DELETE);
}

/* ---- Responses ---- */

/* Ignores the list's limit, because a response must never be dropped. */
void ask_give(struct member *m, struct ask *a)
{
    append(&m->answered, a);
}

void ask_refuse(struct member *m, struct ask *a, const char *reason, const char *message)
{
    result_free(&a->result);
    a->result = (struct result){.code = ERR_UNAVAILABLE};
    snprintf(a->result.reason, sizeof a->result.reason, "%s", reason);
    snprintf(a->result.message, sizeof a->result.message, "%s", message);
    ask_give(m, a);
}

void ask_refuse_unknown(struct member *m, struct ask *a)
{
    ask_refuse(m, a, "outcome.unknown",
               "leadership was lost: the change may or may not be applied; retry with the same "
               "Idempotency-Key");
}

void ask_refuse_stopping(struct member *m, struct ask *a)
{
    ask_refuse(m, a, "node.stopping", "the node is stopping: try again");
}

void ask_settle(struct member *m, struct ask *a)
{
    /* A node reads the outcome of these kinds from its view, also that of a repeated one. */
    bool shows = a->request->kind == REQUEST_RELATION_SAVE || a->result.changed ||
                 a->request->kind == REQUEST_TIER || a->request->kind == REQUEST_LINK;
    bool waits = shows && !a->request->dry_run && a->result.code == ERR_OK;
    a->until_ms = a->call ? m->now.boot_ms + APPLY_WAIT_MS : INT64_MAX;
    if (waits)
        standby_leases_after_change(m, a);
    if (!waits || ask_in_force(m, a) || !ask_list_put(&m->unenforced, a))
        ask_give(m, a);
}

void ask_settle_enforced(struct member *m)
{
    struct ask_list all = m->unenforced;
    m->unenforced = (struct ask_list){0};
    m->look_enforced = false;
    for (struct ask *a; (a = ask_list_take(&all));) {
        if (ask_in_force(m, a) || m->now.boot_ms >= a->until_ms)
            ask_give(m, a);
        else
            ask_list_put(&m->unenforced, a);
    }
}
