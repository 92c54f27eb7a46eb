/* What writ redrive prints at its end, and its exit code. */
#include "commands/records/redrive/state.h"

#include "base/json_write.h"
#include "commands/records/redrive/edit.h"

#include <inttypes.h>

static bool keeps_some(const struct redrive *r)
{
    return r->counts.left_out > 0 && (r->superseded.keeps || r->letters.keeps);
}

static void print_json(const struct redrive *r)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_string(&w, "topic", r->to_queue ? slice_str(r->name) : r->topic);
    json_member_bool(&w, "dry_run", r->is_dry_run);
    json_member_int(&w, "accepted", r->discards ? 0 : (int64_t)redrive_written(&r->counts));
    if (r->corrects || r->discards)
        json_member_int(&w, r->discards ? "discarded" : "corrected",
                        (int64_t)redrive_written(&r->counts));
    if (r->edit != NULL)
        json_member_int(&w, "unselected", (int64_t)r->counts.unselected);
    json_member_int(&w, "refused", (int64_t)r->counts.refused.n);
    if (r->counts.left_out > 0)
        json_member_int(&w, "superseded", (int64_t)r->counts.left_out);
    if (keeps_some(r))
        json_member_int(&w, "kept", (int64_t)r->counts.left_out);
    if (r->counts.repeats > 0)
        json_member_int(&w, "repeats", (int64_t)r->counts.repeats);
    if (r->counts.reused > 0)
        json_member_int(&w, "reused", (int64_t)r->counts.reused);
    if (r->counts.past_window > 0)
        json_member_int(&w, "past_window", (int64_t)r->counts.past_window);
    if (r->counts.undecided > 0)
        json_member_int(&w, "undecided", (int64_t)r->counts.undecided);
    json_name(&w, "reasons");
    json_begin_array(&w);
    for (size_t i = 0; i < r->counts.refused.reasons_n; i++) {
        json_begin_object(&w);
        json_member_int(&w, "records", (int64_t)r->counts.refused.reason[i].n);
        json_member_cstr(&w, "why", r->counts.refused.reason[i].text);
        json_end_object(&w);
    }
    json_end_array(&w);
    if (r->edit != NULL && r->is_dry_run)
        redrive_edit_preview_json(r->edit, &w);
    json_end_object(&w);
    (void)output_value(r->c, bytes_slice(&text));
    bytes_free(&text);
}

static void print_written(const struct redrive *r)
{
    uint64_t n = redrive_written(&r->counts);
    (void)printf("%" PRIu64 " %srecord%s ", n, r->corrects ? "corrected " : "", n == 1 ? "" : "s");
    if (r->discards && r->is_dry_run)
        (void)printf("would be discarded from %s", r->source);
    else if (r->discards)
        (void)printf("%s discarded from %s", n == 1 ? "was" : "were", r->source);
    else if (r->to_queue)
        (void)printf("%s back to the group %s", r->is_dry_run ? "would go" : "went", r->group);
    else
        (void)printf("%s into %.*s", r->is_dry_run ? "would go" : "went", SLICE_FMT(r->topic));
}

void redrive_print_result(const struct redrive *r)
{
    if (r->c->format != CLI_TABLE) {
        print_json(r);
        return;
    }
    if (r->edit != NULL && r->is_dry_run)
        redrive_edit_preview_print(r->edit);
    print_written(r);
    if (r->counts.refused.n > 0)
        (void)printf(", %" PRIu64 " %s refused:", r->counts.refused.n,
                     r->is_dry_run              ? "would still be"
                     : r->counts.refused.n == 1 ? "is still"
                                                : "are still");
    (void)printf("\n");
    for (size_t i = 0; i < r->counts.refused.reasons_n; i++)
        (void)printf("%8" PRIu64 "  %s\n", r->counts.refused.reason[i].n,
                     r->counts.refused.reason[i].text);
    if (keeps_some(r))
        (void)printf("%" PRIu64 " %s in the %s, because the key has been written or "
                     "deleted since; --overwrite writes them too\n",
                     r->counts.left_out,
                     r->is_dry_run             ? "would stay"
                     : r->counts.left_out == 1 ? "stays"
                                               : "stay",
                     r->group != NULL ? "dead-letter topic" : "quarantine");
    else if (r->counts.left_out > 0)
        (void)printf("%" PRIu64
                     " %s left out, because the key has been written or deleted since%s\n",
                     r->counts.left_out,
                     r->is_dry_run             ? "would be"
                     : r->counts.left_out == 1 ? "was"
                                               : "were",
                     r->is_dry_run ? "; --overwrite writes them too" : "");
    if (keeps_some(r) && !r->superseded.of_changes && !r->letters.of_changes && r->edit == NULL)
        (void)printf("Discarding them needs an approval: writ topic cut %s --before end\n",
                     r->source);
    if (r->counts.repeats > 0)
        (void)printf("%" PRIu64
                     " %s left out, because the topic already has a record with the same id\n",
                     r->counts.repeats, r->counts.repeats == 1 ? "was" : "were");
    if (r->counts.reused > 0)
        (void)printf("%" PRIu64 " with a reused ID %s in %s: only a correction with a new ID is "
                     "written (--set 'header:NAME=\"ID\"')\n",
                     r->counts.reused, r->counts.reused == 1 ? "stays" : "stay", r->source);
    if (r->counts.unselected > 0)
        (void)printf("%" PRIu64 " %s in %s\n", r->counts.unselected,
                     r->counts.unselected == 1 ? "is not selected, and stays"
                                               : "are not selected, and stay",
                     r->source);
    if (r->counts.undecided > 0)
        (void)printf("Up to %" PRIu64
                     " more are waiting for an open transaction; run this command again later\n",
                     r->counts.undecided);
}

/* Returns the exit code. The work is done when no selected record that was there at the start
 * remains. A superseded or repeated record that was removed needs nothing more. */
int redrive_fail_if_incomplete(const struct redrive *r)
{
    uint64_t kept = keeps_some(r) ? r->counts.left_out : 0;
    if (r->is_dry_run || r->counts.refused.n + kept + r->counts.undecided == 0)
        return 0;
    return cli_fail(CLI_REFUSED,
                    "the redrive is incomplete, and records remain in %s: %" PRIu64
                    " refused, %" PRIu64 " superseded, %" PRIu64 " behind an open transaction",
                    r->source, r->counts.refused.n, kept, r->counts.undecided);
}
