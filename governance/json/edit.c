/* The recursion is bounded by the length of the path. */
#include "json/edit.h"

struct text_editor {
    const struct json_doc *doc;
    const struct value_edit *edit;
    struct bytes *out;
    struct err *err;
};

static int edit_node(const struct text_editor *e, uint32_t node, size_t depth);

static void copy_text(const struct text_editor *e, const uint8_t *from, const uint8_t *to)
{
    bytes_add(e->out, from, (size_t)(to - from));
}

/* Writes the member that the step names, with the objects that lead to the new value. */
static int add_member(const struct text_editor *e, size_t depth)
{
    const struct place_path *path = &e->edit->path;
    if (value_edit_needs_array(e->edit, depth + 1))
        return value_edit_lacks_item(e->edit, e->err);
    for (size_t i = depth; i < path->n; i++) {
        struct json_writer w;
        bytes_add_str(e->out, i > depth ? "{" : "");
        json_writer_init(&w, e->out);
        json_put_string(&w, path->step[i]);
        bytes_add_u8(e->out, ':');
    }
    bytes_add_slice(e->out, e->edit->json);
    for (size_t i = depth + 1; i < path->n; i++)
        bytes_add_u8(e->out, '}');
    return 0;
}

/* Each member that is kept after another one brings the comma and the white space before it. */
static int edit_object(const struct text_editor *e, uint32_t object, size_t depth)
{
    const struct json_doc *doc = e->doc;
    struct slice whole = json_raw(doc, object);
    uint32_t name = json_first(doc, object);
    const uint8_t *at = name == JSON_NONE ? whole.p + 1 : json_verbatim(doc, name).p;
    bool is_last = depth + 1 == e->edit->path.n, is_found = false, has_member = false;
    int rc = 0;
    copy_text(e, whole.p, at);
    for (; name != JSON_NONE && rc == 0; name = json_sibling(doc, object, name + 1)) {
        struct slice value = json_verbatim(doc, name + 1);
        bool matches = json_string_is(doc, name, e->edit->path.step[depth]);
        if (!(matches && is_last && (is_found || e->edit->removes))) {
            copy_text(e, has_member ? at : json_verbatim(doc, name).p, value.p);
            if (matches)
                rc = edit_node(e, name + 1, depth + 1);
            else
                bytes_add_slice(e->out, value);
            has_member = true;
        }
        is_found |= matches;
        at = slice_end(value);
    }
    if (rc == 0 && !is_found && !e->edit->removes) {
        bytes_add_str(e->out, has_member ? "," : "");
        rc = add_member(e, depth);
    }
    copy_text(e, at, slice_end(whole));
    return rc;
}

static int edit_array(const struct text_editor *e, uint32_t array, size_t depth)
{
    struct slice whole = json_raw(e->doc, array);
    int64_t index = place_step_index(e->edit->path.step[depth]);
    if (index < 0 || index >= e->doc->node[array].count)
        return value_edit_lacks_item(e->edit, e->err);
    uint32_t item = json_first(e->doc, array);
    for (; index > 0; index--)
        item = json_sibling(e->doc, array, item);
    struct slice old = json_verbatim(e->doc, item);
    copy_text(e, whole.p, old.p);
    int rc = edit_node(e, item, depth + 1);
    copy_text(e, slice_end(old), slice_end(whole));
    return rc;
}

static int edit_node(const struct text_editor *e, uint32_t node, size_t depth)
{
    enum json_type type = json_type(e->doc, node);
    if (depth == e->edit->path.n) {
        bytes_add_slice(e->out, e->edit->json);
        return 0;
    }
    if (type == JSON_OBJECT)
        return edit_object(e, node, depth);
    if (type == JSON_ARRAY)
        return edit_array(e, node, depth);
    if (e->edit->removes) {
        bytes_add_slice(e->out, json_verbatim(e->doc, node));
        return 0;
    }
    if (type != JSON_NULL)
        return value_edit_lacks_object(e->edit, e->err);
    if (value_edit_needs_array(e->edit, depth))
        return value_edit_lacks_item(e->edit, e->err);
    bytes_add_u8(e->out, '{');
    int rc = add_member(e, depth);
    bytes_add_u8(e->out, '}');
    return rc;
}

int json_edit(const struct json_doc *doc, const struct value_edit *edit, struct bytes *out,
              struct err *err)
{
    const struct text_editor e = {doc, edit, out, err};
    struct slice root = json_verbatim(doc, 0);
    copy_text(&e, doc->text.p, root.p);
    int rc = edit_node(&e, 0, 0);
    copy_text(&e, slice_end(root), slice_end(doc->text));
    return rc;
}
