#ifndef CLI_TERMINAL_H
#define CLI_TERMINAL_H

#include <stdbool.h>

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
