#include "commands/restore/steps.h"

#include "commands/backup/parts.h"

static bool range_at(const struct answer *damage, bool in_tier, size_t i, struct lost_range *out)
{
    const cJSON *node, *range;
    cJSON_ArrayForEach(node, cJSON_GetObjectItemCaseSensitive(damage->json, "nodes"))
    {
        cJSON_ArrayForEach(range, cJSON_GetObjectItemCaseSensitive(node, "ranges"))
        {
            bool is_tiered = cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(range, "tier"));
            bool is_lost = is_tiered || strcmp(answer_text(range, "state"), "lost") == 0;
            if (is_tiered != in_tier || !is_lost || i-- > 0)
                continue;
            *out = (struct lost_range){
                answer_text(range, "topic"), (int32_t)parts_number(range, "partition"),
                parts_number(range, "first_offset"), parts_number(range, "last_offset") + 1};
            return true;
        }
    }
    return false;
}

bool lost_tier_at(const struct answer *damage, size_t i, struct lost_range *out)
{
    return range_at(damage, true, i, out);
}

bool lost_local_at(const struct answer *damage, size_t i, struct lost_range *out)
{
    return range_at(damage, false, i, out);
}

void lost_tier_tell_remedy(const char *topic, const char *backup)
{
    (void)fprintf(
        stderr,
        "Put the files that writ scrub --status names back into the store. If there is no "
        "copy of them, replace %s from the backup. Stop its producers and consumers, and run "
        "these commands, each only if the one before has succeeded:\n"
        "  writ backup %s\n"
        "  writ backup %s --verify\n"
        "  writ delete topic %s --now --accept loses-records\n"
        "  writ restore %s --beside --topic %s\n",
        topic, backup, backup, topic, backup, topic);
}
