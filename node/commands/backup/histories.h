/* The histories of partitions as a cluster reports them, and as a manifest has them. */
#ifndef BACKUP_HISTORIES_H
#define BACKUP_HISTORIES_H

#include "catalogue/history/history_chain.h"
#include "cli/tool.h"
#include "commands/backup/manifest.h"

/* Start with zeroes. */
struct histories {
    bool was_asked;
    bool has_chains;
    cJSON *items;       /* of /v1/histories */
    struct map by_name; /* "TOPIC" and "TOPIC/PARTITION" -> their items */
};

/* Leaves every history unknown if the request fails. So does `has_chains` false, as for a
 * data directory from before release 0.5.0, whose copies have no histories. */
void histories_read(struct histories *h, const struct cli *c, bool has_chains);
void histories_free(struct histories *h);
/* The partition's own changes, without a pending one. */
void histories_changes(const struct histories *h, struct slice topic, int32_t partition,
                       struct history_list *out);
/* `id` is the topic's in Base64url. With NULL, only a listed partition has a known history. */
void histories_chain(const struct histories *h, struct slice topic, const char *id,
                     int32_t partition, struct history_chain *out);

void histories_saved(const struct manifest_partition *p, struct history_chain *out);
void histories_set_saved(struct manifest *m, struct manifest_partition *p,
                         const struct history_chain *chain);
/* Appends the member "histories" of a restore's unit, with a comma after it. It appends nothing if
 * no history is known, or if they are too large for one request. */
void histories_put_member(const struct manifest_topic *t, struct bytes *out);

#endif
