#include "kafka/metadata/metadata.h"

#include "kafka/access/access.h"
#include "kafka/access/checks.h"
#include "kafka/software.h"
#include "wire/client_ids.h"

enum {
    METADATA_WITH_INTERNAL = 1, /* the first version with is_internal */
    METADATA_OF_KAFKA_GO = 8,
};

static bool is_unlisted(const struct view *v, const struct view_topic *t)
{
    const struct view_topic *parent = view_parent(v, t);
    return parent && parent->contract->derived_topics == DERIVED_UNLISTED;
}

/* Retries and dead letters are masked for a reader without clearance, but a quarantine is denied.
 */
static bool would_stop_reader(const struct broker *b, const struct request_row *row,
                              const struct view_topic *t)
{
    bool may_read = access_would_read(b, row, t->name) &&
                    !(view_is_quarantine(t) && clearance_is_lacking(b, row, t));
    return !may_read && access_would_read(b, row, t->parent.topic);
}

bool listing_may_match(const struct broker *b, const struct request_row *row,
                       const struct view_topic *t)
{
    return !view_is_derived(t) || !(is_unlisted(b->view, t) || would_stop_reader(b, row, t));
}

/* Is the topic one of the names that follow a '+' in the client ID? With the classic protocol,
 * librdkafka never sends the names that it subscribes to beside a pattern, so a user must. */
static bool is_named_by_client_id(struct slice id, struct slice topic)
{
    for (size_t at = 0; at + topic.n < id.n; at++) {
        size_t end = at + 1 + topic.n;
        if (id.p[at] == '+' && (end == id.n || id.p[end] == '+') &&
            slice_eq(slice_of(id.p + at + 1, topic.n), topic))
            return true;
    }
    return false;
}

/* The Transport of segmentio/kafka-go, on which its Writer and Client rely, only ever requests all
 * topics and ignores internal ones. That library has no subscriptions by pattern. It gives no name,
 * and other clients that stop at this version allow the creation of topics. */
static bool is_of_kafka_go(const struct request_row *row)
{
    const struct wire_metadata_request *req = row->request;
    return row->conn->software[0] == '\0' && row->header.api_version == METADATA_OF_KAFKA_GO &&
           !req->allow_auto_topic_creation && !req->include_topic_authorized_operations;
}

/* Some clients look a name up in the list of all topics: franz-go when it also has a pattern,
 * kafka-python in partitions_for_topic, and a Link. Only tools ask for authorized operations. */
static enum listing listing_of_unlisted(const struct request_row *row)
{
    if (row->header.api_key != WIRE_METADATA || row->header.api_version < METADATA_WITH_INTERNAL)
        return LISTING_OMITTED;
    const struct wire_metadata_request *req = row->request;
    if (slice_eq_str(row->header.client_id, WIRE_CLIENT_LINK) ||
        (software_skips_internal_topics(row->conn) && !req->include_topic_authorized_operations))
        return LISTING_AS_INTERNAL;
    return is_of_kafka_go(row) ? LISTING_SHOWN : LISTING_OMITTED;
}

enum listing listing_of(const struct broker *b, const struct request_row *row,
                        const struct view_topic *t)
{
    if (connect_would_lose_dead_letters(b, row, t->name))
        return LISTING_OMITTED;
    /* Standbys and Writ's commands, of every release, come through the admin listener. */
    if (!view_is_derived(t) || !row->conn || !conn_is_application(row->conn) ||
        is_named_by_client_id(row->header.client_id, t->name))
        return LISTING_SHOWN;
    if (would_stop_reader(b, row, t))
        return LISTING_OMITTED;
    return is_unlisted(b->view, t) ? listing_of_unlisted(row) : LISTING_SHOWN;
}
