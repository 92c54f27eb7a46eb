/* Events that concern damaged records are written to the node's log at once, and to the audit
 * log when the controller accepts them. */
#include "broker/catalogue_wait.h"
#include "broker/partitions/repair/repair_state.h"

#include "base/log.h"
#include "tier/op.h"

#include <stdio.h>

_Static_assert((int)DISK_PATH_MAX <= TIER_NAME_MAX, "a note has room for either name");

struct damage_note {
    struct damage_note *next;
    enum damage_event event;
    struct request_partition partition;
    int32_t other;
    char topic[BROKER_TOPIC_NAME_MAX + 1], offsets[OFFSET_LIST_TEXT], file[TIER_NAME_MAX];
    struct caller caller; /* of a skip */
    char reason[sizeof((struct repairs *)0)->skip_reason];
};

void offset_list_add(struct offset_list *l, int64_t first, int64_t next)
{
    if (!l->n || l->next != first) {
        if (l->n < OFFSET_LIST_MAX)
            l->range[l->n].first = first;
        l->n++;
    }
    if (l->n <= OFFSET_LIST_MAX)
        l->range[l->n - 1].next = next;
    l->next = next;
    l->offsets += next - first;
}

/* "10-19, 40-49" */
void offset_list_text(const struct offset_list *l, char out[OFFSET_LIST_TEXT])
{
    struct bytes text = {0};
    for (size_t i = 0; i < l->n && i < OFFSET_LIST_MAX; i++)
        bytes_printf(&text, "%s%lld-%lld", i ? ", " : "", (long long)l->range[i].first,
                     (long long)l->range[i].next - 1);
    if (l->n > OFFSET_LIST_MAX)
        bytes_printf(&text, " and %zu more ranges", l->n - OFFSET_LIST_MAX);
    snprintf(out, OFFSET_LIST_TEXT, "%s", bytes_cstr(&text));
    bytes_free(&text);
}

static struct damage_note note_of(const struct partition *p, enum damage_event event, int32_t other)
{
    struct damage_note n = {.event = event,
                            .partition = {.topic = p->topic->id,
                                          .partition = p->index,
                                          .leader_epoch = p->view->leader_epoch},
                            .other = other};
    snprintf(n.topic, sizeof n.topic, "%.*s", SLICE_FMT(view_topic_name(p->topic->view)));
    return n;
}

static struct request *request_of(const struct broker *b, const struct damage_note *n)
{
    struct request *r = request_new(REQUEST_DAMAGE);
    struct request_partition *partition = arena_alloc(&r->arena, sizeof *partition);
    struct view_config *config = arena_alloc(&r->arena, 2 * sizeof *config);
    int32_t *other = arena_alloc(&r->arena, sizeof *other);
    *other = n->other;
    *partition = n->partition;
    partition->replica = other;
    partition->replicas_n = n->other >= 0;
    config[0] =
        (struct view_config){SLICE_LIT("offsets"), arena_copy(&r->arena, slice_str(n->offsets))};
    config[1] = (struct view_config){SLICE_LIT("file"), arena_copy(&r->arena, slice_str(n->file))};
    r->damage.value = config;
    r->damage.values_n = *n->offsets ? 2 : 0;
    r->damage.partition = partition;
    r->damage.partitions_n = 1;
    r->damage.event = n->event;
    r->name = arena_copy(&r->arena, slice_str(n->topic));
    r->damage.node_id = b->config.node_id;
    if (n->event == DAMAGE_EVENT_SKIPPED) {
        r->caller = n->caller;
        r->principal = arena_copy(&r->arena, caller_principal(&n->caller));
        r->reason = arena_copy(&r->arena, slice_str(n->reason));
    }
    return r;
}

void damage_tell(struct broker *b, const struct partition *p, enum damage_event event,
                 const struct offset_list *offsets, int32_t other)
{
    char path[DISK_PATH_MAX];
    if (!offsets->n)
        return;
    plog_path_at(p->log, offsets->range[0].first, path);
    damage_tell_of(b, p, event, offsets, other, path);
}

void damage_tell_of(struct broker *b, const struct partition *p, enum damage_event event,
                    const struct offset_list *offsets, int32_t other, const char *file)
{
    static const char *const names[] = {[DAMAGE_EVENT_FOUND] = "damaged records found",
                                        [DAMAGE_EVENT_REPAIRED] = "damaged records repaired",
                                        [DAMAGE_EVENT_LOST] = "damaged records have no intact copy",
                                        [DAMAGE_EVENT_SKIPPED] = "damaged records skipped"};
    struct repairs *r = b->partitions.repairs;
    struct damage_note n = note_of(p, event, other), **last = &r->notes;
    offset_list_text(offsets, n.offsets);
    (void)snprintf(n.file, sizeof n.file, "%s", file);
    n.caller = r->skipper;
    memcpy(n.reason, r->skip_reason, sizeof n.reason);
    log_event(event == DAMAGE_EVENT_REPAIRED ? LOG_WARN : LOG_ERROR, "broker", names[event],
              LOG_T("topic", n.topic), LOG_I("partition", p->index), LOG_T("offsets", n.offsets),
              LOG_T("file", n.file), LOG_I("copied_from", other));
    /* The limit is doubled for skips, because a person is accountable for them. */
    if (r->notes_n >= (size_t)BROKER_DAMAGE_NOTES * (event == DAMAGE_EVENT_SKIPPED ? 2 : 1))
        return;
    while (*last)
        last = &(*last)->next;
    *last = MEM_NEW(struct damage_note);
    **last = n;
    r->notes_n++;
}

static void note_drop(struct repairs *r)
{
    struct damage_note *n = r->notes;
    r->notes = n->next;
    r->notes_n--;
    mem_free(n);
}

/* The note is resent until a controller accepts it. */
static void note_answered(struct broker *b, struct request_row *row, uint32_t part,
                          const struct result *result)
{
    struct repairs *r = b->partitions.repairs;
    (void)row;
    (void)part;
    r->note_sent = false;
    if (result->code == ERR_OK)
        note_drop(r);
    else
        r->note_again_ms = b->now_ms + BROKER_REPAIR_AGAIN_MOST_MS;
}

int64_t damage_notes_deadline_ms(const struct broker *b)
{
    const struct repairs *r = b->partitions.repairs;
    return r->notes && !r->note_sent ? r->note_again_ms : INT64_MAX;
}

void damage_notes_send(struct broker *b)
{
    struct repairs *r = b->partitions.repairs;
    if (b->now_ms < damage_notes_deadline_ms(b))
        return;
    r->note_sent = catalogue_ask(b, request_of(b, r->notes), NULL, 0, note_answered);
    if (!r->note_sent)
        r->note_again_ms = b->now_ms + BROKER_REPAIR_AGAIN_MS;
}

void damage_notes_free(struct repairs *r)
{
    while (r->notes)
        note_drop(r);
}

static void handed_over(struct broker *b, struct request_row *row, uint32_t part,
                        const struct result *result)
{
    (void)row;
    (void)part;
    b->partitions.repairs->handed_over += result->code == ERR_OK;
    if (result->code != ERR_OK)
        log_event(LOG_INFO, "broker", "a damaged replica keeps its leadership",
                  LOG_T("why", result->message));
}

void damage_hand_over(struct broker *b, struct partition *p, int32_t to)
{
    if (p->view->leader != b->config.node_id || b->now_ms < p->repair.hand_over_ms)
        return;
    struct damage_note n = note_of(p, DAMAGE_EVENT_HAND_OVER, to);
    p->repair.hand_over_ms = b->now_ms + BROKER_HAND_OVER_MS;
    catalogue_ask(b, request_of(b, &n), NULL, 0, handed_over);
}
