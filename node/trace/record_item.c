#include "trace/record_item.h"

#include "catalogue/access/disclosure.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/proofs/retired_keys.h"
#include "events/hidden_ids.h"
#include "events/signer.h"
#include "events/value.h"
#include "policy/delivery/quarantine.h"

enum { SHOWN_MAX_BYTES = 1024 }; /* of a key or a header */

static const struct producer_key *find_key(void *arg, const char *kid)
{
    const struct record_hit *hit = arg;
    const struct view_key *k = view_key_ever(hit->view, slice_str(kid));
    return k ? k->key : NULL;
}

static struct schema *no_schema(void *arg, const struct frame_name *name)
{
    (void)arg, (void)name;
    return NULL;
}

static struct slice header_of(const struct record_hit *hit, const char *name)
{
    struct slice value;
    if (!wire_record_header_find(hit->record, name, &value))
        return SLICE_NULL;
    return slice_of(value.p, value.n < SHOWN_MAX_BYTES ? value.n : SHOWN_MAX_BYTES);
}

static bool has_principal(const struct producer *p, struct slice principal)
{
    for (size_t i = 0; i < p->principals.n; i++)
        if (!principal.n || slice_eq(p->principals.item[i], principal))
            return true;
    return false;
}

/* The log does not store who sent an unsigned record. Returns the only Producer that may write
 * such records to the topic, if there is exactly one. The principal may be unknown. Earlier
 * versions of a Producer are not kept, so one that has changed since the record's time does not
 * count. */
static const struct producer *granted_producer(const struct view *v, struct slice topic,
                                               struct slice principal, int64_t time_ms)
{
    const struct view_document *only = NULL;
    size_t from, n = view_documents_of(v, DOCUMENT_PRODUCER, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct producer *p = &view_document_at(v, i)->document->producer;
        if (!has_principal(p, principal) || !view_producer_granted(p, topic))
            continue;
        if (only)
            return NULL;
        only = view_document_at(v, i);
    }
    return only && only->updated_ms <= time_ms ? &only->document->producer : NULL;
}

static void put_writer(struct json_writer *w, struct record_hit hit, struct slice principal,
                       int64_t time_ms)
{
    const struct view_topic *origin = record_ids_origin(hit.view, hit.topic);
    struct values values;
    struct signer signer;
    values_init(&values, no_schema, NULL);
    struct sign_record r = values_record(&values, origin->name, hit.record);
    bool copied = link_has_copied(hit.topic->link, hit.partition->partition,
                                  wire_record_offset(hit.batch, hit.record));
    bool may_be_copied = copied || (origin->link && view_is_ladder(hit.topic));
    bool stamped = !copied && (hit.batch->attributes & WIRE_BATCH_LOG_APPEND_TIME) != 0;
    struct signer_place at = {hit.topic->name, copied ? NULL : origin->contract,
                              stamped ? hit.batch->max_timestamp : 0};
    signer_check(&r, at, find_key, &hit, &signer);
    values_free(&values);
    const struct producer *p = NULL;
    if (signer.state == SIGNER_VALID && !signer.may_be_backdated && !copied)
        p = view_key_ever(hit.view, slice_str(signer.kid))->producer;
    else if (signer.state == SIGNER_NONE && !may_be_copied && origin->governed &&
             origin->contract->mode != MODE_SHADOW)
        p = granted_producer(hit.view, origin->name, principal, time_ms);
    json_member_text(w, "producer", p ? p->name : SLICE_NULL);
    json_member_cstr(w, "producer_from",
                     !p                             ? NULL
                     : signer.state == SIGNER_VALID ? "signature"
                                                    : "grant");
    json_member_known(w, "producer_id", hit.batch->producer_id);
    signer_put(w, signer.state, signer.kid);
    if (signer.may_be_backdated)
        json_member_bool(w, "may_be_backdated", true);
    if (copied)
        json_member_bool(w, "copied", true);
}

static void put_quarantined(struct json_writer *w, const struct record_hit *hit)
{
    json_member_text(w, "code", header_of(hit, quarantine_header_name[QUARANTINE_CODE]));
    json_member_text(w, "path", header_of(hit, quarantine_header_name[QUARANTINE_PATH]));
    json_member_text(w, "detail", header_of(hit, quarantine_header_name[QUARANTINE_DETAIL]));
    json_member_text(w, "client_id", header_of(hit, quarantine_header_name[QUARANTINE_CLIENT]));
}

/* A consumer's reason may quote the record. */
static void put_retry(struct json_writer *w, const struct record_hit *hit, bool shows_reason)
{
    const struct ladder_name *l = &hit->topic->parent;
    char room[LADDER_NAME_SIZE];
    struct slice text = header_of(hit, ladder_header_name[LADDER_ATTEMPTS]);
    int64_t attempts = text.n < 10 ? slice_to_int(text, INT32_MAX) : -1;
    json_member_text(w, "group", ladder_group(l, room));
    json_member_known(w, "attempts", attempts);
    json_member_text(w, "reason",
                     shows_reason ? header_of(hit, ladder_header_name[LADDER_REASON]) : SLICE_NULL);
    json_member_text(w, "origin", header_of(hit, ladder_header_name[LADDER_ORIGIN]));
    json_member_text(w, "principal", header_of(hit, ladder_header_name[LADDER_BY]));
}

struct timeline_item *record_item_add(struct timeline *t, const struct record_hit *hit)
{
    enum disclosure disclosed = DISCLOSURE_REAL;
    if (t->caller) { /* the API has checked the leases */
        const struct recipient to = recipient_of_api(hit->view, t->caller);
        disclosed = view_disclose(hit->view, &to, hit->topic, PURPOSE_QUOTE, VIEW_LEASE_VALID);
    }
    bool is_cleared = disclosed == DISCLOSURE_REAL;
    if (!is_cleared && (disclosed != DISCLOSURE_MASKED ||
                        hidden_ids_contain(hit->view, view_mask_origin(hit->view, hit->topic),
                                           hit->record, hit->id)))
        return NULL;
    const struct wire_batch *b = hit->batch;
    int64_t offset = wire_record_offset(b, hit->record);
    int64_t time_ms = wire_record_visible_time(b, hit->record);
    struct json_writer w;
    struct timeline_item *item = timeline_add(t, TIMELINE_RECORD, time_ms, hit->topic->name,
                                              hit->partition->partition, offset, &w);
    if (!item)
        return NULL;
    item->is_transactional = (b->attributes & WIRE_BATCH_TRANSACTIONAL) != 0;
    item->partition = *hit->partition;
    item->producer_id = b->producer_id;
    item->offset = offset;
    bool retried = view_is_ladder(hit->topic), quarantined = view_is_quarantine(hit->topic);
    const char *kind = quarantined ? "quarantined" : "record";
    json_member_cstr(&w, "kind",
                     !retried                   ? kind
                     : view_is_rung(hit->topic) ? "retry"
                                                : "dead-letter");
    json_member_text(&w, "topic", hit->topic->name);
    json_member_int(&w, "partition", hit->partition->partition);
    json_member_int(&w, "offset", offset);
    json_member_text(&w, "matched", hit->id->source);
    if (hit->id->is_ambiguous)
        json_member_bool(&w, "ambiguous", true);
    if (hit->record->key.n <= SHOWN_MAX_BYTES &&
        (is_cleared ||
         !hidden_ids_contain_key(hit->view, view_mask_origin(hit->view, hit->topic), hit->record)))
        values_put(&w, "key", values_kind(hit->record->key), hit->record->key);
    if (!hit->record->value.p)
        json_member_bool(&w, "tombstone", true);
    /* A client may use such a producer ID only in a topic without a quarantine. */
    if (b->producer_id >= QUARANTINE_PRODUCER_ID && view_quarantine(hit->view, hit->topic))
        json_member_bool(&w, "redriven", true);
    struct slice principal = SLICE_NULL;
    if (quarantined) {
        principal = header_of(hit, quarantine_header_name[QUARANTINE_PRINCIPAL]);
        json_member_text(&w, "principal", principal);
        put_quarantined(&w, hit);
    } else if (retried) {
        put_retry(&w, hit, is_cleared);
    }
    put_writer(&w, *hit, principal, time_ms);
    return item;
}
