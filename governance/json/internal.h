/* The inside of the room: the program's structures, shared by its files and by nobody else. */
#ifndef JSON_INTERNAL_H
#define JSON_INTERNAL_H

#define PCRE2_CODE_UNIT_WIDTH 8

#include "base/arena.h"
#include "base/json.h"
#include "base/json_text.h"
#include "base/uri.h"
#include "cel/dfa.h"
#include "json/gaps.h"
#include "json/limits.h"
#include "json/mistakes.h"
#include "json/pattern_table.h"
#include "json/program.h"
#include "json/rules.h"

#include <pcre2.h>

/* What was violated; each has its keyword and its message in problem.c. */
enum kind {
    KIND_FALSE,
    KIND_TYPE,
    KIND_ENUM,
    KIND_CONST,
    KIND_MINIMUM,
    KIND_MAXIMUM,
    KIND_EXCLUSIVE_MINIMUM,
    KIND_EXCLUSIVE_MAXIMUM,
    KIND_MULTIPLE_OF,
    KIND_MIN_LENGTH,
    KIND_MAX_LENGTH,
    KIND_PATTERN,
    KIND_FORMAT,
    KIND_REQUIRED,
    KIND_REQUIRED_ANY, /* one of several */
    KIND_ADDITIONAL_PROPERTIES,
    KIND_UNEVALUATED_PROPERTIES,
    KIND_MIN_PROPERTIES,
    KIND_MAX_PROPERTIES,
    KIND_DEPENDENT_REQUIRED,
    KIND_ADDITIONAL_ITEMS,
    KIND_UNEVALUATED_ITEMS,
    KIND_MIN_ITEMS,
    KIND_MAX_ITEMS,
    KIND_UNIQUE_ITEMS,
    KIND_CONTAINS,
    KIND_MAX_CONTAINS,
    KIND_NOT,
    KIND_ANY_OF,
    KIND_ONE_OF,
    KIND_ONE_OF_MANY,
    KIND_LIMIT, /* the work is over a limit: no verdict but refusal is safe */
    KIND_COUNT,
};

struct pattern {
    struct slice source;
    pcre2_code *code;
    const struct pattern_table *table; /* NULL if it has none */
    const struct dfa *dfa;             /* likewise; only the fast path (plain.h) has use for one */
    bool has_tried_dfa;
    bool is_anchored; /* a match can start only at the beginning of a text */
};

/* A place that $dynamicRef and $recursiveRef look for among the resources being evaluated. */
struct dynamic_anchor {
    uint32_t resource;
    uint32_t anchor;
    uint32_t rule;
};

/* A text that the program was made of, for who asks where a rule stands. */
struct source {
    struct slice name; /* how references call it; empty for the schema itself */
    struct slice text;
};

struct json_program {
    struct arena arena; /* owns everything but the patterns' code and constants */
    struct rule *rules;
    uint32_t rules_n;
    uint32_t added_rules_n; /* follow the others, and serve only plain_of */
    uint32_t root;
    bool dynamic; /* has $dynamicRef or $recursiveRef, so evaluation knows its resources */
    struct dynamic_anchor *anchors;
    uint32_t anchors_n;
    struct pattern **patterns;
    uint32_t patterns_n;
    struct json_doc constants; /* an array of all enum and const values; its text is in the arena */
    uint64_t *constant_hashes; /* of constants.node */
    struct json_warning *warnings;
    uint32_t warnings_n, warnings_omitted;
    struct json_gap gaps[JSON_GAP_KINDS];
    struct json_mistakes mistakes;
    const struct plain_rule **plain_of; /* of each rule, or NULL; may itself be NULL (plain.h) */
    bool is_newer;                      /* json_program_is_newer */
    struct json_compile_options options;
    struct source *sources;
    uint32_t sources_n;
    _Atomic(struct json_titles *) titles; /* owned; record_types.c makes it on first use */
};

/* regex.c: ECMA-262 patterns as PCRE2 understands them. */
pcre2_code *regex_compile(struct slice source, struct err *err);
/* Also accepts the habits of Python and Java that ECMA-262 rejects and that have one meaning. */
pcre2_code *regex_compile_published(struct slice source, struct err *err);
extern const struct automaton_library regex_library;
bool regex_is_ecma(struct slice source);
enum regex_result { REGEX_NO, REGEX_YES, REGEX_LIMIT };
/* One match of at most `limit` of PCRE2's steps. */
enum regex_result regex_match(const pcre2_code *code, struct slice subject, uint32_t limit,
                              pcre2_match_data *data, pcre2_match_context *context);
/* The same answer without backtracking, in a time that grows with the subject's length alone.
 * REGEX_LIMIT: it needs more than so many states at once, or has a back reference or a look around.
 */
enum { REGEX_STATES_MAX = 160 };
enum regex_result regex_linear(struct slice source, struct slice subject, size_t states,
                               pcre2_match_data *data, pcre2_match_context *context);
/* A search that counts its work at all positions. It reduces *steps, and stops if that is negative.
 */
enum regex_result regex_metered(struct slice source, struct slice subject, int64_t *steps,
                                pcre2_match_data *data, pcre2_match_context *context);

/* format.c: NULL for a format that is not known, which is an annotation then. */
format_check format_find(struct slice name, const char **known_name);
/* Names that mean something to somebody: the drafts', then OpenAPI's; NULL after the last. */
const char *format_name(size_t i);

/* malformed.c: what a text is that JSON's reader has refused, as a fragment of a sentence; it may
 * use text. NULL: nothing that is known by its beginning. */
const char *malformed_as(struct slice s, char text[160]);

/* hash.c: hashes of values: equal values have equal hashes. */
uint64_t hash_string(struct slice text);
/* Of every node of doc, children before parents, into hashes[doc->n]. text is scratch. */
void hash_nodes(const struct json_doc *doc, uint64_t *hashes, struct bytes *text);
uint64_t hash_scalar(const struct json_doc *doc, uint32_t i, struct bytes *text);

/* leaf.c */
bool values_have_text(const struct rule_values *values, struct slice text);
/* KIND_MIN_LENGTH, KIND_MAX_LENGTH, or KIND_COUNT: neither is broken. */
enum kind string_length_kind(const struct rule_string *r, struct slice text);

/* pattern_match.c: does the first and cheapest try find the pattern? */
bool pattern_found_soon(struct json_scratch_run *s, const struct pattern *pattern,
                        struct slice subject);

/* quick.c: true: the payload is valid. False says nothing. */
bool quick_is_valid_json(const struct json_program *program, struct slice payload,
                         struct json_scratch_run *scratch);

/* plain_build.c: prepares the fast path. It moves p->rules. */
void program_build_plain(struct json_program *p);

/* optimise.c: removes rules that only point at another one. */
void program_optimise(struct json_program *p);

/* number.c: a number as JSON writes it; integer: without fraction and exponent. */
bool number_in_bounds(const struct rule_number *r, struct slice text, bool integer,
                      enum kind *broken);
bool number_is_multiple(const struct decimal *value, const struct rule_number *r);

/* The unescaped text of string node i, in text when it has escapes. */
static inline struct slice node_string(const struct json_doc *doc, uint32_t i, struct bytes *text)
{
    struct slice raw = json_raw(doc, i);
    if (!doc->node[i].escaped)
        return raw;
    bytes_clear(text);
    bytes_reserve(text, raw.n + 1);
    return slice_of(text->p, json_unescape(raw, text->p));
}

static inline uint8_t node_type_bit(const struct json_node *node)
{
    static const uint8_t bits[] = {TYPE_NULL,   TYPE_BOOLEAN, TYPE_BOOLEAN, TYPE_NUMBER,
                                   TYPE_STRING, TYPE_ARRAY,   TYPE_OBJECT};
    return bits[node->type];
}

#endif
