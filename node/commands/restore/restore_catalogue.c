/* Sends the catalogue of a backup to the cluster in pieces, and reports the outcome. */
#include "commands/restore/restore.h"

#include "base/codec.h"
#include "base/problem.h"
#include "catalogue/masks/view_personal.h"
#include "policy/masks/personal.h"

enum { UNAVAILABLE_MAX_MS = 120000, UNAVAILABLE_PAUSE_MS = 200 };

/* Names, separated by commas, for the closing notes. */
struct report_lists {
    struct bytes grants, users, tokens, revoked, others, deleted, unsaved, subjects, outdated,
        unmasked;
    size_t subjects_left, versions_missing;
    bool has_keys, added_producer;
};

int restore_post(struct restore *r, const char *path, const struct bytes *body, struct answer *a)
{
    int64_t since_ms = clock_monotonic_ms();
    int exit;
    while ((exit = answer_any(r->c, "POST", path, body, a)) == 0 && a->status == 503 &&
           clock_monotonic_ms() - since_ms < UNAVAILABLE_MAX_MS) {
        answer_free(a);
        clock_pause_ms(UNAVAILABLE_PAUSE_MS);
    }
    return exit;
}

int restore_send_units(struct restore *r, struct slice units, bool dry_run, struct answer *a)
{
    struct bytes body = {0};
    bytes_printf(&body,
                 "{\"dry_run\":%s,\"clients_stay\":%s,\"units\":", dry_run ? "true" : "false",
                 r->beside ? "true" : "false");
    bytes_add_slice(&body, units);
    bytes_add_u8(&body, '}');
    int exit = restore_post(r, "/v1/restore/catalogue", &body, a);
    bytes_free(&body);
    return exit;
}

static void list_add(struct bytes *list, const char *kind, const char *name)
{
    bytes_printf(list, "%s%s%s%s", list->n > 0 ? ", " : "", kind, kind[0] != '\0' ? "/" : "", name);
}

static void note_added(struct restore *r, struct report_lists *lists, const char *kind,
                       const char *name)
{
    enum document_kind document;
    bool is_document = document_kind_parse(slice_str(kind), &document);
    r->documents += is_document;
    lists->added_producer |= is_document && document == DOCUMENT_PRODUCER;
    if (r->dry_run)
        (void)printf("Would add %s %s.\n", kind, name);
    else if (strcmp(kind, ARCHIVE_USER) == 0)
        list_add(&lists->users, "", name);
    else if (strcmp(kind, ARCHIVE_TOKEN) == 0)
        list_add(&lists->tokens, "", name);
    else if (r->beside && is_document && document == DOCUMENT_GRANT)
        list_add(&lists->grants, "", name);
    else if (r->beside)
        list_add(&lists->others, strcmp(kind, ARCHIVE_PLAIN_TOPIC) == 0 ? "Topic" : kind, name);
}

/* A new cluster knows no later masks of a deleted topic, and gets access control last, so its
 * controller cannot report either case. */
static void note_masks(const struct restore *r, struct report_lists *lists,
                       const struct manifest_topic *saved)
{
    const struct view *v = r->saved.view;
    const struct view_topic *t = view_topic_by_name(v, slice_str(saved->name));
    if (t == NULL || t->deleted || t->contract == NULL)
        return;
    if (v->access && saved->deleted)
        list_add(&lists->outdated, "", saved->name);
    if (view_would_not_mask(v, t->contract))
        list_add(&lists->unmasked, "", saved->name);
}

static void take_item(struct restore *r, struct report_lists *lists, const cJSON *item)
{
    const char *kind = answer_text(item, "kind"), *name = answer_text(item, "name");
    const char *outcome = answer_text(item, "outcome"), *note = answer_text(item, "note");
    bool added = strcmp(outcome, ARCHIVE_ADDED) == 0, failed = strcmp(outcome, ARCHIVE_FAILED) == 0;
    bool is_topic = strcmp(kind, "Topic") == 0 || strcmp(kind, ARCHIVE_PLAIN_TOPIC) == 0;
    const struct manifest_topic *t = is_topic ? manifest_topic(&r->m, name) : NULL;
    if (t != NULL)
        r->state[t - r->m.topic] = added                                   ? TOPIC_CREATED
                                   : failed                                ? TOPIC_FAILED
                                   : strcmp(outcome, ARCHIVE_RELATED) == 0 ? TOPIC_RELATED
                                                                           : TOPIC_FOREIGN;
    if (added)
        note_added(r, lists, kind, name);
    if (added && is_topic && t == NULL)
        list_add(&lists->unsaved, "", name);
    if (added && t != NULL && t->deleted && !r->beside)
        list_add(&lists->deleted, "", name);
    if (added && t != NULL && !r->beside)
        note_masks(r, lists, t);
    if (failed) {
        struct err why;
        (void)err_set(&why, ERR_CONFLICT, "%s", note);
        restore_failed(r, is_topic ? "the topic" : kind, slice_str(name), &why);
        r->tolerable += t != NULL && t->deleted; /* already deleted in the saved cluster */
    } else if (strcmp(kind, ARCHIVE_TOKEN) == 0 && phrase_in(PHRASE_TOKEN_REVOKED, note)) {
        list_add(&lists->revoked, "", name);
    } else if (note[0] != '\0') {
        (void)fprintf(stderr, "%s: %s %s: %s.\n",
                      strcmp(outcome, ARCHIVE_WITHHELD) == 0 ? "Left out" : "Note",
                      is_topic ? "the topic" : kind, name, note);
    }
}

/* Adds the backup's time to the units that have signing keys. Returns whether there are any. */
static bool date_keys(const struct restore *r, struct bytes *units)
{
    struct json_doc doc = {0};
    struct bytes dated = {0};
    const uint8_t *copied = units->p;
    uint32_t list = json_parse(&doc, bytes_slice(units), NULL, NULL) == 0 ? 0 : JSON_NONE;
    for (uint32_t i = json_first(&doc, list); i != JSON_NONE; i = json_sibling(&doc, list, i)) {
        if (json_first(&doc, json_get(&doc, i, "producer_key")) == JSON_NONE &&
            !json_string_is(&doc, json_get(&doc, i, "table"), SLICE_LIT("producer_key")))
            continue;
        const uint8_t *members = json_raw(&doc, i).p + 1;
        bytes_add(&dated, copied, (size_t)(members - copied));
        bytes_printf(&dated, "\"saved_ms\":%lld,", (long long)r->m.began_ms);
        copied = members;
    }
    json_free(&doc);
    if (dated.n == 0)
        return false;
    bytes_add(&dated, copied, units->n - (size_t)(copied - units->p));
    bytes_free(units);
    *units = dated;
    return true;
}

static int send_piece(struct restore *r, enum archive_piece kind, const struct bytes *body,
                      struct report_lists *lists)
{
    struct answer a = {0};
    const cJSON *item;
    if (kind == ARCHIVE_REGISTRY && r->dry_run)
        return 0;
    int exit = kind == ARCHIVE_REGISTRY ? restore_post(r, "/v1/restore/registry", body, &a)
                                        : restore_send_units(r, bytes_slice(body), r->dry_run, &a);
    if (exit == 0 && a.status / 100 != 2)
        exit = answer_tell(&a);
    const cJSON *left = cJSON_GetObjectItemCaseSensitive(a.json, "left");
    lists->subjects_left += cJSON_IsNumber(left) ? (size_t)left->valueint : 0;
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(a.json, "left_subjects"))
    {
        if (cJSON_IsString(item))
            list_add(&lists->subjects, "", item->valuestring);
    }
    const cJSON *missing = cJSON_GetObjectItemCaseSensitive(a.json, "missing");
    lists->versions_missing += cJSON_IsNumber(missing) ? (size_t)missing->valueint : 0;
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(a.json, "items"))
    {
        take_item(r, lists, item);
    }
    answer_free(&a);
    return exit;
}

/* Lists what was restored, because only the operator knows what was revoked after the backup. */
static void tell_lists(struct restore *r, struct report_lists *l)
{
    char when[TIME_TEXT_SIZE];
    time_text(r->m.began_ms, when);
    if (l->others.n > 0)
        (void)fprintf(stderr, "Added: %s.\n", bytes_cstr(&l->others));
    if (l->deleted.n > 0)
        (void)fprintf(stderr,
                      "Topics that had been deleted, and that the backup kept, are back: %s.\n",
                      bytes_cstr(&l->deleted));
    if (l->outdated.n > 0)
        (void)fprintf(stderr,
                      "Warning: these deleted topics have their contracts as last saved: %s. If "
                      "one got a mask after that, apply it again or delete the topic.\n",
                      bytes_cstr(&l->outdated));
    if (l->unmasked.n > 0)
        (void)fprintf(stderr,
                      "Warning: the backup has access control off, and these topics are not "
                      "masked until it is on: %s.\n",
                      bytes_cstr(&l->unmasked));
    if (l->unsaved.n > 0)
        (void)fprintf(stderr,
                      "Warning: no run of this backup has saved the records of these topics, so "
                      "they start empty: %s.\n",
                      bytes_cstr(&l->unsaved));
    if (l->grants.n > 0)
        (void)fprintf(stderr,
                      "Grants are back as they were on %s: %s. If one was deleted on purpose, "
                      "delete it again (writ delete grant NAME).\n",
                      when, bytes_cstr(&l->grants));
    if (l->users.n > 0)
        (void)fprintf(stderr,
                      "Users are back with their passwords: %s. Users that were removed after %s "
                      "must be removed again (writ user remove NAME).\n",
                      bytes_cstr(&l->users), when);
    if (l->tokens.n > 0)
        (void)fprintf(stderr,
                      "Named tokens are back as they were on %s: %s. If one was revoked after "
                      "that, revoke it again (writ token revoke NAME).\n",
                      when, bytes_cstr(&l->tokens));
    if (l->has_keys && (!r->beside || l->added_producer))
        (void)fprintf(stderr,
                      "Warning: signing keys %s back as they were on %s, and revocations since "
                      "then are gone. If a key was revoked after that, revoke it again (writ key "
                      "revoke PRODUCER ID).\n",
                      r->dry_run ? "would be" : "are", when);
    if (l->revoked.n > 0)
        (void)fprintf(
            stderr, "Named tokens that are not back, since they have ended or were revoked: %s.\n",
            bytes_cstr(&l->revoked));
    if (l->subjects_left > 0)
        (void)fprintf(stderr,
                      "Left out: %zu subjects of the schema registry, whose schema ids belong to "
                      "other schemas in this cluster. Consumers decode restored records that have "
                      "these ids with the wrong schema.\n",
                      l->subjects_left);
    if (l->subjects.n > 0)
        (void)fprintf(stderr, "  These subjects are: %s.\n", bytes_cstr(&l->subjects));
    if (l->versions_missing > 0)
        (void)fprintf(stderr,
                      "Left out: %zu versions of subjects that this cluster already has. To decode "
                      "their records, register the schemas or apply the contracts again; they get "
                      "their saved ids.\n",
                      l->versions_missing);
    r->left_out += l->subjects_left + l->versions_missing;
}

int restore_catalogue(struct restore *r)
{
    struct report_lists lists = {0};
    struct bytes body = {0};
    struct progress progress;
    enum archive_piece kind;
    uint64_t pieces = 0;
    archive_select(r->saved.archive, &r->selection);
    int exit = restore_select_schemas(r);
    progress_start(&progress, "restoring the catalogue");
    while (exit == 0 && (kind = archive_next(r->saved.archive, &body)) != ARCHIVE_END) {
        if (kind == ARCHIVE_STATE)
            restore_omit_removed(r, &body);
        bool has_keys = kind == ARCHIVE_STATE && date_keys(r, &body);
        exit = send_piece(r, kind, &body, &lists);
        lists.has_keys |= has_keys && exit == 0;
        progress_step(&progress, ++pieces, 0);
    }
    progress_end(&progress);
    tell_lists(r, &lists);
    struct bytes *all[] = {&body,           &lists.grants,   &lists.users,   &lists.tokens,
                           &lists.revoked,  &lists.others,   &lists.deleted, &lists.unsaved,
                           &lists.subjects, &lists.outdated, &lists.unmasked};
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        bytes_free(all[i]);
    return exit;
}
