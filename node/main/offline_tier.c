#include "main/offline_tier.h"

#include "main/conf_parts.h"

#include <stdio.h>

enum { NAMED_MAX = 20 };

int offline_tier_configure(const struct cli *c, struct config *config, struct err *err)
{
    static const char *const keys[] = {"tier-store",
                                       "tier-endpoint",
                                       "tier-region",
                                       "tier-credentials-file",
                                       "tier-credentials-command",
                                       "tier-addressing",
                                       "tier-encryption"};
    int rc = 0;
    for (size_t i = 0; i < sizeof keys / sizeof *keys && rc == 0; i++)
        if (cli_value(c, keys[i]) != NULL)
            rc = conf_set(config, slice_str(keys[i]), slice_str(cli_value(c, keys[i])), err);
    return rc != 0 ? rc : conf_check_tier(config, err);
}

int offline_tier_search(struct tier_search *s, const struct config *config, const struct view *view,
                        struct recovery *plan, struct err *err)
{
    struct tierstore_config store = conf_tier_store(config, 1);
    return *config->tier_store != '\0' ? tier_search_run(s, &store, view, plan, err) : 0;
}

static bool describe(const struct offline_tier *t, const struct view_topic *topic,
                     int32_t partition, struct bytes *sentence)
{
    struct recover_partition x = recover_partition(t->plan, topic, partition);
    const struct recover_replica *log = x.tier.version > 0 ? x.log : NULL;
    int64_t first = t->has_store ? x.tier.end : x.tier.start;
    if (log == NULL || first >= log->start)
        return false;
    bytes_printf(sentence, "%.*s/%d, offsets %lld-%lld: %s", SLICE_FMT(topic->name), partition,
                 (long long)first, (long long)log->start - 1,
                 t->has_store ? "the tier has no manifest that lists them"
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
