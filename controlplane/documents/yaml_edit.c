#include "documents/yaml_edit.h"

#include "base/ascii_space.h"
#include "base/json_read.h"
#include "base/mem.h"
#include "base/text_encoding.h"
#include "base/yaml.h"
#include "documents/limits.h"
#include "documents/yaml_read.h"

#include <yaml.h>

enum { FLOW_INDENT_COLUMNS = 2, ONE_LINE = -1 };

static const struct json_limits edit_limits = {.max_depth = DOCUMENTS_YAML_DEPTH_MAX + 1};

/* The documents of a file, as they are and as they shall be. */
struct revisions {
    yaml_change change;
    void *arg;
    struct revision {
        struct bytes old, wanted;
        uint32_t line; /* on which its root begins */
    } * item;
    size_t n, cap, checked_n;
};

/* The output is written in the order of the text, of which `copied` bytes are dealt with. */
struct editor {
    struct slice text;
    const char *line_end;
    size_t *offset;     /* of each character */
    size_t *line_start; /* the first character of each line */
    size_t characters_n, lines_n;
    bool prefers_flow; /* new values are written as JSON */
    yaml_document_t yaml;
    struct json_doc old, wanted;
    bool *is_kept; /* for each node of `wanted`: an entry of the text stands for it */
    struct arena arena;
    struct bytes *out;
    size_t copied;
};

/* A member of a mapping, or an item of a sequence. */
struct text_entry {
    size_t start, value_start, end;
    const yaml_node_t *value; /* NULL: an alias */
    uint32_t old, wanted;     /* its value's nodes; JSON_NONE in `wanted`: it is removed */
};

struct text_collection {
    bool is_mapping, is_flow;
    int flow_column; /* of the entries of a flow collection, or ONE_LINE */
    uint32_t wanted;
    struct text_entry *entry;
    size_t n;
};

/* ---- Places in the text ---- */

/* libyaml counts lines and characters, and has three more ends of lines. */
static void index_characters(struct editor *e)
{
    e->offset = mem_alloc((e->text.n + 1) * sizeof *e->offset);
    e->line_start = mem_zalloc(e->text.n + 1, sizeof *e->line_start);
    e->lines_n = 1;
    for (size_t i = 0; i < e->text.n; i++) {
        struct slice s = slice_from(e->text, i);
        if ((s.p[0] & 0xc0) == 0x80)
            continue;
        e->offset[e->characters_n++] = i;
        if (!slice_starts(s, SLICE_LIT("\r\n")) &&
            (slice_take(&s, "\n") || slice_take(&s, "\r") || slice_take(&s, "\xc2\x85") ||
             slice_take(&s, "\xe2\x80\xa8") || slice_take(&s, "\xe2\x80\xa9")))
            e->line_start[e->lines_n++] = e->characters_n;
    }
}

static size_t offset_of_mark(const struct editor *e, yaml_mark_t mark)
{
    size_t i = mark.line < e->lines_n ? e->line_start[mark.line] + mark.column : SIZE_MAX;
    return i < e->characters_n ? e->offset[i] : e->text.n;
}

static size_t start_of_line(const struct editor *e, size_t at)
{
    while (at > 0 && e->text.p[at - 1] != '\n' && e->text.p[at - 1] != '\r')
        at--;
    return at;
}

static size_t end_of_line(const struct editor *e, size_t at)
{
    while (at < e->text.n && e->text.p[at] != '\n' && e->text.p[at] != '\r')
        at++;
    return at;
}

static size_t before_space(const struct editor *e, size_t at)
{
    while (at > 0 && ascii_is_space(e->text.p[at - 1]))
        at--;
    return at;
}

static int indentation_at(const struct editor *e, size_t at)
{
    size_t start = start_of_line(e, at), end = start;
    while (end < at && ascii_is_space(e->text.p[end]))
        end++;
    return (int)(end - start);
}

static bool is_flow_node(const yaml_node_t *node)
{
    if (node->type == YAML_MAPPING_NODE)
        return node->data.mapping.style == YAML_FLOW_MAPPING_STYLE;
    return node->type == YAML_SEQUENCE_NODE &&
           node->data.sequence.style == YAML_FLOW_SEQUENCE_STYLE;
}

static size_t entries_of(const yaml_node_t *node)
{
    if (node->type == YAML_MAPPING_NODE)
        return (size_t)(node->data.mapping.pairs.top - node->data.mapping.pairs.start);
    return node->type == YAML_SEQUENCE_NODE
               ? (size_t)(node->data.sequence.items.top - node->data.sequence.items.start)
               : 0;
}

static struct text_entry locate_entry(struct editor *e, const yaml_node_t *parent, size_t i,
                                      size_t after);

/* The end mark of a block lies behind the comments that follow it. The reader has limited the
 * depth, and aliases are not followed. */
static size_t end_of_node(struct editor *e, const yaml_node_t *node)
{
    size_t start = offset_of_mark(e, node->start_mark), end = start + 1, n = entries_of(node);
    if (node->type == YAML_SCALAR_NODE || is_flow_node(node)) {
        end = before_space(e, offset_of_mark(e, node->end_mark));
        return end > start ? end : start;
    }
    for (size_t i = node->type == YAML_MAPPING_NODE ? n - 1 : 0; i < n; i++)
        end = locate_entry(e, node, i, end).end;
    return end;
}

/* The entry's value begins at `after` or later. An alias has only the marks of its anchor. */
static struct text_entry locate_entry(struct editor *e, const yaml_node_t *parent, size_t i,
                                      size_t after)
{
    struct text_entry x = {.old = JSON_NONE, .wanted = JSON_NONE};
    bool is_member = parent->type == YAML_MAPPING_NODE;
    if (is_member) {
        const yaml_node_pair_t *pair = &parent->data.mapping.pairs.start[i];
        const yaml_node_t *key = yaml_document_get_node(&e->yaml, pair->key);
        size_t key_end = offset_of_mark(e, key->end_mark);
        x.start = offset_of_mark(e, key->start_mark);
        x.value = yaml_document_get_node(&e->yaml, pair->value);
        after = key_end > after ? key_end : after;
    } else {
        x.value = yaml_document_get_node(&e->yaml, parent->data.sequence.items.start[i]);
    }
    x.value_start = offset_of_mark(e, x.value->start_mark);
    if (x.value_start >= after) {
        x.end = end_of_node(e, x.value);
    } else {
        for (x.value = NULL; after < e->text.n && e->text.p[after] != '*';)
            after = e->text.p[after] == '#' ? end_of_line(e, after) : after + 1;
        for (x.end = x.value_start = after;
             x.end < e->text.n && strchr(" \t\r\n,]}", e->text.p[x.end]) == NULL;)
            x.end++;
    }
    if (!is_member)
        x.start = is_flow_node(parent) ? x.value_start : before_space(e, x.value_start) - 1;
    return x;
}

/* ---- New text ---- */

/* Copies the text up to `from`, and skips it up to `to`. */
static void cut_text(struct editor *e, size_t from, size_t to)
{
    if (from > e->copied)
        bytes_add(e->out, e->text.p + e->copied, from - e->copied);
    e->copied = to > e->copied ? to : e->copied;
}

static void put_line_break(struct editor *e, int column)
{
    bytes_printf(e->out, "%s%*s", e->line_end, column, "");
}

/* JSON allows some characters in a string that YAML forbids, or reads as the end of a line. */
static void put_flow_scalar(struct editor *e, uint32_t node)
{
    for (struct slice s = json_verbatim(&e->wanted, node); s.n > 0;) {
        size_t n = s.p[0] == 0x7f ? 1 : 0;
        unsigned c = s.p[0];
        if (c == 0xc2 && s.p[1] < 0xa0) {
            n = 2;
            c = s.p[1];
        } else if ((c == 0xe2 && s.p[1] == 0x80 && (s.p[2] | 1) == 0xa9) ||
                   (c == 0xef && s.p[1] == 0xbf && s.p[2] >= 0xbe)) {
            n = 3;
            c = (c & 0xfU) << 12 | (s.p[1] & 0x3fU) << 6 | (s.p[2] & 0x3fU);
        }
        if (n > 0)
            bytes_printf(e->out, "\\u%04x", c);
        else
            bytes_add_u8(e->out, s.p[0]);
        s = slice_from(s, n > 0 ? n : 1);
    }
}

/* `column` is the indentation of the value's first line, or ONE_LINE. */
static void put_flow_value(struct editor *e, uint32_t node, int column)
{
    const struct json_doc *d = &e->wanted;
    int inner = column == ONE_LINE ? ONE_LINE : column + FLOW_INDENT_COLUMNS;
    if (json_type(d, node) < JSON_ARRAY) {
        put_flow_scalar(e, node);
        return;
    }
    bytes_add_u8(e->out, json_type(d, node) == JSON_ARRAY ? '[' : '{');
    for (uint32_t i = json_first(d, node); i != JSON_NONE; i = json_sibling(d, node, i)) {
        if (i > node + 1)
            bytes_add_str(e->out, column == ONE_LINE ? ", " : ",");
        if (column != ONE_LINE)
            put_line_break(e, inner);
        if (d->node[i].is_name) {
            put_flow_scalar(e, i++);
            bytes_add_str(e->out, ": ");
        }
        put_flow_value(e, i, inner);
    }
    if (column != ONE_LINE && d->node[node].count > 0)
        put_line_break(e, column);
    bytes_add_u8(e->out, json_type(d, node) == JSON_ARRAY ? ']' : '}');
}

/* The first line continues the output. The last one gets no line break. */
static void put_indented(struct editor *e, struct slice lines, int column)
{
    lines.n -= lines.n > 0 && lines.p[lines.n - 1] == '\n';
    for (size_t i = 0; i < lines.n; i++) {
        bool is_blank = i + 1 == lines.n || lines.p[i + 1] == '\n';
        if (lines.p[i] == '\n')
            put_line_break(e, is_blank ? 0 : column);
        else
            bytes_add_u8(e->out, lines.p[i]);
    }
}

static int column_of_entries(const struct editor *e, const struct text_collection *c)
{
    return c->is_flow ? c->flow_column
                      : (int)(c->entry[0].start - start_of_line(e, c->entry[0].start));
}

static void put_entry(struct editor *e, const struct text_collection *c, uint32_t value)
{
    struct bytes lines = {0};
    if (c->is_flow || e->prefers_flow) {
        if (c->is_mapping)
            put_flow_scalar(e, value - 1);
        bytes_add_str(e->out, c->is_mapping ? ": " : c->is_flow ? "" : "- ");
        put_flow_value(e, value, c->is_flow ? c->flow_column : ONE_LINE);
        return;
    }
    /* An item is written as the member "a", whose value has the indentation that a dash needs. */
    struct slice name =
        c->is_mapping ? json_string(&e->wanted, value - 1, &e->arena) : SLICE_LIT("a");
    yaml_write_member(&e->wanted, value, name, 0, &lines);
    struct slice text = bytes_slice(&lines);
    if (!c->is_mapping && (slice_take(&text, "a: ") || slice_take(&text, "a:\n  ")))
        bytes_add_str(e->out, "- ");
    put_indented(e, text, column_of_entries(e, c));
    bytes_free(&lines);
}

static void put_separator(struct editor *e, const struct text_collection *c)
{
    int column = column_of_entries(e, c);
    bytes_add_str(e->out, !c->is_flow ? "" : column == ONE_LINE ? ", " : ",");
    if (column != ONE_LINE)
        put_line_break(e, column);
}

/* ---- Matching the text with the wanted value ---- */

/* The value after `value` in a collection, or with JSON_NONE the first one. */
static uint32_t value_after(const struct json_doc *d, uint32_t parent, uint32_t value)
{
    uint32_t i = value == JSON_NONE ? json_first(d, parent) : json_sibling(d, parent, value);
    return i != JSON_NONE && d->node[i].is_name ? i + 1 : i;
}

/* Members match by name. Items match by position if their number stays, and otherwise by value. */
static uint32_t find_wanted(struct editor *e, const struct text_collection *c, uint32_t old,
                            uint32_t last_match)
{
    const struct json_doc *d = &e->wanted;
    if (c->is_mapping)
        return json_get_slice(d, c->wanted, json_string(&e->old, old - 1, &e->arena));
    uint32_t i = value_after(d, c->wanted, last_match);
    while (c->n != d->node[c->wanted].count && i != JSON_NONE && !json_equal(&e->old, old, d, i))
        i = value_after(d, c->wanted, i);
    return i;
}

/* False: no entry stays, or the text has a form in which entries cannot be edited singly. */
static bool match_entries(struct editor *e, const yaml_node_t *node, uint32_t old,
                          struct text_collection *c)
{
    size_t after = offset_of_mark(e, node->start_mark) + 1;
    uint32_t value = JSON_NONE, last_match = JSON_NONE;
    c->entry = arena_zalloc(&e->arena, c->n, sizeof *c->entry);
    for (size_t i = 0; i < c->n; i++) {
        struct text_entry *x = &c->entry[i];
        *x = locate_entry(e, node, i, after);
        x->old = value = value_after(&e->old, old, value);
        x->wanted = find_wanted(e, c, x->old, last_match);
        bool begins_line =
            x->start < e->text.n &&
            start_of_line(e, x->start) + (size_t)indentation_at(e, x->start) == x->start;
        if (x->start + 1 < after || x->start >= e->text.n ||
            (!c->is_flow && !c->is_mapping && e->text.p[x->start] != '-') ||
            (!c->is_flow && x->wanted == JSON_NONE && !begins_line))
            return false;
        if (i == 0)
            c->flow_column = begins_line ? indentation_at(e, x->start) : ONE_LINE;
        last_match = x->wanted != JSON_NONE ? x->wanted : last_match;
        after = x->end;
    }
    for (size_t i = 0; i < c->n; i++)
        if (c->entry[i].wanted != JSON_NONE)
            e->is_kept[c->entry[i].wanted] = true;
    return last_match != JSON_NONE;
}

static bool edit_entries(struct editor *e, const yaml_node_t *node, uint32_t old, uint32_t wanted);

static void edit_value(struct editor *e, const struct text_collection *c,
                       const struct text_entry *x)
{
    if (json_equal(&e->old, x->old, &e->wanted, x->wanted) ||
        (x->value != NULL && edit_entries(e, x->value, x->old, x->wanted)))
        return;
    bool stays_on_line = e->prefers_flow && x->value_start < end_of_line(e, x->start);
    bool was_flow = x->value != NULL && is_flow_node(x->value) && entries_of(x->value) > 0;
    if (x->end > x->value_start && (c->is_flow || was_flow || stays_on_line)) {
        bool has_lines = was_flow ? end_of_line(e, x->value_start) < x->end
                                  : c->is_flow && c->flow_column != ONE_LINE;
        cut_text(e, x->value_start, x->end);
        put_flow_value(e, x->wanted, has_lines ? indentation_at(e, x->value_start) : ONE_LINE);
    } else {
        cut_text(e, x->start, x->end);
        put_entry(e, c, x->wanted);
    }
}

static void remove_entry(struct editor *e, const struct text_collection *c, size_t i,
                         size_t last_kept)
{
    const struct text_entry *x = &c->entry[i];
    if (c->is_flow && i < last_kept) {
        cut_text(e, x->start, x[1].start);
    } else if (c->is_flow) {
        cut_text(e, x[-1].end, x->end);
    } else if (i > last_kept) { /* an outer entry may be inserted at the end of this line */
        size_t from = start_of_line(e, x->start) - 1;
        from -= slice_starts(slice_from(e->text, from - 1), SLICE_LIT("\r\n"));
        cut_text(e, from, end_of_line(e, x->end));
    } else {
        struct slice rest = slice_from(e->text, end_of_line(e, x->end));
        (void)slice_take(&rest, "\r");
        (void)slice_take(&rest, "\n");
        cut_text(e, start_of_line(e, x->start), e->text.n - rest.n);
    }
}

/* Writes the new entries that follow `previous`, or with JSON_NONE those that come first. */
static void insert_entries(struct editor *e, const struct text_collection *c, uint32_t previous,
                           size_t at)
{
    for (uint32_t i = value_after(&e->wanted, c->wanted, previous);
         i != JSON_NONE && !e->is_kept[i]; i = value_after(&e->wanted, c->wanted, i)) {
        cut_text(e, at, at);
        if (previous != JSON_NONE)
            put_separator(e, c);
        put_entry(e, c, i);
        if (previous == JSON_NONE)
            put_separator(e, c);
    }
}

/* Edits only the entries that differ. False: the node must be replaced, and nothing was written. */
static bool edit_entries(struct editor *e, const yaml_node_t *node, uint32_t old, uint32_t wanted)
{
    struct text_collection c = {.is_mapping = node->type == YAML_MAPPING_NODE,
                                .is_flow = is_flow_node(node),
                                .wanted = wanted,
                                .n = entries_of(node)};
    enum json_type type = c.is_mapping ? JSON_OBJECT : JSON_ARRAY;
    if (c.n == 0 || json_type(&e->old, old) != type || json_type(&e->wanted, wanted) != type ||
        e->old.node[old].count != c.n || !match_entries(e, node, old, &c))
        return false;
    size_t first_kept = 0, last_kept = c.n - 1;
    while (c.entry[first_kept].wanted == JSON_NONE)
        first_kept++;
    while (c.entry[last_kept].wanted == JSON_NONE)
        last_kept--;
    for (size_t i = 0; i < c.n; i++) {
        const struct text_entry *x = &c.entry[i];
        if (x->wanted == JSON_NONE) {
            remove_entry(e, &c, i, last_kept);
            continue;
        }
        if (i == first_kept)
            insert_entries(e, &c, JSON_NONE, x->start);
        edit_value(e, &c, x);
        insert_entries(e, &c, x->wanted, c.is_flow ? x->end : end_of_line(e, x->end));
    }
    return true;
}

/* ---- Documents ---- */

static void edit_document(struct editor *e, const yaml_node_t *root, const struct revision *r)
{
    if (json_parse(&e->old, bytes_slice(&r->old), &edit_limits, NULL) != 0 ||
        json_parse(&e->wanted, bytes_slice(&r->wanted), &edit_limits, NULL) != 0 ||
        json_equal(&e->old, 0, &e->wanted, 0))
        return;
    e->is_kept = arena_zalloc(&e->arena, e->wanted.n, sizeof *e->is_kept);
    if (edit_entries(e, root, 0, 0))
        return;
    cut_text(e, offset_of_mark(e, root->start_mark), end_of_node(e, root));
    put_flow_value(e, 0, 0);
}

/* A syntax error cannot occur, because the text has been read. */
static void edit_documents(struct editor *e, const struct revisions *all)
{
    struct bytes hidden = {0};
    struct slice input = yaml_pairs_hide(e->text, &hidden) ? bytes_slice(&hidden) : e->text;
    yaml_parser_t parser;
    e->copied = 0;
    if (all->n > 0 && yaml_parser_initialize(&parser)) {
        yaml_parser_set_input_string(&parser, input.p, input.n);
        for (size_t i = 0; i < all->n && yaml_parser_load(&parser, &e->yaml);) {
            const yaml_node_t *root = yaml_document_get_root_node(&e->yaml);
            if (root == NULL)
                i = all->n;
            else if (root->start_mark.line + 1 == all->item[i].line)
                edit_document(e, root, &all->item[i++]);
            yaml_document_delete(&e->yaml);
        }
        yaml_parser_delete(&parser);
    }
    cut_text(e, e->text.n, e->text.n);
    bytes_free(&hidden);
}

static int add_revision(void *arg, struct slice json, const uint32_t *line, struct err *err)
{
    struct revisions *all = arg;
    MEM_ROOM(all->item, all->n, all->cap, 4);
    struct revision *r = &all->item[all->n++];
    *r = (struct revision){.line = line[0]};
    bytes_add_slice(&r->old, json);
    int rc = all->change(all->arg, json, &r->wanted, err);
    if (r->wanted.n == 0)
        bytes_add_slice(&r->wanted, json);
    return rc;
}

static int check_revision(void *arg, struct slice json, const uint32_t *line, struct err *err)
{
    struct revisions *all = arg;
    (void)line;
    (void)err;
    if (all->checked_n == all->n)
        return ERR_INVALID;
    return json_texts_equal(json, bytes_slice(&all->item[all->checked_n++].wanted), &edit_limits)
               ? 0
               : ERR_INVALID;
}

static bool reads_as_wanted(struct slice text, bool is_schema, struct revisions *all)
{
    struct err unused = {0};
    all->checked_n = 0;
    return (is_schema ? yaml_read_schema : yaml_read)("", text, check_revision, all, &unused) ==
               0 &&
           all->checked_n == all->n;
}

int yaml_edit(const char *name, struct slice text, bool is_schema, yaml_change change, void *arg,
              struct bytes *out, struct err *err)
{
    struct revisions all = {.change = change, .arg = arg};
    struct editor e = {.text = text, .out = out};
    (void)text_take_mark(&e.text);
    bytes_add(out, text.p, text.n - e.text.n);
    size_t start = out->n;
    e.line_end =
        slice_starts(slice_from(e.text, end_of_line(&e, 0)), SLICE_LIT("\r\n")) ? "\r\n" : "\n";
    index_characters(&e);
    arena_init(&e.arena, 0);
    int rc = (is_schema ? yaml_read_schema : yaml_read)(name, e.text, add_revision, &all, err);
    bool is_right = false;
    /* A block scalar can swallow the comment behind it. JSON cannot. */
    for (int attempt = 0; attempt < 2 && rc == 0 && !is_right; attempt++) {
        out->n = start;
        e.prefers_flow = attempt > 0;
        edit_documents(&e, &all);
        is_right = reads_as_wanted(slice_from(bytes_slice(out), start), is_schema, &all);
    }
    if (rc == 0 && !is_right)
        rc = err_set(err, ERR_INVALID,
                     "%s cannot be changed without changing other values; if an alias (*NAME) "
                     "repeats what changes, write that value out",
                     name);
    for (size_t i = 0; i < all.n; i++) {
        bytes_free(&all.item[i].old);
        bytes_free(&all.item[i].wanted);
    }
    mem_free(all.item);
    mem_free(e.offset);
    mem_free(e.line_start);
    json_free(&e.old);
    json_free(&e.wanted);
    arena_free(&e.arena);
    return rc;
}
