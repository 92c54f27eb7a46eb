/* Translates a request for an operation into the command that performs it. Values from the request
 * appear only as "--option=VALUE" or after "--", so none can be taken for another option. */
#include "api/access/seal.h"
#include "api/internal.h"
#include "api/masks/clearance.h"
#include "base/codec.h"
#include "base/json_value.h"
#include "catalogue/access/sessions.h"
#include "catalogue/view_defaults.h"

#include <stdlib.h>

enum { WORDS_MAX = 64, TOPICS_MAX = 50, TEXT_MAX_BYTES = 1024, ID_RANDOM_BYTES = 8 };
enum { SETS_MAX = 32, GUARDS_MAX = 3, EXPRESSION_MAX_BYTES = 100000 /* a word of a command */ };
enum { SAMPLE_DEFAULT = 1000, SAMPLE_MAX = 1000000 };

struct draft {
    struct api_ctx *x;
    struct api_pending *p;
    struct json_doc body;
    struct slice document;
    const char **word;
    size_t words_n;
    size_t text_max_bytes; /* of the values that are added next */
};

static void add_word(struct draft *d, const char *word)
{
    d->word[d->words_n++] = word;
}

static bool is_plain(struct slice text, size_t max_bytes)
{
    return text.n > 0 && text.n <= max_bytes && !slice_find(text, 0);
}

/* These functions return false after responding with a problem. */

static bool reject(struct draft *d, const char *member, const char *expected)
{
    api_problem(d->x, 422, "value.invalid", "%s must be %s", member, expected);
    return false;
}

static bool add_value(struct draft *d, uint32_t at, const char *member, const char *option)
{
    struct slice text = json_string_or_null(&d->body, at, d->x->arena);
    if (!is_plain(text, d->text_max_bytes))
        return reject(d, member,
                      arena_printf(d->x->arena, "a string of 1 to %zu bytes", d->text_max_bytes));
    add_word(d, arena_printf(&d->p->arena, "--%s=%.*s", option, SLICE_FMT(text)));
    return true;
}

static bool add_text(struct draft *d, const char *member)
{
    uint32_t at = json_get(&d->body, 0, member);
    return json_type(&d->body, at) == JSON_NULL || add_value(d, at, member, member);
}

static bool add_list(struct draft *d, const char *member, const char *option, uint32_t most)
{
    uint32_t list = json_get(&d->body, 0, member);
    if (json_type(&d->body, list) == JSON_NULL)
        return true;
    if (json_type(&d->body, list) != JSON_ARRAY || d->body.node[list].count > most)
        return reject(d, member, arena_printf(d->x->arena, "a list of at most %u strings", most));
    for (uint32_t i = json_first(&d->body, list); i != JSON_NONE;
         i = json_sibling(&d->body, list, i))
        if (!add_value(d, i, arena_printf(d->x->arena, "each of %s", member), option))
            return false;
    return true;
}

static bool add_flag(struct draft *d, const char *member, const char *flag)
{
    enum json_type type = json_type(&d->body, json_get(&d->body, 0, member));
    if (type == JSON_TRUE)
        add_word(d, flag);
    return type == JSON_TRUE || type == JSON_FALSE || type == JSON_NULL ||
           reject(d, member, "true or false");
}

static bool begin(struct draft *d, struct api_ctx *x, const char *const *members, size_t n)
{
    *d = (struct draft){.x = x, .p = api_pending_new(x), .text_max_bytes = TEXT_MAX_BYTES};
    d->word = arena_zalloc(&d->p->arena, WORDS_MAX, sizeof *d->word);
    return api_body(x, &d->body) && api_known_members(x, &d->body, 0, members, n);
}

static int compare_groups(const void *a, const void *b)
{
    return memcmp(a, b, ISSUER_GROUP_BYTES);
}

/* The same principal may have fewer permissions with a named token or with other groups. */
static const char *owner_of(const struct caller *c, struct arena *a)
{
    struct issuer_groups groups = c->groups; /* a renewed token may list them in another order */
    char text[ISSUER_GROUPS_TEXT_BYTES];
    qsort(groups.digests, groups.size_bytes / ISSUER_GROUP_BYTES, ISSUER_GROUP_BYTES,
          compare_groups);
    issuer_groups_write(issuer_groups_digests(&groups), text);
    return arena_printf(a, "%d %s %s %s", caller_is_root(c), text, c->token, c->principal);
}

static void on_reply(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    (void)r; /* its body becomes the response body */
    x->resp->status = p->route->status;
    x->resp->content_type = "application/json";
    if (p->question.work.step == API_OPERATION_START)
        api_field(x, "Location", "/v1/operations/%s", p->question.work.id);
    if (p->name.n) /* the topic whose records the operation reads */
        bytes_printf(&x->resp->topics_read, "%.*s\n", SLICE_FMT(p->name));
}

static void ask(struct api_ctx *x, struct api_pending *p, struct api_operation work)
{
    p->question.operation = "getOperation";
    p->question.work = work;
    p->takes_body = true;
    p->on_reply = on_reply;
    api_ask(x, p);
}

static bool write_input(struct draft *d, struct bytes *out)
{
    struct api_ctx *x = d->x;
    struct caller delegate = x->caller;
    seal_limit(x->view, &delegate, x->call->now_ms, SESSION_LIFETIME_MAX_MS);
    bytes_add_str(out, SEAL_OPERATION_PREFIX);
    if (!seal_caller(x->view, SEAL_OPERATION, &delegate, x->call->random, out)) {
        api_problem(x, 503, "unavailable", "the cluster has no key for sessions yet");
        return false;
    }
    bytes_printf(out, " %.*s\n", SLICE_FMT(x->call->correlation_id));
    bytes_add_slice(out, d->document);
    return true;
}

/* Starts the operation if the draft is valid, and frees the draft. */
static void finish(struct draft *d, bool valid, const char *kind, struct slice argument)
{
    struct api_ctx *x = d->x;
    struct arena *a = &d->p->arena;
    struct bytes input = {0}, id = {0};
    if (valid &&
        (is_plain(argument, TEXT_MAX_BYTES) ||
         reject(d, "the name", "a string of 1 to 1024 bytes")) &&
        write_input(d, &input)) {
        add_word(d, "--");
        add_word(d, arena_strdup(a, argument));
        bytes_printf(&id, "%d-", x->api->config.node_id);
        hex_add(&id, slice_of(x->call->random + SEAL_NONCE_BYTES, ID_RANDOM_BYTES));
        ask(x, d->p,
            (struct api_operation){.step = API_OPERATION_START,
                                   .id = arena_strdup(a, bytes_slice(&id)),
                                   .owner = owner_of(&x->caller, a),
                                   .principal = arena_printf(a, "%s", x->caller.principal),
                                   .kind = kind,
                                   .word = d->word,
                                   .words_n = d->words_n,
                                   .input = arena_copy(a, bytes_slice(&input))});
    } else {
        api_pending_free(d->p);
    }
    bytes_free(&input);
    bytes_free(&id);
    json_free(&d->body);
}

void api_start_redrive(struct api_ctx *x)
{
    static const char *const members[] = {"group", "dry_run", "overwrite", "accept",
                                          "where", "set",     "discard"};
    struct draft d;
    bool valid = begin(&d, x, members, sizeof members / sizeof *members) && api_topic_or_404(x) &&
                 api_gets_real_data(x, x->param[0], PURPOSE_COMPARE) && add_text(&d, "group") &&
                 add_flag(&d, "dry_run", "--dry-run") && add_flag(&d, "overwrite", "--overwrite") &&
                 add_list(&d, "accept", "accept", GUARDS_MAX) &&
                 add_flag(&d, "discard", "--discard");
    d.text_max_bytes = EXPRESSION_MAX_BYTES;
    valid = valid && add_text(&d, "where") && add_list(&d, "set", "set", SETS_MAX);
    finish(&d, valid, "redrive", x->param[0]);
}

static bool has_one_target(struct draft *d)
{
    bool to = json_type(&d->body, json_get(&d->body, 0, "to")) != JSON_NULL;
    bool shift = json_type(&d->body, json_get(&d->body, 0, "shift")) != JSON_NULL;
    if (json_type(&d->body, json_get(&d->body, 0, "delete")) == JSON_TRUE)
        return !(to || shift) || reject(d, "exactly one of to, shift and delete", "given");
    return to != shift || reject(d, "exactly one of to and shift", "given");
}

void api_start_reset(struct api_ctx *x)
{
    static const char *const members[] = {"to", "shift", "topics", "execute", "delete"};
    struct draft d;
    bool valid = begin(&d, x, members, 5) && has_one_target(&d) && add_text(&d, "to") &&
                 add_text(&d, "shift") && add_list(&d, "topics", "topic", TOPICS_MAX) &&
                 add_flag(&d, "execute", "--execute") && add_flag(&d, "delete", "--delete");
    finish(&d, valid, "reset", api_group_name(x));
}

void api_start_group_records(struct api_ctx *x)
{
    static const char *const members[] = {"topic", "from", "retry", "give_up", "message"};
    struct draft d;
    bool valid = begin(&d, x, members, 5) &&
                 add_value(&d, json_get(&d.body, 0, "topic"), "topic", "topic") &&
                 add_text(&d, "from") && add_text(&d, "retry") && add_text(&d, "message");
    if (valid && json_type(&d.body, json_get(&d.body, 0, "give_up")) != JSON_NULL)
        valid = add_value(&d, json_get(&d.body, 0, "give_up"), "give_up", "give-up");
    finish(&d, valid, "records", api_group_name(x));
}

static bool add_sample_size(struct draft *d)
{
    uint32_t at = json_get(&d->body, 0, "records");
    int64_t n = SAMPLE_DEFAULT;
    if (at != JSON_NONE && (!json_int64(&d->body, at, &n) || n < 1 || n > SAMPLE_MAX))
        return reject(d, "records", "a number from 1 to 1000000");
    add_word(d, arena_printf(&d->p->arena, "--records=%lld", (long long)n));
    return true;
}

static bool add_contract(struct draft *d)
{
    struct document_errors errors = {0};
    uint32_t at = json_get(&d->body, 0, "document");
    if (json_type(&d->body, at) != JSON_OBJECT)
        return reject(d, "document", "the topic's new contract");
    struct defaults_source defaults = view_defaults(d->x->view);
    struct document *contract = document_parse_with_defaults(&d->body, at, &defaults, &errors);
    bool valid =
        contract && contract->kind == DOCUMENT_TOPIC && slice_eq(contract->name, d->x->param[0]);
    if (!contract)
        api_problem_list(d->x, 422, "document.refused", "the contract is not valid", &errors);
    else if (!valid)
        (void)reject(d, "document", "a contract of this topic");
    d->document = json_raw(&d->body, at);
    if (valid && contract->topic.defaults.paths.n) {
        struct bytes whole = {0};
        document_write(contract, &whole);
        d->document = arena_copy(d->x->arena, bytes_slice(&whole));
        bytes_free(&whole);
    }
    document_free(contract);
    document_errors_free(&errors);
    return valid;
}

void api_start_sample(struct api_ctx *x)
{
    static const char *const members[] = {"document", "records"};
    struct draft d;
    bool valid = begin(&d, x, members, 2) && api_topic_or_404(x) &&
                 api_gets_real_data(x, x->param[0], PURPOSE_EVIDENCE) && add_sample_size(&d) &&
                 add_contract(&d);
    if (valid && api_sees(x, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, x->param[0]))
        d.p->name = arena_copy(&d.p->arena, x->param[0]);
    finish(&d, valid, "sample", x->param[0]);
}

/* ---- An operation is known only to the node whose ID begins its own ---- */

static void reject_unknown(struct api_ctx *x)
{
    api_problem(x, 404, err_code_name(ERR_NOT_FOUND), "there is no such operation");
}

static void on_remote(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                      size_t n)
{
    struct json_writer w;
    (void)p;
    (void)n;
    if (part->status == 200) {
        api_json(x, 200, &w);
        json_put_raw(&w, bytes_slice(&part->body));
    } else if (part->status == 404) {
        reject_unknown(x);
    } else {
        api_problem(x, 503, "unavailable", "node %d, which runs the operation, does not respond",
                    part->node);
    }
}

static void find_operation(struct api_ctx *x, bool cancels)
{
    struct slice id = x->param[0], rest = id;
    int32_t node = (int32_t)slice_take_digits(&rest, 9);
    bool is_here = node == x->api->config.node_id || (x->call->passed_on && api_scope_node(x));
    if (!is_plain(id, TEXT_MAX_BYTES) || (!is_here && !view_node_by_id(x->view, node))) {
        reject_unknown(x);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    if (is_here) {
        ask(x, p,
            (struct api_operation){
                .step = cancels ? API_OPERATION_CANCEL : API_OPERATION_GET,
                .id = arena_strdup(&p->arena, id),
                .owner = caller_is_root(&x->caller) ? NULL : owner_of(&x->caller, &p->arena)});
        return;
    }
    p->on_gathered = on_remote;
    api_gather_one(x, p, node, x->call->path);
    p->part[0].post = cancels;
}

void api_get_operation(struct api_ctx *x)
{
    find_operation(x, false);
}

void api_cancel_operation(struct api_ctx *x)
{
    find_operation(x, true);
}
