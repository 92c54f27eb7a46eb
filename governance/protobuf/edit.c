/* A field's items are removed, and its new ones are appended, because their order means nothing.
 * An item of a list keeps its position. The recursion is bounded by the length of the path. */
#include "protobuf/edit.h"

#include "base/json.h"
#include "protobuf/internal.h"
#include "protobuf/wire.h"

enum { ENTRY_KEY = 1, ENTRY_VALUE = 2, VALUE_NULL = 1, VALUE_STRUCT = 5, VALUE_LIST = 6 };

struct wire_editor {
    const struct value_edit *edit;
    struct err *err;
};

/* An item with all its bytes. A group is one item, with its contents in item.bytes. */
struct whole_item {
    struct wire_item item;
    struct slice raw;
};

static int edit_message(const struct wire_editor *e, const struct proto_message *m,
                        struct slice data, size_t depth, struct bytes *out);
static int edit_field(const struct wire_editor *e, const struct proto_message *m,
                      const struct proto_field *f, struct slice data, size_t depth,
                      struct bytes *out);

/* ---- reading and writing items ---- */

/* False at the end, and at malformed bytes, before which it leaves w->p. */
static bool next_whole_item(struct wire *w, struct whole_item *out)
{
    struct wire rest = *w;
    if (!wire_next(&rest, &out->item) || out->item.kind == WIRE_END)
        return false;
    const uint8_t *contents = rest.p;
    for (size_t open = out->item.kind == WIRE_BEGIN; open > 0;) {
        struct wire_item inner;
        out->item.bytes = slice_of(contents, (size_t)(rest.p - contents));
        if (!wire_next(&rest, &inner))
            return false;
        open += inner.kind == WIRE_BEGIN;
        open -= inner.kind == WIRE_END;
    }
    out->raw = slice_of(w->p, (size_t)(rest.p - w->p));
    *w = rest;
    return true;
}

static int check_items(const struct wire_editor *e, struct slice data)
{
    struct wire w = wire_of(data);
    for (struct whole_item it; next_whole_item(&w, &it);)
        continue;
    return w.p == w.end ? 0 : value_edit_fail(e->edit, "is in a malformed message", e->err);
}

static void put_contents(const struct proto_field *f, enum wire_kind kind, struct slice contents,
                         struct bytes *out)
{
    bytes_add_varint(out, (uint64_t)f->number << 3 | kind);
    if (kind == WIRE_SIZED)
        bytes_add_varint(out, contents.n);
    bytes_add_slice(out, contents);
    if (kind == WIRE_BEGIN)
        bytes_add_varint(out, (uint64_t)f->number << 3 | WIRE_END);
}

/* The converter reads a wrapper's JSON as its only field. */
static int convert_field(const struct wire_editor *e, struct proto_field f, struct slice json,
                         struct bytes *out)
{
    const struct proto_message wrapper = {.known = KNOWN_WRAPPER, .field = &f, .n = 1};
    struct schema_problem problem;
    const struct conversion c = {.json = json, .out = out, .problem = &problem};
    return proto_from_json(&wrapper, &c) == SCHEMA_VALID
               ? 0
               : value_edit_fail(e->edit, problem.message, e->err);
}

/* One item of the field, which is written even if it is zero. */
static struct proto_field single_item(struct proto_field f)
{
    f.repeated = f.packed = false;
    f.presence = true;
    return f;
}

/* Writes an item of the field whose message has the changed contents. */
static int edit_contents(const struct wire_editor *e, const struct proto_field *f,
                         struct slice contents, size_t depth, struct bytes *out)
{
    struct bytes changed = {0};
    if (!f->message)
        return value_edit_lacks_object(e->edit, e->err);
    int rc = edit_message(e, f->message, contents, depth, &changed);
    put_contents(f, (enum wire_kind)f->wire, bytes_slice(&changed), out);
    bytes_free(&changed);
    return rc;
}

/* ---- lists: *left counts the items before the one that changes ---- */

static int edit_packed_items(const struct wire_editor *e, const struct proto_field *f,
                             struct slice items, int64_t *left, struct bytes *out)
{
    struct bytes changed = {0}, one = {0};
    struct wire w = wire_of(items);
    int rc = 0;
    while (rc == 0 && w.p < w.end) {
        const uint8_t *from = w.p;
        if (!wire_payload(&w, &(struct wire_item){.kind = (enum wire_kind)f->wire}))
            rc = value_edit_fail(e->edit, "is in a malformed list", e->err);
        else if ((*left)-- != 0)
            bytes_add(&changed, from, (size_t)(w.p - from));
        else if ((rc = convert_field(e, single_item(*f), e->edit->json, &one)) == 0)
            bytes_add_slice(&changed,
                            slice_from(bytes_slice(&one), varint_size((uint64_t)f->number << 3)));
    }
    put_contents(f, WIRE_SIZED, bytes_slice(&changed), out);
    bytes_free(&changed);
    bytes_free(&one);
    return rc;
}

static int edit_list(const struct wire_editor *e, const struct proto_field *f, struct slice data,
                     size_t depth, struct bytes *out)
{
    int64_t left = place_step_index(e->edit->path.step[depth]);
    bool is_last = depth + 1 == e->edit->path.n;
    struct whole_item it;
    if (left < 0)
        return value_edit_lacks_item(e->edit, e->err);
    if (!is_last && !f->message)
        return value_edit_lacks_object(e->edit, e->err);
    int rc = 0;
    for (struct wire w = wire_of(data); rc == 0 && next_whole_item(&w, &it);) {
        bool is_own = it.item.number == f->number && left >= 0;
        if (is_own && f->packs && it.item.kind == WIRE_SIZED)
            rc = edit_packed_items(e, f, it.item.bytes, &left, out);
        else if (!is_own || it.item.kind != f->wire || left-- != 0)
            bytes_add_slice(out, it.raw);
        else if (is_last)
            rc = convert_field(e, single_item(*f), e->edit->json, out);
        else
            rc = edit_contents(e, f, it.item.bytes, depth + 1, out);
    }
    return rc == 0 && left >= 0 ? value_edit_lacks_item(e->edit, e->err) : rc;
}

/* ---- maps ---- */

/* An entry without a key has the zero key. */
static bool has_same_key(struct slice entry, struct slice other)
{
    const struct slice both[] = {entry, other};
    struct wire_item key[2] = {0};
    struct whole_item it;
    for (size_t i = 0; i < 2; i++)
        for (struct wire w = wire_of(both[i]); next_whole_item(&w, &it);)
            if (it.item.number == ENTRY_KEY)
                key[i] = it.item;
    return key[0].value == key[1].value && slice_eq(key[0].bytes, key[1].bytes);
}

static int convert_key(const struct wire_editor *e, const struct proto_field *key,
                       struct slice step, struct bytes *out)
{
    struct bytes json = {0};
    struct json_writer w;
    json_writer_init(&w, &json);
    if (key->type == PROTO_BOOL)
        bytes_add_slice(&json, step);
    else
        json_put_string(&w, step);
    int rc = convert_field(e, single_item(*key), bytes_slice(&json), out);
    bytes_free(&json);
    return rc == 0 ? 0 : value_edit_fail(e->edit, "has a key that the map cannot have", e->err);
}

static int edit_map(const struct wire_editor *e, const struct proto_field *f, struct slice data,
                    size_t depth, struct bytes *out)
{
    const struct proto_message *m = f->message;
    const struct proto_field *key_field = proto_field_at(m, ENTRY_KEY);
    const struct proto_field *value_field = proto_field_at(m, ENTRY_VALUE);
    struct bytes key = {0}, changed = {0};
    struct slice entry = SLICE_NULL; /* the last one with the key, as for readers */
    struct whole_item it;
    if (!key_field || !value_field)
        return value_edit_lacks_object(e->edit, e->err);
    int rc = convert_key(e, key_field, e->edit->path.step[depth], &key);
    for (struct wire w = wire_of(data); rc == 0 && next_whole_item(&w, &it);) {
        if (it.item.number == f->number && it.item.kind == WIRE_SIZED &&
            has_same_key(it.item.bytes, bytes_slice(&key)))
            entry = it.item.bytes;
        else
            bytes_add_slice(out, it.raw);
    }
    bool is_absent = e->edit->removes && (!entry.p || depth + 1 == e->edit->path.n);
    if (rc == 0 && !is_absent) {
        struct proto_field value = single_item(*value_field);
        rc = edit_field(e, m, &value, entry.p ? entry : bytes_slice(&key), depth + 1, &changed);
        put_contents(f, WIRE_SIZED, bytes_slice(&changed), out);
    }
    bytes_free(&key);
    bytes_free(&changed);
    return rc;
}

/* ---- messages ---- */

static bool is_other_of_oneof(const struct proto_message *m, const struct proto_field *f,
                              uint32_t number)
{
    const struct proto_field *other = f->oneof ? proto_field_at(m, number) : NULL;
    return other && other != f && other->oneof == f->oneof;
}

/* Appends the contents of a message field, whose pieces readers merge. False: readers see no such
 * field, also because another member of its oneof follows. */
static bool merge_pieces(const struct proto_message *m, const struct proto_field *f,
                         struct slice data, struct bytes *contents)
{
    struct whole_item it;
    bool is_set = false;
    for (struct wire w = wire_of(data); next_whole_item(&w, &it);) {
        if (it.item.number == f->number && it.item.kind == f->wire) {
            bytes_add_slice(contents, it.item.bytes);
            is_set = true;
        } else if (is_other_of_oneof(m, f, it.item.number)) {
            bytes_clear(contents);
            is_set = false;
        }
    }
    return is_set;
}

/* Copies the other fields. If the field is set, or is to be set, the others of its oneof are not.
 */
static void copy_other_fields(const struct proto_message *m, const struct proto_field *f,
                              struct slice data, bool is_set, struct bytes *out)
{
    struct whole_item it;
    for (struct wire w = wire_of(data); next_whole_item(&w, &it);)
        if (it.item.number != f->number && !(is_set && is_other_of_oneof(m, f, it.item.number)))
            bytes_add_slice(out, it.raw);
}

/* `depth` steps lead to the field. */
static int edit_field(const struct wire_editor *e, const struct proto_message *m,
                      const struct proto_field *f, struct slice data, size_t depth,
                      struct bytes *out)
{
    bool is_last = depth == e->edit->path.n, removes = e->edit->removes;
    int rc = check_items(e, data);
    if (rc != 0)
        return rc;
    if (f->repeated && !is_last)
        return (f->message && f->message->entry ? edit_map : edit_list)(e, f, data, depth, out);
    struct bytes contents = {0};
    bool is_set = merge_pieces(m, f, data, &contents);
    if (removes && !is_last && (!is_set || !f->message)) {
        bytes_add_slice(out, data);
    } else {
        copy_other_fields(m, f, data, is_set || !removes, out);
        if (!is_last)
            rc = edit_contents(e, f, bytes_slice(&contents), depth, out);
        else if (!removes)
            rc = convert_field(e, *f, e->edit->json, out);
    }
    bytes_free(&contents);
    return rc;
}

/* The member of a google.protobuf.Value that a step can lead into, or NULL. */
static const struct proto_field *container_of_value(const struct proto_message *m,
                                                    struct slice data)
{
    uint32_t number = VALUE_NULL;
    struct whole_item it;
    for (struct wire w = wire_of(data); next_whole_item(&w, &it);)
        if (proto_field_at(m, it.item.number))
            number = it.item.number;
    if (number != VALUE_NULL && number != VALUE_STRUCT && number != VALUE_LIST)
        return NULL;
    return proto_field_at(m, number == VALUE_NULL ? VALUE_STRUCT : number);
}

static const struct proto_field *edited_field(const struct proto_message *m, struct slice step)
{
    uint32_t i = proto_find_name(m->by_name, m->by_name_n, step);
    return i == UINT32_MAX ? NULL : &m->field[i];
}

/* Struct, ListValue and Value stand for one of their fields, which has no step of its own. */
static int edit_message(const struct wire_editor *e, const struct proto_message *m,
                        struct slice data, size_t depth, struct bytes *out)
{
    const struct proto_field *f = NULL;
    if (m->known == KNOWN_VALUE) {
        f = container_of_value(m, data);
    } else if (m->known == KNOWN_STRUCT || m->known == KNOWN_LIST) {
        f = m->n > 0 ? m->field : NULL;
    } else {
        f = edited_field(m, e->edit->path.step[depth++]);
    }
    if (f)
        return edit_field(e, m, f, data, depth, out);
    if (e->edit->removes) {
        bytes_add_slice(out, data);
        return 0;
    }
    return m->known == KNOWN_VALUE
               ? value_edit_lacks_object(e->edit, e->err)
               : value_edit_fail(e->edit, "is not a field of the record's schema", e->err);
}

int proto_edit(const struct proto_message *m, struct slice value, const struct value_edit *edit,
               struct bytes *out, struct err *err)
{
    return edit_message(&(struct wire_editor){edit, err}, m, value, 0, out);
}

bool proto_edits_conflict(const struct proto_message *m, const struct value_edit *a,
                          const struct value_edit *b)
{
    size_t common = a->path.n < b->path.n ? a->path.n : b->path.n;
    for (size_t depth = 0; depth < common; depth++) {
        if (!m || m->known != KNOWN_NONE)
            return false;
        const struct proto_field *f = edited_field(m, a->path.step[depth]);
        const struct proto_field *other = edited_field(m, b->path.step[depth]);
        if (!f || f != other)
            return f && other && is_other_of_oneof(m, f, other->number) && !a->removes &&
                   !b->removes;
        m = f->message;
        if (!f->repeated || ++depth == common)
            continue;
        if (!slice_eq(a->path.step[depth], b->path.step[depth]))
            return false;
        const struct proto_field *value = m && m->entry ? proto_field_at(m, ENTRY_VALUE) : NULL;
        m = value ? value->message : m;
    }
    return true;
}
