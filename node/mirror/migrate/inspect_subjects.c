/* Names the source's subjects that no followed ACL covers. Kafka's ACLs do not apply to its
 * registry, so clients that could read these subjects there may be denied them here. */
#include "mirror/migrate/inspection.h"

#include "access/rules.h"
#include "base/name_summary.h"
#include "catalogue/links/link_scope.h"

enum { SUBJECTS_NAMED_MAX = 200 };

struct allowed_names {
    struct map exact, prefixes;
};

static bool allows_topic(const struct allowed_names *allowed, struct slice topic)
{
    for (size_t n = 0; n <= topic.n; n++)
        if (map_get(&allowed->prefixes, slice_of(topic.p, n)) != NULL)
            return true;
    return map_get(&allowed->exact, topic) != NULL;
}

/* Followed ACLs are narrowed to the link's topics, so even "*" covers only their subjects. */
static void sort_topics(struct inspection *x, struct map *covered, struct map *others)
{
    const struct wire_metadata_response *metadata = x->metadata->response;
    struct allowed_names allowed = {0};
    for (size_t i = 0; i < x->grants_n; i++) {
        const struct acl *acl = &x->grant[i].acl;
        if (acl->resource != ACCESS_TOPIC || acl->permission != ACL_ALLOW)
            continue;
        if (acl->pattern == ACL_PATTERN_PREFIXED)
            (void)map_put(&allowed.prefixes, acl->name, x);
        else if (slice_eq_str(acl->name, "*"))
            (void)map_put(&allowed.prefixes, SLICE_LIT(""), x);
        else
            (void)map_put(&allowed.exact, acl->name, x);
    }
    for (int32_t i = 0; i < metadata->topics_n; i++) {
        struct slice topic = metadata->topics[i].name;
        bool is_covered = link_selects_topic(x->link, topic) && allows_topic(&allowed, topic);
        (void)map_put(is_covered ? covered : others, topic, x);
    }
    map_free(&allowed.exact);
    map_free(&allowed.prefixes);
}

/* Subjects without a topic come first, because shared types and files are among them. */
static size_t list_uncovered(struct inspection *x, struct bytes *names)
{
    struct map covered = {0}, others = {0};
    struct name_summary summary = {.arena = &x->task.arena, .shown_max = SUBJECTS_NAMED_MAX};
    sort_topics(x, &covered, &others);
    for (int has_topic = 0; has_topic <= 1; has_topic++) {
        for (size_t i = 0; i < x->subjects->n; i++) {
            struct slice subject = x->subjects->item[i], topic = access_topic_of_subject(subject);
            if (map_get(&covered, topic) == NULL && (map_get(&others, topic) != NULL) == has_topic)
                name_summary_add(&summary, subject);
        }
    }
    if (summary.n > 0)
        bytes_add_str(names, name_summary_text(&summary));
    map_free(&covered);
    map_free(&others);
    return summary.n;
}

void inspect_write_subjects(struct inspection *x, struct json_writer *w)
{
    struct mirror_problem unread;
    struct bytes names = {0};
    if (x->subjects == NULL || !link_follows(x->link, LINK_ACLS) ||
        mirror_acls_have_failed(x->acls, &unread) || list_uncovered(x, &names) == 0)
        return;
    for (size_t i = 0; i < names.n; i++) /* they come from the source, and are shown on terminals */
        names.p[i] = names.p[i] < ' ' ? '?' : names.p[i];
    json_name(w, "notices");
    json_begin_array(w);
    json_begin_object(w);
    json_member_cstr(w, "code", "link.subjects");
    json_member_cstr(w, "kind", "Link");
    json_member_text(w, "name", x->link->name);
    json_member_cstr(w, "detail",
                     arena_printf(&x->task.arena, "no followed ACL covers these subjects: %s",
                                  bytes_cstr(&names)));
    json_member_cstr(w, "remedy",
                     "consumers can read the versions that their topics' schemas refer to, "
                     "but serializers that use these subjects may need a Grant that lists "
                     "them under topics");
    json_end_object(w);
    json_end_array(w);
    bytes_free(&names);
}
