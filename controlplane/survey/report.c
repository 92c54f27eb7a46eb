/* The totals of a survey, its summary and its JSON. */
#include "base/codec.h"
#include "base/minmax.h"
#include "survey/internal.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    SUMMARY_TOPICS_MAX = 25,
    SUMMARY_POSITIONS_MAX = 5,
    NAMES_MAX = 5, /* in a sentence about many topics */
};

const char *report_number(struct arena *a, size_t n)
{
    return n < 1000 ? arena_printf(a, "%zu", n)
                    : arena_printf(a, "%s,%03zu", report_number(a, n / 1000), n % 1000);
}

const char *report_count(struct arena *a, size_t n, const char *unit)
{
    return arena_printf(a, "%s %s%s", report_number(a, n), unit, n == 1 ? "" : "s");
}

enum survey_level report_level(const struct survey_result *r)
{
    return r->findings_n > 0 ? survey_codes[r->finding[0].code].level : SURVEY_LEVEL_NONE;
}

static int compare_results(const void *a, const void *b)
{
    const struct survey_result *r = a, *q = b;
    const size_t ranks[][2] = {
        {report_level(r), report_level(q)},
        {q->invalid_n, r->invalid_n},
        {q->unusual_n, r->unusual_n},
        {q->findings_n ? q->finding[0].count : 0, r->findings_n ? r->finding[0].count : 0}};
    for (size_t i = 0; i < sizeof ranks / sizeof *ranks; i++)
        if (ranks[i][0] != ranks[i][1])
            return ranks[i][0] < ranks[i][1] ? -1 : 1;
    return strcmp(r->name, q->name);
}

static bool has_finding(const struct survey_result *r, enum survey_code code)
{
    for (size_t i = 0; i < r->findings_n; i++)
        if (r->finding[i].code == code)
            return true;
    return false;
}

/* "3 topics: a, b, c" */
struct topic_names {
    struct bytes text;
    size_t n;
};

static void add_name(struct topic_names *names, const struct survey_result *r)
{
    if (names->n++ < NAMES_MAX)
        bytes_printf(&names->text, "%s%s", names->n > 1 ? ", " : "", r->name);
}

static const char *take_names(struct topic_names *names, struct arena *a)
{
    if (names->n > NAMES_MAX)
        bytes_printf(&names->text, " and %s more", report_number(a, names->n - NAMES_MAX));
    const char *text =
        arena_printf(a, "%s: %s", report_count(a, names->n, "topic"), bytes_cstr(&names->text));
    bytes_free(&names->text);
    return text;
}

enum gap { GAP_DENIED, GAP_FAILED, GAP_SETTINGS, GAP_OPEN, GAPS };

static void add_gap(const struct survey *s, enum gap gap, struct survey_totals *t)
{
    static const char *const starts[GAPS] = {"The login may not read",
                                             "The survey could not completely read",
                                             "The survey could not read the settings of",
                                             "An open transaction hides the newest records of"};
    struct topic_names names = {0};
    for (size_t i = 0; i < s->results_n; i++) {
        const struct survey_result *r = &s->result[i];
        const bool has[GAPS] = {has_finding(r, FOUND_DENIED), has_finding(r, FOUND_FAILED),
                                !r->has_settings && !has_finding(r, FOUND_DENIED),
                                r->has_open_transaction};
        if (has[gap])
            add_name(&names, r);
    }
    if (names.n > 0)
        t->unseen[t->unseen_n++] =
            arena_printf(&t->arena, "%s %s.", starts[gap], take_names(&names, &t->arena));
}

static void add_reason(const struct survey *s, enum survey_reason reason, struct survey_totals *t)
{
    struct topic_names names = {0};
    size_t n = 0;
    for (size_t i = 0; i < s->results_n; i++) {
        n += s->result[i].reason_n[reason];
        if (s->result[i].reason_n[reason] > 0)
            add_name(&names, &s->result[i]);
    }
    if (n > 0)
        t->unchecked[t->reasons_n++] =
            arena_printf(&t->arena, "%s (%s of %s).", survey_reasons[reason].sentence,
                         report_count(&t->arena, n, "record"), take_names(&names, &t->arena));
}

/* Rounded, but never to none or to all. */
static const char *share_of(struct arena *a, size_t part_n, size_t all_n)
{
    size_t percent = (part_n * 200 / all_n + 1) / 2;
    if (percent == 0 || percent == 100)
        return percent == 0 ? "less than 1%" : "more than 99%";
    return arena_printf(a, "%zu%%", percent);
}

static const char *verdict_of(const struct survey *s, struct survey_totals *t)
{
    struct arena *a = &t->arena;
    if (t->faulty_n > 0)
        return arena_printf(a, "%s of %s %s attention.", report_number(a, t->faulty_n),
                            report_count(a, s->results_n, "topic"),
                            t->faulty_n == 1 ? "needs" : "need");
    if (t->read_n == 0)
        return "No topic could be read.";
    if (t->sampled_n == 0)
        return "The topics that could be read have no records.";
    if (t->valid_n == 0)
        return "None of the sampled records could be checked.";
    if (t->unchecked_n > 0)
        return arena_printf(
            a,
            "No faults were found in the %s that could be checked, but %s of the sample could not.",
            report_count(a, t->valid_n, "record"), share_of(a, t->unchecked_n, t->sampled_n));
    return arena_printf(a, "No faults were found in the sample of %s%s.",
                        report_count(a, t->read_n, "topic"),
                        t->unseen_n > 0 ? ", but the survey did not see everything" : "");
}

struct survey_totals report_total(struct survey *s)
{
    struct survey_totals t = {0};
    if (s->results_n > 0)
        qsort(s->result, s->results_n, sizeof *s->result, compare_results);
    for (size_t i = 0; i < s->results_n; i++) {
        const struct survey_result *r = &s->result[i];
        t.faulty_n += report_level(r) < SURVEY_LEVEL_UNSEEN;
        t.read_n +=
            r->sampled_n > 0 || !(has_finding(r, FOUND_DENIED) || has_finding(r, FOUND_FAILED));
        t.sampled_n += r->sampled_n;
        t.valid_n += r->valid_n;
        t.unchecked_n += r->unchecked_n;
        t.invalid_n += r->invalid_n;
        t.unusual_n += r->unusual_n;
        for (size_t k = 0; k < r->findings_n; k++) {
            t.topics_n[r->finding[k].code]++;
            t.count[r->finding[k].code] += r->finding[k].count;
        }
    }
    t.unseen = arena_zalloc(&t.arena, s->unseen_n + GAPS, sizeof *t.unseen);
    for (size_t i = 0; i < s->unseen_n; i++)
        t.unseen[t.unseen_n++] = s->unseen[i];
    for (enum gap gap = 0; gap < GAPS; gap++)
        add_gap(s, gap, &t);
    for (enum survey_reason reason = 0; reason < SURVEY_REASONS; reason++)
        add_reason(s, reason, &t);
    t.verdict = verdict_of(s, &t);
    if (s->source.brokers_n == 1)
        t.note = "The cluster has one broker, so no topic has a second copy of its records.";
    return t;
}

void report_put_details(const struct survey_finding *f, struct bytes *out)
{
    for (size_t i = 0; i < f->details_n; i++)
        bytes_printf(out, "%s%s", i > 0 ? "; " : "", f->detail[i]);
    bytes_add_str(out, f->has_more_details ? "; and more" : "");
}

void report_put_beginning(const struct survey_finding *f, struct bytes *out)
{
    enum { DAY_BYTES = 10, TIME_BYTES = 8 };
    char text[2][TIME_TEXT_SIZE];
    if (f->began_by_ms == 0)
        return;
    const char *after = time_text(f->began_after_ms, text[0]);
    const char *by = time_text(f->began_by_ms, text[1]);
    if (strncmp(after, by, DAY_BYTES + 1 + TIME_BYTES) == 0)
        bytes_add_str(out, "It began at");
    else
        bytes_printf(out, "It began between %.*s %.*s and", DAY_BYTES, after, TIME_BYTES,
                     after + DAY_BYTES + 1);
    bytes_printf(out, " %.*s %.*s UTC. ", DAY_BYTES, by, TIME_BYTES, by + DAY_BYTES + 1);
}

void report_put_positions(const struct survey_finding *f, size_t most, struct bytes *out)
{
    size_t n = min_u64(f->at_n, most);
    for (size_t i = 0; i < n; i++) {
        const struct survey_position *p = &f->at[i];
        if (i > 0 && p->partition == p[-1].partition)
            bytes_printf(out, ", %" PRId64, p->offset);
        else
            bytes_printf(out, "%spartition %d, offset%s %" PRId64, i > 0 ? "; " : "", p->partition,
                         i + 1 < n && p[1].partition == p->partition ? "s" : "", p->offset);
    }
    bytes_add_str(out, n > 0 && f->count > n ? "; and more" : "");
}

static void put_message(const struct survey_finding *f, struct arena *a, const char *separator,
                        struct bytes *out)
{
    const struct survey_code_row *row = &survey_codes[f->code];
    bytes_add_str(out, row->title);
    if (row->unit[0])
        bytes_printf(out, " (%s)", report_count(a, f->count, row->unit));
    bytes_add_str(out, f->details_n > 0 ? ": " : "");
    report_put_details(f, out);
    bytes_add_u8(out, '.');
    if (f->at_n > 0) {
        bytes_add_str(out, separator);
        report_put_beginning(f, out);
        bytes_add_str(out, "See ");
        report_put_positions(f, SUMMARY_POSITIONS_MAX, out);
        bytes_add_u8(out, '.');
    }
}

void survey_write_summary(struct survey *s, struct bytes *out)
{
    struct survey_totals t = report_total(s);
    struct arena *a = &t.arena;
    size_t n = 0;
    bytes_printf(out, "%s\nSampled %s: %s valid, %s invalid, %s unusual, %s not checked.\n",
                 t.verdict, report_count(a, t.sampled_n, "record"), report_number(a, t.valid_n),
                 report_number(a, t.invalid_n), report_number(a, t.unusual_n),
                 report_number(a, t.unchecked_n));
    for (size_t i = 0; i < s->results_n; i++) {
        const struct survey_result *r = &s->result[i];
        if (r->findings_n == 0 || n++ >= SUMMARY_TOPICS_MAX)
            continue;
        bytes_printf(out, "\n%s (%s, %s sampled)\n", r->name, r->format,
                     report_number(a, r->sampled_n));
        for (size_t k = 0; k < r->findings_n; k++) {
            bytes_printf(out, "  %s: ", survey_codes[r->finding[k].code].code);
            put_message(&r->finding[k], a, "\n    ", out);
            bytes_add_u8(out, '\n');
        }
    }
    if (n > SUMMARY_TOPICS_MAX)
        bytes_printf(out, "\nThe report of --out and -o json list the findings of %s.\n",
                     report_count(a, n - SUMMARY_TOPICS_MAX, "more topic"));
    bytes_add_str(out, t.reasons_n > 0 ? "\nNot checked:\n" : "");
    for (size_t i = 0; i < t.reasons_n; i++)
        bytes_printf(out, "  %s\n", t.unchecked[i]);
    bytes_add_str(out, t.unseen_n > 0 ? "\nNot seen:\n" : "");
    for (size_t i = 0; i < t.unseen_n; i++)
        bytes_printf(out, "  %s\n", t.unseen[i]);
    if (t.note != NULL)
        bytes_printf(out, "\nNote: %s\n", t.note);
    arena_free(a);
}

static void put_finding(const struct survey_finding *f, struct arena *a, struct json_writer *w)
{
    struct bytes message = {0};
    put_message(f, a, " ", &message);
    json_begin_object(w);
    json_member_cstr(w, "code", survey_codes[f->code].code);
    json_member_int(w, "count", (int64_t)f->count);
    json_member_text(w, "message", bytes_slice(&message));
    json_member_bool(w, "fault", survey_codes[f->code].level < SURVEY_LEVEL_UNSEEN);
    json_member_time_if(w, "began_after", f->began_by_ms != 0, f->began_after_ms);
    json_member_time_if(w, "began_by", f->began_by_ms != 0, f->began_by_ms);
    json_name(w, "records");
    json_begin_array(w);
    for (size_t i = 0; i < f->at_n; i++) {
        json_begin_object(w);
        json_member_int(w, "partition", f->at[i].partition);
        json_member_int(w, "offset", f->at[i].offset);
        json_end_object(w);
    }
    json_end_array(w);
    json_end_object(w);
    bytes_free(&message);
}

static void put_topic(const struct survey_result *r, struct arena *a, struct json_writer *w)
{
    static const char *const framings[] = {
        [FRAMING_NONE] = "none", [FRAMING_CONFLUENT] = "confluent", [FRAMING_HEADER] = "header"};
    json_begin_object(w);
    json_member_cstr(w, "name", r->name);
    json_member_cstr(w, "format", r->format);
    json_member_cstr(w, "framing", framings[r->framing]);
    json_member_int(w, "sampled", (int64_t)r->sampled_n);
    json_member_int(w, "valid", (int64_t)r->valid_n);
    json_member_int(w, "invalid", (int64_t)r->invalid_n);
    json_member_int(w, "unusual", (int64_t)r->unusual_n);
    json_member_int(w, "unchecked", (int64_t)r->unchecked_n);
    json_name(w, "unchecked_reasons");
    json_begin_array(w);
    for (enum survey_reason reason = 0; reason < SURVEY_REASONS; reason++) {
        if (r->reason_n[reason] == 0)
            continue;
        json_begin_object(w);
        json_member_cstr(w, "code", survey_reasons[reason].code);
        json_member_int(w, "count", (int64_t)r->reason_n[reason]);
        json_member_cstr(w, "message", arena_printf(a, "%s.", survey_reasons[reason].sentence));
        json_end_object(w);
    }
    json_end_array(w);
    json_name(w, "findings");
    json_begin_array(w);
    for (size_t k = 0; k < r->findings_n; k++)
        put_finding(&r->finding[k], a, w);
    json_end_array(w);
    json_end_object(w);
}

void survey_write_json(struct survey *s, struct bytes *out)
{
    struct survey_totals t = report_total(s);
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_name(&w, "topics");
    json_begin_array(&w);
    for (size_t i = 0; i < s->results_n; i++)
        put_topic(&s->result[i], &t.arena, &w);
    json_end_array(&w);
    json_name(&w, "unseen");
    json_begin_array(&w);
    for (size_t i = 0; i < t.unseen_n; i++)
        json_put_cstr(&w, t.unseen[i]);
    json_end_array(&w);
    json_end_object(&w);
    bytes_add_u8(out, '\n');
    arena_free(&t.arena);
}
