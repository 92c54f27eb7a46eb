/* The fast path of validation, which accepts a value in one pass over its bytes, without a tape.
 *
 * The rules of a program are compiled further into *plain rules*. Exactly one plain rule applies to
 * each value: references and allOf are merged, and a union or condition is resolved by the type of
 * the value or by one of its members. What cannot be merged is *deferred* to the full validator,
 * which then gets only that part of the payload.
 *
 * The fast path can only accept. Otherwise there is no verdict, and the full validator runs on the
 * whole payload. This header is shared by the readers of all formats that use JSON Schema;
 * json/quick.c reads JSON. */
#ifndef JSON_PLAIN_H
#define JSON_PLAIN_H

#include "base/ascii.h"
#include "cel/dfa.h"
#include "json/pattern_table.h"
#include "json/program.h"
#include "json/rules.h"

enum {
    PLAIN_DEPTH_MAX = 64,        /* of the readers' recursion; deeper values are deferred */
    PLAIN_PROPERTIES_MAX = 4096, /* of one object */
    PLAIN_WORDS_MAX = 512,       /* for the bitmaps of all open objects */
    PLAIN_HASHES_MAX = 2048,     /* members of all open objects that the schema does not name */
    PLAIN_PATH_MAX = 3,          /* names that lead to a discriminator */
    PLAIN_KEY_BYTES_MAX = 256,   /* of a discriminator's value */
    PLAIN_DIGITS_MAX = 17,       /* of a scaled number, so that twice that fits in 64 bits */
    PLAIN_PASSES_MAX = 16,       /* searches for members may read a payload so many times */
    PLAIN_NAME_PADDING = 16,
};

/* The constraints of one rule on a string. Each pointer may be NULL. */
struct plain_text {
    const struct rule_values *values;
    const struct rule_string *string;
    const struct plain_text *next;
};

/* A number is multiplied by 10^places, and compared as twice its integer part, plus one if it still
 * has a fraction (minus one if it is negative). This preserves its order relative to the bounds,
 * which are stored in the same form. */
struct plain_range {
    int64_t low, high; /* low > high: no range can express the constraints */
    int64_t step;      /* 0: none */
    uint32_t places;
    const struct rule_number *exact; /* all the constraints, if one rule has them; else NULL */
};

struct plain_rule {
    uint8_t types; /* scalar types that are valid if they satisfy `text` or `range` */
    uint8_t free;  /* those of them that have no constraints */
    uint32_t full; /* the equivalent rule of the full validator; RULE_NONE: there is none */
    const struct plain_object *object; /* NULL: objects are deferred */
    const struct plain_rule *items;    /* NULL: arrays are deferred */
    uint32_t min_items, max_items;
    /* Further valid values, by their keys (plain_case), which need no escapes. May be NULL. */
    const struct name_index *literals;
    const struct rule_string *only_string;  /* not NULL: `text` has nothing else */
    const struct pattern_table *only_table; /* of its pattern */
    struct plain_text text;
    struct plain_range range;
};

struct plain_property {
    /* It stands in its compact JSON, such as ,"name": or for the first one {"name": and is followed
     * by PLAIN_NAME_PADDING bytes. */
    struct slice name;
    const struct plain_rule *is;
    uint32_t json_bytes; /* with the quotes and the colon; UINT32_MAX: JSON would escape the name */
    uint16_t number;
    uint16_t required; /* 1 or 0 */
};

struct plain_pattern {
    const struct dfa *dfa;
    const struct plain_rule *is; /* of a member that matches only this pattern */
};

/* A key is the JSON text of an integer, a boolean or null, or a quote and an unescaped string. */
struct plain_case {
    struct slice key;
    const struct plain_object *object;
};

/* Selects the rules of an object by the value of a member, its *discriminator*. Each result may be
 * NULL, which defers the object.
 *
 * With an empty path, the keys are instead the names of *markers*: members that only one branch of
 * a union has. A case applies to an object with just that marker, `absent` to one without any, and
 * `other` to one with several. */
struct plain_choice {
    struct slice path[PLAIN_PATH_MAX];
    uint32_t path_n;
    struct name_index cases;
    const struct plain_object *other;  /* for another key */
    const struct plain_object *absent; /* NULL if path_n > 1 */
};

struct plain_excerpt_member {
    struct slice name;
    bool needs_value; /* otherwise only its presence matters */
};

/* Conditions that could not be merged, but depend on only a few members. The full validator applies
 * the rule to an object that has just those. */
struct plain_excerpt {
    uint32_t rule;
    uint32_t members_n;
    struct name_index members;
};

struct plain_object {
    const struct plain_choice *choice;       /* if set, nothing else is */
    const struct plain_excerpt *excerpt;     /* may be NULL */
    const struct plain_property *properties; /* followed by one that matches no name */
    uint32_t words_n;                        /* of a bitmap of the properties; at least 1 */
    uint32_t required_n;
    uint32_t required_end; /* no property from this index on is required */
    uint32_t min, max;
    struct name_index index;
    const struct plain_rule *other; /* of members that no property or pattern matches */
    const struct plain_rule *names; /* may be NULL; then there are no properties */
    const struct plain_pattern *patterns;
    uint32_t patterns_n;
};

/* The state of one payload. */
struct plain {
    const struct json_program *program;
    struct json_scratch_run *scratch;
    uint32_t depth, words_n, hashes_n;
    int64_t search_bytes;          /* that searches for members may still read */
    int64_t spent, matched, nodes; /* of all deferred parts; see struct json_scratch_run */
    bool has_failed;               /* one of them was not accepted */
    uint64_t word[PLAIN_WORDS_MAX];
    uint32_t hash[PLAIN_HASHES_MAX];
};

/* The state of one open object. */
struct plain_members {
    const struct plain_property *next; /* members mostly come in the schema's order */
    uint64_t *seen;                    /* bitmap of the properties */
    uint32_t n, required_n;
    uint32_t first_hash;
};

extern const struct plain_rule plain_anything;
extern const struct plain_rule plain_undecided; /* never gives a verdict */

/* Returns the rule of the root value, or NULL if the program has none. */
const struct plain_rule *plain_begin(struct plain *q, const struct json_program *program,
                                     struct json_scratch_run *scratch, size_t payload_bytes);

/* The string must be valid UTF-8. False means no verdict, here and below. */
bool plain_text_fits(const struct plain *q, const struct plain_rule *r, struct slice text);

/* Checks any number in JSON syntax. `integer` means that it has no fraction and no exponent. */
bool plain_number_fits(const struct plain_rule *r, struct slice text, bool integer);

/* The rule of a member that is not one of the properties, or NULL. */
const struct plain_rule *plain_other_member(struct plain *q, const struct plain_object *o,
                                            struct slice name, uint32_t hash);
/* Are the hashes from `first` on all different? Equal ones may belong to a duplicate name. */
bool plain_hashes_differ(const struct plain *q, uint32_t first);

/* Runs the full validator on the scratch's tape. All parts of a payload share one budget. */
bool plain_run_tape(struct plain *q, uint32_t rule);

/* The root is left to the reader's caller, which validates it anyway if there is no verdict. */
static inline bool plain_may_defer(const struct plain *q, const struct plain_rule *r)
{
    return q->depth > 0 && r->full != RULE_NONE && !q->has_failed;
}

/* plain_text_fits, without a call for a length or for a pattern that has a table. It may read
 * beyond the text, up to `end`. */
static inline __attribute__((always_inline)) bool plain_string_fits(const struct plain *q,
                                                                    const struct plain_rule *r,
                                                                    struct slice text,
                                                                    const uint8_t *end)
{
    const struct rule_string *s = r->only_string;
    if (s != NULL && string_size_fits(s, text.n) &&
        (s->pattern == NULL || pattern_table_accepts_fixed(r->only_table, text, end) ||
         pattern_table_accepts(r->only_table, text)))
        return s->format == NULL || s->format(text);
    return plain_text_fits(q, r, text);
}

static inline bool plain_in_range(const struct plain_range *r, int64_t twice)
{
    if (twice < r->low || twice > r->high)
        return false;
    return r->step == 0 || (r->step == 2 ? twice % 2 : twice % r->step) == 0;
}

static inline const struct plain_object *plain_case_of(const struct plain_choice *c,
                                                       struct slice key)
{
    const struct plain_case *found = name_index_find(&c->cases, key, json_name_hash(key));
    return found != NULL ? found->object : c->other;
}

/* Takes a member's name in the search for a marker, which is kept in *found. False: it is a second
 * marker. */
static inline bool plain_note_marker(const struct plain_choice *c, struct slice name,
                                     const struct plain_case **found)
{
    const struct plain_case *marker = name_index_find(&c->cases, name, json_name_hash(name));
    if (marker != NULL && *found != NULL)
        return false;
    *found = marker != NULL ? marker : *found;
    return true;
}

static inline bool plain_has_literal(const struct plain_rule *r, struct slice key)
{
    return r->literals != NULL && name_index_find(r->literals, key, json_name_hash(key)) != NULL;
}

/* Do the bytes from p to end begin with the n bytes of a property's name? */
static inline bool plain_starts_with(const uint8_t *p, const uint8_t *end, const uint8_t *name,
                                     size_t n)
{
#if defined(__SSE2__)
    if (__builtin_expect(end - p >= PLAIN_NAME_PADDING, 1)) {
        __m128i same = _mm_cmpeq_epi8(_mm_loadu_si128((const __m128i *)(const void *)p),
                                      _mm_loadu_si128((const __m128i *)(const void *)name));
        unsigned same_n = (unsigned)__builtin_ctz(~(unsigned)_mm_movemask_epi8(same));
        if (__builtin_expect(same_n >= n, 1))
            return true;
        if (same_n < PLAIN_NAME_PADDING)
            return false;
    }
#endif
    return (size_t)(end - p) >= n && memcmp(p, name, n) == 0;
}

static inline bool plain_open(struct plain *q, const struct plain_object *o,
                              struct plain_members *m)
{
    if (o->words_n > PLAIN_WORDS_MAX - q->words_n)
        return false;
    *m = (struct plain_members){
        .next = o->properties, .seen = &q->word[q->words_n], .first_hash = q->hashes_n};
    m->seen[0] = 0;
    if (o->words_n > 1)
        memset(m->seen, 0, o->words_n * sizeof *m->seen);
    q->words_n += o->words_n;
    q->depth++;
    return true;
}

/* Marks the property as seen and returns the rule of its value, or NULL if it is a duplicate. */
static inline const struct plain_rule *plain_property(struct plain_members *m,
                                                      const struct plain_property *is)
{
    uint64_t *word = &m->seen[is->number / 64], bit = UINT64_C(1) << is->number % 64;
    if ((*word & bit) != 0)
        return NULL;
    *word |= bit;
    m->required_n += is->required;
    m->next = is + 1;
    return is->is;
}

/* The rule of the next member, by its unescaped name, or NULL. */
static inline const struct plain_rule *plain_member(struct plain *q, const struct plain_object *o,
                                                    struct plain_members *m, struct slice name)
{
    uint32_t hash = json_name_hash(name);
    const struct plain_property *is = name_index_find(&o->index, name, hash);
    return is != NULL ? plain_property(m, is) : plain_other_member(q, o, name, hash);
}

/* m->n must be the number of members. */
static inline bool plain_close(struct plain *q, const struct plain_object *o,
                               const struct plain_members *m)
{
    if (q->hashes_n - m->first_hash > 1 && !plain_hashes_differ(q, m->first_hash))
        return false;
    q->hashes_n = m->first_hash;
    q->words_n -= o->words_n;
    q->depth--;
    return m->required_n == o->required_n && m->n >= o->min && m->n <= o->max;
}

#endif
