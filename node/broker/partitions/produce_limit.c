/* The log line for a batch that a full table rejects. */
#include "broker/partitions/produce.h"

#include "base/log.h"

void produce_log_share(const struct produce_part *part, struct share *refusing, const char *why)
{
    const struct holder *largest = share_largest(refusing);
    log_limit("broker", share_name(refusing), why, LOG_S("topic", part->partition->topic->name),
              LOG_I("partition", part->partition->index), LOG_S("client", part->append->client_id),
              LOG_S("largest_holder", largest ? largest->name : SLICE_LIT("")),
              LOG_S("largest_team", largest ? largest->team : SLICE_LIT("")));
}
