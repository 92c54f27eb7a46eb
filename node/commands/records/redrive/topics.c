/* The source and the destination of a redrive. */
#include "commands/records/redrive/state.h"

#include "base/mem.h"
#include "commands/records/redrive/edit.h"
#include "policy/delivery/dead_letters.h"
#include "policy/delivery/quarantine.h"

int redrive_find_names(struct redrive *r)
{
    char spelled[LADDER_NAME_SIZE], dead[LADDER_NAME_SIZE];
    struct ladder_name l = {.topic = slice_str(r->name)};
    struct bytes name = {0};
    r->topic = l.topic;
    if (r->group != NULL) {
        l.group = ladder_group_spell(slice_str(r->group), spelled);
        r->topic = ladder_name_of(&l, 1, r->rung);
        if (l.group.n == 0 || r->topic.p == NULL)
            return cli_usage(r->c, "--group must name a group that has retry topics");
        bytes_add_slice(&name, ladder_name_of(&l, LADDER_DEAD, dead));
    } else {
        bytes_printf(&name, "%.*s" QUARANTINE_SUFFIX, SLICE_FMT(r->topic));
    }
    r->source = mem_strndup(bytes_cstr(&name), name.n);
    bytes_free(&name);
    return 0;
}

/* A queue's dead-letter topic may have the fallback name. */
static void find_dead_letters(struct redrive *r)
{
    char room[LADDER_NAME_SIZE];
    struct ladder_name l;
    if (r->group == NULL || !ladder_name_parse(slice_str(r->source), &l))
        return;
    struct slice name = dead_letters_fallback_name(&l, room);
    if (name.p == NULL || kafka_topic(&r->k, name) == NULL ||
        kafka_topic(&r->k, slice_str(r->source)) != NULL)
        return;
    mem_free(r->source);
    r->source = mem_strndup(room, name.n);
}

int redrive_find_topics(struct redrive *r, int32_t *partitions_n, struct err *err)
{
    find_dead_letters(r);
    const struct wire_metadata_response_topic *t = kafka_topic(&r->k, slice_str(r->source));
    if (t == NULL && r->group != NULL)
        return err_set(err, ERR_NOT_FOUND,
                       "there is no topic %s: the group has no dead letters, or you lack read on "
                       "the group or on the topic (writ access request %s)",
                       r->source, r->name);
    if (t == NULL)
        return err_set(err, ERR_NOT_FOUND,
                       "%.*s has no quarantine: no record was ever quarantined. For the dead "
                       "letters of a group, use --group GROUP",
                       SLICE_FMT(r->topic));
    *partitions_n = t->partitions_n;
    int rc = 0;
    t = kafka_topic(&r->k, r->topic);
    r->layout.partitions_n = t != NULL ? t->partitions_n : 0;
    r->superseded.layout = r->layout;
    r->to_queue = r->group != NULL && kafka_topic(&r->k, r->topic) == NULL;
    if (r->group != NULL) {
        int64_t since_ms = 0;
        do
            rc = redrive_find_route(r->c, r->name, r->group, r->topic, &r->route,
                                    &r->group_is_missing, err);
        while (kafka_again(&r->k, rc, &since_ms));
    }
    r->to_queue |= r->route == REDRIVE_TO_QUEUE;
    return rc;
}

void redrive_free(struct redrive *r)
{
    redrive_enter_partition(r, -1);
    redrive_edit_free(r->edit);
    superseded_free(&r->superseded);
    superseded_free(&r->letters);
    kafka_close(&r->k);
    redrive_refusals_free(&r->counts.refused);
    bytes_free(&r->batch);
    mem_free(r->principal);
    mem_free(r->once_topic);
    mem_free(r->source);
}
