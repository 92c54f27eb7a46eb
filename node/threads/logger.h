/* The log sink (base/log.h): one JSON line for each event, to stderr or a file, from any thread.
 *   {"time":"...","level":"info","node":1,"room":"runtime","event":"...", ...}
 * A flood is cut: what goes beyond LOG_LINES_PER_S is counted and told. */
#ifndef THREADS_LOGGER_H
#define THREADS_LOGGER_H

#include "base/err.h"
#include "base/log.h"

/* Opens and installs the sink. path NULL or "": stderr. Once, before threads start. */
int logger_open(const char *path, enum log_level least, int32_t node_id, struct err *err);
/* The node's number, when it was not known at logger_open. Before threads start. */
void logger_set_node(int32_t node_id);
/* After a rotation: the same path anew (SIGHUP). Keeps the old file when that fails. */
void logger_reopen(void);
bool logger_level(const char *name, enum log_level *out); /* debug, info, warn, error */
const char *logger_level_name(enum log_level level);
uint64_t logger_dropped(void); /* lines beyond LOG_LINES_PER_S */

/* Sees every line that is logged, with the log's lock held. It must not block or log. */
typedef void logger_tap(void *arg, int64_t time_ms, enum log_level level, const char *room,
                        const char *event, const struct log_field *fields, size_t n);
enum logger_place { LOGGER_STORE, LOGGER_EXPORT, LOGGER_TAPS };
void logger_set_tap(enum logger_place place, logger_tap *tap, void *arg); /* NULL: none */

#endif
