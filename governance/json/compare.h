/* Comparing two programs: is every value that the writer takes one that the reader takes? Two
 * schemas that accept the same may be written in many ways, so this is a small prover: it knows
 * some facts of a value, and shows that a rule holds for all values with these facts. What it
 * cannot show counts as a conflict. */
#ifndef JSON_COMPARE_H
#define JSON_COMPARE_H

#include "base/map.h"
#include "json/run.h"

enum { READER, WRITER };

struct side {
    const struct json_program *program;
    uint64_t *classes;    /* of each rule: equal where rules say the same (classes.c) */
    struct json_doc *doc; /* the sources, parsed when a conflict is told */
};

struct part {
    uint32_t side, rule;
};

enum { FACTS_IS_MAX = 40, FACTS_ISNT_MAX = 16, FACTS_CASES_MAX = 3 };

/* A value that is valid under each of `is` and under none of `isnt`. What has no room is left out:
 * less is known then. */
struct facts {
    struct part is[FACTS_IS_MAX], isnt[FACTS_ISNT_MAX];
    const struct rule_op *done[FACTS_CASES_MAX]; /* whose branches were told apart */
    uint8_t is_n, isnt_n, done_n;
    uint8_t types; /* that it may have; TYPE_NUMBER: one that is not whole */
};

/* A goal that must hold for the whole to hold: it waits for its turn instead of nesting. */
struct waiting {
    struct facts facts;
    struct part rule;
};

struct compare {
    struct side side[2];
    struct json_scratch_run *scratch;
    struct map known; /* goals that were settled, or are being settled */
    struct map told;  /* goals whose conflicts were told */
    struct bytes text;
    struct schema_problem problem;
    struct waiting *waiting;
    uint32_t waiting_n, waiting_cap;
    struct facts **spare; /* one for each nested use: stacks are small */
    uint32_t spare_n, spare_cap;
    int64_t steps;
    uint32_t depth;
    uint32_t level;                 /* how far into the value; */
    uint32_t assumed;               /* the outermost goal that was taken for granted */
    bool strict;                    /* names that nobody has spoken of count too */
    bool must;                      /* the goal at hand is one that must hold */
    bool over;                      /* too much work */
    bool deep;                      /* something nests too deep to be looked at */
    struct schema_conflicts *found; /* NULL: only whether it holds */
};

static inline const struct rule *rule_at(const struct compare *v, struct part p)
{
    return &v->side[p.side].program->rules[p.rule];
}

static inline uint64_t class_of(const struct compare *v, struct part p)
{
    return v->side[p.side].classes[p.rule];
}

static inline bool compare_charge(struct compare *v, int64_t steps)
{
    v->steps -= steps;
    v->over |= v->steps < 0;
    return !v->over;
}

/* classes.c: fills in side.classes, which are one piece of memory that side[0] owns. False: it
 * takes too much work. */
bool rule_classes(struct side side[2]);
uint64_t op_class(const uint64_t *classes, const struct rule_op *op);

/* facts.c */
struct facts *facts_new(struct compare *v, const struct facts *like); /* NULL: anything */
void facts_done(struct compare *v, struct facts *f);                  /* the latest first */
uint8_t types_of(uint8_t types); /* a rule's, with whole numbers apart from the others */
void facts_add(struct compare *v, struct facts *f, struct part p);
void facts_deny(struct compare *v, struct facts *f, struct part p);
bool facts_have(const struct compare *v, const struct facts *f, struct part p);
bool facts_require(const struct compare *v, const struct facts *f, struct slice name);
const struct property *find_property(const struct rule *r, struct slice name);
bool name_matches(struct compare *v, const struct pattern *pattern, struct slice name);
/* Of the member `name`; false: nobody has spoken of that name. */
bool facts_member(struct compare *v, const struct facts *f, struct slice name, struct facts *out);
/* May a value have the member at all, or somebody write it who was not told of it? */
bool may_have(struct compare *v, const struct facts *f, struct slice name);
/* Of members with names that no rule has. */
void facts_others(struct compare *v, const struct facts *f, struct facts *out);
void facts_item(struct compare *v, const struct facts *f, uint32_t index, struct facts *out);
/* May a rule, here or in its subschemas in place, look at the member? */
bool may_evaluate(struct compare *v, struct part p, struct slice name, uint32_t depth);
bool op_may_evaluate(struct compare *v, uint32_t side, const struct rule_op *op, struct slice name,
                     uint32_t depth);

/* few.c: does the value have one of a few values? Then each can be judged. */
struct few {
    const struct json_program *program; /* NULL: the words below */
    const struct rule_values *values;
    uint32_t n;
    uint8_t words; /* types null and boolean */
};
bool facts_few(const struct compare *v, const struct facts *f, struct few *out);
/* The i-th as JSON in v->text; false: the facts exclude it. */
bool few_value(struct compare *v, const struct facts *f, const struct few *few, uint32_t i);
bool text_is_valid(struct compare *v, struct part p, struct schema_problem *problem);

/* conflict.c: tells of one, unless nobody listens; always false. `keyword` is r's; NULL: r itself.
 */
bool conflict(struct compare *v, const struct facts *f, struct part r, const char *keyword,
              const char *fmt, ...) __attribute__((cold, format(printf, 5, 6)));

/* keywords that look at one value, members and items: compare_leaf.c, compare_object.c,
 * compare_array.c */
bool leaf_meets(struct compare *v, const struct facts *f, struct part r);
bool object_meets(struct compare *v, const struct facts *f, struct part r);
bool array_meets(struct compare *v, const struct facts *f, struct part r);

/* compare.c: is each value with these facts valid under r? */
bool fits(struct compare *v, const struct facts *f, struct part r);
/* The same for a part of the value. */
bool child_fits(struct compare *v, const struct facts *f, struct part r);
/* Can there be no value with these facts? */
bool is_impossible(struct compare *v, const struct facts *f);

#endif
