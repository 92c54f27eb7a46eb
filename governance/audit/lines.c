#include "audit/lines.h"

#include "base/codec.h"
#include "base/json_write.h"

bool audit_take_line(struct slice *text, struct slice *line)
{
    const uint8_t *end = slice_find(*text, '\n');
    if (!end)
        return false;
    *line = slice_of(text->p, (size_t)(end - text->p));
    *text = slice_from(*text, line->n + 1);
    return true;
}

static struct slice text_member(const struct json_doc *doc, const char *name)
{
    uint32_t i = json_get(doc, 0, name);
    return json_type(doc, i) == JSON_STRING ? json_raw(doc, i) : SLICE_LIT("");
}

bool audit_line_head(struct slice line, struct audit_head *head, int64_t *time_ms)
{
    struct json_doc doc = {0};
    int64_t seq = 0;
    size_t n = 0;
    bool ok = json_parse(&doc, line, AUDIT_JSON_LIMITS, NULL) == 0 &&
              json_type(&doc, 0) == JSON_OBJECT &&
              json_int64(&doc, json_get(&doc, 0, "seq"), &seq) &&
              hex_get(text_member(&doc, "hash"), head->hash, sizeof head->hash, &n) &&
              n == sizeof head->hash && time_parse(text_member(&doc, "time"), time_ms);
    head->seq = (uint64_t)seq;
    json_free(&doc);
    return ok;
}

void audit_put_hash(struct json_writer *w, const char *name, const struct audit_head *head)
{
    json_member_hex(w, name, head->hash, sizeof head->hash);
}

void audit_add_with_site(struct bytes *out, const char *site, struct slice object)
{
    bytes_printf(out, "{\"site\":\"%s\",", site);
    bytes_add_slice(out, slice_from(object, 1));
}
