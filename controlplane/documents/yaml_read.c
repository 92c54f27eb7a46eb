#include "documents/yaml_read.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/problem.h"
#include "base/yaml.h"
#include "documents/limits.h"
#include "documents/text.h"

#include <yaml.h>

/* What the keys of a map are, and what a word without quotes may mean there. */
enum place {
    FIELDS, /* fields of a document, keywords of a schema: YAML's yes and no are true and false */
    NAMES,  /* names that the author chose: properties, $defs */
    DATA,   /* values of records: enum, const, default, examples. NO may be Norway */
};

struct reader {
    const char *name;
    yaml_document_t doc;
    struct json_writer w;
    bool schema, foreign; /* the file, the document at hand: see yaml_read_schema */
    bool pairs;           /* yaml_pairs_hide has replaced some */
    struct bytes text;
    uint32_t *line; /* of each node that was written; owned */
    uint32_t lines_n, lines_cap;
    unsigned nodes, depth;
    struct err *err;
};

static int refuse(struct reader *r, const yaml_node_t *node, const char *what)
{
    return err_set(r->err, ERR_INVALID, "%s:%zu: %s", r->name, node->start_mark.line + 1, what);
}

static void put_line(struct reader *r, const yaml_node_t *node)
{
    MEM_ROOM(r->line, r->lines_n, r->lines_cap, 64);
    r->line[r->lines_n++] = (uint32_t)node->start_mark.line + 1;
}

/* Good until the next call. */
static struct slice scalar_text(struct reader *r, const yaml_node_t *node)
{
    struct slice text = slice_of(node->data.scalar.value, node->data.scalar.length);
    if (!r->pairs)
        return text;
    bytes_clear(&r->text);
    yaml_pairs_show(text, node->data.scalar.style == YAML_DOUBLE_QUOTED_SCALAR_STYLE, &r->text);
    return bytes_slice(&r->text);
}

static bool is_true_or_false(struct slice text)
{
    return slice_eq_nocase(text, SLICE_LIT("true")) || slice_eq_nocase(text, SLICE_LIT("false"));
}

static int put_plain(struct reader *r, const yaml_node_t *node, enum place place)
{
    struct bytes number = {0};
    const char *why = "";
    char what[300];
    struct slice text = scalar_text(r, node);
    enum yaml_meaning meaning = yaml_scalar(text, &number, &why);
    int rc = 0;
    if (place == DATA && (meaning == YAML_TRUE || meaning == YAML_FALSE) &&
        !is_true_or_false(text)) {
        if (r->foreign) {
            json_put_string(&r->w, text);
            return 0;
        }
        (void)snprintf(
            what, sizeof what,
            "%.*s without quotes is %s in YAML: put it in quotes (\"%.*s\"), or write %s",
            SLICE_FMT(text), meaning == YAML_TRUE ? "true" : "false", SLICE_FMT(text),
            meaning == YAML_TRUE ? "true" : "false");
        return refuse(r, node, what);
    }
    switch (meaning) {
    case YAML_TEXT:
        json_put_string(&r->w, text);
        break;
    case YAML_NULL:
        json_put_null(&r->w);
        break;
    case YAML_TRUE:
    case YAML_FALSE:
        json_put_bool(&r->w, meaning == YAML_TRUE);
        break;
    case YAML_NUMBER:
        json_put_raw(&r->w, bytes_slice(&number));
        break;
    case YAML_REFUSED:
        (void)snprintf(what, sizeof what, "%.*s %s", (int)(text.n < 60 ? text.n : 60),
                       (const char *)text.p, why);
        rc = refuse(r, node, what);
    }
    bytes_free(&number);
    return rc;
}

/* libyaml gives !!str to every scalar that has no tag; a plain one without quotes is resolved here.
 */
static int put_scalar(struct reader *r, const yaml_node_t *node, enum place place)
{
    const char *tag = (const char *)node->tag;
    if (strcmp(tag, YAML_STR_TAG) != 0)
        return refuse(r, node, "YAML tags are not supported; remove the tag, or quote the string");
    if (node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE)
        return put_plain(r, node, place);
    json_put_string(&r->w, scalar_text(r, node));
    return 0;
}

static bool is_word(const yaml_node_t *node, const char *const *words)
{
    if (node->type != YAML_SCALAR_NODE)
        return false;
    for (; *words != NULL; words++) {
        if (slice_eq_str(slice_of(node->data.scalar.value, node->data.scalar.length), *words))
            return true;
    }
    return false;
}

/* Does a schema's "type" leave room for a text? Where it does not, yes is true as ever. */
static bool may_hold_text(struct reader *r, const yaml_node_t *map)
{
    static const char *const type[] = {"type", NULL};
    static const char *const without[] = {"boolean", "integer", "number", "null", "", NULL};
    for (const yaml_node_pair_t *p = map->data.mapping.pairs.start; p < map->data.mapping.pairs.top;
         p++) {
        if (!is_word(yaml_document_get_node(&r->doc, p->key), type))
            continue;
        const yaml_node_t *value = yaml_document_get_node(&r->doc, p->value);
        if (value->type != YAML_SEQUENCE_NODE)
            return !is_word(value, without);
        for (const yaml_node_item_t *i = value->data.sequence.items.start;
             i < value->data.sequence.items.top; i++) {
            if (!is_word(yaml_document_get_node(&r->doc, *i), without))
                return true;
        }
        return false;
    }
    return true;
}

static enum place place_below(struct reader *r, enum place place, const yaml_node_t *map,
                              const yaml_node_pair_t *pair)
{
    static const char *const data[] = {"enum",    "const",   "default", "examples",
                                       "example", "symbols", NULL};
    static const char *const names[] = {
        "properties",       "patternProperties", "$defs",        "definitions",
        "dependentSchemas", "dependentRequired", "dependencies", NULL};
    static const char *const required[] = {"required", NULL};
    const yaml_node_t *key = yaml_document_get_node(&r->doc, pair->key);
    yaml_node_type_t type = yaml_document_get_node(&r->doc, pair->value)->type;
    if (place == DATA)
        return DATA;
    if (place == NAMES) /* schemas; of dependencies also lists of names */
        return type == YAML_SEQUENCE_NODE ? DATA : FIELDS;
    if (is_word(key, names))
        return type == YAML_MAPPING_NODE ? NAMES : FIELDS;
    if (is_word(key, required))
        return type == YAML_SEQUENCE_NODE ? DATA : FIELDS;
    return is_word(key, data) && may_hold_text(r, map) ? DATA : FIELDS;
}

static int put_node(struct reader *r, int index, enum place place);

static int put_sequence(struct reader *r, const yaml_node_t *node, enum place place)
{
    json_begin_array(&r->w);
    for (const yaml_node_item_t *i = node->data.sequence.items.start;
         i < node->data.sequence.items.top; i++) {
        int rc = put_node(r, *i, place);
        if (rc != 0)
            return rc;
    }
    json_end_array(&r->w);
    return 0;
}

static bool is_merge_key(const yaml_node_t *key)
{
    static const char *const merge[] = {"<<", NULL};
    return is_word(key, merge) && key->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
}

static int check_key(struct reader *r, const yaml_node_pair_t *pair, struct map *seen)
{
    char what[160];
    const yaml_node_t *key = yaml_document_get_node(&r->doc, pair->key);
    if (key->type != YAML_SCALAR_NODE)
        return refuse(r, key, "a key must be a string");
    struct slice name = slice_of(key->data.scalar.value, key->data.scalar.length);
    if (is_merge_key(key) && !r->foreign)
        return refuse(r, key, "merge keys (<<) are not supported; write the fields out");
    if (map_put(seen, name, r) == NULL)
        return 0;
    (void)snprintf(what, sizeof what, "%.*s appears twice%s", (int)(name.n < 100 ? name.n : 100),
                   (const char *)name.p,
                   slice_eq_str(name, "kind") ? "; separate documents with a line ---" : "");
    return refuse(r, key, what);
}

static int put_members(struct reader *r, const yaml_node_t *node, enum place place,
                       struct map *written);

/* The value of a merge key: a map or a list of them, of which earlier ones take precedence. */
static int put_merged(struct reader *r, const yaml_node_t *node, enum place place,
                      struct map *written)
{
    int rc = 0;
    if (node->type == YAML_SCALAR_NODE)
        return refuse(r, node, "a merge key (<<) needs a map or a list of maps");
    if (++r->nodes > DOCUMENTS_YAML_NODES_MAX || r->depth == DOCUMENTS_YAML_DEPTH_MAX)
        return refuse(r, node, "too many maps are merged");
    r->depth++;
    if (node->type == YAML_MAPPING_NODE)
        rc = put_members(r, node, place, written);
    else
        for (const yaml_node_item_t *i = node->data.sequence.items.start;
             i < node->data.sequence.items.top && rc == 0; i++)
            rc = put_merged(r, yaml_document_get_node(&r->doc, *i), place, written);
    r->depth--;
    return rc;
}

/* written: the keys that the object has already; kept only where maps can be merged. */
static int put_members(struct reader *r, const yaml_node_t *node, enum place place,
                       struct map *written)
{
    const yaml_node_t *merged = NULL;
    struct map seen = {0};
    int rc = 0;
    for (const yaml_node_pair_t *p = node->data.mapping.pairs.start;
         p < node->data.mapping.pairs.top && rc == 0; p++) {
        rc = check_key(r, p, &seen);
        if (rc != 0)
            break;
        const yaml_node_t *key = yaml_document_get_node(&r->doc, p->key);
        if (is_merge_key(key))
            merged = yaml_document_get_node(&r->doc, p->value);
        if (is_merge_key(key) || (r->foreign && map_put(written, scalar_text(r, key), r) != NULL))
            continue;
        put_line(r, key);
        json_name_slice(&r->w, scalar_text(r, key));
        rc = put_node(r, p->value, place_below(r, place, node, p));
    }
    map_free(&seen);
    return rc == 0 && merged != NULL ? put_merged(r, merged, place, written) : rc;
}

static int put_mapping(struct reader *r, const yaml_node_t *node, enum place place)
{
    struct map written = {0};
    json_begin_object(&r->w);
    int rc = put_members(r, node, place, &written);
    if (rc == 0)
        json_end_object(&r->w);
    map_free(&written);
    return rc;
}

/* Recursion is bounded by DOCUMENTS_YAML_DEPTH_MAX, what aliases multiply by
 * DOCUMENTS_YAML_NODES_MAX. */
static int put_node(struct reader *r, int index, enum place place)
{
    const yaml_node_t *node = yaml_document_get_node(&r->doc, index);
    if (++r->nodes > DOCUMENTS_YAML_NODES_MAX)
        return refuse(r, node, "too many values (aliases multiply them)");
    if (r->depth == DOCUMENTS_YAML_DEPTH_MAX)
        return refuse(r, node, "nested too deeply");
    r->depth++;
    put_line(r, node);
    int rc = node->type == YAML_SCALAR_NODE     ? put_scalar(r, node, place)
             : node->type == YAML_SEQUENCE_NODE ? put_sequence(r, node, place)
                                                : put_mapping(r, node, place);
    r->depth--;
    return rc;
}

static bool is_asyncapi(struct reader *r)
{
    static const char *const word[] = {"asyncapi", NULL};
    const yaml_node_t *root = yaml_document_get_root_node(&r->doc);
    if (root->type != YAML_MAPPING_NODE)
        return false;
    for (const yaml_node_pair_t *p = root->data.mapping.pairs.start;
         p < root->data.mapping.pairs.top; p++)
        if (is_word(yaml_document_get_node(&r->doc, p->key), word))
            return true;
    return false;
}

static int put_document(struct reader *r, yaml_document each, void *arg)
{
    struct bytes json = {0};
    json_writer_init(&r->w, &json);
    r->nodes = r->depth = r->lines_n = 0;
    r->foreign = r->schema || is_asyncapi(r);
    int rc = put_node(r, 1, FIELDS); /* the root is node 1 */
    /* A document of comments only is null. */
    if (rc == 0 && !slice_eq_str(bytes_slice(&json), "null"))
        rc = each(arg, bytes_slice(&json), r->line, r->err);
    bytes_free(&json);
    return rc;
}

static bool has_odd_space(struct slice text, size_t line)
{
    size_t at = 1;
    for (size_t i = 0; i + 1 < text.n && at <= line; i++) {
        at += text.p[i] == '\n';
        if (at == line && text.p[i] == 0xC2 && text.p[i + 1] == 0xA0)
            return true;
    }
    return false;
}

/* libyaml's words, and the way out where a person would not find it by them. */
static int refuse_syntax(const char *name, struct slice text, const yaml_parser_t *parser,
                         struct err *err)
{
    static const struct {
        enum phrase problem;
        const char *hint;
    } hints[] = {
        {PHRASE_YAML_BAD_ANCHOR, "; a string that begins with *, & or ! needs quotes"},
        {PHRASE_YAML_BAD_BLOCK, "; a string that begins with !, | or > needs quotes"},
        {PHRASE_YAML_BAD_TOKEN,
         "; indent with spaces, and put a string that begins with %, @ or ` in quotes"},
        {PHRASE_YAML_BAD_MAPPING,
         "; put a string that contains \": \" in quotes, and check the indentation"},
        {PHRASE_YAML_UNDEFINED_ALIAS, "; a string that begins with * needs quotes"},
        {PHRASE_YAML_BAD_ESCAPE, "; \\ud800 to \\udfff are valid only in pairs"},
    };
    const char *problem = parser->problem != NULL ? parser->problem : "not YAML", *hint = "";
    bool unread = parser->error == YAML_READER_ERROR; /* which sets no mark */
    size_t line = unread ? text_line(text, parser->problem_offset) : parser->problem_mark.line + 1;
    for (size_t i = 0; i < sizeof hints / sizeof hints[0]; i++) {
        if (phrase_in(hints[i].problem, problem))
            hint = hints[i].hint;
    }
    if (has_odd_space(text, line))
        hint = "; the line has a non-breaking space (U+00A0), often copied from a web page";
    return err_set(err, ERR_INVALID, "%s:%zu: %s%s", name, line, problem, hint);
}

static int read_all(struct reader *r, struct slice text, yaml_document each, void *arg)
{
    yaml_parser_t parser;
    if (!yaml_parser_initialize(&parser))
        return err_set(r->err, ERR_LIMIT, "%s: out of memory", r->name);
    yaml_parser_set_input_string(&parser, text.p, text.n);
    int rc = 0;
    for (bool more = true; more && rc == 0;) {
        if (!yaml_parser_load(&parser, &r->doc)) {
            rc = refuse_syntax(r->name, text, &parser, r->err);
            break;
        }
        more = yaml_document_get_root_node(&r->doc) != NULL;
        if (more)
            rc = put_document(r, each, arg);
        yaml_document_delete(&r->doc);
    }
    yaml_parser_delete(&parser);
    return rc;
}

/* YAML reads `expression: ! x` as x with the tag "!", which would invert a rule. libyaml drops that
 * tag from its nodes, so only its events show it. A file that has rules is checked throughout,
 * because they can use aliases. Syntax errors are left to read_all. */
static int check_negations(const char *name, struct slice text, struct err *err)
{
    yaml_parser_t parser;
    yaml_event_t e;
    if (memchr(text.p, '!', text.n) == NULL)
        return 0;
    if (!yaml_parser_initialize(&parser))
        return err_set(err, ERR_LIMIT, "%s: out of memory", name);
    yaml_parser_set_input_string(&parser, text.p, text.n);
    bool has_rules = false;
    size_t line = 0;
    for (bool more = true, expression = false; more && yaml_parser_parse(&parser, &e);) {
        bool scalar = e.type == YAML_SCALAR_EVENT;
        if (line == 0 && scalar && expression && e.data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
            e.data.scalar.tag != NULL && strcmp((const char *)e.data.scalar.tag, "!") == 0)
            line = e.start_mark.line + 1;
        has_rules |= scalar && strcmp((const char *)e.data.scalar.value, "rules") == 0;
        expression = scalar && strcmp((const char *)e.data.scalar.value, "expression") == 0;
        more = e.type != YAML_STREAM_END_EVENT;
        yaml_event_delete(&e);
    }
    yaml_parser_delete(&parser);
    if (line == 0 || !has_rules)
        return 0;
    return err_set(err, ERR_INVALID, "%s:%zu: an expression that begins with ! needs quotes", name,
                   line);
}

static int read_stream(struct reader r, struct slice text, yaml_document each, void *arg)
{
    struct bytes hidden = {0};
    if (text.n == 0)
        return 0; /* libyaml insists on a pointer */
    r.pairs = yaml_pairs_hide(text, &hidden);
    if (r.pairs)
        text = bytes_slice(&hidden);
    int rc = check_negations(r.name, text, r.err);
    if (rc == 0)
        rc = read_all(&r, text, each, arg);
    bytes_free(&hidden);
    bytes_free(&r.text);
    mem_free(r.line);
    return rc;
}

int yaml_read(const char *name, struct slice text, yaml_document each, void *arg, struct err *err)
{
    return read_stream((struct reader){.name = name, .err = err}, text, each, arg);
}

int yaml_read_schema(const char *name, struct slice text, yaml_document each, void *arg,
                     struct err *err)
{
    return read_stream((struct reader){.name = name, .schema = true, .err = err}, text, each, arg);
}
