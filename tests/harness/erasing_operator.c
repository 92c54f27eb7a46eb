/* The operator of `--erase`. It also stands in for the tracer, which searches the replicas that
 * run, and confirms the ledger and the index. */
#include "harness/accident.h"
#include "harness/damage.h"
#include "harness/erasing.h"

#include "base/minmax.h"

#include <stdio.h>

enum {
    ASK_US = 150000,
    LEAVE_MOST_US = 2000000,
    CUT_ONE_IN = 10,
    CUT_KEEPS = 30,
    MOVE_ONE_IN = 12,
    ELECT_ONE_IN = 2,
};

int erasing_find_leader(struct cluster *c, int place)
{
    const struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    const struct view_topic *t =
        node_runs(c, n) && n->serving
            ? view_topic_by_name(member_view(n->core), slice_str(erasing_topic_name(place)))
            : NULL;
    return t && t->partition[0].leader > 0 ? t->partition[0].leader - 1 : -1;
}

/* ---- searching ---- */

struct person_search {
    int person;
    int64_t last_of_key[ERASING_KEYS]; /* of the person's records in the table */
    bool is_early;                     /* one of them is not committed yet */
    int64_t committed;
    struct erased_range *range;
    size_t range_n, range_cap;
};

static void note_keys(struct erasing_walk *w, const struct wire_batch *b, int64_t offset,
                      const struct erasing_fact *found)
{
    (void)b;
    struct person_search *s = w->arg;
    const struct erasing_record *r = found->record >= 0 ? &erasing->record[found->record] : NULL;
    if (!r || r->person != s->person)
        return;
    s->is_early |= offset >= s->committed;
    if (w->place == ERASING_TABLE)
        s->last_of_key[r->key] = max_i64(s->last_of_key[r->key], offset);
}

static void note_range(struct erasing_walk *w, const struct wire_batch *b, int64_t offset,
                       const struct erasing_fact *found)
{
    struct person_search *s = w->arg;
    struct erasing_fact *f = erasing_fact(w->place, offset, b->partition_leader_epoch);
    const struct erasing_record *r = found->record >= 0 ? &erasing->record[found->record] : NULL;
    if (!r || (r->person != s->person && offset >= s->last_of_key[r->key]))
        return;
    s->is_early |= !f;
    if (!f || f->erased || f->found == erasing->looks)
        return;
    f->found = erasing->looks;
    MEM_ROOM(s->range, s->range_n, s->range_cap, 64);
    s->range[s->range_n++] = (struct erased_range){.first = offset,
                                                   .last = offset,
                                                   .leader_epoch = b->partition_leader_epoch,
                                                   .min_timestamp = found->time_ms,
                                                   .max_timestamp = found->time_ms};
}

/* Returns false if the leader cannot be searched. */
static bool search_replicas(struct cluster *c, struct erasing_walk w, const struct sim_node *leader)
{
    struct person_search *s = w.arg;
    bool is_whole = true;
    for (struct sim_node *n = c->node; n < c->node + c->nodes; n++) {
        const struct partition *p = erasing_partition(n, w.place);
        if (!p || !node_runs(c, n))
            continue;
        w.below = n == leader ? INT64_MAX : p->high_watermark;
        s->committed = p->high_watermark;
        damage_hide(c, n, true);
        is_whole &= erasing_walk_log(&w, n) || n != leader;
        damage_hide(c, n, false);
    }
    return is_whole;
}

/* In a compacted topic, the earlier records of the person's keys go too. */
static bool search_place(struct cluster *c, int place, int person, struct request *r,
                         struct erasure_topic *out)
{
    const struct view_topic *t = erasing_topic(c, place);
    const struct sim_node *n = t->partition->leader > 0 ? &c->node[t->partition->leader - 1] : NULL;
    const struct partition *p = n && node_runs(c, n) ? erasing_partition(n, place) : NULL;
    if (!p || p->role != ROLE_LEADER || p->leader_epoch != t->partition->leader_epoch ||
        plog_stable_offset(p->log) < plog_end_offset(p->log))
        return false;
    struct person_search s = {.person = person};
    struct erasing_walk w = {
        .c = c, .place = place, .reads_tier = true, .visit = note_keys, .arg = &s};
    erasing->looks++;
    bool is_whole = search_replicas(c, w, n);
    w.visit = note_range;
    is_whole = is_whole && search_replicas(c, w, n) && !s.is_early;
    struct erasure_partition *found = arena_alloc(&r->arena, sizeof *found);
    struct erased_range *range = arena_zalloc(&r->arena, s.range_n + 1, sizeof *range);
    for (size_t i = 0; i < s.range_n; i++)
        range[i] = s.range[i];
    *found = (struct erasure_partition){.end = p->high_watermark,
                                        .records = (int64_t)s.range_n,
                                        .range = range,
                                        .range_n = s.range_n};
    if (erasing->summarizes) {
        found->start =
            (struct erasure_start){.leader_epoch = p->leader_epoch, .offset = partition_start(p)};
        erasing->place[place].reported_start =
            max_i64(erasing->place[place].reported_start, found->start.offset);
    }
    *out = (struct erasure_topic){.id = t->id, .partition = found, .partitions_n = 1};
    mem_free(s.range);
    return is_whole;
}

/* Returns NULL if the search must be repeated later. */
static struct request *search_person(struct cluster *c, enum request_kind kind, int person)
{
    struct request *r = request_new(kind);
    struct erasure_topic *topic = arena_zalloc(&r->arena, ERASING_PLACES, sizeof *topic);
    for (int place = 0; place < ERASING_PLACES; place++) {
        if (!search_place(c, place, person, r, &topic[place])) {
            request_free(r);
            return NULL;
        }
    }
    r->erasure = (struct request_erasure){.topic = topic, .topics_n = ERASING_PLACES};
    return r;
}

/* ---- erasing ---- */

static void ask_accepting_loss(struct cluster *c, struct request *r)
{
    r->accept = (struct name_list){arena_alloc(&r->arena, sizeof(struct slice)), 1};
    r->accept.item[0] = SLICE_LIT("loses-records");
    control_ask(c, &c->node[c->leader], r, ASK_UNHEARD);
}

static bool batch_is_about(const struct table_writer *w, int person)
{
    for (int32_t i = 0; w->batch.n && i < w->n; i++)
        if (erasing->record[w->first_value + i].person == person)
            return true;
    return false;
}

static bool is_still_written(const struct cluster *c, int person)
{
    bool is = false;
    for (struct erasing_place *p = erasing->place; p < erasing->place + ERASING_PLACES; p++) {
        is |= !c->ending && batch_is_about(&p->txn.writer, person);
        for (int i = 0; i < ERASING_WRITERS; i++)
            is |= batch_is_about(&p->writer[i].w, person);
    }
    return is;
}

static void request_erasure(struct cluster *c, int person)
{
    struct request *r =
        is_still_written(c, person) ? NULL : search_person(c, REQUEST_ERASE, person);
    if (!r)
        return;
    cluster_trace(c, "the operator erases person %d", person);
    erasing->person[person].elections = erasing->elections;
    r->erasure.reference = slice_str(arena_printf(&r->arena, "%d", person));
    r->erasure.has_digest = true;
    ask_accepting_loss(c, r);
}

static void search_last(struct cluster *c, const struct view_erasure *e)
{
    struct slice reference = e->reference;
    int person = (int)slice_take_int(&reference, ERASING_PERSONS_MAX);
    struct request *r = search_person(c, REQUEST_ERASURE_EXTEND, person);
    if (!r)
        return;
    bool is_clean = true;
    for (int place = 0; place < ERASING_PLACES; place++)
        is_clean &= r->erasure.topic[place].partition->range_n == 0;
    cluster_trace(c, "the last search for person %d %s", person,
                  is_clean ? "is clean" : "finds more");
    r->erasure.id = e->id;
    r->erasure.sequence = e->sequence;
    r->erasure.topics_n = is_clean ? 0 : ERASING_PLACES;
    control_ask(c, &c->node[c->leader], r, ASK_UNHEARD);
}

void erasing_confirm_for_tracers(struct cluster *c, const struct view *v)
{
    for (int32_t node = 1; node <= c->nodes; node++) {
        for (enum erasure_part part = ERASURE_LEDGER; part < ERASURE_PARTS; part++) {
            if (!view_pending_erasure(v, 0) || !c->node[node - 1].serving ||
                view_erasure_confirmed(v, node, part) >= view_erasure_sequence(v))
                continue;
            struct request *r = request_new(REQUEST_ERASURE_CONFIRM);
            r->erasure = (struct request_erasure){
                .sequence = view_erasure_sequence(v), .node_id = node, .part = part};
            control_ask(c, &c->node[c->leader], r, ASK_UNHEARD);
        }
    }
}

static void erase_persons(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    const struct view_erasure *e;
    if (!c->ending && c->now_us >= erasing->leave_us && erasing->persons_n < ERASING_PERSONS_MAX) {
        int *active = &erasing->active[cluster_random(c, ERASING_ACTIVE)];
        erasing->leave_us = c->now_us + cluster_between(c, 0, LEAVE_MOST_US);
        erasing->person[*active].state = PERSON_LEFT;
        *active = erasing->persons_n++;
    }
    for (int i = 0; i < erasing->persons_n; i++)
        if (erasing->person[i].state == PERSON_LEFT)
            request_erasure(c, i);
    for (size_t i = 0; (e = view_pending_erasure(v, i)); i++)
        if (view_erasure_state(v, e) == ERASURE_CHECKING && !e->is_checked)
            search_last(c, e);
    erasing_confirm_for_tracers(c, v);
    view_unref(v);
}

/* ---- other changes of the logs ---- */

/* To any offset, also one within a batch. */
static void cut_log(struct cluster *c)
{
    int leader = erasing_find_leader(c, ERASING_LOG);
    const struct partition *p =
        leader < 0 ? NULL : erasing_partition(&c->node[leader], ERASING_LOG);
    if (!p || p->high_watermark <= partition_start(p) + CUT_KEEPS)
        return;
    struct request *r = request_new(REQUEST_CUT);
    int64_t *offset = arena_alloc(&r->arena, sizeof *offset);
    *offset = cluster_between(c, partition_start(p), p->high_watermark - CUT_KEEPS);
    r->name = slice_str(erasing_topic_name(ERASING_LOG));
    r->cut = (struct request_cut){offset, 1};
    ask_accepting_loss(c, r);
}

static void elect_and_move(struct cluster *c)
{
    const struct view_topic *t = erasing_topic(c, (int)cluster_random(c, ERASING_PLACES));
    if (erasing->loses && t->partition->leader < 0 && cluster_random(c, ELECT_ONE_IN) == 0) {
        cluster_trace(c, "the operator elects uncleanly: %.*s", SLICE_FMT(t->name));
        erasing->elections++;
        accidents_ask(c, REQUEST_ELECT,
                      (struct request_partition){.topic = t->id, .unclean = true});
    }
    if (erasing->moves && !c->ending && cluster_random(c, MOVE_ONE_IN) == 0)
        erasing->moved +=
            accidents_move(c, t, 0, 1 + (int32_t)cluster_random(c, (uint64_t)c->nodes));
}

void erasing_operator_tick(struct cluster *c)
{
    if (c->now_us < erasing->ask_us || c->leader < 0 || !c->node[c->leader].core ||
        !node_runs(c, &c->node[c->leader]))
        return;
    erasing->ask_us = c->now_us + ASK_US;
    erasing->summarizes = erasing_summarizes(c);
    erase_persons(c);
    elect_and_move(c);
    if (!c->ending && cluster_random(c, c->tiered ? 4 * CUT_ONE_IN : CUT_ONE_IN) == 0)
        cut_log(c);
}
