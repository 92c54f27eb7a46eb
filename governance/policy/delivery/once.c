/* The `once` fields of a contract (docs/how-to/exactly-once.md). */
#include "policy/parse.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "sign/sign.h"

static const int64_t window_default_most_ms = INT64_C(30) * 86400000;
static const int64_t earlier_window_most_ms = 3600000; /* before release 0.8.0 */

int64_t contract_remembers_ms(const struct contract *c)
{
    return 2 * c->signing.window_ms; /* before and after the record's time */
}

int64_t once_default_window_ms(const struct contract *c)
{
    bool has_limit = c->retention.time_ms >= 0 && c->retention.cleanup != CLEANUP_COMPACT;
    return has_limit ? min_i64(c->retention.time_ms, window_default_most_ms)
                     : window_default_most_ms;
}

static int64_t earlier_window_ms(const struct contract *c)
{
    return c->retention.time_ms >= 0 ? min_i64(c->retention.time_ms, earlier_window_most_ms)
                                     : earlier_window_most_ms;
}

/* Every release has stored both values, also in exports and backups, so the values themselves show
 * which topics have the earlier defaults. */
void once_keep_earlier_defaults(struct contract *now, const struct contract *stored,
                                bool omits_window, bool omits_replay)
{
    if (now->once.id == ONCE_NONE || stored->once.id == ONCE_NONE)
        return;
    bool may_keep = omits_window && now->retention.size_bytes < 0; /* see check_retention */
    if (may_keep && stored->once.window_ms == earlier_window_ms(stored) &&
        stored->once.window_ms != once_default_window_ms(stored))
        now->once.window_ms = earlier_window_ms(now);
    if (omits_replay)
        now->once.replay = stored->once.replay;
}

/* Each partition remembers only its own signatures, so a copy could be stored in another. */
static bool lets_copies_pass(const struct contract *c)
{
    return c->signing.required && c->partitions > 1 && c->once.id == ONCE_NONE;
}

void once_cover_signatures(struct contract *now, const struct contract *stored)
{
    if (!lets_copies_pass(now) || (stored && lets_copies_pass(stored)))
        return;
    now->once.id = ONCE_SIGNATURE;
    now->once.replay = REPLAY_TOPIC;
    now->once.window_ms = once_default_window_ms(now);
    if (now->retention.size_bytes < 0) /* see check_retention */
        now->once.window_ms = min_i64(now->once.window_ms, contract_remembers_ms(now));
}

static void read_short_form(struct document_errors *errors, struct contract *c)
{
    enum contract_replay replay = c->signing.replay;
    c->signing.replay = REPLAY_UNSET;
    if (replay == REPLAY_UNSET)
        return;
    if ((c->once.id != ONCE_NONE && c->once.id != ONCE_SIGNATURE) || c->once.header.n > 0 ||
        (c->once.replay != REPLAY_UNSET && c->once.replay != replay)) {
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/signing/replay",
                            "is shorthand for once and conflicts with it; use once.replay");
        return;
    }
    c->once.id = ONCE_SIGNATURE;
    c->once.replay = replay;
}

/* IDs are reloaded from the log after a restart, so the log must retain them for the whole
 * window. */
static void check_retention(struct document_errors *errors, const struct contract *c)
{
    char time[TIME_TEXT_SIZE];
    if (c->retention.time_ms >= 0 && c->once.window_ms > c->retention.time_ms &&
        c->retention.cleanup != CLEANUP_COMPACT) {
        duration_text(c->retention.time_ms, time);
        document_errors_add(
            errors, VIOLATION_VALUE_INVALID, "/once/window",
            "is longer than retention.time, %s: ids are kept only as long as their records", time);
    }
    /* The default window is the retention, of which a limit of size is part. */
    if (c->retention.size_bytes >= 0 && c->once.window_ms != once_default_window_ms(c))
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/retention/bytes",
                            "may delete records within once.window, and their ids with them; omit "
                            "once.window, or limit the topic with retention.time instead");
}

void once_read(struct document_errors *errors, struct contract *c)
{
    read_short_form(errors, c);
    if (c->once.id == ONCE_NONE && c->once.header.n > 0)
        c->once.id = ONCE_HEADER;
    if (c->once.id == ONCE_NONE) {
        if (c->once.window_ms >= 0 || c->once.replay != REPLAY_UNSET)
            document_errors_add(
                errors, VIOLATION_FIELD_MISSING, "/once/id",
                "specify what identifies a record: id: signature, id: cloudevent, or header: NAME");
        return;
    }
    if (c->once.id == ONCE_HEADER && c->once.header.n == 0)
        document_errors_add(errors, VIOLATION_FIELD_MISSING, "/once/header",
                            "id: header requires a header name");
    if (c->once.id != ONCE_HEADER && c->once.header.n > 0)
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/once/header",
                            "has no meaning with id: %s",
                            c->once.id == ONCE_SIGNATURE ? "signature" : "cloudevent");
    if (slice_eq_str(c->once.header, SIGN_HEADER_NAME))
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/once/header",
                            "changes with every signing; use id: signature");
    if (c->once.window_ms < 0)
        c->once.window_ms = once_default_window_ms(c);
    if (c->once.replay == REPLAY_UNSET)
        c->once.replay = REPLAY_TOPIC;
    check_retention(errors, c);
}
