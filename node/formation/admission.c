#include "formation/admission.h"

#include "base/json_read.h"

static int64_t number(const struct json_doc *doc, uint32_t object, const char *name)
{
    int64_t n = -1;
    (void)json_int64(doc, json_get(doc, object, name), &n);
    return n;
}

static bool has_text(const struct json_doc *doc, uint32_t object, const char *name,
                     const char *text)
{
    uint32_t i = json_get(doc, object, name);
    return json_type(doc, i) == JSON_STRING && json_string_is(doc, i, slice_str(text));
}

uint32_t admission_find_node(const struct json_doc *nodes, int32_t node)
{
    uint32_t items = json_get(nodes, 0, "items");
    JSON_EACH (i, nodes, items)
        if (number(nodes, i, "id") == node && !has_text(nodes, i, "state", "gone"))
            return i;
    return JSON_NONE;
}

bool admission_is_named(const struct formation_report *asker, const struct formation_report *named)
{
    return named->node == asker->node && named->run == asker->run;
}

/* A range is lost only after every other replica, including the node's, has reported no copy. */
static int check_report(const struct admission_facts *facts, uint32_t report, int32_t node,
                        struct err *err)
{
    const struct json_doc *doc = facts->damage;
    long long at = number(doc, report, "node");
    uint32_t ranges = json_get(doc, report, "ranges");
    int64_t listed = 0;
    JSON_EACH (i, doc, ranges) {
        uint32_t topic = json_get(doc, i, "topic");
        int64_t partition = number(doc, i, "partition");
        listed++;
        if (has_text(doc, i, "state", "lost") || topic == JSON_NONE ||
            !facts->has_replica(facts->arg, json_raw(doc, topic), partition, node))
            continue;
        return err_set(err, ERR_CONFLICT, "offsets %lld-%lld of %.*s/%lld are damaged on node %lld",
                       (long long)number(doc, i, "first_offset"),
                       (long long)number(doc, i, "last_offset"), SLICE_FMT(json_raw(doc, topic)),
                       (long long)partition, at);
    }
    if (number(doc, report, "ranges_total") > listed)
        return err_set(err, ERR_CONFLICT, "node %lld has more damaged ranges than it lists", at);
    if (json_type(doc, json_get(doc, report, "examining")) == JSON_TRUE)
        return err_set(err, ERR_CONFLICT, "node %lld is examining a segment for damage", at);
    return 0;
}

/* The copies on a node that is down are not relied on (view_last_copies), so it need not report. */
static int check_missing(const struct admission_facts *facts, int32_t node, struct err *err)
{
    const struct json_doc *doc = facts->damage;
    uint32_t missing = json_get(doc, 0, "missing");
    JSON_EACH (i, doc, missing) {
        int64_t id = node;
        (void)json_int64(doc, i, &id);
        uint32_t item = admission_find_node(facts->nodes, (int32_t)id);
        if (id != node &&
            json_type(facts->nodes, json_get(facts->nodes, item, "fenced")) != JSON_TRUE)
            return err_set(err, ERR_CONFLICT,
                           "node %lld has not reported whether its replicas are intact",
                           (long long)id);
    }
    return 0;
}

int admission_check_damage(const struct admission_facts *facts, int32_t node, struct err *err)
{
    const struct json_doc *doc = facts->damage;
    uint32_t reports = json_get(doc, 0, "nodes");
    int rc = check_missing(facts, node, err);
    for (uint32_t i = json_first_item(doc, reports); i != JSON_NONE && rc == 0;
         i = json_sibling(doc, reports, i))
        rc = check_report(facts, i, node, err);
    if (rc == 0)
        return 0;
    return err_wrap(err,
                    "the old data directory of node %d may hold the only copy of records. Start "
                    "the node with it, or, if it is permanently lost, run: writ node replace %d. "
                    "Cause",
                    node, node);
}
