/* The compiler's own state. It lives during one json_program_compile. */
#ifndef JSON_COMPILE_H
#define JSON_COMPILE_H

#include "base/json_index.h"
#include "base/map.h"
#include "json/internal.h"

struct document {
    struct slice name; /* how references call it; empty for the schema itself */
    struct json_doc doc;
    struct json_index index; /* for the pointers of references (discover.c) */
    uint32_t *rule_of;       /* per node: its rule, or RULE_NONE */
    uint32_t *resource_of;   /* per node that is a known subschema: its resource, or RULE_NONE */
};

/* A schema with a URI of its own: a document's root or a subschema with $id. */
struct resource {
    uint32_t index; /* in compiler.resources */
    uint32_t document;
    uint32_t node;
    struct slice uri; /* without fragment */
    enum json_dialect dialect;
    bool guessed;      /* no $schema said the dialect */
    bool validation;   /* the vocabulary of assertions is in force */
    bool formats;      /* "format" asserts */
    bool is_ambiguous; /* a different subschema has the same URI */
};

struct anchor {
    uint32_t resource;
    uint32_t node;
    uint32_t name; /* number of the name, for dynamic ones */
    bool dynamic;
    bool is_ambiguous; /* a different subschema has the same anchor */
};

/* A subschema that waits to be compiled. */
struct work {
    uint32_t document;
    uint32_t node;
    uint32_t rule;
};

struct compiler {
    struct json_program *program;
    const struct json_compile_options *options;
    bool published;     /* accept what usual validators accept beyond the specification */
    bool skips_faults;  /* discovery continues after a fault, which is not reported */
    struct arena arena; /* of the compilation */
    struct document *documents;
    uint32_t documents_n, documents_cap;
    struct resource **resources; /* in the arena, so that they do not move */
    uint32_t resources_n, resources_cap;
    struct map by_uri;        /* URI or name -> index of a resource + 1 */
    struct map by_text;       /* with `published`: an $id as it is written -> the same */
    struct map by_anchor;     /* resource, name -> struct anchor */
    struct map dynamic_names; /* name -> number + 1 */
    struct map dynamic_at;    /* document, node -> its dynamic struct anchor */
    struct anchor **dynamic;  /* all dynamic anchors */
    uint32_t dynamic_n, dynamic_cap;
    struct work *work;
    uint32_t work_n, work_cap;
    uint32_t rules_cap;
    struct rule_op *ops; /* of the rule at hand */
    uint32_t ops_n, ops_cap;
    struct bytes constants;
    uint32_t constants_n;
    struct rule_values **values; /* all, to be finished when the constants are parsed */
    uint32_t values_n, values_cap;
    struct map patterns; /* source -> struct pattern */
    uint32_t patterns_cap;
    size_t patterns_bytes; /* compiled: what they take grows with it */
    size_t steps;          /* compile_charge */
    struct bytes text;     /* scratch */
    struct schema_problem *problem;
    struct err *err;
    int rc;
};

/* The schema object at hand. */
struct place {
    uint32_t document;
    uint32_t node;
    const struct json_doc *doc;
    const struct resource *resource;
};

/* compiler.c */

/* Grows a compiler array so that it holds one more. */
void *compile_grow(void *list, uint32_t n, uint32_t *cap, size_t size);

/* Remembers the fault and returns false. */
bool compile_fail(struct compiler *c, enum err_code code, uint32_t document, uint32_t node,
                  const char *rule, const char *fmt, ...) __attribute__((format(printf, 6, 7)));

/* Counts work that can grow faster than the text. False: a bounded compilation has done too much.
 */
bool compile_charge(struct compiler *c, size_t steps);
/* Resolves a reference against its base, and charges for that. */
bool compile_uri(struct compiler *c, struct slice base, struct slice reference, struct slice *out);

bool rule_for(struct compiler *c, uint32_t document, uint32_t node, uint32_t *rule);
bool pattern_for(struct compiler *c, const struct place *at, uint32_t node, struct slice source,
                 const struct pattern **out);
/* The value of a keyword, JSON_NONE when it is missing or unknown to the dialect. */
uint32_t keyword(const struct place *at, const char *name, enum json_dialect from,
                 enum json_dialect to);

/* discover.c: finds resources and anchors below a node; resource is that of its parent, RULE_NONE
 * for a document's root. */
bool discover(struct compiler *c, uint32_t document, uint32_t node, uint32_t resource);
/* The place that a reference from resource means. */
bool resolve_reference(struct compiler *c, const struct place *at, uint32_t value,
                       uint32_t *document, uint32_t *node, struct anchor **anchor);
/* The same for the text of a reference. A fault is reported at the node `value`. */
bool resolve_text(struct compiler *c, const struct place *at, uint32_t value, struct slice text,
                  uint32_t *document, uint32_t *node, struct anchor **anchor);
/* Frees the tables of resources and anchors. */
void discover_free(struct compiler *c);
/* The dynamic anchor of a subschema, or NULL. */
struct anchor *dynamic_anchor_at(const struct compiler *c, uint32_t document, uint32_t node);
enum json_dialect dialect_of(struct slice schema_uri);

/* metaschema.c: the text that a draft's own metaschema or vocabulary has under this URI (without
 * fragment), as far as its verdicts go; false: it is no such URI. */
bool metaschema_text(struct slice uri, struct arena *a, struct slice *text);

/* The keywords of all drafts, one after another, some twice; NULL after the last. */
const char *keyword_name(size_t i);
/* Whether any draft knows it. *newer is set when it is one that checks something, but not in d. */
bool keyword_known(struct slice name, enum json_dialect d, enum json_dialect *newer);

/* lint.c: adds the program's warnings about one schema, whose rule is r. */
void lint_schema(struct compiler *c, const struct place *at, const struct rule *r);
/* Is it a name of OpenAPI or of common usage, which is no misspelling of a keyword? */
bool lint_is_customary(struct slice name);

/* mistakes.c: adds an unknown member, whose name is so many edits from the keyword, if it is a
 * mistake. */
void mistakes_check_member(struct compiler *c, const struct place *at, uint32_t value,
                           const char *keyword, unsigned edits);
/* `open_types` are those of which the complete program accepts every value. */
void mistakes_check_root(struct compiler *c, unsigned open_types);

/* defaults.c: fills in the defaults of the properties, in a program whose rules are complete. */
void property_defaults_find(struct compiler *c);

/* gaps.c: fills in the gaps of a program whose rules are complete. */
void gaps_find(struct compiler *c);

/* keywords.c and applicators.c: fill in the rule; false when the schema is wrong. */
bool compile_assertions(struct compiler *c, const struct place *at, struct rule *r);
bool compile_object(struct compiler *c, const struct place *at, struct rule *r);
bool compile_array(struct compiler *c, const struct place *at, struct rule *r);
bool compile_ops(struct compiler *c, const struct place *at, struct rule *r);
/* A whole number that is not negative, cut to what 64 bits hold. */
bool read_count(struct compiler *c, const struct place *at, uint32_t node, const char *name,
                uint64_t *out);

#endif
