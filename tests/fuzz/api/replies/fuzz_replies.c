/* What the nodes reply when the admin API asks several of them. The input is a line
 * "METHOD PATH BODY", and then the replies, separated by SEPARATOR. A reply begins with a digit
 * that chooses its status, and the last reply is repeated. "<ID of X.......>" stands for the ID of
 * the topic X. If every reply is JSON, so is the response. */
#include "../../../unit/registry/calls.h"
#include "base/check.h"
#include "base/json.h"
#include "base/mem.h"
#include "catalogue/access/ticket_key.h"

#define SEPARATOR "\n--\n"

enum { NODES = 3 };

static const char documents[] =
    "{\"documents\":[{\"kind\":\"Team\",\"name\":\"o\"},"
    "{\"kind\":\"Topic\",\"name\":\"o\",\"team\":\"o\",\"partitions\":2,\"index\":[\"/id\"],"
    "\"value\":{\"format\":\"json\",\"schema\":{\"type\":\"object\",\"properties\":{"
    "\"id\":{\"type\":\"string\"}}}},"
    "\"personal\":{\"mode\":\"label\",\"subjects\":{\"/id\":\"customer\"}}},"
    "{\"kind\":\"Topic\",\"name\":\"r\",\"team\":\"o\",\"value\":{\"format\":\"json\","
    "\"schema\":{\"type\":\"object\"}}},"
    "{\"kind\":\"Producer\",\"name\":\"o\",\"team\":\"o\",\"topics\":[\"o\",\"r\"],"
    "\"principals\":[\"anonymous\"],"
    "\"replies\":[{\"to\":\"o\",\"with\":[\"r\"],\"id\":\"/id\",\"within\":\"1s\"}]},"
    "{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"o\","
    "\"webhooks\":{\"networks\":[\"127.0.0.1/32\"]}},"
    "{\"kind\":\"Webhook\",\"name\":\"w\",\"team\":\"o\",\"topic\":\"o\","
    "\"url\":\"http://127.0.0.1:9/\"},"
    "{\"kind\":\"Link\",\"name\":\"l\",\"topics\":[\"l\"],"
    "\"source\":{\"kind\":\"kafka\",\"servers\":[\"127.0.0.1:9\"],\"tls\":\"off\"}}]}";

static struct calls *cluster;
static uint64_t initial_index;
static struct slice replies;
static size_t asked_n;
static bool are_all_json;

__typeof__(view_ticket_key) __wrap_view_ticket_key;

/* A search for records needs this key, and the cluster has no certificate authority. */
const uint8_t *__wrap_view_ticket_key(const struct view *v)
{
    static const uint8_t key[32] = {1};
    (void)v;
    return key;
}

__typeof__(view_proof_secret) __wrap_view_proof_secret;

const uint8_t *__wrap_view_proof_secret(const struct view *v)
{
    return __wrap_view_ticket_key(v);
}

/* The cluster is used again until a call changes it. */
static void set_up(void)
{
    if (cluster && cluster->index == initial_index)
        return;
    if (cluster)
        calls_free(cluster);
    cluster = calls_new();
    ASSERT(calls_send(cluster, "*POST /v1/apply", documents) == 200);
    struct request *r = request_new(REQUEST_TOPIC_CREATE);
    r->name = SLICE_LIT("o.dead.g");
    r->topic.partitions = REQUEST_DEAD_LETTERS_ONLY;
    calls_decide(cluster, r);
    for (int32_t id = 2; id <= NODES; id++)
        calls_add_node(cluster, id);
    initial_index = cluster->index;
}

static void put_topic_ids(struct bytes *body)
{
    const struct view *v = catalogue_view(cluster->catalogue);
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        char placeholder[] = "<ID of ........>";
        memcpy(placeholder + 7, t->name.p, t->name.n < 8 ? t->name.n : 8);
        for (uint8_t *p; body->n > 0 && (p = memmem(body->p, body->n, placeholder, sizeof t->id));)
            memcpy(p, &t->id, sizeof t->id);
    }
    view_unref(v);
}

static bool is_json(struct slice text)
{
    struct json_doc doc = {0};
    int rc = json_parse(&doc, text,
                        &(struct json_limits){.max_depth = 1000, .allow_duplicates = true}, NULL);
    json_free(&doc);
    return rc == 0;
}

static void reply(struct api_part *part)
{
    static const int status[] = {0, 204, 200, 403, 404, 503};
    const uint8_t *end = memmem(replies.p, replies.n, SEPARATOR, strlen(SEPARATOR));
    struct slice text = end ? slice_of(replies.p, (size_t)(end - replies.p)) : replies;
    if (end)
        replies = slice_from(replies, text.n + strlen(SEPARATOR));
    asked_n++;
    part->status = text.n > 0 ? status[text.p[0] % (sizeof status / sizeof *status)] : 0;
    if (part->status == 0)
        return;
    bytes_add_slice(&part->body, slice_from(text, 1));
    put_topic_ids(&part->body);
    are_all_json &= is_json(bytes_slice(&part->body));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = slice_find(slice_of(data, size), '\n');
    if (!end)
        return -1;
    char *line = mem_strndup((const char *)data, (size_t)(end - data));
    char *path = strchr(line, ' '), *body = path ? strchr(path + 1, ' ') : NULL;
    if (body)
        *body++ = '\0';
    replies = slice_from(slice_of(data, size), (size_t)(end + 1 - data));
    asked_n = 0;
    are_all_json = true;
    set_up();
    cluster->reply = reply;
    int status = path && path[1] == '/' ? calls_send(cluster, line, body) : 0;
    struct slice text = bytes_slice(&cluster->text);
    if (status != 0 && asked_n > 0 && are_all_json && text.n > 0 && text.p[0] == '{')
        ASSERT(is_json(text));
    mem_free(line);
    return asked_n > 0 ? 0 : -1; /* registry_calls keeps the other inputs */
}
