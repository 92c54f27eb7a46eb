/* What a failed start means for the node's supervisor and for its operator. */
#ifndef MAIN_START_FAILURE_H
#define MAIN_START_FAILURE_H

#include "base/err.h"

/* Returns EXIT_AGAIN if the cause may clear by itself, and otherwise EXIT_REFUSED. It adds a remedy
 * to the message where it knows one. A step that fails in a system call must end its part of the
 * message with ": " and strerror's text. That text survives all wrapping, and the callbacks that
 * pass on only a reason, so the status always agrees with what the operator reads. */
int start_failure_explain(const char *data, struct err *err);

#endif
