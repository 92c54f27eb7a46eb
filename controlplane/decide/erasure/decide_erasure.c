#include "decide/erasure/decide_erasure.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/minmax.h"
#include "base/name_summary.h"
#include "catalogue/erasure/erased_identity.h"
#include "catalogue/erasure/erasure_members.h"
#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/erasure/erasure_report.h"
#include "catalogue/erasure/erasure_scope.h"
#include "catalogue/history/skips.h"
#include "catalogue/masks/view_personal.h"
#include "decide/decisions.h"
#include "decide/erasure/erasure_archive.h"
#include "decide/plan_waiting.h"
#include "policy/access/approval.h"
#include "policy/masks/erasure_digest.h"
#include "policy/masks/personal.h"

#include <inttypes.h>

/* --- rows --- */

/* A node's progress can be ahead of a catalogue that has been recovered from an older copy. The
 * report of an erasure relies on a sequence being at least the time. */
int64_t erasure_next_sequence(struct plan *p)
{
    const struct part_erasures *part = full_of(p->v)->parts.erasures;
    int64_t used = view_erasure_sequence(p->v);
    for (size_t i = 0; part && i < part->confirmations_n; i++)
        for (int k = 0; k < ERASURE_PARTS; k++)
            used = max_i64(used, part->confirmation[i].sequence[k]);
    return max_i64(used + 1, p->r->now_ms);
}

int64_t erasure_next_id(struct plan *p)
{
    size_t n = view_erasures_n(p->v);
    int64_t last = n ? view_erasure_at(p->v, n - 1)->id : 0;
    for (size_t i = 0; view_erasure_summary(p->v, i); i++)
        last = max_i64(last, erasure_last_id(view_erasure_summary(p->v, i)));
    return max_i64(meta_number(p->c, meta_name(META_KEY_NEXT_ERASURE_ID), 1), last + 1);
}

static void put_if_unchanged(struct plan *p, struct row r)
{
    facts_put(&p->facts, &r, rows_rev(&p->c->rows, &r));
}

void erasure_raise_id(struct plan *p, int64_t next)
{
    if (next > erasure_next_id(p))
        put_if_unchanged(p, meta_row(META_KEY_NEXT_ERASURE_ID, next, SLICE_LIT("")));
}

void erasure_put_head(struct plan *p, const struct erasure_head *head)
{
    put_if_unchanged(p, erasure_head_row(head, plan_level(p), &p->arena));
}

bool erasure_put_step(struct plan *p, const uint8_t key[ERASURE_KEY_BYTES],
                      struct erasure_step step)
{
    step.sequence = erasure_next_sequence(p);
    step = erasure_steps_merge(&step, 1, &p->arena);
    struct row r = erasure_step_row(key, &step, plan_level(p), &p->arena);
    uint8_t hash[ERASURE_HASH_BYTES];
    erasure_step_hash(&step, hash);
    if (erasure_step_find(view_erasure_by_key(p->v, key), hash) != SIZE_MAX ||
        rows_rev(&p->c->rows, &r) || map_put(&p->erasure_steps, r.cell[META_NAME].b, p))
        return false;
    facts_put(&p->facts, &r, 0);
    return true;
}

struct erasure_topic erasure_topic_of(struct plan *p, const struct view_topic *t, struct slice kind)
{
    const struct view_topic *origin = t->deleted ? NULL : view_contract_origin(p->v, t);
    struct subject_items subjects =
        origin ? personal_subjects(&origin->contract->personal) : (struct subject_items){0};
    subjects = subject_items_of_kind(&subjects, kind);
    return (struct erasure_topic){.id = t->id,
                                  .origin = t->deleted ? t->id : t->origin,
                                  .created_ms = t->created_ms,
                                  .name = view_topic_name(t),
                                  .subject = subject_items_join(&subjects, &p->arena)};
}

/* --- what requests share --- */

static void set_target(struct plan *p, int64_t id)
{
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Erasure/%" PRId64, id)));
}

static void put_report(struct json_writer *w, const struct view_erasure *e)
{
    json_begin_object(w);
    erasure_put_summary(w, e);
    erasure_put_topics(w, e);
    json_end_object(w);
}

static void audit(struct plan *p, const struct view_erasure *e)
{
    set_target(p, e->id);
    struct json_writer w;
    plan_add_detail(p, ",\"erasure\":");
    plan_detail_writer(p, &w);
    put_report(&w, e);
}

static bool reject_step(struct plan *p, const char *problem)
{
    outcome_set(p->out, ERR_INVALID, "erasure.invalid", "the erasure is invalid: %s", problem);
    return false;
}

/* A later step keeps the places of the earlier ones, whatever the contract says now. */
static struct erasure_topic requested_topic(struct plan *p, const struct view_topic *t)
{
    if (p->r->kind == REQUEST_ERASE)
        return erasure_topic_of(p, t, p->r->erasure.kind);
    const struct view_erasure *e = view_erasure_by_id(p->v, p->r->erasure.id);
    struct erasure_topic topic = erasure_topic_of(p, t, e->kind);
    struct slice searched = erasure_searched_places(p->v, e, t);
    if (searched.n > 0)
        topic.subject = searched;
    return topic;
}

/* A topic that has been removed since the search keeps its entry, because backups and the journal
 * may still have its records. Its tombstone knows only its name. */
static bool identify_topic(struct plan *p, struct erasure_topic *topic, size_t *room)
{
    const struct view_topic *t = view_topic_by_id(p->v, &topic->id);
    if (!t) {
        outcome_set(p->out, ERR_NOT_FOUND, "topic.unknown",
                    "a topic of the erasure does not exist any more: request it again");
        return false;
    }
    if (t->internal)
        return reject_step(p, "the cluster's own topics cannot be erased");
    if (view_is_object_store(t) && p->r->kind == REQUEST_ERASE)
        return reject_step(p, "attachments go with the records that name them, so erase those");
    for (size_t k = 0; k < topic->partitions_n && !t->deleted; k++) {
        struct erasure_partition *partition = (struct erasure_partition *)&topic->partition[k];
        if (partition->partition >= t->partitions_n)
            return reject_step(p, "it names a partition that does not exist");
        if (view_is_object_store(t)) /* chunks do not count as records */
            partition->records = 0;
        erased_ranges_place(t, partition, room, &p->arena);
    }
    struct erasure_topic known = requested_topic(p, t);
    known.partition = topic->partition;
    known.partitions_n = topic->partitions_n;
    *topic = known;
    return true;
}

/* Validates the request's step, and returns it sorted and with the topics' identities. */
static bool take_step(struct plan *p, struct erasure_step *out)
{
    struct erasure_step step = erasure_request_step(&p->r->erasure);
    if (erasure_step_ranges(&step) > ERASURE_STEP_RANGES_MAX) {
        outcome_set(p->out, ERR_LIMIT, "erasure.too-large",
                    "the records form %zu separate ranges of offsets, and a request can have %d: "
                    "erase them in several requests",
                    erasure_step_ranges(&step), ERASURE_STEP_RANGES_MAX);
        return false;
    }
    const char *problem = erasure_step_problem(&step);
    if (problem)
        return reject_step(p, problem);
    step.time_ms = p->r->now_ms;
    *out = erasure_steps_merge(&step, 1, &p->arena);
    size_t room = ERASURE_STEP_RANGES_MAX - erasure_step_ranges(out);
    for (size_t i = 0; i < out->topics_n; i++)
        if (!identify_topic(p, (struct erasure_topic *)&out->topic[i], &room))
            return false;
    return true;
}

/* --- beginning --- */

static bool has_record_since(const struct erasure_topic *topic, int64_t time_ms)
{
    for (size_t k = 0; k < topic->partitions_n; k++)
        for (size_t i = 0; i < topic->partition[k].range_n; i++) {
            int64_t timestamp = topic->partition[k].range[i].max_timestamp;
            if (timestamp > time_ms || timestamp < 0)
                return true;
        }
    return false;
}

void erasure_ask_approval(struct plan *p, const struct erasure_topic *topic, struct slice reference,
                          const char *what)
{
    const struct view_topic *t = view_topic_by_id(p->v, &topic->id);
    struct slice name = view_topic_name(t), governed = view_is_derived(t) ? t->parent.topic : name;
    const struct policy policy = policy_resolve(p->v->policy, p->v->policies_n, governed);
    bool has_minimum = policy.retention_min_ms > 0;
    /* Records that only the last search will find may be of any age. */
    bool has_more = p->r->kind != REQUEST_ERASE || p->r->erasure.more_records > 0;
    bool overrides = has_minimum &&
                     (has_more || has_record_since(topic, p->r->now_ms - policy.retention_min_ms));
    plan_note_policies_checked(p);
    if (policy.deletion_approval < APPROVAL_SECOND && !overrides)
        return;
    plan_impact(p, IMPACT_NEEDS_CONSENT, DOCUMENT_TOPIC, name, -1,
                "%s: this erasure waits for a second person",
                overrides ? "it overrides a policy's retention.min" : "a policy requires approval");
    /* An approval compares this text, so it does not depend on the time. */
    const char *text = arena_printf(&p->arena, "erase %s of %.*s%s%s%.*s", what, SLICE_FMT(name),
                                    has_minimum ? " (a policy has retention.min)" : "",
                                    reference.n ? ", reference " : "", SLICE_FMT(reference));
    waiting_need(p, &(struct need){.kind = DOCUMENT_TOPIC,
                                   .name = name,
                                   .team = view_topic_team(p->v, t),
                                   .topic = t,
                                   .what = text,
                                   .strict = policy.deletion_approval == APPROVAL_INDEPENDENT});
}

/* A topic without ranges needs the same permission and approval, because the last search may find
 * records in it, and restores drop the subject's records from it. */
static void check_topic(struct plan *p, const struct erasure_topic *topic)
{
    const struct view_topic *t = view_topic_by_id(p->v, &topic->id);
    int64_t records = erasure_topic_records(topic);
    struct slice team = t->deleted ? SLICE_NULL : view_topic_team(p->v, t);
    plan_set_about(p, arena_printf(&p->arena, "records of %.*s", SLICE_FMT(topic->name)));
    if (!plan_owner(p, -1, team) || t->deleted)
        return;
    if (records)
        plan_impact(p, IMPACT_RECORDS_LOST, DOCUMENT_TOPIC, topic->name, records,
                    "%" PRId64 " record%s will be erased", records, records == 1 ? "" : "s");
    if (records || !view_is_derived(t))
        erasure_ask_approval(p, topic, p->r->erasure.reference,
                             arena_printf(&p->arena, "%s%" PRId64 " record%s",
                                          p->r->erasure.more_records ? "at least " : "", records,
                                          records == 1 ? "" : "s"));
}

static void check_guards(struct plan *p, const struct view_erasure *e)
{
    int64_t records = e->records + p->r->erasure.more_records;
    if (e->gaps_n)
        plan_guard(p, -1, GUARD_INCOMPLETE, "",
                   "the search did not cover everything: %.*s (%.*s)%s; records may remain there",
                   SLICE_FMT(e->gap->topic), SLICE_FMT(e->gap->reason),
                   name_summary_rest(&p->arena, e->gaps_n, 1));
    (void)plan_guard(p, -1, GUARD_LOSES_RECORDS, "",
                     "the erasure removes %" PRId64 " record%s for good", records,
                     records == 1 ? "" : "s");
}

static bool is_valid_request(struct plan *p, const struct erasure_step *step)
{
    const struct request_erasure *asked = &p->r->erasure;
    if (!erasure_reference_is_valid(asked->reference))
        return reject_step(p, arena_printf(&p->arena,
                                           "a reference is one line of at most %d bytes of UTF-8",
                                           ERASURE_REFERENCE_MAX_BYTES));
    if (step->topics_n == 0)
        return reject_step(p, "it covers no partition");
    if (asked->more_records < 0 || asked->more_records > INT64_MAX / 4 ||
        (asked->more_records && !asked->has_digest))
        return reject_step(p, "only a subject's records can be left to the last search");
    return true;
}

/* The cluster has nothing in a skipped range, so this needs no guard. But a backup may have the
 * records, and searches a topic itself only if the erasure has a gap there. */
static void add_skipped_gaps(struct plan *p, struct erasure_step *step)
{
    struct erasure_gap *gap = arena_zalloc(&p->arena, step->gaps_n + step->topics_n, sizeof *gap);
    size_t n = 0;
    for (; n < step->gaps_n; n++)
        gap[n] = step->gap[n];
    for (size_t i = 0; i < step->topics_n && n < ERASURE_STEP_GAPS_MAX; i++) {
        const struct view_topic *t = view_topic_by_id(p->v, &step->topic[i].id);
        if (!t->deleted && view_skips(t).n > 0)
            gap[n++] = (struct erasure_gap){step->topic[i].name, -1, SLICE_LIT("skipped"), 0};
    }
    step->gap = gap;
    step->gaps_n = n;
}

/* An older backup may have these topics with a contract that declares no kinds. */
static struct slice spared_topics(struct plan *p, struct slice kind)
{
    struct bytes names = {0};
    for (size_t i = 0; kind.n > 0 && i < p->v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        const struct view_topic *origin = view_contract_origin(p->v, t);
        if (!origin || !contract_has_subjects(origin->contract) || view_is_object_store(t))
            continue;
        const struct subject_items all = personal_subjects(&origin->contract->personal);
        if (subject_items_of_kind(&all, kind).n == 0)
            bytes_printf(&names, "%s%.*s", names.n ? "\n" : "", SLICE_FMT(view_topic_name(t)));
    }
    struct slice text = names.n ? arena_copy(&p->arena, bytes_slice(&names)) : SLICE_NULL;
    bytes_free(&names);
    return text;
}

static bool take_subjects(struct plan *p, struct view_erasure *e)
{
    const struct request_erasure *asked = &p->r->erasure;
    memcpy(e->salt, asked->salt, sizeof e->salt);
    memcpy(e->digest, asked->digest, sizeof e->digest);
    e->more_digests = asked->more_digests;
    e->people = asked->people;
    e->kind = asked->kind;
    e->spared = spared_topics(p, e->kind);
    if (!erasure_head_is_valid(e) || erasure_digests_n(e) > (size_t)2 * ERASURE_PEOPLE_MAX)
        return reject_step(p, "its kind or its digests are malformed");
    return true;
}

void decide_erase(struct plan *p)
{
    const struct request_erasure *asked = &p->r->erasure;
    struct erasure_step step;
    plan_set_action(p, "erasure.begun");
    if (!take_step(p, &step) || !is_valid_request(p, &step))
        return;
    struct erasure_head head = {.e = {.id = erasure_next_id(p),
                                      .reference = asked->reference,
                                      .requester = p->r->principal,
                                      .approver = p->r->consent.principal,
                                      .created_ms = p->r->now_ms,
                                      .has_digest = asked->has_digest,
                                      .all_topics = asked->has_digest && asked->all_topics}};
    struct view_erasure *e = &head.e;
    memcpy(e->key, p->r->random + 48, sizeof e->key);
    if (!take_subjects(p, e))
        return;
    erasure_take_steps(e, &step, 1);
    if (view_erasure_by_key(p->v, e->key)) {
        outcome_set(p->out, ERR_CONFLICT, "state.moved", "the erasure's key is taken: try again");
        return;
    }
    for (size_t i = 0; i < step.topics_n; i++)
        check_topic(p, &step.topic[i]);
    plan_set_about(p, NULL);
    check_guards(p, e);
    if (e->has_digest)
        add_skipped_gaps(p, &step);
    erasure_take_steps(e, &step, 1);
    erasure_raise_id(p, e->id + 1);
    erasure_put_head(p, &head);
    (void)erasure_put_step(p, e->key, step);
    audit(p, e);
    if (asked->more_records)
        plan_add_detail(p, ",\"more_records\":%" PRId64, asked->more_records);
    if (p->r->dry_run) {
        struct json_writer w;
        plan_add_body(p, "\"erasure\":");
        plan_body_writer(p, &w);
        put_report(&w, e);
        plan_add_body(p, ",\"more_records\":%" PRId64 "}", asked->more_records);
    } else {
        plan_add_body(p, "\"erasure\":{\"id\":%" PRId64 "}}", e->id);
    }
}

/* --- progress --- */

static void note_clean_search(struct plan *p, const struct view_erasure *e)
{
    struct erasure_head head = erasure_head_of(e);
    plan_set_action(p, "erasure.checked");
    if (e->is_checked || erasure_home_of(e)->is_packed)
        return;
    /* A clean search counts only for the newest step, and only while all nodes confirm that. */
    if (e->sequence != p->r->erasure.sequence || view_erasure_nodes_confirmed(p->v) < e->sequence)
        return;
    head.checked_steps = e->steps;
    head.done_steps = erasure_done_steps(e);
    erasure_put_head(p, &head);
}

static bool has_gap(const struct view_erasure *e, const struct erasure_gap *g)
{
    for (size_t i = 0; i < e->gaps_n; i++)
        if (slice_eq(e->gap[i].topic, g->topic) && e->gap[i].partition == g->partition &&
            slice_eq(e->gap[i].reason, g->reason))
            return true;
    return false;
}

/* A repeated request must not be counted twice. */
static bool adds_something(const struct view_erasure *e, const struct erasure_step *step)
{
    for (size_t i = 0; i < step->gaps_n; i++)
        if (!has_gap(e, &step->gap[i]))
            return true;
    for (const struct erasure_topic *t = step->topic; t != NULL && t < step->topic + step->topics_n;
         t++)
        for (size_t k = 0; k < t->partitions_n; k++) {
            const struct erasure_partition *now = &t->partition[k];
            const struct erasure_partition *known =
                erasure_partition_of(erasure_topic_by_id(e, &t->id), now->partition);
            if (!known || !erased_ranges_include(known, now))
                return true;
        }
    return false;
}

void decide_erasure_extend(struct plan *p)
{
    const struct view_erasure *e = view_erasure_by_id(p->v, p->r->erasure.id);
    int64_t if_sequence = p->r->erasure.if_sequence;
    struct erasure_step step;
    plan_set_action(p, "erasure.extended");
    if (!e) {
        outcome_set(p->out, ERR_NOT_FOUND, "erasure.unknown", "there is no erasure %" PRId64,
                    p->r->erasure.id);
        return;
    }
    set_target(p, e->id);
    if (p->r->erasure.topics_n == 0) {
        note_clean_search(p, e);
        return;
    }
    if (if_sequence && if_sequence != view_erasure_sequence(p->v)) {
        outcome_set(p->out, ERR_CONFLICT, "state.moved", "an erasure has a newer step: try again");
        return;
    }
    if (!take_step(p, &step) || step.topics_n == 0)
        return;
    /* A request with if_sequence cannot take effect twice, because it changes the sequence. */
    if (!if_sequence && !adds_something(e, &step))
        return;
    step.time_ms = max_i64(step.time_ms, e->updated_ms + 1); /* so that its hash is new */
    if (erasure_put_step(p, e->key, step) && erasure_home_of(e)->is_packed) {
        const struct erasure_head head = erasure_head_of(e);
        erasure_unpack(p, e);
        erasure_put_head(p, &head);
        erasure_settle_packs(p);
    }
    struct view_erasure added = *e;
    erasure_take_steps(&added, &step, 1);
    audit(p, &added);
}

void decide_erasure_confirm(struct plan *p)
{
    const struct request_erasure *asked = &p->r->erasure;
    const struct view_node *n = view_node_by_id(p->v, asked->node_id);
    struct erasure_confirmation c = view_erasure_confirmation(p->v, asked->node_id);
    bool is_standby = asked->node_id == ERASURE_STANDBY;
    enum erasure_part part = is_standby ? ERASURE_LOGS : asked->part;
    plan_set_action(p, "erasure.confirmed");
    if (part >= ERASURE_PARTS || asked->sequence < 0 || asked->sequence > INT64_MAX / 2) {
        (void)reject_step(p, "the part or the sequence is out of range");
        return;
    }
    if (!is_standby && (!n || view_node_is_gone(n))) {
        outcome_set(p->out, ERR_NOT_FOUND, "node.unknown", "there is no node %d", asked->node_id);
        return;
    }
    if (n && asked->broker_epoch && asked->broker_epoch != n->broker_epoch) {
        outcome_set(p->out, ERR_CONFLICT, "broker-epoch", "node %d has restarted since", n->id);
        return;
    }
    /* A node may have restarted with an older disk, so it confirms every part again. */
    if (n && c.broker_epoch != n->broker_epoch)
        c = (struct erasure_confirmation){.node = n->id, .broker_epoch = n->broker_epoch};
    if (view_erasures_n(p->v) == 0 || asked->sequence == c.sequence[part])
        return;
    c.sequence[part] = asked->sequence; /* a lower one withdraws a confirmation */
    put_if_unchanged(p, erasure_confirmation_row(&c, plan_level(p), &p->arena));
    if (n)
        plan_set_target(p, slice_str(arena_printf(&p->arena, "Node/%d", n->id)));
    plan_add_detail(p, ",\"part\":\"%s\"", is_standby ? "standby" : erasure_part_name(part));
}

void decide_erasure_finish(struct plan *p)
{
    const struct view_erasure *e = view_finished_erasure(p->v);
    plan_set_action(p, e ? "erasure.done" : "erasure.archived");
    if (!e) {
        if (view_erasures_need_archiving(p->v))
            archive_continue(p);
        return;
    }
    ASSERT(e->is_checked);
    struct erasure_head head = erasure_head_of(e);
    head.done_steps = e->steps;
    head.e.done_ms = max_i64(p->r->now_ms, 1);
    archive_finished(p, e, &head);
    audit(p, e);
}
