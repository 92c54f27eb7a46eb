/* The `once` fields of a contract (docs/how-to/exactly-once.md). */
#include "policy/parse.h"

#include "base/codec.h"
#include "sign/sign.h"

enum { ONCE_WINDOW_DEFAULT_MS = 3600000 };

int64_t contract_remembers_ms(const struct contract *c)
{
    int64_t signatures_ms = 2 * c->signing.window_ms; /* before and after the record's time */
    int64_t ids_ms = c->once.id != ONCE_NONE ? c->once.window_ms + 2 * CONTRACT_ONCE_SLACK_MS : 0;
    return ids_ms > signatures_ms ? ids_ms : signatures_ms;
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
    if (c->retention.size_bytes >= 0)
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/retention/bytes",
                            "may delete records within once.window, and their ids with them; limit "
                            "the topic with retention.time instead");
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
    if (c->once.window_ms < 0) {
        bool shorter = c->retention.time_ms >= 0 && c->retention.time_ms < ONCE_WINDOW_DEFAULT_MS;
        c->once.window_ms = shorter ? c->retention.time_ms : ONCE_WINDOW_DEFAULT_MS;
    }
    if (c->once.replay == REPLAY_UNSET)
        c->once.replay = REPLAY_PARTITION;
    check_retention(errors, c);
}
