/* `<topic>.quarantine`: a topic without a contract that only the cluster writes to. */
#include "decide/decisions.h"
#include "decide/plan_steps.h"

#include "decide/placing.h"
#include "decide/plan_consent.h"
#include "decide/soft_delete.h"
#include "policy/delivery/quarantine.h"

#include <stdio.h>

enum { NAME_MAX_BYTES = 249 };

static struct slice name_for(struct plan *p, struct slice topic)
{
    return slice_str(arena_printf(&p->arena, "%.*s" QUARANTINE_SUFFIX, SLICE_FMT(topic)));
}

static bool name_is_free(struct plan *p, int index, const struct contract *k, struct slice name,
                         const struct view_topic *q)
{
    struct slice other = q ? SLICE_NULL : topic_collision(p, name);
    if (name.n > NAME_MAX_BYTES)
        plan_violation(p, index, VIOLATION_QUARANTINE_NAME, "/mode",
                       "quarantine needs a topic %.*s, but names are limited to %d bytes, which "
                       "leaves %zu for this topic's name",
                       SLICE_FMT(name), NAME_MAX_BYTES,
                       NAME_MAX_BYTES - (sizeof QUARANTINE_SUFFIX - 1));
    else if (soft_delete_says(p, other))
        plan_violation(p, index, VIOLATION_TOPIC_KEPT, "/mode", "%s", soft_delete_says(p, other));
    else if ((q && !view_is_quarantine(q)) || plan_document(p, DOCUMENT_TOPIC, name) || other.p)
        plan_violation(p, index, VIOLATION_QUARANTINE_TAKEN, "/mode",
                       "quarantine needs the name %.*s, but the topic %.*s uses it: delete that "
                       "one, or choose another mode for %.*s",
                       SLICE_FMT(name), SLICE_FMT(other.p ? other : name), SLICE_FMT(k->name));
    else
        return true;
    return false;
}

static void put_min_insync(struct plan *p, struct slice id, int32_t min_insync)
{
    struct row r = config_row(id, SLICE_LIT("min.insync.replicas"),
                              slice_str(arena_printf(&p->arena, "%d", min_insync)));
    facts_put_any(&p->facts, &r);
}

static void make(struct plan *p, const struct contract *k, struct slice name)
{
    struct topic_id id = topic_new_id(p, name);
    struct row r = row_new(TABLE_TOPIC);
    r.cell[TOPIC_NAME].b = name;
    r.cell[TOPIC_ID].b = arena_copy(&p->arena, slice_of(id.bytes, sizeof id.bytes));
    r.cell[TOPIC_VERSION].i = topic_first_version(p, name);
    r.cell[TOPIC_SCHEMA_ID].i = VIEW_QUARANTINE_SCHEMA_ID;
    r.cell[TOPIC_CREATED].i = r.cell[TOPIC_UPDATED].i = p->r->now_ms;
    facts_put(&p->facts, &r, 0);
    topic_put_claim(p, name);
    topic_put_partitions(p, r.cell[TOPIC_ID].b, NULL, k->partitions, k->replicas);
    put_min_insync(p, r.cell[TOPIC_ID].b, k->min_insync_replicas);
    plan_change_fields(p, "create", DOCUMENT_TOPIC, name,
                       slice_str(arena_printf(&p->arena,
                                              "{\"pointer\":\"/partitions\",\"old\":null,"
                                              "\"new\":%d}",
                                              k->partitions)));
    consent_ask_subjects(p, name);
}

/* Matches the partitions and replicas of the parent topic, so that quarantined records are as
 * durable. */
static void fit(struct plan *p, const struct contract *k, const struct view_topic *q)
{
    struct slice id = slice_of(q->id.bytes, sizeof q->id.bytes);
    int32_t replicas = placing_replicas_of(p, q);
    bool grows = k->partitions > q->partitions_n, resized = k->replicas != replicas;
    bool safer = k->min_insync_replicas != q->min_insync_wanted;
    if (!grows && !resized && !safer)
        return;
    struct row row = topic_row_of(p, q);
    facts_put(&p->facts, &row, leaf_of(q)->rev);
    if (grows)
        topic_put_partitions(p, id, q, k->partitions, k->replicas);
    if (safer)
        put_min_insync(p, id, k->min_insync_replicas);
    if (resized || safer)
        placing_topic(p, q, k->min_insync_replicas, resized ? k->replicas : 0);
    plan_change_fields(
        p, "update", DOCUMENT_TOPIC, q->name,
        slice_str(arena_printf(&p->arena, "{\"pointer\":\"/partitions\",\"old\":%d,\"new\":%d}",
                               q->partitions_n, grows ? k->partitions : q->partitions_n)));
}

/* A topic with `once` gets its quarantine when a record first needs it (decide_quarantine). */
void plan_quarantine(struct plan *p, int index, const struct contract *k)
{
    struct slice name = name_for(p, k->name);
    const struct view_topic *q = view_topic_live(p->v, name);
    if (k->mode != MODE_QUARANTINE && k->once.id != ONCE_NONE && q && view_is_quarantine(q))
        fit(p, k, q);
    if (k->mode != MODE_QUARANTINE)
        return;
    if (!name_is_free(p, index, k, name, q))
        return;
    if (q)
        fit(p, k, q);
    else
        make(p, k, name);
}

static bool has_room(struct plan *p, const struct contract *k)
{
    char why[160];
    if (p->v->topics_all_n >= CATALOGUE_TOPICS_MAX ||
        (size_t)p->v->partitions_n + (size_t)k->partitions > CATALOGUE_PARTITIONS_MAX)
        outcome_set(p->out, ERR_LIMIT, "limit.topics", "more than %d topics or %d partitions",
                    CATALOGUE_TOPICS_MAX, CATALOGUE_PARTITIONS_MAX);
    else if (!topic_replicas_ok(p, k->replicas, why))
        outcome_set(p->out, ERR_INVALID, "replicas.too-many", "%s", why);
    else
        return true;
    return false;
}

void decide_quarantine(struct plan *p)
{
    const struct view_topic *of = view_topic_live(p->v, p->r->name);
    plan_require_same_version(p); /* the topic is derived from the contract */
    if (!of || !of->contract || of->contract->once.id == ONCE_NONE) {
        outcome_set(p->out, ERR_INVALID, "name.invalid", "%.*s is not a topic with once",
                    SLICE_FMT(p->r->name));
        return;
    }
    if (view_quarantine(p->v, of)) /* the leader of another partition was first */
        return;
    struct slice name = name_for(p, of->name);
    if (plan_needs(p, FEATURE_REUSED_IDS) &&
        name_is_free(p, -1, of->contract, name, view_topic_live(p->v, name)) &&
        has_room(p, of->contract))
        make(p, of->contract, name);
}

/* The topic whose quarantine could not be created if a topic had this name. '.' and '_' are
 * treated as equal. */
static const struct view_topic *hindered_by(struct plan *p, struct slice name)
{
    size_t n = sizeof QUARANTINE_SUFFIX - 1;
    if (name.n <= n || memcmp(name.p + name.n - n + 1, &QUARANTINE_SUFFIX[1], n - 1) != 0 ||
        (name.p[name.n - n] != '.' && name.p[name.n - n] != '_'))
        return NULL;
    struct slice of = slice_of(name.p, name.n - n), other = topic_collision(p, of);
    return view_topic_live(p->v, other.p ? other : of);
}

/* Such a name is reserved for that topic's team. Returns whether that is violated. */
static bool check_hindered(struct plan *p, int index, struct slice name)
{
    const struct view_topic *of = p->r->owner_checked ? hindered_by(p, name) : NULL;
    if (!of || !of->contract || plan_is_member(p, of->contract->team, p->r->principal))
        return false;
    plan_violation(p, index, VIOLATION_OWNER_REQUIRED, "/name",
                   "the name %.*s is reserved for the quarantine of %.*s, a topic of the team %.*s",
                   SLICE_FMT(name), SLICE_FMT(of->name), SLICE_FMT(of->contract->team));
    return true;
}

bool quarantine_is_named(struct plan *p, int index, struct slice name)
{
    const struct view_topic *t = view_topic_live(p->v, name);
    if (!t)
        return check_hindered(p, index, name);
    if (!view_is_quarantine(t))
        return false;
    plan_violation(p, index, VIOLATION_QUARANTINE_TAKEN, "/name",
                   "%.*s is the quarantine of another topic and cannot have a contract",
                   SLICE_FMT(name));
    return true;
}

bool quarantine_is_free(struct plan *p, const struct view_topic *t)
{
    const struct view_topic *of = view_is_quarantine(t) ? view_parent(p->v, t) : NULL;
    if (!of || of->contract->mode != MODE_QUARANTINE)
        return true;
    outcome_set(p->out, ERR_DENIED, "quarantine.in-use",
                "%.*s is the quarantine of %.*s: change that topic's mode first. To delete only "
                "the quarantined records, run writ redrive %.*s --discard",
                SLICE_FMT(t->name), SLICE_FMT(of->name), SLICE_FMT(of->name));
    return false;
}

/* The values are those of api/redrive.c: `set` may repeat, and `reveals` is the hidden item that
 * one of them copies. */
static void add_expressions(struct plan *p, const struct view_topic *t)
{
    const struct request_audit *given = &p->r->audit;
    struct json_writer w;
    for (size_t i = 0; i < given->values_n; i++) {
        if (slice_eq_str(given->value[i].name, "reveals"))
            plan_guard(
                p, -1, GUARD_REVEALS_DATA, "",
                "the correction copies %.*s, which the mask of %.*s hides, to a visible field",
                SLICE_FMT(given->value[i].value), SLICE_FMT(t->name));
    }
    plan_add_detail(p, ",\"expressions\":");
    plan_detail_writer(p, &w);
    json_begin_array(&w);
    for (size_t i = 0; i < given->values_n; i++) {
        json_begin_object(&w);
        json_name_slice(&w, given->value[i].name);
        json_put_string(&w, given->value[i].value);
        json_end_object(&w);
    }
    json_end_array(&w);
}

/* Records who redrove rejected records, and when. The brokers move the records themselves. */
void decide_redrive(struct plan *p)
{
    struct view_resolved from = view_resolve(p->v, p->r->name);
    const struct view_topic *t = from.hands_back ? from.of : view_topic_live(p->v, p->r->name);
    struct row now;
    plan_set_action(p, "redrive");
    if (!t || !t->contract || !view_topic_live(p->v, p->r->name)) {
        outcome_set(p->out, ERR_NOT_FOUND, "topic.unknown", "there is no contract %.*s",
                    SLICE_FMT(p->r->name));
        return;
    }
    plan_owner(p, -1, t->contract->team);
    bool found = meta_get(p->c, "redriven", &now);
    struct row row = meta_row(META_KEY_REDRIVEN, p->r->now_ms, t->name);
    facts_put(&p->facts, &row, found ? now.rev : 0);
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Topic/%.*s", SLICE_FMT(t->name))));
    if (from.hands_back) /* dead letters; topic names need no escaping */
        plan_add_detail(p, ",\"from\":\"%.*s\"", SLICE_FMT(p->r->name));
    if (p->r->kind == REQUEST_REDRIVE_EDIT && plan_needs(p, FEATURE_RESOLVED_RECORDS))
        add_expressions(p, t);
}

bool quarantine_returns(const struct view *v, struct slice name)
{
    struct slice of;
    if (v->restore == RESTORE_NONE || !quarantine_name(name, &of))
        return false;
    const struct view_topic *t = view_topic_live(v, of);
    return t && t->contract;
}
