/* A cluster of one topic, as far as its defaults are concerned. In the texts, ' stands for ". */
#ifndef DEFAULTS_HELP_H
#define DEFAULTS_HELP_H

#include "policy/contract.h"

#define POLICY(name, prefix, defaults)                                                             \
    "{'kind':'Policy','name':'" name "','prefix':'" prefix "','defaults':" defaults "}"
#define TOPIC(more)      "{'kind':'Topic','name':'shop.a','team':'t'" more "}"
#define BYTES            ",'value':{'format':'bytes'}"
#define JSON_VALUE(more) ",'value':{'format':'json','schema':{}" more "}"

enum { POLICIES = 4 };
struct cluster {
    struct document *document[POLICIES], *stored;
    const struct policy *policy[POLICIES];
    size_t n;
    int32_t nodes_n;
    bool is_changed; /* by the last apply */
    struct document_errors errors;
};

/* The result is valid until the next call. */
const char *quoted(const char *text);
void set_policy(struct cluster *c, size_t i, const char *text);
/* The topic has this stored text, and no record of its stated fields. */
const struct contract *set_stored(struct cluster *c, const char *text);
/* Returns the contract as the catalogue then has it, or NULL if the text is rejected. */
const struct contract *apply(struct cluster *c, const char *text);
/* The result is valid until the next call. */
const char *exported(const struct cluster *c);
/* Neither the file, nor the complete contract, nor its export changes the contract. */
void assert_stable(struct cluster *c, const char *file);
void release(struct cluster *c);

#endif
