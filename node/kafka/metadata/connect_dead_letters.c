#include "kafka/metadata/metadata.h"

#include "catalogue/schemas/adoption.h"
#include "kafka/access/checks.h"

bool connect_prepares_dead_letters(const struct request_row *row)
{
    return slice_starts(row->header.client_id, SLICE_LIT("connector-dlq-adminclient-"));
}

bool connect_would_lose_dead_letters(const struct broker *b, const struct request_row *row,
                                     struct slice name)
{
    if (!connect_prepares_dead_letters(row))
        return false;
    const struct topic_row *t = topic_by_name(b, name);
    if (t)
        return t->closed;
    return view_adopting(b->view, name) && !view_name_ungoverned(b->view, name) &&
           !adoption_version(b->view, name, false);
}

const char *connect_dead_letters_refusal(struct slice name, struct arena *a)
{
    return arena_printf(a,
                        "%.*s accepts no records without a contract, and dead letters have no "
                        "schema to make one from: set errors.deadletterqueue.topic.name to "
                        "TOPIC.dead.GROUP, or to a name in the Producer's \"internal\"",
                        SLICE_FMT(name));
}
