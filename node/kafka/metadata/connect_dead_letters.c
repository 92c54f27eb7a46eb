#include "kafka/metadata/metadata.h"

#include "catalogue/access/view_permits.h"
#include "kafka/access/checks.h"
#include "wire/client_ids.h"

bool connect_prepares_dead_letters(const struct request_row *row)
{
    return slice_starts(row->header.client_id, SLICE_LIT(WIRE_CLIENT_CONNECT_DLQ_ADMIN));
}

bool connect_would_lose_dead_letters(const struct broker *b, const struct request_row *row,
                                     struct slice name)
{
    if (!connect_prepares_dead_letters(row) || !topic_name_valid(name))
        return false;
    const struct topic_row *t = topic_by_name(b, name);
    return t ? t->closed : view_new_topic_would_wait(b->view, name);
}

const char *connect_dead_letters_refusal(struct slice name, struct arena *a)
{
    return arena_printf(a,
                        "%.*s accepts no records without a contract, and dead letters have no "
                        "schema to make one from: set errors.deadletterqueue.topic.name to "
                        "TOPIC.dead.GROUP, or to a name in the Producer's \"internal\"",
                        SLICE_FMT(name));
}
