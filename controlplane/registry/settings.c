/* Compatibility levels and modes of a subject, a context or the whole registry. For a topic with
 * a contract, the contract defines them. */
#include "registry/internal.h"

static const struct slice whole = SLICE_LIT("");

/* Finds what the call applies to: the subject in the path, or else the whole context. */
static bool scope(struct registry_ctx *x, struct registry_name *name)
{
    if (x->call->param[0].p)
        return registry_subject(x, name);
    *name = registry_name_parse(x->call->context, whole);
    return true;
}

static const struct view_subject *own(const struct registry_ctx *x, struct registry_name name)
{
    return view_subject_by_name(x->view, name.context, name.name);
}

static bool is_global(struct registry_name name)
{
    return !name.context.n && !name.name.n;
}

/* Responds with an error and returns false if a topic's contract controls the setting. */
static bool may_change(struct registry_ctx *x, struct registry_name name)
{
    bool is_key;
    const struct view_topic *t =
        name.name.n ? view_subject_topic(x->view, name.context, name.name, &is_key) : NULL;
    if (t)
        registry_fail(x, NOT_PERMITTED,
                      "The topic %.*s has a contract, which controls this setting: change the "
                      "contract and apply it",
                      SLICE_FMT(t->name));
    return !t;
}

/* ---- Configuration ---- */

/* The settings, other than the level, that are stored for clients. */
static bool is_setting(struct slice name)
{
    static const char *const known[] = {
        "alias",           "normalize",           "validateFields",
        "validateRules",   "compatibilityPolicy", "compatibilityGroup",
        "defaultMetadata", "overrideMetadata",    "defaultRuleSet",
        "overrideRuleSet"};
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (slice_eq_str(name, known[i]))
            return true;
    return false;
}

static void put_settings(struct json_writer *w, const struct json_doc *doc,
                         const struct json_doc *unless)
{
    for (uint32_t i = json_first(doc, 0); i != JSON_NONE;) {
        uint32_t value = json_sibling(doc, 0, i);
        struct slice name = json_raw(doc, i);
        bool told = unless && json_get_slice(unless, 0, name) != JSON_NONE;
        if (is_setting(name) && json_type(doc, value) != JSON_NULL && !told) {
            json_name_slice(w, name);
            json_put_raw(w, json_verbatim(doc, value));
        }
        i = json_sibling(doc, 0, value);
    }
}

/* `member` names the level: "compatibilityLevel" for GET, "compatibility" for PUT. */
static void put_config(struct json_writer *w, const char *member, int32_t level,
                       struct slice config)
{
    struct json_doc doc = {0};
    json_begin_object(w);
    if (level >= 0)
        json_member_cstr(w, member, schema_level_name((enum schema_level)level));
    if (config.n && json_parse(&doc, config, NULL, NULL) == 0)
        put_settings(w, &doc, NULL);
    json_end_object(w);
    json_free(&doc);
}

static void get_config(struct registry_ctx *x)
{
    struct registry_name name;
    struct json_writer w;
    if (!scope(x, &name))
        return;
    const struct view_subject *s = own(x, name);
    bool is_key,
        contract = name.name.n && view_subject_topic(x->view, name.context, name.name, &is_key);
    bool set = contract || (s && (s->level >= 0 || s->config.n));
    if (!set && !is_global(name) && !registry_flag(x, "defaultToGlobal")) {
        registry_fail(x, LEVEL_UNSET,
                      "Subject '%.*s' does not have subject-level compatibility configured",
                      SLICE_FMT(registry_name_text(name.context, name.name, x->arena)));
        return;
    }
    registry_json(x, &w);
    put_config(&w, "compatibilityLevel", (int32_t)registry_level(x->view, name),
               s ? s->config : SLICE_NULL);
}

void registry_get_config(struct registry_ctx *x)
{
    get_config(x);
}

void registry_get_subject_config(struct registry_ctx *x)
{
    get_config(x);
}

/* Some clients set the level whenever they register. If that level is already in effect, the
 * call changes nothing and needs no token. */
static bool asks_for_nothing(struct registry_ctx *x, struct registry_name name,
                             const struct json_doc *doc, int32_t level)
{
    return doc->node[0].count == 1 && level >= 0 &&
           (enum schema_level)level == registry_level(x->view, name);
}

/* Merges new settings into the old. Omitted settings are kept, and null unsets one. */
static struct slice merged(struct registry_ctx *x, const struct json_doc *sent, struct slice before)
{
    struct bytes text = {0};
    struct json_doc old = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    put_settings(&w, sent, NULL);
    if (before.n && json_parse(&old, before, NULL, NULL) == 0)
        put_settings(&w, &old, sent);
    json_end_object(&w);
    json_free(&old);
    struct slice out = text.n > 2 ? arena_copy(x->arena, bytes_slice(&text)) : SLICE_NULL;
    bytes_free(&text);
    return out;
}

static bool read_level(struct registry_ctx *x, const struct json_doc *doc, int32_t *level)
{
    uint32_t i = json_get(doc, 0, "compatibility");
    enum schema_level found;
    if (i == JSON_NONE)
        return true;
    *level = -1;
    if (json_type(doc, i) == JSON_NULL)
        return true;
    if (json_type(doc, i) != JSON_STRING || !schema_level_parse(json_raw(doc, i), &found)) {
        registry_fail(
            x, LEVEL_WRONG,
            "Invalid compatibility level. Valid values are none, backward, forward, full, "
            "backward_transitive, forward_transitive, and full_transitive");
        return false;
    }
    *level = (int32_t)found;
    return true;
}

static void done(struct registry_ctx *x, struct bytes *text)
{
    x->out->done = arena_copy(x->arena, bytes_slice(text));
    bytes_free(text);
}

static void ask_config(struct registry_ctx *x, struct registry_name name,
                       const struct json_doc *doc)
{
    const struct view_subject *s = own(x, name);
    int32_t level = s ? s->level : -1;
    struct slice rules;
    struct bytes text = {0};
    struct json_writer w;
    if (!read_level(x, doc, &level) || !registry_read_rules(x, doc, "defaultRuleSet", &rules) ||
        !registry_read_rules(x, doc, "overrideRuleSet", &rules))
        return;
    json_writer_init(&w, &text);
    if (!x->call->trusted && asks_for_nothing(x, name, doc, level)) {
        put_config(&w, "compatibility", level, SLICE_NULL);
        x->out->status = 200;
        x->out->body = text;
        return;
    }
    if (!x->call->trusted || !may_change(x, name)) {
        if (!x->call->trusted)
            registry_need_token(x);
        return;
    }
    registry_change(x, SUBJECT_CONFIG, name, s, NULL);
    x->out->change->level = level;
    x->out->change->config = merged(x, doc, s ? s->config : SLICE_NULL);
    put_config(&w, "compatibility", level, x->out->change->config);
    done(x, &text);
}

static void set_config(struct registry_ctx *x)
{
    struct registry_name name;
    struct json_doc doc = {0};
    if (scope(x, &name) && registry_body(x, &doc))
        ask_config(x, name, &doc);
    json_free(&doc);
}

void registry_put_config(struct registry_ctx *x)
{
    set_config(x);
}

void registry_put_subject_config(struct registry_ctx *x)
{
    set_config(x);
}

static void unset_config(struct registry_ctx *x)
{
    struct registry_name name;
    struct bytes text = {0};
    struct json_writer w;
    if (!scope(x, &name) || !may_change(x, name))
        return;
    const struct view_subject *s = own(x, name);
    bool set = s && (s->level >= 0 || s->config.n);
    json_writer_init(&w, &text);
    put_config(&w, "compatibilityLevel", set ? s->level : (int32_t)registry_level(x->view, name),
               set ? s->config : SLICE_NULL);
    if (set) {
        registry_change(x, SUBJECT_CONFIG, name, s, NULL);
        x->out->change->remove = true;
        done(x, &text);
    } else if (is_global(name)) {
        registry_json(x, &w);
        bytes_add_slice(&x->out->body, bytes_slice(&text));
    } else {
        registry_fail(x, SUBJECT_UNKNOWN, "Subject '%.*s' not found.",
                      SLICE_FMT(registry_name_text(name.context, name.name, x->arena)));
    }
    bytes_free(&text);
}

void registry_delete_config(struct registry_ctx *x)
{
    unset_config(x);
}

void registry_delete_subject_config(struct registry_ctx *x)
{
    unset_config(x);
}

/* ---- Modes ---- */

static void put_mode(struct bytes *out, enum subject_mode mode)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_cstr(&w, "mode", subject_modes[mode]);
    json_end_object(&w);
}

static void get_mode(struct registry_ctx *x)
{
    struct registry_name name;
    if (!scope(x, &name))
        return;
    const struct view_subject *s = own(x, name);
    bool set = s && s->mode != SUBJECT_UNSET;
    if (!set && !is_global(name) && !registry_flag(x, "defaultToGlobal")) {
        registry_fail(x, MODE_UNSET, "Subject '%.*s' does not have subject-level mode configured",
                      SLICE_FMT(registry_name_text(name.context, name.name, x->arena)));
        return;
    }
    x->out->status = 200;
    put_mode(&x->out->body, set ? s->mode : view_subject_mode(x->view, name.context, name.name));
}

void registry_get_mode(struct registry_ctx *x)
{
    get_mode(x);
}

void registry_get_subject_mode(struct registry_ctx *x)
{
    get_mode(x);
}

static void set_mode(struct registry_ctx *x)
{
    struct registry_name name;
    struct json_doc doc = {0};
    if (scope(x, &name) && may_change(x, name) && registry_body(x, &doc)) {
        uint32_t i = json_get(&doc, 0, "mode");
        size_t m = SUBJECT_READWRITE, n = SUBJECT_FORWARD + 1;
        while (m < n && !(json_type(&doc, i) == JSON_STRING &&
                          slice_eq_nocase(json_raw(&doc, i), slice_str(subject_modes[m]))))
            m++;
        if (m == n || (m == SUBJECT_FORWARD && !is_global(name))) {
            registry_fail(x, MODE_WRONG,
                          "Invalid mode. Valid values are READWRITE, READONLY, READONLY_OVERRIDE, "
                          "IMPORT and, for all subjects together, FORWARD");
        } else {
            struct bytes text = {0};
            registry_change(x, SUBJECT_MODE, name, own(x, name), NULL);
            x->out->change->mode = (enum subject_mode)m;
            x->out->change->force = registry_flag(x, "force");
            put_mode(&text, (enum subject_mode)m);
            done(x, &text);
        }
    }
    json_free(&doc);
}

void registry_put_mode(struct registry_ctx *x)
{
    set_mode(x);
}

void registry_put_subject_mode(struct registry_ctx *x)
{
    set_mode(x);
}

static void unset_mode(struct registry_ctx *x)
{
    struct registry_name name;
    if (!scope(x, &name) || !may_change(x, name))
        return;
    const struct view_subject *s = own(x, name);
    if (s && s->mode != SUBJECT_UNSET) {
        struct bytes text = {0};
        registry_change(x, SUBJECT_MODE, name, s, NULL);
        x->out->change->remove = true;
        put_mode(&text, s->mode);
        done(x, &text);
    } else if (is_global(name)) {
        x->out->status = 200;
        put_mode(&x->out->body, SUBJECT_READWRITE);
    } else {
        registry_fail(x, SUBJECT_UNKNOWN, "Subject '%.*s' not found.",
                      SLICE_FMT(registry_name_text(name.context, name.name, x->arena)));
    }
}

void registry_delete_mode(struct registry_ctx *x)
{
    unset_mode(x);
}

void registry_delete_subject_mode(struct registry_ctx *x)
{
    unset_mode(x);
}
