/* Records that a redrive leaves where they are, although they are selected:
 *
 * - A quarantined record with a reused ID is written only as a correction.
 * - A dead letter's handler may have sent records before it failed. If their topic has forgotten
 *   their IDs since, it would store them twice, so that needs a guard. */
#include "commands/records/redrive/state.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "commands/records/redrive/parts.h"
#include "policy/delivery/quarantine.h"
#include "policy/verdict.h"

/* A consumer may have given the letter the time of its first attempt, or of the original. */
static int64_t letter_time_ms(const struct wire_batch *batch, const struct wire_record *letter)
{
    int64_t own_ms = wire_record_timestamp(batch, letter);
    int64_t arrival_ms = batch->base_timestamp > 0 ? batch->base_timestamp : batch->max_timestamp;
    return own_ms > 0 ? min_i64(own_ms, arrival_ms) : arrival_ms;
}

static bool guards_letters(const struct redrive *r)
{
    return r->group != NULL && !r->discards && r->once_window_ms > 0 &&
           !redrive_accepts(r, FORGOTTEN_IDS_GUARD);
}

static bool leaves_reused(const struct redrive *r)
{
    return r->group == NULL && !r->discards && !r->corrects;
}

static bool is_held(const struct redrive *r, const struct wire_batch *batch,
                    const struct wire_record *record)
{
    struct slice code;
    if (guards_letters(r))
        return letter_time_ms(batch, record) <= clock_now_ms() - r->once_window_ms;
    return leaves_reused(r) &&
           wire_record_header_find(record, quarantine_header_name[QUARANTINE_CODE], &code) &&
           slice_eq_str(code, verdict_code_name(VERDICT_ONCE_ID_REUSED));
}

bool redrive_holds_back(struct redrive *r, const struct wire_batch *batch,
                        const struct wire_record *record)
{
    if (!is_held(r, batch, record))
        return false;
    if (r->group == NULL) {
        r->counts.reused++;
        return true;
    }
    char window[TIME_TEXT_SIZE];
    struct bytes reason = {0};
    duration_text(r->once_window_ms, window);
    bytes_printf(
        &reason,
        "older than %s, the once.window of %s, so what the group's service has already "
        "sent there may be stored twice. To redrive anyway, add --accept " FORGOTTEN_IDS_GUARD,
        window, r->once_topic ? r->once_topic : "a topic");
    r->counts.seen++;
    r->counts.past_window++;
    redrive_refusals_add(&r->counts.refused, bytes_slice(&reason), 1);
    bytes_free(&reason);
    return true;
}

struct held_search {
    const struct redrive *r;
    struct bytes plain;
    bool is_found;
};

static int search_batch(void *arg, const struct wire_batch *batch, int64_t first, int64_t end,
                        bool *waits, struct err *err)
{
    struct held_search *s = arg;
    struct wire_record_iter it;
    struct wire_record record;
    (void)first, (void)end;
    if (batch == NULL)
        return 0;
    int rc = wire_record_iter_open(&it, batch, REDRIVE_RECORDS_MAX_BYTES, NULL, &s->plain, err);
    while (rc == 0 && !s->is_found && wire_record_next(&it, &record, err) == 1)
        s->is_found = is_held(s->r, batch, &record);
    *waits = s->is_found;
    return rc;
}

int redrive_find_held(struct redrive *r, const struct redrive_bounds *bounds, int32_t n,
                      struct err *err)
{
    struct held_search s = {.r = r};
    const uint64_t undecided = r->counts.undecided;
    redrive_enter_partition(r, 0);
    int rc = redrive_load_state(r, err); /* for the window */
    bool may_hold = !r->lacks_claims && (guards_letters(r) || leaves_reused(r));
    for (int32_t i = 0; may_hold && i < n && rc == 0 && !s.is_found; i++) {
        int64_t next = bounds[i].start;
        redrive_enter_partition(r, i);
        rc = redrive_read(r, &next, bounds[i].end, search_batch, &s, err);
    }
    r->counts.undecided = undecided;
    bytes_free(&s.plain);
    r->holds_some = s.is_found;
    return rc;
}
