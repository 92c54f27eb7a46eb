/* Most values are valid, and most schemas say plain things: types, members, bounds, lengths. Such a
 * value is found valid in one pass over its bytes, without a tape. Whatever is not plain, or wrong,
 * is no verdict: then the whole way is gone. Here is what the readers of all formats share that
 * judge by JSON Schemas; json/quick.c reads JSON. */
#ifndef JSON_PLAIN_H
#define JSON_PLAIN_H

#include "base/ascii.h"
#include "json/program.h"
#include "json/rules.h"

enum {
    PLAIN_LEVELS_MAX = 32,
    PLAIN_PROPERTIES_MAX = 64, /* bits of a word */
    PLAIN_OTHERS_MAX = 64,     /* members of one object that the schema does not name */
    PLAIN_HASHES_MAX = 256,    /* of those of all open objects */
};

struct plain_level {
    const struct rule *items;     /* the rule of elements; NULL: of an object */
    const struct rule_object *of; /* never NULL */
    const struct property *next;  /* that probably comes next */
    uint64_t seen;                /* properties, by their bits */
    uint64_t others_seen;         /* a bit for the hash of each name that the schema lacks */
    uint32_t others;              /* where these hashes begin */
    uint32_t n;                   /* the reader's count of values */
    uint32_t min, max;            /* of values */
};

struct plain {
    const struct rule *rules;
    struct json_scratch_run *scratch;
    struct plain_level *top; /* the innermost that is open */
    uint32_t hashes_n;
    struct plain_level level[PLAIN_LEVELS_MAX + 1]; /* the first stands for the value itself */
    uint32_t hash[PLAIN_HASHES_MAX];                /* of names that the schema does not have */
};

extern const struct rule plain_anything;
extern const struct rule_object plain_nothing; /* is said */
extern const struct property plain_nobody;     /* has this name */

/* Returns the rule of the whole value; NULL: the schema is not plain. */
const struct rule *plain_begin(struct plain *q, const struct json_program *program,
                               struct json_scratch_run *scratch);

bool plain_is_one_of(const struct rule_values *v, struct slice text);

/* Does a text under a rule with such bounds keep them? It is UTF-8. */
bool plain_text_fits(const struct plain *q, const struct rule *r, struct slice text);

/* Numbers are compared as twice their whole part, and one more (below 0: less) for a fraction. That
 * keeps their order to bounds that are integers, which are written so in a rule's low and high. */
#define PLAIN_TWICE_MAX (INT64_C(1) << 61)

static inline bool plain_in_range(const struct rule *r, int64_t twice)
{
    return r->in_range && twice >= r->low && twice <= r->high;
}

/* Any number, as JSON writes it; integer: without fraction and exponent. */
bool plain_number_fits(const struct rule *r, struct slice text, bool integer);

/* The rule of the next member, looked for by its unescaped name; NULL: no verdict. */
const struct rule *plain_member(struct plain *q, struct slice name);

static inline const struct rule *plain_rule(const struct plain *q, uint32_t rule)
{
    return rule == RULE_NONE ? &plain_anything : &q->rules[rule];
}

/* The property of the top that probably comes next, when the text at p begins with its name; what
 * follows the name is for the reader. NULL: another name, or the end is too near to tell. */
static inline const struct property *plain_expected(const struct plain *q, const uint8_t *p,
                                                    const uint8_t *end)
{
    const struct property *is = q->top->next;
    uint64_t head, a, b;
    if ((size_t)(end - p) < is->room)
        return NULL;
    size_t n = is->name.n;
    memcpy(&head, p, 8);
    if ((head & is->mask) != is->head)
        return NULL;
    if (n > 8) {
        memcpy(&a, p + n - 8, 8);
        memcpy(&b, is->name.p + n - 8, 8);
        if (a != b || (n > 16 && memcmp(p + 8, is->name.p + 8, n - 16) != 0))
            return NULL;
    }
    return is;
}

/* The rule of the next member, which is this property; NULL: it stands there twice. */
static inline const struct rule *plain_property(struct plain *q, const struct property *is)
{
    struct plain_level *l = q->top;
    uint64_t bit = UINT64_C(1) << is->bit;
    if ((l->seen & bit) != 0)
        return NULL;
    l->seen |= bit;
    l->next = is + 1;
    return is->is;
}

/* False: no verdict. */
static inline bool plain_open(struct plain *q, const struct rule *r, bool object)
{
    const struct rule_object *o = object && r->object ? r->object : &plain_nothing;
    const struct rule_array *a = r->array;
    if ((r->free & (object ? TYPE_OBJECT : TYPE_ARRAY)) == 0 ||
        q->top == &q->level[PLAIN_LEVELS_MAX])
        return false;
    *++q->top = (struct plain_level){
        .items = object ? NULL : plain_rule(q, a ? a->items : RULE_NONE),
        .of = o,
        .next = o->properties ? o->properties : &plain_nobody,
        .others = q->hashes_n,
        .min = object ? o->min
               : a    ? a->min
                      : 0,
        .max = object ? o->max
               : a    ? a->max
                      : UINT32_MAX,
    };
    return true;
}

/* The end of the innermost object or array. False: a member misses. */
static inline bool plain_close(struct plain *q)
{
    const struct plain_level *l = q->top--;
    q->hashes_n = l->others;
    return (l->of->required & ~l->seen) == 0;
}

#endif
