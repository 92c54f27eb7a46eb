/* The evaluation of one payload: frames instead of recursion. A frame is one rule applied to one
 * value; it works through its phases and opens child frames on the way. Shared by run.c and
 * the files below it. */
#ifndef JSON_RUN_H
#define JSON_RUN_H

#include "json/internal.h"

#define MARKS_NONE UINT32_MAX

enum outcome { FAIL, PASS, OPENED };

enum phase {
    PHASE_OBJECT,
    PHASE_MEMBERS,
    PHASE_ARRAY,
    PHASE_ITEMS,
    PHASE_CONTAINS,
    PHASE_OPS,
    PHASE_UNEVALUATED,
    PHASE_DONE,
};

struct frame {
    uint32_t rule;
    uint32_t node;
    uint8_t phase;
    bool waiting; /* for the child frame above */
    bool failed;
    bool explain;    /* record problems and go on after the first */
    bool in_place;   /* judges its parent's value, so its marks are the parent's too */
    bool matched;    /* the member at hand: properties or patternProperties knew it */
    uint32_t cursor; /* node of the member's name or the element at hand */
    uint32_t index;  /* its number */
    uint32_t sub;    /* step within a member or an op */
    uint32_t count;  /* required seen, items contained, branches matched */
    uint32_t op;
    uint32_t marks;      /* start of the bits of evaluated children in words, or MARKS_NONE */
    uint32_t fault_mark; /* problems before the op at hand */
    uint32_t best_end;   /* end of the best branch's problems; 0: none yet */
    uint32_t common;     /* of explained anyOf and oneOf: index in unions */
};

enum { UNION_LIST_MAX = 8 };

/* What the branches of an anyOf or oneOf have in common that failed so far. */
struct union_faults {
    uint32_t n;       /* branches */
    uint8_t types;    /* that they ask for ... */
    bool all_types;   /* ... when each has failed at the value's type */
    bool all_missing; /* each fails only because members are missing */
    uint32_t tags_n, needs_n;
    struct union_tag {
        uint32_t node; /* a value below, which no branch has among its constants */
        bool single;   /* a branch knows only one */
    } tag[UNION_LIST_MAX];
    struct slice need[UNION_LIST_MAX];    /* members that all miss */
    struct slice missing[UNION_LIST_MAX]; /* the first that each misses */
};

/* A problem before it is text. */
struct fault {
    uint32_t node;
    uint32_t other; /* a second node */
    uint8_t kind;
    uint64_t number;
    struct slice detail; /* borrowed from the program */
};

struct kept_automaton {
    bool is_built;
    struct bytes source;
    struct automaton *automaton; /* owned; NULL: the pattern has none */
    int64_t charge;              /* negative: the visits that building it costs */
};

struct json_scratch_run {
    struct json_doc doc;
    struct frame *frames;
    uint32_t frames_n, frames_cap;
    uint64_t *words;
    uint32_t words_n, words_cap;
    struct fault *faults; /* JSON_PROBLEMS_MAX */
    uint32_t faults_n;
    uint64_t *hashes; /* of all nodes, made when first needed */
    uint32_t hashes_cap;
    uint32_t *table; /* for uniqueItems */
    uint32_t table_cap;
    struct union_faults *unions; /* those that are open */
    uint32_t unions_n, unions_cap;
    struct slice alternatives[64]; /* names for KIND_REQUIRED_ANY; borrowed from the program */
    uint32_t alternatives_n;
    int64_t spent;   /* steps that the last verdict took */
    int64_t matched; /* further work of its patterns, in the units of run.visits */
    struct bytes text;
    struct bytes excerpt; /* quick_parts.c */
    pcre2_match_data *match;
    pcre2_match_context *context;
    struct kept_automaton automata[JSON_AUTOMATA_KEPT];
    size_t automata_built;
};

struct run {
    const struct json_program *program;
    const struct rule *rules;
    struct json_scratch_run *s;
    const struct json_doc *doc;
    const struct json_node *nodes;
    int64_t steps;                 /* that are left */
    bool limit;                    /* they ran out, or a pattern did */
    int64_t visits, metered_steps; /* what is left for automata, and for regex_metered */
    const struct pattern *counted; /* the last whose automaton was charged */
    bool hashed;
    bool child_ok; /* the result of the frame that was closed last */
};

static inline void run_charge(struct run *v, int64_t steps)
{
    v->steps -= steps;
    if (v->steps < 0)
        v->limit = true;
}

/* Words of bits that a value's children need. */
static inline uint32_t marks_size(const struct run *v, uint32_t node)
{
    return v->nodes[node].count / 64 + 1;
}

/* frame.c */
void run_push(struct run *v, uint32_t rule, uint32_t node, bool explain, bool in_place);
enum outcome run_enter(struct run *v, uint32_t rule, uint32_t node, bool explain);
/* Resumes the child that f waits for, or starts it. After OPENED f is no longer valid. */
enum outcome run_child(struct run *v, struct frame *f, uint32_t rule, uint32_t node, bool explain,
                       bool in_place);

/* scratch.c */
void scratch_new_match(struct json_scratch_run *s);
/* One giant payload must not hold its memory in every thread's scratch for ever. */
void scratch_trim(struct json_scratch_run *s);

/* run.c: the verdict of one rule on the scratch's tape. Sets s->spent and s->matched. */
bool run_tape_accepts(const struct json_program *program, uint32_t rule,
                      struct json_scratch_run *s);

/* leaf.c */
bool leaf_check(struct run *v, const struct rule *r, uint32_t node, bool explain);
bool leaf_unique(struct run *v, uint32_t array, uint32_t *first, uint32_t *second);

/* pattern_match.c */
bool leaf_pattern(struct run *v, const struct pattern *pattern, struct slice subject);

/* object.c, array.c */
enum outcome phase_object(struct run *v, struct frame *f);
enum outcome phase_members(struct run *v, struct frame *f);
enum outcome phase_array(struct run *v, struct frame *f);
enum outcome phase_items(struct run *v, struct frame *f);
enum outcome phase_contains(struct run *v, struct frame *f);

/* ops.c */
enum outcome phase_ops(struct run *v, struct frame *f);

/* union.c: the problems of an anyOf or oneOf that is explained. */
void union_open(struct run *v, struct frame *f);
void union_branch(struct run *v, struct frame *f); /* a branch has failed */
void union_close(struct run *v, struct frame *f, bool one_of);

/* problem.c */
void fault_add(struct run *v, struct fault fault);
void fault_text(struct run *v, const struct fault *fault, struct schema_problem *out);
void fault_sort(struct run *v);

static inline void set_mark(struct run *v, const struct frame *f, uint32_t index)
{
    if (f->marks != MARKS_NONE)
        v->s->words[f->marks + index / 64] |= UINT64_C(1) << index % 64;
}

static inline bool has_mark(const struct run *v, const struct frame *f, uint32_t index)
{
    return v->s->words[f->marks + index / 64] >> index % 64 & 1;
}

/* A problem of f's own value. Returns whether the phase must stop. */
static inline bool broken(struct run *v, struct frame *f, struct fault fault)
{
    f->failed = true;
    if (!f->explain)
        return true;
    fault.node = f->node;
    fault_add(v, fault);
    return false;
}

#endif
