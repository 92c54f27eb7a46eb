/* Feature checks for rolling upgrades, during which two releases run side by side. Anything that
 * only the newer release can read must not reach the catalogue before the upgrade is complete,
 * because an older node would exit on reading it. A change that introduces such a feature
 * therefore asks every node which features it supports. If any lack it or do not respond, the
 * change is rejected and names them. */
#include "api/internal.h"

static const struct {
    const char *word; /* as exchanged by nodes; for schemas, see schema_needs */
    const char *about;
} words[] = {
    {"governance.optional", "\"governance: optional\""},
    {"schema.metaschema", "a schema that refers to a metaschema of JSON Schema"},
    {"format.avro", "\"format: avro\""},
    {"format.msgpack", "\"format: msgpack\""},
    {"format.protobuf", "\"format: protobuf\""},
    {"mode.shadow", "\"mode: shadow\""},
    {"mode.quarantine", "\"mode: quarantine\""},
    {"key.schema", "\"key.schema\""},
    {"compatibility", "\"compatibility\" above NONE"},
    {"value.framing", "a framing or \"value.accept\""},
    {"value.unknown_fields", "\"value.unknown_fields\""},
    {"policy.proposals", "\"proposals\" in a policy"},
    {"policy.deletion", "\"deletion\" in a policy"},
};
enum { WORDS_N = sizeof words / sizeof *words };

void api_put_knowledge(struct json_writer *w)
{
    json_name(w, "knows");
    json_begin_array(w);
    for (size_t i = 0; i < WORDS_N; i++)
        json_put_cstr(w, words[i].word);
    json_end_array(w);
}

/* Requires all features, so that the cached result is valid for each of them. */
static bool knows(const struct api_part *part)
{
    struct json_doc doc = {0};
    size_t found = 0;
    if (api_part_parse(part, &doc)) {
        uint32_t list = json_get(&doc, 0, "knows");
        for (size_t k = 0; json_type(&doc, list) == JSON_ARRAY && k < WORDS_N; k++) {
            uint32_t i = json_first(&doc, list);
            while (i != JSON_NONE && !json_string_is(&doc, i, slice_str(words[k].word)))
                i = json_sibling(&doc, list, i);
            found += i != JSON_NONE;
        }
    }
    json_free(&doc);
    return found == WORDS_N;
}

static void on_told(struct api_ctx *x, struct api_pending *p, const struct api_part *part, size_t n)
{
    const char *lacking = "";
    for (size_t i = 0; i < n; i++)
        if (!knows(&part[i]))
            lacking = arena_printf(x->arena, "%s%s%d%s", lacking, *lacking ? ", " : "",
                                   part[i].node, part[i].status ? "" : " (does not respond)");
    for (size_t i = 0; i < x->view->nodes_n; i++) {
        const struct view_node *node = &x->view->node[i];
        if (slice_eq_str(node->state, "joining"))
            lacking = arena_printf(x->arena, "%s%s%d (has not started)", lacking,
                                   *lacking ? ", " : "", node->id);
    }
    if (*lacking) {
        bytes_free(&p->again);
        api_problem(
            x, 409, "nodes.older",
            "%.*s needs every node at this release or a later one; this is not confirmed for node "
            "%s. Upgrade, start or remove it (writ node remove), then apply this again",
            SLICE_FMT(p->name), lacking);
        return;
    }
    x->api->nodes_know_ms = p->expires_ms;
}

static const char *schema_word(const struct view *v, const struct request_document *d)
{
    const char *word = d->schema ? schema_needs(d->schema) : NULL;
    const struct view_topic *old = word ? view_topic_by_name(v, d->document->name) : NULL;
    struct schema *known = NULL;
    const char *old_word =
        old && view_topic_schema(old, &known) && known ? schema_needs(known) : NULL;
    return old_word && strcmp(word, old_word) == 0 ? NULL : word;
}

static bool asks_more(struct slice was, struct slice now)
{
    return now.n > 0 && !slice_eq_str(now, "NONE") && (was.n == 0 || slice_eq_str(was, "NONE"));
}

static bool names_schemas(const struct contract *c)
{
    return c->value.framing != FRAMING_NONE || c->key.framing != FRAMING_NONE ||
           c->value.accept != ACCEPT_LATEST;
}

/* Returns the feature for a field added after the first release, unless the topic already uses
 * it. */
static const char *field_word(const struct view *v, const struct document *d)
{
    const struct view_topic *old = view_topic_by_name(v, d->name);
    const struct contract *was = old ? old->contract : NULL, *now = &d->topic;
    if (now->key.schema_text.n && !(was && was->key.schema_text.n))
        return "key.schema";
    if (now->mode == MODE_SHADOW && !(was && was->mode == MODE_SHADOW))
        return "mode.shadow";
    if (now->mode == MODE_QUARANTINE && !(was && was->mode == MODE_QUARANTINE))
        return "mode.quarantine";
    if (asks_more(was ? was->value.compatibility : SLICE_NULL, now->value.compatibility))
        return "compatibility";
    if (now->value.unknown_fields && !(was && was->value.unknown_fields))
        return "value.unknown_fields";
    return names_schemas(now) && !(was && names_schemas(was)) ? "value.framing" : NULL;
}

static bool name_list_has(const struct name_list *list, const char *name)
{
    for (size_t i = 0; i < list->n; i++)
        if (slice_eq_str(list->item[i], name))
            return true;
    return false;
}

/* Does the new policy allow this where the old one did not? */
static bool begins_to_allow(const struct name_list *was, const struct name_list *now,
                            const char *what)
{
    return name_list_has(now, what) && !(was && name_list_has(was, what));
}

static const char *policy_word(const struct view *v, const struct document *d)
{
    const struct view_document *old = view_document_by_name(v, DOCUMENT_POLICY, d->name);
    bool optional = d->policy.governance == GOVERNANCE_OPTIONAL;
    if (optional && !(old && old->document->policy.governance == GOVERNANCE_OPTIONAL))
        return "governance.optional";
    const struct policy *was = old ? &old->document->policy : NULL;
    if (d->policy.compatibility.n > 0 && !(was && was->compatibility.n > 0))
        return "compatibility";
    if (begins_to_allow(was ? &was->allowed_formats : NULL, &d->policy.allowed_formats, "avro"))
        return "format.avro";
    if (begins_to_allow(was ? &was->allowed_formats : NULL, &d->policy.allowed_formats, "msgpack"))
        return "format.msgpack";
    if (begins_to_allow(was ? &was->allowed_formats : NULL, &d->policy.allowed_formats, "protobuf"))
        return "format.protobuf";
    if (begins_to_allow(was ? &was->modes_allowed : NULL, &d->policy.modes_allowed, "shadow"))
        return "mode.shadow";
    if (begins_to_allow(was ? &was->modes_allowed : NULL, &d->policy.modes_allowed, "quarantine"))
        return "mode.quarantine";
    if (d->policy.proposals && !(was && was->proposals))
        return "policy.proposals";
    if ((d->policy.deletion_grace_ms > 0 && !(was && was->deletion_grace_ms > 0)) ||
        (d->policy.deletion_approval == 1 && !(was && was->deletion_approval == 1)))
        return "policy.deletion";
    return NULL;
}

/* Describes a feature that the document newly introduces and older releases cannot read, or
 * returns NULL. */
static const char *news(const struct view *v, const struct request_document *d)
{
    const char *word = d->document && d->document->kind == DOCUMENT_POLICY
                           ? policy_word(v, d->document)
                           : schema_word(v, d);
    if (!word && d->document && d->document->kind == DOCUMENT_TOPIC)
        word = field_word(v, d->document);
    for (size_t i = 0; i < WORDS_N && word; i++)
        if (strcmp(words[i].word, word) == 0)
            return words[i].about;
    return NULL;
}

bool api_must_ask_nodes(struct api_ctx *x, struct request *r)
{
    const char *brings = NULL;
    if (r->apply.keeps_versions) /* all nodes were asked when its policy was applied */
        return false;
    for (size_t i = 0; i < r->apply.documents_n && !brings; i++)
        brings = news(x->view, &r->apply.documents[i]);
    int64_t age_ms = x->call->now_ms - x->api->nodes_know_ms;
    if (!brings || (age_ms >= 0 && age_ms < API_KNOWN_MS))
        return false;
    struct api_pending *p = api_pending_new(x);
    p->expires_ms = x->call->now_ms;
    p->name = slice_str(brings);
    p->on_gathered = on_told;
    api_call_encode(x->first ? x->first : x->call, x->first ? &x->first_caller : &x->caller,
                    SLICE_NULL, &p->again);
    api_gather_all(x, p, SLICE_LIT("/healthz"), SLICE_NULL);
    request_free(r);
    return true;
}
