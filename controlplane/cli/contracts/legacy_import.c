#include "cli/contracts/contracts.h"

/* The fields of a contract in which the two imports can differ. */
static const struct field {
    const char *object, *member;
    const char *fallback; /* the default, as JSON */
    const char *part;     /* of the document, for the note */
} fields[] = {
    {"value", "format", "null", "the payload"}, /* FIELD_FORMAT */
    {"value", "schema", "null", "the payload"},
    {"key", "format", "\"any\"", "the key"},
    {"key", "schema", "null", "the key"},
    {"headers", "required", "[]", "the headers"},
    {"signing", "required", "false", "the headers"},
};
enum { FIELD_FORMAT = 0, FIELDS = sizeof fields / sizeof *fields };

/* A schema can be an object or a string with its text. The caller deletes the result. */
static cJSON *value_of(const cJSON *contract, const struct field *f)
{
    const cJSON *value = cJSON_GetObjectItemCaseSensitive(
        cJSON_GetObjectItemCaseSensitive(contract, f->object), f->member);
    if (value == NULL)
        return cJSON_Parse(f->fallback);
    cJSON *parsed = cJSON_IsString(value) ? cJSON_Parse(value->valuestring) : NULL;
    return parsed != NULL ? parsed : cJSON_Duplicate(value, true);
}

static bool agree(const cJSON *a, const cJSON *b, const struct field *f)
{
    cJSON *one = value_of(a, f), *other = value_of(b, f);
    bool same = cJSON_Compare(one, other, true);
    cJSON_Delete(one);
    cJSON_Delete(other);
    return same;
}

/* Returns the topic's contracts, newest first, or NULL if it has none. */
static cJSON *ask_history(struct legacy_import *l, const char *topic)
{
    struct bytes path = {0};
    struct answer a;
    cJSON *items = NULL;
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, topic);
    bytes_add_str(&path, "/history");
    l->status = answer_any(l->c, "GET", bytes_cstr(&path), NULL, &a);
    if (l->status == 0 && a.status == 200)
        items = cJSON_DetachItemFromObjectCaseSensitive(a.json, "items");
    else if (l->status == 0 && (a.status == 429 || a.status >= 500))
        l->status = answer_tell(&a); /* the plan reports any other problem */
    answer_free(&a);
    bytes_free(&path);
    return items;
}

/* Did release 0.2.0 make the topic's contract, and is that still as it imported the document? A
 * node of an earlier release does not say who made it. */
static bool is_unchanged(const cJSON *history, const cJSON *contract, const cJSON *legacy)
{
    const cJSON *oldest = cJSON_GetArrayItem(history, cJSON_GetArraySize(history) - 1);
    const cJSON *stored =
        cJSON_GetObjectItemCaseSensitive(cJSON_GetArrayItem(history, 0), "contract");
    bool same =
        stored != NULL && !cJSON_IsFalse(cJSON_GetObjectItemCaseSensitive(oldest, "legacy"));
    for (size_t i = 0; same && i < FIELDS; i++)
        same = agree(contract, legacy, &fields[i]) || agree(stored, legacy, &fields[i]);
    return same;
}

static void list_differences(const cJSON *contract, const cJSON *legacy, struct bytes *out)
{
    for (size_t i = 0; i < FIELDS; i++)
        if (!agree(contract, legacy, &fields[i]) && strstr(bytes_cstr(out), fields[i].part) == NULL)
            bytes_printf(out, "%s%s", out->n > 0 ? " and " : "", fields[i].part);
}

const char *legacy_import_keeps(void *context, struct slice contract, struct slice legacy)
{
    struct legacy_import *l = context;
    struct bytes parts = {0};
    cJSON *now = cJSON_ParseWithLength((const char *)contract.p, contract.n);
    cJSON *then = cJSON_ParseWithLength((const char *)legacy.p, legacy.n);
    const char *topic = answer_text(now, "name");
    list_differences(now, then, &parts);
    bool enforceable = agree(now, then, &fields[FIELD_FORMAT]); /* a format cannot change */
    bool asks = parts.n > 0 && l->status == 0 && !(enforceable && cli_flag(l->c, "enforce-all"));
    cJSON *history = asks ? ask_history(l, topic) : NULL;
    bool keeps = history != NULL && is_unchanged(history, now, then);
    (void)snprintf(l->note, sizeof l->note,
                   "the contract of %.249s stays as release 0.2.0 imported it, which does not "
                   "enforce %s as described here; to enforce that, %s",
                   topic, bytes_cstr(&parts),
                   enforceable ? "check the producers with writ plan --enforce-all --sample 1000, "
                                 "and then run writ apply --enforce-all"
                               : "create a new topic");
    cJSON_Delete(history);
    cJSON_Delete(now);
    cJSON_Delete(then);
    bytes_free(&parts);
    return keeps ? l->note : NULL;
}
