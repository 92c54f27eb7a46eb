#include "writ_refusal.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* clang-format off */
/* Generated from the broker's table by make-verdicts. */
#define VERDICTS_FAMILIES \
    "access|catalogue|header|key|object|once|payload|rate|record|rule|schema|" \
    "signature|timestamp|tombstone|topic|type|write"
#define VERDICTS_DEAD_LETTER \
    "header|key|once|payload|record|rule|object.invalid|object.not-allowed"
#define VERDICTS_LATER \
    "catalogue|rate"
#define VERDICTS_NEVER \
    "signature.replayed"
/* End of the generated lists. */
/* clang-format on */

#define LETTERS "abcdefghijklmnopqrstuvwxyz"

/* Is the code, or its family, one of the names, which are separated by '|'? */
static int listed(const char *names, const char *code)
{
    while (*names != '\0') {
        size_t n = strcspn(names, "|");
        if (strncmp(code, names, n) == 0 && (code[n] == '.' || code[n] == '\0'))
            return 1;
        names += n + (names[n] == '|');
    }
    return 0;
}

static int in_name(char c)
{
    return isalnum((unsigned char)c) || (c != '\0' && strchr("._-", c) != NULL);
}

/* The length of a verdict's code at p ("payload.invalid"), or 0. */
static size_t code_at(const char *p, int any_family)
{
    size_t n = strspn(p, LETTERS);
    size_t more = n > 0 && p[n] == '.' ? strspn(p + n + 1, LETTERS "-") : 0;
    return more > 0 && (any_family || listed(VERDICTS_FAMILIES, p)) ? n + 1 + more : 0;
}

static void copy(char *to, size_t size, const char *from, size_t n)
{
    snprintf(to, size, "%.*s", (int)(n < size ? n : size - 1), from);
}

/* Takes " (contract NAME vN)" or " (topic NAME)" off the end; returns what is left of n. */
static size_t take_topic(struct writ_refusal *out, const char *text, size_t n)
{
    size_t open = n;
    while (n > 0 && open > 0 && text[n - 1] == ')' && strncmp(text + open, " (", 2) != 0)
        open--;
    const char *p = text + open + 2;
    if (open == n || open == 0)
        return n;
    size_t word = strncmp(p, "contract ", 9) == 0 ? 9 : strncmp(p, "topic ", 6) == 0 ? 6 : 0;
    const char *name = p + word, *end = name;
    while (in_name(*end))
        end++;
    if (word == 0 || end == name)
        return n;
    copy(out->topic, sizeof out->topic, name, (size_t)(end - name));
    if (strncmp(end, " v", 2) == 0)
        out->version = (unsigned)strtoul(end + 2, NULL, 10);
    return open;
}

/* "CODE[ at PATH]: DETAIL[ (contract TOPIC vN)]", with any words of the client before it. */
static void read_verdict(struct writ_refusal *out, const char *text, int any_family)
{
    for (const char *p = text; *p != '\0'; p++) {
        size_t n = p == text || !in_name(p[-1]) ? code_at(p, any_family) : 0;
        const char *path = p + n, *detail = path;
        if (n == 0 || (strncmp(path, ": ", 2) != 0 && strncmp(path, " at ", 4) != 0))
            continue;
        if (*path == ' ' && (detail = strstr(path, ": ")) == NULL)
            continue;
        copy(out->code, sizeof out->code, p, n);
        if (*path == ' ')
            copy(out->path, sizeof out->path, path + 4, (size_t)(detail - path - 4));
        detail += 2;
        n = strlen(detail);
        while (n > 0 && isspace((unsigned char)detail[n - 1]))
            n--;
        copy(out->detail, sizeof out->detail, detail, take_topic(out, detail, n));
        return;
    }
}

static enum writ_action by_number(int error)
{
    switch (error) {
    case 87: /* INVALID_RECORD */
    case -1: /* clients that do not know 87 */
        return WRIT_ASK_THE_LEDGER;
    case 10: /* MESSAGE_TOO_LARGE */
        return WRIT_DEAD_LETTER;
    case 45:   /* OUT_OF_ORDER_SEQUENCE_NUMBER */
    case 47:   /* INVALID_PRODUCER_EPOCH */
    case 59:   /* UNKNOWN_PRODUCER_ID */
    case -150: /* librdkafka: FATAL */
        return WRIT_NEW_PRODUCER;
    case 2:
    case 5:
    case 6:
    case 7:
    case 8:
    case 13:
    case 19:
    case 20:
    case 41:
    case 56:
    case 74:
    case 75:
    case 89:
    case 100:
    case -184: /* librdkafka: QUEUE_FULL */
    case -185: /* TIMED_OUT */
    case -187: /* ALL_BROKERS_DOWN */
    case -192: /* MSG_TIMED_OUT */
    case -195: /* TRANSPORT */
        return WRIT_LATER;
    default:
        return WRIT_STOP;
    }
}

static enum writ_action action_of(const char *code, int error, const char *text, int together)
{
    if (strstr(text, "part of a batch") != NULL || error == -138) /* INVALID_DIFFERENT_RECORD */
        return WRIT_AGAIN;
    if (together > 1 && (error == 10 || error == 87))
        return WRIT_ONE_BY_ONE;
    if (code[0] == '\0')
        return by_number(error);
    if (listed(VERDICTS_NEVER, code))
        return WRIT_NEVER;
    if (listed(VERDICTS_DEAD_LETTER, code))
        return WRIT_DEAD_LETTER;
    return listed(VERDICTS_LATER, code) ? WRIT_LATER : WRIT_STOP;
}

void writ_refusal(struct writ_refusal *out, int error, const char *message, int together)
{
    const char *text = message != NULL ? message : "";
    *out = (struct writ_refusal){0};
    read_verdict(out, text, 0);
    if (out->code[0] == '\0') {
        /* A family of a later release is recognized by the contract or topic at the end. */
        read_verdict(out, text, 1);
        if (out->topic[0] == '\0')
            *out = (struct writ_refusal){0};
    }
    out->action = action_of(out->code, error, text, together);
    out->retry = out->action <= WRIT_NEW_PRODUCER;
}

const char *writ_action_name(enum writ_action action)
{
    static const char *const names[] = {"again",       "later", "one by one",     "new producer",
                                        "dead letter", "never", "ask the ledger", "stop"};
    return names[action];
}
