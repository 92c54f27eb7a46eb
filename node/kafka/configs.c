/* The settings that DescribeConfigs shows. Which there are and what they may be is the catalogue's
 * to say (catalogue/config.h). */
#include "kafka/configs.h"
#include "broker/sessions/conn.h"
#include "broker/sessions/nodes.h"
#include "catalogue/kept_records.h"

#include <inttypes.h>

size_t config_topic_count(void)
{
    return config_settings();
}

static const char *config_number(struct arena *a, int64_t v)
{
    return arena_printf(a, "%" PRId64, v);
}

/* What this node's own file says for topics that say nothing. */
static const char *config_of_node(const struct broker *b, const char *name, struct arena *a)
{
    const struct store_config *c = store_config_in_force(b->store);
    struct slice n = slice_str(name);
    if (slice_eq_str(n, "segment.bytes"))
        return config_number(a, (int64_t)c->segment_bytes);
    if (slice_eq_str(n, "segment.ms"))
        return config_number(a, c->segment_ms);
    return NULL;
}

/* The time for which records stay at least. Kept records stay longer than the topic's setting,
 * unless their limit is lower. */
static int64_t shown_retention_ms(const struct view *v, const struct view_topic *t)
{
    int64_t limit_ms = view_longest_retention_ms(v, t);
    if (limit_ms >= 0 && (t->retention_ms < 0 || limit_ms < t->retention_ms))
        return limit_ms;
    return t->retention_ms;
}

static const char *config_in_force(const struct view *v, const struct view_topic *t,
                                   const char *name, struct arena *a)
{
    struct slice n = slice_str(name);
    if (slice_eq_str(n, "retention.ms"))
        return config_number(a, shown_retention_ms(v, t));
    if (slice_eq_str(n, "retention.bytes"))
        return config_number(a, t->retention_bytes);
    if (slice_eq_str(n, "max.message.bytes"))
        return config_number(a, t->max_message_bytes);
    if (slice_eq_str(n, "message.timestamp.after.max.ms"))
        return config_number(a, t->timestamp_after_max_ms);
    if (slice_eq_str(n, "min.insync.replicas"))
        return config_number(a, t->min_insync_replicas);
    if (slice_eq_str(n, "min.compaction.lag.ms"))
        return config_number(a, t->compaction.min_lag_ms);
    if (slice_eq_str(n, "max.compaction.lag.ms"))
        return config_number(a, t->compaction.max_lag_ms);
    if (slice_eq_str(n, "delete.retention.ms"))
        return config_number(a, t->compaction.delete_retention_ms);
    if (t->contract && slice_eq_str(n, CONFIG_DECOMPRESSED) && config_own_number(t, name) > 0)
        return config_number(a, t->governed ? t->contract->record_limit_bytes : INT32_MAX);
    if (t->contract && slice_eq_str(n, "remote.storage.enable"))
        return t->tiering.on ? "true" : "false";
    if (t->contract && t->tiering.local_ms >= 0 && slice_eq_str(n, "local.retention.ms"))
        return config_number(a, t->tiering.local_ms);
    if (t->contract && t->tiering.local_bytes >= 0 && slice_eq_str(n, "local.retention.bytes"))
        return config_number(a, t->tiering.local_bytes);
    if (t->contract && slice_eq_str(n, "min.cleanable.dirty.ratio"))
        return arena_printf(a, "%g", t->compaction.dirty_ratio);
    if (t->contract && slice_eq_str(n, "cleanup.policy"))
        return t->cleanup == CLEANUP_DELETE    ? "delete"
               : t->cleanup == CLEANUP_COMPACT ? "compact"
                                               : "compact,delete";
    return NULL;
}

/* Name NULL: a setting that is shown only where a topic has it, and this one has not. */
struct config_entry config_topic_entry(const struct broker *b, const struct view_topic *t, size_t i,
                                       struct arena *a)
{
    struct config_setting s = config_setting(i);
    struct config_entry e = {
        .name = s.name,
        .value = config_in_force(b->view, t, s.name, a),
        .fallback = s.fallback,
        .read_only = t->contract || t->internal,
        .type = (enum config_type)s.type,
        .broker_name = s.broker_name,
        .about = s.about,
    };
    for (size_t k = 0; k < t->config_n; k++) {
        if (!slice_eq_str(t->config[k].name, s.name) || !t->config[k].value.p)
            continue;
        e.set = true;
        if (!e.value)
            e.value = arena_strdup(a, t->config[k].value);
    }
    if (!e.value)
        e.value = config_of_node(b, s.name, a);
    if (!e.value)
        e.value = s.fallback;
    /* A contract sets these although nobody used AlterConfigs. */
    if (t->contract && !slice_eq(slice_str(e.value), slice_str(s.fallback)))
        e.set = true;
    if (s.past && !e.set)
        e.name = NULL;
    return e;
}

enum { BROKER_OWN = 9 };

/* The node's own, and after them the defaults of topics under the names that brokers have for them.
 */
size_t config_broker_count(void)
{
    return BROKER_OWN + config_settings();
}

/* Name NULL: the topic's setting has no such name. */
static struct config_entry config_default_of_topics(const struct broker *b, size_t i,
                                                    struct arena *a)
{
    struct config_setting s = config_setting(i);
    const char *own = config_of_node(b, s.name, a);
    return (struct config_entry){
        .name = s.broker_name,
        .value = own ? own : s.fallback,
        .fallback = s.fallback,
        .read_only = true,
        .type = (enum config_type)s.type,
        .about = s.about,
    };
}

struct config_entry config_broker_entry(const struct broker *b, size_t i, struct arena *a)
{
    const struct broker_config *c = &b->config;
    struct config_entry e = {.read_only = true, .set = true, .type = CONFIG_STRING};
    if (i >= BROKER_OWN)
        return config_default_of_topics(b, i - BROKER_OWN, a);
    switch (i) {
    case 0:
        e.name = "node.id";
        e.value = config_number(a, c->node_id);
        e.type = CONFIG_INT;
        e.about = "The id of this node.";
        break;
    case 1:
        e.name = "advertised.listeners";
        e.value = arena_printf(a, "PLAINTEXT://%.*s:%d", SLICE_FMT(c->advertised_host),
                               c->advertised_port);
        e.about = "The address advertised to clients.";
        break;
    case 2:
        e.name = "auto.create.topics.enable";
        e.value = c->auto_create_topics ? "true" : "false";
        e.type = CONFIG_BOOLEAN;
        e.about = "Whether Metadata creates unknown topics where governance is off.";
        break;
    case 3:
        e.name = "num.partitions";
        e.value = config_number(a, c->default_partitions);
        e.type = CONFIG_INT;
        e.about = "Default number of partitions for a new topic.";
        break;
    case 4:
        e.name = "socket.request.max.bytes";
        e.value = config_number(a, c->max_request_bytes);
        e.type = CONFIG_INT;
        e.about = "Largest request.";
        break;
    case 5:
        e.name = "fetch.max.bytes";
        e.value = config_number(a, c->fetch_max_bytes);
        e.type = CONFIG_INT;
        e.about = "Maximum size of a Fetch response.";
        break;
    case 6:
        e.name = "default.replication.factor";
        e.value = config_number(a, default_replicas(b));
        e.type = CONFIG_INT;
        e.about = "Default number of replicas for a new topic.";
        break;
    case 7:
        e.name = "delete.topic.enable";
        e.value = "true";
        e.set = false;
        e.type = CONFIG_BOOLEAN;
        e.about = "Topics without contract may be deleted through Kafka.";
        break;
    default:
        e.name = "log.dirs";
        e.value = c->log_dir.n ? arena_strdup(a, c->log_dir) : "";
        e.about = "The directory that holds the records.";
        break;
    }
    e.fallback = e.value;
    return e;
}
