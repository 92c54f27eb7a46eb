#include "api/links/links.h"

#include <inttypes.h>

struct body_link_gaps link_describe_gaps(const struct topic_link *l, struct arena *a)
{
    struct topic_gaps all = link_topic_gaps(l);
    if (all.n == 0)
        return (struct body_link_gaps){0};
    const struct partition_link *latest = &l->partition[all.partition];
    const char *detail =
        arena_printf(a,
                     "the source deleted %" PRId64 " offset%s before the link copied them; the "
                     "latest gap is %" PRId64 " to %" PRId64 " in partition %d",
                     all.offsets_n, all.offsets_n == 1 ? "" : "s", latest->gaps.from,
                     latest->first_offset - 1, all.partition);
    return (struct body_link_gaps){.is_present = true,
                                   .count = all.n,
                                   .offsets = all.offsets_n,
                                   .partition = all.partition,
                                   .first_offset = latest->gaps.from,
                                   .last_offset = latest->first_offset - 1,
                                   .at = body_time_if(a, true, latest->gaps.at_ms),
                                   .detail = detail};
}
