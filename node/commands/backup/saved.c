#include "commands/backup/saved.h"

#include "base/json_read.h"
#include "base/mem.h"
#include "commands/backup/histories.h"
#include "commands/backup/steps.h"
#include "decide/restore/archive_trial.h"

enum { MISSING_TOLD_MAX = 20 };

enum view_level saved_level(const struct json_doc *catalogue, const char *name)
{
    enum view_level level = VIEW_LEVEL_FIRST;
    uint32_t release = json_find(catalogue, json_find(catalogue, 0, "releases"), name);
    if (json_type(catalogue, release) == JSON_STRING)
        (void)level_of_release(json_raw(catalogue, release), &level);
    return level;
}

int saved_open_last(struct location *p, const struct manifest *m, struct archive **out,
                    struct err *err)
{
    struct bytes text = {0};
    int rc = manifest_get(p, &m->catalogue, &text, err);
    if (rc == 0)
        rc = archive_open(bytes_slice(&text), m->began_ms, out, err);
    bytes_free(&text);
    return rc;
}

bool saved_add_topic(struct archive *a, const struct manifest_topic *t)
{
    struct view_config *config = mem_zalloc(t->settings_n + 1, sizeof *config);
    for (size_t i = 0; i < t->settings_n; i++)
        config[i] =
            (struct view_config){slice_str(t->setting[i].name), slice_str(t->setting[i].value)};
    bool lacked =
        archive_add_topic(a, &(struct archive_topic){.name = slice_str(t->name),
                                                     .partitions = (int32_t)t->partitions_n,
                                                     .replicas = t->replicas,
                                                     .had_contract = t->governed,
                                                     .config = config,
                                                     .config_n = t->settings_n});
    mem_free(config);
    return lacked;
}

static int complete(struct archive *a, struct location *p, const struct manifest *m,
                    const struct archive_selection *selection, struct err *err)
{
    struct bytes text = {0};
    int rc = 0;
    for (size_t i = 0; i < m->topics_n && rc == 0; i++) {
        const struct manifest_topic *t = &m->topic[i];
        if (t->definition.name[0] == '\0')
            continue;
        bytes_clear(&text);
        rc = manifest_get(p, &t->definition, &text, err);
        if (rc == 0) {
            rc = archive_add_definition(a, slice_str(t->name), bytes_slice(&text), err);
        } else if (rc == ERR_CORRUPT) { /* still restore the other topics */
            (void)fprintf(stderr, "Warning: the definition of the deleted topic %s is lost: %s.\n",
                          t->name, err->msg);
            rc = 0;
        }
    }
    for (size_t i = 0; i < m->topics_n && rc == 0; i++) {
        const struct manifest_topic *t = &m->topic[i];
        if (saved_add_topic(a, t) && t->governed &&
            (selection->topic == NULL || selection->topic(selection->arg, t->name)))
            (void)fprintf(stderr,
                          "Assumed: the backup has the records of the deleted topic %s, but not "
                          "its contract. It is restored without one, and with unlimited "
                          "retention. If governance is on, it can be read but not written.\n",
                          t->name);
    }
    bytes_free(&text);
    return rc;
}

static void note_failures(void *arg, struct slice response)
{
    struct saved *s = arg;
    cJSON *json = cJSON_ParseWithLength((const char *)response.p, response.n);
    const cJSON *item;
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(json, "items"))
    {
        if (strcmp(answer_text(item, "outcome"), ARCHIVE_FAILED) != 0)
            continue;
        s->failures++;
        (void)fprintf(stderr, "Cannot be restored: %s %s: %s.\n", answer_text(item, "kind"),
                      answer_text(item, "name"), answer_text(item, "note"));
    }
    cJSON_Delete(json);
}

static void set_ends(struct archive *a, const struct manifest *m)
{
    for (const struct manifest_topic *t = m->topic; t != NULL && t < m->topic + m->topics_n; t++) {
        int64_t *end = mem_zalloc(t->partitions_n + 1, sizeof *end);
        for (size_t k = 0; k < t->partitions_n; k++)
            end[k] = t->partition[k].end;
        archive_set_ends(a, slice_str(t->name), end, t->partitions_n);
        mem_free(end);
        struct bytes histories = {0};
        histories_put_member(t, &histories);
        archive_set_histories(a, slice_str(t->name), bytes_slice(&histories));
        bytes_free(&histories);
    }
}

int saved_try(struct saved *s, struct location *p, const struct manifest *m,
              const struct archive_selection *selection, enum governance governance,
              struct err *err)
{
    *s = (struct saved){0};
    int rc = saved_open_last(p, m, &s->archive, err);
    if (rc == 0)
        rc = complete(s->archive, p, m, selection, err);
    if (rc == 0)
        set_ends(s->archive, m);
    if (rc == 0 && archive_try(s->archive, selection, governance ? governance : GOVERNANCE_ON,
                               note_failures, s, &s->view, err) != 0)
        return err_wrap(err, "the catalogue of the backup cannot be restored");
    return rc;
}

int saved_try_earlier(struct saved *s, struct location *p, struct manifest *m,
                      const struct manifest_topic *t, struct err *err)
{
    const struct manifest_topic *owner = earlier_owner(m, t);
    struct manifest_topic both[] = {owner != NULL ? *owner : *t, *t};
    struct manifest only = *m;
    only.topic = both;
    only.topics_n = owner != NULL ? 2 : 1;
    return saved_try(s, p, &only, &(struct archive_selection){0}, GOVERNANCE_UNSET, err);
}

static void ignore_response(void *arg, struct slice response)
{
    (void)arg;
    (void)response;
}

int saved_add_masks(struct saved *s, struct err *err)
{
    const struct view *whole = NULL;
    if (archive_omits_parent(s->archive) &&
        archive_try(s->archive, &(struct archive_selection){0}, GOVERNANCE_ON, ignore_response,
                    NULL, &whole, err) != 0)
        return err_wrap(err, "the catalogue of the backup cannot be restored");
    archive_set_masks(s->archive, whole != NULL ? whole : s->view);
    if (whole != NULL)
        view_unref(whole);
    return 0;
}

void saved_close(struct saved *s)
{
    if (s->view != NULL)
        view_unref(s->view);
    archive_free(s->archive);
    *s = (struct saved){0};
}

enum governance saved_guess_governance(const struct saved *s, enum governance governance)
{
    const struct view *v = s->view;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        bool by_cluster = policy_governance(v->policy, v->policies_n, t->name, GOVERNANCE_ON) !=
                          policy_governance(v->policy, v->policies_n, t->name, GOVERNANCE_OFF);
        bool needs_none = t->contract == NULL && !view_is_derived(t) &&
                          archive_had_plain_topic(s->archive, t->name);
        if (by_cluster && (governance == GOVERNANCE_ON ? needs_none : t->contract != NULL))
            return GOVERNANCE_OPTIONAL;
    }
    return governance;
}

void saved_tell_missing(const struct manifest *m)
{
    for (size_t i = 0; i < m->missing_n && i < MISSING_TOLD_MAX; i++)
        (void)fprintf(stderr, "The last run of this backup did not save %s.\n", m->missing[i]);
    if (m->missing_n > MISSING_TOLD_MAX)
        (void)fprintf(stderr, "\"missing\" in " MANIFEST_DONE " lists %zu more.\n",
                      m->missing_n - MISSING_TOLD_MAX);
}
