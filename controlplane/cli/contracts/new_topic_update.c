#include "cli/contracts/new_topic_update.h"

#include "base/json_read.h"
#include "documents/documents.h"
#include "documents/schema_update.h"

static const struct json_limits limits = {.max_depth = 512};

/* Loads the path, and appends the topic's contract and the name of its file. */
static int find_contract(const char *path, const char *topic, struct bytes *json,
                         struct bytes *file)
{
    struct documents all = {.team = "unknown"}; /* a channel needs no team for this purpose */
    struct json_doc doc = {0};
    struct err err = {0};
    int rc = documents_add(&all, path, &err) == 0 ? 0 : cli_fail(CLI_USAGE, "%s", err.msg);
    for (size_t i = 0; i < all.n && rc == 0; i++) {
        const struct document_place *place = &all.place[i];
        struct slice text = slice_of(all.json.p + place->from, place->n);
        if (json_parse(&doc, text, &limits, NULL) != 0 ||
            !json_string_is(&doc, json_find(&doc, 0, "kind"), SLICE_LIT("Topic")) ||
            !json_string_is(&doc, json_find(&doc, 0, "name"), slice_str(topic)))
            continue;
        if (file->n > 0)
            rc = cli_fail(CLI_USAGE, "%s:%zu: a second contract of %s; the first is in %s",
                          place->file, place->line, topic, bytes_cstr(file));
        bytes_add_slice(json, text);
        bytes_add_str(file, place->file);
    }
    if (rc == 0 && file->n == 0)
        rc = cli_fail(CLI_USAGE, "%s has no contract of %s; without -f, the command prints one",
                      path, topic);
    json_free(&doc);
    documents_free(&all);
    return rc;
}

static int check_update_options(struct cli *c)
{
    static const char *const fields[] = {"team", "description", "type"};
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        if (cli_value(c, fields[i]))
            return cli_usage(c, "-f changes only the schema, so omit --%s", fields[i]);
    if (cli_value_at(c, "file", 1) || strcmp(cli_value(c, "file"), "-") == 0)
        return cli_usage(c, "give -f one file or directory");
    return 0;
}

int new_topic_find_contract(struct cli *c, struct bytes *json)
{
    struct bytes file = {0};
    int rc = check_update_options(c);
    if (rc == 0)
        rc = find_contract(cli_value(c, "file"), c->argument[0], json, &file);
    bytes_free(&file);
    return rc;
}

int new_topic_update(struct cli *c, struct draft *d)
{
    struct schema_update u = {
        .topic = d->name, .format = d->source->format, .schema = bytes_slice(&d->source->schema)};
    struct bytes json = {0}, file = {0};
    struct err err = {0};
    int rc = check_update_options(c);
    if (rc == 0)
        rc = find_contract(cli_value(c, "file"), d->name, &json, &file);
    if (rc == 0 && schema_update_apply(&u, bytes_cstr(&file), &err) != 0)
        rc = cli_fail(err.code == ERR_IO ? CLI_REFUSED : CLI_USAGE, "%s", err.msg);
    if (rc == 0) {
        (void)printf("%s: the schema of %s %s\n", bytes_cstr(&u.file), d->name,
                     u.is_changed ? "was updated" : "is up to date");
        (void)fflush(stdout);
        bytes_clear(&file);
        rc = find_contract(cli_value(c, "file"), d->name, &d->json, &file);
    }
    if (rc == 0)
        draft_check_json(d);
    bytes_free(&u.file);
    bytes_free(&json);
    bytes_free(&file);
    return rc;
}
