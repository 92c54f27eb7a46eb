#ifndef CLI_TERMINAL_H
#define CLI_TERMINAL_H

/* After this call, control characters written to standard output and standard error are escaped,
 * as in \x1b and \u0085. */
void terminal_guard(void);
/* Disables progress bars, for output that goes to a file or another program. */
void progress_silence(void);

/* Makes each step overwrite the start of this file with `done` and `total`, as 64-bit big-endian
 * numbers. A step without a total writes `done` as a third number. */
void progress_report_to(int fd);

#endif
