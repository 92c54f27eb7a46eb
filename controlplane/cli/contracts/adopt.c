/* writ adopt: prints contracts for the topics that have none. */
#include "cli/internal.h"

static int fetch(struct cli *c, const char *filter, const char *name, struct bytes *items)
{
    struct bytes path = {0};
    bytes_add_str(&path, "/v1/adoptions");
    query_add(&path, filter, name);
    query_add(&path, "team", cli_value(c, "team"));
    query_add(&path, "mode", cli_value(c, "mode"));
    query_add(&path, "rules", cli_flag(c, "rules") ? "true" : NULL);
    int rc = answer_list(c, bytes_cstr(&path), items);
    bytes_free(&path);
    return rc;
}

static bool is_empty(const struct bytes *items)
{
    return slice_eq_str(bytes_slice(items), "[]");
}

/* Sets *exists if there is a topic of this name. */
static int find_topic(struct cli *c, const char *name, bool *exists)
{
    struct bytes path = {0};
    struct answer a;
    kind_path(&path, "topics", name);
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    *exists = rc == 0 && a.status == 200;
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

/* The topic of this name if there is one, otherwise those with this prefix. */
static int find(struct cli *c, struct bytes *items)
{
    struct slice given = slice_str(c->argument[0]);
    bool exact = given.n && given.p[given.n - 1] != '*', exists = false;
    struct bytes name = {0};
    bytes_add(&name, given.p, given.n - (given.n && !exact));
    int rc = exact ? fetch(c, "topic", bytes_cstr(&name), items) : 0;
    if (rc == 0 && exact && is_empty(items))
        rc = find_topic(c, bytes_cstr(&name), &exists);
    if (rc == 0 && exists)
        rc = cli_fail(CLI_REFUSED,
                      "%s already has a contract or cannot have one; writ get topic %s -o yaml "
                      "prints it",
                      c->argument[0], c->argument[0]);
    if (rc == 0 && (!exact || is_empty(items)))
        rc = fetch(c, "prefix", bytes_cstr(&name), items);
    if (rc == 0 && is_empty(items))
        rc = cli_fail(CLI_REFUSED,
                      "no topic without a contract%s begins with \"%s\", among those that you may "
                      "describe; unless a Link has copied it, such a topic needs an administrator "
                      "or a Grant with the role owner",
                      cli_flag(c, "rules") ? " or with conditions to copy" : "", bytes_cstr(&name));
    bytes_free(&name);
    return rc;
}

static void note_unenforced(const struct json_doc *doc, uint32_t list, struct slice topic)
{
    struct arena a;
    arena_init(&a, 0);
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
        (void)fprintf(stderr, "%.*s: the condition %s is not copied: %s.\n", SLICE_FMT(topic),
                      json_cstr(doc, json_get(doc, i, "name"), &a),
                      json_cstr(doc, json_get(doc, i, "detail"), &a));
    arena_free(&a);
}

/* Notes go to standard error, so that the output can be applied as it is. */
static int check(struct cli *c, const struct json_doc *doc, uint32_t item)
{
    struct slice name = json_raw(doc, json_get(doc, item, "name"));
    uint32_t contract = json_get(doc, item, "document");
    uint32_t unenforced = json_get(doc, item, "unenforced");
    if (unenforced != JSON_NONE)
        note_unenforced(doc, unenforced, name);
    if (json_type(doc, json_get(doc, item, "has_contract")) == JSON_TRUE &&
        (cli_value(c, "team") || cli_value(c, "mode")))
        (void)fprintf(stderr, "%.*s has a contract, which keeps its team and mode.\n",
                      SLICE_FMT(name));
    if (json_string_is(doc, json_get(doc, contract, "team"), SLICE_LIT("")))
        return cli_usage(c, "no policy names a team for %.*s: give its owner with --team",
                         SLICE_FMT(name));
    if (json_type(doc, json_get(doc, item, "exists")) == JSON_FALSE)
        (void)fprintf(stderr, "%.*s has a schema but does not exist yet: check its partitions.\n",
                      SLICE_FMT(name));
    if (json_string_is(doc, json_at(doc, contract, SLICE_LIT("/value/format")), SLICE_LIT("bytes")))
        (void)fprintf(stderr, "%.*s has no registered value schema: its format is bytes.\n",
                      SLICE_FMT(name));
    return 0;
}

static int print(struct cli *c, const struct json_doc *doc)
{
    struct bytes out = {0};
    bool json = c->format == CLI_JSON;
    int rc = 0;
    for (uint32_t i = json_first(doc, 0); i != JSON_NONE && rc == 0; i = json_sibling(doc, 0, i)) {
        uint32_t contract = json_get(doc, i, "document");
        rc = check(c, doc, i);
        if (json) {
            bytes_add_str(&out, out.n ? "," : "{\"documents\":[");
            bytes_add_slice(&out, json_raw(doc, contract));
        } else {
            bytes_add_str(&out, out.n ? "---\n" : "");
            yaml_write(doc, contract, &out);
        }
    }
    bytes_add_str(&out, json ? "]}\n" : "");
    if (rc == 0)
        (void)fwrite(out.p, 1, out.n, stdout);
    bytes_free(&out);
    return rc;
}

int cli_adopt(struct cli *c)
{
    static const char *const modes[] = {"enforce", "quarantine", "shadow", "off"};
    const char *mode = cli_value(c, "mode");
    struct bytes items = {0};
    struct json_doc doc = {0};
    int rc = mode ? cli_known(c, "mode", slice_str(mode), modes, sizeof modes / sizeof *modes) : 0;
    if (rc == 0)
        rc = find(c, &items);
    if (rc == 0 && json_parse(&doc, bytes_slice(&items), NULL, NULL) != 0)
        rc = cli_fail(CLI_UNREACHABLE, "the response is not a list of contracts");
    if (rc == 0)
        rc = print(c, &doc);
    json_free(&doc);
    bytes_free(&items);
    return rc;
}
