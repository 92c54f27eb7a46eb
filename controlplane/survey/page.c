/* Writes report.html, for readers who do not know Kafka. It has no script and loads nothing. */
#include "base/codec.h"
#include "survey/internal.h"

enum { OPEN_TOPICS_MAX = 10, PAGE_POSITIONS_MAX = 10 };

static const char page_head[] =
    "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n"
    "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; "
    "style-src 'unsafe-inline'\">\n"
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
    "<title>Kafka data survey</title>\n<style>\n"
    "body{font:16px/1.5 system-ui,sans-serif;color:#1c2430;background:#fff;max-width:58rem;"
    "margin:0 auto;padding:2rem 1rem}\n"
    "h1{font-size:2rem;line-height:1.2;margin:.3rem 0 1.2rem}\n"
    "h2{font-size:1.25rem;margin:2.2rem 0 .6rem}\n"
    "p{margin:.4rem 0}\n"
    "small,.quiet{color:#566173;font-size:.875rem}\n"
    "small{display:block}\n"
    "b,li,.name,.quiet,small{overflow-wrap:anywhere}\n"
    ".figures{display:flex;flex-wrap:wrap;gap:.75rem}\n"
    ".figures div{flex:1 1 9rem;background:#f3f5f8;border-radius:6px;padding:.8rem 1rem}\n"
    ".figures strong{display:block;font-size:1.7rem;line-height:1.2}\n"
    ".bad{color:#b3261e}.doubt{color:#8a5a00}.good{color:#1b6e3c}\n"
    ".wide{overflow-x:auto}\n"
    "table{border-collapse:collapse;width:100%}\n"
    "th,td{text-align:left;vertical-align:top;padding:.45rem .75rem .45rem 0;"
    "border-bottom:1px solid #dde2e9}\n"
    "th{color:#566173;font-size:.875rem;font-weight:600}\n"
    ".n{text-align:right;white-space:nowrap;font-variant-numeric:tabular-nums}\n"
    ".name{min-width:9rem}\n"
    "details{border:1px solid #dde2e9;border-radius:6px;padding:.6rem 1rem;margin:.6rem 0;"
    "break-inside:avoid}\n"
    "summary{cursor:pointer}\n"
    "ul{padding-left:1.2rem;margin:.4rem 0}li{margin:.4rem 0}\n"
    "</style></head><body>\n";

static const struct {
    const char *label, *style;
} levels[] = {
    [SURVEY_LEVEL_INVALID] = {"Invalid records", "bad"},
    [SURVEY_LEVEL_UNUSUAL] = {"Unusual records", "doubt"},
    [SURVEY_LEVEL_TIME] = {"Wrong timestamps", "doubt"},
    [SURVEY_LEVEL_SETTING] = {"Risky settings", "doubt"},
    [SURVEY_LEVEL_UNSEEN] = {"Not read", ""},
    [SURVEY_LEVEL_NOTE] = {"No faults found", "good"},
    [SURVEY_LEVEL_NONE] = {"No faults found", "good"},
};

/* Every text that is not a constant of this module goes through here. */
static void put_text(struct bytes *out, const char *before, const char *text, const char *after)
{
    bytes_add_str(out, before);
    for (; *text; text++) {
        if (strchr("<>&\"'", *text))
            bytes_printf(out, "&#%d;", *text);
        else
            bytes_add_u8(out, (uint8_t)*text);
    }
    bytes_add_str(out, after);
}

static void put_verdict(const struct survey *s, struct survey_totals *t, struct bytes *out)
{
    const struct {
        size_t n;
        const char *label, *style;
    } figures[] = {{t->read_n, "Topics read", ""},
                   {t->sampled_n, "Records sampled", ""},
                   {t->invalid_n, "Invalid records", t->invalid_n ? "bad" : ""},
                   {t->unusual_n, "Unusual records", t->unusual_n ? "doubt" : ""},
                   {t->unchecked_n, "Records not checked", ""}};
    const char *time = TIME_TEXT(s->source.now_ms);
    put_text(out, "<p class=\"quiet\">Survey of the data in the Kafka cluster ", s->source.cluster,
             "");
    bytes_printf(out, ", %.10s %.5s UTC</p>\n<h1>%s</h1>\n<div class=\"figures\">\n", time,
                 strlen(time) > 11 ? time + 11 : "", t->verdict);
    for (size_t i = 0; i < sizeof figures / sizeof *figures; i++)
        bytes_printf(out, "<div><strong class=\"%s\">%s</strong>%s</div>\n", figures[i].style,
                     report_number(&t->arena, figures[i].n), figures[i].label);
    bytes_add_str(out, "</div>\n");
}

static void put_overview(struct survey_totals *t, struct bytes *out)
{
    bytes_add_str(out, "<h2>What was found</h2>\n<table><tr><th>Finding, and why it matters</th>"
                       "<th class=\"n\">Topics</th><th class=\"n\">Records</th></tr>\n");
    for (enum survey_code code = 0; code < SURVEY_CODES; code++) {
        const struct survey_code_row *row = &survey_codes[code];
        if (t->topics_n[code] > 0 && row->level < SURVEY_LEVEL_UNSEEN)
            bytes_printf(out,
                         "<tr><td>%s<small>%s</small></td><td class=\"n\">%s</td>"
                         "<td class=\"n\">%s</td></tr>\n",
                         row->title, row->consequence, report_number(&t->arena, t->topics_n[code]),
                         row->unit[0] ? report_number(&t->arena, t->count[code]) : "&ndash;");
    }
    bytes_add_str(out, "</table>\n");
}

static void put_finding(const struct survey_finding *f, struct arena *a, struct bytes *out)
{
    const struct survey_code_row *row = &survey_codes[f->code];
    struct bytes details = {0};
    bytes_printf(out, "<li>%s%s", row->level == SURVEY_LEVEL_NOTE ? "Note: " : "", row->title);
    if (row->unit[0])
        bytes_printf(out, " (%s)", report_count(a, f->count, row->unit));
    report_put_details(f, &details);
    put_text(out, details.n > 0 ? ": " : "", bytes_cstr(&details), ".<small>");
    if (row->level >= SURVEY_LEVEL_UNSEEN)
        bytes_printf(out, "%s ", row->consequence);
    report_put_beginning(f, out);
    bytes_add_str(out, f->at_n > 0 ? "See " : "");
    report_put_positions(f, PAGE_POSITIONS_MAX, out);
    bytes_printf(out, "%sCode: %s</small></li>\n", f->at_n > 0 ? ". " : "", row->code);
    bytes_free(&details);
}

static void put_topics(const struct survey *s, size_t from, size_t to, struct arena *a,
                       struct bytes *out)
{
    for (size_t i = from; i < to; i++) {
        const struct survey_result *r = &s->result[i];
        enum survey_level level = report_level(r);
        size_t n = r->invalid_n ? r->invalid_n : r->unusual_n;
        bytes_printf(out, "<details%s><summary>", i - from < OPEN_TOPICS_MAX ? " open" : "");
        put_text(out, "<b>", r->name, "</b>");
        if (level <= SURVEY_LEVEL_UNUSUAL)
            bytes_printf(out, " &nbsp;<span class=\"%s\">%s of %s %s %s</span>",
                         levels[level].style, report_number(a, n),
                         report_count(a, r->sampled_n, "sampled record"), n == 1 ? "is" : "are",
                         r->invalid_n ? "invalid" : "unusual");
        else if (level <= SURVEY_LEVEL_UNSEEN)
            bytes_printf(out, " &nbsp;<span class=\"%s\">%s</span>", levels[level].style,
                         levels[level].label);
        bytes_add_str(out, "</summary><ul>\n");
        for (size_t k = 0; k < r->findings_n; k++)
            put_finding(&r->finding[k], a, out);
        bytes_add_str(out, "</ul></details>\n");
    }
}

static void put_sentences(struct bytes *out, const char *heading, const char *const *sentence,
                          size_t n)
{
    if (n == 0)
        return;
    bytes_printf(out, "<h2>%s</h2>\n<ul>\n", heading);
    for (size_t i = 0; i < n; i++)
        put_text(out, "<li>", sentence[i], "</li>\n");
    bytes_add_str(out, "</ul>\n");
}

static void put_limits(const struct survey *s, struct survey_totals *t, struct bytes *out)
{
    put_sentences(out, "What was not checked", t->unchecked, t->reasons_n);
    put_sentences(out, "What was not seen", t->unseen, t->unseen_n);
    bytes_printf(
        out,
        "<h2>What the sample means</h2>\n"
        "<p>A topic is a stream of records that applications exchange. The survey read at most "
        "%s of each topic that the login could list, and changed nothing. All counts refer to this "
        "sample, which favors the newest records, so rare faults can be missing from them.</p>\n"
        "<p>A record is <i>invalid</i> if it is malformed or does not follow its schema, which is "
        "the registered description of its fields. It is <i>unusual</i> if it differs from nearly "
        "all others, or from all older ones. The topic's owner can tell whether that is intended. "
        "Nothing is known about a record that was <i>not checked</i>.</p>\n"
        "<p>This page has no keys or values of records. It shows the names of topics and of "
        "fields, and a key that recurs in many records can look like the name of a "
        "field.</p>\n",
        report_count(&t->arena, (size_t)s->source.sample_n, "record"));
}

static void put_table(const struct survey *s, struct arena *a, struct bytes *out)
{
    static const char *const framings[] = {[FRAMING_NONE] = "",
                                           [FRAMING_CONFLUENT] = "<small>with schema IDs</small>",
                                           [FRAMING_HEADER] = "<small>with schema headers</small>"};
    bytes_add_str(out, "<h2>All topics</h2>\n<div class=\"wide\"><table><tr><th>Topic</th>"
                       "<th>Result</th><th>Format</th><th class=\"n\">Sampled</th>"
                       "<th class=\"n\">Invalid</th><th class=\"n\">Unusual</th>"
                       "<th class=\"n\">Not checked</th></tr>\n");
    for (size_t i = 0; i < s->results_n; i++) {
        const struct survey_result *r = &s->result[i];
        enum survey_level level = report_level(r);
        const char *gap = level <= SURVEY_LEVEL_UNSEEN ? NULL
                          : r->sampled_n == 0          ? "No records"
                          : r->valid_n == 0            ? "Not checked"
                          : r->unchecked_n > 0         ? "Partly checked"
                                                       : NULL;
        put_text(out, "<tr><td class=\"name\">", r->name, "</td>");
        bytes_printf(out,
                     "<td class=\"%s\">%s</td><td>%s%s</td><td class=\"n\">%s</td>"
                     "<td class=\"n\">%s</td><td class=\"n\">%s</td><td class=\"n\">%s</td></tr>\n",
                     gap ? "" : levels[level].style, gap ? gap : levels[level].label, r->format,
                     framings[r->framing], report_number(a, r->sampled_n),
                     report_number(a, r->invalid_n), report_number(a, r->unusual_n),
                     report_number(a, r->unchecked_n));
    }
    bytes_add_str(out, "</table></div>\n");
}

void survey_write_page(struct survey *s, struct bytes *out)
{
    struct survey_totals t = report_total(s);
    size_t found_n = t.faulty_n;
    while (found_n < s->results_n && s->result[found_n].findings_n > 0)
        found_n++;
    bytes_add_str(out, page_head);
    put_verdict(s, &t, out);
    if (t.faulty_n > 0) {
        put_overview(&t, out);
        bytes_add_str(out, "<h2>Topics that need attention, the worst first</h2>\n");
        put_topics(s, 0, t.faulty_n, &t.arena, out);
    }
    put_limits(s, &t, out);
    if (found_n > t.faulty_n || t.note != NULL)
        bytes_add_str(out, "<h2>Notes, which are not faults</h2>\n");
    if (t.note != NULL)
        bytes_printf(out, "<p>%s</p>\n", t.note);
    put_topics(s, t.faulty_n, found_n, &t.arena, out);
    if (s->results_n > 0)
        put_table(s, &t.arena, out);
    bytes_add_str(out, "<p class=\"quiet\">Made by writ survey.</p>\n</body></html>\n");
    arena_free(&t.arena);
}
