#include "cli/terminal.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/codec.h"
#include "os/files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum { COLUMNS_MIN = 20, COLUMNS_DEFAULT = 80, COLUMNS_MAX = 10000, BUFFER_BYTES = 64 << 10 };

size_t terminal_columns(void)
{
    struct winsize size = {0};
    if (!isatty(STDOUT_FILENO))
        return 0;
    const char *given = getenv("COLUMNS");
    long n = given != NULL ? strtol(given, NULL, 10) : 0;
    if (n <= 0 || n > COLUMNS_MAX)
        n = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col
                                                                            : COLUMNS_DEFAULT;
    return n < COLUMNS_MIN ? COLUMNS_MIN : (size_t)n;
}

bool terminal_is_input(void)
{
    return isatty(STDIN_FILENO);
}

bool terminal_can_prompt(void)
{
    return terminal_is_input() && isatty(STDOUT_FILENO);
}

bool terminal_can_draw_progress(void)
{
    return isatty(STDERR_FILENO);
}

/* ---- Further facts ---- */

static FILE *main_output; /* standard output, while further facts are printed */

void terminal_begin_further_facts(void)
{
    ASSERT(main_output == NULL);
    (void)fflush(stdout);
    main_output = stdout;
    if (!isatty(STDOUT_FILENO))
        stdout = stderr;
}

void terminal_end_further_facts(void)
{
    ASSERT(main_output != NULL);
    (void)fflush(stdout);
    stdout = main_output;
    main_output = NULL;
}

/* ---- Control characters ----
 *
 * Names, reasons and files come from others, and terminals obey what stands in them. So control
 * characters are shown, not sent. */

static bool output_lost;

struct guarded {
    int fd;
    uint8_t begun[4]; /* a character whose end is still to come */
    size_t begun_n;
    char *buffer; /* of BUFFER_BYTES; given none, the C library would choose a small one */
};

/* `n` is the length of the character at p, or 0 if that is not UTF-8. */
static bool is_visible(const uint8_t *p, size_t n)
{
    if (n == 1)
        return p[0] < 0x20 ? p[0] == '\n' || p[0] == '\t' : p[0] != 0x7F;
    return n > 1 && (p[0] != 0xC2 || p[1] >= 0xA0); /* U+0080 to U+009F */
}

/* In JSON, where only DEL and U+0080 to U+009F can stand, \u means the same as the character. */
static void put_escape(struct bytes *out, const uint8_t *p, size_t n)
{
    if (n == 0 || p[0] < 0x20)
        bytes_printf(out, "\\x%02x", p[0]);
    else
        bytes_printf(out, "\\u00%02x", p[n - 1]);
}

/* The length of the printable ASCII at the start. In a word, only another byte gets its high bit
 * set, or causes a carry. */
static size_t count_printable(const uint8_t *p, size_t n)
{
    const uint64_t ones = 0x0101010101010101U;
    size_t i = 0;
    for (uint64_t word; n - i >= sizeof word; i += sizeof word) {
        memcpy(&word, p + i, sizeof word);
        if ((word | (word - ones * ' ') | (word + ones)) & ones * 0x80)
            break;
    }
    while (i < n && p[i] >= ' ' && p[i] < 0x7F)
        i++;
    return i;
}

static size_t expected(uint8_t first)
{
    return first < 0xC2 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : first < 0xF5 ? 4 : 1;
}

static ssize_t on_write(void *arg, const char *text, size_t n)
{
    struct guarded *g = arg;
    struct bytes joined = {0}, out = {0};
    struct slice in = slice_of(text, n);
    size_t i = 0, copied = 0;
    if (g->begun_n > 0) {
        bytes_add(&joined, g->begun, g->begun_n);
        bytes_add_slice(&joined, in);
        in = bytes_slice(&joined);
        g->begun_n = 0;
    }
    while ((i += count_printable(in.p + i, in.n - i)) < in.n) {
        size_t left = in.n - i, k = utf8_sequence(in.p + i, in.p + in.n);
        if (k == 0 && left < expected(in.p[i])) {
            memcpy(g->begun, in.p + i, left);
            g->begun_n = left;
            break;
        }
        size_t next = i + (k > 0 ? k : 1);
        if (!is_visible(in.p + i, k)) {
            bytes_add(&out, in.p + copied, i - copied);
            put_escape(&out, in.p + i, k);
            copied = next;
        }
        i = next;
    }
    if (copied > 0) /* otherwise the text is written as it is */
        bytes_add(&out, in.p + copied, i - copied);
    bool ok = file_write_all(g->fd, copied > 0 ? bytes_slice(&out) : slice_of(in.p, i));
    if (!ok && g->fd == STDOUT_FILENO &&
        (errno == ENOSPC || errno == EDQUOT || errno == EFBIG || errno == EIO))
        output_lost = true;
    bytes_free(&joined);
    bytes_free(&out);
    return ok ? (ssize_t)n : 0;
}

static FILE *guard(FILE *stream, struct guarded *g)
{
    cookie_io_functions_t io = {.write = on_write};
    FILE *f = fopencookie(g, "w", io);
    if (f == NULL)
        return stream;
    (void)fflush(stream);
    (void)setvbuf(f, g->buffer, isatty(g->fd) || g->fd == STDERR_FILENO ? _IOLBF : _IOFBF,
                  BUFFER_BYTES);
    return f;
}

bool terminal_output_is_lost(void)
{
    return output_lost;
}

void terminal_guard(void)
{
    static char buffer[BUFFER_BYTES];
    static struct guarded out = {.fd = STDOUT_FILENO, .buffer = buffer},
                          err = {.fd = STDERR_FILENO};
    static bool done;
    if (done)
        return;
    done = true;
    stdout = guard(stdout, &out);
    stderr = guard(stderr, &err);
}
