/* Clocks for code that blocks. */
#ifndef OS_CLOCK_H
#define OS_CLOCK_H

#include <stdint.h>

int64_t clock_now_ms(void); /* since the epoch */
int64_t clock_monotonic_ms(void);
void clock_pause_ms(int64_t ms); /* less when a signal comes */

#endif
