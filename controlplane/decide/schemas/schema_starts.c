#include "decide/schemas/schemas.h"

#include "catalogue/schemas/schema_history.h"
#include "catalogue/schemas/subjects.h"
#include "decide/placing.h"

static void add_start_line(struct plan *p, const struct view_topic *t, bool is_key, int kind,
                           struct bytes *text)
{
    const struct view_version *before = view_contract_version(view_topic_subject(p->v, t, is_key));
    if (!before || !schema_is_needed_to_decode(before->schema->format))
        return;
    size_t size = (size_t)t->partitions_n * sizeof(int64_t);
    int64_t *end = memset(arena_alloc(&p->arena, size), 0xff, size);
    for (size_t i = 0; p->report_known && i < p->report.partitions_n; i++) {
        const struct report_partition *x = &p->report.partition[i];
        /* A follower's log may be behind. */
        if (x->leads && x->partition >= 0 && x->partition < t->partitions_n &&
            slice_eq(x->topic, t->name))
            end[x->partition] = x->log_end_offset;
    }
    bytes_printf(text, "%d:%d:%lld:", kind + is_key, before->version, (long long)p->r->now_ms);
    for (int32_t i = 0; i < t->partitions_n; i++) {
        if (end[i] >= 0)
            bytes_printf(text, "%lld", (long long)end[i]);
        bytes_add_u8(text, ',');
    }
    bytes_add_u8(text, '\n');
}

void schema_starts_put(struct plan *p, const struct view_topic *t, const struct contract *k,
                       bool of_value, bool of_key)
{
    bool to_latest = t->contract && t->contract->value.accept != ACCEPT_LATEST &&
                     k->value.accept == ACCEPT_LATEST;
    if (!p->report_known && !to_latest)
        return;
    struct bytes text = {0};
    bytes_add_slice(&text, view_schema_starts(t));
    for (int is_key = 0; to_latest && is_key < 2; is_key++)
        add_start_line(p, t, is_key, SCHEMA_STARTS_LATEST, &text);
    if (of_value)
        add_start_line(p, t, false, 0, &text);
    if (of_key)
        add_start_line(p, t, true, 0, &text);
    struct slice kept = bytes_slice(&text);
    for (const uint8_t *end; kept.n > SCHEMA_STARTS_MAX_BYTES && (end = slice_find(kept, '\n'));)
        kept = slice_from(kept, (size_t)(end - kept.p) + 1);
    if (kept.n && text.n > view_schema_starts(t).n)
        placing_state(p, t, TOPIC_STATE_SCHEMA_STARTS, arena_strdup(&p->arena, kept));
    bytes_free(&text);
}
