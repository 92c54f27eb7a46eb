/* Checks the selected topics: their ACLs and settings, and the local topics with their names. */
#include "mirror/migrate/inspection.h"

#include "base/name_summary.h"
#include "mirror/migrate/settings.h"

enum {
    TOPICS_PER_REQUEST = 200,
    CONFIG_SOURCE_DEFAULT = 5,
    LIST_OFFSETS_VERSION = 7,
    LATEST_TIMESTAMP = -1,
    DEFAULT_BATCH_MAX_BYTES = (32 << 20) / 3, /* follows from the default of journal-file */
};

/* ---- Local topics ---- */

static void ask_local_end(struct inspection *x, const struct view_topic *t, int32_t partition)
{
    struct end_request {
        struct wire_list_offsets_request body;
        struct wire_list_offsets_request_topic topic;
        struct wire_list_offsets_request_partition partition;
    } *r = TASK_NEW(&x->task, struct end_request, 1);
    *r = (struct end_request){
        .body = {.replica_id = -1, .topics = &r->topic, .topics_n = 1},
        .topic = {.name = t->name, .partitions = &r->partition, .partitions_n = 1},
        .partition = {.partition_index = partition,
                      .current_leader_epoch = -1,
                      .timestamp = LATEST_TIMESTAMP}};
    struct call_request call = {.topic = &t->id,
                                .partition = partition,
                                .api_key = WIRE_LIST_OFFSETS,
                                .version = LIST_OFFSETS_VERSION,
                                .body = &r->body};
    x->local_ends.item[x->local_ends.n++] =
        (struct inspection_reply){t->name, task_call_broker(&x->task, call)};
}

static void add_obstacle(struct inspection *x, struct slice topic, const char *what)
{
    FINDINGS_ERROR(&x->findings, "link.topic-exists",
                   "the topic %.*s exists here and %s; delete it, or leave it out of topics",
                   SLICE_FMT(topic), what);
}

static void check_local(struct inspection *x, const struct wire_metadata_response_topic *source)
{
    const struct view_topic *t = view_topic_by_name(x->view, source->name);
    if (view_resolve(x->view, source->name).kind != TOPIC_PLAIN) {
        FINDINGS_ERROR(
            &x->findings, "link.topic-exists",
            "the name %.*s is reserved here by another topic's contract; leave it out of topics",
            SLICE_FMT(source->name));
        return;
    }
    if (!t || t->deleted || (t->link && slice_eq(t->link->link, x->link->name)))
        return;
    if (t->link)
        add_obstacle(x, t->name, "was copied by another link");
    else if (t->partitions_n > source->partitions_n)
        add_obstacle(x, t->name, "has more partitions than at the source");
    else
        for (int32_t i = 0; i < t->partitions_n; i++)
            ask_local_end(x, t, i);
}

static void read_local_end(struct inspection *x, const struct inspection_reply *end)
{
    const struct wire_list_offsets_response *r = end->reply->response;
    if (!r || r->topics_n != 1 || r->topics->partitions_n != 1 ||
        r->topics->partitions->error_code != 0)
        FINDINGS_WARN(&x->findings, "link.unchecked",
                      "the topic %.*s exists here and must be empty, which could not be checked",
                      SLICE_FMT(end->name));
    else if (r->topics->partitions->offset > 0)
        add_obstacle(x, end->name, "has received records");
}

/* ---- Settings ---- */

static void ask_settings(struct inspection *x, struct wire_describe_configs_request_resource *topic)
{
    x->settings.item =
        TASK_NEW(&x->task, struct inspection_reply, x->topics_n / TOPICS_PER_REQUEST + 1);
    for (int32_t at = 0; at < x->topics_n; at += TOPICS_PER_REQUEST) {
        struct wire_describe_configs_request *body =
            TASK_NEW(&x->task, struct wire_describe_configs_request, 1);
        body->resources = topic + at;
        body->resources_n =
            x->topics_n - at < TOPICS_PER_REQUEST ? x->topics_n - at : TOPICS_PER_REQUEST;
        x->settings.item[x->settings.n++].reply =
            task_ask_source(&x->task, SOURCE_ANY_BROKER, WIRE_DESCRIBE_CONFIGS, body);
    }
}

/* NULL if the setting means the same here. */
static const char *difference_of(struct view_config given, struct arena *a)
{
    struct view_config stored;
    struct err why;
    if (slice_eq_str(given.name, "max.message.bytes") &&
        slice_to_int(given.value, INT32_MAX) > DEFAULT_BATCH_MAX_BYTES)
        return "allows batches above 10.6 MiB, which stop the copy unless journal-file and "
               "journal-group are raised here";
    if (mirror_disables_cleanup(given))
        return "is copied as cleanup.policy=delete with an unlimited retention";
    switch (mirror_setting(given, a, &stored, &why)) {
    case SETTING_LOCAL:
        if (slice_eq_str(given.name, "min.insync.replicas"))
            return "is copied only to a new topic, and stays below its number of replicas here";
        return "is not copied: each cluster decides its own replication and storage";
    case SETTING_UNSUPPORTED:
        return arena_printf(a, "is not copied: %s", why.msg);
    case SETTING_FOLLOWED:
        break;
    }
    if (slice_eq_str(stored.name, "compression.type") && !slice_eq_str(stored.value, "producer"))
        return "has no effect: batches are stored as the producer compressed them";
    return NULL;
}

/* One value of a setting, and the topics that have it. */
struct setting_use {
    const char *text, *difference;
    struct slice first_topic;
    size_t topics_n;
    STAILQ_ENTRY(setting_use) list;
};

struct setting_uses {
    struct map by_text;
    STAILQ_HEAD(, setting_use) all;
};

static void count_settings(struct inspection *x,
                           const struct wire_describe_configs_response_result *r,
                           struct setting_uses *uses)
{
    struct arena *a = &x->task.arena;
    inspection_add_error(x, r->error_code, "DescribeConfigs", "topic", r->resource_name);
    const struct view_topic *local = view_topic_by_name(x->view, r->resource_name);
    if (local && local->contract) {
        if (!local->link)
            FINDINGS_WARN(&x->findings, "link.setting",
                          "the settings of %.*s are not copied, because it has a contract here",
                          SLICE_FMT(local->name));
        return;
    }
    for (int32_t i = 0; i < r->configs_n; i++) {
        const struct wire_describe_configs_response_config *c = &r->configs[i];
        if (!c->value.p || c->config_source == CONFIG_SOURCE_DEFAULT)
            continue;
        const char *text = arena_printf(a, "%.*s=%.*s", SLICE_FMT(c->name), SLICE_FMT(c->value));
        struct setting_use *use = map_get(&uses->by_text, slice_str(text));
        if (!use) {
            use = TASK_NEW(&x->task, struct setting_use, 1);
            use->text = text;
            use->difference = difference_of((struct view_config){c->name, c->value}, a);
            use->first_topic = r->resource_name;
            map_put(&uses->by_text, slice_str(text), use);
            STAILQ_INSERT_TAIL(&uses->all, use, list);
        }
        use->topics_n++;
    }
}

static void read_settings(struct inspection *x)
{
    struct setting_uses uses = {0};
    STAILQ_INIT(&uses.all);
    for (size_t i = 0; i < x->settings.n; i++) {
        const struct wire_describe_configs_response *r =
            inspection_response(x, x->settings.item[i].reply);
        for (int32_t k = 0; r && k < r->results_n; k++)
            count_settings(x, &r->results[k], &uses);
    }
    for (const struct setting_use *u = STAILQ_FIRST(&uses.all); u; u = STAILQ_NEXT(u, list)) {
        const char *others = name_summary_rest(&x->task.arena, u->topics_n, 1);
        if (u->difference)
            FINDINGS_WARN(&x->findings, "link.setting", "%s (%.*s%s) %s", u->text,
                          SLICE_FMT(u->first_topic), others, u->difference);
    }
    map_free(&uses.by_text);
}

/* ---- The selection ---- */

static void check_read_acl(struct inspection *x, const struct wire_metadata_response_topic *t)
{
    if (t->topic_authorized_operations <= 0)
        FINDINGS_WARN(&x->findings, "link.unchecked",
                      "the source does not report whether the link's user has the ACL Read");
    else if (!(t->topic_authorized_operations & 1 << ACCESS_READ))
        inspection_add_error(x, WIRE_E_TOPIC_AUTHORIZATION_FAILED, "Read", "topic", t->name);
}

/* Only a request by name tells a missing topic from a missing ACL. */
static void check_patterns(struct inspection *x,
                           const struct wire_describe_configs_request_resource *selected)
{
    const struct name_list *patterns = &x->link->topics;
    struct wire_metadata_request *body = TASK_NEW(&x->task, struct wire_metadata_request, 1);
    body->topics = TASK_NEW(&x->task, struct wire_metadata_request_topic, patterns->n);
    for (size_t p = 0; p < patterns->n; p++) {
        struct slice pattern = patterns->item[p];
        int32_t i = 0;
        if (link_excludes(x->link, pattern))
            continue;
        while (i < x->topics_n && !access_pattern_fits(pattern, selected[i].resource_name))
            i++;
        if (i == x->topics_n && slice_find(pattern, '*'))
            FINDINGS_WARN(&x->findings, "link.no-match",
                          "topics: %.*s matches no topic that the link's user may describe",
                          SLICE_FMT(pattern));
        else if (i == x->topics_n)
            body->topics[body->topics_n++].name = pattern;
    }
    x->named_topics = task_ask_source(&x->task, SOURCE_ANY_BROKER, WIRE_METADATA, body);
}

void inspect_ask_topics(struct inspection *x, const struct wire_metadata_response *metadata)
{
    struct wire_describe_configs_request_resource *selected =
        TASK_NEW(&x->task, struct wire_describe_configs_request_resource, metadata->topics_n);
    size_t partitions_n = 0;
    for (int32_t i = 0; i < metadata->topics_n; i++)
        partitions_n += (size_t)metadata->topics[i].partitions_n;
    x->local_ends.item = TASK_NEW(&x->task, struct inspection_reply, partitions_n);
    x->topics_n = 0;
    for (int32_t i = 0; i < metadata->topics_n; i++) {
        const struct wire_metadata_response_topic *t = &metadata->topics[i];
        if (!link_selects_listed(x->link, t->name, t->is_internal))
            continue;
        selected[x->topics_n++] = (struct wire_describe_configs_request_resource){
            .resource_type = ACCESS_TOPIC, .resource_name = t->name, .configuration_keys_n = -1};
        inspection_add_error(x, t->error_code, "Describe", "topic", t->name);
        if (t->error_code == 0) {
            check_read_acl(x, t);
            check_local(x, t);
        }
    }
    check_patterns(x, selected);
    inspect_excluded(x, metadata);
    ask_settings(x, selected);
}

void inspect_read_topics(struct inspection *x)
{
    const struct wire_metadata_response *named = inspection_response(x, x->named_topics);
    for (int32_t i = 0; named && i < named->topics_n; i++) {
        const struct wire_metadata_response_topic *t = &named->topics[i];
        if (t->error_code == WIRE_E_TOPIC_AUTHORIZATION_FAILED)
            inspection_add_error(x, t->error_code, "Describe", "topic", t->name);
        else
            FINDINGS_WARN(&x->findings, "link.no-match", "topics: %.*s %s at the source",
                          SLICE_FMT(t->name), t->error_code ? "does not exist" : "is internal");
    }
    for (size_t i = 0; i < x->local_ends.n; i++)
        read_local_end(x, &x->local_ends.item[i]);
    read_settings(x);
}
