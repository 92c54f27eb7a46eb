/* Refuses a writ command that would give a wrong result with this release. The nodes enforce most
 * rules, whatever the client is; this concerns the commands that do part of the work themselves.
 *
 * A request names the command's release but not the command. Each row therefore names an operation
 * that the command requests before it changes or prints anything. */
#include "api/handlers.h"

#include "base/json_read.h"
#include "base/json_value.h"
#include "catalogue/features.h"
#include "schema/messages.h"

/* Release 0.7.0 imports the messages of an AsyncAPI channel only for a topic with the edition. */
static bool drops_messages(struct api_ctx *x, const struct view_topic *t, struct slice schema)
{
    const struct contract *c = &view_topic_document(t, x->arena)->topic;
    return schema.n > 0 && schema_messages_find(c->value.format, c->value.schema_text).p &&
           !memmem(schema.p, schema.n, SCHEMA_MESSAGES, strlen(SCHEMA_MESSAGES));
}

/* Did the command write or check a contract of the request as for a topic without the edition? That
 * matters for the first contract of an existing topic, and for an imported one. */
static bool assumes_earlier_defaults(struct api_ctx *x)
{
    struct json_doc doc = {0};
    bool assumes = false;
    if (json_parse(&doc, x->call->body, NULL, NULL) == 0) {
        JSON_EACH (d, &doc, json_find(&doc, 0, "documents")) {
            if (!json_string_is(&doc, json_find(&doc, d, "kind"), SLICE_LIT("Topic")) ||
                json_find(&doc, d, "edition") != JSON_NONE)
                continue;
            const struct view_topic *t =
                view_topic_by_name(x->view, json_get_text(&doc, d, "name", x->arena));
            uint32_t schema = json_at(&doc, d, SLICE_LIT("/value/schema"));
            assumes |= t && !t->deleted &&
                       (!t->contract ||
                        (schema != JSON_NONE && drops_messages(x, t, json_raw(&doc, schema))));
        }
    }
    json_free(&doc);
    return assumes;
}

static bool is_shown_as_stored(enum schema_format format, enum framing framing)
{
    return (format == SCHEMA_JSON || format == SCHEMA_BYTES) && framing == FRAMING_NONE;
}

/* Does the topic have a contract that 0.7.0 cannot parse, and records that it needs to decode? */
static bool has_undecodable_records(struct api_ctx *x)
{
    const struct view_topic *t = view_topic_by_name(x->view, x->param[0]);
    if (!t || !t->contract)
        return false;
    const struct contract *c = t->contract;
    return !(is_shown_as_stored(c->value.format, c->value.framing) &&
             is_shown_as_stored(contract_key_schema(c), c->key.framing)) &&
           !document_fits_release_0_7(view_topic_document(t, x->arena));
}

/* A command that makes no claims could store records that another redrive is correcting. */
static bool has_redrive_claims(struct api_ctx *x)
{
    return view_allows(x->view, FEATURE_RESOLVED_RECORDS);
}

static const struct requirement {
    const char *operation;
    enum view_level least; /* of the command */
    int status;
    const char *task;
    bool (*applies)(struct api_ctx *x); /* NULL: always */
} requirements[] = {
    {"exportUsers", VIEW_LEVEL_SEVENTH, 409, "back up this cluster", NULL},
    {"saveCatalogue", VIEW_LEVEL_SEVENTH, 409, "back up this cluster", NULL},
    {"noteBackup", VIEW_LEVEL_SEVENTH, 409, "back up this cluster", NULL},
    {"beginRedrive", VIEW_LEVEL_SEVENTH, 409, "redrive records", NULL},
    {"beginRedrive", VIEW_LEVEL_EIGHTH, 409, "redrive records", has_redrive_claims},
    {"getTopic", VIEW_LEVEL_EIGHTH, 409, "read this topic's contract", has_undecodable_records},
    /* Commands before 0.8.0 choose unsafe defaults unless the response has a member "edition". */
    {"getCluster", VIEW_LEVEL_EIGHTH, 409, "restore a backup or export contracts", NULL},
    {"beginRestore", VIEW_LEVEL_EIGHTH, 409, "restore a backup", NULL},
    {"restoreCatalogue", VIEW_LEVEL_EIGHTH, 409, "restore a backup", NULL},
    {"endHold", VIEW_LEVEL_EIGHTH, 409, "open a held cluster", NULL},
    {"getCatalogue", VIEW_LEVEL_EIGHTH, 409, "export contracts", NULL},
    {"getConnection", VIEW_LEVEL_EIGHTH, 409, "write the settings of a client", NULL},
    /* Without getConnection, an import does not find the users that could not log in. */
    {"restoreUsers", VIEW_LEVEL_EIGHTH, 409, "import users", NULL},
    /* The import of an AsyncAPI document ignores a status below 500. */
    {"getSession", VIEW_LEVEL_EIGHTH, 501, "find out the defaults of new topics", NULL},
    {"planChange", VIEW_LEVEL_EIGHTH, 409, "check this contract", assumes_earlier_defaults},
    {"applyChange", VIEW_LEVEL_EIGHTH, 409, "check this contract", assumes_earlier_defaults},
};

/* VIEW_LEVEL_LAST for any other client than a writ command. */
static enum view_level command_level(const struct api_ctx *x)
{
    struct slice agent = api_header(x->call, "user-agent");
    enum view_level level = VIEW_LEVEL_LAST;
    if (slice_take(&agent, "writ/"))
        (void)level_of_release(agent, &level);
    return level;
}

bool api_command_is_recent(struct api_ctx *x)
{
    enum view_level level = command_level(x);
    if (x->consent.change) /* the stored request of a pending change, not a running command */
        return true;
    for (size_t i = 0; i < sizeof requirements / sizeof *requirements; i++) {
        const struct requirement *r = &requirements[i];
        if (level >= r->least || strcmp(x->route->operation, r->operation) != 0 ||
            (r->applies && !r->applies(x)))
            continue;
        api_problem(x, r->status, "command.older",
                    "writ %s is too old to %s correctly: upgrade the writ command to %s",
                    level_release(level), r->task, level_release(VIEW_LEVEL_LAST));
        return false;
    }
    return true;
}
