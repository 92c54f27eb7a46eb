/* What the files of json/mask.h share. */
#ifndef JSON_MASK_INTERNAL_H
#define JSON_MASK_INTERNAL_H

#include "json/mask.h"
#include "json/terms.h"

enum {
    JSON_OUTLINE_STEPS = 40 * 1000 * 1000, /* work for the outline of one schema */
    FILL_STEPS = 2 * 1000 * 1000,          /* work for one replacement */
    FILL_RECORD_STEPS = 50 * 1000,         /* work for completing a value, and ... */
    FILL_RECORD_STEPS_PER_BYTE = 8,        /* ... this much for each of its bytes */
    FILL_FRAMES_MAX = 2000,                /* subschemas that are being applied at one time */
    FILL_ATTEMPTS = 6,                     /* for one scalar, and for one alternative */
};

/* The `source` of a type. */
struct subschemas {
    struct terms terms;
    struct slice fallback; /* the JSON of its default; empty: none */
    struct slice neutral;  /* the JSON of a string in its format; empty: none */
    uint8_t types;
    bool has_unique_items;
};

/* The same annotations for one rule. */
struct rule_notes {
    struct slice fallback, neutral;
};

/* outliner.context */
struct json_mask_context {
    struct json_program *program; /* owned */
    struct rule_notes *notes;     /* for each rule */
};

/* Subschemas that all apply to one value. */
struct applied {
    uint32_t rule;
    const struct applied *next;
};

/* Writes values, and validates them against subschemas. */
struct value_trial {
    struct json_program program; /* a shallow copy, whose root is the subschema to be tried */
    const struct rule_notes *notes;
    struct json_scratch_run *scratch;
    pcre2_match_data *match;
    pcre2_match_context *match_context;
    struct bytes *out;
    int64_t steps; /* remaining; nothing is valid below 0 */
};

/* mask_scalar.c */
void trial_open(struct value_trial *t, const struct json_mask_context *context, struct bytes *out,
                int64_t steps);
void trial_close(struct value_trial *t);
bool trial_accepts(struct value_trial *t, uint32_t rule, struct slice json);
/* Keeps what was appended since `start` if all the rules accept it. */
bool trial_keep(struct value_trial *t, const struct applied *rules, size_t start);
bool trial_put(struct value_trial *t, const struct applied *rules, struct slice json);
/* Appends a constant of the rules, or else a scalar of one of the types, that they all accept.
 * Different variants give different values where the rules allow it. */
bool trial_put_scalar(struct value_trial *t, const struct applied *rules, uint8_t types,
                      uint32_t variant);

/* regex_sample.c: appends a text that the pattern probably matches. Attempts differ in their
 * alternatives and characters, and variants in their characters. Returns the work that it took. */
struct sample_options {
    uint32_t attempt, variant;
    uint64_t length; /* in code points, which repetitions try to reach */
    uint64_t seed;   /* not 0: repetitions and characters are random */
};
int64_t regex_sample(struct slice pattern, struct sample_options options, pcre2_match_data *match,
                     pcre2_match_context *context, struct bytes *out);

/* mask_fill.c: appends a value that all the rules accept, with the target's inner values. */
bool fill_value(struct value_trial *t, const struct applied *rules,
                const struct mask_target *target);

/* mask_outline.c */

#endif
