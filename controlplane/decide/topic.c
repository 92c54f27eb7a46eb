/* Helpers for topics created by contracts and by Kafka requests: names, IDs, rows and new
 * partitions. */
#include "base/check.h"
#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/view_defaults.h"
#include "decide/assign.h"
#include "decide/placing.h"
#include "decide/soft_delete.h"
#include "decide/standby/standby.h"
#include "policy/delivery/quarantine.h"
#include "policy/name_list.h"

#include <sodium.h>
#include <stdio.h>

bool topic_not_internal(struct plan *p, struct slice name)
{
    if (!view_name_internal(name))
        return true;
    outcome_set(p->out, ERR_DENIED, "topic.internal", "%.*s is an internal topic", SLICE_FMT(name));
    return false;
}

/* Also matches a name that differs from the internal topic's only in '.' and '_'
 * (topic_collision). */
static bool name_reserved(struct slice name)
{
    static const char reserved[] = VIEW_GROUPS_TOPIC;
    if (name.n != sizeof reserved - 1)
        return false;
    for (size_t i = 0; i < name.n; i++)
        if ((name.p[i] == '.' ? '_' : name.p[i]) != (uint8_t)reserved[i])
            return false;
    return true;
}

bool plan_name_ok(struct slice name, char why[128])
{
    if (name.n == 0 || name.n > 249) {
        snprintf(why, 128, "a topic name must have 1 to 249 characters, not %zu", name.n);
        return false;
    }
    if (slice_eq_str(name, ".") || slice_eq_str(name, "..")) {
        snprintf(why, 128, "a topic cannot be called \".\" or \"..\"");
        return false;
    }
    for (size_t i = 0; i < name.n; i++) {
        uint8_t ch = name.p[i];
        bool ok = (ch >= 'a' && ch <= 'z') || (ch >= 'A' && ch <= 'Z') ||
                  (ch >= '0' && ch <= '9') || ch == '.' || ch == '_' || ch == '-';
        if (!ok) {
            snprintf(why, 128,
                     "a topic name may contain only A-Z a-z 0-9 . _ - (byte %zu is 0x%02x)", i + 1,
                     ch);
            return false;
        }
    }
    if (name_reserved(name)) {
        snprintf(why, 128, "the cluster creates %s itself when a consumer group needs it",
                 VIEW_GROUPS_TOPIC);
        return false;
    }
    return true;
}

static struct slice claim_of(struct plan *p, struct slice name)
{
    uint8_t *s = arena_alloc(&p->arena, name.n + 1);
    for (size_t i = 0; i < name.n; i++)
        s[i] = name.p[i] == '.' ? '_' : name.p[i];
    return slice_of(s, name.n);
}

bool soft_delete_waived(const struct plan *p)
{
    return name_list_has_str(p->r->accept, "no-grace");
}

bool soft_delete_is_reset(const struct plan *p)
{
    return p->r->kind == REQUEST_TOPIC_DELETE &&
           view_topic_is_resettable(view_topic_live(p->v, p->r->name));
}

int64_t soft_delete_time(struct plan *p, struct slice name)
{
    struct slice of;
    if (soft_delete_waived(p) || soft_delete_is_reset(p))
        return 0;
    /* A quarantine, object store or retry topic is deleted with its parent topic and has the same
     * grace period. */
    const struct view_topic *parent = view_resolve(p->v, name).of;
    if (parent)
        of = parent->name;
    else if (!quarantine_name(name, &of))
        of = name;
    const struct view_topic *origin = view_contract_origin(p->v, view_topic_live(p->v, name));
    struct policy rules = policy_resolve(p->policy, p->policies_n, of);
    plan_note_policies_checked(p);
    return policy_deletion_grace_ms(&rules, origin && origin->contract);
}

const char *soft_delete_says(struct plan *p, struct slice name)
{
    const struct view_topic *t = name.n ? view_topic_row(p->v, name) : NULL;
    char until[TIME_TEXT_SIZE];
    if (!t || !t->kept_until_ms)
        return NULL;
    struct slice had = view_topic_name(t);
    time_text(t->kept_until_ms, until);
    return arena_printf(&p->arena,
                        "the topic %.*s was deleted and is kept until %s: writ topic undelete %.*s "
                        "restores it, writ delete topic %.*s --now frees its name",
                        SLICE_FMT(had), until, SLICE_FMT(had), SLICE_FMT(had));
}

struct slice topic_collision(struct plan *p, struct slice name)
{
    struct slice claim = claim_of(p, name);
    const char *other = map_get(&p->claims, claim);
    if (other)
        return slice_str(other);
    struct row r = row_new(TABLE_CLAIM);
    r.cell[CLAIM_CLAIM].b = claim;
    if (!rows_get(&p->c->rows, &r, &p->arena) || slice_eq(r.cell[CLAIM_NAME].b, name) ||
        (plan_goes(p, DOCUMENT_TOPIC, r.cell[CLAIM_NAME].b) &&
         !soft_delete_time(p, r.cell[CLAIM_NAME].b)))
        return SLICE_NULL;
    return r.cell[CLAIM_NAME].b;
}

void topic_put_claim(struct plan *p, struct slice name)
{
    struct row r = row_new(TABLE_CLAIM);
    r.cell[CLAIM_CLAIM].b = claim_of(p, name);
    uint64_t rev = rows_rev(&p->c->rows, &r); /* nonzero if this request deletes the holder */
    r.cell[CLAIM_NAME].b = name;
    facts_put(&p->facts, &r, rev);
    map_put(&p->claims, r.cell[CLAIM_CLAIM].b, arena_strdup(&p->arena, name));
}

void plan_text(struct plan *p, const struct text_part *part)
{
    struct slice key = slice_of(part->digest, DIGEST_BYTES);
    if (!part->text.p || map_get(&p->texts, key))
        return;
    map_put(&p->texts, key, p);
    struct row r = row_new(TABLE_TEXT);
    r.cell[TEXT_DIGEST].b = key;
    if (rows_rev(&p->c->rows, &r))
        facts_exists(&p->facts, &r);
    else
        facts_put_any(&p->facts, &part->row);
}

struct topic_id topic_new_id(struct plan *p, struct slice name)
{
    struct topic_id id;
    crypto_generichash(id.bytes, sizeof id.bytes, name.p, name.n, p->r->random,
                       sizeof p->r->random);
    id.bytes[6] = (uint8_t)((id.bytes[6] & 0x0f) | 0x40); /* RFC 9562 version 4, as in Kafka */
    id.bytes[8] = (uint8_t)((id.bytes[8] & 0x3f) | 0x80);
    return id;
}

int64_t topic_first_version(struct plan *p, struct slice name)
{
    const struct view_topic *gone = view_topic_by_name(p->v, name);
    return gone && gone->deleted ? (int64_t)gone->version + 1 : 1;
}

bool topic_replicas_ok(struct plan *p, int32_t replicas, char why[160])
{
    int32_t serving, nodes = assign_eligible(plan_assign(p), &serving);
    if (placing_replicas_here(p, replicas) > nodes || replicas > CATALOGUE_REPLICAS_MAX)
        snprintf(why, 160, "%d replicas need as many nodes; this cluster has %d", replicas, nodes);
    else if (serving == 0)
        snprintf(why, 160, "none of the %d nodes is available", nodes);
    else
        return true;
    return false;
}

/* Validates the requested nodes of one new partition. */
static bool placed_ok(struct plan *p, const struct request_partition *asked, char why[160])
{
    struct assign *a = plan_assign(p);
    int32_t serving = 0;
    for (int32_t i = 0; i < asked->replicas_n; i++) {
        const struct assign_node *x = assign_find(a, asked->replica[i]);
        const struct view_node *n = view_node_by_id(p->v, asked->replica[i]);
        if (!x || (!x->eligible && !n->draining)) {
            snprintf(why, 160, "partition %d: this cluster has no node %d", asked->partition,
                     asked->replica[i]);
            return false;
        }
        if (!x->eligible) {
            snprintf(why, 160, "partition %d: node %d is being drained", asked->partition, x->id);
            return false;
        }
        for (int32_t k = 0; k < i; k++)
            if (asked->replica[k] == x->id) {
                snprintf(why, 160, "partition %d: node %d is named twice", asked->partition, x->id);
                return false;
            }
        serving += x->serves;
    }
    if (serving == 0)
        snprintf(why, 160, "partition %d: none of its nodes is available", asked->partition);
    return serving > 0;
}

bool topic_placed_ok(struct plan *p, int32_t from, int32_t to, int32_t replicas, char why[160])
{
    const struct request *r = p->r;
    if (r->topic.assignments_n != (size_t)(to - from)) {
        snprintf(why, 160, "%d new partitions, but %zu assignments", to - from,
                 r->topic.assignments_n);
        return false;
    }
    if (replicas > NODE_SET_MAX) { /* releases accept more than CATALOGUE_REPLICAS_MAX here */
        snprintf(why, 160, "%d replicas; an assignment can have at most %d", replicas,
                 NODE_SET_MAX);
        return false;
    }
    for (int32_t i = 0; i < to - from; i++) {
        const struct request_partition *asked = &r->topic.assignment[i];
        if (asked->partition != from + i) {
            snprintf(why, 160, "the new partitions must be %d to %d, each assigned once", from,
                     to - 1);
            return false;
        }
        if (asked->replicas_n != replicas) {
            snprintf(why, 160,
                     "partition %d: %d replicas, but all partitions of a topic must have the same "
                     "number, here %d",
                     asked->partition, asked->replicas_n, replicas);
            return false;
        }
        if (!placed_ok(p, asked, why))
            return false;
    }
    return true;
}

/* Uses the request's assignment, already validated by topic_placed_ok. The first serving node
 * leads. */
static void place_by_hand(struct plan *p, const struct request_partition *asked,
                          struct partition_state *s)
{
    for (int32_t i = 0; i < asked->replicas_n; i++) {
        s->replicas.id[i] = asked->replica[i];
        if (s->leader < 0 && assign_find(plan_assign(p), asked->replica[i])->serves)
            s->leader = asked->replica[i];
    }
}

void topic_put_partitions(struct plan *p, struct slice id, const struct view_topic *old, int32_t to,
                          int32_t replicas)
{
    const struct request_topic *asked = request_as_topic(p->r);
    struct assign *a = plan_assign(p);
    int32_t epoch = (int32_t)max_i64(p->first_epoch, site_first_epoch(p->v, old));
    struct partition_state s = {.leader_epoch = epoch, .partition_epoch = epoch};
    int32_t from = old ? old->partitions_n : 0;
    int32_t wanted = replicas;
    replicas = placing_replicas_here(p, wanted);
    if (from < to && replicas < wanted) {
        struct view_topic t = {0};
        memcpy(t.id.bytes, id.p, sizeof t.id.bytes);
        placing_want(p, &t, wanted);
    }
    assign_topic(a, old);
    for (int32_t n = from; n < to; n++) {
        s.leader = -1;
        if (asked->assignments_n)
            place_by_hand(p, &asked->assignment[n - from], &s);
        else if (assign_more(a, s.replicas.id, 0, replicas))
            s.leader = s.replicas.id[0];
        if (s.leader < 0)
            return; /* topic_replicas_ok has reported the reason */
        s.replicas.n = replicas;
        s.last_leader = s.leader;
        s.isr.n = 0;
        for (int32_t k = 0; k < replicas; k++)
            if (assign_find(a, s.replicas.id[k])->serves)
                node_set_add(&s.isr, s.replicas.id[k]);
        struct row r = partition_row(p, id, n, &s);
        facts_put_any(&p->facts, &r);
    }
    p->partitions_added += (size_t)(to - from);
}

struct row topic_row_of(struct plan *p, const struct view_topic *t)
{
    struct row r = row_new(TABLE_TOPIC);
    r.cell[TOPIC_NAME].b = t->name;
    bool found = rows_get(&p->c->rows, &r, &p->arena);
    ASSERT(found);
    r.cell[TOPIC_VERSION].i++;
    r.cell[TOPIC_UPDATED].i = p->r->now_ms;
    return r;
}
