/* The member "health" of /v1/status. It is derived from the other members, so whatever fails
 * `writ status --check` is a problem here. */
#include "api/health/health.h"

#include "alarm/table.h"
#include "base/json_read.h"
#include "base/map.h"
#include "base/mem.h"

#include <ctype.h>

enum { NOTICES_OF_A_KIND_MAX = 5 };

struct finding {
    const char *code;
    enum health_state state;
    bool is_notice; /* it does not count for the cluster's state */
    const char *summary, *advice;
    const char *command; /* the arguments of writ, none of which contains a space */
    const char *affects; /* what to list: "partitions", "nodes", "topics", "webhooks" or "links" */
    int32_t node;        /* 0: it is not about one node */
    uint32_t alarm;      /* its item of "named_alarms"; 0: it is no alarm */
    bool has_several_subjects;
};

struct assessment {
    struct arena *arena;
    const struct health_reach *reach;
    struct json_doc doc;
    struct finding *finding; /* owned */
    size_t n, cap;
    struct map notices; /* their lines, including the omitted ones */
    struct omissions omitted;
};

static uint32_t status_member(const struct assessment *a, uint32_t object, const char *name)
{
    return json_find(&a->doc, object, name);
}

#define STATUS_EACH(item, a, object, name)                                                         \
    JSON_EACH (item, &(a)->doc, status_member(a, object, name))

static int32_t status_int(const struct assessment *a, uint32_t at)
{
    int64_t value;
    return json_int64(&a->doc, at, &value) && value >= 0 && value <= INT32_MAX ? (int32_t)value
                                                                               : -1;
}

static const char *status_text(const struct assessment *a, uint32_t at)
{
    return json_type(&a->doc, at) == JSON_STRING
               ? arena_strdup(a->arena, json_string(&a->doc, at, a->arena))
               : "";
}

static bool status_is_true(const struct assessment *a, uint32_t object, const char *name)
{
    return json_type(&a->doc, status_member(a, object, name)) == JSON_TRUE;
}

static uint32_t status_of_node(const struct assessment *a, uint32_t object, const char *list,
                               int32_t id)
{
    STATUS_EACH (item, a, object, list) {
        if (status_int(a, status_member(a, item, "node")) == id)
            return item;
    }
    return JSON_NONE;
}

static void add_finding(struct assessment *a, struct finding f)
{
    MEM_ROOM(a->finding, a->n, a->cap, 16);
    a->finding[a->n++] = f;
}

static size_t count_findings(const struct assessment *a, const char *code)
{
    size_t n = 0;
    for (size_t i = 0; i < a->n; i++)
        n += strcmp(a->finding[i].code, code) == 0;
    return n;
}

static const char *logs_command(const struct assessment *a, int32_t node)
{
    return node > 0 ? arena_printf(a->arena, "logs --node %d", node) : "logs";
}

static void assess_catalogue(struct assessment *a)
{
    bool has_status = status_member(a, 0, "node") != JSON_NONE;
    if (!a->reach->has_majority ||
        (has_status && status_int(a, status_member(a, 0, "controller")) < 0 &&
         a->reach->controller < 0))
        add_finding(
            a,
            (struct finding){
                .code = "controller.missing",
                .state = HEALTH_CRITICAL,
                .summary =
                    a->reach->has_majority
                        ? "There is no controller."
                        : "This node reaches no majority of the voters, so it has no controller.",
                .advice =
                    "Nothing can be changed, no leader is replaced, and topics with a contract "
                    "reject writes. Start the missing voters or check the network. If they are "
                    "lost, see writ recover --help.",
                .command = "status",
                .affects = "nodes"});
    if (json_type(&a->doc, status_member(a, 0, "digests_agree")) == JSON_FALSE)
        add_finding(a, (struct finding){.code = "catalogue.differs",
                                        .state = HEALTH_CRITICAL,
                                        .summary = "The nodes have different catalogues.",
                                        .advice = "Replace the node whose digest differs.",
                                        .command = "status",
                                        .affects = "nodes"});
}

static void assess_partitions(struct assessment *a)
{
    static const struct finding kinds[] = {
        {.code = "partitions.unavailable",
         .state = HEALTH_CRITICAL,
         .summary = "unavailable or not writable",
         .advice = "Start the nodes that hold them. If their disks are lost, use writ restore "
                   "--beside or, without a backup, writ topic elect --unclean."},
        {.code = "partitions.under-replicated",
         .state = HEALTH_WARNING,
         .summary = "under-replicated",
         .advice = "Replicas catch up by themselves while their nodes are running."},
        {.code = "partitions.unknown",
         .state = HEALTH_UNKNOWN,
         .summary = "in an unknown state",
         .advice = "Their leaders cannot be confirmed."}};
    const struct view *v = a->reach->view;
    size_t count[HEALTH_CRITICAL + 1] = {0};
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t k = 0; k < t->partitions_n; k++)
            count[health_of_partition(a->reach, t, k).state]++;
    }
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct finding f = kinds[i];
        size_t n = count[f.state];
        if (n == 0)
            continue;
        f.summary = arena_printf(a->arena, "%zu %s %s.", n,
                                 n == 1 ? "partition is" : "partitions are", f.summary);
        if (!a->reach->has_majority)
            f.advice = "Restore the majority first.";
        f.command = "status --health";
        f.affects = "partitions";
        add_finding(a, f);
    }
}

static void assess_paths(struct assessment *a)
{
    STATUS_EACH (alarm, a, 0, "named_cluster_alarms") {
        const char *name = status_text(a, status_member(a, alarm, "name"));
        if (strcmp(name, alarm_name(ALARM_PATH_BROKEN)) != 0)
            continue;
        char *text =
            arena_printf(a->arena, "%s.", status_text(a, status_member(a, alarm, "message")));
        text[0] = (char)toupper((unsigned char)text[0]);
        add_finding(a, (struct finding){.code = "alarm",
                                        .state = HEALTH_WARNING,
                                        .summary = text,
                                        .command = "node list",
                                        .affects = "nodes",
                                        .alarm = alarm});
    }
}

static void assess_nodes(struct assessment *a)
{
    for (size_t i = 0; i < a->reach->parts_n; i++) {
        int32_t id = a->reach->part[i].node;
        uint32_t node = status_of_node(a, 0, "nodes", id);
        struct finding f = {.state = HEALTH_WARNING, .command = logs_command(a, id), .node = id};
        bool is_explained =
            health_is_cut(a->reach, id) &&
            (node == JSON_NONE ||
             (a->reach->controller > 0 && status_int(a, status_member(a, node, "controller")) < 0));
        if (status_is_true(a, node, "ready") || is_explained)
            continue;
        if (node == JSON_NONE) {
            f.code = "node.unreachable";
            f.summary = arena_printf(a->arena, "Node %d does not respond.", id);
            f.advice = "Read the end of its log and start it again.";
            if (a->reach->has_majority)
                f.advice = arena_printf(
                    a->arena, "%s If its disk is lost, run writ node replace %d.", f.advice, id);
            f.affects = "partitions";
        } else {
            const char *why = "";
            STATUS_EACH (item, a, node, "reasons") {
                why =
                    arena_printf(a->arena, "%s%s %s", why, *why ? ";" : ":", status_text(a, item));
            }
            f.code = "node.not-ready";
            f.summary = arena_printf(a->arena, "Node %d is not ready%s.", id, why);
            f.affects = "nodes";
        }
        add_finding(a, f);
    }
}

static const struct alarm_lead *lead_of_alarm(const struct assessment *a, uint32_t alarm)
{
    return alarm_lead_of(status_text(a, status_member(a, alarm, "cause")));
}

static bool status_has_same(const struct assessment *a, uint32_t one, uint32_t other,
                            const char *name)
{
    uint32_t i = status_member(a, one, name), k = status_member(a, other, name);
    return i != JSON_NONE && k != JSON_NONE && json_equal(&a->doc, i, &a->doc, k);
}

/* The node's alarm that would be shown as the same line, or JSON_NONE. */
static uint32_t repeated_alarm(const struct assessment *a, uint32_t node, uint32_t alarm)
{
    STATUS_EACH (item, a, node, "named_alarms") {
        if (status_has_same(a, item, alarm, "message"))
            return item;
    }
    return JSON_NONE;
}

/* An alarm of several nodes is added for the first of them. */
static void assess_alarm(struct assessment *a, uint32_t reporter, uint32_t alarm)
{
    const struct alarm_lead *lead = lead_of_alarm(a, alarm);
    const char *text = status_text(a, status_member(a, alarm, "message"));
    bool has_several_subjects = false;
    const char *ids = "";
    int32_t only = 0;
    if (lead->covered_by && count_findings(a, lead->covered_by) > 0)
        return;
    STATUS_EACH (node, a, 0, "nodes") {
        int32_t id = status_int(a, status_member(a, node, "node"));
        uint32_t same = repeated_alarm(a, node, alarm);
        if (same == JSON_NONE)
            continue;
        if (node < reporter)
            return;
        has_several_subjects |= !status_has_same(a, same, alarm, "subject");
        only = *ids ? 0 : id;
        ids = arena_printf(a->arena, "%s%s%d", ids, *ids ? ", " : "", id);
    }
    add_finding(a,
                (struct finding){.code = "alarm",
                                 .state = HEALTH_WARNING,
                                 .summary = arena_printf(a->arena, "%s %s: %s.",
                                                         only ? "Node" : "Nodes", ids, text),
                                 .command = lead->command ? lead->command : logs_command(a, only),
                                 .affects = lead->affects,
                                 .node = lead->command ? 0 : only,
                                 .alarm = alarm,
                                 .has_several_subjects = has_several_subjects});
}

static void add_notice(struct assessment *a, const char *code, const char *summary,
                       const char *command, const char *affects)
{
    if (map_put(&a->notices, slice_str(summary), a))
        return;
    if (count_findings(a, code) >= NOTICES_OF_A_KIND_MAX)
        omissions_add(&a->omitted, OMITTED_EXACTLY, code, SLICE_NULL, 1);
    else
        add_finding(a, (struct finding){.code = code,
                                        .state = HEALTH_WARNING,
                                        .is_notice = true,
                                        .summary = summary,
                                        .command = command,
                                        .affects = affects});
}

static void assess_reports(struct assessment *a, uint32_t node)
{
    int32_t id = status_int(a, status_member(a, node, "node"));
    const char *note = status_text(a, status_member(a, node, "note"));
    omissions_read(&a->omitted, &a->doc, node);
    STATUS_EACH (item, a, node, "named_alarms") {
        assess_alarm(a, node, item);
    }
    STATUS_EACH (item, a, node, "waiting_topics") {
        add_notice(a, "topic.awaited",
                   arena_printf(a->arena, "A client is waiting for the topic %s: %s.",
                                status_text(a, status_member(a, item, "topic")),
                                status_text(a, status_member(a, item, "detail"))),
                   "status", "topics");
    }
    if (status_int(a, status_member(a, status_member(a, node, "damage"), "repaired")) > 0)
        add_notice(
            a, "node.repaired",
            arena_printf(a->arena, "Node %d has repaired damaged records; check its disk.", id),
            logs_command(a, id), "nodes");
    if (*note)
        add_notice(a, "node.note", arena_printf(a->arena, "Node %d: %s.", id, note), "node list",
                   "nodes");
}

static void assess_documents(struct assessment *a)
{
    STATUS_EACH (item, a, 0, "stopped_webhooks") {
        const char *name = status_text(a, item);
        add_notice(a, "webhook.stopped",
                   arena_printf(a->arena, "The webhook %s is disabled or blocked.", name),
                   arena_printf(a->arena, "describe webhook %s", name), "webhooks");
    }
    if (status_int(a, status_member(a, 0, "idle_contracts")) > 0)
        add_notice(a, "contracts.idle",
                   "Some contracts are idle, because governance is off for their names.",
                   "get topics", "topics");
}

static struct health health_of_node(const struct assessment *a, const struct view_node *n)
{
    uint32_t own = status_of_node(a, 0, "nodes", n->id);
    uint32_t controller = status_of_node(a, 0, "nodes", a->reach->view->controller);
    uint32_t heard = status_of_node(a, controller, "heard", n->id);
    if (view_node_is_gone(n))
        return (struct health){HEALTH_IDLE, "removed", NULL};
    if (slice_eq_str(n->state, "joining"))
        return (struct health){HEALTH_WARNING, "joining", NULL};
    if (health_is_cut(a->reach, n->id))
        return (struct health){HEALTH_WARNING, n->fenced ? "cut off" : "active, with an alarm",
                               NULL};
    if (own == JSON_NONE)
        return (struct health){HEALTH_CRITICAL, n->fenced ? "down" : "unreachable", NULL};
    if (status_is_true(a, heard, "disk_full"))
        return (struct health){HEALTH_CRITICAL, "disk full", NULL};
    if (!status_is_true(a, own, "ready") || n->fenced || !a->reach->has_majority)
        return (struct health){HEALTH_WARNING, "not ready", NULL};
    if (n->removing)
        return (struct health){HEALTH_WARNING, "being removed", NULL};
    if (n->draining)
        return (struct health){HEALTH_WARNING,
                               view_load_of(a->reach->view, n->id).held ? "draining" : "drained",
                               NULL};
    if (status_is_true(a, heard, "slow"))
        return (struct health){HEALTH_WARNING, "slow", NULL};
    STATUS_EACH (item, a, own, "named_alarms") {
        if (!lead_of_alarm(a, item)->covered_by)
            return (struct health){HEALTH_WARNING, "active, with an alarm", NULL};
    }
    return (struct health){HEALTH_OK, "active", NULL};
}

static void put_alarm_member(struct json_writer *w, const struct assessment *a, uint32_t alarm,
                             const char *name)
{
    uint32_t value = status_member(a, alarm, name);
    json_name(w, name);
    json_put_raw(w, value == JSON_NONE ? SLICE_LIT("null") : json_verbatim(&a->doc, value));
}

static void put_finding(struct json_writer *w, const struct assessment *a, const struct finding *f)
{
    json_begin_object(w);
    json_member_cstr(w, "code", f->code);
    json_member_cstr(w, "state", health_state_name(f->state));
    json_member_cstr(w, "summary", f->summary);
    json_member_cstr(w, "advice", f->advice);
    json_member_cstr(w, "affects", f->affects);
    json_member_known(w, "node", f->node > 0 ? f->node : -1);
    if (f->alarm) {
        put_alarm_member(w, a, f->alarm, "name");
        put_alarm_member(w, a, f->alarm, "severity");
        put_alarm_member(w, a, f->has_several_subjects ? JSON_NONE : f->alarm, "subject");
        put_alarm_member(w, a, f->alarm, "remedy");
    }
    json_name(w, "command");
    json_begin_array(w);
    for (const char *word = f->command, *end; word; word = end ? end + 1 : NULL) {
        end = strchr(word, ' ');
        json_put_string(w, end ? slice_of(word, (size_t)(end - word)) : slice_str(word));
    }
    json_end_array(w);
    json_end_object(w);
}

static void put_findings(struct json_writer *w, const struct assessment *a, bool notices)
{
    json_name(w, notices ? "notices" : "problems");
    json_begin_array(w);
    for (enum health_state state = HEALTH_CRITICAL; health_is_problem(state); state--)
        for (size_t i = 0; i < a->n; i++)
            if (a->finding[i].state == state && a->finding[i].is_notice == notices)
                put_finding(w, a, &a->finding[i]);
    json_end_array(w);
}

static void put_assessment(struct json_writer *w, const struct assessment *a)
{
    static const char *const summaries[] = {[HEALTH_OK] = "The cluster is healthy",
                                            [HEALTH_UNKNOWN] = "The cluster's health is unknown",
                                            [HEALTH_WARNING] = "The cluster needs attention",
                                            [HEALTH_CRITICAL] = "The cluster has an outage"};
    const struct view *v = a->reach->view;
    enum health_state worst = HEALTH_OK;
    for (size_t i = 0; i < a->n; i++)
        if (!a->finding[i].is_notice && a->finding[i].state > worst)
            worst = a->finding[i].state;
    json_begin_object(w);
    json_member_cstr(w, "state", health_state_name(worst));
    json_member_cstr(w, "summary", summaries[worst]);
    put_findings(w, a, false);
    put_findings(w, a, true);
    omissions_write(&a->omitted, w);
    json_name(w, "nodes");
    json_begin_array(w);
    for (size_t i = 0; i < v->nodes_n; i++) {
        json_begin_object(w);
        json_member_int(w, "node", v->node[i].id);
        health_put(w, "health", health_of_node(a, &v->node[i]));
        json_end_object(w);
    }
    json_end_array(w);
    json_end_object(w);
}

void health_put_cluster(struct api_ctx *x, struct json_writer *w, const struct health_reach *r,
                        struct slice status)
{
    struct assessment a = {.arena = x->arena, .reach = r};
    struct json_limits limits = {.max_depth = 16, .allow_duplicates = true};
    if (json_parse(&a.doc, status, &limits, NULL) == 0) {
        assess_catalogue(&a);
        assess_paths(&a);
        assess_nodes(&a);
        assess_partitions(&a);
        STATUS_EACH (node, &a, 0, "nodes") {
            assess_reports(&a, node);
        }
        assess_documents(&a);
        json_name(w, "health");
        put_assessment(w, &a);
    }
    json_free(&a.doc);
    mem_free(a.finding);
    map_free(&a.notices);
    omissions_free(&a.omitted);
}
