/* Finds the subschemas that describe a place in a value, for cursors and masks. Each is either
 * certain to apply, or belongs to an alternative or a condition. Internal to the module. */
#ifndef JSON_TERMS_H
#define JSON_TERMS_H

#include "json/cursor.h"
#include "json/internal.h"

/* What subschemas allow. TYPE_NUMBER always comes with TYPE_INTEGER. */
struct summary {
    uint8_t types;
    uint8_t text; /* enum json_text_form */
    bool known;
    const struct rule_values *symbols; /* if not NULL, every allowed string is among them */
};

/* Sets of subschemas, as rule * 2 + 1 if it is certain, and otherwise rule * 2. */
struct terms {
    uint32_t *item;
    size_t n, cap;
};

struct term_finder {
    const struct json_program *program;
    struct arena temporary; /* owns the terms */
    bool standard;
    struct json_doc *documents;
    struct summary *summaries; /* for each rule */
    uint32_t *visited, visit;  /* for each term: the last expansion that reached it */
    int64_t steps;             /* remaining; the caller decides what happens below 0 */
};

/* Borrows the program. `standard` is that of json_shape_new. */
void term_finder_init(struct term_finder *b, const struct json_program *program, bool standard);
void term_finder_free(struct term_finder *b);

void terms_add(struct term_finder *b, struct terms *t, uint32_t rule, bool certain);
const struct rule *terms_rule(const struct term_finder *b, uint32_t term);
struct summary terms_summarize(struct term_finder *b, const struct terms *t);
struct terms terms_expand(struct term_finder *b, const struct terms *from, uint8_t type);
struct terms terms_of_items(struct term_finder *b, const struct terms *arrays);
/* There must be at least one term. */
struct slice terms_key(struct term_finder *b, struct terms *t, enum json_text_form form);

uint32_t terms_annotation(struct term_finder *b, const struct json_doc *doc, uint32_t node,
                          const char *name);
enum json_text_form terms_form_at(struct term_finder *b, const struct json_doc *doc, uint32_t node);
struct slice terms_default_at(struct term_finder *b, const struct json_doc *doc, uint32_t node);

#endif
