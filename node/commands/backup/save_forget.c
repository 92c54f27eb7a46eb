/* Decides when the records that only the backup has are removed: on request, or when a topic that
 * was deleted on purpose has expired. All times are the cluster's, because a job with a wrong clock
 * must not destroy a last copy. */
#include "commands/backup/save.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "cli/internal.h"
#include "commands/backup/fallback.h"
#include "commands/backup/saved.h"
#include "commands/backup/steps.h"
#include "policy/policy.h"

#include <fnmatch.h>

/* ---- options ---- */

static bool is_named(const struct manifest_topic *t, const char *text)
{
    return strcmp(t->name, text) == 0 || earlier_is_named(t, text);
}

static bool is_requested(const struct cli *c, const struct manifest_topic *t, const char *flag)
{
    const char *text;
    for (size_t i = 0; (text = cli_value_at(c, "forget", i)) != NULL; i++)
        if (is_named(t, text))
            return true;
    if (!cli_flag(c, flag))
        return false;
    for (size_t i = 0; (text = cli_value_at(c, "topic", i)) != NULL; i++)
        if (fnmatch(text, t->name, 0) == 0 || earlier_is_named(t, text))
            return true;
    return cli_value(c, "topic") == NULL || t->seen;
}

bool save_forgets(struct save *s, const struct manifest_topic *t, enum save_kept what)
{
    const char *flag = what == KEPT_LOST ? "forget-lost" : "forget-deleted";
    if (what == KEPT_CUT && s->m.forgets_cuts)
        return true;
    if (!cli_flag(s->c, flag) && cli_value(s->c, "forget") == NULL)
        return false;
    const struct manifest_topic *owner = earlier_owner(&s->m, t);
    return is_requested(s->c, t, flag) || (owner != NULL && is_requested(s->c, owner, flag));
}

static bool is_fallback(const char *text, enum view_level level)
{
    struct slice rest = slice_str(text);
    return slice_take(&rest, FALLBACK_PREFIX) && slice_eq_str(rest, level_release(level));
}

bool save_forgets_fallback(const struct save *s, enum view_level level)
{
    const char *text;
    for (size_t i = 0; (text = cli_value_at(s->c, "forget", i)) != NULL; i++)
        if (is_fallback(text, level))
            return true;
    return cli_flag(s->c, "forget-fallback");
}

static void warn_unknown(struct save *s)
{
    const char *text;
    for (size_t i = 0; (text = cli_value_at(s->c, "forget", i)) != NULL; i++) {
        bool is_known = false;
        EACH_FALLBACK(level)
        {
            is_known |= is_fallback(text, level);
        }
        for (size_t k = 0; k < manifest_all_topics_n(&s->m); k++)
            is_known |= is_named(manifest_topic_at(&s->m, k), text);
        if (!is_known)
            (void)fprintf(stderr, "Warning: the backup has nothing named %s to forget.\n", text);
    }
}

/* ---- dates ---- */

void save_read_clock(struct save *s)
{
    struct answer a = {0};
    (void)answer_any(s->c, "GET", "/v1/status?scope=node", NULL, &a);
    const cJSON *clock = output_member(a.json, "clock");
    if (!cJSON_IsTrue(output_member(clock, "sure")) ||
        !time_parse(slice_str(answer_text(clock, "time")), &s->cluster_ms))
        s->cluster_ms = 0;
    answer_free(&a);
}

/* The catalogue has a tombstone only for a topic that somebody has deleted, and only for the most
 * recent ones, so the manifest remembers its time. */
static void note_deletions(struct save *s)
{
    const struct json_doc *d = &s->doc;
    uint32_t list = json_get(d, 0, "state");
    for (uint32_t i = json_first_item(d, list); i != JSON_NONE; i = json_sibling(d, list, i)) {
        if (!json_string_is(d, json_get(d, i, "table"), SLICE_LIT("topic_deleted")))
            continue;
        /* The columns of that table in state.def. */
        uint32_t id = json_at(d, i, SLICE_LIT("/row/0")), name = json_at(d, i, SLICE_LIT("/row/1"));
        uint32_t time = json_at(d, i, SLICE_LIT("/row/4"));
        int64_t time_ms;
        if (time == JSON_NONE || !json_int64(d, time, &time_ms))
            continue;
        struct manifest_topic *t =
            manifest_topic_by_id(&s->m, json_cstr(d, name, &s->arena), json_cstr(d, id, &s->arena));
        if (t == NULL || !t->deleted || t->deleted_ms == time_ms)
            continue;
        t->deleted_ms = time_ms;
        t->expires_ms = 0;
    }
}

struct expiry {
    int64_t upgraded_ms; /* view.upgraded_ms: nothing expires for the time before it */
    struct saved saved;  /* of the topics that are not earlier ones; opened when it is needed */
    bool is_open;
};

static int64_t expiry_in(const struct view *v, const struct expiry *x,
                         const struct manifest_topic *saved)
{
    const struct view_topic *t = view_topic_by_name(v, slice_str(saved->name));
    if (t == NULL || t->deleted || t->retention_ms < 0 || t->cleanup == CLEANUP_COMPACT)
        return MANIFEST_NEVER;
    /* A topic without a contract gets the same time, since its records may be the last copy too. */
    struct policy rules = policy_resolve(v->policy, v->policies_n, t->name);
    int64_t grace_ms = policy_deletion_grace_ms(&rules, true);
    return max_i64(t->retention_ms, grace_ms) > KEPT_EXPIRY_MAX_MS
               ? MANIFEST_NEVER
               : max_i64(saved->deleted_ms, x->upgraded_ms) + t->retention_ms + grace_ms;
}

/* Leaves the date open if the topic's own definition cannot be read. */
static void set_expiry(struct save *s, struct expiry *x, struct manifest_topic *t)
{
    struct saved own = {0}, *saved = t->owner_id != NULL ? &own : &x->saved;
    struct bytes text = {0};
    struct err ignored;
    bool is_defined = t->definition.name[0] != '\0' &&
                      manifest_get(s->location, &t->definition, &text, &ignored) == 0;
    bytes_free(&text);
    if (is_defined && saved == &own)
        (void)saved_try_earlier(saved, s->location, &s->m, t, &ignored);
    if (is_defined && saved != &own && !x->is_open) {
        (void)saved_try(saved, s->location, &s->m, &(struct archive_selection){0}, GOVERNANCE_UNSET,
                        &ignored);
        x->is_open = true;
    }
    if (is_defined && saved->view != NULL)
        t->expires_ms = expiry_in(saved->view, x, t);
    saved_close(&own);
}

/* A derived topic that was deleted with its owner expires with it. Nothing gets a date before the
 * cluster has recorded the time of its upgrade. */
static void set_expiries(struct save *s)
{
    const struct json_doc *d = &s->doc;
    uint32_t since = json_get(d, 0, "edition_since_ms");
    struct expiry x = {0};
    if (since == JSON_NONE || !json_int64(d, since, &x.upgraded_ms))
        return;
    for (int derived = 0; derived <= 1; derived++)
        for (size_t i = 0; i < manifest_all_topics_n(&s->m); i++) {
            struct manifest_topic *t = manifest_topic_at(&s->m, i);
            if (t->deleted_ms == 0 || t->expires_ms != 0)
                continue;
            const struct manifest_topic *owner = earlier_owner(&s->m, t);
            if (owner == NULL || !owner->deleted)
                set_expiry(s, &x, t);
            else if (derived)
                t->expires_ms = owner->expires_ms;
        }
    saved_close(&x.saved);
}

/* ---- removing ---- */

/* Marks what goes without a request. A topic stays as long as a derived one needs its contract. */
static void mark_obsolete(struct save *s)
{
    struct manifest *m = &s->m;
    for (size_t i = 0; i < manifest_all_topics_n(m); i++) {
        struct manifest_topic *t = manifest_topic_at(m, i);
        t->forgotten = (kept_expires(t) && t->expires_ms <= s->cluster_ms && !s->is_restoring) ||
                       (t->owner_id != NULL && !earlier_has_records(t));
    }
    for (size_t i = 0; i < manifest_all_topics_n(m); i++) {
        const struct manifest_topic *t = manifest_topic_at(m, i);
        struct manifest_topic *owner = t->deleted && !t->forgotten ? earlier_owner(m, t) : NULL;
        if (owner != NULL)
            owner->forgotten = false;
    }
}

void save_forget(struct save *s)
{
    struct manifest *m = &s->m;
    warn_unknown(s);
    note_deletions(s);
    set_expiries(s);
    mark_obsolete(s);
    for (size_t i = 0; i < manifest_all_topics_n(m); i++) {
        struct manifest_topic *t = manifest_topic_at(m, i);
        if (map_get(&s->restoring, slice_str(t->name)) != NULL) {
            t->forgotten = false; /* the restore may need these records */
            continue;
        }
        bool has_expired = t->forgotten && earlier_has_records(t);
        bool is_given_up = t->deleted && save_forgets(s, t, KEPT_DELETED);
        t->forgotten |= is_given_up;
        if (has_expired || is_given_up)
            (void)fprintf(stderr,
                          "Deleted in the cluster, %sand now removed from the backup: %s.\n",
                          has_expired ? "expired, " : "", kept_name(t, &s->arena));
        for (size_t k = 0; k < t->partitions_n; k++) {
            if (t->partition[k].next != NULL && save_forgets(s, t, KEPT_LOST))
                kept_forget_histories(m, &t->partition[k]);
            /* save_follow_start does this for the topics that the run saves. */
            if (!t->seen && save_forgets(s, t, KEPT_DELETED))
                manifest_drop_part(m, &kept_latest(&t->partition[k])->cut);
        }
    }
    manifest_sweep(m);
}
