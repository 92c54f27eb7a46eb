#include "main/status_parts.h"

#include "base/codec.h"

void damage_status(const struct node *n, struct json_writer *w)
{
    struct damage_summary d = {0};
    if (n->runtime)
        runtime_damage(n->runtime, &d);
    json_name(w, "damage");
    json_begin_object(w);
    json_member_int(w, "ranges", (int64_t)d.ranges);
    json_member_int(w, "lost_ranges", (int64_t)d.lost_ranges);
    json_member_int(w, "found", (int64_t)d.found);
    json_member_int(w, "repaired", (int64_t)d.repaired);
    json_member_int(w, "skipped", (int64_t)d.skipped);
    json_member_time_if(w, "scrubbed", d.scrubbed_ms != 0, d.scrubbed_ms);
    json_end_object(w);
}
