/* Completes a catalogue that has lost its newest entries, so that it describes the node and all of
 * its replicas again. A node deletes the replicas that its catalogue does not know. */
#include "decide/recovery/decisions.h"

#include "base/codec.h"
#include "decide/placing.h"
#include "decide/recovery/recover.h"
#include "decide/standby/standby.h"

#define DENY_DESCRIPTION                                                                           \
    "A recovery has lost this topic's contract, and any mask with it. Apply a contract and run "   \
    "writ restore --open, or delete this Grant."

static struct slice name_by_id(struct plan *p, const struct topic_id *id)
{
    struct bytes text = {0};
    bytes_add_str(&text, SALVAGE_NAME_PREFIX);
    hex_add(&text, slice_of(id->bytes, sizeof id->bytes));
    struct slice name = arena_copy(&p->arena, bytes_slice(&text));
    bytes_free(&text);
    return name;
}

/* Nobody knows what the topic's contract hid, or which denies named the topic. */
static void deny_reading(struct plan *p, const struct topic_id *id, struct slice topic)
{
    struct slice *item = arena_zalloc(&p->arena, 3, sizeof *item);
    struct document *d = arena_zalloc(&p->arena, 1, sizeof *d);
    item[0] = SLICE_LIT("*");
    item[1] = SLICE_LIT("read");
    item[2] = topic;
    d->kind = DOCUMENT_GRANT;
    d->grant = (struct grant){.name = name_by_id(p, id),
                              .description = SLICE_LIT(DENY_DESCRIPTION),
                              .principals = {&item[0], 1},
                              .operation_names = {&item[1], 1},
                              .operations = 1U << ACCESS_READ,
                              .topics = {&item[2], 1},
                              .deny = true};
    d->name = d->grant.name;
    plan_note_grants_narrowed(p);
    (void)plan_put_document(p, d);
}

static struct slice saved_name(const struct catalogue_salvage *s, const struct topic_id *id)
{
    for (size_t i = s->names_n; i-- > 0;)
        if (memcmp(s->name[i].id.bytes, id->bytes, sizeof id->bytes) == 0)
            return s->name[i].name;
    return SLICE_NULL;
}

/* The name that the topic had, unless that is unknown or another topic has it. */
static struct slice choose_name(struct plan *p, const struct topic_id *id)
{
    struct slice name = saved_name(p->r->recovery->salvage, id);
    char why[128];
    if (name.p && (slice_eq_str(name, VIEW_GROUPS_TOPIC) || plan_name_ok(name, why)) &&
        !view_topic_live(p->v, name) && !topic_collision(p, name).p)
        return name;
    return name_by_id(p, id);
}

static void put_topic(struct plan *p, const struct topic_id *id)
{
    struct row topic = row_new(TABLE_TOPIC), retention = row_new(TABLE_CONFIG);
    struct slice name = choose_name(p, id);
    topic.cell[TOPIC_NAME].b = name;
    topic.cell[TOPIC_ID].b = retention.cell[CONFIG_TOPIC].b = slice_of(id->bytes, sizeof id->bytes);
    topic.cell[TOPIC_VERSION].i = topic_first_version(p, name);
    topic.cell[TOPIC_CREATED].i = topic.cell[TOPIC_UPDATED].i = p->r->now_ms;
    retention.cell[CONFIG_NAME].b = SLICE_LIT("retention.ms");
    retention.cell[CONFIG_VALUE].b = SLICE_LIT("-1");
    facts_put(&p->facts, &topic, 0);
    facts_put_any(&p->facts, &retention);
    topic_put_claim(p, name);
    /* A standby gets the contract from its primary. */
    if (!slice_eq_str(name, VIEW_GROUPS_TOPIC) && site_role_leads(p->v->site.status.role))
        deny_reading(p, id, name);
}

/* Adds what the catalogue lacks of the first n partitions of a topic. */
static void complete_topic(struct plan *p, const struct topic_id *id, int32_t n)
{
    const struct view_topic *t = view_topic_by_id(p->v, id);
    int32_t node = p->r->recovery->salvage->node.id;
    struct partition_state s = {.leader = -1, .last_leader = node};
    if (n > CATALOGUE_TOPIC_PARTITIONS_MAX || (t && (t->deleted || t->partitions_n >= n)))
        return;
    if (t)
        placing_touch(p, t);
    else
        put_topic(p, id);
    s.leader_epoch = s.partition_epoch = site_first_epoch(p->v, t);
    node_set_add(&s.replicas, node);
    node_set_add(&s.isr, node);
    for (int32_t k = t ? t->partitions_n : 0; k < n; k++) {
        struct row row = partition_row(p, slice_of(id->bytes, sizeof id->bytes), k, &s);
        facts_put_any(&p->facts, &row);
    }
}

void decide_salvage(struct plan *p)
{
    const struct view_node *node = &p->r->recovery->salvage->node;
    const struct recover_node *own = p->r->recovery->survivor;
    plan_set_action(p, "catalogue.salvage");
    if (!view_node_by_id(p->v, node->id))
        node_awaited(p, node);
    for (size_t i = 0; i < own->replicas_n; i++) {
        const struct recover_replica *x = &own->replica[i];
        if (i + 1 == own->replicas_n ||
            memcmp(x->topic.bytes, x[1].topic.bytes, sizeof x->topic.bytes) != 0)
            complete_topic(p, &x->topic, x->partition + 1);
    }
    plan_set_target(
        p, slice_str(arena_printf(&p->arena, "Cluster/%.*s", SLICE_FMT(p->v->cluster_id))));
}
