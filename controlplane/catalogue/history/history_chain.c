#include "catalogue/history/history_chain.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/map.h"
#include "base/minmax.h"
#include "catalogue/view.h"

#include <inttypes.h>

/* ---- comparing ---- */

static int32_t index_of(const struct history_chain *c, uint64_t id)
{
    int32_t i = c->n - 1;
    while (i >= 0 && c->step[i].id != id)
        i--;
    return i;
}

/* The offset below which the whole chain has the records of one of its steps. */
static int64_t lowest_after(const struct history_chain *c, int32_t index)
{
    int64_t offset = INT64_MAX;
    for (int32_t i = index + 1; i < c->n; i++)
        offset = min_i64(offset, c->step[i].offset);
    return offset;
}

int64_t history_agreement(const struct history_chain *a, const struct history_chain *b)
{
    int64_t agreement = HISTORY_UNKNOWN;
    for (int32_t i = 0; i < a->n; i++) {
        int32_t k = index_of(b, a->step[i].id);
        if (k >= 0)
            agreement = max_i64(agreement, min_i64(lowest_after(a, i), lowest_after(b, k)));
    }
    return agreement;
}

uint64_t history_writer(const struct history_chain *c, int64_t offset, int64_t *end)
{
    int32_t i = c->n - 1;
    while (i >= 0 && c->step[i].offset > offset)
        i--;
    *end = lowest_after(c, i);
    return i >= 0 && c->step[i].is_exact ? c->step[i].id : 0;
}

enum history_match history_match(const struct history_chain *c, uint64_t writer, int64_t offset,
                                 int64_t *end)
{
    const struct history_chain written = {.step = {{.id = writer}}, .n = 1};
    *end = INT64_MAX;
    if (writer < HISTORY_ID_LEAST)
        return HISTORY_MAY_DIFFER;
    *end = history_agreement(c, &written);
    if (offset < *end)
        return HISTORY_SAME_RECORD;
    return history_writer(c, offset, end) ? HISTORY_OTHER_RECORD : HISTORY_MAY_DIFFER;
}

bool history_includes(const struct history_chain *c, uint64_t id)
{
    return index_of(c, id) >= 0;
}

/* ---- making chains ---- */

static uint64_t id_of(const uint8_t *bytes, size_t n, uint64_t seed)
{
    uint64_t hash = hash_bytes(slice_of(bytes, n), seed);
    return hash < HISTORY_ID_LEAST ? hash + HISTORY_ID_LEAST : hash;
}

uint64_t history_topic_id(const struct topic_id *topic)
{
    return id_of(topic->bytes, sizeof topic->bytes, 0);
}

/* Two sites, or a cluster and its snapshot, can use the same epoch, but not at the same time. */
static uint64_t change_id(const struct history_change *change, uint64_t topic)
{
    uint8_t bytes[sizeof change->leader_epoch + sizeof change->time_ms];
    be32_put(bytes, (uint32_t)change->leader_epoch);
    be64_put(bytes + sizeof change->leader_epoch, (uint64_t)change->time_ms);
    return id_of(bytes, sizeof bytes, topic);
}

static void append(struct history_chain *c, struct history_step step)
{
    ASSERT(c->n < HISTORY_STEPS_MAX && step.offset >= 0);
    c->step[c->n++] = step;
}

static bool begins_with_restore(struct partition_history h)
{
    return h.n > 0 && h.change[0].cause == HISTORY_BY_RESTORE;
}

void history_chain_of(struct partition_history h, uint64_t topic, uint64_t origin,
                      struct history_chain *out)
{
    bool has_restore = begins_with_restore(h);
    history_chain_read(h.inherited, out);
    if (out->n == 0 || out->n > HISTORY_INHERITED_MAX) {
        /* The backup had no history. The restore's change has the lowest offset of all earlier
         * ones, so its parent is the first step. */
        out->n = 0;
        if (origin != topic || !has_restore)
            append(out, (struct history_step){origin, 0, true});
        if (has_restore)
            append(out, (struct history_step){topic, out->n ? max_i64(h.change[0].offset, 0) : 0,
                                              false});
        else if (origin !=
                 topic) /* added since the restore; a later one may put saved records in */
            append(out, (struct history_step){topic, 0, false});
    }
    for (int32_t i = has_restore; i < h.n; i++)
        append(out, (struct history_step){change_id(&h.change[i], topic),
                                          max_i64(h.change[i].offset, 0), false});
}

void view_history_chain(const struct view_topic *t, int32_t partition, struct history_chain *out)
{
    history_chain_of(view_history(t, partition), history_topic_id(&t->id),
                     history_topic_id(&t->origin), out);
}

void history_chain_within_topic(struct partition_history h, struct history_chain *out)
{
    const uint64_t topic = HISTORY_ID_LEAST + 1;
    h.inherited = SLICE_NULL;
    history_chain_of(h, topic, begins_with_restore(h) ? HISTORY_ID_LEAST : topic, out);
    out->step[0].id = HISTORY_ID_LEAST; /* each change has one step after this one */
}

void history_chain_restore(struct history_chain *c, uint64_t topic, int64_t saved_end)
{
    struct history_step *step = c->step;
    ASSERT(c->n > 0);
    while (c->n >= HISTORY_INHERITED_MAX) {
        step[2].offset = min_i64(step[1].offset, step[2].offset);
        step[2].is_exact = false;
        memmove(step + 1, step + 2, (size_t)(--c->n - 1) * sizeof *step);
    }
    append(c, (struct history_step){topic, saved_end, true});
}

/* ---- the stored form ---- */

void history_id_write(uint64_t id, struct bytes *out)
{
    bytes_printf(out, "%016" PRIx64, id);
}

bool history_id_take(struct slice *text, uint64_t *out)
{
    uint8_t bytes[sizeof *out];
    size_t n = 0;
    if (text->n < HISTORY_ID_DIGITS ||
        !hex_get(slice_of(text->p, HISTORY_ID_DIGITS), bytes, sizeof bytes, &n) ||
        n != sizeof bytes)
        return false;
    *text = slice_from(*text, HISTORY_ID_DIGITS);
    *out = be64_get(bytes);
    return true;
}

void history_chain_write(const struct history_chain *c, struct bytes *out)
{
    for (int32_t i = 0; i < c->n; i++) {
        bytes_add_str(out, i > 0 ? "," : "");
        history_id_write(c->step[i].id, out);
        bytes_printf(out, ":%" PRId64 "%s", c->step[i].offset, c->step[i].is_exact ? "!" : "");
    }
}

static bool take_step(struct slice *text, struct history_step *out)
{
    if (!history_id_take(text, &out->id) || out->id < HISTORY_ID_LEAST || !slice_take(text, ":"))
        return false;
    out->offset = slice_take_int(text, INT64_MAX / 16);
    out->is_exact = slice_take(text, "!");
    return out->offset >= 0;
}

void history_chain_read(struct slice text, struct history_chain *out)
{
    bool is_valid = text.n > 0;
    for (out->n = 0; is_valid && text.n > 0; out->n++)
        is_valid = out->n < HISTORY_STEPS_MAX && (out->n == 0 || slice_take(&text, ",")) &&
                   take_step(&text, &out->step[out->n]);
    out->n = is_valid && out->step[0].offset == 0 ? out->n : 0;
}

static void write_id_member(struct json_writer *w, const char *name,
                            const struct history_step *step)
{
    struct bytes text = {0};
    if (step)
        history_id_write(step->id, &text);
    json_member_text(w, name, bytes_slice(&text));
    bytes_free(&text);
}

void history_chain_write_json(const struct history_chain *c, struct json_writer *w)
{
    json_begin_array(w);
    for (int32_t i = 0; i < c->n; i++) {
        json_begin_object(w);
        write_id_member(w, "id", &c->step[i]);
        write_id_member(w, "parent", i > 0 ? &c->step[i - 1] : NULL);
        json_member_int(w, "offset", c->step[i].offset);
        json_member_bool(w, "exact", c->step[i].is_exact);
        json_end_object(w);
    }
    json_end_array(w);
}
