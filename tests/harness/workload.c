#include "harness/workload.h"

#include <stdarg.h>
#include <stdio.h>

enum { APPLY_AGAIN_US = 500000 };

const struct workload *const workloads[WORKLOADS] = {
#define WORKLOAD(name) &workload_##name,
#include "harness/workloads.def"
#undef WORKLOAD
};

void workload_report(struct cluster *c, const char *format, ...)
{
    char line[256], *all = c->result->report;
    size_t used = strlen(all);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(line, sizeof line, format, args);
    va_end(args);
    (void)snprintf(all + used, sizeof c->result->report - used, "  %s\n", line);
}

static void open_workload(struct cluster *c, const struct workload *w)
{
    struct workload_run *p = c->played;
    while (p->workload)
        p++;
    *p = (struct workload_run){.workload = w, .is_ready = !w->documents};
    if (w->open)
        w->open(c);
}

void workloads_open(struct cluster *c)
{
    bool is_pair = c->options.modes & MODE_BIT(standby);
    for (int i = 0; i < WORKLOADS && c->site == 0; i++)
        if (c->options.modes & UINT64_C(1) << i && !(is_pair && workloads[i]->in_pair))
            open_workload(c, workloads[i]);
    for (int i = 0; i < WORKLOADS && is_pair; i++)
        if (c->options.modes & UINT64_C(1) << i && workloads[i]->in_pair)
            open_workload(c, workloads[i]->in_pair);
}

void workloads_configure(struct cluster *c, struct broker_config *config,
                         struct store_config *store)
{
    for (const struct workload_run *p = c->played; p->workload; p++)
        if (p->workload->configure)
            p->workload->configure(c, config, store);
}

static void prepare(struct cluster *c, struct workload_run *p)
{
    struct slice topic = slice_str(p->workload->topic);
    const struct view *v = catalogue_view(c->truth);
    bool exists = view_topic_by_name(v, topic) != NULL, has_level = v->level == VIEW_LEVEL_LAST;
    view_unref(v);
    p->is_ready = exists;
    for (int i = 0; i < c->nodes; i++)
        if (c->node[i].serving && !view_topic_by_name(c->node[i].broker->view, topic))
            p->is_ready = false;
    if (exists || !has_level || c->now_us < p->apply_us || c->leader < 0 ||
        !c->node[c->leader].core || !node_runs(c, &c->node[c->leader]))
        return;
    p->apply_us = c->now_us + APPLY_AGAIN_US;
    control_ask(c, &c->node[c->leader], client_documents(c, p->workload->documents(c)),
                ASK_UNHEARD);
}

void workloads_tick(struct cluster *c)
{
    for (struct workload_run *p = c->played; p->workload; p++) {
        if (p->is_ready)
            p->workload->tick(c);
        else
            prepare(c, p);
    }
}

void workloads_stepped(struct cluster *c, struct sim_node *n)
{
    for (const struct workload_run *p = c->played; p->workload; p++)
        if (p->workload->stepped)
            p->workload->stepped(c, n);
}

void workloads_committed(struct cluster *c)
{
    for (const struct workload_run *p = c->played; p->workload; p++)
        if (p->workload->committed)
            p->workload->committed(c);
}

void workloads_killed(struct cluster *c, struct sim_node *n)
{
    for (const struct workload_run *p = c->played; p->workload; p++)
        if (p->workload->killed)
            p->workload->killed(c, n);
}

bool workloads_are_done(struct cluster *c, char *why, size_t size)
{
    for (const struct workload_run *p = c->played; p->workload; p++) {
        if (!p->is_ready)
            (void)snprintf(why, size, "the topic %s is not created", p->workload->topic);
        if (!p->is_ready || (p->workload->is_done && !p->workload->is_done(c, why, size)))
            return false;
    }
    return true;
}

void workloads_check_end(struct cluster *c)
{
    for (const struct workload_run *p = c->played; p->workload && !c->result->violated; p++)
        if (p->workload->check_end)
            p->workload->check_end(c);
}

void workloads_close(struct cluster *c)
{
    for (const struct workload_run *p = c->played; p->workload; p++)
        if (p->workload->close)
            p->workload->close(c);
}
