#include "main/dev/apply.h"

#include "main/dev/request.h"
#include "policy/plan_code.h"

enum {
    ATTEMPTS_MAX = 32, /* a response lists only the first errors */
    CHANGES_TOLD_MAX = 20,
};

#define DOCUMENTS_POINTER "/documents/"

struct attempt {
    struct dev_applier *a;
    const struct documents *files;
    struct dev_request request;
    struct bytes accept; /* guards, as items of a JSON array */
};

/* The document that an error is about, or NULL if it is not from the files. */
static const struct dev_origin *origin_of(const struct attempt *t, const cJSON *error,
                                          struct slice *field)
{
    *field = slice_str(answer_text(error, "pointer"));
    int64_t i = slice_take(field, DOCUMENTS_POINTER) ? slice_take_int(field, INT32_MAX) : -1;
    return i >= 0 && (size_t)i < t->request.from_files_n ? &t->request.origin[i] : NULL;
}

static void tell_error(const struct attempt *t, const cJSON *error, FILE *out)
{
    struct bytes pointer = {0}, line = {0};
    struct slice field;
    const struct dev_origin *origin = origin_of(t, error, &field);
    if (origin) {
        bytes_printf(&pointer, DOCUMENTS_POINTER "%zu%.*s", origin->index, SLICE_FMT(field));
        documents_put_place(t->files, bytes_cstr(&pointer), &line);
        bytes_add_str(&line, ": ");
    }
    documents_put_detail(t->files, bytes_cstr(&pointer), answer_text(error, "detail"), &line);
    (void)fprintf(out, "  %s (%s)\n", bytes_cstr(&line), answer_text(error, "code"));
    bytes_free(&pointer);
    bytes_free(&line);
}

static bool is_guard(const cJSON *error)
{
    return plan_code_is_guard(slice_str(answer_text(error, "code")));
}

/* Would the document be accepted if the node had no earlier version of it? */
static bool needs_new(const cJSON *error)
{
    static const enum plan_code codes[] = {VIOLATION_PARTITIONS_SHRINK, VIOLATION_TOPIC_KEPT,
                                           VIOLATION_VALUE_FORMAT_CHANGED, VIOLATION_LINK_KIND};
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (plan_code_is(answer_text(error, "code"), codes[i]))
            return true;
    return false;
}

/* A mistake in a document does not come from the node's earlier state. */
static bool can_override(const cJSON *error)
{
    if (plan_code_is(answer_text(error, "code"), GUARD_CHECKS_NOTHING))
        return false;
    return is_guard(error) || needs_new(error);
}

static void put_all_guards(struct bytes *out)
{
    bytes_add_str(out, "no-grace");
    for (enum plan_code code = 0; code < PLAN_CODES; code++)
        if (plan_code_is_guard(plan_code_slice(code)))
            bytes_printf(out, ",%s", plan_code_name(code));
}

static bool delete_document(const struct attempt *t, struct slice title)
{
    struct bytes path = {0}, name = {0}, guards = {0};
    struct answer answer;
    bool is_topic = slice_starts(title, SLICE_LIT("Topic "));
    bytes_add_slice(&name, slice_from(title, is_topic ? sizeof "Topic" : sizeof "Link"));
    kind_path(&path, is_topic ? "topics" : "links", bytes_cstr(&name));
    put_all_guards(&guards);
    query_add(&path, "accept", bytes_cstr(&guards));
    bool ok = answer_get(t->a->c, "DELETE", bytes_cstr(&path), NULL, &answer) == 0;
    if (ok)
        (void)fprintf(t->a->out, "Deleted %.*s%s, to create it again.\n", SLICE_FMT(title),
                      is_topic ? " and its records" : "");
    answer_free(&answer);
    bytes_free(&path);
    bytes_free(&name);
    bytes_free(&guards);
    return ok;
}

/* Removes the obstacles if they all come from the node's earlier state, and returns whether it has.
 * Otherwise nothing is deleted, and the real errors are printed. */
static bool override(struct attempt *t, const cJSON *errors)
{
    const cJSON *e;
    bool ok = true;
    cJSON_ArrayForEach(e, errors) ok &= can_override(e);
    if (!ok) {
        (void)fputs("writ: the files have errors, and were not applied:\n", stderr);
        cJSON_ArrayForEach(e, errors)
        {
            if (!can_override(e))
                tell_error(t, e, stderr);
        }
        return false;
    }
    (void)fputs("A cluster that has the previous files would refuse this change:\n", t->a->out);
    cJSON_ArrayForEach(e, errors) tell_error(t, e, t->a->out);
    const struct dev_origin *deleted = NULL;
    cJSON_ArrayForEach(e, errors)
    {
        struct slice field;
        const struct dev_origin *origin = origin_of(t, e, &field);
        if (is_guard(e))
            bytes_printf(&t->accept, ",\"%s\"", answer_text(e, "code"));
        else if (ok && (!origin || origin != deleted))
            ok = origin && delete_document(t, (deleted = origin)->title);
    }
    return ok;
}

static void tell_off(struct dev_applier *a, struct slice off)
{
    if (slice_eq(off, bytes_slice(&a->off)))
        return;
    bytes_clear(&a->off);
    bytes_add_slice(&a->off, off);
    for (const char *line = bytes_cstr(&a->off); *line; line += strcspn(line, "\n") + 1)
        (void)fprintf(a->out,
                      "%.*s is off, because it connects to another host; --outbound runs it.\n",
                      (int)strcspn(line, "\n"), line);
}

static int count_of(const cJSON *plan, const char *path)
{
    const cJSON *n = output_member(plan, path);
    return cJSON_IsNumber(n) ? n->valueint : 0;
}

static void tell_result(struct dev_applier *a, const cJSON *plan)
{
    const cJSON *item;
    int told = 0;
    cJSON_ArrayForEach(item, output_member(plan, "changes"))
    {
        const char *action = answer_text(item, "action");
        if (a->has_applied && strcmp(action, "unchanged") != 0 && told++ < CHANGES_TOLD_MAX)
            (void)fprintf(a->out, "%s %s %s\n", action, answer_text(item, "kind"),
                          answer_text(item, "name"));
    }
    cJSON_ArrayForEach(item, output_member(plan, "impact"))
    {
        const char *code = answer_text(item, "code");
        if (plan_code_is_warning(slice_str(code)) || plan_code_is(code, IMPACT_POLICY_EXISTING))
            (void)fprintf(a->out, "warning: %s %s: %s\n", answer_text(item, "kind"),
                          answer_text(item, "name"), answer_text(item, "detail"));
    }
    (void)fprintf(a->out, "Applied: %d created, %d updated, %d deleted, %d unchanged.\n",
                  count_of(plan, "summary.created"), count_of(plan, "summary.updated"),
                  count_of(plan, "summary.deleted"), count_of(plan, "summary.unchanged"));
    a->has_applied = true;
}

static bool post(struct attempt *t)
{
    struct bytes body = {0};
    bool is_applied = false, goes_on = true;
    for (int i = 0; i < ATTEMPTS_MAX && goes_on; i++) {
        struct answer answer;
        bytes_clear(&body);
        bytes_printf(&body, "{\"prune\":%s,\"accept\":[\"no-grace\"%s],\"documents\":[",
                     t->request.prunes ? "true" : "false", bytes_cstr(&t->accept));
        bytes_add_slice(&body, bytes_slice(&t->request.documents));
        bytes_add_str(&body, "]}");
        goes_on = answer_any(t->a->c, "POST", "/v1/apply", &body, &answer) == 0;
        const cJSON *errors = output_member(answer.json, "errors");
        if (goes_on && cJSON_GetArraySize(errors) > 0) {
            goes_on = override(t, errors);
        } else if (goes_on) {
            is_applied = answer_check(&answer) == 0;
            goes_on = false;
        }
        if (is_applied) {
            tell_off(t->a, bytes_slice(&t->request.off));
            tell_result(t->a, answer.json);
        }
        answer_free(&answer);
    }
    bytes_free(&body);
    return is_applied;
}

enum dev_applied dev_apply(struct dev_applier *a, const struct dev_files *files, bool may_prune)
{
    struct attempt t = {.a = a, .files = &files->documents};
    struct bytes managed = {0};
    struct answer catalogue = {0};
    struct err err = files->err;
    enum dev_applied result = DEV_REFUSED;
    if (!err.code && dev_directory_load(a->directory, &managed, &err) == 0 &&
        answer_get(a->c, "GET", "/v1/catalogue", NULL, &catalogue) == 0) {
        if (!dev_request_make(&t.request, t.files, bytes_slice(&catalogue.body),
                              bytes_slice(&managed), a->development))
            (void)err_set(&err, ERR_INVALID, "the documents are nested too deeply");
        else if (t.request.prunes && !may_prune)
            result = DEV_WOULD_PRUNE;
        else if (post(&t) &&
                 dev_directory_store(a->directory, bytes_slice(&t.request.managed), &err) == 0)
            result = DEV_APPLIED;
        dev_request_free(&t.request);
    }
    if (result != DEV_WOULD_PRUNE)
        (void)fprintf(stderr, "%.*s", SLICE_FMT(bytes_slice(&t.files->notes)));
    if (err.code)
        (void)cli_fail(CLI_REFUSED, "%s", err.msg);
    answer_free(&catalogue);
    bytes_free(&managed);
    bytes_free(&t.accept);
    return result;
}
