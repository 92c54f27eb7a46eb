/* Reports requests for topics that do not exist. In a governed namespace, topics are not created
 * on first use. A producer therefore never sends its record: it asks for the topic's leader
 * until the record expires, and reports a timeout. The ledger and the log record the real
 * reason, rate-limited per name. */
#include "kafka/access/checks.h"
#include "kafka/metadata/metadata.h"

#include "access/seen.h"
#include "base/log.h"

enum { DEVELOPMENT_EVERY_MS = 500 }; /* each test must see its own */

/* Returns false if this name, or too many others, were reported recently. */
static bool unknown_topic_is_due(struct broker *b, struct slice name)
{
    uint64_t hash = hash_bytes(name, 0);
    int64_t every_ms = b->view->development ? DEVELOPMENT_EVERY_MS : BROKER_UNKNOWN_EVERY_MS;
    struct unknown_topic *free = NULL;
    for (size_t i = 0; i < BROKER_UNKNOWN_TOPICS; i++) {
        struct unknown_topic *v = &b->sessions.unknown[i];
        bool due = v->told_ms == 0 || b->now_ms - v->told_ms >= every_ms;
        if (v->told_ms && v->name == hash) {
            v->told_ms = due ? b->now_ms : v->told_ms;
            return due;
        }
        if (due && !free)
            free = v;
    }
    if (free)
        *free = (struct unknown_topic){hash, b->now_ms};
    b->sessions.unreported_until_ms[hash % UNREPORTED_TOPIC_SLOTS] =
        free ? 0 : b->now_ms + BROKER_UNKNOWN_EVERY_MS;
    return free != NULL;
}

static void tell(struct broker *b, const struct request_row *row, struct slice name,
                 const struct view_topic *deleted, const char *why)
{
    const struct conn *c = idmap_get(&b->sessions.conns, row->conn_id);
    struct arena *a = &b->fx->arena;
    struct rejection j = {
        .time_ms = b->time_ms,
        .topic = arena_copy(a, name),
        .partition = -1,
        .batch_index = -1,
        .code = deleted ? VERDICT_TOPIC_DELETED : VERDICT_TOPIC_UNKNOWN,
        .detail = arena_copy(a, slice_str(why)),
        .principal = arena_copy(a, conn_principal(c)),
        .client_id = arena_copy(a, row->header.client_id),
        .contract_version = deleted ? deleted->version : 0,
        .count = 1,
    };
    log_event(LOG_WARN, "broker", "a client asks for a topic that is not there",
              LOG_S("topic", name), LOG_S("client", row->header.client_id),
              LOG_S("principal", j.principal), LOG_T("why", why));
    broker_effect(b, EFFECT_REJECTION)->rejection = j;
}

void unknown_topic_tell(struct broker *b, const struct request_row *row, struct slice name)
{
    const struct view_topic *t = view_topic_kept(b->view, name);
    bool adopted = view_adopting(b->view, name) != NULL;
    bool allowed = view_name_ungoverned(b->view, name) || (adopted && b->config.auto_create_topics);
    if (!topic_name_valid(name) || view_name_internal(name) || (!t && allowed) ||
        !unknown_topic_is_due(b, name))
        return;
    const struct view_topic *named = view_topic_by_name(b->view, name);
    if (!t && named && named->deleted)
        t = named;
    if (t)
        tell(b, row, name, t, verdict_cause(VERDICT_TOPIC_DELETED));
    else if (adopted)
        tell(
            b, row, name, NULL,
            "a client requested it, but auto-create-topics is off: the application must create it");
    else
        tell(b, row, name, NULL,
             arena_printf(&b->fx->arena,
                          "a client requested it; topics in a governed namespace are not created "
                          "on first use and need a contract: %s",
                          policy_advice(name)));
}

void unknown_topic_not_created(struct broker *b, const struct request_row *row, struct slice name,
                               const char *why)
{
    if (view_adopting(b->view, name) && unknown_topic_is_due(b, name))
        tell(b, row, name, NULL, why);
}

static bool has_text(struct slice text, const char *part)
{
    return text.n && memmem(text.p, text.n, part, strlen(part));
}

/* A Metadata request does not reveal its purpose. Producers of librdkafka and the Java client
 * allow topic creation in it, and the Java client's default client IDs identify consumers. Other
 * libraries send the same request for both, and a denied write must not be missed. */
static bool is_lookup_of_reader(const struct conn *c, const struct request_row *row)
{
    const struct wire_metadata_request *req = row->request;
    struct slice software = slice_str(c->software), id = row->header.client_id;
    bool java = has_text(software, "apache-kafka-java");
    bool known = java || has_text(software, "librdkafka") || has_text(software, "confluent-kafka");
    return c->by_api || (known && !req->allow_auto_topic_creation) ||
           (java && has_text(id, "consumer") && !has_text(id, "producer"));
}

void unknown_topic_refused(struct broker *b, const struct request_row *row,
                           enum access_resource resource, struct slice name)
{
    const struct conn *c = idmap_get(&b->sessions.conns, row->conn_id);
    if (!c)
        return;
    struct access_question q = {.principal = conn_principal(c),
                                .issuer_groups = issuer_groups_digests(&c->caller.groups),
                                .need = {ACCESS_DESCRIBE, resource},
                                .name = name,
                                .host = access_host(c->peer)};
    if (c->caller.via == CALLER_NAMED_TOKEN) /* the check has recorded those of other callers */
        access_seen_add(b->sessions.seen, &q, 1, b->time_ms);
    bool reads = resource == ACCESS_GROUP ||
                 (row->header.api_key == WIRE_METADATA && is_lookup_of_reader(c, row));
    if (!reads || b->view->development) /* a producer gets no further than this */
        denied_tell(b, row, ACCESS_DESCRIBE, resource, name);
}
