#include "kafka/access/checks.h"

#include "broker/sessions/permissions.h"
#include "broker/trace_note.h"
#include "catalogue/development.h"

enum { NAME_MAX_BYTES = 255 };

/* Returns the number of denials that a new ledger entry represents, or 0 if no entry is due. */
static uint32_t denied_count(struct broker *b, uint64_t principal, uint64_t what)
{
    struct denial *place = NULL;
    unsigned of_principal = 0;
    if (b->view->development) /* each test must see its own */
        return 1;
    for (size_t i = 0; i < BROKER_DENIALS; i++) {
        struct denial *d = &b->sessions.denial[i];
        bool recent = d->told_ms && b->now_ms - d->told_ms < BROKER_DENIAL_EVERY_MS;
        bool same = d->told_ms && d->principal == principal && d->what == what;
        if (same && recent) {
            d->untold += d->untold < UINT32_MAX - 1;
            return 0;
        }
        of_principal += recent && d->principal == principal;
        bool found = place && place->principal == principal && place->what == what;
        if (!recent && !found && (same || !place || d->told_ms < place->told_ms))
            place = d;
    }
    if (!place || of_principal >= BROKER_DENIALS_OF_PRINCIPAL)
        return 0;
    uint32_t n = place->principal == principal && place->what == what ? place->untold + 1 : 1;
    *place = (struct denial){.principal = principal, .what = what, .told_ms = b->now_ms};
    return n;
}

/* The caller adds the code and the detail. */
static struct rejection rejection_of(struct broker *b, const struct request_row *row,
                                     struct slice principal, struct slice topic, uint32_t count)
{
    struct arena *a = &b->fx->arena;
    const struct view_topic *t = view_topic_by_name(b->view, topic);
    return (struct rejection){
        .time_ms = b->time_ms,
        .topic = topic.n ? arena_copy(a, topic) : SLICE_LIT(""),
        .topic_created_ms = t ? t->created_ms : 0,
        .partition = -1,
        .batch_index = -1,
        .principal = arena_copy(a, principal),
        .client_id = arena_copy(a, row->header.client_id),
        .contract_version = t && t->contract ? t->version : 0,
        .count = count,
    };
}

void denied_tell(struct broker *b, const struct request_row *row, enum access_operation operation,
                 enum access_resource resource, struct slice name)
{
    const struct conn *c = idmap_get(&b->sessions.conns, row->conn_id);
    struct arena *a = &b->fx->arena;
    if (!c)
        return;
    if (row->header.api_key == WIRE_PRODUCE)
        broker_trace_note(b, (struct trace_note){.kind = NOTE_UNREAD,
                                                 .topic = resource == ACCESS_TOPIC
                                                              ? view_topic_by_name(b->view, name)
                                                              : NULL});
    name.n = name.n < NAME_MAX_BYTES ? name.n : NAME_MAX_BYTES;
    struct slice principal = conn_principal(c);
    uint64_t what =
        hash_bytes(name, hash_bytes(row->header.client_id, (uint64_t)operation << 8 | resource));
    uint32_t count = denied_count(b, hash_bytes(principal, 0), what);
    if (!count)
        return;
    struct slice topic = resource == ACCESS_TOPIC && name.n ? name : SLICE_LIT("");
    struct rejection j = rejection_of(b, row, principal, topic, count);
    j.code = VERDICT_ACCESS_DENIED;
    j.detail = slice_str(arena_printf(
        a, "%.*s lacks the permission \"%s\" on %s%s%s%.*s (%s request from %.*s)%s",
        SLICE_FMT(principal), access_operation_name(operation), name.n ? "" : "any ",
        access_resource_name(resource), name.n ? " " : "", SLICE_FMT(name),
        b->view->development && c->by_gateway ? "HTTP" : wire_api_find(row->header.api_key)->name,
        SLICE_FMT(access_host(c->peer)),
        row->header.api_key == WIRE_METADATA
            ? "; the request does not show whether the client wanted to write or to read"
            : ""));
    if (b->view->development) {
        struct access_question q =
            rights_question(b, c, (struct access_need){operation, resource}, name);
        q.host = access_host(c->peer);
        j.detail =
            slice_str(arena_printf(a, "%.*s; %s", SLICE_FMT(j.detail), development_remedy(&q)));
    }
    broker_effect(b, EFFECT_REJECTION)->rejection = j;
}

void denied_tell_read(struct broker *b, const struct request_row *row, int16_t error,
                      enum access_resource resource, struct slice name)
{
    if (b->view->development &&
        (error == WIRE_E_TOPIC_AUTHORIZATION_FAILED || error == WIRE_E_GROUP_AUTHORIZATION_FAILED))
        denied_tell(b, row, ACCESS_READ, resource, name);
}

void denied_tell_linked(struct broker *b, const struct request_row *row, struct slice topic)
{
    const struct conn *c = idmap_get(&b->sessions.conns, row->conn_id);
    if (!c)
        return;
    struct slice principal = conn_principal(c);
    uint64_t what = hash_bytes(topic, hash_bytes(row->header.client_id, UINT64_MAX));
    uint32_t count = denied_count(b, hash_bytes(principal, 0), what);
    if (!count)
        return;
    struct rejection j = rejection_of(b, row, principal, topic, count);
    j.code = VERDICT_TOPIC_LINKED;
    j.detail = slice_str(verdict_cause(j.code));
    broker_effect(b, EFFECT_REJECTION)->rejection = j;
}
