/* Compares two programs: does the reader accept every value that the writer accepts? Equivalent
 * schemas can be written in many ways, so this is a small prover. Given some facts about a
 * value, it shows that a rule holds for all values with these facts. Anything that it cannot
 * prove counts as a conflict. */
#ifndef JSON_COMPARE_H
#define JSON_COMPARE_H

#include "base/map.h"
#include "json/run.h"

#include <stddef.h>

enum { READER, WRITER };

struct side {
    const struct json_program *program;
    uint64_t *classes;    /* per rule; equal for equivalent rules (classes.c) */
    struct json_doc *doc; /* the sources, parsed when a conflict is reported */
};

struct part {
    uint32_t side, rule;
};

enum { FACTS_IS_MAX = 160, FACTS_ISNT_MAX = 16, FACTS_CASES_MAX = 3 };

/* Describes a value that is valid under every rule in `is` and under none in `isnt`. Facts that
 * do not fit are dropped, which only means that less is known. */
struct facts {
    struct part isnt[FACTS_ISNT_MAX];
    const struct rule_op *done[FACTS_CASES_MAX]; /* operations already split into cases */
    struct part taken[FACTS_CASES_MAX];          /* for a union in `done`: this case's branch */
    /* Rules of the writer that apply to some of these values, and so may declare members. The
     * comparison's arena owns them. */
    const struct part *maybe;
    uint32_t maybe_n;
    struct slice present; /* a member that the value has, or SLICE_NULL */
    uint8_t is_n, isnt_n, done_n;
    uint8_t types;       /* possible types; TYPE_NUMBER: a non-integer */
    uint8_t tried_types; /* for these, a contradiction with `isnt` is already being sought */
    struct part is[FACTS_IS_MAX]; /* last, so that a copy can omit the unused ones */
};

static inline size_t facts_size_bytes(const struct facts *f)
{
    return offsetof(struct facts, is) + (f->is_n * sizeof *f->is);
}

static inline void facts_copy(struct facts *to, const struct facts *from)
{
    memcpy(to, from, facts_size_bytes(from));
}

/* A goal that must hold for the comparison to succeed. It is queued instead of being proved
 * recursively. */
struct waiting {
    const void *facts; /* the used part of a struct facts, in the comparison's arena */
    size_t size_bytes;
    struct part rule;
};

struct compare {
    struct side side[2];
    struct json_scratch_run *scratch;
    struct map known;    /* goals that were settled, or are being settled */
    struct map told;     /* goals whose conflicts were reported */
    struct map branches; /* how many branches of a oneOf have a class */
    struct map automata; /* of patterns, by their source */
    int64_t automata_visits;
    struct arena arena;
    struct bytes text;
    struct schema_problem problem;
    struct waiting *waiting;
    uint32_t waiting_n, waiting_cap;
    struct facts **spare; /* one for each nested use, to save stack space */
    uint32_t spare_n, spare_cap;
    int64_t steps;
    uint32_t depth;
    uint32_t level;                 /* nesting depth within the value */
    uint32_t assumed;               /* the outermost goal that was assumed to hold */
    bool strict;                    /* also consider names that no rule mentions */
    bool must;                      /* the current goal is required to hold */
    bool over;                      /* the work limit was exceeded */
    bool deep;                      /* the nesting limit was exceeded */
    bool untyped;                   /* in some conflict, the writer allows every type */
    struct schema_conflicts *found; /* NULL: do not collect conflicts */
    /* Members count as declared.c decides. Otherwise they count if the facts cover them, so that a
     * further fact can fail a proof. */
    bool is_exact;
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

/* classes.c: fills in side.classes, a single allocation that side[0] owns. Returns false if it
 * takes too much work. */
bool rule_classes(struct side side[2]);
uint64_t op_class(const uint64_t *classes, const struct rule_op *op);

/* facts.c */
struct facts *facts_new(struct compare *v, const struct facts *like); /* NULL: any value */
void facts_done(struct compare *v, struct facts *f);                  /* in LIFO order */
uint8_t types_of(uint8_t types); /* a rule's types; number implies integer */
void facts_add(struct compare *v, struct facts *f, struct part p);
void facts_deny(struct compare *v, struct facts *f, struct part p);
bool facts_have(const struct compare *v, const struct facts *f, struct part p);
/* Like facts_have, but a rule of the reader does not stand for one of the writer. */
bool facts_have_own(const struct compare *v, const struct facts *f, struct part p);
bool facts_have_denied(const struct compare *v, const struct facts *f, struct part p);
bool facts_require(const struct compare *v, const struct facts *f, struct slice name);
const struct property *find_property(const struct rule *r, struct slice name);
bool name_matches(struct compare *v, const struct pattern *pattern, struct slice name);
/* Computes the facts about the member `name`. Returns false if no rule covers that name. */
bool facts_member(struct compare *v, const struct facts *f, struct slice name, struct facts *out);
/* Does every object with these facts have the member, if only because another one needs it? */
bool facts_imply_member(struct compare *v, const struct facts *f, struct slice name);
/* Adds the subschemas whose condition is known, from `if` and dependentSchemas. */
void facts_apply_conditions(struct compare *v, struct facts *f);
/* Restricts the facts to the objects that have the member. */
void facts_assume_member(struct compare *v, struct facts *f, struct slice name);
/* Does the rule's unevaluatedProperties apply to a member that no subschema names or matches? */
bool limits_others(struct compare *v, struct part p);
/* Computes the facts about members whose names no rule lists. */
void facts_others(struct compare *v, const struct facts *f, struct facts *out);
void facts_item(struct compare *v, const struct facts *f, uint32_t index, struct facts *out);
/* The k-th subschema of `op` that can evaluate members, or RULE_NONE. False: there are no more.
 * For OP_IF, they are `if`, `then` and `else`. */
bool op_subschema(const struct rule_op *op, uint32_t k, uint32_t *out);
/* May the rule, or a subschema that it applies in place, evaluate the member? */
bool may_evaluate(struct compare *v, struct part p, struct slice name, uint32_t depth);
bool op_may_evaluate(struct compare *v, uint32_t side, const struct rule_op *op, struct slice name,
                     uint32_t depth);

/* compare_pattern.c */
/* Is it one of the usual ways to write a pattern that every text matches? */
bool pattern_matches_all(const struct pattern *pattern);
/* Can it be shown that `wide` matches every text that `narrow` does? */
bool pattern_includes(struct compare *v, const struct pattern *wide, const struct pattern *narrow);
/* Does the pattern match only a few texts, which r all accepts? */
bool pattern_texts_fit(struct compare *v, const struct pattern *pattern, struct part r);

/* compare_strings.c: do the patterns among the facts rule out every string? If `unmatched` is not
 * NULL, only the strings that it does not match count. */
bool strings_are_excluded(struct compare *v, const struct facts *f,
                          const struct pattern *unmatched);

/* discriminator.c: compares the members for which both the facts and a rule list the values. */
enum discrimination {
    DISCRIMINATORS_MAY_AGREE,
    DISCRIMINATORS_DIFFER,  /* but a value may lack that member */
    DISCRIMINATORS_EXCLUDE, /* no value with these facts is valid under the rule */
};
enum discrimination discriminate(struct compare *v, const struct facts *f, struct part r);

/* declared.c: unless the comparison is strict, a writer sends only the members that its schema
 * declares. Like facts_member, but returns whether a value may have the member. */
bool declared_member(struct compare *v, const struct facts *f, struct slice name,
                     struct facts *out);
/* The same for facts_others and facts_item. */
bool declared_others(struct compare *v, const struct facts *f, struct facts *out);
void declared_item(struct compare *v, const struct facts *f, uint32_t index, struct facts *out);
bool may_have(struct compare *v, const struct facts *f, struct slice name);

/* few.c: a small set of possible values, each of which can be validated directly. */
struct few {
    const struct json_program *program; /* NULL: use `words` */
    const struct rule_values *values;
    uint32_t n;
    uint8_t words; /* which of TYPE_NULL and TYPE_BOOLEAN are possible */
};
bool facts_few(const struct compare *v, const struct facts *f, struct few *out);
uint8_t few_type(const struct few *few, uint32_t i); /* of the i-th value; `program` must be set */
/* Writes the i-th value as JSON to v->text. Returns false if the facts exclude it. */
bool few_value(struct compare *v, const struct facts *f, const struct few *few, uint32_t i);
/* Validates the string, which it writes as JSON to v->text. */
bool string_is_valid(struct compare *v, struct slice s, struct part p);
/* Are the integers with these facts a short range, which r accepts? */
bool range_fits(struct compare *v, const struct facts *f, struct part r);
bool text_is_valid(struct compare *v, struct part p, struct schema_problem *problem);

/* conflict.c: records a conflict if they are being collected, and always returns false.
 * `keyword` is a keyword of r, or NULL for r itself. */
bool conflict(struct compare *v, const struct facts *f, struct part r, const char *keyword,
              const char *fmt, ...) __attribute__((cold, format(printf, 5, 6)));
/* The same for a conflict that only an addition to the writer's schema causes. */
bool conflict_of_addition(struct compare *v, const struct facts *f, struct part r,
                          const char *keyword, const char *fmt, ...)
    __attribute__((cold, format(printf, 5, 6)));
/* The rule's location, as in a conflict. */
void compare_locate(struct compare *v, struct part p, char path[256]);
/* The text that has the rule, parsed on first use. */
const struct json_doc *compare_source(struct compare *v, struct part p);

/* The keywords for scalars, members and items: compare_leaf.c, compare_object.c, compare_array.c */
bool leaf_meets(struct compare *v, const struct facts *f, struct part r);
bool object_meets(struct compare *v, const struct facts *f, struct part r);
bool array_meets(struct compare *v, const struct facts *f, struct part r);
/* compare_choice.c: an operation of r other than OP_MUST and OP_DYNAMIC. */
bool choice_meets(struct compare *v, const struct facts *f, struct part r,
                  const struct rule_op *op);
/* Single keywords of r, which must have keywords for arrays or objects respectively. */
bool contains_meets(struct compare *v, const struct facts *f, struct part r);
bool names_meet(struct compare *v, const struct facts *f, struct part r);
/* Is the member `needed` present whenever d's member is? */
bool dependent_meets(struct compare *v, const struct facts *f, const struct dependent_required *d,
                     struct slice needed);
bool has_same_op(const struct compare *v, struct part r, uint64_t class); /* see op_class */

/* compare.c: is each value with these facts valid under r? */
bool fits(struct compare *v, const struct facts *f, struct part r);
/* Like fits, for a member or item of the value. */
bool child_fits(struct compare *v, const struct facts *f, struct part r);
/* Like fits, for a goal that is not required to hold, and whose conflicts are not reported. */
bool is_provable(struct compare *v, const struct facts *f, struct part r, bool strict);
/* Can it be proved that no value has these facts? */
bool is_impossible(struct compare *v, const struct facts *f);
void compare_end(struct compare *v); /* frees what it holds */

#endif
