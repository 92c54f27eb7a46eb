/* Schemas proposed for a contract's subject. Anyone may propose, so proposals are limited in
 * number and size, and a repeated proposal is counted instead of being written each time. */
#include "decide/access/team_shares.h"
#include "decide/schemas/subject_plan.h"

enum { COUNT_AGAIN_MS = 60 * 1000 };

static struct row row_of(struct plan *p, const struct leaf_proposal *l)
{
    struct row r = row_new(TABLE_PROPOSAL);
    r.cell[PROPOSAL_ID].i = l->v.id;
    bool found = rows_get(&p->c->rows, &r, &p->arena);
    return found ? r : row_new(TABLE_PROPOSAL);
}

static void answer(struct plan *p, int32_t id)
{
    plan_add_body(p, "\"proposal\":%d}", id);
}

static void count_again(struct plan *p, const struct leaf_proposal *l)
{
    answer(p, l->v.id);
    if (p->r->now_ms - l->v.last_ms < COUNT_AGAIN_MS)
        return;
    struct row r = row_of(p, l);
    r.cell[PROPOSAL_LAST].i = p->r->now_ms;
    r.cell[PROPOSAL_TIMES].i++;
    facts_put(&p->facts, &r, l->rev);
}

static bool may_use_proposal_reserve(struct plan *p)
{
    struct team_tally t;
    team_tally_begin(&t, p, CATALOGUE_PROPOSALS_MAX_BYTES);
    for (size_t i = 0; i < view_proposals_n(p->v); i++) {
        const struct leaf_proposal *l = (const struct leaf_proposal *)view_proposal_at(p->v, i);
        team_tally_add(&t, team_tally_holder(&t, l->v.principal), (int64_t)l->text.packed.n);
    }
    return team_tally_end(&t, team_tally_holder(&t, p->r->principal),
                          (int64_t)p->r->subject->text.n);
}

/* Returns an identical proposal if there is one. Otherwise sets *full if there is no space for
 * another. */
static const struct leaf_proposal *find(struct plan *p, const struct view_topic *t, bool is_key,
                                        bool *full)
{
    const struct request_subject *r = p->r->subject;
    size_t n = view_proposals_n(p->v), here = 0, bytes = r->text.n;
    for (size_t i = 0; i < n; i++) {
        const struct leaf_proposal *l = (const struct leaf_proposal *)view_proposal_at(p->v, i);
        bytes += l->text.packed.n;
        if (!slice_eq(l->v.topic, t->name))
            continue;
        here++;
        if (l->v.is_key == is_key && !memcmp(l->identity, r->prepared->content, DIGEST_BYTES))
            return l;
    }
    *full = n >= CATALOGUE_PROPOSALS_MAX || here >= CATALOGUE_TOPIC_PROPOSALS_MAX ||
            (bytes > CATALOGUE_PROPOSALS_MAX_BYTES && !may_use_proposal_reserve(p));
    return NULL;
}

/* Returns the first of n new IDs. */
static int64_t take_ids(struct plan *p, size_t n)
{
    struct row next;
    bool found = meta_get(p->c, "next_proposal_id", &next);
    int64_t id = found ? next.cell[META_NUMBER].i : 1;
    uint64_t rev = found ? next.rev : 0;
    next = meta_row(META_KEY_NEXT_PROPOSAL_ID, id + (int64_t)n, SLICE_LIT(""));
    facts_put(&p->facts, &next, rev);
    return id;
}

static void put_new(struct plan *p, const struct view_topic *t, bool is_key, int64_t id)
{
    const struct request_subject *r = p->r->subject;
    struct row row = row_new(TABLE_PROPOSAL);
    struct bytes refs = {0};
    references_pack(r->reference, r->references_n, &refs);
    row.cell[PROPOSAL_ID].i = id;
    row.cell[PROPOSAL_TOPIC].b = t->name;
    row.cell[PROPOSAL_KEY].i = is_key;
    row.cell[PROPOSAL_IDENTITY].b = slice_of(r->prepared->content, DIGEST_BYTES);
    row.cell[PROPOSAL_FORMAT].i = r->format;
    row.cell[PROPOSAL_TEXT].b = slice_of(r->prepared->schema.digest, DIGEST_BYTES);
    row.cell[PROPOSAL_REFERENCES].b = bytes_slice(&refs);
    row.cell[PROPOSAL_METADATA].b = r->metadata;
    row.cell[PROPOSAL_RULES].b = r->rules;
    row.cell[PROPOSAL_PRINCIPAL].b = p->r->principal;
    row.cell[PROPOSAL_CLIENT].b = r->client;
    row.cell[PROPOSAL_FIRST].i = row.cell[PROPOSAL_LAST].i = p->r->now_ms;
    row.cell[PROPOSAL_TIMES].i = 1;
    facts_put(&p->facts, &row, 0);
    plan_text(p, &r->prepared->schema);
    bytes_free(&refs);
}

static void propose_new(struct plan *p, const struct view_topic *t, bool is_key)
{
    int64_t id = take_ids(p, 1);
    put_new(p, t, is_key, id);
    answer(p, (int32_t)id);
}

void proposals_add_for_values(struct plan *p, const struct view_topic *const *topic, size_t n)
{
    size_t *chosen = arena_zalloc(&p->arena, n + 1, sizeof *chosen), chosen_n = 0;
    for (size_t i = 0; i < n && view_proposals_n(p->v) + chosen_n < CATALOGUE_PROPOSALS_MAX; i++) {
        bool full = false;
        if (!find(p, topic[i], false, &full) && !full)
            chosen[chosen_n++] = i;
    }
    int64_t id = chosen_n > 0 ? take_ids(p, chosen_n) : 0;
    for (size_t i = 0; i < chosen_n; i++)
        put_new(p, topic[chosen[i]], false, id++);
}

void subject_propose(struct plan *p)
{
    struct request_subject *r = p->r->subject;
    bool is_key, full = false;
    const struct view_topic *t = view_subject_topic(p->v, r->context, r->subject, &is_key);
    if (!t) {
        outcome_set(p->out, ERR_NOT_FOUND, "subject.unknown",
                    "the subject %.*s has no contract: register the schema", SLICE_FMT(r->subject));
        return;
    }
    subject_prepare(r);
    const struct leaf_proposal *same = find(p, t, is_key, &full);
    if (same)
        count_again(p, same);
    else if (full)
        outcome_set(p->out, ERR_LIMIT, "proposals.full",
                    "too many proposals are pending (limits: %d in total, %d per topic, %d bytes): "
                    "accept or reject some",
                    CATALOGUE_PROPOSALS_MAX, CATALOGUE_TOPIC_PROPOSALS_MAX,
                    CATALOGUE_PROPOSALS_MAX_BYTES);
    else
        propose_new(p, t, is_key);
}

void proposal_remove(struct plan *p, const struct view_proposal *v)
{
    struct row r = row_new(TABLE_PROPOSAL);
    /* A contract's schema can settle one proposal both as a whole and as a record type. */
    if (plan_note_schema(p, slice_str(arena_printf(&p->arena, "proposal %d", v->id)), p))
        return;
    r.cell[PROPOSAL_ID].i = v->id;
    facts_delete(&p->facts, &r, ((const struct leaf_proposal *)v)->rev);
}

static const struct view_proposal *asked(struct plan *p, int32_t id)
{
    const struct view_proposal *v = view_proposal_by_id(p->v, id);
    if (!v)
        outcome_set(p->out, ERR_NOT_FOUND, "proposal.unknown", "there is no proposal %d", id);
    return v;
}

void subject_refuse(struct plan *p)
{
    const struct view_proposal *v = asked(p, p->r->subject->id);
    if (!v)
        return;
    const struct view_topic *t = view_topic_live(p->v, v->topic);
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Topic/%.*s", SLICE_FMT(v->topic))));
    plan_owner(p, -1, t && t->contract ? t->contract->team : SLICE_NULL);
    proposal_remove(p, v);
    answer(p, v->id);
}

static const struct view_topic *changed_by_policy(struct plan *p)
{
    return p->apply->keeps_versions ? view_topic_live(p->v, p->apply->documents[0].document->name)
                                    : NULL;
}

int32_t proposal_keeps_since(struct plan *p, const struct view_subject *s, int32_t since)
{
    const struct view_topic *t = changed_by_policy(p);
    const struct view_version *now = t ? view_contract_version(s) : NULL;
    if (!now)
        return since;
    return t->contract->value.accept == ACCEPT_LATEST ? now->version : now->since;
}

/* The contract changes from `accept: latest` to `compatible` for both keys and values. This must
 * not reinstate retired versions of the subject whose schema is unchanged. */
static void keep_retired(struct plan *p, const struct view_topic *t)
{
    bool key_stays = !contract_key_changes(t->contract, &p->apply->documents[0].document->topic);
    const struct view_version *now = view_contract_version(view_topic_subject(p->v, t, key_stays));
    if (!now || now->since == now->version)
        return;
    struct subject_edit s = subject_open(p, SLICE_NULL, now->subject->name);
    struct row row = version_row(&s, now);
    version_set_since(&row, now->version);
    facts_put_any(&p->facts, &row);
    subject_close(p, &s, s.is->versions_n);
}

void proposal_accepted(struct plan *p)
{
    const struct view_topic *t = changed_by_policy(p);
    if (t && t->contract && t->contract->value.accept == ACCEPT_LATEST)
        keep_retired(p, t);
    const struct view_proposal *v = p->apply->proposal ? asked(p, p->apply->proposal) : NULL;
    if (!v)
        return;
    proposal_remove(p, v);
    plan_add_detail(p, ",\"proposal\":%d", v->id);
}

void proposals_settle(struct plan *p, struct slice topic, bool is_key, const uint8_t *identity)
{
    for (size_t i = 0; i < view_proposals_n(p->v); i++) {
        const struct leaf_proposal *l = (const struct leaf_proposal *)view_proposal_at(p->v, i);
        if (slice_eq(l->v.topic, topic) && l->v.id != p->apply->proposal &&
            (!identity ||
             (l->v.is_key == is_key && memcmp(l->identity, identity, DIGEST_BYTES) == 0)))
            proposal_remove(p, &l->v);
    }
}
