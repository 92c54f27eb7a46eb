#include "api/links/link_gaps.h"

#include "base/json_write.h"

#include <inttypes.h>
#include <stdio.h>

void link_put_gaps(struct json_writer *w, const struct topic_link *l)
{
    struct topic_gaps all = link_topic_gaps(l);
    char detail[256];
    json_name(w, "gaps");
    if (all.n == 0) {
        json_put_null(w);
        return;
    }
    const struct partition_link *latest = &l->partition[all.partition];
    (void)snprintf(detail, sizeof detail,
                   "the source deleted %" PRId64 " offset%s before the link copied them; the "
                   "latest gap is %" PRId64 " to %" PRId64 " in partition %d",
                   all.offsets_n, all.offsets_n == 1 ? "" : "s", latest->gaps.from,
                   latest->first_offset - 1, all.partition);
    json_begin_object(w);
    json_member_int(w, "count", all.n);
    json_member_int(w, "offsets", all.offsets_n);
    json_member_int(w, "partition", all.partition);
    json_member_int(w, "first_offset", latest->gaps.from);
    json_member_int(w, "last_offset", latest->first_offset - 1);
    json_member_time(w, "at", latest->gaps.at_ms);
    json_member_cstr(w, "detail", detail);
    json_end_object(w);
}
