/* Selects the topics that a run saves. For topics deleted since the last run, the backup keeps
 * their records, their definition and the offsets of their groups. */
#include "commands/backup/save.h"

#include "base/codec.h"
#include "base/mem.h"
#include "commands/backup/saved.h"
#include "commands/backup/steps.h"
#include "group/group.h"
#include "policy/attachments.h"

/* A topic's records are of little use without its objects, and its groups' saved offsets pass the
 * records in its retry and dead-letter topics, so it selects these too. An ordinary topic can also
 * have such a name, and is left out if the cluster says that it is one. */
static bool is_selected(struct save *s, const char *name)
{
    struct answer a = {0};
    struct slice owner;
    if (s->only != NULL)
        return map_get(s->only, slice_str(name)) != NULL ||
               (attachment_store_name(slice_str(name), &owner) && map_get(s->only, owner) != NULL);
    if (parts_selected(s->c, name))
        return true;
    if (!parts_owner_selected(s->c, name))
        return false;
    const char *path = arena_printf(&s->arena, "/v1/topics/%s", name);
    bool ordinary = answer_any(s->c, "GET", path, NULL, &a) == 0 && a.status == 200 &&
                    !slice_eq_str(slice_str(answer_text(a.json, "mode")), "internal") &&
                    !cJSON_HasObjectItem(a.json, "ladder");
    answer_free(&a);
    return !ordinary;
}

int save_list_topics(struct save *s, struct err *err)
{
    struct bytes id = {0};
    int64_t since_ms = 0;
    size_t partitions_n = 0;
    int rc;
    do
        rc = kafka_metadata(&s->k, true, err);
    while (kafka_again(&s->k, rc, &since_ms));
    if (rc != 0)
        return rc;
    const struct wire_metadata_response *r = s->k.metadata;
    for (int32_t i = 0; i < r->topics_n; i++)
        partitions_n += (size_t)r->topics[i].partitions_n;
    arena_reset(&s->arena);
    map_free(&s->present);
    map_init(&s->present, 0);
    s->topic = arena_zalloc(&s->arena, (size_t)r->topics_n + 1, sizeof *s->topic);
    s->bound = arena_zalloc(&s->arena, partitions_n + 1, sizeof *s->bound);
    s->topics_n = s->bounds_n = 0;
    for (int32_t i = 0; i < r->topics_n; i++) {
        const struct wire_metadata_response_topic *t = &r->topics[i];
        const char *name = arena_strdup(&s->arena, t->name);
        map_put(&s->present, t->name, s);
        if (t->is_internal || t->partitions_n == 0 || !is_selected(s, name))
            continue;
        bytes_clear(&id);
        base64url_add(&id, slice_of(t->topic_id, sizeof t->topic_id));
        s->topic[s->topics_n++] =
            (struct save_topic){.name = name,
                                .id = arena_strdup(&s->arena, bytes_slice(&id)),
                                .replicas = t->partitions[0].replica_nodes_n,
                                .bound = &s->bound[s->bounds_n],
                                .partitions_n = (size_t)t->partitions_n};
        for (int32_t k = 0; k < t->partitions_n; k++)
            s->bound[s->bounds_n++] = (struct bound){.topic = slice_str(name), .partition = k};
    }
    bytes_free(&id);
    return 0;
}

/* ---- existing topics ---- */

/* Whether the cluster's topic was restored from this history of the saved one. If so, notes it in
 * each partition, because this run may fail to save what the restore has returned. */
static int is_restored(struct save *s, const struct manifest_topic *t, int history,
                       const struct save_topic *now, bool *yes, struct err *err)
{
    struct manifest_topic as = *t;
    as.partition = mem_zalloc(t->partitions_n + 1, sizeof *as.partition);
    for (size_t k = 0; k < t->partitions_n; k++) {
        const struct manifest_partition *p = kept_history(&t->partition[k], history);
        as.partition[k] = kept_with_cut(p);
        as.partition[k].start = p->start; /* earlier records may have been cut before any run */
    }
    int rc = save_was_restored(s, t, &as, now, yes, err);
    for (size_t k = 0; k < t->partitions_n; k++) {
        kept_history(&t->partition[k], history)->restored |= rc == 0 && *yes;
        mem_free(as.partition[k].chunk);
    }
    mem_free(as.partition);
    return rc;
}

/* Whether the cluster's topic, which has another ID, was restored from the saved one. */
static int continues(struct save *s, struct manifest_topic *t, const struct save_topic *now,
                     bool *yes, struct err *err)
{
    int histories = 1, rc = is_restored(s, t, KEPT_LATEST, now, yes, err);
    t->restored = rc == 0 && *yes;
    for (size_t k = 0; k < t->partitions_n; k++) {
        struct manifest_partition *p = kept_latest(&t->partition[k]);
        if (t->restored && p->withheld_n > 0) /* the files have records that the cluster lacks */
            save_drop_before(s, p, INT64_MAX);
        if (kept_histories(&t->partition[k]) > histories)
            histories = kept_histories(&t->partition[k]);
    }
    for (int history = 1; history < histories && rc == 0 && !*yes; history++)
        rc = is_restored(s, t, history, now, yes, err);
    return rc;
}

static bool may_be_source(struct save *s, const struct manifest_topic *t,
                          const struct save_topic *now)
{
    return strcmp(t->name, now->name) == 0 && earlier_has_records(t) &&
           (map_get(&s->restoring, slice_str(now->name)) != NULL ||
            !save_forgets(s, t, KEPT_DELETED));
}

/* Whether it is too early to tell if the cluster's topic was restored from this backup. */
static bool must_wait(struct save *s, const struct manifest_topic *t, const struct save_topic *now)
{
    bool has_source = may_be_source(s, t, now);
    for (size_t i = 0; i < s->m.earlier_n; i++)
        has_source |= may_be_source(s, &s->m.earlier[i], now);
    if (!has_source || map_get(&s->restoring, slice_str(now->name)) != NULL)
        return has_source;
    for (size_t k = 0; k < now->partitions_n; k++)
        if (now->bound[k].unreachable != NULL) {
            save_missing(s, "%s: partition %zu cannot be compared with the backup: %s", t->name, k,
                         now->bound[k].unreachable);
            return true;
        }
    return false;
}

/* Handles a topic whose ID is not that of `t`. It continues the saved topic from which it was
 * restored, if any. Otherwise `t` becomes an earlier topic, and its entry is free for the new one.
 */
static int adopt(struct save *s, struct manifest_topic *t, const struct save_topic *now,
                 struct err *err)
{
    struct manifest *m = &s->m;
    const struct manifest_topic *same = manifest_topic_by_id(m, now->name, now->id);
    bool found = same != NULL;
    size_t i = found ? (size_t)(same - m->earlier) : m->earlier_n;
    int rc = !found && may_be_source(s, t, now) ? continues(s, t, now, &found, err) : 0;
    while (rc == 0 && !found && i-- > 0)
        if (may_be_source(s, &m->earlier[i], now))
            rc = continues(s, &m->earlier[i], now, &found, err);
    if (rc == 0 && !found)
        earlier_add(m, t);
    else if (rc == 0 && i < m->earlier_n)
        earlier_swap(m, t, i);
    for (size_t k = 0; rc == 0 && k < t->partitions_n; k++) {
        struct manifest_file *groups = &kept_latest(&t->partition[k])->groups;
        manifest_throw(m, groups->name);
        *groups = (struct manifest_file){0};
    }
    return rc;
}

static void mark_present(struct save *s, struct manifest_topic *t)
{
    manifest_throw(&s->m, t->definition.name);
    t->definition = (struct manifest_file){0};
    t->deleted = t->forgotten = false;
    t->deleted_ms = t->expires_ms = 0;
}

static int take_topic(struct save *s, const struct save_topic *now, struct err *err)
{
    struct manifest_topic *t = manifest_topic(&s->m, now->name);
    if (map_get(&s->restoring, slice_str(now->name)) != NULL) {
        s->refused++;
        save_missing(s, "the records that an open restore has yet to add to %s", now->name);
    }
    if (t == NULL) {
        t = manifest_add_topic(&s->m);
        *t = (struct manifest_topic){
            .name = arena_strdup(&s->m.arena, slice_str(now->name)), .id = "", .forgotten = true};
    }
    bool is_other = strcmp(t->id, now->id) != 0;
    if (is_other && must_wait(s, t, now))
        return 0;
    int rc = is_other ? adopt(s, t, now, err) : 0;
    if (rc != 0)
        return rc;
    mark_present(s, t);
    const char *id = arena_strdup(&s->m.arena, slice_str(now->id));
    for (size_t i = 0; is_other && *t->id != '\0' && i < s->m.earlier_n; i++)
        if (strcmp(s->m.earlier[i].owner_id, t->id) == 0) /* it was restored, with a new ID */
            s->m.earlier[i].owner_id = id;
    t->id = id;
    t->seen = true;
    t->governed = true; /* unless take_settings finds it */
    t->settings_n = 0;
    t->replicas = now->replicas;
    if (t->partitions_n < now->partitions_n)
        t->partition = mem_realloc(t->partition, now->partitions_n * sizeof *t->partition);
    for (; t->partitions_n < now->partitions_n; t->partitions_n++)
        t->partition[t->partitions_n] = (struct manifest_partition){0};
    return 0;
}

/* The manifest has the settings of topics without a contract, as in release 0.2.0. */
static void take_settings(struct save *s)
{
    const struct json_doc *d = &s->doc;
    struct arena *a = &s->m.arena;
    uint32_t list = json_get(d, 0, "ungoverned_topics");
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i)) {
        struct manifest_topic *t = manifest_topic(&s->m, json_cstr(d, json_get(d, i, "name"), a));
        uint32_t configs = json_get(d, i, "configs");
        if (t == NULL || !t->seen)
            continue;
        struct manifest_setting *setting =
            arena_zalloc(a, d->node[configs].count + 1, sizeof *setting);
        t->governed = false;
        t->setting = setting;
        for (uint32_t k = json_first(d, configs); k != JSON_NONE;
             k = json_sibling(d, configs, k + 1))
            setting[t->settings_n++] =
                (struct manifest_setting){json_cstr(d, k, a), json_cstr(d, k + 1, a)};
    }
}

/* ---- deleted topics ---- */

/* Includes the topics that --topic excludes from this run. */
static void mark_deleted(struct save *s)
{
    for (size_t i = 0; i < s->m.topics_n; i++) {
        struct manifest_topic *t = &s->m.topic[i];
        const struct wire_metadata_response_topic *now = kafka_topic(&s->k, slice_str(t->name));
        if (map_get(&s->present, slice_str(t->name)) == NULL ||
            (now != NULL && !parts_has_id(now, t->id)))
            t->deleted = true;
        else if (now != NULL)
            mark_present(s, t);
    }
}

/* Saves the definitions of deleted topics from the old catalogue, the last one that has them. */
static int keep_definitions(struct save *s, struct err *err)
{
    struct archive *last = NULL;
    struct bytes text = {0};
    bool damaged = false;
    int rc = 0;
    for (size_t i = 0; i < s->m.topics_n && rc == 0 && s->m.catalogue.name[0] != '\0'; i++) {
        struct manifest_topic *t = &s->m.topic[i];
        if (!t->deleted || t->definition.name[0] != '\0')
            continue;
        if (last == NULL)
            rc = save_tolerate(s, saved_open_last(s->location, &s->m, &last, err), &damaged, err);
        if (rc != 0 || damaged)
            break;
        if (!t->governed)
            (void)saved_add_topic(last, t);
        bytes_clear(&text);
        if (archive_definition(last, slice_str(t->name), &text))
            rc = manifest_put_own(s->location, &s->m, &t->definition, "deleted/topic",
                                  bytes_slice(&text), err);
    }
    s->m.catalogue.is_damaged |= damaged;
    archive_free(last);
    bytes_free(&text);
    return rc;
}

static void list_names(struct save *s, const char *member, struct map *out)
{
    const struct json_doc *d = &s->doc;
    uint32_t list = json_get(d, 0, member);
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i)) {
        uint32_t kind = json_get(d, i, "kind");
        if (kind == JSON_NONE || json_string_is(d, kind, SLICE_LIT("Topic")))
            map_put(out, json_string(d, json_get(d, i, "name"), &s->arena), s);
    }
}

/* The catalogue was read after the topic list, so a topic that it lacks has since been deleted. */
static void drop_vanished(struct save *s)
{
    struct map defined;
    size_t n = 0;
    map_init(&defined, 0);
    list_names(s, "documents", &defined);
    list_names(s, "ungoverned_topics", &defined);
    for (size_t i = 0; i < s->topics_n; i++)
        if (map_get(&defined, slice_str(s->topic[i].name)) != NULL)
            s->topic[n++] = s->topic[i];
    s->topics_n = n;
    for (size_t i = 0; i < s->m.topics_n; i++)
        if (map_get(&defined, slice_str(s->m.topic[i].name)) == NULL)
            map_remove(&s->present, slice_str(s->m.topic[i].name));
    map_free(&defined);
}

/* ---- groups ---- */

/* Whether the backup has this topic from an earlier run, and this run does not save it. */
static bool is_frozen(struct save *s, struct slice topic)
{
    const struct manifest_topic *t = manifest_topic(&s->m, (const char *)topic.p);
    return t != NULL && !t->seen;
}

/* A log that was read only in part, as up to a damaged batch, yields outdated offsets. */
static bool is_ahead_of_cut(struct cut *c, const struct offset *saved)
{
    const struct offset *now =
        offsets_get(&c->log.offsets, saved->group, saved->topic, saved->partition);
    return now == NULL ||
           (now->offset < saved->offset &&
            c->shard[group_shard_of(saved->group, (int32_t)c->shards_n)].unreachable != NULL);
}

/* Offsets must match the saved records, so the previous offsets are kept for topics that this
 * run does not save. They are also kept if they may belong to an unreachable coordinator. */
static int write_groups(struct save *s, struct err *err)
{
    struct offsets *now = &s->cut.log.offsets, before;
    struct bytes text = {0};
    bool incomplete = false, damaged;
    for (const struct bound *b = s->cut.shard; b != NULL && b < s->cut.shard + s->cut.shards_n;
         b++) {
        if (b->unreachable != NULL)
            save_missing(s, "the offsets of the groups in %.*s/%d: %s", SLICE_FMT(b->topic),
                         b->partition, save_why_unreachable(s, b));
        incomplete |= b->unreachable != NULL;
    }
    offsets_init(&before);
    int rc =
        s->m.groups.name[0] != '\0' ? parts_offsets_in(s->location, &s->m.groups, &before, err) : 0;
    rc = save_tolerate(s, rc, &damaged, err);
    s->m.groups.is_damaged |= damaged;
    for (size_t i = 0; i < now->n; i++)
        if (is_frozen(s, now->item[i]->topic))
            now->item[i]->offset = -1;
        else
            save_rewind_offset(s, now->item[i]);
    for (size_t i = 0; i < before.n; i++) {
        const struct offset *o = before.item[i];
        if (is_frozen(s, o->topic) || (incomplete && is_ahead_of_cut(&s->cut, o)))
            offsets_copy(now, o);
    }
    offsets_write(now, &text);
    if (rc == 0)
        rc = manifest_put_own(s->location, &s->m, &s->m.groups, "groups", bytes_slice(&text), err);
    offsets_free(&before);
    bytes_free(&text);
    return rc;
}

int save_definitions(struct save *s, struct err *err)
{
    drop_vanished(s);
    mark_deleted(s);
    int rc = keep_definitions(s, err);
    for (size_t i = 0; i < s->topics_n && rc == 0; i++)
        rc = take_topic(s, &s->topic[i], err);
    if (rc != 0)
        return rc;
    manifest_sweep(&s->m);
    take_settings(s);
    /* While the manifest has the offsets that belong to the saved records. */
    rc = save_check_partitions(s, err);
    if (rc == 0)
        rc = write_groups(s, err);
    if (rc == 0)
        rc = manifest_put_own(s->location, &s->m, &s->m.catalogue, "catalogue",
                              bytes_slice(&s->catalogue), err);
    if (rc == 0)
        save_forget(s);
    return rc;
}
