/* The generator of JSON values. It solves a list of demands on one value, such as "valid under
 * this rule" and "invalid under that one", by backtracking. Every candidate is checked by the
 * validator, so the solver can miss a value but cannot return a wrong one. */
#ifndef JSON_SOLVER_H
#define JSON_SOLVER_H

#include "base/generation.h"
#include "json/compare.h"

enum {
    SOLVER_NESTING_MAX = 300, /* of choices and values; each takes less than 1 KB of stack */
    SOLVER_LEVELS_MAX = 60,   /* nesting of a value */
    SOLVER_NAMES_MAX = 24,    /* invented at a time, for members that no rule lists */
    SOLVER_BYTES_PER_STEP = 16,
};

#define EVERY_ITEM UINT32_MAX

enum demand_kind {
    DEMAND_NOTHING,   /* ends every list */
    DEMAND_VALID,     /* under `part` */
    DEMAND_INVALID,   /* under `part` */
    DEMAND_KEYWORD,   /* `part` rejects the value by the keyword of the conflict */
    DEMAND_TYPES,     /* `number` has the allowed types */
    DEMAND_ABSENT,    /* the member `name` */
    DEMAND_PRESENT,   /* the member `name` */
    DEMAND_TAG,       /* the member `name` is present, unless another demand forbids it */
    DEMAND_MEMBER,    /* the member `name` is present, and invalid under `part` */
    DEMAND_ITEM,      /* the item `number` is present, and invalid under `part` */
    DEMAND_MATCHES,   /* every item is valid under `part` */
    DEMAND_AT_LEAST,  /* `number` members or items */
    DEMAND_AT_MOST,   /* `number` members or items */
    DEMAND_DUPLICATE, /* the first two items are equal */
    DEMAND_DECIDED,   /* a case has been chosen for `subject`, an operation or a demand */
};

/* An immutable list, newest first, in the solver's arena. */
struct demand {
    const struct demand *next;
    enum demand_kind kind;
    struct part part;
    uint32_t number;
    struct slice name;
    const void *subject;
    bool is_for_conflict; /* the value must be invalid because of the conflict */
    bool is_implied;      /* by an older demand, so it needs no check of its own */
    /* Of the whole list: */
    uint8_t types; /* that remain possible; TYPE_NUMBER: a non-integer */
    uint64_t hash;
};

/* How a rule relates to the location of the conflict. */
enum relevance { RELEVANCE_NONE, RELEVANCE_LEADS, RELEVANCE_TARGET };

struct solver {
    struct json_program program[2]; /* shallow copies, whose root is the rule being tried */
    const uint64_t *classes[2];     /* NULL: unknown */
    uint8_t *relevance[2];          /* for each rule; NULL: there is no conflict */
    const struct schema_conflict *conflict;
    bool allows_undeclared; /* members that the writer's schema does not declare */
    bool wanted_undeclared; /* the search has rejected such a member */
    struct generation *g;
    struct json_scratch_run *scratch;
    struct arena arena;
    struct map solved; /* a list's hash to its smallest value, or to a mark */
    uint64_t cycles;   /* times that a list was rejected because it was being solved */
    uint32_t nesting, level;
    struct bytes *out;
};

static inline const struct rule *solver_rule(const struct solver *s, struct part p)
{
    return &s->program[p.side].rules[p.rule];
}

/* generate.c. The programs and `g` must outlive the solver. */
void solver_open(struct solver *s, const struct json_program *reader,
                 const struct json_program *writer, struct generation *g);
void solver_close(struct solver *s);

/* demands.c. The functions that take a list return a longer one. */
const struct demand *demands_empty(void);
const struct demand *demands_add(struct solver *s, const struct demand *list, struct demand d);
/* These two do nothing for RULE_NONE. */
const struct demand *demands_valid(struct solver *s, const struct demand *list, struct part p);
const struct demand *demands_invalid(struct solver *s, const struct demand *list, struct part p,
                                     bool is_for_conflict);
const struct demand *demands_types(struct solver *s, const struct demand *list, unsigned types);
const struct demand *demands_decided(struct solver *s, const struct demand *list,
                                     const void *subject);
bool demands_have_decided(struct solver *s, const struct demand *list, const void *subject);
/* The demands on the value of a member. They allow no type if there must be no such member. */
const struct demand *demands_of_member(struct solver *s, const struct demand *list,
                                       struct slice name);
const struct demand *demands_of_item(struct solver *s, const struct demand *list, uint32_t index);
/* These check the value that was appended since `start`. */
bool solver_accepts(struct solver *s, struct part p, size_t start);
/* The first unmet demand, with DEMAND_INVALID before others. NULL: all are met. */
const struct demand *demands_unmet(struct solver *s, const struct demand *list, size_t start);
/* Appends the JSON if it meets the demands. */
bool solver_try(struct solver *s, const struct demand *list, struct slice json);
bool solver_matches(struct solver *s, const struct pattern *pattern, struct slice text);
/* Does the conflict's message name this member or value? */
bool solver_mentions(const struct solver *s, struct slice word);
bool keywords_agree(const char *a, const char *b);

/* All of the following append a value and return true, or append nothing. */

/* solve_scalar.c and solve_string.c */
enum { SOLVER_HINTS_MAX = 48 };
/* The rules whose keywords suggest candidates, beginning with valid_n that the value must meet. */
struct hints {
    const struct rule *rule[SOLVER_HINTS_MAX];
    uint8_t side[SOLVER_HINTS_MAX];
    uint32_t n, valid_n;
};
/* The smallest enum or const that the value must be in, or NULL. */
const struct demand *demands_constants(const struct solver *s, const struct demand *list);
bool solve_constant(struct solver *s, const struct demand *list, struct part constants);
bool solve_scalar(struct solver *s, const struct demand *list, enum type_bit type);
bool solve_string(struct solver *s, const struct demand *list, const struct hints *hints);
/* Appends a text that the pattern probably matches. Later attempts are random. */
void solver_sample(struct solver *s, const struct pattern *pattern, uint32_t attempt,
                   uint64_t length, struct bytes *out);

/* solve_container.c: the caller checks the result. */
bool build_object(struct solver *s, const struct demand *list);
bool build_array(struct solver *s, const struct demand *list);
/* Names for members that no rule lists. `negated` may be NULL. They are in the solver's arena. */
size_t invent_names(struct solver *s, const struct demand *list, const struct demand *negated,
                    struct slice out[SOLVER_NAMES_MAX]);

/* solve_invalid.c: tries each way in which a value can meet the DEMAND_INVALID `negated`. */
bool solve_invalid(struct solver *s, const struct demand *list, const struct demand *negated);

/* solve.c */
bool solve_value(struct solver *s, const struct demand *list); /* for a root, member or item */
bool solve_rest(struct solver *s, const struct demand *list);  /* after a choice for this value */
bool is_solvable(struct solver *s, const struct demand *list); /* solve_value without output */

#endif
