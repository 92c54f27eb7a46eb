/* Compiles a program's rules into the plain rules of plain.h. Internal to the module.
 *
 * A plain rule stands for a set of rules that must all hold. For each type, the set is expanded
 * into a *conjunction*: the rules whose own keywords apply, and the applicators that what is known
 * about the value does not resolve. All work and memory are charged to one budget. What is left
 * when that is exhausted is deferred, so no schema is rejected here. */
#ifndef JSON_PLAIN_BUILD_H
#define JSON_PLAIN_BUILD_H

#include "base/map.h"
#include "json/internal.h"
#include "json/plain.h"
#include "json/text_skip.h"

enum {
    PLAIN_SET_MAX = 16,
    PLAIN_TERMS_MAX = 64,    /* of a conjunction */
    PLAIN_NESTING_MAX = 300, /* of applicators on one value, such as a chain of else */
    PLAIN_VISIT_STEPS = 2,   /* a byte of memory costs one step */
};

/* Sorted, without repetitions. */
struct plain_set {
    uint32_t n; /* above PLAIN_SET_MAX: it has overflowed */
    uint32_t rule[PLAIN_SET_MAX];
};

/* What is known about a value. */
struct known {
    uint8_t types;                /* that it may have; 0: it is an absent member */
    const struct constant *value; /* not NULL: it is this one */
    const struct map *excluded;   /* not NULL: it has a key, but none of these */
    const struct known *members;  /* of an object; a name may occur more than once */
    const struct map *markers;    /* not NULL: the object has none of these members ... */
    struct slice marker;          /* ... except perhaps this one */
    struct slice name;            /* of a member */
    const struct known *next;     /* member */
};

enum truth { TRUTH_NO, TRUTH_MAYBE, TRUTH_YES };

struct conjunction {
    struct conjunction_term {
        uint32_t rule;
        uint32_t end; /* the terms after it and before this index come from its applicators */
    } term[PLAIN_TERMS_MAX];
    uint32_t n;
    struct rule_op *open; /* the unresolved applicators */
    uint32_t open_n, open_cap;
};

struct plain_builder {
    struct json_program *program;
    int64_t steps;         /* that are left */
    int64_t dfa_visits;    /* likewise */
    struct conjunction is; /* the latest */
    struct map by_set;     /* sets of several rules -> struct plain_rule */
    struct map by_terms;   /* conjunctions without open applicators -> struct plain_object */
    struct plain_work {
        struct plain_rule *rule;
        struct plain_set set;
    } * work;
    uint32_t work_n, work_cap;
    struct rule *added; /* they will follow the program's rules */
    uint32_t added_n, added_cap;
    struct bytes key;
};

struct discriminator {
    struct slice path[PLAIN_PATH_MAX];
    uint32_t path_n;
    struct map values; /* key -> struct constant */
};

/* False: the budget is exhausted. */
static inline bool plain_charge(struct plain_builder *b, size_t steps)
{
    b->steps -= (int64_t)steps;
    return b->steps >= 0;
}

static inline const struct rule *plain_term(const struct plain_builder *b, uint32_t i)
{
    return &b->program->rules[b->is.term[i].rule];
}

/* plain_sets.c */
void *plain_alloc(struct plain_builder *b, size_t count, size_t size_bytes); /* zeroed */
void plain_set_add(struct plain_set *set, uint32_t rule); /* RULE_NONE adds nothing */
/* The result is filled in later, and defers every value until then. */
const struct plain_rule *plain_rule_of(struct plain_builder *b, const struct plain_set *set);
/* Adds a rule for the full validator, and returns its number. */
uint32_t plain_add_rule(struct plain_builder *b, struct rule rule);
/* Gives the pattern a DFA if it can have one, and returns it. */
const struct dfa *plain_dfa_of(struct plain_builder *b, const struct pattern *pattern);

/* plain_expand.c */
enum truth plain_truth(struct plain_builder *b, uint32_t rule, const struct known *k);
/* Sets b->is. False: no such value is valid, or a limit was reached. */
bool plain_expand(struct plain_builder *b, const struct plain_set *set, const struct known *k);
/* The constant's key (plain.h), which lasts until the next call. SLICE_NULL: it has none. */
struct slice plain_key_of(struct plain_builder *b, const struct constant *c);
/* Visit the rule, or those of the applicator, and all rules that they apply to the same value.
 * False: `visit` has returned false, or a limit was reached. */
typedef bool plain_visitor(struct plain_builder *b, const struct rule *r, void *context);
bool plain_visit_rule(struct plain_builder *b, uint32_t rule, plain_visitor *visit, void *context);
bool plain_visit_op(struct plain_builder *b, const struct rule_op *op, plain_visitor *visit,
                    void *context);

/* plain_choice.c */
/* Finds the member that resolves most of b->is.open, and its values. The caller frees the map. */
bool discriminator_find(struct plain_builder *b, const struct known *object,
                        struct discriminator *out);
/* The object, of which `member` is known at the discriminator's path. The result is in `space`. */
const struct known *discriminator_assume(const struct discriminator *d, const struct known *object,
                                         struct known member,
                                         struct known space[PLAIN_PATH_MAX + 1]);
/* Finds a marker (plain.h) for each branch of one of the unions in b->is.open. The keys of the map
 * are their names, and the caller frees it. */
bool markers_find(struct plain_builder *b, const struct known *object, struct map *out);
struct known known_constant(const struct plain_builder *b, const struct constant *c);

/* plain_object.c. NULL: objects are deferred. */
const struct plain_object *plain_object_of(struct plain_builder *b, const struct plain_set *set);

#endif
