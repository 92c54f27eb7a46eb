/* A recovery or a failover loses commits of offsets together with records. A group that kept its
 * older offset would write the output that a refill has returned a second time. */
#include "commands/restore/restore.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "cli/internal.h"

/* The time before which a commit in the cluster is older than this saved one, and may have lost a
 * later one. 0: there is none. */
static int64_t outdated_before_ms(struct restore *r, const struct offset *o)
{
    const struct manifest_topic *t = manifest_topic(&r->m, (const char *)o->topic.p);
    const struct wire_metadata_response_topic *now = kafka_topic(&r->l.k, o->topic);
    struct history_list h;
    int64_t lost_ms = 0;
    if (o->offset <= 0 || o->queue.n > 0 || t == NULL || now == NULL || !parts_has_id(now, t->id))
        return 0;
    histories_changes(&r->histories, o->topic, o->partition, &h);
    for (int32_t i = 0; i < h.n; i++)
        if (h.change[i].cause == HISTORY_BY_RECOVERY || h.change[i].cause == HISTORY_BY_FAILOVER)
            lost_ms = h.change[i].time_ms;
    return min_i64(lost_ms, r->m.began_ms);
}

/* Adds to *lost the group's saved offsets that lie beyond an older commit in the cluster. */
static void find_lost_commits(struct restore *r, struct offsets *saved, struct slice group,
                              struct offsets *lost)
{
    struct bytes path = {0};
    struct answer a = {0};
    struct err why;
    const cJSON *item;
    kind_path(&path, "groups", arena_strdup(&r->m.arena, group));
    int64_t since_ms = 0;
    int exit;
    do {
        answer_free(&a);
        exit = answer_any(r->c, "GET", bytes_cstr(&path), NULL, &a);
    } while (exit == 0 && a.status == 503 && kafka_again(&r->l.k, ERR_UNAVAILABLE, &since_ms));
    if (exit != 0 || a.status >= 500) {
        (void)err_set(&why, ERR_UNAVAILABLE, "its coordinator does not respond");
        restore_failed(r, "the offsets of the group", group, &why);
    }
    cJSON_ArrayForEach(item, output_member(a.json, "offsets"))
    {
        const struct offset *o = offsets_get(saved, group, slice_str(answer_text(item, "topic")),
                                             (int32_t)parts_number(item, "partition"));
        int64_t committed_ms;
        if (o != NULL && o->offset > parts_number(item, "committed") &&
            time_parse(slice_str(answer_text(item, "committed_at")), &committed_ms) &&
            committed_ms < outdated_before_ms(r, o))
            offsets_copy(lost, o);
    }
    answer_free(&a);
    bytes_free(&path);
}

/* Any topic can have a group's output. If some of that is missing, the group must write it again.
 */
static bool has_all_output(struct restore *r)
{
    for (size_t i = 0; i < r->saved.view->topics_n; i++) {
        const struct view_topic *saved = view_topic_at(r->saved.view, i);
        const struct manifest_topic *t =
            manifest_topic(&r->m, arena_strdup(&r->m.arena, saved->name));
        if (!saved->internal && (t == NULL || r->state[t - r->m.topic] != TOPIC_LOADED))
            return false;
    }
    return r->failures == 0 && r->m.missing_n == 0 && !r->m.is_selective &&
           (r->dry_run || restore_has_undone_losses(r));
}

static void advance_group(struct restore *r, struct offset *const *item, size_t n)
{
    struct err why;
    int rc = 0;
    for (size_t i = 0; i < n && rc == 0 && !r->dry_run; i += LOAD_COMMIT_ITEMS_MAX)
        rc = load_commit(&r->l.k, item + i, min_u64(n - i, LOAD_COMMIT_ITEMS_MAX), &why);
    if (rc != 0)
        restore_failed(r, "the offsets of the group", item[0]->group, &why);
    else
        (void)fprintf(
            stderr, "%s the group %.*s to its saved offsets, which the cluster had lost.\n",
            r->dry_run ? "A complete refill would advance" : "Advanced", SLICE_FMT(item[0]->group));
}

void restore_lost_commits(struct restore *r, struct offsets *saved)
{
    struct offsets lost;
    const struct offset *asked = NULL;
    offsets_init(&lost);
    if (saved->n > 0 && !r->histories.was_asked)
        histories_read(&r->histories, r->c, true);
    for (size_t i = 0; i < saved->n && r->unreachable == 0; i++) {
        const struct offset *o = saved->item[i];
        if ((asked != NULL && slice_eq(asked->group, o->group)) || outdated_before_ms(r, o) == 0)
            continue;
        asked = o;
        find_lost_commits(r, saved, o->group, &lost);
    }
    offsets_sort(&lost);
    bool advances = lost.n > 0 && has_all_output(r);
    for (size_t from = 0, to = 0; from < lost.n; from = to) {
        struct slice group = lost.item[from]->group;
        while (to < lost.n && slice_eq(lost.item[to]->group, group))
            to++;
        if (advances)
            advance_group(r, lost.item + from, to - from);
        else
            (void)fprintf(stderr,
                          "Warning: the group %.*s has lost commits, and will read records again. "
                          "It gets its saved offsets only if all topics are restored in full.\n",
                          SLICE_FMT(group));
    }
    offsets_free(&lost);
}
