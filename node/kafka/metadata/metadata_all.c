/* A list holds for each topic its head, its name and its encoding. One pass over this memory is
 * several times faster than one over the view, in which each topic is several allocations. */
#include "broker/sessions/isolation.h"
#include "broker/sessions/off_primary.h"
#include "kafka/metadata/metadata.h"

#include "wire/array_writer.h"

struct listed_topic {
    uint32_t name_bytes, encoded_bytes;
    bool is_derived;
};

struct all_writer {
    struct wire_array_writer array;
    struct slice *topic; /* the encodings of those that the client may describe */
};

static void encode_topic(int16_t version, const struct metadata_partitions *m,
                         const struct view_topic *t, enum listing listing, struct bytes *out)
{
    struct wire_metadata_response_topic topic = wire_metadata_response_topic_default;
    metadata_partitions_set(m, t, &topic);
    topic.is_internal |= listing == LISTING_AS_INTERNAL;
    int rv = wire_encode_element(WIRE_METADATA, version,
                                 offsetof(struct wire_metadata_response, topics), &topic, out);
    ASSERT(rv == 0);
}

static void list_topic(struct bytes *list, int16_t version, const struct metadata_partitions *m,
                       const struct view_topic *t)
{
    struct listed_topic head = {.name_bytes = (uint32_t)t->name.n,
                                .is_derived = view_is_derived(t)};
    size_t at = list->n;
    bytes_add(list, &head, sizeof head);
    bytes_add_slice(list, t->name);
    encode_topic(version, m, t, LISTING_SHOWN, list);
    head.encoded_bytes = (uint32_t)(list->n - at - sizeof head - t->name.n);
    memcpy(list->p + at, &head, sizeof head);
}

static void write_topics(const struct wire_array_writer *self, bool flexible, struct bytes *out)
{
    const struct all_writer *w = (const struct all_writer *)self;
    (void)flexible;
    for (int32_t i = 0; i < self->n; i++)
        bytes_add_slice(out, w->topic[i]);
}

/* Nodes and administrators see partitions that a restore hides from others. */
static bool is_told_as_others(const struct broker *b, const struct request_row *row)
{
    const struct wire_metadata_request *req = row->request;
    const struct conn *c = row->conn;
    return c && c->node == PEER_CLIENT && !c->administers && conn_leader_epoch(b, c, 0) == 0 &&
           !conn_is_diverted(b, c) && !req->include_topic_authorized_operations &&
           !connect_prepares_dead_letters(row);
}

/* The encoding of a derived topic for this client; empty if it is omitted. */
static struct slice derived_topic(const struct broker *b, struct request_row *row,
                                  const struct metadata_partitions *m, const struct view_topic *t,
                                  struct slice shared)
{
    enum listing listing = listing_of(b, row, t);
    if (listing != LISTING_AS_INTERNAL)
        return listing == LISTING_SHOWN ? shared : SLICE_NULL;
    struct bytes own = {0};
    encode_topic(row->header.api_version, m, t, listing, &own);
    struct slice encoded = arena_copy(&row->arena, bytes_slice(&own));
    bytes_free(&own);
    return encoded;
}

bool metadata_all_set(struct broker *b, struct request_row *row,
                      const struct metadata_partitions *m, struct wire_metadata_response *out)
{
    int16_t version = row->header.api_version;
    if (version >= SESSIONS_TOPIC_LISTS || !is_told_as_others(b, row))
        return false;
    struct bytes *list = &b->sessions.topic_list[version];
    if (list->n == 0)
        for (size_t i = 0; i < b->view->topics_n; i++)
            list_topic(list, version, m, view_topic_at(b->view, i));
    struct all_writer *w = arena_alloc(&row->arena, sizeof *w);
    *w = (struct all_writer){.array.write = write_topics,
                             .topic =
                                 arena_alloc(&row->arena, b->view->topics_n * sizeof *w->topic)};
    for (size_t at = 0, i = 0; at < list->n; i++) {
        struct listed_topic head;
        memcpy(&head, list->p + at, sizeof head);
        struct slice name = slice_of(list->p + at + sizeof head, head.name_bytes);
        struct slice encoded = slice_of(name.p + name.n, head.encoded_bytes);
        at += sizeof head + head.name_bytes + head.encoded_bytes;
        if (!access_may_list(b, row, false, ACCESS_TOPIC, name))
            continue;
        if (head.is_derived)
            encoded = derived_topic(b, row, m, view_topic_at(b->view, i), encoded);
        if (encoded.n > 0)
            w->topic[w->array.n++] = encoded;
    }
    out->topics = (void *)w;
    out->topics_n = WIRE_ARRAY_WRITTEN;
    return true;
}
