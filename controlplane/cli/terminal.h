/* A terminal changes layout and prompts, never facts: a pipe gets the same plans, warnings,
 * remedies and hints. So a command never prints something only if there is a terminal. Where a pipe
 * gets one document or table, the command prints the rest on standard error, or as further facts.
 *
 * tests/layer/terminals.py lists the files that may call the first four functions. */
#ifndef CLI_TERMINAL_H
#define CLI_TERMINAL_H

#include <stdbool.h>
#include <stddef.h>

/* The width of the terminal on standard output (COLUMNS overrides it), or 0 if standard output is
 * not a terminal. */
size_t terminal_columns(void);
/* Does a person type standard input? */
bool terminal_is_input(void);
/* Can a person see a question on standard output, and reply to it? */
bool terminal_can_prompt(void);
bool terminal_can_draw_progress(void);

/* What is printed on `stdout` between these calls stays there on a terminal, and otherwise goes to
 * standard error. The calls cannot be nested. */
void terminal_begin_further_facts(void);
void terminal_end_further_facts(void);

/* After this call, control characters written to standard output and standard error are escaped,
 * as in \x1b and \u0085. */
void terminal_guard(void);
/* True if any write to standard output has since met a full or failing disk. A reader that has
 * exited does not count. */
bool terminal_output_is_lost(void);
/* Disables progress bars, for output that goes to a file or another program. */
void progress_silence(void);

/* Makes each step overwrite the start of this file with `done` and `total`, as 64-bit big-endian
 * numbers. A step without a total writes `done` as a third number. */
void progress_report_to(int fd);

#endif
