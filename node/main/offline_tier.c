#include "main/offline_tier.h"

#include "main/conf_tier.h"
#include "tier/format.h"

#include <stdio.h>

enum { NAMED_MAX = 20 };

/* Without this, a wrong store would fail each partition in turn, after a wait and with no cause. */
static int find_marker(const struct config *config, const struct view *view, struct err *err)
{
    struct tierstore_config settings = conf_tier_store(config, 1);
    struct tierstore *store;
    char name[TIER_NAME_MAX];
    int rc = tierstore_new(&store, &settings, err);
    if (rc != 0)
        return rc;
    tier_store_marker_name(view->cluster_id, view->tier_store_id, name);
    struct tier_op *op = tier_op_new(TIER_OP_GET, name);
    tierstore_execute(store, op);
    if (op->status == TIER_MISSING)
        rc = err_set(err, ERR_NOT_FOUND, "%s is not this cluster's tier store: it has no %s",
                     config->tier_store, name);
    else if (op->status != TIER_OK)
        rc = err_set(err, ERR_UNAVAILABLE, "the tier cannot be read: %s", op->message);
    tier_op_free(op);
    tierstore_free(store);
    return rc;
}

int offline_tier_configure(const struct cli *c, const struct view *view, struct config *config,
                           struct err *err)
{
    static const char *const keys[] = {"tier-store", "tier-endpoint", "tier-region",
                                       "tier-credentials-file"};
    int rc = 0;
    for (size_t i = 0; i < sizeof keys / sizeof *keys && rc == 0; i++)
        if (cli_value(c, keys[i]) != NULL)
            rc = conf_set(config, slice_str(keys[i]), slice_str(cli_value(c, keys[i])), err);
    if (rc == 0)
        rc = conf_check_tier(config, err);
    if (rc == 0 && *config->tier_store != '\0' && view->tier_store_id != 0)
        rc = find_marker(config, view, err);
    return rc;
}

static bool describe(const struct offline_tier *t, const struct view_topic *topic,
                     int32_t partition, struct bytes *sentence)
{
    struct partition_tier row = view_tier(topic, partition);
    const struct recover_replica *log =
        row.version > 0 ? recover_partition(t->plan, topic, partition).log : NULL;
    int64_t first = t->has_store ? row.end : row.start;
    if (log == NULL || first >= log->start)
        return false;
    bytes_printf(sentence, "%.*s/%d, offsets %lld-%lld: %s", SLICE_FMT(topic->name), partition,
                 (long long)first, (long long)log->start - 1,
                 t->has_store ? "they were tiered after this directory's catalogue was written"
                              : "they are only in the tier, and --tier-store was not given");
    return true;
}

bool offline_tier_unreadable(const void *arg, const char *topic, int32_t partition,
                             struct bytes *sentence)
{
    const struct offline_tier *t = arg;
    const struct view_topic *found = view_topic_by_name(t->view, slice_str(topic));
    return found != NULL && partition < found->partitions_n &&
           describe(t, found, partition, sentence);
}

bool offline_tier_is_partial(const struct offline_tier *t, const char *topic, bool tells)
{
    struct bytes sentence = {0};
    size_t n = 0;
    for (size_t i = 0; i < t->view->topics_n; i++) {
        const struct view_topic *each = view_topic_at(t->view, i);
        if (topic != NULL && !slice_eq_str(each->name, topic))
            continue;
        for (int32_t k = 0; k < each->partitions_n; k++) {
            bytes_clear(&sentence);
            if (describe(t, each, k, &sentence) && n++ < NAMED_MAX && tells)
                (void)fprintf(stderr, "writ: not read: %s\n", bytes_cstr(&sentence));
        }
    }
    if (tells && n > NAMED_MAX)
        (void)fprintf(stderr, "writ: likewise for %zu more partitions\n", n - NAMED_MAX);
    bytes_free(&sentence);
    return n > 0;
}
