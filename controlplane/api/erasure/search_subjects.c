#include "api/erasure/search_subjects.h"

#include "api/erasure/search_request.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"
#include "policy/masks/pseudonym.h"

#include <stdlib.h>

enum { KINDS_NAMED_MAX = 20 };

/* ---- the body ---- */

/* An ID of a wrong type was read as empty. */
static bool is_valid_id(struct slice id)
{
    return id.n > 0 && id.n <= ERASURE_SUBJECT_MAX_BYTES;
}

static bool read_id_list(struct api_ctx *x, const struct body_subject_id_array *list,
                         struct search_subjects *s)
{
    if (list->n == 0 || list->n > ERASURE_PEOPLE_MAX) {
        api_problem(x, 422, "value.invalid", "subjects must be a list of 1 to %d IDs",
                    ERASURE_PEOPLE_MAX);
        return false;
    }
    s->is_list = true;
    s->id = list->item;
    for (; s->n < list->n; s->n++) {
        if (!is_valid_id(s->id[s->n])) {
            api_problem(x, 422, "value.invalid",
                        "item %zu of subjects must be an integer or a string of 1 to %d bytes",
                        s->n, ERASURE_SUBJECT_MAX_BYTES);
            return false;
        }
    }
    return true;
}

static bool read_ids(struct api_ctx *x, const struct body_erase_request *body,
                     struct search_subjects *s)
{
    if (!BODY_HAS_VALUE(body, subject))
        return !BODY_HAS_VALUE(body, subjects) || read_id_list(x, &body->subjects, s);
    s->id = &body->subject;
    s->n = 1;
    if (BODY_HAS_VALUE(body, subjects))
        api_problem(x, 422, "value.invalid", "give either subject or subjects");
    else if (!is_valid_id(body->subject))
        api_problem(x, 422, "value.invalid",
                    "subject must be an integer or a string of 1 to %d bytes",
                    ERASURE_SUBJECT_MAX_BYTES);
    else
        return true;
    return false;
}

bool search_subjects_read(struct api_ctx *x, const struct body_erase_request *body,
                          struct search_subjects *s)
{
    bool has_kind = BODY_HAS_VALUE(body, kind);
    if (!read_ids(x, body, s))
        return false;
    s->kind = has_kind ? body->kind : SLICE_NULL;
    if (has_kind && !subject_kind_is_valid(s->kind))
        api_problem(x, 422, "value.invalid", "kind must have " SUBJECT_KIND_RULE);
    else if (has_kind && s->n == 0)
        api_problem(x, 422, "value.invalid", "kind needs the ID of a person");
    else
        return true;
    return false;
}

/* ---- kinds ---- */

struct subject_items search_subject_items(const struct view *v, const struct view_topic *t)
{
    const struct contract *c = view_is_object_store(t) ? NULL : search_origin(v, t)->contract;
    return c ? personal_subjects(&c->personal) : (struct subject_items){0};
}

struct declared_kinds {
    struct map all, named;
    struct slice any;
    const char *text; /* those of the topics that the caller may view */
};

static void note_kinds(struct api_ctx *x, const struct view_topic *t, struct declared_kinds *d)
{
    const struct subject_items items = search_subject_items(x->view, t);
    for (size_t i = 0; subject_items_have_kinds(&items) && i < items.n; i++) {
        d->any = items.kind[i];
        map_put(&d->all, d->any, d);
        if (d->named.n < KINDS_NAMED_MAX && !map_get(&d->named, d->any) &&
            api_sees_topic(x, view_topic_name(t))) {
            d->text = arena_printf(x->arena, "%s%s%.*s", d->text, d->named.n ? ", " : ": ",
                                   SLICE_FMT(d->any));
            map_put(&d->named, d->any, d);
        }
    }
}

/* A misspelled kind would find nothing, and the erasure would still be reported as done. Topics
 * that declare no kinds can be named with any kind that the cluster has. */
static bool is_known_kind(struct api_ctx *x, const struct search_subjects *s,
                          struct declared_kinds *d)
{
    for (size_t i = 0; s->meets_no_kind && !map_get(&d->all, s->kind) && i < x->view->topics_all_n;
         i++)
        note_kinds(x, view_topic_at(x->view, i), d);
    return map_get(&d->all, s->kind) != NULL;
}

static bool may_have_pseudonyms(const struct view *v, const struct view_topic *t, struct slice kind)
{
    const struct contract *c = view_is_ladder(t) ? search_origin(v, t)->contract : NULL;
    for (size_t i = 0; c && i < c->personal.pseudonym_places.n; i++)
        if (slice_eq(c->personal.pseudonym_kinds.item[i], kind))
            return true;
    return false;
}

/* An erasure has room for two digests of each person, and an address may then need three. */
static bool choose_pseudonyms(struct api_ctx *x, struct search_subjects *s,
                              const struct view_topic *const *topic, size_t n)
{
    enum { ADDRESSES_MAX = 2 * ERASURE_PEOPLE_MAX / 3 };
    for (size_t i = 0; i < n && !s->pseudonym_secret; i++)
        if (may_have_pseudonyms(x->view, topic[i], s->kind))
            s->pseudonym_secret = view_pseudonym_secret(x->view);
    if (!s->pseudonym_secret || !subject_kind_ignores_case(s->kind) || s->n <= ADDRESSES_MAX)
        return true;
    api_problem(x, 422, "value.invalid",
                "one erasure can have %d addresses that have pseudonyms: split the list",
                ADDRESSES_MAX);
    return false;
}

bool search_subjects_choose_kind(struct api_ctx *x, struct search_subjects *s,
                                 const struct view_topic *const *topic, size_t n)
{
    struct declared_kinds d = {.text = ""};
    bool is_settled = false;
    map_init(&d.all, 0);
    map_init(&d.named, 0);
    for (size_t i = 0; i < n; i++) {
        const struct subject_items items = search_subject_items(x->view, topic[i]);
        s->meets_no_kind |= !subject_items_have_kinds(&items);
        note_kinds(x, topic[i], &d);
    }
    if (s->kind.n == 0 && d.all.n > 1)
        api_problem(x, 422, "personal.kind-required",
                    "the topics have IDs of several kinds%s; say with --kind which one is meant",
                    d.text);
    else if (s->kind.n > 0 && n > 0 && !is_known_kind(x, s, &d))
        api_problem(x, 422, "personal.unknown-kind",
                    "personal.subjects of these topics does not have that --kind%s%s",
                    d.named.n ? "; it has" : "", d.text);
    else
        is_settled = true;
    s->kind = s->kind.n > 0 ? s->kind : d.any;
    map_free(&d.all);
    map_free(&d.named);
    return is_settled && choose_pseudonyms(x, s, topic, n);
}

/* ---- digests ---- */

static int compare_digests(const void *a, const void *b)
{
    return memcmp(a, b, ERASURE_DIGEST_BYTES);
}

static size_t sort_digests(struct bytes *all)
{
    size_t kept = ERASURE_DIGEST_BYTES;
    qsort(all->p, all->n / ERASURE_DIGEST_BYTES, ERASURE_DIGEST_BYTES, compare_digests);
    for (size_t at = kept; at < all->n; at += ERASURE_DIGEST_BYTES) {
        if (compare_digests(all->p + at, all->p + kept - ERASURE_DIGEST_BYTES) == 0)
            continue;
        memmove(all->p + kept, all->p + at, ERASURE_DIGEST_BYTES);
        kept += ERASURE_DIGEST_BYTES;
    }
    all->n = kept;
    return kept / ERASURE_DIGEST_BYTES;
}

static void add_digests(const struct search_subjects *s, struct slice kind, const uint8_t *salt,
                        struct bytes *all)
{
    struct bytes room = {0};
    for (size_t i = 0; i < s->n; i++) {
        uint8_t digest[ERASURE_DIGEST_BYTES];
        erasure_digest(salt, subject_canonical(kind, s->id[i], &room), digest);
        bytes_add(all, digest, sizeof digest);
    }
    bytes_free(&room);
}

static void add_pseudonym_digests(const struct search_subjects *s, const uint8_t *salt,
                                  struct bytes *all)
{
    struct bytes room = {0};
    for (size_t i = 0; i < s->n; i++) {
        struct mask_pseudonym made;
        uint8_t digest[ERASURE_DIGEST_BYTES];
        pseudonym_make(s->pseudonym_secret, s->kind, s->id[i], &made);
        erasure_digest(salt, pseudonym_as_id(mask_pseudonym_text(&made), &room), digest);
        bytes_add(all, digest, sizeof digest);
    }
    bytes_free(&room);
}

/* A contract that declares no kinds has an address only as it was spelled. Backups and the ledger
 * can have records of such a contract even if no topic does. */
void search_subjects_digest(const struct search_subjects *s, struct search_query *q)
{
    struct bytes all = {0};
    add_digests(s, s->kind, q->salt, &all);
    size_t people = sort_digests(&all);
    if (subject_kind_ignores_case(s->kind))
        add_digests(s, SLICE_NULL, q->salt, &all);
    if (s->pseudonym_secret)
        add_pseudonym_digests(s, q->salt, &all);
    (void)sort_digests(&all);
    q->people = s->is_list ? (int64_t)people : 0;
    memcpy(q->digest, all.p, sizeof q->digest);
    bytes_add_slice(&q->more_digests, slice_from(bytes_slice(&all), sizeof q->digest));
    if (s->kind.n > 0)
        memcpy(q->kind, s->kind.p, s->kind.n);
    bytes_free(&all);
}

bool search_subjects_are_in(const struct search_subjects *s, struct slice text)
{
    for (size_t i = 0; text.n > 0 && i < s->n; i++)
        if (s->n > 1 ? erasure_text_has_listed_id(text, s->id[i])
                     : erasure_text_has_id(text, s->id[i]))
            return true;
    return false;
}
