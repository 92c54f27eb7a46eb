#include "cli/internal.h"

#include "base/codec.h"

static void put_number(const cJSON *v, struct bytes *out)
{
    if (v->valuedouble == (double)(int64_t)v->valuedouble)
        bytes_printf(out, "%lld", (long long)v->valuedouble);
    else
        bytes_printf(out, "%.15g", v->valuedouble); /* %g alone keeps six digits */
}

/* Terminals obey control characters; a name or a reason must not. */
static void put_text(const char *text, struct bytes *out)
{
    for (; *text != '\0'; text++) {
        if ((unsigned char)*text < 0x20 || *text == 0x7F)
            bytes_printf(out, "\\x%02x", (unsigned char)*text);
        else
            bytes_add_u8(out, (uint8_t)*text);
    }
}

static void put_cell(const cJSON *v, struct bytes *out)
{
    const cJSON *item;
    size_t before = out->n;
    if (cJSON_IsString(v))
        put_text(v->valuestring, out);
    else if (cJSON_IsNumber(v))
        put_number(v, out);
    else if (cJSON_IsBool(v))
        bytes_add_str(out, cJSON_IsTrue(v) ? "yes" : "no");
    else if (cJSON_IsArray(v))
        cJSON_ArrayForEach(item, v)
        {
            bytes_add_str(out, out->n > before ? "," : "");
            if (cJSON_IsNull(item))
                bytes_add_u8(out, '?'); /* not told */
            else
                put_cell(item, out);
        }
    if (out->n == before)
        bytes_add_u8(out, '-');
}

const cJSON *output_member(const cJSON *item, const char *path)
{
    char name[64];
    while (*path != '\0') {
        size_t n = strcspn(path, ".");
        size_t kept = n < sizeof name ? n : sizeof name - 1;
        memcpy(name, path, kept);
        name[kept] = '\0';
        item = cJSON_GetObjectItemCaseSensitive(item, name);
        path += n + (path[n] == '.');
    }
    return item;
}

/* A Grant's groups are shown among its principals. Returns false if there are none. */
static bool put_grantees(const cJSON *item, const char *path, struct bytes *out)
{
    const cJSON *grant = strcmp(path, "document.principals") == 0 ? output_member(item, "document")
                         : strcmp(path, "principals") == 0        ? item
                                                                  : NULL;
    const cJSON *groups = output_member(grant, "issuer_groups"), *group;
    size_t before = out->n;
    if (cJSON_GetArraySize(groups) == 0)
        return false;
    if (cJSON_GetArraySize(output_member(item, path)) > 0)
        put_cell(output_member(item, path), out);
    cJSON_ArrayForEach(group, groups)
    {
        bytes_add_str(out, out->n > before ? ",Group:" : "Group:");
        put_cell(group, out);
    }
    return true;
}

void output_cell(const cJSON *item, const char *path, struct bytes *out)
{
    if (!put_grantees(item, path, out))
        put_cell(output_member(item, path), out);
}

void output_add_partitions(cJSON *item, const char *from, const char *name)
{
    struct bytes text = {0};
    const cJSON *topic;
    cJSON_ArrayForEach(topic, cJSON_GetObjectItemCaseSensitive(item, from))
    {
        bytes_add_str(&text, text.n ? " " : "");
        output_cell(topic, "topic", &text);
        bytes_add_u8(&text, ':');
        output_cell(topic, "partitions", &text);
    }
    if (text.n)
        cJSON_AddStringToObject(item, name, bytes_cstr(&text));
    bytes_free(&text);
}

int output_value(const struct cli *c, struct slice json)
{
    struct json_doc doc = {0};
    struct json_limits limits = {.max_depth = 128, .allow_duplicates = true};
    struct json_limits deep = {.max_depth = 2048, .allow_duplicates = true};
    struct bytes out = {0};
    if (c->format == CLI_JSON) {
        (void)fwrite(json.p, 1, json.n, stdout);
        (void)putchar('\n');
        return CLI_DONE;
    }
    if (json_parse(&doc, json, &limits, NULL) == 0) {
        yaml_write(&doc, 0, &out);
    } else if (json_parse(&doc, json, &deep, NULL) == 0) { /* JSON is YAML's flow style */
        bytes_printf(&out, "%.*s\n", SLICE_FMT(json));
    } else {
        json_free(&doc);
        return cli_fail(
            CLI_UNREACHABLE,
            "the response is not JSON; check that this is the admin address of a Writ node");
    }
    (void)fwrite(out.p, 1, out.n, stdout);
    bytes_free(&out);
    json_free(&doc);
    return CLI_DONE;
}

int output_list(const struct cli *c, const char *path, const struct column *columns, size_t n)
{
    struct bytes items = {0};
    int rc = answer_list(c, path, &items);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&items));
    } else if (rc == 0) {
        cJSON *list = cJSON_ParseWithLength((const char *)items.p, items.n);
        if (cJSON_GetArraySize(list) == 0)
            (void)fprintf(stderr, "None.\n");
        else
            output_table(list, columns, n);
        cJSON_Delete(list);
    }
    bytes_free(&items);
    return rc;
}
