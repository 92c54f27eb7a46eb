/* How a decision is made: who decides on which kind of request, and in which steps. A folder may
 * hold thousands of documents, and the thread that decides has heartbeats to answer. */
#include "decide/decide.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/links/links.h"
#include "decide/plan.h"
#include "decide/plan_caller.h"
#include "decide/standby/site_import.h"

/* Nodes, partitions and tokens move the catalogue's version too, all the time: who names a version
 * has read documents, and means those. */
static bool version_holds(struct catalogue *c, const struct request *r, struct result *out)
{
    struct row documents = meta_row(META_KEY_DOCUMENTS, 0, SLICE_NULL);
    uint64_t changed = rows_rev(&c->rows, &documents);
    if (!r->if_version || (r->if_version >= changed && r->if_version <= c->version))
        return true;
    if (r->if_version > c->version)
        outcome_set(out, ERR_CONFLICT, "if-version",
                    "the catalogue is at version %llu and has never been at %llu: plan again",
                    (unsigned long long)c->version, (unsigned long long)r->if_version);
    else
        outcome_set(out, ERR_CONFLICT, "if-version",
                    "documents have changed at version %llu, after %llu: plan again",
                    (unsigned long long)changed, (unsigned long long)r->if_version);
    return false;
}

/* Answers at once what needs no look at the request's content: true. */
static bool decide_answered(struct catalogue *c, const struct request *r, struct result *out)
{
    if (r->kind == REQUEST_SITE_READ) {
        if (!catalogue_export_page(c, r->site.data, SITE_PAGE_BYTES, &out->body))
            outcome_set(out, ERR_INVALID, "value.invalid", "the cursor is malformed");
        return true;
    }
    if (r->idempotency_key.n > CATALOGUE_IDEMPOTENCY_KEY_MAX_BYTES) {
        outcome_set(out, ERR_INVALID, "idempotency.too-long",
                    "an Idempotency-Key has at most %d bytes", CATALOGUE_IDEMPOTENCY_KEY_MAX_BYTES);
        return true;
    }
    if (r->idempotency_key.n) {
        uint8_t digest[DIGEST_BYTES];
        outcome_request_digest(r, digest);
        if (outcome_recorded(c, r->kind, r->principal, r->idempotency_key,
                             slice_of(digest, sizeof digest), out))
            return true;
    }
    return !version_holds(c, r, out);
}

typedef void kind_decider(struct plan *p);

static kind_decider *const deciders[] = {
#define DECIDE(kind, function, size) [REQUEST_##kind] = (function),
#define ELSEWHERE(kind, size)        [REQUEST_##kind] = NULL,
#include "decide/deciders.def"
};
_Static_assert(sizeof deciders / sizeof *deciders == REQUEST_KINDS, "a new kind needs a function");

static void decide_kind(struct plan *p)
{
    kind_decider *decide = deciders[p->r->kind];
    if (decide)
        decide(p);
    else
        outcome_set(p->out, ERR_UNSUPPORTED, "request.unknown",
                    "this version does not support the request");
}

struct decision {
    struct plan p;
    bool is_unlimited; /* by the budget of work */
    bool is_examined;  /* only the functions of SETTLE and the result are left */
    size_t settled;    /* how many of these functions have ended */
    bool decided;      /* only the entries are left */
    struct bytes last;
    size_t part;
};

struct decision *decision_begin(struct catalogue *c, const struct request *r, size_t part_bytes,
                                struct result *out)
{
    struct decision *d = MEM_NEW(struct decision);
    *out = (struct result){
        .request_id = r->id, .version = c->version, .type = request_result_type(r->kind)};
    d->decided = decide_answered(c, r, out);
    plan_open(&d->p, c, r, out);
    d->decided = d->decided || !plan_token_holds(&d->p);
    d->p.facts.part_bytes = part_bytes;
    arena_reset(&c->scratch);
    return d;
}

static kind_decider *const settlers[] = {
#define SETTLE(function) function,
#include "decide/deciders.def"
};

/* Each of these returns whether it has work left for a further step. */
static bool examine_more(struct plan *p, size_t work)
{
    if (p->r->kind == REQUEST_SITE_COPY)
        return decide_site_copy(p, work);
    if (p->r->kind != REQUEST_APPLY)
        decide_kind(p);
    else if (decide_documents(p, work))
        return true;
    else
        proposal_accepted(p);
    return false;
}

static bool settle_more(struct decision *d)
{
    struct work_budget *budget = d->p.work;
    while (!work_step_is_over(budget)) {
        if (d->settled == sizeof settlers / sizeof *settlers)
            return false;
        budget->has_paused = false;
        settlers[d->settled](&d->p);
        d->settled += !budget->has_paused;
    }
    return true;
}

/* The loops that found the budget exceeded have stopped early, so nothing of the plan is used. */
static void reject_work(struct plan *p)
{
    document_errors_free(&p->out->violations);
    outcome_set(p->out, ERR_LIMIT, "plan.too-large",
                "planning this change takes too much work, so nothing was changed: apply or prune "
                "fewer documents at once, or list fewer principals, names and prefixes in each");
}

/* Only an apply has a budget. The other requests are small, or must never be rejected. */
bool decision_more(struct decision *d, size_t work)
{
    struct plan *p = &d->p;
    if (d->decided)
        return false;
    if (p->r->kind == REQUEST_APPLY && !d->is_unlimited)
        work_begin_step(p->work, work);
    d->is_examined = d->is_examined || !examine_more(p, work);
    const bool has_more = !d->is_examined || settle_more(d);
    if (p->work->is_exceeded) {
        reject_work(p);
    } else if (has_more) {
        p->paused = true;
    } else {
        p->work->is_limited = false; /* nothing would reject the plan if a loop stopped early now */
        plan_finish(p, &d->last);
    }
    d->decided = p->work->is_exceeded || !has_more;
    arena_reset(&p->c->scratch);
    p->out->request_id = p->r->id;
    return !d->decided;
}

bool decision_staged(const struct decision *d)
{
    return d->p.staged && d->last.n;
}

bool decision_entry(struct decision *d, struct bytes *entry)
{
    struct plan *p = &d->p;
    bytes_clear(entry);
    if (decision_staged(d) && d->part < p->facts.cuts_n) {
        facts_encode_part(p->staged, d->part++, &p->facts, entry);
        return true;
    }
    bytes_free(entry);
    *entry = d->last;
    d->last = (struct bytes){0};
    return false;
}

void decision_end(struct decision *d)
{
    if (!d)
        return;
    bytes_free(&d->last);
    site_import_end(&d->p);
    readers_end(&d->p);
    effects_end(&d->p);
    approval_end(&d->p);
    plan_close(&d->p);
    mem_free(d);
}

void decide_drop_staged(uint64_t staged, struct bytes *entry)
{
    facts_encode_drop(staged, entry);
}

void decide_request(struct catalogue *c, const struct request *r, struct bytes *facts,
                    struct result *out)
{
    struct decision *d = decision_begin(c, r, 0, out);
    d->is_unlimited = true;
    while (decision_more(d, SIZE_MAX))
        ;
    decision_entry(d, facts);
    decision_end(d);
}
