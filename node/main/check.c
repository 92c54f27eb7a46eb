/* writ check validates a directory of documents without a node. It runs the admin API over a
 * private catalogue, so its rules, messages and exit codes are the same as a cluster's. */
#include "main/check.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "decide/decide.h"

#include "api/api.h"
#include "base/check.h"
#include "base/map.h"
#include "cli/contracts/load.h"
#include "policy/plan_code.h"

#include <sodium.h>
#include <stdio.h>
#include <sys/stat.h>

enum { NODES = 32 }; /* the most replicas that a contract may request */

struct judge {
    struct catalogue *catalogue;
    struct api *api;
    uint64_t index;
    int64_t now_ms;      /* fixed time for all operations */
    const char *against; /* the last path of the baseline state; NULL: none */
    struct bytes before; /* the baseline's documents, as a request body */
    struct check_history history;
    bool has_history; /* `history` is open */
    bool is_export;   /* a part of the baseline is a file; nothing else marks an export in YAML */
    bool is_whole;    /* the baseline is nothing but that file */
    bool lacks_teams; /* the baseline defines no team, or not all that it names */
    bool strict;      /* a schema that cannot be checked completely is a violation */
    size_t unchecked; /* the number of such schemas */
};

static void decide(struct judge *j, struct request *r, struct result *out)
{
    struct bytes facts = {0};
    decide_request(j->catalogue, r, &facts, out);
    if (facts.n > 0) {
        struct bytes line = {0};
        result_free(out);
        catalogue_apply(j->catalogue, ++j->index, bytes_slice(&facts), r, out, &line);
        bytes_free(&line);
    }
    bytes_free(&facts);
    request_free(r);
}

static void begin_request(struct judge *j, struct request *r)
{
    struct result out;
    r->principal = SLICE_LIT("check");
    r->now_ms = j->now_ms;
    randombytes_buf(r->random, sizeof r->random);
    decide(j, r, &out);
    result_free(&out);
}

static void begin(struct judge *j)
{
    struct api_config config = {.node_id = 1};
    struct err err = {0};
    *j = (struct judge){.api = api_new(&config), .now_ms = clock_now_ms()};
    ASSERT(catalogue_open(&j->catalogue, &err) == 0);
    catalogue_allow_level(j->catalogue, NULL, 0);
    catalogue_set_without_history(j->catalogue, true);
    catalogue_set_topics_may_exist(j->catalogue, true);
    begin_request(j, request_new(REQUEST_BOOTSTRAP));
    begin_request(j, request_new(REQUEST_LEVEL));
    for (int32_t id = 1; id <= NODES; id++) {
        struct request *r = request_new(REQUEST_NODE_REGISTER);
        r->registration.node = (struct view_node){.id = id,
                                                  .kafka_host = SLICE_LIT("check"),
                                                  .kafka_port = 9092,
                                                  .raft_id = (uint64_t)id,
                                                  .role = SLICE_LIT("voter"),
                                                  .state = SLICE_LIT("active")};
        r->registration.clean = true;
        begin_request(j, r);
    }
}

static void end(struct judge *j)
{
    catalogue_close(j->catalogue);
    api_free(j->api);
    bytes_free(&j->before);
    check_history_close(&j->history);
}

/* Serves locally the subrequests that would be gathered from all nodes. */
static void ask_itself(struct judge *j, const struct view *v, struct api_outcome *o)
{
    for (size_t i = 0; i < o->parts_n; i++) {
        struct api_call call = {
            .method = SLICE_LIT("GET"), .path = o->part[i].path, .controller = 1};
        struct api_outcome its;
        api_call(j->api, v, &call, &its);
        ASSERT(its.next == API_ANSWERED);
        o->part[i].status = its.response.status;
        o->part[i].body = its.response.body;
        its.response.body = (struct bytes){0};
        api_response_free(&its.response);
    }
}

static void begin_call(const struct judge *j, struct api_call *call)
{
    call->now_ms = j->now_ms;
    call->controller = 1;
    randombytes_buf(call->random, sizeof call->random);
}

static void answer_call(struct judge *j, const char *path, struct slice body,
                        struct api_response *out)
{
    struct api_call call = {.method = SLICE_LIT("POST"), .path = slice_str(path), .body = body};
    const struct view *v = catalogue_view(j->catalogue);
    struct api_field field[API_PASSED_FIELDS];
    struct bytes again = {0};
    struct api_outcome o;
    begin_call(j, &call);
    api_call(j->api, v, &call, &o);
    if (o.next == API_GATHER) {
        ask_itself(j, v, &o);
        api_gathered(j->api, v, o.pending, &o.response, &again);
        o.next = API_ANSWERED;
        if (again.n > 0 && api_call_decode(bytes_slice(&again), &call, field)) {
            begin_call(j, &call);
            api_call(j->api, v, &call, &o);
        }
    }
    if (o.next == API_CATALOGUE) {
        struct result result;
        decide(j, o.request, &result);
        api_result(j->api, v, o.pending, &result, &o.response);
        result_free(&result);
    }
    *out = o.response;
    bytes_free(&again);
    view_unref(v);
}

/* The node of the team that a document names, or JSON_NONE. */
static uint32_t team_named_by(const struct json_doc *doc, uint32_t document)
{
    static const char *const places[] = {"/team", "/adopt/team", "/owner"};
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        uint32_t team = json_at(doc, document, slice_str(places[i]));
        if (json_type(doc, team) == JSON_STRING)
            return team;
    }
    return JSON_NONE;
}

/* Maps the names of a request's documents of one kind to their nodes. */
static void index_documents(struct json_doc *doc, const char *kind, struct map *out)
{
    uint32_t list = json_get(doc, 0, "documents");
    JSON_EACH (i, doc, list) {
        uint32_t name = json_find(doc, i, "name");
        if (name != JSON_NONE && json_string_is(doc, json_get(doc, i, "kind"), slice_str(kind)))
            map_put(out, json_raw(doc, name), &doc->node[i]);
    }
}

/* Documents may name teams that are defined elsewhere, so create those. An invalid team name is
 * reported later, with its document. */
static void put_teams(struct judge *j, struct slice request)
{
    struct json_doc doc = {0};
    struct json_limits limits = {.max_depth = 128};
    struct map defined = {0};
    bool ok = json_parse(&doc, request, &limits, NULL) == 0;
    uint32_t list = ok ? json_get(&doc, 0, "documents") : JSON_NONE;
    if (ok && j->against != NULL)
        index_documents(&doc, "Team", &defined);
    for (uint32_t i = json_first(&doc, list); i != JSON_NONE; i = json_sibling(&doc, list, i)) {
        uint32_t team = team_named_by(&doc, i);
        const struct view *v = catalogue_view(j->catalogue);
        bool known = team == JSON_NONE || map_get(&defined, json_raw(&doc, team)) ||
                     view_document_by_name(v, DOCUMENT_TEAM, json_raw(&doc, team));
        view_unref(v);
        if (known)
            continue;
        struct bytes body = {0};
        struct api_response r = {0};
        bytes_printf(&body, "{\"documents\":[{\"kind\":\"Team\",\"name\":\"%.*s\"}]}",
                     SLICE_FMT(json_raw(&doc, team)));
        answer_call(j, "/v1/apply", bytes_slice(&body), &r);
        api_response_free(&r);
        bytes_free(&body);
    }
    map_free(&defined);
    json_free(&doc);
}

/* An entry of "omitted" has its code in "list", which may also name a whole list. */
static void put_warnings(struct json_writer *w, const struct json_doc *doc, uint32_t list)
{
    json_begin_array(w);
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        uint32_t at = json_get(doc, i, "code");
        struct slice name = json_raw(doc, at != JSON_NONE ? at : json_get(doc, i, "list"));
        if (plan_code_find(name) == PLAN_CODES || plan_code_is_warning(name))
            json_put_raw(w, json_raw(doc, i));
    }
    json_end_array(w);
}

/* Without a baseline everything is new, so drop the changes and all impacts but warnings. */
static void leave_news_out(struct bytes *body)
{
    struct json_doc doc = {0};
    struct json_limits limits = {.max_depth = 128};
    struct bytes out = {0};
    struct json_writer w;
    if (json_parse(&doc, bytes_slice(body), &limits, NULL) == 0 &&
        json_type(&doc, 0) == JSON_OBJECT) {
        json_writer_init(&w, &out);
        json_begin_object(&w);
        for (uint32_t i = json_first(&doc, 0); i != JSON_NONE; i = json_sibling(&doc, 0, i + 1)) {
            json_name_slice(&w, json_raw(&doc, i));
            if (json_string_is(&doc, i, SLICE_LIT("impact")) ||
                json_string_is(&doc, i, SLICE_LIT("omitted")))
                put_warnings(&w, &doc, i + 1);
            else if (json_string_is(&doc, i, SLICE_LIT("changes")))
                json_put_raw(&w, SLICE_LIT("[]"));
            else
                json_put_raw(&w, json_raw(&doc, i + 1));
        }
        json_end_object(&w);
        bytes_clear(body);
        bytes_add_slice(body, bytes_slice(&out));
    }
    bytes_free(&out);
    json_free(&doc);
}

/* Loads the baseline's registry subjects, if any. *r is the first unsuccessful response. */
static void put_history(struct judge *j, struct api_response *r)
{
    struct bytes body = {0};
    if (j->has_history)
        catalogue_set_without_history(j->catalogue, false);
    while (r->status == 0 && check_history_next(&j->history, &body)) {
        answer_call(j, "/v1/restore/registry", bytes_slice(&body), r);
        if (r->status == 200) {
            api_response_free(r);
            *r = (struct api_response){0};
        }
    }
    bytes_free(&body);
}

/* Prints each violation with the kind and the name of its document. */
static int print_invalid_baseline(const struct judge *j, struct slice problem)
{
    static const struct json_limits limits = {.max_depth = 512};
    struct json_doc doc = {0}, baseline = {0};
    struct arena a;
    arena_init(&a, 0);
    bool ok = json_parse(&doc, problem, &limits, NULL) == 0 &&
              json_parse(&baseline, bytes_slice(&j->before), &limits, NULL) == 0;
    uint32_t errors = ok ? json_get(&doc, 0, "errors") : JSON_NONE;
    int rc = cli_fail(CLI_REFUSED, "%s is not a valid catalogue: %s", j->against,
                      errors != JSON_NONE ? "correct these documents, or check without --against"
                      : ok                ? json_get_cstr(&doc, 0, "detail", &a)
                                          : "it is nested too deeply");
    JSON_EACH (i, &doc, errors) {
        struct slice pointer = json_get_text(&doc, i, "pointer", &a), field = pointer;
        const uint8_t *slash = slice_take(&field, "/documents/") ? slice_find(field, '/') : NULL;
        size_t n = slash ? (size_t)(slash - pointer.p) : pointer.n;
        uint32_t document = json_at(&baseline, 0, slice_of(pointer.p, n));
        (void)fputs("  ", stderr);
        if (n > 0 && json_type(&baseline, document) == JSON_OBJECT)
            (void)fprintf(stderr, "%s %s%s%.*s: ", json_get_cstr(&baseline, document, "kind", &a),
                          json_get_cstr(&baseline, document, "name", &a), slash ? " " : "",
                          SLICE_FMT(slice_from(pointer, n)));
        (void)fprintf(stderr, "%s (%s)\n", json_get_cstr(&doc, i, "detail", &a),
                      json_get_cstr(&doc, i, "code", &a));
    }
    json_free(&doc);
    json_free(&baseline);
    arena_free(&a);
    return rc;
}

/* The baseline may have holes in masks and mistakes that were accepted. With a history, a stand-in
 * takes the place of the subject's latest version. */
static void accept_baseline(struct judge *j)
{
    j->before.n--;
    bytes_add_str(&j->before, ",\"accept\":[\"reveals-data\",\"checks-nothing\"");
    bytes_add_str(&j->before, j->has_history ? ",\"breaks-schema\"]}" : "]}");
}

/* Applies the baseline's documents as they are. Only a whole export shows that a topic is missing.
 */
static int put_before(struct judge *j)
{
    struct api_response r = {0};
    if (j->lacks_teams)
        put_teams(j, bytes_slice(&j->before));
    put_history(j, &r);
    accept_baseline(j);
    if (r.status == 0)
        answer_call(j, "/v1/apply", bytes_slice(&j->before), &r);
    catalogue_set_topics_may_exist(j->catalogue,
                                   !j->is_whole || j->lacks_teams || j->history.is_for_team);
    int rc = r.status == 200 ? 0 : print_invalid_baseline(j, bytes_slice(&r.body));
    api_response_free(&r);
    return rc;
}

static size_t count_unchecked(struct slice plan)
{
    struct json_doc doc = {0};
    struct json_limits limits = {.max_depth = 128};
    bool ok = json_parse(&doc, plan, &limits, NULL) == 0 && json_type(&doc, 0) == JSON_OBJECT;
    uint32_t list = ok ? json_get(&doc, 0, "impact") : JSON_NONE;
    size_t n = 0;
    JSON_EACH (i, &doc, list)
        n += json_string_is(&doc, json_get(&doc, i, "code"),
                            plan_code_slice(IMPACT_SCHEMA_UNCHECKED));
    json_free(&doc);
    return n;
}

static int tell_unchecked(const struct judge *j)
{
    (void)fflush(stdout);
    (void)fprintf(stderr,
                  "writ: %sthe check is incomplete, and writ apply may still reject this change: "
                  "%s lacks the older versions "
                  "for %zu of the changed schemas (schema.unchecked). Use writ plan, or pass the "
                  "output of writ "
                  "export without --team to --against%s\n",
                  j->strict ? "" : "warning: ", j->against, j->unchecked,
                  j->strict ? "" : ", and add --strict to make this an error");
    return j->strict ? CLI_REFUSED : CLI_DONE;
}

static bool lacks_teams(const struct judge *j)
{
    static const struct json_limits limits = {.max_depth = 512};
    struct json_doc doc = {0};
    struct map teams = {0};
    bool lacks = false;
    if (json_parse(&doc, bytes_slice(&j->before), &limits, NULL) == 0) {
        uint32_t list = json_get(&doc, 0, "documents");
        index_documents(&doc, "Team", &teams);
        lacks = teams.n == 0 && !j->is_whole;
        JSON_EACH (i, &doc, list) {
            uint32_t team = team_named_by(&doc, i);
            lacks |= team != JSON_NONE && !map_get(&teams, json_raw(&doc, team));
        }
    }
    map_free(&teams);
    json_free(&doc);
    return lacks;
}

/* Responds to the request as a node would. */
static int answer(void *of, const char *method, const char *path, const struct bytes *body,
                  struct answer *a)
{
    struct judge *j = of;
    struct api_response r = {0};
    struct bytes now = {0};
    int rc = 0;
    if (strcmp(method, "GET") == 0) { /* an AsyncAPI import looks for a stored Producer */
        a->status = 404;
        return 0;
    }
    bytes_add_slice(&now, bytes_slice(body));
    if (j->against != NULL)
        baseline_drop_unknown(&j->before, bytes_slice(&now), j->is_export);
    stand_in_put(&j->before, &now);
    if (j->against != NULL)
        rc = put_before(j);
    if (j->against == NULL || j->lacks_teams)
        put_teams(j, bytes_slice(&now));
    if (rc == 0)
        answer_call(j, path, bytes_slice(&now), &r);
    a->status = r.status;
    a->body = r.body;
    r.body = (struct bytes){0};
    api_response_free(&r);
    bytes_free(&now);
    if (j->against == NULL && a->status == 200)
        leave_news_out(&a->body);
    else if (a->status == 200)
        j->unchecked = count_unchecked(bytes_slice(&a->body));
    return rc;
}

static int add_baseline(struct judge *j, const struct cli *c, const char *path)
{
    struct documents d = {0};
    struct stat st;
    j->against = path;
    j->is_export |= stat(path, &st) != 0 || !S_ISDIR(st.st_mode);
    int rc = cli_load(c, &d, path);
    if (rc == 0)
        baseline_add(&j->before, bytes_slice(&d.json));
    documents_free(&d);
    if (rc == 0 && !j->has_history) {
        check_history_close(&j->history);
        j->has_history = check_history_open(&j->history, path);
    }
    return rc;
}

static int read_before(struct judge *j, const struct cli *c)
{
    size_t n = 0;
    int rc = 0;
    for (const char *path; rc == 0 && (path = cli_value_at(c, "against", n)) != NULL; n++)
        rc = add_baseline(j, c, path);
    j->is_whole = j->is_export && n == 1;
    j->lacks_teams = rc == 0 && n > 0 && lacks_teams(j);
    return rc;
}

int check_run(struct cli *c)
{
    struct judge j;
    if (sodium_init() < 0)
        return cli_fail(CLI_REFUSED, "no random numbers");
    begin(&j);
    j.strict = cli_flag(c, "strict");
    int rc = read_before(&j, c);
    if (rc == 0) {
        c->instead = answer;
        c->of = &j;
        rc = cli_plan(c);
    }
    if (rc == CLI_DONE && j.unchecked > 0)
        rc = tell_unchecked(&j);
    end(&j);
    return rc;
}
