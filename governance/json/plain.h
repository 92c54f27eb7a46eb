/* The fast path of validation. Most values are valid, and most schemas are "plain": they only
 * constrain types, members, bounds and lengths. Such a value is accepted in one pass over its
 * bytes, without a tape. If the schema is not plain or the value is invalid, there is no verdict
 * and the full validator runs. This header is shared by the readers of all formats that use JSON
 * Schema; json/quick.c reads JSON. */
#ifndef JSON_PLAIN_H
#define JSON_PLAIN_H

#include "base/ascii.h"
#include "json/program.h"
#include "json/rules.h"

enum {
    PLAIN_LEVELS_MAX = 32,
    PLAIN_PROPERTIES_MAX = 64, /* one bit each in a word */
    PLAIN_OTHERS_MAX = 64,     /* members of one object that the schema does not name */
    PLAIN_HASHES_MAX = 256,    /* such members in all open objects */
};

struct plain_level {
    const struct rule *items;     /* the rule of the elements; NULL for an object */
    const struct rule_object *of; /* never NULL */
    const struct property *next;  /* the property expected next */
    uint64_t seen;                /* bitmap of the properties seen */
    uint64_t others_seen;         /* one bit per hash of a name not in the schema */
    uint32_t others;              /* index of this level's first hash */
    uint32_t n;                   /* the reader's count of values */
    uint32_t min, max;            /* bounds on the number of values */
};

struct plain {
    const struct rule *rules;
    struct json_scratch_run *scratch;
    struct plain_level *top; /* the innermost open level */
    uint32_t hashes_n;
    struct plain_level level[PLAIN_LEVELS_MAX + 1]; /* level[0] is the root value */
    uint32_t hash[PLAIN_HASHES_MAX];                /* of names not in the schema */
};

extern const struct rule plain_anything;
extern const struct rule_object plain_nothing; /* has no constraints */
extern const struct property plain_nobody;     /* matches no name */

/* Returns the rule of the root value, or NULL if the schema is not plain. */
const struct rule *plain_begin(struct plain *q, const struct json_program *program,
                               struct json_scratch_run *scratch);

bool plain_is_one_of(const struct rule_values *v, struct slice text);

/* Does the string satisfy the rule's constraints on strings? It must be valid UTF-8. */
bool plain_text_fits(const struct plain *q, const struct rule *r, struct slice text);

/* A number is compared as twice its integer part, plus one if it has a fraction (minus one if it
 * is negative). This preserves its order relative to integer bounds, which a rule's low and high
 * store in the same form. */
#define PLAIN_TWICE_MAX (INT64_C(1) << 61)

static inline bool plain_in_range(const struct rule *r, int64_t twice)
{
    return r->in_range && twice >= r->low && twice <= r->high;
}

/* Checks any number in JSON syntax. `integer` means that it has no fraction and no exponent. */
bool plain_number_fits(const struct rule *r, struct slice text, bool integer);

/* Looks up the rule of the next member by its unescaped name. NULL means no verdict. */
const struct rule *plain_member(struct plain *q, struct slice name);

static inline const struct rule *plain_rule(const struct plain *q, uint32_t rule)
{
    return rule == RULE_NONE ? &plain_anything : &q->rules[rule];
}

/* Returns the property expected next in the innermost object if the text at p begins with its
 * name. The caller must check what follows the name. Returns NULL for another name, or if too
 * few bytes are left to compare. */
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

/* Marks the property as seen and returns the rule of its value, or NULL if it is a duplicate. */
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

/* Opens an object or array. False means no verdict. */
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

/* Closes the innermost object or array. Returns false if a required member is missing. */
static inline bool plain_close(struct plain *q)
{
    const struct plain_level *l = q->top--;
    q->hashes_n = l->others;
    return (l->of->required & ~l->seen) == 0;
}

#endif
