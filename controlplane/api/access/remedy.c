/* What would end the denial of a team's login. The text depends only on what the caller may see,
 * so a hidden topic gets the same text as one that does not exist. */
#include "api/access/remedy.h"

#include "api/access/self_service.h"
#include "base/crc32c.h"
#include "base/json_write.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_names.h"

/* A client describes a resource before it uses it, and gets no further if that is denied. */
static enum access_operation intended_operation(struct access_need need)
{
    if (need.operation != ACCESS_DESCRIBE)
        return need.operation;
    return need.resource == ACCESS_TRANSACTIONAL_ID ? ACCESS_WRITE : ACCESS_READ;
}

static void put_list_of_one(struct json_writer *w, const char *member, struct slice item)
{
    json_name(w, member);
    json_begin_array(w);
    json_put_string(w, item);
    json_end_array(w);
}

/* The Grant is for the whole team, because a login has no permission that its team lacks. Its name
 * differs for each permission, so that applying one such Grant does not replace another. */
static const char *grant_text(struct api_ctx *x, const struct access_question *q, struct slice team,
                              const char *member)
{
    const char *operation = access_operation_name(intended_operation(q->need));
    struct slice key = slice_str(arena_printf(x->arena, "%s %.*s", member, SLICE_FMT(q->name)));
    struct bytes out = {0};
    struct json_writer w;
    json_writer_init(&w, &out);
    json_begin_object(&w);
    json_member_cstr(&w, "kind", "Grant");
    json_member_cstr(&w, "name",
                     arena_printf(x->arena, "%.*s-%s-%08x", SLICE_FMT(team), operation,
                                  (unsigned)crc32c(0, key.p, key.n)));
    put_list_of_one(&w, "principals",
                    slice_str(arena_printf(x->arena, "team:%.*s", SLICE_FMT(team))));
    put_list_of_one(&w, "operations", slice_str(operation));
    put_list_of_one(&w, member, q->name);
    json_end_object(&w);
    const char *text = arena_printf(x->arena, "%s", bytes_cstr(&out));
    bytes_free(&out);
    return text;
}

static const char *id_remedy(struct api_ctx *x, const struct access_question *q, struct slice team)
{
    const char *grant =
        grant_text(x, q, team, q->need.resource == ACCESS_GROUP ? "groups" : "transactional_ids");
    struct access_question renamed = *q;
    struct access_answer answer;
    renamed.need.operation = intended_operation(q->need);
    renamed.name = slice_str(arena_printf(x->arena, "%.*s-", SLICE_FMT(team)));
    access_decide(&renamed, &answer);
    if (!answer.allowed || slice_starts(q->name, renamed.name))
        return arena_printf(x->arena, "ask an administrator to apply %s", grant);
    return arena_printf(x->arena,
                        "use a name that begins with \"%.*s\", or ask an administrator to apply %s",
                        SLICE_FMT(renamed.name), grant);
}

static const char *topic_remedy(struct api_ctx *x, const struct access_question *q,
                                struct slice team)
{
    static const char to_write[] = "the topic's team must accept a Producer that lists this login "
                                   "and the topic, and belongs to the team of either";
    const struct view_topic *t = view_topic_by_name(x->view, q->name);
    bool can_request = t && !t->deleted && api_discovers_topic(x, q->name) &&
                       !slice_eq(view_topic_team(x->view, t), team);
    if (slice_eq(view_internal_topic(x->view, q->name).team, team))
        return "list this login in the Producer that has the topic in \"internal\"";
    if (q->need.operation == ACCESS_WRITE)
        return to_write;
    const char *to_read =
        can_request
            ? arena_printf(x->arena, "run writ access request %.*s --team %.*s --reason TEXT",
                           SLICE_FMT(q->name), SLICE_FMT(team))
            : arena_printf(x->arena, "check the name, and ask the topic's team to apply %s",
                           grant_text(x, q, team, "topics"));
    return q->need.operation == ACCESS_READ
               ? to_read
               : arena_printf(x->arena, "to write, %s; to read, %s", to_write, to_read);
}

const char *api_login_remedy(struct api_ctx *x, const struct access_question *q,
                             const struct access_answer *answer)
{
    struct slice team = access_login_team(q->rules, q->principal);
    enum access_operation operation = intended_operation(q->need);
    if (team.n == 0)
        return NULL;
    if (answer->why == ACCESS_BY_GRANT)
        return "ask the author of the Grant that denies it, or an administrator, to change that";
    if (operation == ACCESS_CREATE && q->need.resource == ACCESS_TOPIC)
        return "create the topic beforehand, by applying a Topic document, or list it in "
               "\"internal\" of the login's Producer if it holds the application's own state";
    if ((operation == ACCESS_DELETE || operation == ACCESS_ALTER_CONFIGS ||
         operation == ACCESS_ALTER) &&
        q->need.resource == ACCESS_TOPIC)
        return "if the topic holds the application's own state, list it in \"internal\" of the "
               "login's Producer";
    if (operation != ACCESS_READ && operation != ACCESS_WRITE)
        return NULL;
    if (q->name.n == 0 || pattern_is_prefix(q->name)) /* no Grant can name just this one */
        return NULL;
    switch (q->need.resource) {
    case ACCESS_GROUP:
    case ACCESS_TRANSACTIONAL_ID:
        return id_remedy(x, q, team);
    case ACCESS_TOPIC:
        return topic_remedy(x, q, team);
    default:
        return NULL;
    }
}
