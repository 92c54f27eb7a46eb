/* The reader: one pass, one loop, a stack of open containers, a tape of nodes. */
#include "base/json.h"

#include "base/codec.h"
#include "base/json_check.h"
#include "base/json_names.h"
#include "base/json_scan.h"
#include "base/json_text.h"
#include "base/mem.h"
#include "base/poison.h"

enum { NODES_FIRST = 32 };

struct frame {
    uint32_t node;
    uint32_t names; /* where its names start in scratch->names.list */
    uint32_t count; /* its members or elements so far */
    bool object;
};

struct json_scratch {
    struct frame *frames;
    uint32_t frames_cap;
    struct json_names names; /* of all open objects */
};

/* Functions take the place in the text and return the place behind what they read, so that it stays
 * in a register; or NULL when the text is refused. */
struct parser {
    struct json_doc *doc;
    struct json_scratch *s;
    const uint8_t *begin;
    const uint8_t *end;
    struct frame *top; /* the innermost open container; NULL: there is none */
    uint32_t depth;
    uint32_t max_depth;
    uint32_t max_nodes;
    uint32_t room; /* nodes that may be taken without a look at the limits */
    int rc;
    bool allow_duplicates;
};

static __attribute__((cold, noinline)) const uint8_t *fail(struct parser *ps, const uint8_t *at,
                                                           const char *rule)
{
    ps->doc->error = rule;
    ps->doc->error_offset = (uint32_t)(at - ps->begin);
    ps->rc = ERR_INVALID;
    return NULL;
}

static const uint8_t *fail_limit(struct parser *ps, const uint8_t *at, const char *rule)
{
    fail(ps, at, rule);
    ps->rc = ERR_LIMIT;
    return NULL;
}

static const char unexpected[] = "unexpected character";
static const char truncated[] = "unexpected end of text";

static const uint8_t *fail_here(struct parser *ps, const uint8_t *p)
{
    return fail(ps, p, p < ps->end ? unexpected : truncated);
}

static inline bool is_space(uint8_t c)
{
    return c == ' ' || c == '\n' || c == '\r' || c == '\t';
}

const uint8_t *json_skip_spaces(const uint8_t *p, const uint8_t *end)
{
    while (p < end && is_space(*p)) {
        p++;
#if defined(__SSE2__)
        /* Indentation: a run of spaces in steps of 16. */
        while (end - p >= 16) {
            __m128i chunk = _mm_loadu_si128((const __m128i *)(const void *)p);
            unsigned other =
                ~(unsigned)_mm_movemask_epi8(_mm_cmpeq_epi8(chunk, _mm_set1_epi8(' '))) & 0xffff;
            if (other != 0) {
                p += __builtin_ctz(other);
                break;
            }
            p += 16;
        }
#endif
    }
    return p;
}

static inline __attribute__((always_inline)) const uint8_t *
read_number(struct parser *ps, const uint8_t *from, struct json_node *node)
{
    const uint8_t *p = from;
    const uint8_t *end = ps->end;
    node->type = JSON_NUMBER;
    node->integer = true;
    if (*p == '-') {
        node->negative = true;
        p++;
    }
    const uint8_t *first = p;
    while (p < end && json_is_digit(*p))
        p++;
    if (p == first || (*first == '0' && p - first > 1))
        return fail(ps, first, p < end || p != first ? "invalid number" : truncated);
    if (p < end && *p == '.') {
        node->integer = false;
        first = ++p;
        while (p < end && json_is_digit(*p))
            p++;
        if (p == first)
            return fail(ps, p, p < end ? "invalid number" : truncated);
    }
    if (p < end && (*p | 0x20) == 'e') {
        node->integer = false;
        p++;
        if (p < end && (*p == '+' || *p == '-'))
            p++;
        first = p;
        while (p < end && json_is_digit(*p))
            p++;
        if (p == first)
            return fail(ps, p, p < end ? "invalid number" : truncated);
    }
    node->length = (uint32_t)(p - from);
    return p;
}

static inline const uint8_t *read_word(struct parser *ps, const uint8_t *p, struct json_node *node,
                                       const char *word, size_t n, enum json_type type)
{
    if ((size_t)(ps->end - p) < n || memcmp(p, word, n) != 0)
        return fail(ps, p, "unexpected word");
    node->type = (uint8_t)type;
    node->length = (uint32_t)n;
    return p + n;
}

/* Checks \uXXXX (p at the u) and its pair; returns the byte after, or NULL. */
static const uint8_t *check_unicode_escape(const uint8_t *p, const uint8_t *end, const char **rule)
{
    uint32_t unit, low;
    *rule = "invalid escape";
    if (end - p < 5 || !json_hex4(p + 1, &unit))
        return NULL;
    p += 5;
    if (unit < 0xd800 || unit > 0xdfff)
        return p;
    *rule = "lone surrogate";
    if (unit > 0xdbff || end - p < 6 || p[0] != '\\' || p[1] != 'u' || !json_hex4(p + 2, &low) ||
        low < 0xdc00 || low > 0xdfff)
        return NULL;
    return p + 6;
}

const uint8_t *json_check_escape(const uint8_t *p, const uint8_t *end, const char **rule)
{
    *rule = truncated;
    if (end - p < 2)
        return NULL;
    switch (p[1]) {
    case '"':
    case '\\':
    case '/':
    case 'b':
    case 'f':
    case 'n':
    case 'r':
    case 't':
        return p + 2;
    case 'u':
        return check_unicode_escape(p + 1, end, rule);
    default:
        *rule = "invalid escape";
        return NULL;
    }
}

/* What in a string is neither plain nor its end: an escape, or UTF-8. */
static const uint8_t *read_special(struct parser *ps, const uint8_t *p, struct json_node *node)
{
    const uint8_t *end = ps->end;
    if (p == end)
        return fail(ps, p, truncated);
    if (*p == '\\') {
        const char *rule;
        const uint8_t *next = json_check_escape(p, end, &rule);
        node->escaped = true;
        return next != NULL ? next : fail(ps, p, rule);
    }
    if (*p < 0x20)
        return fail(ps, p, "control character in a string");
    do {
        size_t n = utf8_sequence(p, end);
        if (n == 0)
            return fail(ps, p, "invalid UTF-8");
        p += n;
    } while (p < end && *p >= 0x80);
    return p;
}

/* Returns the closing quote. Not inlined, so that the case of a plain string is. */
static __attribute__((noinline)) const uint8_t *find_quote(struct parser *ps, const uint8_t *p,
                                                           struct json_node *node)
{
    while (p == ps->end || *p != '"') {
        p = read_special(ps, p, node);
        if (p == NULL)
            return NULL;
        p = json_scan_plain(ps->begin, p, ps->end);
    }
    return p;
}

/* p is after the opening quote. */
static inline __attribute__((always_inline)) const uint8_t *
read_string(struct parser *ps, const uint8_t *p, struct json_node *node)
{
    const uint8_t *from = p;
    node->type = JSON_STRING;
    node->start = (uint32_t)(p - ps->begin);
    p = json_scan_plain(ps->begin, p, ps->end);
    if ((p == ps->end || *p != '"') && (p = find_quote(ps, p, node)) == NULL)
        return NULL;
    node->length = (uint32_t)(p - from);
    return p + 1;
}

/* `node` is the last one of the document, and `raw` its text. */
static inline void add_name(struct parser *ps, struct json_node *node, struct slice raw)
{
    struct json_doc *doc = ps->doc;
    uint32_t node_index = doc->n - 1;
    node->is_name = true;
    node->count =
        node->escaped ? json_names_hash(&ps->s->names, doc, node_index) : json_name_hash(raw);
    json_names_add(&ps->s->names, (struct json_name_ref){node->count, node_index});
}

static bool push(struct parser *ps, uint32_t node, bool object)
{
    struct json_scratch *s = ps->s;
    if (ps->depth == ps->max_depth)
        return false;
    MEM_ROOM(s->frames, ps->depth, s->frames_cap, 16);
    ps->top = &s->frames[ps->depth++];
    *ps->top = (struct frame){.node = node, .names = s->names.n, .object = object};
    return true;
}

/* p is behind the closing bracket. */
static const uint8_t *pop(struct parser *ps, const uint8_t *p)
{
    struct frame *f = ps->top;
    struct json_node *node = &ps->doc->node[f->node];
    node->count = f->count;
    node->length = (uint32_t)(p - ps->begin) - node->start;
    node->next = ps->doc->n;
    if (f->object && !ps->allow_duplicates) {
        uint32_t twice = json_names_duplicate(&ps->s->names, ps->doc, f->names);
        if (twice != JSON_NONE)
            return fail(ps, ps->begin + ps->doc->node[twice].start, "duplicate member name");
    }
    ps->s->names.n = f->names;
    ps->top = --ps->depth > 0 ? f - 1 : NULL;
    return p;
}

static bool more_nodes(struct parser *ps)
{
    struct json_doc *doc = ps->doc;
    if (ps->max_nodes != 0 && doc->n >= ps->max_nodes)
        return false;
    if (doc->n == doc->cap) {
        uint32_t cap = doc->cap ? doc->cap * 2 : NODES_FIRST;
        if (cap < doc->cap) /* not reached: every node has a byte of text */
            return false;
        doc->node = mem_realloc(doc->node, cap * sizeof *doc->node);
        doc->cap = cap;
    }
    ps->room = ps->max_nodes != 0 && ps->max_nodes < doc->cap ? ps->max_nodes : doc->cap;
#ifdef WRIT_POISON
    if (doc->n < POISON_SMALL_ITEMS) {
        POISON_MOVE(doc->node, doc->cap);
        ps->room = doc->n + 1;
    }
#endif
    return true;
}

/* The next node, for what begins at p; NULL: there are too many. */
static inline struct json_node *new_node(struct parser *ps, const uint8_t *p)
{
    struct json_doc *doc = ps->doc;
    if (doc->n >= ps->room && !more_nodes(ps)) {
        fail_limit(ps, p, "too many values");
        return NULL;
    }
    struct json_node *node = &doc->node[doc->n++];
    *node = (struct json_node){.start = (uint32_t)(p - ps->begin), .next = doc->n};
    return node;
}

/* A member name and its colon; p is where the name should start. */
static inline const uint8_t *read_name(struct parser *ps, const uint8_t *p)
{
    if (p == ps->end || *p != '"')
        return fail_here(ps, p);
    const uint8_t *from = p + 1;
    struct json_node *node = new_node(ps, p);
    if (node == NULL || (p = read_string(ps, from, node)) == NULL)
        return NULL;
    add_name(ps, node, slice_of(from, (size_t)(p - from) - 1));
    p = json_skip_space(p, ps->end);
    if (p == ps->end || *p != ':')
        return fail_here(ps, p);
    return json_skip_space(p + 1, ps->end);
}

/* An opening bracket: the container is pushed, and *opened set, unless it is empty. */
static const uint8_t *open_container(struct parser *ps, const uint8_t *p, struct json_node *node,
                                     bool *opened)
{
    bool object = *p == '{';
    node->type = object ? JSON_OBJECT : JSON_ARRAY;
    if (!push(ps, ps->doc->n - 1, object))
        return fail_limit(ps, p, "nested too deep");
    p = json_skip_space(p + 1, ps->end);
    if (p < ps->end && *p == (object ? '}' : ']'))
        return pop(ps, p + 1);
    *opened = true;
    return p;
}

/* One value that is no container. */
static inline __attribute__((always_inline)) const uint8_t *
read_scalar(struct parser *ps, const uint8_t *p, struct json_node *node)
{
    if (*p == '"')
        return read_string(ps, p + 1, node);
    switch (*p) {
    case 't':
        return read_word(ps, p, node, "true", 4, JSON_TRUE);
    case 'f':
        return read_word(ps, p, node, "false", 5, JSON_FALSE);
    case 'n':
        return read_word(ps, p, node, "null", 4, JSON_NULL);
    default:
        return *p == '-' || json_is_digit(*p) ? read_number(ps, p, node) : fail_here(ps, p);
    }
}

/* After a value inside a container: counts it, then the comma or the closing brackets. p is then
 * where the next member or element begins. */
static inline const uint8_t *finish_value(struct parser *ps, const uint8_t *p)
{
    while (ps->top != NULL) {
        struct frame *f = ps->top;
        f->count++;
        p = json_skip_space(p, ps->end);
        if (p == ps->end)
            return fail_here(ps, p);
        if (*p == ',')
            return json_skip_space(p + 1, ps->end);
        if (*p != (f->object ? '}' : ']'))
            return fail_here(ps, p);
        p = pop(ps, p + 1);
        if (p == NULL)
            return NULL;
    }
    return p;
}

static void parse_document(struct parser *ps)
{
    const uint8_t *p = json_skip_space(ps->begin, ps->end);
    do {
        bool opened = false;
        if (ps->top != NULL && ps->top->object && (p = read_name(ps, p)) == NULL)
            return;
        if (p == ps->end) {
            fail_here(ps, p);
            return;
        }
        struct json_node *node = new_node(ps, p);
        if (node == NULL)
            return;
        p = *p == '{' || *p == '[' ? open_container(ps, p, node, &opened)
                                   : read_scalar(ps, p, node);
        if (p != NULL && !opened)
            p = finish_value(ps, p);
        if (p == NULL)
            return;
    } while (ps->top != NULL);
    p = json_skip_space(p, ps->end);
    if (p != ps->end)
        fail(ps, p, "bytes after the value");
}

static struct json_scratch *new_scratch(void)
{
    struct json_scratch *s = MEM_NEW(struct json_scratch);
    json_names_init(&s->names);
    return s;
}

int json_parse(struct json_doc *doc, struct slice text, const struct json_limits *limits,
               struct err *err)
{
    if (doc->scratch == NULL)
        doc->scratch = new_scratch();
    if (text.p == NULL)
        text = SLICE_LIT("");
    unpoison_region(doc->node, doc->cap * sizeof *doc->node);
    doc->text = text;
    doc->n = 0;
    doc->error = NULL;
    doc->error_offset = 0;
    struct parser ps = {
        .doc = doc,
        .s = doc->scratch,
        .begin = text.p,
        .end = slice_end(text),
        .max_depth = limits && limits->max_depth ? limits->max_depth : JSON_DEPTH_DEFAULT,
        .max_nodes = limits ? limits->max_nodes : 0,
        .allow_duplicates = limits && limits->allow_duplicates,
    };
    ps.s->names.n = 0;
    if (text.n > INT32_MAX) /* offsets and counts are 32 bits wide */
        fail_limit(&ps, text.p, "text too long");
    else
        parse_document(&ps);
    if (POISONING && doc->n < doc->cap)
        poison_region(doc->node + doc->n, (doc->cap - doc->n) * sizeof *doc->node);
    if (ps.rc != 0)
        err_set(err, (enum err_code)ps.rc, "malformed JSON at byte %u: %s", doc->error_offset,
                doc->error);
    return ps.rc;
}

void json_free(struct json_doc *doc)
{
    struct json_scratch *s = doc->scratch;
    if (s) {
        mem_free(s->frames);
        json_names_free(&s->names);
        mem_free(s);
    }
    mem_free(doc->node);
    *doc = (struct json_doc){0};
}

/* ---- Checking without a tape ---- */

/* Moves *p to the next token and returns its first byte, or 0 at the end of the text. */
static inline uint8_t next_token(const uint8_t **p, const uint8_t *end, enum json_form *form)
{
    if (__builtin_expect(*p != end && **p > ' ', 1))
        return **p;
    *form = JSON_FORM_SPACED;
    *p = json_skip_spaces(*p, end);
    return *p != end ? **p : 0;
}

enum json_form json_check(struct slice text)
{
    if (text.n == 0 || text.n > INT32_MAX)
        return JSON_FORM_UNKNOWN;
    const uint8_t *p = text.p, *end = slice_end(text);
    struct json_doc errors;
    struct json_node unused;
    struct parser ps = {.doc = &errors, .begin = p, .end = end};
    enum json_form form = JSON_FORM_COMPACT;
    uint64_t objects = 0; /* a bit for each open container, the innermost lowest */
    unsigned depth = 0;
    do {
        if ((objects & 1) &&
            (next_token(&p, end, &form) != '"' || (p = read_string(&ps, p + 1, &unused)) == NULL ||
             next_token(&p, end, &form) != ':'))
            return JSON_FORM_UNKNOWN;
        p += objects & 1;
        uint8_t c = next_token(&p, end, &form);
        if (c == '{' || c == '[') {
            if (depth++ == JSON_CHECK_DEPTH)
                return JSON_FORM_UNKNOWN;
            objects = objects << 1 | (c == '{');
            p++;
            if (next_token(&p, end, &form) != (c == '{' ? '}' : ']'))
                continue;
        } else if (c == 0 || (p = read_scalar(&ps, p, &unused)) == NULL) {
            return JSON_FORM_UNKNOWN;
        }
        for (; depth > 0; depth--, objects >>= 1, p++) {
            c = next_token(&p, end, &form);
            if (c == ',') {
                p++;
                break;
            }
            if (c != (objects & 1 ? '}' : ']'))
                return JSON_FORM_UNKNOWN;
        }
    } while (depth > 0);
    if (p == end)
        return form;
    return json_skip_spaces(p, end) == end ? JSON_FORM_SPACED : JSON_FORM_UNKNOWN;
}
