#include "kafka/writes.h"

#include "broker/partitions/sequence.h"
#include "broker/sessions/quotas.h"
#include "kafka/access/checks.h"
#include "kafka/handlers.h"
#include "kafka/restoring.h"
#include "wire/client_ids.h"

struct append writes_new_append(struct request_row *row, const struct conn *c)
{
    return (struct append){
        .buf = row->frame,
        .arena = &row->arena,
        .principal = arena_copy(&row->arena, conn_principal(c)), /* outlives the connection */
        .client_id = row->header.client_id,
        .holder = row->writer,
        .payer = row->conn_id,
        .acks = -1,
        .source.leader_epoch = -1,
    };
}

void writes_charge(struct broker *b, const struct request_row *row, struct conn *c)
{
    quotas_charge(b, c, QUOTA_PRODUCE, row->frame->n);
    if (c) /* throttle now: more may be in the socket, and acks=0 has no response */
        quotas_rest(b, c, WIRE_PRODUCE);
}

struct slice writes_topic_name(const struct broker *b, struct request_row *row,
                               const uint8_t topic_id[16])
{
    struct topic_id id;
    memcpy(id.bytes, topic_id, sizeof id.bytes);
    const struct view_topic *t = view_topic_by_id(b->view, &id);
    const struct topic_row *live = t ? topic_by_name(b, view_topic_name(t)) : NULL;
    if (!t || (live && memcmp(live->id.bytes, id.bytes, sizeof id.bytes) != 0))
        return SLICE_LIT("");
    return arena_copy(&row->arena, view_topic_name(t));
}

int16_t writes_refused(struct broker *b, const struct request_row *row, enum append_origin origin,
                       struct slice topic)
{
    int16_t refused = access_refused(b, row, ACCESS_WRITE, ACCESS_TOPIC, topic);
    bool redrives = append_is_redrive(origin) && !refused;
    if (redrives && !access_may_redrive(b, row, topic))
        refused = WIRE_E_TOPIC_AUTHORIZATION_FAILED;
    if (refused == WIRE_E_TOPIC_AUTHORIZATION_FAILED)
        denied_tell(b, row, redrives ? ACCESS_ALTER : ACCESS_WRITE, ACCESS_TOPIC, topic);
    return refused;
}

/* A Link's records are exempt from the checks of their age and partition. Anyone can send
 * its client ID, so the sender also needs the permission to change the topic. */
static bool is_from_link(const struct broker *b, const struct request_row *row,
                         const struct view_topic *t)
{
    return slice_eq_str(row->header.client_id, WIRE_CLIENT_LINK) &&
           (!t->contract ||
            access_shows(b, row, (struct access_need){ACCESS_ALTER, ACCESS_TOPIC}, t->name));
}

/* A dead letter may belong to another topic, depending on what its writer may read. Returns NULL
 * for any other write. The copy outlives the connection. */
static const struct caller *letter_writer(const struct broker *b, const struct request_row *row,
                                          const struct produce_part *part,
                                          const struct view_topic *t)
{
    bool has_letters = t->kind == TOPIC_DEAD_LETTERS || (view_is_rung(t) && part_is_redrive(part));
    if (!has_letters || part->append->moves)
        return NULL;
    const struct conn *c = idmap_get(&b->sessions.conns, row->conn_id);
    struct caller *writer = arena_zalloc(part->append->arena, 1, sizeof *writer);
    if (c)
        *writer = c->caller;
    return writer;
}

void writes_add(struct broker *b, const struct request_row *row, struct produce_part *part,
                struct slice topic, int32_t partition, struct slice records)
{
    struct topic_row *t = topic_by_name(b, topic);
    int16_t error = 0;
    if (t && append_is_redrive(part->append->origin) && clearance_is_lacking(b, row, t->view)) {
        append_fail(b, part, WIRE_E_TOPIC_AUTHORIZATION_FAILED, WRITES_REDRIVE_UNCLEARED);
        return;
    }
    struct partition *p = restore_find_partition(b, row, t, partition, &error);
    if (p && part->append->moves && records.n == 0) { /* it tests whether a move would work */
        append_fail(b, part, 0, NULL);
        return;
    }
    if (p) {
        part->is_copy = is_from_link(b, row, p->topic->view);
        part->writer = letter_writer(b, row, part, p->topic->view);
        append_add(b, part, p, records);
        return;
    }
    sequence_unled(b);
    if (t)
        append_fail(b, part, error, NULL);
    else
        produce_explain_unknown(b, part, topic, partition);
}

struct wire_produce_response_record_error *writes_record_errors(struct arena *arena,
                                                                const struct produce_part *part)
{
    if (!part->record_errors_n)
        return NULL;
    struct wire_produce_response_record_error *out =
        arena_alloc(arena, (size_t)part->record_errors_n * sizeof *out);
    for (int32_t i = 0; i < part->record_errors_n; i++)
        out[i] = (struct wire_produce_response_record_error){part->record_error[i].batch_index,
                                                             part->record_error[i].message};
    return out;
}

bool writes_abandon(struct broker *b, struct request_row *row)
{
    (void)b;
    (void)row;
    return false;
}
