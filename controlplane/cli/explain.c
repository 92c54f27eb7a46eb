/* explain TOPIC FILE: every rule's result for one record, without writing it. */
#include "cli/record.h"

#include "base/codec.h"

static void put_bytes(struct json_writer *w, const char *name, struct slice s)
{
    struct bytes text = {0};
    json_name(w, name);
    base64_add(&text, s);
    json_put_string(w, bytes_slice(&text));
    bytes_free(&text);
}

/* The key's bytes; with --json, JSON that stands for them, or their text. */
static void put_record_key(struct cli *c, struct slice key, bool key_is_text, struct json_writer *w)
{
    struct json_doc doc = {0};
    if (!cli_flag(c, "json")) {
        put_bytes(w, "key_base64", key);
        return;
    }
    json_name(w, "key");
    if (!key_is_text && json_parse(&doc, key, NULL, NULL) == 0)
        json_put_raw(w, key);
    else
        json_put_string(w, key);
    json_free(&doc);
}

/* The value's bytes, or the JSON that stands for them. */
static int put_record_value(struct cli *c, struct slice value, struct json_writer *w)
{
    struct json_doc doc = {0};
    struct err err = {0};
    if (!cli_flag(c, "json")) {
        put_bytes(w, "value_base64", value);
        return 0;
    }
    int rc = json_parse(&doc, value, NULL, &err);
    json_free(&doc);
    if (rc != 0)
        return cli_fail(CLI_USAGE, "%s: %s", c->argument[1], err.msg);
    json_name(w, "value");
    json_put_raw(w, value);
    return 0;
}

static void put_record_headers(const struct record *rec, struct json_writer *w)
{
    json_name(w, "headers");
    json_begin_array(w);
    for (size_t i = 0; i < rec->r.headers_n; i++) {
        json_begin_object(w);
        json_name(w, "name");
        json_put_string(w, rec->header[i].name);
        put_bytes(w, "value_base64", rec->header[i].value);
        json_end_object(w);
    }
    json_end_array(w);
}

static int make_request(struct cli *c, struct slice value, bool key_is_text, struct bytes *body)
{
    struct record rec;
    struct json_writer w;
    int rc = record_take(c, &rec);
    if (rc != 0)
        return rc;
    json_writer_init(&w, body);
    json_begin_object(&w);
    rc = put_record_value(c, value, &w);
    if (rec.r.key.p != NULL)
        put_record_key(c, rec.r.key, key_is_text, &w);
    put_record_headers(&rec, &w);
    if (cli_value(c, "principal") != NULL) {
        json_name(&w, "principal");
        json_put_cstr(&w, cli_value(c, "principal"));
    }
    json_end_object(&w);
    return rc;
}

/* All that is wrong with a value, one line each; the verdict has the first. */
static void print_problems(const cJSON *step)
{
    const cJSON *problem, *list = cJSON_GetObjectItemCaseSensitive(step, "problems");
    struct bytes path = {0}, message = {0};
    if (cJSON_GetArraySize(list) < 2)
        return;
    cJSON_ArrayForEach(problem, list)
    {
        bytes_clear(&path);
        bytes_clear(&message);
        output_cell(problem, "path", &path);
        output_cell(problem, "message", &message);
        bool whole = answer_text(problem, "path")[0] == '\0';
        (void)printf("%-27s %s: %s\n", "", whole ? "the value" : bytes_cstr(&path),
                     bytes_cstr(&message));
    }
    bytes_free(&path);
    bytes_free(&message);
}

/* A value that is not JSON itself, as its text stands in the answer: 64-bit numbers stay exact. */
static void print_value(struct slice body)
{
    struct json_limits limits = {.max_depth = 1024};
    struct json_doc doc = {0};
    if (json_parse(&doc, body, &limits, NULL) == 0) {
        uint32_t value = json_get(&doc, 0, "value");
        const char *quote = json_type(&doc, value) == JSON_STRING ? "\"" : "";
        if (value != JSON_NONE)
            (void)printf("value  %s%.*s%s\n", quote, SLICE_FMT(json_raw(&doc, value)), quote);
    }
    json_free(&doc);
}

static void print_steps(const cJSON *json)
{
    const cJSON *step;
    cJSON_ArrayForEach(step, cJSON_GetObjectItemCaseSensitive(json, "steps"))
    {
        const cJSON *verdict = cJSON_GetObjectItemCaseSensitive(step, "verdict");
        const char *note =
            cJSON_IsObject(verdict) ? answer_text(verdict, "text") : answer_text(step, "note");
        bool only_counts = cJSON_IsObject(verdict) && cJSON_HasObjectItem(step, "shadow");
        (void)printf("%-6s %-20s %s\n", only_counts ? "shadow" : answer_text(step, "outcome"),
                     answer_text(step, "rule"), note);
        print_problems(step);
    }
    const cJSON *verdict = cJSON_GetObjectItemCaseSensitive(json, "verdict");
    if (cJSON_IsObject(verdict))
        (void)printf("\nrefused: %s\nremedy:  %s\n", answer_text(verdict, "text"),
                     answer_text(verdict, "remedy"));
    else
        (void)printf("\naccepted\n");
}

/* As for writ send, a key such as 12 is a string if only that can be converted. */
static void choose_key_form(struct cli *c, const char *path, struct slice value, struct bytes *body)
{
    struct bytes other = {0};
    struct answer first = {0}, second = {0};
    if (make_request(c, value, true, &other) == 0 &&
        !slice_eq(bytes_slice(&other), bytes_slice(body)) &&
        answer_any(c, "POST", path, body, &first) == 0 && first.status == 422 &&
        answer_any(c, "POST", path, &other, &second) == 0 && second.status == 200) {
        bytes_clear(body);
        bytes_add_slice(body, bytes_slice(&other));
    }
    answer_free(&first);
    answer_free(&second);
    bytes_free(&other);
}

int cli_explain(struct cli *c)
{
    struct bytes path = {0}, body = {0}, value = {0};
    struct answer a = {0};
    struct err err = {0};
    /* Without --json, the file has the record's own bytes. */
    int rc = cli_flag(c, "json")
                 ? file_read_text(c->argument[1], CLI_FILE_MAX_BYTES / 2, &value, &err)
                 : file_read(c->argument[1], CLI_FILE_MAX_BYTES / 2, &value, &err);
    rc = rc != 0 ? cli_fail(CLI_USAGE, "%s", err.msg)
                 : make_request(c, bytes_slice(&value), false, &body);
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, c->argument[0]);
    bytes_add_str(&path, "/explain");
    if (rc == 0 && cli_flag(c, "json"))
        choose_key_form(c, bytes_cstr(&path), bytes_slice(&value), &body);
    if (rc == 0)
        rc = answer_get(c, "POST", bytes_cstr(&path), &body, &a);
    if (rc == 0) {
        if (c->format == CLI_TABLE) {
            print_value(bytes_slice(&a.body));
            print_steps(a.json);
        } else
            rc = output_value(c, bytes_slice(&a.body));
        if (!cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "accepted")))
            rc = CLI_REFUSED;
    }
    answer_free(&a);
    bytes_free(&path);
    bytes_free(&body);
    bytes_free(&value);
    return rc;
}
