/* `cluster_sim --damage`: stored bytes change on any replica of any topic at any time, beside all
 * other faults and with the clients of any mode. One replica always keeps an intact copy of each
 * offset (of a compacted topic: of all of them), so nothing may be lost. Checked: no changed byte
 * is ever sent, no offset is skipped, and when the faults have ended every replica is intact again.
 */
#ifndef HARNESS_DAMAGE_H
#define HARNESS_DAMAGE_H

#include "harness/cluster_impl.h"
#include "harness/cluster_plant.h"

enum damage_plant {
    PLANT_DAMAGE_FIRST = 300,
    PLANT_CHECKED_ONCE = PLANT_DAMAGE_FIRST,
    PLANT_CHECK_IGNORED,
    PLANT_DAMAGE_TRUNCATED,
    PLANT_DAMAGE_EMPTIED,
    PLANT_NO_SCRUB,
    PLANT_FOLLOWERS_GIVE_NO_COPY,
    PLANT_DAMAGE_END,
};

/* Rows of cluster_plants. */
/* clang-format off */
#define DAMAGE_PLANTS \
    {PLANT_CHECKED_ONCE, "safety 16", "a check never expires"}, \
    {PLANT_CHECK_IGNORED, "safety 16", "a range that fails its check is served"}, \
    {PLANT_DAMAGE_TRUNCATED, "safety 17", "a follower truncates its log at the damage"}, \
    {PLANT_DAMAGE_EMPTIED, "safety 17", "a repair leaves empty batches"}, \
    {PLANT_NO_SCRUB, "safety 17", "what nobody reads is never checked"}, \
    {PLANT_FOLLOWERS_GIVE_NO_COPY, "safety 17", "only a leader provides a copy"}
/* clang-format on */

void damage_open(struct cluster *c);
void damage_free(struct cluster *c);
/* All others may be called in every mode. */
void damage_configure(const struct cluster *c, struct broker_config *config,
                      struct store_config *store);
void damage_tick(struct cluster *c, int64_t step_us);
/* While it is hidden, the node's disk returns the bytes that were there: the checks of other
 * invariants read the log, and must neither fail nor find the damage for the broker. */
void damage_hide(struct cluster *c, struct sim_node *n, bool hidden);
/* May a read of this replica by a check fail now? The check is then made later. */
bool damage_is_in(const struct cluster *c, const struct sim_node *n, struct plog *log);
bool damage_is_on(const struct cluster *c, const struct sim_node *n); /* any of its logs */
void damage_check_sent(struct cluster *c, struct sim_node *n, const struct plog_range *range,
                       struct slice bytes);
bool damage_is_healed(struct cluster *c, char *why, size_t size);

/* plog_read without a planted bug. */
int damage_true_read(struct store *s, struct plog *p, int64_t offset, struct plog_range *out);

#endif
