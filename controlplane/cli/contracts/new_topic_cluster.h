/* What `writ new topic` asks of the cluster. What it cannot learn stays unknown, and is no error.
 */
#ifndef CLI_NEW_TOPIC_CLUSTER_H
#define CLI_NEW_TOPIC_CLUSTER_H

#include "cli/internal.h"
#include "draft/draft.h"

struct document_list {
    struct document **item;
    size_t n, cap;
    bool is_known;
};

/* Zero-initialize it. */
struct cluster_survey {
    bool is_reachable, has_access_control, is_development;
    struct document_list policies, teams, producers;
    struct arena arena;
};

/* Fills *out, which borrows from *s. Returns 0, or an exit code if the options are not usable. */
int cluster_survey_take(struct cluster_survey *s, const struct cli *c, struct draft_cluster *out);
/* Adds what the cluster says about a composed contract. */
void cluster_survey_review(struct cluster_survey *s, const struct cli *c, struct draft *d);
void cluster_survey_free(struct cluster_survey *s);

#endif
