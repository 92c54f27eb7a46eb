/* Warns of the earlier topics (backup/earlier.c) whose records a restore has left out. */
#include "commands/restore/restore.h"

#include "commands/backup/kept.h"
#include "commands/backup/steps.h"

enum { EARLIER_WARNINGS_MAX = 20 };

bool restore_is_connection_option(const struct cli_option *option)
{
    for (const struct cli_option *o = cli_remote_options; o->name != NULL; o++)
        if (strcmp(o->name, option->name) == 0)
            return true;
    return false;
}

/* Whether an option of the restore itself also applies to that of one topic beside the others. */
static bool applies_again(const struct cli_option *option)
{
    static const char *const replaced[] = {"topic", "beside", "dry-run", "accept", "governance"};
    for (size_t i = 0; i < sizeof replaced / sizeof replaced[0]; i++)
        if (strcmp(option->name, replaced[i]) == 0)
            return false;
    return !restore_is_connection_option(option);
}

static bool is_chosen_by_id(const struct cli *c, const char *topic)
{
    const char *text;
    for (size_t i = 0; (text = cli_value_at(c, "topic", i)) != NULL; i++)
        if (strchr(text, '@') != NULL && parts_matches(text, topic))
            return true;
    return false;
}

static bool has_records_with_derived(const struct manifest *m, const struct manifest_topic *t)
{
    bool has_records = earlier_has_records(t);
    for (size_t i = 0; i < m->earlier_n && !has_records; i++)
        has_records =
            strcmp(m->earlier[i].owner_id, t->id) == 0 && earlier_has_records(&m->earlier[i]);
    return has_records;
}

/* A derived topic returns with its earlier owner, so only that one is named. A topic that is
 * not deleted is no older one: earlier_select has put another in its place. */
static bool is_left_out(struct restore *r, const struct manifest_topic *t)
{
    const struct manifest_topic *later = manifest_topic(&r->m, t->name);
    const struct manifest_topic *owner = earlier_owner(&r->m, t);
    return t->deleted && later != NULL && r->state[later - r->m.topic] == TOPIC_LOADED &&
           (owner == NULL || owner->owner_id == NULL) && !is_chosen_by_id(r->c, t->name) &&
           has_records_with_derived(&r->m, t);
}

/* Whether the cluster has a topic of that name that cannot take the records, because it has had
 * others or has too few partitions. True if in doubt. */
static bool is_name_taken(struct restore *r, const struct manifest_topic *t)
{
    struct slice name = slice_str(t->name);
    struct err ignored;
    int64_t start, end;
    const struct wire_metadata_response_topic *now = kafka_topic(&r->l.k, name);
    if (now == NULL)
        return !r->dry_run;
    size_t partitions_n = (size_t)now->partitions_n;
    for (size_t k = 0; k < partitions_n; k++)
        if (kafka_offsets(&r->l.k, name, (int32_t)k, &start, &end, &ignored) != 0 || end > 0)
            return true;
    return partitions_n < t->partitions_n;
}

static void warn_left_out(struct restore *r, const struct manifest_topic *t)
{
    struct bytes text = {0};
    const struct manifest_topic *owner = earlier_owner(&r->m, t);
    bool is_taken = is_name_taken(r, t);
    /* A derived topic cannot be deleted while its owner's contract needs it. */
    bool needs_other_cluster = is_taken && owner != NULL;
    bytes_printf(&text, "Warning: an older topic named %s has records, which were left out. ",
                 t->name);
    if (needs_other_cluster) {
        bytes_add_str(&text, "The newer one is in use, so run this for another cluster:");
    } else if (is_taken) {
        bytes_add_str(&text, "These commands delete the newer topic with all its records, and "
                             "restore the older:\n    writ delete topic");
        restore_add_word(&text, t->name);
        bytes_add_str(&text, " --now --accept loses-records");
        restore_add_options(&text, r->c, restore_is_connection_option);
    } else {
        bytes_add_str(&text, "This command restores them:");
    }
    bytes_add_str(&text, "\n    writ restore");
    restore_add_word(&text, r->given_location);
    bytes_add_str(&text, " --beside --topic");
    restore_add_word(&text, kept_name(t, &r->m.arena));
    if (owner != NULL &&
        (needs_other_cluster || kafka_topic(&r->l.k, slice_str(owner->name)) == NULL)) {
        bytes_add_str(&text, " --topic"); /* its contract must apply to the records */
        restore_add_word(&text, owner->name);
    }
    restore_add_options(&text, r->c, applies_again);
    if (parts_accepts(r->c, "changes-pseudonyms"))
        bytes_add_str(&text, " --accept changes-pseudonyms");
    if (!needs_other_cluster)
        restore_add_options(&text, r->c, restore_is_connection_option);
    (void)fprintf(stderr, "%s\n", bytes_cstr(&text));
    bytes_free(&text);
}

void restore_warn_earlier(struct restore *r)
{
    struct err ignored;
    size_t n = 0;
    if (r->m.earlier_n > 0)
        (void)kafka_metadata(&r->l.k, true, &ignored);
    for (size_t i = r->m.earlier_n; i-- > 0;)
        if (is_left_out(r, &r->m.earlier[i]) && n++ < EARLIER_WARNINGS_MAX)
            warn_left_out(r, &r->m.earlier[i]);
    r->left_out += n;
    if (n > EARLIER_WARNINGS_MAX)
        (void)fprintf(stderr,
                      "In all, %zu older topics were left out; writ backup --verify lists them.\n",
                      n);
}
