/* The recursion is bounded by the length of the path. */
#include "msgpack/edit.h"

#include "base/codec.h"
#include "base/map.h"
#include "cel/times.h"
#include "msgpack/internal.h"
#include "msgpack/item.h"

#include <inttypes.h>

struct packed_editor {
    const struct value_edit *edit;
    struct bytes *out;
    struct err *err;
};

static int edit_packed(const struct packed_editor *e, struct slice value, size_t depth);

static struct slice packed_at(const uint8_t *p)
{
    size_t items = 0;
    return slice_of(p, (size_t)(after_value(p, &items) - p));
}

static int put_new_value(const struct packed_editor *e)
{
    struct schema_problem problem;
    const struct conversion c = {.json = e->edit->json, .out = e->out, .problem = &problem};
    if (e->edit->binary.p) {
        msgpack_put_binary(e->out, e->edit->binary);
        return 0;
    }
    return msgpack_from_json(NULL, &c) == SCHEMA_VALID
               ? 0
               : value_edit_fail(e->edit, problem.message, e->err);
}

/* `texts` maps a text to the item that expressions read as it. A str is preferred. */
static void note_text(struct map *texts, struct slice text, const uint8_t *item)
{
    if (item_at(item).kind == ITEM_STRING || !map_get(texts, text))
        map_put(texts, text, (void *)(uintptr_t)item);
}

static void note_item(struct map *texts, const uint8_t *p)
{
    struct item item = item_at(p);
    struct bytes base64 = {0};
    int64_t seconds;
    uint32_t nanos;
    if (item.kind == ITEM_STRING) {
        note_text(texts, slice_of(item.p, item.n), p);
    } else if (item.kind == ITEM_BINARY) {
        base64_add(&base64, slice_of(item.p, item.n));
        note_text(texts, item.n > 0 ? bytes_slice(&base64) : SLICE_LIT(""), p);
    } else if (item.kind == ITEM_EXT && *item.p == 0xff &&
               reader_timestamp(slice_of(item.p + 1, item.n - 1), &seconds, &nanos)) {
        char printed[READER_TIME_SIZE], computed[CEL_TIME_TEXT_SIZE];
        struct cel_value time = cel_timestamp(seconds, nanos);
        reader_timestamp_text(seconds, nanos, printed);
        note_text(texts, slice_str(printed), p);
        if (time.kind == CEL_TIMESTAMP)
            note_text(texts, cel_time_text(&time, computed), p);
    }
    bytes_free(&base64);
}

static bool has_bin_or_extension(struct slice value)
{
    for (const uint8_t *p = value.p; p < slice_end(value); p = after_item(item_at(p)))
        if (item_at(p).kind == ITEM_BINARY || item_at(p).kind == ITEM_EXT)
            return true;
    return false;
}

/* JSON has only text for a bin or a timestamp. Those that a new array or map has taken over from
 * the one that it replaces get their types back. */
static int replace_value(const struct packed_editor *e, struct slice old)
{
    enum item_kind kind = item_at(old.p).kind;
    if ((kind != ITEM_ARRAY && kind != ITEM_MAP) || !has_bin_or_extension(old))
        return put_new_value(e);
    struct bytes converted = {0};
    struct map texts = {0};
    int rc = put_new_value(&(struct packed_editor){e->edit, &converted, e->err});
    for (const uint8_t *p = old.p; p < slice_end(old); p = after_item(item_at(p)))
        note_item(&texts, p);
    for (size_t at = 0; rc == 0 && at < converted.n;) {
        const uint8_t *p = converted.p + at;
        struct item item = item_at(p);
        const uint8_t *was =
            item.kind == ITEM_STRING ? map_get(&texts, slice_of(item.p, item.n)) : NULL;
        at += (size_t)(after_item(item) - p);
        p = was ? was : p;
        bytes_add(e->out, p, (size_t)(after_item(item_at(p)) - p));
    }
    map_free(&texts);
    bytes_free(&converted);
    return rc;
}

/* Writes the entry that the step names, with the maps that lead to the new value. */
static int put_new_entry(const struct packed_editor *e, size_t depth)
{
    if (value_edit_needs_array(e->edit, depth + 1))
        return value_edit_lacks_item(e->edit, e->err);
    for (size_t i = depth; i < e->edit->path.n; i++) {
        if (i > depth)
            msgpack_put_map_head(e->out, 1);
        msgpack_put_text(e->out, e->edit->path.step[i]);
    }
    return put_new_value(e);
}

/* Compares the key as it is printed. Floats and timestamps cannot be named. */
static bool is_named_key(struct item key, struct slice step)
{
    static const char *const words[] = {
        [ITEM_NIL] = "null", [ITEM_FALSE] = "false", [ITEM_TRUE] = "true"};
    struct bytes text = {0};
    if (key.kind == ITEM_STRING)
        return slice_eq(slice_of(key.p, key.n), step);
    if (key.kind <= ITEM_TRUE)
        return slice_eq_str(step, words[key.kind]);
    if (key.kind == ITEM_UINT)
        bytes_printf(&text, "%" PRIu64, key.n);
    else if (key.kind == ITEM_INT)
        bytes_printf(&text, "%" PRId64, (int64_t)key.n);
    else if (key.kind == ITEM_BINARY)
        base64_add(&text, slice_of(key.p, key.n));
    bool is_named = text.n > 0 && slice_eq(bytes_slice(&text), step);
    bytes_free(&text);
    return is_named;
}

/* Replaces `part`, which is inside `whole`. */
static int edit_part(const struct packed_editor *e, struct slice whole, struct slice part,
                     size_t depth)
{
    bytes_add(e->out, whole.p, (size_t)(part.p - whole.p));
    int rc = edit_packed(e, part, depth);
    bytes_add(e->out, slice_end(part), (size_t)(slice_end(whole) - slice_end(part)));
    return rc;
}

static int edit_packed_map(const struct packed_editor *e, struct slice map, size_t depth)
{
    struct item head = item_at(map.p);
    const uint8_t *p = head.p;
    for (uint64_t i = 0; i < head.n; i++) {
        struct slice value = packed_at(slice_end(packed_at(p)));
        if (!is_named_key(item_at(p), e->edit->path.step[depth])) {
            p = slice_end(value);
            continue;
        }
        if (depth + 1 < e->edit->path.n || !e->edit->removes)
            return edit_part(e, map, value, depth + 1);
        msgpack_put_map_head(e->out, (uint32_t)head.n - 1);
        bytes_add(e->out, head.p, (size_t)(p - head.p));
        bytes_add(e->out, slice_end(value), (size_t)(slice_end(map) - slice_end(value)));
        return 0;
    }
    if (e->edit->removes) {
        bytes_add_slice(e->out, map);
        return 0;
    }
    msgpack_put_map_head(e->out, (uint32_t)head.n + 1);
    bytes_add(e->out, head.p, (size_t)(p - head.p));
    return put_new_entry(e, depth);
}

static int edit_packed_array(const struct packed_editor *e, struct slice array, size_t depth)
{
    struct item head = item_at(array.p);
    int64_t index = place_step_index(e->edit->path.step[depth]);
    if (index < 0 || (uint64_t)index >= head.n)
        return value_edit_lacks_item(e->edit, e->err);
    struct slice item = packed_at(head.p);
    for (; index > 0; index--)
        item = packed_at(slice_end(item));
    return edit_part(e, array, item, depth + 1);
}

static int edit_packed(const struct packed_editor *e, struct slice value, size_t depth)
{
    enum item_kind kind = item_at(value.p).kind;
    if (depth == e->edit->path.n)
        return replace_value(e, value);
    if (kind == ITEM_MAP)
        return edit_packed_map(e, value, depth);
    if (kind == ITEM_ARRAY)
        return edit_packed_array(e, value, depth);
    if (e->edit->removes) {
        bytes_add_slice(e->out, value);
        return 0;
    }
    if (kind != ITEM_NIL)
        return value_edit_lacks_object(e->edit, e->err);
    if (value_edit_needs_array(e->edit, depth))
        return value_edit_lacks_item(e->edit, e->err);
    msgpack_put_map_head(e->out, 1);
    return put_new_entry(e, depth);
}

int msgpack_edit(struct slice value, const struct value_edit *edit, struct bytes *out,
                 struct err *err)
{
    return edit_packed(&(struct packed_editor){edit, out, err}, value, 0);
}
