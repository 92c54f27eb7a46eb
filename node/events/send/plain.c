/* The plain forms of a body: one value, an array of values, and lines. */
#include "events/send/parse.h"

bool send_add_value(struct send_parser *p, struct slice value, enum send_form form)
{
    struct send_record *r = send_add_record(p);
    if (r)
        r->value = (struct send_data){.bytes = value, .form = form};
    return r != NULL;
}

static bool begins_array(struct slice json)
{
    while (json.n > 0 && json.p[0] <= ' ')
        json = slice_from(json, 1);
    return slice_starts(json, SLICE_LIT("["));
}

bool send_parse_value(struct send_parser *p, struct slice json)
{
    bool is_array = begins_array(json);
    p->request->has_whole_array |= is_array && !p->splits;
    if (!is_array || !p->splits)
        return send_add_value(p, json, FORM_JSON);
    const char *why = send_parse_records(p, json);
    if (why) {
        struct send_record *r = send_add_record(p);
        if (r)
            send_fail(p, r, "payload.malformed", SLICE_NULL, "the array %s", why);
        return r != NULL;
    }
    for (uint32_t i = json_first(&p->doc, 0); i != JSON_NONE; i = json_sibling(&p->doc, 0, i))
        if (!send_add_value(p, broken_text_restore(&p->broken, json_verbatim(&p->doc, i)),
                            FORM_JSON))
            return false;
    return true;
}

static bool is_blank(struct slice line)
{
    for (size_t i = 0; i < line.n; i++)
        if (line.p[i] != ' ' && line.p[i] != '\t' && line.p[i] != '\r')
            return false;
    return true;
}

bool send_parse_lines(struct send_parser *p, bool envelope)
{
    for (size_t at = 0; at < p->body.n;) {
        struct slice line = slice_of(p->body.p + at, p->body.n - at);
        const uint8_t *end = slice_find(line, '\n');
        line.n = end ? (size_t)(end - line.p) : line.n;
        at += line.n + 1;
        if (is_blank(line))
            continue;
        line.n -= line.p[line.n - 1] == '\r';
        if (!(envelope ? send_read_text(p, line, send_envelope_record) : send_parse_value(p, line)))
            return false;
    }
    return true;
}
