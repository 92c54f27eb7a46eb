#include "commands/recover/report.h"

#include "base/codec.h"
#include "base/json_write.h"
#include "base/minmax.h"

#include <stdlib.h>

static const char *const states[] = {"in-sync", "behind", "lost"};

static bool is_lost(const struct view_node *n, const struct recovery *plan)
{
    return !view_node_is_gone(n) && !recover_survives(plan, n->id);
}

/* Counts the replicas of partitions that were created after this copy of the catalogue. */
static size_t unknown_replicas(const struct view *v, const struct recovery *plan)
{
    size_t n = 0;
    for (const struct recover_node *s = plan->survivor; s < plan->survivor + plan->survivors_n; s++)
        for (size_t i = 0; i < s->replicas_n; i++) {
            const struct view_topic *t = view_topic_by_id(v, &s->replica[i].topic);
            n += s->replica[i].end > s->replica[i].start &&
                 (!t || (!t->deleted && s->replica[i].partition >= t->partitions_n));
        }
    return n;
}

/* The offsets that only the search of the store has saved: neither the log nor the catalogue's row
 * reaches them. */
static int64_t from_store(const struct view_topic *t, int32_t number,
                          const struct recover_partition *x)
{
    int64_t local = x->log ? x->log->end : 0;
    if (x->log && local >= x->tier.end && !recover_continues_tier(x->log, &x->tier))
        local = min_i64(local - x->log->unconfirmed, x->end);
    return x->end - max_i64(max_i64(local, view_tier(t, number).end), x->tier.start);
}

/* ---- JSON ---- */

static void put_partition(struct json_writer *w, const struct view_topic *t, int32_t number,
                          const struct recover_partition *x)
{
    json_begin_object(w);
    json_member_string(w, "topic", t->name);
    json_member_int(w, "partition", number);
    json_member_cstr(w, "state", states[x->state]);
    if (x->tier.version > 0) {
        json_member_int(w, "tiered_end_offset", x->tier.end);
        json_member_int(w, "records_from_tier", from_store(t, number, x));
    }
    if (x->log) {
        json_member_int(w, "node", x->leader);
        json_member_int(w, "start_offset", x->log->start);
        json_member_int(w, "end_offset", x->log->end);
    }
    json_end_object(w);
}

static void put_losses(struct json_writer *w, const struct remains *r, const struct recovery *plan)
{
    const struct view *v = r->view;
    json_name(w, "lost_nodes");
    json_begin_array(w);
    for (size_t i = 0; i < v->nodes_n; i++)
        if (is_lost(&v->node[i], plan))
            json_put_int(w, v->node[i].id);
    json_end_array(w);
    json_member_int(w, "catalogue_version", (int64_t)r->self.version);
    json_member_int(w, "unknown_replicas", (int64_t)unknown_replicas(v, plan));
    json_name(w, "partitions");
    json_begin_array(w);
    for (size_t i = 0; i < v->topics_all_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++) {
            struct recover_partition x = recover_partition(plan, view_topic_at(v, i), k);
            put_partition(w, view_topic_at(v, i), k, &x);
        }
    json_end_array(w);
}

static int print_value(const struct cli *c, const struct remains *r, const struct recovery *plan,
                       bool done)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_cstr(&w, "cluster_id", r->self.cluster_id);
    json_member_int(&w, "node", r->self.id);
    json_member_bool(&w, "recovered", done);
    if (r->self.damaged)
        json_member_text(&w, "damage", bytes_slice(&r->damage.text));
    json_member_int(&w, "first_voter", plan->first_voter);
    json_name(&w, "survivors");
    json_begin_array(&w);
    for (size_t i = 0; i < plan->survivors_n; i++)
        json_put_int(&w, plan->survivor[i].id);
    json_end_array(&w);
    if (plan->first_voter == r->self.id)
        put_losses(&w, r, plan);
    json_end_object(&w);
    int rc = output_value(c, bytes_slice(&text));
    bytes_free(&text);
    return rc;
}

/* ---- text ---- */

struct totals {
    size_t of[RECOVER_LOST + 1];
    size_t groups; /* partitions of the groups' topic that are not in sync */
    size_t weaker; /* topics left with fewer than min_insync_replicas */
    int64_t from_store;
};

static int32_t surviving(const struct view_partition *p, const struct recovery *plan)
{
    int32_t n = 0;
    for (int32_t i = 0; i < p->replicas_n; i++)
        n += recover_survives(plan, p->replicas[i]);
    return n ? n : 1;
}

/* Nothing that survives may tell which of two histories is the current one. */
static void print_rivals(const struct view_topic *t, const struct recovery *plan,
                         const struct recover_partition *x)
{
    for (size_t i = 0; x->log && i < plan->survivors_n; i++) {
        const struct recover_node *n = &plan->survivor[i];
        const struct recover_replica *log =
            n->replicas_n
                ? bsearch(x->log, n->replica, n->replicas_n, sizeof *log, recover_replica_compare)
                : NULL;
        int64_t kept;
        if (!log || log->epoch < 0 || log->epoch == x->log->epoch)
            continue;
        (void)history_locate(view_history(t, log->partition), x->end,
                             (int32_t)min_i64(log->epoch, x->log->epoch), &kept);
        if (log->epoch > x->log->epoch || log->end - log->unconfirmed > kept)
            printf("  %.*s/%d: node %d may have other records than node %d, and deletes them; "
                   "save them first with writ backup --data%s\n",
                   SLICE_FMT(t->name), log->partition, n->id, x->leader,
                   x->tier.version > 0 ? ", without --tier-store" : "");
    }
}

static void print_topic(const struct view_topic *t, const struct recovery *plan, struct totals *y)
{
    bool weaker = false;
    for (int32_t k = 0; k < t->partitions_n; k++) {
        struct recover_partition x = recover_partition(plan, t, k);
        y->of[x.state]++;
        y->groups += t->internal && x.state != RECOVER_IN_SYNC;
        weaker |= surviving(&t->partition[k], plan) < t->min_insync_replicas;
        y->from_store += from_store(t, k, &x);
        struct partition_tier row = x.tier;
        if (x.state != RECOVER_IN_SYNC && row.version > 0 && !recover_continues_tier(x.log, &row))
            printf("  %.*s/%d: it continues after its tiered records; those from offset %lld on "
                   "are lost\n",
                   SLICE_FMT(t->name), k, (long long)row.end);
        else if (x.state == RECOVER_BEHIND)
            printf("  %.*s/%d: node %d was out of sync; records from offset %lld on are lost\n",
                   SLICE_FMT(t->name), k, x.leader, (long long)x.log->end);
        else if (x.state == RECOVER_LOST)
            printf("  %.*s/%d: no replica survives; it starts again empty, at offset 0\n",
                   SLICE_FMT(t->name), k);
        print_rivals(t, plan, &x);
    }
    y->weaker += weaker;
}

/* The audit record of the catalogue's version from the node's file, or NULL. */
static cJSON *stored_change(const struct remains *r)
{
    char path[PATH_MAX + 32], prefix[40], *line = NULL;
    size_t cap = 0;
    cJSON *json = NULL;
    (void)snprintf(path, sizeof path, "%s/audit/audit.log", r->shadow.data);
    (void)snprintf(prefix, sizeof prefix, "{\"seq\":%llu,", (unsigned long long)r->self.version);
    FILE *in = fopen(path, "re");
    while (in && !json && getline(&line, &cap, in) > 0)
        json = strncmp(line, prefix, strlen(prefix)) == 0 ? cJSON_Parse(line) : NULL;
    free(line);
    if (in)
        (void)fclose(in);
    return json;
}

/* Gets the time of the last audit record, or "" if there is none. An observer has no Raft entries
 * to regenerate it from. */
static void last_change(const struct remains *r, char out[TIME_TEXT_SIZE])
{
    size_t n = r->audit_own_bytes, at = n ? n - 1 : 0;
    while (at && r->audit.p[at - 1] != '\n')
        at--;
    cJSON *json = n ? cJSON_ParseWithLength((char *)r->audit.p + at, n - at) : stored_change(r);
    (void)snprintf(out, TIME_TEXT_SIZE, "%s", answer_text(json, "time"));
    cJSON_Delete(json);
}

static void print_losses(const struct remains *r, const struct recovery *plan)
{
    const struct view *v = r->view;
    struct totals y = {0};
    char time[TIME_TEXT_SIZE];
    printf("Lost nodes, which are removed for good:");
    for (size_t i = 0; i < v->nodes_n; i++)
        if (is_lost(&v->node[i], plan))
            printf(" %d", v->node[i].id);
    last_change(r, time);
    printf("\nCatalogue: version %llu%s%s\n\nWhat may be lost:\n",
           (unsigned long long)r->self.version, *time ? ", last changed at " : "", time);
    for (size_t i = 0; i < v->topics_all_n; i++)
        print_topic(view_topic_at(v, i), plan, &y);
    if (y.groups)
        printf("  Committed offsets and transaction states in %zu partitions of " VIEW_GROUPS_TOPIC
               "\n",
               y.groups);
    if (unknown_replicas(v, plan))
        printf("  %zu replicas of partitions that this catalogue does not know; they are deleted\n",
               unknown_replicas(v, plan));
    printf("  Records that only a lost leader had acknowledged (acks=1)\n"
           "  Records and changes, including revocations, that the lost nodes accepted after the\n"
           "  survivors last heard from them\n\n"
           "Partitions: %zu in sync, %zu behind, %zu without a replica\n",
           y.of[RECOVER_IN_SYNC], y.of[RECOVER_BEHIND], y.of[RECOVER_LOST]);
    if (y.from_store)
        printf("Kept from the tier store: up to %lld records that no survivor has.\n",
               (long long)y.from_store);
    if (y.weaker)
        printf("Until nodes are added, %zu topics acknowledge records with fewer replicas than "
               "their min_insync_replicas.\n",
               y.weaker);
    if (plan->awaits_restore)
        printf("The partitions that may lose records stay closed until writ restore --beside has\n"
               "refilled them from a backup, or you open them without one.\n");
}

int report_print(const struct cli *c, const struct remains *r, const struct recovery *plan,
                 bool done)
{
    if (c->format != CLI_TABLE)
        return print_value(c, r, plan, done);
    printf("Cluster %s\nSurviving nodes:", r->self.cluster_id);
    for (size_t i = 0; i < plan->survivors_n; i++)
        printf(" %d", plan->survivor[i].id);
    printf("\n");
    if (plan->first_voter == r->self.id)
        print_losses(r, plan);
    else
        printf("Node %d has the newest catalogue. writ recover on that node shows what may be "
               "lost.\n",
               plan->first_voter);
    return 0;
}
