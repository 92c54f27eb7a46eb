/* The values of the fields that a contract omits: those that Policies supply, and below them those
 * of the field table.
 *
 * A topic's first contract takes the defaults of the Policies, and stores them in its field
 * `policy_defaults`. Later versions of the contract take that list instead. The same file therefore
 * always gives the same contract, however the Policies change. */
#ifndef POLICY_DEFAULTS_H
#define POLICY_DEFAULTS_H

#include "policy/contract.h"

enum { DEFAULT_REPLICAS = 3 };

struct defaults_source {
    const struct policy *const *policies;
    size_t policies_n;
    /* The topic's contract in force, or NULL. If the function is NULL, no topic has one. */
    const struct contract *(*stored)(const void *arg, struct slice topic);
    const void *arg;
    /* Did the topic exist before the cluster had today's defaults? May be NULL: none did. */
    bool (*precedes_upgrade)(const void *arg, struct slice topic);
    bool (*exists)(const void *arg,
                   struct slice topic); /* may be NULL: only those with `stored` do */
    int32_t nodes_n;                    /* that can take replicas; 0: enough */
    /* The further nodes that count for this topic. May be NULL. */
    int32_t (*awaited_nodes)(const void *arg, struct slice topic);
    /* Does the cluster itself add replicas to the stored contract? May be NULL. */
    bool (*adds_replicas)(const void *arg, struct slice topic);
};

/* Like document_parse, but completes a Topic with the defaults of its Policies. */
struct document *document_parse_with_defaults(const struct json_doc *doc, uint32_t node,
                                              const struct defaults_source *source,
                                              struct document_errors *errors);

/* The replicas of a contract for which neither it nor a Policy has a number. They grow with the
 * cluster, but do not shrink with it. Where the cluster adds them, an apply does not. `stored` is
 * the contract in force, or NULL. */
int32_t defaults_replicas(const struct defaults_source *source, struct slice topic,
                          const struct contract *stored);

/* The default in the field table, such as "FULL" for "value.compatibility". NULL: it has none. */
const char *defaults_standard(const char *path);

/* Makes document_write state `policy_defaults` even if it is empty, so that the contract gets no
 * further defaults where it is applied as a new one, except for its numbers of replicas. */
void defaults_pin(struct contract *c);

/* The JSON value that Policies give the first contract of `topic` for a field such as
 * "retention.time". Empty: none. A NULL path selects any field. */
struct slice defaults_find(const struct policy *const *policies, size_t n, struct slice topic,
                           const char *path);
/* The same for a count, a duration, a size or a choice. */
int64_t defaults_number(const struct policy *const *policies, size_t n, struct slice topic,
                        const char *path, int64_t otherwise);

#endif
