/* The files of the directory of drafts. */
#include "policy/limits.h"
#include "survey/internal.h"

#include <inttypes.h>

enum { FILE_NAME_MAX_BYTES = 100 };

#define OWNERS_FILE "_owners.yaml" /* no topic's file begins with an underscore */

/* A name gets a digest if a file of that name would be hidden, be taken for a schema, or collide
 * with another where file names ignore case. */
static void put_file_name(const char *topic, struct bytes *out)
{
    size_t n = strlen(topic);
    bool is_plain = n > 0 && n <= FILE_NAME_MAX_BYTES && !strchr("._-", topic[0]) &&
                    strspn(topic, "abcdefghijklmnopqrstuvwxyz0123456789._-") == n &&
                    !strstr(topic, ".schema");
    if (is_plain)
        bytes_printf(out, "%s.yaml", topic);
    else
        bytes_printf(out, "%s%.*s+%08" PRIx32 ".yaml", strchr("._-", topic[0]) ? "topic" : "",
                     FILE_NAME_MAX_BYTES, topic, (uint32_t)hash_bytes(slice_str(topic), 0));
}

#define INTERNAL_COMMENT                                                                           \
    "# These are named like the state topics of Kafka Streams or Connect, which need no\n"         \
    "# contract. List each in the Producer of its application. For Streams, write\n"               \
    "# groups: [APPLICATION-ID] and internal: [APPLICATION-ID-*].\n"

/* The Producers of the topics that have a draft, or of the internal ones. */
static void put_producers(const struct survey *s, bool of_state, struct bytes *out)
{
    size_t n = 0;
    for (size_t i = 0; i < s->results_n; i++) {
        if (of_state ? !s->result[i].holds_state : s->result[i].draft.n == 0)
            continue;
        if (n % POLICY_LIST_MAX == 0)
            bytes_printf(out,
                         "---\n%skind: Producer\nname: " SURVEY_TEAM "-%s%zu\nteam: " SURVEY_TEAM
                         "\nprincipals: [anonymous]\n%s:\n",
                         of_state ? INTERNAL_COMMENT : "", of_state ? "internal-" : "",
                         n / POLICY_LIST_MAX + 1, of_state ? "internal" : "topics");
        bytes_printf(out, "  - \"%s\"\n", s->result[i].name);
        n++;
    }
}

static void put_owners(const struct survey *s, struct bytes *out)
{
    bytes_add_str(out,
                  "# TODO: Replace these with the teams and applications that own the topics.\n"
                  "# Without a Producer, every record violates its contract. The principal\n"
                  "# `anonymous` stands for all clients that do not log in.\n"
                  "kind: Team\nname: " SURVEY_TEAM "\n");
    put_producers(s, false, out);
    put_producers(s, true, out);
}

static void put_version(struct survey *s, const struct source_version *v, struct json_writer *w)
{
    static const char *const types[] = {
        [SCHEMA_JSON] = "JSON", [SCHEMA_AVRO] = "AVRO", [SCHEMA_PROTOBUF] = "PROTOBUF"};
    char guid[SURVEY_GUID_SIZE];
    if (v->schema->name.id <= 0 && s->highest_id < INT32_MAX) /* only its GUID matters */
        v->schema->name.id = ++s->highest_id;
    writer_guid_text(&v->schema->name, guid);
    json_begin_object(w);
    json_member_cstr(w, "subject", v->subject);
    json_member_int(w, "id", v->schema->name.id);
    if (v->schema->has_guid)
        json_member_cstr(w, "guid", guid);
    json_member_cstr(w, "schemaType", types[v->schema->format]);
    json_member_text(w, "schema", v->schema->text);
    json_end_object(w);
}

/* One version on each line. */
static void put_versions(struct survey *s, struct bytes *out)
{
    struct json_writer w;
    for (size_t i = 0; i < s->results_n; i++) {
        for (size_t k = 0; k < s->result[i].versions_n; k++) {
            bytes_add_str(out, out->n > 0 ? ",\n" : "[\n");
            json_writer_init(&w, out);
            put_version(s, &s->result[i].version[k], &w);
        }
    }
    bytes_add_str(out, out->n > 0 ? "\n]\n" : "");
}

bool survey_write_contracts(struct survey *s,
                            bool (*put)(void *arg, const char *name, struct slice text), void *arg)
{
    struct bytes text = {0};
    put_owners(s, &text);
    bool ok = put(arg, OWNERS_FILE, bytes_slice(&text));
    bytes_clear(&text);
    put_versions(s, &text);
    ok = ok && (text.n == 0 || put(arg, SURVEY_SCHEMAS_FILE, bytes_slice(&text)));
    for (size_t i = 0; i < s->results_n && ok; i++) {
        bytes_clear(&text);
        put_file_name(s->result[i].name, &text);
        ok = s->result[i].draft.n == 0 || put(arg, bytes_cstr(&text), s->result[i].draft);
    }
    bytes_free(&text);
    return ok;
}
