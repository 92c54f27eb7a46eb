#include "cli/upgrade/upgrade_notes.h"

#include "policy/access/quota.h"
#include "policy/frameworks.h"
#include "policy/kept_values.h"
#include "policy/masks/personal.h"
#include "policy/masks/schema_marks.h"
#include "policy/webhooks/webhook_group.h"

#include <stdarg.h>

struct notes {
    const struct cli *cli;
    struct arena arena;
    const char *heading; /* printed before the next note; NULL: it has been */
    int32_t nodes_n;
    bool has_backups;
    /* A node of release 0.7.0 shows a contract as it is stored, without the values that it keeps.
     */
    struct document *(*parse)(const struct json_doc *, uint32_t, struct document_errors *);
};

/* A response, or all items of a list as one array. */
struct fetched {
    struct bytes text;
    struct json_doc doc;
    uint32_t root; /* JSON_NONE: it could not be read */
};

static __attribute__((format(printf, 2, 3))) void note(struct notes *x, const char *format, ...)
{
    va_list arguments;
    if (x->heading)
        (void)printf("%s\n", x->heading);
    x->heading = NULL;
    (void)printf("  ");
    va_start(arguments, format);
    (void)vprintf(format, arguments);
    va_end(arguments);
    (void)printf("\n");
}

/* ---- Reading the cluster ---- */

static struct fetched parsed(struct bytes text, int rc, const char *path)
{
    struct fetched f = {.text = text};
    if (rc != 0 || json_parse(&f.doc, bytes_slice(&f.text), NULL, NULL) != 0) {
        (void)fprintf(stderr, "writ: warning: %s cannot be read, so the list is incomplete\n",
                      path);
        f.root = JSON_NONE;
    }
    return f;
}

static struct fetched fetch_one(const struct notes *x, const char *path)
{
    struct answer a;
    struct bytes text = {0};
    int rc = answer_get(x->cli, "GET", path, NULL, &a);
    bytes_add_slice(&text, bytes_slice(&a.body));
    answer_free(&a);
    return parsed(text, rc, path);
}

static struct fetched fetch_list(const struct notes *x, const char *path)
{
    struct bytes text = {0};
    int rc = answer_list(x->cli, path, &text);
    return parsed(text, rc, path);
}

static void fetched_free(struct fetched *f)
{
    json_free(&f->doc);
    bytes_free(&f->text);
}

static uint32_t at(const struct fetched *f, uint32_t node, const char *pointer)
{
    return node == JSON_NONE ? JSON_NONE : json_at(&f->doc, node, slice_str(pointer));
}

static bool is_text(const struct fetched *f, uint32_t node, const char *pointer, const char *text)
{
    uint32_t i = at(f, node, pointer);
    return json_type(&f->doc, i) == JSON_STRING && json_string_is(&f->doc, i, slice_str(text));
}

static const char *name_of(struct notes *x, const struct fetched *f, uint32_t item)
{
    uint32_t name = at(f, item, "/name");
    return json_type(&f->doc, name) == JSON_STRING ? json_cstr(&f->doc, name, &x->arena) : "";
}

#define FOR_EACH_ITEM(f, list, item)                                                               \
    for (uint32_t item = json_first_item(&(f)->doc, list); (item) != JSON_NONE;                    \
         (item) = json_sibling(&(f)->doc, list, item))

/* Calls `visit` with each document of a list of the admin API. */
static void visit_documents(struct notes *x, const char *path,
                            void (*visit)(struct notes *x, const struct document *d))
{
    struct fetched f = fetch_list(x, path);
    FOR_EACH_ITEM(&f, f.root, item)
    {
        struct document_errors errors = {0};
        uint32_t node = at(&f, item, "/document");
        struct document *d =
            json_type(&f.doc, node) == JSON_OBJECT ? x->parse(&f.doc, node, &errors) : NULL;
        if (d) {
            visit(x, d);
            document_free(d);
        }
        document_errors_free(&errors);
    }
    fetched_free(&f);
}

static bool has_backups(const struct notes *x)
{
    struct fetched f = fetch_one(x, "/v1/audit?action=backup.complete&limit=1");
    bool has = f.root == JSON_NONE || at(&f, f.root, "/items/0") != JSON_NONE;
    fetched_free(&f);
    return has;
}

/* ---- Rules that release 0.7.0 applied only on request ---- */

static void note_quota(struct notes *x, const struct document *d)
{
    if (quota_team(&d->quota).n > 0 && !quota_limits_holdings(&d->quota))
        note(x,
             "Quota %.*s had no effect, and will limit the principals of the team %.*s: review it.",
             SLICE_FMT(d->name), SLICE_FMT(quota_team(&d->quota)));
}

static void note_policy(struct notes *x, const struct document *d)
{
    if (d->policy.prefix.n > 0 && d->policy.owner.n == 0 && d->policy.adopt.team.n == 0)
        note(x, "Policy %.*s gives the prefix %.*s to no team: state its `owner`.",
             SLICE_FMT(d->name), SLICE_FMT(d->policy.prefix));
}

static void note_grant(struct notes *x, const struct document *d)
{
    const struct grant *g = &d->grant;
    uint32_t operations = g->operations | access_role_operations(g->role, ACCESS_TOPIC);
    if (g->deny && g->topics.n > 0 && (operations & 1u << ACCESS_READ))
        note(x,
             "Grant %.*s will also deny the backups of its principals: back up with an API token.",
             SLICE_FMT(d->name));
}

static void note_access(struct notes *x)
{
    struct fetched access = fetch_one(x, "/v1/access");
    if (!is_text(&access, access.root, "/access", "off")) {
        note(x, "Only administrators will create topics under a prefix that no team owns: give "
                "each team's prefix a Policy with `owner`.");
        visit_documents(x, "/v1/policies", note_policy);
        visit_documents(x, "/v1/grants", note_grant);
    }
    fetched_free(&access);
}

static void note_streams_topics(struct notes *x)
{
    struct fetched f = fetch_list(x, "/v1/topics");
    FOR_EACH_ITEM(&f, f.root, item)
    {
        const char *name = name_of(x, &f, item);
        bool is_written = json_type(&f.doc, at(&f, item, "/document")) == JSON_OBJECT &&
                          at(&f, item, "/document/tags/" ADOPTION_TAG) == JSON_NONE;
        if (!is_written && frameworks_is_streams_internal(slice_str(name)))
            note(x,
                 "Topic %s is named like an internal topic of Kafka Streams, so a Kafka client "
                 "can delete it at once: if it is none, apply a contract for it.",
                 name);
    }
    fetched_free(&f);
}

static void note_runbooks(struct notes *x, const struct fetched *status)
{
    if (x->has_backups) {
        note(x, "A restored cluster will be held: add `writ restore --open` to your runbook.");
        note(x, "A restore from a location with several backups needs the backup's name: add it "
                "to your runbook.");
        note(x, "The chart's backup job will save secrets: add `backup-passphrase` to its "
                "`existingSecret`.");
    }
    if (at(status, status->root, "/site") != JSON_NONE)
        note(x, "A standby will serve no records while it cannot reach its primary, and a failover "
                "will keep clients out: add `writ restore --open` to your runbook.");
}

static bool runs_0_7(const struct fetched *status, uint32_t node)
{
    uint32_t version = at(status, node, "/version");
    return json_type(&status->doc, version) == JSON_STRING &&
           slice_starts(json_raw(&status->doc, version), SLICE_LIT("0.7."));
}

/* A node of release 0.7.0 reports the edition if its cluster has these rules already. */
static bool lacks_rules(const struct fetched *status)
{
    uint32_t nodes = at(status, status->root, "/nodes");
    FOR_EACH_ITEM(status, nodes, node)
    {
        if (runs_0_7(status, node))
            return at(status, node, "/edition") == JSON_NONE;
    }
    return false;
}

static void note_rules(struct notes *x, const struct fetched *status)
{
    x->heading = "Rules that apply from the first upgraded node on:";
    visit_documents(x, "/v1/quotas", note_quota);
    note_access(x);
    note_streams_topics(x);
    note_runbooks(x, status);
    /* A cluster knows neither its clients' code, nor the tickets that it has issued, nor its
     * containers. */
    note(x, "If you generate Python with `-f`, first state each topic's `value.formats` in its "
            "file, or the package can reject values that the topic accepts.");
    note(x, "If such a package has used another hash than its topic's `key.partitioner`, first "
            "state that hash in the contract, or a new package will move its keys.");
    note(x, "If you issue tickets, name keys and headers in their `include`, or they will be "
            "left out.");
    note(x, "If a node runs in a container with a memory limit, `memory-limit` will default "
            "to three quarters of it: check the limit.");
}

/* ---- Objects that have the results of release 0.3.0 ---- */

static bool schema_mentions(const struct fetched *f, uint32_t topic, const char *word)
{
    const uint32_t schemas[] = {at(f, topic, "/value/schema"), at(f, topic, "/key/schema")};
    for (size_t i = 0; i < 2; i++) {
        struct slice text = schemas[i] == JSON_NONE ? SLICE_LIT("") : json_raw(&f->doc, schemas[i]);
        if (memmem(text.p, text.n, word, strlen(word)) != NULL)
            return true;
    }
    return false;
}

static bool note_earlier_topics(struct notes *x)
{
    static const char *const options[][3] = {
        {"/behaviour/once_compare", "id",
         "a `once` ID that is reused for other content is rejected"},
        {"/behaviour/decoding", "newest", "records are decoded with the schema that wrote them"},
        {"/behaviour/empty_any", "fields", "an empty google.protobuf.Any is shown as {}"},
        {"/behaviour/proxy_decimals", "detect", "the REST Proxy rejects ambiguous Avro decimals"},
    };
    struct fetched f = fetch_one(x, "/v1/catalogue?behaviour=true");
    uint32_t documents = at(&f, f.root, "/documents");
    bool has_any = false;
    FOR_EACH_ITEM(&f, documents, d)
    {
        bool is_avro =
            is_text(&f, d, "/value/format", "avro") || is_text(&f, d, "/key/format", "avro");
        bool is_protobuf = is_text(&f, d, "/value/format", "protobuf") ||
                           is_text(&f, d, "/key/format", "protobuf");
        const bool matters[] = {at(&f, d, "/once") != JSON_NONE, is_avro || is_protobuf,
                                is_protobuf && schema_mentions(&f, d, "Any"),
                                is_avro && schema_mentions(&f, d, "decimal")};
        for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
            bool is_earlier = is_text(&f, d, options[i][0], options[i][1]);
            has_any |= is_earlier;
            if (is_earlier && matters[i])
                note(x, "Topic %s: %s.", name_of(x, &f, d), options[i][2]);
        }
    }
    fetched_free(&f);
    return has_any;
}

static void note_earlier_webhooks(struct notes *x)
{
    struct fetched f = fetch_list(x, "/v1/webhooks");
    FOR_EACH_ITEM(&f, f.root, item)
    {
        if (!is_text(&f, item, "/behaviour/origin", "earlier"))
            continue;
        if (is_text(&f, item, "/document/format", "cloudevent") &&
            at(&f, item, "/document/behaviour/cloudevent_data") == JSON_NONE)
            note(x,
                 "Webhook %s will deliver CloudEvents as they are stored: to prevent that, "
                 "state `behaviour.cloudevent_data: decoded` now.",
                 name_of(x, &f, item));
        if (at(&f, item, "/document/behaviour/overload") == JSON_NONE)
            note(x,
                 "Webhook %s will adapt its rate to the responses 429 and 503: to prevent that, "
                 "state `behaviour.overload: pause` now.",
                 name_of(x, &f, item));
    }
    fetched_free(&f);
}

static void note_earlier_group(struct notes *x, const char *name)
{
    struct bytes path = {0};
    bytes_add_str(&path, "/v1/groups");
    path_add(&path, name);
    struct fetched f = fetch_one(x, bytes_cstr(&path));
    if (is_text(&f, f.root, "/behaviour/origin", "earlier") &&
        is_text(&f, f.root, "/behaviour/share.assignment", "all"))
        note(x,
             "Share group %s will divide the partitions among its members, unless it has the "
             "setting `share.assignment=all`.",
             name);
    fetched_free(&f);
    bytes_free(&path);
}

static void note_earlier_objects(struct notes *x)
{
    x->heading = "Objects that will no longer have the results of release 0.3.0:";
    bool has_topics = note_earlier_topics(x);
    note_earlier_webhooks(x);
    struct fetched f = fetch_list(x, "/v1/groups");
    FOR_EACH_ITEM(&f, f.root, item)
    {
        const char *name = name_of(x, &f, item);
        if (is_text(&f, item, "/group_protocol", "share") &&
            !slice_starts(slice_str(name), SLICE_LIT(WEBHOOK_GROUP_PREFIX)))
            note_earlier_group(x, name);
    }
    fetched_free(&f);
    if (has_topics && x->has_backups)
        note(x, "Backups will keep the records that `writ topic cut` has removed: to prevent that, "
                "give the job `--cut-records forget`.");
}

/* ---- Masks that will hide what their schemas do not declare ---- */

static bool has_older_versions(struct notes *x, const struct document *d)
{
    struct fetched f =
        fetch_one(x, arena_printf(&x->arena, "/subjects/%.*s-value/versions", SLICE_FMT(d->name)));
    bool has = f.root == JSON_NONE || at(&f, f.root, "/1") != JSON_NONE;
    fetched_free(&f);
    return has;
}

/* Release 0.7.0 did not validate the values of such a topic for masking. */
static bool hid_nothing_in_values(struct notes *x, const struct contract *c, struct schema *schema)
{
    struct schema_marks marks = personal_schema_marks(c, false, &x->arena);
    marks.needs_declaration = false;
    struct schema_mask *mask = schema_mask_new(&schema, 1, &marks);
    bool has_marks = schema_mask_has_marks(mask);
    schema_mask_free(mask);
    return !has_marks;
}

/* An exact pointer of `show` applies to every version, as it did. */
static bool shows_unnamed_fields(const struct personal *p)
{
    for (size_t i = 0; i < p->show.n; i++)
        if (slice_eq_str(p->show.item[i], "value") ||
            (p->show.item[i].p[0] == '/' && slice_find(p->show.item[i], '*')))
            return true;
    return !personal_is_closed(p);
}

static void note_mask(struct notes *x, const struct document *d)
{
    const struct contract *c = &d->topic;
    struct document_errors errors = {0};
    struct schema *schema = NULL;
    if (!contract_masks(c) || c->value.format == SCHEMA_BYTES ||
        !shows_unnamed_fields(&c->personal))
        return;
    bool compiles = document_compile(d, &schema, &errors) == 0;
    struct slice hidden = compiles ? personal_find_undeclared(c, schema, &x->arena) : SLICE_LIT("");
    if (hidden.p)
        note(x,
             "Topic %.*s will hide what its schema does not declare, as in %.*s: declare what its "
             "readers need.",
             SLICE_FMT(d->name), SLICE_FMT(personal_field_name(hidden)));
    else if (has_older_versions(x, d))
        note(x,
             "Topic %.*s will hide any field that only older versions of its schema declare: if "
             "its readers need one, list it in `personal.show`.",
             SLICE_FMT(d->name));
    if (compiles && c->mode != MODE_ENFORCE && c->mode != MODE_QUARANTINE &&
        hid_nothing_in_values(x, c, schema))
        note(x, "Topic %.*s will withhold the records that violate its schema.",
             SLICE_FMT(d->name));
    schema_unref(schema);
    document_errors_free(&errors);
}

static void note_masks(struct notes *x, const struct fetched *status)
{
    uint32_t nodes = at(status, status->root, "/nodes");
    bool has_earlier_node = false;
    FOR_EACH_ITEM(status, nodes, node)
    {
        has_earlier_node |= runs_0_7(status, node);
    }
    x->heading = "Topics whose readers without clearance will see less:";
    if (has_earlier_node)
        visit_documents(x, "/v1/topics", note_mask);
}

/* ---- Values that existing topics keep ---- */

static void note_kept_values(struct notes *x, const struct document *d)
{
    struct kept_value kept[KEPT_VALUES_MAX];
    struct document_errors errors = {0};
    struct schema *value = NULL, *key = NULL;
    /* Without a schema, the list only gets longer. */
    (void)document_compile(d, &value, &errors);
    (void)document_compile_key(d, &key, &errors);
    size_t n = contract_kept_values(&d->topic, value, key, x->nodes_n, kept);
    for (size_t i = 0; i < n; i++)
        note(x, "Topic %.*s keeps `%s: %s`, so %s. To end that, state `%s`.", SLICE_FMT(d->name),
             kept[i].path, kept[i].value, kept[i].risk, kept[i].line);
    schema_unref(value);
    schema_unref(key);
    document_errors_free(&errors);
}

void upgrade_notes_print(const struct cli *c, const struct waiting_node *nodes, size_t n)
{
    struct notes x = {.cli = c};
    struct fetched status = fetch_one(&x, "/v1/status");
    bool has_begun = false;
    arena_init(&x.arena, 0);
    for (size_t i = 0; i < n; i++) {
        x.nodes_n += !nodes[i].gone;
        has_begun |= nodes[i].answers && !release_is_before(&nodes[i].runs, RELEASE_AFTER_LIVE);
    }
    x.parse = runs_0_7(&status, status.root) ? document_parse_stored : document_parse_response;
    x.has_backups = (lacks_rules(&status) || !has_begun) && has_backups(&x);
    if (lacks_rules(&status))
        note_rules(&x, &status);
    if (!has_begun) /* an upgraded node no longer knows which objects these are */
        note_earlier_objects(&x);
    x.heading = "Topics that keep a risky value until their contract states another:";
    visit_documents(&x, "/v1/topics", note_kept_values);
    note_masks(&x, &status);
    (void)fflush(stdout);
    fetched_free(&status);
    arena_free(&x.arena);
}
