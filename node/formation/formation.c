#include "formation/formation.h"

#include <stdio.h>
#include <string.h>

size_t formation_voters(size_t nodes_n, size_t wanted)
{
    size_t n = wanted < nodes_n ? wanted : nodes_n;
    return n % 2 == 1 || n == 0 ? n : n - 1;
}

static int32_t id_at(size_t position)
{
    return (int32_t)position + 1;
}

static const struct formation_report *report_at(const struct formation *f,
                                                const struct formation_report *report, size_t i)
{
    return id_at(i) == f->self.node ? &f->self : &report[i];
}

static bool is_in(const struct formation_report *r, enum formation_state state, const char *id)
{
    return r->state == state && strcmp(r->cluster_id, id) == 0;
}

static struct formation_decision act(enum formation_action action)
{
    return (struct formation_decision){.action = action};
}

static struct formation_decision wait_for(enum formation_obstacle obstacle, int32_t node)
{
    return (struct formation_decision){.obstacle = obstacle, .node = node};
}

static size_t count_members(const struct formation *f, const struct formation_report *report,
                            const char *id)
{
    size_t n = 0;
    for (size_t i = 0; i < f->nodes_n; i++)
        n += is_in(report_at(f, report, i), FORMATION_MEMBER, id);
    return n;
}

/* A node that returns with the volume of an earlier cluster must not attract the empty ones. */
static struct formation_decision enter(const struct formation *f,
                                       const struct formation_report *report, size_t members_n)
{
    bool required = f->required_id[0] != '\0';
    int32_t other = 0;
    for (size_t i = 0; i < f->nodes_n; i++) {
        const struct formation_report *r = report_at(f, report, i);
        if (r->state != FORMATION_MEMBER)
            continue;
        other = id_at(i);
        size_t n = count_members(f, report, r->cluster_id);
        if (required ? strcmp(r->cluster_id, f->required_id) != 0 : 2 * n <= members_n)
            continue;
        struct formation_decision d = act(
            is_in(&f->self, FORMATION_PREPARED, r->cluster_id) ? FORMATION_COMMIT : FORMATION_JOIN);
        memcpy(d.cluster_id, r->cluster_id, sizeof d.cluster_id);
        return d;
    }
    return wait_for(required ? FORMATION_OTHER_CLUSTER : FORMATION_TWO_CLUSTERS, other);
}

static struct formation_decision find_obstacle(const struct formation *f,
                                               const struct formation_report *report)
{
    if (!f->self.may_form)
        return wait_for(FORMATION_FORBIDDEN, f->self.node);
    for (size_t i = 0; i < f->nodes_n; i++) {
        const struct formation_report *r = report_at(f, report, i);
        if (r->state == FORMATION_SILENT)
            return wait_for(FORMATION_NO_RESPONSE, id_at(i));
        if (r->node != id_at(i))
            return wait_for(FORMATION_MISNUMBERED, id_at(i));
        if (!r->may_form)
            return wait_for(FORMATION_FORBIDDEN, id_at(i));
    }
    return wait_for(FORMATION_NO_OBSTACLE, 0);
}

static struct formation_decision found(const struct formation *f,
                                       const struct formation_report *report)
{
    int32_t unprepared = 0;
    if (f->self.state != FORMATION_PREPARED)
        return act(FORMATION_PLAN);
    for (size_t i = 1; i < f->voters_n; i++) {
        if (is_in(&report[i], FORMATION_PREPARED, f->self.cluster_id))
            continue;
        if (report[i].run != f->planned_run[i]) /* no bundle is given to a second process */
            return act(FORMATION_PLAN);
        unprepared = id_at(i);
    }
    return unprepared != 0 ? wait_for(FORMATION_UNDER_WAY, unprepared) : act(FORMATION_COMMIT);
}

struct formation_decision formation_decide(const struct formation *f,
                                           const struct formation_report *report)
{
    size_t members_n = 0;
    for (size_t i = 0; i < f->nodes_n; i++)
        members_n += report_at(f, report, i)->state == FORMATION_MEMBER;
    if (members_n > 0)
        return enter(f, report, members_n);
    struct formation_decision blocked = find_obstacle(f, report);
    if (blocked.obstacle != FORMATION_NO_OBSTACLE)
        return blocked;
    if (f->self.node == FORMATION_FOUNDER)
        return found(f, report);
    if (report[0].offers && !is_in(&f->self, FORMATION_PREPARED, report[0].cluster_id))
        return act(FORMATION_PREPARE);
    return wait_for(FORMATION_UNDER_WAY, FORMATION_FOUNDER);
}

static void set_state(struct formation *f, enum formation_state state, const char *cluster_id)
{
    f->self.state = state;
    (void)snprintf(f->self.cluster_id, sizeof f->self.cluster_id, "%s", cluster_id);
}

void formation_planned(struct formation *f, const struct formation_report *report,
                       const char *cluster_id)
{
    for (size_t i = 0; i < f->voters_n; i++)
        f->planned_run[i] = report_at(f, report, i)->run;
    set_state(f, FORMATION_PREPARED, cluster_id);
}

void formation_prepared(struct formation *f, const char *cluster_id)
{
    set_state(f, FORMATION_PREPARED, cluster_id);
}

void formation_entered(struct formation *f, const char *cluster_id)
{
    set_state(f, FORMATION_MEMBER, cluster_id);
}

struct formation_report formation_respond(const struct formation *f, int32_t node, uint64_t run)
{
    struct formation_report r = f->self;
    r.offers = r.node == FORMATION_FOUNDER && r.state == FORMATION_PREPARED &&
               node > FORMATION_FOUNDER && (size_t)node <= f->voters_n &&
               f->planned_run[node - 1] == run;
    return r;
}
