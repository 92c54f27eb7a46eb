/* Decides from heartbeats and absences when the causes of probation are seen, passes the result on,
 * and finds the roles that a node on probation still has. See docs/internals/raft.md. */
#include "base/log.h"
#include "base/minmax.h"
#include "placement/internal.h"

enum {
    COMPARE_MS = 50,     /* symptoms are found at most this often, unless a node becomes stuck */
    WORST_AGE_MS = 5000, /* for how long a node's highest age is remembered */
    STEADY_MS = 3000,    /* enough for followers to reconnect after a pause */
    BEAT_GAP_MS = 500,   /* a longer gap between heartbeats is a pause */
    NETWORK_LASTS_MS = 1000,
    SLOW_DISK_LASTS_MS = 4000,
    ACUTE_MS = 1000,  /* after its last symptom, a node is ill and not yet recovering */
    PROBES_MS = 2000, /* after the last suspicion of a disk, all nodes keep probing */
    ROLES_SCAN_MS = 250,
    RESIGN_HUNG_MS = 250, /* lets heartbeat responses carry the diagnosis to the successor */
    RESIGN_MS = 3000,
    INHERIT_MS = 10000, /* older symptoms and delays are not taken over from a predecessor */
};

_Static_assert((int)NODES_MAX <= (int)SYMPTOM_NODES_MAX, "every member can be compared");

static size_t place_of(const struct controller *c, const struct member *m)
{
    return (size_t)(m - c->member);
}

/* ---- Symptoms ---- */

static bool is_stuck(const struct controller *c, const struct symptom_node *x)
{
    return x->data_age_ms > c->config.slow_ms || x->disk_age_ms > c->config.slow_ms;
}

static bool is_fresh(const struct controller *c, const struct member *m)
{
    return m->heard_ms >= 0 && c->now_ms - m->heard_ms <= c->grace_ms && m->fenced_ms < 0 &&
           m->ready && !m->stopping;
}

static void take_report(struct controller *c, struct member *m, const struct heartbeat *h,
                        int64_t gap_ms)
{
    struct symptom_node *x = &c->fitness.node[place_of(c, m)];
    uint32_t age_ms = (uint32_t)max_i64(h->data_age_ms, h->disk_age_ms);
    bool was_stuck = is_stuck(c, x);
    x->data_age_ms = h->data_age_ms;
    x->disk_age_ms = h->disk_age_ms;
    x->vitals = h->vitals;
    if (age_ms >= x->worst_age_ms || c->now_ms - m->fitness.worst_at_ms > WORST_AGE_MS) {
        x->worst_age_ms = age_ms;
        m->fitness.worst_at_ms = c->now_ms;
    }
    if (gap_ms > BEAT_GAP_MS || h->data_age_ms > BEAT_GAP_MS || !is_fresh(c, m))
        m->fitness.unsteady_ms = c->now_ms;
    if (was_stuck != is_stuck(c, x))
        c->fitness.compare_ms = 0;
}

static void compare_nodes(struct controller *c)
{
    const struct symptom_limits limits = {.stuck_ms = c->config.slow_ms,
                                          .unanswered_ms = c->config.lease_ms * 3 / 4};
    if (c->now_ms < c->fitness.compare_ms)
        return;
    c->fitness.compare_ms = c->now_ms + COMPARE_MS;
    for (size_t i = 0; i < c->members_n; i++) {
        const struct member *m = &c->member[i];
        struct symptom_node *x = &c->fitness.node[i];
        x->id = m->id;
        x->is_present = m->heard_ms >= 0 && c->now_ms - m->heard_ms <= c->config.liveness_ms;
        x->is_fresh = is_fresh(c, m);
        x->is_steady = x->is_fresh && c->now_ms - m->fitness.unsteady_ms >= STEADY_MS;
        x->is_excluded = member_is_slow(m);
        x->was_stuck = member_is_slow(m) && (m->fitness.evidence.kind == SYMPTOM_DATA_STUCK ||
                                             m->fitness.evidence.kind == SYMPTOM_STARVED);
    }
    symptoms_find(c->fitness.node, c->members_n, &limits, c->fitness.symptom);
}

/* ---- Diagnoses ---- */

static bool has_lasted(struct member_fitness *f, const struct symptom *s, int64_t gap_ms)
{
    if (s->kind == SYMPTOM_NONE) {
        f->beats = 0;
        f->lasted_ms = 0;
        return false;
    }
    f->lasted_ms += f->beats ? min_i64(gap_ms, BEAT_GAP_MS) : 0;
    f->beats += f->beats < UNFIT_BEATS;
    if (s->kind == SYMPTOM_DISK_HUNG || s->kind == SYMPTOM_DATA_STUCK)
        return f->beats >= UNFIT_BEATS;
    return f->lasted_ms >= (s->kind == SYMPTOM_DISK_SLOW ? SLOW_DISK_LASTS_MS : NETWORK_LASTS_MS);
}

static void scan_roles_soon(struct controller *c)
{
    for (size_t i = 0; i < c->members_n; i++)
        c->member[i].fitness.scan_ms = 0;
}

/* Returns true if the probation for this cause begins. */
static bool note_cause(struct controller *c, struct member *m, enum probation_cause cause)
{
    bool begins = probation_note(&m->probation, cause, c->now_ms);
    if (begins)
        scan_roles_soon(c);
    return begins;
}

static void note_ill(struct controller *c, struct member *m, const struct symptom *s)
{
    char evidence[SYMPTOM_TEXT_BYTES];
    if (note_cause(c, m, PROBATION_SLOW)) {
        c->fitness.compare_ms = 0; /* the symptoms of the others depend on it */
        symptom_describe(s, evidence);
        log_event(LOG_WARN, "placement", "a node is slow and loses its leaderships",
                  LOG_I("node", m->id), LOG_T("evidence", evidence),
                  LOG_I("data_age_ms", c->fitness.node[place_of(c, m)].data_age_ms),
                  LOG_I("disk_age_ms", c->fitness.node[place_of(c, m)].disk_age_ms));
    }
    if (m->fitness.rank < FITNESS_ILL)
        m->fitness.ill_since_ms = c->now_ms;
    m->fitness.evidence = *s;
    m->fitness.ill_ms = m->healthy_since_ms = c->now_ms;
}

static void note_full(struct controller *c, struct member *m)
{
    m->healthy_since_ms = c->now_ms;
    m->full_beats += m->full_beats < UNFIT_BEATS;
    if (m->full_beats == UNFIT_BEATS && note_cause(c, m, PROBATION_FULL))
        log_event(LOG_WARN, "placement", "a node's disk is full and it loses its leaderships",
                  LOG_I("node", m->id));
}

static void note_address(struct controller *c, struct member *m, uint32_t address)
{
    if (m->address && m->address != address && note_cause(c, m, PROBATION_ADDRESS))
        log_event(LOG_INFO, "placement", "a node has a new address, and leads when clients know it",
                  LOG_I("node", m->id), LOG_I("after_ms", PROBATION_ADDRESS_MS));
    m->address = address;
}

/* A term does not end while its cause is present, even if that has not lasted long enough to count.
 */
static void review_terms(struct controller *c, struct member *m, bool has_symptom, bool is_full)
{
    const bool is_present[PROBATION_CAUSES] = {[PROBATION_SLOW] = has_symptom,
                                               [PROBATION_FULL] = is_full,
                                               [PROBATION_ABSENCE] = m->fenced_ms >= 0};
    bool has_ended = false;
    for (enum probation_cause cause = 0; cause < PROBATION_CAUSES; cause++)
        has_ended |= !is_present[cause] && probation_review(&m->probation, cause, c->now_ms);
    if (has_ended && !probation_is_running(&m->probation))
        log_event(LOG_INFO, "placement", "a node may lead again", LOG_I("node", m->id));
}

static enum fitness_rank rank_of(const struct controller *c, const struct member *m)
{
    const struct symptom *s = &m->fitness.evidence;
    if (!member_is_slow(m))
        return FITNESS_FIT;
    if (c->now_ms - m->fitness.ill_ms > ACUTE_MS)
        return FITNESS_RECOVERING;
    bool is_hung = s->kind == SYMPTOM_DISK_HUNG && s->value >= c->config.liveness_ms;
    return is_hung ? FITNESS_HUNG : FITNESS_ILL;
}

static void set_rank(struct controller *c, struct member *m, enum fitness_rank rank)
{
    if (m->fitness.rank == rank)
        return;
    m->fitness.rank = rank;
    scan_roles_soon(c);
}

void diagnoses_hear(struct controller *c, struct member *m, const struct heartbeat *h,
                    int64_t gap_ms)
{
    const struct symptom *s = &c->fitness.symptom[place_of(c, m)];
    take_report(c, m, h, gap_ms);
    compare_nodes(c);
    bool lasts = has_lasted(&m->fitness, s, gap_ms);
    if (!member_is_slow(m) &&
        (s->kind == SYMPTOM_DISK_SLOW || h->disk_age_ms >= VITALS_STRAINED_MS))
        c->fitness.probes_until_ms = c->now_ms + PROBES_MS;
    m->fitness.has_shared_symptom = lasts && s->is_shared;
    if (lasts && !s->is_shared)
        note_ill(c, m, s);
    if (h->full)
        note_full(c, m);
    else
        m->full_beats = 0;
    if (h->address)
        note_address(c, m, h->address);
    review_terms(c, m, s->kind != SYMPTOM_NONE && !s->is_shared, h->full);
    set_rank(c, m, rank_of(c, m));
}

void diagnoses_forget(struct controller *c, struct member *m)
{
    set_rank(c, m, FITNESS_FIT);
    m->probation.term[PROBATION_SLOW].is_running = false;
    m->probation.term[PROBATION_FULL].is_running = false;
    m->full_beats = 0;
    m->fitness = (struct member_fitness){.unsteady_ms = c->now_ms};
    c->fitness.node[place_of(c, m)] = (struct symptom_node){0};
}

/* ---- Absences ---- */

/* An operator who restarts, replaces or removes a node has dealt with its earlier absences. After a
 * restart of the whole cluster, nothing is known about how the nodes stopped. */
void diagnoses_note_fenced(struct controller *c, struct member *m, const struct view_node *n)
{
    if (m->stopping || absence_is_planned(c, n) || !slice_eq_str(n->state, "fenced"))
        m->probation.term[PROBATION_ABSENCE].is_running = false;
    else if (m->is_known && note_cause(c, m, PROBATION_ABSENCE))
        log_event(LOG_WARN, "placement", "a node has failed repeatedly, and is put on probation",
                  LOG_I("node", m->id));
}

/* The term counts from the node's return. */
void diagnoses_note_unfenced(struct controller *c, struct member *m)
{
    struct probation_term *t = &m->probation.term[PROBATION_ABSENCE];
    if (c->now_ms - t->seen_ms > PROBATION_MEMORY_MS)
        t->is_running = false;
    if (t->is_running)
        t->seen_ms = c->now_ms;
}

/* ---- Passing diagnoses on ---- */

static struct node_record record_of(const struct controller *c, const struct member *m)
{
    struct node_record r = {.node = m->id,
                            .address = m->address,
                            .lateness_ms = (uint32_t)m->lateness_ms,
                            .probation = m->probation};
    probation_shift(&r.probation, -c->now_ms);
    /* Only a heartbeat ends a term, and a dead node must not delay restarts for ever. */
    (void)probation_review(&r.probation, PROBATION_ADDRESS, 0);
    return r;
}

void diagnoses_list(const struct controller *c, bool has_all, struct diagnoses *out)
{
    out->n = out->records_n = 0;
    out->move_slowdown = c->pace.slowdown;
    out->wants_probes = c->now_ms < c->fitness.probes_until_ms;
    for (size_t i = 0; i < c->members_n && out->records_n < CATALOGUE_NODES_MAX; i++) {
        const struct member *m = &c->member[i];
        if (probation_is_running(&m->probation) || (has_all && m->is_known))
            out->record[out->records_n++] = record_of(c, m);
        if (member_is_slow(m) && m->fenced_ms < 0)
            out->item[out->n++] = (struct diagnosis){
                .node = m->id,
                .rank = m->fitness.rank,
                .evidence = m->fitness.evidence,
                .ban_ms = (uint32_t)m->probation.term[PROBATION_SLOW].length_ms,
                .left_ms = (uint32_t)probation_left_ms(&m->probation, PROBATION_SLOW, c->now_ms)};
    }
}

void controller_diagnoses(const struct controller *c, struct diagnoses *out)
{
    diagnoses_list(c, true, out);
}

static void inherit_record(const struct controller *c, struct member *m,
                           const struct node_record *r, int64_t age_ms)
{
    m->is_known = true;
    m->address = r->address;
    m->probation = r->probation;
    probation_shift(&m->probation, c->now_ms - age_ms);
    m->probation.term[PROBATION_SLOW].is_running = false; /* unless it has a diagnosis */
    if (age_ms <= INHERIT_MS)
        m->lateness_ms = r->lateness_ms;
}

static void inherit_diagnosis(const struct controller *c, struct member *m,
                              const struct diagnosis *v)
{
    int64_t length_ms = min_i64(v->ban_ms, PROBATION_MAX_MS);
    m->probation.term[PROBATION_SLOW] =
        (struct probation_term){.is_running = true,
                                .length_ms = length_ms,
                                .seen_ms = c->now_ms + min_i64(v->left_ms, length_ms) - length_ms};
    m->fitness.rank = v->rank;
    m->fitness.evidence = v->evidence;
    m->fitness.ill_since_ms = c->now_ms;
    m->fitness.ill_ms = v->rank >= FITNESS_ILL ? c->now_ms : c->now_ms - ACUTE_MS - 1;
}

void controller_inherit(struct controller *c, const struct diagnoses *from, int64_t age_ms)
{
    for (struct member *m = c->member; m < c->member + c->members_n; m++) {
        for (size_t i = 0; i < from->records_n; i++)
            if (from->record[i].node == m->id)
                inherit_record(c, m, &from->record[i], age_ms);
        for (size_t i = 0; i < from->n && age_ms <= INHERIT_MS; i++)
            if (from->item[i].node == m->id)
                inherit_diagnosis(c, m, &from->item[i]);
    }
}

void controller_exclusions(const struct controller *c, struct exclusions *out)
{
    struct diagnoses v;
    diagnoses_list(c, false, &v);
    diagnoses_exclusions(&v, out);
}

void diagnoses_describe(const struct controller *c, const struct member *m,
                        struct controller_node *out)
{
    for (enum probation_cause cause = 0; cause < PROBATION_CAUSES; cause++) {
        int64_t left_ms = probation_left_ms(&m->probation, cause, c->now_ms);
        out->on_probation[cause] =
            m->probation.term[cause].is_running && (out->alive || left_ms > 0);
        out->probation_left_ms = max_i64(out->probation_left_ms, left_ms);
    }
    out->full = member_is_full(m);
    out->slow = member_is_slow(m) || m->fitness.has_shared_symptom;
    out->rank = m->fitness.rank;
    if (member_is_slow(m))
        out->evidence = m->fitness.evidence;
    else if (out->slow)
        out->evidence = c->fitness.symptom[place_of(c, m)];
}

/* ---- Roles ---- */

bool controller_should_resign(const struct controller *c)
{
    for (const struct member *m = c->member; m < c->member + c->members_n; m++) {
        if (m->id != c->config.node_id || m->fitness.rank < FITNESS_ILL)
            continue;
        /* An election interrupts changes, so it waits unless this node cannot commit any. */
        bool is_hung = m->fitness.evidence.kind == SYMPTOM_DISK_HUNG;
        return m->fitness.ill_ms - m->fitness.ill_since_ms >=
               (is_hung ? RESIGN_HUNG_MS : RESIGN_MS);
    }
    return false;
}

/* As exclusions_leader_rank. */
static enum fitness_rank leader_rank(const struct member *m)
{
    return probation_is_running(&m->probation)
               ? probation_leader_rank(m->fitness.rank, member_is_full(m))
               : FITNESS_FIT;
}

/* The nodes to which m may hand a leadership. Returns how many. */
static int32_t list_successors(const struct controller *c, const struct member *m, int32_t *out)
{
    int32_t n = 0;
    for (const struct member *x = c->member; x < c->member + c->members_n; x++)
        if (is_fresh(c, x) && !member_is_full(x) && leader_rank(x) < leader_rank(m))
            out[n++] = x->id;
    return n;
}

bool diagnoses_find_role(struct controller *c, struct member *m)
{
    int32_t successor[NODES_MAX];
    struct exclusions excluded;
    if (!probation_is_running(&m->probation) || m->fenced_ms >= 0 || c->now_ms < m->fitness.scan_ms)
        return false;
    m->fitness.scan_ms = c->now_ms + ROLES_SCAN_MS;
    int32_t successors_n = list_successors(c, m, successor);
    /* A new controller has yet to hear the others. */
    if (c->now_ms - c->start_ms < c->grace_ms)
        m->fitness.scan_ms = c->now_ms + TICK_MS;
    controller_exclusions(c, &excluded);
    for (size_t i = 0; i < c->view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(c->view, i);
        for (int32_t k = 0; !t->deleted && k < t->partitions_n; k++) {
            const struct view_partition *p = &t->partition[k];
            for (int32_t j = 0; p->leader == m->id && j < p->isr_n; j++)
                if (view_ids_have(successor, successors_n, p->isr[j]))
                    return true;
            if (p->leader != m->id && view_ids_have(p->isr, p->isr_n, m->id) &&
                exclusions_keep_out(&excluded, m->id, p->isr, p->isr_n, t->min_insync_replicas))
                return true;
        }
    }
    return false;
}
